//! Reads the logs of unhealthy containers, and keeps them between two diagnoses.

use crate::bounded::{self, ReadError};
use futures_util::{StreamExt as _, future::join_all, stream::FuturesUnordered};
use http::{Request, StatusCode};
use http_body_util::BodyExt as _;
use hyper::body::Bytes;
use kube::{Client, client::Body};
use opsdeck_diagnosis::{Cluster, ContainerRef, Unread, containers_to_explain, split_time};
use opsdeck_masking::without_last_word;
use serde_json::Value;
use std::{
    collections::{BTreeMap, HashMap, HashSet},
    time::Duration,
};
use tokio::time::{Instant, timeout_at};

/// Log lines to read from each container.
const LOG_LINES: usize = 200;
/// Limits the memory for logs with very long lines.
const MAX_LOG_BYTES: usize = 512 * 1024;
/// Containers whose logs are read at full length, and logs that one diagnosis reads again.
const MAX_LOGS: usize = 50;
/// Only the ends of further logs are read. A shared cause can fail many workloads.
const MAX_KEPT_LOGS: usize = 250;
const FURTHER_LOG_LINES: usize = 50;
const MAX_FURTHER_LOG_BYTES: usize = 32 * 1024;
/// The time in front of each line counts against `limitBytes`.
const TIMESTAMP_BYTES: usize = 36;
/// The kubelet of a broken node does not respond, and the other problems cannot wait for it.
const LOG_TIMEOUT: Duration = Duration::from_secs(2);
/// The first message about an incident rests on the first read of a log, which gets a second try.
const RETRY_TIMEOUT: Duration = Duration::from_secs(3);
/// With more requests at once, a busy API server answers none of them in time.
const PARALLEL_LOGS: usize = 8;
/// One diagnosis starts to read new logs for this long, and others for [`LOG_TIMEOUT`].
const ROUND_TIME: Duration = Duration::from_secs(6);
/// A log that could not be read is tried again after this time.
const RETRY_INTERVAL: Duration = Duration::from_secs(10);
const POD_TIMEOUT: Duration = Duration::from_secs(10);
/// A log is read again after this time, or when the status of its pod has changed.
const LOG_REFRESH_INTERVAL: Duration = Duration::from_secs(30);

pub(crate) struct LogCache {
    client: Client,
    logs: BTreeMap<ContainerRef, CachedLog>,
    /// True if the API server has refused the latest read.
    pub(crate) is_forbidden: bool,
}

/// The log of a container, as it was when the pod had this version.
struct CachedLog {
    pod_version: Option<String>,
    read_at: Instant,
    /// The reason why the latest read has brought nothing. Cached lines still count.
    failure: Option<Unread>,
    previous: Vec<String>,
    current: Vec<String>,
}

impl LogCache {
    pub(crate) fn new(client: Client) -> Self {
        Self {
            client,
            logs: BTreeMap::new(),
            is_forbidden: false,
        }
    }

    /// Adds the logs of unhealthy containers. Notes why the other ones are missing.
    pub(crate) async fn add_to(&mut self, cluster: &mut Cluster, now: jiff::Timestamp) {
        let mut containers = containers_to_explain(cluster, now);
        let others = containers.split_off(containers.len().min(MAX_KEPT_LOGS));
        cluster
            .logs
            .unread
            .extend(others.into_iter().map(|container| (container, Unread::OverBudget)));
        let read = self.read_due(&containers, pod_versions(cluster, &containers)).await;
        if !read.is_empty() {
            self.is_forbidden = read.iter().any(|(_, log)| log.failure == Some(Unread::Forbidden));
        }
        for (container, log) in read {
            let log = log.or_cached(self.logs.remove(&container));
            self.logs.insert(container, log);
        }
        self.logs.retain(|container, _| containers.contains(container));
        let waiting = containers
            .into_iter()
            .filter(|container| !self.logs.contains_key(container));
        cluster
            .logs
            .unread
            .extend(waiting.map(|container| (container, Unread::Queued)));
        for (container, log) in &self.logs {
            if let Some(why) = log.unread() {
                cluster.logs.unread.insert(container.clone(), why);
                continue;
            }
            // With a time in front of each line, a credential of several lines would not be masked.
            let [(previous_times, previous), (current_times, current)] = [&log.previous, &log.current].map(|lines| {
                let split = lines.iter().map(|line| split_time(line));
                split
                    .map(|(time, text)| (time, text.to_owned()))
                    .unzip::<_, _, Vec<_>, Vec<_>>()
            });
            cluster.logs.add(container.clone(), previous, true);
            cluster.logs.add(container.clone(), current, false);
            cluster.logs.set_times(container, [previous_times, current_times]);
        }
    }

    /// Reads the unknown logs, and then the oldest ones, until the time of one diagnosis is over.
    async fn read_due(
        &self,
        containers: &[ContainerRef],
        versions: Vec<Option<String>>,
    ) -> Vec<(ContainerRef, CachedLog)> {
        let is_known = |container| self.logs.get(container).is_some_and(|log| log.unread().is_none());
        let mut due = Vec::from_iter(containers.iter().zip(versions).enumerate());
        due.retain(|(_, (container, version))| self.logs.get(container).is_none_or(|log| log.is_outdated(version)));
        due.sort_by_key(|&(_, (container, _))| (is_known(container), self.logs.get(container).map(|log| log.read_at)));
        // A failure without its log cannot join its shared cause, and would page by itself.
        let new = due
            .iter()
            .filter(|(_, (container, _))| !self.logs.contains_key(container));
        due.truncate(new.count().max(MAX_LOGS));
        let (started, mut running, mut read) = (Instant::now(), FuturesUnordered::new(), Vec::new());
        for (rank, (container, pod_version)) in due {
            if running.len() == PARALLEL_LOGS {
                read.extend(running.next().await);
            }
            let is_new = !self.logs.contains_key(container);
            if started.elapsed() >= if is_new { ROUND_TIME } else { LOG_TIMEOUT } {
                break;
            }
            running.push(async move {
                let deadline = Instant::now() + LOG_TIMEOUT;
                let (previous, current) = tokio::join!(
                    self.read_log(container, rank, true, deadline),
                    self.read_log(container, rank, false, deadline)
                );
                let log = CachedLog {
                    pod_version,
                    read_at: Instant::now(),
                    failure: current.as_ref().and(previous.as_ref()).err().copied(),
                    previous: previous.unwrap_or_default(),
                    current: current.unwrap_or_default(),
                };
                (container.clone(), log)
            });
        }
        read.extend(running.collect::<Vec<_>>().await);
        read
    }

    pub(crate) async fn pods(&self) -> Vec<Value> {
        let reads = self
            .logs
            .keys()
            .map(|container| read_pod(&self.client, &container.namespace, &container.pod));
        join_all(reads).await.into_iter().flatten().collect()
    }

    async fn read_log(
        &self,
        container: &ContainerRef,
        rank: usize,
        previous: bool,
        deadline: Instant,
    ) -> Result<Vec<String>, Unread> {
        match self.read_once(container, rank, previous, deadline).await {
            Err(Unread::Failed) if !self.logs.contains_key(container) => {
                self.read_once(container, rank, previous, deadline + RETRY_TIMEOUT)
                    .await
            }
            result => result,
        }
    }

    /// Returns no lines for a previous run that does not exist.
    async fn read_once(
        &self,
        container: &ContainerRef,
        rank: usize,
        previous: bool,
        deadline: Instant,
    ) -> Result<Vec<String>, Unread> {
        let ContainerRef {
            namespace,
            pod,
            container,
        } = container;
        let (lines, bytes) = match rank < MAX_LOGS {
            true => (LOG_LINES, MAX_LOG_BYTES),
            false => (FURTHER_LOG_LINES, MAX_FURTHER_LOG_BYTES),
        };
        let bytes = bytes + lines * TIMESTAMP_BYTES;
        let query =
            format!("container={container}&previous={previous}&tailLines={lines}&limitBytes={bytes}&timestamps=true");
        let response = request_log(&self.client, namespace, pod, &query);
        match timeout_at(deadline, response).await {
            Ok(Some((StatusCode::FORBIDDEN, _))) => Err(Unread::Forbidden),
            Ok(Some((StatusCode::BAD_REQUEST, _))) if previous => Ok(Vec::new()),
            Ok(Some((status, log))) if status.is_success() => {
                let text = String::from_utf8_lossy(&log);
                let is_cut = log.len() >= bytes;
                let text = if is_cut { without_last_word(&text) } else { &text };
                Ok(text.lines().map(str::to_owned).collect())
            }
            _ => Err(Unread::Failed),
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

    /// A log that could not be read must not pass as one that names no error.
    fn unread(&self) -> Option<Unread> {
        self.failure
            .filter(|_| self.previous.is_empty() && self.current.is_empty())
    }

    fn is_outdated(&self, pod_version: &Option<String>) -> bool {
        let interval = if self.unread() == Some(Unread::Failed) {
            RETRY_INTERVAL
        } else {
            LOG_REFRESH_INTERVAL
        };
        self.pod_version != *pod_version || self.read_at.elapsed() >= interval
    }
}

/// Returns the status and the body of the response. `Api::logs` refuses logs that are not UTF-8.
pub(crate) async fn request_log(
    client: &Client,
    namespace: &str,
    pod: &str,
    query: &str,
) -> Option<(StatusCode, Bytes)> {
    let request = Request::get(format!("/api/v1/namespaces/{namespace}/pods/{pod}/log?{query}"));
    let response = client.send(request.body(Body::empty()).ok()?).await.ok()?;
    Some((response.status(), response.into_body().collect().await.ok()?.to_bytes()))
}

/// Reads a whole pod, whose log can repeat the credentials in its variables and arguments.
pub(crate) async fn read_pod(client: &Client, namespace: &str, pod: &str) -> Result<Value, ReadError> {
    bounded::get(
        client,
        &format!("/api/v1/namespaces/{namespace}/pods/{pod}"),
        POD_TIMEOUT,
    )
    .await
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

#[cfg(test)]
mod tests {
    use super::*;

    fn log(previous: &str, current: &str) -> CachedLog {
        CachedLog {
            pod_version: None,
            failure: Some(Unread::Forbidden),
            read_at: Instant::now(),
            previous: previous.lines().map(str::to_owned).collect(),
            current: current.lines().map(str::to_owned).collect(),
        }
    }

    #[tokio::test(start_paused = true)]
    async fn slow_log_is_read_again_once() {
        let slow = tower::service_fn(|_: Request<Body>| async {
            tokio::time::sleep(LOG_TIMEOUT + Duration::from_millis(500)).await;
            http::Response::builder().body(Body::from(b"panic".to_vec()))
        });
        let mut cache = LogCache::new(Client::new(slow, "shop"));
        let container = ContainerRef::new("shop", "web", "app");
        for expected in [Ok(vec!["panic".to_owned()]), Err(Unread::Failed)] {
            assert_eq!(
                cache.read_log(&container, 0, true, Instant::now() + LOG_TIMEOUT).await,
                expected
            );
            cache.logs.insert(container.clone(), log("", ""));
        }
    }

    #[tokio::test(start_paused = true)]
    async fn only_first_reads_exceed_the_limit() {
        let server = tower::service_fn(|_: Request<Body>| async {
            http::Response::builder().body(Body::from(b"panic".to_vec()))
        });
        let containers: Vec<_> = (0..MAX_KEPT_LOGS)
            .map(|number| ContainerRef::new("shop", &number.to_string(), "app"))
            .collect();
        let mut cache = LogCache::new(Client::new(server, "shop"));
        let first = cache.read_due(&containers, vec![None; MAX_KEPT_LOGS]).await;
        assert_eq!(first.len(), MAX_KEPT_LOGS);

        cache.logs.extend(first);
        tokio::time::sleep(LOG_REFRESH_INTERVAL).await;
        let second = cache.read_due(&containers, vec![None; MAX_KEPT_LOGS]).await;
        assert_eq!(second.len(), MAX_LOGS);
    }

    #[tokio::test(start_paused = true)]
    async fn busy_server_delivers_all_logs() {
        use std::sync::Arc;
        // Each response takes longer with the number of open requests.
        let open = Arc::new(());
        let busy = tower::service_fn(move |_: Request<Body>| {
            let open = open.clone();
            async move {
                tokio::time::sleep(Duration::from_millis(1)).await;
                tokio::time::sleep(Duration::from_millis(50) * Arc::strong_count(&open) as u32).await;
                http::Response::builder().body(Body::from(b"panic".to_vec()))
            }
        });
        let containers = (0..MAX_LOGS).map(|number| ContainerRef::new("shop", &number.to_string(), "app"));
        let cache = LogCache::new(Client::new(busy, "shop"));
        let read = cache.read_due(&Vec::from_iter(containers), vec![None; MAX_LOGS]).await;
        assert_eq!(read.iter().filter(|(_, log)| log.failure.is_none()).count(), MAX_LOGS);
    }

    #[tokio::test]
    async fn limit_has_room_for_times() {
        let echo = tower::service_fn(|request: Request<Body>| async move {
            http::Response::builder().body(Body::from(request.uri().to_string().into_bytes()))
        });
        let cache = LogCache::new(Client::new(echo, "shop"));
        let (container, deadline) = (ContainerRef::new("shop", "web", "app"), Instant::now() + LOG_TIMEOUT);
        let lines = cache.read_log(&container, MAX_LOGS, false, deadline).await.unwrap();
        assert!(lines[0].contains("tailLines=50&limitBytes=34568&"), "{lines:?}");
    }

    #[tokio::test]
    async fn word_at_size_limit_is_dropped() {
        let full = tower::service_fn(|_: Request<Body>| async {
            let log = format!("{:>34568}", "login with swordfi");
            http::Response::builder().body(Body::from(log.into_bytes()))
        });
        let cache = LogCache::new(Client::new(full, "shop"));
        let (container, deadline) = (ContainerRef::new("shop", "web", "app"), Instant::now() + LOG_TIMEOUT);
        let lines = cache.read_log(&container, MAX_LOGS, false, deadline).await.unwrap();
        assert_eq!(lines[0].trim(), "login with");
    }

    #[test]
    fn forbidden_log_counts_only_if_cached() {
        assert_eq!(log("", "").unread(), Some(Unread::Forbidden));
        assert_eq!(log("", "").or_cached(Some(log("crash", ""))).unread(), None);
    }

    #[test]
    fn failed_read_keeps_cached_lines() {
        let merged = log("", "new").or_cached(Some(log("crash", "old")));
        assert_eq!([merged.previous, merged.current], [["crash"], ["new"]]);
    }
}
