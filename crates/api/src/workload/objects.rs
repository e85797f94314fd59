//! The events, revisions and objects of a workload. Credentials are masked.

use crate::{
    Phrase, ResourceRef, change::ChangeItem, failed_value::EarlierFailure, link::ToolLink, verdict::ChangeVerdict,
};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct WorkloadEvents {
    /// Newest first. At most 50.
    pub events: Vec<WorkloadEvent>,
    /// Number of all events that match.
    pub total: usize,
    /// Set if Opsdeck cannot read the events.
    #[schema(value_type = Option<String>)]
    pub notice: Option<Phrase>,
}

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct WorkloadEvent {
    pub resource: ResourceRef,
    /// True if `GET /workloads/{name}/manifest` has the object. A deleted pod has events, too.
    pub exists: bool,
    pub reason: String,
    pub message: String,
    pub warning: bool,
    pub count: i32,
    /// The last occurrence.
    #[schema(format = DateTime)]
    pub time: Option<String>,
}

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct WorkloadRevisions {
    /// The current revision, and at most ten earlier ones, newest first.
    pub revisions: Vec<WorkloadRevision>,
}

/// One version of the pod template.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct WorkloadRevision {
    /// Null for the Jobs of a CronJob.
    pub number: Option<i64>,
    /// The name of the ReplicaSet, ControllerRevision or Job.
    pub name: String,
    /// The start of its latest rollout.
    #[schema(format = DateTime)]
    pub time: Option<String>,
    /// The time until the next revision, or until the latest diagnosis.
    pub duration_seconds: Option<i64>,
    pub images: Vec<String>,
    /// The commit that the tag of an image names, in the repository of the workload.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub commit: Option<ToolLink>,
    /// The field manager that wrote it, for example `helm`.
    pub manager: Option<String>,
    /// The words of its author in `kubernetes.io/change-cause`, which nobody has verified.
    pub reason: Option<String>,
    pub failing_pods: usize,
    /// Null if no server has watched its rollout.
    pub verdict: Option<ChangeVerdict>,
    /// Present if its rollout has brought back a value that has caused an incident.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub failed_before: Option<EarlierFailure>,
    /// False for the current revision, for one that has failed, and where a rollback cannot last.
    pub can_roll_back: bool,
    /// The differences to the next item. At most 20.
    pub changes: Vec<ChangeItem>,
    /// Number of all differences.
    pub change_count: usize,
}

/// One object of a workload, and the list of all.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct WorkloadManifest {
    pub resource: ResourceRef,
    /// The workload, what it uses, and its first 20 pods with their nodes.
    pub objects: Vec<ResourceRef>,
    /// Empty unless the object is a pod.
    pub containers: Vec<ContainerState>,
    pub conditions: Vec<ObjectCondition>,
    /// Null if the caller may not read manifests, or if the object is missing.
    pub yaml: Option<String>,
    /// Tells why `yaml` is missing or incomplete.
    #[schema(value_type = Option<String>)]
    pub notice: Option<Phrase>,
}

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct ContainerState {
    pub name: String,
    /// As in the output of kubectl: `Running`, `CrashLoopBackOff`.
    pub status: String,
    pub message: String,
    /// True if the container is neither ready nor completed.
    pub warning: bool,
    pub restarts: u64,
    /// The reason for the end of the last run, such as `OOMKilled`.
    pub last_reason: Option<String>,
    pub last_exit_code: Option<i64>,
}

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct ObjectCondition {
    /// The type, such as `Ready`.
    pub name: String,
    pub status: String,
    pub message: String,
    /// True if a well-known type has the status of a problem.
    pub warning: bool,
}
