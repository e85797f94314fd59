//! The changes of an incident's status that all controllers share.

use crate::planned_write::PlannedWrite;
use jiff::Timestamp;
use opsdeck_resources::{IssueState, Verb, moment};
use serde_json::json;

/// Returns the first status of an incident whose problem has started at `since`.
pub(crate) fn detected(since: Timestamp) -> Verb {
    let status = json!({
        "state": IssueState::Detected, "detectedAt": moment::format(since),
        "remediationAttempts": 0, "maxRemediationAttempts": 3,
    });
    Verb::PatchStatus(json!({ "status": status }))
}

pub(crate) fn resolved(resolution: String, now: Timestamp) -> PlannedWrite {
    let status = json!({"state": IssueState::Resolved, "resolvedAt": moment::format(now), "resolution": resolution});
    PlannedWrite::new(Verb::PatchStatus(json!({ "status": status }))).with_audit_detail("resolution", resolution)
}

pub(crate) fn reopened(reason: &str) -> PlannedWrite {
    let status = json!({"state": IssueState::Detected, "resolvedAt": null, "resolution": null});
    PlannedWrite::new(Verb::PatchStatus(json!({ "status": status }))).with_audit_detail("reason", reason)
}
