//! A pod.

use std::sync::Arc;

use k8s_openapi::{
    api::core::v1::{self, PodSpec},
    apimachinery::pkg::apis::meta::v1::{ObjectMeta, Time},
};

use super::{Text, convert, convert_all};

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Pod {
    pub metadata: ObjectMeta,
    /// Outside the spec, in which the replicas of a workload would otherwise differ.
    pub node_name: Option<Text>,
    /// Replicas with an equal spec can share it.
    pub spec: Option<Arc<PodSpec>>,
    pub status: Option<PodStatus>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct PodStatus {
    pub phase: Option<Text>,
    pub reason: Option<Text>,
    pub message: Option<Text>,
    pub pod_ip: Option<Text>,
    /// Recordings have it.
    pub start_time: Option<Time>,
    pub conditions: Option<Vec<PodCondition>>,
    pub init_container_statuses: Option<Vec<ContainerStatus>>,
    pub container_statuses: Option<Vec<ContainerStatus>>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct PodCondition {
    pub type_: Text,
    pub status: Text,
    pub reason: Option<Text>,
    pub message: Option<Text>,
    pub last_transition_time: Option<Time>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct ContainerStatus {
    pub name: String,
    pub image: String,
    pub image_id: String,
    pub ready: bool,
    pub started: Option<bool>,
    pub restart_count: i32,
    pub state: Option<ContainerState>,
    pub last_state: Option<ContainerState>,
    pub resources: Option<Box<v1::ResourceRequirements>>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct ContainerState {
    pub running: Option<v1::ContainerStateRunning>,
    pub waiting: Option<Box<v1::ContainerStateWaiting>>,
    pub terminated: Option<Box<v1::ContainerStateTerminated>>,
}

impl From<v1::Pod> for Pod {
    fn from(mut pod: v1::Pod) -> Self {
        Self {
            metadata: pod.metadata,
            node_name: convert(pod.spec.as_mut().and_then(|spec| spec.node_name.take())),
            spec: convert(pod.spec),
            status: pod.status.map(|status| PodStatus {
                phase: convert(status.phase),
                reason: convert(status.reason),
                message: convert(status.message),
                pod_ip: convert(status.pod_ip),
                start_time: status.start_time,
                conditions: convert_all(status.conditions),
                init_container_statuses: convert_all(status.init_container_statuses),
                container_statuses: convert_all(status.container_statuses),
            }),
        }
    }
}

impl From<Pod> for v1::Pod {
    fn from(pod: Pod) -> Self {
        Self {
            metadata: pod.metadata,
            spec: pod.spec.map(|spec| PodSpec {
                node_name: convert(pod.node_name),
                ..Arc::unwrap_or_clone(spec)
            }),
            status: pod.status.map(|status| v1::PodStatus {
                phase: convert(status.phase),
                reason: convert(status.reason),
                message: convert(status.message),
                pod_ip: convert(status.pod_ip),
                start_time: status.start_time,
                conditions: convert_all(status.conditions),
                init_container_statuses: convert_all(status.init_container_statuses),
                container_statuses: convert_all(status.container_statuses),
                ..Default::default()
            }),
        }
    }
}

impl From<v1::PodCondition> for PodCondition {
    fn from(condition: v1::PodCondition) -> Self {
        Self {
            type_: condition.type_.into(),
            status: condition.status.into(),
            reason: convert(condition.reason),
            message: convert(condition.message),
            last_transition_time: condition.last_transition_time,
        }
    }
}

impl From<PodCondition> for v1::PodCondition {
    fn from(condition: PodCondition) -> Self {
        Self {
            type_: condition.type_.into(),
            status: condition.status.into(),
            reason: convert(condition.reason),
            message: convert(condition.message),
            last_transition_time: condition.last_transition_time,
            ..Default::default()
        }
    }
}

impl From<v1::ContainerStatus> for ContainerStatus {
    fn from(status: v1::ContainerStatus) -> Self {
        Self {
            name: status.name,
            image: status.image,
            image_id: status.image_id,
            ready: status.ready,
            started: status.started,
            restart_count: status.restart_count,
            state: convert(status.state),
            last_state: convert(status.last_state),
            resources: convert(status.resources),
        }
    }
}

impl From<ContainerStatus> for v1::ContainerStatus {
    fn from(status: ContainerStatus) -> Self {
        Self {
            name: status.name,
            image: status.image,
            image_id: status.image_id,
            ready: status.ready,
            started: status.started,
            restart_count: status.restart_count,
            state: convert(status.state),
            last_state: convert(status.last_state),
            resources: status.resources.map(|it| *it),
            ..Default::default()
        }
    }
}

impl From<v1::ContainerState> for ContainerState {
    fn from(state: v1::ContainerState) -> Self {
        Self {
            running: state.running,
            waiting: convert(state.waiting),
            terminated: convert(state.terminated),
        }
    }
}

impl From<ContainerState> for v1::ContainerState {
    fn from(state: ContainerState) -> Self {
        Self {
            running: state.running,
            waiting: state.waiting.map(|it| *it),
            terminated: state.terminated.map(|it| *it),
        }
    }
}
