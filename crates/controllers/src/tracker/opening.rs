//! Opens an issue once, however many requests ask for it.

use super::{NO_REPOSITORIES, Tracker, topic::Topic};
use jiff::Timestamp;
use opsdeck_api::{
    Phrased,
    tracker::{IssueBody, TrackerIssue},
};
use opsdeck_domain::{
    access::audit::AuditAction,
    postmortem::tracker::{self, Content, Subject, Tracked},
    storage::{planned_write::PlannedWrite, stored::WriteError},
};
use opsdeck_gitops::forge::NewIssue;
use opsdeck_resources::Invalid;
use std::{sync::Arc, time::Duration};
use tokio::time::{Instant, sleep};

/// A repeated request waits this long for the first one.
const WAIT_TIME: Duration = Duration::from_secs(15);
const WAIT_INTERVAL: Duration = Duration::from_millis(100);

/// The person who asks for an issue. Each write needs their rights, and is audited in their name.
pub trait Requester<K> {
    type Error: From<OpenError>;

    fn name(&self) -> &str;

    fn reread(&self, object: &Arc<K>) -> Arc<K>;

    fn write(
        &self,
        object: Arc<K>,
        action: AuditAction,
        rule: impl Fn(&K, Timestamp) -> Result<Option<PlannedWrite>, OpenError> + Send + Sync + 'static,
    ) -> impl Future<Output = Result<Arc<K>, Self::Error>> + Send;
}

#[derive(Debug)]
pub enum Opened {
    Now(TrackerIssue),
    Earlier(TrackerIssue),
}

#[derive(Debug, Phrased, thiserror::Error)]
pub enum OpenError {
    #[error(transparent)]
    Invalid(Invalid),
    #[error("{NO_REPOSITORIES}")]
    NoRepositories,
    #[error("the workload names the repository {0} now: check the text, and send it again")]
    OtherRepository(String),
    #[error("another request for this issue has not succeeded yet: try again in two minutes")]
    InProgress,
    #[error(transparent)]
    NotStored(WriteError),
    #[error(transparent)]
    Forge(opsdeck_gitops::Error),
}

/// Opens the issue, or returns that of an earlier request. `body` must be masked.
pub async fn open<K: Subject, R: Requester<K>>(
    tracker: Option<&Tracker>,
    requester: &R,
    topic: &Topic<K>,
    body: &IssueBody,
    now: Timestamp,
) -> Result<Opened, R::Error> {
    let (namespace, follow_up) = (topic.object.namespace(), topic.follow_up.as_str());
    let content = Content::new(body).map_err(OpenError::Invalid)?;
    if let Some(issue) = tracker::existing(&*topic.object, follow_up) {
        return Ok(Opened::Earlier(issue));
    }
    let tracker = tracker.ok_or(OpenError::NoRepositories)?;
    let (url, rule) = tracker
        .repository_of(&topic.target, namespace)
        .map_err(OpenError::Forge)?;
    if body.repository.as_ref().is_some_and(|shown| *shown != url) {
        return Err(OpenError::OtherRepository(url).into());
    }
    let [labels, assignees] = rule.choose(body).map_err(OpenError::Invalid)?;
    let signer = tracker.signer().await.map_err(OpenError::Forge)?;

    let workload = (topic.target.workload.kind.clone(), topic.target.workload.name.clone());
    let own = Tracked::requested(&*topic.object, follow_up, workload, now);
    let object = claim(requester, topic, own.clone()).await?;
    if tracker::find(&*object, follow_up).map_err(OpenError::Invalid)?.as_ref() != Some(&own) {
        return Ok(Opened::Earlier(wait_for_other(requester, topic).await?));
    }
    let new = NewIssue {
        title: &content.title,
        text: &content.text,
        labels: &labels,
        assignees: &assignees,
    };
    let opened = tracker.open(&url, new, &own, namespace, object.created_or_zero()).await;
    let opened = opened.map(|issue| TrackerIssue {
        opened_by: requester.name().to_owned(),
        ..issue
    });
    let result = (opened.as_ref().ok()).map(|issue| own.opened(issue.clone(), &object.address(), &signer));
    let stored = finish(requester, topic, own, result).await;
    let issue = opened.map_err(OpenError::Forge)?;
    stored?;
    Ok(Opened::Now(issue))
}

/// Stores a request, unless there is an issue or another request. So two requests at the same time
/// open one issue, also in different replicas.
async fn claim<K: Subject, R: Requester<K>>(requester: &R, topic: &Topic<K>, own: Tracked) -> Result<Arc<K>, R::Error> {
    let follow_up = topic.follow_up.clone();
    let rule = move |object: &K, now| {
        let other = tracker::find(object, &follow_up).map_err(OpenError::Invalid)?;
        if other.is_some_and(|it| it.existing().is_some() || it.is_in_progress(now)) {
            return Ok(None);
        }
        object
            .store(&follow_up, Some(&own))
            .map(Some)
            .map_err(OpenError::NotStored)
    };
    requester
        .write(topic.object.clone(), AuditAction::TrackerIssueRequested, rule)
        .await
}

/// Replaces a request by its result, or removes it after a failure.
async fn finish<K: Subject, R: Requester<K>>(
    requester: &R,
    topic: &Topic<K>,
    own: Tracked,
    result: Option<Tracked>,
) -> Result<Arc<K>, R::Error> {
    let action = match result {
        Some(_) => AuditAction::TrackerIssueOpened,
        None => AuditAction::TrackerIssueFailed,
    };
    let rule = move |object: &K, _| tracker::replace(object, &own, result.as_ref()).map_err(OpenError::NotStored);
    requester.write(requester.reread(&topic.object), action, rule).await
}

async fn wait_for_other<K: Subject>(
    requester: &impl Requester<K>,
    topic: &Topic<K>,
) -> Result<TrackerIssue, OpenError> {
    let deadline = Instant::now() + WAIT_TIME;
    while Instant::now() < deadline {
        if let Some(issue) = tracker::existing(&*requester.reread(&topic.object), &topic.follow_up) {
            return Ok(issue);
        }
        sleep(WAIT_INTERVAL).await;
    }
    Err(OpenError::InProgress)
}
