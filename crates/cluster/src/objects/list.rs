//! Keeps one list current: the objects of one kind, in one namespace or in all.

use super::{
    freshness::Freshness,
    source::{Events, Source},
};
use crate::{
    client::{WATCH_TIMEOUT, root_cause},
    journal::Journal,
};
use futures_util::{Stream, StreamExt as _};
use http::StatusCode;
use kube::{
    Client, Resource,
    runtime::{
        WatchStreamExt as _,
        watcher::{self, DefaultBackoff, Event},
    },
};
use opsdeck_diagnosis::{ObjectVersion, ResourceRef, Screen};
use serde_json::Value;
use std::{
    collections::{BTreeMap, BTreeSet},
    hash::{BuildHasher as _, RandomState},
    pin::pin,
    sync::Arc,
    time::Duration,
};
use tokio::{
    sync::{Semaphore, watch},
    time::{Instant, sleep, timeout},
};

pub(super) const UNAUTHORIZED: &str =
    "it refuses the credentials of the kubeconfig, which may have expired. Sign in to the cluster again";

/// Limits the load on the API server, and the memory for responses.
const MAX_OPTIONAL_LISTS: usize = 16;
/// A list that takes longer stops counting against the limit. It may be waiting for a webhook.
const SLOW_LIST_TIME: Duration = Duration::from_secs(1);
/// Each watch needs a connection, and clusters can have thousands of kinds.
const MAX_OPTIONAL_WATCHES: usize = 128;
/// Pause between two lists of a kind that is over the limit of watches.
const UNWATCHED_INTERVAL: Duration = Duration::from_secs(30);
/// Shortest pause between two lists of a kind whose watch is refused.
const RELIST_INTERVAL: Duration = Duration::from_secs(10);
/// The pause is at least this many times as long as the list took.
const RELIST_PAUSE_FACTOR: u32 = 5;
/// The last objects of a built-in kind count as current while its lists fail for less than this.
const MAX_FAILURE_TIME: Duration = Duration::from_secs(60);
/// Lists replace a watch that has got only errors for this long, as behind a faulty proxy.
const MAX_WATCH_FAILURE_TIME: Duration = Duration::from_mins(2);
/// An administrator can grant a missing permission later.
const PERMISSION_RETRY_INTERVAL: Duration = Duration::from_secs(60);
/// Optional kinds are often refused on purpose, and each attempt is in the audit log.
const OPTIONAL_PERMISSION_RETRY_INTERVAL: Duration = Duration::from_secs(300);
/// The objects of a longer list are stored with less detail.
const MAX_DETAILED_OBJECTS: usize = 1000;

/// The places in which objects have changed.
#[derive(Debug, Default, PartialEq)]
pub struct Touched {
    /// The empty name stands for the custom resources without a namespace.
    pub namespaces: BTreeSet<String>,
    /// A change can concern each namespace.
    pub everything: bool,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum ReadMode {
    /// Lists the objects once, without watches.
    Once,
    /// Keeps the objects current.
    Watch,
    /// Also reads what only the journal needs, such as the values of ConfigMaps.
    Remember,
}

/// The settings and limits that all lists share.
pub(super) struct Reader {
    pub(super) client: Client,
    pub(super) namespaces: Vec<String>,
    pub(super) mode: ReadMode,
    pub(super) label_selector: Option<String>,
    pub(super) journal: Journal,
    pub(super) changed: watch::Sender<Touched>,
    hasher: RandomState,
    /// The last time at which a first list has started, advanced or ended.
    pub(super) advanced: watch::Sender<Instant>,
    optional_lists: Semaphore,
    optional_watches: Semaphore,
}

#[derive(Clone, Debug, Default, PartialEq)]
pub(super) enum ListState {
    #[default]
    Pending,
    Listed,
    Forbidden,
    /// The API server does not know the kind.
    NotServed,
    Failed(String),
}

/// Lists the objects of a kind, and then watches them.
type Watch<K> = Box<dyn Fn(&Source, watcher::Config) -> Events<K> + Send + Sync>;

/// The treatment of a kind whose objects arrive as `K`, and are stored as `S`.
pub(super) struct Handling<K, S> {
    /// The diagnosis can run without optional kinds.
    pub(super) is_optional: bool,
    pub(super) page_size: u32,
    pub(super) events: Watch<K>,
    pub(super) convert: Box<dyn Fn(K) -> S + Send + Sync>,
    /// Removes the details that a long list has no memory for. Also gets the objects before it.
    pub(super) shrink: fn(&mut S, &[&S]),
    /// Returns all that rules can read of a stored object.
    pub(super) content: fn(&S) -> Value,
    /// Returns an object as JSON, or None if the journal leaves it out.
    pub(super) for_journal: fn(&K) -> Option<Value>,
}

/// The objects by namespace and name.
pub(super) type Objects<S> = BTreeMap<(String, String), Stored<S>>;

pub(super) struct Stored<S> {
    /// Hashes of the resource version, and of the manifest in the journal.
    version: u64,
    manifest: u64,
    pub(super) object: Arc<S>,
}

pub(super) struct List<K, S> {
    pub(super) reader: Arc<Reader>,
    pub(super) source: Source,
    /// The kind and the namespace of the list. None if the journal leaves the list out.
    pub(super) in_journal: Option<ResourceRef>,
    pub(super) handling: Arc<Handling<K, S>>,
    pub(super) state: watch::Sender<ListState>,
    pub(super) freshness: Freshness,
    pub(super) objects: watch::Sender<Objects<S>>,
}

/// The reason why a watch has ended.
enum WatchEnd {
    /// The API server no longer has the changes since the list.
    Expired,
    Refused,
}

// === impl Reader ===

impl Reader {
    pub(super) fn new(client: Client, namespaces: Vec<String>, mode: ReadMode) -> Self {
        Self {
            client,
            namespaces,
            mode,
            label_selector: None,
            journal: Journal::default(),
            changed: watch::Sender::default(),
            hasher: RandomState::new(),
            advanced: watch::Sender::new(Instant::now()),
            optional_lists: Semaphore::new(MAX_OPTIONAL_LISTS),
            optional_watches: Semaphore::new(MAX_OPTIONAL_WATCHES),
        }
    }

    pub(super) fn advance(&self) {
        self.advanced.send_replace(Instant::now());
    }

    async fn limit_concurrency<T>(&self, list: impl Future<Output = T>) -> T {
        let permit = self.optional_lists.acquire().await;
        let mut list = pin!(list);
        let result = timeout(SLOW_LIST_TIME, &mut list).await;
        drop(permit);
        match result {
            Ok(result) => result,
            Err(_) => list.await,
        }
    }
}

// === impl List ===

impl<K, S> List<K, S>
where
    K: Resource + Send + Sync + 'static,
    S: Send + Sync + 'static,
{
    pub(super) async fn run(self) {
        let config = watcher::Config::default().timeout(WATCH_TIMEOUT);
        let mut config = config.page_size(self.handling.page_size);
        config.label_selector.clone_from(&self.reader.label_selector);
        let mut backoff = DefaultBackoff::default();
        let mut failing_since = None;
        loop {
            let started = Instant::now();
            // The stream opens its watch only if it is polled after the list.
            let mut events = (self.handling.events)(&self.source, config.clone())
                .default_backoff()
                .boxed();
            let state = if self.handling.is_optional {
                self.reader.limit_concurrency(self.list(&mut events)).await
            } else {
                self.list(&mut events).await
            };
            failing_since = failing_since.or(Some(started)).filter(|_| state != ListState::Listed);
            let is_brief = failing_since.is_some_and(|since| since.elapsed() < MAX_FAILURE_TIME);
            match state {
                ListState::Failed(_) => self.freshness.set_interrupted(),
                _ => self.freshness.set_listed(),
            }
            self.set_state(state.clone(), is_brief);
            let pause = match state {
                _ if self.reader.mode == ReadMode::Once => return,
                ListState::Listed => {
                    backoff = DefaultBackoff::default();
                    self.watch(events, started.elapsed()).await
                }
                ListState::Forbidden if self.handling.is_optional => OPTIONAL_PERMISSION_RETRY_INTERVAL,
                ListState::Forbidden => PERMISSION_RETRY_INTERVAL,
                _ => backoff.next().unwrap_or(RELIST_INTERVAL),
            };
            sleep(pause).await;
        }
    }

    /// Reads all pages, and then replaces the objects.
    async fn list(&self, events: &mut (impl Stream<Item = watcher::Result<Event<K>>> + Unpin)) -> ListState {
        let is_first = *self.state.borrow() == ListState::Pending;
        let mut listed = Objects::new();
        loop {
            match events.next().await {
                Some(Ok(Event::InitApply(object))) => {
                    let key = key(&object);
                    let stored = self.prepare(&key, object, &listed);
                    listed.insert(key, stored);
                    // After a long list, `prepare` shrinks each object.
                    if listed.len() == MAX_DETAILED_OBJECTS + 1 && self.objects.borrow().len() <= MAX_DETAILED_OBJECTS {
                        self.shrink_all(&mut listed);
                    }
                }
                Some(Ok(Event::InitDone)) | None => break,
                Some(Ok(_)) => {}
                Some(Err(watcher::Error::InitialListFailed(error))) => return ListState::of_error(&error),
                Some(Err(error)) => return ListState::Failed(error.to_string()),
            }
            if is_first && listed.len().is_multiple_of(self.handling.page_size as usize) {
                self.reader.advance();
            }
        }
        // A map that grows at its end has half-empty nodes, and a collected one has full ones.
        self.replace_objects(listed.into_iter().collect());
        ListState::Listed
    }

    /// Shrinks the objects that have arrived before a list turned out to be long.
    fn shrink_all(&self, listed: &mut Objects<S>) {
        let mut done: Vec<&S> = Vec::new();
        for stored in listed.values_mut() {
            if let Some(object) = Arc::get_mut(&mut stored.object) {
                (self.handling.shrink)(object, &done[done.len().saturating_sub(2)..]);
            }
            done.push(&stored.object);
        }
    }

    /// Returns the stored object if it has the same version, so that a second list needs no memory.
    fn prepare(&self, key: &(String, String), object: K, listed: &Objects<S>) -> Stored<S> {
        let (objects, text) = (self.objects.borrow(), &object.meta().resource_version);
        let (known, version) = (objects.get(key), self.reader.hasher.hash_one(text));
        if let Some(known) = known.filter(|known| text.is_some() && known.version == version) {
            let object = known.object.clone();
            return Stored { object, ..*known };
        }
        let manifest = self.record(&object, known.is_none()).unwrap_or_default();
        let mut object = (self.handling.convert)(object);
        let others = if listed.len() > objects.len() {
            listed
        } else {
            &*objects
        };
        if others.len() > MAX_DETAILED_OBJECTS {
            // One of them can be the current revision.
            let earlier = others.range(..key.clone()).rev().take(2).map(|(_, it)| &*it.object);
            (self.handling.shrink)(&mut object, &Vec::from_iter(earlier));
        }
        Stored {
            version,
            manifest,
            object: Arc::new(object),
        }
    }

    /// Hands an object to the journal. Returns the hash of its manifest.
    fn record(&self, object: &K, is_unknown: bool) -> Option<u64> {
        let list = self.in_journal.as_ref()?;
        let mut object = (self.handling.for_journal)(object)?;
        // The items of built-in lists have no type.
        object["apiVersion"] = self.source.resource.api_version.as_str().into();
        object["kind"] = list.kind.as_str().into();
        let mut version = ObjectVersion::new(object)?;
        let is_new = is_unknown && *self.state.borrow() == ListState::Listed;
        self.reader.journal.record(&version, is_new);
        version.manifest["metadata"]["annotations"].take();
        Some(self.reader.hasher.hash_one(&version.manifest))
    }

    /// Returns an object without the fields that leader elections and heartbeats change.
    fn content(&self, stored: &Stored<S>) -> (u64, Value) {
        let mut content = (self.handling.content)(&stored.object);
        content["metadata"]["resourceVersion"].take();
        for condition in content["status"]["conditions"].as_array_mut().into_iter().flatten() {
            condition["lastHeartbeatTime"].take();
        }
        (stored.manifest, content)
    }

    fn replace_objects(&self, listed: Objects<S>) {
        let previous = self.objects.send_replace(listed);
        let current = self.objects.borrow();
        if let Some(list) = &self.in_journal {
            let exists = |object: &ResourceRef| current.contains_key(&(object.namespace.clone(), object.name.clone()));
            self.reader.journal.complete_list(list, exists);
        }
        let mut pairs = previous.values().zip(current.values());
        let has_changed =
            previous.len() != current.len() || pairs.any(|(old, new)| !Arc::ptr_eq(&old.object, &new.object));
        if has_changed {
            self.reader.changed.send_modify(|touched| touched.everything = true);
        }
    }

    fn set_state(&self, new: ListState, is_brief_failure: bool) {
        let old = self.state.borrow().clone();
        match new {
            // One failed list of a built-in kind would stop the whole diagnosis.
            ListState::Failed(_) if is_brief_failure && old == ListState::Listed && !self.handling.is_optional => {
                return;
            }
            ListState::Forbidden | ListState::NotServed => {
                self.objects.send_modify(Objects::clear);
                if let Some(list) = &self.in_journal {
                    self.reader.journal.lose_list(list);
                }
            }
            _ => {}
        }
        if old != new {
            self.state.send_replace(new);
            self.reader.changed.send_modify(|touched| touched.everything = true);
        }
        if old == ListState::Pending {
            self.reader.advance();
        }
    }

    /// Applies the changes for as long as possible. Returns the pause until the next list.
    async fn watch(&self, events: impl Stream<Item = watcher::Result<Event<K>>>, list_time: Duration) -> Duration {
        let permit = self
            .handling
            .is_optional
            .then(|| self.reader.optional_watches.try_acquire());
        let interval = match permit {
            Some(Err(_)) => UNWATCHED_INTERVAL,
            _ => match self.apply_changes(events).await {
                WatchEnd::Expired => return Duration::ZERO,
                WatchEnd::Refused => RELIST_INTERVAL,
            },
        };
        interval.max(list_time * RELIST_PAUSE_FACTOR)
    }

    async fn apply_changes(&self, events: impl Stream<Item = watcher::Result<Event<K>>>) -> WatchEnd {
        let mut events = pin!(events);
        loop {
            match events.next().await {
                Some(Ok(Event::Apply(object))) => {
                    let key = key(&object);
                    let stored = self.prepare(&key, object, &Objects::new());
                    self.update(key, Some(stored));
                }
                Some(Ok(Event::Delete(object))) => self.update(key(&object), None),
                Some(Ok(_)) | None => return WatchEnd::Expired,
                Some(Err(error)) if self.is_refusal(&error) => {
                    // Changes can be missing until the next list.
                    if self.handling.is_optional
                        && status_of(&error)
                            .is_some_and(|it| it.is_server_error() || it == StatusCode::TOO_MANY_REQUESTS)
                    {
                        self.freshness.set_interrupted();
                    }
                    return WatchEnd::Refused;
                }
                // The watch goes on after an invalid object.
                Some(Err(watcher::Error::WatchFailed(kube::Error::SerdeError(_)))) => {}
                // The stream starts the watch again after a backoff.
                Some(Err(_)) => self.freshness.set_interrupted(),
            }
        }
    }

    fn update(&self, key: (String, String), stored: Option<Stored<S>>) {
        if let (Some(list), None) = (&self.in_journal, &stored) {
            let mut object = list.clone();
            (object.namespace, object.name) = key.clone();
            self.reader.journal.delete(&object);
        }
        let old = self.objects.borrow().get(&key).map(|old| self.content(old));
        let touched = (old != stored.as_ref().map(|new| self.content(new))).then(|| key.0.clone());
        self.objects.send_modify(|objects| {
            match stored {
                Some(stored) => objects.insert(key, stored),
                None => objects.remove(&key),
            };
        });
        if let Some(namespace) = touched {
            self.reader.changed.send_modify(|touched| {
                touched.everything |=
                    !self.handling.is_optional && Screen::concerns_all(&self.source.resource.kind, &namespace);
                touched.namespaces.insert(namespace);
            });
        }
    }

    /// Returns whether another attempt to watch would fail, too. RBAC grants `list` and `watch`
    /// separately, and a broken conversion webhook fails only the watches of its kinds.
    fn is_refusal(&self, error: &watcher::Error) -> bool {
        match status_of(error) {
            None => false,
            Some(StatusCode::FORBIDDEN | StatusCode::NOT_FOUND | StatusCode::METHOD_NOT_ALLOWED) => true,
            // Lists would add to the overload.
            Some(StatusCode::TOO_MANY_REQUESTS) => self.handling.is_optional,
            _ if self.freshness.failure_time() >= MAX_WATCH_FAILURE_TIME => true,
            Some(StatusCode::GONE) => false,
            _ => self.handling.is_optional,
        }
    }
}

fn key(object: &impl Resource) -> (String, String) {
    let metadata = object.meta();
    let text = |text: &Option<String>| text.clone().unwrap_or_default();
    (text(&metadata.namespace), text(&metadata.name))
}

// === impl ListState ===

impl ListState {
    /// Returns the state of a list that could not be read.
    pub(super) fn of_error(error: &kube::Error) -> Self {
        let kube::Error::Api(status) = error else {
            return Self::Failed(cause_with_advice(error));
        };
        match StatusCode::from_u16(status.code) {
            Ok(StatusCode::FORBIDDEN) => Self::Forbidden,
            Ok(StatusCode::NOT_FOUND) => Self::NotServed,
            Ok(StatusCode::UNAUTHORIZED) => Self::Failed(UNAUTHORIZED.into()),
            // The message can be a whole page of a proxy.
            Ok(code) => Self::Failed(format!("it responds with {code}")),
            Err(_) => Self::Failed(status.to_string()),
        }
    }
}

pub(super) fn cause_with_advice(error: &kube::Error) -> String {
    let cause = root_cause(error);
    let advice = if cause.contains("certificate") {
        "Check the certificate-authority in the kubeconfig or, in a pod, the chart's extraCaBundle"
    } else if cause.starts_with("tunnel error") || cause.starts_with("SOCKS error") {
        "Check the proxy and its credentials, or add the server to $NO_PROXY"
    } else {
        "Check that the cluster runs, and whether you need a VPN"
    };
    format!("{cause}. {advice}")
}

fn status_of(error: &watcher::Error) -> Option<StatusCode> {
    let (watcher::Error::WatchStartFailed(kube::Error::Api(status))
    | watcher::Error::WatchFailed(kube::Error::Api(status))
    | watcher::Error::WatchError(status)) = error
    else {
        return None;
    };
    StatusCode::from_u16(status.code).ok()
}
