//! The facts that show that a remedy has failed before, or would turn a shortage into an outage.

use k8s_openapi::apimachinery::pkg::util::intstr::IntOrString;
use opsdeck_api::{Phrase, phrase};

use super::{Review, effect::Effect};
use crate::{
    facts::{
        Workload,
        pod::{is_active, node_name, revision},
        revisions,
    },
    graph::is_pool_label,
    model::{Change, Remedy, change::DELETED},
};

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

    /// Without its selector, a workload would move to nodes that were not meant for it, and stay.
    pub(super) fn missing_nodes(&self, effect: &Effect<'_, '_>) -> Option<Phrase> {
        let (Remedy::Correct { fields, .. }, Some(workload)) = (effect.remedy, effect.workload) else {
            return None;
        };
        let is_loosened = (fields.iter()).any(|(field, value)| {
            field.touches(&["nodeAffinity"]) || (field.touches(&["nodeSelector"]) && value.is_null())
        });
        // A selector that has just been written can be a mistake.
        let is_suspected = effect.undone().any(|change| self.changes.contains(&change));
        if is_loosened && !is_suspected && self.has_had_nodes(workload) {
            let own = &workload.resource;
            Some(phrase!(
                "Opsdeck does not propose to remove the choice of nodes from {own}, because it names a pool that only lacks nodes at present. Restore the capacity of that pool."
            ))
        } else {
            None
        }
    }

    fn has_had_nodes(&self, workload: &Workload<'_>) -> bool {
        let cluster = self.index.cluster;
        let served = cluster
            .past
            .served
            .get(&workload.resource)
            .and_then(|it| it.revision.as_deref());
        let mut waiting = workload
            .pods
            .iter()
            .filter(|pod| is_active(pod) && node_name(pod).is_none());
        if served.is_some() && waiting.any(|pod| revision(pod) == served) {
            return true;
        }
        let Some(spec) = workload.spec() else { return false };
        let affinity = spec.affinity.iter().filter_map(|it| it.node_affinity.as_ref());
        let terms = affinity.filter_map(|it| it.required_during_scheduling_ignored_during_execution.as_ref());
        let rules = terms
            .flat_map(|it| &it.node_selector_terms)
            .flat_map(|it| it.match_expressions.iter().flatten());
        let of_rules = rules.flat_map(|rule| rule.values.iter().flatten().map(move |value| (&rule.key, value)));
        let mut labels = spec.node_selector.iter().flatten().chain(of_rules);
        labels.any(|(key, value)| {
            let had_label = |change: &Change| {
                let labels = change.earlier.as_ref().map(|node| &node["metadata"]["labels"]);
                change.resource.kind == "Node" && change.field == DELETED && labels.is_some_and(|it| it[key] == **value)
            };
            is_pool_label(key) || cluster.observed_changes.iter().any(had_label)
        })
    }
}
