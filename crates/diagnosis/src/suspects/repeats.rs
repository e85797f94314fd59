//! Blames a value that has caused the same problem before.

use super::{search::Search, smallest, suspect::Suspect};
use crate::{
    changes::{Distance, Facts, Fit, failed::FailureText},
    model::Change,
};

impl Search<'_, '_> {
    /// Puts the return of a failed value first. It can have worked for hours, as a low limit does.
    pub(super) fn blame_failed_value(&self, suspects: &mut Vec<Suspect>) {
        let is_in_effect = |change: &&Change| {
            let last = self.differences.writes(change).next();
            last.is_some_and(|last| std::ptr::eq(last, *change))
        };
        let journal = self.index.cluster.observed_changes.iter().rev();
        let mut changes: Vec<_> = journal.filter(|it| self.repeats(it)).filter(is_in_effect).collect();
        let Some(first) = changes.first().copied() else { return };
        let Some(value) = &first.failed_before else { return };
        changes.retain(|it| it.failed_before == first.failed_before);

        let restarts = match self.workload() {
            Some(own) if first.resource.kind == "ConfigMap" => self.readers(&first.resource, own, first.time),
            _ => Vec::new(),
        };
        let is_same = |it: &Change| it.resource == first.resource && it.field == first.field;
        let known = suspects.iter().position(|it| it.changes.iter().any(is_same));
        let facts = Facts {
            acts_late: true,
            ..Facts::new(Fit::Direct, Distance::Own, Some(jiff::SignedDuration::ZERO))
        };
        let mut suspect = match known {
            Some(position) => suspects.remove(position),
            None => Suspect::new(facts, changes.iter().copied().cloned().collect(), Vec::new()),
        };
        suspect.facts = Facts {
            splits_pods: suspect.facts.splits_pods,
            ..facts
        };
        if suspect.remedies.is_empty() {
            suspect.remedies.extend(smallest::revert(&changes, restarts));
        }
        suspects.insert(0, suspect.explained(FailureText::new(value).of_return()));
    }

    fn repeats(&self, change: &Change) -> bool {
        change.failed_before.as_ref().is_some_and(|value| {
            let problem = &value.problem;
            self.symptom.resource.key() == (problem.kind.as_str(), problem.namespace.as_str(), problem.name.as_str())
                && self.symptom.cause.name() == value.cause
                && !change.time.is_some_and(|time| self.onset.is_before(time))
        })
    }
}
