//! The facts in objects, the differences between pods, the checks, and the rules that name them.

mod comparisons;
mod controllers;
mod objects;

use opsdeck_diagnosis::Finding;
use serde_json::json;

use crate::{NOW, causes::recording, diagnose};

/// Returns the only finding that is shown by default.
#[track_caller]
fn only(yaml: &str) -> Finding {
    let mut findings = shown(yaml);
    assert_eq!(findings.len(), 1, "{findings:#?}");
    findings.remove(0)
}

#[track_caller]
fn shown(yaml: &str) -> Vec<Finding> {
    let findings = diagnose(&recording(yaml), NOW.parse().unwrap()).findings;
    findings.into_iter().filter(Finding::is_relevant).collect()
}

fn clues(finding: &Finding) -> Vec<&str> {
    finding.clues.iter().map(|clue| clue.text.as_str()).collect()
}

/// Builds a warning in the namespace `shop` that has occurred nine times between two times of day.
fn warning(kind: &str, name: &str, reason: &str, [first, last]: [&str; 2], message: &str) -> String {
    let event = json!({
        "kind": "Event", "metadata": {"name": format!("{name}.{reason}"), "namespace": "shop"},
        "involvedObject": {"kind": kind, "namespace": "shop", "name": name},
        "type": "Warning", "reason": reason, "message": message, "count": 9,
        "firstTimestamp": format!("2026-01-01T{first}:00Z"), "lastTimestamp": format!("2026-01-01T{last}:00Z"),
    });
    format!("\n---\n{event}\n")
}
