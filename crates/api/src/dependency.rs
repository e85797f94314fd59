//! The dependencies between objects, and the path along which a problem has spread.

use crate::ResourceRef;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

crate::words! {
    /// The way in which one object depends on another.
    #[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
    pub enum Relation {
        /// A workload has the address of a Service or of an outside host.
        Calls = "Calls",
        /// An Ingress, a route, an APIService or a webhook sends requests to a Service.
        RoutesTo = "RoutesTo",
        /// A Service sends requests to a workload.
        Selects = "Selects",
        /// A workload uses a ConfigMap or a Secret.
        Reads = "Reads",
        Mounts = "Mounts",
        /// An init container names a Job.
        WaitsFor = "WaitsFor",
        RunsOn = "RunsOn",
        PullsFrom = "PullsFrom",
        /// A node is in a zone or a node pool.
        BelongsTo = "BelongsTo",
        /// Only an error, a status or the time of the failure links the two.
        FailsWith = "FailsWith",
    }
}

#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub enum PathRole {
    /// The object of the change that most likely explains the problem.
    Change,
    Cause,
    Affected,
    /// A Service or a route that leads to the cause or to an affected workload.
    Route,
}

/// One object on the path from a change over the cause to its effects.
#[serde_with::apply(Option => #[serde(default, skip_serializing_if = "Option::is_none")])]
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct PathStep {
    pub role: PathRole,
    pub resource: ResourceRef,
    /// The object that this one needs. Absent if it is outside the caller's namespaces.
    pub depends_on: Option<ResourceRef>,
    pub relation: Option<Relation>,
    /// The field that shows the dependency, such as `env[DB_HOST]`, or the changed field.
    pub field: Option<String>,
}
