//! Compares memory limits with the measured use.

use opsdeck_api::phrase;

use super::{search::Search, suspect::Suspect};
use crate::{
    changes::{Distance, Facts, Fit, topics::Topic},
    facts::{Workload, limits::measured_memory},
    model::{Cause, Change, Remedy, Signal, Unit, quantity},
};

const NEAR_LIMIT: f64 = 0.95;

impl<'a> Search<'_, 'a> {
    /// Removes the remedies that give the same image less memory than it uses. Returns false if
    /// the suspect has such a change.
    pub(super) fn keep_needed_memory(&self, suspect: &mut Suspect) -> bool {
        let changes = || suspect.changes.iter().chain(&suspect.also_undone);
        let is_needed = |change: &&Change| {
            let amounts = || {
                let used = measured_memory(self.index, self.index.workload(&change.resource)?, self.index.now)?;
                Some((quantity::bytes(change.from.as_ref()?)?, used))
            };
            change.field.ends_with("limits.memory") && amounts().is_some_and(|(limit, used)| limit < used)
        };
        let Some(raise) = changes().find(is_needed) else {
            return true;
        };
        suspect.remedies.retain(|remedy| {
            let undoes = |change: &Change| match remedy {
                Remedy::Revert { fields, .. } => fields.iter().any(|(field, _)| *field == change.field),
                _ => true,
            };
            !undoes(raise) || changes().any(|change| change.is_of_image() && undoes(change))
        });
        false
    }

    /// Returns the suspects for the callees whose memory has risen to its limit.
    pub(super) fn near_limit(&self, own: &Workload<'a>) -> Vec<Suspect> {
        let index = self.index;
        if !self.topic.is_some_and(Topic::is_of_load) || self.symptom.cause == Cause::OutOfMemory {
            return Vec::new();
        }
        let suspects = self.dependencies(own).into_iter().filter_map(|object| {
            let workload = index.workload(&object)?;
            let limits = workload
                .spec()?
                .containers
                .first()?
                .resources
                .as_ref()?
                .limits
                .as_ref()?;
            let limit = quantity::bytes(&limits.get("memory")?.0)? as f64 * f64::from(workload.desired.max(1));
            measured_memory(index, workload, index.now)?;
            let series = index.cluster.signals.get(&object, Signal::MemoryBytes)?;
            // A cache is always full.
            let below = series.iter().rfind(|point| point.value < limit * NEAR_LIMIT)?;
            let share = Unit::Ratio.format(series.last().filter(|last| last.time > below.time)?.value / limit);
            let facts = Facts::new(Fit::Topical, Distance::Dependency, self.onset.healthy_time(below.time));
            let sentence = phrase!("The pods of {object} use {share} of their memory limit.");
            Some(Suspect::new(facts, Vec::new(), Vec::new()).explained(sentence))
        });
        suspects.collect()
    }
}
