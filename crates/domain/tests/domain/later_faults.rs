//! Problems that begin while their workload has the incident of an alert.

use crate::closing::missing_image;
use jiff::SignedDuration;
use opsdeck_diagnosis::{Cluster, Diagnosis, Severity};
use opsdeck_domain::incidents::{
    evidence::observation::{Observation, StoredIncidents},
    lifecycle::{IncidentTracker, IncidentWrite},
    record::origin::ALERT_CAUSE,
};
use opsdeck_resources::{Issue, Verb, issue::CAUSE_LABEL};
use opsdeck_testkit::fixtures::{incident, noon};
use serde_json::json;

/// Returns whether a problem gets its own incident, if it begins some minutes after a `high` alert.
fn opens_incident(minutes: i64, severity: Severity) -> bool {
    let mut finding = missing_image();
    let since = noon() + SignedDuration::from_mins(minutes);
    (finding.since, finding.severity) = (Some(since), severity);
    let resource = &finding.resource;
    let labels = json!({"app.kubernetes.io/managed-by": "opsdeck", CAUSE_LABEL: ALERT_CAUSE});
    let mut object = json!(*incident().in_namespace("shop"));
    let patch = json!({
        "metadata": {"labels": labels, "creationTimestamp": noon()},
        "spec": {"severity": "high", "resource": {"kind": resource.kind, "namespace": "shop", "name": resource.name}},
    });
    json_patch::merge(&mut object, &patch);
    let issue: Issue = serde_json::from_value(object).unwrap();
    let mut diagnosis = Diagnosis::default();
    diagnosis.findings.push(finding);
    let observation = Observation {
        cluster: &Cluster::default(),
        diagnosis: &diagnosis,
        unread_kinds: &[],
        time: since + SignedDuration::from_secs(10),
    };
    let stored = StoredIncidents {
        issues: vec![&issue],
        own_namespace: "opsdeck",
        insight_at: &|_| None,
        is_name_used: &|_| false,
    };
    let writes = IncidentTracker::default().next_writes(observation, &stored);
    writes
        .iter()
        .any(|write| matches!(write, IncidentWrite::Update(change) if matches!(change.verb, Verb::Create(_))))
}

#[test]
fn later_problem_gets_its_own_incident() {
    assert!(opens_incident(30, Severity::High));
}

#[test]
fn simultaneous_or_worse_problem_continues_alert() {
    assert!(!opens_incident(1, Severity::High));
    assert!(!opens_incident(30, Severity::Critical));
}
