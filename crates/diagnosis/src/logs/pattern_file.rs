//! Reads a YAML list of log patterns, and keeps the lines of their keys for error messages.

use std::collections::HashMap;

use serde_json::Value;
use serde_path_to_error::Segment;
use serde_saphyr::{Spanned, UserMessageFormatter};

use super::pattern::Pattern;

type Keys = HashMap<Spanned<String>, Value>;

#[derive(Default)]
pub(crate) struct Entry {
    pub pattern: Pattern,
    start: u64,
    lines: Vec<(u64, String)>,
}

impl Entry {
    /// Puts the line of a key in front of a message. Without the key, it is that of the entry.
    pub(crate) fn error(&self, key: &str, message: &str) -> String {
        let found = self.lines.iter().find(|(_, name)| name == key);
        format!("line {}: {message}", found.map_or(self.start, |(line, _)| *line))
    }
}

/// `check_key` returns the message for a key that the file may not have.
pub(crate) fn read(yaml: &str, check_key: fn(&str) -> Result<(), String>) -> Result<Vec<Entry>, String> {
    // A snippet would show a part of any file that was named by mistake.
    let options = serde_saphyr::options! { with_snippet: false };
    let list: Option<Vec<Spanned<Keys>>> = serde_saphyr::from_str_with_options(yaml, options).map_err(|error| {
        let message = error.render_with_formatter(&UserMessageFormatter);
        let syntax = "Indent with spaces, and quote a text that has \": \" or begins with *";
        format!("{message}. The file must be one YAML list, whose rules each begin with \"- id:\". {syntax}")
    })?;
    let entries = list.into_iter().flatten().map(|keys| {
        let lines = keys.value.keys().map(|key| (key.referenced.line(), key.value.clone()));
        let mut entry = Entry {
            start: keys.referenced.line(),
            lines: lines.collect(),
            ..Entry::default()
        };
        entry.lines.sort();
        for (_, key) in &entry.lines {
            check_key(key).map_err(|message| entry.error(key, &message))?;
        }
        let members = keys.value.into_iter().filter(|(_, value)| !value.is_null());
        let object: Value = members.map(|(key, value)| (key.value, value)).collect();
        entry.pattern = serde_path_to_error::deserialize(object).map_err(|error| {
            let key = error.path().iter().next().map(Segment::to_string).unwrap_or_default();
            entry.error(&key, &format!("{error}. Put texts in quotes, and lists in brackets"))
        })?;
        Ok(entry)
    });
    entries.collect()
}
