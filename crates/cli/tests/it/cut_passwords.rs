//! Plants a password at each offset of long lines, so that every limit of a text falls into it.

use jiff::{SignedDuration, Timestamp};
use opsdeck_cluster::recording;
use opsdeck_diagnosis::{Cluster, ContainerRef, LogCounts, ResourceRef};
use opsdeck_domain::incidents::evidence::{findings::find_problems, logs::masked_end};
use proptest::prelude::*;
use serde_json::{Value, json};
use std::fs;

const NOW: &str = "2026-01-01T12:00:00Z";
/// No output may have so many consecutive characters of a password.
const LEAK_CHARS: usize = 8;
/// Beyond the longest quote.
const MAX_OFFSET: usize = 1100;
const LATER_LINE: &str = "closing the queue";
/// The message of each sample in `log-formats.yaml`.
const SAMPLE_MESSAGE: &str = "no shards";
pub(crate) const PASSWORD: &str = "Zq7vKx2mWp9dRt4bNc8yHs3fLg6jVe5uAo1iXk0wTn7zQr2h";

fn formats() -> Vec<String> {
    let file: Value = serde_saphyr::from_str(include_str!("../../../diagnosis/log-formats.yaml")).unwrap();
    let layouts = ["prefixes", "headers"].map(|list| file[list].as_array().unwrap());
    let samples = layouts.into_iter().flatten().map(|entry| &entry["sample"]);
    let samples = samples.chain(file["fields"]["samples"].as_array().unwrap());
    samples.map(|sample| sample.as_str().unwrap().to_owned()).collect()
}

pub(crate) fn planted(format: &str, offset: usize, password: &str) -> String {
    let filler = String::from_iter("shard ".chars().cycle().take(offset));
    format.replace(SAMPLE_MESSAGE, &format!("cannot open {filler}{password} for writing"))
}

pub(crate) fn leaked_part<'a>(output: &str, password: &'a str) -> Option<&'a str> {
    let mut parts = (LEAK_CHARS..=password.len()).map(|end| &password[end - LEAK_CHARS..end]);
    parts.find(|part| output.contains(part))
}

/// Reads a recording in which one pod has logged a line, and another has ended with it.
fn recorded(line: &str, password: &str) -> Cluster {
    let pod = |name: &str, message: &str| {
        let crashed = json!({
            "name": "app", "ready": false, "restartCount": 5, "state": {"waiting": {"reason": "CrashLoopBackOff"}},
            "lastState": {"terminated": {"exitCode": 1, "reason": "Error", "finishedAt": NOW, "message": message}},
        });
        let container = json!({"name": "app", "env": [{"name": "DB_PASSWORD", "value": password}]});
        let conditions = json!([{"type": "Ready", "status": "False"}]);
        json!({
            "apiVersion": "v1", "kind": "Pod",
            "metadata": {"namespace": "shop", "name": name, "creationTimestamp": "2026-01-01T11:00:00Z"},
            "spec": {"nodeName": "one", "containers": [container]},
            "status": {"phase": "Running", "conditions": conditions, "containerStatuses": [crashed]},
        })
    };
    let folder = tempfile::tempdir().unwrap();
    let pods = json!({"apiVersion": "v1", "kind": "List", "items": [pod("web", ""), pod("worker", line)]});
    fs::write(folder.path().join("pods.json"), pods.to_string()).unwrap();
    let logs = folder.path().join("namespaces/shop/pods/web/app/app/logs");
    fs::create_dir_all(&logs).unwrap();
    fs::write(logs.join("previous.log"), format!("{line}\n{LATER_LINE}\n")).unwrap();
    recording::read(folder.path()).unwrap().cluster
}

/// Counts a line of a ready pod that does not have the password itself.
fn counted(line: &str, container: &ContainerRef, now: Timestamp) -> LogCounts {
    let (mut counts, start) = (LogCounts::default(), now - SignedDuration::from_secs(10));
    let log = String::from_iter(line.lines().map(|line| format!("{start} {line}\n")));
    let workload = ResourceRef::new("Pod", "shop", "web");
    counts.add(
        &workload,
        container,
        start..now,
        &log,
        &Default::default(),
        str::to_owned,
    );
    counts
}

/// Searches the texts from which all answers, messages and exports are made.
fn assert_no_leak(format: &str, offset: usize, password: &str) {
    let (line, now) = (planted(format, offset, password), NOW.parse().unwrap());
    let (cluster, container) = (recorded(&line, password), ContainerRef::new("shop", "web", "app"));
    let credentials = cluster.credentials("shop");
    let findings = json!(find_problems(&cluster, now).findings).to_string();
    assert!(findings.contains("cannot open"), "{format}: {findings}");
    let stored = cluster.logs.timed_text(&container, true).unwrap();
    let live = masked_end(&format!("{line}\n{LATER_LINE}").as_str().into(), "", 10, &credentials).join("\n");
    assert!(stored.contains(LATER_LINE) && live.contains(LATER_LINE), "{format}");
    let examples = credentials.mask(&json!(counted(&line, &container, now)).to_string());
    for output in [findings, stored, live, examples] {
        assert_eq!(leaked_part(&output, password), None, "{format} at {offset}: {output}");
    }
}

#[test]
fn no_limit_shows_part_of_password() {
    // With this step, each limit leaves enough of one password to be found.
    for offset in (0..MAX_OFFSET).step_by(PASSWORD.len() - LEAK_CHARS) {
        assert_no_leak("ERROR no shards", offset, PASSWORD);
    }
}

#[test]
fn long_quote_keeps_its_reason() {
    let line = planted("FATAL no shards: ledger unavailable", 4000, PASSWORD);
    let findings = find_problems(&recorded(&line, PASSWORD), NOW.parse().unwrap()).findings;
    let quotes: Vec<_> = findings
        .iter()
        .flat_map(|it| &it.evidence)
        .map(|it| it.text.to_string())
        .collect();
    assert!(
        quotes
            .iter()
            .any(|it| it.contains(" … ") && it.contains("ledger unavailable")),
        "{quotes:?}"
    );
}

#[test]
fn word_cut_by_kubelet_is_dropped() {
    let message = format!("{:<2048}", format!("{} is refused", &PASSWORD[4..]));
    let mut cluster = recorded(&message, PASSWORD);
    cluster.logs = Default::default();
    let findings = json!(find_problems(&cluster, NOW.parse().unwrap()).findings).to_string();
    assert!(findings.contains("is refused"), "{findings}");
    assert_eq!(leaked_part(&findings, PASSWORD), None);
}

#[test]
#[ignore = "slow: diagnoses over a thousand recordings"]
fn no_offset_shows_part_of_password() {
    // The formats take turns, so each one has the password across each limit.
    let formats = formats();
    assert!(formats.len() <= PASSWORD.len() - LEAK_CHARS);
    for (offset, format) in (0..MAX_OFFSET).zip(formats.iter().cycle()) {
        assert_no_leak(format, offset, PASSWORD);
    }
}

#[test]
#[ignore = "slow: diagnoses very long lines"]
fn longest_line_shows_no_part_of_password() {
    const MAX_LINE_BYTES: usize = 16 << 10;
    for offset in (MAX_LINE_BYTES - 2 * PASSWORD.len()..MAX_LINE_BYTES).step_by(LEAK_CHARS) {
        assert_no_leak("ERROR no shards", offset, PASSWORD);
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(16))]

    #[test]
    fn no_format_shows_part_of_password(
        format in prop::sample::select(formats()),
        offset in 0..MAX_OFFSET,
        password in "[A-Z][A-Za-z0-9+/_!&-]{15,200}",
    ) {
        assert_no_leak(&format, offset, &password);
    }
}
