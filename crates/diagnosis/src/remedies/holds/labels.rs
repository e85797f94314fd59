//! A remedy that would only set back the labels which name a version.

use opsdeck_api::{Phrase, phrase};
use opsdeck_resources::built_in::Json;

use super::{Review, effect::Effect};
use crate::model::{settings::words, text::has_any};

/// Other labels can switch a webhook on, whose selector Opsdeck need not see.
const VERSION_LABELS: &str = "build|chart|commit|sha|version";

impl Review<'_, '_> {
    pub(super) fn only_version_labels(&self, effect: &Effect<'_, '_>) -> Option<Phrase> {
        let keys = effect.fields.iter().map(|field| field.key_after("labels"));
        let keys: Vec<&str> = keys.collect::<Option<_>>()?;
        if keys.is_empty() || !keys.iter().all(|key| has_any(&words(key), VERSION_LABELS)) {
            return None;
        }
        let (cluster, workload) = (self.index.cluster, effect.workload?);
        let own = &workload.resource;
        // A label acts through a selector, an affinity or the downward API.
        let mut specs = vec![workload.spec()?.to_value()];
        specs.extend(
            cluster
                .services
                .in_namespace(&own.namespace)
                .map(|it| it.to_value()["spec"].take()),
        );
        specs.extend(
            cluster
                .network_policies
                .in_namespace(&own.namespace)
                .map(|it| it.to_value()["spec"].take()),
        );
        let specs = serde_json::Value::from(specs).to_string();
        if specs.contains("metadata.labels") || keys.iter().any(|key| specs.contains(&format!("\"{key}\""))) {
            return None;
        }
        Some(phrase!(
            "Opsdeck does not propose to set back only the version labels of {own}, because that would start the same program again."
        ))
    }
}
