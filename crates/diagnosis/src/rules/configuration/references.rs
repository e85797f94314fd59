//! Secrets, ConfigMaps and keys that a pod needs and that do not exist.

use std::collections::BTreeSet;

use k8s_openapi::api::core::v1::{EnvVarSource, PodSpec, Volume};
use opsdeck_api::phrase;

use crate::{
    facts::{
        PodContext,
        address::is_similar,
        metadata::{name, namespace},
    },
    model::{Cause, Fix, ResourceRef, Symptom, Verb, text::between},
    rules::{
        explanation::{Explanation, edit_workload, list},
        names,
    },
};

/// The most edits between a name and its misspelling.
const MAX_TYPOS: usize = 2;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Kind {
    Secret,
    ConfigMap,
}

impl Kind {
    fn name(self) -> &'static str {
        match self {
            Self::Secret => "Secret",
            Self::ConfigMap => "ConfigMap",
        }
    }

    /// Returns the object and the key that an environment variable reads.
    fn of_variable(self, source: &EnvVarSource) -> Option<(&str, &str)> {
        match self {
            Self::Secret => source.secret_key_ref.as_ref().map(|key| (&*key.name, &*key.key)),
            Self::ConfigMap => source.config_map_key_ref.as_ref().map(|key| (&*key.name, &*key.key)),
        }
    }

    /// Returns the object that a volume mounts, and the keys that it selects.
    fn of_volume(self, volume: &Volume) -> Option<(&str, Vec<&str>)> {
        let (object, items) = match self {
            Self::Secret => (
                volume.secret.as_ref()?.secret_name.as_ref()?,
                &volume.secret.as_ref()?.items,
            ),
            Self::ConfigMap => (&volume.config_map.as_ref()?.name, &volume.config_map.as_ref()?.items),
        };
        Some((
            object.as_str(),
            items.iter().flatten().map(|item| item.key.as_str()).collect(),
        ))
    }
}

/// Reports the missing object or key that a message of the kubelet names.
pub(super) fn check(pod: &PodContext<'_, '_>, message: &str) -> Option<Symptom> {
    let (explanation, object) = missing_object(pod, message).or_else(|| missing_key(pod, message))?;
    // A controller that should write the object can have a symptom of its own.
    Some(explanation.report(pod).consequence_of(object))
}

/// Reads `configmap "settings" not found`. Drivers and old kubelets name the kind in the plural.
fn missing_object(pod: &PodContext<'_, '_>, message: &str) -> Option<(Explanation, Option<ResourceRef>)> {
    let (before, object) = message.split_once("\" not found")?.0.rsplit_once(" \"")?;
    let (kind, cause) = match before.rsplit([' ', '[']).next()? {
        "secret" | "secrets" | "Secret" => (Kind::Secret, Cause::SecretMissing),
        "configmap" | "configmaps" | "ConfigMap" => (Kind::ConfigMap, Cause::ConfigMapMissing),
        _ => return None,
    };
    let resource = ResourceRef::new(kind.name(), namespace(&pod.pod.metadata), object);
    let kind_name = kind.name();
    let distance = |other: &&str| strsim::osa_distance(other, object);
    let configs = pod.index.configs(kind_name, namespace(&pod.pod.metadata)).iter();
    let closest = configs
        .map(|config| name(config))
        .filter(|other| *other == object || is_similar(other, object))
        .min_by_key(|other| (distance(other), *other));
    let missing = phrase!("The {kind_name} {object} does not exist.");
    let renames = if closest == Some(object) {
        Vec::new()
    } else {
        names::of_object(pod, &resource)
    };
    let (detail, fix) = match closest {
        Some(same) if same == object => (
            phrase!("The {kind_name} {object} did not exist at the last attempt of the kubelet. It exists now."),
            Fix::new("Wait up to two minutes for the next attempt."),
        ),
        Some(similar) if distance(&similar) <= MAX_TYPOS || !renames.is_empty() => (
            phrase!("{missing} A similar name exists: {similar}."),
            edit_workload(
                pod,
                phrase!("Use {similar} in the workload, or create the {kind_name} {object}."),
            ),
        ),
        Some(similar) => (
            phrase!("{missing} A similar name exists: {similar}."),
            create(pod, kind, &resource, message),
        ),
        None => (missing, create(pod, kind, &resource, message)),
    };
    let fix = fix.remedies(renames);
    Some((Explanation::new(cause, detail, fix), Some(resource)))
}

/// Suggests creating an object. The command reads the values from files, so it fails instead of
/// storing a placeholder.
fn create(pod: &PodContext<'_, '_>, kind: Kind, object: &ResourceRef, message: &str) -> Fix {
    let name = &object.name;
    let is_volume = message.contains("MountVolume");
    let keys = used_keys(pod, kind, name, is_volume);
    let (source, options) = match keys.len() {
        0 if is_volume => (
            phrase!("from the files in the folder {name}"),
            vec![format!("--from-file={name}/")],
        ),
        0 => (
            phrase!("from the variables in the file {name}.env"),
            vec![format!("--from-env-file={name}.env")],
        ),
        _ => (
            phrase!("with one file for each key ({})", list(&keys)),
            keys.iter().map(|key| format!("--from-file={key}")).collect(),
        ),
    };
    let options: Vec<_> = options.iter().map(String::as_str).collect();
    let subcommand = match kind {
        Kind::Secret => "secret generic",
        Kind::ConfigMap => "configmap",
    };
    Fix::new(phrase!(
        "Create the {} {name} {source}, or correct its name in the workload.",
        kind.name()
    ))
    .command(Verb::Create(subcommand).of(object).with(&options))
}

/// Returns the keys of an object that the workload names.
fn used_keys<'a>(pod: &PodContext<'_, 'a>, kind: Kind, object: &str, is_volume: bool) -> BTreeSet<&'a str> {
    let template = pod.workload.template.and_then(|template| template.spec.as_ref());
    let containers = template
        .into_iter()
        .flat_map(|spec| spec.containers.iter().chain(spec.init_containers.iter().flatten()));
    let variables = containers
        .flat_map(|container| container.env.iter().flatten())
        .filter_map(|variable| kind.of_variable(variable.value_from.as_ref()?))
        .filter_map(|(name, key)| (name == object).then_some(key));
    // Only a pod that waits for a volume is sure to have its volumes after trimming.
    let spec = pod.pod.spec.as_deref().filter(|_| is_volume).or(template);
    let mounted = volumes(spec).filter_map(|volume| kind.of_volume(volume));
    let items = mounted.filter(|(name, _)| *name == object).flat_map(|(_, keys)| keys);
    variables.chain(items).collect()
}

fn volumes(spec: Option<&PodSpec>) -> impl Iterator<Item = &Volume> {
    spec.into_iter().flat_map(|spec| spec.volumes.iter().flatten())
}

/// Reads "couldn't find key URL in ConfigMap shop/settings" and "references non-existent config
/// key: app.yaml".
fn missing_key(pod: &PodContext<'_, '_>, message: &str) -> Option<(Explanation, Option<ResourceRef>)> {
    let pod_namespace = namespace(&pod.pod.metadata);
    let (key, object) = if let Some((_, rest)) = message.split_once("couldn't find key ") {
        let (key, object) = rest.split_once(" in ")?;
        let (kind, path) = object.split_once(' ')?;
        let (_, object) = path.split_once('/')?;
        (key, Some(ResourceRef::new(kind, pod_namespace, object)))
    } else {
        let (_, key) = message.split_once("references non-existent")?.1.split_once(" key")?;
        let volume_name = between(message, "for volume \"", "\"");
        let volume = volumes(pod.pod.spec.as_deref()).find(|volume| Some(&*volume.name) == volume_name);
        let object = [Kind::Secret, Kind::ConfigMap].into_iter().find_map(|kind| {
            let (object, _) = kind.of_volume(volume?)?;
            Some(ResourceRef::new(kind.name(), pod_namespace, object))
        });
        (key.trim_start_matches([':', ' ']), object)
    };
    let (detail, fix) = match &object {
        Some(object) => (
            phrase!("The {object} has no key {key}."),
            Fix::new(phrase!(
                "Add the key {key} to the {} {}, or correct the key in the workload.",
                object.kind,
                object.name
            ))
            .edit(object)
            .remedies(names::of_key(pod, object, key)),
        ),
        None => (
            phrase!("A volume of the pod needs the key {key}, which does not exist."),
            edit_workload(
                pod,
                phrase!("Add the key {key} to the source of the volume, or correct its items."),
            ),
        ),
    };
    Some((Explanation::new(Cause::ConfigKeyMissing, detail, fix), object))
}
