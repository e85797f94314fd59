//! Asks of each remedy what speaks against it.
//!
//! A remedy with an objection is not proposed, and the advice quotes the sign. A person can still
//! request it. Every sign comes from the namespace of the changed object, or from its node. The one
//! exception is a Job that calls its database, which any tenant can start. Such a Job is not named.

mod effect;
mod history;
mod migration;
mod people;
mod selectors;
mod unsaved;
mod work;

use jiff::Timestamp;
use opsdeck_api::{Phrase, phrase};

use self::effect::Effect;
use crate::{
    facts::Index,
    model::{Change, Evidence, Remedy},
};

const MAX_QUOTE_CHARS: usize = 300;

/// A remedy that Opsdeck does not propose.
#[derive(Clone, Debug, PartialEq)]
pub struct Objection {
    pub remedy: Remedy,
    /// The sentences that name and quote the sign.
    pub text: Phrase,
    /// False if the remedy is only known not to help.
    pub does_harm: bool,
}

/// The result of one question about a remedy.
enum Answer {
    Against(Phrase),
    /// The question had data, and has found nothing. The text names what was checked.
    Clear(&'static str),
    /// The question does not concern the remedy, or had no data.
    Open,
}

/// The facts about one problem in which signs are searched.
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
    /// Returns the sentence about what was checked, which can be empty, or the first objection.
    pub(crate) fn judge(&self, remedy: &Remedy) -> Result<Phrase, Box<Objection>> {
        let effect = Effect::of(self, remedy);
        let object = |text: Phrase, does_harm: bool| {
            let remedy = remedy.clone();
            Box::new(Objection {
                remedy,
                text,
                does_harm,
            })
        };
        let answers = [
            self.other_work(&effect),
            self.migration(&effect),
            self.unsaved_data(&effect),
            self.stated_reason(&effect),
            self.recent_stop(&effect),
            self.unfinished_work(remedy),
            self.only_replica(remedy),
            self.missing_nodes(&effect),
            self.former_selector(remedy),
        ];
        let mut checked = Vec::new();
        for answer in answers {
            match answer {
                Answer::Against(text) => return Err(object(text, true)),
                Answer::Clear(subject) => checked.push(Phrase::from(subject)),
                Answer::Open => {}
            }
        }
        if let Some(text) = self.earlier_failure(&effect) {
            return Err(object(text, false));
        }
        if checked.is_empty() {
            return Ok(Phrase::default());
        }
        Ok(phrase!(
            "Nothing against it was found in: {}.",
            Phrase::join(checked, ", ")
        ))
    }
}

/// Returns a text on one line. It is cut between words, so that a credential stays whole and is
/// masked.
fn quote(text: &str) -> String {
    let mut line = String::new();
    for word in text.split_whitespace() {
        if line.len() + word.len() > MAX_QUOTE_CHARS {
            line.push('…');
            break;
        }
        line.extend([word, " "]);
    }
    line.trim_end().to_owned()
}
