//! Writes values as YAML.

use serde_json::Value;
use serde_saphyr::granit_parser::ScalarStyle;

/// Kubernetes reads YAML 1.1, where these words are not strings.
const RESERVED_WORDS: [&str; 12] = [
    "y", "n", "yes", "no", "on", "off", "true", "false", "null", ".inf", ".nan", "",
];

/// Returns a value on one line. A string gets the quotes of `style` if they can express it.
pub(super) fn inline(value: &Value, style: ScalarStyle) -> String {
    let plain = |value| inline(value, ScalarStyle::plain());
    match value {
        Value::String(text) if matches!(style, ScalarStyle::Plain { .. }) && needs_no_quotes(text) => text.clone(),
        Value::String(text)
            if matches!(style, ScalarStyle::SingleQuoted { .. }) && !text.contains(char::is_control) =>
        {
            format!("'{}'", text.replace('\'', "''"))
        }
        Value::Array(items) => format!("[{}]", items.iter().map(plain).collect::<Vec<_>>().join(", ")),
        Value::Object(members) => {
            let entries = members
                .iter()
                .map(|(name, value)| format!("{}: {}", key(name), plain(value)));
            format!("{{{}}}", entries.collect::<Vec<_>>().join(", "))
        }
        _ => value.to_string(),
    }
}

/// Returns the lines of a value in block style.
pub(crate) fn block(value: &Value) -> Vec<String> {
    match value {
        Value::Array(items) if !items.is_empty() => items.iter().flat_map(item).collect(),
        Value::Object(members) if !members.is_empty() => {
            // People expect the name of a container or variable first.
            let (name, others): (Vec<_>, Vec<_>) = members.iter().partition(|(name, _)| *name == "name");
            let entries = name.into_iter().chain(others);
            entries.flat_map(|(name, value)| entry(name, value)).collect()
        }
        _ => vec![inline(value, ScalarStyle::plain())],
    }
}

pub(super) fn entry(name: &str, value: &Value) -> Vec<String> {
    let is_nested = match value {
        Value::Array(items) => !items.is_empty(),
        Value::Object(members) => !members.is_empty(),
        _ => false,
    };
    if !is_nested {
        return vec![format!("{}: {}", key(name), inline(value, ScalarStyle::plain()))];
    }
    let lines = block(value).into_iter().map(|line| format!("  {line}"));
    [format!("{}:", key(name))].into_iter().chain(lines).collect()
}

pub(super) fn item(value: &Value) -> Vec<String> {
    let prefixes = ["- "].into_iter().chain(std::iter::repeat("  "));
    prefixes
        .zip(block(value))
        .map(|(prefix, line)| format!("{prefix}{line}"))
        .collect()
}

pub(super) fn key(name: &str) -> String {
    inline(&name.into(), ScalarStyle::plain())
}

/// Returns whether every YAML parser reads the bare text as this string, in flow style too.
fn needs_no_quotes(text: &str) -> bool {
    let is_safe = |character: char| character.is_ascii_alphanumeric() || "._-/:@=+".contains(character);
    let is_flag = text.starts_with("--") && text.contains(|character: char| character.is_ascii_alphabetic());
    let has_safe_ends = (is_flag || !text.starts_with(['-', ':', '@', '=', '+'])) && !text.ends_with(':');
    let lowercase = text.to_lowercase();
    let is_number = lowercase.replace(['_', ':'], "").parse::<f64>().is_ok()
        || ["0x", "0o", "0b"].iter().any(|base| lowercase.starts_with(base));
    let is_date = text
        .split_once('-')
        .is_some_and(|(year, _)| year.len() == 4 && year.parse::<u16>().is_ok());
    let is_other_type = is_number || is_date || RESERVED_WORDS.contains(&lowercase.as_str());
    text.chars().all(is_safe) && has_safe_ends && !is_other_type && text != "..."
}
