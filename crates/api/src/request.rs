//! Request bodies. Missing members are empty, and the server names those that are required.

use serde::Deserialize;
use serde_json::{Map, Value};
use std::collections::BTreeMap;
use utoipa::ToSchema;

/// With this header, a write asks before it replaces something, or takes an unknown name.
pub const ASK_HEADER: &str = "x-opsdeck-ask";

#[derive(Clone, Debug, Deserialize, ToSchema)]
#[schema(example = json!({ "duration": "1h30m" }))]
pub struct SnoozeBody {
    /// A duration such as `30m` or `1h30m`. Texts such as `2 hours` and `1d` also work.
    #[serde(default)]
    #[schema(required, max_length = 16, pattern = "^([1-9][0-9]{0,5}(ms|s|m|h))+$")]
    pub duration: String,
}

#[derive(Clone, Debug, Default, Deserialize, ToSchema)]
pub struct ResolveBody {
    /// How the incident was resolved.
    #[schema(max_length = 4096)]
    pub resolution: Option<String>,
}

#[derive(Clone, Debug, Deserialize, ToSchema)]
#[schema(example = json!({ "reason": "The pods still crash" }))]
pub struct ReopenBody {
    /// Why the incident is not resolved.
    #[serde(default)]
    #[schema(required, min_length = 1, max_length = 4096, pattern = r"\S")]
    pub reason: String,
}

#[derive(Clone, Debug, Deserialize, ToSchema)]
#[schema(example = json!({ "assignee": "Ana" }))]
pub struct AssignBody {
    /// Name of the person. An empty name removes the assignment.
    #[serde(default)]
    #[schema(required, max_length = 4096)]
    pub assignee: String,
}

#[derive(Clone, Debug, Deserialize, ToSchema)]
#[schema(example = json!({ "text": "Bound the cache", "owner": "Ana", "due": "2026-10-31" }))]
pub struct FollowUpBody {
    #[serde(default)]
    #[schema(required, min_length = 1, max_length = 4096, pattern = r"\S")]
    pub text: String,
    #[schema(max_length = 253)]
    pub owner: Option<String>,
    #[schema(format = Date)]
    pub due: Option<String>,
}

/// An absent member stays as it is, and an empty one is removed.
#[derive(Clone, Debug, Deserialize, ToSchema)]
#[schema(example = json!({ "id": "5f0c2a91", "done": true }))]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct FollowUpChange {
    #[serde(default)]
    #[schema(required)]
    pub id: String,
    #[schema(max_length = 253)]
    pub owner: Option<String>,
    /// Such as `2026-10-31`.
    pub due: Option<String>,
    pub done: Option<bool>,
    /// The owner that the caller has read. If there is another one by now, setting `owner` is a 409.
    pub previous_owner: Option<String>,
    /// The date that the caller has read. If there is another one by now, setting `due` is a 409.
    pub previous_due: Option<String>,
}

#[derive(Clone, Debug, Deserialize, ToSchema)]
#[serde(rename_all = "camelCase")]
#[schema(example = json!({ "text": "The database team looks into it" }))]
pub struct CommentBody {
    #[serde(default)]
    #[schema(required, min_length = 1, max_length = 4096, pattern = r"\S")]
    pub text: String,
    /// A status note is no remark on a fix, and renews no approval request.
    #[serde(default)]
    pub status_note: bool,
}

#[derive(Clone, Debug, Deserialize, ToSchema)]
#[serde(rename_all = "camelCase")]
#[schema(example = json!({ "approver": "Ana", "reason": "Plan reviewed" }))]
pub struct VoteBody {
    /// The name of the voter, without commas and invisible characters. The default is the name of
    /// the API key, which alone counts for the quorum. Ignored for a signed-in person.
    #[schema(min_length = 1, max_length = 128, pattern = r"[^\s,\u0000-\u001f\u007f-\u009f]")]
    pub approver: Option<String>,
    #[schema(max_length = 4096)]
    pub reason: Option<String>,
    /// `planHash` of the approval request. The vote is rejected if the plan has changed since.
    #[schema(pattern = "^[0-9a-f]{16}$")]
    pub plan_hash: Option<String>,
}

/// Several approvals, each with the hash of the diff that the voter has read.
#[derive(Clone, Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(example = json!({ "items": [{ "namespace": "shop", "name": "approval-1", "planHash": "9f3c21aa00b7e412" }] }))]
pub struct BulkApprovalBody {
    #[schema(min_items = 1, max_items = 500)]
    pub items: Vec<ReadApproval>,
    /// As for a single vote.
    pub approver: Option<String>,
    #[schema(max_length = 4096)]
    pub reason: Option<String>,
}

#[derive(Clone, Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct ReadApproval {
    pub namespace: String,
    pub name: String,
    #[schema(min_length = 1, pattern = r"\S")]
    pub plan_hash: String,
}

/// A runbook. An update replaces the description, trigger and steps.
#[derive(Clone, Debug, Deserialize, ToSchema)]
#[serde(rename_all = "camelCase")]
#[schema(example = json!({
    "name": "restart-checkout",
    "trigger": { "signalType": "oom_kill", "severity": "high", "resourceKind": "Deployment" },
    "steps": [{ "name": "Restart", "action": "RestartDeployment" }],
}))]
pub struct RunbookBody {
    /// Required for a new runbook. Ignored by updates.
    pub name: Option<String>,
    /// Namespace of a new runbook. The default is `default`.
    pub namespace: Option<String>,
    pub description: Option<String>,
    #[serde(default)]
    #[schema(required)]
    pub trigger: TriggerBody,
    #[serde(default)]
    #[schema(required, min_items = 1)]
    pub steps: Vec<StepBody>,
    /// The default is 3 for a new runbook and the current value for an update.
    pub max_attempts: Option<i32>,
    /// Replaces all labels. Without it, an update keeps the labels.
    pub labels: Option<BTreeMap<String, String>>,
}

/// Selects the incidents that a runbook is for.
#[derive(Clone, Debug, Default, Deserialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct TriggerBody {
    /// For example `oom_kill`.
    #[serde(default)]
    pub signal_type: String,
    /// `critical`, `high`, `medium` or `low`.
    #[serde(default)]
    pub severity: String,
    /// Any kind if empty.
    #[serde(default)]
    pub resource_kind: String,
}

#[derive(Clone, Debug, Deserialize, ToSchema)]
pub struct StepBody {
    #[serde(default)]
    pub name: String,
    #[serde(default)]
    pub action: String,
    #[serde(default)]
    pub description: String,
    /// Masked values (`***`) are rejected.
    #[serde(default)]
    pub params: BTreeMap<String, String>,
}

#[derive(Clone, Debug, Default, Deserialize, ToSchema)]
pub struct ReviewBody {
    #[schema(max_length = 253)]
    pub reviewer: Option<String>,
    /// Ignored without a reviewer.
    #[schema(max_length = 4096)]
    pub notes: Option<String>,
}

/// New texts of a post-mortem. A missing member stays as it is. Each member can have 16384
/// characters.
#[derive(Clone, Debug, Default, Deserialize, ToSchema)]
#[serde(rename_all = "camelCase")]
#[schema(example = json!({ "revision": "3f2a9c0e5b7d1a46", "rootCause": "The new release reads an unset variable." }))]
pub struct EditBody {
    /// The `revision` of the post-mortem that the texts are based on.
    #[serde(default)]
    #[schema(required, pattern = "^[0-9a-f]{16}$")]
    pub revision: String,
    #[schema(max_length = 16384)]
    pub summary: Option<String>,
    #[schema(max_length = 16384)]
    pub root_cause: Option<String>,
    #[schema(max_length = 16384)]
    pub impact: Option<String>,
    /// Each line becomes one item.
    pub lessons_learned: Option<Vec<String>>,
    /// The follow-ups. Each line becomes one item.
    pub prevention_actions: Option<Vec<String>>,
}

/// Feedback on the automatic remediation. Replaces earlier feedback.
#[derive(Clone, Debug, Deserialize, ToSchema)]
#[serde(rename_all = "camelCase")]
#[schema(example = json!({ "providedBy": "Ana", "remediationAccuracy": 5 }))]
pub struct FeedbackBody {
    #[serde(default)]
    #[schema(required, min_length = 1, max_length = 253)]
    pub provided_by: String,
    #[serde(default)]
    #[schema(required, minimum = 1, maximum = 5)]
    pub remediation_accuracy: i32,
    /// The actual root cause.
    #[schema(max_length = 4096)]
    pub override_root_cause: Option<String>,
    #[schema(max_length = 4096)]
    pub comments: Option<String>,
}

#[derive(Clone, Debug, Default, Deserialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct HumanActionBody {
    #[schema(max_length = 253)]
    pub acknowledged_by: Option<String>,
    #[schema(max_length = 1024)]
    pub note: Option<String>,
}

/// An action on up to 500 incidents. Set either `items` or `filter`.
#[derive(Clone, Debug, Deserialize, ToSchema)]
#[schema(example = json!({ "action": "acknowledge", "filter": { "severity": ["low"] } }))]
pub struct BulkBody {
    #[serde(default)]
    #[schema(required, pattern = "^(acknowledge|unacknowledge|snooze|unsnooze|resolve)$")]
    pub action: String,
    /// Required for `snooze`, for example `1h30m`.
    pub duration: Option<String>,
    /// How the incidents were resolved, for `resolve`.
    #[schema(max_length = 4096)]
    pub resolution: Option<String>,
    pub items: Option<Vec<ObjectName>>,
    /// Query parameters of the list of incidents, with their values.
    #[schema(value_type = Option<Object>)]
    pub filter: Option<Map<String, Value>>,
}

#[derive(Clone, Debug, Deserialize, ToSchema)]
pub struct ObjectName {
    /// Required if the name exists in several namespaces.
    pub namespace: Option<String>,
    #[serde(default)]
    #[schema(required, min_length = 1)]
    pub name: String,
}

#[derive(Clone, Copy, Debug, Deserialize, ToSchema)]
pub struct SessionBody {
    /// Keeps the session for 30 days instead of until the browser is closed.
    pub remember: Option<bool>,
}

#[derive(Clone, Debug, Deserialize, ToSchema)]
#[schema(example = json!({ "reason": "The load test is expected to fail" }))]
pub struct DismissBody {
    #[serde(default)]
    #[schema(required, min_length = 1, max_length = 4096, pattern = r"\S")]
    pub reason: String,
}

/// Needs at least one member.
#[derive(Clone, Debug, Deserialize, ToSchema)]
#[schema(example = json!({ "severity": "low", "cause": "The license server was down" }))]
#[serde(deny_unknown_fields)]
pub struct CorrectBody {
    #[schema(pattern = "^(critical|high|medium|low)$")]
    pub severity: Option<String>,
    /// The actual cause, in the words of the caller.
    #[schema(min_length = 1, max_length = 300)]
    pub cause: Option<String>,
}

#[derive(Clone, Debug, Deserialize, ToSchema)]
#[schema(example = json!({ "verdict": "wrong" }))]
#[serde(deny_unknown_fields)]
pub struct FindingVerdictBody {
    /// `none` takes the earlier verdict back.
    #[schema(pattern = "^(correct|wrong|none)$")]
    pub verdict: String,
}

#[derive(Clone, Debug, Deserialize, ToSchema)]
#[schema(example = json!({ "title": "Customers are charged twice", "namespace": "shop" }))]
#[serde(deny_unknown_fields)]
pub struct DeclareBody {
    #[serde(default)]
    #[schema(required, min_length = 1, max_length = 200)]
    pub title: String,
    #[serde(default)]
    #[schema(required)]
    pub namespace: String,
    /// The name of a Deployment, or kind and name such as `StatefulSet/db`.
    pub workload: Option<String>,
    /// The default is `high`.
    #[schema(pattern = "^(critical|high|medium|low)$")]
    pub severity: Option<String>,
}
