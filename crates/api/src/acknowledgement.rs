//! The effect of an acknowledgement on the alerts of an incident.

use crate::{
    Phrase,
    incident::{Acknowledged, IncidentItem},
};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The response to an acknowledgement.
#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct AcknowledgedIncident {
    #[serde(flatten)]
    pub incident: IncidentItem,
    #[serde(default)]
    pub result: AcknowledgementResult,
}

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct AcknowledgementResult {
    /// Tells for whom the acknowledgement counts, followed by the text of each alert.
    #[schema(value_type = String)]
    pub message: Phrase,
    /// The alerts that stop come first.
    pub alerts: Vec<PagerStatus>,
}

/// The alerts of an incident in one pager.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct PagerStatus {
    /// The id of the channel, or only its type if the caller cannot see the channel.
    pub channel: String,
    /// Such as `pagerduty`.
    #[serde(rename = "type")]
    pub kind: String,
    /// No acknowledgement in Opsdeck stops the alert. Somebody may have stopped it in the pager.
    pub ringing: bool,
    /// Names the alert, and who can stop it if it rings.
    #[schema(value_type = String)]
    pub text: Phrase,
}

/// The state of the caller's team in an incident whose cause is elsewhere.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct AffectedTeam {
    /// The affected namespaces in which the caller is an operator.
    pub namespaces: Vec<String>,
    /// Absent unless the alerts of all these namespaces are acknowledged.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub acknowledged: Option<Acknowledged>,
    /// The caller's acknowledgement would stop an alert of these namespaces.
    pub ringing: bool,
}
