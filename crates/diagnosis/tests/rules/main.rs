//! Tests of the rules: for each cause a broken and a healthy cluster.

#![expect(clippy::unwrap_used, reason = "a test fails by panicking")]

mod admission;
mod advice;
mod agreement;
mod autoscaling;
mod balancers;
mod causes;
mod certainty;
mod certificates;
mod changes;
mod classes;
mod clues;
mod commands;
mod configuration;
mod connections;
mod coverage;
mod custom;
mod decisions;
mod deletion;
mod distributions;
mod edits;
mod effects;
mod evictions;
mod evidence;
mod fallback;
mod files;
mod fixtures;
mod follow_up;
mod graph;
mod healthy;
mod helm;
mod hosts;
mod images;
mod ingress;
mod jobs;
mod layers;
mod listeners;
mod log_patterns;
mod logs;
mod mounts;
mod node_pools;
mod nodes;
mod policies;
mod probes;
mod products;
mod quotes;
mod rank;
mod reach;
mod reader;
mod rollouts;
mod runtime;
mod safety;
mod scheduling;
mod screen;
mod services;
mod signals;
mod storage;
mod team_rules;
mod translation;
mod trends;
mod trim;
mod unknown_errors;

use opsdeck_diagnosis::{Cause, Cluster, Diagnosis, Finding};
use serde_json::Value;
use trim::diagnose;

/// The present time of all tests.
const NOW: &str = "2026-01-01T12:00:00Z";

/// Diagnoses the objects of a YAML text with several documents.
#[track_caller]
fn findings(yaml: &str) -> Vec<Finding> {
    let Diagnosis { findings, .. } = diagnose(&cluster(yaml), NOW.parse().unwrap());
    findings
}

/// Diagnoses a recording that does not tell when it was made.
fn undated(yaml: &str) -> Diagnosis {
    let mut cluster = cluster(yaml);
    cluster.time_is_lower_limit = true;
    diagnose(&cluster, NOW.parse().unwrap())
}

#[track_caller]
fn cluster(yaml: &str) -> Cluster {
    let mut cluster = Cluster::default();
    for object in serde_saphyr::from_multiple::<Value>(yaml).unwrap() {
        let kind = object["kind"].as_str().unwrap().to_owned();
        assert!(cluster.add(&kind, vec![object]).unwrap(), "no rule reads {kind}");
    }
    cluster
}

/// Checks the first finding: the name of its resource and its cause.
#[track_caller]
fn assert_cause(yaml: &str, resource: &str, cause: Cause) -> Finding {
    let findings = findings(yaml);
    let first = findings.first().expect("a finding");
    assert_eq!(
        (first.resource.name.as_str(), first.cause),
        (resource, cause),
        "{first:#?}"
    );
    first.clone()
}

/// Checks that no finding is shown by default.
#[track_caller]
fn assert_healthy(yaml: &str) {
    let relevant: Vec<_> = findings(yaml).into_iter().filter(Finding::is_relevant).collect();
    assert!(relevant.is_empty(), "{relevant:#?}");
}

/// Checks that the detail, the fix or the command of a finding contains each text.
#[track_caller]
fn assert_says(finding: &Finding, texts: &[&str]) {
    let fix = finding.fix.clone().unwrap_or_default();
    let command = fix.command.map(|it| it.to_string()).unwrap_or_default();
    let all = format!("{} {} {command}", finding.detail, fix.text);
    for text in texts {
        assert!(all.contains(text), "{text:?} is not in {all:?}");
    }
}

/// Checks that a finding has only the command that shows its log.
#[track_caller]
fn assert_no_advice(finding: &Finding) {
    let fix = finding.fix.as_ref().unwrap();
    assert_eq!((fix.text.as_str(), fix.is_read_only()), ("", true));
}

/// Checks that no finding has a cause. Other findings are allowed.
#[track_caller]
fn assert_not_cause(yaml: &str, cause: Cause) {
    let findings = findings(yaml);
    assert!(findings.iter().all(|finding| finding.cause != cause), "{findings:#?}");
}

/// Returns the fields of the `spec` that the command of a finding patches.
#[track_caller]
fn patch_of(finding: &Finding) -> Value {
    let command = finding.fix.clone().unwrap().command.unwrap().to_string();
    let (_, patch) = command
        .split_once(" -p ")
        .unwrap_or_else(|| panic!("no patch: {command}"));
    serde_json::from_str::<Value>(patch.trim_matches('\'')).unwrap()["spec"].take()
}
