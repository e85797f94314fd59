//! Groups records that differ only in their values, as the Drain algorithm does.
//!
//! The crates for Drain grow with every new word, and merge two errors that differ in one word,
//! such as the name of a host.

use std::{
    collections::BTreeSet,
    hash::{BuildHasher as _, DefaultHasher, Hash as _, Hasher as _},
};

use foldhash::{HashMap, fast::FixedState};
use jiff::Timestamp;

use super::{lines::Level, records::Record};

/// Further records share one pattern for each level.
pub const MAX_PATTERNS: usize = 1000;
/// Later words do not tell two patterns apart.
const MAX_WORDS: usize = 40;
const MAX_WORD_BYTES: usize = 80;
const MAX_PODS: usize = 10;
/// Similar warnings and errors stay apart up to this number. Two errors that differ in one word
/// often have two causes, but that word is a value if there are many of them.
const MAX_VARIANTS: usize = 3;
/// Errors with the same first words have one signature.
const SIGNATURE_WORDS: usize = 12;
const WILDCARD: &str = "<*>";
/// The hash of a value.
const VALUE: u64 = 0;

/// The patterns of one or more logs. Its memory does not grow with the number of records.
#[derive(Debug, Default)]
pub struct LogPatterns {
    patterns: Vec<LogPattern>,
    /// The patterns with the same level, number of words and first word.
    similar: HashMap<(Option<Level>, usize, u64), Vec<usize>>,
    /// The hashes of the present record. A field, so that no record needs an allocation.
    hashes: Vec<u64>,
}

/// Records that differ only in their values.
#[derive(Debug)]
pub struct LogPattern {
    pub level: Option<Level>,
    pub count: u64,
    pub first_time: Option<Timestamp>,
    pub last_time: Option<Timestamp>,
    /// At most ten.
    pub pods: BTreeSet<String>,
    /// The words of the first record, and their hashes. Those that vary have the hash [`VALUE`].
    words: Vec<Box<str>>,
    hashes: Vec<u64>,
    /// True for each word that all records have had, even if it looks like a value.
    is_constant: [bool; MAX_WORDS],
}

impl LogPatterns {
    /// Counts a record of a pod. Returns the position of its pattern.
    pub fn add(&mut self, record: &Record<'_>, pod: &str) -> usize {
        let (message, level) = (record.message(), record.level());
        self.hashes.clear();
        self.hashes.extend(words(&message).map(hash));
        let position = match self.find(level) {
            Some(position) => position,
            None if self.patterns.len() < MAX_PATTERNS => self.insert(level, &message),
            None => {
                self.hashes.clear();
                self.find(level).unwrap_or_else(|| self.insert(level, ""))
            }
        };
        self.patterns[position].count(record.time(), pod, &self.hashes);
        self.patterns[position].compare_words(&message);
        position
    }

    /// Returns the patterns in the order of their first records.
    pub fn patterns(&self) -> &[LogPattern] {
        &self.patterns
    }

    fn key(&self, level: Option<Level>) -> (Option<Level>, usize, u64) {
        (level, self.hashes.len(), self.hashes.first().copied().unwrap_or(VALUE))
    }

    fn find(&self, level: Option<Level>) -> Option<usize> {
        let is_routine = level == Some(Level::Info);
        let constants = self.hashes.iter().filter(|hash| **hash != VALUE).count();
        let tolerance = if is_routine { constants * 2 / 5 } else { constants / 4 };
        let (mut closest, mut variants) = (None, 0);
        for &position in self.similar.get(&self.key(level))? {
            let differences = self.patterns[position].differences(&self.hashes);
            if differences == 0 {
                return Some(position);
            }
            if differences <= tolerance {
                variants += 1;
                if closest.is_none_or(|(least, _)| differences < least) {
                    closest = Some((differences, position));
                }
            }
        }
        let (_, position) = closest?;
        (is_routine || variants >= MAX_VARIANTS).then_some(position)
    }

    fn insert(&mut self, level: Option<Level>, message: &str) -> usize {
        let position = self.patterns.len();
        let key = self.key(level);
        self.similar.entry(key).or_default().push(position);
        self.patterns.push(LogPattern {
            level,
            count: 0,
            first_time: None,
            last_time: None,
            pods: BTreeSet::new(),
            words: words(message).map(shorten).collect(),
            hashes: self.hashes.clone(),
            is_constant: [true; MAX_WORDS],
        });
        position
    }
}

impl LogPattern {
    /// Returns the words with `<*>` in place of the values. It is not masked.
    pub fn template(&self) -> String {
        self.with_values([false; MAX_WORDS])
    }

    /// Returns the template with the values that have never varied. It is not masked.
    pub fn text(&self) -> String {
        self.with_values(self.is_constant)
    }

    fn with_values(&self, shown: [bool; MAX_WORDS]) -> String {
        if self.words.is_empty() {
            return WILDCARD.into();
        }
        let words = self.words.iter().zip(&self.hashes).zip(shown);
        let words: Vec<&str> = words
            .map(|((word, hash), is_shown)| if *hash == VALUE && !is_shown { WILDCARD } else { word })
            .collect();
        words.join(" ")
    }

    fn compare_words(&mut self, message: &str) {
        for ((first, word), is_constant) in self.words.iter().zip(words(message)).zip(&mut self.is_constant) {
            *is_constant &= **first == *word;
        }
    }

    fn differences(&self, hashes: &[u64]) -> usize {
        let pairs = self.hashes.iter().zip(hashes);
        pairs.filter(|(own, other)| **own != VALUE && own != other).count()
    }

    fn count(&mut self, time: Option<Timestamp>, pod: &str, hashes: &[u64]) {
        for (own, other) in self.hashes.iter_mut().zip(hashes) {
            if own != other {
                *own = VALUE;
            }
        }
        self.count += 1;
        self.first_time = self.first_time.into_iter().chain(time).min();
        self.last_time = self.last_time.max(time);
        if self.pods.len() < MAX_PODS && !self.pods.contains(pod) {
            self.pods.insert(pod.into());
        }
    }
}

fn words(message: &str) -> impl Iterator<Item = &str> {
    message.split_ascii_whitespace().take(MAX_WORDS)
}

fn shorten(word: &str) -> Box<str> {
    if word.len() <= MAX_WORD_BYTES {
        return word.into();
    }
    format!("{}…", &word[..word.floor_char_boundary(MAX_WORD_BYTES)]).into()
}

/// Numbers, addresses and identifiers have a digit.
fn hash(word: &str) -> u64 {
    if word.bytes().any(|byte| byte.is_ascii_digit()) {
        return VALUE;
    }
    FixedState::default().hash_one(word) | 1
}

/// Returns a hash of the first words that have only letters, or name an exception.
///
/// The patterns above depend on the order of the records. A signature compares an error with those
/// of other pods and of earlier reads, and recordings store it.
pub(crate) fn signature(line: &str) -> u64 {
    let words = line.split(|c: char| c.is_whitespace() || c == '"');
    let words = words.map(|word| word.trim_matches(|c: char| c.is_ascii_punctuation()));
    let words = words.filter(|word| {
        // With `Mon`, `Jan` or `PM` in its key, every error would be new at midnight.
        let is_of_date = word.len() <= 3 && !word.starts_with(char::is_lowercase);
        !is_of_date && (word.chars().all(char::is_alphabetic) || word.ends_with("Error") || word.ends_with("Exception"))
    });
    let mut hasher = DefaultHasher::new();
    words.take(SIGNATURE_WORDS).for_each(|word| word.hash(&mut hasher));
    hasher.finish()
}
