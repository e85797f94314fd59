//! The escalation of an incident, and the deadlines of its SLA.

use crate::{
    Phrase,
    notification::{EventKind, PolicyRef},
};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct EscalationProgress {
    pub policy: PolicyRef,
    /// The current level, from 1.
    pub level: usize,
    /// Number of levels of the policy.
    pub levels: usize,
    /// Name of the current level.
    pub name: String,
    /// Start of the next level. Null at the last level, and while the escalation is stopped.
    #[schema(format = DateTime)]
    pub next_at: Option<String>,
    /// The incident is acknowledged, snoozed or resolved, or the policy no longer applies.
    pub stopped: bool,
}

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct SlaProgress {
    pub policy: PolicyRef,
    /// The first reaction of a person.
    pub response: Deadline,
    pub resolution: Deadline,
}

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct Deadline {
    #[schema(format = DateTime)]
    pub due_at: String,
    pub state: DeadlineState,
}

#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub enum DeadlineState {
    Running,
    /// 75 % of the time has passed.
    Warning,
    Breached,
    Met,
}

/// An escalation, or the warning or breach of an SLA.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct ReminderItem {
    pub event: EventKind,
    #[schema(format = DateTime)]
    pub at: String,
    #[schema(value_type = String)]
    pub text: Phrase,
}
