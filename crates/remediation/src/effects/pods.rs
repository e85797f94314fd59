//! The pods that one step of a fix ends.

use crate::{
    Check, Request, Step,
    availability::max_unavailable,
    object::Object as _,
    progress::has_rollout,
    reads::{Objects, Stop, if_readable},
    revisions::{Revisions, is_pod_of},
};
use jiff::Timestamp;
use opsdeck_api::{Phrase, phrase};
use serde_json::Value;

/// A pod that has become ready later than this has failed its probe in between.
const MAX_START_SECONDS: i64 = 900;

#[derive(Default)]
pub(super) struct Ending<'a> {
    pub pods: Vec<&'a Value>,
    /// New pods take their place.
    is_replacement: bool,
    /// No pod serves once these have ended.
    stops_all: bool,
}

impl<'a> Ending<'a> {
    pub(super) fn of(step: &'a Step, objects: &'a Objects) -> Result<Self, Stop> {
        let (before, after) = (&step.before, &step.after);
        match (&step.operation.request, before.kind()) {
            (Request::Delete { .. } | Request::Evict, "Pod") => Self::of_pod(step, objects),
            (Request::Delete { .. }, "Job") => Self::of_job(before, objects),
            (Request::Patch { .. }, "Job") if *after.at("/spec/suspend") == true => Self::of_job(before, objects),
            (Request::Patch { .. }, _) if has_rollout(after) && before.template() != after.template() => {
                Self::of_rollout(before, after, objects)
            }
            (Request::Patch { .. }, _) if has_rollout(after) && after.replicas() < before.replicas() => {
                let mut pods = active_pods(before, objects)?;
                pods.sort_by_key(|pod| is_ready(pod));
                pods.truncate(
                    pods.len()
                        .saturating_sub(usize::try_from(after.replicas()).unwrap_or(0)),
                );
                Ok(Self {
                    pods,
                    is_replacement: false,
                    stops_all: after.replicas() == 0,
                })
            }
            _ => Ok(Self::default()),
        }
    }

    fn of_pod(step: &'a Step, objects: &'a Objects) -> Result<Self, Stop> {
        let pod = &step.before;
        let mut ending = Self::default();
        ending.pods.extend(Some(pod).filter(|pod| is_active(pod)));
        if let Check::Replaced(owner) = &step.operation.check
            && let Some(owner) = if_readable(objects.find(owner))?
        {
            let all = active_pods(owner, objects)?;
            ending.is_replacement = true;
            ending.stops_all = !all.is_empty() && all.iter().all(|it| it.name() == pod.name() || !is_ready(it));
        }
        Ok(ending)
    }

    fn of_job(job: &Value, objects: &'a Objects) -> Result<Self, Stop> {
        Ok(Self {
            pods: active_pods(job, objects)?,
            ..Self::default()
        })
    }

    fn of_rollout(before: &Value, after: &Value, objects: &'a Objects) -> Result<Self, Stop> {
        let strategy = after
            .pointer("/spec/strategy")
            .unwrap_or(after.at("/spec/updateStrategy"));
        if *after.at("/spec/paused") == true || strategy["type"] == "OnDelete" {
            return Ok(Self::default());
        }
        let revisions = if_readable(Revisions::read(before, objects))?;
        let restored = revisions.all.iter().find(|it| it.has_template_of(after));
        let partition = strategy.number("/rollingUpdate/partition");
        let stays = |pod: &&Value| {
            let ordinal = pod.name().rsplit('-').next().and_then(|it| it.parse::<i64>().ok());
            let is_of = |revision: &str| {
                is_pod_of(pod, revision) || pod.has_item("/metadata/ownerReferences", "name", revision)
            };
            restored.is_some_and(|it| is_of(&it.name)) || ordinal.is_some_and(|it| it < partition)
        };
        let (staying, pods): (Vec<_>, Vec<_>) = active_pods(before, objects)?.into_iter().partition(stays);
        let wanted = after.replicas().max(before.number("/status/desiredNumberScheduled"));
        let stops_first = strategy["type"] == "Recreate" || max_unavailable(after.kind(), strategy, wanted) >= wanted;
        Ok(Self {
            pods,
            is_replacement: true,
            stops_all: stops_first && !staying.into_iter().any(is_ready),
        })
    }

    pub(super) fn describe(&self, workload: &Value) -> Option<Phrase> {
        if self.pods.is_empty() {
            return None;
        }
        Some(phrase!("terminates {} of {}", count(self.pods.len()), workload.label()))
    }

    /// Returns None if a pod keeps serving, or if none serves at present.
    pub(super) fn downtime(&self) -> Option<Phrase> {
        if !self.stops_all || !self.pods.iter().any(|pod| is_ready(pod)) {
            return None;
        }
        if !self.is_replacement {
            return Some(phrase!("leaves no ready pod until somebody scales up again"));
        }
        Some(match self.pods.iter().filter_map(|pod| start_seconds(pod)).max() {
            Some(seconds) => phrase!("leaves no pod available until a new one is ready, which last took {seconds} s"),
            None => phrase!("leaves no pod available until a new one is ready"),
        })
    }
}

pub(super) fn count(pods: usize) -> Phrase {
    if pods == 1 {
        phrase!("1 pod")
    } else {
        phrase!("{pods} pods")
    }
}

fn active_pods<'a>(workload: &Value, objects: &'a Objects) -> Result<Vec<&'a Value>, Stop> {
    let mut pods = if_readable(objects.pods(workload))?;
    pods.retain(|pod| is_active(pod));
    Ok(pods)
}

fn is_active(pod: &Value) -> bool {
    !pod.is_terminating() && !matches!(pod.text("/status/phase"), "Succeeded" | "Failed")
}

fn is_ready(pod: &Value) -> bool {
    pod.condition("Ready").is_some()
}

fn start_seconds(pod: &Value) -> Option<i64> {
    let created: Timestamp = pod.text("/metadata/creationTimestamp").parse().ok()?;
    let ready: Timestamp = pod.condition("Ready")?.text("/lastTransitionTime").parse().ok()?;
    Some(ready.duration_since(created).as_secs()).filter(|it| (1..=MAX_START_SECONDS).contains(it))
}
