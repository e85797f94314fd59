//! Collects the facts about a linked pull request, and puts its outcome on the issue.

use super::{Tracker, annotation, deploys, set_state, text};
use crate::{runtime::Context, source_code::within};
use jiff::SignedDuration;
use opsdeck_api::{
    phrase,
    tracker::{TrackedStage, TrackerState},
};
use opsdeck_diagnosis::{IGNORE_ANNOTATION, ResourceRef};
use opsdeck_domain::{
    fixes::{Observed, signature::Signer},
    postmortem::tracker::{
        FollowedFix, Tracked,
        decision::{Facts, Merge, PullRequestState, Reason, decide},
        outages::{self, FaultPeriod},
    },
};
use opsdeck_gitops::{
    Error,
    code::Code,
    forge::{Issues, RemoteIssue, Repository, State},
};
use opsdeck_resources::{Address, Issue, Kind, PostMortem, Typed as _, issue::CAUSE_LABEL};
use opsdeck_store::catalog::Selection;
use std::{sync::Arc, time::Duration};

const READ_TIMEOUT: Duration = Duration::from_secs(60);
/// An older diagnosis does not show that the workload is watched.
const MAX_DIAGNOSIS_AGE: SignedDuration = SignedDuration::from_mins(10);
/// The first diagnosis after a start can take this long.
const START_TIME: SignedDuration = SignedDuration::from_mins(5);

/// One check of an issue that is open, or closed as done.
pub(super) struct Following<'a> {
    pub tracker: &'a Tracker,
    pub context: &'a Context,
    pub signer: &'a Signer,
    /// The object with the record.
    pub subject: &'a Address,
    pub incident: &'a str,
    pub workload: &'a ResourceRef,
    pub issues: &'a Issues,
    pub remote: &'a RemoteIssue,
    pub dashboard_url: Option<&'a str>,
}

impl Following<'_> {
    /// Updates `tracked`, whose verified pull request is `fix`.
    pub(super) async fn check(&self, tracked: &mut Tracked, fix: FollowedFix) -> Result<(), Error> {
        let Some(facts) = within(READ_TIMEOUT, self.facts(&fix)).await? else {
            return Ok(());
        };
        let Some((progress, reason)) = decide(&fix.progress, &facts) else {
            return Ok(());
        };
        let (mut fix, mut message) = (fix, reason.message());
        fix.progress = progress;
        if fix.progress.stage.is_outcome() {
            let commented = self.conclude(tracked, &fix, &reason).await?;
            if commented != fix.progress.stage {
                fix.progress.stage = commented;
                message = phrase!("An earlier comment on the issue has the outcome.");
            }
        }
        if let Some(issue) = &mut tracked.issue {
            issue.quiet_seconds = Some(facts.quiet_time.as_secs());
        }
        tracked.set_fix(fix.link, fix.progress, Some(message), self.subject, self.signer);
        Ok(())
    }

    /// Returns None if no fact can change the stage, which spares the Git server.
    async fn facts(&self, FollowedFix { link, progress, .. }: &FollowedFix) -> Result<Option<Facts>, Error> {
        let (now, periods, observed) = (self.context.now(), self.periods(), self.observed());
        let may_change = match progress.stage {
            TrackedStage::Failed | TrackedStage::Unclear => false,
            TrackedStage::NotSeen => periods.iter().any(|it| Some(it.began_at) > progress.healthy_at),
            _ => observed.is_some() || now.duration_since(self.context.responsible_since()) > START_TIME,
        };
        if !may_change {
            return Ok(None);
        }
        let repository = (self.tracker)
            .code_repository(&link.repository, &self.subject.namespace)
            .await?;
        let pull_request = match &progress.merge {
            Some(merge) => PullRequestState::Merged(merge.clone()),
            None => self.pull_request(&repository, link.number).await?,
        };
        let deploys = match (&pull_request, observed) {
            (PullRequestState::Merged(merge), Some(observed)) => {
                let code = Code::open(repository).await?;
                Some(deploys::since_merge(&observed, &self.tracker.journal, self.workload, &code, merge).await?)
            }
            _ => None,
        };
        Ok(Some(Facts {
            pull_request,
            deploys,
            periods,
            is_closed: self.remote.state == TrackerState::Closed,
            quiet_time: self.tracker.quiet_time,
            now,
        }))
    }

    async fn pull_request(&self, repository: &Repository, number: u64) -> Result<PullRequestState, Error> {
        let Some(found) = repository.pull_request(number).await? else {
            return Ok(PullRequestState::Abandoned);
        };
        match (found.state, found.merge_commit) {
            (State::Open, _) => Ok(PullRequestState::Open),
            (State::Closed, _) => Ok(PullRequestState::Abandoned),
            (State::Merged, Some(commit)) => Ok(PullRequestState::Merged(Merge {
                commit,
                at: found.merged_at.unwrap_or(self.context.now()),
            })),
            (State::Merged, None) => Err(Error::Refused(phrase!(
                "The Git server names no merge commit for the pull request."
            ))),
        }
    }

    /// Returns None unless a recent diagnosis would have found the fault.
    fn observed(&self) -> Option<Arc<Observed>> {
        let observed = self.tracker.latest.borrow().clone()?;
        let is_recent = self.context.now().duration_since(observed.time) <= MAX_DIAGNOSIS_AGE;
        let is_read = !observed.is_outdated && !observed.unread_kinds.contains(&self.workload.kind);
        (is_recent && is_read && !self.is_ignored(&observed)).then_some(observed)
    }

    /// Returns whether an annotation keeps the fault from opening an incident.
    fn is_ignored(&self, observed: &Observed) -> bool {
        let (snapshot, namespace) = (self.context.catalog.snapshot(), &self.workload.namespace);
        let cause = (snapshot.get::<Issue>(namespace, self.incident)).and_then(|it| it.label(CAUSE_LABEL));
        let objects = [self.workload.clone(), ResourceRef::new("Namespace", "", namespace)];
        let mut values = (objects.iter()).filter_map(|it| annotation(&observed.cluster, it, IGNORE_ANNOTATION));
        values.any(|value| {
            value
                .split(',')
                .any(|name| name.trim() == "true" || Some(name.trim()) == cause)
        })
    }

    fn periods(&self) -> Vec<FaultPeriod> {
        let (snapshot, (kind, namespace, name)) = (self.context.catalog.snapshot(), self.workload.key());
        let original = snapshot.get::<Issue>(namespace, self.incident);
        let is_later = |issue: &&Issue| {
            let root = &issue.spec.resource;
            (root.kind.as_str(), root.namespace.as_str(), root.name.as_str()) == (kind, namespace, name)
                && issue.created() >= original.and_then(Issue::created)
        };
        let selection = Selection::default()
            .filter("namespace", [namespace])
            .filter("resource", [name]);
        let rows = snapshot.table::<Issue>().matching(&selection);
        let later = rows.map(|row| &*row.object).filter(is_later);
        let later: Vec<_> = later.map(|issue| (issue, snapshot.insight_of(issue))).collect();
        outages::of_fault(original.map(|issue| (issue, snapshot.insight_of(issue))), &later)
    }

    /// Closes or reopens the issue, and comments on it. Returns the outcome that the issue has, which
    /// is an earlier one after a crash, or if somebody has put back an old record.
    async fn conclude(&self, tracked: &mut Tracked, fix: &FollowedFix, reason: &Reason) -> Result<TrackedStage, Error> {
        let (number, stage) = (self.remote.number, fix.progress.stage);
        let marker = |stage| tracked.outcome_marker(&fix.link, stage, self.subject, self.signer);
        let comments = self.issues.comments(number).await?;
        for earlier in [TrackedStage::Failed, TrackedStage::Unclear, stage] {
            let marker = marker(earlier);
            if comments.iter().any(|text| text.contains(&marker)) {
                return Ok(earlier);
            }
        }
        let marker = marker(stage);
        // The comment comes last, so that it proves the whole step. A person can then undo the step.
        if let (TrackedStage::NotSeen, TrackerState::Open) | (TrackedStage::Failed, TrackerState::Closed) =
            (stage, self.remote.state)
        {
            let changed = self.issues.set_open(number, stage == TrackedStage::Failed).await?;
            if let Some(issue) = &mut tracked.issue {
                set_state(issue, Some(&changed));
            }
        }
        let mut facts = vec![format!("Pull request: {}", fix.link.url)];
        facts.extend((fix.progress.merge.iter()).map(|it| format!("Merge commit: {:.12}", it.commit)));
        facts.push(format!("Workload: {}", self.workload));
        // The signature covers the address, but not the incident that a post-mortem names.
        let Address { kind, namespace, name } = self.subject;
        let list = if *kind == Kind::Issue {
            Issue::info().page
        } else {
            PostMortem::info().page
        };
        let link = self.dashboard_url.map(|url| format!("{url}{list}/{namespace}/{name}"));
        let comment = text::outcome(reason, facts, link);
        self.issues.comment_once(number, &comment, &marker).await?;
        Ok(stage)
    }
}
