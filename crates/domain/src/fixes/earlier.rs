//! The fix that has helped an earlier incident.

use super::{FixRecord, FixState};
use crate::incidents::status::is_open;
use opsdeck_api::{ResourceRef, diagnosis::EarlierIncident};
use opsdeck_remediation::propose::treats_symptom;
use opsdeck_resources::{Issue, Typed as _};

/// Returns the workload whose restart has ended an earlier incident. The records are those of the
/// namespace of `issue`, oldest first.
pub fn proven_restart<'a>(
    issue: &Issue,
    earlier: &EarlierIncident,
    mut records: impl DoubleEndedIterator<Item = &'a FixRecord>,
) -> Option<ResourceRef> {
    let last = records.rfind(|it| it.is_attempt() && it.incident.name == earlier.name)?;
    let target = &last.proposal.target;
    let has_helped = last.state() == FixState::Fixed && treats_symptom(&last.proposal.actions);
    (has_helped && is_open(issue) && target.namespace == issue.namespace())
        .then(|| ResourceRef::new(&target.kind, &target.namespace, &target.name))
}
