//! The workloads of the cluster, as the latest diagnosis has seen them.

pub mod logs;
pub mod objects;
pub mod source;

use crate::{
    ListMeta, ResourceRef,
    change::{ChangeCoverage, ChangeItem},
    diagnosis::{IncidentPod, ReplicaCount},
    graph::IncidentGraph,
    link::ToolLink,
    overview::IncidentBrief,
};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use utoipa::ToSchema;

#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct WorkloadList {
    pub api_version: String,
    pub kind: String,
    pub metadata: ListMeta,
    pub items: Vec<WorkloadItem>,
    /// The workloads that match all filters except `health`.
    pub counts: HealthCounts,
    /// The same counts for each namespace. Only with `namespaces=true`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub namespaces: BTreeMap<String, HealthCounts>,
}

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct WorkloadItem {
    pub kind: String,
    pub namespace: String,
    pub name: String,
    /// The team, from a label of the workload or of its namespace.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub owner: Option<String>,
    /// Null for Jobs and CronJobs.
    pub replicas: Option<ReplicaCount>,
    pub health: WorkloadHealth,
    pub problem: Option<WorkloadProblem>,
    /// The replicas that an unfinished rollout has updated.
    pub updated: Option<i32>,
    /// The restarts of the containers of the present pods.
    pub restarts: i32,
    /// Null without metrics, or if a container has no limit.
    pub memory: Option<MemoryUse>,
    /// The failed requests in each of the last 15 minutes. This member and the next two are only
    /// in `GET /workloads`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub failed_percent: Vec<Option<u8>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub incident: Option<IncidentBrief>,
    /// The change behind the workload's own incident, or else its newest one. It has no diff.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last_change: Option<ChangeItem>,
}

/// The reason for the health of a workload. Empty if it is outside the caller's namespaces.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct WorkloadProblem {
    /// The object to fix.
    pub resource: Option<ResourceRef>,
    /// For example `out of memory`.
    pub title: String,
    /// The workload calls the object.
    pub calls: bool,
}

#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct MemoryUse {
    /// The used share of the limits of all pods.
    pub percent: u8,
    /// The limit of one pod.
    pub limit_bytes: i64,
}

/// The number of workloads or nodes with each health. A health without any is absent.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct HealthCounts(pub BTreeMap<WorkloadHealth, usize>);

/// The state of a workload in the latest diagnosis, worst first.
#[derive(Clone, Copy, Debug, Default, Deserialize, Eq, Ord, PartialEq, PartialOrd, Serialize, ToSchema)]
pub enum WorkloadHealth {
    /// This workload or its selector causes a problem, or an alert has opened an incident.
    Failing,
    /// The problem of another object affects it. That object can be in another namespace.
    Affected,
    /// It is failing or affected, and a silence covers each of its problems.
    Silenced,
    /// A problem is too new to judge, replicas are missing for no reason, or the diagnosis is old.
    #[default]
    Unknown,
    /// Pods are starting or being replaced, and still have time.
    RollingOut,
    /// It has its replicas, and the logs and metrics that were read show no problem.
    Healthy,
}

#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct WorkloadDetail {
    pub resource: ResourceRef,
    #[schema(format = DateTime)]
    pub checked_at: String,
    /// The team, from a label of the workload or of its namespace.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub owner: Option<String>,
    /// Null for Jobs and CronJobs.
    pub replicas: Option<ReplicaCount>,
    pub health: WorkloadHealth,
    pub problem: Option<WorkloadProblem>,
    /// The images in the pod template.
    #[serde(default)]
    pub images: Vec<String>,
    /// The number of the current revision.
    pub revision: Option<i64>,
    /// The start of the rollout of the current revision.
    #[schema(format = DateTime)]
    pub rolled_out_at: Option<String>,
    /// The last 15 minutes. Null if no signal was measured.
    pub graph: Option<IncidentGraph>,
    /// Failing pods come first. At most 10.
    pub pods: Vec<IncidentPod>,
    /// Number of all pods.
    pub pod_count: usize,
    /// The Services, ConfigMaps and autoscalers of the workload.
    pub parts: Vec<ResourceRef>,
    /// The Services that the settings of the workload name, and the workloads behind them. Hosts
    /// outside the cluster follow, with the kind `Host` and no namespace.
    pub calls: Vec<ResourceRef>,
    pub called_by: Vec<ResourceRef>,
    /// Possible further clients, whose settings name a Service of the workload. Only with
    /// `mentions=true`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub mentioned_by: Vec<ResourceRef>,
    /// The workloads behind `calls` and `calledBy`.
    pub neighbors: Vec<WorkloadItem>,
    /// The 20 newest changes of the workload and its parts.
    pub changes: Vec<ChangeItem>,
    pub coverage: ChangeCoverage,
    /// The links of the flag `--links`, for the last hour.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub links: Vec<ToolLink>,
}

impl WorkloadItem {
    pub fn resource(&self) -> ResourceRef {
        let [kind, name, namespace] = [&self.kind, &self.name, &self.namespace].map(String::clone);
        ResourceRef { kind, name, namespace }
    }
}

impl WorkloadHealth {
    pub const fn label(self) -> &'static str {
        match self {
            Self::Failing => "Failing",
            Self::Affected => "Affected",
            Self::Silenced => "Silenced",
            Self::Unknown => "Unknown",
            Self::RollingOut => "Rolling out",
            Self::Healthy => "Healthy",
        }
    }

    pub fn needs_attention(self) -> bool {
        self <= Self::Affected
    }
}

impl MemoryUse {
    pub fn new(share: f64, limit_bytes: i64) -> Self {
        let percent = (share.min(1.0) * 100.0).round() as u8;
        Self { percent, limit_bytes }
    }
}

impl HealthCounts {
    pub fn total(&self) -> usize {
        self.0.values().sum()
    }

    pub fn of(&self, health: WorkloadHealth) -> usize {
        self.0.get(&health).copied().unwrap_or_default()
    }

    pub fn has_only_silenced_problems(&self) -> bool {
        self.0.keys().next() == Some(&WorkloadHealth::Silenced)
    }

    pub fn needing_attention(&self) -> usize {
        self.of(WorkloadHealth::Failing) + self.of(WorkloadHealth::Affected)
    }
}

impl FromIterator<WorkloadHealth> for HealthCounts {
    fn from_iter<I: IntoIterator<Item = WorkloadHealth>>(all: I) -> Self {
        let mut counts = BTreeMap::new();
        all.into_iter().for_each(|it| *counts.entry(it).or_default() += 1);
        Self(counts)
    }
}
