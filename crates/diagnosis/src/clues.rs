//! Collects the facts around a failing object along the graph, and keeps the most telling ones.
//! Nothing here knows a program: the rules give the facts their names.

pub(crate) mod logs;

use crate::{
    facts::Index,
    model::{
        Symptom,
        clue::{self, Clue, Fact, RuledOut},
    },
};

const MAX_CLUES: usize = 3;

const SOURCES: &[fn(&Index<'_>, &Symptom) -> Vec<Fact>] = &[logs::facts];

/// The result of this stage.
#[derive(Debug, Default)]
pub(crate) struct Clues {
    /// The most telling fact comes first.
    pub best: Vec<Clue>,
    pub ruled_out: Vec<RuledOut>,
}

pub(crate) fn collect(index: &Index<'_>, symptom: &Symptom) -> Clues {
    if !symptom.is_relevant() {
        return Clues::default();
    }
    let facts = SOURCES.iter().flat_map(|source| source(index, symptom));
    Clues {
        best: best(facts.collect()),
        ruled_out: Vec::new(),
    }
}

/// Returns the most telling facts, each text once.
pub(crate) fn best(mut facts: Vec<Fact>) -> Vec<Clue> {
    clue::rank(&mut facts, |fact| fact.traits);
    let mut clues: Vec<Clue> = Vec::new();
    for fact in facts {
        let is_repeated = clues.iter().any(|clue| clue.text.contains(fact.evidence.text.as_str()));
        if clues.len() < MAX_CLUES && fact.traits.score() > 0 && !is_repeated {
            clues.push(fact.into());
        }
    }
    clues
}
