//! Collects the facts around a failing object along the graph, and keeps the most telling ones.
//! Nothing here knows a program: the rules give the facts their names.

pub(crate) mod checks;
mod counted;
mod differences;
pub(crate) mod hints;
pub(crate) mod logs;
pub(crate) mod objects;
pub(crate) mod runs;
mod subject;

use self::subject::Subject;
use crate::{
    facts::Index,
    model::{
        Symptom,
        clue::{self, CheckResult, Clue, Fact},
    },
};

const MAX_CLUES: usize = 3;

const SOURCES: &[fn(&Index<'_>, &Symptom) -> Vec<Fact>] = &[logs::facts, objects::facts];

/// The result of this stage.
#[derive(Debug, Default)]
pub(crate) struct Clues {
    /// The most telling fact comes first.
    pub best: Vec<Clue>,
    pub checks: Vec<CheckResult>,
}

pub(crate) fn collect(index: &Index<'_>, symptom: &Symptom) -> Clues {
    if !symptom.is_relevant() {
        return Clues::default();
    }
    let mut facts: Vec<Fact> = SOURCES.iter().flat_map(|source| source(index, symptom)).collect();
    let subject = Subject::of(index, symptom);
    facts.extend(subject.iter().flat_map(|subject| differences::facts(index, subject)));
    let best = best(facts);
    let checks = subject.map(|subject| checks::results(index, symptom, &subject, &best));
    Clues {
        best,
        checks: checks.unwrap_or_default(),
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
