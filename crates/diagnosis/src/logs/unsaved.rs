//! Recognizes the lines in which any program tells that it cannot save its data.

use std::sync::LazyLock;

use aho_corasick::AhoCorasick;

use super::{
    counts::{is_positive, searcher},
    lines::Level,
    records::Record,
};
use crate::model::{settings::words, text::has_any};

/// Each line that [`holds_unsaved`] accepts has one of these.
static STEMS: LazyLock<AhoCorasick> = LazyLock::new(|| {
    searcher(&[
        "in ram",
        "memory",
        "not yet",
        "only",
        "still not",
        " lose",
        " lost",
        "unflushed",
        "unpersisted",
        "unsaved",
        "unsynced",
        "unwritten",
    ])
});

pub(super) const FAILING: &str = "cannot|can t|could not|couldn t|denied|error|errors|fail|failed|failing|failure|no space|\
                       read only|unable";
const SAVING: &str = "bgsave|dump|flush|flushing|persist|persisted|persistence|persisting|save|saved|saving|sync|\
                      write|writing";
pub(super) const RETRYING: &str = "next attempt|next retry|retry in|retrying|will retry";
/// A program does this with data that it has accepted earlier.
const FLUSHING: &str = "flush|flushing|memtable|memtables|write back|write behind";
/// A program flushes these too, and nobody misses them after a restart.
const OUTPUTS: &str = "broken pipe|connection reset|flush logs|flushing logs|log file|metrics|no buffer|response|\
                       socket|spans|stderr|stdout|tcp|telemetry|traces";
const WRITING: &str = "commit|persist|persisting|save|saving|write|writing";
const PERSISTING: &str = "persist|save|saving";
const DISK: &str = "block|blocks|disk|file|files|i o|input output|no space|page|pages|quota|segment|wal";
const ERROR_FIELDS: [&str; 2] = ["err", "error"];
/// The words of a program that holds its data in memory, and copies it to a disk.
const COPIES: &str = "aof|append only|background saving|bgsave|checkpoint|fsync|in memory|only in memory|persistence|\
                      rdb|snapshot|snapshots|to disk|journal";
const UNSAVED: &str = "unflushed|unpersisted|unsaved|unsynced|unwritten";
/// Object-relational mappers name a bug of the program with these.
const OF_MAPPERS: &str = "unsaved related|unsaved transient|unsaved value";
/// "Not saved" alone tells of a failed request, so one of these must come before [`SAVED`].
const NOT_YET: [&str; 3] = ["not yet", "not yet been", "still not"];
const SAVED: &str = "checkpointed|flushed|on disk|persisted|replicated|saved|stored|synced|uploaded|written";
const ONLY_HERE: &str = "in this process only|memory only|only copy|only in memory|only in ram|only in the heap|\
                         only in this pod|only in this process";
/// A program other than a store can save its own state, too.
const FAILED_SAVES: &str = "autosave failed|cannot checkpoint|checkpoint failed|failed to checkpoint|not persisted";
/// Redis warns at its start that a save "may fail".
const NO_FAILURES: &str = "0 errors|0 failed|can fail|could fail|may fail|might fail|no errors|without errors";
const MEMORY: &str = "in memory|in ram";
const WAITING: &str = "buffered|buffering|held|holding|only|pending|queued|until";
pub(super) const KEEPING: &str = "instead|keep|keeping|kept";
/// A cache is filled again after a restart.
pub(super) const CACHES: &str = "cache|cached|caches|caching";
const LOSING: &str = "are lost|be lost|is lost|will lose|would lose";
const ENDS: &str = "exit|exits|killed|restart|restarted|restarts|shutdown|stopped|stops";

/// The kind of program that has written a line. The more data it keeps, the less the line must say.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Keeper {
    /// A known database or broker.
    Store,
    /// No list has all stores, and this program has no data but that in its volumes.
    OfVolumes,
    Other,
}

/// Returns whether the author of a line says that it has data which would end with its process.
pub(crate) fn holds_unsaved(line: &str) -> bool {
    if !STEMS.is_match(line) {
        return false;
    }
    let all = words(line);
    let has = |phrases| has_any(&all, phrases);
    let is_in_memory = has(MEMORY) && (has(WAITING) || (has(KEEPING) && has(FAILING)));
    let is_due = |verb: &str| NOT_YET.iter().any(|not| has_any(&all, &format!("{not} {verb}")));
    let is_unsaved = (has_unsaved(&all) && !has(OF_MAPPERS)) || (has(SAVED) && SAVED.split('|').any(is_due));
    is_unsaved || (!has(CACHES) && (is_in_memory || has(ONLY_HERE) || (has(LOSING) && has(ENDS))))
}

/// "unsaved=0" and "no unsaved changes" tell the opposite.
fn has_unsaved(all: &[String]) -> bool {
    let is_zero = |at: usize| {
        all.get(at)
            .is_some_and(|word| ["0", "false", "no", "none"].contains(&word.as_str()))
    };
    let mut positions = (0..all.len()).filter(|at| has_any(&all[*at..=*at], UNSAVED));
    let is_count = |at: usize| all.get(at).is_some_and(|word| is_positive(word));
    positions.any(|at| is_count(at + 1) || !(is_zero(at + 1) || at.checked_sub(1).is_some_and(is_zero)))
}

/// Returns whether a line tells of a failed write whose data its author still has.
///
/// Any program can log "cannot save the order", and then has refused that order.
pub(crate) fn cannot_save(line: &str, keeper: Keeper) -> bool {
    let record = Record::of(line);
    let (all, told) = (words(line), told_words(&record));
    if has_any(&all, FAILED_SAVES) {
        return true;
    }
    let has = |phrases| has_any(&told, phrases);
    let has_failed = record.level() >= Some(Level::Error) || (has(FAILING) && !has(NO_FAILURES));
    let is_copy = has_any(&all, COPIES);
    let is_routine = record.level() == Some(Level::Info) || has(OUTPUTS) || has(CACHES);
    let is_flush = (has(FLUSHING) || (has(WRITING) && has(RETRYING))) && !is_routine;
    let is_of_data = match keeper {
        Keeper::Store => is_copy || is_flush || has(PERSISTING) || (has(WRITING) && has(DISK) && !is_routine),
        Keeper::OfVolumes => is_flush,
        Keeper::Other => false,
    };
    has_failed && (is_of_data || (is_copy && has_any(&all, SAVING)))
}

/// The names of fields, loggers and settings say nothing about what has happened.
fn told_words(record: &Record<'_>) -> Vec<String> {
    let errors = record.fields().filter(|(key, _)| ERROR_FIELDS.contains(key));
    let mut told = Vec::new();
    for text in errors.map(|(_, text)| text).chain([record.message()]) {
        let tokens = text.split_whitespace().filter(|it| !it.contains(['_', '=', '(']));
        told.extend(tokens.flat_map(words));
    }
    told
}
