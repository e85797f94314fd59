//! Restores JSON that another tool has masked.
//!
//! Such tools replace the matches of a regular expression in serialized text. A mask such as
//! `[REDACTED]` then stands without quotes, and can have swallowed quotes and brackets.

use serde::de::IgnoredAny;

/// Members whose value is a map of free text, so that a mask often ends within one of its strings.
const TEXT_MAPS: [&str; 3] = ["\"annotations\"", "\"data\"", "\"stringData\""];
const AFTER_STRING: [char; 4] = [',', ':', '}', ']'];

pub(super) struct Mended {
    /// The text, with each line at its place.
    pub text: String,
    /// True if members were lost, which no other warning names.
    pub has_losses: bool,
}

/// Restores the JSON with which a text begins. Returns None if it is intact, or has other damage.
pub(super) fn mend(text: &str) -> Option<Mended> {
    let is_valid = |text: &str| {
        let mut documents = serde_json::Deserializer::from_str(text).into_iter::<IgnoredAny>();
        documents.next().is_some_and(|first| first.is_ok())
    };
    if is_valid(text) {
        return None;
    }
    let mut mender = Mender {
        rest: text.trim_start(),
        text: text.strip_suffix(text.trim_start())?.to_owned(),
        ..Mender::default()
    };
    mender.step()?;
    while !mender.closers.is_empty() {
        mender.step()?;
    }
    // The rest of an object must not be taken for text that follows it.
    let is_whole = mender.has_mask && !mender.rest.trim_start().starts_with(AFTER_STRING);
    (is_whole && is_valid(&mender.text)).then(|| Mended {
        text: mender.text + mender.rest,
        has_losses: mender.has_losses,
    })
}

#[derive(Default)]
struct Mender<'a> {
    rest: &'a str,
    text: String,
    /// The brackets that end the open objects and arrays.
    closers: Vec<char>,
    key: &'a str,
    /// The length of the rest at the end of the last line in which no quote was left.
    quoteless_until: Option<usize>,
    has_mask: bool,
    has_losses: bool,
}

impl<'a> Mender<'a> {
    fn take(&mut self, length: usize) -> &'a str {
        let (taken, rest) = self.rest.split_at(length);
        self.rest = rest;
        taken
    }

    fn copy(&mut self, length: usize) {
        let taken = self.take(length);
        self.text += taken;
    }

    fn expects_key(&self) -> bool {
        self.closers.last() == Some(&'}') && self.text.trim_end().ends_with([',', '{'])
    }

    /// Adds the bracket that a mask has swallowed before the last comma.
    fn close_before_comma(&mut self) -> Option<()> {
        let comma = self.text.trim_end().strip_suffix(',')?.len();
        self.text.insert(comma, self.closers.pop()?);
        Some(())
    }

    fn step(&mut self) -> Option<()> {
        if let Some(length) = mask_length(self.rest) {
            self.replace_mask(length);
            return Some(());
        }
        match self.rest.chars().next()? {
            '"' => self.copy_string()?,
            '{' if self.expects_key() => self.close_before_comma()?,
            bracket @ ('{' | '[') => {
                self.closers.push(if bracket == '{' { '}' } else { ']' });
                self.copy(1);
            }
            bracket @ ('}' | ']') => {
                let closer = self.closers.pop()?;
                self.text.push(closer);
                self.take(usize::from(closer == bracket));
            }
            other => self.copy(other.len_utf8()),
        }
        Some(())
    }

    fn copy_string(&mut self) -> Option<()> {
        let end = 1 + next_quote(&self.rest[1..])?;
        let (string, after) = (&self.rest[..=end], self.rest[end + 1..].trim_start());
        if after.starts_with(':') && !ends_with_mask(&string[..end]) {
            while !self.expects_key() {
                self.close_before_comma()?;
            }
            self.key = string;
            self.copy(string.len());
        } else if after.starts_with(AFTER_STRING) && !ends_with_mask(&string[..end]) {
            self.copy(string.len());
        } else {
            // The quote begins the next string, as in `"--token: [REDACTED],"--port=80"`.
            let (value, _) = string.rsplit_once(',')?;
            let is_key = self.expects_key();
            self.copy(value.len());
            self.text += if is_key { "\":null" } else { "\"" };
            (self.has_mask, self.has_losses) = (true, self.has_losses || is_key);
        }
        Some(())
    }

    /// Searches a line without quotes only once, however many masks it has.
    fn quote_in_line(&mut self) -> Option<usize> {
        if self.quoteless_until.is_some_and(|end| self.rest.len() >= end) {
            return None;
        }
        let quote = next_quote(self.rest);
        if quote.is_none() {
            self.quoteless_until = Some(self.rest.find('\n').map_or(0, |at| self.rest.len() - at));
        }
        quote
    }

    fn replace_mask(&mut self, length: usize) {
        let is_text_map = self.text.trim_end().ends_with(':') && TEXT_MAPS.contains(&self.key);
        let mask = self.take(length);
        let tail = self
            .quote_in_line()
            .filter(|end| !is_between_strings(&self.rest[..*end]));
        self.has_mask = true;
        self.has_losses |= is_text_map;
        match tail {
            Some(end) if is_text_map => {
                self.take(end + 1);
                self.text += r#"{"masked":"""#;
                self.closers.push('}');
            }
            Some(end) => {
                self.text.extend(["\"", mask]);
                self.copy(end + 1);
            }
            None if is_text_map => self.text += "{}",
            None if self.expects_key() => self.text.extend(["\"", mask, "\":null"]),
            None => self.text.extend(["\"", mask, "\""]),
        }
    }
}

/// Recognizes `[REDACTED]`, `<hidden>`, `***` and `XXXX`.
fn mask_length(text: &str) -> Option<usize> {
    let is_end = |c: char| c.is_whitespace() || ",:}]\"\\".contains(c);
    let word = || &text[..text.find(is_end).unwrap_or(text.len())];
    match text.as_bytes() {
        [b'[', b'A'..=b'Z' | b'*' | b'.', ..] => {
            let end = 1 + text[1..].find(|c: char| c == '[' || is_end(c))?;
            text[end..].starts_with(']').then_some(end + 1)
        }
        // A single letter is the exponent of a number.
        [b'<' | b'*', ..] | [b'A'..=b'Z', b'A'..=b'Z', ..] => Some(word().len()),
        _ => None,
    }
}

/// Returns whether a text ends with a mask, and with what stands between two strings.
fn ends_with_mask(text: &str) -> bool {
    let before = text.trim_end_matches([' ', '{', '[']).strip_suffix(',');
    before.is_some_and(|before| {
        let word = before.rsplit([' ', '=', ':']).next().unwrap_or_default();
        mask_length(word) == Some(word.len())
    })
}

/// Returns the position of the first quote of a line that is not escaped.
fn next_quote(text: &str) -> Option<usize> {
    let mut is_escaped = false;
    for (at, byte) in text.bytes().enumerate() {
        match byte {
            b'\n' => return None,
            b'"' if !is_escaped => return Some(at),
            _ => is_escaped = byte == b'\\' && !is_escaped,
        }
    }
    None
}

fn is_between_strings(text: &str) -> bool {
    text.trim_end().ends_with([',', '{', '[']) && text.chars().all(|c| " ,{}[]".contains(c))
}
