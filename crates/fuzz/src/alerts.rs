//! The webhooks of Alertmanager and Grafana.

use crate::{NOW, Target};
use opsdeck_domain::incidents::alerts::{Inventory, payload};
use opsdeck_masking::Credentials;
use serde_json::{Value, json};

pub const TARGET: Target = Target {
    name: "alerts",
    check,
    seeds,
};

fn check(bytes: &[u8]) {
    let Ok(payload) = payload::parse(bytes, &Inventory::default(), NOW) else {
        return;
    };
    if let Ok(body) = serde_json::from_slice::<Value>(bytes) {
        let sent = body["alerts"].as_array().map_or(0, Vec::len);
        let counted = payload.alerts.len() + payload.ignored + payload.invalid;
        assert_eq!(counted, sent, "no alert is lost");
    }
    assert!(payload.warnings.len() <= 11);
    for alert in &payload.alerts {
        let (resource, details) = (&alert.subject.resource, alert.details(&Credentials::default(), NOW));
        let is_name = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-';
        assert!(resource.namespace.len() <= 63 && resource.namespace.chars().all(is_name));
        assert!((1..=253).contains(&resource.name.chars().count()));
        assert!(!resource.name.contains(char::is_control));
        assert!(details.name.chars().count() <= 101 && details.summary.chars().count() <= 601);
        for url in details
            .url
            .iter()
            .chain(&details.runbook_url)
            .chain(&details.dashboard_url)
        {
            assert!(url.starts_with("https://") || url.starts_with("http://"));
        }
    }
}

fn seeds() -> Vec<Vec<u8>> {
    let crash = json!({
        "status": "firing",
        "labels": {"alertname": "KubePodCrashLooping", "namespace": "shop", "pod": "web-5d9c7b6f4-x2x7q", "severity": "page"},
        "annotations": {"summary": "password=hunter2 is refused", "runbook_url": "https://wiki.example/a?token=b"},
        "startsAt": "2026-09-23T11:00:00.123+02:00",
        "endsAt": "0001-01-01T00:00:00Z",
        "generatorURL": "http://prometheus:9090/graph",
        "fingerprint": "c4f8a1",
    });
    let others = json!([
        {"labels": {"alertname": "DatasourceNoData", "rulename": "Latency", "priority": "p1"}, "annotations": null},
        {"labels": {"alertname": "Down", "exported_namespace": "shop", "deployment": "web", "job": "kube-state-metrics"}},
        {"labels": {"alertname": "Full", "node": "one", "instance": "10.0.0.1:9100", "code": 500}},
        {"labels": {"alertname": "Watchdog"}},
        7,
    ]);
    crate::seeds([
        json!({"version": "4", "alerts": [crash]}),
        json!({"status": "resolved", "truncatedAlerts": 2, "alerts": others}),
    ])
}
