//! Tells from the metadata of an object which Instance it belongs to.
//!
//! The UID of an owner does not count, because an Instance gets a new one when it is restored.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use opsdeck_instances::InstanceName;
use opsdeck_resources::{API_VERSION, Kind};

const LABELS: [(&str, &str); 2] = [
    ("app.kubernetes.io/name", "chatcli"),
    ("app.kubernetes.io/managed-by", "chatcli-operator"),
];
const INSTANCE_LABEL: &str = "app.kubernetes.io/instance";

#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Claim {
    pub instance: InstanceName,
    /// The object has only the labels, as after `kubectl delete --cascade=orphan` or a restore. It
    /// may be adopted, but not deleted: a person can have copied the labels.
    pub is_orphan: bool,
}

/// Returns None for an object that belongs to no Instance.
pub fn claim_on(object: &ObjectMeta) -> Option<Claim> {
    let claim = |namespace: &str, name: &str, is_orphan| Claim {
        instance: InstanceName::new(namespace, name),
        is_orphan,
    };
    let mut owners = object.owner_references.iter().flatten();
    if let Some(owner) = owners.find(|owner| owner.controller == Some(true)) {
        let is_instance = owner.api_version == API_VERSION && owner.kind == Kind::Instance.as_str();
        let namespace = object.namespace.as_deref().filter(|_| is_instance)?;
        return Some(claim(namespace, &owner.name, false));
    }
    let labels = object.labels.as_ref()?;
    let has_label = |(key, value): &(&str, &str)| labels.get(*key).is_some_and(|found| found == value);
    let instance = labels.get(INSTANCE_LABEL).filter(|_| LABELS.iter().all(has_label))?;
    // An owner reference cannot leave its namespace, so a binding has its Instance in its name.
    let name = object.name.as_deref()?;
    let Some(namespace) = &object.namespace else {
        let namespace = name.strip_suffix(&format!("-{instance}-watcher"))?;
        return Some(claim(namespace, instance, false));
    };
    let named = name.strip_prefix("chatcli-watcher:");
    Some(
        match named.and_then(|rest| rest.strip_suffix(&format!(":{instance}"))) {
            Some(namespace) => claim(namespace, instance, false),
            None => claim(namespace, instance, true),
        },
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, json};

    fn claimed(metadata: Value) -> Option<(String, bool)> {
        let claim = claim_on(&serde_json::from_value(metadata).unwrap())?;
        Some((claim.instance.to_string(), claim.is_orphan))
    }

    fn labels(instance: &str, manager: &str) -> Value {
        json!({"app.kubernetes.io/name": "chatcli", "app.kubernetes.io/managed-by": manager, INSTANCE_LABEL: instance})
    }

    #[test]
    fn controller_decides_before_labels() {
        let owned_by = |api_version: &str| {
            let owner =
                json!({"apiVersion": api_version, "kind": "Instance", "name": "b", "uid": "1", "controller": true});
            let labels = labels("a", "chatcli-operator");
            claimed(json!({"name": "a", "namespace": "chat", "labels": labels, "ownerReferences": [owner]}))
        };
        assert_eq!(owned_by(API_VERSION), Some(("chat/b".into(), false)));
        assert_eq!(owned_by("ec2.example.com/v1"), None);
    }

    #[test]
    fn orphan_needs_all_labels() {
        let managed_by = |manager| claimed(json!({"name": "a", "namespace": "chat", "labels": labels("a", manager)}));
        assert_eq!(managed_by("chatcli-operator"), Some(("chat/a".into(), true)));
        assert_eq!(managed_by("Helm"), None);
    }

    #[test]
    fn bindings_of_similar_names_stay_apart() {
        for instance in [InstanceName::new("a-b", "c"), InstanceName::new("a", "b-c")] {
            let (labels, expected) = (labels(&instance.name, "chatcli-operator"), instance.to_string());
            let [namespaced, cluster_wide] = opsdeck_instances::binding_names(&instance.namespace, &instance.name);
            for metadata in [
                json!({"name": namespaced, "namespace": "shop", "labels": labels}),
                json!({"name": cluster_wide, "labels": labels}),
            ] {
                assert_eq!(claimed(metadata), Some((expected.clone(), false)));
            }
        }
    }
}
