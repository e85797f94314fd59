//! The facts in the sampled logs of ready pods, of which only counts and examples are kept.

use jiff::{SignedDuration, Timestamp};

use crate::{
    facts::Cluster,
    logs::judge,
    model::{
        Evidence, ResourceRef,
        clue::{Fact, Novelty, Order, Weight},
        time::after,
    },
    signals::{ContainerCounts, Message, Pattern},
};

/// A message is new only if the log was read for so long without it.
const MIN_EARLIER_TIME: SignedDuration = SignedDuration::from_secs(20);
/// A cause can be logged so long before its effect is seen.
const MAX_LEAD: SignedDuration = SignedDuration::from_mins(3);
/// A message that was in the log from the start is a usual one after so long without a problem.
const MIN_HEALTHY_TIME: SignedDuration = SignedDuration::from_secs(45);
/// With fewer lines, a message can be missing in another pod by chance.
const MIN_LINES_OF_ONE_POD: u32 = 10;

/// Returns the errors and warnings of a workload, without those of its ended faults. `start` is
/// that of the problem.
pub(super) fn facts(cluster: &Cluster, workload: &ResourceRef, start: Option<Timestamp>) -> Vec<Fact> {
    let mut facts = Vec::new();
    for (container, counts) in cluster.log_counts.containers(workload) {
        let mut messages: Vec<_> = counts.messages().map(|(_, it)| it).collect();
        let faults = messages.iter().flat_map(|it| it.episodes.ended_faults());
        let ends = faults.map(|it| after(it.last, MIN_EARLIER_TIME));
        let recovery = ends.filter(|end| start.is_none_or(|start| *end < start)).max();
        messages.retain(|it| it.is_open() || Some(it.latest.last) > recovery);
        facts.extend(
            messages
                .iter()
                .filter_map(|it| fact(workload, container, counts, it, start)),
        );
    }
    facts.sort_by_key(|fact| fact.evidence.time);
    let mut new_errors = facts
        .iter_mut()
        .filter(|fact| fact.traits.is_new() && fact.traits.weight >= Weight::Error);
    if let Some(first) = new_errors.next() {
        first.traits.order = Order::First;
    }
    facts
}

pub(super) fn has_messages(cluster: &Cluster, workload: &ResourceRef) -> bool {
    let mut containers = cluster.log_counts.containers(workload);
    containers.any(|(_, counts)| counts.messages().any(|(_, it)| !it.line().is_empty()))
}

/// Returns None without a text, which a short read does not keep.
pub(super) fn fact(
    workload: &ResourceRef,
    container: &str,
    counts: &ContainerCounts,
    message: &Message<'_>,
    start: Option<Timestamp>,
) -> Option<Fact> {
    if message.line().is_empty() {
        return None;
    }
    let (pattern, first) = (message.pattern, message.usual_since());
    let pod = ResourceRef::new("Pod", &workload.namespace, pattern.pods.first()?);
    let evidence = Evidence::log(pod, message.line().replace('\t', " "));
    let mut traits = judge::message(message.line());
    // The pod is ready, so no exception has ended it.
    traits.weight = traits.weight.min(Weight::Error);
    traits.novelty = novelty(counts, pattern, first, start);
    if start.is_some_and(|start| start.duration_since(pattern.last_time()) > MAX_LEAD) {
        traits.order = Order::Passed;
    }
    Some(Fact {
        evidence: evidence.in_container(container).at(Some(first)),
        count: pattern.total_since(first),
        last_time: Some(pattern.last_time()),
        traits,
    })
}

fn novelty(counts: &ContainerCounts, pattern: &Pattern, first: Timestamp, start: Option<Timestamp>) -> Novelty {
    let is_from_start = counts
        .start_of_logs_with(pattern)
        .is_none_or(|read| first.duration_since(read) < MIN_EARLIER_TIME);
    let lead = if is_from_start { MIN_HEALTHY_TIME } else { MAX_LEAD };
    if start.is_some_and(|start| start.duration_since(first) > lead) {
        return Novelty::Usual;
    }
    let mut others = counts.read_until.iter().filter(|(pod, _)| !pattern.pods.contains(*pod));
    let is_of_one_pod = pattern.pods.len() == 1
        && pattern.total_since(first) >= MIN_LINES_OF_ONE_POD
        && others.any(|(_, until)| *until >= pattern.last_time());
    if is_of_one_pod {
        Novelty::NotInHealthyPods
    } else if is_from_start {
        Novelty::Unknown
    } else {
        Novelty::NotInEarlierLog
    }
}
