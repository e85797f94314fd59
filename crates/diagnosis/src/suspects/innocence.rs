//! Finds the changes that have proven themselves before a problem began.

use jiff::{SignedDuration, Timestamp};
use opsdeck_api::verdict::VerdictState;

use super::{relevance::is_of_ready_pods, search::Search, suspect::Suspect};
use crate::{
    changes::{
        Fit,
        topics::Topic,
        weight::SERVED_LONG_ENOUGH,
        writes::{Write, WriteKind, writes},
    },
    graph::Relation,
    model::{
        Cause, Change,
        time::{TIME_TOLERANCE, after},
    },
};

/// The server watches a change for this long before its verdict. The effect of a repair shows
/// within the same time.
const TRIAL_TIME: SignedDuration = SignedDuration::from_mins(5);

impl Search<'_, '_> {
    /// Notes whether the changes of a suspect are a repair, or have passed their trial.
    pub(super) fn note_merits(&self, suspect: &mut Suspect) {
        let (changes, healthy_time) = (&suspect.changes, suspect.facts.healthy_time);
        if !changes.is_empty() && changes.iter().all(|it| self.is_cleared_by_calls(it, healthy_time)) {
            suspect.facts.has_passed_trial = true;
            return;
        }
        if changes.is_empty() || healthy_time < Some(SERVED_LONG_ENOUGH) {
            return;
        }
        // A shortage and a pod that ends can be of a leak, which a short trial does not rule out.
        let may_leak = self.topic == Some(Topic::Capacity) || !is_of_ready_pods(self.index, self.symptom);
        // A policy or a Service leaves the open connections as they are.
        let has_run = |change: &Change| change.is_of_template() || change.resource.kind == "ConfigMap";
        let has_passed =
            |change: &Change| has_run(change) && self.verdicts(change).last() == Some(&Some(VerdictState::Healthy));
        suspect.facts.has_passed_trial =
            !may_leak && healthy_time >= Some(TRIAL_TIME) && changes.iter().all(has_passed);
        suspect.facts.is_repair = changes.iter().all(|change| self.has_ended_outage(change));
    }

    /// Returns whether a change is of another workload, whose calls speak against it: a caller that
    /// has served since, or a backend that serves a failing proxy.
    fn is_cleared_by_calls(&self, change: &Change, healthy_time: Option<SignedDuration>) -> bool {
        let (cluster, symptom, changed) = (self.index.cluster, self.symptom, &change.resource);
        let Some(start) = symptom.start() else { return false };
        if *changed == symptom.resource || !symptom.cause.is_measured() {
            return false;
        }
        let is_caller = symptom.cause == Cause::RequestsFail && self.affected().contains(changed);
        let healthy_period = after(start, -healthy_time.unwrap_or_default())..start;
        (is_caller && cluster.has_called_well(changed, healthy_period))
            || cluster.is_cleared_by_proxy(&symptom.resource, changed, start)
    }

    /// Returns whether a change is a fix of Opsdeck, or a repair with which the pods have run.
    pub(super) fn is_repair(&self, change: &Change) -> bool {
        let facts = self.facts(Fit::Possible, std::slice::from_ref(change));
        facts.is_by_opsdeck || (facts.healthy_time >= Some(SERVED_LONG_ENOUGH) && self.has_ended_outage(change))
    }

    fn has_ended_outage(&self, change: &Change) -> bool {
        let (index, object) = (self.index, &change.resource);
        let Some(time) = change.time else { return false };
        let mut users = index.with_backends(object);
        users.extend_from_slice(index.users(object, Relation::Reads));
        let mut outages = users.iter().flat_map(|it| index.cluster.past.faults.ended_outages(it));
        let is_remembered = outages.any(|outage| {
            (outage.first..=outage.last).contains(&time)
                && outage.last.duration_since(time) <= TRIAL_TIME
                && self.onset.healthy_time(outage.last) > Some(SignedDuration::ZERO)
        });
        // A new process knows no ended outages, but the journal has the verdicts.
        is_remembered
            || self
                .verdicts(change)
                .ends_with(&[Some(VerdictState::Failed), Some(VerdictState::Healthy)])
    }

    /// Returns the verdicts on the writes of an object, which end with the write of a change.
    /// Empty if the journal lacks that write.
    fn verdicts(&self, change: &Change) -> Vec<Option<VerdictState>> {
        let journal = self.differences.journal(&change.resource);
        let mut all = writes(journal.iter().copied());
        all.retain(|write| write.kind != WriteKind::Scaling);
        let is_near = |write: &Write, time: Timestamp| time.duration_since(write.time).abs() <= TIME_TOLERANCE;
        let own = all
            .iter()
            .rposition(|write| change.time.is_some_and(|time| is_near(write, time)));
        all.truncate(own.map_or(0, |position| position + 1));
        let verdict = |write: &Write| journal.iter().find(|it| write.includes(it))?.verdict;
        all.iter().map(verdict).collect()
    }
}
