//! Decides which syncs explain a problem. The last one need not: a harmless commit can follow the
//! bad one, and pods read their configuration only when they start.

use jiff::{SignedDuration, Timestamp};
use std::collections::BTreeSet;

/// The clocks of nodes and owners differ.
const TOLERANCE: SignedDuration = SignedDuration::from_secs(5);
/// The longest usual time from a sync to its problem.
const MAX_DELAY: SignedDuration = SignedDuration::from_hours(1);
/// The same for configuration, unless a new pod was the first to read it.
const MAX_CONFIG_DELAY: SignedDuration = SignedDuration::from_hours(24);
/// Shorter words occur in a log by chance.
const MIN_QUOTED_LENGTH: usize = 4;
/// A log has these words regardless of the cause.
const LOG_LEVELS: [&str; 8] = [
    "trace", "debug", "info", "warn", "warning", "error", "critical", "fatal",
];

/// The facts of the cluster about a problem.
#[derive(Clone, Debug, Default)]
pub struct Clues {
    pub onset: Timestamp,
    pub created_at: Option<Timestamp>,
    /// The start of the newest pod that has worked.
    pub worked_at: Option<Timestamp>,
    pub began_with_new_pod: bool,
    /// The end of the earlier outage, if the problem is a relapse.
    pub recovered_at: Option<Timestamp>,
    /// The old and new values of the fields that the diagnosis blames, the likeliest first.
    pub values: Vec<(String, String)>,
    /// The diagnosis blames a write that did not come from Git.
    pub is_changed_by_hand: bool,
    /// False for problems that no configuration explains, such as a missing image.
    pub depends_on_config: bool,
    /// The deciding line of the log, or the deciding event.
    pub evidence: String,
}

/// The change of the object's sources from one deployed revision to the next.
#[derive(Clone, Debug, Default)]
pub struct Step {
    pub at: Timestamp,
    pub removed: String,
    pub added: String,
    /// Some lines are outside the manifest of the object itself, and can reach its pods.
    pub is_indirect: bool,
}

/// Returns the positions of the steps to revert. `steps` are newest first.
pub fn select(steps: &[Step], clues: &Clues) -> BTreeSet<usize> {
    let age = |step: &Step| clues.onset.duration_since(step.at);
    let is_untried = |step: &Step| age(step) >= -TOLERANCE && Some(step.at) > clues.worked_at;
    let untried = || (0..steps.len()).filter(|&index| is_untried(&steps[index]));
    let config = || untried().filter(|&index| clues.depends_on_config && steps[index].can_be_config());

    let values = (clues.values.iter()).filter(|(from, to)| !is_repaired(steps, from, to, clues));
    let (mut selected, mut of_likeliest) = (BTreeSet::new(), BTreeSet::new());
    for (from, to) in values {
        let mut chain = writers(steps, from, to);
        if selected.is_empty() || of_likeliest.contains(from) || of_likeliest.contains(to) {
            of_likeliest.extend([from, to].into_iter().filter(|value| !value.is_empty()));
        } else {
            // Another field counts only for an unspecific cause, and from before the onset.
            chain.retain(|&index| clues.depends_on_config && age(&steps[index]) >= -TOLERANCE);
        }
        selected.extend(chain);
    }
    if let Some(quoted) = config().find(|&index| steps[index].is_quoted_in(&clues.evidence)) {
        // A later commit has only restarted the pods.
        selected.retain(|&other| other > quoted);
        selected.insert(quoted);
        return selected;
    }
    if !selected.is_empty() || clues.is_changed_by_hand {
        return selected;
    }
    // From here on, only the time speaks against a step.
    let within = |limit: SignedDuration| {
        move |&index: &usize| age(&steps[index]) <= limit && Some(steps[index].at) > clues.recovered_at
    };
    let recent = config().chain(untried()).find(within(MAX_DELAY));
    if clues.worked_at.is_some() {
        // A recent sync explains a new pod better than old configuration does.
        let is_first_read = clues.began_with_new_pod && recent.is_none();
        let limit = if is_first_read {
            SignedDuration::MAX
        } else {
            MAX_CONFIG_DELAY
        };
        selected.extend(config().filter(within(limit)));
    }
    if selected.is_empty() {
        selected.extend(recent.or_else(|| config().find(within(MAX_CONFIG_DELAY))));
    }
    selected
}

/// Returns whether a value of an earlier outage was replaced before the recovery.
fn is_repaired(steps: &[Step], from: &str, to: &str, clues: &Clues) -> bool {
    let later = &steps[..writers(steps, from, to).first().copied().unwrap_or(0)];
    (later.iter().filter(|step| Some(step.at) <= clues.recovered_at)).any(|step| {
        !only_in(to, from).is_disjoint(&only_in(&step.removed, &step.added))
            || !only_in(from, to).is_disjoint(&only_in(&step.added, &step.removed))
    })
}

/// Returns the steps that led from one value to another. Compares words, because a file can have
/// only a part of a value, such as the tag of an image.
pub(super) fn writers(steps: &[Step], from: &str, to: &str) -> Vec<usize> {
    let (gone, mut wanted, mut chain) = (only_in(from, to), only_in(to, from), Vec::new());
    let is_removal = wanted.is_empty();
    for (index, step) in steps.iter().enumerate() {
        let (removed, added) = (only_in(&step.removed, &step.added), only_in(&step.added, &step.removed));
        let is_first = !gone.is_disjoint(&removed);
        // Without an override, the new value comes from a file that has not changed.
        if !wanted.is_disjoint(&added) || (is_first && chain.is_empty() && (is_removal || added.is_empty())) {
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

impl Step {
    /// Returns whether all changed values are the good one, which a later step still found in
    /// place.
    pub(super) fn only_moves_good_value(&self, later: &[Self], clues: &Clues) -> bool {
        clues.values.iter().any(|(from, to)| {
            let good = only_in(from, to);
            let has_good = |text: &str| words(text).any(|word| good.contains(word));
            let mut lines = self.removed.lines().chain(self.added.lines());
            writers(later, from, to)
                .iter()
                .any(|&index| has_good(&later[index].removed))
                && (has_good(&self.removed) || has_good(&self.added))
                && lines.all(|line| has_good(line) || words(line).count() < 2)
        })
    }

    /// Returns whether the evidence has a distinctive word of the change, or a key with its value.
    fn is_quoted_in(&self, evidence: &str) -> bool {
        let own = only_in(&self.added, &self.removed);
        let own = if own.is_empty() {
            only_in(&self.removed, &self.added)
        } else {
            own
        };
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

    fn can_be_config(&self) -> bool {
        let mut names = (self.removed.lines().chain(self.added.lines())).filter_map(|line| words(line).next());
        self.is_indirect && names.any(|name| !matches!(name, "replicas" | "replicaCount" | "count"))
    }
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
