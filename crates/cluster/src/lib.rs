//! Access to Kubernetes clusters and their recordings.

pub mod blocking;
pub mod bounded;
mod callers;
pub mod chatcli;
pub mod client;
mod clock;
pub mod credentials;
pub mod events;
pub mod executor;
pub mod files;
mod identity;
pub mod instances;
pub mod jobs;
pub mod journal;
pub mod lease;
pub mod log_reader;
mod logs;
pub mod manifests;
pub mod object_limits;
pub mod object_reader;
mod objects;
mod rbac;
pub mod recording;
mod services;
pub mod signals;

pub use callers::caller_namespaces;
pub use client::{ClusterAccess, ClusterConfig, ClusterConfigError, runs_in_pod, serves_custom_resources};
pub use clock::Clock;
pub use identity::cluster_uid;
pub use objects::{ObjectWatches, ReadMode, Touched, Unparsed, Unreachable};
pub use rbac::{
    Permissions, argo_sync_manifests, chaos_manifests, code_fix_manifests, fleet_manifests, group_manifests,
    hub_manifests, instance_manifests, rbac_manifests, remediation_manifests,
};
pub use services::ServiceProxy;
