//! The facts in the logs of a failing workload, and of those around it.

use crate::{
    facts::Index,
    logs::judge,
    model::{Symptom, clue::Fact},
};

pub(super) fn facts(_: &Index<'_>, symptom: &Symptom) -> Vec<Fact> {
    let quotes = symptom.evidence.iter().filter(|evidence| evidence.is_from_log());
    quotes
        .map(|evidence| Fact::new(evidence.clone(), judge::message(&evidence.text)))
        .collect()
}
