//! The input of a question.

use opsdeck_api::{
    ResourceRef,
    diagnosis::IncidentDiagnosis,
    fix::{Fix, FixState},
};
use opsdeck_domain::{fixes::choices::Choice, storage::wire};
use opsdeck_resources::{Issue, Typed as _};

/// Everything that a model is told about an incident.
#[derive(Clone, Debug, Default)]
pub struct Facts {
    /// Name of the incident.
    pub name: String,
    pub resource: ResourceRef,
    pub title: String,
    pub signal: String,
    pub severity: String,
    /// From 0 to 100.
    pub risk_score: i32,
    pub diagnosis: IncidentDiagnosis,
    /// Newest first. A question has only those that [were tried](was_tried).
    pub fixes: Vec<Fix>,
    /// The fix that has not started yet. Only an investigation sends this and the next members.
    pub waiting: Option<Fix>,
    /// The fixes could not be read, so one can wait although `waiting` is None.
    pub is_waiting_unknown: bool,
    pub prepared: Vec<Choice>,
    /// One line for each other workload of the namespace.
    pub workloads: Vec<String>,
    /// One line for each other open incident of the namespace.
    pub incidents: Vec<String>,
    /// An admin has granted a repository with source code to the namespace.
    pub has_source_code: bool,
}

impl Facts {
    pub fn of_issue(issue: &Issue, diagnosis: IncidentDiagnosis, fixes: Vec<Fix>) -> Self {
        Self {
            name: issue.name().to_owned(),
            resource: wire::resource(&issue.spec.resource),
            title: issue.spec.description.to_string(),
            signal: issue.spec.signal_type.clone(),
            severity: issue.spec.severity.as_str().to_owned(),
            risk_score: issue.spec.risk_score.clamp(0, 100),
            diagnosis,
            fixes,
            ..Self::default()
        }
    }
}

/// Returns whether a fix has run and ended. An undo is part of the fix that it undoes.
pub fn was_tried(fix: &Fix) -> bool {
    use FixState::{Failed, Fixed, Inconclusive, Undone};
    fix.undoes.is_none() && matches!(fix.state, Failed | Fixed | Inconclusive | Undone)
}
