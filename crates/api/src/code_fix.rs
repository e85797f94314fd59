//! The runs of a team's coding agent on an incident, and their diffs.

use crate::Phrase;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The provider of an AIInsight that stores a run.
pub const CODE_FIX_PROVIDER: &str = "code-fix";
pub const MAX_RUNS: usize = 3;
pub const MAX_NOTE_CHARS: usize = 2000;

/// The runs of one incident.
#[serde_with::apply(Option => #[serde(default, skip_serializing_if = "Option::is_none")])]
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct IncidentCodeFixes {
    /// Newest first.
    pub items: Vec<CodeFix>,
    /// Absent if no agent is set up for the workload.
    pub agent: Option<CodingAgent>,
    /// A further run can start, if the caller is an operator.
    pub accepts_requests: bool,
    /// Tells why no run can start.
    #[schema(value_type = Option<String>)]
    pub notice: Option<Phrase>,
}

/// The repository and the limits of a new run.
#[serde_with::apply(Option => #[serde(default, skip_serializing_if = "Option::is_none")])]
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct CodingAgent {
    pub repository: String,
    /// The directories and files that the agent may change. Empty for all.
    pub paths: Vec<String>,
    pub model: String,
    pub max_tokens: u64,
    pub max_minutes: u64,
    /// The commit that the pod template of the workload names.
    pub running_commit: Option<String>,
}

/// One run. Callers who may not read source code get no task, summary, log or diff.
#[serde_with::apply(
    Option => #[serde(default, skip_serializing_if = "Option::is_none")],
    Vec => #[serde(default, skip_serializing_if = "Vec::is_empty")],
)]
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct CodeFix {
    /// From 1, within the incident.
    pub number: usize,
    /// The name of the incident.
    pub incident: String,
    /// The follow-up for which the run has started.
    pub follow_up: Option<FollowUpRef>,
    pub state: CodeFixState,
    /// Tells what is happening, or why the run has ended.
    #[schema(value_type = String)]
    pub message: Phrase,
    pub started_by: String,
    #[schema(format = DateTime)]
    pub requested_at: String,
    /// The time at which the run has got the repository.
    #[schema(format = DateTime)]
    pub started_at: Option<String>,
    /// The time at which the agent has ended.
    #[schema(format = DateTime)]
    pub ended_at: Option<String>,
    pub repository: String,
    /// The branch and the commit on which the agent has worked.
    pub branch: Option<String>,
    pub commit: Option<String>,
    pub used_tokens: u64,
    pub max_tokens: u64,
    /// The text that the agent gets on its standard input.
    pub task: Option<String>,
    /// The agent's own words. Nobody has checked them.
    pub summary: Option<String>,
    /// The masked end of the log of a failed run.
    pub log: Option<String>,
    /// The whole diff. Unchanged and removed lines are masked.
    pub files: Vec<FileDiff>,
    /// Identifies the diff for a decision.
    pub hash: Option<String>,
    pub pull_request: Option<OpenedPullRequest>,
    /// The run is `Ready` again, because its pull request could not be opened.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub not_published: bool,
    /// The run is a sample of the preview, for which no agent has run.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub simulated: bool,
}

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct FollowUpRef {
    pub post_mortem: String,
    pub id: String,
}

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct OpenedPullRequest {
    pub number: u64,
    /// The page for people.
    pub url: String,
}

#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub enum CodeFixState {
    /// The run waits in the team's queue, or for its pod.
    #[default]
    Requested,
    Working,
    /// The diff waits for a person.
    Ready,
    Publishing,
    /// The pull request is opened.
    Opened,
    NoChange,
    /// The agent has made a change that Opsdeck does not accept.
    Refused,
    Stopped,
    Discarded,
    /// A state of a later release is read as this one.
    #[serde(other)]
    Failed,
}

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct FileDiff {
    pub path: String,
    pub change: FileChange,
    pub hunks: Vec<DiffHunk>,
}

#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub enum FileChange {
    Added,
    Edited,
    Deleted,
}

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct DiffHunk {
    pub lines: Vec<HunkLine>,
}

/// An added line has no old number, and a removed one no new number.
#[serde_with::apply(Option => #[serde(default, skip_serializing_if = "Option::is_none")])]
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct HunkLine {
    pub old: Option<usize>,
    pub new: Option<usize>,
    /// Without the line break.
    pub text: String,
}

#[derive(Clone, Debug, Default, Deserialize, ToSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schema(example = json!({ "note": "Keep the signature of discount()." }))]
pub struct CodeFixBody {
    /// The title of the issue and the pull request. The default is that of the previous run, or
    /// else that of the issue's draft.
    #[schema(min_length = 1, max_length = 255, pattern = r"\S")]
    pub title: Option<String>,
    /// The task of the agent, which is also the text of a new issue. Has the same default.
    #[schema(min_length = 1, max_length = 30000, pattern = r"\S")]
    pub text: Option<String>,
    /// A further instruction, only for the agent.
    #[schema(max_length = 2000)]
    pub note: Option<String>,
    /// The repository of the agent, as shown. The request fails if it is another one by now.
    pub repository: Option<String>,
}

#[derive(Clone, Debug, Default, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(example = json!({ "hash": "5f1d7c0a9b3e4d26" }))]
pub struct CodeFixDecision {
    /// The `hash` of the diff that the person has read.
    #[serde(default)]
    #[schema(required, min_length = 1)]
    pub hash: String,
}

impl CodeFixState {
    pub fn label(self) -> &'static str {
        match self {
            Self::Requested => "Queued",
            Self::Working => "Working",
            Self::Ready => "Ready for review",
            Self::Publishing => "Opening pull request",
            Self::Opened => "Pull request opened",
            Self::NoChange => "No change",
            Self::Refused => "Refused",
            Self::Stopped => "Stopped",
            Self::Discarded => "Discarded",
            Self::Failed => "Failed",
        }
    }

    /// Returns whether the state changes without a person.
    pub fn is_in_progress(self) -> bool {
        matches!(self, Self::Requested | Self::Working | Self::Publishing)
    }
}

impl FileDiff {
    /// Returns the numbers of added and of removed lines.
    pub fn counts(&self) -> (usize, usize) {
        let lines = || self.hunks.iter().flat_map(|hunk| &hunk.lines);
        (
            lines().filter(|line| line.old.is_none()).count(),
            lines().filter(|line| line.new.is_none()).count(),
        )
    }
}
