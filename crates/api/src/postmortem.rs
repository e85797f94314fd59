//! Post-mortems.

use crate::kind_info::{Filter, FilterValues, ISSUE, KindInfo, NAMESPACE, SEVERITY, SearchFields};
use crate::{
    Number, ResourceRef,
    diagnosis::IncidentDiagnosis,
    history::{Happening, IncidentEvent},
    incident::{IncidentItem, TimelineItem},
};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use utoipa::ToSchema;

/// The type of a comment on the incident in the timeline of its post-mortem.
pub const COMMENT_ENTRY: &str = "commented";

pub static POSTMORTEMS: KindInfo = KindInfo {
    kind: "PostMortem",
    api_kind: "PostMortem",
    noun: "postmortem",
    label: "Post-mortems",
    list: "/postmortems",
    page: "/postmortems",
    page_query: "",
    default_namespace: Some("default"),
    filters: &[
        NAMESPACE,
        SEVERITY,
        Filter::new(
            "state",
            "State",
            FilterValues::Any(&[("Open", "Open"), ("InReview", "In review"), ("Closed", "Closed")]),
        ),
        ISSUE,
    ],
    has_period: true,
    sort_fields: &[
        "title",
        "issueRef",
        "resource",
        "severity",
        "state",
        "summary",
        "generatedAt",
        "reviewedAt",
        "requiresHumanAction",
        "shownTitle",
        "shownResource",
        "shownState",
    ],
    csv_columns: &[
        "name",
        "namespace",
        "issueRef",
        "resource",
        "severity",
        "state",
        "summary",
        "rootCause",
        "impact",
        "duration",
        "lessonsLearned",
        "preventionActions",
        "timeline",
        "actionsExecuted",
        "cascadeChain",
        "blastRadius",
        "feedback",
        "requiresHumanAction",
        "requiredAction",
        "chaosInduced",
        "chaosExperiment",
        "generatedAt",
        "reviewedAt",
        "creationTimestamp",
        "title",
        "cluster",
        "evidence",
        "revision",
        "reopened",
        "followUps",
    ],
    search: SearchFields {
        title: "/title",
        texts: &["/summary", "/resource", "/issueRef"],
        ..SearchFields::DEFAULT
    },
};

#[serde_with::apply(
    Vec => #[serde(default, skip_serializing_if = "Vec::is_empty")],
    Option => #[serde(skip_serializing_if = "Option::is_none")],
    bool => #[serde(default, skip_serializing_if = "std::ops::Not::not")],
)]
#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct PostMortemItem {
    pub name: String,
    pub namespace: String,
    /// The number and the description of the incident.
    #[serde(default)]
    pub title: String,
    /// The name of the cluster. Only if Opsdeck has written the post-mortem.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub cluster: String,
    /// Changes with each text that people can edit. Send it with an edit.
    #[serde(default)]
    pub revision: String,
    /// With `lang`: `summary`, `rootCause` and `impact`, unless a person has edited them.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub translations: BTreeMap<String, String>,
    pub issue_ref: String,
    pub resource: ResourceRef,
    pub severity: String,
    pub state: String,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub summary: String,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub root_cause: String,
    /// The deciding line of the log, or else the deciding fact.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub evidence: String,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub impact: String,
    /// Text such as `12m34s`.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub duration: String,
    pub lessons_learned: Vec<String>,
    /// The texts of the follow-ups.
    pub prevention_actions: Vec<String>,
    pub follow_ups: Vec<FollowUp>,
    pub timeline: Vec<TimelineItem>,
    pub actions_executed: Vec<ExecutedAction>,
    /// Sequence of failures, the first cause first.
    pub cascade_chain: Vec<String>,
    /// Other resources that were affected.
    pub blast_radius: Vec<AffectedResource>,
    pub feedback: Option<Feedback>,
    /// The notes of all reviews and closings, oldest first.
    pub review_notes: Vec<ReviewNote>,
    #[schema(format = DateTime)]
    pub generated_at: Option<String>,
    #[schema(format = DateTime)]
    pub reviewed_at: Option<String>,
    #[schema(format = DateTime)]
    pub creation_timestamp: String,
    pub requires_human_action: bool,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub required_action: String,
    pub chaos_induced: bool,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub chaos_experiment: String,
    /// The incident has reopened, and its next resolution updates the post-mortem.
    pub reopened: bool,
    /// The path and the graph, for the page. Only in the response to a GET of one post-mortem.
    #[schema(value_type = Option<Object>)]
    pub picture: Option<Box<IncidentPicture>>,
    /// The events of the incident, without machinery. Only in the response to a GET of one
    /// post-mortem.
    pub events: Vec<IncidentEvent>,
}

impl PostMortemItem {
    /// Returns the number and the page of the incident's latest issue in GitHub, GitLab or Gitea.
    pub fn tracker_issue(&self) -> Option<(u64, &str)> {
        self.events.iter().rev().find_map(|event| match &event.kind {
            Happening::IssueOpened { number, url } => Some((*number, url.as_str())),
            _ => None,
        })
    }
}

/// The path and the graph of an incident, limited to its namespace. Other members are empty.
#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct IncidentPicture {
    pub incident: IncidentItem,
    pub diagnosis: IncidentDiagnosis,
    /// The times at which fixes were applied, oldest first.
    pub fix_times: Vec<String>,
}

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct FollowUp {
    /// Changes with the text.
    pub id: String,
    pub text: String,
    pub owner: Option<String>,
    #[schema(format = Date)]
    pub due: Option<String>,
    pub done: bool,
    /// The issue in GitHub, GitLab or Gitea.
    #[serde(default, rename = "trackerIssue", skip_serializing_if = "Option::is_none")]
    pub tracker_issue: Option<crate::tracker::TrackerIssue>,
}

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct ReviewNote {
    pub by: String,
    pub text: String,
}

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct AffectedResource {
    pub resource: ResourceRef,
    pub impact: String,
    pub severity: String,
}

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct ExecutedAction {
    pub action: String,
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub params: BTreeMap<String, String>,
    /// `success`, `failed`, `inconclusive` or `undone`.
    pub result: String,
    pub detail: String,
    pub timestamp: String,
}

impl ExecutedAction {
    /// Returns the detail, which starts with the title of a fix, and then the action.
    pub fn description(&self) -> String {
        let params = self.params.iter().map(|(name, value)| format!(" {name}={value}"));
        format!("{} ({}{})", self.detail, self.action, params.collect::<String>())
    }
}

#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct Feedback {
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub override_root_cause: String,
    /// From 1 to 5.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub remediation_accuracy: Option<Number>,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub comments: String,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub provided_by: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(format = DateTime)]
    pub provided_at: Option<String>,
}
