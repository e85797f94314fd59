//! The proof that belongs to an operation, such as the end of a rollout.

use crate::{
    Check, Operation, PreparedFix, Progress, Request, Wait,
    actions::argo_cd,
    object::Object as _,
    reads::{Objects, Stop},
};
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
            _ if live.is_some() => Progress::Pending(format!("{object} is still terminating")),
            _ if found.is_some() && operation.deleted.is_some() => {
                Progress::Overwritten(format!("Somebody has created {object} again."))
            }
            Check::Replaced(owner) => objects.find(owner)?.map_or(Progress::Done, has_all_pods),
            Check::ClaimReplaced => done_if(
                found.is_some_and(|claim| claim.text("/status/phase") == "Bound"),
                format!("the new {object} is not bound yet"),
            ),
            _ => Progress::Done,
        });
    }
    let Some(live) = live else {
        return Ok(Progress::Overwritten(format!("{object} was deleted.")));
    };
    if operation.check == Check::Synced {
        return Ok(argo_cd::progress(operation, live));
    }
    // The source of a Secret is often deleted after the rotation.
    if matches!(operation.request, Request::Patch { .. }) && !operation.has_effect_on(live, objects)? {
        return Ok(Progress::Overwritten(format!(
            "Somebody else has changed {object} since the fix."
        )));
    }
    let is_observed = live.number("/status/observedGeneration") >= live.number("/metadata/generation");
    Ok(match check {
        Check::Observed | Check::Rollout if has_rollout(live) && !is_observed => {
            Progress::Pending(format!("the controller of {object} has not seen the change yet"))
        }
        Check::Rollout => rollout(live),
        Check::Autoscaler => autoscaler(live),
        Check::JobComplete => job(live, live.condition("Complete").is_some(), "has not completed yet"),
        Check::JobRunning => has_all_pods(live),
        Check::JobIdle => done_if(
            live.number("/status/active") == 0,
            format!("{object} still has active pods"),
        ),
        Check::ClaimResized => claim(live),
        _ => Progress::Done,
    })
}

pub(crate) fn has_rollout(object: &Value) -> bool {
    matches!(object.kind(), "Deployment" | "StatefulSet" | "DaemonSet")
}

fn done_if(is_done: bool, otherwise: String) -> Progress {
    if is_done {
        Progress::Done
    } else {
        Progress::Pending(otherwise)
    }
}

/// Returns the wanted, the ready and the existing number of pods.
fn pod_counts(workload: &Value) -> (i64, i64, i64) {
    let status = |field: &str| workload["status"][field].as_i64().unwrap_or_default();
    match workload.kind() {
        "DaemonSet" => (status("desiredNumberScheduled"), status("numberAvailable"), 0),
        "Deployment" => (workload.replicas(), status("availableReplicas"), status("replicas")),
        _ => (workload.replicas(), status("readyReplicas"), status("replicas")),
    }
}

fn rollout(workload: &Value) -> Progress {
    let (wanted, ready, existing) = pod_counts(workload);
    let updated = workload.number("/status/updatedReplicas") + workload.number("/status/updatedNumberScheduled");
    // With OnDelete or a partition, some pods keep their revision on purpose.
    let to_update = match workload.text("/spec/updateStrategy/type") {
        "OnDelete" => 0,
        _ => wanted - workload.number("/spec/updateStrategy/rollingUpdate/partition"),
    };
    Progress::Pending(if updated < to_update {
        format!("{updated} of {to_update} replicas are updated")
    } else if ready < wanted {
        format!("{ready} of {wanted} replicas are ready")
    } else if existing > wanted {
        format!("{existing} replicas exist, and {wanted} are wanted")
    } else {
        return Progress::Done;
    })
}

fn has_all_pods(owner: &Value) -> Progress {
    if owner.kind() == "Job" {
        let is_running = owner.number("/status/active") > 0 || owner.condition("Complete").is_some();
        return job(owner, is_running, "has no active pod yet");
    }
    let (wanted, ready, _) = pod_counts(owner);
    done_if(
        ready >= wanted,
        format!("{ready} of {wanted} replicas of {} are ready", owner.label()),
    )
}

fn job(job: &Value, is_done: bool, otherwise: &str) -> Progress {
    match job.condition("Failed") {
        Some(condition) => Progress::Failed(format!("{} has failed: {}.", job.label(), condition.text("/reason"))),
        None => done_if(is_done, format!("{} {otherwise}", job.label())),
    }
}

fn autoscaler(autoscaler: &Value) -> Progress {
    let (min, max) = (
        autoscaler.number("/spec/minReplicas"),
        autoscaler.number("/spec/maxReplicas"),
    );
    let current = autoscaler.number("/status/currentReplicas");
    done_if(
        (min..=max).contains(&current),
        format!("{} has {current} replicas, not {min} to {max}", autoscaler.label()),
    )
}

fn claim(claim: &Value) -> Progress {
    let size = |pointer| quantity::bytes(claim.text(pointer));
    let has_size = size("/status/capacity/storage") >= size("/spec/resources/requests/storage");
    done_if(
        has_size && claim.condition("FileSystemResizePending").is_none(),
        format!("{} does not have its new size yet", claim.label()),
    )
}

// === impl Check ===

impl Check {
    /// Returns the condition of success as a sentence.
    pub(crate) fn describe(&self, operation: &Operation) -> String {
        let object = &operation.object;
        match self {
            Self::Written => format!("{object} keeps the new values."),
            Self::Observed => format!("{object} has the new values, and its controller has seen them."),
            Self::Rollout => format!("All replicas of {object} are updated and ready."),
            Self::Autoscaler => format!("The replicas are within the range of {object}."),
            Self::JobComplete => format!("{object} completes."),
            Self::JobRunning => format!("{object} runs or completes."),
            Self::JobIdle => format!("{object} has no active pods."),
            Self::ClaimResized => format!("The volume and the file system of {object} have the new size."),
            Self::ClaimReplaced => format!("A new {object} is bound."),
            Self::Synced => format!("Argo CD has synced {object}."),
            Self::Gone => format!("{object} is deleted."),
            Self::Replaced(owner) => format!("{owner} has replaced its deleted pods."),
            Self::Output => "The output and the exit status of the command are recorded.".into(),
        }
    }
}
