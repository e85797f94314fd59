//! Reads variables, arguments and files of configuration as settings, whatever their syntax.

use std::collections::BTreeSet;

use opsdeck_fields::{FieldPath, Step};

/// Bounds the work for a ConfigMap that holds a dashboard or a script.
const MAX_SETTINGS: usize = 2000;
const MAX_SECTION_WORDS: usize = 8;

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
    let [old_lines, new_lines] = [old, new].map(|text| text.unwrap_or_default().lines());
    // Only the part between an equal start and an equal end can differ.
    let start = old_lines
        .clone()
        .zip(new_lines.clone())
        .take_while(|(old, new)| old == new)
        .count();
    let rest = old_lines.clone().count().min(new_lines.clone().count()) - start;
    let end = old_lines
        .rev()
        .zip(new_lines.rev())
        .take(rest)
        .take_while(|(old, new)| old == new)
        .count();
    let unchanged = (start, end);
    let [old, new] = [old, new].map(|text| read(field, text, unchanged));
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

/// `start` and `end` are the numbers of lines to leave out.
fn read(field: &FieldPath, text: Option<&str>, (start, end): (usize, usize)) -> BTreeSet<Setting> {
    let Some(text) = text else { return BTreeSet::new() };
    let addresses = text
        .split("://")
        .skip(1)
        .filter_map(|rest| rest.split(['/', ' ', '\n']).next());
    let passwords = addresses.filter_map(|address| address.rsplit_once('@')?.0.split_once(':'));
    let mut settings: BTreeSet<_> = passwords
        .map(|(_, password)| setting(Vec::new(), "password", password))
        .collect();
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
    for (number, line) in text.lines().enumerate().take(text.lines().count() - end) {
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
        if is_header || content.ends_with([':', '{']) {
            sections.push((depth, words(content)));
            continue;
        }
        let parts = content
            .split(" -")
            .flat_map(|part| part.split_inclusive([';', ',', '{']));
        let room = if number < start {
            0
        } else {
            MAX_SETTINGS.saturating_sub(settings.len())
        };
        for part in parts.take(room).map(|part| part.trim_start_matches([' ', '-'])) {
            if part.ends_with('{') && !part.ends_with("${") {
                sections.push((usize::MAX, words(part)));
                continue;
            }
            let innermost = sections
                .iter()
                .flat_map(|(_, words)| words)
                .rev()
                .take(MAX_SECTION_WORDS);
            let mut section: Vec<_> = innermost.cloned().collect();
            section.reverse();
            let (name, value) = part.split_once([' ', '\t', '=', ':']).unwrap_or((part, ""));
            settings.insert(setting(section, name, value));
            for _ in part.matches('}') {
                sections.pop_if(|(depth, _)| *depth == usize::MAX);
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
