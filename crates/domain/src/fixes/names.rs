//! The names of plans and of their requests.

use super::{Origin, Plan, incident::Incident};
use crate::storage::object::uid;
use opsdeck_resources::{ApprovalRequest, AuditEvent, Typed as _};
use sha2::{Digest as _, Sha256};

/// Leaves room for `approval-` and `-plan-N` in a name of 253 characters.
const MAX_PREFIX_LENGTH: usize = 220;

/// Returns the name of the plan with this number, from 1.
pub fn plan_name(incident: &str, number: usize) -> String {
    format!("{}-plan-{number}", shortened(incident))
}

/// Returns the name of the investigation with this number, from 1.
pub(crate) fn run_name(incident: &str, number: usize) -> String {
    format!("{}-run-{number}", shortened(incident))
}

/// Returns the name of the run of a coding agent with this number, from 1.
pub fn code_fix_name(incident: &str, number: usize) -> String {
    format!("{}-code-fix-{number}", shortened(incident))
}

/// Returns the name of the ApprovalRequest of a plan.
pub fn request_name(plan: &str) -> String {
    match plan.len() {
        ..=244 => format!("approval-{plan}"),
        _ => format!("approval-{}", shortened(plan)),
    }
}

/// Returns the name of the request for a plan, given the `requests` and audit `events` of its
/// incident.
///
/// An approval without a hash names only its request, so no name may stand for two diffs. The next
/// plan gets the name of a deleted one, whose request somebody can still have on the screen.
pub fn new_request_name(
    plan: &Plan,
    incident: &Incident<'_>,
    requests: &[&ApprovalRequest],
    events: &[&AuditEvent],
) -> String {
    let (proposal, plan_name) = (&plan.record.proposal, plan.object.name());
    let was_requested = |name: &str| {
        let mut about = events.iter().filter(|event| event.spec.resource.name == name);
        incident.has_request(name) || about.any(|event| event.spec.event_type == "approval_requested")
    };
    // A request that came with a hand-made plan becomes the real one, unless it shows other actions.
    let given = requests.iter().find(|request| {
        let shown = &request.spec.requested_actions;
        proposal.origin == Origin::Manifest
            && request.spec.remediation_plan_ref == plan_name
            && (shown.is_empty() || *shown == proposal.actions)
            && !was_requested(request.name())
    });
    if let Some(request) = given {
        return request.name().to_owned();
    }
    let usual = request_name(plan_name);
    if was_requested(&usual) || requests.iter().any(|request| request.name() == usual) {
        return request_name(uid(&*plan.object));
    }
    usual
}

fn shortened(name: &str) -> String {
    match name
        .get(..MAX_PREFIX_LENGTH - 9)
        .filter(|_| name.len() > MAX_PREFIX_LENGTH)
    {
        Some(start) => {
            let hash = hex::encode(&Sha256::digest(name)[..4]);
            format!("{}-{hash}", start.trim_end_matches(['-', '.']))
        }
        None => name.to_owned(),
    }
}
