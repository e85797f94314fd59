//! English text that knows the places of its values, so that it can be translated later.

mod json;
mod table;

pub use json::translating;
pub use opsdeck_macros::Phrased;
#[doc(hidden)]
pub use opsdeck_macros::split_template;
use serde::{Deserialize, Serialize};
use std::{
    cmp::Ordering,
    fmt,
    ops::{Deref, Range},
};
pub use table::Phrases;

/// Like `format!`. An argument that is a [`Phrase`] is translated, too, and so is a constant text
/// at `{name:tr}`. All other arguments stay as they are.
#[macro_export]
macro_rules! phrase {
    ($template:literal $(, $value:expr)* $(,)?) => {{
        use $crate::phrases::Verbatim as _;
        let (template, arguments) = $crate::phrases::split_template!($template $(, $value)*);
        $crate::Phrase::fill(template, arguments)
    }};
}

/// A text with the places of its values. The words around them are its template, by which it is
/// translated. Its JSON is only the text.
#[derive(Clone, Default, Eq)]
pub struct Phrase {
    text: String,
    slots: Vec<Slot>,
}

/// The first byte and the end of a value, and its own slots if it is a phrase.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
struct Slot(usize, usize, Option<Vec<Self>>);

/// The slots of a phrase, without its text.
#[derive(Debug, Default, Deserialize, Serialize)]
pub struct Slots(Vec<Slot>);

/// Makes a value an argument of [`phrase!`]. The inherent method of [`Phrase`] takes precedence.
pub trait Verbatim: fmt::Display {
    fn to_argument(&self) -> Argument {
        Argument(self.to_string(), None)
    }

    fn to_translated_argument(&self) -> Argument {
        Argument(self.to_string(), Some(Vec::new()))
    }
}

impl<T: fmt::Display + ?Sized> Verbatim for T {}

#[derive(Debug)]
pub struct Argument(String, Option<Vec<Slot>>);

// === impl Phrase ===

impl Phrase {
    pub fn fill(template: &str, arguments: Vec<Argument>) -> Self {
        debug_assert_eq!(template.matches("{}").count(), arguments.len(), "{template}");
        let mut parts = template.split("{}");
        let mut phrase = Self::from(parts.next().unwrap_or_default());
        for (Argument(value, slots), part) in arguments.into_iter().zip(parts) {
            let start = phrase.text.len();
            phrase.slots.push(Slot(start, start + value.len(), slots));
            phrase.text.extend([value.as_str(), part]);
        }
        phrase
    }

    /// Creates a phrase that is never translated, such as a name.
    pub fn verbatim(value: impl fmt::Display) -> Self {
        Self::fill("{}", vec![value.to_argument()])
    }

    /// The separator is translated, too.
    pub fn join(phrases: impl IntoIterator<Item = Self>, separator: &str) -> Self {
        let parts = phrases.into_iter().flat_map(|phrase| [separator.into(), phrase]);
        let arguments: Vec<_> = parts.skip(1).map(|part| part.to_argument()).collect();
        match arguments.as_slice() {
            [Argument(text, slots)] => Self {
                text: text.clone(),
                slots: slots.clone().unwrap_or_default(),
            },
            _ => Self::fill(&"{}".repeat(arguments.len()), arguments),
        }
    }

    pub fn to_argument(&self) -> Argument {
        Argument(self.text.clone(), Some(self.slots.clone()))
    }

    pub fn to_translated_argument(&self) -> Argument {
        self.to_argument()
    }

    /// Returns the phrase for an edited text, such as the masked one. All values are those of that
    /// text. If the edit has changed the words of a template, the result has no slots.
    #[must_use]
    pub fn with_text(&self, text: String) -> Self {
        if text == self.text {
            return self.clone();
        }
        let lengths = self.value_lengths_in(&text);
        let slots = lengths.and_then(|lengths| resized(&self.slots, &mut lengths.into_iter()));
        Self {
            text,
            slots: slots.unwrap_or_default(),
        }
    }

    /// Like [`Self::with_text`], for a function that masks or shortens the text.
    #[must_use]
    pub fn edited<T: Into<String>>(&self, edit: impl FnOnce(&str) -> T) -> Self {
        self.with_text(edit(&self.text).into())
    }

    /// Finds the words of the templates in an edited text, and returns the lengths between them.
    fn value_lengths_in(&self, edited: &str) -> Option<Vec<usize>> {
        let mut ranges = Vec::new();
        add_value_ranges(0, &self.slots, &mut ranges);
        let mut rest = edited.strip_prefix(self.text.get(..ranges.first()?.start)?)?;
        let mut lengths = Vec::new();
        for (index, range) in ranges.iter().enumerate() {
            let next = ranges.get(index + 1);
            let words = self
                .text
                .get(range.end..next.map_or(self.text.len(), |next| next.start))?;
            let length = if next.is_none() {
                rest.strip_suffix(words)?.len()
            } else if rest.starts_with(self.text.get(range.start..range.end + words.len())?) {
                range.len()
            } else {
                rest.find(words)?
            };
            lengths.push(length);
            rest = &rest[length + words.len()..];
        }
        Some(lengths)
    }

    pub fn as_str(&self) -> &str {
        &self.text
    }

    pub fn slots(&self) -> Slots {
        Slots(self.slots.clone())
    }

    pub fn has_values(&self) -> bool {
        !self.slots.is_empty()
    }

    /// Returns the values, also those of inner phrases, without the words of any template.
    pub fn values(&self) -> Vec<&str> {
        let mut ranges = Vec::new();
        add_value_ranges(0, &self.slots, &mut ranges);
        // The last slot of a trimmed text ends behind it.
        let value = |range: Range<usize>| self.text.get(range.start..range.end.min(self.text.len()));
        ranges.into_iter().filter_map(value).collect()
    }

    /// Removes the space before a last value that is empty. Its slot stays, to keep the template.
    #[must_use]
    pub fn trim_end(&self) -> Self {
        self.slots().of(self.text.trim_end().to_owned())
    }

    /// Returns the phrase with a capital letter and a full stop.
    #[must_use]
    pub fn into_sentence(mut self) -> Self {
        self.text.get_mut(..1).into_iter().for_each(str::make_ascii_uppercase);
        match self.text.ends_with('.') {
            true => self,
            false => Self::fill("{}.", vec![self.to_argument()]),
        }
    }

    /// Returns the phrase with a small first letter.
    #[must_use]
    pub fn into_clause(mut self) -> Self {
        self.text.get_mut(..1).into_iter().for_each(str::make_ascii_lowercase);
        self
    }

    /// Puts the values into the templates that `lookup` returns for the English ones. A part
    /// without a translation stays English.
    pub fn translate(&self, lookup: &dyn Fn(&str) -> Option<String>) -> String {
        let or_english = |template: &str| lookup(template).or_else(|| Some(template.to_owned()));
        self.try_translate(&or_english).unwrap_or_else(|| self.text.clone())
    }

    /// Returns None if a part has no translation.
    pub fn try_translate(&self, lookup: &dyn Fn(&str) -> Option<String>) -> Option<String> {
        translate(&self.text, &self.slots, lookup)
    }
}

fn add_value_ranges(offset: usize, slots: &[Slot], ranges: &mut Vec<Range<usize>>) {
    for Slot(start, end, inner) in slots {
        match inner {
            Some(inner) => add_value_ranges(offset.saturating_add(*start), inner, ranges),
            None => ranges.push(offset.saturating_add(*start)..offset.saturating_add(*end)),
        }
    }
}

/// Returns the slots after each value has got the next of the lengths.
fn resized(slots: &[Slot], lengths: &mut impl Iterator<Item = usize>) -> Option<Vec<Slot>> {
    let (mut result, mut old_end, mut new_end) = (Vec::new(), 0, 0_usize);
    for Slot(start, end, inner) in slots {
        let new_start = new_end.checked_add(start.checked_sub(old_end)?)?;
        let (length, inner) = match inner {
            None => (lengths.next()?, None),
            Some(old) => {
                let new = resized(old, lengths)?;
                let last_end = |slots: &[Slot]| slots.last().map_or(0, |Slot(_, end, _)| *end);
                let last_words = end.checked_sub(*start)?.checked_sub(last_end(old))?;
                (last_end(&new).checked_add(last_words)?, Some(new))
            }
        };
        (old_end, new_end) = (*end, new_start.checked_add(length)?);
        result.push(Slot(new_start, new_end, inner));
    }
    Some(result)
}

/// Returns None if a translation is missing, or if the slots do not fit.
fn translate(text: &str, slots: &[Slot], lookup: &dyn Fn(&str) -> Option<String>) -> Option<String> {
    if slots.last().is_some_and(|Slot(_, end, _)| *end == text.len() + 1) {
        // The text was trimmed.
        return Some(translate(&format!("{text} "), slots, lookup)?.trim_end().to_owned());
    }
    let (mut template, mut values, mut position) = (String::new(), Vec::new(), 0);
    for Slot(start, end, inner) in slots {
        template.extend([text.get(position..*start)?, "{}"]);
        let value = text.get(*start..*end)?;
        let translated = match inner {
            Some(inner) => translate(value, inner, lookup)?,
            None => value.to_owned(),
        };
        values.push(Argument(translated, None));
        position = *end;
    }
    template.push_str(text.get(position..)?);
    // Punctuation and single names, such as those of fields, need no translation.
    let is_prose = template.contains(' ') && template.contains(char::is_alphabetic);
    let template = lookup(&template).or((!is_prose).then_some(template))?;
    (template.matches("{}").count() == values.len()).then(|| Phrase::fill(&template, values).text)
}

impl Deref for Phrase {
    type Target = str;

    fn deref(&self) -> &str {
        &self.text
    }
}

impl PartialEq for Phrase {
    fn eq(&self, other: &Self) -> bool {
        self.text == other.text
    }
}

impl PartialOrd for Phrase {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl Ord for Phrase {
    fn cmp(&self, other: &Self) -> Ordering {
        self.text.cmp(&other.text)
    }
}

impl PartialEq<&str> for Phrase {
    fn eq(&self, other: &&str) -> bool {
        self.text == *other
    }
}

impl PartialEq<str> for Phrase {
    fn eq(&self, other: &str) -> bool {
        self.text == other
    }
}

impl PartialEq<String> for Phrase {
    fn eq(&self, other: &String) -> bool {
        self.text == *other
    }
}

impl fmt::Display for Phrase {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&self.text)
    }
}

impl fmt::Debug for Phrase {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(&self.text, f)
    }
}

impl<T: AsRef<str>> From<T> for Phrase {
    fn from(text: T) -> Self {
        Self {
            text: text.as_ref().to_owned(),
            slots: Vec::new(),
        }
    }
}

impl From<&Self> for Phrase {
    fn from(phrase: &Self) -> Self {
        phrase.clone()
    }
}

impl From<Phrase> for String {
    fn from(phrase: Phrase) -> Self {
        phrase.text
    }
}

// === impl Slots ===

impl Slots {
    pub fn of(self, text: String) -> Phrase {
        Phrase { text, slots: self.0 }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn bracketed(phrase: &Phrase) -> Option<String> {
        phrase.try_translate(&|template| Some(format!("<{template}>")))
    }

    #[test]
    fn edited_text_supplies_all_values() {
        let inner = phrase!("{} refuses {}", "db://me:hunter2@db", "ana");
        let phrase = phrase!("In {}: {inner}. Ask {}.", "bank", "bob");
        let masked = phrase.with_text("In ***: db://me:***@db refuses ana. Ask somebody.".into());
        assert_eq!(masked.values(), ["***", "db://me:***@db", "ana", "somebody"]);
        assert_eq!(
            bracketed(&masked).unwrap(),
            "<In ***: <db://me:***@db refuses ana>. Ask somebody.>"
        );
    }

    #[test]
    fn edited_words_leave_no_slots() {
        let phrase = phrase!("The token {} is for {}.", "abc", "bank");
        for text in ["The token *** for bank.", "The token abc is…", "***", "", "é"] {
            let edited = phrase.with_text(text.into());
            assert_eq!((edited.as_str(), edited.has_values()), (text, false));
        }
    }

    #[test]
    fn forged_slots_survive_an_edit() {
        for json in [
            "[[5,2,null]]",
            "[[0,1,[[9,18446744073709551615,null]]]]",
            "[[2,3,null],[0,1,null]]",
        ] {
            let phrase = serde_json::from_str::<Slots>(json).unwrap().of("aéb c".into());
            assert!(!phrase.with_text("aéx c".into()).has_values(), "{json}");
        }
    }
}
