//! The way of a linked pull request to production.

mod outages;
mod record;

use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{
    tracker::TrackedStage as Stage,
    verdict::{ChangeVerdict, UnclearReason, VerdictState},
};
use opsdeck_domain::postmortem::tracker::{
    decision::{Deploy, Facts, Merge, Progress, PullRequestState, Reason, decide},
    outages::FaultPeriod,
};
use opsdeck_resources::moment;
use opsdeck_testkit::fixtures::noon;

const DAY: i64 = 24 * 60;

/// A pull request that is merged at minute 0, and a release that has run since before.
#[derive(Clone)]
struct Case {
    progress: Progress,
    facts: Facts,
}

fn minute(number: i64) -> Timestamp {
    noon() + SignedDuration::from_mins(number)
}

impl Case {
    fn merged() -> Self {
        let merge = Merge {
            commit: "c41d7e0".into(),
            at: minute(0),
        };
        let facts = Facts {
            pull_request: PullRequestState::Merged(merge),
            deploys: Some(Vec::new()),
            periods: Vec::new(),
            is_closed: false,
            quiet_time: SignedDuration::from_mins(DAY),
            now: minute(0),
        };
        let progress = Progress::linked(minute(-30));
        Self { progress, facts }.deploy(-600, Some(false), Some(VerdictState::Healthy))
    }

    /// The fix is deployed at minute 10, and the quiet time has started at minute 20.
    fn quiet() -> Self {
        let mut case = Self::merged().fix(VerdictState::Healthy);
        assert_eq!(
            case.check(20),
            Some(Reason::Quiet {
                until: minute(20 + DAY)
            })
        );
        case
    }

    fn not_seen() -> Self {
        let mut case = Self::quiet();
        assert_eq!(case.watch(30), 20 + DAY);
        case
    }

    fn deploy(mut self, at: i64, has_merge: Option<bool>, state: Option<VerdictState>) -> Self {
        let verdict = state.map(|state| ChangeVerdict {
            state,
            since: moment::format(minute(at + 6)),
            ..ChangeVerdict::default()
        });
        self.deploys().push(Deploy {
            at: minute(at),
            image: format!("web:{at}"),
            has_merge,
            verdict,
        });
        self
    }

    fn fix(self, state: VerdictState) -> Self {
        self.deploy(10, Some(true), Some(state))
    }

    fn unclear_fix(self, reason: UnclearReason) -> Self {
        let mut case = self.fix(VerdictState::Unclear);
        case.deploys()[1].verdict.as_mut().unwrap().reason = Some(reason);
        case
    }

    fn rollback(self, at: i64) -> Self {
        self.deploy(at, Some(false), None)
    }

    fn with(mut self, change: impl FnOnce(&mut Self)) -> Self {
        change(&mut self);
        self
    }

    fn outage(mut self, at: i64, change: impl FnOnce(&mut FaultPeriod)) -> Self {
        let mut period = FaultPeriod {
            incident: "INC-1, web crashes".into(),
            began_at: minute(at),
            is_same_fault: true,
            ..FaultPeriod::default()
        };
        change(&mut period);
        self.facts.periods.push(period);
        self
    }

    fn deploys(&mut self) -> &mut Vec<Deploy> {
        self.facts.deploys.as_mut().unwrap()
    }

    fn check(&mut self, at: i64) -> Option<Reason> {
        self.facts.now = minute(at);
        let (progress, reason) = decide(&self.progress, &self.facts)?;
        self.progress = progress;
        Some(reason)
    }

    /// Checks every ten minutes, and returns the minute of the stage `NotSeen`.
    fn watch(&mut self, from: i64) -> i64 {
        let end = (from..from + 3 * DAY).step_by(10).find(|at| {
            self.check(*at);
            self.progress.stage.is_outcome()
        });
        assert_eq!(self.progress.stage, Stage::NotSeen);
        end.unwrap()
    }
}

fn ended(_: &mut FaultPeriod) {}

fn lasting(period: &mut FaultPeriod) {
    (period.persists, period.is_open) = (true, true);
}

fn unknown(period: &mut FaultPeriod) {
    period.is_same_fault = false;
}

#[test]
fn facts_decide_stage_and_reason() {
    use VerdictState::{Failed, Healthy, Watching};
    let (merged, quiet) = (Case::merged, Case::quiet);
    let pull_request = |state| merged().with(|it| it.facts.pull_request = state);
    let unwatched = |case: Case| case.with(|it| it.facts.deploys = None);
    let closed = |case: Case| case.with(|it| it.facts.is_closed = true);
    let declared = |it: &mut FaultPeriod| it.is_open = true;
    #[rustfmt::skip]
    let table = [
        (pull_request(PullRequestState::Open), 1, Stage::Linked, "NotMerged"),
        (pull_request(PullRequestState::Open), 90 * DAY, Stage::Linked, "NotMerged"),
        (pull_request(PullRequestState::Abandoned), 1, Stage::Abandoned, "Abandoned"),
        (merged(), 1, Stage::Merged, "NotDeployed"),
        (merged(), 29 * DAY, Stage::Unclear, "TimedOut(NotDeployed"),
        (unwatched(merged()), 1, Stage::Merged, "NotWatching"),
        (unwatched(quiet()), 2 * DAY, Stage::Deployed, "NotWatching"),
        (merged().with(|it| it.deploys().clear()), 1, Stage::Unclear, "NoReleases"),
        // A release without the merge says nothing about the fix.
        (merged().deploy(10, Some(false), Some(Healthy)), 20, Stage::Merged, "NotDeployed"),
        (merged().deploy(10, Some(false), Some(Failed)), 20, Stage::Merged, "NotDeployed"),
        (merged().outage(5, lasting), 200, Stage::Merged, "NotDeployed"),
        (merged().with(|it| it.deploys()[0].has_merge = None), 20, Stage::Merged, "NotDeployed"),
        (merged().deploy(10, None, Some(Healthy)), 20, Stage::Unclear, "NoCommit"),
        // The verdict.
        (merged().fix(Watching), 12, Stage::Deployed, "AwaitingVerdict"),
        (merged().deploy(10, Some(true), None), 12, Stage::Deployed, "AwaitingVerdict"),
        (merged().deploy(10, Some(true), None), 50, Stage::Unclear, "DeployUnclear"),
        (merged().fix(Failed), 20, Stage::Failed, "DeployFailed"),
        (merged().fix(Failed).rollback(13), 20, Stage::Failed, "DeployFailed"),
        (merged().unclear_fix(UnclearReason::Signals), 20, Stage::Unclear, "DeployUnclear"),
        (merged().unclear_fix(UnclearReason::Replaced).rollback(12), 20, Stage::Merged, "RolledBack"),
        (merged().unclear_fix(UnclearReason::Replaced).deploy(12, Some(true), Some(Healthy)), 20, Stage::Deployed, "Quiet"),
        (quiet().with(|it| it.deploys()[1].verdict.as_mut().unwrap().state = Failed), 30, Stage::Failed, "DeployFailed"),
        (quiet().deploy(25, Some(true), Some(Failed)), 35, Stage::Deployed, "Quiet"),
        // The fault.
        (merged().fix(Healthy).outage(-90, ended), 20, Stage::Deployed, "Quiet"),
        (merged().fix(Healthy).outage(11, ended), 20, Stage::Deployed, "Quiet"),
        (merged().fix(Healthy).outage(-90, lasting), 20, Stage::Deployed, "AwaitingResolution"),
        (merged().fix(Healthy).outage(-90, lasting), 80, Stage::Failed, "Stays"),
        (merged().fix(Healthy).outage(-90, declared), DAY * 2, Stage::Deployed, "AwaitingResolution"),
        (merged().unclear_fix(UnclearReason::OldProblem).outage(-90, lasting), 20, Stage::Failed, "Stays"),
        (quiet().outage(25, ended), 30, Stage::Failed, "Returned"),
        (quiet().outage(25, ended).rollback(27), 30, Stage::Failed, "Returned"),
        (quiet().rollback(25).outage(27, lasting), 200, Stage::Merged, "RolledBack"),
        (quiet().outage(25, unknown), 30, Stage::Unclear, "OtherIncident"),
        (Case::not_seen().outage(3 * DAY, lasting), 3 * DAY + 5, Stage::Failed, "Returned("),
        // A stale pipeline deploys the release with the fault again.
        (Case::not_seen().rollback(2 * DAY).outage(2 * DAY, lasting), 2 * DAY + 5, Stage::Failed, "ReturnedWithoutMerge"),
        (Case::not_seen().with(|it| it.deploys().clear()).rollback(2 * DAY).outage(2 * DAY + 1, ended), 3 * DAY, Stage::Failed, "ReturnedWithoutMerge"),
        (closed(quiet()).rollback(25).outage(27, lasting), 30, Stage::Failed, "ReturnedWithoutMerge"),
        (closed(quiet()).rollback(25), 30, Stage::Merged, "RolledBack"),
    ];
    for (row, (mut case, at, stage, reason)) in table.into_iter().enumerate() {
        let found = format!("{:?}", case.check(at).unwrap());
        assert!(found.starts_with(reason), "row {row}: {found}");
        assert_eq!(case.progress.stage, stage, "row {row}");
        assert_eq!(
            case.progress.ended_at,
            stage.is_outcome().then(|| minute(at)),
            "row {row}"
        );
    }
}

#[test]
fn outcome_stands_unless_fault_returns() {
    let failed = Case::merged().fix(VerdictState::Failed).with(|it| drop(it.check(20)));
    let unclear = Case::merged().deploy(10, None, None).with(|it| drop(it.check(20)));
    for mut case in [
        failed.rollback(25).deploy(30, Some(true), Some(VerdictState::Healthy)),
        unclear.deploy(30, Some(true), Some(VerdictState::Healthy)),
        Case::not_seen(),
        Case::not_seen().outage(2 * DAY, unknown),
        Case::not_seen().rollback(2 * DAY),
    ] {
        assert_eq!(case.check(3 * DAY), None);
    }
}

#[test]
fn second_deploy_continues_quiet_time() {
    let mut case = Case::quiet().deploy(25, Some(true), Some(VerdictState::Watching));
    assert_eq!(case.watch(30), 20 + DAY);
    assert_eq!(case.progress.deployed_at, Some(minute(10)));
}

#[test]
fn forgotten_deploy_keeps_its_verdict() {
    let mut case = Case::quiet().with(|it| it.deploys().clear());
    case = case.deploy(25, Some(true), None);
    assert_eq!(case.watch(30), 20 + DAY);
}

#[test]
fn rollback_between_checks_restarts_quiet_time() {
    let case = Case::quiet().rollback(22).outage(23, ended);
    let mut case = case.deploy(24, Some(true), Some(VerdictState::Healthy));
    assert_eq!(case.watch(40), 40 + DAY);
    assert_eq!(case.progress.deployed_at, Some(minute(24)));
}

/// An old record that a tenant puts back looks the same.
#[test]
fn unwatched_time_restarts_quiet_time() {
    assert_eq!(Case::quiet().watch(2 * DAY), 3 * DAY);
    assert_eq!(Case::quiet().watch(50), 20 + DAY);
}

#[test]
fn frequent_checks_change_nothing() {
    let mut case = Case::quiet();
    let stored = case.progress.clone();
    case.check(22);
    assert_eq!(case.progress, stored);
}

#[test]
fn headline_names_quiet_time() {
    for (seconds, words) in [
        (86_400, "24 hours"),
        (3600, "1 hour"),
        (600, "10 minutes"),
        (30, "30 seconds"),
    ] {
        let reason = Reason::NotSeen(SignedDuration::from_secs(seconds));
        assert_eq!(reason.headline(), format!("Not seen for {words}"));
        assert!(!reason.message().contains("fixed"));
    }
}
