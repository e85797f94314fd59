//! Fixes of incidents, from the proposal to the undo.

use crate::{
    Action, Phrase, Phrases, ResourceRef, WorkloadKind,
    approval::{DiffLine, LineChange},
    phrases::Verbatim,
    remark::{EffectKind, FixEffect, FixRemark, Stance},
};
use serde::{Deserialize, Serialize};
use std::fmt;
use utoipa::ToSchema;

/// Starts the name under which a workload has its fixes without an incident.
const STANDALONE_PREFIX: &str = "workload.";
const MAX_PLAIN_VALUES: usize = 3;
/// The message of a fix that only waits for its votes.
pub const WAITS_FOR_APPROVAL: &str = "Nothing changes until this fix is approved.";

/// Returns the name that a fix without an incident has instead of its incident's. No Issue is
/// stored under that name.
pub fn standalone_name(kind: &str, name: &str) -> String {
    format!("{STANDALONE_PREFIX}{}.{name}", kind.to_lowercase())
}

/// Returns the workload of a name from [`standalone_name`].
pub fn standalone_workload(namespace: &str, name: &str) -> Option<ResourceRef> {
    let (kind, name) = name.strip_prefix(STANDALONE_PREFIX)?.split_once('.')?;
    let kind = WorkloadKind::names(WorkloadKind::is_top_level).find(|it| it.eq_ignore_ascii_case(kind))?;
    Some(ResourceRef::new(kind, namespace, name))
}

/// The fixes of an incident.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct IncidentFixes {
    /// Newest first, except that a revert leads while it is open or has helped.
    pub items: Vec<Fix>,
    /// The caller can propose a fix, if their role allows it.
    pub accepts_proposals: bool,
    /// Tells why Opsdeck proposes or applies nothing at present, and how to change that.
    pub notice: Option<String>,
    /// The `opsdeck fix` command for this incident, if the dashboard is read-only.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub command: Option<String>,
    /// Names of the runbooks that match the incident, best first. One in Opsdeck's namespace is
    /// `namespace/name`.
    pub runbooks: Vec<String>,
    #[serde(skip)]
    pub phrases: Phrases,
}

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct Fix {
    /// Name of the remediation plan.
    pub name: String,
    pub namespace: String,
    pub state: FixState,
    /// The fix has stopped its workload. It is `Inconclusive`, because that repairs nothing.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub contained: bool,
    pub title: String,
    /// Tells why the fix should help.
    pub reason: String,
    pub proposed_by: String,
    /// Present if a program has written the actions and the reason.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub suggested_by: Option<Suggester>,
    pub target: ResourceRef,
    pub actions: Vec<Action>,
    /// Name of the plan that this one undoes.
    pub undoes: Option<String>,
    /// The present step, the result, or the reason of a refusal.
    pub message: String,
    /// For a withdrawn fix in the list of its incident: the author and the result of what
    /// `opsdeck fix` has applied instead. The server cannot verify that report.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub applied_instead: Option<String>,
    /// The requests as they were shown for the approval.
    pub operations: Vec<FixOperation>,
    /// The requests of the automatic undo after a failure.
    pub undo_operations: Vec<FixOperation>,
    /// False if the diff is not from a dry run, and so lacks defaults and webhooks.
    pub checked_by_server: bool,
    /// `low`, `medium` or `high`.
    pub risk: String,
    /// Tells how many replicas keep serving.
    pub availability: Option<String>,
    /// The first texts or pieces of work to read before a vote: five, or one of each kind.
    #[serde(default)]
    pub remarks: Vec<FixRemark>,
    /// The number of further remarks, without the routine.
    #[serde(default)]
    pub more_remarks: usize,
    /// Those further remarks. A fix keeps the texts of 30 remarks at most.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub further_remarks: Vec<FixRemark>,
    /// The remarks whose like came with earlier good deploys, or with unchanged neighbors.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub routine_remarks: Vec<FixRemark>,
    /// The costs of the fix besides its diff, the gravest first.
    #[serde(default)]
    pub effects: Vec<FixEffect>,
    /// The conditions of success.
    pub success: Vec<String>,
    /// Tells how the fix is undone, or why it cannot be.
    pub undo: String,
    /// If Opsdeck applies the fix and it fails, Opsdeck undoes every operation, and no data is lost.
    #[serde(default)]
    pub reversible: bool,
    pub can_undo: bool,
    /// Name of the plan that undoes this one, while that undo waits or runs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pending_undo: Option<String>,
    #[serde(default)]
    pub can_save_as_runbook: bool,
    /// Tells how the same fix of the same object ended before.
    pub history: Option<String>,
    pub warnings: Vec<String>,
    /// Commands that make the same change.
    pub commands: Vec<String>,
    pub approval: Option<FixApproval>,
    /// Present if Argo CD, Flux or Helm manages the object.
    pub gitops: Option<GitOps>,
    /// End of the present wait: of the soak time, or of the time limit of the proof.
    #[schema(format = DateTime)]
    pub until: Option<String>,
    #[schema(format = DateTime)]
    pub proposed_at: Option<String>,
    #[schema(format = DateTime)]
    pub applied_at: Option<String>,
    #[schema(format = DateTime)]
    pub ended_at: Option<String>,
    #[serde(skip)]
    pub phrases: Phrases,
}

impl Fix {
    /// Returns the first objection of a model.
    pub fn objection(&self) -> Option<&FixRemark> {
        self.remarks.iter().find(|it| it.stance() == Some(Stance::Opposes))
    }

    /// Returns the approval request while it waits for votes.
    pub fn waiting_approval(&self) -> Option<&FixApproval> {
        self.approval
            .as_ref()
            .filter(|_| self.state == FixState::WaitingForApproval)
    }

    /// Returns the number of values that the diff changes, adds or removes.
    pub fn changed_values(&self) -> usize {
        let lines = || self.operations.iter().flat_map(|operation| &operation.diff);
        let count = |change| lines().filter(|line| line.change == change).count();
        count(LineChange::Removed).max(count(LineChange::Added))
    }

    /// Returns whether one line of a table tells all that an approver must know. Any other fix is
    /// never selected in bulk.
    pub fn is_plain(&self) -> bool {
        (1..=MAX_PLAIN_VALUES).contains(&self.changed_values())
            && self.remarks.is_empty()
            && self.effects.iter().all(|it| it.kind != EffectKind::DataLoss)
            && self.suggested_by.is_none()
            && self.risk != "high"
            && self.gitops.as_ref().is_none_or(|it| it.tool == "Helm")
    }

    /// Returns the diffs of all operations, each below its title.
    pub fn diff(&self) -> Vec<DiffLine> {
        let mut lines = Vec::new();
        for operation in &self.operations {
            lines.push(DiffLine {
                change: LineChange::Unchanged,
                text: format!("# {}", operation.title),
            });
            lines.extend_from_slice(&operation.diff);
        }
        lines
    }
}

crate::words! {
    /// A program that suggests fixes, and that text from the cluster can mislead.
    #[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
    #[serde(rename_all = "lowercase")]
    pub enum Suggester {
        Model = "model",
        Agent = "agent",
    }
}

#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub enum FixState {
    /// The dry run is in progress.
    #[default]
    Preparing,
    /// This installation does not apply the fix. A person can run its commands.
    Suggested,
    /// Opsdeck or the API server does not accept the actions.
    Refused,
    WaitingForApproval,
    /// Approved, and waits for a change window, the end of a freeze, or another fix.
    Approved,
    WaitingForMerge,
    Applying,
    Verifying,
    Fixed,
    Inconclusive,
    Undoing,
    /// The fix has not helped. `message` tells whether it was undone.
    Failed,
    /// Undone on request.
    Undone,
    Rejected,
    Expired,
    /// The problem is gone, the object has changed, or another proposal has replaced this one.
    Withdrawn,
}

impl FixState {
    pub fn label(self) -> &'static str {
        match self {
            Self::Preparing => "Preparing",
            Self::Suggested => "Suggested",
            Self::Refused => "Refused",
            Self::WaitingForApproval => "Fix ready",
            Self::Approved => "Approved",
            Self::WaitingForMerge => "Waiting for merge",
            Self::Applying => "Applying",
            Self::Verifying => "Verifying",
            Self::Fixed => "Fixed",
            Self::Inconclusive => "Inconclusive",
            Self::Undoing => "Undoing",
            Self::Failed => "Failed",
            Self::Undone => "Undone",
            Self::Rejected => "Rejected",
            Self::Expired => "Expired",
            Self::Withdrawn => "Withdrawn",
        }
    }
}

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct FixOperation {
    pub title: String,
    pub object: ResourceRef,
    /// Secrets are masked.
    pub diff: Vec<DiffLine>,
    pub applied: bool,
    /// Output of a diagnostic command, masked.
    pub output: Option<String>,
}

/// Refers to the approval request of a fix.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct FixApproval {
    pub name: String,
    /// Send it with a vote.
    pub plan_hash: String,
    pub required_approvers: i32,
    /// Only signed-in people can approve. API keys can only reject.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub requires_sign_in: bool,
    /// The voters whose approvals count.
    pub approved_by: Vec<String>,
    /// For each name in `approvedBy` that is a created API key, the admin who has created it.
    #[serde(default, skip_serializing_if = "std::collections::BTreeMap::is_empty")]
    pub key_creators: std::collections::BTreeMap<String, String>,
    #[schema(format = DateTime)]
    pub expires_at: Option<String>,
    /// Tells why the caller cannot vote.
    pub vote_refusal: Option<String>,
}

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct GitOps {
    /// `Argo CD`, `Flux` or `Helm`.
    pub tool: String,
    /// Tells when the tool reverts a direct fix.
    pub warning: String,
    pub can_open_pull_request: bool,
    /// Tells why there is no pull request.
    pub pull_request_refusal: Option<String>,
    pub pull_request_url: Option<String>,
    /// The commits that the pull request reverts. Such a fix cannot be applied directly.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub reverts: Vec<String>,
}

/// A proposal by a person. It replaces the proposal that waits.
#[derive(Clone, Debug, Default, Deserialize, ToSchema)]
#[schema(example = json!({ "actions": [{ "type": "ScaleDeployment", "params": { "replicas": "3" } }] }))]
pub struct ProposalBody {
    #[serde(default)]
    pub actions: Vec<ProposedAction>,
    /// Name of a runbook in the incident's namespace or in Opsdeck's, instead of `actions`.
    pub runbook: Option<String>,
    /// Id of an explanation, instead of `actions` and `target`. Proposes the actions of the model.
    pub explanation: Option<String>,
    /// The object that the actions refer to. The default is the target of Opsdeck's proposal with
    /// the same first action, or else the object of the incident.
    pub target: Option<ResourceRef>,
    #[schema(max_length = 4096)]
    pub reason: Option<String>,
}

#[derive(Clone, Debug, Default, Deserialize, ToSchema)]
pub struct ProposedAction {
    #[serde(rename = "type")]
    pub kind: String,
    #[serde(default)]
    pub params: std::collections::BTreeMap<String, String>,
    /// Like `target` of the proposal. All actions must have the same one.
    pub target: Option<ResourceRef>,
}

impl From<Action> for ProposedAction {
    fn from(Action { kind, params }: Action) -> Self {
        Self {
            kind,
            params,
            target: None,
        }
    }
}

/// The settings of fixes in this installation.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct FixSettings {
    /// `none`, `workloads`, `configmaps` or `all`.
    pub rights: String,
    /// The namespaces that the rights cover. Empty for all.
    pub namespaces: Vec<String>,
    /// `observe`, `approve` or `auto`.
    pub mode: String,
    pub soak_seconds: i64,
    pub max_automatic_per_hour: u32,
    pub freezes: Vec<Freeze>,
    /// `opsdeck fix` sees no freezes, unless its user may read the Secret with them.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub freezes_hidden: bool,
    /// Tells why Opsdeck handles no fixes at all, whatever its rights are.
    #[schema(value_type = Option<String>)]
    pub notice: Option<Phrase>,
}

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct Freeze {
    /// Absent for the whole cluster.
    pub namespace: Option<String>,
    pub by: String,
    pub reason: String,
    #[schema(format = DateTime)]
    pub since: Option<String>,
}

/// Unknown members are an error, because a misspelled `namespace` would affect the whole cluster.
#[derive(Clone, Debug, Default, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct FreezeBody {
    /// The default is the query parameter `namespace`, or else the whole cluster.
    pub namespace: Option<String>,
    #[schema(max_length = 4096)]
    pub reason: Option<String>,
}

/// An action that a fix or a runbook can contain.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct ActionInfo {
    #[serde(rename = "type")]
    pub kind: String,
    pub title: String,
    /// The kinds that the action applies to. Empty for all.
    pub kinds: Vec<String>,
    pub params: Vec<ActionParam>,
    /// The prefix of further parameters with free names, such as the keys of a ConfigMap.
    #[serde(rename = "otherParams")]
    pub other_params: Option<String>,
    /// `low`, `medium` or `high`.
    pub risk: String,
    /// `workloads`, `configmaps` or `all`.
    pub rights: String,
    /// Tells why the action never runs.
    #[schema(value_type = Option<String>)]
    pub refusal: Option<Phrase>,
}

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct ActionParam {
    pub name: String,
    pub label: String,
    pub required: bool,
    pub example: String,
    /// The allowed values. Empty for free text.
    pub choices: Vec<String>,
}

/// A parameter that makes its action fail.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct ParamError {
    pub param: &'static str,
    /// A sentence with `{}` for each of the values, so that the dashboard can translate it.
    pub message: &'static str,
    pub values: Vec<String>,
}

impl ParamError {
    pub fn new(param: &'static str, message: &'static str, values: &[&str]) -> Self {
        let values = values.iter().copied().map(String::from).collect();
        Self { param, message, values }
    }

    pub fn phrase(&self) -> Phrase {
        Phrase::fill(self.message, self.values.iter().map(Verbatim::to_argument).collect())
    }

    /// Puts the values into the message, or into a translation of it.
    pub fn fill(&self, message: &str) -> String {
        let values = self.values.iter().map(String::as_str).chain([""]);
        message.split("{}").zip(values).flat_map(<[&str; 2]>::from).collect()
    }
}

impl fmt::Display for ParamError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.fill(self.message))
    }
}
