//! The reasons for which an incident gets no proposal.

use opsdeck_api::{Phrase, Phrased};

/// The reason why no fix is proposed now.
#[derive(Clone, Debug, Eq, PartialEq, Phrased, thiserror::Error)]
pub enum NoFix {
    #[error("Another fix of the incident has not ended.")]
    Busy,
    #[error("The incident has too many fixes.")]
    TooManyPlans,
    #[error("Somebody has changed the object during the incident, which can be the repair.")]
    Repairing,
    #[error("The incident is not open.")]
    NotOpen,
    #[error("There is no current diagnosis of the object.")]
    NoDiagnosis,
    #[error("The workload was stopped to contain the incident.")]
    Contained,
    #[error("Too many fixes have not helped, so a person must act.")]
    Escalated,
    #[error("The diagnosis does not find the problem, and no runbook is left to try.")]
    NoFinding,
    #[error("The diagnosis has no remedy, and no runbook is left to try.")]
    NoRemedy,
    #[error("The fix may be unsafe, for example because of a migration or the stated reason for the change.")]
    Hold,
    #[error("No action can apply the remedy to this object, and no runbook is left to try.")]
    NoAction,
    #[error("The incident is not from the diagnosis, and neither a rollback nor a runbook is left to try.")]
    NotDiagnosed,
    #[error("The fix would change an object outside the scope of the incident.")]
    OutOfScope,
    #[error("The same fix was rejected, refused or undone, or has not helped.")]
    TurnedDown,
    #[error("The request to approve the same fix has expired too often.")]
    Expired,
    #[error("The same fix is open already.")]
    AlreadyOpen,
    #[error("A restart was tried or rejected before.")]
    RepeatsRestart,
    #[error("No dry run has shown that the fix differs from one that was turned down.")]
    SameChange,
    /// Contains the advice of the store about a fix of another release.
    #[error("{0}")]
    Unreadable(Phrase),
}
