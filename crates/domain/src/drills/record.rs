//! The signed record of an experiment.

use super::{approval::Approval, incident::Response, plan::Plan, target::TargetPod};
use crate::{
    fixes::signature::Signer,
    formats::duration::later,
    storage::{
        planned_write::annotations_patch,
        stored::{RecordKind, WriteError},
    },
};
use jiff::Timestamp;
use opsdeck_api::Phrase;
use opsdeck_resources::{ChaosExperiment, ChaosState, Typed as _, Verb};
use serde::{Deserialize, Serialize};
use serde_json::json;

pub(super) const RECORD: RecordKind<DrillRecord> = RecordKind::new("opsdeck.io/drill", 1, 128 * 1024);
const SIGNATURE: &str = "opsdeck.io/drill-signature";

#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub struct DrillRecord {
    /// The generation of the spec that `next_at` and `refusal` belong to.
    pub generation: i64,
    pub next_at: Option<Timestamp>,
    /// The reason why the spec cannot run.
    pub refusal: Option<Phrase>,
    /// Oldest first. All but the last have ended.
    pub runs: Vec<Run>,
}

#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Run {
    /// Derives from the experiment, its generation and the scheduled time.
    pub id: String,
    pub plan: Plan,
    pub due_at: Timestamp,
    /// The number of the target's pods that the approvers of an eviction see.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub target_pods: Option<usize>,
    pub approval: Option<Approval>,
    pub started: Option<Started>,
    /// A run that was stopped has its ending while it still waits for the recovery.
    pub ending: Option<Ending>,
    pub ended_at: Option<Timestamp>,
    pub message: Phrase,
}

#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub enum Ending {
    Completed,
    DryRun,
    Failed,
    Aborted,
}

/// The fault of a run, and its effects so far.
#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Started {
    pub at: Timestamp,
    pub fault_ends_at: Timestamp,
    /// The pods to evict, or the one whose node gets the stress.
    pub pods: Vec<TargetPod>,
    /// See [`super::target::Target::revision`].
    pub revision: String,
    pub is_target_changed: bool,
    /// Zero until the cluster shows the fault.
    pub pods_affected: usize,
    pub ready_before: usize,
    pub ready_after: usize,
    /// The pods that were ready without a break.
    pub stayed_ready: usize,
    pub recovered_at: Option<Timestamp>,
    /// The target was not ready in time, even if it was for a moment at `recovered_at`.
    pub has_timed_out: bool,
    pub response: Option<Response>,
    /// The first time at which the target had an incident that the fault does not explain.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub real_since: Option<Timestamp>,
}

impl DrillRecord {
    /// Returns None unless this installation has signed the record for this very object.
    pub fn verified(experiment: &ChaosExperiment, signer: &Signer) -> Option<Self> {
        RECORD.decode(signed_json(experiment, signer)?).ok()
    }

    /// Returns the patch that stores the record.
    pub fn patch(&self, experiment: &ChaosExperiment, signer: &Signer) -> Result<Verb, WriteError> {
        let json = RECORD.encode(signed_json(experiment, signer), self)?;
        let annotations = json!({SIGNATURE: signer.sign_record(experiment, &json), RECORD.key: json});
        Ok(Verb::Patch(annotations_patch(annotations)))
    }

    /// Returns the run that has not ended.
    pub fn current(&self) -> Option<&Run> {
        self.runs.last().filter(|run| run.ended_at.is_none())
    }

    pub fn current_mut(&mut self) -> Option<&mut Run> {
        self.runs.last_mut().filter(|run| run.ended_at.is_none())
    }
}

impl Run {
    /// Returns the name of the run's approval request and stress pod.
    pub fn object_name(&self) -> String {
        format!("chaos-{}", self.id)
    }

    /// Returns the name of the audit event for `started` or `ended`.
    pub fn event_name(&self, step: &str) -> String {
        format!("audit-drill-{step}-{}", self.id)
    }

    pub fn state(&self) -> ChaosState {
        match self.ended_at.and(self.ending) {
            None if self.started.is_some() => ChaosState::Running,
            None => ChaosState::Pending,
            Some(Ending::Completed | Ending::DryRun) => ChaosState::Completed,
            Some(Ending::Failed) => ChaosState::Failed,
            Some(Ending::Aborted) => ChaosState::Aborted,
        }
    }

    /// Returns the measurements, if the cluster has shown the fault.
    pub fn effects(&self) -> Option<&Started> {
        self.started.as_ref().filter(|started| started.pods_affected > 0)
    }

    /// Ends the fault. The first reason stays.
    pub fn stop(&mut self, ending: Ending, message: Phrase, now: Timestamp) {
        if self.ending.is_none() {
            (self.ending, self.message) = (Some(ending), message);
        }
        if let Some(started) = &mut self.started {
            started.fault_ends_at = started.fault_ends_at.min(now);
        }
    }

    /// Ends the run without waiting for a recovery.
    pub fn end(&mut self, ending: Ending, message: Phrase, now: Timestamp) {
        self.stop(ending, message, now);
        self.ended_at = Some(now);
    }

    /// Returns the time by which the workload must have recovered.
    pub(super) fn deadline(&self) -> Option<Timestamp> {
        Some(later(self.started.as_ref()?.fault_ends_at, self.plan.recovery_timeout))
    }
}

impl Started {
    pub(super) fn has_kept_serving(&self) -> bool {
        self.stayed_ready > 0 && !self.response.as_ref().is_some_and(|it| it.has_errors)
    }
}

fn signed_json<'a>(experiment: &'a ChaosExperiment, signer: &Signer) -> Option<&'a str> {
    let (json, signature) = (experiment.annotation(RECORD.key)?, experiment.annotation(SIGNATURE)?);
    signer.has_signed(experiment, json, signature).then_some(json)
}
