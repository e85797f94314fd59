//! One node, as the latest diagnosis has seen it.

use crate::{
    ResourceRef,
    diagnosis::IncidentPod,
    overview::{IncidentBrief, NodeItem},
    workload::{
        WorkloadProblem,
        objects::{ObjectCondition, WorkloadEvent},
    },
};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct NodeDetail {
    pub node: NodeItem,
    #[schema(format = DateTime)]
    pub checked_at: String,
    pub problem: Option<WorkloadProblem>,
    /// The open incident that explains the health.
    pub incident: Option<IncidentBrief>,
    pub cordoned: bool,
    /// As kubectl takes them: `dedicated=gpu:NoSchedule`.
    pub taints: Vec<String>,
    pub conditions: Vec<ObjectCondition>,
    /// Newest first. At most 50.
    pub events: Vec<WorkloadEvent>,
    /// Failing pods come first. At most 110.
    pub pods: Vec<NodePod>,
    /// Number of all pods.
    pub pod_count: usize,
}

#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
pub struct NodePod {
    pub pod: IncidentPod,
    /// The pod itself if it has no controller.
    pub workload: ResourceRef,
}
