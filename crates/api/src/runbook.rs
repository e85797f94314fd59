//! Runbooks.

use crate::kind_info::{KindInfo, NAMESPACE, SearchFields};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use utoipa::ToSchema;

pub static RUNBOOKS: KindInfo = KindInfo {
    kind: "Runbook",
    api_kind: "Runbook",
    noun: "runbook",
    label: "Runbooks",
    list: "/runbooks",
    page: "/runbooks",
    page_query: "",
    default_namespace: Some("default"),
    filters: &[NAMESPACE],
    has_period: false,
    sort_fields: &["description", "trigger", "steps", "maxAttempts", "shownTrigger"],
    csv_columns: &[
        "name",
        "namespace",
        "description",
        "trigger",
        "steps",
        "maxAttempts",
        "creationTimestamp",
    ],
    search: SearchFields {
        title: "/description",
        texts: &["/trigger/signalType", "/trigger/resourceKind"],
        severity: "/trigger/severity",
    },
};

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct RunbookItem {
    pub name: String,
    pub namespace: String,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub description: String,
    pub trigger: RunbookTrigger,
    pub steps: Vec<RunbookStep>,
    pub max_attempts: i32,
    #[schema(format = DateTime)]
    pub creation_timestamp: String,
}

/// Selects the incidents that a runbook is for.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct RunbookTrigger {
    pub signal_type: String,
    pub severity: String,
    pub resource_kind: String,
}

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct RunbookStep {
    pub name: String,
    pub action: String,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub description: String,
    /// Secrets are masked as `***`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub params: BTreeMap<String, String>,
}
