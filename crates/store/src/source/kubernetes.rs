//! The Kubernetes source. One watch per kind fills the catalog, and writes are conditional.

pub(crate) mod api_keys;
pub mod backup;
mod journal;
mod probe;
mod refusals;
pub mod restore;
mod signing;
mod watch;
mod watch_status;
mod write;

pub use api_keys::{KeySecret, StoredKeys, operator_namespace};
pub use journal::{Intent, Journal};
pub use signing::{Signing, SigningSecrets};
pub use write::WRITE_TIMEOUT;

use super::memory::Memory;
use crate::{
    catalog::Catalog,
    source::{remove_annotation, strip_bookkeeping},
    state_secrets::StateSecrets,
};
use kube::{
    Api, Client, ResourceExt as _,
    api::{ApiResource, DynamicObject, GroupVersionKind},
};
use opsdeck_cluster::{ClusterAccess, ClusterConfigError};
use opsdeck_domain::incidents::lifecycle::lost_state::Content;
use opsdeck_domain::maintenance::restore::apply_creation_time;
use opsdeck_macros::OpaqueDebug;
use opsdeck_resources::{Address, Kind};
use serde_json::{Value, json};
use std::{sync::Arc, time::Duration};
use tokio::{task::JoinSet, time::timeout};
use watch::Watch;
use watch_status::WatchStatus;

/// A connected cluster.
#[derive(OpaqueDebug)]
pub struct Kubernetes {
    client: Client,
    #[shown]
    context: Option<String>,
    /// The watched namespaces, or all if empty.
    namespaces: Vec<String>,
    catalog: Arc<Catalog>,
    status: Arc<WatchStatus>,
    journal: Option<Arc<Journal>>,
    signing: Option<Arc<Signing>>,
    state_secrets: StateSecrets,
    refusals: Arc<refusals::Refusals>,
    memory: Memory,
    /// Background tasks. They are aborted on drop.
    tasks: JoinSet<()>,
}

// === impl Kubernetes ===

impl Kubernetes {
    /// Starts watching all kinds. Succeeds even if the API server is unreachable.
    ///
    /// A server also watches its own namespace, as far as it may.
    pub async fn connect(
        access: &ClusterAccess,
        namespaces: Vec<String>,
        catalog: Arc<Catalog>,
    ) -> Result<Self, ClusterConfigError> {
        Self::connect_with(access, namespaces, catalog, None).await
    }

    /// Like [`Self::connect`]. With `secrets`, the records of Issues are signed and checked.
    pub async fn connect_with(
        access: &ClusterAccess,
        mut namespaces: Vec<String>,
        catalog: Arc<Catalog>,
        secrets: Option<&SigningSecrets>,
    ) -> Result<Self, ClusterConfigError> {
        let config = access.config().await?;
        let client = config.client().await?;
        let added = (catalog.server_namespace()).filter(|own| !namespaces.is_empty() && !namespaces.contains(own));
        namespaces.extend(added.clone());
        let scopes: Vec<_> = match namespaces.as_slice() {
            [] => vec![None],
            names => names.iter().cloned().map(Some).collect(),
        };
        let ids: Vec<_> = (Kind::ALL.into_iter())
            .flat_map(|kind| scopes.iter().map(move |namespace| (kind, namespace.clone())))
            .collect();
        let status = Arc::new(WatchStatus::new(ids.iter().cloned()).with_optional(added));
        let mut tasks = JoinSet::new();
        let state_secrets = StateSecrets::default();
        if let Some(secrets) = secrets {
            state_secrets.keep(&secrets.fixes, Some(Content::Fixes));
            state_secrets.keep(&secrets.notifications, None);
            tasks.spawn(
                state_secrets
                    .clone()
                    .watch(Api::namespaced(client.clone(), &secrets.namespace)),
            );
        }
        let signing = secrets.map(|secrets| Arc::new(Signing::new(&client, secrets, &state_secrets)));
        if let Some(signing) = &signing {
            tasks.spawn(signing.clone().keep_up(status.clone()));
        }
        for id in ids {
            let signing = signing
                .clone()
                .filter(|_| matches!(id.0, Kind::Issue | Kind::AIInsight));
            tasks.spawn(Watch::new(&client, id, catalog.clone(), status.clone(), signing).run());
        }
        tasks.spawn(probe::probe_loop(client.clone(), status.clone()));
        let refusals = Arc::<refusals::Refusals>::default();
        if let Some(own) = catalog.server_namespace() {
            tasks.spawn(refusals.clone().check(client.clone(), own));
        }
        Ok(Self {
            client,
            context: config.context,
            namespaces,
            memory: Memory::new(catalog.clone(), opsdeck_cluster::Clock::system()),
            catalog,
            status,
            journal: None,
            signing,
            state_secrets,
            refusals,
            tasks,
        })
    }

    pub fn state_secrets(&self) -> &StateSecrets {
        &self.state_secrets
    }

    /// Returns the name of the kubeconfig context, if there is one.
    pub fn context(&self) -> Option<&str> {
        self.context.as_deref()
    }
}

pub(crate) fn api(client: &Client, kind: Kind, namespace: Option<&str>) -> Api<DynamicObject> {
    api_as(client, kind, namespace)
}

fn api_as<K>(client: &Client, kind: Kind, namespace: Option<&str>) -> Api<K>
where
    K: kube::Resource<DynamicType = ApiResource, Scope = kube::core::DynamicResourceScope>,
{
    let (group, version) = kind.api_version().split_once('/').unwrap_or(("", kind.api_version()));
    let gvk = GroupVersionKind::gvk(group, version, kind.as_str());
    let resource = ApiResource::from_gvk_with_plural(&gvk, kind.plural());
    match namespace {
        Some(namespace) => Api::namespaced_with(client.clone(), namespace, &resource),
        None => Api::all_with(client.clone(), &resource),
    }
}

fn address(kind: Kind, object: &DynamicObject) -> Address {
    Address::new(kind, object.namespace().unwrap_or_default(), object.name_any())
}

/// Fails if the response takes longer than `limit`.
async fn within<T>(limit: Duration, request: impl Future<Output = kube::Result<T>>) -> kube::Result<T> {
    let late = |_| kube::Error::Service("the API server does not respond".into());
    timeout(limit, request).await.map_err(late)?
}

/// The annotations that an object can have in the cluster, but not in the catalog.
pub(crate) const HIDDEN_ANNOTATIONS: [&str; 3] = [
    super::LAST_APPLIED,
    journal::MARK,
    opsdeck_domain::maintenance::restore::CREATED_AT,
];

/// Returns the object as JSON. Objects in lists lack apiVersion and kind, so both are added.
pub(crate) fn manifest(kind: Kind, mut object: DynamicObject) -> Value {
    if backup::is_custom(kind) {
        apply_creation_time(&mut object.metadata);
    }
    let address = address(kind, &object);
    let mut manifest = object.data;
    manifest["metadata"] = json!(object.metadata);
    if let Some(metadata) = manifest["metadata"].as_object_mut() {
        strip_bookkeeping(metadata);
        remove_annotation(metadata, journal::MARK);
    }
    if kind == Kind::Deployment {
        // Approvals show which tool manages a Deployment.
        let fields = object.metadata.managed_fields.iter().flatten();
        let managers = fields.map(|fields| json!({"manager": fields.manager}));
        manifest["metadata"]["managedFields"] = managers.collect();
    }
    if kind == Kind::NotificationPolicy {
        // A new channel gets the events from the last change of its policy on.
        let fields = object.metadata.managed_fields.iter().flatten();
        let writes = fields.map(|fields| json!({"time": fields.time, "subresource": fields.subresource}));
        manifest["metadata"]["managedFields"] = writes.collect();
    }
    address.apply_to(&mut manifest);
    manifest
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn deployment_keeps_names_of_managers() {
        let fields = json!([{"manager": "argocd-controller", "operation": "Apply", "fieldsV1": {"f:spec": {}}}]);
        let object = json!({"metadata": {"name": "web", "namespace": "shop", "managedFields": fields}});
        let manifest = manifest(Kind::Deployment, serde_json::from_value(object).unwrap());
        assert_eq!(
            manifest["metadata"]["managedFields"],
            json!([{"manager": "argocd-controller"}])
        );
    }

    #[test]
    fn manifest_omits_bookkeeping() {
        let metadata = json!({
            "name": "one", "namespace": "shop", "resourceVersion": "7", "managedFields": [{"manager": "kubectl"}],
            "annotations": {"kubectl.kubernetes.io/last-applied-configuration": "{}", "kept": "yes"},
        });
        let object = serde_json::from_value(json!({"metadata": metadata, "data": {"a": "b"}})).unwrap();
        assert_eq!(
            manifest(Kind::ConfigMap, object),
            json!({"apiVersion": "v1", "kind": "ConfigMap", "data": {"a": "b"}, "metadata": {
                "name": "one", "namespace": "shop", "resourceVersion": "7", "annotations": {"kept": "yes"},
            }})
        );
    }
}
