//! Adds the edited keys to a rollout that has switched to another generated ConfigMap.
//!
//! Kustomize gives each version of a ConfigMap its own name, so the template differs only in that.

use super::{search::Search, smallest, suspect::Suspect};
use crate::{changes::Fit, facts::config::config_maps, model::text::has_word};

impl Search<'_, '_> {
    pub(super) fn add_edited_keys(&self, suspect: &mut Suspect) {
        let mut edits = Vec::new();
        for change in suspect.changes.iter().filter(|it| it.is_of_template()) {
            let (Some(workload), [_, Some(value)]) = (self.index.workload(&change.resource), change.texts()) else {
                continue;
            };
            for config_map in config_maps(workload).filter(|it| has_word(value, &it.name)) {
                let keys = self.differences.of_new_version(&config_map);
                if keys.iter().all(|key| !edits.contains(key)) {
                    edits.extend(keys);
                }
            }
        }
        if edits.iter().any(|edit| smallest::is_named(self.symptom, edit)) {
            suspect.facts.fit = Fit::Direct;
        }
        suspect.changes.extend(edits.into_iter().cloned());
    }
}
