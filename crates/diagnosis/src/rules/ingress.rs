//! Ingresses without a backend or a controller, and gateways with a wrong route.

use std::collections::BTreeMap;

use k8s_openapi::api::networking::v1::{Ingress, IngressBackend};
use opsdeck_api::{Phrase, phrase};
use serde_json::{Value, json};

use super::{
    services::{check_sync, meant_service, similar_service},
    settle::unless_new,
};
use crate::{
    facts::{
        Index,
        metadata::{INGRESS_CLASS_ANNOTATION, annotation, name, namespace},
        service::offered_ports,
    },
    model::{Cause, Evidence, Fix, Remedy, ResourceRef, Severity, Symptom},
};

/// A route must have failed this often before it is reported.
const MIN_FAILED_REQUESTS: u32 = 5;

pub(crate) fn check(index: &Index<'_>) -> Vec<Symptom> {
    let all = &index.cluster.ingresses;
    let controller_works = all.iter().any(|ingress| has_address(ingress));
    let check_ingress = |ingress: &Ingress| {
        check_class(index, ingress, controller_works)
            .or_else(|| check_backends(index, ingress))
            .or_else(|| check_sync(index, ResourceRef::of(ingress), has_address(ingress)))
    };
    let mut symptoms: Vec<Symptom> = all
        .iter()
        .filter_map(|ingress| unless_new(index, &ingress.metadata, || check_ingress(ingress)))
        .collect();
    symptoms.extend(check_access_logs(index));
    symptoms
}

/// Returns whether a controller has published the address of the Ingress.
fn has_address(ingress: &Ingress) -> bool {
    let status = ingress.status.as_ref().and_then(|status| status.load_balancer.as_ref());
    status.is_some_and(|status| status.ingress.iter().flatten().next().is_some())
}

/// Reports an Ingress that no controller serves.
fn check_class(index: &Index<'_>, ingress: &Ingress, controller_works: bool) -> Option<Symptom> {
    let classes = &index.cluster.ingress_classes;
    if !classes.is_known() {
        return None;
    }
    let (severity, detail) = match ingress.spec.as_ref()?.ingress_class_name.as_deref() {
        Some(class) if classes.iter().any(|known| name(&known.metadata) == class) => return None,
        Some(class) => {
            // Some controllers compare only the name. The address can also be of an earlier class.
            let severity = if has_address(ingress) {
                Severity::Medium
            } else {
                Severity::High
            };
            let detail = phrase!("The ingress class {class} does not exist, so no controller serves the Ingress.");
            (severity, detail)
        }
        None => {
            let has_class = annotation(&ingress.metadata, INGRESS_CLASS_ANNOTATION).is_some();
            // Some controllers serve all Ingresses, but not all of them publish addresses.
            if has_class || has_address(ingress) || !controller_works {
                return None;
            }
            (
                Severity::Medium,
                "The Ingress has no class, so no controller serves it.".into(),
            )
        }
    };
    let resource = ResourceRef::of(ingress);
    let names: Vec<_> = classes.iter().map(|class| name(&class.metadata)).collect();
    let fix = match names.as_slice() {
        [] => Fix::new("Install an Ingress controller. The cluster has no ingress class."),
        [only] => Fix::new(phrase!("Set the ingressClassName of the Ingress to {only}.")).remedies(Remedy::correct(
            &resource,
            [("spec.ingressClassName", json!(only))],
            "The cluster has no other class.",
        )),
        _ => Fix::new(phrase!(
            "Set the ingressClassName of the Ingress to one of {}.",
            names.join(", ")
        ))
        .edit(&resource),
    };
    Some(Symptom::new(Cause::IngressClassMissing, resource, severity, detail).fix(fix))
}

fn check_backends(index: &Index<'_>, ingress: &Ingress) -> Option<Symptom> {
    if !index.cluster.services.is_known_in(namespace(&ingress.metadata)) {
        return None;
    }
    let spec = ingress.spec.as_ref()?;
    let rules = spec.rules.iter().flatten().enumerate();
    let paths = rules.flat_map(|(position, rule)| {
        let paths = rule.http.iter().flat_map(|http| &http.paths).enumerate();
        paths.map(move |(at, path)| {
            (
                format!("spec.rules[{position}].http.paths[{at}].backend"),
                &path.backend,
            )
        })
    });
    let default = spec
        .default_backend
        .iter()
        .map(|backend| ("spec.defaultBackend".to_owned(), backend));
    let (backends, place): (Vec<_>, _) = (paths.chain(default).collect(), namespace(&ingress.metadata));
    let (problems, fields): (Vec<_>, Vec<_>) = backends
        .iter()
        .filter_map(|(path, backend)| {
            Some((
                backend_problem(index, place, backend)?,
                correct_backend(index, place, path, backend),
            ))
        })
        .unzip();
    let severity = if problems.len() == backends.len() {
        Severity::High
    } else {
        Severity::Medium
    };
    let (detail, advice) = problems.into_iter().next()?;
    let resource = ResourceRef::of(ingress);
    let remedy = Remedy::correct(
        &resource,
        fields.into_iter().flatten(),
        "Only this Service and port fit.",
    );
    let fix = Fix::new(advice).edit(&resource).remedies(remedy);
    Some(Symptom::new(Cause::IngressBackendMissing, resource, severity, detail).fix(fix))
}

/// Returns the field that corrects the name or the port of a broken backend.
fn correct_backend(index: &Index<'_>, place: &str, path: &str, backend: &IngressBackend) -> Option<(String, Value)> {
    let backend = backend.service.as_ref()?;
    let Some(service) = index.service(place, &backend.name) else {
        let meant = meant_service(index, (place, &backend.name), backend.port.as_ref()?.number)?;
        return Some((format!("{path}.service.name"), json!(meant)));
    };
    let mut ports = offered_ports(service);
    let only = ports.next().filter(|_| ports.next().is_none())?;
    Some((format!("{path}.service.port"), json!({"number": only.port})))
}

/// Returns the problem of a backend and the advice.
fn backend_problem(index: &Index<'_>, ingress_namespace: &str, backend: &IngressBackend) -> Option<(Phrase, Phrase)> {
    let backend = backend.service.as_ref()?;
    let port = backend.port.as_ref();
    // Such a backend is no Service, but an action of the AWS load balancer, such as a redirect.
    if port.is_some_and(|port| port.name.as_deref() == Some("use-annotation")) {
        return None;
    }
    let Some(service) = index.service(ingress_namespace, &backend.name) else {
        let advice = match similar_service(index, (ingress_namespace, &backend.name)) {
            Some(similar) => phrase!("Correct the backend of the Ingress. The Service {similar} has a similar name."),
            None => phrase!(
                "Create the Service {}, or correct the backend of the Ingress.",
                backend.name
            ),
        };
        return Some((phrase!("The Service {} does not exist.", backend.name), advice));
    };
    let port = port?;
    // Controllers pass any port on to the host of an ExternalName.
    let spec = service.spec.as_ref();
    let spec = spec.filter(|spec| spec.type_.as_deref() != Some("ExternalName"))?;
    let offered = spec.ports.as_deref().unwrap_or_default();
    let exists = offered
        .iter()
        .any(|offered| port.number == Some(offered.port) || (port.name.is_some() && port.name == offered.name));
    let wanted = port
        .number
        .map(|number| number.to_string())
        .or_else(|| port.name.clone())?;
    let offered: Vec<_> = offered.iter().map(|port| port.port.to_string()).collect();
    let offered = offered.join(", ");
    let problem = phrase!("The Service {} has port {offered}, not {wanted}.", backend.name);
    (!exists).then(|| {
        (
            problem,
            phrase!("Replace the port {wanted} in the Ingress by {offered}."),
        )
    })
}

/// Requests to a path in an access log.
#[derive(Default)]
struct RouteStats {
    total: u32,
    not_found: u32,
}

/// Finds routes of a gateway that only answer 404 although their path names a running Service.
fn check_access_logs(index: &Index<'_>) -> Vec<Symptom> {
    let mut routes: BTreeMap<(&str, &str), RouteStats> = BTreeMap::new();
    for (container, line) in index.cluster.logs.all_lines() {
        if let Some((segment, status)) = parse_access_log(line) {
            let stats = routes.entry((&container.namespace, segment)).or_default();
            stats.total += 1;
            stats.not_found += u32::from(status == 404);
        }
    }
    let is_failing = |stats: &RouteStats| stats.not_found >= MIN_FAILED_REQUESTS && stats.not_found == stats.total;
    let failing = routes.into_iter().filter(|(_, stats)| is_failing(stats));
    let symptoms = failing.filter_map(|((log_namespace, segment), stats)| {
        let segment_letters = letters(segment);
        let mut services = index.cluster.services.in_namespace(log_namespace);
        let service = services.find(|service| letters(name(&service.metadata)).ends_with(&segment_letters))?;
        let service = ResourceRef::of(service);
        let detail = phrase!("The gateway answers 404 to all requests for {segment}.");
        let requests = phrase!("{} requests with status 404", stats.not_found);
        let evidence = Evidence::signal(service.clone(), requests).named("access log");
        let symptom = Symptom::new(Cause::GatewayMisrouted, service, Severity::Medium, detail);
        let fix = Fix::new("Correct the route in the configuration of the gateway.");
        Some(symptom.confidence(0.6).evidence([evidence]).fix(fix))
    });
    symptoms.collect()
}

/// Returns the part of the path that names a service, and the status, of a line such as
/// `"POST /api/v1/orderservice/order HTTP/1.1" 404`.
fn parse_access_log(line: &str) -> Option<(&str, u16)> {
    let (request, rest) = line.split_once(" HTTP/")?;
    let path = request.rsplit(' ').next()?;
    let status = rest.split(' ').nth(1)?.parse().ok()?;
    let segment = path
        .split(['/', '?'])
        .find(|segment| letters(segment).ends_with("service"))?;
    Some((segment, status))
}

fn letters(text: &str) -> String {
    text.chars()
        .filter(char::is_ascii_alphanumeric)
        .collect::<String>()
        .to_lowercase()
}
