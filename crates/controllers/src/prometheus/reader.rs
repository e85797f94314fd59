//! Reads signals in the background, so that a slow Prometheus does not hold up the diagnosis.

use super::Prometheus;
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{Phrase, phrase};
use opsdeck_cluster::ServiceProxy;
use opsdeck_diagnosis::{Cluster, MAX_SIGNAL_AGE, MetricsSource, Signals};
use opsdeck_domain::monitoring::prometheus::{
    discovery::{self, Discovered},
    points::{self, Answer, Coverage, Mapper, STEP_SECONDS},
    queries::{self, Source},
    response::{self, Matrix},
};
use opsdeck_outgoing::Limits;
use std::{collections::BTreeMap, ops::RangeInclusive, sync::Arc, time::Duration};
use tokio::{
    sync::Semaphore,
    task::JoinSet,
    time::{Instant, timeout_at},
};
use tracing::Instrument as _;

const INTERVAL: Duration = Duration::from_secs(30);
const URGENT_INTERVAL: Duration = Duration::from_secs(10);
/// The longest wait for answers. A later diagnosis gets those that take longer.
const MAX_WAIT: Duration = Duration::from_secs(2);
/// A command can have only one diagnosis.
const MAX_FIRST_WAIT_IN_TERMINAL: Duration = Duration::from_secs(10);
/// Prometheus counts as a source of the diagnosis for this time after its last points.
const MAX_SILENCE: SignedDuration = SignedDuration::from_mins(2);
const MAX_PROBED: usize = 3;
const MAX_RUNNING: usize = 4;
/// The size is enough for the first read of about 8 000 series.
const LIMITS: Limits = Limits {
    timeout: Duration::from_secs(20),
    max_response_bytes: 16 << 20,
};

#[derive(Clone, Debug)]
pub struct SignalSettings {
    pub prometheus: Option<Prometheus>,
    /// The terminal looks for a Service if there is no URL, and waits longer for the first answers.
    pub is_terminal: bool,
    pub own_queries: Vec<Source>,
    /// Select this cluster in a store with several.
    pub labels: Vec<(String, String)>,
    pub monitoring_namespaces: Vec<String>,
    /// Gets a line when the state of Prometheus changes.
    pub report: fn(&str),
}

#[derive(Debug)]
pub struct SignalReader {
    settings: SignalSettings,
    /// The namespaces that are diagnosed. An empty list stands for all.
    namespaces: Vec<String>,
    proxy: Option<ServiceProxy>,
    target: Option<Target>,
    mapper: Mapper,
    running: JoinSet<Result<Answer, Phrase>>,
    started_at: Option<Instant>,
    /// The first failure since `started_at`.
    failure: Option<Phrase>,
    /// True if points have arrived since `started_at`.
    has_points: bool,
    /// The last Unix time that was read, by the rank of the source.
    read_until: BTreeMap<usize, i64>,
    measured_at: Option<Timestamp>,
    reported: Phrase,
    has_failed: bool,
}

#[derive(Clone, Debug)]
enum Target {
    Url(Arc<Prometheus>),
    /// Gets neither the token nor the tenant, because others can create Services.
    Service(ServiceProxy, Discovered),
}

// === impl SignalReader ===

impl SignalReader {
    pub fn new(settings: SignalSettings, namespaces: &[String], proxy: Option<ServiceProxy>) -> Self {
        Self {
            namespaces: namespaces.to_vec(),
            proxy: proxy.filter(|_| settings.is_terminal),
            target: settings.prometheus.clone().map(Arc::new).map(Target::Url),
            mapper: Mapper::new(settings.monitoring_namespaces.clone()),
            running: JoinSet::new(),
            started_at: None,
            failure: None,
            has_points: false,
            read_until: BTreeMap::new(),
            measured_at: None,
            reported: Phrase::default(),
            has_failed: false,
            settings,
        }
    }

    /// Returns the points that have arrived since the last call, and sends the queries that are
    /// due.
    pub async fn read(&mut self, cluster: &Cluster, is_urgent: bool, now: Timestamp) -> Signals {
        let (called_at, is_first) = (Instant::now(), self.started_at.is_none());
        let interval = if is_urgent { URGENT_INTERVAL } else { INTERVAL };
        let mut wait = Duration::ZERO;
        if self.running.is_empty() && self.started_at.is_none_or(|at| at.elapsed() >= interval) {
            wait = match is_first && self.settings.is_terminal {
                true => MAX_FIRST_WAIT_IN_TERMINAL,
                false => MAX_WAIT,
            };
            (self.started_at, self.failure, self.has_points) = (Some(called_at), None, false);
            if is_first && self.target.is_none() {
                self.target = self.discover(cluster).await;
            }
            self.start(now);
        }
        let answers = self.collect(called_at + wait).await;
        let read = answers.iter().map(|answer| (answer.rank, *answer.period.end()));
        self.read_until.extend(read);
        let mut signals = self.mapper.signals(cluster, answers, now);
        if signals
            .end()
            .is_some_and(|end| now.duration_since(end) <= MAX_SIGNAL_AGE)
        {
            (self.measured_at, self.has_points) = (Some(now), true);
        }
        if self.running.is_empty() || is_first {
            let silence = (!self.running.is_empty()).then(|| phrase!("No answer within {wait:?}."));
            self.report(self.failure.clone().or(silence));
        }
        if self.measured_at.is_some_and(|at| now.duration_since(at) <= MAX_SILENCE) {
            signals.sources.insert(MetricsSource::Prometheus);
        }
        signals
    }

    /// Returns the reason why the last queries gave no or only some metrics.
    pub fn warning(&self) -> Option<&str> {
        self.has_failed.then_some(&self.reported)
    }

    /// Returns None without a Prometheus.
    pub fn coverage(&self, now: Timestamp) -> Option<Coverage> {
        self.target.as_ref().map(|_| Coverage {
            failure: self.warning().map(str::to_owned),
            ..self.mapper.coverage(self.settings.own_queries.len(), now - MAX_SILENCE)
        })
    }

    async fn discover(&mut self, cluster: &Cluster) -> Option<Target> {
        let (proxy, monitoring) = (self.proxy.clone()?, &self.settings.monitoring_namespaces);
        // The watches of selected namespaces lack the Services of the monitoring namespaces.
        let others = match self.namespaces.is_empty() {
            true => Vec::new(),
            false => proxy.list(monitoring).await,
        };
        let services = cluster.services.iter().map(|service| &**service).chain(&others);
        let found = first_readable(&proxy, &discovery::find(services, monitoring)).await?;
        self.mapper.only_namespace = found.is_tenant.then(|| found.namespace.clone());
        if found.is_tenant {
            // The queries must not tell a tenant the names of other namespaces.
            self.namespaces = vec![found.namespace.clone()];
        }
        Some(Target::Service(proxy, found))
    }

    fn start(&mut self, now: Timestamp) {
        let Some(target) = &self.target else { return };
        let permits = Arc::new(Semaphore::new(MAX_RUNNING));
        let own = self.settings.own_queries.iter().cloned();
        for (rank, source) in own
            .chain(queries::built_in(&self.namespaces, &self.settings.labels))
            .enumerate()
        {
            let period = points::period(self.read_until.get(&rank).copied(), now);
            let (target, permits) = (target.clone(), permits.clone());
            let query = async move {
                let _permit = permits.acquire().await;
                target.ask(rank, source, period).await
            };
            self.running.spawn(query.in_current_span());
        }
    }

    async fn collect(&mut self, deadline: Instant) -> Vec<Answer> {
        let mut answers = Vec::new();
        while let Ok(Some(result)) = timeout_at(deadline, self.running.join_next()).await {
            match result.unwrap_or_else(|error| Err(error.to_string().into())) {
                Ok(answer) => answers.push(answer),
                Err(reason) => self.failure = self.failure.take().or(Some(reason)),
            }
        }
        answers
    }

    fn report(&mut self, failure: Option<Phrase>) {
        let name = match &self.target {
            None => return,
            Some(Target::Url(_)) => Phrase::verbatim("Prometheus"),
            Some(Target::Service(_, it)) if it.is_tenant => {
                phrase!("the Service {}/{} (only for its namespace)", it.namespace, it.name)
            }
            Some(Target::Service(_, it)) => phrase!("the Service {}/{}", it.namespace, it.name),
        };
        self.has_failed = failure.is_some();
        let untrusted: Vec<_> = self.mapper.untrusted.iter().map(String::as_str).collect();
        let line = match failure {
            Some(reason) if self.has_points => phrase!("Some metrics from {name} are missing. {reason}"),
            Some(reason) => phrase!("Metrics from {name} are missing. {reason}"),
            None if untrusted.is_empty() => format!("Reading metrics from {name}.").into(),
            None => format!(
                "Reading metrics from {name}, but not what these namespaces report about others: {}. Add those in \
                 which no team can write to --monitoring-namespaces.",
                untrusted.join(", ")
            )
            .into(),
        };
        if line != self.reported {
            (self.settings.report)(&line);
            self.reported = line;
        }
    }
}

/// Returns the first Service if none responds, so that its error is shown.
async fn first_readable(proxy: &ServiceProxy, services: &[Discovered]) -> Option<Discovered> {
    let limits = Limits {
        timeout: MAX_WAIT,
        ..LIMITS
    };
    let trusted = Vec::from_iter(services.iter().filter(|it| !it.is_tenant).take(MAX_PROBED));
    for &it in trusted.iter().filter(|_| trusted.len() > 1) {
        let response = proxy.get(&it.namespace, &it.name, it.port, "/api/v1/query?query=1", limits);
        if response.await.is_ok_and(|response| response.status().is_success()) {
            return Some(it.clone());
        }
    }
    services.first().cloned()
}

// === impl Target ===

impl Target {
    async fn ask(&self, rank: usize, source: Source, period: RangeInclusive<i64>) -> Result<Answer, Phrase> {
        let (start, end) = (*period.start(), *period.end());
        let endpoint = format!("query_range?start={start}&end={end}&step={STEP_SECONDS}&");
        let mut results = Vec::new();
        for (signal, query) in source.queries {
            let explain = |reason: Phrase| match source.is_own {
                true => phrase!("Your query for {}: {reason}", signal.name()),
                false => reason,
            };
            let path = super::path(&endpoint, &query, LIMITS);
            let matrix = self.matrix(&path).await.map_err(explain)?;
            if source.is_own && points::lacks_labels(signal, &matrix) {
                return Err(explain(
                    "No label names a workload, pod, service, claim or node.".into(),
                ));
            }
            if source.is_own && points::is_out_of_range(signal, &matrix) {
                return Err(explain("Values must be from 0 to 1, not in percent.".into()));
            }
            if results.is_empty() && matrix.result.is_empty() {
                break;
            }
            results.push((signal, matrix));
        }
        Ok(Answer { rank, period, results })
    }

    async fn matrix(&self, path: &str) -> Result<Matrix, Phrase> {
        let received = match self {
            Self::Url(prometheus) => prometheus.get(path, LIMITS).await?,
            Self::Service(proxy, service) => {
                let received = proxy
                    .get(&service.namespace, &service.name, service.port, path, LIMITS)
                    .await;
                received.map_err(|reason| phrase!("The request through the API server failed: {reason:tr}"))?
            }
        };
        response::data(received.status().as_u16(), received.body())
    }
}
