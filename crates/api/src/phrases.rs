//! English text that knows the places of its values, so that it can be translated later.

#[doc(hidden)]
pub use opsdeck_macros::split_template;
use serde::{Deserialize, Serialize};
use std::{collections::BTreeMap, fmt, ops::Deref};

/// These limits bound the size and the nesting of a stored record.
const MAX_PHRASES: usize = 24;
const MAX_PHRASE_BYTES: usize = 768;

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

/// A text with the places of its values. Its JSON is only the text.
#[derive(Clone, Default, Deserialize, Eq, Serialize)]
#[serde(from = "String", into = "String")]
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

/// The slots of the texts of a record, which stores the texts themselves as strings. A text that
/// was masked or cut is not found, so its translation reveals nothing.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
pub struct Phrases(BTreeMap<String, Vec<Slot>>);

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
        let mut values = Vec::new();
        add_values(&self.text, &self.slots, &mut values);
        values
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

    /// Puts the values into the templates that `lookup` returns for the English ones. The whole
    /// text stays English if a part has no translation.
    pub fn translate(&self, lookup: &dyn Fn(&str) -> Option<String>) -> String {
        self.try_translate(lookup).unwrap_or_else(|| self.text.clone())
    }

    pub fn try_translate(&self, lookup: &dyn Fn(&str) -> Option<String>) -> Option<String> {
        translate(&self.text, &self.slots, lookup)
    }
}

fn add_values<'t>(text: &'t str, slots: &[Slot], values: &mut Vec<&'t str>) {
    for Slot(start, end, inner) in slots {
        // The last slot of a trimmed text ends behind it.
        let Some(value) = text.get(*start..text.len().min(*end)) else {
            continue;
        };
        match inner {
            Some(inner) => add_values(value, inner, values),
            None => values.push(value),
        }
    }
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

// === impl Phrases ===

/// Collects phrases without limits, so the result must not be stored.
impl FromIterator<Phrase> for Phrases {
    fn from_iter<T: IntoIterator<Item = Phrase>>(phrases: T) -> Self {
        Self(phrases.into_iter().map(|it| (it.text, it.slots)).collect())
    }
}

impl Phrases {
    /// Notes the slots of a phrase, and returns its text.
    pub fn add(&mut self, Phrase { text, slots }: Phrase) -> String {
        if !slots.is_empty() && text.len() <= MAX_PHRASE_BYTES {
            self.0.insert(text.clone(), slots);
        }
        text
    }

    pub fn get(&self, text: &str) -> Phrase {
        Phrase {
            text: text.to_owned(),
            slots: self.0.get(text).cloned().unwrap_or_default(),
        }
    }

    pub fn merge(&mut self, other: &Self) {
        self.0.extend(other.0.clone());
    }

    /// Keeps only the slots of these texts, which come in the order of their importance.
    pub fn retain<'a>(&mut self, texts: impl IntoIterator<Item = &'a String>) {
        let kept = texts.into_iter().filter_map(|text| self.0.remove_entry(text));
        self.0 = kept.take(MAX_PHRASES).collect();
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}
