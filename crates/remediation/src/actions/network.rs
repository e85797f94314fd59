//! Actions on Ingresses and NetworkPolicies.

use super::Input;
use crate::{
    draft::Builder,
    object::{Object as _, put, put_entry},
    reads::{Stop, refuse},
};
use opsdeck_api::phrase;
use serde_json::{Value, json};

pub(super) fn update_ingress(builder: &mut Builder<'_>, input: Input<'_>) -> Result<(), Stop> {
    let before = builder.get("Ingress", input.get("ingress").unwrap_or(&builder.fix.target.name))?;
    let mut ingress = before.clone();
    let (name, port) = (input.get("backendService"), input.number("backendPort"));
    if name.is_some() || port.is_some() {
        let backends = service_backends(&before);
        if backends.is_empty() {
            return refuse(phrase!("{} has no backend that is a Service.", before.label()));
        }
        if backends.len() > 1 {
            builder.warn(phrase!("All {} backends of {} change.", backends.len(), before.label()));
        }
        for pointer in backends {
            let Some(backend) = ingress.pointer_mut(&pointer) else {
                continue;
            };
            if let Some(name) = name {
                backend["name"] = name.into();
            }
            if let Some(port) = port {
                backend["port"] = json!({"number": port});
            }
            require_port(&builder.get("Service", backend.text("/name"))?, &backend["port"])?;
        }
    }
    for (name, value) in input.others() {
        put_entry(&mut ingress, "metadata.annotations", name, value);
    }
    builder.patch(phrase!("Update {}", ingress.label()), ingress).map(drop)
}

/// Returns the pointers to the backends that are Services. Others refer to a resource.
fn service_backends(ingress: &Value) -> Vec<String> {
    let rules = ingress.items("/spec/rules").iter().enumerate();
    let paths = rules.flat_map(|(index, rule)| {
        let paths = 0..rule.items("/http/paths").len();
        paths.map(move |path| format!("/spec/rules/{index}/http/paths/{path}/backend/service"))
    });
    let backends = paths.chain(["/spec/defaultBackend/service".to_owned()]);
    backends.filter(|pointer| ingress.at(pointer).is_object()).collect()
}

fn require_port(service: &Value, wanted: &Value) -> Result<(), Stop> {
    let (field, value) = match wanted.get("number") {
        Some(number) => ("port", number),
        None => ("name", &wanted["name"]),
    };
    let ports = service.items("/spec/ports");
    match ports.is_empty() || ports.iter().any(|port| port[field] == *value) {
        true => Ok(()),
        false => refuse(phrase!(
            "{} has no port {value}. Set backendPort to one of its ports.",
            service.label()
        )),
    }
}

pub(super) fn patch_policy(builder: &mut Builder<'_>, input: Input<'_>) -> Result<(), Stop> {
    let mut policy = builder.get("NetworkPolicy", input.text("networkPolicy"))?;
    let mut title = phrase!("Patch {}", policy.label());
    if let Some(text) = input.get("patch") {
        let patch: Value = serde_json::from_str(text).unwrap_or_default();
        if !patch["spec"].is_object() || patch.as_object().is_some_and(|fields| fields.len() > 1) {
            return refuse(
                r#"patch must be a JSON merge patch of the spec, such as {"spec": {"policyTypes": ["Ingress"]}}."#,
            );
        }
        json_patch::merge(&mut policy, &patch);
    }
    if let Some(number) = input.number("allowPort") {
        title = phrase!("Allow port {} in {}", number, policy.label());
        let port = json!({"port": number, "protocol": input.get("protocol").unwrap_or("TCP")});
        let mut rules = policy.items("/spec/ingress").to_vec();
        // A rule without ports allows all of them.
        for ports in rules
            .iter_mut()
            .filter_map(|rule| rule.get_mut("ports")?.as_array_mut())
        {
            if !ports.contains(&port) {
                ports.push(port.clone());
            }
        }
        if rules.is_empty() {
            builder.warn(phrase!(
                "{} has no ingress rule, so the port is opened to all sources.",
                policy.label()
            ));
            rules.push(json!({"ports": [port]}));
        }
        put(&mut policy, "spec.ingress", rules);
    }
    builder.patch(title, policy).map(drop)
}
