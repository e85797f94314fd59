//! Registered clusters, and signals that several clusters report.

use crate::kind_info::{Filter, FilterValues, KindInfo, NAMESPACE, SearchFields};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use utoipa::ToSchema;

pub static CLUSTERS: KindInfo = KindInfo {
    kind: "ClusterRegistration",
    api_kind: "ClusterRegistration",
    noun: "cluster",
    label: "Clusters",
    list: "/clusters",
    page: "/clusters",
    page_query: "",
    default_namespace: None,
    filters: &[
        NAMESPACE,
        Filter::new(
            "tier",
            "Tier",
            FilterValues::One(&[
                ("critical", "Critical"),
                ("standard", "Standard"),
                ("non-critical", "Non-critical"),
            ]),
        ),
    ],
    has_period: false,
    sort_fields: &[
        "displayName",
        "region",
        "environment",
        "tier",
        "connected",
        "degraded",
        "version",
        "nodeCount",
        "namespaceCount",
        "activeIssues",
        "activeRemediations",
        "lastHealthCheck",
    ],
    csv_columns: &[
        "name",
        "namespace",
        "displayName",
        "region",
        "environment",
        "tier",
        "connected",
        "degraded",
        "version",
        "nodeCount",
        "namespaceCount",
        "activeIssues",
        "activeRemediations",
        "lastHealthCheck",
        "creationTimestamp",
        "labels",
    ],
    search: SearchFields {
        title: "/displayName",
        texts: &["/region", "/environment", "/tier", "/version"],
        ..SearchFields::DEFAULT
    },
};

#[serde_with::apply(i32 => #[serde(default, skip_serializing_if = "is_zero")])]
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct ClusterItem {
    pub name: String,
    pub namespace: String,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub display_name: String,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub region: String,
    /// `prod`, `staging` or `dev`.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub environment: String,
    /// `critical`, `standard` or `non-critical`.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub tier: String,
    pub connected: bool,
    /// Connected, but some nodes are not ready.
    pub degraded: bool,
    /// Kubernetes version.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub version: String,
    pub node_count: i32,
    pub namespace_count: i32,
    pub active_issues: i32,
    pub active_remediations: i32,
    /// Time as stored, which may not be valid RFC 3339.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub last_health_check: String,
    #[schema(format = DateTime)]
    pub creation_timestamp: String,
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub labels: BTreeMap<String, String>,
}

/// Number of clusters by health. Each cluster is either healthy, degraded or offline.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct GlobalClusterStatus {
    pub total_clusters: u64,
    pub healthy_clusters: u64,
    pub degraded_clusters: u64,
    pub offline_clusters: u64,
    pub clusters: Vec<ClusterItem>,
}

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct FederationStatus {
    pub total_clusters: u64,
    /// Includes degraded clusters.
    pub connected_clusters: u64,
    pub degraded_clusters: u64,
    pub disconnected_clusters: u64,
    /// Incidents of this cluster that are neither resolved nor failed.
    pub total_active_issues: u64,
}

/// A signal that several clusters report.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct CorrelationItem {
    pub correlation_id: String,
    /// Oldest incident with this correlation ID.
    pub issue: String,
    pub namespace: String,
    pub severity: String,
    pub signal_type: String,
    /// Number of clusters, as text.
    pub correlated_clusters: String,
    /// The severity was raised because several clusters are affected.
    pub elevated: bool,
    /// The signal was first seen in a staging cluster.
    pub cascade: bool,
}

fn is_zero(number: &i32) -> bool {
    *number == 0
}
