//! Issues in GitHub, GitLab and Gitea about an incident or a follow-up.

use crate::{Phrase, verdict::VerdictState};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// GitLab and Gitea accept 255 characters.
pub const MAX_TITLE_CHARS: usize = 255;
pub const MAX_TEXT_CHARS: usize = 30_000;
/// The start of the name of each checkbox for a label in a form.
pub const LABEL_FIELD: &str = "issueLabel.";

/// An issue that a person has opened through Opsdeck.
#[serde_with::apply(Option => #[serde(default, skip_serializing_if = "Option::is_none")])]
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct TrackerIssue {
    pub repository: String,
    pub number: u64,
    /// The page for people.
    pub url: String,
    /// The state at the last check. Opsdeck checks at least every ten minutes.
    pub state: TrackerState,
    pub opened_by: String,
    #[schema(format = DateTime)]
    pub opened_at: String,
    #[schema(format = DateTime)]
    pub closed_at: Option<String>,
    /// The verdict that Opsdeck has commented, on the first deploy after the issue was closed.
    /// Only an issue without a pull request gets one.
    pub verdict: Option<VerdictState>,
    /// The labels and assignees that the Git server has not set.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub ignored: Vec<String>,
    /// Tells why the state can be outdated.
    #[schema(value_type = Option<String>)]
    pub notice: Option<Phrase>,
    /// The linked pull request.
    pub fix: Option<TrackedFix>,
    /// The time for which the fault must stay away before Opsdeck closes the issue.
    pub quiet_seconds: Option<i64>,
}

/// A pull request on its way to production, as of the last check.
#[serde_with::apply(Option => #[serde(default, skip_serializing_if = "Option::is_none")])]
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct TrackedFix {
    pub number: u64,
    /// The page for people.
    pub url: String,
    pub stage: TrackedStage,
    pub linked_by: String,
    #[schema(format = DateTime)]
    pub linked_at: String,
    /// The commit that the merge or the squash has put on the branch.
    pub merge_commit: Option<String>,
    #[schema(format = DateTime)]
    pub merged_at: Option<String>,
    /// The deploy of a release with the merge commit. It stays after a rollback.
    #[schema(format = DateTime)]
    pub deployed_at: Option<String>,
    /// The start of the quiet time.
    #[schema(format = DateTime)]
    pub quiet_since: Option<String>,
    /// The time at which Opsdeck has commented the outcome.
    #[schema(format = DateTime)]
    pub ended_at: Option<String>,
    /// The reason for the stage. Absent until the first check.
    #[schema(value_type = Option<String>)]
    pub message: Option<Phrase>,
}

#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub enum TrackedStage {
    /// The pull request is not merged yet.
    #[default]
    Linked,
    /// The pull request is closed without a merge, or deleted.
    Abandoned,
    /// The running release lacks the merge commit.
    Merged,
    /// The running release contains the merge commit.
    Deployed,
    /// No incident had the same fault during the quiet time.
    NotSeen,
    /// The deploy has failed, or the fault has stayed or returned.
    Failed,
    /// A person must judge the fix. A stage of a later release is read as this one.
    #[serde(other)]
    Unclear,
}

#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub enum TrackerState {
    Closed,
    Deleted,
    /// Closed without the work being done.
    NotPlanned,
    /// Closed in favor of another issue.
    Duplicate,
    /// Moved to another repository, where Opsdeck does not follow it.
    Moved,
    /// A state of a later release is read as this one.
    #[default]
    #[serde(other)]
    Open,
}

/// The proposed text of an issue, and where it would go.
#[serde_with::apply(Option => #[serde(default, skip_serializing_if = "Option::is_none")])]
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct IssueDraft {
    pub title: String,
    /// Markdown. Credentials are masked, and all text of the cluster is in code blocks.
    pub text: String,
    /// Absent if Opsdeck cannot open the issue.
    pub repository: Option<IssueRepository>,
    /// Tells why Opsdeck cannot open the issue, and what to do.
    #[schema(value_type = Option<String>)]
    pub notice: Option<Phrase>,
    /// The issue that is open or closed already.
    pub issue: Option<TrackerIssue>,
}

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct IssueRepository {
    pub url: String,
    /// Anybody can read the repository.
    pub public: bool,
    /// The labels and assignees that an admin has configured.
    pub labels: Vec<String>,
    pub assignees: Vec<String>,
}

#[derive(Clone, Debug, Default, Deserialize, ToSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schema(example = json!({ "title": "checkout: out of memory", "text": "The cache has no bound." }))]
pub struct IssueBody {
    #[serde(default)]
    #[schema(required, min_length = 1, max_length = 255, pattern = r"\S")]
    pub title: String,
    /// Markdown. No line may start with a quick action, such as `/close`.
    #[serde(default)]
    #[schema(required, min_length = 1, max_length = 30000, pattern = r"\S")]
    pub text: String,
    /// The repository of the draft. The request fails if the workload names another one by now.
    pub repository: Option<String>,
    /// Some of the configured labels. The default is all of them.
    pub labels: Option<Vec<String>>,
    /// Some of the configured assignees. The default is the first one.
    pub assignees: Option<Vec<String>>,
}

#[derive(Clone, Debug, Default, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(example = json!({ "url": "https://github.com/acme/checkout/pull/215" }))]
pub struct PullRequestBody {
    /// The page of a pull request or a merge request.
    #[serde(default)]
    #[schema(required, min_length = 1)]
    pub url: String,
}

#[derive(Clone, Debug, Default, Deserialize, ToSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
#[schema(example = json!({ "followUp": "1f0c9a2e", "url": "https://github.com/acme/checkout/pull/215" }))]
pub struct FollowUpPullRequestBody {
    /// The id of the follow-up.
    #[serde(default)]
    #[schema(required, min_length = 1)]
    pub follow_up: String,
    /// The page of a pull request or a merge request.
    #[serde(default)]
    #[schema(required, min_length = 1)]
    pub url: String,
}

impl TrackedStage {
    /// Returns whether Opsdeck comments this stage on the issue.
    pub const fn is_outcome(self) -> bool {
        matches!(self, Self::NotSeen | Self::Failed | Self::Unclear)
    }
}
