//! Tells a text for people from a value by its form, in any language.

use std::hash::{DefaultHasher, Hasher};

use fnv::FnvHasher;

/// A setting such as `max connections 50` has fewer words.
const MIN_SENTENCE_WORDS: usize = 4;
const COMMENT_MARKS: [&str; 6] = ["#", "//", ";", "-- ", "/*", "<!--"];

/// The numbers of words, and of values such as versions, hashes, flags and addresses.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Tokens {
    pub words: usize,
    pub values: usize,
}

impl Tokens {
    pub(crate) fn of(text: &str) -> Self {
        let mut tokens = Self::default();
        for token in text.split_whitespace().filter(|it| it.contains(char::is_alphanumeric)) {
            let without_case = token.chars().filter(|c| has_no_case(*c)).count();
            let bare = token.trim_matches(|c: char| c != '-' && !c.is_alphanumeric());
            let is_of_value = |c: char| c.is_ascii() && !c.is_ascii_alphabetic() && !"-'".contains(c);
            if without_case > 0 {
                // Scripts such as Chinese put no spaces between their words.
                tokens.words += without_case.div_ceil(2);
            } else if bare.starts_with('-') || bare.contains(is_of_value) {
                tokens.values += 1;
            } else {
                tokens.words += 1;
            }
        }
        tokens
    }

    pub(crate) fn is_sentence(self) -> bool {
        self.words >= MIN_SENTENCE_WORDS
    }

    /// Accepts "Não reverter", but not "build 881".
    pub(crate) fn is_text(self) -> bool {
        self.is_sentence() || self.words > self.values.max(1)
    }
}

pub(super) fn has_no_case(c: char) -> bool {
    c.is_alphabetic() && !c.is_lowercase() && !c.is_uppercase()
}

/// Returns whether a line of a file is a sentence, or sets a key to one, and is no code.
pub(crate) fn is_prose(line: &str) -> bool {
    let value = match line.trim().split_once([':', '=']) {
        Some((key, value)) if !key.trim().contains(' ') => value,
        _ => line,
    };
    let value = value.trim().trim_matches(['"', '\'', ',']);
    let tokens = Tokens::of(value);
    let is_code = value.contains(['{', '}', '$', '=', '|', '"', '&']) || value.ends_with([';', ':']);
    tokens.is_sentence() && tokens.words > 2 * tokens.values && !is_code
}

/// Returns the text of a comment in any common syntax.
pub(crate) fn comment(line: &str) -> Option<&str> {
    let line = line.trim();
    if line.starts_with("#!") {
        return None;
    }
    let after_mark = |text| COMMENT_MARKS.iter().find_map(|mark| str::strip_prefix(text, mark));
    let whole = after_mark(line).or_else(|| line.strip_prefix("* "));
    let trailing = || {
        let rests = line.match_indices([' ', '\t']).map(|(at, _)| &line[at + 1..]);
        // "#123" is a ticket.
        (rests.filter_map(after_mark)).find(|text| !text.starts_with(|c: char| c.is_ascii_digit()))
    };
    let text = whole.or_else(trailing)?.trim_end_matches("-->");
    Some(text.trim_matches(|c: char| c.is_whitespace() || "#/*".contains(c)))
}

/// Returns a hash that is equal for texts which differ only in values with a digit. The ids of
/// stored remarks contain it, so with another hasher they would count as new after an upgrade.
pub(crate) fn wording(text: &str) -> u64 {
    hash_wording(text, DefaultHasher::new())
}

/// Like [`wording`], but the same with every version of Rust, for what is stored for weeks.
pub(crate) fn stable_wording(text: &str) -> u64 {
    hash_wording(text, FnvHasher::default())
}

fn hash_wording(text: &str, mut hasher: impl Hasher) -> u64 {
    for token in text.split(|c: char| c.is_whitespace() || c == '"') {
        if token.contains(|c: char| c.is_ascii_digit()) {
            token
                .chars()
                .filter(|c| has_no_case(*c))
                .for_each(|c| hasher.write(&u32::from(c).to_le_bytes()));
        } else if !token.is_empty() {
            hasher.write(token.as_bytes());
            hasher.write_u8(0xff);
        }
    }
    hasher.finish()
}
