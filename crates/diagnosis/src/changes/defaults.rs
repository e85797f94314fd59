//! The differences that the API server itself makes between a manifest and its object.

use k8s_openapi::api::{
    apps::v1::{DaemonSet, Deployment, StatefulSet},
    batch::v1::CronJob,
    core::v1::Service,
    networking::v1::{Ingress, NetworkPolicy},
};
use opsdeck_api::WorkloadKind;
use opsdeck_fields::FieldPath;
use serde_json::Value;

use crate::{facts::BuiltInKind, model::quantity::millicores};

/// The values that the API server fills in, from `pkg/apis/*/v1/defaults.go` of Kubernetes.
const DEFAULTS: &[(&str, &[&str])] = &[
    ("apiVersion", &["v1"]),
    ("defaultMode", &["420"]),
    ("divisor", &["0"]),
    ("dnsPolicy", &["ClusterFirst"]),
    ("expirationSeconds", &["3600"]),
    ("failureThreshold", &["3"]),
    ("imagePullPolicy", &["Always", "IfNotPresent"]),
    ("internalTrafficPolicy", &["Cluster"]),
    ("maxSurge", &["25%", "0"]),
    ("maxUnavailable", &["25%", "1"]),
    ("partition", &["0"]),
    ("path", &["/"]),
    ("periodSeconds", &["10"]),
    ("protocol", &["TCP"]),
    ("replicas", &["1"]),
    ("schedulerName", &["default-scheduler"]),
    ("scheme", &["HTTP"]),
    ("service", &[""]),
    ("successThreshold", &["1"]),
    ("suspend", &["false"]),
    ("timeoutSeconds", &["1"]),
    ("type", &["ClusterIP", "RollingUpdate", ""]),
];
/// Fields in and below which the API server adds nothing but [`DEFAULTS`].
const KNOWN_FIELDS: &str = "affinity args command data dnsConfig dnsPolicy egress env envFrom hard hostAliases \
    hostNetwork hostPort imagePullPolicy ingress internalTrafficPolicy lifecycle livenessProbe matchLabels nodeName \
    nodeSelector paused priorityClassName readinessGates readinessProbe replicas resources rules runtimeClassName \
    schedulerName schedulingGates securityContext selector startupProbe strategy suspend tolerations \
    topologySpreadConstraints updateStrategy volumeMounts volumes workingDir";
const QUANTITY_MAPS: [&str; 3] = ["hard", "limits", "requests"];
const QUANTITY_FIELDS: [&str; 3] = ["divisor", "sizeLimit", "target"];

/// Returns a manifest without the unknown fields, which Helm sends and the API server drops.
pub(super) fn as_accepted(manifest: &Value) -> Value {
    fn typed<K: BuiltInKind>(manifest: &Value) -> Option<Value> {
        Some(K::from_value(manifest).ok()?.to_value())
    }
    let mut manifest = manifest.clone();
    quote_quantities("", &mut manifest);
    let kind = manifest["kind"].as_str().unwrap_or_default();
    let accepted = match WorkloadKind::of(kind) {
        Some(WorkloadKind::CronJob) => typed::<CronJob>(&manifest),
        Some(WorkloadKind::DaemonSet) => typed::<DaemonSet>(&manifest),
        Some(WorkloadKind::Deployment) => typed::<Deployment>(&manifest),
        Some(WorkloadKind::StatefulSet) => typed::<StatefulSet>(&manifest),
        Some(WorkloadKind::Job | WorkloadKind::ReplicaSet) => None,
        None => match kind {
            "Ingress" => typed::<Ingress>(&manifest),
            "NetworkPolicy" => typed::<NetworkPolicy>(&manifest),
            "Service" => typed::<Service>(&manifest).map(with_target_ports),
            _ => None,
        },
    };
    accepted.unwrap_or(manifest)
}

fn quote_quantities(name: &str, value: &mut Value) {
    match value {
        Value::Array(items) => items.iter_mut().for_each(|item| quote_quantities("", item)),
        Value::Object(fields) => {
            for (key, field) in fields {
                if field.is_number() && QUANTITY_MAPS.contains(&name) {
                    *field = field.to_string().into();
                }
                quote_quantities(key, field);
            }
        }
        _ => {}
    }
}

fn with_target_ports(mut service: Value) -> Value {
    let ports = service.pointer_mut("/spec/ports").and_then(Value::as_array_mut);
    for port in ports.into_iter().flatten().filter(|port| is_zero(&port["targetPort"])) {
        port["targetPort"] = port["port"].clone();
    }
    service
}

/// Returns whether the API server stores the declared value of a field as the live one.
pub(super) fn is_equivalent(field: &FieldPath, declared: &Value, live: &Value) -> bool {
    let name = field.last_name();
    if field.field_names().next() == Some("data") {
        return declared.is_null() && live == "";
    }
    let is_quantity = field.touches(&QUANTITY_MAPS) || field.touches(&QUANTITY_FIELDS);
    let [from, to] = [declared, live].map(|amount| millicores(&text(amount)));
    (is_quantity && from.is_some() && from == to) || (is_zero(declared) && is_default(name, live))
}

/// Returns whether a value of the field that is not [equivalent](is_equivalent) is no default.
pub(super) fn has_known_defaults(field: &FieldPath) -> bool {
    matches!(field.last_name(), "containers" | "initContainers" | "ports")
        || field.touches(&Vec::from_iter(KNOWN_FIELDS.split(' ')))
}

/// Go treats a zero value like a missing field.
pub(super) fn is_zero(value: &Value) -> bool {
    value.is_null() || *value == "" || *value == 0 || *value == false
}

fn is_default(name: &str, value: &Value) -> bool {
    match value {
        Value::Null => true,
        // An empty object has a meaning, as in `emptyDir: {}`.
        Value::Object(fields) => !fields.is_empty() && fields.iter().all(|(name, value)| is_default(name, value)),
        _ => (DEFAULTS.iter()).any(|(field, values)| *field == name && values.contains(&text(value).as_str())),
    }
}

fn text(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), Into::into)
}
