//! The findings that open no incident, with their reasons.

use opsdeck_api::Phrased;
use opsdeck_diagnosis::{Cause, Finding, ResourceRef};

/// A relevant finding that has no open incident, and gets no new one.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct SkippedFinding {
    pub resource: ResourceRef,
    pub cause: Cause,
    pub reason: NoIncident,
}

/// The reason why a finding opens no incident.
#[derive(Clone, Copy, Debug, Eq, PartialEq, Phrased, thiserror::Error)]
pub enum NoIncident {
    #[error("A fix has stopped the workload to contain its incident.")]
    Contained,
    #[error("The incident of a shared change stands for it.")]
    PartOfChange,
    #[error("Another finding has the same kind, name and cause.")]
    Duplicate,
    #[error("The incident was closed, and stays closed until the problem gets worse, or ends and returns.")]
    StaysClosed,
    #[error("The diagnosis is older than the end of the last incident.")]
    Outdated,
    #[error("An open incident of the object continues with this cause.")]
    Continued,
}

impl SkippedFinding {
    pub(super) fn new(finding: &Finding, reason: NoIncident) -> Self {
        Self {
            resource: finding.resource.clone(),
            cause: finding.cause,
            reason,
        }
    }
}
