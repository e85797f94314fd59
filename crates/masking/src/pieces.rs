//! Parts of credentials. A parser stops at a special character, and its error quotes what it read.

use crate::{
    credentials::{MIN_LENGTH, is_common, masked_parts},
    variables::{has_token, is_password},
};
use regex::Regex;
use std::{collections::BTreeSet, sync::LazyLock};

/// The characters that end the password of a URL unless they are encoded.
const URL_DELIMITERS: [char; 4] = ['/', '?', '#', '@'];
/// Longer values are tokens and hashes, whose pieces would double the memory of a searcher.
const MAX_PASSWORD_BYTES: usize = 64;
const MIN_RANDOM_PIECE_BYTES: usize = 6;

/// Captures the text behind the first colon of an authority: a port, or a password and a host.
static AUTHORITY: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r#"://[A-Za-z0-9_.-]*:([^\s\\"']+)"#).expect("the pattern is valid"));

/// Returns the pieces of a credential that no other text has by chance.
pub(crate) fn random_pieces(value: &str) -> impl Iterator<Item = &str> {
    // An address under a sensitive name has a host, which explains errors.
    let has_pieces =
        value.len() <= MAX_PASSWORD_BYTES && !value.contains(char::is_whitespace) && !value.contains("://");
    let value = if has_pieces { value } else { "" };
    let has = |piece: &str, class: fn(&u8) -> bool| piece.as_bytes().iter().any(class);
    // A parser takes the text before the first delimiter for a port.
    let port = value.split_once(URL_DELIMITERS).map(|(start, _)| start);
    words(value).filter(move |piece| {
        let has_both_cases = has(piece, u8::is_ascii_lowercase) && has(piece, u8::is_ascii_uppercase);
        let is_port = port == Some(*piece) && has(piece, u8::is_ascii_alphabetic);
        let is_mixed = has(piece, u8::is_ascii_digit) && (has_both_cases || is_port);
        has_token(piece) || (is_mixed && piece.len() >= MIN_RANDOM_PIECE_BYTES)
    })
}

/// Masks the pieces of the credentials that `masked` hides in other places. Returns None if the
/// text repeats none.
pub(crate) fn mask(original: &str, masked: &str) -> Option<String> {
    let hidden = BTreeSet::from_iter(masked_parts(original, masked));
    let mut pieces: BTreeSet<_> = hidden.iter().copied().flat_map(random_pieces).collect();
    for authority in AUTHORITY.captures_iter(original) {
        let (url, [rest]) = authority.extract();
        match rest.rsplit_once('@') {
            Some((password, host)) if password.contains(URL_DELIMITERS) && hidden.contains(password) => {
                let shown: BTreeSet<_> = words(&url[..url.len() - rest.len()]).chain(words(host)).collect();
                let is_secret = |word: &&str| word.len() >= MIN_LENGTH && !is_common(word) && !shown.contains(word);
                pieces.extend(words(password).filter(is_secret));
            }
            // The parser has dropped the rest of the URL as a fragment.
            None if is_password(rest) => pieces.extend(random_pieces(rest)),
            _ => {}
        }
    }
    if pieces.is_empty() {
        return None;
    }
    let (mut ranges, mut start) = (Vec::new(), 0);
    for chunk in masked.split_inclusive(is_separator) {
        let word = chunk.trim_end_matches(is_separator);
        // Behind a backslash, the first letter belongs to an escape.
        if pieces.contains(word) && !masked[..start].ends_with('\\') {
            ranges.push(start..start + word.len());
        }
        start += chunk.len();
    }
    (!ranges.is_empty()).then(|| crate::replace_ranges(masked, ranges))
}

fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(is_separator)
}

fn is_separator(c: char) -> bool {
    !c.is_alphanumeric()
}
