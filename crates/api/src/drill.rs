//! Drills: ChaosExperiments and the results of their runs.

use crate::{Phrase, ResourceRef};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct DrillItem {
    pub name: String,
    pub namespace: String,
    pub experiment_type: String,
    pub target: ResourceRef,
    pub duration: String,
    /// Empty for a single run.
    pub schedule: String,
    /// `Pending`, `Running`, `Completed`, `Failed` or `Aborted`.
    pub state: String,
    #[schema(value_type = String)]
    pub message: Phrase,
    #[schema(format = DateTime)]
    pub next_run_at: Option<String>,
    /// The last ten, newest first. Only runs that this installation has signed.
    pub runs: Vec<DrillRun>,
}

/// The seconds count from the start of the fault. They are null for an event that has not happened.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct DrillRun {
    pub state: String,
    #[schema(value_type = String)]
    pub message: Phrase,
    #[schema(format = DateTime)]
    pub due_at: String,
    #[schema(format = DateTime)]
    pub started_at: Option<String>,
    /// Name of the approval request.
    pub approval: Option<String>,
    pub pods_affected: usize,
    /// A pod has stayed ready, and no incident tells of failing requests. Null without a fault.
    pub kept_serving: Option<bool>,
    pub incident: Option<String>,
    pub detection_seconds: Option<i64>,
    pub first_message_seconds: Option<i64>,
    pub acknowledgement_seconds: Option<i64>,
    pub recovery_seconds: Option<i64>,
}
