//! Copies the state of each issue into its record, and comments the verdict on the next deploy.

use super::{Tracker, set_state, text};
use crate::{
    Name,
    runtime::{Changed, Context, Failure, Keys, Next, Problem, Reconciler},
};
use jiff::Timestamp;
use opsdeck_api::{
    WorkloadKind,
    tracker::{TrackerIssue, TrackerState},
    verdict::{ChangeVerdict, UnclearReason},
};
use opsdeck_diagnosis::Change;
use opsdeck_domain::{
    access::audit::{AuditAction, Author},
    formats::text::shorten,
    postmortem::tracker::{self, Subject, Tracked},
};
use opsdeck_gitops::Error;
use opsdeck_resources::{Address, Issue, Kind, PostMortem, Typed as _};
use opsdeck_store::{catalog::Snapshot, lock, writer::Writable};
use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex},
};

const MAX_NOTICE_CHARS: usize = 400;
const NOT_SIGNED: &str = "Opsdeck does not follow this issue, because its record has no valid signature.";
const NOT_WRITTEN: &str = "The state of some issues cannot be stored. The log of the server has the reason.";

/// The controller `issue-tracker`.
#[derive(Debug)]
pub(crate) struct Follower {
    tracker: Arc<Tracker>,
    dashboard_url: Option<String>,
    /// The next check of each record. An open incident changes much more often.
    checks: Mutex<BTreeMap<(Address, String), Timestamp>>,
}

impl Reconciler for Follower {
    const MAX_RUNNING: usize = 4;
    const INPUTS: &[Kind] = &[Kind::Issue, Kind::PostMortem];
    const ACTS_BESIDE_OPERATOR: bool = true;

    async fn follow(&self, context: &Context, snapshot: &Snapshot, changed: Changed<'_>, queue: &mut Keys) {
        let Some(changed) = changed else {
            for postmortem in snapshot.objects::<PostMortem>().filter(|it| has_record(*it)) {
                queue.recheck(postmortem.address());
            }
            return queue.recheck_incidents(context, snapshot, has_record::<Issue>).await;
        };
        for address in changed.iter().filter(|it| Self::INPUTS.contains(&it.kind)) {
            queue.add(address.clone());
        }
    }

    async fn reconcile(&self, context: &Context, address: &Address) -> Next {
        let snapshot = context.catalog.snapshot();
        let issue = snapshot.object::<Issue>(address).cloned();
        let postmortem = snapshot.object::<PostMortem>(address).cloned();
        drop(snapshot);
        match (issue, postmortem) {
            (Some(issue), _) => self.check_all(context, issue).await,
            (_, Some(postmortem)) => self.check_all(context, postmortem).await,
            _ => Ok(None),
        }
    }

    fn problem(&self, _: &Context, failures: &[&Failure]) -> Option<Problem> {
        Some(Problem::new(NOT_WRITTEN, failures.first()?))
    }
}

fn has_record<K: Subject>(subject: &K) -> bool {
    subject.slots().iter().any(|(_, tracked)| tracked.is_some())
}

/// A workload needs a new pod template. For another object, such as a Service, each change counts.
fn is_deploy(change: &Change) -> bool {
    let kind = change.resource.kind.as_str();
    let is_of_template = change.field.starts_with("spec.template") || change.field.starts_with("spec.jobTemplate");
    let is_workload = WorkloadKind::is_top_level(kind) || kind == "Rollout";
    !is_workload || (is_of_template && !change.is_restart())
}

impl Follower {
    pub(crate) fn new(tracker: Arc<Tracker>, dashboard_url: Option<String>) -> Self {
        Self {
            tracker,
            dashboard_url,
            checks: Mutex::default(),
        }
    }

    async fn check_all<K: Subject + Writable>(&self, context: &Context, subject: Arc<K>) -> Next {
        let (now, mut times) = (context.now(), Vec::new());
        lock(&self.checks).retain(|_, at| *at > now);
        for tracked in subject.slots().into_iter().filter_map(|(_, tracked)| tracked) {
            let (Some(next), Some(stored)) = (tracked.next_check(now), tracked.existing()) else {
                continue;
            };
            let key = (subject.address(), tracked.id.clone());
            let planned = lock(&self.checks).get(&key).copied();
            times.push(planned.unwrap_or(next));
            if planned.is_some() {
                continue;
            }
            lock(&self.checks).insert(key, next);
            let mut issue = stored.clone();
            match self.check(&subject.address(), &tracked, &mut issue).await {
                Ok(()) => issue.notice = None,
                Err(Error::Refused(reason)) => {
                    issue.notice = Some(reason.edited(|text| shorten(text, MAX_NOTICE_CHARS)))
                }
                Err(Error::Unavailable(reason)) => {
                    tracing::warn!(reason = reason.as_str(), "the issue could not be checked")
                }
            }
            if issue == *stored {
                continue;
            }
            let updated = Tracked {
                issue: Some(issue),
                ..tracked.clone()
            };
            let write = tracker::replace(&*subject, &tracked, Some(&updated));
            if let Some(write) = write.map_err(|error| Failure::Other(error.into()))? {
                let (by, action) = (
                    Author::Controller(Name::Tracker.as_str()),
                    AuditAction::TrackerIssueUpdated,
                );
                let written = context.writer.apply(subject.clone(), by, action, write, now).await;
                if written.is_err() {
                    lock(&self.checks).remove(&(subject.address(), tracked.id.clone()));
                }
                written?;
                // The write queues the new version of the object for the other follow-ups.
                break;
            }
        }
        Ok(times.into_iter().min())
    }

    async fn check(&self, subject: &Address, tracked: &Tracked, issue: &mut TrackerIssue) -> Result<(), Error> {
        if !tracked.is_signed(subject, &self.tracker.signer().await?) {
            return Err(Error::Refused(NOT_SIGNED.into()));
        }
        let namespace = subject.namespace.as_str();
        let (url, _) = self.tracker.allowed(&issue.repository, namespace)?;
        let issues = self.tracker.connect(&url).await?;
        let (remote, marker) = (issues.get(issue.number).await?, tracked.marker(namespace));
        set_state(issue, remote.as_ref());
        let closed_at = remote
            .filter(|it| it.state == TrackerState::Closed && it.text.contains(&marker))
            .and_then(|it| it.closed_at);
        if issue.verdict.is_none()
            && let Some((verdict, deploy)) = closed_at.and_then(|at| self.judged_deploy(namespace, tracked, at))
        {
            let link = (self.dashboard_url.as_ref()).map(|url| format!("{url}/changes?namespace={namespace}"));
            issues
                .comment_once(issue.number, &text::comment(&verdict, deploy, link), &marker)
                .await?;
            issue.verdict = Some(verdict.state);
        }
        Ok(())
    }

    /// Returns the first final verdict on a deploy since `closed_at`, with the lines that
    /// describe that deploy.
    fn judged_deploy(
        &self,
        namespace: &str,
        tracked: &Tracked,
        closed_at: Timestamp,
    ) -> Option<(Arc<ChangeVerdict>, Vec<String>)> {
        let (kind, name) = &tracked.workload;
        let entries = self.tracker.journal.entries(|change: &Change| {
            let object = &change.resource;
            (&object.kind, object.namespace.as_str(), &object.name) == (kind, namespace, name)
                && change.time >= Some(closed_at)
                && is_deploy(change)
        });
        let is_final = |it: &ChangeVerdict| it.state.is_decided() && it.reason != Some(UnclearReason::Replaced);
        let first = entries.iter().find(|it| it.verdict.as_deref().is_some_and(is_final))?;
        let time = first.change.time?;
        let mut deploy = vec![format!(
            "{kind} {namespace}/{name}, {}",
            time.strftime("%Y-%m-%d %H:%M UTC")
        )];
        let changes = entries.iter().map(|it| &it.change);
        let images = changes.filter(|it| it.time == Some(time) && it.field.ends_with(".image"));
        deploy.extend(images.filter_map(|it| Some(format!("Image: {}", it.to.as_ref()?))));
        Some((first.verdict.clone()?, deploy))
    }
}
