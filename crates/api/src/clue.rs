//! The most telling facts about a problem, and the checks that have found nothing.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::{ResourceRef, diagnosis::EvidenceOrigin};

/// A fact that was found without knowing the program.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct IncidentClue {
    /// Place of the fact, such as `log of container app`.
    pub source: String,
    pub text: String,
    pub origin: EvidenceOrigin,
    /// The object from which the fact was read.
    pub object: ResourceRef,
    /// Number of lines or events with this fact, among those that were read.
    pub count: u32,
    #[schema(format = DateTime)]
    pub first_time: Option<String>,
    #[schema(format = DateTime)]
    pub last_time: Option<String>,
    /// The reasons for the rank of the clue, the strongest first.
    pub reasons: Vec<ClueReason>,
}

/// A reason why a clue ranks above or below others.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub enum ClueReason {
    NotInHealthyPods,
    NotInEarlierRevision,
    NotInEarlierLog,
    /// An object has changed, or a measurement has risen, just before the problem.
    JustBefore,
    Fatal,
    Error,
    Warning,
    Specific,
    FirstOfBurst,
    AtEndOfLog,
    /// The fact is from another object, and names the failing one.
    NamesObject,
    /// The fact is from a workload that the failing one calls.
    OfCallee,
    FollowsEarlierError,
    AlsoWhenHealthy,
    EndedBySuccess,
    /// A reason of a later release is read as this one.
    #[serde(other)]
    Other,
}

impl ClueReason {
    pub const fn text(self) -> &'static str {
        match self {
            Self::NotInHealthyPods => "Not in healthy pods",
            Self::NotInEarlierRevision => "Not in the earlier revision",
            Self::NotInEarlierLog => "Not earlier in the log",
            Self::JustBefore => "Just before the problem",
            Self::Fatal => "Fatal error",
            Self::Error => "Error",
            Self::Warning => "Warning",
            Self::Specific => "Gives a reason",
            Self::FirstOfBurst => "First error of its burst",
            Self::AtEndOfLog => "At the end of the log",
            Self::NamesObject => "Names the failing object",
            Self::OfCallee => "From a workload that it calls",
            Self::FollowsEarlierError => "Follows an earlier error",
            Self::AlsoWhenHealthy => "Also seen while healthy",
            Self::EndedBySuccess => "A success followed",
            Self::Other => "Other",
        }
    }
}

/// A check that had data, and has found nothing.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct IncidentCheck {
    pub check: Check,
    /// The result with its numbers, such as `41% of the limit`.
    pub text: String,
    /// The object that was checked.
    pub object: ResourceRef,
}

/// A usual cause of failures that Opsdeck can rule out.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub enum Check {
    Deploy,
    Memory,
    Cpu,
    Node,
    Traffic,
    Calls,
    Pods,
    /// A check of a later release is read as this one.
    #[serde(other)]
    Other,
}

impl Check {
    pub const fn label(self) -> &'static str {
        match self {
            Self::Deploy => "Deploy",
            Self::Memory => "Memory",
            Self::Cpu => "CPU",
            Self::Node => "Node",
            Self::Traffic => "Traffic",
            Self::Calls => "Calls",
            Self::Pods => "Pods",
            Self::Other => "Other",
        }
    }
}
