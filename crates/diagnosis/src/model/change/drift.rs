//! The differences between objects and states of them that are known or meant to work.

use jiff::Timestamp;

use super::Change;

/// The source of an earlier state of an object.
#[derive(Clone, Debug, PartialEq)]
pub enum GoodState {
    /// The server has seen the object's workload healthy with this state, from this time on.
    Healthy(Timestamp),
    /// The annotation of `kubectl apply`.
    LastApplied,
    /// The manifest of a revision of a Helm release.
    HelmRelease { name: String, revision: u32 },
}

/// The net changes of one object since a good state.
#[derive(Clone, Debug, PartialEq)]
pub struct Drift {
    pub source: GoodState,
    /// Each has its `earlier` value. An object that is gone has only the change for its deletion.
    pub changes: Vec<Change>,
}
