//! Fixes of incidents: what is proposed, when it may run, and how it ends.
//!
//! The state of a fix is one signed [`FixRecord`] in its RemediationPlan. The status of the plan,
//! its ApprovalRequest and its audit events are derived from the record, and never read back.

mod alert_proof;
pub mod approval;
mod automatic;
mod execution;
pub mod incident;
mod masked_diff;
pub mod mirror;
pub mod names;
mod observed;
mod proof;
pub mod proposal;
pub mod pull_request;
mod record;
mod sealed;
mod settings;
pub mod signature;
mod storable;
mod terms;
pub mod view;
pub mod waiting;

pub use automatic::AutomaticFixes;
pub use observed::Observed;
pub use opsdeck_api::fix::FixState;
pub use record::{Approval, Execution, FixRecord, IncidentRef, Origin, Plan, Proposed, Step, StepKind};
pub use settings::{Mode, Settings, freeze_of};
pub use terms::former_node_policy;

use crate::incidents::manifest::{MANAGED_BY_LABEL, MANAGER};
use opsdeck_resources::{Action, ActionType, PlanState, RemediationPlan, Typed};

/// Name of the controller in audit events.
pub const CONTROLLER: &str = "remediation";

/// Returns whether an object is labelled as Opsdeck's. The label proves nothing.
pub fn is_managed(object: &impl Typed) -> bool {
    object.label(MANAGED_BY_LABEL) == Some(MANAGER)
}

/// Returns whether a plan is a proposal of Opsdeck that has not run, and so has no success rate.
pub fn is_only_proposed(plan: &RemediationPlan) -> bool {
    is_managed(plan) && plan.status.as_ref().is_none_or(|status| status.started_at.is_none())
}

/// Returns whether Opsdeck applies or proves the plan. Its incident stays open meanwhile.
pub fn is_in_progress(plan: &RemediationPlan) -> bool {
    let state = plan.status.as_ref().map(|status| &status.state);
    is_managed(plan) && matches!(state, Some(PlanState::Executing | PlanState::Verifying))
}

/// Returns whether an action changes a node, and so affects the pods of all namespaces.
pub fn changes_node(actions: &[Action]) -> bool {
    use ActionType::{CordonAndDeleteDaemonSetPod, CordonNode, DrainNode, UncordonNode};
    let mut types = actions.iter().map(|action| &action.action);
    types.any(|kind| {
        matches!(
            kind,
            CordonNode | UncordonNode | DrainNode | CordonAndDeleteDaemonSetPod
        )
    })
}

/// Returns the UID, which every stored object has.
pub fn uid(object: &impl Typed) -> &str {
    object.meta().uid.as_deref().unwrap_or_default()
}
