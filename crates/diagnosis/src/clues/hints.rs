//! The errors that workloads without a problem keep logging.

use std::{cmp::Reverse, collections::BTreeSet};

use jiff::{SignedDuration, Timestamp};
use opsdeck_api::phrase;

use super::counted;
use crate::{
    facts::Cluster,
    logs::{built_in::remedy, judge::is_incidental},
    model::{
        ResourceRef,
        clue::{Clue, Fact, Novelty, Weight},
    },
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
pub(crate) fn find(cluster: &Cluster, concerned: &BTreeSet<&ResourceRef>, now: Timestamp) -> Vec<Hint> {
    let mut errors = Vec::new();
    for workload in cluster.log_counts.workloads().filter(|it| !concerned.contains(it)) {
        let facts = counted::facts(cluster, workload, None).into_iter();
        let lasting = facts.rev().filter(|fact| is_lasting(fact, now));
        if let Some(mut fact) = lasting.max_by_key(rank) {
            // The counted part of the log can begin between two attempts.
            fact.traits.novelty = Novelty::Unknown;
            fact.evidence.source = phrase!("log of {}", workload);
            errors.push((workload, fact));
        }
    }
    errors.sort_by_key(|(_, fact)| Reverse(rank(fact)));
    let hints = errors.into_iter().map(|(workload, fact)| Hint {
        resource: workload.clone(),
        error: fact.into(),
    });
    hints.collect()
}

/// Errors that working programs also log, such as those about telemetry, come last.
fn rank(fact: &Fact) -> (bool, i32) {
    (!is_incidental(&fact.evidence.text), fact.traits.score())
}

fn is_lasting(fact: &Fact, now: Timestamp) -> bool {
    let Some((first, last)) = fact.evidence.time.zip(fact.last_time) else {
        return false;
    };
    let has_pauses = last.duration_since(first) >= MAX_PAUSE;
    fact.traits.weight >= Weight::Error
        && fact.count >= if has_pauses { MIN_COUNT_WITH_PAUSES } else { MIN_COUNT }
        && last.duration_since(first) >= MIN_DURATION
        && now.duration_since(last) <= MAX_PAUSE
}
