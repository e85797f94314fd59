//! The open errors of the workloads that lose no requests.

use std::{cell::LazyCell, cmp::Reverse, collections::BTreeSet};

use jiff::{SignedDuration, Timestamp};
use opsdeck_api::phrase;

use super::{counted, logs::shorten};
use crate::{
    facts::{
        Cluster, Workload,
        metadata::name,
        pod::{containers, is_ready, node_name},
        workload::workloads,
    },
    logs::{
        built_in::{connection_fault, remedy},
        grouping::signature,
        judge::is_incidental,
        pattern::ConnectionFault,
        servers::is_host_character,
        summary::Summary,
    },
    model::{
        Evidence, ResourceRef,
        clue::{Clue, Fact, Novelty, Weight},
    },
    signals::Message,
};

const MIN_COUNT: u32 = 5;
/// Only so many errors with the longest pause fit into the counted part of a log.
const MIN_COUNT_WITH_PAUSES: u32 = 3;
/// A shorter burst is no repetition.
const MIN_DURATION: SignedDuration = SignedDuration::from_secs(30);
/// A controller can wait some minutes before its next attempt.
const MAX_PAUSE: SignedDuration = SignedDuration::from_mins(5);

/// A lasting error of a ready workload. Without an effect it is no problem, but a person can know
/// of one.
#[derive(Clone, Debug, PartialEq)]
pub struct Hint {
    pub resource: ResourceRef,
    pub error: Clue,
}

impl Hint {
    /// Returns the advice for an error of a known class.
    pub fn advice(&self) -> Option<&'static str> {
        remedy(&self.error.text)
    }
}

/// Returns one hint for each workload that is not among `concerned`, the most telling one first.
/// `shown` has the lines that problems quote, each with its namespace.
pub(crate) fn find(
    cluster: &Cluster,
    concerned: &BTreeSet<&ResourceRef>,
    shown: &[(&str, &str)],
    now: Timestamp,
) -> Vec<Hint> {
    let counted: BTreeSet<_> = cluster.log_counts.workloads().collect();
    let mut found: Vec<_> = counted
        .iter()
        .map(|&it| (it.clone(), of_counts(cluster, it, now)))
        .collect();
    if cluster.logs.pods().next().is_some() {
        let others = workloads(cluster).into_iter();
        let others = others.filter(|it| !it.is_batch() && !counted.contains(&it.resource));
        found.extend(others.map(|it| (it.resource.clone(), without_times(cluster, &it))));
    }
    drop_traces_of_probes(cluster, &mut found);
    let key = |namespace: &str, line: &str| (namespace.to_owned(), signature(line.lines().next().unwrap_or_default()));
    let mut known: BTreeSet<_> = shown.iter().map(|(namespace, line)| key(namespace, line)).collect();
    let mut errors = Vec::new();
    for (workload, facts) in found.into_iter().filter(|(it, _)| !concerned.contains(it)) {
        let key = |fact: &Fact| key(&workload.namespace, &fact.evidence.text);
        let new = facts.into_iter().rev().filter(|it| !known.contains(&key(it)));
        let Some(mut fact) = new.max_by_key(rank) else { continue };
        // Static pods have no common owner.
        if workload.kind == "Pod" {
            known.insert(key(&fact));
        }
        // The counted part of the log can begin between two attempts.
        fact.traits.novelty = Novelty::Unknown;
        fact.evidence.source = phrase!("log of {}", workload);
        errors.push((workload, fact));
    }
    errors.sort_by_key(|(_, fact)| Reverse(rank(fact)));
    let hints = errors.into_iter().map(|(resource, fact)| Hint {
        resource,
        error: fact.into(),
    });
    hints.collect()
}

/// Removes the errors that TCP probes leave. The kubelet connects from the address of its node,
/// and hangs up without a word.
fn drop_traces_of_probes(cluster: &Cluster, found: &mut [(ResourceRef, Vec<Fact>)]) {
    let all = LazyCell::new(|| workloads(cluster));
    let is_of_probe = |resource: &ResourceRef, line: &str| {
        let workload = all.iter().find(|it| it.resource == *resource)?;
        let mut probes = workload
            .containers()
            .flat_map(|it| [&it.liveness_probe, &it.readiness_probe]);
        probes.find(|probe| probe.as_ref().is_some_and(|it| it.tcp_socket.is_some()))?;
        let names: BTreeSet<_> = workload.pods.iter().filter_map(|pod| node_name(pod)).collect();
        let nodes = cluster.nodes.iter().filter(|node| names.contains(name(&node.metadata)));
        let addresses = nodes.filter_map(|node| node.status.as_ref()?.addresses.as_ref());
        let words: Vec<_> = line.split(|c| !is_host_character(c)).collect();
        Some(addresses.flatten().any(|it| words.contains(&it.address.as_str())))
    };
    for (workload, facts) in found {
        facts.retain(|fact| {
            let line = fact.evidence.text.as_str();
            connection_fault(line) != Some(ConnectionFault::Lost) || is_of_probe(workload, line) != Some(true)
        });
    }
}

/// Returns the lasting errors, oldest first.
fn of_counts(cluster: &Cluster, workload: &ResourceRef, now: Timestamp) -> Vec<Fact> {
    let mut facts = Vec::new();
    for (container, counts) in cluster.log_counts.containers(workload) {
        let open = counts.messages().filter(|(_, it)| goes_on(it, now));
        facts.extend(open.filter_map(|(_, it)| counted::fact(workload, container, counts, &it, None)));
    }
    facts.retain(is_repeated);
    facts.sort_by_key(|fact| fact.evidence.time);
    facts
}

/// Returns the errors that are repeated up to the end of a log whose lines have no times.
fn without_times(cluster: &Cluster, workload: &Workload<'_>) -> Vec<Fact> {
    let mut facts = Vec::new();
    let pod = workload.pods.iter().find(|pod| is_ready(pod));
    for container in pod
        .into_iter()
        .flat_map(|pod| containers(pod))
        .filter(|it| it.is_running())
    {
        let [_, lines] = cluster.logs.runs(&container.reference()).unwrap_or_default();
        let log = Summary::of(lines, &[], |_| Novelty::Unknown);
        let repeated = log.distinct().filter(|it| it.count >= MIN_COUNT);
        let open = repeated.filter(|it| it.traits.weight >= Weight::Error && log.ends_with_undated(it));
        facts.extend(open.map(|fact| {
            Fact {
                evidence: Evidence::log(ResourceRef::of(container.pod), shorten(&log.quote(fact)))
                    .in_container(&container.status.name),
                count: fact.count,
                last_time: None,
                traits: fact.traits,
            }
        }));
    }
    facts
}

/// Errors that working programs also log, such as those about telemetry, come last.
fn rank(fact: &Fact) -> (bool, i32) {
    (!is_incidental(&fact.evidence.text), fact.traits.score())
}

/// A program that tries again every few minutes does other work between its attempts.
fn goes_on(error: &Message<'_>, now: Timestamp) -> bool {
    let is_retried = !error.latest.has_lasted() && error.usual_since() < error.latest.start;
    (error.is_open() || is_retried) && now.duration_since(error.latest.last) <= MAX_PAUSE
}

fn is_repeated(fact: &Fact) -> bool {
    let Some((first, last)) = fact.evidence.time.zip(fact.last_time) else {
        return false;
    };
    let has_pauses = last.duration_since(first) >= MAX_PAUSE;
    fact.traits.weight >= Weight::Error
        && fact.count >= if has_pauses { MIN_COUNT_WITH_PAUSES } else { MIN_COUNT }
        && last.duration_since(first) >= MIN_DURATION
}
