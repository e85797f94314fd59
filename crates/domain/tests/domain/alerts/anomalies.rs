//! Anomalies as alerts, and their ends.

use super::{Joined, Opened, Outcome, Repeated, Store, inventory};
use jiff::{SignedDuration, Timestamp};
use opsdeck_domain::incidents::{
    evidence::signals,
    lifecycle::from_alerts::anomaly::{Correlation, alert},
};
use opsdeck_resources::{Anomaly, Severity};
use opsdeck_testkit::fixtures::noon;
use serde_json::json;

fn anomaly(signal: &str, [kind, namespace, name]: [&str; 3], at: Timestamp) -> Anomaly {
    let resource = json!({"kind": kind, "namespace": namespace, "name": name});
    let manifest = json!({
        "apiVersion": "platform.chatcli.io/v1alpha1", "kind": "Anomaly",
        "metadata": {"name": "one", "namespace": "shop", "creationTimestamp": at},
        "spec": {"source": "webhook", "signalType": signal, "resource": resource, "value": "password=hunter2"},
    });
    serde_json::from_value(manifest).unwrap()
}

fn send(store: &mut Store, signal: &str) -> Outcome {
    let anomaly = anomaly(signal, ["Deployment", "shop", "checkout"], store.now);
    store.store(&[alert(&anomaly, "default", &inventory(), store.now).unwrap()])[0]
}

#[test]
fn anomalies_of_workload_share_incident() {
    let mut store = Store::new();
    assert_eq!(
        ["latency", "oom_kill"].map(|signal| send(&mut store, signal)),
        [Opened, Joined]
    );
    let issue = &store.issues[0];
    assert_eq!(
        (&*issue.spec.signal_type, issue.spec.source.as_str()),
        ("latency", "webhook")
    );
    assert_eq!((&issue.spec.severity, issue.spec.risk_score), (&Severity::Critical, 80));
    assert_eq!(
        ["oom_kill", "cpu_high"].map(|signal| signals::matches(issue, signal)),
        [true, false]
    );
    assert!(!json!(issue).to_string().contains("hunter2"));
}

#[test]
fn incident_ends_after_last_anomaly() {
    let mut store = Store::new();
    send(&mut store, "latency");
    store.wait(9);
    assert_eq!(send(&mut store, "latency"), Repeated);
    store.wait(9);
    assert_eq!(store.states(), ["Detected"]);
    store.wait(1);
    assert_eq!(store.states(), ["Resolved"]);
    send(&mut store, "latency");
    assert_eq!(store.states(), ["Detected"]);
}

#[test]
fn earlier_anomaly_reopens_no_repaired_incident() {
    let mut store = Store::new();
    send(&mut store, "latency");
    store.repair("low");
    store.wait(30);
    assert_eq!(store.states(), ["Resolved"]);
}

#[test]
fn unusable_anomaly_names_reason() {
    for (object, minutes, reason) in [
        (["Deployment", "bank", "web"], 0, "resource-outside-namespace"),
        (["Node", "shop", "n1"], 0, "resource-outside-namespace"),
        (["Deployment", "shop", "web"], 61, "older-than-one-hour"),
        (["Deployment", "shop", "a b"], 0, "invalid-resource"),
    ] {
        let now = noon() + SignedDuration::from_mins(minutes);
        let refusal = alert(&anomaly("latency", object, noon()), "default", &inventory(), now);
        assert_eq!(refusal.unwrap_err(), Correlation::Suppressed(reason));
    }
}
