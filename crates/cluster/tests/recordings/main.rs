//! Tests of the reader of recordings, with files as people have them, and of the journal.

#![expect(clippy::unwrap_used, reason = "a test fails by panicking")]

mod archives;
mod coverage;
mod damage;
mod failed_values;
mod journal;
mod kinds;
mod pasted;
mod released;
mod round_trip;
mod signals;
mod tables;
mod text;
mod time;
mod transcripts;

use opsdeck_cluster::recording::{self, Recording, RecordingError};
use serde_json::{Value, json};
use std::fs;
use tempfile::{NamedTempFile, TempDir};

const CREATED: &str = "2026-01-01T12:00:00Z";

fn pod(name: &str) -> Value {
    json!({
        "apiVersion": "v1", "kind": "Pod",
        "metadata": {"name": name, "namespace": "shop", "creationTimestamp": CREATED},
        "spec": {"containers": [{"name": "app", "image": "shop:9"}]},
        "status": {"phase": "Running"},
    })
}

/// Returns a list as `kubectl get -o json` prints it.
fn json_list(items: &[Value]) -> String {
    format!("{:#}\n", json!({"apiVersion": "v1", "items": items, "kind": "List"}))
}

/// Returns a pod as `kubectl get -o yaml` prints it.
fn yaml_pod(name: &str) -> String {
    format!(
        "apiVersion: v1
kind: Pod
metadata:
  name: {name}
  namespace: shop
spec:
  containers:
  - image: shop:9
    name: app
status:
  phase: Running
"
    )
}

fn yaml_list(items: &[String]) -> String {
    let items = items
        .iter()
        .map(|item| format!("- {}\n", item.trim_end().replace('\n', "\n  ")));
    format!("apiVersion: v1\nitems:\n{}kind: List\n", items.collect::<String>())
}

fn file(content: impl AsRef<[u8]>) -> NamedTempFile {
    let file = NamedTempFile::new().unwrap();
    fs::write(&file, content).unwrap();
    file
}

fn try_read(content: impl AsRef<[u8]>) -> Result<Recording, RecordingError> {
    recording::read(file(content).path())
}

#[track_caller]
fn read(content: impl AsRef<[u8]>) -> Recording {
    try_read(content).unwrap()
}

#[track_caller]
fn read_folder(files: &[(&str, &str)]) -> Recording {
    let folder = TempDir::new().unwrap();
    for (name, content) in files {
        let path = folder.path().join(name);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, content).unwrap();
    }
    recording::read(folder.path()).unwrap()
}

fn pod_names(recording: &Recording) -> Vec<&str> {
    let pods = recording.cluster.pods.iter();
    pods.filter_map(|pod| pod.metadata.name.as_deref()).collect()
}

/// Checks that a recording has these pods, and no warning.
#[track_caller]
fn assert_pods(recording: &Recording, names: &[&str]) {
    assert_eq!(
        (pod_names(recording), &recording.warnings),
        (names.to_vec(), &Vec::new())
    );
}

/// Checks that a recording has exactly one warning, which contains `text`.
#[track_caller]
fn assert_warning(recording: &Recording, text: &str) {
    let warnings = &recording.warnings;
    assert!(matches!(&warnings[..], [only] if only.contains(text)), "{warnings:#?}");
}
