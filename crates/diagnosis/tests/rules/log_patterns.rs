//! Tests of all built-in log and message patterns, with the sample lines of their entries.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
};

use opsdeck_diagnosis::{Cause, LogRules, matching_message_ids};
use serde_json::{Value, json};

use crate::{assert_no_advice, assert_says, logs::crash};

/// The path of the volume that sample lines can name.
pub(crate) const VOLUME: &str = "/data/";

/// Returns the stem and the entries of each file in a folder of the crate.
pub(crate) fn files(folder: &str) -> impl Iterator<Item = (String, Vec<Value>)> {
    let files = fs::read_dir(format!("{}/{folder}", env!("CARGO_MANIFEST_DIR"))).unwrap();
    files.map(|file| {
        let path = file.unwrap().path();
        let entries = serde_saphyr::from_str(&fs::read_to_string(&path).unwrap()).unwrap();
        (path.file_stem().unwrap().to_str().unwrap().to_owned(), entries)
    })
}

pub(crate) fn entries() -> Vec<Value> {
    files("log-patterns").flat_map(|(_, entries)| entries).collect()
}

pub(crate) fn texts(list: &Value) -> impl Iterator<Item = &str> {
    list.as_array().into_iter().flatten().map(|text| text.as_str().unwrap())
}

fn has_phrase(phrase: &str, lines: &[&str]) -> bool {
    let rule = json!([{"id": "phrase", "any": [phrase], "title": "a", "advice": "b"}]);
    let rules = LogRules::parse(rule.to_string().as_bytes()).unwrap();
    lines
        .iter()
        .any(|line| rules.matching_ids(line, &[]).contains(&"phrase"))
}

#[test]
fn samples_select_their_pattern() {
    let rules = LogRules::default();
    let mut mistakes = check_samples(&entries(), |line| rules.matching_ids(line, &[VOLUME]));
    for (stem, entries) in files("message-patterns") {
        let found = check_samples(&entries, |message| matching_message_ids(&stem, message));
        mistakes.extend(found.iter().map(|mistake| format!("{stem}: {mistake}")));
    }
    assert!(mistakes.is_empty(), "{mistakes:#?}");
}

#[test]
fn message_entries_share_translated_keys() {
    for (stem, entries) in files("message-patterns") {
        for entry in &entries {
            for key in ["class", "cause", "reason", "advice"] {
                assert_eq!(entry[key].is_string(), entries[0][key].is_string(), "{stem}: {entry}");
            }
            for key in ["reason", "advice"] {
                assert_eq!(
                    entry[key].is_string(),
                    entry["pt-BR"][key].is_string(),
                    "{stem}: {entry}"
                );
            }
        }
    }
}

/// Returns the mistakes in the samples of entries that compete for a line.
fn check_samples<'r>(entries: &[Value], matching_ids: impl Fn(&str) -> Vec<&'r str>) -> Vec<String> {
    let (mut ids, mut mistakes) = (BTreeSet::new(), Vec::new());
    // Entries can share a list of phrases, and then also its samples.
    let mut samples = BTreeMap::<&str, Vec<&str>>::new();
    for entry in entries {
        let id = entry["id"].as_str().unwrap();
        assert!(ids.insert(id), "two patterns have the id {id}");
        assert!(texts(&entry["matches"]).count() > 0, "{id} has no sample");
        for line in texts(&entry["matches"]) {
            let found = matching_ids(line);
            if found.first() != Some(&id) {
                mistakes.push(format!("{line:?} selects {found:?}, not {id}"));
            }
        }
        let wrong = texts(&entry["misses"]).filter(|line| matching_ids(line).contains(&id));
        mistakes.extend(wrong.map(|line| format!("{id} matches {line:?}")));
        for phrase in texts(&entry["any"]).chain(texts(&entry["with"])) {
            samples.entry(phrase).or_default().extend(texts(&entry["matches"]));
        }
    }
    let uncovered = samples.iter().filter(|(phrase, lines)| !has_phrase(phrase, lines));
    mistakes.extend(uncovered.map(|(phrase, _)| format!("no sample has {phrase:?}")));
    mistakes
}

#[test]
fn samples_get_translated_advice() {
    let container = format!("{{name: app, volumeMounts: [{{name: data, mountPath: {VOLUME}}}]}}");
    for entry in entries() {
        for key in ["reason", "advice"] {
            assert_eq!(entry[key].is_string(), entry["pt-BR"][key].is_string(), "{entry}");
        }
        let has_advice = entry["advice"].is_string() || entry["adviser"].is_string();
        assert!(has_advice || entry["kind"] == "connection", "{entry}");
        // The words of a class do not make a line an error.
        let is_class = entry["kind"] == "general" || entry["kind"] == "connection";
        let level = if is_class { "ERROR " } else { "" };
        let sample = texts(&entry["matches"]).next().unwrap();
        let finding = crash(&container, "", &format!("{level}{sample}"));
        let cause = entry["cause"].as_str().unwrap_or("ApplicationCrash");
        assert_eq!(finding.cause.name(), cause, "{entry}");
        if let Some(advice) = entry["advice"].as_str().filter(|_| entry["adviser"].is_null()) {
            assert_says(&finding, &[advice]);
        }
    }
}

#[test]
fn service_bus_is_no_memory_fault() {
    let finding = crash("{name: app}", "", "Azure Service Bus error: the queue was not found");
    assert_says(&finding, &["The queue, topic, bucket or index"]);
}

#[test]
fn own_rate_limiter_is_no_quota() {
    let finding = crash("{name: app}", "", "panic: rate limiter: burst must be positive");
    assert_no_advice(&finding);
}

#[test]
fn exhausted_watches_are_no_full_disk() {
    let finding = crash("{name: app}", "", "inotify_add_watch: no space left on device");
    assert_eq!(finding.cause, Cause::ApplicationCrash);
    assert_says(&finding, &["fs.inotify.max_user_watches"]);
}

#[test]
fn phrases_match_whole_words() {
    for (phrase, line, is_match) in [
        ("rate limit", "RATE LIMIT reached", true),
        ("rate limit", "rate limiter started", false),
        ("rate limit", "accurate limit", false),
        ("rate limit", "a rate limiter hit the rate limit", true),
        ("timeout", "java.sql.SQLTimeoutException", true),
        ("timeout", "read_timeout=5", true),
        ("timeout", "TIMEOUTS", false),
        ("error 40", "error 404", false),
        ("authenticat*", "authentication is off", true),
        ("authenticat*", "unauthenticated", false),
        ("*refused", "ECONNREFUSED", true),
        ("^halted", "2026-01-01T11:59:00Z halted by the operator", true),
        ("^halted", "the job has halted", false),
        ("no space", r#"{"error":"write failed:\nno space"}"#, true),
        ("no space", "\x1b[1;31mno space\x1b[0m", true),
        ("licença expirou", "A LICENÇA EXPIROU", true),
        ("licen", "licença", false),
        ("许可证已过期", "错误许可证已过期了", true),
    ] {
        assert_eq!(has_phrase(phrase, &[line]), is_match, "{phrase} in {line}");
    }
}
