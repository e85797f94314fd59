//! `RevertField` for a whole object: undoes its deletion or its creation.

use super::privileges;
use crate::{
    Check, ObjectRef, Request, Rights, Risk,
    draft::Builder,
    object::{Object as _, is_guard, put},
    reads::{Stop, refuse},
};
use opsdeck_api::phrase;
use opsdeck_diagnosis::clean_manifest;
use serde_json::Value;

/// The `field` that stands for the target itself. Only the rules may use it.
pub const WHOLE_OBJECT: &str = "object";
const CREATED_KINDS: [&str; 5] = [
    "ConfigMap",
    "HorizontalPodAutoscaler",
    "Ingress",
    "NetworkPolicy",
    "Service",
];

pub(super) fn create(builder: &mut Builder<'_>, json: &str) -> Result<(), Stop> {
    let target = builder.target_ref()?;
    let mut manifest = clean_manifest(serde_json::from_str(json).unwrap_or_default());
    // The manifests of Helm can lack the namespace.
    put(&mut manifest, "metadata.namespace", target.namespace.as_str());
    let object = ObjectRef::of(&manifest);
    if !CREATED_KINDS.contains(&&*target.kind) || (&object.kind, &object.name) != (&target.kind, &target.name) {
        return refuse(phrase!("Opsdeck cannot create {target} again. Create it yourself."));
    }
    if builder.find(&object)?.is_some() {
        return refuse(phrase!("{object} exists again."));
    }
    privileges::check_added(builder, &Value::Null, &manifest)?;
    let is_config_map = target.kind == "ConfigMap";
    builder.raise(
        Risk::Medium,
        if is_config_map { Rights::ConfigMaps } else { Rights::All },
    );
    builder.create(phrase!("Create {}", object), manifest);
    Ok(())
}

pub(super) fn delete(builder: &mut Builder<'_>) -> Result<(), Stop> {
    let live = builder.target()?;
    if !is_guard(live.kind()) || live.kind() == "Namespace" {
        return refuse(phrase!("Opsdeck does not delete {}.", live.label()));
    }
    let mut manifest = clean_manifest(live.clone());
    put(
        &mut manifest,
        "metadata.ownerReferences",
        live.at("/metadata/ownerReferences").clone(),
    );
    let (title, request) = (phrase!("Delete {}", live.label()), Request::Delete { force: false });
    builder.add(title, &live, request, Check::Gone, true).operation.deleted = Some(manifest);
    Ok(())
}
