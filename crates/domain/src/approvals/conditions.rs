//! The conditions of an approval request.

use crate::storage::object::whole_second;
use jiff::Timestamp;
use opsdeck_resources::{ApprovalRequest, ApprovalState, Condition, ConditionStatus};

/// Tells Opsdeck's decisions from those of the operator. As a condition, it is stored in the same
/// write as the decision.
const DECIDED: &str = "opsdeck.io/Decided";

/// Returns the condition that marks a decision as Opsdeck's.
pub(crate) fn decided(state: &ApprovalState, at: Timestamp) -> Condition {
    condition(DECIDED, true, state.as_str(), "Decided by Opsdeck", at)
}

/// Returns whether Opsdeck has decided the request. False for the operator's decisions.
pub(crate) fn is_decided_by_opsdeck(request: &ApprovalRequest) -> bool {
    let mut conditions = request.status.iter().flat_map(|status| &status.conditions);
    conditions.any(|condition| condition.type_ == DECIDED)
}

pub(crate) fn condition(type_: &str, is_true: bool, reason: &str, message: &str, now: Timestamp) -> Condition {
    Condition {
        type_: type_.to_owned(),
        status: match is_true {
            true => ConditionStatus::True,
            false => ConditionStatus::False,
        },
        reason: reason.to_owned(),
        message: message.into(),
        last_transition_time: Some(whole_second(now)),
        ..Condition::default()
    }
}

pub(crate) fn set_condition(conditions: &mut Vec<Condition>, new: Condition) {
    conditions.retain(|condition| condition.type_ != new.type_);
    conditions.push(new);
}
