//! Decides how far a pull request has come on its way to production.

mod reason;

pub use reason::Reason;

use super::outages::FaultPeriod;
use crate::formats::duration::later;
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{
    tracker::TrackedStage,
    verdict::{ChangeVerdict, UnclearReason, VerdictState},
};
use opsdeck_resources::moment;
use serde::{Deserialize, Serialize};

/// Shorter than the time for which a closed issue is checked.
pub const MAX_QUIET_TIME: SignedDuration = SignedDuration::from_hours(14 * 24);
/// Also shorter than that time, so that the issue gets a last comment.
const MAX_WAIT_DAYS: i64 = 28;
/// A deploy without a verdict gets none after this time.
const VERDICT_TIMEOUT: SignedDuration = SignedDuration::from_mins(30);
/// An alert can fire this long after a healthy deploy, because it looks back.
const RECOVERY_TIMEOUT: SignedDuration = SignedDuration::from_hours(1);
/// Limits the writes during the quiet time.
const WATCH_INTERVAL: SignedDuration = SignedDuration::from_mins(5);
/// After a longer time without a check, the fault can have come and gone unseen.
const MAX_WATCH_GAP: SignedDuration = SignedDuration::from_mins(30);
/// A start from logs is that of an interval, so it can precede the deploy that has caused it.
const START_TOLERANCE: SignedDuration = SignedDuration::from_secs(15);

/// The facts about a pull request that the cluster and the journal can forget.
#[serde_with::apply(Option => #[serde(default, skip_serializing_if = "Option::is_none")])]
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Progress {
    pub stage: TrackedStage,
    pub linked_at: Timestamp,
    pub merge: Option<Merge>,
    /// The first of the last releases in a row that contain the merge.
    pub deployed_at: Option<Timestamp>,
    /// The time of the verdict `Healthy` on those releases.
    pub healthy_at: Option<Timestamp>,
    pub quiet_since: Option<Timestamp>,
    /// A recent check during the quiet time.
    pub watched_at: Option<Timestamp>,
    pub ended_at: Option<Timestamp>,
}

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct Merge {
    pub commit: String,
    pub at: Timestamp,
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub enum PullRequestState {
    Open,
    /// Closed without a merge, or deleted.
    Abandoned,
    Merged(Merge),
}

/// The rollout of a release.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct Deploy {
    pub at: Timestamp,
    pub image: String,
    /// None if the release names no commit of the repository.
    pub has_merge: Option<bool>,
    pub verdict: Option<ChangeVerdict>,
}

#[derive(Clone, Debug)]
pub struct Facts {
    pub pull_request: PullRequestState,
    /// The releases since the merge, and the running one, oldest first. None while Opsdeck cannot
    /// see the workload.
    pub deploys: Option<Vec<Deploy>>,
    pub periods: Vec<FaultPeriod>,
    /// The issue is closed in its tracker.
    pub is_closed: bool,
    pub quiet_time: SignedDuration,
    pub now: Timestamp,
}

/// The last releases in a row that contain the merge.
struct Run<'a> {
    deploys: &'a [Deploy],
    /// The release before them, if it came after the merge.
    previous: Option<&'a Deploy>,
    /// The release that has replaced them.
    next: Option<&'a Deploy>,
}

/// Returns the next state of a pull request with its reason. None if an earlier outcome stands.
pub fn decide(before: &Progress, facts: &Facts) -> Option<(Progress, Reason)> {
    let mut progress = before.clone();
    let mut reason = match before.stage {
        TrackedStage::Failed | TrackedStage::Unclear => return None,
        TrackedStage::NotSeen => returned(facts.deploys.as_ref()?, facts, before.healthy_at?)?,
        _ => advance(&mut progress, facts),
    };
    if !matches!(reason, Reason::Quiet { .. } | Reason::NotSeen(_) | Reason::NotWatching) {
        (progress.quiet_since, progress.watched_at) = (None, None);
    }
    let waited = facts.now.duration_since(progress.last_step_at());
    let is_waiting = matches!(
        reason.stage(before.stage),
        TrackedStage::Merged | TrackedStage::Deployed
    );
    if is_waiting && waited > SignedDuration::from_hours(MAX_WAIT_DAYS * 24) {
        reason = Reason::TimedOut(Box::new(reason));
    }
    progress.stage = reason.stage(before.stage);
    progress.ended_at = progress.stage.is_outcome().then_some(facts.now);
    Some((progress, reason))
}

fn advance(progress: &mut Progress, facts: &Facts) -> Reason {
    let merge = match &facts.pull_request {
        PullRequestState::Open => return Reason::NotMerged,
        PullRequestState::Abandoned => return Reason::Abandoned,
        PullRequestState::Merged(merge) => merge,
    };
    progress.merge = Some(merge.clone());
    let Some(deploys) = &facts.deploys else {
        return Reason::NotWatching;
    };
    let Some(running) = deploys.last() else {
        return Reason::NoReleases;
    };
    if let Some(reason) = Run::last(deploys).and_then(|run| run.judge(progress, facts)) {
        return reason;
    }
    // An open issue waits for the next release with the merge, but nobody looks at a closed one.
    if facts.is_closed
        && let Some(reason) = progress.healthy_at.and_then(|since| returned(deploys, facts, since))
    {
        return reason;
    }
    match running.has_merge {
        None if running.at >= merge.at => Reason::NoCommit(running.clone()),
        _ if progress.deployed_at.is_some() => Reason::RolledBack,
        _ => Reason::NotDeployed,
    }
}

/// Returns the first return of the fault after `since`, in any release.
fn returned(deploys: &[Deploy], facts: &Facts, since: Timestamp) -> Option<Reason> {
    let returns = facts
        .periods
        .iter()
        .filter(|it| it.is_same_fault && since < it.began_at);
    let period = returns.min_by_key(|it| it.began_at)?.clone();
    let release = (deploys.iter()).rfind(|it| it.at <= later(period.began_at, START_TOLERANCE));
    Some(match release.and_then(|it| it.has_merge) {
        Some(true) => Reason::Returned(period),
        Some(false) | None => Reason::ReturnedWithoutMerge(period),
    })
}

impl Progress {
    pub fn linked(linked_at: Timestamp) -> Self {
        Self {
            linked_at,
            ..Self::default()
        }
    }

    pub fn last_step_at(&self) -> Timestamp {
        let merged_at = self.merge.as_ref().map(|it| it.at);
        let steps = [merged_at, self.deployed_at, self.quiet_since, self.ended_at];
        steps.into_iter().flatten().fold(self.linked_at, Timestamp::max)
    }

    /// Continues the quiet time, or starts it.
    fn count_quiet_time(&mut self, facts: &Facts) -> Reason {
        let unwatched = self.watched_at.map(|at| facts.now.duration_since(at));
        let since = match (self.quiet_since, unwatched) {
            (Some(since), Some(unwatched)) if unwatched <= MAX_WATCH_GAP => since,
            _ => facts.now,
        };
        self.quiet_since = Some(since);
        if unwatched.is_none_or(|it| it >= WATCH_INTERVAL) {
            self.watched_at = Some(facts.now);
        }
        let until = later(since, facts.quiet_time);
        if facts.now < until {
            return Reason::Quiet { until };
        }
        Reason::NotSeen(facts.quiet_time)
    }
}

impl<'a> Run<'a> {
    fn last(all: &'a [Deploy]) -> Option<Self> {
        let end = all.iter().rposition(|it| it.has_merge == Some(true))? + 1;
        let previous = all[..end].iter().rposition(|it| it.has_merge != Some(true));
        Some(Self {
            deploys: &all[previous.map_or(0, |index| index + 1)..end],
            previous: previous.map(|index| &all[index]),
            next: all.get(end),
        })
    }

    /// Returns None if the releases were replaced before they had an outcome.
    fn judge(&self, progress: &mut Progress, facts: &Facts) -> Option<Reason> {
        let deployed_at = self.start(progress);
        // A later deploy brings other changes, so its verdict says nothing about the fix.
        let candidates = (self.deploys.iter()).filter(|it| progress.healthy_at.is_none_or(|at| it.at <= at));
        let judged = candidates
            .filter_map(|deploy| Some((deploy, deploy.verdict.as_ref()?)))
            .find(|(_, verdict)| verdict.is_final());
        let mut unclear = None;
        match judged {
            Some((deploy, verdict)) if verdict.state == VerdictState::Failed => {
                return Some(Reason::DeployFailed(deploy.clone()));
            }
            _ if progress.healthy_at.is_some() => {}
            Some((_, verdict)) if verdict.state == VerdictState::Healthy => {
                progress.healthy_at = Some(moment::parse(&verdict.since).unwrap_or(facts.now));
            }
            Some((deploy, verdict)) => unclear = Some((deploy, verdict.reason.unwrap_or(UnclearReason::Unseen))),
            None if self.next.is_some() => {}
            None => {
                let last = self.deploys.last()?;
                if last.verdict.is_some() || facts.now.duration_since(last.at) <= VERDICT_TIMEOUT {
                    return Some(Reason::AwaitingVerdict);
                }
                unclear = Some((last, UnclearReason::Unseen));
            }
        }
        // Old pods can still fail during a rollout that turns out healthy.
        let since = progress.healthy_at.unwrap_or(deployed_at);
        if let Some(period) = self.new_periods(facts, since).find(|it| it.is_same_fault) {
            return Some(Reason::Returned(period.clone()));
        }
        let is_overdue = facts.now.duration_since(deployed_at) > RECOVERY_TIMEOUT;
        let had_time = unclear.map_or(is_overdue, |(_, reason)| reason == UnclearReason::OldProblem);
        let lasting = facts.periods.iter().find(|it| it.is_same_fault && it.persists);
        if let Some(period) = lasting.filter(|_| had_time && self.next.is_none()) {
            return Some(Reason::Stays(period.clone()));
        }
        if let Some((deploy, reason)) = unclear {
            return Some(Reason::DeployUnclear(deploy.clone(), reason));
        }
        if self.next.is_some() {
            return None;
        }
        if let Some(period) = self.new_periods(facts, since).next() {
            return Some(Reason::OtherIncident(period.clone()));
        }
        let is_unresolved = |it: &FaultPeriod| it.persists || (it.is_same_fault && it.is_open);
        if facts.periods.iter().any(is_unresolved) {
            return Some(Reason::AwaitingResolution);
        }
        Some(progress.count_quiet_time(facts))
    }

    /// Returns the time of the first deploy. The cluster keeps only some releases, so the stored
    /// time counts unless a release without the merge has run since.
    fn start(&self, progress: &mut Progress) -> Timestamp {
        if let Some(stored) = progress.deployed_at
            && self.previous.is_none_or(|previous| previous.at <= stored)
        {
            return stored;
        }
        let first = self.deploys[0].at;
        (progress.deployed_at, progress.healthy_at, progress.quiet_since) = (Some(first), None, None);
        progress.watched_at = None;
        first
    }

    /// Returns the periods that began after `since`, while these releases ran.
    fn new_periods<'f>(&self, facts: &'f Facts, since: Timestamp) -> impl Iterator<Item = &'f FaultPeriod> + use<'f> {
        let end = self.next.map_or(Timestamp::MAX, |next| next.at);
        (facts.periods.iter()).filter(move |it| since < it.began_at && it.began_at < end)
    }
}
