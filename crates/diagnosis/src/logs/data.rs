//! Recognizes the lines in which any program tells that it has changed, or cannot save, its data.

use std::sync::LazyLock;

use aho_corasick::AhoCorasick;

use super::{lines::Level, records::Record};
use crate::model::{settings::words, text::has_any};

/// Each line about a migration has one of these. The search is cheap enough for every line.
static STEMS: LazyLock<AhoCorasick> = LazyLock::new(|| {
    searcher(&[
        "migrat",
        "upgrad",
        "convert",
        "applie",
        "applying",
        "changeset",
        "column",
        "alter t",
        ".sql",
        "/u ",
        "schema",
        "layout",
        " format",
        " version ",
        " revision ",
        "rewr",
        "backfill",
        "encrypted",
        "encoded",
        "rehash",
        "reshard",
    ])
});
/// Each line that [`holds_unsaved`] accepts has one of these.
static UNSAVED_STEMS: LazyLock<AhoCorasick> = LazyLock::new(|| {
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

const MIGRATING: &str = "applied|applying|converted|converting|executed|executing|migrated|migrating|ran|running|run|\
                         upgraded|upgrading|performed|completed|complete|done|finished|ok|backfilled|backfilling|\
                         rewriting|rewritten|rewrote|re encoded|re encrypted|reencoded|reencrypted|rehashed|\
                         resharded";
const DATA: &str = "changeset|changesets|data|database|db|migrate|migrated|migrating|migration|migrations|records|\
                    rows|schema|sql|storage|store|table|tables|entries|keys|passwords";
/// Verbs that tell of a migration without the word for it.
const REWRITING: &str = "backfilled|backfilling|converted|converting|migrated|migrating|rewriting|rewritten|rewrote|\
                         upgraded|upgrading|re encoded|re encrypted|reencoded|reencrypted|rehashed|resharded";
const MIGRATIONS: &str = "changeset|changesets|migrate|migration|migrations|sql";
/// Phrases that tell of one certain step, without a number.
const STEPS: &str = "added column|alter table|applied migration|applying migration|column dropped|column renamed|\
                     drop column|dropped column|executing migration|new format|new layout|new schema|rename column|\
                     renamed column|running changeset|running upgrade";
/// The names of the structure of stored data. Its version rises only with a migration.
const STRUCTURE: &str = "data format|data version|database format|database revision|database version|db revision|\
                         db version|disk format|file format|format version|layout|schema|storage format|store format";
const CHANGED: &str = "advanced|bumped|changed|moved|now|raised|updated";
const COLUMN_CHANGES: &str = "dropped|dropping|removed|renamed|renaming";
/// A clause with one of these warns against the way back, and does not deny the step before it.
const WAY_BACK: &str = "downgrade|earlier|older|previous|reversible|roll back|rollback|rolled back|undone";
const NEGATIONS: &str = "cannot|not";
const NOTHING: &str = "already|could not|current version|disabled|dry run|failed|no change|no changes|no migration|\
                       no migrations|no new|no pending|not applied|not needed|nothing|skip|skipping|unapplied|\
                       up to date|waiting|would";
const STORED: &str =
    "collection|collections|column|columns|database|db|documents|index|records|rows|schema|table|tables";
const CHANGE_STEMS: [&str; 18] = [
    "affected",
    "added",
    "alter",
    "backfill",
    "changed",
    "convert",
    "delet",
    "drop",
    "merg",
    "moved",
    "remov",
    "renam",
    "rewr",
    "split",
    "sync",
    "transform",
    "truncat",
    "updated",
];
const UNCHANGED: &str = "0 applied|0 changes|0 migrations|0 rows|already|applied 0|dry run|is current|no change|no changes|\
                         no migration|no migrations|no new|no pending|nothing|unchanged|up to date";
/// The fields of a structured line that hold the version or the number of steps.
const STEP_FIELDS: &str =
    "applied|converted|count|file|id|migrated|migration|name|performed|revision|rows|step|to|version";
const TIME_UNITS: [&str; 7] = ["ms", "s", "sec", "seconds", "ns", "us", "µs"];

pub(super) const FAILING: &str = "cannot|can t|could not|couldn t|denied|error|errors|fail|failed|failing|failure|no space|\
                       read only|unable";
const SAVING: &str = "bgsave|dump|flush|flushing|persist|persisted|persistence|persisting|save|saved|saving|sync|\
                      write|writing";
pub(super) const RETRYING: &str = "next attempt|next retry|retry in|retrying|will retry";
/// A program does this with data that it has accepted earlier.
const FLUSHING: &str = "flush|flushing|memtable|memtables|write back|write behind";
/// A program flushes these too, and nobody misses them after a restart.
const OUTPUTS: &str = "broken pipe|connection reset|flush logs|flushing logs|metrics|no buffer|response|socket|spans|\
                       stderr|stdout|tcp|telemetry|traces";
const WRITING: &str = "commit|persist|persisting|save|saving|write|writing";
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
const FAILED_SAVES: &str = "autosave failed|cannot checkpoint|checkpoint failed|failed to checkpoint";
/// Redis warns at its start that a save "may fail".
const POSSIBILITIES: &str = "can fail|could fail|may fail|might fail";
const MEMORY: &str = "in memory|in ram";
const WAITING: &str = "buffered|buffering|held|holding|only|pending|queued|until";
const KEEPING: &str = "instead|keep|keeping|kept";
/// A cache is filled again after a restart.
pub(super) const CACHES: &str = "cache|cached|caches|caching";
const LOSING: &str = "are lost|be lost|is lost|will lose|would lose";
const ENDS: &str = "exit|exits|killed|restart|restarted|restarts|shutdown|stopped|stops";

pub(super) fn searcher(stems: &[&str]) -> AhoCorasick {
    let searcher = AhoCorasick::builder().ascii_case_insensitive(true).build(stems);
    searcher.expect("the stems are few and short")
}

/// Returns whether a line without time tells that a migration has changed stored data.
///
/// Tools print "Running migrations" at each start, so a line counts only if it names a step.
pub(crate) fn is_migration(line: &str) -> bool {
    // With this label, PostgreSQL quotes a statement that has failed.
    if !STEMS.is_match(line) || line.contains("STATEMENT: ") {
        return false;
    }
    let record = Record::of(line);
    let mut text = counted_message(&record);
    let is_step_field = |key: &str| STEP_FIELDS.split('|').any(|it| it == key);
    for (_, value) in record.fields().filter(|(key, _)| is_step_field(key)) {
        text = format!("{text} {value}");
    }
    let all = words(&text);
    let (step, rest) = text.split_once([';', ',']).unwrap_or((&text, ""));
    let (step, rest) = (words(step), words(rest));
    // In "converted 12 rows, originals not kept", the second clause denies something else.
    if has_any(&step, NEGATIONS) || has_any(&step, NOTHING) || (has_any(&rest, NOTHING) && !has_any(&rest, WAY_BACK)) {
        return false;
    }
    let tokens: Vec<&str> = text.split_whitespace().collect();
    let names_step = tokens.iter().any(|token| is_step_name(token)) || names_migration(&tokens);
    let is_of_data = has_any(&all, MIGRATIONS) || (has_any(&all, REWRITING) && has_any(&all, DATA));
    let has_changed = has_any(&all, CHANGED)
        || has_any(&all, REWRITING)
        || text.contains(" -> ")
        || (has_any(&all, "from") && has_any(&all, "to"));
    is_bare_step(line)
        || (has_any(&all, STRUCTURE) && has_changed && has_positive_number(&tokens))
        || (has_any(&all, "column") && has_any(&all, COLUMN_CHANGES))
        || has_any(&all, STEPS)
        || (has_any(&all, MIGRATING) && (names_step || (is_of_data && has_positive_number(&tokens))))
}

/// Returns whether a line tells of any change of stored data.
pub(crate) fn changes_data(line: &str) -> bool {
    let all = words(line);
    let is_change = |word: &String| CHANGE_STEMS.iter().any(|stem| word.starts_with(stem));
    has_any(&all, STORED) && all.iter().any(is_change) && !has_any(&all, NEGATIONS) && !has_any(&all, NOTHING)
}

/// Returns whether a line tells that a step has found nothing to change.
pub(crate) fn leaves_data(line: &str) -> bool {
    has_any(&words(line), UNCHANGED)
}

/// Returns a message with the count at its start, which the reader takes for a part of the header.
pub(super) fn counted_message(record: &Record<'_>) -> String {
    let message = &*record.line.message;
    let header = record.line.text.strip_suffix(message).unwrap_or_default();
    match header.split_whitespace().next_back() {
        Some(count) if count.bytes().all(|byte| byte.is_ascii_digit()) => format!("{count} {message}"),
        _ => message.into(),
    }
}

/// Recognizes the steps of golang-migrate, goose and Rails, which are no sentences. Their first
/// words can look like the header of a line, so this reads all of it.
fn is_bare_step(line: &str) -> bool {
    let tokens: Vec<&str> = line.split_whitespace().collect();
    (0..tokens.len()).any(|start| match tokens[start..] {
        ["OK", file, ..] => is_step_name(file),
        [version, name, "migrated" | "migrating", ..] if name.ends_with(':') && is_positive(version) => true,
        [step, ..] => step.strip_suffix("/u").is_some_and(is_positive),
        [] => false,
    })
}

/// Recognizes `shop.0007_split_name` and `V7__total.sql`.
fn is_step_name(token: &str) -> bool {
    token.split(['.', '/']).any(|part| {
        let (number, name) = part.split_once('_').unwrap_or_default();
        let is_number = is_positive(number.trim_start_matches('V')) && (number.len() > 2 || number.starts_with('V'));
        is_number && name.trim_start_matches('_').starts_with(char::is_alphabetic)
    })
}

/// Recognizes "migration split_names", whose step has no number.
fn names_migration(tokens: &[&str]) -> bool {
    let is_name = |token: &str| token.contains(['_', '-']) && !token.contains('=') && words(token).len() > 1;
    (tokens.windows(2)).any(|pair| pair[0].eq_ignore_ascii_case("migration") && is_name(pair[1]))
}

pub(super) fn is_positive(text: &str) -> bool {
    text.bytes().all(|byte| byte.is_ascii_digit()) && text.bytes().any(|byte| byte != b'0')
}

/// Returns whether the first number that is no time is a version, or a count above zero.
fn has_positive_number(tokens: &[&str]) -> bool {
    let bare: Vec<&str> = (tokens.iter())
        .map(|token| token.rsplit('=').next().unwrap_or_default())
        .map(|token| token.trim_matches(|c: char| !c.is_alphanumeric()))
        .collect();
    let mut numbers = bare.iter().enumerate().filter_map(|(position, token)| {
        let number = token
            .rsplit("::")
            .find(|part| part.contains(|c: char| c.is_ascii_digit()))?;
        let number = number.trim_start_matches(['v', 'V']);
        let is_duration = bare.get(position + 1).is_some_and(|next| TIME_UNITS.contains(next));
        let is_number = number.bytes().all(|byte| byte.is_ascii_digit() || byte == b'.');
        (is_number && !is_duration).then_some(number)
    });
    numbers
        .next()
        .is_some_and(|number| is_positive(&number.replace('.', "")))
}

/// Returns whether the author of a line says that it has data which would end with its process.
pub(crate) fn holds_unsaved(line: &str) -> bool {
    if !UNSAVED_STEMS.is_match(line) {
        return false;
    }
    let all = words(line);
    let has = |phrases| has_any(&all, phrases);
    let is_in_memory = has(MEMORY) && (has(WAITING) || (has(KEEPING) && has(FAILING)));
    let is_due = |verb: &str| NOT_YET.iter().any(|not| has_any(&all, &format!("{not} {verb}")));
    let is_unsaved = (has(UNSAVED) && !has(OF_MAPPERS)) || (has(SAVED) && SAVED.split('|').any(is_due));
    is_unsaved || (!has(CACHES) && (is_in_memory || has(ONLY_HERE) || (has(LOSING) && has(ENDS))))
}

/// Returns whether a line tells that a program holds data which it could not write to its disk.
///
/// A client also logs "cannot save the order", so `keeps_data` is true only for a data store.
pub(crate) fn is_unsaved(line: &str, keeps_data: bool) -> bool {
    let all = words(line);
    let (is_saving, is_copy) = (has_any(&all, SAVING), has_any(&all, COPIES));
    let has_failed = has_any(&all, FAILING) && !has_any(&all, POSSIBILITIES);
    holds_unsaved(line)
        || has_any(&all, "not persisted")
        || has_any(&all, FAILED_SAVES)
        || (has_failed && is_saving && is_copy)
        || (has_failed && keeps_data && (is_copy || has_any(&all, "persist|save|saving")))
}

/// Returns whether a line tells of a failed write whose data the program still has.
///
/// Any program can fail to write an uploaded file, so `keeps_data` is true only for a data store.
pub(crate) fn is_failed_flush(line: &str, keeps_data: bool) -> bool {
    let record = Record::of(line);
    // The names of fields, loggers and settings say nothing about what has happened.
    let errors = record.fields().filter(|(key, _)| ERROR_FIELDS.contains(key));
    let texts: Vec<_> = [record.message()]
        .into_iter()
        .chain(errors.map(|(_, text)| text))
        .collect();
    let tokens = texts.iter().flat_map(|text| text.split_whitespace());
    let all: Vec<String> = tokens
        .filter(|it| !it.contains(['_', '=', '(']))
        .flat_map(words)
        .collect();
    let has = |phrases| has_any(&all, phrases);
    let has_failed = match record.level() {
        Some(Level::Info) => false,
        Some(Level::Error | Level::Fatal) => true,
        Some(Level::Warning) | None => has(FAILING) && !has(POSSIBILITIES),
    };
    let is_pending_write = has(WRITING) && (has(RETRYING) || (keeps_data && has(DISK)));
    has_failed && (has(FLUSHING) || is_pending_write) && !has(OUTPUTS) && !has(CACHES)
}
