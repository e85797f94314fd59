//! Compares the pod template of a failing workload with its earlier revisions.

use jiff::SignedDuration;
use k8s_openapi::api::core::v1::Pod;

use super::{
    Change,
    diff::diff,
    period::{MAX_DELAY, Onset},
    relevance::{Relevance, relevance},
    revisions::{self, Revision},
    timeline::{Rollout, Timeline},
};
use crate::{Finding, cause::Lack, index::Index, pod::is_ready, workload::Workload};

/// A revision that has worked for this long is not the reason for a problem.
pub(super) const PROVEN_AFTER: SignedDuration = SignedDuration::from_mins(15);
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
    pub verdict: Verdict,
    /// The failing pod of the current revision.
    pub failing_pod: Option<&'a Pod>,
    /// True if the current revision only restarted the pods.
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
    finding: &Finding,
    onset: Onset,
) -> Option<Comparison<'a>> {
    let revisions = revisions::of(index, workload);
    let (current, earlier) = revisions.split_first().filter(|(_, earlier)| !earlier.is_empty())?;
    let history = History {
        finding,
        onset,
        revisions: &revisions,
        timeline: Timeline::new(workload, &revisions),
    };
    // If only pods of earlier revisions fail, the newest change is not the reason.
    let has_failing_pods = |revision: &Revision<'_>| !revision.failing_pods.is_empty();
    if !workload.is_batch() && !has_failing_pods(current) && earlier.iter().any(has_failing_pods) {
        return None;
    }
    history.compare(current)
}

/// Returns a pod of a StatefulSet that still fails with a template that was already corrected.
pub(super) fn outdated_pod<'a>(index: &Index<'a>, workload: &Workload<'a>, finding: &Finding) -> Option<&'a Pod> {
    if workload.resource.kind != "StatefulSet" {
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
    let explains = |change: &Change| relevance(finding, change) > Relevance::Unrelated;
    changes.iter().any(explains).then_some(pod)
}

struct History<'h, 'a> {
    finding: &'h Finding,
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
        for (position, revision) in self.revisions.iter().enumerate().skip(1) {
            let older = revision.template()?;
            let (rollout, step) = self.timeline.step(position - 1, &older, &newer);
            if working.is_none() && rollout.time.is_some_and(|time| time < self.onset.minus(MAX_DELAY)) {
                break;
            }
            is_restart.get_or_insert(!step.is_empty() && step.iter().all(Change::is_restart));
            steps.extend(step);
            let changes = with_origins(self.timeline.diff(&older, &template), &steps);
            newer = older;
            if working.is_some_and(|working| position < working) {
                continue;
            }
            let comparison = Comparison {
                revision: revision.number,
                position,
                verdict: self.verdict(position, rollout, &changes),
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

    /// Judges the revision at a position. `rollout` is that of the revision which replaced it.
    fn verdict(&self, position: usize, rollout: Rollout, changes: &[Change]) -> Verdict {
        let revision = &self.revisions[position];
        let best = changes.iter().map(|change| relevance(self.finding, change)).max();
        let has_failed =
            !revision.failing_pods.is_empty() || rollout.time.is_some_and(|time| self.onset.is_before(time));
        // A lower limit only matters when the load reaches it.
        let is_limit = best == Some(Relevance::Direct) && self.finding.cause.info().lacks == Lack::Limit;
        let proven_after = match (is_limit, rollout.is_rollback) {
            (true, _) => MAX_DELAY,
            (false, true) => ROLLBACK_PROVEN_AFTER,
            (false, false) => PROVEN_AFTER,
        };
        let has_worked = rollout.time.is_some_and(|time| time < self.onset.minus(proven_after));
        let is_unfinished = revision.works && !self.revisions[0].works;
        match best {
            None | Some(Relevance::Unrelated) => Verdict::Unlikely,
            _ if !is_unfinished && (has_failed || has_worked) => Verdict::Unlikely,
            Some(Relevance::Direct) => Verdict::Certain,
            _ if is_unfinished => Verdict::Likely,
            // Somebody had a reason to leave the revision before a rollback.
            _ if rollout.is_rollback => Verdict::Unlikely,
            _ if rollout.time.is_none() || !self.onset.is_known() => Verdict::Unlikely,
            _ if position > 1 => Verdict::IfConfigIsUnchanged,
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
            change.manager.clone_from(&step.manager);
        }
    }
    changes
}
