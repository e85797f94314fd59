//! Policies for approvals, notifications, escalation and response times.

use crate::kind_info::{KindInfo, NAMESPACE, SearchFields};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use utoipa::ToSchema;

/// Annotation of an ApprovalPolicy or ApprovalRequest that lets only signed-in people approve. The
/// operator's CRD would prune a new field.
pub const REQUIRE_SIGN_IN: &str = "opsdeck.io/require-sign-in";

/// Reads the value of [`REQUIRE_SIGN_IN`]. A misspelled value must not turn the rule off.
pub fn requires_sign_in(annotation: Option<&str>) -> bool {
    annotation.is_some_and(|value| value != "false")
}

const CSV_COLUMNS: &[&str] = &[
    "name",
    "namespace",
    "kind",
    "spec",
    "status",
    "creationTimestamp",
    "requiresSignIn",
];

pub static APPROVAL_POLICIES: KindInfo = KindInfo {
    kind: "ApprovalPolicy",
    api_kind: "ApprovalPolicy",
    noun: "ApprovalPolicy",
    label: "Approval policies",
    list: "/policies/approval",
    page: "/policies",
    page_query: "?kind=approval",
    default_namespace: None,
    filters: &[NAMESPACE],
    has_period: false,
    sort_fields: &[],
    csv_columns: CSV_COLUMNS,
    search: SearchFields::DEFAULT,
};

pub static NOTIFICATION_POLICIES: KindInfo = KindInfo {
    kind: "NotificationPolicy",
    api_kind: "NotificationPolicy",
    noun: "NotificationPolicy",
    label: "Notification policies",
    list: "/policies/notification",
    page: "/policies",
    page_query: "?kind=notification",
    default_namespace: None,
    filters: &[NAMESPACE],
    has_period: false,
    sort_fields: &[],
    csv_columns: CSV_COLUMNS,
    search: SearchFields::DEFAULT,
};

pub static ESCALATION_POLICIES: KindInfo = KindInfo {
    kind: "EscalationPolicy",
    api_kind: "EscalationPolicy",
    noun: "EscalationPolicy",
    label: "Escalation policies",
    list: "/policies/escalation",
    page: "/policies",
    page_query: "?kind=escalation",
    default_namespace: None,
    filters: &[NAMESPACE],
    has_period: false,
    sort_fields: &[],
    csv_columns: CSV_COLUMNS,
    search: SearchFields::DEFAULT,
};

pub static INCIDENT_SLAS: KindInfo = KindInfo {
    kind: "IncidentSLA",
    api_kind: "IncidentSLA",
    noun: "IncidentSLA",
    label: "SLAs",
    list: "/policies/sla",
    page: "/policies",
    page_query: "?kind=sla",
    default_namespace: None,
    filters: &[NAMESPACE],
    has_period: false,
    sort_fields: &[],
    csv_columns: CSV_COLUMNS,
    search: SearchFields {
        severity: "/spec/severity",
        ..SearchFields::DEFAULT
    },
};

#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct PolicyItem {
    pub name: String,
    pub namespace: String,
    /// `ApprovalPolicy`, `NotificationPolicy`, `EscalationPolicy` or `IncidentSLA`.
    pub kind: String,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    #[schema(format = DateTime)]
    pub creation_timestamp: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Object>)]
    pub spec: Option<Value>,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Object>)]
    pub status: Option<Value>,
    /// An ApprovalPolicy lets only signed-in people approve.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub requires_sign_in: bool,
}
