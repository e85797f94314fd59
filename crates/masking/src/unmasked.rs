//! Texts that can have credentials.

use crate::{Credentials, MASK, UnmaskedObject, has_secret_manifest, is_sensitive_variable, variables::random_words};
use regex::Regex;
use serde::{Deserialize, Serialize};
use serde_json::json;
use std::{fmt, sync::LazyLock};

/// Words that look random, but tell the reader of a note what it is about.
static REFERENCE: LazyLock<Regex> = LazyLock::new(|| {
    let patterns = [
        // A commit, also as the tag of an image.
        r"(?:[a-z0-9._/:-]+[:-])?[0-9a-f]{40}",
        r"(?:[A-Za-z0-9._/:-]+@)?sha256:[0-9a-f]{64}",
        // A ticket or a migration with its title.
        r"[A-Z]+-?[0-9]+[-_][A-Za-z_-]+",
    ];
    Regex::new(&format!(r"^[(\[`]?(?:{})[)\]`]?$", patterns.join("|"))).expect("the pattern is valid")
});

/// Keeps a type with credentials from being serialized: if a type has its own implementation of
/// this trait, adding `Serialize` to it conflicts with the blanket one, and does not compile.
pub trait SerializeGuard {}

impl<T: Serialize> SerializeGuard for T {}
impl SerializeGuard for Unmasked {}
impl SerializeGuard for UnmaskedObject {}
impl SerializeGuard for UnmaskedText {}

/// The lines that a program has written. Only masking gives access to them, because a credential
/// is not recognized after it has been cut, wrapped or grouped.
#[derive(Clone, Default, PartialEq)]
pub struct Unmasked(Vec<String>);

impl Unmasked {
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Masks lines with additions that would hide a credential, such as times and colors. `decode`
    /// separates them from the text, and must keep all of the text.
    pub fn mask_decoded<T: Copy + Default>(
        &self,
        credentials: &Credentials,
        decode: fn(&str) -> (T, String),
    ) -> Vec<(T, String)> {
        let (additions, lines): (Vec<_>, Vec<_>) = self.0.iter().map(|line| decode(line)).unzip();
        let masked = Self(lines).mask(credentials).into_iter();
        masked
            .map(|(at, line)| (additions.get(at).copied().unwrap_or_default(), line))
            .collect()
    }

    /// Returns the masked lines, each with its position among the original ones. One mask can
    /// replace several lines, such as those of a private key.
    pub fn mask(&self, credentials: &Credentials) -> Vec<(usize, String)> {
        let text = self.0.join("\n");
        let masked = credentials.mask(&text);
        if masked == text {
            return self.0.iter().cloned().enumerate().collect();
        }
        let positions = original_positions(&crate::tokens::without_colors(&text), &masked);
        positions
            .into_iter()
            .zip(masked.split('\n').map(str::to_owned))
            .collect()
    }
}

impl From<&str> for Unmasked {
    fn from(text: &str) -> Self {
        Self(text.lines().map(str::to_owned).collect())
    }
}

impl Extend<String> for Unmasked {
    fn extend<T: IntoIterator<Item = String>>(&mut self, lines: T) {
        self.0.extend(lines);
    }
}

impl fmt::Debug for Unmasked {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Unmasked({} lines)", self.0.len())
    }
}

/// A text that a person has written under a name, such as an annotation.
#[derive(Clone, Deserialize, PartialEq)]
#[serde(transparent)]
pub struct UnmaskedText(String);

impl UnmaskedText {
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub fn len(&self) -> usize {
        self.0.len()
    }

    /// Returns the text as it may be shown. `name` is its key, or empty. `known` has the
    /// credentials of its namespace.
    pub fn mask(&self, name: &str, known: &Credentials) -> String {
        if is_sensitive_variable(name, "") || has_secret_manifest(&self.0) {
            return format!("{name}: {MASK}").trim_start_matches(": ").to_owned();
        }
        let text = known.mask(&self.0);
        // The link to a ticket can have a random id.
        let words = text.split_whitespace().filter(|word| !word.contains("://"));
        let mut random = Vec::from_iter(words.flat_map(|word| random_words(name, word)));
        // A token can have the form of a commit, so a text about credentials keeps no reference.
        if !text.split_whitespace().any(|word| is_sensitive_variable(word, "")) {
            random.retain(|word| !REFERENCE.is_match(word));
        }
        Credentials::of([&json!({"text": self.0, "password": random})]).mask(&text)
    }

    /// Returns the text with its credentials, for a decision or the journal. Nothing of it may be
    /// shown.
    pub fn real_value(&self) -> &str {
        &self.0
    }
}

impl From<&str> for UnmaskedText {
    fn from(text: &str) -> Self {
        Self(text.to_owned())
    }
}

impl fmt::Debug for UnmaskedText {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "UnmaskedText({} bytes)", self.0.len())
    }
}

/// Returns, for each line of a masked text, its position among the original lines.
pub fn original_positions(original: &str, masked: &str) -> Vec<usize> {
    let [original, masked] = [original, masked].map(|text| text.split('\n').collect::<Vec<_>>());
    let (mut positions, mut position) = (Vec::new(), 0);
    let mut lost = original.len().saturating_sub(masked.len());
    for (number, line) in masked.iter().enumerate() {
        positions.push(position);
        let is_changed = original.get(position) != Some(line);
        position += 1;
        if lost > 0 && is_changed {
            let mut following = original.iter().skip(position).take(lost + 1);
            let skipped = following.position(|it| Some(it) == masked.get(number + 1));
            position += skipped.unwrap_or_default();
            lost -= skipped.unwrap_or_default();
        }
    }
    positions
}

/// Removes the last word of a text whose end was cut off before all credentials were known.
pub fn without_last_word(text: &str) -> &str {
    text.trim_end_matches(is_in_word)
}

/// Removes the first word of a text whose start was cut off.
pub fn without_first_word(text: &str) -> &str {
    text.trim_start_matches(is_in_word)
}

/// Neither JSON nor the scripts after Cyrillic, such as Chinese, need spaces between words.
fn is_in_word(c: char) -> bool {
    !c.is_whitespace() && c != '"' && c <= '\u{52f}'
}
