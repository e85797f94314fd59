//! Credentials in the dump of an HTTP request, which clients of Node attach to their errors.

use crate::{
    MASK,
    assignments::is_random,
    is_sensitive_name,
    literals::{Literal, next_element, skip_space},
    names::ends_with_credential,
};
use regex::Regex;
use std::{ops::Range, sync::LazyLock};

const MAX_HEADER_VALUES: usize = 32;

/// Matches the name of a header before its list of values, or before the next element of a list.
static HEADER: LazyLock<Regex> = LazyLock::new(|| {
    let pattern = r#"(?xi-u)
        (?: \b | \\[nt] )
        (?P<name> x-[a-z0-9-]{1,64} | (?:proxy-)?authorization | (?:set-)?cookie | api-?key | private-token )
        (?: (?:\\*["'])? \ ? (?: : | => ) \ ? (?P<list> \[ ) | \\*["'] , )"#;
    Regex::new(pattern).expect("the pattern is tested")
});
/// Matches `auth: 'user:` before a password.
static LOGIN: LazyLock<Regex> = LazyLock::new(|| {
    let pattern = r#"(?xi-u)
        (?P<name> auth | creds | credentials? | user_?(?:info|pass|pwd) ) (?:\\*["'])? \]?
        \ * (?: => | [:=] ) \ * (?P<open> \\*["'] )? [\w.@+-]+ :"#;
    Regex::new(pattern).expect("the pattern is tested")
});

/// Returns None if the text has no such value.
pub(crate) fn mask(text: &str) -> Option<String> {
    let mut secrets = Vec::from_iter(passwords(text));
    for header in HEADER.captures_iter(text) {
        let (name, end) = (&header["name"], header.get(0)?.end());
        if !is_sensitive_name(name) {
            continue;
        }
        let first = skip_space(text, end);
        if header.name("list").is_some() {
            secrets.extend(values(text, name, first));
        } else if ends_with_credential(name) || name.to_lowercase().ends_with("-auth") {
            secrets.extend(value_behind_name(text, first));
        }
    }
    (!secrets.is_empty()).then(|| crate::replace_ranges(text, secrets))
}

/// Returns the passwords in values such as `auth: 'user:password'`.
fn passwords(text: &str) -> impl Iterator<Item = Range<usize>> {
    let mut position = 0;
    LOGIN.captures_iter(text).filter_map(move |login| {
        let (name, start) = (login.name("name")?, login.get(0)?.end());
        // Paths and images end with such names, too.
        if name.start() < position || text[..name.start()].ends_with('/') {
            return None;
        }
        position = match login.name("open") {
            Some(open) => Literal::at(text, open.start())?.content.end,
            None => {
                let length = text[start..].find(|c: char| c.is_whitespace() || "\\\"',;".contains(c));
                length.map_or(text.len(), |length| start + length)
            }
        };
        let password = text.get(start..position)?;
        let port = password.split('/').next().unwrap_or_default();
        let is_other = port.is_empty() || port.parse::<u16>().is_ok() || password.starts_with([' ', '$', '{', '%']);
        (!is_other && (login.name("open").is_some() || is_random(password))).then_some(start..position)
    })
}

/// Returns the values in `'x-api-key': ['X-Api-Key', '…']`, where Node repeats the name.
fn values(text: &str, name: &str, mut position: usize) -> Vec<Range<usize>> {
    let mut secrets = Vec::new();
    while secrets.len() < MAX_HEADER_VALUES
        && let Some(Literal { content, end }) = Literal::at(text, position)
    {
        let value = &text[content.clone()];
        // An API answers an invalid header with a list of reasons.
        let is_sentence = value.contains(' ') && value.chars().skip(1).all(|c| c.is_lowercase() || " .".contains(c));
        let is_sentence = is_sentence && value.split(' ').count() > 2;
        if !value.eq_ignore_ascii_case(name) && !is_sentence {
            secrets.extend(without_scheme(text, content));
        }
        let Some(next) = end.and_then(|end| next_element(text, end)) else {
            break;
        };
        position = next;
    }
    secrets
}

/// Returns the value in `['X-Api-Key', '…']`. A list of allowed headers has only names.
fn value_behind_name(text: &str, position: usize) -> Option<Range<usize>> {
    let Literal { content, end } = Literal::at(text, position)?;
    let is_member = end.is_some_and(|end| text[end..].starts_with(':'));
    let secret = without_scheme(text, content)?;
    let value = &text[secret.clone()];
    let is_name = ["x-", "X-", "content-", "Content-"]
        .iter()
        .any(|it| value.starts_with(it));
    (!is_member && !is_name && (is_random(value) || value.contains('='))).then_some(secret)
}

/// Leaves out a scheme such as `Basic`. Returns None if nothing is left to mask.
fn without_scheme(text: &str, value: Range<usize>) -> Option<Range<usize>> {
    let start = match text[value.clone()].split_once(' ') {
        Some((scheme, _)) if scheme.chars().all(char::is_alphabetic) => value.start + scheme.len() + 1,
        _ => value.start,
    };
    let secret = &text[start..value.end];
    (!secret.is_empty() && !secret.ends_with(MASK)).then_some(start..value.end)
}
