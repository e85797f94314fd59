//! The proof that belongs to an operation, such as the end of a rollout.

use crate::{
    Check, Operation, PreparedFix, Progress, Request, Wait,
    actions::argo_cd,
    object::Object as _,
    reads::{Objects, Stop},
};
use opsdeck_api::{Phrase, WorkloadKind, phrase};
use opsdeck_diagnosis::quantity;
use serde_json::Value;

impl PreparedFix {
    /// Returns the state of the proofs of all operations.
    pub fn progress(&self, objects: &Objects) -> Result<Progress, Stop> {
        combined(&self.operations, None, objects)
    }

    /// Returns whether the operation at `index` may start, given those before it.
    pub fn may_start(&self, index: usize, objects: &Objects) -> Result<Progress, Stop> {
        let Some(operation) = self.operations.get(index) else {
            return Ok(Progress::Done);
        };
        let earlier = &self.operations[..index];
        match operation.wait {
            Wait::Nothing => Ok(Progress::Done),
            Wait::Observed => combined(earlier, Some(&Check::Observed), objects),
            Wait::Proven => combined(earlier, None, objects),
        }
    }
}

/// Returns the worst progress. `instead` replaces the checks of the patches and skips the others.
fn combined(operations: &[Operation], instead: Option<&Check>, objects: &Objects) -> Result<Progress, Stop> {
    let mut pending = None;
    for (index, operation) in operations.iter().enumerate() {
        let is_patch = |operation: &Operation| matches!(operation.request, Request::Patch { .. });
        let mut later = operations[index + 1..].iter();
        let is_superseded = later.any(|later| later.object == operation.object && later.uid == operation.uid);
        if is_superseded || (instead.is_some() && !is_patch(operation)) {
            continue;
        }
        match progress(operation, instead.unwrap_or(&operation.check), objects)? {
            Progress::Done => {}
            progress @ Progress::Pending(_) => pending = pending.or(Some(progress)),
            ended => return Ok(ended),
        }
    }
    Ok(pending.unwrap_or(Progress::Done))
}

fn progress(operation: &Operation, check: &Check, objects: &Objects) -> Result<Progress, Stop> {
    let object = &operation.object;
    if *check == Check::Output {
        return Ok(Progress::Done);
    }
    let found = objects.find(object)?;
    let live = found.filter(|live| operation.uid.is_empty() || live.uid() == operation.uid);
    if matches!(operation.request, Request::Delete { .. } | Request::Evict) {
        return Ok(match check {
            _ if live.is_some() => Progress::Pending(phrase!("{} is still terminating", object)),
            _ if found.is_some() && operation.deleted.is_some() => {
                Progress::Overwritten(phrase!("Somebody has created {} again.", object))
            }
            Check::Replaced(owner) => objects.find(owner)?.map_or(Progress::Done, has_all_pods),
            Check::ClaimReplaced => done_if(
                found.is_some_and(|claim| claim.text("/status/phase") == "Bound"),
                phrase!("the new {} is not bound yet", object),
            ),
            _ => Progress::Done,
        });
    }
    let Some(live) = live else {
        return Ok(Progress::Overwritten(phrase!("{} was deleted.", object)));
    };
    if operation.check == Check::Synced {
        return Ok(argo_cd::progress(operation, live));
    }
    // The source of a Secret is often deleted after the rotation.
    if matches!(operation.request, Request::Patch { .. }) && !operation.has_effect_on(live, objects)? {
        return Ok(Progress::Overwritten(phrase!(
            "Somebody else has changed {} since the fix.",
            object
        )));
    }
    let is_observed = live.number("/status/observedGeneration") >= live.number("/metadata/generation");
    Ok(match check {
        Check::Observed | Check::Rollout if has_rollout(live) && !is_observed => {
            Progress::Pending(phrase!("the controller of {} has not seen the change yet", object))
        }
        Check::Rollout => rollout(live),
        Check::Autoscaler => autoscaler(live),
        Check::JobComplete => job(
            live,
            live.condition("Complete").is_some(),
            phrase!("{} has not completed yet", object),
        ),
        Check::JobRunning => has_all_pods(live),
        Check::JobIdle => done_if(
            live.number("/status/active") == 0,
            phrase!("{} still has active pods", object),
        ),
        Check::ClaimResized => claim(live),
        _ => Progress::Done,
    })
}

pub(crate) fn has_rollout(object: &Value) -> bool {
    WorkloadKind::has_rollouts(object.kind())
}

fn done_if(is_done: bool, otherwise: Phrase) -> Progress {
    if is_done {
        Progress::Done
    } else {
        Progress::Pending(otherwise)
    }
}

/// Returns the wanted, the ready and the existing number of pods.
fn pod_counts(workload: &Value) -> (i64, i64, i64) {
    let status = |field: &str| workload["status"][field].as_i64().unwrap_or_default();
    match WorkloadKind::of(workload.kind()) {
        Some(WorkloadKind::DaemonSet) => (status("desiredNumberScheduled"), status("numberAvailable"), 0),
        Some(WorkloadKind::Deployment) => (workload.replicas(), status("availableReplicas"), status("replicas")),
        Some(WorkloadKind::StatefulSet | WorkloadKind::ReplicaSet | WorkloadKind::Job | WorkloadKind::CronJob)
        | None => (workload.replicas(), status("readyReplicas"), status("replicas")),
    }
}

pub(crate) fn rollout(workload: &Value) -> Progress {
    let (wanted, ready, existing) = pod_counts(workload);
    let updated = workload.number("/status/updatedReplicas") + workload.number("/status/updatedNumberScheduled");
    // With OnDelete or a partition, some pods keep their revision on purpose.
    let to_update = match workload.text("/spec/updateStrategy/type") {
        "OnDelete" => 0,
        _ => wanted - workload.number("/spec/updateStrategy/rollingUpdate/partition"),
    };
    Progress::Pending(if updated < to_update {
        phrase!("{} of {} replicas are updated", updated, to_update)
    } else if ready < wanted {
        phrase!("{} of {} replicas are ready", ready, wanted)
    } else if existing > wanted {
        phrase!("{} replicas exist, and {} are wanted", existing, wanted)
    } else {
        return Progress::Done;
    })
}

pub(crate) fn has_all_pods(owner: &Value) -> Progress {
    if owner.kind() == "Job" {
        let is_running = owner.number("/status/active") > 0 || owner.condition("Complete").is_some();
        return job(owner, is_running, phrase!("{} has no active pod yet", owner.label()));
    }
    let (wanted, ready, _) = pod_counts(owner);
    done_if(
        ready >= wanted,
        phrase!("{} of {} replicas of {} are ready", ready, wanted, owner.label()),
    )
}

fn job(job: &Value, is_done: bool, otherwise: Phrase) -> Progress {
    match job.condition("Failed") {
        Some(condition) => Progress::Failed(phrase!("{} has failed: {}.", job.label(), condition.text("/reason"))),
        None => done_if(is_done, otherwise),
    }
}

fn autoscaler(autoscaler: &Value) -> Progress {
    let (min, max) = autoscaler.replica_range();
    let current = autoscaler.number("/status/currentReplicas");
    done_if(
        (min..=max).contains(&current),
        phrase!(
            "{} has {} replicas, not {} to {}",
            autoscaler.label(),
            current,
            min,
            max
        ),
    )
}

fn claim(claim: &Value) -> Progress {
    let size = |pointer| quantity::bytes(claim.text(pointer));
    let has_size = size("/status/capacity/storage") >= size("/spec/resources/requests/storage");
    done_if(
        has_size && claim.condition("FileSystemResizePending").is_none(),
        phrase!("{} does not have its new size yet", claim.label()),
    )
}

// === impl Check ===

impl Check {
    /// Returns the condition of success as a sentence.
    pub(crate) fn describe(&self, operation: &Operation) -> Phrase {
        let object = &operation.object;
        match self {
            Self::Written => phrase!("{} keeps the new values.", object),
            Self::Observed => phrase!("{} has the new values, and its controller has seen them.", object),
            Self::Rollout => phrase!("All replicas of {} are updated and ready.", object),
            Self::Autoscaler => phrase!("The replicas are within the range of {}.", object),
            Self::JobComplete => phrase!("{} completes.", object),
            Self::JobRunning => phrase!("{} runs or completes.", object),
            Self::JobIdle => phrase!("{} has no active pods.", object),
            Self::ClaimResized => phrase!("The volume and the file system of {} have the new size.", object),
            Self::ClaimReplaced => phrase!("A new {} is bound.", object),
            Self::Synced => phrase!("Argo CD has synced {}.", object),
            Self::Gone => phrase!("{} is deleted.", object),
            Self::Replaced(owner) => phrase!("{} has replaced its deleted pods.", owner),
            Self::Output => "The output and the exit status of the command are recorded.".into(),
        }
    }
}
