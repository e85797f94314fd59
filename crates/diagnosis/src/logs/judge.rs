//! Tells how severe and how specific a message is, without knowing the program.

use super::{
    built_in::{is_known, names_cause},
    deciding,
};
use crate::model::clue::{Specificity, Traits, Weight};

/// Judges the message of a line, an event or a condition by its words alone.
pub(crate) fn message(text: &str) -> Traits {
    let weight = match deciding::weight(text) {
        deciding::Weight::None => Weight::None,
        deciding::Weight::Hint => Weight::Hint,
        deciding::Weight::Error => Weight::Error,
        deciding::Weight::Fatal => Weight::Fatal,
    };
    let specificity = if is_known(text) || names_cause(text) || text.contains(": ") {
        Specificity::Reason
    } else if deciding::is_vague(text) {
        Specificity::Vague
    } else {
        Specificity::Plain
    };
    Traits {
        weight,
        specificity,
        ..Traits::default()
    }
}
