//! The kinds that have audited writes.

use crate::catalog::Indexed;
use opsdeck_domain::{approvals::vote, incidents::people::triage, postmortem, storage::planned_write::ChangedBy};
use opsdeck_resources::{
    AIInsight, ApprovalRequest, ChaosExperiment, Instance, Issue, PostMortem, Runbook, Typed as _,
};
use serde::Serialize;
use serde_json::Value;

/// A kind that people or controllers change with an audit event.
pub trait Writable: Indexed + Serialize {
    /// Returns who changed the object last. A conflict error names this person.
    fn last_changed_by(&self) -> Option<ChangedBy> {
        None
    }

    /// Returns the name of the related incident.
    fn incident(&self) -> Option<&str> {
        None
    }

    /// Returns whether the stored object already contains the changes of a merge patch.
    fn contains_patch(stored: &Value, patch: &Value) -> bool {
        contains(stored, patch)
    }
}

impl Writable for Issue {
    fn last_changed_by(&self) -> Option<ChangedBy> {
        triage::last_changed_by(self)
    }

    fn incident(&self) -> Option<&str> {
        Some(self.name())
    }
}

impl Writable for ApprovalRequest {
    fn last_changed_by(&self) -> Option<ChangedBy> {
        vote::last_voter(self)
    }

    fn incident(&self) -> Option<&str> {
        Some(self.spec.issue_ref.name.as_str()).filter(|name| !name.is_empty())
    }

    /// Looks for the new vote only, because the controller may have changed the state already.
    fn contains_patch(stored: &Value, patch: &Value) -> bool {
        let votes = |object: &Value| object["status"]["decisions"].as_array().cloned().unwrap_or_default();
        let new_vote = votes(patch).pop();
        new_vote.is_some_and(|vote| votes(stored).contains(&vote))
    }
}

impl Writable for PostMortem {
    fn last_changed_by(&self) -> Option<ChangedBy> {
        postmortem::last_changed_by(self)
    }

    fn incident(&self) -> Option<&str> {
        Some(self.spec.issue_ref.name.as_str()).filter(|name| !name.is_empty())
    }
}

impl Writable for AIInsight {
    fn incident(&self) -> Option<&str> {
        Some(&self.spec.issue_ref.name)
    }
}

impl Writable for ChaosExperiment {}

impl Writable for Instance {}

impl Writable for Runbook {}

/// Returns whether merging `patch` would change nothing.
pub(super) fn contains(stored: &Value, patch: &Value) -> bool {
    match patch {
        Value::Object(members) => members.iter().all(|(name, member)| contains(&stored[name], member)),
        other => stored == other,
    }
}
