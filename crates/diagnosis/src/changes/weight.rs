//! Weighs a suspect: a change, a commit, a run of a Job, or a process with outdated inputs.

use jiff::SignedDuration;
pub use opsdeck_api::diagnosis::{Blame, Certainty};

use crate::model::time::TIME_TOLERANCE;

/// A change that has worked for this long is not the reason for a problem.
pub(crate) const PROVEN_AFTER: SignedDuration = SignedDuration::from_mins(15);
/// After so much time with successful requests, its time alone no longer speaks against a change.
pub(crate) const SERVED_LONG_ENOUGH: SignedDuration = SignedDuration::from_mins(2);
/// The oldest change that is reported, if its effect can be late or the start is unknown.
pub(crate) const MAX_CHANGE_AGE: SignedDuration = SignedDuration::from_hours(24);
/// The longest usual time from a change to its problem.
pub(crate) const MAX_DELAY: SignedDuration = SignedDuration::from_hours(1);
/// The score for the healthy time after a change, by its upper bound in seconds.
const NEARNESS: [(i64, u8); 5] = [(20, 8), (45, 7), (90, 5), (240, 3), (600, 1)];
const UNKNOWN_NEARNESS: u8 = 3;

/// The fit between a suspect and an error.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Fit {
    /// It cannot cause this error.
    Unrelated,
    /// It can cause almost any error.
    Possible,
    /// It concerns what the error is about, as a pool size does for a lack of connections.
    Topical,
    /// The cause depends on the changed field, or the evidence names it.
    Direct,
}

/// The place of a suspect in the graph, from the failing object.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Distance {
    /// The object itself, or its configuration.
    Own,
    /// Something that it calls, or that restricts it.
    Dependency,
    /// Another user of the object or of its dependencies.
    Neighbor,
}

/// The facts that speak for and against a suspect.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Facts {
    pub fit: Fit,
    pub distance: Distance,
    /// The time from its taking effect to the problem. Negative if the problem is older.
    pub healthy_time: Option<SignedDuration>,
    /// The part of that time in which requests are known to have succeeded.
    pub served_time: SignedDuration,
    /// Pods without the change work, and none with it does.
    pub splits_pods: bool,
    /// It shows only later, as a lower limit does under load.
    pub acts_late: bool,
    pub is_by_opsdeck: bool,
    /// Its verdict was healthy before the problem began.
    pub has_passed_trial: bool,
    /// It has ended an earlier outage, which its undo would bring back.
    pub is_repair: bool,
}

/// The result of [`weigh`]. The greater one is the likelier cause.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Weight {
    pub(crate) score: u8,
    pub blame: Blame,
}

impl Fit {
    pub(crate) fn if_named(is_named: bool) -> Self {
        if is_named { Self::Direct } else { Self::Possible }
    }
}

impl Facts {
    pub fn new(fit: Fit, distance: Distance, healthy_time: Option<SignedDuration>) -> Self {
        Self {
            fit,
            distance,
            healthy_time,
            served_time: SignedDuration::ZERO,
            splits_pods: false,
            acts_late: false,
            is_by_opsdeck: false,
            has_passed_trial: false,
            is_repair: false,
        }
    }
}

/// Returns None if the facts clear the suspect.
pub fn weigh(facts: &Facts) -> Option<Weight> {
    let fit = match facts.fit {
        Fit::Unrelated => return None,
        Fit::Possible => 0,
        Fit::Topical => 4,
        Fit::Direct => 9,
    };
    let longest = if facts.acts_late { MAX_DELAY } else { PROVEN_AFTER };
    let is_timely = (facts.healthy_time).is_none_or(|time| (-TIME_TOLERANCE..=longest).contains(&time));
    let has_evidence = facts.splits_pods || facts.fit > Fit::Possible;
    let has_served = facts.has_passed_trial || (!facts.acts_late && facts.served_time >= SERVED_LONG_ENOUGH);
    let is_innocent_repair = facts.is_repair && !facts.splits_pods && facts.fit < Fit::Direct;
    if facts.is_by_opsdeck || is_innocent_repair || (has_served && !has_evidence) || !(is_timely || facts.splits_pods) {
        return None;
    }
    let nearness = match facts.healthy_time {
        _ if facts.splits_pods => 12,
        Some(time) => (NEARNESS.iter().find(|(limit, _)| time.as_secs() <= *limit)).map_or(0, |(_, score)| *score),
        None => UNKNOWN_NEARNESS,
    };
    let place = match facts.distance {
        Distance::Own => 3,
        Distance::Dependency => 1,
        Distance::Neighbor => 0,
    };
    Some(Weight {
        score: fit + nearness + place,
        blame: if has_evidence { Blame::Evidence } else { Blame::Time },
    })
}
