//! The facts that show that a remedy has failed before, or would turn a shortage into an outage.

use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;
use opsdeck_api::{Phrase, phrase};

use super::{Review, effect::Effect};
use crate::{facts::revisions, model::Remedy};

impl Review<'_, '_> {
    /// Returns the hold on a state that is known not to work.
    pub(super) fn earlier_failure(&self, effect: &Effect<'_, '_>) -> Option<Phrase> {
        let object = effect.remedy.resource();
        if let Remedy::Rollback { revision, .. } = effect.remedy {
            let all = revisions::of(self.index, effect.workload?);
            if all.iter().any(|it| it.number == Some(*revision) && it.was_at_fault) {
                return Some(phrase!(
                    "Opsdeck does not propose revision {revision} of {object}, because it has failed before."
                ));
            }
        }
        // Opsdeck writes a field and then its old value only to undo a fix.
        let was_undone = |field: &str| {
            let journal = self.index.cluster.observed_changes.iter().rev();
            let mut writes = journal.filter(|it| it.resource == *object && it.field == field);
            let (Some(undo), Some(fix)) = (writes.next(), writes.next()) else {
                return false;
            };
            let restores_fix = match effect.remedy {
                Remedy::Revert { fields, .. } => fields
                    .iter()
                    .any(|(it, value)| *it == field && undo.earlier.as_ref() == Some(value)),
                Remedy::Rollback { .. } => true,
                _ => false,
            };
            undo.is_by_opsdeck() && fix.is_by_opsdeck() && undo.to == fix.from && restores_fix
        };
        let is_own_fix = !effect.fields.is_empty() && effect.fields.iter().all(|field| was_undone(field));
        is_own_fix.then(|| {
            phrase!(
                "Opsdeck does not propose the earlier values of {object} again, because a fix with them was undone."
            )
        })
    }

    pub(super) fn only_replica(&self, remedy: &Remedy) -> Option<Phrase> {
        let Remedy::ReplacePods { workload, .. } = remedy else {
            return None;
        };
        let spec = self.index.deployment(workload).and_then(|it| it.spec.as_ref());
        let strategy = spec.and_then(|it| it.strategy.as_ref());
        let replicas = spec.and_then(|it| it.replicas).unwrap_or(1);
        let stops_all = match strategy.and_then(|it| it.rolling_update.as_ref()?.max_unavailable.as_ref()) {
            Some(IntOrString::Int(count)) => *count >= replicas,
            Some(IntOrString::String(share)) => share == "100%",
            None => strategy.is_some_and(|it| it.type_.as_deref() == Some("Recreate")),
        };
        if stops_all {
            Some(phrase!(
                "Opsdeck does not propose to restart {workload}, because its strategy stops all pods before a new one is ready."
            ))
        } else {
            None
        }
    }
}
