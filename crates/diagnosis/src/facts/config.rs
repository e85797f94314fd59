//! Changes of the ConfigMaps and Secrets that a workload uses. Only their times are known.

use std::collections::BTreeSet;

use jiff::Timestamp;
use k8s_openapi::{
    api::core::v1::PodSpec,
    apimachinery::pkg::apis::meta::v1::{ManagedFieldsEntry, ObjectMeta},
};

use super::{
    index::Index,
    metadata::{created, name},
    workload::Workload,
};
use crate::model::{Cause, Change, ResourceRef, change::DATA, remedy::written_fields, time::TIME_TOLERANCE};

const CONFIG_MAP: &str = "ConfigMap";
const SECRET: &str = "Secret";

/// The ConfigMaps and Secrets of one workload.
#[derive(Debug, Default)]
pub(crate) struct UsedConfig {
    /// The last change of each object that was changed.
    pub changes: Vec<Change>,
    /// Objects of which nobody can tell whether they have changed.
    pub unknown: Vec<ResourceRef>,
}

impl UsedConfig {
    pub(crate) fn of(index: &Index<'_>, workload: &Workload<'_>, cause: Cause) -> Self {
        let mut used = Self::default();
        let Some(spec) = workload.template.and_then(|template| template.spec.as_ref()) else {
            return used;
        };
        let references = match cause {
            Cause::ImagePullUnauthorized => pull_secrets(spec),
            _ => references(spec),
        };
        let first_pod = workload.pods.iter().filter_map(|pod| created(&pod.metadata)).min();
        for (kind, object_name) in references {
            let resource = || ResourceRef::new(kind, &workload.resource.namespace, object_name);
            let mut objects = index.configs(kind, &workload.resource.namespace).iter().copied();
            let object = objects.rfind(|object| name(object) == object_name);
            match object.and_then(|object| Some((object, last_write(object)?))) {
                // An object that is newer than the pods has replaced another one.
                Some((object, (time, manager))) if Some(time) > created(object) || is_after(time, first_pod) => {
                    used.changes.push(Change {
                        time: Some(time),
                        manager: manager.map(Into::into),
                        ..Change::new(resource(), DATA)
                    });
                }
                Some(_) => {}
                None => used.unknown.push(resource()),
            }
        }
        used
    }
}

pub(crate) fn last_config_change(index: &Index<'_>, workload: &Workload<'_>) -> Option<Timestamp> {
    let changes = UsedConfig::of(index, workload, Cause::UnknownCause).changes;
    changes.iter().filter_map(|change| change.time).max()
}

/// Returns the ConfigMaps and Secrets that the containers of a workload read.
pub(crate) fn used_config<'w>(workload: &'w Workload<'_>) -> impl Iterator<Item = ResourceRef> + 'w {
    let used = workload.spec().into_iter().flat_map(references);
    used.map(|(kind, name)| ResourceRef::new(kind, &workload.resource.namespace, name))
}

pub(crate) fn config_maps<'w>(workload: &'w Workload<'_>) -> impl Iterator<Item = ResourceRef> + 'w {
    used_config(workload).filter(|object| object.kind == CONFIG_MAP)
}

/// Returns the keys that the field managers of a ConfigMap or Secret name.
pub(crate) fn keys(index: &Index<'_>, object: &ResourceRef) -> BTreeSet<String> {
    let configs = index.configs(&object.kind, &object.namespace).iter();
    let managers = configs
        .filter(|it| name(it) == object.name)
        .flat_map(|it| it.managed_fields.iter().flatten());
    let written = managers.filter_map(|entry| match &entry.fields_v1.as_ref()?.0 {
        serde_json::Value::String(text) => serde_json::from_str(text).ok(),
        fields => Some(written_fields(fields).clone()),
    });
    let mut keys = BTreeSet::new();
    for fields in written {
        let data = fields["f:data"].as_object().into_iter().flatten();
        keys.extend(data.filter_map(|(field, _)| Some(field.strip_prefix("f:")?.to_owned())));
    }
    keys
}

fn is_after(time: Timestamp, other: Option<Timestamp>) -> bool {
    other.is_some_and(|other| time.duration_since(other) > TIME_TOLERANCE)
}

/// Returns whether a manager owns values, and not only labels or annotations.
pub(crate) fn writes_data(entry: &ManagedFieldsEntry) -> bool {
    let has = |fields: &serde_json::Value| {
        let mut names = ["f:data", "f:binaryData", "f:stringData"].into_iter();
        // Only the keys of values are stored as text.
        fields.is_string() || names.any(|name| fields.get(name).is_some())
    };
    entry
        .fields_v1
        .as_ref()
        .is_none_or(|fields| has(written_fields(&fields.0)))
}

fn last_write(object: &ObjectMeta) -> Option<(Timestamp, Option<&str>)> {
    let entries = object
        .managed_fields
        .iter()
        .flatten()
        .filter(|entry| writes_data(entry));
    let writes = entries.filter_map(|entry| Some((entry.time.as_ref()?.0, entry.manager.as_deref())));
    writes.max_by_key(|(time, _)| *time)
}

fn pull_secrets(spec: &PodSpec) -> BTreeSet<(&'static str, &str)> {
    let secrets = spec.image_pull_secrets.iter().flatten();
    secrets.map(|secret| (SECRET, secret.name.as_str())).collect()
}

/// Returns kind and name of the objects that the containers read.
fn references(spec: &PodSpec) -> BTreeSet<(&'static str, &str)> {
    let mut pairs: Vec<(Option<&String>, Option<&String>)> = Vec::new();
    for container in spec.containers.iter().chain(spec.init_containers.iter().flatten()) {
        for source in container.env_from.iter().flatten() {
            let config_map = source.config_map_ref.as_ref().map(|object| &object.name);
            pairs.push((config_map, source.secret_ref.as_ref().map(|object| &object.name)));
        }
        let variables = container.env.iter().flatten();
        for source in variables.filter_map(|variable| variable.value_from.as_ref()) {
            let config_map = source.config_map_key_ref.as_ref().map(|object| &object.name);
            pairs.push((config_map, source.secret_key_ref.as_ref().map(|object| &object.name)));
        }
    }
    for volume in spec.volumes.iter().flatten() {
        let secret = volume.secret.as_ref().and_then(|object| object.secret_name.as_ref());
        pairs.push((volume.config_map.as_ref().map(|object| &object.name), secret));
        for source in volume
            .projected
            .iter()
            .flat_map(|volume| volume.sources.iter().flatten())
        {
            let config_map = source.config_map.as_ref().map(|object| &object.name);
            pairs.push((config_map, source.secret.as_ref().map(|object| &object.name)));
        }
    }
    pairs
        .into_iter()
        .flat_map(|(config_map, secret)| [(CONFIG_MAP, config_map), (SECRET, secret)])
        .filter_map(|(kind, name)| Some((kind, name?.as_str())))
        .collect()
}

/// Returns whether running containers get the new values of an object, as files of a volume.
pub(crate) fn is_reloadable(workload: &Workload<'_>, object: &ResourceRef) -> bool {
    let mounts = || workload.containers().flat_map(|it| it.volume_mounts.iter().flatten());
    let is_copied = |name: &str| mounts().any(|it| it.name == name && it.sub_path.is_some());
    is_in_volumes(workload, object, |name| !is_copied(name))
}

pub(crate) fn is_mounted(workload: &Workload<'_>, object: &ResourceRef) -> bool {
    is_in_volumes(workload, object, |_| true)
}

fn is_in_volumes(workload: &Workload<'_>, object: &ResourceRef, is_selected: impl Fn(&str) -> bool) -> bool {
    let volumes = workload
        .spec()
        .into_iter()
        .flat_map(|spec| spec.volumes.iter().flatten());
    let volumes = Some(volumes.filter(|volume| is_selected(&volume.name)).cloned().collect());
    let spec = PodSpec {
        volumes,
        ..PodSpec::default()
    };
    references(&spec)
        .iter()
        .any(|(kind, name)| *kind == object.kind && *name == object.name)
}
