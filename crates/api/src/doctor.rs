//! The check of the whole installation.

use crate::Phrase;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

pub const DOCTOR_PATH: &str = "/doctor";

#[derive(Clone, Debug, Default, Deserialize, ToSchema)]
#[serde(default, rename_all = "camelCase")]
pub struct DoctorBody {
    /// Sends a test message to each enabled channel. A pager opens an alert and closes it again.
    pub send_messages: bool,
}

#[derive(Clone, Debug, Deserialize, Serialize, ToSchema)]
pub struct DoctorReport {
    /// Grouped by part.
    pub checks: Vec<PartCheck>,
}

#[derive(Clone, Debug, Deserialize, Serialize, ToSchema)]
pub struct PartCheck {
    pub part: CheckedPart,
    /// Such as the id of a channel. Empty for the part as a whole.
    pub name: String,
    pub state: CheckState,
    /// The result, and the setting that helps.
    #[schema(value_type = String)]
    pub message: Phrase,
}

crate::words! {
    #[derive(Clone, Copy, Debug, Deserialize, Eq, Ord, PartialEq, PartialOrd, Serialize, ToSchema)]
    #[serde(rename_all = "lowercase")]
    pub enum CheckedPart: label {
        Server = "Server",
        Rights = "Rights",
        Logs = "Logs",
        Metrics = "Request metrics",
        Git = "Git",
        Model = "Model",
        Agents = "Coding agents",
        Channels = "Notifications",
        Teams = "Teams",
        Members = "Clusters",
    }
}

crate::words! {
    #[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
    #[serde(rename_all = "lowercase")]
    pub enum CheckState: label {
        Works = "Works",
        /// Works in part, or is not proven to work.
        Warning = "Warning",
        Failed = "Failed",
        /// Not configured.
        Off = "Off",
    }
}

impl CheckedPart {
    pub fn check(self, name: &str, state: CheckState, message: impl Into<Phrase>) -> PartCheck {
        PartCheck {
            part: self,
            name: name.to_owned(),
            state,
            message: message.into(),
        }
    }
}

impl PartCheck {
    /// Returns the message behind the name.
    pub fn text(&self) -> String {
        let separator = if self.name.is_empty() { "" } else { ": " };
        format!("{}{separator}{}", self.name, self.message)
    }
}
