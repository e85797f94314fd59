//! The cluster at a glance. The size of these types does not grow with that of the cluster.

use crate::{
    Phrase, ResourceRef,
    incident::{IncidentEnding, IncidentStatus},
    workload::{HealthCounts, WorkloadHealth, WorkloadItem},
};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct Overview {
    pub workloads: HealthCounts,
    /// Worst first. At most 40.
    pub namespaces: Vec<HealthGroup>,
    pub namespace_count: usize,
    /// All workloads of a small cluster, or else the six worst that need attention.
    pub named: Vec<WorkloadItem>,
    /// Worst first. At most 40, and none without a role for the whole cluster.
    pub zones: Vec<HealthGroup>,
    /// All nodes up to 60, or else the six worst that are not healthy.
    pub nodes: Vec<NodeItem>,
    /// The three workloads that use the largest share of their memory limit.
    pub near_limit: Vec<WorkloadItem>,
    /// At most 3.
    pub rolling_out: Vec<WorkloadItem>,
    /// The first three certificates and API keys that expire within 14 days. Only admins get keys.
    pub expiring: Vec<Expiry>,
    /// Of the 200 newest incidents, the one whose outage has ended last.
    pub last_ended: Option<IncidentBrief>,
    pub activity: Activity,
}

#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct Expiry {
    /// An `APIKey`, a `Certificate` whose renewal is due, or the `Instance` with the certificate.
    pub resource: ResourceRef,
    #[schema(format = DateTime)]
    pub time: String,
}

/// The workloads of a namespace, or the nodes of a zone.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct HealthGroup {
    /// Empty for the nodes without a zone.
    pub name: String,
    pub counts: HealthCounts,
}

#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct NodeItem {
    pub name: String,
    pub zone: String,
    pub health: WorkloadHealth,
    /// Null without metrics.
    pub memory_percent: Option<u8>,
}

/// The incidents and changes of a period that ends now.
#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct Activity {
    /// The length of the period.
    pub seconds: i64,
    /// Open ones first. At most 8, and none that is silenced or dismissed.
    pub incidents: Vec<IncidentBrief>,
    pub has_more_incidents: bool,
    /// Oldest first. Close changes are merged.
    pub changes: Vec<ChangeMark>,
}

/// A part of an incident.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct IncidentBrief {
    pub namespace: String,
    pub name: String,
    pub resource: ResourceRef,
    /// Present if `resource` stands for a group of workloads, whose name is only an identifier.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub title: Option<Phrase>,
    pub severity: String,
    pub status: IncidentStatus,
    pub ending: Option<IncidentEnding>,
    /// The change to which the evidence points.
    pub change: Option<ChangeMark>,
}

impl IncidentBrief {
    /// Returns the name for people.
    pub fn label(&self) -> &str {
        self.title.as_deref().unwrap_or(&self.resource.name)
    }
}

/// One or more writes, with the time and the object of the first.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct ChangeMark {
    #[schema(format = DateTime)]
    pub time: String,
    pub resource: ResourceRef,
    pub count: usize,
}
