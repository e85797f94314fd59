//! The state of the controllers, which act without a request.

use crate::Phrase;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The controllers of the replica that responds.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct ControllerReport {
    /// This replica holds the Lease, or has a store that needs none.
    pub leader: bool,
    /// The ChatCLI operator has used its Lease within the last ten minutes.
    pub operator_active: bool,
    pub controllers: Vec<ControllerStatus>,
}

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct ControllerStatus {
    /// Such as `incidents`, `approvals`, `instances` or `explanations`.
    pub name: String,
    pub state: ControllerState,
    /// Restarts after a panic or an error, since the start of the server.
    pub restarts: u64,
    /// Reason for the states `failing` and `blocked`, and what to do.
    #[serde(default, skip_serializing_if = "str::is_empty")]
    #[schema(value_type = String)]
    pub message: Phrase,
    /// For the controller `instances`: the managed namespaces that the caller may see.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub namespaces: Vec<String>,
}

crate::words! {
    #[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
    #[serde(rename_all = "lowercase")]
    pub enum ControllerState {
        /// Acts in this replica.
        Running = "running",
        /// Another replica is the leader, or the first election is in progress.
        Standby = "standby",
        /// The ChatCLI operator does this work.
        Paused = "paused",
        /// The Lease cannot be used, or the controller is off or failing in the leader.
        Blocked = "blocked",
        /// Cannot do all of its work, or waits for its restart.
        Failing = "failing",
        /// Not selected, or not needed for this source.
        Off = "off",
    }
}
