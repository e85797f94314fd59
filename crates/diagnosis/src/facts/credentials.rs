//! The credentials of each namespace, which every output masks.
//!
//! A set is built when a text of its namespace is shown, and only changed objects are read again.

use std::{
    any::Any,
    collections::BTreeMap,
    sync::{Arc, Mutex, PoisonError, Weak},
};

use opsdeck_masking::{Candidates, Credentials};
use opsdeck_resources::limits::Size;
use serde_json::{Value, json};

use super::{
    cluster::{BuiltInKind, Cluster, ObjectList},
    lean::Pod,
    metadata,
};

/// Bounds the memory of the cache.
const MAX_NAMESPACES: usize = 500;
/// Bounds the time for which one namespace delays a diagnosis, which has to mask first.
const MAX_SEARCHED: Size = Size {
    values: 2_000_000,
    bytes: 16 << 20,
};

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
    /// By the address of the object.
    sources: BTreeMap<usize, Source>,
    credentials: Arc<Credentials>,
}

#[derive(Debug)]
struct Source {
    /// Keeps another object from getting the address.
    object: Weak<dyn Any + Send + Sync>,
    candidates: Candidates,
    searched: Size,
}

struct Update<'a> {
    namespace: &'a str,
    old: Set,
    new: Set,
    has_new_source: bool,
    room: Size,
    is_full: bool,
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
            room: MAX_SEARCHED,
            is_full: false,
        };
        for config in self.config_credentials.iter().filter(|it| it.namespace == namespace) {
            update.add(config, || (config.candidates.clone(), Size::default()));
        }
        // Copies and earlier versions of templates come last, in case the room runs out.
        update.add_all(&self.deployments, |_| true);
        update.add_all(&self.stateful_sets, |_| true);
        update.add_all(&self.daemon_sets, |_| true);
        update.add_all(&self.cron_jobs, |_| true);
        update.add_all(&self.replica_sets, |_| true);
        update.add_all(&self.pods, has_own_settings);
        update.add_all(&self.jobs, |_| true);
        update.add_all(&self.controller_revisions, |_| true);
        for revision in self.old_replica_sets.revisions_in(namespace) {
            update.add(revision, || search(&json!(**revision)));
        }
        let Update { old, mut new, .. } = update;
        new.credentials = if update.has_new_source || !old.sources.is_empty() {
            let candidates: Vec<_> = new.sources.values().map(|it| &it.candidates).collect();
            Credentials::of_namespace(&candidates).into()
        } else {
            old.credentials
        };
        let mut sets = cache();
        if sets.len() >= MAX_NAMESPACES {
            sets.retain(|_, set| set.sources.values().any(|it| it.object.strong_count() > 0));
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
                self.add(object, || search(&object.to_value()));
            }
        }
    }

    fn add<T: Any + Send + Sync>(&mut self, object: &Arc<T>, read: impl FnOnce() -> (Candidates, Size)) {
        if self.is_full {
            return;
        }
        let address = Arc::as_ptr(object).addr();
        let known = self.old.sources.remove(&address);
        self.has_new_source |= known.is_none();
        let source = known.unwrap_or_else(|| {
            let (candidates, searched) = read();
            Source {
                object: Arc::<T>::downgrade(object),
                candidates,
                searched,
            }
        });
        self.is_full = self.room.spend(source.searched).is_err();
        self.new.sources.insert(address, source);
    }
}

fn search(object: &Value) -> (Candidates, Size) {
    (Candidates::of(object), Size::of(object))
}

/// Most pods are trimmed, because their workload has the same settings.
fn has_own_settings(pod: &Pod) -> bool {
    let mut containers = pod.spec.iter().flat_map(|spec| &spec.containers);
    metadata::controller(&pod.metadata).is_none() || containers.any(|it| it.env.is_some() || it.args.is_some())
}
