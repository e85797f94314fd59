//! Finds the facts that stop Opsdeck from proposing a remedy.
//!
//! The advice quotes the fact, and a person can still request the remedy. Every fact comes from the
//! namespace of the changed object, or from its node. The one exception is a Job that calls its
//! database, which any tenant can start. Such a Job is not named.

mod effect;
mod history;
mod labels;
mod migration;
mod people;
mod safeguards;
mod selectors;
mod unsaved;
mod work;

use jiff::Timestamp;
use opsdeck_api::Phrase;

use self::effect::Effect;
use super::surroundings::Surroundings;
use crate::{
    facts::Index,
    model::{Change, Evidence, Remedy},
};

/// A remedy that Opsdeck does not propose.
#[derive(Clone, Debug, PartialEq)]
pub struct Hold {
    pub remedy: Remedy,
    /// The sentences that name and quote the fact.
    pub text: Phrase,
    /// False if the remedy is only known not to help.
    pub does_harm: bool,
}

/// The facts about one problem in which holds are searched.
pub(crate) struct Review<'r, 'a> {
    pub index: &'r Index<'a>,
    /// The object of the problem is in this namespace. Its readers must not see other ones.
    pub namespace: &'r str,
    pub start: Option<Timestamp>,
    pub evidence: &'r [Evidence],
    /// The suspected changes.
    pub changes: Vec<&'r Change>,
}

impl Review<'_, '_> {
    /// Returns the first hold on a remedy. None does not mean that the remedy is safe.
    pub(crate) fn hold(&self, remedy: &Remedy) -> Option<Hold> {
        let (index, effect) = (self.index, Effect::of(self, remedy));
        let intervention = effect.intervention();
        let start = self.start.unwrap_or(index.now);
        let around = Surroundings::new(index.cluster, index, &intervention, &self.changes, start);
        let harm = (self.prohibition(&effect, &around))
            .or_else(|| self.other_work(&effect))
            .or_else(|| self.migration(&effect, &around))
            .or_else(|| self.unsaved_data(&effect, &around))
            .or_else(|| self.recent_stop(&effect))
            .or_else(|| self.unfinished_work(remedy))
            .or_else(|| self.only_replica(remedy))
            .or_else(|| self.safeguard(&effect))
            .or_else(|| self.former_selector(remedy));
        let does_harm = harm.is_some();
        let text = harm
            .or_else(|| self.earlier_failure(&effect))
            .or_else(|| self.only_version_labels(&effect))?;
        Some(Hold {
            remedy: remedy.clone(),
            text,
            does_harm,
        })
    }
}
