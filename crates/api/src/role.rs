//! Roles of API keys.

use serde::{Deserialize, Serialize};
use std::{fmt, str::FromStr};
use utoipa::ToSchema;

/// A role includes the permissions of the roles before it, except that only operators and admins
/// also send alerts, and that agents cannot comment.
#[derive(Clone, Copy, Debug, Deserialize, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum Role {
    /// May only send alerts.
    Alerts,
    Viewer,
    /// May also comment on incidents.
    Commenter,
    /// May also propose fixes, but never votes.
    Agent,
    Operator,
    Admin,
}

// === impl Role ===

impl Role {
    pub const ALL: [Self; 6] = [
        Self::Viewer,
        Self::Operator,
        Self::Admin,
        Self::Alerts,
        Self::Agent,
        Self::Commenter,
    ];

    /// Returns the names of all roles, for messages.
    pub fn names() -> String {
        Self::ALL.map(Self::as_str).join(", ")
    }

    /// Returns whether this role may do what needs the `required` one. An agent repeats what it has
    /// read in logs, so it cannot write to the people and chats of an incident.
    pub fn includes(self, required: Self) -> bool {
        self >= required && (self, required) != (Self::Agent, Self::Commenter)
    }

    pub fn sends_alerts(self) -> bool {
        matches!(self, Self::Alerts | Self::Operator | Self::Admin)
    }

    pub fn as_str(self) -> &'static str {
        match self {
            Self::Alerts => "alerts",
            Self::Viewer => "viewer",
            Self::Commenter => "commenter",
            Self::Agent => "agent",
            Self::Operator => "operator",
            Self::Admin => "admin",
        }
    }
}

impl fmt::Display for Role {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

impl FromStr for Role {
    type Err = UnknownRole;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        Self::ALL
            .into_iter()
            .find(|role| role.as_str() == text)
            .ok_or(UnknownRole)
    }
}

/// Error for a text that is not a role.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct UnknownRole;

impl fmt::Display for UnknownRole {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("unknown role, expected viewer, operator or admin, commenter for a viewer who comments, agent for an MCP client, or alerts for a sender of alerts")
    }
}

impl std::error::Error for UnknownRole {}
