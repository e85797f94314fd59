//! A recording and a shard of the memory, as an earlier release has written them. Never change
//! their files.

use super::*;
use flate2::read::GzDecoder;
use jiff::Timestamp;
use opsdeck_cluster::journal::{Journal, Shard};
use opsdeck_diagnosis::{Cause, Cluster, GoodState, diagnose};
use std::{collections::BTreeMap, io, path::PathBuf};

const RECORDING: &[u8] = include_bytes!("../released/recording.tar.gz");
const SHARD: &[u8] = include_bytes!("../released/memory-12");

/// Checks that a value is written with all that was stored. It may have gained members.
fn assert_whole(stored: &Value, written: &Value, path: &str) {
    match (stored, written) {
        (Value::Object(members), _) => {
            for (name, member) in members {
                assert_whole(member, &written[name], &format!("{path}/{name}"));
            }
        }
        (Value::Array(items), Value::Array(others)) if items.len() == others.len() => {
            (items.iter().zip(others)).for_each(|(item, other)| assert_whole(item, other, path));
        }
        // Earlier releases wrote this constant into each quote. It holds no data.
        _ if path.ends_with("/quotes/source") => assert_eq!(stored, "status"),
        _ => assert_eq!(stored, written, "{path}"),
    }
}

fn files(archive: &[u8]) -> Value {
    let mut archive = tar::Archive::new(GzDecoder::new(archive));
    let files = archive.entries().unwrap().map(|entry| {
        let mut entry = entry.unwrap();
        let text = io::read_to_string(&mut entry).unwrap();
        let content = serde_json::from_str(&text).unwrap_or(Value::String(text));
        (entry.path().unwrap().into_owned(), content)
    });
    json!(files.collect::<BTreeMap<PathBuf, _>>())
}

fn at(minute: u8) -> Timestamp {
    format!("2026-01-01T12:{minute:02}:00Z").parse().unwrap()
}

#[test]
fn recording_opens_whole() {
    let (recording, mut written) = (read(RECORDING), Vec::new());
    assert_warning(&recording, "could not be read: secrets");
    recording::write(
        &recording.cluster,
        &[],
        recording.time,
        vec!["secrets".into()],
        &mut written,
    )
    .unwrap();
    let stored = files(RECORDING);
    assert!(stored["recording/signals.csv"].is_string());
    assert_whole(&stored, &files(&written), "");
}

#[test]
fn recording_keeps_its_causes() {
    let recording = read(RECORDING);
    let findings = diagnose(&recording.cluster, recording.time).findings;
    for (name, cause) in [
        ("booking-api", Cause::OutOfMemory),
        ("itinerary", Cause::ServiceSelectorMismatch),
        ("loyalty", Cause::DatabaseAuthenticationFailed),
        ("fare-search", Cause::ImageNotFound),
        ("orders", Cause::ResourceFailed),
    ] {
        let finding = findings.iter().find(|finding| finding.resource.name == name);
        assert_eq!(finding.map(|finding| finding.cause), Some(cause), "{name}");
    }
}

#[test]
fn shard_opens_whole() {
    let content = |shard: &[u8]| serde_json::from_reader::<_, Value>(GzDecoder::new(&shard[1..])).unwrap();
    let journal = Journal::default();
    journal.restore(vec![Shard::decode(SHARD).unwrap()], at(5));
    assert_whole(&content(SHARD), &content(&journal.shard(12).encode().unwrap()), "");
}

#[test]
fn shard_keeps_changes_and_healthy_state() {
    let (journal, mut cluster) = (Journal::default(), Cluster::default());
    journal.restore(vec![Shard::decode(SHARD).unwrap()], at(5));
    let entries = journal.entries(|change| change.field == "data[nginx.conf]");
    assert_eq!(
        entries[0].texts(),
        ["fast", "safe"].map(|mode| Some(format!("mode {mode};\n").repeat(60)))
    );

    // Only the kinds that a watch delivers are compared with their healthy state.
    let other =
        json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"namespace": "shop", "name": "cart"}});
    journal.record_manifests(Some(&other), Some(&other), "helm", at(5));
    journal.add_to(&mut cluster, at(5));
    let changes = Vec::from_iter(cluster.observed_changes.iter().map(|change| &*change.field));
    let expected = [
        "spec.template.spec.containers[app].image",
        "spec.template.spec.containers[app].ports[0].containerPort",
        "data[app.mode]",
        "data[nginx.conf]",
        "metadata.deletionTimestamp",
    ];
    assert_eq!(changes, expected);
    let drift = &cluster.drifts[0];
    assert_eq!(drift.source, GoodState::Healthy(at(1)));
    assert_eq!(drift.changes[0].earlier, Some(json!("web:1")));
}
