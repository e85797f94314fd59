//! Recognizes a change of stored data that its program does not call a migration.
//!
//! Each program has its own verb for it. But the verbs of a usual start are few, so any other one
//! counts if the line also counts items or raises a version.

use super::{
    counts::{counted_message, is_plural, is_positive, words_and_numbers},
    grouping::signature,
    lines::Level,
    migrations::is_denied,
    records::Record,
    requests::Request,
};
use crate::model::{settings::words, text::has_any};

/// A program migrates within this many lines of its start.
const START_LINES: usize = 30;
/// A line that a program repeats more often tells of its daily work.
const MAX_REPEATS: usize = 2;
const SERVING: &str = "accepting connections|listening|ready for|ready to|serving";

const STORED: &str =
    "collection|collections|column|columns|database|db|documents|index|records|rows|schema|table|tables";
const CHANGE_STEMS: &str = "added|affected|alter|backfill|changed|convert|delet|drop|merg|moved|remov|renam|rewr|split|\
                            transform|truncat|updated";
const SCHEMA_SYNCS: &str = "in sync|schema sync|schema synced|schema synchronization|schema synchronized";
const UNCHANGED: &str = "0 applied|0 changes|0 migrations|0 rows|already|applied 0|dry run|is current|no change|no changes|\
                         no migration|no migrations|no new|no pending|nothing|unchanged|up to date";
const IRREGULAR_VERBS: &str = "broke|cut|gone|now|overwritten|overwrote|put|rebuilt|recast|redid|redone|reset|rewritten|\
                               rewrote|shrank|shrunk|split|swept|taken|threw|thrown|took|written back";
/// In "repack finished", the word before it tells what was done.
const ENDED: &str = "complete|completed|done|finished";
const ROUTINE_STEMS: &str = "accept|allocat|analy|assign|attach|authenticat|backed|backup|boot|bundl|cach|check|claim|\
                             clean|clos|collect|compil|configur|connect|consum|copi|count|creat|declar|deliver|detect|\
                             disabl|discover|download|dump|enabl|establish|evict|expect|expir|export|fail|fetch|flush|\
                             follow|found|generat|handl|health|hydrat|identif|ignor|index|init|install|launch|load|\
                             mapp|match|mount|open|pars|pass|pending|poll|pre|prim|process|prun|publish|pull|queu|\
                             read|receiv|recover|refresh|regist|reload|remain|render|replay|request|resolv|restor|\
                             resum|retr|return|run|sav|scan|schedul|seed|send|serv|setting|spawn|startup|stop|\
                             subscrib|support|sync|test|track|upload|used|using|valid|verif|warm|warning|watch";
/// The things that a start counts, and that are no stored data.
const PARTS: &str = "assertions|assets|attempts|backends|beans|bytes|certificates|checks|clients|connections|cores|\
                     cpus|days|dependencies|endpoints|errors|features|flags|handlers|hooks|hosts|hours|interfaces|\
                     issues|jobs|listeners|locales|middlewares|millis|milliseconds|minutes|modules|ms|nodes|options|\
                     packages|peers|plugins|processes|replicas|requests|retries|routes|rules|s|seconds|secs|servers|\
                     services|settings|tasks|templates|tests|threads|translations|upstreams|variables|warnings|\
                     workers";

/// Returns the line in which a Job or an init container tells of a change.
///
/// Such a step exists to do something, so a count of rows needs no verb.
pub(crate) fn change_in_step<'a>(lines: &[&'a str]) -> Option<&'a str> {
    first_change(lines, Verb::None)
}

/// Returns the line in which a program tells of a change before it serves.
pub(crate) fn change_at_start<'a>(lines: &[&'a str]) -> Option<&'a str> {
    let serves = |line: &str| Request::of(line).status.is_some() || has_any(&words(line), SERVING);
    let start: Vec<&str> = (lines.iter().copied().take(START_LINES))
        .take_while(|line| !serves(line))
        .collect();
    let line = first_change(&start, Verb::Unusual)?;
    let own = signature(line);
    let repeats = lines.iter().filter(|other| signature(other) == own).count();
    (repeats <= MAX_REPEATS).then_some(line)
}

/// How much the verb of a clause speaks for a change.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Verb {
    Routine,
    None,
    Unusual,
}

fn first_change<'a>(lines: &[&'a str], needed: Verb) -> Option<&'a str> {
    let line = lines.iter().copied().find(|line| changes_data(line, needed))?;
    let has_found_nothing = lines.iter().any(|line| has_any(&words(line), UNCHANGED));
    (!has_found_nothing).then_some(line)
}

fn changes_data(line: &str, needed: Verb) -> bool {
    let record = Record::of(line);
    let message = counted_message(&record);
    let is_query_result = (line.starts_with('(') && line.ends_with(" rows)")) || line.contains(" rows in set");
    if record.level() >= Some(Level::Error) || is_denied(&message) || is_query_result {
        return false;
    }
    // In "loaded 3 shops and 40 products", the verb is also that of the second clause.
    let mut last_verb = Verb::None;
    let clauses = message.replace(" and ", ", ").replace("; ", ", ").replace(". ", ", ");
    for clause in clauses.split(", ").map(|text| Clause::read(text, &record)) {
        if clause.verb != Verb::None {
            last_verb = clause.verb;
        }
        if clause.names_storage && clause.names_change {
            return true;
        }
        let verb_suffices = clause.verb == Verb::Unusual || (clause.names_storage && last_verb >= needed);
        if clause.has_extent && verb_suffices {
            return true;
        }
    }
    false
}

/// A part of a message, with the fields of its record.
struct Clause {
    verb: Verb,
    /// The clause has a word such as "table" or "rows".
    names_storage: bool,
    /// The clause has a word such as "renamed" or "dropped".
    names_change: bool,
    /// The clause counts items or raises a version.
    has_extent: bool,
}

impl Clause {
    fn read(text: &str, record: &Record<'_>) -> Self {
        // The name of a setting, such as `table_open_cache`, is no word.
        let tokens: Vec<&str> = text.split(' ').filter(|token| !token.contains('_')).collect();
        let all = words_and_numbers(&tokens.join(" "));
        let counts_in_field = record.fields().any(|(key, value)| is_data(key) && is_positive(&value));
        Self {
            verb: verb_of(&all),
            names_storage: has_any(&all, STORED) || record.fields().any(|(key, _)| has_any(&words(key), STORED)),
            names_change: all.iter().any(|word| has_stem(word, CHANGE_STEMS)) || has_any(&all, SCHEMA_SYNCS),
            has_extent: counts_in_field || counts_data(&all) || raises_version(text),
        }
    }
}

fn verb_of(all: &[String]) -> Verb {
    let is_routine = |word: &String| has_stem(word, ROUTINE_STEMS);
    match main_verb(all) {
        Some(verb) if is_routine(verb) => Verb::Routine,
        Some(_) => Verb::Unusual,
        None if has_any(all, IRREGULAR_VERBS) => Verb::Unusual,
        None if all.iter().any(|word| is_routine(word) && !is_plural(word)) => Verb::Routine,
        None if has_any(all, ENDED) => Verb::Unusual,
        None => Verb::None,
    }
}

/// Returns "loading" for "loading 3 archived lists", and "loaded" for "3 packing lists loaded".
fn main_verb(all: &[String]) -> Option<&String> {
    let is_verb = |word: &&String| {
        let is_auxiliary = word.starts_with("start") || has_stem(word, ENDED);
        word.len() > 4 && (word.ends_with("ed") || word.ends_with("ing")) && !is_auxiliary
    };
    let count = all.iter().position(|word| is_positive(word)).unwrap_or(all.len());
    all[..count].iter().find(is_verb).or_else(|| all.iter().rfind(is_verb))
}

fn has_stem(word: &str, stems: &str) -> bool {
    stems.split('|').any(|stem| word.starts_with(stem))
}

fn is_data(word: &str) -> bool {
    is_plural(word) && !has_any(&words(word), PARTS)
}

/// Recognizes "412 parcels" and "412 stored parcels".
fn counts_data(all: &[String]) -> bool {
    let mut numbers = all.iter().enumerate().filter(|(_, word)| is_positive(word));
    numbers.any(|(at, _)| {
        let mut next = all[at + 1..].iter().take(3);
        let noun = next.find(|word| is_plural(word) || has_any(&words(word), PARTS));
        noun.is_some_and(|noun| is_data(noun))
    })
}

/// Recognizes "v2 -> v3" and "to v3". A version with dots is that of the program.
fn raises_version(clause: &str) -> bool {
    let tokens: Vec<&str> = clause.split_whitespace().collect();
    tokens.windows(2).any(|pair| {
        let version = pair[1].trim_end_matches(['.', ':', ')']).strip_prefix('v');
        ["->", "=>", "→", "into", "to"].contains(&pair[0]) && version.is_some_and(is_positive)
    })
}
