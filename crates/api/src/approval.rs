//! Approval requests.

mod voter;

pub use voter::{CREATED_KEY_MARKER, IDENTITY_MARKER, PERSON_PREFIX, Voter, voter};

use crate::{
    Number, Query, ResourceRef,
    remark::{EffectKind, FixEffect, FixRemark, Stance},
};
use crate::{
    Phrase,
    kind_info::{Filter, FilterValues, ISSUE, KindInfo, NAMESPACE, SearchFields},
};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use utoipa::ToSchema;

pub static APPROVALS: KindInfo = KindInfo {
    kind: "ApprovalRequest",
    api_kind: "ApprovalRequest",
    noun: "approval",
    label: "Approvals",
    list: "/approvals",
    page: "/approvals",
    page_query: "",
    default_namespace: None,
    filters: &[
        NAMESPACE,
        Filter::new(
            "state",
            "State",
            FilterValues::Any(&[
                ("Pending", "Pending"),
                ("Approved", "Approved"),
                ("Rejected", "Rejected"),
                ("Expired", "Expired"),
            ]),
        ),
        Filter::new("waiting", "Waiting", FilterValues::Flag),
        Filter::new("expired", "Expired", FilterValues::Flag),
        Filter::new("running", "Running", FilterValues::Flag),
        ISSUE,
    ],
    has_period: false,
    sort_fields: &[
        "resource",
        "action",
        "reason",
        "requestedBy",
        "state",
        "decidedAt",
        "requiredApprovers",
        "plan",
        "rule",
        "confidence",
        "expiresAt",
        "shownSeverity",
        "shownTitle",
        "shownIncident",
        "shownApprovers",
        "shownState",
    ],
    csv_columns: &[
        "name",
        "namespace",
        "state",
        "issue",
        "plan",
        "policy",
        "rule",
        "actions",
        "blastRadius",
        "evidence",
        "confidence",
        "rollback",
        "requestedBy",
        "votes",
        "required",
        "given",
        "missing",
        "approvedBy",
        "rejectedBy",
        "decisionReason",
        "decidedAt",
        "expiresAt",
        "expired",
        "changeWindow",
        "planHash",
        "creationTimestamp",
        "labels",
        "annotations",
        "planState",
        "withdrawn",
        "requiresSignIn",
        "fixState",
        "issueTitle",
        "severity",
    ],
    search: SearchFields {
        title: "/action",
        texts: &["/resource", "/reason", "/requestedBy"],
        ..SearchFields::DEFAULT
    },
};

/// Returns the query for the requests that can still get votes.
pub fn waiting() -> Query {
    Query::default().with("waiting", "true")
}

#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct ApprovalItem {
    pub name: String,
    pub namespace: String,
    /// Name of the incident. Upstream name; see `issue`.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub resource: String,
    /// Type of the first action; see `actions`.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub action: String,
    /// Name of the policy. Upstream name; see `policy`.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub reason: String,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub requested_by: String,
    pub state: String,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub approved_by: String,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub rejected_by: String,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub decision_reason: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub decided_at: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub required_approvers: Option<i32>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub decisions: Vec<ApprovalDecision>,
    #[schema(format = DateTime)]
    pub creation_timestamp: String,
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub labels: BTreeMap<String, String>,
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub annotations: BTreeMap<String, String>,

    // Added by Opsdeck. Without a value, these members are null or empty, never absent.
    pub issue: Option<IssueName>,
    /// The title of the incident, in lists, if Opsdeck has opened it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub issue_title: Option<String>,
    /// The number of the incident, in lists, if Opsdeck has opened it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub issue_number: Option<String>,
    /// Present in a list with `group=incident`, if the request is waiting.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub group: Option<ApprovalGroup>,
    /// The severity of the incident, in lists.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub severity: Option<String>,
    pub plan: Option<String>,
    /// State of the plan, once it has one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub plan_state: Option<String>,
    /// The exact state of a fix that Opsdeck runs.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub fix_state: Option<crate::fix::FixState>,
    pub policy: Option<String>,
    pub rule: Option<String>,
    pub actions: Vec<RequestedAction>,
    pub blast_radius: Option<BlastRadius>,
    pub evidence: Option<ApprovalEvidence>,
    /// Confidence of the analysis, from 0 to 1.
    pub confidence: Option<Number>,
    /// Describes the rollback if the plan fails.
    #[schema(value_type = Option<String>)]
    pub rollback: Option<Phrase>,
    /// Null if the request does not expire.
    #[schema(format = DateTime)]
    pub expires_at: Option<String>,
    pub expired: bool,
    /// The fix was withdrawn, or has become a pull request. `state` is then `Expired`.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub withdrawn: bool,
    /// Only signed-in people can approve. API keys can only reject.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub requires_sign_in: bool,
    pub votes: Vec<Vote>,
    /// Number of approvals that the request needs.
    pub required: i32,
    /// Number of approvals that count. Each person and each API key counts once.
    pub given: i32,
    /// Number of approvals that are still missing.
    pub missing: i32,
    pub change_window: Option<ChangeWindow>,
    /// Hash of the requested actions and the plan. Send it with a vote, so that the vote is
    /// rejected if the plan has changed.
    pub plan_hash: Option<String>,
    /// The title of a fix that Opsdeck runs.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub fix_title: Option<String>,
    /// Tells why the fix should help.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub fix_reason: Option<String>,
    /// The change of a fix that Opsdeck runs. Other requests have theirs at `/diff`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub diff: Vec<DiffLine>,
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
}

impl ApprovalItem {
    pub fn has_remarks(&self) -> bool {
        self.remarks.iter().any(|it| it.stance() != Some(Stance::Supports))
    }

    pub fn loses_data(&self) -> bool {
        self.effects.iter().any(|it| it.kind == EffectKind::DataLoss)
    }

    /// Returns the warnings with which a list marks the fix.
    pub fn cautions(&self) -> Vec<&'static str> {
        let all = [(self.loses_data(), "Loses data"), (self.has_remarks(), "Has remarks")];
        all.into_iter()
            .filter(|(applies, _)| *applies)
            .map(|(_, text)| text)
            .collect()
    }
}

/// The waiting requests of one incident. The oldest one stands for them in a list.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct ApprovalGroup {
    /// The number of requests.
    pub count: usize,
    /// The names of the objects that the fixes change, sorted.
    pub targets: Vec<String>,
    pub namespaces: Vec<String>,
    /// The teams of those objects.
    pub owners: Vec<String>,
    /// The image to which all fixes roll back, such as `logship 1.9`.
    pub image: Option<String>,
    /// The largest number of approvals that one of the requests still needs.
    pub missing: i32,
    /// At least one fix has remarks to read before a vote.
    pub has_remarks: bool,
    /// At least one fix loses data.
    pub loses_data: bool,
}

/// A vote in the upstream format.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct ApprovalDecision {
    pub approver: String,
    /// `approved` or `rejected`.
    pub decision: String,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub reason: String,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub timestamp: String,
}

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct IssueName {
    pub namespace: String,
    pub name: String,
}

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct RequestedAction {
    /// Position in the order of execution, from 1.
    pub order: u32,
    #[serde(rename = "type")]
    pub kind: String,
    pub target: Option<ResourceRef>,
    /// Parameters. Secret values are shown as `***`.
    pub params: BTreeMap<String, String>,
    /// Current values in the cluster, under the names of `params`. A rollback also has the current
    /// images, as `image` or `image <container>`. Null if unknown.
    pub before: Option<BTreeMap<String, String>>,
}

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct BlastRadius {
    pub affected_pods: i32,
    pub affected_services: i32,
    pub affected_namespaces: Vec<String>,
    pub risk_level: String,
    pub description: String,
}

#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct ApprovalEvidence {
    pub ai_confidence: Number,
    pub ai_analysis: String,
    /// Success rate of earlier plans of this kind, from 0 to 1.
    pub historical_success_rate: Number,
    /// Number of earlier plans of this kind.
    pub previous_attempts: i32,
}

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct Vote {
    /// `name (api-key: identity)`. With an API key, the voter typed the name, and the server added
    /// the identity of the key. The identity of a signed-in person is `person:` and their id.
    pub approver: String,
    /// `approved` or `rejected`.
    pub decision: String,
    pub reason: Option<String>,
    pub at: Option<String>,
    /// The approval does not count, because the request requires signed-in people.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub ignored: bool,
}

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct ChangeWindow {
    pub open: bool,
    /// Next opening, if the window is closed. Absent if it never opens.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(format = DateTime)]
    pub opens_at: Option<String>,
}

/// The effect of a request on its workload.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct ApprovalDiff {
    /// The affected workload.
    pub workload: Option<ResourceRef>,
    /// Fields of the workload before and after the requested actions. Empty if the actions change
    /// none.
    pub lines: Vec<DiffLine>,
    /// Explains what is unknown, or why an action will fail.
    #[schema(value_type = Vec<String>)]
    pub notes: Vec<Phrase>,
    /// Describes how many replicas keep serving during the change.
    #[schema(value_type = Option<String>)]
    pub availability: Option<Phrase>,
    /// Commands that undo the change.
    pub undo: Vec<String>,
    /// Names the tool that manages the workload, and tells when it reverts the change.
    #[schema(value_type = Option<String>)]
    pub managed_by: Option<Phrase>,
}

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct DiffLine {
    pub change: LineChange,
    /// A field with its value, such as `memory: 768Mi`, indented like YAML. Secrets are masked.
    pub text: String,
}

#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum LineChange {
    Unchanged,
    Removed,
    Added,
}

// === impl Vote ===

impl Vote {
    pub fn voter(&self) -> Voter<'_> {
        Voter::of(&self.approver)
    }
}
