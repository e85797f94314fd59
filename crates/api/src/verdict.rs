//! The verdict on a change: whether the workloads still work after it.

use crate::ResourceRef;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The verdict on one write. All fields that the write has changed share it.
#[serde_with::apply(Option => #[serde(default, skip_serializing_if = "Option::is_none")])]
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct ChangeVerdict {
    pub state: VerdictState,
    /// The time at which the change has reached this state.
    #[schema(format = DateTime)]
    pub since: String,
    /// The end of the soak time, in the state `Watching`.
    #[schema(format = DateTime)]
    pub until: Option<String>,
    /// The progress in the state `RollingOut`.
    pub rollout: Option<RolloutProgress>,
    /// The title of the problem, such as `out of memory`. A failed change has one. An unclear one
    /// has it if a problem has followed.
    pub cause: Option<String>,
    /// The object that has the problem.
    pub resource: Option<ResourceRef>,
    /// The incident of the problem, once it is open.
    pub incident: Option<VerdictIncident>,
    /// The reason for the state `Unclear`.
    pub reason: Option<UnclearReason>,
}

crate::words! {
    /// A problem that shows late can still turn `Healthy` into `Failed`.
    #[derive(Clone, Copy, Debug, Default, Deserialize, Eq, Ord, PartialEq, PartialOrd, Serialize, ToSchema)]
    pub enum VerdictState {
        /// Pods are being replaced, or are still starting.
        RollingOut = "RollingOut",
        /// The rollout has ended, and the soak time runs.
        Watching = "Watching",
        /// Nothing has become worse during the soak time.
        Healthy = "Healthy",
        /// The change has made a workload or its callers worse.
        Failed = "Failed",
        /// The effect is unknown. A state of a later release is read as this one.
        #[default]
        #[serde(other)]
        Unclear = "Unclear",
    }
}

impl VerdictState {
    /// Returns the verdict on a deploy, given those on its writes.
    pub fn of_all(states: impl IntoIterator<Item = Self>) -> Option<Self> {
        states.into_iter().min_by_key(|state| match state {
            Self::Failed => 0,
            Self::RollingOut => 1,
            Self::Watching => 2,
            Self::Unclear => 3,
            Self::Healthy => 4,
        })
    }
}

/// The replicas of the workloads that a change concerns.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct RolloutProgress {
    /// The replicas that have the change, and are ready.
    pub done: i32,
    pub wanted: i32,
}

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct VerdictIncident {
    pub namespace: String,
    pub name: String,
    /// For example `INC-20261224-002`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub number: Option<String>,
}

/// The reason why a change is neither healthy nor failed.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub enum UnclearReason {
    /// A problem has begun after the change, but another cause can explain it.
    ProblemFollowed,
    /// A problem from before the change hides its effect.
    OldProblem,
    /// The rollout has not ended in time, and no cause is known.
    Unfinished,
    /// The object was changed again before the verdict.
    Replaced,
    /// No pod has run with the change.
    NotRunning,
    /// Errors or latency have risen, but not enough for a failure.
    Signals,
    /// Opsdeck has not seen the time after the change. A reason of a later release is read as this
    /// one.
    #[serde(other)]
    Unseen,
}

// === impl ChangeVerdict ===

impl ChangeVerdict {
    /// Returns whether the change is judged, and does not leave the verdict to the next one.
    pub fn is_final(&self) -> bool {
        self.state.is_decided() && self.reason != Some(UnclearReason::Replaced)
    }
}

// === impl VerdictState ===

impl VerdictState {
    pub const fn label(self) -> &'static str {
        match self {
            Self::RollingOut => "Rolling out",
            Self::Watching => "Watching",
            Self::Healthy => "Healthy",
            Self::Failed => "Failed",
            Self::Unclear => "Unclear",
        }
    }

    /// Returns false while Opsdeck waits for the rollout or the soak time.
    pub const fn is_decided(self) -> bool {
        !matches!(self, Self::RollingOut | Self::Watching)
    }
}

// === impl UnclearReason ===

impl UnclearReason {
    pub const fn text(self) -> &'static str {
        match self {
            Self::ProblemFollowed => "a problem followed",
            Self::OldProblem => "it was failing before",
            Self::Unfinished => "the rollout did not finish",
            Self::Replaced => "changed again too soon",
            Self::NotRunning => "no pod has run with it",
            Self::Signals => "errors or latency rose",
            Self::Unseen => "not watched",
        }
    }
}
