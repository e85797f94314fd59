//! Orders the remedies of the rule and of the suspects.

use super::{
    commands::can_work,
    holds::{Hold, Review},
    last_resort,
};
use crate::{
    changes::Blame,
    facts::{
        Index,
        pod::{containers, finished_at, is_active},
    },
    model::{
        Cause, NoRemedyReason, Remedy, Symptom,
        time::{EVIDENCE_WAIT, MARGIN},
    },
    suspects::{Suspects, Suspicion},
};

const MAX_REMEDIES: usize = 6;

/// The remedies of one problem, some of which may not work on their object.
pub(super) struct Choice<'s> {
    /// The remedies, best first, or the reason why there is none.
    pub outcome: Result<Vec<Remedy>, NoRemedyReason>,
    /// The remedies of the rule, which the text of the rule describes.
    pub suggested: &'s [Remedy],
    pub by_time_alone: Vec<Remedy>,
    /// In the order that the remedies had.
    pub holds: Vec<Hold>,
}

impl<'s> Choice<'s> {
    pub(super) fn new(index: &Index<'_>, symptom: &'s Symptom, suspects: &Suspects) -> Self {
        let suggested: &[Remedy] = match &symptom.fix {
            Some(fix) if !suspects.awaits_new_labels => &fix.remedies,
            _ => &[],
        };
        let by_time_alone = by_time_alone(suspects, suggested);
        let outcome = if by_time_alone.len() > 1 && awaits_error(index, symptom, suspects) {
            Err(NoRemedyReason::AwaitsError)
        } else {
            decide(index, symptom, suspects, suggested)
        };
        let mut choice = Self {
            outcome,
            suggested,
            by_time_alone,
            holds: Vec::new(),
        };
        choice.review(index, symptom, suspects);
        choice
    }

    /// Removes the remedies against which something speaks.
    fn review(&mut self, index: &Index<'_>, symptom: &Symptom, suspects: &Suspects) {
        let blamed = suspects.blamed.iter().map(|(_, suspect)| suspect);
        let review = Review {
            index,
            namespace: &symptom.resource.namespace,
            start: symptom.start(),
            evidence: &symptom.evidence,
            changes: blamed.flat_map(|it| it.changes.iter().chain(&it.also_undone)).collect(),
        };
        let Ok(remedies) = &mut self.outcome else {
            // The advice can name a revision that is no remedy.
            if self.outcome != Err(NoRemedyReason::AwaitsError)
                && let Some(rollback) = suspects.suspicion.as_ref().and_then(Suspicion::rollback)
            {
                self.holds.extend(review.hold(&rollback));
            }
            return;
        };
        let mut is_best_harmful = false;
        for (position, remedy) in std::mem::take(remedies).into_iter().enumerate() {
            match review.hold(&remedy) {
                Some(hold) => {
                    is_best_harmful |= position == 0 && hold.does_harm;
                    self.holds.push(hold);
                }
                // The best suspect still explains the problem, so a guess would undo an innocent
                // change.
                None if is_best_harmful && self.by_time_alone.contains(&remedy) => {}
                None => remedies.push(remedy),
            }
        }
        if remedies.is_empty() {
            self.outcome = Err(NoRemedyReason::Hold);
        }
    }

    pub(super) fn remedies(&self) -> &[Remedy] {
        self.outcome.as_deref().unwrap_or_default()
    }
}

fn decide(
    index: &Index<'_>,
    symptom: &Symptom,
    suspects: &Suspects,
    suggested: &[Remedy],
) -> Result<Vec<Remedy>, NoRemedyReason> {
    if !suggested.is_empty()
        && suspects.blamed.iter().all(|(_, it)| it.changes.is_empty())
        && awaits_next_run(index, symptom)
    {
        return Err(NoRemedyReason::AwaitsNextRun);
    }
    let mut remedies = in_order(index, symptom, suspects, suggested);
    if let Some(Suspicion::OutdatedPod(deletion)) = &suspects.suspicion {
        remedies.insert(0, deletion.clone());
    }
    if !remedies.is_empty() {
        return Ok(remedies);
    }
    if suspects.protection.is_some() {
        return Err(NoRemedyReason::Protection);
    }
    if let Some(remedy) = last_resort::reset_volume(index, symptom, suspects) {
        return Ok(vec![remedy]);
    }
    if symptom.rules_out_rollback() {
        return Err(NoRemedyReason::RollbackRuledOut);
    }
    if suspects.awaits_new_labels {
        return Err(NoRemedyReason::AwaitsRevision);
    }
    // A used-up limit is a suspect without a change, and a leak can be its reason.
    let mut blamed = suspects.blamed.iter();
    let blames_change = blamed.any(|(blame, it)| *blame == Blame::Evidence && !it.changes.is_empty());
    let is_unexplained = !blames_change && suspects.suspicion.is_none();
    if is_unexplained && let Some(remedy) = last_resort::replace_pods(index, symptom, suspects) {
        return Ok(vec![remedy]);
    }
    Err(NoRemedyReason::NoneKnown)
}

/// Returns the remedies in the order of their suspects. Those of the rule come before the doubtful
/// ones, and before those of other workloads.
fn in_order(index: &Index<'_>, symptom: &Symptom, suspects: &Suspects, suggested: &[Remedy]) -> Vec<Remedy> {
    let (sure, others): (Vec<_>, Vec<_>) = suspects
        .blamed
        .iter()
        .map(|(_, it)| it)
        .partition(|it| suggested.is_empty() || (it.is_own() && !it.is_doubtful));
    let [sure, others] = [sure, others].map(|suspects| suspects.into_iter().flat_map(|it| &it.remedies));
    let is_allowed = |remedy: &Remedy| {
        let is_of_dns = symptom.cause == Cause::DNSResolutionFailed
            && matches!(remedy, Remedy::Revert { resource, .. } if resource.kind == "ConfigMap");
        !symptom.rules_out_rollback() || is_of_dns || suggested.contains(remedy)
    };
    let mut distinct = Vec::new();
    for remedy in sure.chain(suggested).chain(others).filter(|it| is_allowed(it)) {
        if distinct.len() < MAX_REMEDIES && !distinct.contains(remedy) {
            distinct.push(remedy.clone());
        }
    }
    if distinct.iter().any(|it| !it.is_last_resort() && can_work(index, it)) {
        distinct.retain(|it| !it.is_last_resort());
    }
    distinct
}

/// Returns the remedies that neither the rule nor a suspect with evidence also has.
fn by_time_alone(suspects: &Suspects, suggested: &[Remedy]) -> Vec<Remedy> {
    let with_blame = |wanted: Blame| {
        let blamed = suspects.blamed.iter().filter(move |(blame, _)| *blame == wanted);
        blamed.flat_map(|(_, suspect)| &suspect.remedies)
    };
    let has_evidence = |remedy: &Remedy| with_blame(Blame::Evidence).chain(suggested).any(|it| it == remedy);
    with_blame(Blame::Time)
        .filter(|remedy| !has_evidence(remedy))
        .cloned()
        .collect()
}

/// Returns whether a log can soon tell which of several changes is at fault.
fn awaits_error(index: &Index<'_>, symptom: &Symptom, suspects: &Suspects) -> bool {
    symptom.cause.is_measured()
        && suspects.topic.is_none()
        && !symptom.evidence.iter().any(|fact| fact.is_from_log())
        && symptom.since.is_some_and(|since| index.age(since) < MARGIN)
}

/// Returns whether the only failure of a workload's containers was a moment ago.
fn awaits_next_run(index: &Index<'_>, symptom: &Symptom) -> bool {
    let Some(workload) = index.workload(&symptom.resource).filter(|it| !it.is_batch()) else {
        return false;
    };
    let all = workload
        .pods
        .iter()
        .filter(|pod| is_active(pod))
        .flat_map(|pod| containers(pod));
    let ended: Vec<_> = all
        .filter(|it| !it.has_completed() && it.terminated().is_some())
        .collect();
    let [container] = &ended[..] else { return false };
    let failures = container.status.restart_count + i32::from(!container.is_running());
    let end = container.terminated().and_then(finished_at);
    failures == 1 && end.is_some_and(|time| index.age(time) < EVIDENCE_WAIT && !index.may_be_older(time))
}
