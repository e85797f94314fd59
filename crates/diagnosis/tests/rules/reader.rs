//! Tests of the reader of logs: formats, records and patterns.

use std::fmt::Write as _;

use opsdeck_diagnosis::{LogLevel, LogPatterns, MAX_LINE_BYTES, MAX_PATTERNS, log_records};
use serde_json::Value;

fn formats() -> Value {
    serde_saphyr::from_str(include_str!("../../log-formats.yaml")).unwrap()
}

/// Returns the level, the message and the number of lines of each record.
fn read(log: &str) -> Vec<(Option<LogLevel>, String, usize)> {
    let records = log_records(log.lines());
    records
        .map(|it| (it.level(), it.message().into_owned(), it.lines().count()))
        .collect()
}

fn templates(log: &str) -> Vec<(String, u64)> {
    let mut patterns = LogPatterns::default();
    for record in log_records(log.lines()) {
        patterns.add(&record, "web-0");
    }
    patterns.patterns().iter().map(|it| (it.template(), it.count)).collect()
}

#[test]
fn each_format_reads_its_sample() {
    let formats = formats();
    let layouts = ["prefixes", "headers"].map(|list| formats[list].as_array().unwrap());
    let described = layouts
        .into_iter()
        .flatten()
        .map(|it| (it["sample"].as_str().unwrap().to_owned(), &it["level"]));
    let times = formats["times"].as_array().unwrap().iter();
    let times = times.map(|it| {
        (
            format!("{} ERROR no shards", it["sample"].as_str().unwrap()),
            &Value::Null,
        )
    });
    let fields = formats["fields"]["samples"].as_array().unwrap().iter();
    let fields = fields.map(|it| (it.as_str().unwrap().to_owned(), &Value::Null));
    for (sample, level) in described.chain(times).chain(fields) {
        let level = serde_json::from_value(level.clone()).unwrap_or(LogLevel::Error);
        let expected = (Some(level), "no shards".to_owned(), sample.lines().count());
        assert_eq!(read(&sample), [expected], "{sample}");
    }
}

#[test]
fn time_needs_date_and_zone() {
    for (line, time) in [
        ("2026-01-01T11:58:40Z ERROR a", Some("2026-01-01T11:58:40Z")),
        (
            "2026-01-01 11:58:40.500 UTC [7] ERROR:  a",
            Some("2026-01-01T11:58:40.5Z"),
        ),
        (
            "[2026-01-01 12:58:40 +0100] [7] [ERROR] a",
            Some("2026-01-01T11:58:40Z"),
        ),
        (
            r#"{"ts":"2026-01-01T11:58:40Z","msg":"a"}"#,
            Some("2026-01-01T11:58:40Z"),
        ),
        ("2026/01/01 11:58:40 [error] a", None),
    ] {
        let record = log_records([line]).next().unwrap();
        assert_eq!(record.time(), time.map(|time| time.parse().unwrap()), "{line}");
    }
}

#[test]
fn fields_are_unquoted() {
    for line in [r#"{"msg":"say \"a\"","try":3}"#, r#"msg="say \"a\"" try=3"#] {
        let record = log_records([line]).next().unwrap();
        let fields: Vec<_> = record.fields().collect();
        assert_eq!(fields, [("msg", "say \"a\"".into()), ("try", "3".into())]);
    }
}

#[test]
fn stack_trace_continues_its_record() {
    let log = "ERROR sync failed\nTraceback (most recent call last):\n  File \"a.py\", line 1, in f\n    raise Stale(x)\n\
               Stale: shard 7\nINFO next";
    let lines: Vec<_> = read(log)
        .into_iter()
        .map(|(_, message, lines)| (message, lines))
        .collect();
    assert_eq!(
        lines,
        [
            ("sync failed".into(), 4),
            ("Stale: shard 7".into(), 1),
            ("next".into(), 1)
        ]
    );
}

#[test]
fn numbered_frame_needs_code() {
    let records = |next: &str| read(&format!("ERROR sync failed\n{next}")).len();
    assert_eq!(records("ERROR #0 /srv/sync.php(12): run()"), 1);
    assert_eq!(records("ERROR #1 0x4f2a in main"), 1);
    assert_eq!(records("#2 main"), 1);
    assert_eq!(records("2026-01-01 11:58:40 +0000 [warn]: #0 [out] cannot flush"), 2);
}

#[test]
fn list_continues_its_record() {
    let log = "ERROR cannot load the module\n - needs version 2\nINFO next";
    assert_eq!(read(log).iter().map(|it| it.2).collect::<Vec<_>>(), [2, 1]);
}

#[test]
fn indentation_is_relative() {
    let log = "2026-01-01T11:58:40Z     one\n2026-01-01T11:58:41Z     two\n2026-01-01T11:58:41Z       below two";
    assert_eq!(read(log).iter().map(|it| it.2).collect::<Vec<_>>(), [1, 2]);
}

#[test]
fn values_become_wildcards() {
    let log = "INFO user ana has paid order 17\nINFO user bo has paid order 18\nERROR order 19 has no price";
    let expected = [
        ("user <*> has paid order <*>".into(), 2),
        ("order <*> has no price".into(), 1),
    ];
    assert_eq!(templates(log), expected);
}

#[test]
fn errors_about_other_hosts_stay_apart() {
    let log = "ERROR cannot connect to the host tracing\nERROR cannot connect to the host ledger";
    assert_eq!(templates(log).len(), 2);
}

#[test]
fn patterns_and_lines_are_limited() {
    let mut log = String::new();
    for number in 0..3 * MAX_PATTERNS {
        let word: String = number
            .to_string()
            .bytes()
            .map(|digit| char::from(digit + b'a' - b'0'))
            .collect();
        writeln!(log, "ERROR {word}").unwrap();
    }
    let patterns = templates(&log);
    assert_eq!(patterns.len(), MAX_PATTERNS + 1);
    assert_eq!(patterns[MAX_PATTERNS], ("<*>".into(), 2 * MAX_PATTERNS as u64));
    let long_word = "ä".repeat(MAX_LINE_BYTES);
    assert_eq!(read(&long_word)[0].1.len(), MAX_LINE_BYTES);
    assert_eq!(templates(&long_word)[0].0, "ä".repeat(40) + "…");
}

proptest::proptest! {
    #[test]
    fn no_line_is_lost(lines in proptest::collection::vec(r#"[ \t{}"\[\]:=|#ä\\\x1bE1a-c]{0,20}|(2026-01-01T11:58:40|ERROR |File "|\{"msg":).{0,12}"#, 0..12)) {
        let count: usize = log_records(lines.iter().map(String::as_str)).map(|it| it.lines().count()).sum();
        assert_eq!(count, lines.len());
    }
}
