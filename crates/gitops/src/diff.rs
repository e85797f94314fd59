//! The change of a file as people see it, without credentials.

use crate::{edit::yaml, lines};
use opsdeck_masking::{Credentials, MASK, is_sensitive_name, is_sensitive_variable};
use opsdeck_remediation::{DiffLine, LineChange};

const MAX_LINES: usize = 150;
const MAX_LINE_CHARS: usize = 300;

/// Returns the changed lines below their keys. Other context could show the values of another team.
///
/// `live` has the credentials of the object in the cluster, and of its namespace.
pub fn of_file(path: &str, before: &str, after: &str, live: &Credentials) -> Vec<DiffLine> {
    let documents = [before, after].map(|text| yaml::resolved(text).unwrap_or_default());
    let live = live.without_public(documents.iter().flatten());
    let credentials = [
        live.clone(),
        Credentials::of(documents.iter().flatten()),
        Credentials::of_files([before, after]),
    ];
    let (old, new) = (lines::split(before), lines::split(after));
    let (mut diff, mut context) = (vec![unchanged(format!("# {path}"))], Vec::new());
    for (removed, added) in lines::changed(&old, &new).into_iter().take(MAX_LINES) {
        let (file, first) = match added.is_empty() {
            true => (&old, removed.start),
            false => (&new, added.start),
        };
        let parents = lines::parents(file, first).into_iter();
        let parents: Vec<_> = parents.map(|index| masked(file, index, &credentials, &[])).collect();
        let known = parents.iter().zip(&context).take_while(|(a, b)| a == b).count();
        diff.extend(parents[known..].iter().cloned().map(unchanged));
        context = parents;
        // The cluster has only one of the two values of a credential.
        let settings = (old[removed.clone()].iter().chain(&new[added.clone()])).map(|line| setting(line));
        let secret_keys = Vec::from_iter(
            settings
                .filter(|(_, value)| live.mask(bare(value)) == MASK)
                .map(|(key, _)| key),
        );
        for (change, file, range) in [(LineChange::Removed, &old, removed), (LineChange::Added, &new, added)] {
            let texts = range
                .take(MAX_LINES)
                .map(|index| masked(file, index, &credentials, &secret_keys));
            diff.extend(texts.map(|text| DiffLine { change, text }));
        }
    }
    shortened(diff)
}

/// Cuts a diff so that it fits into the record of a fix.
pub(crate) fn shortened(mut diff: Vec<DiffLine>) -> Vec<DiffLine> {
    if diff.len() > MAX_LINES {
        diff.truncate(MAX_LINES);
        diff.push(unchanged("…".into()));
    }
    diff
}

fn unchanged(text: String) -> DiffLine {
    let change = LineChange::Unchanged;
    DiffLine { change, text }
}

fn masked(file: &[&str], index: usize, credentials: &[Credentials], secret_keys: &[&str]) -> String {
    let line = file[index].trim_end();
    let (name, value) = setting(line);
    // The parser sees no variables in templates and inline patches.
    let hides = |&parent: &usize| match setting(file[parent]) {
        ("name", variable) => name == "value" && is_sensitive_variable(variable, value),
        (key, rest) => is_sensitive_name(key) || (rest.starts_with(['|', '>']) && is_sensitive_variable(key, "")),
    };
    let is_literal = line.contains(&format!("{name}=")) && is_sensitive_variable(name, value);
    let looks_secret = !value.contains("sha256:") && is_sensitive_variable(variable_name(file, index), bare(value));
    let text = if lines::parents(file, index).iter().any(hides) {
        format!("{}{MASK}", &line[..line.len() - line.trim_start().len()])
    } else if !value.is_empty()
        && (is_literal || looks_secret || is_sensitive_name(name) || secret_keys.contains(&name))
    {
        line.replace(value, MASK)
    } else {
        line.to_owned()
    };
    let text = credentials.iter().fold(text, |text, known| known.mask(&text));
    text.chars().take(MAX_LINE_CHARS).collect()
}

/// Returns the name for the value of a line. Variables and JSON patches have it in the line above.
fn variable_name<'a>(file: &[&'a str], index: usize) -> &'a str {
    match (setting(file[index]).0, setting(file[index.saturating_sub(1)])) {
        ("value", ("name" | "path", name)) => name,
        // A plain `key` is common in YAML, and names no credential.
        ("key", _) => "",
        (name, _) => name,
    }
}

/// Returns a value without its comment.
fn bare(value: &str) -> &str {
    value
        .split_once(" #")
        .map_or(value, |(value, _)| value)
        .trim_end_matches([' ', '"', '\'', ','])
}

/// Splits `name: value` and `- NAME=value`.
fn setting(line: &str) -> (&str, &str) {
    const PUNCTUATION: [char; 3] = [' ', '"', '\''];
    let content = line.trim().trim_start_matches("- ");
    let (name, value) = content.split_once([':', '=']).unwrap_or((content, ""));
    (name.trim_matches(PUNCTUATION), value.trim_matches(PUNCTUATION))
}
