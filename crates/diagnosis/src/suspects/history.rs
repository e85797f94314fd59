//! Compares the pod template of a failing workload with its earlier revisions.

use jiff::SignedDuration;
use opsdeck_api::WorkloadKind;

use super::{
    period::{MAX_ROLLOUT_TIME, Onset},
    relevance::{after_healthy_time, is_harmless, relevance, revisions_for},
};
use crate::{
    changes::{
        Distance, Facts, Fit,
        diff::diff,
        stamps::Stamps,
        timeline::{Rollout, Timeline},
        weigh,
        weight::MAX_DELAY,
    },
    expected::{is_within_usual_start, names_no_error},
    facts::{
        Index, PodContext, Workload,
        lean::Pod,
        pod::is_ready,
        revisions::{self, Revision},
    },
    model::{Change, Lack, Symptom},
};

/// A revision that a rollback has restored has already worked before.
const ROLLBACK_PROVEN_AFTER: SignedDuration = SignedDuration::from_mins(2);

/// The difference between the current pod template and an earlier one.
#[derive(Debug)]
pub(super) struct Comparison<'a> {
    /// The number of the earlier revision.
    pub revision: Option<i64>,
    /// The position of the earlier revision among all, newest first.
    pub position: usize,
    pub changes: Vec<Change>,
    /// The changes of the rollouts before the problem. `changes` also has later repairs.
    pub before_problem: Vec<Change>,
    pub facts: Facts,
    pub verdict: Verdict,
    /// The failing pod of the current revision.
    pub failing_pod: Option<&'a Pod>,
    /// True if the current revision only restarted the pods, and they have not run well since.
    pub is_restart: bool,
}

/// The prospect that the earlier revision ends a problem.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Verdict {
    Unlikely,
    /// The pods were replaced again after the change, and have read their configuration anew.
    IfConfigIsUnchanged,
    Likely,
    /// The changed field is one that the cause depends on.
    Certain,
}

/// Returns what has changed since the last revision that probably worked.
pub(super) fn compare<'a>(
    index: &Index<'a>,
    workload: &Workload<'a>,
    symptom: &Symptom,
    onset: Onset,
) -> Option<Comparison<'a>> {
    let revisions = revisions_for(index, workload, symptom);
    let (current, earlier) = revisions.split_first().filter(|(_, earlier)| !earlier.is_empty())?;
    let history = History {
        index,
        workload,
        symptom,
        onset,
        revisions: &revisions,
        timeline: Timeline::new(workload, &revisions),
    };
    // A pod that has not had the time to start is no evidence against its revision.
    let is_too_new =
        |pod: &'a Pod| names_no_error(symptom) && is_within_usual_start(&PodContext { index, workload, pod });
    let has_current_failed = !current.failing_pods.iter().copied().all(is_too_new);
    // If only pods of earlier revisions fail, the newest change is not the reason.
    let has_failing_pods = |revision: &Revision<'_>| !revision.failing_pods.is_empty();
    if !workload.is_batch() && !has_current_failed && earlier.iter().any(has_failing_pods) {
        return None;
    }
    history.compare(current)
}

/// Returns a pod of a StatefulSet that still fails with a template that was already corrected.
pub(super) fn outdated_pod<'a>(index: &Index<'a>, workload: &Workload<'a>, symptom: &Symptom) -> Option<&'a Pod> {
    if !WorkloadKind::keeps_failing_pods(&workload.resource.kind) {
        return None;
    }
    let revisions = revisions::of(index, workload);
    let (current, earlier) = revisions
        .split_first()
        .filter(|(current, _)| current.failing_pods.is_empty())?;
    let (revision, pod) = earlier.iter().find_map(|revision| {
        let pod = revision.failing_pods.iter().find(|pod| !is_ready(pod))?;
        Some((revision, *pod))
    })?;
    let changes = diff(
        &workload.resource,
        "spec.template",
        &current.template()?,
        &revision.template()?,
    );
    let explains = |change: &Change| relevance(symptom, change) > Fit::Unrelated;
    changes.iter().any(explains).then_some(pod)
}

struct History<'h, 'a> {
    index: &'h Index<'a>,
    workload: &'h Workload<'a>,
    symptom: &'h Symptom,
    onset: Onset,
    /// Newest first.
    revisions: &'h [Revision<'a>],
    timeline: Timeline<'h, 'a>,
}

impl<'a> History<'_, 'a> {
    /// Goes back one revision at a time, until the difference can explain the problem.
    fn compare(&self, current: &Revision<'a>) -> Option<Comparison<'a>> {
        // While an earlier revision works and the current one never did, the age does not matter.
        let working = self.revisions.iter().position(|revision| revision.works);
        let working = working.filter(|position| *position > 0);
        let template = current.template()?;
        let mut newer = template.clone();
        let mut steps: Vec<Change> = Vec::new();
        let mut is_restart = None;
        let mut nearest = None;
        let mut follows_return = false;
        let stamps = Stamps::of(self.workload, self.revisions);
        for (position, revision) in self.revisions.iter().enumerate().skip(1) {
            let older = revision.template()?;
            let (rollout, mut step) = self.timeline.step(position - 1, &older, &newer);
            stamps.mark(&mut step);
            if working.is_none() && rollout.time.is_some_and(|time| time < self.onset.minus(MAX_DELAY)) {
                break;
            }
            if working.is_none() && follows_return && !self.has_outlasted(position - 1, rollout) {
                break;
            }
            follows_return = rollout.is_return && !step.iter().all(Change::is_restart);
            let has_run = rollout
                .time
                .is_some_and(|time| time < self.onset.minus(MAX_ROLLOUT_TIME));
            is_restart.get_or_insert(!has_run && !step.is_empty() && step.iter().all(Change::is_restart));
            steps.extend(step);
            let mut changes = with_origins(self.timeline.diff(&older, &template), &steps);
            stamps.mark(&mut changes);
            newer = older;
            if working.is_some_and(|working| position < working) {
                continue;
            }
            let facts = self.facts(revision, rollout, &changes);
            let comparison = Comparison {
                before_problem: steps
                    .iter()
                    .filter(|it| it.time.is_some_and(|time| !self.onset.is_before(time)))
                    .cloned()
                    .collect(),
                revision: revision.number,
                position,
                verdict: self.verdict(position, rollout, &facts),
                facts,
                changes,
                failing_pod: current.failing_pods.first().copied(),
                is_restart: is_restart == Some(true),
            };
            if working.is_some() || comparison.verdict != Verdict::Unlikely {
                return Some(comparison);
            }
            if !comparison.changes.is_empty() {
                nearest.get_or_insert(comparison);
            }
        }
        nearest
    }

    /// Returns whether the problem has also existed in the revision at a position, which a return
    /// to an older one has replaced. Only then may a rollback pass over that revision.
    fn has_outlasted(&self, position: usize, rollout: Rollout) -> bool {
        let has_failed = |revision: &Revision<'a>| revision.has_failed(self.index) == Some(true);
        rollout.time.is_some_and(|time| self.onset.is_before(time))
            || (has_failed(&self.revisions[0]) && has_failed(&self.revisions[position]))
    }

    /// `rollout` is that of the revision which has replaced `earlier`.
    fn facts(&self, earlier: &Revision<'a>, rollout: Rollout, changes: &[Change]) -> Facts {
        let current = &self.revisions[0];
        // The undo of a failed fix brings the suspected revision back.
        let is_back = current.is_reused && current.created > earlier.created;
        let is_later = rollout.time.is_some_and(|time| self.onset.is_before(time));
        let time = if is_back && is_later {
            current.created
        } else {
            rollout.time
        };
        let healthy_time = time.and_then(|time| {
            self.onset
                .healthy_time(self.onset.effect_of(self.workload, time, MAX_ROLLOUT_TIME))
        });
        let splits_pods = earlier.works && !current.works;
        let best = changes
            .iter()
            .map(|change| {
                // The pods without it work, however harmless it seems.
                let is_refuted = splits_pods && is_harmless(self.symptom, change);
                relevance(self.symptom, change).max(if is_refuted { Fit::Possible } else { Fit::Unrelated })
            })
            .max()
            .unwrap_or(Fit::Unrelated);
        let fit = after_healthy_time(
            self.symptom,
            best,
            changes,
            if splits_pods { None } else { healthy_time },
        );
        Facts {
            splits_pods,
            acts_late: best == Fit::Direct && self.symptom.cause.info().lacks == Lack::Limit,
            is_by_opsdeck: !is_back && !splits_pods && changes.iter().all(Change::is_by_opsdeck),
            ..Facts::new(fit, Distance::Own, healthy_time)
        }
    }

    /// Judges the revision at a position.
    fn verdict(&self, position: usize, rollout: Rollout, facts: &Facts) -> Verdict {
        let revision = &self.revisions[position];
        let has_failed = revision.was_at_fault || !revision.failing_pods.is_empty();
        let has_worked = rollout.is_rollback && !facts.acts_late && facts.healthy_time > Some(ROLLBACK_PROVEN_AFTER);
        match facts.fit {
            _ if weigh(facts).is_none() => Verdict::Unlikely,
            _ if !facts.splits_pods && (has_failed || has_worked) => Verdict::Unlikely,
            Fit::Direct => Verdict::Certain,
            _ if facts.splits_pods => Verdict::Likely,
            // Somebody had a reason to leave the revision before a rollback.
            _ if rollout.is_rollback => Verdict::Unlikely,
            _ if rollout.time.is_none() || !self.onset.is_known() => Verdict::Unlikely,
            _ if position > 1 && !self.revisions[position - 1].was_at_fault => Verdict::IfConfigIsUnchanged,
            _ => Verdict::Likely,
        }
    }
}

/// Copies time and manager from the newest step that touched each field.
fn with_origins(mut changes: Vec<Change>, steps: &[Change]) -> Vec<Change> {
    for change in &mut changes {
        let overlaps =
            |step: &&Change| change.field.starts_with(&*step.field) || step.field.starts_with(&*change.field);
        let same = steps.iter().find(|step| step.field == change.field);
        if let Some(step) = same.or_else(|| steps.iter().find(overlaps)) {
            change.time = step.time;
            change.reason.clone_from(&step.reason);
            change.manager.clone_from(&step.manager);
        }
    }
    changes
}
