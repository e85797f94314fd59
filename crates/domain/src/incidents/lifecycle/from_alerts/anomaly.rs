//! Turns an Anomaly into an alert, and the effect of that alert into the status of the Anomaly.

use crate::{
    access::tenancy::has_say,
    incidents::{
        alerts::{Alert, Inventory, Outcome},
        evidence::signals,
    },
    storage::object::conditional,
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_resources::{Address, Anomaly, Change, Typed as _, Verb};
use serde_json::json;

/// An older Anomaly says nothing about the present.
const MAX_AGE: SignedDuration = SignedDuration::from_hours(1);
const MAX_NAME_BYTES: usize = 253;

/// The effect of an Anomaly.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Correlation {
    Opened(String),
    Joined(String),
    /// Contains the reason.
    Suppressed(&'static str),
}

pub fn is_pending(anomaly: &Anomaly) -> bool {
    anomaly.status.as_ref().is_none_or(|status| !status.correlated)
}

/// Returns the alert of an Anomaly, or the reason why it has none.
pub fn alert(
    anomaly: &Anomaly,
    own_namespace: &str,
    inventory: &Inventory,
    now: Timestamp,
) -> Result<Alert, Correlation> {
    let mut resource = anomaly.spec.resource.clone();
    if !has_say(anomaly.namespace(), &resource, own_namespace) {
        return Err(Correlation::Suppressed("resource-outside-namespace"));
    }
    if now.duration_since(anomaly.created_or_zero()) > MAX_AGE {
        return Err(Correlation::Suppressed("older-than-one-hour"));
    }
    // Otherwise the incident of a tenant's Namespace would be stored in Opsdeck's namespace.
    if anomaly.namespace() != own_namespace {
        anomaly.namespace().clone_into(&mut resource.namespace);
    }
    let is_name = |text: &str| {
        (1..=MAX_NAME_BYTES).contains(&text.len())
            && text.chars().all(|c| c.is_ascii_alphanumeric() || "-.:".contains(c))
    };
    if !is_name(&resource.kind) || !is_name(&resource.name) {
        return Err(Correlation::Suppressed("invalid-resource"));
    }
    let alert = Alert::from_anomaly(anomaly, resource, inventory, now);
    let mut alert = alert.ok_or(Correlation::Suppressed("too-large"))?;
    alert.is_about_state = signals::is_about_state(anomaly.spec.signal_type.as_str());
    Ok(alert)
}

impl Correlation {
    /// Returns the effect of an Anomaly whose alert the intake has handled.
    pub fn of(outcome: Option<Outcome>, incident: Option<Address>) -> Self {
        match (outcome, incident) {
            (Some(Outcome::Opened), Some(incident)) => Self::Opened(incident.name),
            (_, Some(incident)) => Self::Joined(incident.name),
            (_, None) => Self::Suppressed("incident-not-stored"),
        }
    }

    /// Returns the write of the status, in the format of the ChatCLI operator.
    pub fn write(&self, anomaly: &Anomaly) -> Change {
        let name = match self {
            Self::Opened(name) | Self::Joined(name) => name.clone(),
            Self::Suppressed(reason) => format!("suppressed:{reason}"),
        };
        let status = json!({"correlated": true, "issueRef": {"name": name}});
        conditional(anomaly, Verb::PatchStatus(json!({ "status": status })))
    }
}
