//! The lessons of a fix that has helped, for its own incident and for later ones.

use super::{FixRecord, FixState};
use crate::incidents::record::status::is_open;
use opsdeck_api::{
    ResourceRef,
    diagnosis::{Certainty, EarlierIncident},
};
use opsdeck_remediation::propose::treats_symptom;
use opsdeck_resources::{Issue, Typed as _};

/// Returns the certainty of a cause after the fix that has ended its incident. Only a fix that the
/// rules have derived from the cause proves it. A restart helps against many causes.
pub fn certainty_after(fix: Option<&FixRecord>, certainty: Option<Certainty>) -> Option<Certainty> {
    let is_proof = fix.is_some_and(|it| it.proposal.has_values_of_rules() && !treats_symptom(&it.proposal.actions));
    if is_proof && certainty == Some(Certainty::Likely) {
        return Some(Certainty::Shown);
    }
    certainty
}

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
