//! Names the commits of an incident, and offers their revert.
//!
//! The search runs in a task, so that a slow Git server delays neither a vote nor a proof.

mod clues;
mod parts;
mod search;

use super::{
    access::has_credentials,
    reconcile::{Interruption, Worker, next_plan},
};
use futures_util::FutureExt as _;
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{Phrase, diagnosis::IncidentCommit};
use opsdeck_cluster::{blocking, executor::FixCluster};
use opsdeck_domain::{
    fixes::{
        FixSubject,
        incident::Incident,
        pull_request::PullRequest,
        revert::{self, RevertOffer},
    },
    incidents::{
        evidence::{
            commits::{self, CommitRecord},
            report,
        },
        record::{changes, origin, status::is_open},
    },
    storage::object::is_managed,
};
use opsdeck_gitops::Error;
use opsdeck_resources::{AIInsight, Address, Issue, Typed as _};
use opsdeck_store::{catalog::Snapshot, lock};
use search::Question;
use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex},
    time::Duration,
};
use tokio::{sync::Semaphore, task::JoinHandle, time::timeout};
use tracing::Instrument as _;

/// The first message and the direct fix wait at most this long for the commits.
pub(crate) const COMMITS_TIMEOUT: SignedDuration = SignedDuration::from_secs(5);
const SEARCH_TIMEOUT: Duration = Duration::from_secs(120);
const POLL_INTERVAL: Duration = Duration::from_millis(200);
/// No event tells of the end of a part, after which its search is dropped.
const CLEANUP_INTERVAL: Duration = Duration::from_secs(60);
const MAX_RUNNING: usize = 4;

type Outcome = Result<Option<RevertOffer>, Error>;

/// The searches of the open incidents that their stored commits do not explain.
pub(super) struct Searches {
    cluster: Arc<dyn FixCluster>,
    permits: Arc<Semaphore>,
    by_incident: Mutex<BTreeMap<Address, Search>>,
}

#[derive(Default)]
struct Search {
    /// The onset and the number of suspected changes. Another value starts a new search.
    subject: (Timestamp, usize),
    created_at: Timestamp,
    attempts: usize,
    next_at: Option<Timestamp>,
    task: Option<JoinHandle<Outcome>>,
    outcome: Option<Outcome>,
}

/// Returns whether the first search for a new incident is still to end.
pub(crate) fn awaits_commits(issue: &Issue, secrets: &[String], snapshot: &Snapshot) -> bool {
    let insight = searchable_insight(issue, secrets, snapshot);
    is_open(issue) && insight.is_some_and(|insight| commits::stored(insight).is_none())
}

fn searchable_insight<'a>(issue: &Issue, secrets: &[String], snapshot: &'a Snapshot) -> Option<&'a AIInsight> {
    if !is_own(issue) || !has_credentials(secrets, snapshot) {
        return None;
    }
    snapshot.insight_of(issue)
}

/// Returns whether an incident of Opsdeck is about an object of its own namespace.
fn is_own(issue: &Issue) -> bool {
    issue.spec.resource.namespace == issue.namespace() && is_managed(issue) && !origin::problem(issue).has_parts()
}

fn pull_request<'a>(incident: &Incident<'a>) -> Option<&'a PullRequest> {
    let mut open = incident.plans().filter(|plan| !plan.record.has_ended());
    open.find_map(|plan| plan.record.pull_request.as_ref())
}

/// Returns whether a merged pull request is in its proof. A search would blame the merge. An open
/// one must not end the search, because a person can open it before a slow search has a result.
fn is_merged(incident: &Incident<'_>) -> bool {
    pull_request(incident).is_some_and(|it| it.merged_at.is_some())
}

/// Returns the offer of a search, and the sentence about what it could not do.
fn offer_and_notice(outcome: Outcome) -> (Option<RevertOffer>, Option<Phrase>) {
    let (notice, offer) = (outcome.as_ref().err().map(Error::phrase), outcome.ok().flatten());
    let notice = notice.or_else(|| revert::meant_to_stay(&offer.as_ref()?.revert.commits));
    let notice = notice.or_else(|| offer.as_ref()?.notice());
    (offer, notice)
}

// === impl Worker ===

impl Worker<'_> {
    /// Starts the search of an incident, or stores its result.
    pub(super) async fn name_commits(
        &self,
        key: &Address,
        incident: &Incident<'_>,
        snapshot: &Arc<Snapshot>,
    ) -> Result<(), Interruption> {
        if let Some((subject, finding)) = incident.open_subject().zip(incident.finding())
            && finding.part_of.is_some()
            && (matches!(subject, FixSubject::Part(_)) || subject.issue().is_some_and(is_own))
            && has_credentials(&incident.settings.git_secrets, snapshot)
        {
            return self
                .name_commits_of_part(key, subject, finding, incident, snapshot)
                .await;
        }
        let unexplained = incident.open_subject().and_then(|subject| {
            let (issue, onset) = (subject.issue()?, subject.onset());
            let insight = searchable_insight(issue, &incident.settings.git_secrets, snapshot)?;
            let stored = commits::stored(insight).unwrap_or_default();
            let changes = clues::suspected_changes(&changes::stored(issue));
            let is_handled = is_merged(incident) || (pull_request(incident).is_some() && !stored.commits.is_empty());
            (!is_handled && !stored.explains(onset, changes))
                .then_some((subject, issue, insight, onset, changes, stored))
        });
        let Some((subject, issue, insight, onset, changes, stored)) = unexplained else {
            lock(&self.searches.by_incident).remove(key);
            return Ok(());
        };
        let known = if stored.onset == Some(onset) {
            stored.commits
        } else {
            Vec::new()
        };
        let question = || {
            let report = report::of(issue, Some(insight));
            let clues = clues::of_report(subject, changes::stored(issue), &issue.spec.signal_type, &report, onset);
            Question::new(subject, report, clues, incident, known, snapshot.clone())
        };
        let Some(outcome) = self.searches.poll(key, (onset, changes), incident.now, question) else {
            return Ok(());
        };
        let (offer, notice) = offer_and_notice(outcome);
        // The plan comes first, because stored commits end the search.
        self.create_revert(offer.as_ref(), incident, snapshot).await?;
        let record = CommitRecord {
            onset: Some(onset),
            changes,
            commits: offer.map(|offer| offer.named).unwrap_or_default(),
            notice,
        };
        self.write_all(commits::write(insight, record)).await
    }

    /// Creates the plan of a new revert, which ends the round.
    async fn create_revert(
        &self,
        offer: Option<&RevertOffer>,
        incident: &Incident<'_>,
        snapshot: &Snapshot,
    ) -> Result<(), Interruption> {
        let offer = offer.filter(|_| pull_request(incident).is_none());
        let Some(record) = offer.and_then(|offer| incident.offer_revert(offer)) else {
            return Ok(());
        };
        let (address, attempt) = (next_plan(incident, snapshot), incident.attempts() + 1);
        self.store
            .create(&self.context.writer, address, attempt, record)
            .await?;
        Err(Interruption::Contended)
    }
}

// === impl Searches ===

impl Searches {
    pub(super) fn new(cluster: Arc<dyn FixCluster>) -> Self {
        Self {
            cluster,
            permits: Arc::new(Semaphore::new(MAX_RUNNING)),
            by_incident: Mutex::default(),
        }
    }

    /// Returns whether the direct fix waits, so that a revert is the first offer.
    pub(super) fn holds_back(&self, key: &Address, now: Timestamp) -> bool {
        let is_new =
            |search: &Search| search.outcome.is_none() && now.duration_since(search.created_at) < COMMITS_TIMEOUT;
        lock(&self.by_incident).get(key).is_some_and(is_new)
    }

    /// Returns the commits that the latest search has found.
    pub(super) fn named(&self, key: &Address) -> Vec<IncidentCommit> {
        match lock(&self.by_incident).get(key).and_then(|it| it.outcome.as_ref()) {
            Some(Ok(Some(offer))) => offer.named.clone(),
            _ => Vec::new(),
        }
    }

    /// Returns the time until the search of an incident needs the next round.
    pub(super) fn delay(&self, key: &Address, now: Timestamp) -> Option<Duration> {
        let Some(next_at) = lock(&self.by_incident).get(key)?.next_at else {
            return Some(CLEANUP_INTERVAL);
        };
        Some(POLL_INTERVAL.max(next_at.duration_since(now).try_into().unwrap_or_default()))
    }

    /// Returns the latest outcome, and starts an attempt if one is due.
    fn poll(
        &self,
        key: &Address,
        subject: (Timestamp, usize),
        now: Timestamp,
        question: impl FnOnce() -> Question,
    ) -> Option<Outcome> {
        let mut all = lock(&self.by_incident);
        let search = all.entry(key.clone()).or_default();
        if search.subject != subject {
            *search = Search::default();
            (search.subject, search.created_at, search.next_at) = (subject, now, Some(now));
        }
        if let Some(result) = search.task.as_mut().and_then(|task| task.now_or_never()) {
            let failed = |_| Err(Error::Unavailable("The search for commits has failed.".into()));
            search.finish(result.unwrap_or_else(failed), now);
        } else if search.task.is_none() && search.next_at.is_some_and(|at| at <= now) {
            let (question, cluster, permits) = (question(), self.cluster.clone(), self.permits.clone());
            let attempt = async move {
                let _permit = permits.acquire().await;
                let answer = timeout(SEARCH_TIMEOUT, blocking::drive(Box::pin(question.answer(&*cluster)))).await;
                answer.unwrap_or_else(|_| Err(Error::Unavailable("The Git server responds too slowly.".into())))
            };
            search.task = Some(tokio::spawn(attempt.in_current_span()));
        }
        search.outcome.clone()
    }
}

// === impl Search ===

impl Search {
    fn finish(&mut self, outcome: Outcome, now: Timestamp) {
        let delay = commits::retry_delay(self.attempts, outcome.is_err());
        self.next_at = delay
            .filter(|_| !matches!(&outcome, Ok(Some(offer)) if commits::are_conclusive(&offer.named)))
            .map(|delay| now + delay);
        (self.attempts, self.task, self.outcome) = (self.attempts + 1, None, Some(outcome));
    }
}

impl Drop for Search {
    fn drop(&mut self) {
        self.task.iter().for_each(JoinHandle::abort);
    }
}
