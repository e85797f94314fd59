//! Leases: the election of a leader among the replicas, and the Lease of the ChatCLI operator.
//!
//! `kube-lease-manager` does not fit: it renews and releases without a precondition, and its leader
//! stays the leader while the API server is unreachable.

use crate::client::{ClusterAccess, ClusterConfigError};
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::{
    api::coordination::v1::{Lease, LeaseSpec},
    apimachinery::pkg::apis::meta::v1::{MicroTime, ObjectMeta},
};
use kube::{
    Api, ResourceExt as _,
    api::{ListParams, Patch, PatchParams, PostParams},
};
use opsdeck_macros::OpaqueDebug;
use serde_json::{Value, json};
use std::time::Duration;
use tokio::time::Instant;

/// Another replica takes over after this time, as with the controllers of Kubernetes.
pub const LEASE_DURATION: Duration = Duration::from_secs(15);

/// Annotation with the names of the controllers that work in the leader, separated by commas.
const CONTROLLERS: &str = "opsdeck.io/controllers";

const OPERATOR_LEASE: &str = "chatcli-operator-lock";
/// Longer than a restart or an upgrade of the operator.
const OPERATOR_IDLE_TIME: SignedDuration = SignedDuration::from_mins(10);

/// The Lease with which the replicas of an installation elect their leader.
#[derive(Clone, Debug)]
pub struct LeaseRef {
    /// Also the namespace of the operator's Lease.
    pub namespace: String,
    pub name: String,
}

/// The holder of the Lease.
#[derive(Debug)]
pub enum Leader {
    This,
    Other {
        /// The controllers that work there. None if unknown.
        controllers: Option<Vec<String>>,
    },
}

/// One replica in the election.
#[derive(OpaqueDebug)]
pub struct Candidate {
    leases: Api<Lease>,
    name: String,
    #[shown]
    identity: String,
    /// The Lease as last read, and since when it is unchanged. Its `renewTime` cannot tell that,
    /// because the clocks of two nodes can differ.
    observed: Option<(LeaseSpec, Instant)>,
}

impl Candidate {
    pub async fn connect(access: &ClusterAccess, lease: &LeaseRef) -> Result<Self, ClusterConfigError> {
        let client = access.config().await?.client().await?;
        // `kubectl get lease` shows which pod is the leader.
        let host = std::env::var("HOSTNAME").unwrap_or_default();
        Ok(Self {
            leases: Api::namespaced(client, &lease.namespace),
            name: lease.name.clone(),
            identity: format!("{host}_{:016x}", getrandom::u64().unwrap_or_default()),
            observed: None,
        })
    }

    /// Acquires or renews the Lease if that is allowed. `controllers` are those that work here.
    pub async fn try_lead(&mut self, controllers: &[&str]) -> kube::Result<Leader> {
        let controllers = controllers.join(",");
        let written = match self.leases.get_opt(&self.name).await? {
            None => self.create(controllers).await,
            Some(lease) => {
                let spec = lease.spec.clone().unwrap_or_default();
                if self.is_held_by_other(&spec) {
                    let names = lease.annotations().get(CONTROLLERS);
                    let controllers = names.map(|names| names.split(',').map(str::to_owned).collect());
                    return Ok(Leader::Other { controllers });
                }
                self.patch(&lease, json!(self.claim(spec)), Some(controllers)).await
            }
        };
        match written {
            Ok(()) => Ok(Leader::This),
            // Another replica was faster.
            Err(kube::Error::Api(status)) if status.code == 409 => Ok(Leader::Other { controllers: None }),
            Err(error) => Err(error),
        }
    }

    /// Gives up the Lease, so that another replica takes over without waiting for its end.
    pub async fn release(&self) -> kube::Result<()> {
        match self.leases.get_opt(&self.name).await? {
            Some(lease) if lease.spec.as_ref().is_some_and(|spec| self.holds(spec)) => {
                let spec = json!({
                    "holderIdentity": null, "acquireTime": null, "renewTime": null, "leaseDurationSeconds": null,
                });
                self.patch(&lease, spec, None).await
            }
            _ => Ok(()),
        }
    }

    /// Returns whether the ChatCLI operator runs, or has run within the last ten minutes.
    pub async fn is_operator_active(&self) -> kube::Result<bool> {
        match self.leases.get_opt(OPERATOR_LEASE).await {
            Ok(lease) => {
                let spec = lease.and_then(|lease| lease.spec);
                Ok(spec.is_some_and(|spec| is_in_use(&spec, Timestamp::now())))
            }
            // Installations without the operator do not need the permission.
            Err(kube::Error::Api(status)) if status.code == 403 => Ok(false),
            Err(error) => Err(error),
        }
    }

    fn holds(&self, spec: &LeaseSpec) -> bool {
        spec.holder_identity.as_ref() == Some(&self.identity)
    }

    fn is_held_by_other(&mut self, spec: &LeaseSpec) -> bool {
        self.observed.take_if(|(observed, _)| observed != spec);
        let (_, since) = self.observed.get_or_insert_with(|| (spec.clone(), Instant::now()));
        since.elapsed() < held_for(spec) && !self.holds(spec)
    }

    /// Returns `spec` with this replica as its holder from now on.
    fn claim(&self, mut spec: LeaseSpec) -> LeaseSpec {
        spec.renew_time = Some(MicroTime(Timestamp::now()));
        spec.lease_duration_seconds = LEASE_DURATION.as_secs().try_into().ok();
        if !self.holds(&spec) {
            spec.holder_identity = Some(self.identity.clone());
            spec.acquire_time = spec.renew_time.clone();
            spec.lease_transitions = Some(spec.lease_transitions.map_or(0, |count| count.saturating_add(1)));
        }
        spec
    }

    async fn create(&self, controllers: String) -> kube::Result<()> {
        let lease = Lease {
            metadata: ObjectMeta {
                name: Some(self.name.clone()),
                annotations: Some([(CONTROLLERS.to_owned(), controllers)].into()),
                ..ObjectMeta::default()
            },
            spec: Some(self.claim(LeaseSpec::default())),
        };
        self.leases.create(&PostParams::default(), &lease).await.map(drop)
    }

    /// Changes the spec on the condition that the Lease is still `read`.
    async fn patch(&self, read: &Lease, spec: Value, controllers: Option<String>) -> kube::Result<()> {
        let metadata = json!({"resourceVersion": read.resource_version(), "annotations": {CONTROLLERS: controllers}});
        let patch = Patch::Merge(json!({"metadata": metadata, "spec": spec}));
        self.leases
            .patch(&self.name, &PatchParams::default(), &patch)
            .await
            .map(drop)
    }
}

/// Returns for how long after its renewal a Lease belongs to its holder. Zero without a holder.
fn held_for(spec: &LeaseSpec) -> Duration {
    if spec.holder_identity.as_deref().unwrap_or_default().is_empty() {
        return Duration::ZERO;
    }
    let seconds = spec.lease_duration_seconds.and_then(|seconds| seconds.try_into().ok());
    seconds.map_or(LEASE_DURATION, Duration::from_secs)
}

/// Returns the namespace in which the ChatCLI operator holds its Lease at this moment. Returns None
/// without the permission to list Leases.
pub async fn find_running_operator(client: &kube::Client) -> kube::Result<Option<String>> {
    let named = ListParams::default().fields(&format!("metadata.name={OPERATOR_LEASE}"));
    let leases = match Api::<Lease>::all(client.clone()).list(&named).await {
        Err(kube::Error::Api(status)) if status.code == 403 => return Ok(None),
        listed => listed?,
    };
    let is_held = |spec: &LeaseSpec| {
        let idle = spec.renew_time.as_ref().map(|at| Timestamp::now().duration_since(at.0));
        idle.is_some_and(|idle| idle.unsigned_abs() < held_for(spec))
    };
    let held = leases.iter().find(|lease| lease.spec.as_ref().is_some_and(is_held));
    Ok(held.and_then(|lease| lease.namespace()))
}

/// Returns whether the operator's Lease is held, or idle for less than [`OPERATOR_IDLE_TIME`]. An
/// operator that stops removes the holder, so a missing holder alone means nothing.
fn is_in_use(spec: &LeaseSpec, now: Timestamp) -> bool {
    let last_use = spec.renew_time.as_ref().or(spec.acquire_time.as_ref());
    last_use.is_some_and(|last_use| {
        let idle = now.duration_since(last_use.0);
        idle < OPERATOR_IDLE_TIME || idle.unsigned_abs() < held_for(spec)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn is_in_use_after(minutes: i64, holder: &str, duration: i32) -> bool {
        let renewed = Timestamp::UNIX_EPOCH;
        let spec = LeaseSpec {
            holder_identity: Some(holder.into()),
            lease_duration_seconds: Some(duration),
            renew_time: Some(MicroTime(renewed)),
            ..LeaseSpec::default()
        };
        is_in_use(&spec, renewed + SignedDuration::from_mins(minutes))
    }

    #[test]
    fn operator_lease_counts_for_ten_minutes() {
        for holder in ["crashed", ""] {
            assert!(is_in_use_after(-1, holder, 15));
            assert!(is_in_use_after(9, holder, 15));
            assert!(!is_in_use_after(10, holder, 15));
        }
    }

    #[test]
    fn long_operator_lease_counts_while_held() {
        assert!(is_in_use_after(59, "operator", 3600));
        assert!(!is_in_use_after(60, "operator", 3600));
        assert!(!is_in_use_after(59, "", 3600));
    }

    #[test]
    fn unused_operator_lease_does_not_count() {
        assert!(!is_in_use(&LeaseSpec::default(), Timestamp::UNIX_EPOCH));
    }
}
