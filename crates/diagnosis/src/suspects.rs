//! Finds the changes and states that can explain a root, and ranks them.
//!
//! A suspect knows the ways to undo it, because its rank depends on whether it has one. The stage
//! `remedies` chooses among them.

pub(crate) mod callee;
pub(crate) mod certainty;
mod history;
mod inert;
mod innocence;
mod intent;
mod limits;
mod nearby;
mod neighbors;
mod period;
mod recall;
mod relevance;
mod repeats;
mod restore;
mod restrictions;
mod revert;
mod rollback;
mod rollouts;
mod search;
mod smallest;
pub(crate) mod stale;
mod suspect;
mod versions;

use std::collections::BTreeSet;

use opsdeck_api::Phrase;

use self::search::{Search, namespaces};
pub(crate) use self::{period::Onset, rollback::Suspicion, suspect::Suspect};
use crate::{
    changes::{Blame, differences::Differences, objects::ObjectChanges, topics::Topic, weight::MAX_DELAY},
    facts::Index,
    model::Change,
    roots::Root,
};

/// The explanations of one root.
pub(crate) struct Suspects {
    /// The period in which the problem began.
    pub onset: Onset,
    /// The subject of the error, if it has one.
    pub topic: Option<Topic>,
    /// Most likely first.
    pub blamed: Vec<(Blame, Suspect)>,
    /// The changes to show: those of `blamed`, then other ones near the problem.
    pub changes: Vec<Change>,
    /// The part of the workload to advise on, if no remedy can work.
    pub suspicion: Option<Suspicion>,
    /// The sentences about what an earlier template leaves as it is.
    pub leftovers: Phrase,
    /// The advice on a blamed change that protects something.
    pub protection: Option<Phrase>,
    /// The name of the current revision, if its rollout is the first suspect.
    pub failed_revision: Option<String>,
    /// True if a Service only seems wrong, because its workload is getting new labels.
    pub awaits_new_labels: bool,
}

impl Suspects {
    fn none(onset: Onset) -> Self {
        Self {
            onset,
            topic: None,
            blamed: Vec::new(),
            changes: Vec::new(),
            suspicion: None,
            leftovers: Phrase::default(),
            protection: None,
            failed_revision: None,
            awaits_new_labels: false,
        }
    }

    /// Returns what speaks against the first suspect.
    pub(crate) fn blame(&self) -> Option<Blame> {
        self.blamed.first().map(|(blame, _)| *blame)
    }

    /// Returns a sentence about the first suspect, if its changes do not speak for themselves.
    pub(crate) fn explanation(&self) -> Option<&Phrase> {
        self.blamed.first()?.1.explanation.as_ref()
    }
}

/// The changes near any root, which are collected once for all searches.
#[derive(Default)]
pub(crate) struct Candidates<'a> {
    objects: ObjectChanges,
    differences: Differences<'a>,
}

impl<'a> Candidates<'a> {
    pub(crate) fn new(index: &Index<'a>, roots: &[Root]) -> Self {
        let onsets = roots.iter().map(|root| Onset::of(index, root));
        let Some(earliest) = onsets.map(|onset| onset.minus(MAX_DELAY)).min() else {
            return Self::default();
        };
        let namespaces: BTreeSet<String> = roots.iter().flat_map(|root| namespaces(root)).map(Into::into).collect();
        Self {
            objects: ObjectChanges::new(index.cluster, &namespaces, earliest),
            differences: Differences::new(index.cluster),
        }
    }
}

pub(crate) fn search<'a>(index: &Index<'a>, candidates: &Candidates<'a>, root: &Root) -> Suspects {
    let onset = Onset::of(index, root);
    // A cordon for maintenance is no fault, and no change of one user explains a zone or a host.
    if root.is_maintenance() || root.is_of_infrastructure() {
        return Suspects::none(onset);
    }
    let search = Search {
        index,
        symptom: root,
        onset,
        topic: Topic::of(root),
        objects: &candidates.objects,
        differences: &candidates.differences,
    };
    search.run()
}
