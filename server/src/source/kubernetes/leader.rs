//! Elects the replica that writes incidents.

use k8s_openapi::{api::coordination::v1::Lease, jiff::Timestamp};
use kube::{Api, Client};
use kube_lease_manager::{
    DEFAULT_LEASE_GRACE_SECONDS, LeaseManager, LeaseManagerBuilder, LeaseManagerError, LeaseParams,
};
use std::time::Duration;
use tokio::{sync::watch, time::sleep};

/// The Lease of the ChatCLI operator.
const OPERATOR_LEASE: &str = "chatcli-operator-lock";
/// Another replica takes over after this time, as with the controllers of Kubernetes.
const LEASE_SECONDS: u64 = 15;
const RETRY_INTERVAL: Duration = Duration::from_secs(15);

/// The Lease with which the replicas of an installation elect their leader.
#[derive(Clone, Debug)]
pub struct LeaseRef {
    pub namespace: String,
    pub name: String,
}

/// Takes part in the election until the channel is dropped. The channel tells whether this replica
/// is the leader.
pub(super) fn elect(client: Client, lease: LeaseRef) -> watch::Receiver<bool> {
    let (sender, receiver) = watch::channel(false);
    tokio::spawn(async move {
        let mut is_reported = false;
        while !sender.is_closed() {
            match manager(client.clone(), &lease).await {
                Ok(manager) => {
                    let (mut is_leader, _task) = manager.watch().await;
                    tokio::select! {
                        () = sender.closed() => return,
                        () = forward(&mut is_leader, &sender) => {}
                    }
                }
                Err(error) if !is_reported => {
                    is_reported = true;
                    tracing::warn!(%error, lease.namespace, lease.name, "this server opens no incidents, because it cannot use the Lease");
                }
                Err(_) => {}
            }
            sleep(RETRY_INTERVAL).await;
        }
    });
    receiver
}

async fn manager(client: Client, lease: &LeaseRef) -> Result<LeaseManager, LeaseManagerError> {
    // `kubectl get lease` shows which pod is the leader.
    let host = std::env::var("HOSTNAME").unwrap_or_default();
    let identity = format!("{host}_{:016x}", getrandom::u64().unwrap_or_default());
    let params = LeaseParams::new(identity, LEASE_SECONDS, DEFAULT_LEASE_GRACE_SECONDS);
    let builder = LeaseManagerBuilder::new(client, &lease.name).with_namespace(&lease.namespace);
    builder.with_parameters(params).build().await
}

/// Returns when the election has ended.
async fn forward(is_leader: &mut watch::Receiver<bool>, to: &watch::Sender<bool>) {
    loop {
        to.send_replace(*is_leader.borrow_and_update());
        if is_leader.changed().await.is_err() {
            to.send_replace(false);
            return;
        }
    }
}

/// Returns whether the ChatCLI operator runs. It opens incidents itself.
pub(super) async fn is_operator_active(client: &Client, namespace: &str) -> kube::Result<bool> {
    let leases: Api<Lease> = Api::namespaced(client.clone(), namespace);
    match leases.get_opt(OPERATOR_LEASE).await {
        Ok(lease) => Ok(lease.is_some_and(is_active)),
        // Installations without the operator do not need the permission.
        Err(kube::Error::Api(status)) if status.code == 403 => Ok(false),
        Err(error) => Err(error),
    }
}

/// Returns whether a Lease has a holder and has not expired.
fn is_active(lease: Lease) -> bool {
    let Some(spec) = lease.spec else { return false };
    let duration = Duration::from_secs(spec.lease_duration_seconds.unwrap_or(15).unsigned_abs().into());
    let is_held = spec.holder_identity.is_some_and(|holder| !holder.is_empty());
    is_held
        && spec
            .renew_time
            .is_some_and(|renewed| renewed.0 + duration > Timestamp::now())
}
