//! Remediation plans. Each plan is one attempt to fix an incident.

use crate::{Action, approval::IssueName, fix::FixState};
use crate::{
    Phrase,
    kind_info::{Choice, Filter, FilterValues, ISSUE, KindInfo, NAMESPACE, SearchFields},
};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The values of the filter `stage`, with the words that the list shows.
const STAGES: &[Choice] = &[
    ("Preparing", "Preparing"),
    ("Pending", "Pending"),
    ("Suggested", "Suggested"),
    ("FixReady", "Fix ready"),
    ("Approved", "Approved"),
    ("WaitingForMerge", "Waiting for merge"),
    ("Applying", "Applying"),
    ("Verifying", "Verifying"),
    ("Fixed", "Fixed"),
    ("Completed", "Completed"),
    ("Contained", "Contained"),
    ("Inconclusive", "Inconclusive"),
    ("Failed", "Failed"),
    ("Undoing", "Undoing"),
    ("Undone", "Undone"),
    ("RolledBack", "Rolled back"),
    ("Refused", "Refused"),
    ("Rejected", "Rejected"),
    ("Expired", "Expired"),
    ("Withdrawn", "Withdrawn"),
    ("NotApplied", "Not applied"),
];

pub static REMEDIATIONS: KindInfo = KindInfo {
    kind: "RemediationPlan",
    api_kind: "RemediationPlan",
    noun: "remediation plan",
    label: "Fixes",
    list: "/remediations",
    page: "/remediations",
    page_query: "",
    default_namespace: Some("default"),
    filters: &[
        NAMESPACE,
        Filter::new(
            "state",
            "ChatCLI state",
            FilterValues::Any(&[
                ("Pending", "Pending"),
                ("WaitingApproval", "Fix ready"),
                ("Executing", "Applying"),
                ("Verifying", "Verifying"),
                ("Completed", "Completed"),
                ("Failed", "Failed or not applied"),
                ("RolledBack", "Rolled back"),
            ]),
        ),
        Filter::new("stage", "State", FilterValues::Any(STAGES)),
        ISSUE,
        Filter::new("started", "Started", FilterValues::Flag),
        Filter::new("waiting", "Waiting for approval", FilterValues::Flag),
    ],
    has_period: false,
    sort_fields: &[
        "issueRef",
        "attempt",
        "strategy",
        "state",
        "startedAt",
        "completedAt",
        "agenticMode",
        "agenticStepCount",
        "shownTitle",
        "shownIncident",
        "shownState",
    ],
    csv_columns: &[
        "name",
        "namespace",
        "issueRef",
        "attempt",
        "strategy",
        "state",
        "startedAt",
        "completedAt",
        "result",
        "agenticMode",
        "agenticStepCount",
        "actions",
        "creationTimestamp",
        "fixState",
        "title",
        "issueTitle",
        "undoes",
        "sharedIssue",
    ],
    search: SearchFields {
        title: "/strategy",
        texts: &["/issueRef", "/result"],
        ..SearchFields::DEFAULT
    },
};

#[serde_with::apply(Option => #[serde(skip_serializing_if = "Option::is_none")])]
#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct RemediationItem {
    pub name: String,
    pub namespace: String,
    pub issue_ref: String,
    /// The title of the incident, in lists, if Opsdeck has opened it.
    pub issue_title: Option<String>,
    /// The shared incident, in lists, if the fix is for one of its workloads.
    pub shared_issue: Option<IssueName>,
    pub attempt: i32,
    #[schema(value_type = String)]
    pub strategy: Phrase,
    /// `Failed` also stands for a fix that never ran.
    pub state: String,
    /// The exact state of a fix that Opsdeck runs.
    pub fix_state: Option<FixState>,
    /// The title of a fix that Opsdeck runs.
    #[schema(value_type = Option<String>)]
    pub title: Option<Phrase>,
    /// The name of the plan that this one undoes.
    pub undoes: Option<String>,
    #[schema(format = DateTime)]
    pub started_at: Option<String>,
    #[schema(format = DateTime)]
    pub completed_at: Option<String>,
    #[serde(default, skip_serializing_if = "str::is_empty")]
    #[schema(value_type = String)]
    pub result: Phrase,
    pub agentic_mode: bool,
    pub agentic_step_count: i32,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub actions: Vec<Action>,
    #[schema(format = DateTime)]
    pub creation_timestamp: String,
}

#[serde_with::apply(Vec => #[serde(default, skip_serializing_if = "Vec::is_empty")])]
#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct RemediationDetail {
    #[serde(flatten)]
    pub item: RemediationItem,
    #[schema(value_type = Vec<String>)]
    pub safety_constraints: Vec<Phrase>,
    pub evidence: Vec<EvidenceItem>,
    pub rollback_performed: bool,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub rollback_result: String,
    pub agentic_history: Vec<AgenticStep>,
}

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct EvidenceItem {
    #[serde(rename = "type")]
    pub kind: String,
    #[schema(value_type = String)]
    pub data: Phrase,
    pub timestamp: String,
}

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct AgenticStep {
    pub step_number: i32,
    pub ai_message: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub action: Option<Action>,
    pub observation: String,
    pub timestamp: String,
}

// === impl RemediationItem ===

impl RemediationItem {
    /// Returns the value of the filter `stage`. None for a state that only a newer operator knows.
    pub fn stage(&self) -> Option<&'static str> {
        let word = match (self.fix_state, self.state.as_str()) {
            _ if self.has_contained() => "Contained",
            (Some(state), _) => state.label(),
            _ if self.is_dropped() => "NotApplied",
            (None, "") => "Pending",
            (None, "WaitingApproval") => "FixReady",
            (None, "Executing") => "Applying",
            (None, state) => state,
        };
        let stage = STAGES.iter().find(|(value, label)| word == *value || word == *label);
        stage.map(|(value, _)| *value)
    }

    /// Returns whether the fix has only stopped the damage. The other inconclusive fixes that are
    /// `Completed` have changed nothing, or never started.
    pub fn has_contained(&self) -> bool {
        self.fix_state == Some(FixState::Inconclusive)
            && self.state == "Completed"
            && self.started_at.is_some()
            && self.actions.iter().any(|it| it.params.contains_key("containment"))
    }

    /// Returns the namespace and the name of the incident that pages link to.
    pub fn incident(&self) -> (&str, &str) {
        match &self.shared_issue {
            Some(issue) => (&issue.namespace, &issue.name),
            None => (&self.namespace, &self.issue_ref),
        }
    }

    /// Returns whether the fix has ended before it ran.
    pub fn is_dropped(&self) -> bool {
        self.state == "Failed" && self.started_at.is_none()
    }
}
