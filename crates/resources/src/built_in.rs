//! Converts the built-in types of Kubernetes from and to JSON.
//!
//! serde compiles a parser for each pair of type and deserializer, and that of a pod alone has
//! thousands of functions. So each type is parsed only from text, and only in this module. Use
//! [`Json`] instead of `serde_json::from_value` or `json!` for a type that contains a pod.

use k8s_openapi::{
    api::{
        apps::v1::{ControllerRevision, DaemonSet, Deployment, ReplicaSet, StatefulSet},
        autoscaling::v2::HorizontalPodAutoscaler,
        batch::v1::{CronJob, Job},
        core::v1::{
            Affinity, Container, Event, Namespace, Node, PersistentVolume, PersistentVolumeClaim, Pod, PodSpec,
            PodTemplateSpec, ReplicationController, ResourceQuota, Service, ServiceAccount,
        },
        networking::v1::{Ingress, IngressClass, NetworkPolicy},
        policy::v1::PodDisruptionBudget,
        storage::v1::StorageClass,
    },
    apimachinery::pkg::apis::meta::v1::ObjectMeta,
};
use serde_json::Value;

/// A built-in type whose parser and serializer are compiled once.
pub trait Json: Sized {
    fn from_text(json: &str) -> serde_json::Result<Self>;

    fn to_value(&self) -> Value;

    /// Parses a value, or names the invalid field.
    fn from_value(value: &Value) -> Result<Self, InvalidField> {
        Self::from_text(&value.to_string()).map_err(|error| InvalidField::locate(value, &error))
    }
}

macro_rules! impl_json {
    ($($type:ty,)+) => {
        $(impl Json for $type {
            fn from_text(json: &str) -> serde_json::Result<Self> {
                serde_json::from_str(json)
            }

            fn to_value(&self) -> Value {
                serde_json::json!(self)
            }
        })+
    };
}

impl_json! {
    Affinity,
    Container,
    ControllerRevision,
    CronJob,
    DaemonSet,
    Deployment,
    Event,
    HorizontalPodAutoscaler,
    Ingress,
    IngressClass,
    Job,
    Namespace,
    NetworkPolicy,
    Node,
    ObjectMeta,
    PersistentVolume,
    PersistentVolumeClaim,
    Pod,
    PodDisruptionBudget,
    PodSpec,
    PodTemplateSpec,
    ReplicaSet,
    ReplicationController,
    ResourceQuota,
    Service,
    ServiceAccount,
    StatefulSet,
    StorageClass,
}

/// Serializes a template to text, which is faster than by way of a [`Value`].
pub fn template_to_text(template: &PodTemplateSpec) -> String {
    serde_json::to_string(template).unwrap_or_default()
}

/// A field whose value does not have the type that the API defines.
#[derive(Debug, thiserror::Error)]
#[error("{}: {message}", path.join("."))]
pub struct InvalidField {
    /// The keys and indexes from the object to the field.
    pub path: Vec<String>,
    pub message: String,
}

impl InvalidField {
    /// Finds the field by the column at which the parser has stopped in `value.to_string()`.
    /// `serde_path_to_error` would compile each parser a second time.
    fn locate(value: &Value, error: &serde_json::Error) -> Self {
        let position = format!(" at line {} column {}", error.line(), error.column());
        let message = error.to_string().trim_end_matches(&position).to_owned();

        let (mut path, mut field, mut offset) = (Vec::new(), value, error.column());
        while let Some((key, child, start)) = child_at(field, offset) {
            path.push(key);
            field = child;
            offset -= start;
        }
        // A parser that expects an object stops after the bracket of a list, at its first item.
        if message.starts_with("invalid type: sequence") && !field.is_array() {
            path.pop();
        }
        Self { path, message }
    }
}

/// Returns the member or item that touches an offset in `parent.to_string()`: its key, its value,
/// and the offset at which the value starts.
fn child_at(parent: &Value, offset: usize) -> Option<(String, &Value, usize)> {
    let children: Vec<(String, &Value)> = match parent {
        Value::Object(members) => members.iter().map(|(key, member)| (key.clone(), member)).collect(),
        Value::Array(items) => (0..).map(|index: usize| index.to_string()).zip(items).collect(),
        _ => return None,
    };
    let mut end = 0;
    for (key, child) in children {
        // A bracket or a comma precedes each child.
        let mut start = end + 1;
        if parent.is_object() {
            start += Value::from(key.as_str()).to_string().len() + ":".len();
        }
        end = start + child.to_string().len();
        if (start..=end).contains(&offset) {
            return Some((key, child, start));
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    /// Returns the JSON pointers of all values below `value`.
    fn pointers(value: &Value, at: &str) -> Vec<String> {
        let keys: Vec<String> = match value {
            Value::Object(members) => members.keys().cloned().collect(),
            Value::Array(items) => (0..items.len()).map(|index| index.to_string()).collect(),
            _ => Vec::new(),
        };
        let mut found = Vec::new();
        for key in keys {
            let pointer = format!("{at}/{key}");
            found.extend(pointers(value.pointer(&format!("/{key}")).unwrap(), &pointer));
            found.push(pointer);
        }
        found
    }

    #[test]
    fn errors_match_serde_path_to_error() {
        let service = json!({
            "metadata": {
                "creationTimestamp": "2026-09-23T12:00:00Z",
                "finalizers": ["a", "b"],
                "labels": { "é\"": "line\nbreak", "z": "ü" },
            },
            "spec": {
                "ports": [{ "port": 80, "targetPort": "http" }, { "port": 443 }],
                "publishNotReadyAddresses": true,
            },
        });
        let replacements = json!([7, 1.0, 1e20, "x", "", true, null, [], [1], [{ "a": 1 }], {}, { "a": 1 }]);
        for pointer in pointers(&service, "") {
            for replacement in replacements.as_array().unwrap() {
                let mut service = service.clone();
                *service.pointer_mut(&pointer).unwrap() = replacement.clone();
                let expected = serde_path_to_error::deserialize::<_, Service>(&service).map_err(|error| {
                    let path = error.path().to_string().replace('[', ".").replace(']', "");
                    format!("{path}: {}", error.inner())
                });
                let found = Service::from_value(&service).map_err(|error| error.to_string());
                assert_eq!(found, expected, "{pointer} = {replacement}");
            }
        }
    }
}
