//! Values behind a sensitive name and any separator: in directives, calls and maps of headers.
//!
//! Prose has the same separators. So the notation or the value must show that it is a credential.
//! Serialized JSON stays valid: a value never includes the quote that ends a JSON string.

use crate::{
    MASK,
    assignments::{AFTER_STRING, MAX_JUDGED_BYTES, MAX_NAME_CHARS, is_random, quoted_length},
    is_sensitive_name, is_sensitive_variable,
    names::{SENSITIVE, SENSITIVE_WORDS},
    variables::{has_token, is_password},
};
use regex::{Captures, Regex};
use std::sync::LazyLock;

/// Matches the end of a name, and all that stands between the name and its value.
static HEAD: LazyLock<Regex> = LazyLock::new(|| {
    let endings = [SENSITIVE, SENSITIVE_WORDS, &["auth", "key"]].concat().join("|");
    let pattern = format!(
        r#"(?xi-u)
        (?P<ending> {endings} ) (?P<close> \\*["'`]\]? )?
        (?: [\ \t]* (?P<sign> => | [:=,] ) [\ \t]* | [\ \t]+ )
        (?P<list> \[\]string\{{ | \[ )? (?: [bu]? (?P<open> \\*["'`] ) )?
        (?P<scheme> (?:basic|bearer|token|negotiate|ntlm|api-?key)\ + )?"#
    );
    Regex::new(&pattern).expect("the pattern is tested")
});

/// A name with the text around it.
struct Pair<'a> {
    before: &'a str,
    name: &'a str,
    head: Captures<'a>,
    has_scheme: bool,
    rest: &'a str,
}

/// Returns None if the text has no such value.
pub(crate) fn mask(text: &str) -> Option<String> {
    let (mut secrets, mut position) = (Vec::new(), 0);
    while let Some(head) = HEAD.captures_at(text, position) {
        let (name_end, value_start) = (head.name("ending")?.end(), head.get(0)?.end());
        let name = text[..name_end].bytes().rev().take(MAX_NAME_CHARS);
        let name = name.take_while(|byte| byte.is_ascii_alphanumeric() || b"-_.".contains(byte));
        let (before, name) = text[..name_end].split_at(name_end - name.count());
        let rest = &text[value_start..];
        let mut pair = Pair {
            before,
            name,
            has_scheme: head.name("scheme").is_some(),
            head,
            rest,
        };
        if let Some(length) = pair.other_scheme_length() {
            (pair.has_scheme, pair.rest) = (true, &rest[length..]);
        }
        position = value_start;
        if pair.is_credential() {
            let start = text.len() - pair.rest.len();
            position = start + pair.value_length(pair.rest);
            secrets.push(start..position);
        }
    }
    (!secrets.is_empty()).then(|| crate::replace_ranges(text, secrets))
}

impl Pair<'_> {
    fn part(&self, group: &str) -> &str {
        self.head.name(group).map_or("", |part| part.as_str())
    }

    fn has(&self, group: &str) -> bool {
        self.head.name(group).is_some()
    }

    fn value_length(&self, text: &str) -> usize {
        if self.has("open") {
            return quoted_length(text, self.part("open"));
        }
        let ends = |c: char| c.is_whitespace() || "\\\"'`,;)]}<".contains(c);
        text.find(ends).unwrap_or(text.len())
    }

    /// Any word can be the scheme of an authorization, such as `SSWS`. Includes its space.
    fn other_scheme_length(&self) -> Option<usize> {
        let is_enclosed = self.has("open") || self.has("list");
        if self.has_scheme || !self.part("ending").eq_ignore_ascii_case("authorization") {
            return None;
        }
        let (word, after) = self.rest[..self.rest.floor_char_boundary(MAX_JUDGED_BYTES)].split_once(' ')?;
        let is_word = word.starts_with(char::is_alphabetic) && word.chars().all(|c| c.is_alphanumeric() || c == '-');
        if !is_word || is_password(word) || has_token(word) {
            return None;
        }
        let value = &after[..self.value_length(after)];
        let is_field = value.trim_end_matches('=').contains('=');
        let is_token = value == MASK || (!is_field && (has_token(value) || is_password(value)));
        let (is_name, is_assigned) = (
            word.starts_with(char::is_uppercase),
            !matches!(self.part("sign"), "" | ","),
        );
        let is_scheme = if is_random(word) {
            is_name && is_token
        } else {
            is_enclosed || (is_name && is_assigned) || (is_token && (is_name || is_assigned))
        };
        is_scheme.then_some(word.len() + 1)
    }

    /// Returns the function whose first argument is the name. It is empty for a tuple.
    fn function(&self) -> Option<&str> {
        self.head.name("close")?;
        let before = self
            .before
            .trim_end_matches(['"', '\'', '`', '\\', ' '])
            // Python puts the type of a string before its quote.
            .trim_end_matches(['b', 'u'])
            .strip_suffix('(')?;
        before.rsplit(|c: char| !c.is_alphabetic()).next()
    }

    fn is_header(&self) -> bool {
        self.name.starts_with("X-")
            || self.name.starts_with("x-")
            || self
                .function()
                .is_some_and(|name| name.contains("Header") || name.starts_with("Query"))
            || ["Authorization", "Proxy-Authorization", "Cookie", "Set-Cookie"].contains(&self.name)
    }

    fn is_credential(&self) -> bool {
        let is_constant = !self.name.contains(char::is_lowercase);
        let is_argument = self.function().is_some();
        let is_sensitive =
            is_sensitive_name(self.name) || (is_argument && is_constant && is_sensitive_variable(self.name, ""));
        // Paths and images end with such names, too.
        if !is_sensitive || self.before.ends_with('/') {
            return false;
        }
        let start = &self.rest[..self.rest.floor_char_boundary(MAX_JUDGED_BYTES)];
        let (value, after) = self.rest.split_at(self.value_length(start));
        let is_outside_string = self.rest.starts_with(AFTER_STRING) || (self.has("close") && !self.has("open"));
        let is_placeholder = value.starts_with(['$', '%', '{', '<']) || value.contains(MASK);
        if is_outside_string || is_placeholder || !value.contains(char::is_alphanumeric) {
            return false;
        }
        let after = after.strip_prefix(self.part("open")).unwrap_or(after);
        let is_header = self.is_header();
        if self.has_scheme && (is_header || self.part("ending").eq_ignore_ascii_case("authorization")) {
            let is_encoded = value.chars().skip(1).any(char::is_uppercase) || is_random(value);
            return is_encoded || self.has("open") || self.has("list");
        }
        let is_generated = if is_header || self.has("list") {
            is_random(value) && !value.contains(' ')
        } else {
            // Unlike a token, the name of an object has hyphens, and a field has `=`.
            let is_word = !value
                .trim_end_matches('=')
                .contains(['-', '=', '/', ':', '.', ' ', '(', '[']);
            is_word && (is_password(value) || has_token(value))
        };
        match self.part("sign") {
            // define('DB_PASSWORD', '…')
            "," => is_argument && after.trim_start().starts_with(')') && (is_constant || is_header || is_generated),
            // proxy_set_header X-Api-Key …;
            "" => is_generated || ((is_constant || is_header) && after.starts_with(';') && self.follows_directive()),
            // map[X-Api-Key:[…]]
            sign if self.has("list") => is_header || is_generated || (sign == ":" && self.is_in_map_of_go()),
            // An image has no space before its tag.
            ":" if self.head[0].ends_with(':') => is_header && is_generated,
            _ => is_generated,
        }
    }

    fn follows_directive(&self) -> bool {
        let word = self.before.trim_end_matches([' ', '\t', '"', '\'', '\\']);
        word.trim_end_matches(char::is_lowercase).ends_with('_')
    }

    fn is_in_map_of_go(&self) -> bool {
        self.head[0].ends_with(":[") && (self.before.ends_with("map[") || self.before.ends_with("] "))
    }
}
