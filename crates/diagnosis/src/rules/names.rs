//! Remedies for misspelled names of claims, ConfigMaps, Secrets and their keys.

use opsdeck_api::phrase;
use opsdeck_fields::FieldPath;
use opsdeck_resources::built_in::Json;
use serde_json::{Value, json};

use super::{patch, storage};
use crate::{
    facts::{PodContext, Workload, config, metadata::name},
    model::{
        Remedy, ResourceRef,
        spelling::{is_misspelling, is_typo},
    },
};

const CLAIM: &str = "PersistentVolumeClaim";
/// The fields of a pod that refer to an object: its kind, the field, and the field of the name.
const REFERENCES: &[(&str, &str, &str)] = &[
    (CLAIM, "persistentVolumeClaim", "claimName"),
    ("ConfigMap", "configMap", "name"),
    ("ConfigMap", "configMapKeyRef", "name"),
    ("ConfigMap", "configMapRef", "name"),
    ("Secret", "secret", "name"),
    ("Secret", "secret", "secretName"),
    ("Secret", "secretKeyRef", "name"),
    ("Secret", "secretRef", "name"),
];

/// The places at which a pod template uses one object.
#[derive(Default)]
struct Uses {
    /// The paths of its name.
    names: Vec<String>,
    /// The paths of its keys, with the keys.
    keys: Vec<patch::Field>,
}

impl Uses {
    fn of(workload: &Workload<'_>, kind: &str, object: &str) -> Self {
        let mut uses = Self::default();
        uses.collect(
            &workload.template.map_or(Value::Null, Json::to_value)["spec"],
            "",
            kind,
            object,
        );
        uses
    }

    fn collect(&mut self, value: &Value, path: &str, kind: &str, object: &str) {
        for (position, item) in value.as_array().into_iter().flatten().enumerate() {
            let id = item["name"]
                .as_str()
                .map_or_else(|| position.to_string(), str::to_owned);
            self.collect(item, &format!("{path}[{id}]"), kind, object);
        }
        for (field, child) in value.as_object().into_iter().flatten() {
            let path = FieldPath::from(path).child(field);
            let mut rows = REFERENCES.iter();
            let Some((.., name)) = rows.find(|row| (row.0, row.1) == (kind, field) && child[row.2] == object) else {
                self.collect(child, &path, kind, object);
                continue;
            };
            self.names.push(format!("{path}.{name}"));
            self.keys.push((format!("{path}.key"), child["key"].clone()));
            let items = child["items"].as_array().into_iter().flatten().enumerate();
            self.keys
                .extend(items.map(|(at, item)| (format!("{path}.items[{at}].key"), item["key"].clone())));
        }
    }
}

/// Replaces the name of a missing object by those of existing ones, closest first.
pub(super) fn of_object(pod: &PodContext<'_, '_>, missing: &ResourceRef) -> Vec<Remedy> {
    let (index, (kind, place, wrong)) = (pod.index, missing.key());
    let claims = index.cluster.persistent_volume_claims.in_namespace(place);
    let claims = claims.filter(|_| kind == CLAIM).map(|claim| &claim.metadata);
    let is_used = |right: &str| {
        index.workloads_in(place).any(|other| {
            // The claims of a StatefulSet are only in its pods.
            let mut claims = other.pods.iter().flat_map(|pod| storage::claim_names(pod));
            let is_mounted = kind == CLAIM && other.resource != pod.workload.resource && claims.any(|it| it == right);
            is_mounted || !Uses::of(other, kind, right).names.is_empty()
        })
    };
    // Workloads can share settings, but two programs on one volume can destroy its data.
    let fits =
        |right: &&str| is_misspelling(wrong, right) && ((kind != CLAIM && is_typo(wrong, right)) || !is_used(right));
    let existing = claims.chain(index.configs(kind, place).iter().copied()).map(name);
    replace(
        pod,
        &Uses::of(pod.workload, kind, wrong).names,
        wrong,
        existing.filter(fits),
    )
}

/// Replaces a missing key by those that the field managers of its object name.
pub(super) fn of_key(pod: &PodContext<'_, '_>, object: &ResourceRef, wrong: &str) -> Vec<Remedy> {
    let keys = config::keys(pod.index, object);
    let used = Uses::of(pod.workload, &object.kind, &object.name).keys;
    let fits = |right: &&str| is_misspelling(wrong, right) && used.iter().all(|(_, key)| key != right);
    let paths: Vec<_> = used
        .iter()
        .filter(|(_, key)| key == wrong)
        .map(|(path, _)| path.clone())
        .collect();
    replace(pod, &paths, wrong, keys.iter().map(String::as_str).filter(fits))
}

fn replace<'n>(
    pod: &PodContext<'_, '_>,
    paths: &[String],
    wrong: &str,
    names: impl Iterator<Item = &'n str>,
) -> Vec<Remedy> {
    let mut names: Vec<_> = names.collect();
    names.sort_by_key(|right| (strsim::osa_distance(wrong, right), *right));
    let remedies = names.into_iter().filter_map(|right| {
        let fields = paths.iter().map(|path| (path.clone(), json!(right)));
        patch::pod(
            pod.workload,
            fields,
            phrase!("{wrong} does not exist, and {right} has nearly the same name."),
        )
    });
    remedies.collect()
}
