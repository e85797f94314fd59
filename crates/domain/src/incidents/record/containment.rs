//! An incident whose workload is stopped on purpose. Its problem cannot show, so neither a missing
//! finding nor the end of an alert is a recovery.

use super::status;
use crate::storage::object::{self, Conditions};
use jiff::Timestamp;
use opsdeck_api::{Phrase, phrase};
use opsdeck_diagnosis::ResourceRef;
use opsdeck_resources::{ConditionStatus, Issue, IssueState, phrases};
use serde_json::{Value, json};

/// The ChatCLI operator sets both conditions.
const CONTAINED: &str = "Contained";
const REQUIRES_HUMAN_ACTION: &str = "RequiresHumanAction";

pub fn is_contained(issue: &Issue) -> bool {
    status::state(issue) == IssueState::Contained
}

/// Returns the time at which the replicas have returned after the latest containment.
pub(crate) fn ended_at(issue: &Issue) -> Option<Timestamp> {
    let condition = object::find(&issue.status.as_ref()?.conditions, CONTAINED)?;
    (condition.last_transition_time).filter(|_| condition.status == ConditionStatus::False)
}

/// Returns the fields of the status that start or end a containment, apart from the state.
pub(crate) fn status_fields(issue: &Issue, stopped: Option<&ResourceRef>, now: Timestamp) -> Value {
    if stopped.is_some() == is_contained(issue) {
        return json!({});
    }
    let mut list = issue.status.clone().unwrap_or_default().conditions;
    let mut conditions = Conditions::new(&mut list, issue, now);
    conditions.remove(REQUIRES_HUMAN_ACTION);
    match stopped {
        Some(_) => conditions.set(CONTAINED, true, "ContainmentApplied", "The workload is scaled to zero."),
        None => conditions.set(
            CONTAINED,
            false,
            "ContainmentEnded",
            "The workload is no longer stopped.",
        ),
    }
    let mut fields = json!({
        "conditions": list,
        "requiresHumanAction": stopped.map(|_| true),
        "requiredAction": stopped.map(required_action),
        // The operator describes a containment in this field.
        "resolution": null,
    });
    phrases::add_condition(&mut fields, &stopped.map(required_action).into_iter().collect());
    fields
}

pub(crate) fn required_action(stopped: &ResourceRef) -> Phrase {
    phrase!("Repair {stopped}, and scale it up again.")
}
