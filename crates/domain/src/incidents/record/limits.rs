//! The limits that `spec.aiops` of an Instance sets for all incidents.

use super::status;
use opsdeck_resources::{Issue, IssueState, instance_pipeline::Aiops};

const DEFAULT_MAX_ATTEMPTS: usize = 2;

/// Returns the number of fixes without lasting effect after which an incident is escalated.
pub fn max_attempts(aiops: Option<&Aiops>) -> usize {
    let given = aiops.and_then(|aiops| usize::try_from(aiops.max_remediation_attempts).ok());
    // An import can bring a value outside the range of the schema.
    given.unwrap_or(DEFAULT_MAX_ATTEMPTS).clamp(1, 10)
}

/// Returns whether an incident stays open after its recovery, until a person resolves it.
pub fn needs_manual_resolution(issue: &Issue, aiops: Option<&Aiops>) -> bool {
    aiops.is_some_and(|aiops| !aiops.enable_auto_resolve) && status::state(issue) == IssueState::Escalated
}
