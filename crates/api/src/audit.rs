//! Audit events.

use crate::{
    Phrase,
    kind_info::{Filter, FilterValues, ISSUE, KindInfo, NAMESPACE, SearchFields},
};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The type of an event that `opsdeck fix` has written. The server cannot verify it.
pub const REPORTED_FIX: &str = "remediation_reported";
pub const INCIDENT_CREATED: &str = "issue_created";
pub const CHANNEL_TESTED: &str = "channel_tested";

pub static AUDIT_EVENTS: KindInfo = KindInfo {
    kind: "AuditEvent",
    api_kind: "AuditEvent",
    noun: "audit event",
    label: "Audit",
    list: "/audit",
    page: "/audit",
    page_query: "",
    default_namespace: None,
    filters: &[
        NAMESPACE,
        Filter::new("type", "Type", FilterValues::Text).suggest(&[
            (INCIDENT_CREATED, "Incident created"),
            ("issue_acknowledged", "Incident acknowledged"),
            ("issue_unacknowledged", "Incident unacknowledged"),
            ("issue_team_acknowledged", "Acknowledged by an affected team"),
            ("issue_team_unacknowledged", "Unacknowledged by an affected team"),
            ("issue_snoozed", "Incident snoozed"),
            ("issue_unsnoozed", "Incident unsnoozed"),
            ("issue_contained", "Incident contained"),
            ("issue_escalated", "Incident escalated"),
            ("issue_resolved", "Incident resolved"),
            ("issue_reopened", "Incident reopened"),
            ("issue_dismissed", "Incident dismissed"),
            ("issue_corrected", "Incident corrected"),
            ("issue_declared", "Incident declared"),
            ("log_rule_saved", "Log rule saved"),
            ("log_rule_deleted", "Log rule deleted"),
            ("silence_created", "Silence created"),
            ("silence_edited", "Silence edited"),
            ("silence_extended", "Silence extended"),
            ("silence_ended", "Silence ended"),
            ("issue_cause_changed", "Incident cause changed"),
            ("issue_assigned", "Incident assigned"),
            ("issue_commented", "Incident commented"),
            ("remediation_started", "Fix started"),
            ("remediation_completed", "Fix completed"),
            ("remediation_failed", "Fix failed"),
            ("remediation_proposed", "Fix proposed"),
            ("remediation_applied", "Fix applied"),
            ("remediation_reverted", "Fix reverted"),
            ("remediation_inconclusive", "Fix inconclusive"),
            ("remediation_undone", "Fix undone"),
            ("remediation_refused", "Fix refused"),
            ("remediation_withdrawn", "Fix withdrawn"),
            (REPORTED_FIX, "Fix reported, not verified"),
            ("pull_request_opened", "Pull request opened"),
            ("pull_request_refused", "Pull request refused"),
            ("pull_request_merged", "Pull request merged"),
            ("fixes_frozen", "Fixes frozen"),
            ("fixes_unfrozen", "Fixes unfrozen"),
            ("approval_requested", "Approval requested"),
            ("approval_voted", "Vote cast"),
            ("approval_approved", "Fix approved"),
            ("approval_rejected", "Fix rejected"),
            ("approval_expired", "Approval expired"),
            ("escalation_triggered", "Escalation triggered"),
            ("notification_sent", "Notification sent"),
            (CHANNEL_TESTED, "Channel tested"),
            ("notification_policy_enabled", "Notification policy enabled"),
            ("notification_policy_disabled", "Notification policy disabled"),
            ("escalation_level_reached", "Escalation level reached"),
            ("slo_violation", "SLO violation"),
            ("sla_breach", "SLA breach"),
            ("postmortem_created", "Post-mortem created"),
            ("postmortem_updated", "Post-mortem updated"),
            ("postmortem_edited", "Post-mortem edited"),
            ("postmortem_reviewed", "Post-mortem reviewed"),
            ("postmortem_closed", "Post-mortem closed"),
            ("postmortem_feedback", "Post-mortem feedback"),
            ("human_action_acknowledged", "Human action acknowledged"),
            ("runbook_generated", "Runbook generated"),
            ("runbook_created", "Runbook created"),
            ("runbook_updated", "Runbook updated"),
            ("runbook_deleted", "Runbook deleted"),
            ("instance_reprobed", "Instance reprobed"),
            ("instance_applied", "Instance applied"),
            ("explanation_requested", "Explanation requested"),
            ("investigation_started", "Investigation started"),
            ("investigation_stopped", "Investigation stopped"),
            ("investigation_ended", "Investigation ended"),
            ("finding_confirmed", "Finding confirmed"),
            ("finding_rejected", "Finding marked as wrong"),
            ("finding_verdict_withdrawn", "Verdict taken back"),
            ("tracker_issue_requested", "Tracker issue requested"),
            ("tracker_issue_opened", "Tracker issue opened"),
            ("tracker_issue_failed", "Tracker issue failed"),
            ("tracker_issue_updated", "Tracker issue updated"),
            ("tracker_pull_request_linked", "Pull request linked"),
            ("code_fix_started", "Code fix started"),
            ("code_fix_stopped", "Code fix stopped"),
            ("code_fix_finished", "Code fix finished"),
            ("code_fix_approved", "Code fix approved"),
            ("code_fix_published", "Code fix published"),
            ("code_fix_discarded", "Code fix discarded"),
            ("drill_started", "Drill started"),
            ("drill_ended", "Drill ended"),
            ("logs_read", "Logs read"),
            ("recording_imported", "Recording imported"),
            ("retention_applied", "Retention applied"),
            ("cluster_connected", "Cluster connected"),
            ("cluster_disconnected", "Cluster disconnected"),
            ("pattern_learned", "Pattern learned"),
            ("config_changed", "Configuration changed"),
            ("key_created", "API key created"),
            ("key_revoked", "API key revoked"),
            ("session_ended", "Session ended"),
        ]),
        Filter::new(
            "severity",
            "Severity",
            FilterValues::Any(&[("critical", "Critical"), ("warning", "Warning"), ("info", "Info")]),
        ),
        Filter::new("resource", "Object", FilterValues::Text),
        ISSUE,
        Filter::new("actor", "User", FilterValues::Text),
    ],
    has_period: true,
    sort_fields: &[
        "eventType",
        "severity",
        "correlationId",
        "actorType",
        "actorName",
        "resourceKind",
        "resourceName",
        "resourceNamespace",
        "timestamp",
        "shownTitle",
        "shownObject",
    ],
    csv_columns: &[
        "timestamp",
        "eventType",
        "severity",
        "actorType",
        "actorName",
        "resourceKind",
        "resourceName",
        "resourceNamespace",
        "correlationId",
        "detail",
        "name",
        "namespace",
        "creationTimestamp",
        "actorIssuer",
        "actorSubject",
        "actorId",
        "note",
        "issueTitle",
    ],
    search: SearchFields {
        title: "/eventType",
        texts: &[
            "/detail",
            "/resourceName",
            "/actorName",
            "/actorSubject",
            "/correlationId",
        ],
        ..SearchFields::DEFAULT
    },
};

#[serde_with::apply(String => #[serde(default, skip_serializing_if = "String::is_empty")])]
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct AuditEventItem {
    #[serde_with(skip_apply)]
    pub name: String,
    #[serde_with(skip_apply)]
    pub namespace: String,
    pub event_type: String,
    /// `info`, `warning` or `critical`.
    pub severity: String,
    /// Name of the related incident.
    pub correlation_id: String,
    /// The title of the incident, in lists, if Opsdeck has opened it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub issue_title: Option<String>,
    /// `system`, `user` or `controller`.
    pub actor_type: String,
    pub actor_name: String,
    /// The OpenID provider of a person. Absent for an API key or a controller.
    pub actor_issuer: String,
    /// Identifies the person at that provider.
    pub actor_subject: String,
    /// The id of the person, as in their votes. It derives from issuer and subject.
    pub actor_id: String,
    pub resource_kind: String,
    pub resource_name: String,
    pub resource_namespace: String,
    /// Details as `key=value` pairs, separated by `; `. Secrets are masked as `***`.
    #[serde(default, skip_serializing_if = "str::is_empty")]
    #[schema(value_type = String)]
    pub detail: Phrase,
    /// The resolution, reason or assignee that a person has entered for an incident, or the report
    /// of `opsdeck fix`.
    pub note: String,
    /// A person has confirmed the finding of a model as the cause. Absent if false.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub confirms_finding: bool,
    /// Time as stored, which may not be valid RFC 3339.
    pub timestamp: String,
    #[schema(format = DateTime)]
    #[serde_with(skip_apply)]
    pub creation_timestamp: String,
}

/// Returns the words with which pages show a known type of event.
pub fn type_label(event_type: &str) -> Option<&'static str> {
    let mut types = AUDIT_EVENTS.filter("type")?.suggestions.iter();
    types.find(|(value, _)| *value == event_type).map(|(_, label)| *label)
}
