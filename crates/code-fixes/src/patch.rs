//! The diff that a person reviews, which is also the only source of the commit.
//!
//! The server applies the uploaded edits to the files of the forge, and computes the diff itself.
//! So an upload cannot make the diff differ from the commit.

mod edits;
mod paths;

pub use edits::line_edits;
pub use paths::check_paths;

use crate::protocol::{Change, ChangedFile};
use opsdeck_api::{
    Phrased,
    code_fix::{DiffHunk, FileChange, FileDiff, HunkLine},
};
use opsdeck_domain::formats::text::{shorten, visible};
use opsdeck_gitops::{code::masked::credentials_of, forge::Original};
use opsdeck_masking::{Credentials, MASK, Unmasked};
use regex::Regex;
use serde::{Deserialize, Serialize};
use similar::{DiffTag, group_diff_ops};
use std::{
    collections::BTreeMap,
    sync::{Arc, LazyLock},
};

pub const MAX_FILES: usize = 20;
/// Applies to the added and the removed lines together.
pub const MAX_CHANGED_BYTES: usize = 48 << 10;
/// Applies to the patch as JSON, with its context.
const MAX_STORED_BYTES: usize = 100 << 10;
const CONTEXT_LINES: usize = 3;
const MAX_CONTEXT_CHARS: usize = 500;

/// Characters that a reviewer cannot see, or cannot tell from a space.
static INVISIBLE: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"[\p{Cc}\p{Cf}\p{Co}\p{Z}\p{Default_Ignorable_Code_Point}\u{2800}--[ \t]]").expect("a valid pattern")
});

#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
pub struct Patch {
    files: Vec<FilePatch>,
}

#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
struct FilePatch {
    path: String,
    change: FileChange,
    hunks: Vec<Hunk>,
}

#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
struct Hunk {
    /// The positions of the first line, from 0.
    old: usize,
    new: usize,
    lines: Vec<Line>,
}

/// Only an added line has its exact text. The others are masked, because the commit takes them from
/// the forge.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
enum Line {
    #[serde(rename = "=")]
    Unchanged(String),
    #[serde(rename = "-")]
    Removed(String),
    #[serde(rename = "+")]
    Added(String),
}

/// The reason why nobody is asked to review a change.
#[derive(Clone, Debug, Eq, PartialEq, Phrased, thiserror::Error)]
pub enum Refusal {
    #[error("it has more than {MAX_FILES} files")]
    TooManyFiles,
    #[error("it adds and removes more than {} KiB, or has too many lines", MAX_CHANGED_BYTES >> 10)]
    TooLarge,
    #[error("{0} is not a plain path")]
    InvalidPath(String),
    #[error("{0} is outside the paths that the agent may change")]
    OutsidePaths(String),
    #[error("{0} is a dotfile, or in a hidden directory")]
    Dotfile(String),
    #[error("{0} is a CI definition")]
    CiDefinition(String),
    #[error("{0} decides who reviews the code")]
    CodeOwners(String),
    #[error("{0} has instructions for agents")]
    AgentInstructions(String),
    #[error("{0} is a dependency manifest")]
    DependencyManifest(String),
    #[error("{0} is a link, a binary file or too large")]
    NotText(String),
    #[error("the edits of {0} do not fit the file in the repository")]
    Mismatch(String),
    #[error("line {line} of {path} has an invisible character")]
    Invisible { path: String, line: usize },
    #[error("line {line} of {path} looks like a credential, which masking would hide from the reviewer")]
    Masked { path: String, line: usize },
}

// === impl Patch ===

impl Patch {
    /// Returns None if the edits change nothing. The paths must have passed [`check_paths`], and
    /// `known` has the credentials of the namespace.
    pub fn new(files: &[(ChangedFile, Original)], known: &Arc<Credentials>) -> Result<Option<Self>, Refusal> {
        let (mut patches, mut changed_bytes) = (Vec::new(), 0);
        for (ChangedFile { path, change }, original) in files {
            let (change, before, after) = match (original, change) {
                (_, Change::TooLarge) => return Err(Refusal::TooLarge),
                (Original::Other, _) | (_, Change::NotText) => return Err(Refusal::NotText(path.clone())),
                (Original::Missing, Change::Added(text)) => (FileChange::Added, "", text.clone()),
                (Original::Text(text), Change::Deleted) => (FileChange::Deleted, text.as_str(), String::new()),
                (Original::Text(text), Change::Edited(edits)) => {
                    let after = edits::apply(text, edits).ok_or_else(|| Refusal::Mismatch(path.clone()))?;
                    (FileChange::Edited, text.as_str(), after)
                }
                _ => return Err(Refusal::Mismatch(path.clone())),
            };
            if change != FileChange::Edited || before != after {
                let hunks = hunks(path, before, &after, known, &mut changed_bytes)?;
                let path = path.clone();
                patches.push(FilePatch { path, change, hunks });
            }
        }
        let patch = Self { files: patches };
        if serde_json::to_vec(&patch).map_or(usize::MAX, |json| json.len()) > MAX_STORED_BYTES {
            return Err(Refusal::TooLarge);
        }
        Ok(Some(patch).filter(|patch| !patch.files.is_empty()))
    }

    pub fn paths(&self) -> impl Iterator<Item = &str> {
        self.files.iter().map(|file| file.path.as_str())
    }

    /// Returns the new text of each file, or None for a deleted one. `originals` has the files of
    /// the run's commit, in the order of [`Self::paths`].
    pub fn apply(&self, originals: &[Original]) -> Option<BTreeMap<String, Option<String>>> {
        let mut texts = BTreeMap::new();
        for (index, file) in self.files.iter().enumerate() {
            let text = match (file.change, originals.get(index)?) {
                (FileChange::Added, Original::Missing) => Some(file.apply("")?),
                (FileChange::Edited, Original::Text(before)) => Some(file.apply(before)?),
                (FileChange::Deleted, Original::Text(_)) => None,
                _ => return None,
            };
            texts.insert(file.path.clone(), text);
        }
        Some(texts)
    }

    pub fn view(&self) -> Vec<FileDiff> {
        let view = |file: &FilePatch| FileDiff {
            path: file.path.clone(),
            change: file.change,
            hunks: file.hunks.iter().map(Hunk::view).collect(),
        };
        self.files.iter().map(view).collect()
    }
}

impl FilePatch {
    fn apply(&self, before: &str) -> Option<String> {
        let (old, mut after, mut position) = (edits::split(before), String::new(), 0);
        for hunk in &self.hunks {
            after.extend(old.get(position..hunk.old)?.iter().copied());
            position = hunk.old;
            for line in &hunk.lines {
                match line {
                    Line::Added(text) => after.push_str(text),
                    Line::Removed(_) => position += 1,
                    Line::Unchanged(_) => {
                        after.push_str(old.get(position)?);
                        position += 1;
                    }
                }
            }
        }
        after.extend(old.get(position..)?.iter().copied());
        Some(after)
    }
}

impl Hunk {
    fn view(&self) -> DiffHunk {
        let (mut old, mut new) = (self.old + 1.., self.new + 1..);
        let lines = self.lines.iter().map(|line| {
            let (old, new, text) = match line {
                Line::Unchanged(text) => (old.next(), new.next(), text),
                Line::Removed(text) => (old.next(), None, text),
                Line::Added(text) => (None, new.next(), text),
            };
            let text = without_break(text).to_owned();
            HunkLine { old, new, text }
        });
        DiffHunk { lines: lines.collect() }
    }
}

/// Adds the size of the changed lines to `changed_bytes`.
fn hunks(
    path: &str,
    before: &str,
    after: &str,
    known: &Arc<Credentials>,
    changed_bytes: &mut usize,
) -> Result<Vec<Hunk>, Refusal> {
    let (old, new) = (edits::split(before), edits::split(after));
    let operations = edits::compare(&old, &new);
    for operation in operations.iter().filter(|it| it.tag() != DiffTag::Equal) {
        let lines = old[operation.old_range()].iter().chain(&new[operation.new_range()]);
        *changed_bytes += lines.map(|line| line.len()).sum::<usize>();
    }
    if *changed_bytes > MAX_CHANGED_BYTES {
        return Err(Refusal::TooLarge);
    }
    // A changed line can tell that an unchanged one has a credential.
    let [of_before, of_after] = [before, after].map(|text| credentials_of(path, text));
    let (of_before, of_after) = (of_before.zip(of_after)).ok_or_else(|| Refusal::NotText(path.to_owned()))?;
    let credentials = known.clone().and(&of_before).and(&of_after);
    let [masked_old, masked_new] =
        [before, after].map(|text| BTreeMap::from_iter(Unmasked::from(text).mask(&credentials)));
    let shown = |index: usize| {
        masked_old
            .get(&index)
            .map_or_else(|| MASK.to_owned(), |line| visible(line))
    };
    let mut hunks = Vec::new();
    for group in group_diff_ops(operations, CONTEXT_LINES) {
        let Some(first) = group.first() else { continue };
        let mut lines = Vec::new();
        for operation in &group {
            if operation.tag() == DiffTag::Equal {
                let context = operation
                    .old_range()
                    .map(|index| shorten(&shown(index), MAX_CONTEXT_CHARS));
                lines.extend(context.map(Line::Unchanged));
                continue;
            }
            lines.extend(operation.old_range().map(|index| Line::Removed(shown(index))));
            for index in operation.new_range() {
                let keeps_mark = index == 0 && before.starts_with('\u{feff}');
                check_added(new[index], masked_new.get(&index), keeps_mark, (path, index + 1))?;
                lines.push(Line::Added(new[index].to_owned()));
            }
        }
        let (old, new) = (first.old_range().start, first.new_range().start);
        hunks.push(Hunk { old, new, lines });
    }
    Ok(hunks)
}

/// With `keeps_mark`, the line may start with the byte order mark that its file has had.
fn check_added(
    text: &str,
    masked: Option<&String>,
    keeps_mark: bool,
    (path, line): (&str, usize),
) -> Result<(), Refusal> {
    let (text, path) = (without_break(text), path.to_owned());
    let unmarked = text.strip_prefix('\u{feff}');
    if INVISIBLE.is_match(if keeps_mark { unmarked.unwrap_or(text) } else { text }) {
        return Err(Refusal::Invisible { path, line });
    }
    // Each response is masked once more as JSON, in which a tab before `oken=` reads as `\token=`.
    let json = serde_json::json!({ "text": text }).to_string();
    if masked.is_none_or(|masked| masked != text) || opsdeck_masking::text(&json) != json {
        return Err(Refusal::Masked { path, line });
    }
    Ok(())
}

fn without_break(line: &str) -> &str {
    (line.strip_suffix("\r\n").or(line.strip_suffix('\n'))).unwrap_or(line)
}
