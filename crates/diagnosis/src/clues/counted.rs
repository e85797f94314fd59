//! The facts in the sampled logs of ready pods, of which only counts and examples are kept.

use jiff::{SignedDuration, Timestamp};

use crate::{
    facts::Cluster,
    logs::judge,
    model::{
        Evidence, ResourceRef,
        clue::{Fact, Novelty, Order, Weight},
    },
    signals::{ContainerCounts, Pattern},
};

/// A message is new only if the log was read for so long without it.
const MIN_EARLIER_TIME: SignedDuration = SignedDuration::from_secs(20);
/// A cause can be logged so long before its effect is seen.
const MAX_LEAD: SignedDuration = SignedDuration::from_mins(3);
/// A message that was in the log from the start is a usual one after so long without a problem.
const MIN_HEALTHY_TIME: SignedDuration = SignedDuration::from_secs(45);
/// With fewer lines, a message can be missing in another pod by chance.
const MIN_LINES_OF_ONE_POD: u32 = 10;

/// Returns the errors and warnings of a workload. `start` is that of the problem.
pub(super) fn facts(cluster: &Cluster, workload: &ResourceRef, start: Option<Timestamp>) -> Vec<Fact> {
    let mut facts = Vec::new();
    for (container, counts) in cluster.log_counts.containers(workload) {
        for pattern in counts.patterns.values().chain(counts.warnings.values()) {
            let Some(pod) = pattern.pods.first() else { continue };
            // A short read counts a warning without keeping its text.
            if pattern.example.is_empty() {
                continue;
            }
            let pod = ResourceRef::new("Pod", &workload.namespace, pod);
            let evidence = Evidence::log(pod, pattern.example.replace('\t', " "));
            let mut traits = judge::message(&pattern.example);
            // The pod is ready, so no exception has ended it.
            traits.weight = traits.weight.min(Weight::Error);
            traits.novelty = novelty(counts, pattern, start);
            if is_long_before(pattern.last_time(), start, MAX_LEAD) {
                traits.order = Order::Passed;
            }
            facts.push(Fact {
                evidence: evidence.in_container(container).at(Some(pattern.time)),
                count: pattern.total(),
                last_time: Some(pattern.last_time()),
                traits,
            });
        }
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

fn novelty(counts: &ContainerCounts, pattern: &Pattern, start: Option<Timestamp>) -> Novelty {
    let is_from_start = counts
        .start_of_logs_with(pattern)
        .is_none_or(|first| pattern.time.duration_since(first) < MIN_EARLIER_TIME);
    if is_long_before(
        pattern.time,
        start,
        if is_from_start { MIN_HEALTHY_TIME } else { MAX_LEAD },
    ) {
        return Novelty::Usual;
    }
    let mut others = counts.read_until.iter().filter(|(pod, _)| !pattern.pods.contains(*pod));
    let is_of_one_pod = pattern.pods.len() == 1
        && pattern.total() >= MIN_LINES_OF_ONE_POD
        && others.any(|(_, until)| *until >= pattern.last_time());
    if is_of_one_pod {
        Novelty::NotInHealthyPods
    } else if is_from_start {
        Novelty::Unknown
    } else {
        Novelty::NotInEarlierLog
    }
}

fn is_long_before(time: Timestamp, start: Option<Timestamp>, lead: SignedDuration) -> bool {
    start.is_some_and(|start| start.duration_since(time) > lead)
}
