//! The part of a change that concerns one object, and its revert in a later version of the files.

use crate::{
    edit::yaml,
    lines::{self, has_content},
    sources::{Feed, Tree},
};
use opsdeck_diagnosis::{Reopening, reopening};
use regex::Regex;
use std::{collections::BTreeSet, ops::Range, sync::LazyLock};

/// A variable, parameter or JSON patch, whose name and value are separate fields.
static NAMED_VALUE: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r#"(?:name|path): *["']?([A-Za-z0-9_./-]+)["']?[, \r\n]+value:"#).expect("the pattern is valid")
});

const SOPS_MARK: &str = "ENC[AES256_GCM,";

/// Kinds that no pod reads, and the usual keys for them in the values of a chart.
const UNREAD_BY_PODS: [&str; 10] = [
    "autoscaling",
    "HorizontalPodAutoscaler",
    "HTTPRoute",
    "Ingress",
    "pdb",
    "PodDisruptionBudget",
    "PodMonitor",
    "PrometheusRule",
    "Service",
    "ServiceMonitor",
];

/// The files of one commit, and their parts that feed the object.
#[derive(Clone, Debug)]
pub struct Version {
    pub tree: Tree,
    pub feed: Feed,
}

/// The changed lines of one file that concern the object.
#[derive(Clone, Debug)]
pub struct FileChange {
    pub path: String,
    /// The text after the change. Empty for a deleted file.
    pub(crate) bad: String,
    is_new: bool,
    /// In the order of the file.
    hunks: Vec<Hunk>,
}

/// Lines of the bad text, and the lines that stood there before.
#[derive(Clone, Debug)]
struct Hunk {
    range: Range<usize>,
    earlier: String,
}

/// A later commit has changed the same lines.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct Conflict;

/// One version of one file.
struct File<'a> {
    lines: Vec<&'a str>,
    /// Tells for each line whether it has content for the object.
    is_own: Vec<bool>,
}

/// Returns the changes between two versions. Each must have the texts of the files of both feeds.
pub fn changes(good: &Version, bad: &Version) -> Vec<FileChange> {
    let paths: BTreeSet<_> = good.feed.paths().chain(bad.feed.paths()).collect();
    paths.into_iter().filter_map(|path| change(path, good, bad)).collect()
}

/// Returns the files in which a Secret of the object, or its encrypted values, have changed.
pub(crate) fn changed_secrets(good: &Version, bad: &Version) -> Vec<String> {
    let paths = BTreeSet::from_iter(good.feed.secrets.keys().map(String::as_str).chain(good.feed.paths()));
    let changed = paths
        .into_iter()
        .filter(|path| good.secret_lines(path) != bad.secret_lines(path));
    changed.map(str::to_owned).collect()
}

/// Returns whether `result` has the object's lines of `good`, and all other lines of `bad`. A diff
/// can confuse the objects of a file whose order has changed.
pub(crate) fn is_exact(path: &str, versions: [&Version; 3]) -> bool {
    let [Some(good), Some(bad), Some(result)] = versions.map(|version| version.file(path)) else {
        return false;
    };
    let own = BTreeSet::from_iter(result.own_lines());
    let is_lost = |line: &usize| bad.has_foreign(&(*line..line + 1)) && !result.lines.contains(&bad.lines[*line]);
    // A wrong name makes the object's own entry a foreign one.
    let mut lost = (0..bad.lines.len()).filter(is_lost);
    own == good.own_lines().collect() && lost.all(|line| bad.lines[line].contains("name:"))
}

fn change(path: &str, good: &Version, bad: &Version) -> Option<FileChange> {
    let (old, new) = (good.file(path)?, bad.file(path)?);
    if old.own_lines().eq(new.own_lines()) {
        return None;
    }
    let ranges = lines::changed(&old.lines, &new.lines);
    let (mut hunks, mut floor) = (Vec::new(), 0);
    for (mut removed, mut added) in ranges {
        let shift = match (removed.is_empty(), added.is_empty()) {
            (true, _) => new.shift(&added, added.start - floor),
            (_, true) => old.shift(&removed, added.start - floor),
            _ => 0,
        };
        (removed, added) = (moved_up(&removed, shift), moved_up(&added, shift));
        floor = added.end;
        hunks.extend(own_hunks(&old, removed, &new, added));
    }
    (!hunks.is_empty()).then(|| FileChange {
        path: path.to_owned(),
        bad: new.lines.concat(),
        is_new: !good.tree.paths.contains(path),
        hunks,
    })
}

fn moved_up(range: &Range<usize>, shift: usize) -> Range<usize> {
    range.start - shift..range.end - shift
}

/// Returns the hunks that restore the object's lines, and leave those of other objects.
fn own_hunks(old: &File<'_>, removed: Range<usize>, new: &File<'_>, added: Range<usize>) -> Vec<Hunk> {
    if !old.has_own(&removed) && !new.has_own(&added) {
        return Vec::new();
    }
    // A changed name or selector turns the object's line into a foreign one.
    let key = |line: &str| line.split([':', '=']).next().map(str::to_owned);
    let is_edit =
        removed.len() == 1 && added.len() == 1 && key(old.lines[removed.start]) == key(new.lines[added.start]);
    if is_edit || (!old.has_foreign(&removed) && !new.has_foreign(&added)) {
        let earlier = old.lines[removed].concat();
        return vec![Hunk { range: added, earlier }];
    }
    let is_needed = |separator: usize| {
        let next = (separator..removed.end).find(|&line| has_content(old.lines[line]));
        next.map_or(old.has_own(&removed), |line| old.is_own[line])
    };
    let is_restored = |&line: &usize| old.is_own[line] || (lines::is_separator(old.lines[line]) && is_needed(line));
    let mut earlier: String = removed
        .clone()
        .filter(is_restored)
        .map(|line| old.lines[line])
        .collect();
    // A new key stays if the entries of other objects need it.
    let is_shared = |line| {
        lines::children(&new.lines, line)
            .iter()
            .any(|&child| !new.is_own[child])
    };
    let own = added.clone().filter(|&line| new.is_own[line] && !is_shared(line));
    let mut ranges: Vec<_> = own.map(|line| line..line + 1).collect();
    if ranges.is_empty() && !earlier.is_empty() {
        let at = if old.is_own[removed.start] {
            added.start
        } else {
            added.end
        };
        ranges.push(at..at);
    }
    let hunk = |range| Hunk {
        range,
        earlier: std::mem::take(&mut earlier),
    };
    ranges.into_iter().map(hunk).collect()
}

// === impl Version ===

impl Version {
    /// Returns an empty text for a file that does not exist, and None for one that is not read.
    pub fn text(&self, path: &str) -> Option<&str> {
        match self.tree.paths.contains(path) {
            true => self.tree.texts.get(path)?.as_deref(),
            false => Some(""),
        }
    }

    pub(crate) fn set(&mut self, path: &str, text: String) {
        self.tree.paths.insert(path.to_owned());
        self.tree.texts.insert(path.to_owned(), Some(text));
    }

    /// Returns whether a file has a manifest or a template of this kind for the object.
    pub(crate) fn defines(&self, kind: &str) -> bool {
        let mut files = self.feed.paths().filter_map(|path| self.file(path));
        files.any(|file| (lines::kinds(&file.lines).iter().zip(&file.is_own)).any(|(own, is)| *is && *own == kind))
    }

    fn file(&self, path: &str) -> Option<File<'_>> {
        let text = self.text(path)?;
        let lines = lines::split(text);
        // An earlier secret can be revoked, and SOPS signs its file as a whole.
        let is_secret = text.contains(SOPS_MARK) || self.generates_secret(path);
        let (kinds, generators) = (lines::kinds(&lines), secret_generators(&lines));
        let is_own = |line: usize| {
            let is_secret = is_secret || matches!(kinds[line], "Secret" | "SealedSecret") || generators.contains(&line);
            !is_secret && has_content(lines[line]) && self.feed.concerns(path, line)
        };
        let mut is_own: Vec<_> = (0..lines.len()).map(is_own).collect();
        // A key belongs to the objects of its entries.
        for key in (0..lines.len()).rev() {
            if has_content(lines[key]) && lines[key].trim_end().ends_with(':') {
                let children = lines::children(&lines, key).into_iter().map(|child| is_own[child]);
                is_own[key] = children.reduce(|a, b| a || b).unwrap_or(is_own[key]);
            }
        }
        Some(File { lines, is_own })
    }

    fn secret_lines(&self, path: &str) -> Vec<&str> {
        let ranges = self.feed.secrets.get(path).into_iter().flatten();
        let lines = self.text(path).unwrap_or_default().lines().enumerate();
        let secret = lines.filter(|(line, text)| {
            ranges.clone().any(|it| it.contains(line)) || (text.contains(SOPS_MARK) && self.feed.concerns(path, *line))
        });
        secret.map(|(_, text)| text).filter(|text| has_content(text)).collect()
    }

    fn generates_secret(&self, path: &str) -> bool {
        let name = path.rsplit('/').next().unwrap_or(path);
        let texts = self.tree.texts.values().flatten();
        texts.filter(|text| text.contains("secretGenerator:")).any(|text| {
            let lines = lines::split(text);
            secret_generators(&lines).iter().any(|&line| lines[line].contains(name))
        })
    }
}

fn secret_generators(file: &[&str]) -> BTreeSet<usize> {
    let keys = (0..file.len()).filter(|&line| file[line].starts_with("secretGenerator:"));
    keys.flat_map(|key| lines::children(file, key).into_iter().chain([key]))
        .collect()
}

// === impl File ===

impl File<'_> {
    fn own_lines(&self) -> impl Iterator<Item = &str> {
        let all = self.lines.iter().zip(&self.is_own);
        all.filter(|(_, is_own)| **is_own).map(|(line, _)| line.trim_end())
    }

    fn has_own(&self, range: &Range<usize>) -> bool {
        self.is_own[range.clone()].contains(&true)
    }

    fn has_foreign(&self, range: &Range<usize>) -> bool {
        (range.clone()).any(|line| !self.is_own[line] && has_content(self.lines[line]))
    }

    /// Returns by how many lines an inserted block must move up to belong to one object. A diff
    /// puts it too low if the next block starts with the same lines.
    fn shift(&self, block: &Range<usize>, room: usize) -> usize {
        let is_same_text =
            |&shift: &usize| shift == 0 || self.lines[block.start - shift] == self.lines[block.end - shift];
        let is_mixed = |range: Range<usize>| self.has_own(&range) && self.has_foreign(&range);
        let mut shifts = (0..=room).take_while(is_same_text);
        shifts.find(|&shift| !is_mixed(moved_up(block, shift))).unwrap_or(0)
    }
}

// === impl FileChange ===

impl FileChange {
    /// Returns the lines that each hunk has removed, and those that it has added.
    pub(crate) fn texts(&self) -> Vec<(String, String)> {
        let bad = lines::split(&self.bad);
        let texts = |hunk: &Hunk| (hunk.earlier.clone() + "\n", bad[hunk.range.clone()].concat() + "\n");
        self.hunks.iter().map(texts).collect()
    }

    /// Returns the lines of the bad text, and the positions of those that the change has added.
    pub(crate) fn added_lines(&self) -> (Vec<&str>, Vec<usize>) {
        let added = self.hunks.iter().flat_map(|hunk| hunk.range.clone());
        (lines::split(&self.bad), added.collect())
    }

    /// Returns whether the change selects another artifact in an OCIRepository.
    pub(crate) fn selects_artifact(&self) -> bool {
        let file = lines::split(&self.bad);
        let (kinds, mut changed) = (lines::kinds(&file), self.hunks.iter().flat_map(|it| it.range.clone()));
        let is_version = |line: &str| ["tag:", "semver:", "digest:"].iter().any(|key| line.contains(key));
        changed.any(|line| kinds[line] == "OCIRepository" && is_version(file[line]))
    }

    /// Returns whether the change has lines outside the manifests of this kind that can affect it.
    pub fn is_outside(&self, kind: &str) -> bool {
        let is_unread = |name: &str| UNREAD_BY_PODS.iter().any(|other| other.eq_ignore_ascii_case(name));
        let reverted = self.reverted();
        let (old, new) = (lines::split(&reverted), lines::split(&self.bad));
        let (removed, added): (Vec<_>, Vec<_>) = lines::changed(&old, &new).into_iter().unzip();
        [(old, removed), (new, added)].into_iter().any(|(file, ranges)| {
            let kinds = lines::kinds(&file);
            let mut changed = ranges.into_iter().flatten().filter(|&line| has_content(file[line]));
            changed.any(|line| {
                let is_unrelated = is_unread(kinds[line]) || section(&file, line).is_some_and(is_unread);
                kinds[line] != kind && (is_unread(kind) || !is_unrelated)
            })
        })
    }

    /// Returns whether the revert switches authentication off, or restores an accepted credential.
    pub(crate) fn protects(&self) -> bool {
        let reverted = self.reverted();
        let (old, new) = (lines::split(&reverted), lines::split(&self.bad));
        let (removed, added): (Vec<_>, Vec<_>) = lines::changed(&old, &new).into_iter().unzip();
        let (present, restored) = (settings(&new, added), settings(&old, removed));
        let way = reopening(&"data.file".into(), Some(&present), Some(&restored));
        matches!(way, Some(Reopening::Authentication | Reopening::AcceptedCredential))
    }

    /// Returns the bad text without the change.
    pub(crate) fn reverted(&self) -> String {
        replace(&self.bad, &self.hunks)
    }

    /// Returns the text in `head` without the change, or None if the file must go.
    pub fn revert_in(&self, head: &Version) -> Result<Option<String>, Conflict> {
        let file = head.file(&self.path).ok_or(Conflict)?;
        let later = lines::changed(&lines::split(&self.bad), &file.lines);
        let mut hunks = Vec::new();
        for Hunk { range, earlier } in &self.hunks {
            let overlaps = |old: &Range<usize>| old == range || (old.start < range.end && range.start < old.end);
            match later.iter().find(|(old, _)| overlaps(old)) {
                Some((old, new)) if old == range && file.lines[new.clone()].concat() == *earlier => continue,
                Some(_) => return Err(Conflict),
                None => {}
            }
            let above = later.iter().rfind(|(old, _)| old.end <= range.start);
            let start = above.map_or(range.start, |(old, new)| range.start - old.end + new.end);
            let (range, earlier) = (start..start + range.len(), earlier.clone());
            // After a reordering, the diff can match the equal line of another object.
            if !later.is_empty() && file.has_foreign(&range) {
                return Err(Conflict);
            }
            hunks.push(Hunk { range, earlier });
        }
        let before = file.lines.concat();
        let text = replace(&before, &hunks);
        let is_yaml = |text: &str| yaml::resolved(text).is_some();
        if [".yaml", ".yml"].iter().any(|end| self.path.ends_with(end)) && is_yaml(&before) && !is_yaml(&text) {
            return Err(Conflict);
        }
        Ok(Some(text).filter(|text| !(self.is_new && text.is_empty())))
    }
}

/// Returns lines below their keys, as a file of settings. Other objects can have equal settings.
fn settings(file: &[&str], ranges: Vec<Range<usize>>) -> String {
    let mut shown = BTreeSet::new();
    for line in ranges.into_iter().flatten() {
        shown.extend(lines::parents(file, line).into_iter().chain([line]));
        shown.extend(
            line.checked_sub(1)
                .filter(|_| file[line].trim_start().starts_with("value:")),
        );
    }
    let text = String::from_iter(shown.into_iter().map(|line| file[line]));
    // Without the comment, a single line would count as a value.
    format!("#\n{}", NAMED_VALUE.replace_all(&text, "${1}:").replace("}]", "}"))
}

/// Returns the outermost key of a line within the values of a chart, which can be inline.
fn section<'a>(file: &[&'a str], line: usize) -> Option<&'a str> {
    let path = lines::parents(file, line).into_iter().chain([line]);
    let mut keys = path.filter_map(|line| Some(file[line].split_once(':')?.0.trim()));
    keys.find(|key| !matches!(*key, "spec" | "source" | "helm" | "values" | "valuesObject"))
}

fn replace(text: &str, hunks: &[Hunk]) -> String {
    let (lines, mut parts, mut position) = (lines::split(text), Vec::new(), 0);
    for Hunk { range, earlier } in hunks {
        parts.extend_from_slice(lines.get(position..range.start).unwrap_or_default());
        parts.push(earlier.as_str());
        position = range.end;
    }
    parts.extend_from_slice(&lines[position..]);
    let mut result = String::new();
    for part in parts.into_iter().filter(|part| !part.is_empty()) {
        // The last line of a file can lack its end.
        if !result.is_empty() && !result.ends_with('\n') {
            result.push('\n');
        }
        result.push_str(part);
    }
    result
}
