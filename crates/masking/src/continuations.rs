//! Values that stand on a later line than their name. Every line break stays.

use crate::{
    MASK,
    assignments::{is_random, is_whole_setting},
    is_sensitive_name, is_sensitive_variable,
};
use regex::Regex;
use std::{ops::Range, sync::LazyLock};

/// The time that the kubelet or the container runtime puts before a line.
static TIME: LazyLock<Regex> =
    LazyLock::new(|| regex(r"^[0-9-]{10}T[0-9:.]+(?:Z|[+-][0-9:]{5}) (?:std(?:out|err) [FP] )?"));
static KEY: LazyLock<Regex> = LazyLock::new(|| regex(r#"([A-Za-z0-9_.-]+)(["']?) ?[:=] *([|>][0-9+-]{0,2})?$"#));
static FLAG: LazyLock<Regex> = LazyLock::new(|| regex(r"(?:(?:^| )(-[A-Za-z0-9_.-]+) +|([A-Za-z0-9_.-]+)=)\\$"));
static VARIABLE: LazyLock<Regex> = LazyLock::new(|| regex(r#"(?:^| )["']?name["']?: *["']?([A-Za-z0-9_.-]+)["']?,?$"#));
static VALUE_KEY: LazyLock<Regex> = LazyLock::new(|| regex(r#"^["']?value["']?: *"#));
static QUOTED: LazyLock<Regex> = LazyLock::new(|| regex(r#"^(?:"(?:[^"\\]|\\.)*"|'(?:[^']|'')*')"#));
static FRAME: LazyLock<Regex> =
    LazyLock::new(|| regex(r#"^(?:at .*[0-9)]|File ".*", line .*|[^ ]+\.[a-z]+(?::[0-9]+)+|[^ ]+\.[^ ]+\([^ ]*\))$"#));

fn regex(pattern: &str) -> Regex {
    Regex::new(pattern).expect("the pattern is tested")
}

/// The value that a line announces for the next one. `indent` is that of the name.
#[derive(Clone, Copy)]
enum Expected {
    Nothing,
    /// After `password:`. Unless `is_certain`, a plain word can be an explanation.
    Scalar {
        indent: usize,
        is_certain: bool,
    },
    /// After `"password":`.
    JsonString,
    /// After `password: |`.
    Block {
        indent: usize,
    },
    /// After `--password \`.
    Argument,
    /// After `name: DB_PASSWORD`.
    Variable,
}

/// Returns None if the text has no such value.
pub(crate) fn mask(text: &str) -> Option<String> {
    if !text.contains('\n') {
        return None;
    }
    let (mut masked, mut position, mut end) = (String::new(), 0, 0);
    let mut expected = Expected::Nothing;
    for line in text.split_inclusive('\n') {
        end += line.len();
        let indented = &line[TIME.find(line).map_or(0, |time| time.end())..];
        let rest = indented.trim_start();
        if rest.is_empty() {
            continue;
        }
        let (start, content) = (end - rest.len(), rest.trim_end());
        let (value, next) = read(expected, content, indented.len() - rest.len());
        expected = next;
        if let Some(value) = value
            && !is_placeholder(&content[value.clone()])
        {
            masked.extend([&text[position..start + value.start], MASK]);
            position = start + value.end;
        }
    }
    (position > 0).then(|| masked + &text[position..])
}

/// Returns the credential in a line, and what the line announces.
fn read(expected: Expected, line: &str, depth: usize) -> (Option<Range<usize>>, Expected) {
    let value = match expected {
        Expected::Block { indent } if depth > indent && !FRAME.is_match(line) => {
            return (Some(0..line.len()), expected);
        }
        Expected::Variable => return read_variable(line, depth),
        Expected::Scalar { indent, is_certain } if depth > indent => scalar(line, is_certain),
        Expected::JsonString => whole_string(line),
        Expected::Argument if !line.starts_with('-') => {
            quoted(line).or_else(|| Some(0..line.find([' ', '\\', '"']).unwrap_or(line.len())))
        }
        _ => None,
    };
    (value, announced(line, depth))
}

fn read_variable(line: &str, indent: usize) -> (Option<Range<usize>>, Expected) {
    let Some(key) = VALUE_KEY.find(line) else {
        return (None, announced(line, indent));
    };
    let (start, value) = (key.end(), &line[key.end()..]);
    if value.is_empty() {
        let is_certain = true;
        return (None, Expected::Scalar { indent, is_certain });
    }
    if value.starts_with(['|', '>']) && value.len() <= "|2-".len() {
        return (None, Expected::Block { indent });
    }
    // In JSON, a mask without quotes would be invalid.
    let plain = (!line.starts_with('"')).then_some(0..value.len());
    let range = quoted(value).or(plain).map(|it| start + it.start..start + it.end);
    (range, Expected::Nothing)
}

fn announced(line: &str, depth: usize) -> Expected {
    let entry = line.trim_start_matches(['-', ' ']);
    let indent = depth
        + if line.starts_with("- ") {
            line.len() - entry.len()
        } else {
            0
        };
    if let Some(key) = KEY.captures(line)
        && is_sensitive_name(&key[1])
    {
        if key.get(3).is_some() {
            return Expected::Block { indent };
        }
        if &key[2] == "\"" {
            return Expected::JsonString;
        }
        let is_certain = key[0].len() == entry.len() || key[1].to_lowercase().contains("pass");
        return Expected::Scalar { indent, is_certain };
    }
    if let Some(flag) = FLAG.captures(line)
        && let Some(name) = flag.get(1).or(flag.get(2))
        && is_sensitive_name(name.as_str())
    {
        return Expected::Argument;
    }
    match VARIABLE.captures(line) {
        Some(name) if is_sensitive_variable(&name[1], "") => Expected::Variable,
        _ => Expected::Nothing,
    }
}

/// Returns the value that fills a line. Mappings, sentences, paths and stack frames are none.
fn scalar(line: &str, is_certain: bool) -> Option<Range<usize>> {
    if line.starts_with(['"', '\'']) {
        return whole_string(line);
    }
    let is_word = !line.contains(char::is_whitespace) && !FRAME.is_match(line);
    let is_value = is_word && (is_random(line) || (is_certain && is_whole_setting(line, "")));
    is_value.then_some(0..line.len())
}

/// Returns the content of the string with which a line begins, unless it is the name of a member.
fn whole_string(line: &str) -> Option<Range<usize>> {
    quoted(line).filter(|content| !line[content.end + 1..].trim_start().starts_with(':'))
}

fn quoted(text: &str) -> Option<Range<usize>> {
    let closing_quote = QUOTED.find(text)?.end() - 1;
    Some(1..closing_quote)
}

fn is_placeholder(value: &str) -> bool {
    matches!(value, "" | "true" | "false" | "null") || [MASK, "${", "$(", "{{"].iter().any(|it| value.starts_with(it))
}
