//! Computes rows from objects. One file per kind that has a list.

mod approval;
mod audit;
mod cluster;
mod incident;
mod insight;
mod instance;
mod policy;
mod postmortem;
mod remediation;
mod runbook;
mod slo;
mod visibility;

pub use approval::approval_context;
pub use audit::audit_item;
pub use cluster::cluster_item;
pub(super) use incident::project_share;
pub use insight::{insight_item, insight_status};
pub(super) use instance::is_ready;
pub use instance::{instance_detail, instance_item};
pub use policy::{Policy, policy_item};
pub use postmortem::{postmortem_item, timeline};
pub use remediation::{remediation_detail, remediation_item, remediation_status};
pub use runbook::runbook_item;
pub use slo::{slo_budget, slo_item};
pub use visibility::Visible;
pub(super) use visibility::followers;

use super::{context::Context, row::Projection, tables::Project};
use opsdeck_resources::{Anomaly, ChaosExperiment, ConfigMap, Deployment, ReplicaSet, SourceRepository, Typed, moment};
use serde::Serialize;

/// The item of a kind without a list.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct Minimal<'a> {
    name: &'a str,
    namespace: &'a str,
    creation_timestamp: String,
}

fn minimal(object: &impl Typed) -> Projection {
    Projection::of(&Minimal {
        name: object.name(),
        namespace: object.namespace(),
        creation_timestamp: moment::format(object.created_or_zero()),
    })
}

macro_rules! minimal {
    ($($kind:ident)*) => {
        $(impl Project for $kind {
            fn project(&self, _: &Context<'_>) -> Projection {
                minimal(self)
            }
        })*
    };
}

// Kinds without a list.
minimal! {
    Anomaly
    ChaosExperiment
    ConfigMap
    Deployment
    ReplicaSet
    SourceRepository
}
