//! The history of an incident.

use crate::{Phrase, ResourceRef, notification::Delivery};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// Stands for the name of a person in a share, because that person has rights in other namespaces.
pub const OUTSIDER: &str = "another team";

/// Something that has happened to an incident, or that somebody has done about it.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct IncidentEvent {
    #[schema(format = DateTime)]
    pub at: String,
    #[serde(flatten)]
    pub kind: Happening,
    pub actor: EventActor,
    /// The number of the outage, from 1.
    pub outage: usize,
    /// One line for people, such as `Acknowledged by mira`. Its wording can change.
    #[serde(default, skip_serializing_if = "str::is_empty")]
    #[schema(value_type = String)]
    pub text: Phrase,
    /// Opsdeck's further words, such as the result of a fix.
    #[serde(default, skip_serializing_if = "str::is_empty")]
    #[schema(value_type = String)]
    pub detail: Phrase,
    /// The words of the actor: a comment, a reason or a resolution.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub note: String,
    /// A routine step, such as a message to a chat. Never true for the action of a person.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub machinery: bool,
    /// Present if the event belongs to an incident that has joined this one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub joined: Option<JoinedIncident>,
}

/// The type of an event, with its data. Later releases can add types.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
#[serde(tag = "type", rename_all = "camelCase")]
pub enum Happening {
    /// An object has changed. `detail` tells how.
    Changed {
        resource: ResourceRef,
        suspect: bool,
    },
    /// The first outage has begun.
    Started,
    Detected,
    Declared,
    /// The diagnosis or a model has finished an analysis. `model` is absent for the diagnosis.
    Analyzed {
        model: Option<String>,
    },
    CauseChanged {
        from: String,
        to: String,
    },
    /// The outage of the incident in `joined` continues in this one.
    Joined,
    /// `channel` is a type, such as `pagerduty`.
    Paged {
        channel: String,
    },
    Message {
        delivery: Delivery,
    },
    Escalated,
    SlaAtRisk,
    SlaBreached,
    Acknowledged,
    Unacknowledged,
    /// An affected team has stopped its own alerts.
    TeamAcknowledged,
    TeamUnacknowledged,
    Snoozed {
        until: String,
    },
    Unsnoozed,
    Assigned {
        assignee: String,
    },
    Unassigned,
    Commented,
    /// A person has stated the severity, or the cause in `note`.
    Corrected {
        severity: Option<String>,
    },
    /// A person has confirmed the finding of a model as the cause.
    Confirmed,
    Model {
        step: ModelStep,
    },
    Fix {
        step: FixStep,
        fix: EventFix,
    },
    /// A step in the run of a coding agent. `run` is its number.
    CodeFix {
        step: CodeFixStep,
        run: usize,
    },
    /// `opsdeck fix` has reported a change, which the server cannot verify.
    FixReported,
    /// A fix has stopped the workload, and a person must act.
    Contained,
    /// The workload serves again.
    Recovered,
    /// Another outage has begun.
    Relapsed,
    Resolved,
    Dismissed,
    /// The ChatCLI operator has given up.
    Failed,
    Reopened,
    /// An issue in GitHub, GitLab or Gitea.
    IssueOpened {
        number: u64,
        url: String,
    },
    IssueClosed {
        number: u64,
        url: String,
    },
    /// The pull request of the issue has reached a stage.
    PullRequest {
        stage: crate::tracker::TrackedStage,
        number: u64,
        url: String,
    },
    PostMortem {
        step: PostMortemStep,
    },
    /// An entry of a post-mortem that has no events, with the type of that entry.
    Recorded {
        entry: String,
    },
    /// A post-mortem has no room for this number of events.
    Omitted {
        count: usize,
    },
    #[serde(other)]
    Other,
}

#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub enum FixStep {
    Proposed,
    ApprovalRequested,
    /// One vote, or the approval by a policy.
    Approved,
    Rejected,
    PullRequestOpened,
    PullRequestRefused,
    PullRequestMerged,
    Applied,
    /// Opsdeck has reverted an operation of a fix that has failed.
    Reverted,
    Completed,
    /// The fix has stopped the workload.
    Contained,
    Inconclusive,
    Failed,
    Undone,
    Refused,
    Expired,
    Withdrawn,
}

#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub enum CodeFixStep {
    Started,
    Stopped,
    Ready,
    NoChange,
    Refused,
    Failed,
    Approved,
    Discarded,
}

#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub enum ModelStep {
    ExplanationRequested,
    InvestigationStarted,
    InvestigationStopped,
    InvestigationEnded,
    FindingRejected,
    VerdictWithdrawn,
}

#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub enum PostMortemStep {
    Written,
    Edited,
    Reviewed,
    Closed,
    Rated,
    ActionAcknowledged,
}

#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct EventFix {
    pub namespace: String,
    /// Name of the remediation plan.
    pub name: String,
    #[schema(value_type = String)]
    pub title: Phrase,
}

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct EventActor {
    #[serde(rename = "type")]
    pub kind: ActorKind,
    /// Absent for Opsdeck, and if nobody has recorded it.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub name: String,
}

#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub enum ActorKind {
    /// A signed-in person or an API key.
    Person,
    Opsdeck,
    /// Another program, such as a field manager or the ChatCLI operator.
    External,
}

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct JoinedIncident {
    pub namespace: String,
    pub name: String,
    pub resource: ResourceRef,
}

// === impl IncidentEvent ===

impl IncidentEvent {
    /// Returns the event without its time, in one line.
    pub fn line(&self) -> String {
        let mut line = self.text.to_string();
        for part in [self.detail.as_str(), &self.note] {
            if !part.is_empty() {
                line += if line.contains(": ") { ". " } else { ": " };
                line += part;
            }
        }
        line.replace('\n', " ")
    }

    pub fn is_by_person(&self) -> bool {
        self.actor.kind == ActorKind::Person
    }
}

// === impl EventActor ===

impl EventActor {
    pub const OPSDECK: Self = Self {
        kind: ActorKind::Opsdeck,
        name: String::new(),
    };

    pub fn person(name: impl Into<String>) -> Self {
        let (kind, name) = (ActorKind::Person, name.into());
        Self { kind, name }
    }

    pub fn external(name: impl Into<String>) -> Self {
        let (kind, name) = (ActorKind::External, name.into());
        Self { kind, name }
    }
}
