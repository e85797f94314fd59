//! Watches the objects of Instances, and tells which Instances a change concerns.
//!
//! Only names are kept. The controller reads an object from the API server when it needs it, so no
//! Secret is cached, and no write rests on an old copy.

use super::{ObjectKey, Resource, claim_on};
use crate::client::WATCH_TIMEOUT;
use futures_util::StreamExt as _;
use kube::{
    Api, Client,
    api::{ApiResource, DynamicObject},
    core::PartialObjectMeta,
    runtime::{
        WatchStreamExt as _,
        watcher::{self, Event, watcher},
    },
};
use opsdeck_instances::{InstanceName, ObjectKind};
use serde::de::DeserializeOwned;
use std::{
    collections::{BTreeMap, BTreeSet},
    fmt::Debug,
    mem,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};
use tokio::{sync::Notify, task::JoinSet, time::sleep};

const PERMISSION_RETRY_INTERVAL: Duration = Duration::from_secs(30);

/// The watches end on drop.
#[derive(Debug)]
pub struct Watches {
    shared: Arc<Shared>,
    _tasks: JoinSet<()>,
}

/// The Instances whose objects have changed.
#[derive(Debug, Default)]
pub struct Changed {
    /// A list was read, so anything can have changed.
    pub all: bool,
    pub instances: BTreeSet<InstanceName>,
}

#[derive(Debug, Default)]
struct Shared {
    state: Mutex<State>,
    notify: Notify,
}

#[derive(Debug, Default)]
struct State {
    lists: BTreeMap<ListKey, List>,
    /// The Instances that have read an object, or have found it missing.
    readers: BTreeMap<ObjectKey, BTreeSet<InstanceName>>,
    changed: Changed,
}

/// A kind in a namespace, or in the cluster if the namespace is empty.
type ListKey = (String, Resource);
type Owners = BTreeMap<ObjectKey, InstanceName>;

#[derive(Debug, Default)]
struct List {
    /// None until the first attempt to list has ended.
    result: Option<Result<(), String>>,
    owners: Owners,
}

// === impl Watches ===

impl Watches {
    pub(super) fn start(client: &Client, namespaces: &BTreeSet<String>) -> Self {
        let (shared, mut tasks) = (Arc::new(Shared::default()), JoinSet::new());
        let bindings = [ObjectKind::RoleBinding, ObjectKind::ClusterRoleBinding];
        let mut lists: Vec<ListKey> = bindings.map(|kind| (String::new(), kind.into())).into();
        for namespace in namespaces {
            let owned = ObjectKind::ALL.into_iter().filter(|kind| !bindings.contains(kind));
            let resources = owned
                .map(Resource::from)
                .chain([Resource::SECRET, Resource::AUTOSCALER]);
            lists.extend(resources.map(|resource| (namespace.clone(), resource)));
        }
        for list in lists {
            shared.state().lists.insert(list.clone(), List::default());
            let (shared, client) = (shared.clone(), client.clone());
            match list.1 {
                Resource::AUTOSCALER => tasks.spawn(run(shared, client, list, scaled_instance)),
                _ => tasks.spawn(run(shared, client, list, owning_instance)),
            };
        }
        Self { shared, _tasks: tasks }
    }

    /// Resolves when something has changed since the last call.
    pub async fn changed(&self) {
        self.shared.notify.notified().await;
    }

    pub fn take_changed(&self) -> Changed {
        mem::take(&mut self.shared.state().changed)
    }

    /// Reports the changes of an object from now on. To miss none, call this before the read.
    pub fn follow(&self, instance: &InstanceName, object: &ObjectKey) {
        let mut state = self.shared.state();
        let readers = state.readers.entry(object.clone()).or_default();
        readers.insert(instance.clone());
    }

    pub fn unfollow_all(&self, instance: &InstanceName) {
        self.shared.state().readers.retain(|_, readers| {
            readers.remove(instance);
            !readers.is_empty()
        });
    }

    /// Returns the objects that belong to an Instance, and the autoscalers of its Deployment.
    pub fn objects_of(&self, instance: &InstanceName) -> Vec<ObjectKey> {
        let state = self.shared.state();
        let owners = state.lists.values().flat_map(|list| &list.owners);
        let owned = owners.filter(|(_, owner)| *owner == instance);
        owned.map(|(key, _)| key.clone()).collect()
    }

    pub fn is_autoscaled(&self, instance: &InstanceName) -> bool {
        let state = self.shared.state();
        let list = state.lists.get(&(instance.namespace.clone(), Resource::AUTOSCALER));
        list.is_some_and(|list| list.owners.values().any(|scaled| scaled == instance))
    }

    /// Returns whether all kinds of a namespace are listed.
    pub fn is_ready(&self, namespace: &str) -> bool {
        let state = self.shared.state();
        state.lists.iter().all(|((scope, _), list)| match scope.as_str() {
            "" => list.result.is_some(),
            _ => scope != namespace || list.result == Some(Ok(())),
        })
    }

    /// Returns the reason why a list cannot be read or watched.
    pub fn failure(&self) -> Option<String> {
        let state = self.shared.state();
        state.lists.values().find_map(|list| list.result.clone()?.err())
    }
}

// === impl Shared ===

impl Shared {
    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn set_listed(&self, key: &ListKey, owners: Owners) {
        let mut state = self.state();
        let result = Some(Ok(()));
        state.lists.insert(key.clone(), List { result, owners });
        state.changed.all = true;
        self.notify.notify_one();
    }

    fn set_result(&self, key: &ListKey, result: Result<(), String>) {
        let mut state = self.state();
        let list = state.lists.entry(key.clone()).or_default();
        if list.result.replace(result.clone()) != Some(result) {
            self.notify.notify_one();
        }
    }

    fn set_object(&self, list: &ListKey, key: ObjectKey, owner: Option<InstanceName>) {
        let state = &mut *self.state();
        let owners = &mut state.lists.entry(list.clone()).or_default().owners;
        let former = match &owner {
            Some(owner) => owners.insert(key.clone(), owner.clone()),
            None => owners.remove(&key),
        };
        // An autoscaler writes its status all the time.
        if key.resource == Resource::AUTOSCALER && former == owner {
            return;
        }
        let readers = state.readers.get(&key).into_iter().flatten().cloned();
        state.changed.instances.extend(readers.chain(former).chain(owner));
        if !state.changed.instances.is_empty() {
            self.notify.notify_one();
        }
    }
}

/// The type `PartialObjectMeta` makes kube ask for the metadata only.
fn owning_instance(object: &PartialObjectMeta) -> Option<InstanceName> {
    claim_on(&object.metadata).map(|claim| claim.instance)
}

fn scaled_instance(autoscaler: &DynamicObject) -> Option<InstanceName> {
    let target = &autoscaler.data["spec"]["scaleTargetRef"];
    let name = target["name"].as_str().filter(|_| target["kind"] == "Deployment")?;
    Some(InstanceName::new(autoscaler.metadata.namespace.as_deref()?, name))
}

async fn run<K>(shared: Arc<Shared>, client: Client, list: ListKey, instance_of: fn(&K) -> Option<InstanceName>)
where
    K: kube::Resource<DynamicType = ApiResource, Scope = kube::core::DynamicResourceScope>,
    K: Clone + Debug + DeserializeOwned + Send + 'static,
{
    let (namespace, resource) = (list.0.as_str(), list.1);
    let api: Api<K> = match namespace {
        "" => Api::all_with(client, &resource.api_resource()),
        _ => Api::namespaced_with(client, namespace, &resource.api_resource()),
    };
    let key = |object: &K| ObjectKey::of(resource, object.meta());
    let config = watcher::Config::default().timeout(WATCH_TIMEOUT);
    loop {
        let (mut events, mut listed) = (
            watcher(api.clone(), config.clone()).default_backoff().boxed(),
            Owners::new(),
        );
        while let Some(event) = events.next().await {
            match event {
                Ok(Event::Init) => listed.clear(),
                Ok(Event::InitApply(object)) => listed.extend(instance_of(&object).map(|owner| (key(&object), owner))),
                Ok(Event::InitDone) => shared.set_listed(&list, mem::take(&mut listed)),
                Ok(Event::Apply(object)) => shared.set_object(&list, key(&object), instance_of(&object)),
                Ok(Event::Delete(object)) => shared.set_object(&list, key(&object), None),
                // The cluster need not have the kinds of the Prometheus operator.
                Err(watcher::Error::InitialListFailed(kube::Error::Api(status))) if status.code == 404 => {
                    shared.set_result(&list, Ok(()));
                }
                Err(error @ watcher::Error::InitialListFailed(_)) => {
                    shared.set_result(&list, Err(format!("{}: {error}", resource.plural())));
                }
                // Only a new list shows that the permission is back.
                Err(
                    watcher::Error::WatchStartFailed(kube::Error::Api(status))
                    | watcher::Error::WatchFailed(kube::Error::Api(status))
                    | watcher::Error::WatchError(status),
                ) if status.code == 403 => {
                    shared.set_result(&list, Err(status.message.clone()));
                    break;
                }
                // The stream starts the watch again.
                Err(_) => {}
            }
        }
        sleep(PERMISSION_RETRY_INTERVAL).await;
    }
}
