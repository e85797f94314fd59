//! The facts about a problem, and the one function that ranks them.
//!
//! A line of a log, an event and a condition have the same traits, so they compete with each other.
//! No trait needs knowledge of the program.

use std::cmp::Reverse;

use jiff::Timestamp;
use opsdeck_api::{
    Phrase,
    clue::{Check, ClueReason},
    diagnosis::EvidenceOrigin,
};
use serde::Serialize;

use super::{evidence::Evidence, resource::ResourceRef};

/// One of the most telling facts of a finding.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Clue {
    /// The place of the fact in words, such as "log of container app".
    pub source: Phrase,
    pub text: Phrase,
    pub origin: EvidenceOrigin,
    /// The object from which the fact was read. Only those who may see it get the clue.
    pub object: ResourceRef,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub container: Option<String>,
    /// The number of lines or events with this fact, among those that were read.
    pub count: u32,
    pub first_time: Option<Timestamp>,
    pub last_time: Option<Timestamp>,
    /// The reasons for its rank, the strongest first.
    pub reasons: Vec<ClueReason>,
}

/// A check that had data, and has found nothing.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct CheckResult {
    pub check: Check,
    /// The result with its numbers: "41% of the limit".
    pub text: Phrase,
    /// The object that was checked. Only those who may see it get the result.
    pub object: ResourceRef,
}

impl CheckResult {
    /// Returns whether the result excludes a cause. A callee that is ready and logs no error can
    /// still give wrong answers.
    pub(crate) fn rules_out(&self) -> bool {
        self.check != Check::Calls
    }
}

/// A candidate for a clue. The time of its evidence is that of its first occurrence.
#[derive(Clone, Debug)]
pub(crate) struct Fact {
    pub evidence: Evidence,
    pub count: u32,
    pub last_time: Option<Timestamp>,
    pub traits: Traits,
}

/// The properties that decide the rank of a fact.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Traits {
    pub weight: Weight,
    pub specificity: Specificity,
    pub novelty: Novelty,
    pub order: Order,
    pub place: Place,
    /// True if a later success has ended the error.
    pub has_ended: bool,
}

/// How severe a fact is.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Weight {
    #[default]
    None,
    /// Mentions a failure at a level below warning.
    Remark,
    /// A warning that names no failure.
    Notice,
    /// Mentions a failure, but is no error.
    Hint,
    Error,
    Fatal,
}

/// How much a message tells about the reason.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Specificity {
    /// Tells only that something has failed or ends: "Reconcile failed", "exiting".
    Vague,
    /// Tells what has failed.
    #[default]
    Plain,
    /// Tells why it has failed.
    Reason,
}

/// The result of the comparison with a healthy state.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Novelty {
    /// There is nothing to compare with.
    #[default]
    Unknown,
    NotInHealthyPods,
    NotInEarlierRevision,
    NotInEarlierLog,
    /// A change or a rise that came just before the problem.
    JustBefore,
    /// The fact was also there while everything worked.
    Usual,
}

/// The position of a fact among the errors around it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Order {
    #[default]
    Unknown,
    /// The program went on with its work after it.
    Passed,
    /// Another error of its burst came first.
    Follows,
    /// The first error of the last burst, which has further ones.
    First,
    /// The only error at the end of a log.
    Last,
    /// A warning that comes before a failure for which no error gives a reason.
    Explains,
}

/// The relation of the source of a fact to the failing object.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Place {
    /// The object, its pods, its owner, its children, or an object that their messages name.
    #[default]
    Own,
    Callee,
    /// A proxy or controller whose error names the object.
    Observer,
    /// A caller, or another client of the same queue or store.
    Neighbor,
}

impl Traits {
    /// Returns the points of a fact. More points rank higher.
    pub(crate) fn score(self) -> i32 {
        let weight = match self.weight {
            Weight::None => 0,
            Weight::Remark => 8,
            Weight::Notice => 15,
            Weight::Hint => 25,
            Weight::Error => 40,
            Weight::Fatal => 52,
        };
        let specificity = match self.specificity {
            Specificity::Vague => -30,
            Specificity::Plain => 0,
            Specificity::Reason => 12,
        };
        let novelty = match self.novelty {
            Novelty::Unknown => 0,
            Novelty::NotInEarlierLog => 10,
            Novelty::NotInHealthyPods | Novelty::NotInEarlierRevision => 20,
            Novelty::JustBefore => 30,
            Novelty::Usual => -35,
        };
        let order = match self.order {
            Order::Unknown | Order::Follows => 0,
            Order::Passed => -20,
            Order::First | Order::Last => 11,
            Order::Explains => 37,
        };
        let place = match self.place {
            Place::Own | Place::Observer => 0,
            Place::Callee => -2,
            Place::Neighbor => -4,
        };
        let ended = if self.has_ended { -45 } else { 0 };
        weight + specificity + novelty + order + place + ended
    }

    pub(crate) fn is_new(self) -> bool {
        !matches!(self.novelty, Novelty::Unknown | Novelty::Usual)
    }

    fn reasons(self) -> Vec<ClueReason> {
        let novelty = match self.novelty {
            Novelty::Unknown => None,
            Novelty::NotInHealthyPods => Some(ClueReason::NotInHealthyPods),
            Novelty::NotInEarlierRevision => Some(ClueReason::NotInEarlierRevision),
            Novelty::NotInEarlierLog => Some(ClueReason::NotInEarlierLog),
            Novelty::JustBefore => Some(ClueReason::JustBefore),
            Novelty::Usual => Some(ClueReason::AlsoWhenHealthy),
        };
        let place = match self.place {
            Place::Own | Place::Neighbor => None,
            Place::Callee => Some(ClueReason::OfCallee),
            Place::Observer => Some(ClueReason::NamesObject),
        };
        let weight = match self.weight {
            Weight::None | Weight::Remark | Weight::Notice => None,
            Weight::Hint => Some(ClueReason::Warning),
            Weight::Error => Some(ClueReason::Error),
            Weight::Fatal => Some(ClueReason::Fatal),
        };
        let order = match self.order {
            Order::Unknown | Order::Passed => None,
            Order::Follows => Some(ClueReason::FollowsEarlierError),
            Order::First | Order::Explains => Some(ClueReason::FirstOfBurst),
            Order::Last => Some(ClueReason::AtEndOfLog),
        };
        let ended = self.has_ended.then_some(ClueReason::EndedBySuccess);
        let specific = (self.specificity == Specificity::Reason).then_some(ClueReason::Specific);
        [ended, novelty, place, weight, specific, order]
            .into_iter()
            .flatten()
            .collect()
    }
}

impl Fact {
    /// Creates a fact that has occurred once.
    pub(crate) fn new(evidence: Evidence, traits: Traits) -> Self {
        Self {
            last_time: evidence.time,
            evidence,
            count: 1,
            traits,
        }
    }
}

impl From<Fact> for Clue {
    fn from(fact: Fact) -> Self {
        let evidence = fact.evidence;
        Self {
            source: evidence.source,
            text: evidence.text,
            origin: evidence.origin,
            object: evidence.object,
            container: evidence.container,
            count: fact.count,
            first_time: evidence.time,
            last_time: fact.last_time,
            reasons: fact.traits.reasons(),
        }
    }
}

/// Sorts facts, the most telling one first. Facts with the same points keep their order.
pub(crate) fn rank<T>(facts: &mut [T], traits: impl Fn(&T) -> Traits) {
    facts.sort_by_key(|fact| Reverse(traits(fact).score()));
}
