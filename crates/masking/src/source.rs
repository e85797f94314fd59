//! Credentials in the files of a repository: programs, templates and their configuration.

use crate::{
    Credentials, is_sensitive_variable,
    manifests::value_of,
    names::{ends_with_credential, words},
};
use regex::Regex;
use serde_json::{Value, json};
use std::{
    collections::BTreeSet,
    sync::{Arc, LazyLock},
};

/// The extensions of files that have only settings. A program such as `token.go` stays readable.
const SETTINGS_EXTENSIONS: [&str; 8] = ["conf", "env", "ini", "json", "properties", "toml", "yaml", "yml"];
/// The first argument of a function that starts with one of these only selects a credential.
const LOOKUP_VERBS: [&str; 6] = ["fetch", "find", "get", "load", "lookup", "read"];
/// A name and its type fit into this many words and bytes before a value.
const DECLARATION_WORDS: usize = 3;
const DECLARATION_BYTES: usize = 100;

/// Formatters move a long string to the line below its name.
static WRAPPED_LITERAL: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r#"([=:(])[ \\]*\r?\n[ \t]*(["'`])"#).expect("the pattern is valid"));
static LITERAL: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r#""[^"]*"|'[^'"]*'|`[^`]*`"#).expect("the pattern is valid"));

impl Credentials {
    /// Finds the credentials of a file. `documents` are its parsed contents, if it is valid YAML.
    pub fn of_source(path: &str, text: &str, documents: Vec<Value>) -> Arc<Self> {
        let (computed, settings): (Vec<_>, Vec<_>) = text.lines().partition(|line| assigns_expression(line));
        let statements = WRAPPED_LITERAL.replace_all(text, "$1 $2");
        let lines = text.lines().chain(statements.lines());
        let mut secrets: BTreeSet<_> = lines.flat_map(secret_literals).collect();
        secrets.extend(named_by_path(path, text));
        let mut values: Vec<_> = computed.into_iter().map(Value::from).collect();
        values.push(json!({"password": secrets}));
        values.extend(documents);
        Arc::new(Self::of_files([settings.join("\n").as_str()])).and(&Self::of(&values))
    }
}

/// Returns the values of a file whose name or directory says that it holds credentials.
fn named_by_path<'a>(path: &str, text: &'a str) -> Vec<&'a str> {
    let mut names = path.rsplit('/');
    let file = names.next().unwrap_or_default().trim_start_matches('.');
    // In `token/Dockerfile` and `Dockerfile.auth`, the word names the service that is built.
    if file.starts_with(char::is_uppercase) && file.split('.').any(|part| part.ends_with("file")) {
        return Vec::new();
    }
    let (stem, extension) = file.rsplit_once('.').unwrap_or((file, ""));
    let is_named = is_sensitive_variable(stem, "") || names.next().is_some_and(ends_with_credential);
    let lines = text.lines().map(str::trim);
    if is_sensitive_variable(extension, "") || (is_named && ["", "txt"].contains(&extension)) {
        return lines.collect();
    }
    // The structure of a manifest tells which of its values are secret.
    if !is_named || !SETTINGS_EXTENSIONS.contains(&extension) || text.contains("apiVersion") {
        return Vec::new();
    }
    let settings = lines.filter(|line| !line.starts_with('#'));
    let values = settings.filter_map(|line| Some(line.split_once(['=', ':'])?.1));
    values.map(value_of).collect()
}

/// Recognizes `token = read(path)`. As a setting, its right side would count as a credential.
fn assigns_expression(line: &str) -> bool {
    let Some((_, value)) = line.split_once(" = ").or(line.split_once(" := ")) else {
        return false;
    };
    value.contains(['(', '[']) && value.trim_end_matches([';', '?', ' ']).ends_with([')', ']', '('])
}

/// Returns the strings that look like a credential, or follow the name of one.
fn secret_literals(line: &str) -> impl Iterator<Item = &str> {
    LITERAL.find_iter(line).filter_map(move |literal| {
        let value = &line[literal.start() + 1..literal.end() - 1];
        let start = line.ceil_char_boundary(literal.start().saturating_sub(DECLARATION_BYTES));
        let before = line[start..literal.start()].trim_end();
        let is_named = match before.chars().last() {
            Some('=') => declares_secret(before),
            Some(':' | ',' | '>' | '|' | '?') if last_words(before).next().is_some_and(is_secret_name) => true,
            // In `token = getenv("API_TOKEN")`, the literal only names the credential.
            _ if is_variable(value) => false,
            _ => is_in_secret_call(before) || before.rsplit_once("= ").is_some_and(|(left, _)| declares_secret(left)),
        };
        (is_named || is_sensitive_variable("", value)).then_some(value)
    })
}

/// Recognizes the text before an argument of a call such as `setPassword(`.
fn is_in_secret_call(before: &str) -> bool {
    let Some((function, arguments)) = before.rsplit_once('(') else {
        return false;
    };
    let name = last_words(function).next().unwrap_or_default();
    if arguments.contains(')') || !ends_with_credential(name) {
        return false;
    }
    let is_lookup = words(name)
        .first()
        .is_some_and(|verb| LOOKUP_VERBS.contains(&verb.as_str()));
    !is_lookup || arguments.contains(',')
}

fn declares_secret(text: &str) -> bool {
    last_words(text).take(DECLARATION_WORDS).any(is_secret_name)
}

fn last_words(text: &str) -> impl Iterator<Item = &str> {
    let words = text.rsplit(|c: char| !c.is_alphanumeric() && c != '_');
    words.filter(|word| !word.is_empty())
}

fn is_variable(text: &str) -> bool {
    is_secret_name(text) && text.chars().all(|c| c.is_ascii_uppercase() || c == '_')
}

/// A plain `key` is mostly that of a map.
fn is_secret_name(name: &str) -> bool {
    name != "key" && is_sensitive_variable(name, "")
}
