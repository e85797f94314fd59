//! Reads variables, arguments and files of configuration as settings, whatever their syntax.

use std::collections::BTreeSet;

use opsdeck_fields::{FieldPath, Step};

/// Bounds the work for a ConfigMap that holds a dashboard or a script.
const MAX_LINES: usize = 5000;

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Setting {
    /// The words of the enclosing sections, in lower case.
    pub section: Vec<String>,
    /// The words of the name, in lower case.
    pub name: Vec<String>,
    pub value: String,
}

impl Setting {
    pub(crate) fn words(&self) -> impl DoubleEndedIterator<Item = &str> + Clone {
        self.section.iter().chain(&self.name).map(String::as_str)
    }
}

/// Returns the settings that only `old` has, and those that only `new` has.
pub(crate) fn changed(field: &FieldPath, old: Option<&str>, new: Option<&str>) -> [Vec<Setting>; 2] {
    let [old, new] = [old, new].map(|text| text.map(|text| read(field, text)).unwrap_or_default());
    [old.difference(&new), new.difference(&old)].map(|settings| settings.cloned().collect())
}

/// Splits `maxPoolSize`, `MAX_POOL_SIZE` and `max-pool.size` into the same words.
pub(crate) fn words(text: &str) -> Vec<String> {
    let mut spaced = String::new();
    for (before, c) in [' '].into_iter().chain(text.chars()).zip(text.chars()) {
        spaced.extend((before.is_lowercase() && c.is_uppercase()).then_some(' '));
        spaced.push(if c.is_alphanumeric() {
            c.to_ascii_lowercase()
        } else {
            ' '
        });
    }
    spaced.split_whitespace().map(Into::into).collect()
}

fn read(field: &FieldPath, text: &str) -> BTreeSet<Setting> {
    let mut settings = BTreeSet::new();
    let steps: Vec<_> = field.steps().map(Step::text).collect();
    let is_command = field.touches(&["command", "args"]);
    let key = ["env", "data", "volumes", "annotations"].map(|list| field.key_after(list));
    let name = match key.into_iter().flatten().next() {
        Some(key) => key.into(),
        None => steps[steps.len().saturating_sub(if is_command { 1 } else { 2 })..].join("."),
    };
    let is_file = text.trim().contains('\n');
    if !is_file && !is_command {
        settings.insert(setting(Vec::new(), &name, text));
    }
    if !is_file && !text.starts_with('-') && !text.trim().contains([' ', '{', '=']) {
        return settings;
    }
    // The name of a file tells what its lines are, as `passwd` does.
    let mut sections = vec![(0, words(&name))];
    for line in text.lines().take(MAX_LINES) {
        let content = line.split(" #").next().unwrap_or_default().trim();
        if content.is_empty() || content.starts_with(['#', ';']) || content.starts_with("//") {
            continue;
        }
        let is_header = content.starts_with('[') && content.ends_with(']');
        let depth = if is_header {
            1
        } else {
            2 + line.len() - line.trim_start().len()
        };
        sections.retain(|(other, _)| *other < depth);
        let mut section: Vec<_> = sections.iter().flat_map(|(_, words)| words.clone()).collect();
        if is_header || content.ends_with([':', '{']) {
            sections.push((depth, words(content)));
            continue;
        }
        for part in content
            .split(" -")
            .flat_map(|part| part.split_inclusive([';', ',', '{']))
        {
            let part = part.trim_start_matches([' ', '-']);
            let (name, value) = part.split_once([' ', '\t', '=', ':']).unwrap_or((part, ""));
            if part.ends_with('{') && !part.ends_with("${") {
                section.extend(words(part));
            } else {
                settings.insert(setting(section.clone(), name, value));
            }
        }
    }
    settings.retain(|setting| !setting.name.is_empty());
    settings
}

fn setting(section: Vec<String>, name: &str, value: &str) -> Setting {
    let is_syntax = |c: char| c.is_whitespace() || "=:;,}\"'".contains(c);
    Setting {
        section,
        name: words(name),
        value: value.trim_matches(is_syntax).into(),
    }
}
