//! The state of a fix as a label.

use crate::components::details::badge::StateLabel;
use opsdeck_api::fix::{Fix, FixState::*};

/// Returns whether the fix waits or runs.
pub(super) fn is_open(fix: &Fix) -> bool {
    matches!(
        fix.state,
        Preparing | WaitingForApproval | Approved | WaitingForMerge | Applying | Verifying | Undoing
    )
}

/// Returns whether the fix reverts commits, which only a pull request can do.
pub(super) fn is_revert(fix: &Fix) -> bool {
    fix.gitops.as_ref().is_some_and(|gitops| !gitops.reverts.is_empty())
}

pub(super) fn is_running(fix: &Fix) -> bool {
    is_open(fix) && fix.state != WaitingForApproval
}

/// Returns whether the fix has ended, and has left the problem to a person.
pub(super) fn has_not_helped(fix: &Fix) -> bool {
    !is_open(fix) && !matches!(fix.state, Suggested | Fixed)
}

pub(crate) fn state_label(fix: &Fix) -> StateLabel {
    match fix.contained {
        true => StateLabel::incident_state("Contained"),
        false => StateLabel::fix(fix.state),
    }
}
