//! Fixes of incidents: what is proposed, when it may run, and how it ends.
//!
//! The state of a fix is one signed [`FixRecord`] in its RemediationPlan. The status of the plan,
//! its ApprovalRequest and its audit events are derived from the record, and never read back.

pub mod actions;
mod alert_proof;
pub mod alternatives;
pub mod approval;
mod automatic;
pub mod choices;
mod containment;
pub mod earlier;
mod execution;
pub mod failed_deploy;
pub mod failed_values;
pub mod gate;
pub mod incident;
mod masked_diff;
mod matching;
pub mod mirror;
pub mod names;
mod no_fix;
mod observed;
pub mod options;
pub mod parts;
mod policy_change;
mod proof;
pub mod proposal;
pub mod protected;
pub mod public_freezes;
pub mod pull_request;
mod record;
pub mod remarks;
pub mod repair;
pub mod reported;
pub mod requests;
pub mod revert;
mod reverted;
pub mod runbook;
pub mod runbook_edits;
mod sealed;
mod settings;
pub mod signature;
mod storable;
mod subject;
pub mod takeover;
mod terms;
pub mod view;
pub mod waiting;

pub use automatic::AutomaticFixes;
pub use no_fix::NoFix;
pub use observed::Observed;
pub use opsdeck_api::fix::FixState;
pub use policy_change::PolicySet;
pub use record::{
    Approval, Execution, FixRecord, ForbiddenTransition, IncidentRef, Origin, Plan, Proposed, Step, StepKind,
};
pub use reverted::Overwrite;
pub use settings::{Mode, Settings, freeze_of};
pub use subject::FixSubject;
pub use terms::misplaced_node_policy;

use crate::{incidents::record::history::is_only_proposed, storage::object::is_managed};
use opsdeck_resources::{PlanState, RemediationPlan};

/// Name of the controller in audit events.
pub const CONTROLLER: &str = "remediation";

/// Returns the outline of a fix, for display only. None for a plan of the ChatCLI operator, and for
/// one that was ended without its record, as a forged or restored plan is.
pub fn outline(plan: &RemediationPlan) -> Option<FixRecord> {
    let is_stopped = (plan.status.as_ref()).is_some_and(|status| status.state == PlanState::Failed);
    signature::unverified(plan).filter(|record| record.has_ended() || !is_stopped)
}

/// Returns the state of a fix, or the closest one for a plan without an [`outline`].
pub fn state(plan: &RemediationPlan) -> FixState {
    match (outline(plan), plan.status.as_ref().map(|status| &status.state)) {
        (Some(record), _) => record.state(),
        (None, Some(PlanState::WaitingApproval)) => FixState::WaitingForApproval,
        (None, Some(PlanState::Executing)) => FixState::Applying,
        (None, Some(PlanState::Verifying)) => FixState::Verifying,
        (None, Some(PlanState::Completed)) => FixState::Fixed,
        (None, Some(PlanState::Failed)) if is_only_proposed(plan) => FixState::Withdrawn,
        (None, Some(PlanState::Failed | PlanState::RolledBack)) => FixState::Failed,
        (None, _) => FixState::Preparing,
    }
}

/// Returns whether Opsdeck applies or proves the plan. Its incident stays open meanwhile.
pub fn is_in_progress(plan: &RemediationPlan) -> bool {
    let state = plan.status.as_ref().map(|status| &status.state);
    is_managed(plan) && matches!(state, Some(PlanState::Executing | PlanState::Verifying))
}
