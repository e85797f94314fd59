//! Alerts whose end never arrives.

use super::{Store, firing, labelled};
use jiff::SignedDuration;
use opsdeck_diagnosis::Cluster;
use opsdeck_domain::incidents::{
    alerts::{
        Inventory,
        Outcome::{Ignored, Opened},
        listing::{ListedAlerts, Listing},
        stored::{alerts, is_firing, state},
    },
    lifecycle::from_alerts::evidence::AlertEvidence,
};
use opsdeck_resources::{
    Typed as _, Verb,
    issue::{CAUSE_LABEL, annotation::RECOVERED_AT},
};
use opsdeck_testkit::fixtures::noon;
use serde_json::{Value, json};
use std::slice;

impl Store {
    /// Lets the diagnosis take over the first incident, and see its workload serve again.
    fn recover(&mut self) {
        let metadata = json!({"labels": {CAUSE_LABEL: "ApplicationCrash"}, "annotations": {RECOVERED_AT: self.now}});
        self.write(&self.issues[0].address(), Verb::Patch(json!({ "metadata": metadata })));
    }

    /// Applies the list of an Alertmanager that has started this many minutes after noon.
    fn list(&mut self, listed: &mut ListedAlerts, started: i64, alerts: &[Value]) {
        let started_at = noon() + SignedDuration::from_mins(started);
        let listing = Listing::parse(json!(alerts).to_string().as_bytes(), started_at).unwrap();
        for change in listed.update(&listing, self.issues.iter(), self.now) {
            self.write(&change.address, change.verb);
        }
        self.wait(0);
    }
}

fn with_query(name: &str, query: &str) -> Value {
    let encode = |c: char| match c {
        ' ' => "+".into(),
        c if c.is_alphanumeric() || c == '_' => c.to_string(),
        c => format!("%{:02X}", u32::from(c)),
    };
    let (mut alert, query) = (firing(name, 0), query.chars().map(encode).collect::<String>());
    alert["generatorURL"] = format!("http://prometheus/graph?g0.expr={query}&g0.tab=1").into();
    alert
}

/// Returns a CronJob whose Job `backup-1` has failed at noon.
fn backups(last_success_minute: i64) -> Cluster {
    let cron_job = json!({
        "metadata": {"name": "backup", "namespace": "shop"},
        "spec": {"schedule": "* * * * *", "jobTemplate": {"spec": {"template": {}}}},
        "status": {"lastSuccessfulTime": noon() + SignedDuration::from_mins(last_success_minute)},
    });
    let owner = json!({"apiVersion": "batch/v1", "kind": "CronJob", "name": "backup", "uid": "1", "controller": true});
    let job = json!({
        "metadata": {"name": "backup-1", "namespace": "shop", "ownerReferences": [owner]},
        "status": {"conditions": [{"type": "Failed", "status": "True", "lastTransitionTime": noon()}]},
    });
    let mut cluster = Cluster::default();
    cluster.add("CronJob", vec![cron_job]).unwrap();
    cluster.add("Job", vec![job]).unwrap();
    cluster
}

#[test]
fn recovery_outweighs_only_alerts_about_state() {
    for (name, query, is_outweighed) in [
        ("KubePodCrashLooping", "", true),
        (
            "Own",
            r#"kube_deployment_status_replicas_available{a=~"b{2}c"} == 0"#,
            true,
        ),
        (
            "Own",
            "sum by (pod) (rate(kube_pod_container_status_restarts_total[5m] offset 1h)) > 1e-3",
            true,
        ),
        ("Own", "kube_pod_status_ready == 0 and on (pod) kube_pod_owner", true),
        ("Own", "queue_length / on (a) kube_deployment_spec_replicas > 9", false),
        ("Own", r#"kube_pod_status_ready or {__name__="errors"}"#, false),
        ("Own", r#"errors{source="kube_pod_status_ready"}"#, false),
        (
            "KubeHpaMaxedOut",
            "kube_horizontalpodautoscaler_spec_max_replicas",
            false,
        ),
        ("Own", "", false),
    ] {
        let mut store = Store::new();
        store.send(&[with_query(name, query)]);
        store.wait(60);
        store.recover();
        store.wait(1);
        assert!(is_firing(&store.issues[0]), "{name} {query}");
        store.wait(1);
        assert_eq!(!is_firing(&store.issues[0]), is_outweighed, "{name} {query}");
        assert_eq!(
            alerts(&store.issues[0])[0].summary.contains("has recovered"),
            is_outweighed
        );
    }
}

#[test]
fn outweighed_alert_counts_when_repeated() {
    let mut store = Store::new();
    let alert = [with_query("TooFew", "kube_deployment_status_replicas_available < 3")];
    store.send(&alert);
    store.recover();
    store.wait(2);
    store.repair("medium");
    store.wait(240);
    assert_eq!(store.send(&alert), [Opened]);
    store.wait(240);
    assert_eq!(store.states(), ["Resolved", "Detected"]);
}

#[test]
fn later_run_ends_alert_of_job() {
    for (rule, expected) in [("KubeJobFailed", "Resolved"), ("BackupIncomplete", "Detected")] {
        let (mut store, alert) = (Store::new(), [labelled(&format!("alertname={rule} job_name=backup-1"))]);
        assert_eq!(store.send_with(&Inventory::new(&backups(-1)), &alert), [Opened]);
        let issue = &store.issues[0];
        let evidence = AlertEvidence::collect(store.issues.iter(), &backups(1), store.now);
        let change = evidence.of(issue).unwrap().next_write(issue, None).unwrap();
        if change.address == issue.address() {
            store.write(&change.address, change.verb);
        }
        store.wait(720);
        assert_eq!(store.states(), [expected]);
        let outcomes = store.send_with(&Inventory::new(&backups(1)), &alert);
        assert_eq!(outcomes == [Ignored], expected == "Resolved");
    }
}

#[test]
fn only_once_listed_alerts_end() {
    let (mut store, mut listed) = (Store::new(), ListedAlerts::default());
    let [silenced, of_grafana] = ["deployment=a", "deployment=b"].map(labelled);
    store.send(&[silenced.clone(), of_grafana]);
    store.list(&mut listed, 0, slice::from_ref(&silenced));
    assert_eq!(store.states(), ["Detected", "Detected"]);
    store.list(&mut listed, 0, &[]);
    assert_eq!(store.states(), ["Resolved", "Detected"]);
}

#[test]
fn restarted_alertmanager_gets_time_to_refill() {
    let (mut store, mut listed, alert) = (Store::new(), ListedAlerts::default(), [firing("Slow", 0)]);
    store.send(&alert);
    store.list(&mut listed, -60, &alert);
    for (minutes, expected) in [(0, "Detected"), (4, "Detected"), (1, "Resolved")] {
        store.wait(minutes);
        store.list(&mut listed, 0, &[]);
        assert_eq!(store.states(), [expected]);
    }
}

#[test]
fn firing_alert_is_confirmed_during_fix() {
    let (mut store, mut listed, alert) = (Store::new(), ListedAlerts::default(), [firing("Slow", 0)]);
    let confirmed_at = |store: &Store| state(&store.issues[0]).unwrap().confirmed_at;
    store.send(&alert);
    store.list(&mut listed, -60, &alert);
    store.send(&alert);
    assert_eq!(confirmed_at(&store), None);

    let status = json!({"status": {"state": "Remediating"}});
    store.write(&store.issues[0].address(), Verb::PatchStatus(status));
    store.list(&mut listed, -60, &alert);
    let writes = store.writes;
    store.list(&mut listed, -60, &alert);
    assert_eq!((confirmed_at(&store), store.writes), (Some(store.now), writes));
    store.wait(1);
    store.send(&alert);
    assert_eq!(confirmed_at(&store), Some(store.now));

    let (last, mut milder) = (store.now, firing("Chronic", 0));
    milder["labels"]["severity"] = "info".into();
    store.wait(1);
    store.send(slice::from_ref(&milder));
    store.list(&mut ListedAlerts::default(), -60, &[milder]);
    assert_eq!(confirmed_at(&store), Some(last));
}

#[test]
fn other_body_is_no_empty_list() {
    for body in ["", "null", "{}", "<html>", "[1]"] {
        assert!(Listing::parse(body.as_bytes(), noon()).is_none(), "{body}");
    }
}
