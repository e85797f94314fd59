//! Copies the state of each issue into its record, and follows its pull request. Without one, it
//! comments the verdict on the next deploy.

use super::{Tracker, deploys, following::Following, set_state, text};
use crate::{
    Name,
    runtime::{Changed, Context, Failure, Keys, Next, Problem, Reconciler},
};
use jiff::Timestamp;
use opsdeck_api::tracker::{TrackedStage, TrackerState};
use opsdeck_diagnosis::ResourceRef;
use opsdeck_domain::{
    access::audit::{AuditAction, Author},
    formats::text::shorten,
    postmortem::tracker::{self, Subject, Tracked},
    storage::object::conditional,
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
const NOT_MARKED: &str =
    "Opsdeck does not follow the pull request, because the text of the issue has lost its hidden marker.";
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
            (Some(issue), _) => self.check_all(context, issue, &address.name).await,
            (_, Some(postmortem)) => {
                let incident = postmortem.spec.issue_ref.name.clone();
                self.check_all(context, postmortem, &incident).await
            }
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

impl Follower {
    pub(crate) fn new(tracker: Arc<Tracker>, dashboard_url: Option<String>) -> Self {
        Self {
            tracker,
            dashboard_url,
            checks: Mutex::default(),
        }
    }

    async fn check_all<K: Subject + Writable>(&self, context: &Context, subject: Arc<K>, incident: &str) -> Next {
        let (now, address, mut times) = (context.now(), subject.address(), Vec::new());
        lock(&self.checks).retain(|_, at| *at > now);
        for tracked in subject.slots().into_iter().filter_map(|(_, tracked)| tracked) {
            let Some(next) = tracked.next_check(now) else {
                continue;
            };
            // A new pull request is checked at once.
            let linked = tracked.fix.as_ref().map_or("", |fix| &fix.link.url);
            let key = (address.clone(), format!("{} {linked}", tracked.id));
            let planned = lock(&self.checks).get(&key).copied();
            times.push(planned.unwrap_or(next));
            if planned.is_some() {
                continue;
            }
            lock(&self.checks).insert(key.clone(), next);
            let mut updated = tracked.clone();
            let result = self.check(context, &address, incident, &mut updated).await;
            match (result, &mut updated.issue) {
                (Ok(()), Some(issue)) => issue.notice = None,
                (Err(Error::Refused(reason)), Some(issue)) => {
                    issue.notice = Some(reason.edited(|text| shorten(text, MAX_NOTICE_CHARS)))
                }
                (Err(Error::Unavailable(reason)), _) => {
                    tracing::warn!(reason = reason.as_str(), "the issue could not be checked")
                }
                (_, None) => {}
            }
            if updated == tracked {
                continue;
            }
            let write = tracker::replace(&*subject, &tracked, Some(&updated));
            if let Some(write) = write.map_err(|error| Failure::Other(error.into()))? {
                let by = Author::Controller(Name::Tracker.as_str());
                // The time of the last check is of no interest in the audit log.
                let written = if updated.issue == tracked.issue {
                    context.writer.write(conditional(&*subject, write.verb)).await
                } else {
                    let action = AuditAction::TrackerIssueUpdated;
                    context.writer.apply(subject.clone(), by, action, write, now).await
                };
                if written.is_err() {
                    lock(&self.checks).remove(&key);
                }
                written?;
                // The write queues the new version of the object for the other follow-ups.
                break;
            }
        }
        Ok(times.into_iter().min())
    }

    async fn check(
        &self,
        context: &Context,
        subject: &Address,
        incident: &str,
        tracked: &mut Tracked,
    ) -> Result<(), Error> {
        let (namespace, signer) = (subject.namespace.as_str(), self.tracker.signer().await?);
        let is_fix_forged = tracked.fix.is_some() && !tracked.has_signed_fix(subject, &signer);
        if !tracked.is_signed(subject, &signer) || is_fix_forged {
            return Err(Error::Refused(NOT_SIGNED.into()));
        }
        let workload = ResourceRef::new(&tracked.workload.0, namespace, &tracked.workload.1);
        let (marker, fix) = (tracked.marker(namespace), tracked.fix.clone());
        let Some(issue) = &mut tracked.issue else {
            return Ok(());
        };
        let (url, _) = self.tracker.allowed(&issue.repository, namespace)?;
        let issues = self.tracker.connect(&url).await?;
        let remote = issues.get(issue.number).await?;
        set_state(issue, remote.as_ref());
        // People have decided against an issue in any other state.
        let Some(remote) = remote.filter(|it| matches!(it.state, TrackerState::Open | TrackerState::Closed)) else {
            return Ok(());
        };
        if remote.state == TrackerState::Open {
            issue.quiet_seconds = Some(self.tracker.quiet_time.as_secs());
        }
        // A new repository of the same name has other issues under the same numbers.
        match (remote.text.contains(&marker), &fix) {
            (true, _) => {}
            (false, Some(_)) => return Err(Error::Refused(NOT_MARKED.into())),
            (false, None) => return Ok(()),
        }
        if issue.verdict.is_none()
            && fix
                .as_ref()
                .is_none_or(|it| it.progress.stage == TrackedStage::Abandoned)
            && let Some(closed_at) = remote.closed_at
            && let Some((verdict, deploy)) = deploys::first_judged(&self.tracker.journal, &workload, closed_at)
        {
            let link = (self.dashboard_url.as_ref()).map(|url| format!("{url}/changes?namespace={namespace}"));
            let comment = text::comment(&verdict, deploy, link);
            issues.comment_once(issue.number, &comment, &marker).await?;
            issue.verdict = Some(verdict.state);
        }
        let Some(fix) = fix else { return Ok(()) };
        let following = Following {
            tracker: &self.tracker,
            context,
            signer: &signer,
            subject,
            incident,
            workload: &workload,
            issues: &issues,
            remote: &remote,
            dashboard_url: self.dashboard_url.as_deref(),
        };
        following.check(tracked, fix).await
    }
}
