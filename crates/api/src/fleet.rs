//! The incidents of this cluster and of the clusters that it watches.

use crate::{Phrase, ResourceRef, incident::Stage};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// Tells the id of a [`FleetGroup`] from a correlation of the ChatCLI operator.
pub const GROUP_PREFIX: &str = "fleet-";

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct FleetStatus {
    /// This cluster, and then its members by name.
    pub clusters: Vec<FleetCluster>,
    /// Most severe first. At most 100.
    pub groups: Vec<FleetGroup>,
}

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct FleetCluster {
    pub name: String,
    /// The cluster of this server.
    pub local: bool,
    /// The dashboard of a member.
    pub url: Option<String>,
    /// Time since which the incidents are not updated. Null if they are current.
    #[schema(format = DateTime)]
    pub stale_since: Option<String>,
    /// Reason why the cluster is stale.
    #[schema(value_type = Option<String>)]
    pub problem: Option<Phrase>,
    /// Some incidents or fixes are left out, because they are too many or invalid.
    pub incomplete: bool,
    pub open_incidents: usize,
    pub waiting_fixes: usize,
}

/// Open incidents with the same cause and object name in several clusters.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct FleetGroup {
    pub id: String,
    pub clusters: Vec<String>,
    /// The highest severity.
    pub severity: String,
    /// The incident that began first.
    pub first: FleetIncident,
}

/// An open incident. Credentials are masked, and long texts are cut.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct FleetIncident {
    pub cluster: String,
    /// The incident is one of this server.
    pub local: bool,
    pub namespace: String,
    pub name: String,
    pub severity: String,
    pub stage: Stage,
    /// Empty for an incident of the ChatCLI operator.
    pub cause: String,
    pub signal_type: String,
    pub description: String,
    pub resource: ResourceRef,
    #[schema(format = DateTime)]
    pub began_at: String,
    /// The page in the member's dashboard, if its registration names one.
    pub url: Option<String>,
    /// Time since which the cluster is silent. The incident may have changed.
    #[schema(format = DateTime)]
    pub stale_since: Option<String>,
    /// The id of its group, if other clusters have the same cause.
    pub group: Option<String>,
    pub failed_elsewhere: Vec<FailureElsewhere>,
}

/// An earlier incident of another cluster that followed the same image or change.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct FailureElsewhere {
    pub cluster: String,
    pub namespace: String,
    pub name: String,
    /// For example `container app: image shop:1 → shop:2`.
    pub change: String,
    #[schema(format = DateTime)]
    pub began_at: String,
    pub url: Option<String>,
}
