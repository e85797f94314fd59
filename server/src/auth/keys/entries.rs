//! Splits the text of a list of API keys into its entries, also if it is not valid YAML.
//!
//! An entry must never lose a line that limits its key. In doubt, a line therefore stays with the
//! entry before it, which makes that entry invalid.

use super::{FIELDS, Restriction};

/// Returns the entries and the texts between them. Together, they are the same list in block style.
pub(in crate::auth) fn split(yaml: &str) -> Vec<String> {
    let Some(list_indent) = yaml.lines().filter(|line| is_item(line)).map(indent).min() else {
        return split_flow(yaml);
    };
    let mut parts: Vec<String> = Vec::new();
    for line in yaml.split_inclusive('\n') {
        match parts.last_mut() {
            Some(part) if !starts_part(line, part, list_indent) => part.push_str(line),
            _ => parts.push(line.to_owned()),
        }
    }
    let mut entries: Vec<String> = Vec::new();
    for part in parts {
        match entries.last_mut() {
            Some(entry) if is_stray_field(&part) => entry.push_str(&part),
            _ => entries.push(part),
        }
    }
    entries
}

/// Splits a list in brackets, such as JSON.
fn split_flow(yaml: &str) -> Vec<String> {
    let lines: Vec<_> = yaml.lines().map(|line| without_comment(line).trim()).collect();
    let text = lines.join(" ");
    if !text.trim_start_matches(['-', ' ']).starts_with('[') {
        return vec![yaml.to_owned()];
    }
    let mut entries: Vec<String> = Vec::new();
    for piece in text.split('{').skip(1) {
        match entries.last_mut() {
            Some(entry) if has_open_grants(entry) => entry.extend(["{", piece]),
            _ => entries.push(piece.to_owned()),
        }
    }
    entries
        .iter()
        .map(|entry| format!("- {{{}\n", entry.trim_end_matches([' ', ',', ']'])))
        .collect()
}

/// Returns whether the start of an entry in braces ends within the list of its grants.
fn has_open_grants(entry: &str) -> bool {
    let grants = entry.split_once(Restriction::Grants.field()).unwrap_or_default().1;
    grants.matches('[').count() > grants.matches(']').count()
}

fn without_comment(line: &str) -> &str {
    let mut is_quoted = false;
    for (position, character) in line.char_indices() {
        is_quoted ^= character == '"';
        let before = &line[..position];
        if character == '#' && !is_quoted && (before.is_empty() || before.ends_with(char::is_whitespace)) {
            return before;
        }
    }
    line
}

fn starts_part(line: &str, part: &str, list_indent: usize) -> bool {
    let text = line.trim();
    if text.is_empty() || text.starts_with(['#', '}', ']']) {
        return false;
    }
    if !is_item(part) {
        // The items below a heading such as `revoked:` are not in the list.
        let is_heading = |other: &str| indent(other) < indent(line) && without_comment(other).trim_end().ends_with(':');
        if !is_item(line) || part.lines().any(is_heading) {
            return false;
        }
    }
    let is_indented_entry = is_item(line) && (text[1..].trim_start().starts_with('{') || is_key(field_name(text)));
    // A grant looks like an indented entry.
    let has_grants = || part.lines().any(|line| field_name(line) == Restriction::Grants.field());
    indent(line) <= list_indent || (is_indented_entry && !has_grants())
}

/// Returns whether a text starts with fields of the entry before it, with the wrong indentation.
fn is_stray_field(part: &str) -> bool {
    let is_field = |name: &&str| FIELDS.contains(name) || Restriction::resembling(name).is_some();
    let first = part.lines().map(field_name).find(is_field);
    !is_item(part) && first.is_some_and(|name| !is_key(name))
}

/// Returns an empty text if the line has no field.
fn field_name(line: &str) -> &str {
    let field = without_comment(line).split_once(':');
    field.map_or("", |(name, _)| name.trim_matches(|c: char| !c.is_alphanumeric()))
}

fn is_key(field: &str) -> bool {
    matches!(field, "key" | "keyHash")
}

fn is_item(text: &str) -> bool {
    let rest = text.trim_start_matches([' ', '\t']).strip_prefix('-');
    rest.is_some_and(|rest| rest.chars().next().is_none_or(char::is_whitespace))
}

fn indent(line: &str) -> usize {
    line.len() - line.trim_start().len()
}
