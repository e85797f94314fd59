//! The names of plans and of their requests.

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

/// Returns the name of the ApprovalRequest of a plan.
pub fn request_name(plan: &str) -> String {
    match plan.len() {
        ..=244 => format!("approval-{plan}"),
        _ => format!("approval-{}", shortened(plan)),
    }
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
