//! The errors that workloads without a problem keep logging.

use jiff::{SignedDuration, Timestamp};
use opsdeck_api::phrase;

use super::{best, counted};
use crate::{
    facts::Cluster,
    logs::judge::is_incidental,
    model::{
        ResourceRef,
        clue::{Clue, Fact, Novelty, Weight},
    },
};

const MIN_COUNT: u32 = 5;
/// A shorter burst is no repetition.
const MIN_DURATION: SignedDuration = SignedDuration::from_secs(30);
/// A controller can wait some minutes before its next attempt.
const MAX_PAUSE: SignedDuration = SignedDuration::from_mins(5);

/// Returns the most telling of the repeated errors, one for each workload. Without an effect they
/// are no problem, but a person who asks for a diagnosis can know of one.
pub fn repeated_errors(cluster: &Cluster, now: Timestamp, is_wanted: impl Fn(&ResourceRef) -> bool) -> Vec<Clue> {
    let is_repeated = |fact: &Fact| {
        let Some((first, last)) = fact.evidence.time.zip(fact.last_time) else {
            return false;
        };
        fact.traits.weight >= Weight::Error
            && fact.count >= MIN_COUNT
            && last.duration_since(first) >= MIN_DURATION
            && now.duration_since(last) <= MAX_PAUSE
            && !is_incidental(&fact.evidence.text)
    };
    let workloads = cluster.log_counts.workloads().filter(|workload| is_wanted(workload));
    let facts = workloads.filter_map(|workload| {
        let errors = counted::facts(cluster, workload, None).into_iter().filter(is_repeated);
        let mut fact = errors.rev().max_by_key(|fact| fact.traits.score())?;
        // The counted part of the log can begin between two attempts.
        fact.traits.novelty = Novelty::Unknown;
        fact.evidence.source = phrase!("log of {}", workload);
        Some(fact)
    });
    best(facts.collect())
}
