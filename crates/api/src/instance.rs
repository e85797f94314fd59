//! Instances: ChatCLI servers that Opsdeck or the ChatCLI operator runs.

use crate::{
    Phrase,
    kind_info::{Filter, FilterValues, KindInfo, NAMESPACE, SearchFields},
};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use utoipa::ToSchema;

pub static INSTANCES: KindInfo = KindInfo {
    kind: "Instance",
    api_kind: "Instance",
    noun: "instance",
    label: "Instances",
    list: "/instances",
    page: "/instances",
    page_query: "",
    default_namespace: None,
    filters: &[
        NAMESPACE,
        Filter::new("usable", "Ready", FilterValues::Flag),
        Filter::new("ready", "Pods ready", FilterValues::Flag),
        Filter::new("provider", "Provider", FilterValues::Text),
    ],
    has_period: false,
    sort_fields: &[
        "ready",
        "replicas",
        "readyReplicas",
        "provider",
        "model",
        "version",
        "serverReachable",
        "firstFailed",
        "shownState",
    ],
    csv_columns: &[
        "name",
        "namespace",
        "ready",
        "replicas",
        "readyReplicas",
        "provider",
        "model",
        "version",
        "serverReachable",
        "firstFailed",
        "drivesAIOps",
        "drivesAIOpsReason",
        "conditions",
        "creationTimestamp",
        "labels",
        "annotations",
    ],
    search: SearchFields {
        texts: &["/provider", "/model"],
        ..SearchFields::DEFAULT
    },
};

#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct InstanceItem {
    pub name: String,
    pub namespace: String,
    pub ready: bool,
    pub replicas: i32,
    pub ready_replicas: i32,
    pub provider: String,
    pub model: Option<String>,
    /// Version that the running server reports.
    pub version: Option<String>,
    /// Null if the server was not probed.
    pub server_reachable: Option<bool>,
    /// Five conditions, of which each depends on the ones before it. A sixth, `Reconciled`, follows
    /// while Opsdeck cannot apply a part of the specification.
    pub conditions: Vec<Condition>,
    /// Type of the first condition whose status is not `True`.
    pub first_failed: Option<String>,
    /// Tells if the incident pipeline uses this instance.
    #[serde(rename = "drivesAIOps")]
    pub drives_aiops: DrivesAiops,
    #[serde(rename = "drivesAIOpsReason")]
    #[schema(value_type = String)]
    pub drives_aiops_reason: Phrase,
    #[schema(format = DateTime)]
    pub creation_timestamp: String,
    pub labels: BTreeMap<String, String>,
    pub annotations: BTreeMap<String, String>,
}

#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum DrivesAiops {
    Yes,
    No,
    #[default]
    Unknown,
}

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct Condition {
    #[serde(rename = "type")]
    pub kind: String,
    /// `True`, `False` or `Unknown`.
    pub status: String,
    pub reason: Option<String>,
    #[schema(value_type = Option<String>)]
    pub message: Option<Phrase>,
    #[schema(format = DateTime)]
    pub last_transition_time: Option<String>,
}

/// An instance with its configuration.
#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct InstanceDetail {
    #[serde(flatten)]
    pub item: InstanceItem,
    pub image: Option<String>,
    /// `host:port` within the cluster.
    pub endpoint: String,
    pub tls: Tls,
    /// Opsdeck records a probe only if its result is new, or if it was requested.
    #[schema(format = DateTime)]
    pub probed_at: Option<String>,
    pub observed_generation: Option<i64>,
    /// Keys such as `requests.cpu` and `limits.memory`.
    pub resources: BTreeMap<String, String>,
    /// Environment variables. Values are masked, references are described.
    #[schema(value_type = BTreeMap<String, String>)]
    pub env: BTreeMap<String, Phrase>,
    /// Other fields of the specification by path. Secrets are masked.
    #[schema(value_type = BTreeMap<String, String>)]
    pub settings: BTreeMap<String, Phrase>,
    /// Commands that fix the first condition that is not met. They read secrets from files.
    pub fix_commands: Vec<String>,
    #[serde(default)]
    pub checklist: Vec<ChecklistItem>,
}

/// A check of the production checklist.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct ChecklistItem {
    /// `certificateNames`, `certificateExpiry`, `limits`, `pinnedImage` or `replicasAndVolume`.
    pub id: String,
    pub title: String,
    pub status: ChecklistStatus,
    /// The result, and what to do if the check failed.
    #[schema(value_type = String)]
    pub message: Phrase,
}

#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub enum ChecklistStatus {
    Passed,
    Failed,
    #[default]
    NotChecked,
}

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct Tls {
    pub enabled: bool,
    pub secret_name: Option<String>,
    /// Set if clients must present a certificate.
    #[serde(rename = "clientCASecretName")]
    pub client_ca_secret_name: Option<String>,
}

// === impl InstanceItem ===

impl InstanceItem {
    /// Returns false if a condition says that the server cannot be used, even with ready pods.
    pub fn is_usable(&self) -> bool {
        let is_about_connection = |kind: &str| matches!(kind, "OperatorCredentialConfigured" | "ServerReachable");
        let mut conditions = self.conditions.iter();
        !conditions.any(|it| is_about_connection(&it.kind) && it.status == "False")
    }

    /// Returns the conditions to fix, and the other conditions. A condition that repeats the error
    /// of an earlier one is only its effect, and loses that part of its message.
    pub fn split_conditions(&self) -> (Vec<Condition>, Vec<Condition>) {
        let has_failure = self.conditions.iter().any(|it| it.status == "False");
        let mut problems: Vec<Condition> = Vec::new();
        let mut others = Vec::new();
        for mut condition in self.conditions.iter().cloned() {
            let is_unmet = if has_failure {
                condition.status == "False"
            } else {
                self.first_failed.as_ref() == Some(&condition.kind)
            };
            let message = condition.message.as_deref().unwrap_or_default();
            let errors = problems.iter().filter_map(|it| it.message.as_deref());
            let own_part = errors
                .filter(|error| !error.is_empty())
                .find_map(|error| message.strip_suffix(error))
                .map(|text| text.trim_end().into());
            if own_part.is_some() {
                condition.message = own_part;
                others.push(condition);
            } else if is_unmet {
                problems.push(condition);
            } else {
                others.push(condition);
            }
        }
        (problems, others)
    }
}
