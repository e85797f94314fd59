//! The credentials of each namespace, which every output masks.
//!
//! A set is built when a text of its namespace is shown, and only changed objects are read again.

use std::{
    any::Any,
    collections::BTreeMap,
    sync::{Arc, Mutex, PoisonError, Weak},
};

use k8s_openapi::api::core::v1::Pod;
use opsdeck_masking::{Candidates, Credentials};
use serde_json::{Value, json};

use super::{
    cluster::{BuiltInKind, Cluster, ObjectList},
    metadata,
};

/// Bounds the memory of the cache.
const MAX_NAMESPACES: usize = 500;

/// The sets that were built. The diagnoses of one cluster share it.
#[derive(Clone, Debug, Default)]
pub struct CredentialCache(Arc<Mutex<BTreeMap<String, Set>>>);

/// The credentials in the values of one ConfigMap.
#[derive(Debug, PartialEq)]
pub struct ConfigCredentials {
    namespace: String,
    candidates: Candidates,
}

#[derive(Debug, Default)]
struct Set {
    /// By the address of the object. The weak reference keeps another one from getting it.
    sources: BTreeMap<usize, (Weak<dyn Any + Send + Sync>, Candidates)>,
    credentials: Arc<Credentials>,
}

struct Update<'a> {
    namespace: &'a str,
    old: Set,
    new: Set,
    has_new_source: bool,
}

impl ConfigCredentials {
    /// Returns None if the member `data` of a ConfigMap has no credential.
    pub fn new(namespace: Option<&str>, data: &Value) -> Option<Arc<Self>> {
        let candidates = Candidates::of(&json!({"kind": "ConfigMap", "data": data}));
        let namespace = namespace?.to_owned();
        (!candidates.is_empty()).then(|| Arc::new(Self { namespace, candidates }))
    }
}

impl Cluster {
    /// Returns the credentials in the workloads, revisions and ConfigMaps of a namespace.
    pub fn credentials(&self, namespace: &str) -> Arc<Credentials> {
        let cache = || self.credential_cache.0.lock().unwrap_or_else(PoisonError::into_inner);
        let mut update = Update {
            namespace,
            old: cache().remove(namespace).unwrap_or_default(),
            new: Set::default(),
            has_new_source: false,
        };
        update.add_all(&self.deployments, |_| true);
        update.add_all(&self.replica_sets, |_| true);
        update.add_all(&self.stateful_sets, |_| true);
        update.add_all(&self.daemon_sets, |_| true);
        update.add_all(&self.cron_jobs, |_| true);
        update.add_all(&self.jobs, |_| true);
        update.add_all(&self.pods, has_own_settings);
        update.add_all(&self.controller_revisions, |_| true);
        for revision in self
            .old_replica_sets
            .iter()
            .filter(|it| it.workload.namespace == namespace)
        {
            update.add(revision, || Candidates::of(&json!(**revision)));
        }
        for config in self.config_credentials.iter().filter(|it| it.namespace == namespace) {
            update.add(config, || config.candidates.clone());
        }
        let Update { old, mut new, .. } = update;
        new.credentials = match update.has_new_source || !old.sources.is_empty() {
            true => Credentials::of_namespace(&Vec::from_iter(new.sources.values().map(|it| &it.1))).into(),
            false => old.credentials,
        };
        let mut sets = cache();
        if sets.len() >= MAX_NAMESPACES {
            sets.retain(|_, set| set.sources.values().any(|(object, _)| object.strong_count() > 0));
        }
        if sets.len() >= MAX_NAMESPACES {
            // The namespaces take turns, so the set that was used longest ago is needed next.
            sets.pop_last();
        }
        sets.entry(namespace.to_owned())
            .insert_entry(new)
            .get()
            .credentials
            .clone()
    }
}

impl Update<'_> {
    fn add_all<K: BuiltInKind>(&mut self, objects: &ObjectList<K>, keep: fn(&K) -> bool) {
        for object in objects.shared_in(self.namespace) {
            if keep(object) {
                self.add(object, || Candidates::of(&object.to_value()));
            }
        }
    }

    fn add<T: Any + Send + Sync>(&mut self, object: &Arc<T>, read: impl FnOnce() -> Candidates) {
        let address = Arc::as_ptr(object).addr();
        let known = self.old.sources.remove(&address);
        self.has_new_source |= known.is_none();
        let weak: Weak<dyn Any + Send + Sync> = Arc::<T>::downgrade(object);
        self.new
            .sources
            .insert(address, known.unwrap_or_else(|| (weak, read())));
    }
}

/// Most pods are trimmed, because their workload has the same settings.
fn has_own_settings(pod: &Pod) -> bool {
    let mut containers = pod.spec.iter().flat_map(|spec| &spec.containers);
    metadata::controller(&pod.metadata).is_none() || containers.any(|it| it.env.is_some() || it.args.is_some())
}
