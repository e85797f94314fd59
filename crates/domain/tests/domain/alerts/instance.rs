//! The alerts of a ChatCLI Instance, and their ends.

use super::{Store, inventory};
use jiff::SignedDuration;
use opsdeck_diagnosis::{Diagnosis, ResourceRef};
use opsdeck_domain::incidents::lifecycle::from_alerts::instance::{Endings, Health, Reported, Reporter};
use opsdeck_resources::Severity;
use opsdeck_testkit::fixtures::noon;
use serde_json::json;

/// The state of the Deployment `checkout` in the diagnosis.
#[derive(Clone, Copy, Debug)]
enum Checkout {
    Healthy,
    Troubled,
    NotDiagnosed,
}

struct Feed {
    store: Store,
    endings: Endings,
}

impl Feed {
    fn new() -> Self {
        Self {
            store: Store::new(),
            endings: Endings::default(),
        }
    }

    /// Reads a list once per minute, and returns the states of the incidents.
    fn read(&mut self, times: usize, list: &[Reported], checkout: Checkout) -> Vec<String> {
        let mut diagnosis = Diagnosis::default();
        diagnosis
            .starting
            .extend(matches!(checkout, Checkout::Troubled).then(|| ResourceRef {
                kind: "Deployment".into(),
                namespace: "shop".into(),
                name: "checkout".into(),
                group: String::new(),
            }));
        let (inventory, is_diagnosed) = (inventory(), !matches!(checkout, Checkout::NotDiagnosed));
        let health = Health::new(&inventory, is_diagnosed.then_some(&diagnosis));
        for _ in 0..times {
            self.store.wait(1);
            let (issues, now) = (self.store.issues.iter(), self.store.now);
            let alerts = self.endings.update(&reporter("shop"), list, issues, &health, now);
            self.store.store(&alerts);
        }
        self.store.states()
    }
}

/// Returns an Instance that watches `shop`, and may watch `granted`.
fn reporter(granted: &str) -> Reporter {
    let targets = json!([{"name": "cache", "kind": "StatefulSet", "namespace": "shop"}]);
    let instance = json!({
        "apiVersion": "platform.chatcli.io/v1alpha1", "kind": "Instance",
        "metadata": {"name": "main", "namespace": "ai"}, "spec": {"watcher": {"enabled": true, "targets": targets}},
    });
    let grant = format!("ai/main={granted}").parse().unwrap();
    Reporter::new(serde_json::from_value(instance).unwrap(), &[grant])
}

fn reported(name: &str) -> Reported {
    Reported {
        name: name.into(),
        severity: "CRITICAL".into(),
        object: "checkout-7d4b9c8f6-x2x4z".into(),
        namespace: "shop".into(),
        workload: "checkout".into(),
        raised_at: Some(noon()),
        ..Reported::default()
    }
}

#[test]
fn alert_names_its_own_object() {
    for (object, workload, severity, expected) in [
        (
            "checkout-1",
            "checkout",
            "CRITICAL",
            ("Deployment shop/checkout", Severity::Critical),
        ),
        ("db-0", "db", "Warning", ("StatefulSet shop/db", Severity::Medium)),
        ("cache-0", "cache", "info", ("StatefulSet shop/cache", Severity::Low)),
        ("odd", "", "INFO", ("Rollout shop/canary", Severity::Low)),
        (
            "DaemonSet/agent",
            "agent",
            "",
            ("DaemonSet shop/agent", Severity::Medium),
        ),
        ("Job/by-hand", "by-hand", "", ("CronJob shop/backup", Severity::Medium)),
        ("Node/n1", "checkout", "critical", ("Node /n1", Severity::Critical)),
    ] {
        let reported = Reported {
            object: object.into(),
            workload: workload.into(),
            severity: severity.into(),
            ..reported("Any")
        };
        let inventory = inventory();
        let health = Health::new(&inventory, None);
        let alert = reporter("*").alert(&reported, &health, noon()).unwrap();
        let resource = alert.subject.resource;
        let found = format!("{} {}/{}", resource.kind, resource.namespace, resource.name);
        assert_eq!((found.as_str(), alert.severity), expected);
    }
}

#[test]
fn alert_of_foreign_namespace_is_dropped() {
    let list = ["kube-system", ""].map(|namespace| Reported {
        namespace: namespace.into(),
        ..reported("OOMKilled")
    });
    assert!(Feed::new().read(1, &list, Checkout::Troubled).is_empty());
}

#[test]
fn alert_needs_grant_of_admin() {
    let of_node = Reported {
        object: "Node/n1".into(),
        ..reported("NodeNotReady")
    };
    for (granted, expected) in [("other", [false, false]), ("shop", [true, false]), ("*", [true, true])] {
        let may_report = [&reported("OOMKilled"), &of_node].map(|alert| reporter(granted).may_report(alert));
        assert_eq!(may_report, expected, "{granted}");
    }
}

#[test]
fn contradicted_alert_opens_nothing() {
    let missed = Reported {
        object: "CronJob/nightly-etl".into(),
        ..reported("CronJobMissed")
    };
    let (mut feed, list) = (Feed::new(), [missed, reported("PodNotReady")]);
    assert!(feed.read(3, &list, Checkout::Healthy).is_empty());
    assert_eq!(feed.read(1, &list, Checkout::Troubled), ["Detected"]);
    let selects = |signal| opsdeck_domain::incidents::evidence::signals::matches(&feed.store.issues[0], signal);
    assert_eq!(["pod_not_ready", "cronjob_missed"].map(selects), [true, false]);
}

#[test]
fn old_fact_opens_only_one_incident() {
    let (mut feed, mut list) = (Feed::new(), [reported("HighRestartCount")]);
    feed.read(1, &list, Checkout::Troubled);
    assert_eq!(feed.read(4, &list, Checkout::Healthy), ["Resolved"]);
    let writes = feed.store.writes;
    for minutes in [1, 120] {
        feed.store.wait(minutes);
        list[0].raised_at = Some(feed.store.now);
        assert_eq!(feed.read(1, &list, Checkout::Healthy), ["Resolved"]);
    }
    assert_eq!(feed.store.writes, writes);
}

#[test]
fn repaired_workload_gets_only_new_alerts() {
    let warning = |name| Reported {
        severity: "WARNING".into(),
        ..reported(name)
    };
    let (mut feed, mut list) = (Feed::new(), ["PodNotReady", "UnknownToDiagnosis"].map(warning).to_vec());
    feed.read(2, &list, Checkout::Troubled);
    feed.store.repair("critical");
    assert_eq!(feed.read(30, &list, Checkout::NotDiagnosed), ["Resolved"]);
    // One alert is raised anew for old facts, and one was raised just after the repair.
    list[0].raised_at = Some(feed.store.now);
    list.push(Reported {
        raised_at: Some(noon() + SignedDuration::from_mins(3)),
        ..warning("HighRestartCount")
    });
    assert_eq!(feed.read(30, &list, Checkout::Healthy), ["Resolved"]);
    assert_eq!(feed.read(1, &list[..1], Checkout::Troubled), ["Resolved", "Detected"]);
}

#[test]
fn lasting_alert_is_written_once() {
    let (mut feed, mut list) = (Feed::new(), [reported("OOMKilled")]);
    feed.read(1, &list, Checkout::Troubled);
    let writes = feed.store.writes;
    list[0].raised_at = Some(feed.store.now);
    assert_eq!(feed.read(10, &list, Checkout::Troubled), ["Detected"]);
    assert_eq!(feed.store.writes, writes);
}

#[test]
fn listed_alert_ends_once_when_healthy() {
    let (mut feed, mut list) = (Feed::new(), [reported("OOMKilled")]);
    assert_eq!(feed.read(5, &list, Checkout::Troubled), ["Detected"]);
    assert_eq!(feed.read(5, &list, Checkout::NotDiagnosed), ["Detected"]);
    // A restart of the Instance raises the alert anew.
    list[0].raised_at = Some(noon() + SignedDuration::from_mins(10));
    assert_eq!(feed.read(2, &list, Checkout::Healthy), ["Detected"]);
    assert_eq!(feed.read(1, &list, Checkout::Healthy), ["Resolved"]);

    let writes = feed.store.writes;
    assert_eq!(feed.read(30, &list, Checkout::Healthy), ["Resolved"]);
    assert_eq!(feed.store.writes, writes);
    list[0].raised_at = Some(feed.store.now);
    assert_eq!(feed.read(1, &list, Checkout::Troubled), ["Resolved", "Detected"]);
}

#[test]
fn unlisted_alert_ends_unless_troubled() {
    for checkout in [Checkout::Healthy, Checkout::NotDiagnosed] {
        let mut feed = Feed::new();
        assert_eq!(feed.read(5, &[reported("UnknownToDiagnosis")], checkout), ["Detected"]);
        assert_eq!(feed.read(5, &[], Checkout::Troubled), ["Detected"]);
        assert_eq!(feed.read(2, &[], checkout), ["Detected"]);
        assert_eq!(feed.read(1, &[], checkout), ["Resolved"]);
    }
}

#[test]
fn outage_of_instance_ends_nothing() {
    let mut feed = Feed::new();
    feed.read(1, &[reported("OOMKilled")], Checkout::NotDiagnosed);
    feed.read(2, &[], Checkout::NotDiagnosed);
    feed.store.wait(60);
    assert_eq!(feed.read(1, &[], Checkout::NotDiagnosed), ["Detected"]);
}

#[test]
fn alerts_of_other_senders_stay() {
    let mut feed = Feed::new();
    feed.store.send(&[super::firing("Slow", 0)]);
    assert_eq!(feed.read(5, &[], Checkout::Healthy), ["Detected"]);
}
