//! Credentials in configuration files. The files need not be valid, so no parser is used.

use crate::{is_sensitive_name, is_sensitive_variable};
use regex::Regex;
use std::sync::LazyLock;

/// Each pattern captures a name and its value.
static PAIRS: LazyLock<[Regex; 7]> = LazyLock::new(|| {
    [
        r"<([A-Za-z0-9_.:-]+)(?: [^<>]*)?>(?:<!\[CDATA\[)?([^<>]+?)(?:\]\]>)?</",
        r"<name>([^<>]+)</name>\s*<value>([^<>]+)<",
        r#"(?:name|key)="([^"]+)"\s*(?:value="|>)([^"<]+)"#,
        r"(?:name|key): +([^\s,]+)\s+value: +(.+)",
        r#"\{\s*"?(?:name|key)"?: *["']?([A-Za-z0-9_.-]+)["']?,\s*"?value"?: *("[^"]*"|[^\s,{}][^,}\n]*)"#,
        // A block with a label, as in HCL. It can have blocks of its own.
        r#""([A-Za-z0-9_.-]+)" *\{(?:[^{}]|\{[^{}]*\})*?(?-u:\b)(?:default|value) *= *"((?:[^"\\\n]|\\.)+)""#,
        r"(?i)(password|identified by) +'([^']+)'",
    ]
    .map(|pattern| Regex::new(pattern).expect("the pattern is valid"))
});

/// Captures the password of `host:port:database:user:password`, which only its position names.
static LOGIN_RECORD: LazyLock<Regex> = LazyLock::new(|| {
    let pattern = r"(?mR)^[ \t]*[^\s:#]+:(?:[0-9]{4,5}|\*):[^\s:]+:[^\s:]+:((?:[^:\\\r\n]|\\.)+)$";
    Regex::new(pattern).expect("the pattern is valid")
});

pub(crate) fn secret_settings(file: &str) -> impl Iterator<Item = &str> {
    let of_lines = file.lines().filter_map(|line| {
        let line = line.trim().trim_start_matches("export ");
        line.split_once(['=', ':', ' ', '\t'])
    });
    let captures = PAIRS.iter().flat_map(|pattern| pattern.captures_iter(file));
    let pairs = of_lines.chain(captures.map(|it| it.extract::<2>().1.into()));
    let values = pairs.filter_map(|(name, value)| is_secret(name).then_some(value));
    let logins = LOGIN_RECORD.captures_iter(file).map(|it| it.extract::<1>().1[0]);
    (values.chain(logins).chain(secret_blocks(file)))
        .map(|value| value.trim().trim_matches([' ', '\t', '=', '"', '\'', ';']))
}

fn is_secret(name: &str) -> bool {
    // A plain `key` is common in YAML, and names no credential.
    name.eq_ignore_ascii_case("identified by") || (name != "key" && is_sensitive_variable(name, ""))
}

/// Returns the lines of YAML texts, and the plain items of lists, below a sensitive name.
fn secret_blocks(file: &str) -> impl Iterator<Item = &str> {
    // The indentation of the name, and whether its value is a text.
    let mut block: Option<(usize, bool)> = None;
    file.lines()
        .filter(|line| !line.trim().is_empty())
        .filter_map(move |line| {
            let (content, indent) = (line.trim(), line.len() - line.trim_start().len());
            let item = content
                .strip_prefix("- ")
                .filter(|item| !item.contains(": ") && !item.ends_with(':'));
            match block {
                Some((outer, true)) if indent > outer => return Some(content),
                Some((outer, false)) if indent >= outer && item.is_some() => return item,
                _ => block = None,
            }
            let (name, value) = content.split_once(':')?;
            let is_text = value.trim().starts_with(['|', '>']);
            block = ((is_text || value.is_empty()) && is_sensitive_name(name)).then_some((indent, is_text));
            None
        })
}
