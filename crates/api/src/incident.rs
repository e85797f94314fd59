//! Incidents: the `Issue` resource as the API shows it.

use crate::{
    Phrase,
    kind_info::{Filter, FilterValues, KindInfo, NAMESPACE, SEVERITY, SearchFields},
};
use crate::{Query, ResourceRef, WorkloadKind};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use utoipa::ToSchema;

/// Label with the number of an incident.
pub const NUMBER_LABEL: &str = "platform.chatcli.io/inc-id";
pub const NUMBER_PREFIX: &str = "INC-";
/// The cause of an incident that an alert has opened, until the diagnosis finds a problem.
pub const ALERT_CAUSE: &str = "Alert";
/// The cause of an incident that a service level objective has opened.
pub const SLO_CAUSE: &str = "ErrorBudget";
/// The cause of an incident that a hub has opened for a cluster that it cannot read.
pub const SILENT_CLUSTER_CAUSE: &str = "ClusterUnreachable";
/// The cause of an incident that a person has declared.
pub const DECLARED_CAUSE: &str = "Declared";
/// The cause of the incident about a time in which Opsdeck could not write to its cluster.
pub const WRITE_OUTAGE_CAUSE: &str = "ClusterNotWritable";
/// The resolution of an incident that a person has resolved without a text.
pub const DEFAULT_RESOLUTION: &str = "Manually resolved via dashboard";
/// The cause of the incident about emptied Secrets of Opsdeck.
pub const LOST_STATE_CAUSE: &str = "StateLost";

const fn kind_choice(kind: WorkloadKind) -> (&'static str, &'static str) {
    (kind.name(), kind.name())
}

pub static INCIDENTS: KindInfo = KindInfo {
    kind: "Issue",
    api_kind: "Incident",
    noun: "issue",
    label: "Incidents",
    list: "/incidents",
    page: "/incidents",
    page_query: "",
    default_namespace: None,
    filters: &[
        NAMESPACE,
        SEVERITY,
        Filter::new(
            "state",
            "ChatCLI state",
            FilterValues::Any(&[
                ("Detected", "Detected"),
                ("Analyzing", "Analyzing"),
                ("Remediating", "Fixing"),
                ("Contained", "Contained"),
                ("Escalated", "Escalated"),
                (NO_STATE, "No state"),
                ("Failed", "Failed"),
                ("Resolved", "Resolved"),
            ]),
        ),
        Filter::new("stage", "State", FilterValues::Any(&STAGES)),
        Filter::new("kind", "Kind", FilterValues::Texts).suggest(&[
            kind_choice(WorkloadKind::Deployment),
            kind_choice(WorkloadKind::StatefulSet),
            kind_choice(WorkloadKind::DaemonSet),
            kind_choice(WorkloadKind::Job),
            kind_choice(WorkloadKind::CronJob),
            ("Node", "Node"),
        ]),
        Filter::new("resource", "Resource", FilterValues::Texts),
        Filter::new("owner", "Owner", FilterValues::Texts),
        Filter::new("cause", "Cause", FilterValues::Texts),
        Filter::new("open", "Open", FilterValues::Flag),
        Filter::new("acknowledged", "Acknowledged", FilterValues::Flag),
        Filter::new("chaos", "Chaos experiments", FilterValues::Flag),
        Filter::new("snoozed", "Snoozed", FilterValues::Flag),
        Filter::new("silenced", "Silenced", FilterValues::Flag),
    ],
    has_period: true,
    sort_fields: &[
        "severity",
        "source",
        "signalType",
        "resource",
        "description",
        "riskScore",
        "state",
        "detectedAt",
        "resolvedAt",
        "remediationAttempts",
        "acknowledged",
        "snoozed",
        "shownTitle",
        "shownOwner",
        "shownState",
        "shownRisk",
        "shownAttempts",
        "shownStart",
    ],
    csv_columns: &[
        "name",
        "namespace",
        "severity",
        "state",
        "source",
        "signalType",
        "resource",
        "description",
        "riskScore",
        "detectedAt",
        "resolvedAt",
        "resolution",
        "remediationAttempts",
        "maxRemediationAttempts",
        "acknowledged",
        "snoozed",
        "requiresHumanAction",
        "requiredAction",
        "chaosInduced",
        "chaosExperiment",
        "creationTimestamp",
        "labels",
        "annotations",
        "cause",
        "assigned",
        "comments",
        "causeSummary",
        "silenced",
        "uncappedSeverity",
        "correction",
        "owner",
    ],
    search: SearchFields {
        title: "/description",
        texts: &["/resource", "/causeSummary", "/signalType", "/namespace"],
        ..SearchFields::DEFAULT
    },
};

/// Value of the filter `state` for an Issue without a status, as `kubectl apply` creates it. The
/// ChatCLI operator's API does not select it with `Detected`.
pub const NO_STATE: &str = "NoState";

/// States of open incidents.
pub const UNRESOLVED: [&str; 6] = [
    "Detected",
    "Analyzing",
    "Remediating",
    "Contained",
    "Escalated",
    NO_STATE,
];

/// The name and the label of each [`Stage`], in the order of the variants.
const STAGES: [(&str, &str); 6] = [
    ("Broken", "Broken"),
    ("FixReady", "Fix ready"),
    ("Applying", "Applying"),
    ("Recovering", "Recovering"),
    ("Resolved", "Resolved"),
    ("Closed", "Closed"),
];

/// Returns the query for unresolved incidents.
pub fn unresolved() -> Query {
    let states = UNRESOLVED.into_iter();
    states.fold(Query::default(), |query, state| query.and("state", state))
}

/// Returns the query for the incidents that the navigation, the list and the overview count.
pub fn counted() -> Query {
    unresolved().with("snoozed", "false").with("chaos", "false")
}

/// Returns the query for unresolved incidents that are neither snoozed nor silenced.
pub fn active() -> Query {
    unresolved().with("snoozed", "false").with("silenced", "false")
}

#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct IncidentItem {
    pub name: String,
    /// For example `INC-20260923-007`. Absent for a moment after the incident is opened.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub number: Option<String>,
    pub namespace: String,
    /// One line that names the problem, such as `checkout: out of memory`.
    #[serde(default, skip_serializing_if = "str::is_empty")]
    #[schema(value_type = String)]
    pub title: Phrase,
    pub severity: String,
    pub source: String,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub signal_type: String,
    pub resource: ResourceRef,
    /// The team, from a label of the workload or of its namespace.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub owner: Option<String>,
    /// Cause that the diagnosis has found, such as `ImageNotFound`.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub cause: String,
    /// The start of the explanation of the cause. `/incidents/{name}/diagnosis` has all of it.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub cause_summary: String,
    #[schema(value_type = String)]
    pub description: Phrase,
    pub risk_score: i32,
    /// Empty until the operator has processed the incident.
    pub state: String,
    #[serde(default)]
    pub status: IncidentStatus,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(format = DateTime)]
    pub detected_at: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(format = DateTime)]
    pub resolved_at: Option<String>,
    #[serde(default, skip_serializing_if = "str::is_empty")]
    #[schema(value_type = String)]
    pub resolution: Phrase,
    /// Absent unless the incident is resolved.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ending: Option<IncidentEnding>,
    /// Absent unless a person has resolved the incident.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub resolved_by: Option<String>,
    /// Present from a person's reopening until a person resolves the incident.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reopened: Option<Reopened>,
    pub remediation_attempts: i32,
    pub max_remediation_attempts: i32,
    #[schema(format = DateTime)]
    pub creation_timestamp: String,
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub labels: BTreeMap<String, String>,
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub annotations: BTreeMap<String, String>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub chaos_induced: bool,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub chaos_experiment: String,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub requires_human_action: bool,
    #[serde(default, skip_serializing_if = "str::is_empty")]
    #[schema(value_type = String)]
    pub required_action: Phrase,
    pub acknowledged: Option<Acknowledged>,
    /// Null once the snooze has expired, or the incident is closed.
    pub snoozed: Option<Snoozed>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub silenced: Option<crate::silence::Silenced>,
    /// The severity of the Issue, if a highest severity has lowered `severity`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub uncapped_severity: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub correction: Option<Correction>,
    /// The name of its post-mortem, which is at `/postmortems/{name}` in the same namespace.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub post_mortem: Option<String>,
    /// The issue in GitHub, GitLab or Gitea.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tracker_issue: Option<crate::tracker::TrackerIssue>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub assigned: Option<Assigned>,
    /// The latest comments, oldest first. The audit log has all of them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub comments: Vec<Comment>,
    /// Present if the cause is common to several workloads, and is none of them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub shared: Option<crate::member::SharedExtent>,
    /// Absent if the incident has no record of a page.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub paged: Option<Paged>,
}

/// The pages for an incident.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct Paged {
    /// Oldest first. Pages to several channels within a minute count once.
    pub times: Vec<String>,
    /// The type of the channel that has got the latest page, such as `pagerduty`.
    #[serde(rename = "type")]
    pub kind: String,
}

/// The stage of an incident and the times of its outage.
#[serde_with::apply(Option => #[serde(skip_serializing_if = "Option::is_none")])]
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct IncidentStatus {
    pub stage: Stage,
    /// Tells more about the stage.
    pub waits_for: Option<WaitsFor>,
    /// The incident is closed, but Opsdeck has not seen its problem end.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub problem_persists: bool,
    /// The incident was closed while its workload stayed down, so `endedAt` and `durationSeconds`
    /// describe only the incident. Unlike `problemPersists`, this stays true after a late recovery.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub closed_early: bool,
    #[schema(format = DateTime)]
    pub began_at: String,
    /// The start of the latest relapse. Absent if there was none.
    #[schema(format = DateTime)]
    pub relapsed_at: Option<String>,
    /// The time at which the workload served again, or else the incident was closed.
    #[schema(format = DateTime)]
    pub ended_at: Option<String>,
    /// The time from `beganAt` to `endedAt`, without the time between relapses.
    pub duration_seconds: Option<i64>,
    /// The start and the end of each period between a recovery and a relapse, oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(value_type = Vec<Vec<String>>)]
    pub recoveries: Vec<(String, String)>,
}

#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, Ord, PartialEq, PartialOrd, Serialize, ToSchema)]
pub enum Stage {
    /// The problem lasts, and no fix waits or runs.
    #[default]
    Broken,
    /// A fix waits for a person or for its turn.
    FixReady,
    /// A fix runs, and the workload does not serve yet.
    Applying,
    /// The workload serves again. The incident stays open while Opsdeck watches it.
    Recovering,
    Resolved,
    /// The ChatCLI operator has given up, and has set the state `Failed`.
    Closed,
}

#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub enum WaitsFor {
    /// In `FixReady`: the fix is approved, and waits for a change window, the end of a freeze, or
    /// another fix.
    FixStart,
    /// In `Recovering`: a person has reopened the incident, so only a person resolves it.
    Resolution,
}

/// The way in which an incident was resolved. The text of the resolution has no effect on it.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub enum IncidentEnding {
    /// The problem or the alert has ended without a proven fix.
    Recovered,
    /// A fix has been proven.
    Fixed,
    /// The outage continues in another incident.
    Superseded,
    /// The workload was deleted.
    Deleted,
    /// The sender of the alert has fallen silent.
    Expired,
    /// The objective or the registration of the cluster was deleted or disabled, or the annotation
    /// `opsdeck.io/ignore` excludes the object.
    Unwatched,
    /// A person has resolved the incident.
    Manual,
    /// A person has said that it was not an incident.
    Dismissed,
    /// The ChatCLI operator or another client of the cluster has resolved the incident.
    #[serde(other)]
    External,
}

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct Acknowledged {
    pub by: String,
    #[schema(format = DateTime)]
    pub at: String,
    /// The outage affects namespaces in which this person is no operator. Their pagers still ring.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub partial: bool,
    /// A failed fix or a breached SLA has paged since. Another acknowledgement silences that alert.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub outdated: bool,
}

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct Snoozed {
    pub by: String,
    #[schema(format = DateTime)]
    pub until: String,
}

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct Reopened {
    pub by: String,
    #[schema(format = DateTime)]
    pub at: String,
    pub reason: String,
}

/// The severity and the cause of an incident according to a person.
#[serde_with::apply(Option => #[serde(skip_serializing_if = "Option::is_none")])]
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct Correction {
    pub severity: Option<String>,
    /// The severity before the first correction.
    pub original_severity: Option<String>,
    pub cause: Option<String>,
    /// The cause is the finding of a model, which a person has confirmed.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub confirms_finding: bool,
    pub by: String,
    #[schema(format = DateTime)]
    pub at: String,
}

/// A period in which an incident had the same state and severity.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct StatePeriod {
    pub state: String,
    pub severity: String,
    #[schema(format = DateTime)]
    pub from: String,
    /// Null if the period has not ended.
    #[schema(format = DateTime)]
    pub to: Option<String>,
}

/// The person who works on the incident.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct Assigned {
    pub to: String,
    pub by: String,
    #[schema(format = DateTime)]
    pub at: String,
}

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct Comment {
    pub by: String,
    #[schema(format = DateTime)]
    pub at: String,
    pub text: String,
    /// Absent for a note.
    #[serde(default, skip_serializing_if = "CommentKind::is_note")]
    pub kind: CommentKind,
}

/// The purpose of a comment.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum CommentKind {
    /// An operator's note for approvers. It is a remark on the fixes of the incident.
    #[default]
    Note,
    /// An operator's status note.
    Status,
    /// The comment of somebody who is no operator of the incident.
    Commenter,
}

impl CommentKind {
    pub fn is_note(&self) -> bool {
        *self == Self::Note
    }
}

/// An entry in the timeline of a post-mortem.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct TimelineItem {
    pub timestamp: String,
    #[serde(rename = "type")]
    pub kind: String,
    pub detail: String,
}

// === impl IncidentEnding ===

impl IncidentEnding {
    /// Returns whether Opsdeck has seen the problem end. After other endings, it can remain.
    pub fn is_verified(self) -> bool {
        matches!(self, Self::Recovered | Self::Fixed | Self::Superseded | Self::Deleted)
    }
}

// === impl Correction ===

impl Correction {
    /// Returns whether the person has only confirmed a finding, and has corrected nothing.
    pub fn is_confirmation(&self) -> bool {
        self.confirms_finding && self.severity.is_none()
    }
}

// === impl Stage ===

impl Stage {
    pub fn as_str(self) -> &'static str {
        STAGES[self as usize].0
    }

    pub fn label(self) -> &'static str {
        STAGES[self as usize].1
    }
}

// === impl WaitsFor ===

impl WaitsFor {
    pub fn label(self) -> &'static str {
        match self {
            Self::FixStart => "Fix approved",
            Self::Resolution => "Healthy",
        }
    }
}

// === impl IncidentStatus ===

impl IncidentStatus {
    /// Returns the words that pages, terminals and chats show for the status.
    pub fn label(&self) -> &'static str {
        self.waits_for.map_or(self.stage.label(), WaitsFor::label)
    }

    /// Returns the end of the outage. None while it lasts, and if it has outlasted the incident.
    pub fn outage_ended_at(&self) -> Option<&String> {
        if self.closed_early {
            None
        } else {
            self.ended_at.as_ref()
        }
    }
}

// === impl IncidentItem ===

impl IncidentItem {
    pub fn is_open(&self) -> bool {
        !matches!(self.status.stage, Stage::Resolved | Stage::Closed)
    }

    pub fn is_share(&self) -> bool {
        crate::member::is_share(&self.name)
    }

    /// Returns whether an alert, an SLO, a hub or a person has opened the incident without a cause.
    pub fn is_symptom(&self) -> bool {
        matches!(
            self.cause.as_str(),
            ALERT_CAUSE | SLO_CAUSE | SILENT_CLUSTER_CAUSE | DECLARED_CAUSE | WRITE_OUTAGE_CAUSE | LOST_STATE_CAUSE
        )
    }

    /// Returns the selectors of a silence for this problem. None if no silence can cover it.
    pub fn silence_selectors(&self) -> Option<Vec<(&'static str, &str)>> {
        let ResourceRef { kind, name, namespace } = &self.resource;
        let mut selectors = match kind.as_str() {
            "Node" => vec![("node", name.as_str())],
            _ => vec![("namespace", namespace.as_str()), ("workload", name)],
        };
        selectors.push(("cause", &self.cause));
        selectors.retain(|(_, value)| !value.is_empty());
        (self.cause != DECLARED_CAUSE && !self.is_share()).then_some(selectors)
    }

    /// Returns a number that is unique in all namespaces. Only incidents of Opsdeck have a cause.
    /// The ChatCLI operator counts per namespace, so its numbers get the namespace as a suffix.
    pub fn number(&self) -> Option<String> {
        let number = self.labels.get(NUMBER_LABEL)?;
        Some(match self.cause.as_str() {
            "" => format!("{number}-{}", self.namespace),
            _ => number.clone(),
        })
    }
}

/// Starts the name under which a workload has its fixes while the incident of a shared change
/// stands for it. No Issue is stored under that name.
pub const PART_PREFIX: &str = "part.";

#[cfg(test)]
mod tests {
    use super::{INCIDENTS, UNRESOLVED};

    #[test]
    fn unresolved_states_are_filter_values() {
        let states = INCIDENTS.filter("state").unwrap().choices().iter();
        let states: Vec<_> = states.map(|(value, _)| *value).collect();
        assert_eq!(states, [&UNRESOLVED[..], &["Failed", "Resolved"]].concat());
    }
}
