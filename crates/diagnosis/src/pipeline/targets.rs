//! Chooses the workloads whose logs and ConfigMaps are sampled first.

use std::collections::{BTreeSet, HashMap};

use jiff::{SignedDuration, Timestamp};

use crate::{
    facts::{
        Cluster, Index, Workload,
        config::{config_maps, last_config_change},
        lean::Pod,
        metadata::{created, name, namespaced_name},
        pod::{containers, is_active, is_ready, revision},
        workload::workloads,
    },
    graph::upstreams::link_calls,
    logs::{lines::split_time, records::with_times},
    model::{ContainerRef, ResourceRef},
    signals::{MAX_LOG_HISTORY, SIGNAL_WINDOW},
};

/// Two pods show whether an error is that of one pod.
const MAX_PODS: usize = 2;
const MAX_CONTAINERS: usize = 4;
const MAX_FURTHER_CONTAINERS: usize = 8;
/// Most failures begin within this time after a change.
const WATCH_TIME: SignedDuration = SignedDuration::from_mins(2);

/// A workload with ready pods.
#[derive(Clone, Debug, PartialEq)]
pub struct LogTarget {
    pub workload: ResourceRef,
    /// Each container with the start of its present run.
    pub containers: Vec<(ContainerRef, Option<Timestamp>)>,
    /// Containers of the other pods, if the workload has a problem or is called by one that has.
    /// A single pod can be the cause, so they are read for clues.
    pub further: Vec<(ContainerRef, Option<Timestamp>)>,
    /// The ConfigMaps that the pods mount, or take variables from.
    pub config_maps: Vec<ResourceRef>,
    pub priority: Priority,
}

/// The reason to read a log, the most urgent first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Priority {
    /// The proof of a fix can be waiting for the log.
    Problem,
    /// The workload has just changed, or is a proxy whose log shows the failures of several others.
    Watched,
    /// The workload keeps logging errors, or has changed within [`SIGNAL_WINDOW`].
    Suspect,
    Routine,
}

impl LogTarget {
    pub fn is_urgent(&self) -> bool {
        self.priority != Priority::Routine
    }
}

/// The objects to read in one round.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Sampling {
    /// All workloads with ready pods by priority, which their callers and callees share.
    pub targets: Vec<LogTarget>,
    /// The ConfigMaps of the stopped workloads and the running Jobs that share a namespace. Their
    /// addresses tell whether a Job works on the data of a stopped workload.
    pub config_maps_of_maintenance: Vec<ResourceRef>,
}

/// `proxies` are those of [`crate::LogCounts::shared_proxies`].
pub fn logs_to_sample(
    cluster: &Cluster,
    problems: &BTreeSet<ResourceRef>,
    mut suspects: BTreeSet<ResourceRef>,
    proxies: &BTreeSet<ResourceRef>,
    now: Timestamp,
) -> Sampling {
    let index = Index::without_history(cluster, now);
    let serving = || (index.workloads.iter()).filter(|workload| !workload.is_batch() && workload.ready > 0);
    let mut watched = BTreeSet::from_iter(proxies);
    for workload in serving() {
        let Some(age) = last_change(&index, workload).map(|time| index.age(time)) else {
            continue;
        };
        if age <= SIGNAL_WINDOW {
            suspects.insert(workload.resource.clone());
        }
        if age <= WATCH_TIME {
            watched.insert(&workload.resource);
        }
    }
    let [of_problems, of_suspects] = [problems, &suspects].map(|objects| {
        let mut related = index.all_callers(objects);
        let workloads = objects.iter().filter_map(|resource| index.workload(resource));
        related.extend(workloads.flat_map(|workload| index.callees(workload)));
        related.extend(objects.iter().cloned());
        related
    });
    let failing = problems.iter().filter_map(|resource| index.workload(resource));
    let called: BTreeSet<_> = failing.flat_map(|workload| index.callees(workload)).collect();
    let targets = serving().map(|workload| LogTarget {
        workload: workload.resource.clone(),
        containers: sampled_containers(workload),
        further: if problems.contains(&workload.resource) || called.contains(&workload.resource) {
            further_containers(workload)
        } else {
            Vec::new()
        },
        config_maps: config_maps(workload).collect(),
        priority: match &workload.resource {
            resource if of_problems.contains(resource) => Priority::Problem,
            resource if watched.contains(resource) => Priority::Watched,
            resource if of_suspects.contains(resource) => Priority::Suspect,
            _ => Priority::Routine,
        },
    });
    let mut targets: Vec<_> = targets.filter(|target| !target.containers.is_empty()).collect();
    targets.sort_by_key(|target| (target.priority, !suspects.contains(&target.workload)));
    Sampling {
        targets,
        config_maps_of_maintenance: config_maps_of_maintenance(&index.workloads),
    }
}

/// A further replica is no change, so only the first pod of the newest revision counts.
fn last_change<'a>(index: &Index<'a>, workload: &Workload<'a>) -> Option<Timestamp> {
    let newest = workload.pods.iter().max_by_key(|pod| created(&pod.metadata));
    let newest = newest.and_then(|pod| revision(pod));
    let pods = workload.pods.iter().filter(|pod| revision(pod) == newest);
    let rollout = pods.filter_map(|pod| created(&pod.metadata)).min();
    rollout.into_iter().chain(last_config_change(index, workload)).max()
}

fn config_maps_of_maintenance(all: &[Workload<'_>]) -> Vec<ResourceRef> {
    let runs = |workload: &Workload<'_>| workload.pods.iter().any(|pod| is_active(pod));
    let jobs = all.iter().filter(|it| it.is_batch() && runs(it));
    let with_jobs: BTreeSet<_> = jobs.clone().map(|it| &it.resource.namespace).collect();
    let stopped = (all.iter()).filter(|it| with_jobs.contains(&it.resource.namespace) && !it.is_batch() && !runs(it));
    let with_stopped: BTreeSet<_> = stopped.clone().map(|it| &it.resource.namespace).collect();
    let related = jobs
        .chain(stopped)
        .filter(|it| with_stopped.contains(&it.resource.namespace));
    related.flat_map(|it| config_maps(it)).collect()
}

/// Returns the oldest pod first.
fn serving_pods<'a>(workload: &Workload<'a>) -> Vec<&'a Pod> {
    let is_serving = |pod: &&Pod| is_ready(pod) && pod.metadata.deletion_timestamp.is_none();
    let mut pods: Vec<&Pod> = workload.pods.iter().copied().filter(is_serving).collect();
    pods.sort_by_key(|pod| (created(&pod.metadata), name(&pod.metadata)));
    pods
}

/// Returns the containers of the newest and the oldest pod, which differ during a rollout.
fn sampled_containers(workload: &Workload<'_>) -> Vec<(ContainerRef, Option<Timestamp>)> {
    let mut pods = serving_pods(workload);
    if pods.len() > MAX_PODS {
        pods.drain(1..pods.len() - 1);
    }
    let running = pods.into_iter().rev().flat_map(containers).filter(|c| c.is_running());
    let sampled = running.take(MAX_CONTAINERS);
    sampled.map(|c| (c.reference(), c.started_at())).collect()
}

/// Returns containers of the pods that [`sampled_containers`] leaves out.
fn further_containers(workload: &Workload<'_>) -> Vec<(ContainerRef, Option<Timestamp>)> {
    let mut pods = serving_pods(workload);
    pods.pop();
    let running = pods.into_iter().skip(1).flat_map(containers).filter(|c| c.is_running());
    let sampled = running.take(MAX_FURTHER_CONTAINERS);
    sampled.map(|c| (c.reference(), c.started_at())).collect()
}

/// Returns the logs that a rollout is about to delete. They tell which errors are usual.
pub fn leaving_logs(cluster: &Cluster) -> Vec<LogTarget> {
    let targets = workloads(cluster)
        .into_iter()
        .filter(|it| !it.is_batch())
        .map(|workload| {
            let pods = workload.pods.iter().copied();
            let leaving = pods
                .filter(|pod| pod.metadata.deletion_timestamp.is_some())
                .take(MAX_PODS);
            let running = leaving.flat_map(containers).filter(|c| c.is_running());
            LogTarget {
                containers: running
                    .take(MAX_CONTAINERS)
                    .map(|c| (c.reference(), c.started_at()))
                    .collect(),
                workload: workload.resource.clone(),
                further: Vec::new(),
                config_maps: Vec::new(),
                priority: Priority::Suspect,
            }
        });
    targets.filter(|target| !target.containers.is_empty()).collect()
}

/// Returns the workload of each pod, by namespace and name.
pub fn workloads_of_pods(cluster: &Cluster) -> HashMap<(&str, &str), ResourceRef> {
    let all = workloads(cluster)
        .into_iter()
        .flat_map(|Workload { resource, pods, .. }| {
            let names = pods.into_iter().map(|pod| namespaced_name(&pod.metadata));
            names.map(move |pod| (pod, resource.clone()))
        });
    all.collect()
}

impl Cluster {
    /// Returns the workloads, nodes and claims.
    pub fn measurable_objects(&self) -> impl Iterator<Item = ResourceRef> {
        let nodes = self.nodes.iter().map(|node| ResourceRef::of(&**node));
        let claims = (self.persistent_volume_claims.iter()).map(|it| ResourceRef::of(&**it));
        let all = workloads(self).into_iter().map(|workload| workload.resource);
        all.chain(nodes).chain(claims)
    }

    /// Fills [`Cluster::log_counts`] from those recorded logs of ready pods whose lines have times.
    pub fn count_logs(&mut self, now: Timestamp, mask: impl Fn(&str) -> String) {
        if self.logs.pods().next().is_none() {
            return;
        }
        let (mut counts, mut by_namespace) = (self.log_counts.clone(), HashMap::new());
        let earliest = now.checked_sub(MAX_LOG_HISTORY).unwrap_or(now);
        for workload in workloads(self).iter().filter(|workload| !workload.is_batch()) {
            let of_namespace = by_namespace.entry(workload.resource.namespace.clone());
            let credentials = of_namespace.or_insert_with_key(|namespace| self.credentials(namespace));
            let mask = |text: &str| credentials.mask(&mask(text));
            for (container, _) in sampled_containers(workload) {
                let [_, lines] = self.logs.runs(&container).unwrap_or_default();
                let log = with_times(lines, now);
                // The recording does not tell whether earlier lines were left out.
                if let Some(first) = log.lines().find_map(|line| split_time(line).0) {
                    let covered = first.max(earliest)..now;
                    counts.add(&workload.resource, &container, covered, &log, &self.log_rules, mask);
                }
            }
        }
        link_calls(&mut counts, self, now);
        self.log_counts = counts;
    }
}
