//! Recognizes the lines in which any program tells that it has changed the form of its data.

use std::sync::LazyLock;

use aho_corasick::AhoCorasick;

use super::{
    counts::{counted_message, is_positive, searcher},
    records::Record,
};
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
/// The fields of a structured line that hold the version or the number of steps.
const STEP_FIELDS: &str =
    "applied|converted|count|file|id|migrated|migration|name|performed|revision|rows|step|to|version";
const TIME_UNITS: [&str; 7] = ["ms", "s", "sec", "seconds", "ns", "us", "µs"];

/// How clearly a line tells of a migration. The clearest sign comes first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Sign {
    Explicit,
    /// A completed Job or init container has changed data.
    ChangeInStep,
    /// The program has changed something at its start. It counts only for a workload that has data.
    ChangeAtStart,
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
    if is_denied(&text) {
        return false;
    }
    let all = words(&text);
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

/// Returns whether a message says that its step has not happened.
pub(super) fn is_denied(message: &str) -> bool {
    let (step, rest) = message.split_once([';', ',']).unwrap_or((message, ""));
    let (step, rest) = (words(step), words(rest));
    // In "converted 12 rows, originals not kept", the second clause denies something else.
    has_any(&step, NEGATIONS) || has_any(&step, NOTHING) || (has_any(&rest, NOTHING) && !has_any(&rest, WAY_BACK))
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
