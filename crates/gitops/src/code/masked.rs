//! Lines and diffs of source files, without credentials.

use crate::{edit::yaml, lines};
use opsdeck_masking::{Credentials, Unmasked};
use std::sync::Arc;

const MAX_LINE_CHARS: usize = 500;
/// Bounds the memory of the searcher. The hashes of a large lock file fit.
const MAX_CREDENTIAL_BYTES: usize = 128 << 10;
const CONTEXT_LINES: usize = 2;

/// Returns the credentials of a program or its configuration, or None if they are too many to mask.
pub fn credentials_of(path: &str, text: &str) -> Option<Arc<Credentials>> {
    let is_yaml = [".yaml", ".yml", ".json"].iter().any(|end| path.ends_with(end));
    let documents = if is_yaml { yaml::resolved(text) } else { None };
    let all = Credentials::of_source(path, text, documents.unwrap_or_default());
    (all.byte_count() <= MAX_CREDENTIAL_BYTES).then_some(all)
}

/// Returns the changed lines with their context.
pub fn diff(before: &str, after: &str, credentials: &Credentials, max_lines: usize) -> Vec<String> {
    let [old, new] = [before, after].map(|text| Unmasked::from(text).mask(credentials));
    let [old_texts, new_texts] = [&old, &new].map(|all| all.iter().map(|(_, text)| text.as_str()).collect::<Vec<_>>());
    let changes = lines::changed(&old_texts, &new_texts);
    if changes.is_empty() && before != after {
        return vec!["Only masked values or line endings have changed.".into()];
    }
    let (mut marked, mut shown_until) = (Vec::new(), 0);
    for (position, (removed, added)) in changes.iter().enumerate() {
        let first = added.start.saturating_sub(CONTEXT_LINES).max(shown_until);
        let next_change = changes.get(position + 1).map_or(new.len(), |(_, next)| next.start);
        shown_until = next_change.min(added.end + CONTEXT_LINES);
        for (sign, lines) in [
            ("", &new[first..added.start]),
            ("-", &old[removed.clone()]),
            ("+", &new[added.clone()]),
            ("", &new[added.end..shown_until]),
        ] {
            marked.extend(lines.iter().map(|line| (sign, line)));
        }
    }
    let shown = marked.iter().take(max_lines);
    let mut diff: Vec<_> = shown.map(|(sign, line)| numbered(sign, line)).collect();
    if marked.len() > max_lines {
        let rest = marked.len() - max_lines;
        diff.push(format!("… and {rest} more lines. Read the file for them."));
    }
    diff
}

pub(super) fn numbered(sign: &str, (position, text): &(usize, String)) -> String {
    format!("{sign}{}: {}", position + 1, start(text))
}

/// Returns the start of a masked line.
pub(super) fn start(line: &str) -> String {
    match line.char_indices().nth(MAX_LINE_CHARS) {
        Some((end, _)) => format!("{}…", &line[..end]),
        None => line.to_owned(),
    }
}
