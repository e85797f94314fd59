//! Gathers the signals of a live cluster, and keeps them between two diagnoses.

mod config_hosts;
mod kubelet;
mod logs;
mod metrics_api;
mod readings;
mod schedule;
#[cfg(test)]
mod tests;

use self::{config_hosts::ConfigHosts, kubelet::Counters, logs::LogSampler, readings::Reading, schedule::Read};
use crate::ObjectWatches;
use http::Request;
use http_body_util::BodyExt as _;
use jiff::Timestamp;
use kube::{Client, client::Body};
use opsdeck_diagnosis::{
    Cluster, Diagnosis, LogTarget, MetricsSource, ResourceRef, Retention, Sampling, Signals, add_workload_states,
    leaving_logs, link_calls, logs_to_sample, nodes_to_sample,
};
use opsdeck_macros::OpaqueDebug;
use serde::de::DeserializeOwned;
use std::{collections::BTreeMap, mem, time::Duration};
use tokio::{
    task::JoinSet,
    time::{Instant, timeout},
};

/// Logs are read in rounds, at the start of a diagnosis. These are the times between two rounds.
const SERVER_ROUND_SECONDS: u16 = 10;
const TERMINAL_ROUND_SECONDS: u16 = 5;
const TERMINAL_REQUESTS_PER_SECOND: u16 = 10;
/// A server without a set rate sends one request per second for this many containers of a pass.
const CONTAINERS_PER_RATE: usize = 100;
const MIN_REQUESTS_PER_SECOND: u16 = 4;
const MAX_REQUESTS_PER_SECOND: usize = 50;
/// A cluster is large if its logs need more rounds than this at the set or lowest rate.
const MAX_FULL_ROUNDS: usize = 3;
/// A round takes at most one in so many requests of the next, to follow up on its short reads.
const REQUESTS_PER_FOLLOW_UP: usize = 8;
/// The first round in the terminal has no limit of requests, because it can be the only one.
const FIRST_ROUND_WORKLOADS: usize = 200;
/// Time for the logs of a round. ConfigMaps get another third of it.
const ROUND_TIMEOUT: Duration = Duration::from_secs(4);
const FIRST_ROUND_TIMEOUT: Duration = Duration::from_secs(12);
const METRICS_INTERVAL: Duration = Duration::from_secs(30);
/// An object keeps its priority for this time after its problem, for the proof of the fix.
const PROBLEM_MEMORY: Duration = Duration::from_mins(10);

/// Decides how much the sampler reads.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Pace {
    /// A person waits for the result, and their rights can allow requests to kubelets.
    Terminal,
    /// With a rate of 0, no logs are sampled.
    Server { requests_per_second: u16 },
    /// A server whose rate grows with the cluster.
    Adaptive,
}

#[derive(OpaqueDebug)]
pub struct Sampler {
    client: Client,
    /// An empty list stands for all.
    namespaces: Vec<String>,
    #[shown]
    pace: Pace,
    signals: Signals,
    logs: LogSampler,
    config_hosts: ConfigHosts,
    /// The running read of metrics. It can take longer than a diagnosis may wait.
    metrics: JoinSet<Metrics>,
    counters: Counters,
    /// None before the first round.
    next_round: Option<Instant>,
    /// The requests of the next round that the last one has already sent.
    advanced_requests: usize,
    pass_seconds: Option<u32>,
    next_metrics: Instant,
    /// The objects of the last findings, with the starts of their problems.
    problems: BTreeMap<ResourceRef, Option<Timestamp>>,
    /// The time at which each object last had a relevant problem.
    recent_problems: BTreeMap<ResourceRef, Instant>,
}

/// The time of a read, the readings of kubelets and of metrics-server, and the new counters.
type Metrics = (Timestamp, [Vec<Reading>; 2], Counters);

impl Sampler {
    pub fn new(watches: &ObjectWatches, pace: Pace) -> Self {
        Self::with_client(watches.client(), watches.namespaces().to_vec(), pace)
    }

    fn with_client(client: Client, namespaces: Vec<String>, pace: Pace) -> Self {
        Self {
            client,
            namespaces,
            pace,
            signals: Signals::default(),
            logs: LogSampler::default(),
            config_hosts: ConfigHosts::default(),
            metrics: JoinSet::new(),
            counters: Counters::new(),
            next_round: None,
            advanced_requests: 0,
            pass_seconds: None,
            next_metrics: Instant::now(),
            problems: BTreeMap::new(),
            recent_problems: BTreeMap::new(),
        }
    }

    /// Adds the new points of a source. It counts as checked only while `signals` lists it.
    pub fn merge(&mut self, source: MetricsSource, signals: &Signals) {
        self.signals.sources.remove(&source);
        self.signals.merge(signals);
    }

    pub fn has_problems(&self) -> bool {
        !self.problems.is_empty()
    }

    /// Returns the time from which a diagnosis gets new counts of logs.
    pub fn next_round(&self) -> Option<Instant> {
        self.next_round
    }

    /// Returns the time in which one pod of each workload is read. None if no logs are sampled.
    pub fn pass_seconds(&self) -> Option<u32> {
        self.pass_seconds
    }

    /// Reads the sources that are due, and adds all that is known to the cluster.
    pub async fn add_to(&mut self, cluster: &mut Cluster, now: Timestamp) {
        let reads_all = self.pace == Pace::Terminal && self.next_round.is_none();
        self.logs.reads_history = reads_all;
        if self.next_round.is_none_or(|next| next <= Instant::now()) {
            // The calls that ConfigMaps show decide which workloads are urgent.
            cluster.config_hosts = self.config_hosts.hosts();
            self.run_round(cluster, reads_all, now).await;
        }
        let finished = match reads_all {
            true => self.metrics.join_next().await,
            false => self.metrics.try_join_next(),
        };
        if let Some(Ok(metrics)) = finished {
            self.add_metrics(metrics, cluster);
        }
        let starts = (self.problems.iter()).filter_map(|(resource, start)| Some((resource.clone(), (*start)?)));
        let starts = starts.collect();
        let retention = Retention { now, starts };
        self.signals.prune(&retention);
        // The diagnosis has yet to tell which of the older counts it needs.
        if !reads_all {
            self.logs.counts.prune(&retention);
        }
        self.copy_to(cluster);
    }

    /// Counts the logs of the pods that are being deleted. No round reads them.
    pub async fn read_leaving_logs(&mut self, cluster: &Cluster, now: Timestamp) {
        let targets = leaving_logs(cluster);
        let reads = schedule::next_reads(&targets, |it| self.logs.history(it), usize::MAX, false, now);
        self.logs.rules = cluster.log_rules.clone();
        let deadline = Instant::now() + ROUND_TIMEOUT;
        self.logs.read(&self.client, cluster, reads, deadline, now).await;
    }

    /// Notes the ready replicas and the restarts of the workloads.
    pub fn note_states(&mut self, cluster: &Cluster, now: Timestamp) {
        add_workload_states(&mut self.signals, cluster, now);
    }

    /// Like [`Self::add_to`], but reads nothing.
    pub fn copy_to(&self, cluster: &mut Cluster) {
        cluster.signals = self.signals.clone();
        cluster.log_counts = self.logs.counts.clone();
        cluster.refused_logs.clone_from(&self.logs.refused);
        cluster.config_hosts = self.config_hosts.hosts();
    }

    /// Notes the objects with problems. They are read first, and keep the data from their start.
    pub fn follow(&mut self, diagnosis: &Diagnosis) {
        self.problems.clear();
        self.recent_problems.retain(|_, seen| seen.elapsed() < PROBLEM_MEMORY);
        for finding in diagnosis.findings.iter().chain(&diagnosis.unsettled) {
            let measured = finding.signals.iter().map(|(resource, _)| resource);
            // The other users of a blamed thing tell whether it has failed.
            for resource in finding.concerns().chain(measured).chain(&finding.blames) {
                let start = self.problems.entry(resource.clone()).or_default();
                *start = finding.since.into_iter().chain(*start).min();
                if finding.is_relevant() {
                    self.recent_problems.insert(resource.clone(), Instant::now());
                }
            }
        }
    }

    /// Reads the objects of stored incidents first. Until it is read, a workload seems healthy.
    pub fn resume<'a>(&mut self, objects: impl Iterator<Item = &'a ResourceRef>) {
        self.recent_problems
            .extend(objects.map(|it| (it.clone(), Instant::now())));
    }

    async fn run_round(&mut self, cluster: &Cluster, reads_all: bool, now: Timestamp) {
        let (seconds, rate) = match self.pace {
            Pace::Terminal => (TERMINAL_ROUND_SECONDS, TERMINAL_REQUESTS_PER_SECOND),
            Pace::Server { requests_per_second } => (SERVER_ROUND_SECONDS, requests_per_second),
            Pace::Adaptive => (SERVER_ROUND_SECONDS, MIN_REQUESTS_PER_SECOND),
        };
        self.next_round = Some(Instant::now() + Duration::from_secs(seconds.into()));
        let Sampling {
            mut targets,
            config_maps_of_maintenance,
        } = match rate {
            0 => Sampling::default(),
            _ => self.targets(cluster, now),
        };
        self.start_metrics(cluster, &targets, now);
        self.logs.rules = cluster.log_rules.clone();
        let (mut budget, mut limit) = (usize::from(rate) * usize::from(seconds), ROUND_TIMEOUT);
        let containers: usize = targets.iter().map(|target| target.containers.len()).sum();
        let is_large = self.pace != Pace::Terminal && containers > budget * MAX_FULL_ROUNDS;
        // No metric shows the lines that the rules of a team look for.
        if is_large {
            targets.retain(|target| {
                target.is_urgent()
                    || cluster.log_rules.apply_to(&target.workload)
                    || !self.signals.measure_requests(&target.workload, now)
            });
        }
        self.logs.forget_others(&targets);
        if self.pace == Pace::Adaptive {
            let needed = targets
                .iter()
                .flat_map(schedule::first_pod)
                .count()
                .div_ceil(CONTAINERS_PER_RATE);
            budget = budget.max(needed.min(MAX_REQUESTS_PER_SECOND) * usize::from(seconds));
        }
        self.pass_seconds = self.measure_pass(&targets, budget, seconds, now);
        if reads_all {
            targets.truncate(FIRST_ROUND_WORKLOADS);
            (budget, limit) = (usize::MAX, FIRST_ROUND_TIMEOUT);
        }
        let (client, deadline) = (&self.client, Instant::now() + limit);
        let reads = schedule::next_reads(
            &targets,
            |container| self.logs.history(container),
            budget.saturating_sub(self.advanced_requests),
            is_large,
            now,
        );
        let cut = self.logs.read(client, cluster, reads.clone(), deadline, now).await;
        if reads_all {
            self.logs.read(client, cluster, cut, deadline, now).await;
        }
        // Waiting for the next round would delay the incident by the time between two rounds.
        let full = schedule::follow_ups(
            reads,
            |container| self.logs.history(container),
            budget / REQUESTS_PER_FOLLOW_UP,
        );
        self.advanced_requests = full.iter().map(Read::requests).sum();
        self.logs.read(client, cluster, full, Instant::now() + limit, now).await;
        link_calls(&mut self.logs.counts, cluster, now);
        targets.retain(|target| target.is_urgent() || self.logs.counts.has_errors(&target.workload));
        let of_targets = targets.into_iter().flat_map(|target| target.config_maps);
        let maps: Vec<_> = of_targets.chain(config_maps_of_maintenance).collect();
        self.config_hosts.read(client, cluster, &maps, limit / 3).await;
    }

    fn targets(&self, cluster: &Cluster, now: Timestamp) -> Sampling {
        let (counts, problems) = (&self.logs.counts, self.recent_problems.keys());
        // Only the log of its proxy may show that a workload has recovered.
        let proxies = problems.clone().flat_map(|it| counts.proxies_of(it));
        let suspects = counts.suspects(&cluster.log_rules).chain(proxies).cloned().collect();
        logs_to_sample(
            cluster,
            &problems.cloned().collect(),
            suspects,
            &counts.shared_proxies(),
            now,
        )
    }

    /// Returns the longest wait of a log. During the first pass, the budget tells its length.
    fn measure_pass(&self, targets: &[LogTarget], budget: usize, round_seconds: u16, now: Timestamp) -> Option<u32> {
        let containers = || targets.iter().flat_map(schedule::first_pod);
        let oldest = containers().map(|it| self.logs.history(it).last.unwrap_or(now)).min()?;
        let planned = containers().count().div_ceil(budget.max(1)) * usize::from(round_seconds);
        now.duration_since(oldest).as_secs().max(planned as i64).try_into().ok()
    }

    fn start_metrics(&mut self, cluster: &Cluster, targets: &[LogTarget], time: Timestamp) {
        if !self.metrics.is_empty() || Instant::now() < self.next_metrics {
            return;
        }
        self.next_metrics = Instant::now() + METRICS_INTERVAL;
        let mut nodes = Vec::new();
        if self.pace == Pace::Terminal {
            let urgent = targets.iter().filter(|target| target.is_urgent());
            let suspects = urgent.map(|target| &target.workload).chain(self.problems.keys());
            nodes = nodes_to_sample(cluster, &suspects.cloned().collect());
        }
        let (client, namespaces) = (self.client.clone(), self.namespaces.clone());
        let counters = mem::take(&mut self.counters);
        self.metrics.spawn(async move {
            let ((of_kubelets, counters), of_api) = tokio::join!(
                kubelet::read(&client, &nodes, &namespaces, &counters),
                metrics_api::read(&client, &namespaces)
            );
            (time, [of_kubelets, of_api], counters)
        });
    }

    fn add_metrics(&mut self, (time, readings, counters): Metrics, cluster: &Cluster) {
        self.counters = counters;
        // The values of a later source replace those of an earlier one.
        let sources = [MetricsSource::Kubelet, MetricsSource::MetricsServer];
        for (source, readings) in sources.into_iter().zip(readings) {
            self.signals.sources.remove(&source);
            if !readings.is_empty() {
                self.signals
                    .merge(&readings::to_signals(source, &readings, cluster, time));
            }
        }
    }
}

/// Returns the body of a successful response. No source is required, so errors are not reported.
async fn get(client: &Client, path: &str) -> Option<Body> {
    let request = Request::get(path).body(Body::empty()).ok()?;
    let response = client.send(request).await.ok()?;
    response.status().is_success().then(|| response.into_body())
}

pub(crate) async fn get_json<T: DeserializeOwned>(client: &Client, path: &str, limit: Duration) -> Option<T> {
    let read = async { Some(get(client, path).await?.collect().await.ok()?.to_bytes()) };
    let body = timeout(limit, read).await.ok()??;
    serde_json::from_slice(&body).ok()
}
