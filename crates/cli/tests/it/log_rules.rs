//! The flag `--rules`.

use opsdeck::cli::rules::Rules;
use opsdeck_testkit::model::crash_recording;
use serde_json::Value;
use std::{fs, path::Path, process::Command, time::Duration};
use tempfile::{NamedTempFile, TempDir};
use tokio::time::timeout;

pub(crate) const RULES: &str = r#"- id: licence-expired
  any: ["licence has expired"]
  unless: ["will be renewed"]
  title: licence expired
  advice: Renew the licence, and restart the pods.
  link: https://wiki.example.com/licence
"#;
pub(crate) const ADVICE: &str = "Renew the licence, and restart the pods.";
pub(crate) const LINK: &str = "https://wiki.example.com/licence";

fn file(content: &str) -> NamedTempFile {
    let file = NamedTempFile::new().unwrap();
    fs::write(&file, content).unwrap();
    file
}

/// Returns the exit code, and the output followed by the error message.
fn run(args: &[&str], rules: &Path) -> (Option<i32>, String) {
    let home = TempDir::new().unwrap();
    let mut command = Command::new(env!("CARGO_BIN_EXE_opsdeck"));
    command.env_clear().env("HOME", home.path()).env("OPSDECK_RULES", rules);
    let output = command.args(args).output().unwrap();
    let text = String::from_utf8([output.stdout, output.stderr].concat());
    (output.status.code(), text.unwrap())
}

#[test]
fn diagnose_prints_title_advice_and_link() {
    let (rules, line) = (file(RULES), "the licence has expired");
    let (recording, log) = (crash_recording(&["billing"], line), file(line));
    for input in [recording.path(), log.path()].map(|path| path.to_str().unwrap()) {
        let (status, text) = run(&["diagnose", "-f", input], rules.path());
        assert_eq!(status, Some(1), "{text}");
        for expected in [": licence expired", ADVICE, LINK] {
            assert!(text.contains(expected), "{text}");
        }
        let (_, json) = run(&["diagnose", "-ojson", "-f", input], rules.path());
        let item = &serde_json::from_str::<Value>(&json).unwrap()["items"][0];
        assert_eq!(
            [&item["cause"], &item["link"], &item["fix"]["text"]],
            ["TeamRuleMatched", LINK, ADVICE]
        );
    }
}

#[test]
fn invalid_file_stops_each_command() {
    let (invalid, folder) = (
        file(&format!("{RULES}  action: RestartDeployment")),
        TempDir::new().unwrap(),
    );
    for (path, expected) in [
        (invalid.path(), "line 7: unknown key \"action\""),
        (folder.path(), "regular file"),
        (folder.path().join("missing").as_path(), "cannot read it"),
    ] {
        for command in [&["diagnose"][..], &["fix", "--dry-run"], &["config", "check"]] {
            let (status, text) = run(command, path);
            assert_ne!(status, Some(0));
            assert!(text.contains("--rules") && text.contains(expected), "{text}");
        }
    }
}

#[tokio::test(start_paused = true)]
async fn reload_keeps_the_last_valid_rules() {
    let file = file("");
    let rules = Rules::open(file.path()).unwrap();
    let mut latest = rules.subscribe();
    tokio::spawn(rules.follow());
    for (content, is_replaced, count) in [(RULES, true, 1), ("- {id: [", false, 1), ("[]", true, 0)] {
        fs::write(&file, content).unwrap();
        let changed = timeout(Duration::from_secs(10), latest.changed()).await;
        assert_eq!(
            (changed.is_ok(), latest.borrow().count()),
            (is_replaced, count),
            "{content}"
        );
    }
}
