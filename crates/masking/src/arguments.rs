//! Credentials among the positional arguments of a call, which PHP, Perl and Erlang print in their
//! stack traces. Such a value has no name, so the function or its own looks must tell.

use crate::{
    assignments::is_random,
    literals::{Literal, next_element},
    names::words,
    variables::{alternations, has_token, is_password},
};
use regex::Regex;
use std::{ops::Range, sync::LazyLock};

const MAX_ARGUMENTS: usize = 12;
const MAX_FUNCTION_BYTES: usize = 128;
/// The endings of functions that take a server, a user and a password.
const CONNECTING: [&str; 4] = ["connect", "connection", "mysqli", "pdo"];
/// The last words of functions that take a user and a password.
const SIGNING_IN: [&str; 5] = ["auth", "authenticate", "login", "logon", "signin"];
/// The argument of a function that starts with one of these only selects or asks for a password.
const ASKING: [&str; 9] = [
    "ask", "fetch", "find", "get", "load", "lookup", "prompt", "read", "reset",
];
/// Names such as `OAuth2Client` have fewer changes between letters and digits than passwords.
const MIN_PASSWORD_ALTERNATIONS: usize = 3;

/// An argument that is no string, such as `3306` or `Object(PDO)`.
static OTHER_ARGUMENT: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r#"^[^,()'"\n]+(?:\([^()'"\n]*\))?"#).expect("the pattern is valid"));

enum Function {
    Connects,
    SignsIn,
    TakesPasswords,
    Other,
}

/// Returns None if the text has no such value.
pub(crate) fn mask(text: &str) -> Option<String> {
    let mut secrets = Vec::new();
    for (parenthesis, _) in text.match_indices('(') {
        let (mut strings, end) = strings(text, parenthesis + 1);
        if strings.is_empty() {
            continue;
        }
        let (before, name) = split_function(&text[..parenthesis]);
        let is_frame = before.ends_with("): ") || before.ends_with("]: ") || text[end..].starts_with(") called at ");
        // Perl passes the class of a method as its first argument.
        if name.rsplit_once("::").map(|(class, _)| class) == Some(&text[strings[0].clone()]) {
            strings.remove(0);
        }
        let (function, count) = (Function::of(name), strings.len());
        // The default server is no string, and takes the first position.
        let arguments = &text[parenthesis + 1..];
        let has_no_server = matches!(function, Function::Connects)
            && (arguments.starts_with("NULL,") || arguments.starts_with("undef,"));
        for (position, range) in (usize::from(has_no_server)..).zip(strings) {
            let value = text[range.clone()].trim_end_matches("...");
            let is_secret = function.hides(position, count, value) || (is_frame && is_generated(value));
            if is_secret && !value.is_empty() && !value.starts_with("${") && !value.starts_with("{{") {
                secrets.push(range.start..range.start + value.len());
            }
        }
    }
    (!secrets.is_empty()).then(|| crate::replace_ranges(text, secrets))
}

impl Function {
    fn of(name: &str) -> Self {
        let name = name.trim_end_matches("__construct").trim_end_matches(['-', '>', ':']);
        let words = words(name.rsplit(['>', ':', '.', '\\']).next().unwrap_or(name));
        let (first, last) = (
            words.first().map_or("", String::as_str),
            words.last().map_or("", String::as_str),
        );
        let is_password = |word: &str| ["passphrase", "passwd", "password"].contains(&word);
        if CONNECTING.iter().any(|word| last.ends_with(word)) {
            Self::Connects
        } else if SIGNING_IN.contains(&last) || (first, last) == ("ldap", "bind") {
            Self::SignsIn
        } else if (is_password(first) || is_password(last)) && !ASKING.contains(&first) {
            Self::TakesPasswords
        } else {
            Self::Other
        }
    }

    /// `position` and `count` are among the strings of the call.
    fn hides(&self, position: usize, count: usize, value: &str) -> bool {
        match self {
            // Some drivers take the user first, and the server last.
            Self::Connects => position == 2 || (position == 1 && is_random(value) && !value.contains([':', '/'])),
            Self::SignsIn => position == 1 || (count == 1 && is_random(value) && !value.contains('@')),
            Self::TakesPasswords => true,
            Self::Other => false,
        }
    }
}

/// Returns the strings among the arguments that start at a position, and the end of the last
/// argument that is understood.
fn strings(text: &str, mut position: usize) -> (Vec<Range<usize>>, usize) {
    let mut strings = Vec::new();
    for _ in 0..MAX_ARGUMENTS {
        let end = match Literal::at(text, position) {
            Some(literal) => {
                strings.push(literal.content);
                literal.end
            }
            None => OTHER_ARGUMENT.find(&text[position..]).map(|it| position + it.end()),
        };
        let Some(end) = end else { break };
        match next_element(text, end) {
            Some(next) => position = next,
            None => return (strings, end),
        }
    }
    (strings, position)
}

/// Splits off the name with which a text ends. In `auth=("ana", "…")`, it names a tuple.
fn split_function(text: &str) -> (&str, &str) {
    let text = text.strip_suffix('=').unwrap_or(text);
    let name = text.bytes().rev().take(MAX_FUNCTION_BYTES);
    let name = name.take_while(|byte| byte.is_ascii_alphanumeric() || b"_-.:>\\".contains(byte));
    text.split_at(text.len() - name.count())
}

fn is_generated(value: &str) -> bool {
    let is_word = !value.contains([' ', '/', '\\', '.']);
    is_word && (has_token(value) || (is_password(value) && alternations(value) >= MIN_PASSWORD_ALTERNATIONS))
}
