//! The health check of a member: its nodes, its namespaces, and the Lease of its Opsdeck.

use k8s_openapi::api::{
    coordination::v1::{Lease, LeaseSpec},
    core::v1::{Namespace, Node},
};
use kube::{Api, Client, Resource, api::ListParams};
use opsdeck_api::Phrase;
use opsdeck_cluster::client::root_cause;
use opsdeck_domain::fleet::{
    Failure, Health, Reason,
    registration::{self, LEASE},
};
use opsdeck_resources::{ClusterRegistration, Typed as _};
use serde::de::DeserializeOwned;
use std::{fmt::Debug, time::Duration};
use tokio::time::{Instant, timeout, timeout_at};

pub(super) const PAGE_SIZE: u32 = 100;
const PAGE_TIMEOUT: Duration = Duration::from_secs(10);
const CHECK_TIMEOUT: Duration = Duration::from_secs(25);

pub(super) async fn check(client: &Client) -> Result<Health, Failure> {
    let (mut health, deadline) = (Health::default(), Instant::now() + CHECK_TIMEOUT);
    let count_node = |node: Node| {
        let status = node.status.unwrap_or_default();
        let is_ready = (status.conditions.iter().flatten()).any(|it| it.type_ == "Ready" && it.status == "True");
        if health.nodes == 0 {
            health.version = status.node_info.unwrap_or_default().kubelet_version;
        }
        health.nodes += 1;
        health.unready_nodes += i32::from(!is_ready);
    };
    list(client, deadline, Reason::Nodes, count_node).await?;
    list(client, deadline, Reason::Namespaces, |_: Namespace| {
        health.namespaces += 1
    })
    .await?;
    Ok(health)
}

/// Returns None if the default Lease is missing or forbidden, as with the ChatCLI operator.
pub(super) async fn lease(client: &Client, registration: &ClusterRegistration) -> Result<Option<LeaseSpec>, Failure> {
    let failure = |detail: &str| Failure::new(Reason::Lease, detail);
    let (namespace, name) =
        registration::lease(registration).ok_or_else(|| failure("opsdeck.io/lease must be NAMESPACE/NAME"))?;
    let is_optional = registration.annotation(LEASE).is_none();
    let lease = timeout(
        PAGE_TIMEOUT,
        Api::<Lease>::namespaced(client.clone(), namespace).get(name),
    )
    .await;
    match lease.map_err(|_| failure("the API server does not respond"))? {
        Ok(lease) => Ok(Some(lease.spec.unwrap_or_default())),
        Err(kube::Error::Api(status)) if is_optional && matches!(status.code, 403 | 404) => Ok(None),
        Err(error) => Err(Failure::new(Reason::Lease, Phrase::verbatim(root_cause(&error)))),
    }
}

async fn list<K>(client: &Client, deadline: Instant, reason: Reason, mut visit: impl FnMut(K)) -> Result<(), Failure>
where
    K: Clone + Debug + DeserializeOwned + Resource<DynamicType = ()>,
{
    let (api, mut params) = (Api::<K>::all(client.clone()), ListParams::default().limit(PAGE_SIZE));
    loop {
        let page = timeout_at(deadline.min(Instant::now() + PAGE_TIMEOUT), api.list(&params)).await;
        let page = page.map_err(|_| Failure::new(reason, "the API server does not respond"))?;
        let page = page.map_err(|error| Failure::new(reason, Phrase::verbatim(root_cause(&error))))?;
        page.items.into_iter().for_each(&mut visit);
        params.continue_token = page.metadata.continue_.filter(|token| !token.is_empty());
        if params.continue_token.is_none() {
            return Ok(());
        }
    }
}
