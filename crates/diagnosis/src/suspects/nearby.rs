//! The changes near a symptom of the objects that have no revisions.

use super::{
    period,
    relevance::{depends_on_config, relevance},
    search::{Rated, Search, namespaces},
};
use crate::{
    changes::{Fit, weight::MAX_DELAY},
    model::Change,
};

/// Kinds whose changes are related to a symptom that names the object.
const NAMED_KINDS: &[&str] = &[
    "Service",
    "HorizontalPodAutoscaler",
    "PodDisruptionBudget",
    "NetworkPolicy",
    "Node",
];

impl Search<'_, '_> {
    /// Returns the changes of objects that have no revisions.
    pub(super) fn object_changes(&self) -> Vec<Rated> {
        let symptom = self.symptom;
        let workload = self.workload();
        let mut rated = Vec::new();
        let mut add = |change: &Change, least: Fit| {
            let is_timely = change.time.is_none_or(|time| self.onset.follows(time, MAX_DELAY));
            if !is_timely {
                return;
            }
            let relevance = relevance(symptom, change).max(least);
            // A change without a time can be years old.
            let needed = if change.time.is_some() {
                Fit::Possible
            } else {
                Fit::Direct
            };
            if relevance >= needed {
                rated.push((relevance, change.clone()));
            }
        };
        // The replicas of a workload change all the time, and explain few causes.
        let least = if workload.is_some() {
            Fit::Unrelated
        } else {
            Fit::Possible
        };
        self.objects.of(&symptom.resource).for_each(|change| add(change, least));
        for affected in self.affected() {
            self.objects.of(affected).for_each(|change| add(change, Fit::Unrelated));
        }
        let client = if depends_on_config(symptom) { workload } else { None };
        for dependency in client.map(|client| self.index.callees(client)).unwrap_or_default() {
            let changes = self.objects.of(&dependency);
            let harmful = changes.filter(|change| dependency.kind == "Service" || change.to.as_deref() == Some("0"));
            harmful.for_each(|change| add(change, Fit::Possible));
        }
        for namespace in namespaces(symptom) {
            for kind in symptom.cause.info().changes.kinds {
                // Most changes of a node do not concern the pod.
                let least = if *kind == "Node" { Fit::Unrelated } else { Fit::Possible };
                self.objects
                    .of_kind(kind, namespace)
                    .for_each(|change| add(change, least));
            }
            let changes = NAMED_KINDS
                .iter()
                .flat_map(|kind| self.objects.of_kind(kind, namespace));
            // A Service often has the name of its workload.
            let is_named = |name: &str| name != symptom.resource.name && symptom.mentions(name);
            let named = changes.filter(|change| is_named(&change.resource.name));
            named.for_each(|change| add(change, Fit::Possible));
        }
        rated
    }

    /// Returns the changes of the namespace just before the problem, for lack of a suspect.
    pub(super) fn changes_at_onset(&self) -> impl Iterator<Item = Rated> {
        let all = self.index.cluster.observed_changes.iter();
        let near = all.filter(|change| {
            change.resource.namespace == self.symptom.resource.namespace
                && !change.is_by_opsdeck()
                && change.field != "spec.replicas"
                && change
                    .time
                    .is_some_and(|time| self.onset.is_known() && self.onset.follows(time, period::MAX_ROLLOUT_TIME))
        });
        near.map(|change| (Fit::Unrelated, change.clone()))
    }
}
