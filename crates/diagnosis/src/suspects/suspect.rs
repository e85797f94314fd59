//! The suspects of a symptom, and their order.

use std::cmp::Reverse;

use opsdeck_api::Phrase;

use crate::{
    changes::{Blame, Distance, Facts, Weight, weigh, weight::SERVED_LONG_ENOUGH},
    model::{Change, Remedy},
};

/// A suspect with this much less weight than the first one gets no fix.
const MAX_LAG: u8 = 2;

/// Something that can explain a problem, with the ways to undo it.
#[derive(Debug)]
pub(crate) struct Suspect {
    pub facts: Facts,
    /// The changes to show, the one that fits best first.
    pub changes: Vec<Change>,
    pub remedies: Vec<Remedy>,
    /// Further changes that the widest remedy undoes.
    pub also_undone: Vec<Change>,
    /// A sentence for the cause, if the changes do not speak for themselves.
    pub explanation: Option<Phrase>,
    /// The earlier value can be wrong too, or no change fits. The remedy of the rule comes first.
    pub is_doubtful: bool,
}

impl Suspect {
    pub(super) fn new(facts: Facts, changes: Vec<Change>, remedies: Vec<Remedy>) -> Self {
        Self {
            facts,
            changes,
            remedies,
            also_undone: Vec::new(),
            explanation: None,
            is_doubtful: false,
        }
    }

    pub(super) fn at(mut self, distance: Distance) -> Self {
        self.facts.distance = distance;
        self
    }

    pub(super) fn explained(mut self, sentence: Phrase) -> Self {
        self.explanation = Some(sentence);
        self
    }

    pub(crate) fn is_own(&self) -> bool {
        self.facts.distance == Distance::Own
    }

    /// Returns whether the time in which its changes have served clears the suspect.
    pub(super) fn has_proven_itself(&self) -> bool {
        let has_served = self.facts.has_passed_trial || self.facts.served_time >= SERVED_LONG_ENOUGH;
        has_served && weigh(&self.facts).is_none()
    }

    pub(super) fn protection(&self) -> Option<&Change> {
        self.changes.iter().find(|change| change.protects)
    }
}

/// Returns the blamed suspects, most likely first, and the changes of the outweighed ones.
pub(super) fn rank(suspects: Vec<Suspect>) -> (Vec<(Blame, Suspect)>, Vec<Change>) {
    let weighed = suspects.into_iter().filter_map(|it| Some((weigh(&it.facts)?, it)));
    let mut weighed: Vec<(Weight, Suspect)> = weighed.collect();
    weighed.sort_by_key(|(weight, _)| Reverse(weight.score));
    let Some((best, first)) = weighed.first() else {
        return Default::default();
    };
    let (best, is_own, has_remedy) = (*best, first.is_own(), !first.remedies.is_empty());
    let is_limit = first.changes.is_empty() && !has_remedy;
    let is_protection = first.protection().is_some();
    // An operator writes the template, after a change of its custom resource.
    let may_be_effect = best.blame == Blame::Time || first.changes.iter().any(Change::is_of_template);
    let (mut blamed, mut outweighed) = (Vec::new(), Vec::new());
    for (weight, mut suspect) in weighed {
        let is_near = weight.score + MAX_LAG >= best.score && weight.blame >= best.blame;
        let is_blamed = match suspect.remedies.first() {
            // A client gets a replaced credential by its restart.
            Some(Remedy::Restart { .. }) => is_near || weight.blame == Blame::Evidence,
            // A used-up limit can be the effect of a change.
            _ if is_limit => true,
            // One release can break several objects of a workload.
            _ if is_own && has_remedy => suspect.is_own() || (is_near && best.blame == Blame::Time),
            _ => is_near || (is_own && suspect.is_own() && !is_protection && may_be_effect),
        };
        if is_blamed {
            suspect.changes.iter_mut().for_each(|it| it.blame = Some(weight.blame));
            blamed.push((weight.blame, suspect));
        } else {
            outweighed.extend(suspect.changes);
        }
    }
    (blamed, outweighed)
}
