//! Keeps a copy of the built-in objects that the diagnosis reads.

use super::{
    client::{self, ClusterAccess, ClusterConfigError},
    leader,
    watch::WATCH_TIMEOUT,
};
use futures_util::{StreamExt as _, future::join_all};
use http::{Request, StatusCode};
use http_body_util::BodyExt as _;
use k8s_openapi::{ClusterResourceScope, NamespaceResourceScope};
use kube::{
    Api, Client,
    client::Body,
    runtime::{
        WatchStreamExt as _, reflector,
        watcher::{self, watcher},
    },
};
use opsdeck_diagnosis::{BuiltInKind, Cluster, ContainerRef, Visitor, containers_to_explain, visit_kinds};
use std::{
    collections::{BTreeMap, HashMap, HashSet},
    fmt,
    pin::pin,
    sync::Arc,
    time::Duration,
};
use tokio::{
    sync::watch,
    task::JoinSet,
    time::{Instant, sleep, timeout, timeout_at},
};

/// Log lines to read from each container.
const LOG_LINES: usize = 200;
/// Limits the memory for logs with very long lines.
const MAX_LOG_BYTES: usize = 512 * 1024;
/// Containers whose logs are read for one diagnosis.
const MAX_LOGS: usize = 50;
/// The kubelet of a broken node does not respond, and the other problems cannot wait for it.
const LOG_TIMEOUT: Duration = Duration::from_secs(2);
/// A log is read again after this time, or when the status of its pod has changed.
const LOG_REFRESH_INTERVAL: Duration = Duration::from_secs(30);
/// An administrator can grant a missing permission later.
const PERMISSION_RETRY_INTERVAL: Duration = Duration::from_secs(60);
const PROBE_TIMEOUT: Duration = Duration::from_secs(6);
const UNAUTHORIZED: &str =
    "it refuses the credentials of the kubeconfig, which may have expired. Sign in to the cluster again";
/// Name of the subresource with the logs in RBAC rules.
const LOGS: &str = "pods/log";

/// Watches of the built-in objects of a cluster.
pub struct ObjectWatches {
    client: Client,
    pub context: Option<String>,
    server: String,
    lists: Vec<WatchedList>,
    logs: BTreeMap<ContainerRef, CachedLog>,
    may_read_logs: bool,
    changes: watch::Receiver<()>,
    /// The watches. They are aborted on drop.
    _tasks: JoinSet<()>,
}

/// One watch and the objects that it has delivered.
struct WatchedList {
    plural: &'static str,
    state: watch::Receiver<ListState>,
    copy_to: Box<dyn Fn(&mut Cluster) + Send + Sync>,
}

/// The log of a container, as it was when the pod had this version.
struct CachedLog {
    pod_version: Option<String>,
    read_at: Instant,
    previous: Vec<String>,
    current: Vec<String>,
}

#[derive(Clone, Debug, PartialEq)]
enum ListState {
    Pending,
    Listed,
    Forbidden,
    /// The API server does not know the kind.
    Unknown,
    Failed(String),
}

impl ObjectWatches {
    /// Starts the watches. An empty list of namespaces stands for all.
    pub async fn connect(access: &ClusterAccess, namespaces: &[String]) -> Result<Self, ClusterConfigError> {
        let (config, context) = access.config().await?;
        let server = config.cluster_url.to_string().trim_end_matches('/').to_owned();
        let client = client::client(config)?;
        let (changed, changes) = watch::channel(());
        let mut starter = WatchStarter {
            client: client.clone(),
            namespaces,
            changed: Arc::new(changed),
            lists: Vec::new(),
            tasks: JoinSet::new(),
        };
        visit_kinds(&mut starter);
        Ok(Self {
            client,
            context,
            server,
            lists: starter.lists,
            logs: BTreeMap::new(),
            may_read_logs: true,
            changes,
            _tasks: starter.tasks,
        })
    }

    /// Waits until each list is complete or refused, and reports the progress.
    ///
    /// Fails if the API server cannot be reached, or reports an error.
    pub async fn wait_until_listed(&mut self, progress: impl Fn(usize, usize)) -> Result<(), Unreachable> {
        let total = self.lists.len();
        for (done, list) in self.lists.iter_mut().enumerate() {
            progress(done, total);
            // The sender lives as long as the watches.
            let _ = list.state.wait_for(|state| *state != ListState::Pending).await;
        }
        let failure = self.lists.iter().find_map(|list| match &*list.state.borrow() {
            ListState::Failed(error) => Some(self.unreachable(error)),
            _ => None,
        });
        failure.map_or(Ok(()), Err)
    }

    /// Fails if the objects are not current, because the API server does not respond.
    ///
    /// An idle watch does not notice that.
    pub async fn probe(&self) -> Result<(), Unreachable> {
        let request = Request::get("/readyz").body(Body::empty());
        let request = request.map_err(|error| self.unreachable(&error))?;
        match timeout(PROBE_TIMEOUT, self.client.send(request)).await {
            Ok(Ok(response)) if response.status() == StatusCode::UNAUTHORIZED => Err(self.unreachable(&UNAUTHORIZED)),
            Ok(Ok(response)) if response.status().is_server_error() => {
                Err(self.unreachable(&format!("it responds with {}", response.status())))
            }
            Ok(Ok(_)) => Ok(()),
            Ok(Err(error)) => Err(self.unreachable(&cause_with_advice(&error))),
            Err(_) => Err(self.unreachable(&"it does not respond")),
        }
    }

    fn unreachable(&self, cause: &dyn fmt::Display) -> Unreachable {
        Unreachable {
            server: self.server.clone(),
            cause: cause.to_string(),
        }
    }

    /// Returns a copy of all objects. Only references are copied.
    pub fn cluster(&self) -> Cluster {
        let mut cluster = Cluster::default();
        for list in self
            .lists
            .iter()
            .filter(|list| *list.state.borrow() == ListState::Listed)
        {
            (list.copy_to)(&mut cluster);
        }
        cluster
    }

    /// Returns the kinds that the user may not read, as RBAC rules name them.
    pub fn refused(&self) -> Vec<&'static str> {
        let logs = (!self.may_read_logs).then_some(LOGS);
        let mut refused: Vec<_> = self
            .lists
            .iter()
            .filter(|list| *list.state.borrow() == ListState::Forbidden)
            .map(|list| list.plural)
            .chain(logs)
            .collect();
        refused.dedup();
        refused
    }

    /// Resolves when an object has changed since the last call.
    pub async fn changed(&mut self) {
        // The sender lives as long as the watches.
        let _ = self.changes.changed().await;
    }

    /// Takes part in the election of the replica that writes incidents. The channel tells whether
    /// this replica is the leader.
    pub fn elect_leader(&self, lease: &leader::LeaseRef) -> watch::Receiver<bool> {
        leader::elect(self.client.clone(), lease.clone())
    }

    /// Returns whether the ChatCLI operator runs, which opens incidents itself.
    pub async fn is_operator_active(&self, namespace: &str) -> Result<bool, Unreachable> {
        let is_active = leader::is_operator_active(&self.client, namespace).await;
        is_active.map_err(|error| self.unreachable(&error))
    }

    /// Adds the logs of unhealthy containers. Logs that cannot be read are left out.
    pub async fn add_logs(&mut self, cluster: &mut Cluster, now: jiff::Timestamp) {
        let mut containers = containers_to_explain(cluster, now);
        containers.truncate(MAX_LOGS);
        let versions = pod_versions(cluster, &containers);
        let deadline = Instant::now() + LOG_TIMEOUT;
        let reads = containers
            .iter()
            .zip(&versions)
            .filter(|(container, version)| self.logs.get(container).is_none_or(|log| log.is_outdated(version)));
        let reads = reads.map(|(container, version)| async {
            let (previous, current) = tokio::join!(
                self.read_log(container, true, deadline),
                self.read_log(container, false, deadline)
            );
            let is_permitted = current.is_some();
            let log = CachedLog {
                pod_version: version.clone(),
                read_at: Instant::now(),
                previous: previous.unwrap_or_default(),
                current: current.unwrap_or_default(),
            };
            (container.clone(), log, is_permitted)
        });
        let read = join_all(reads).await;
        if !read.is_empty() {
            self.may_read_logs = read.iter().all(|(.., is_permitted)| *is_permitted);
        }
        for (container, log, _) in read {
            let log = log.or_cached(self.logs.remove(&container));
            self.logs.insert(container, log);
        }
        self.logs.retain(|container, _| containers.contains(container));
        for (container, log) in &self.logs {
            cluster.logs.add(container.clone(), log.previous.iter().cloned(), true);
            cluster.logs.add(container.clone(), log.current.iter().cloned(), false);
        }
    }

    /// Returns None if the user may not read logs. A log that cannot be read otherwise is empty.
    async fn read_log(&self, container: &ContainerRef, previous: bool, deadline: Instant) -> Option<Vec<String>> {
        let ContainerRef {
            namespace,
            pod,
            container,
        } = container;
        let query =
            format!("container={container}&previous={previous}&tailLines={LOG_LINES}&limitBytes={MAX_LOG_BYTES}");
        let path = format!("/api/v1/namespaces/{namespace}/pods/{pod}/log?{query}");
        // `Api::logs` refuses logs that are not UTF-8.
        let response = async {
            let request = Request::get(path).body(Body::empty()).ok()?;
            let response = self.client.send(request).await.ok()?;
            let status = response.status();
            let body = response.into_body().collect().await.ok()?;
            Some((status, body.to_bytes()))
        };
        match timeout_at(deadline, response).await {
            Ok(Some((StatusCode::FORBIDDEN, _))) => None,
            Ok(Some((status, log))) if status.is_success() => {
                Some(String::from_utf8_lossy(&log).lines().map(str::to_owned).collect())
            }
            _ => Some(Vec::new()),
        }
    }
}

impl CachedLog {
    /// Keeps the cached lines if a read has failed. Without the lines, the cause would change, and
    /// a second incident would open.
    fn or_cached(mut self, cached: Option<Self>) -> Self {
        if let Some(cached) = cached {
            if self.previous.is_empty() {
                self.previous = cached.previous;
            }
            if self.current.is_empty() {
                self.current = cached.current;
            }
        }
        self
    }

    fn is_outdated(&self, pod_version: &Option<String>) -> bool {
        self.pod_version != *pod_version || self.read_at.elapsed() >= LOG_REFRESH_INTERVAL
    }
}

/// Returns the resourceVersion of the pod of each container.
fn pod_versions(cluster: &Cluster, containers: &[ContainerRef]) -> Vec<Option<String>> {
    let wanted: HashSet<_> = containers
        .iter()
        .map(|container| (&*container.namespace, &*container.pod))
        .collect();
    let pods = cluster.pods.iter().filter_map(|pod| {
        let metadata = &pod.metadata;
        let key = (metadata.namespace.as_deref()?, metadata.name.as_deref()?);
        wanted.contains(&key).then(|| (key, metadata.resource_version.clone()))
    });
    let versions: HashMap<_, _> = pods.collect();
    let version = |container: &ContainerRef| {
        versions
            .get(&(&*container.namespace, &*container.pod))
            .cloned()
            .flatten()
    };
    containers.iter().map(version).collect()
}

impl fmt::Debug for ObjectWatches {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ObjectWatches")
            .field("context", &self.context)
            .finish_non_exhaustive()
    }
}

#[derive(Debug, thiserror::Error)]
#[error("cannot read the cluster at {server}: {cause}")]
pub struct Unreachable {
    server: String,
    cause: String,
}

/// Starts a watch for each kind.
struct WatchStarter<'a> {
    client: Client,
    namespaces: &'a [String],
    changed: Arc<watch::Sender<()>>,
    lists: Vec<WatchedList>,
    tasks: JoinSet<()>,
}

impl Visitor for WatchStarter<'_> {
    fn visit_namespaced<K: BuiltInKind<Scope = NamespaceResourceScope>>(&mut self) {
        if self.namespaces.is_empty() {
            self.start::<K>(Api::all(self.client.clone()));
        }
        for namespace in self.namespaces {
            self.start::<K>(Api::namespaced(self.client.clone(), namespace));
        }
    }

    fn visit_cluster_scoped<K: BuiltInKind<Scope = ClusterResourceScope>>(&mut self) {
        self.start::<K>(Api::all(self.client.clone()));
    }
}

impl WatchStarter<'_> {
    fn start<K: BuiltInKind>(&mut self, api: Api<K>) {
        let (objects, writer) = reflector::store();
        let (state, state_changes) = watch::channel(ListState::Pending);
        self.tasks.spawn(watch_kind(api, writer, state, self.changed.clone()));
        self.lists.push(WatchedList {
            plural: K::URL_PATH_SEGMENT,
            state: state_changes,
            copy_to: Box::new(move |cluster| K::list_mut(cluster).extend(objects.state())),
        });
    }
}

async fn watch_kind<K: BuiltInKind>(
    api: Api<K>,
    writer: reflector::store::Writer<K>,
    state: watch::Sender<ListState>,
    changed: Arc<watch::Sender<()>>,
) {
    let events = watcher(api, watcher::Config::default().timeout(WATCH_TIMEOUT))
        .default_backoff()
        .modify(K::trim)
        .reflect(writer);
    let mut events = pin!(events);
    while let Some(event) = events.next().await {
        let new_state = match event {
            Ok(watcher::Event::Init | watcher::Event::InitApply(_)) => continue,
            Ok(_) => ListState::Listed,
            // During an outage, the last known objects remain. Otherwise their incidents would be
            // resolved.
            Err(watcher::Error::InitialListFailed(error)) if *state.borrow() != ListState::Listed => {
                ListState::of_error(&error)
            }
            // The watch starts again by itself.
            Err(_) => continue,
        };
        let is_refused = new_state == ListState::Forbidden;
        state.send_if_modified(|state| {
            let is_changed = *state != new_state;
            *state = new_state;
            is_changed
        });
        changed.send_replace(());
        if is_refused {
            sleep(PERMISSION_RETRY_INTERVAL).await;
        }
    }
}

impl ListState {
    /// Returns the state of a list that could not be read.
    fn of_error(error: &kube::Error) -> Self {
        let kube::Error::Api(status) = error else {
            return Self::Failed(cause_with_advice(error));
        };
        match StatusCode::from_u16(status.code) {
            Ok(StatusCode::FORBIDDEN) => Self::Forbidden,
            Ok(StatusCode::NOT_FOUND) => Self::Unknown,
            Ok(StatusCode::UNAUTHORIZED) => Self::Failed(UNAUTHORIZED.into()),
            // The message can be a whole page of a proxy.
            Ok(code) => Self::Failed(format!("it responds with {code}")),
            Err(_) => Self::Failed(status.to_string()),
        }
    }
}

fn cause_with_advice(error: &kube::Error) -> String {
    let cause = client::root_cause(error);
    let advice = if cause.contains("certificate") {
        "Check the certificate-authority in the kubeconfig or, in a pod, the chart's extraCaBundle"
    } else {
        "Check that the cluster runs, and whether you need a VPN"
    };
    format!("{cause}. {advice}")
}

#[cfg(test)]
mod tests {
    use super::{CachedLog, Instant};

    fn log(previous: &str, current: &str) -> CachedLog {
        CachedLog {
            pod_version: None,
            read_at: Instant::now(),
            previous: previous.lines().map(str::to_owned).collect(),
            current: current.lines().map(str::to_owned).collect(),
        }
    }

    #[test]
    fn failed_read_keeps_cached_lines() {
        let merged = log("", "new").or_cached(Some(log("crash", "old")));
        assert_eq!([merged.previous, merged.current], [["crash"], ["new"]]);
    }
}
