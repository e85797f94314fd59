//! Probes the servers of Instances, outside their reconciliation.

use super::Settings;
use crate::runtime::Context;
use futures_util::{
    FutureExt as _, StreamExt as _,
    future::{AbortHandle, Abortable, BoxFuture, abortable},
    stream::FuturesUnordered,
};
use jiff::Timestamp;
use k8s_openapi::api::{apps::v1::Deployment, core::v1::Secret};
use opsdeck_api::Phrase;
use opsdeck_chatcli::Target;
use opsdeck_cluster::chatcli;
use opsdeck_instances::{InstanceName, Probe, ProbeOutcome, REPROBE};
use opsdeck_resources::{Instance, Typed as _};
use std::{
    collections::BTreeMap,
    sync::Arc,
    task::{self, Poll},
    time::Duration,
};
use tokio::{
    sync::Semaphore,
    time::{Instant, sleep},
};

const MAX_CONCURRENT_PROBES: usize = 16;
const SERVING_INTERVAL: Duration = Duration::from_secs(300);
const FAILING_INTERVAL: Duration = Duration::from_secs(30);
/// DNS and the endpoints of a Service follow a rollout a moment later.
const SECOND_ATTEMPT_DELAY: Duration = Duration::from_secs(2);
const FIRST_FAILURE_INTERVAL: Duration = Duration::from_secs(5);

/// The things that the result of a probe depends on.
#[derive(Clone, Debug)]
pub(super) struct Subject {
    uid: Option<String>,
    /// The error says why Opsdeck cannot connect.
    target: Result<Target, Phrase>,
    /// The generation of the Deployment. None while old and new pods can both answer.
    rolled_out: Option<i64>,
    /// The annotation that "Probe again" sets.
    request: Option<String>,
    /// The request is newer than the stored result, so no earlier leader has handled it.
    is_request_open: bool,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
enum Trigger {
    Request,
    Change,
    Timer,
}

pub(super) struct Probes {
    entries: BTreeMap<InstanceName, Entry>,
    running: FuturesUnordered<Abortable<BoxFuture<'static, (InstanceName, Trigger, ProbeOutcome)>>>,
    permits: Arc<Semaphore>,
}

struct Entry {
    /// The subject of the latest probe.
    subject: Subject,
    trigger: Trigger,
    result: Option<Probe>,
    /// None while a probe runs.
    due: Option<Instant>,
    abort: AbortHandle,
}

// === impl Subject ===

impl Subject {
    pub(super) fn new(instance: &Instance, deployment: &Deployment, secrets: &[Secret], settings: &Settings) -> Self {
        let target = chatcli::target(instance, &Vec::from_iter(secrets), settings.address.as_deref());
        let status = deployment.status.clone().unwrap_or_default();
        let is_settled =
            status.observed_generation >= deployment.metadata.generation && status.updated_replicas == status.replicas;
        let request = instance.annotation(REPROBE);
        let requested_at = request.and_then(|time| time.parse::<Timestamp>().ok());
        Self {
            uid: instance.metadata.uid.clone(),
            target: target.map_err(Phrase::from),
            rolled_out: deployment.metadata.generation.filter(|_| is_settled),
            request: request.map(str::to_owned),
            is_request_open: requested_at > instance.status.as_ref().and_then(|status| status.server_probe_time),
        }
    }

    /// Returns the reason for a new probe, given the subject of the last one.
    fn trigger(&self, last: Option<&Self>, is_due: bool) -> Option<Trigger> {
        let last = last.filter(|last| last.uid == self.uid);
        if last.map_or(self.is_request_open, |last| last.request != self.request) {
            return Some(Trigger::Request);
        }
        // During a rollout, an old pod would refuse a new credential.
        let has_changed = last.is_none_or(|last| {
            self.rolled_out.is_some() && (&last.target, last.rolled_out) != (&self.target, self.rolled_out)
        });
        has_changed
            .then_some(Trigger::Change)
            .or(is_due.then_some(Trigger::Timer))
    }
}

// === impl Probes ===

impl Probes {
    pub(super) fn new() -> Self {
        Self {
            entries: BTreeMap::new(),
            running: FuturesUnordered::new(),
            permits: Arc::new(Semaphore::new(MAX_CONCURRENT_PROBES)),
        }
    }

    pub(super) fn result(&self, key: &InstanceName, instance: &Instance) -> Option<Probe> {
        let entry = self.entries.get(key)?;
        entry
            .result
            .clone()
            .filter(|_| entry.subject.uid == instance.metadata.uid)
    }

    /// Starts a probe if one is needed. Otherwise returns the time of the next one, if known.
    pub(super) fn update(&mut self, key: &InstanceName, subject: Option<Subject>) -> Option<Instant> {
        let Some(subject) = subject else {
            self.entries.remove(key);
            return None;
        };
        let last = self.entries.get(key);
        let due = last.and_then(|last| last.due);
        let is_due = due.is_some_and(|due| due <= Instant::now());
        let Some(mut trigger) = subject.trigger(last.map(|last| &last.subject), is_due) else {
            return due;
        };
        // A probe that is replaced must not lose its request.
        if last.is_some_and(|last| last.due.is_none() && last.trigger == Trigger::Request) {
            trigger = Trigger::Request;
        }
        let result = last.filter(|last| last.subject.uid == subject.uid);
        let result = result.and_then(|last| last.result.clone());
        let (target, permits, instance) = (subject.target.clone(), self.permits.clone(), key.clone());
        let run = async move { (instance, trigger, run(target, trigger, &permits).await) };
        let (run, abort) = abortable(run.boxed());
        self.running.push(run);
        let entry = Entry {
            subject,
            trigger,
            result,
            due: None,
            abort,
        };
        self.entries.insert(key.clone(), entry);
        None
    }

    /// Returns the Instance of a probe that has ended. Must be called again after [`Self::update`].
    pub(super) fn poll_finished(&mut self, context: &Context, task: &mut task::Context<'_>) -> Poll<InstanceName> {
        while let Poll::Ready(Some(ended)) = self.running.poll_next_unpin(task) {
            let Ok((key, trigger, outcome)) = ended else { continue };
            let Some(entry) = self.entries.get_mut(&key) else {
                continue;
            };
            let interval = match (&outcome, trigger) {
                (ProbeOutcome::Serving { .. }, _) => SERVING_INTERVAL,
                (_, Trigger::Change) => FIRST_FAILURE_INTERVAL,
                _ => FAILING_INTERVAL,
            };
            entry.due = Some(Instant::now() + interval);
            entry.result = Some(Probe {
                at: context.now(),
                is_requested: trigger == Trigger::Request,
                outcome,
            });
            return Poll::Ready(key);
        }
        Poll::Pending
    }
}

impl Drop for Entry {
    fn drop(&mut self) {
        self.abort.abort();
    }
}

async fn run(target: Result<Target, Phrase>, trigger: Trigger, permits: &Semaphore) -> ProbeOutcome {
    let target = match target {
        Ok(target) => target,
        Err(cause) => return ProbeOutcome::Failed(cause),
    };
    let outcome = attempt(&target, permits).await;
    if trigger != Trigger::Change || matches!(outcome, ProbeOutcome::Serving { .. }) {
        return outcome;
    }
    sleep(SECOND_ATTEMPT_DELAY).await;
    attempt(&target, permits).await
}

async fn attempt(target: &Target, permits: &Semaphore) -> ProbeOutcome {
    let _permit = permits.acquire().await;
    match opsdeck_chatcli::probe(target).await {
        Ok(server) => ProbeOutcome::Serving {
            version: server.version,
            provider: server.provider,
            model: server.model,
        },
        Err(opsdeck_chatcli::Error::NotServing) => ProbeOutcome::NotServing,
        Err(error) => ProbeOutcome::Failed(error.phrase()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn subject(target: &str, rolled_out: Option<i64>, request: Option<&str>) -> Subject {
        Subject {
            uid: None,
            target: Err(target.into()),
            rolled_out,
            request: request.map(Into::into),
            is_request_open: false,
        }
    }

    #[test]
    fn change_waits_for_end_of_rollout() {
        let last = subject("old", Some(1), None);
        for (now, is_due, expected) in [
            (last.clone(), false, None),
            (last.clone(), true, Some(Trigger::Timer)),
            (subject("new", Some(1), None), false, Some(Trigger::Change)),
            (subject("old", Some(2), None), false, Some(Trigger::Change)),
            (subject("new", None, None), false, None),
            (subject("new", None, None), true, Some(Trigger::Timer)),
            (subject("new", None, Some("now")), false, Some(Trigger::Request)),
        ] {
            assert_eq!(now.trigger(Some(&last), is_due), expected, "{now:?}");
        }
    }

    #[test]
    fn new_leader_handles_open_request() {
        let mut subject = subject("old", Some(1), Some("now"));
        assert_eq!(subject.trigger(None, false), Some(Trigger::Change));
        subject.is_request_open = true;
        assert_eq!(subject.trigger(None, false), Some(Trigger::Request));
    }
}
