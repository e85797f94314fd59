//! Keeps a copy of the objects that the diagnosis reads.

pub(crate) mod discovery;
mod freshness;
mod kinds;
mod list;
mod namespaces;
mod parsed;
mod revision;
mod source;
#[cfg(test)]
mod tests;

pub use self::{
    list::{ReadMode, Touched},
    parsed::Unparsed,
};

use self::{
    discovery::CustomKinds,
    kinds::WatchedKind,
    list::{ListState, Reader, UNAUTHORIZED, cause_with_advice},
};
use crate::{
    Clock,
    client::{ClusterAccess, ClusterConfigError, PROBE_TIMEOUT},
    journal::Journal,
    logs::LogCache,
};
use http::{Request, StatusCode};
use kube::{Client, client::Body};
use opsdeck_diagnosis::{Cluster, DNS_NAMESPACE};
use opsdeck_macros::OpaqueDebug;
use std::{collections::BTreeSet, fmt, sync::Arc, time::Duration};
use tokio::{
    sync::watch,
    task::JoinSet,
    time::{Instant, timeout, timeout_at},
};

/// The diagnosis starts without the missing optional kinds if no list has advanced for this long.
const STALL_TIMEOUT: Duration = Duration::from_secs(5);
/// A command notices its deadline and its cancellation only between two probes.
const MAX_PROBE_TIMEOUT: Duration = Duration::from_secs(30);
/// Name of the subresource with the logs in RBAC rules.
const LOGS: &str = "pods/log";

/// Watches of the objects of a cluster. They end on drop.
#[derive(OpaqueDebug)]
pub struct ObjectWatches {
    #[shown]
    pub context: Option<String>,
    /// True if the findings go only to the user of the kubeconfig. See [`Cluster::is_private`].
    pub is_private: bool,
    server: String,
    probe_timeout: Duration,
    reader: Arc<Reader>,
    /// The diagnosis fails if the API server cannot list one of these kinds.
    required: Vec<WatchedKind>,
    optional: Vec<WatchedKind>,
    cluster_dns: Vec<WatchedKind>,
    custom: watch::Receiver<CustomKinds>,
    selected_namespaces: watch::Receiver<namespaces::Selected>,
    /// True if all namespaces were selected, but the user may read only one.
    lacks_other_namespaces: bool,
    logs: LogCache,
    changes: watch::Receiver<Touched>,
    server_only: Vec<WatchedKind>,
    _tasks: JoinSet<()>,
}

#[derive(Debug, thiserror::Error)]
#[error("cannot read the cluster at {server}: {cause}")]
pub struct Unreachable {
    server: String,
    cause: String,
}

impl ObjectWatches {
    /// Starts the watches of a server. An empty list of namespaces stands for all.
    pub async fn connect(access: &ClusterAccess, namespaces: &[String]) -> Result<Self, ClusterConfigError> {
        Self::read(access, namespaces, ReadMode::Remember).await
    }

    /// Starts to read the objects. An empty list of namespaces stands for all.
    pub async fn read(
        access: &ClusterAccess,
        namespaces: &[String],
        mode: ReadMode,
    ) -> Result<Self, ClusterConfigError> {
        let config = access.config().await?;
        let server = match config.proxy() {
            Some(proxy) => format!("{} through the proxy {proxy}", config.server()),
            None => config.server(),
        };
        let client = config.client().await?;
        Ok(Self {
            context: config.context,
            server,
            probe_timeout: access.retry_time.clamp(PROBE_TIMEOUT, MAX_PROBE_TIMEOUT),
            ..Self::start(client, namespaces.to_vec(), mode, Clock::system())
        })
    }

    /// Like [`Self::read`], with a given client. The journal gets its times from `clock`.
    pub fn start(client: Client, namespaces: Vec<String>, mode: ReadMode, clock: Clock) -> Self {
        let mut reader = Reader::new(client.clone(), namespaces, mode);
        reader.journal.clock = clock;
        let reader = Arc::new(reader);
        let (discovered, custom) = watch::channel(CustomKinds::default());
        let mut tasks = JoinSet::new();
        tasks.spawn(discovery::run(reader.clone(), discovered));
        let changes = reader.changed.subscribe();
        let required = kinds::required(&reader);
        let (read_by_name, selected_namespaces) = watch::channel(None);
        let lists = required.iter().filter(|kind| kind.kind == "Namespace");
        if let Some(list) = lists.flat_map(WatchedKind::state_changes).next() {
            tasks.spawn(namespaces::run(reader.clone(), list, read_by_name));
        }
        Self {
            context: None,
            is_private: false,
            server: String::new(),
            probe_timeout: PROBE_TIMEOUT,
            changes,
            required,
            selected_namespaces,
            optional: kinds::optional(&reader),
            server_only: kinds::server_only(&reader),
            cluster_dns: Vec::new(),
            custom,
            reader,
            lacks_other_namespaces: false,
            logs: LogCache::new(client),
            _tasks: tasks,
        }
    }

    /// Starts again, with only the namespace of the context.
    pub fn limit_to_context_namespace(self) -> Self {
        let client = &self.reader.client;
        let namespaces = vec![self.context_namespace().to_owned()];
        Self {
            context: self.context,
            is_private: self.is_private,
            server: self.server,
            probe_timeout: self.probe_timeout,
            lacks_other_namespaces: true,
            ..Self::start(
                client.clone(),
                namespaces,
                self.reader.mode,
                self.reader.journal.clock.clone(),
            )
        }
    }

    /// Returns the namespace of the context, without reading the cluster.
    pub async fn default_namespace(access: &ClusterAccess) -> Result<String, ClusterConfigError> {
        let client = access.config().await?.client().await?;
        let namespace = Some(client.default_namespace()).filter(|name| !name.is_empty());
        Ok(namespace.unwrap_or("default").to_owned())
    }

    pub fn context_namespace(&self) -> &str {
        let namespace = Some(self.reader.client.default_namespace());
        namespace.filter(|name| !name.is_empty()).unwrap_or("default")
    }

    /// Also reads the cluster DNS, if its namespace is not selected and the user may.
    pub async fn add_cluster_dns(&mut self) {
        if self.namespaces().is_empty() || self.namespaces().iter().any(|name| name == DNS_NAMESPACE) {
            return;
        }
        self.cluster_dns = kinds::cluster_dns(&self.reader);
        let states: Vec<_> = self.cluster_dns.iter().flat_map(WatchedKind::state_changes).collect();
        let deadline = Instant::now() + STALL_TIMEOUT;
        for mut state in states {
            let _ = timeout_at(deadline, state.wait_for(|state| *state != ListState::Pending)).await;
        }
    }

    pub fn journal(&self) -> Journal {
        self.reader.journal.clone()
    }

    /// Returns whether the journal keeps healthy states.
    pub fn remembers(&self) -> bool {
        self.reader.mode == ReadMode::Remember
    }

    pub fn service_proxy(&self) -> crate::ServiceProxy {
        crate::ServiceProxy(self.reader.client.clone())
    }

    /// Returns the namespaces that are read. An empty list stands for all.
    pub fn namespaces(&self) -> &[String] {
        &self.reader.namespaces
    }

    pub(crate) fn client(&self) -> Client {
        self.reader.client.clone()
    }

    /// Waits until each list is complete or refused, and reports the progress.
    ///
    /// Fails if the API server cannot be reached, or reports an error for a built-in kind.
    pub async fn wait_until_listed(&mut self, progress: impl Fn(usize, usize)) -> Result<(), Unreachable> {
        let mut advanced = self.reader.advanced.subscribe();
        let mut reported = None;
        loop {
            let deadline = *advanced.borrow_and_update() + STALL_TIMEOUT;
            let (done, total) = self.count_listed();
            if reported.replace((done, total)) != Some((done, total)) {
                progress(done, total);
            }
            // The sender lives as long as the reader.
            if self.required.iter().any(WatchedKind::is_pending) {
                let _ = advanced.changed().await;
                continue;
            }
            if let Some(cause) = self.required.iter().find_map(WatchedKind::failure) {
                return Err(self.unreachable(&cause));
            }
            if self.pods_are(&ListState::NotServed) {
                return Err(self.unreachable(&"it serves no pods. Check the path of `server` in the kubeconfig"));
            }
            let is_complete = done == total
                && self.custom.borrow().state != ListState::Pending
                && self.selected_namespaces.borrow().is_some();
            if is_complete || !self.may_list_pods() || timeout_at(deadline, advanced.changed()).await.is_err() {
                return Ok(());
            }
        }
    }

    /// Returns the number of kinds whose first list has ended, and the number of all kinds.
    fn count_listed(&self) -> (usize, usize) {
        let custom = self.custom.borrow();
        let kinds = self.built_in().chain(custom.kinds.values());
        kinds.fold((0, 0), |(done, total), kind| {
            (done + usize::from(!kind.is_pending()), total + 1)
        })
    }

    fn built_in(&self) -> impl Iterator<Item = &WatchedKind> {
        self.required.iter().chain(&self.optional)
    }

    /// Fails if the objects are not current, because the API server does not respond.
    ///
    /// An idle watch does not notice that.
    pub async fn probe(&self) -> Result<(), Unreachable> {
        let request = Request::get("/readyz").body(Body::empty());
        let request = request.map_err(|error| self.unreachable(&error))?;
        match timeout(self.probe_timeout, self.reader.client.send(request)).await {
            Ok(Ok(response)) if response.status() == StatusCode::UNAUTHORIZED => Err(self.unreachable(&UNAUTHORIZED)),
            Ok(Ok(response)) if response.status().is_server_error() => {
                Err(self.unreachable(&format!("it responds with {}", response.status())))
            }
            Ok(Ok(_)) => Ok(()),
            Ok(Err(error)) => Err(self.unreachable(&cause_with_advice(&error))),
            Err(_) => Err(self.unreachable(&"it does not respond")),
        }
    }

    /// Fails while a built-in kind can lack changes, because its watch has not resumed.
    ///
    /// Such objects still show problems, but cannot tell whether a change has helped.
    pub fn check_current(&self) -> Result<(), Unreachable> {
        self.check_kinds(self.required.iter())
    }

    /// Like [`Self::check_current`], for a caller that must also see each change of configuration.
    pub fn check_current_with_config(&self) -> Result<(), Unreachable> {
        let config = self
            .optional
            .iter()
            .filter(|it| matches!(it.kind.as_str(), "ConfigMap" | "Secret"));
        self.check_kinds(self.required.iter().chain(config))
    }

    fn check_kinds<'a>(&self, mut kinds: impl Iterator<Item = &'a WatchedKind>) -> Result<(), Unreachable> {
        match kinds.find(|kind| !kind.is_current()) {
            Some(kind) => Err(self.unreachable(&format!("the watch of {} is interrupted", kind.plural))),
            None => Ok(()),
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
        let mut cluster = self.copy(None);
        self.reader.journal.add_to(&mut cluster, self.now());
        cluster
    }

    /// Returns the objects of some namespaces, and the built-in ones without a namespace.
    pub fn part(&self, namespaces: BTreeSet<String>) -> Cluster {
        let mut part = self.copy(Some(&namespaces));
        part.limit_to(namespaces);
        part
    }

    pub fn now(&self) -> jiff::Timestamp {
        self.reader.journal.clock.now()
    }

    /// Adds the places of the changes since the last call to `all`.
    pub fn move_touched(&self, all: &mut Touched) {
        self.reader.changed.send_if_modified(|touched| {
            all.namespaces.append(&mut touched.namespaces);
            all.everything |= std::mem::take(&mut touched.everything);
            false
        });
    }

    fn copy(&self, only: Option<&BTreeSet<String>>) -> Cluster {
        let mut cluster = Cluster {
            is_private: self.is_private,
            ..Cluster::default()
        };
        // A part of these objects would look like a problem. The lists that are copied later decide
        // whether a kind is known.
        let is_usable = |kind: &WatchedKind| kind.kind == "ConfigMap" || kind.state() == ListState::Listed;
        if !self.cluster_dns.is_empty() && self.cluster_dns.iter().all(is_usable) {
            self.cluster_dns
                .iter()
                .for_each(|kind| kind.copy_to(&mut cluster, only));
            cluster.use_dns_as_context();
        }
        let custom = self.custom.borrow();
        for kind in self.built_in().chain(custom.kinds.values()).chain(&self.server_only) {
            kind.copy_to(&mut cluster, only);
        }
        if !cluster.namespaces.is_known() {
            let selected = self.selected_namespaces.borrow();
            cluster.namespaces.extend(selected.iter().flatten().cloned());
            cluster.namespaces.mark_incomplete(None);
        }
        cluster
    }

    /// Returns false if the pods of a selected namespace are refused. A cluster without pods would
    /// seem healthy.
    pub fn may_list_pods(&self) -> bool {
        !self.pods_are(&ListState::Forbidden)
    }

    fn pods_are(&self, state: &ListState) -> bool {
        let mut pods = self.required.iter().filter(|kind| kind.kind == "Pod");
        pods.any(|kind| kind.state() == *state)
    }

    /// Returns the kinds, such as `Node`, whose objects are missing or outdated.
    pub fn unread_kinds(&self) -> Vec<String> {
        let custom = self.custom.borrow();
        let kinds = self.built_in().chain(custom.kinds.values());
        let unread = kinds.filter(|kind| kind.state() != ListState::Listed);
        unread.map(|kind| kind.kind.clone()).collect()
    }

    /// Returns the kinds that the user may not read, as RBAC rules name them.
    pub fn refused(&self) -> Vec<String> {
        let only_namespace = self.namespaces().first().filter(|_| self.lacks_other_namespaces);
        let mut names = Vec::from_iter(only_namespace.map(|name| format!("namespaces other than {name}")));
        names.extend(self.names(|state| *state == ListState::Forbidden));
        names.extend(self.logs.is_forbidden.then(|| LOGS.to_owned()));
        names
    }

    /// Returns the kinds that the API server has failed to list, as RBAC rules name them.
    pub fn unavailable(&self) -> Vec<String> {
        self.names(|state| !matches!(state, ListState::Listed | ListState::Forbidden))
    }

    /// Returns all that the diagnosis has not seen.
    pub fn unchecked(&self) -> Vec<String> {
        [self.refused(), self.unavailable()].concat()
    }

    fn names(&self, is_selected: fn(&ListState) -> bool) -> Vec<String> {
        let built_in = self.built_in().filter(|kind| is_selected(&kind.state()));
        let built_in = built_in.map(|kind| kind.plural.clone());
        built_in.chain(self.custom.borrow().names(is_selected)).collect()
    }

    /// Resolves when an object has changed since the last call.
    pub async fn changed(&mut self) {
        // The sender lives as long as the reader.
        let _ = self.changes.changed().await;
    }

    /// Adds the logs of unhealthy containers. Logs that cannot be read are left out.
    pub async fn add_logs(&mut self, cluster: &mut Cluster, now: jiff::Timestamp) {
        self.logs.add_to(cluster, now).await;
    }

    /// Reads the pods whose logs were added, with the variables that the watches drop.
    pub async fn logged_pods(&self) -> Vec<serde_json::Value> {
        self.logs.pods().await
    }
}
