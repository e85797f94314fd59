//! The changes of the cluster's objects.

use crate::{
    ListMeta, Phrase, ResourceRef,
    approval::DiffLine,
    failed_value::EarlierFailure,
    verdict::{ChangeVerdict, VerdictIncident, VerdictState},
};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// A page of changes, newest first.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct ChangeList {
    pub api_version: String,
    pub kind: String,
    pub metadata: ListMeta,
    pub items: Vec<ChangeItem>,
    pub coverage: ChangeCoverage,
    /// The number of changes on all pages that have an `incident`.
    #[serde(default)]
    pub behind_incidents: usize,
    /// True if the list also has the changes that the objects themselves reveal.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub revealed: bool,
}

/// A change of one field of an object. Credentials are masked.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct ChangeItem {
    /// For example `container app: memory limit 128Mi → 20Mi`.
    #[schema(value_type = String)]
    pub summary: Phrase,
    pub resource: ResourceRef,
    /// Path of the field. `metadata.creationTimestamp` and `metadata.deletionTimestamp` stand for
    /// the creation and the deletion of the object.
    pub field: String,
    /// Null if the field was added, or if its values are unknown, secret or longer than a line.
    pub from: Option<String>,
    /// Null if the field was removed, or if its values are unknown, secret or longer than a line.
    pub to: Option<String>,
    #[schema(format = DateTime)]
    pub time: Option<String>,
    /// The field manager that wrote the change, for example `kubectl-set`. Clients choose this
    /// name.
    pub manager: Option<String>,
    /// The words of its author in `kubernetes.io/change-cause`, which nobody has verified.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
    /// Cut after 200 lines. Empty if the values are unknown, or differ only in a credential.
    pub diff: Vec<DiffLine>,
    /// Absent if the change concerns no workload, or if no server has watched it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub verdict: Option<ChangeVerdict>,
    /// The deploy that has made the change. Absent for a fix of Opsdeck, and for an autoscaler.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub deploy: Option<ChangeDeploy>,
    /// The incident that the change has caused, by its evidence. Only in `GET /changes`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub incident: Option<VerdictIncident>,
    /// Present if the change has brought back a value that has caused an incident.
    #[serde(rename = "failedBefore", default, skip_serializing_if = "Option::is_none")]
    pub failed_before: Option<EarlierFailure>,
}

/// One Helm revision, one sync, or one burst of writes by one field manager in one namespace.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct ChangeDeploy {
    #[schema(format = DateTime)]
    pub start: String,
    /// The name of the Helm release, with the number of its revision.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub release: Option<String>,
    /// The worst verdict on its writes.
    pub verdict: Option<VerdictState>,
}

/// Tells which changes a list can lack.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct ChangeCoverage {
    /// False if the server watches no cluster at present.
    pub recording: bool,
    /// False if the changes are lost when the server restarts.
    pub stored: bool,
    /// The kinds that the server cannot read, such as `ConfigMap`.
    pub unread_kinds: Vec<String>,
    /// Changes until this time can be missing, because the server had no room for them. Covers only
    /// the caller's namespaces and the requested period.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub dropped_until: Option<String>,
}
