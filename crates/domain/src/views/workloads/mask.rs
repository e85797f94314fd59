//! Gives the masker of objects what it must know about a cluster.

use crate::masking::{ObjectClass, UnmaskedObject};
use opsdeck_diagnosis::{Cluster, ResourceRef};
use opsdeck_remediation::actions::is_own_configuration;
use serde_json::Value;

pub(super) fn mask(object: UnmaskedObject, cluster: &Cluster, namespace: &str) -> Value {
    object.mask(cluster.credentials(namespace), classify)
}

fn classify(object: &Value) -> ObjectClass {
    let api = ResourceRef::default().in_api(object["apiVersion"].as_str().unwrap_or_default());
    if !api.group.is_empty() {
        ObjectClass::Custom
    } else if is_own_configuration(object) {
        ObjectClass::OwnConfiguration
    } else {
        ObjectClass::BuiltIn
    }
}
