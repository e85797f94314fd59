//! Compares changed lines with the values and errors of the cluster. It compares words, because a
//! file can have only a part of a value, such as the tag of an image.

use crate::{edit::yaml::is_same_quantity, revert::FileChange};
use jiff::Timestamp;
use opsdeck_diagnosis::Change;
use std::collections::BTreeSet;

/// Shorter words occur in a log by chance.
const MIN_QUOTED_LENGTH: usize = 4;
/// A log has these words regardless of the cause.
const LOG_LEVELS: [&str; 8] = [
    "trace", "debug", "info", "warn", "warning", "error", "critical", "fatal",
];

type Words<'a> = BTreeSet<&'a str>;

/// The change of the object's sources by one sync or commit.
#[derive(Clone, Debug, Default)]
pub struct Step {
    pub at: Timestamp,
    pub removed: String,
    pub added: String,
    /// Some lines are outside the manifest of the object itself, and can reach its pods.
    pub is_indirect: bool,
    pub selects_artifact: bool,
}

/// Returns the steps that led from the old value to the new one. `steps` are newest first.
pub(super) fn writers(steps: &[Step], change: &Change) -> Vec<usize> {
    let ([gone, mut wanted], mut chain) = (changed_words(change), Vec::new());
    let is_removal = wanted.is_empty();
    for (index, step) in steps.iter().enumerate() {
        let [removed, added] = step.changed_words();
        let is_first = overlap(&gone, &removed);
        // Without an override, the new value comes from a file that has not changed.
        if overlap(&wanted, &added) || (is_first && chain.is_empty() && (is_removal || added.is_empty())) {
            chain.push(index);
            if is_first {
                return chain;
            }
            wanted = removed;
        }
    }
    chain.truncate(1);
    chain
}

/// Counts the hunks that can have written the new value.
pub(super) fn count_writers(files: &[FileChange], change: &Change) -> usize {
    let step = |(removed, added)| {
        [Step {
            removed,
            added,
            ..Step::default()
        }]
    };
    let hunks = files.iter().flat_map(FileChange::texts).map(step);
    hunks.filter(|hunk| !writers(hunk, change).is_empty()).count()
}

/// Returns the words that only the old value has, and those that only the new one has.
pub(super) fn changed_words(change: &Change) -> [Words<'_>; 2] {
    let is_time = change.field.touches(&["creationTimestamp", "deletionTimestamp"]);
    let [from, to] = [&change.from, &change.to].map(|it| it.as_deref().filter(|_| !is_time).unwrap_or_default());
    [only_in(from, to), only_in(to, from)]
}

impl Step {
    pub(super) fn new(changes: &[FileChange], kind: &str, at: Timestamp) -> Self {
        let (removed, added) = changes.iter().flat_map(FileChange::texts).unzip();
        Self {
            at,
            removed,
            added,
            selects_artifact: changes.iter().any(FileChange::selects_artifact),
            is_indirect: changes.iter().any(|change| change.is_outside(kind)),
        }
    }

    pub(super) fn of_line(added: &str) -> Self {
        Self {
            added: added.to_owned(),
            ..Self::default()
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.removed.is_empty() && self.added.is_empty()
    }

    /// Returns whether the step removes the old value, and adds the new one.
    pub(super) fn makes(&self, change: &Change) -> bool {
        let ([from, to], [removed, added]) = (changed_words(change), self.changed_words());
        overlap(&from, &removed) && overlap(&to, &added)
    }

    /// Returns whether the step adds the new value, whatever it replaces.
    pub(super) fn sets(&self, change: &Change) -> bool {
        overlap(&changed_words(change)[1], &self.changed_words()[1])
    }

    /// Returns whether the step removes the new value, or adds the old one.
    pub(super) fn undoes(&self, change: &Change) -> bool {
        let ([from, to], [removed, added]) = (changed_words(change), self.changed_words());
        overlap(&to, &removed) || overlap(&from, &added)
    }

    /// Returns whether the step selects another version of a chart or of a remote base.
    pub(super) fn is_upgrade(&self) -> bool {
        self.keys().any(|key| matches!(key, "version" | "targetRevision"))
            || self.added.contains("?ref=")
            || self.selects_artifact
    }

    /// Returns whether the evidence has a distinctive word of the change, or a key with its value.
    pub(super) fn is_quoted_in(&self, evidence: &str) -> bool {
        let [removed, added] = self.changed_words();
        let own = if added.is_empty() { removed } else { added };
        let is_level = |word: &str| LOG_LEVELS.iter().any(|level| word.eq_ignore_ascii_case(level));
        let quoted = BTreeSet::from_iter(words(evidence).filter(|word| !is_level(word)));
        let has_setting = |line: &str| {
            let mut words = words(line);
            words.next().is_some_and(|key| quoted.contains(key))
                && words.any(|value| own.contains(value) && quoted.contains(value))
        };
        own.intersection(&quoted).any(|word| is_distinctive(word))
            || self.added.lines().chain(self.removed.lines()).any(has_setting)
    }

    pub(super) fn can_be_config(&self) -> bool {
        self.is_indirect
            && self
                .keys()
                .any(|key| !matches!(key, "replicas" | "replicaCount" | "count"))
    }

    fn keys(&self) -> impl Iterator<Item = &str> {
        (self.removed.lines().chain(self.added.lines())).filter_map(|line| words(line).next())
    }

    fn changed_words(&self) -> [Words<'_>; 2] {
        [only_in(&self.removed, &self.added), only_in(&self.added, &self.removed)]
    }
}

fn overlap(value: &Words<'_>, written: &Words<'_>) -> bool {
    let quantity = value.first().filter(|_| value.len() == 1);
    !value.is_disjoint(written) || quantity.is_some_and(|it| written.iter().any(|word| is_same_quantity(word, it)))
}

/// Recognizes `db-2`, `10.0.0.1`, `maxPool` and `THREADS`, but no plain words or numbers.
fn is_distinctive(word: &str) -> bool {
    let is_plain = word.chars().skip(1).all(char::is_lowercase) || word.parse::<f64>().is_ok();
    word.len() >= MIN_QUOTED_LENGTH && !is_plain
}

fn words(text: &str) -> impl Iterator<Item = &str> {
    let words = text.split(|character: char| !character.is_alphanumeric() && !"._-".contains(character));
    words
        .map(|word| word.trim_matches(['.', '-']))
        .filter(|word| !word.is_empty())
}

fn only_in<'a>(text: &'a str, other: &str) -> BTreeSet<&'a str> {
    let other: BTreeSet<_> = words(other).collect();
    words(text).filter(|word| !other.contains(word)).collect()
}
