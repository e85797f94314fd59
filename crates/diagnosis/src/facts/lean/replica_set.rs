//! A ReplicaSet.

use k8s_openapi::{
    api::{apps::v1, core::v1::PodTemplateSpec},
    apimachinery::pkg::apis::meta::v1::{LabelSelector, ObjectMeta},
};

use super::convert;

#[derive(Clone, Debug, PartialEq)]
pub struct ReplicaSet {
    pub metadata: ObjectMeta,
    pub spec: Option<ReplicaSetSpec>,
    pub status: Option<v1::ReplicaSetStatus>,
}

#[derive(Clone, Debug, PartialEq)]
pub struct ReplicaSetSpec {
    pub replicas: Option<i32>,
    pub selector: LabelSelector,
    /// Boxed, because most ReplicaSets have it as text instead.
    pub template: Option<Box<PodTemplateSpec>>,
}

impl From<v1::ReplicaSet> for ReplicaSet {
    fn from(set: v1::ReplicaSet) -> Self {
        Self {
            metadata: set.metadata,
            spec: set.spec.map(|spec| ReplicaSetSpec {
                replicas: spec.replicas,
                selector: spec.selector,
                template: convert(spec.template),
            }),
            status: set.status,
        }
    }
}

impl From<ReplicaSet> for v1::ReplicaSet {
    fn from(set: ReplicaSet) -> Self {
        Self {
            metadata: set.metadata,
            spec: set.spec.map(|spec| v1::ReplicaSetSpec {
                replicas: spec.replicas,
                selector: spec.selector,
                template: spec.template.map(|it| *it),
                ..Default::default()
            }),
            status: set.status,
        }
    }
}
