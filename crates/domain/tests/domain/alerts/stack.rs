//! The subjects of the alerts of kube-prometheus-stack and of Argo CD.

use super::{Store, firing};
use opsdeck_diagnosis::{Cluster, diagnose};
use opsdeck_domain::incidents::alerts::{
    Inventory,
    Outcome::{Joined, Opened, Repeated, Resolved},
    payload,
};
use opsdeck_resources::ResourceRef;
use opsdeck_testkit::fixtures::noon;
use serde_json::{Value, json};
use std::collections::BTreeSet;

const LONG_AGO: &str = "2020-01-01T00:00:00Z";

/// Replaces the name of a target with the labels that Prometheus adds for it.
fn expand(word: &str) -> &str {
    match word {
        "STATE" => {
            "namespace=monitoring job=kube-state-metrics service=kps-kube-state-metrics container=kube-state-metrics \
             pod=kps-kube-state-metrics-5d6f7b8c9-x2x4z instance=10.1.0.7:8080 endpoint"
        }
        "NODE" => {
            "namespace=monitoring job=node-exporter service=kps-node-exporter container=node-exporter \
             pod=kps-node-exporter-x2x4z instance=10.0.0.1:9100 endpoint"
        }
        "KUBELET" => "namespace=kube-system job=kubelet service=kps-kubelet node=n1 instance=10.0.0.1:10250 endpoint",
        "CONTROL" => "namespace=kube-system instance=10.0.0.1:10259 endpoint",
        "MONITOR" => "namespace=monitoring instance=10.1.0.8:9090 container endpoint",
        "ARGO" => {
            "namespace=argocd job=argocd-metrics service=argocd-metrics pod=argocd-application-controller-0 \
             name=store project dest_server dest_namespace=shop health_status=Degraded sync_status=Synced"
        }
        label => label,
    }
}

fn alert(rule: &str, labels: &str) -> Value {
    let mut alert = json!({"labels": {"alertname": rule, "prometheus": "monitoring/kps"}});
    for label in labels.split(' ').flat_map(|word| expand(word).split(' ')) {
        let (name, value) = label.split_once('=').unwrap_or((label, "any"));
        alert["labels"][name] = value.into();
    }
    alert
}

fn subject(alert: &Value, inventory: &Inventory) -> String {
    let body = json!({ "alerts": [alert] }).to_string();
    let parsed = payload::parse(body.as_bytes(), inventory, noon()).unwrap().alerts.pop();
    parsed.map_or("ignored".into(), |alert| {
        let ResourceRef { kind, namespace, name } = alert.subject.resource;
        format!("{kind} {namespace}/{name}")
    })
}

/// The Deployment `shop/checkout` has no pods, which degrades the Application `argocd/store`.
pub(super) fn inventory() -> Inventory {
    let mut cluster = Cluster::default();
    let mut add = |kind: &str, path: &str, mut object: Value| {
        let (namespace, name) = path.split_once('/').unwrap();
        object["kind"] = kind.into();
        object["metadata"] = json!({"name": name, "namespace": namespace, "creationTimestamp": LONG_AGO});
        assert!(cluster.add(kind, vec![object]).unwrap(), "{kind}");
    };
    for (kind, path, service) in [
        ("Deployment", "shop/checkout", "shop/web"),
        ("StatefulSet", "shop/db", "shop/db"),
        (
            "StatefulSet",
            "monitoring/alertmanager-kps",
            "monitoring/kps-alertmanager",
        ),
        (
            "Deployment",
            "monitoring/kps-kube-state-metrics",
            "monitoring/kps-kube-state-metrics",
        ),
        (
            "DaemonSet",
            "monitoring/kps-node-exporter",
            "monitoring/kps-node-exporter",
        ),
        ("DaemonSet", "kube-system/kube-proxy", "kube-system/kps-kube-proxy"),
    ] {
        let spec = json!({"replicas": 1, "selector": {}, "template": {"metadata": {"labels": {"app": path}}}});
        let stuck = json!({
            "type": "Progressing", "status": "False", "reason": "ProgressDeadlineExceeded", "lastTransitionTime": LONG_AGO,
        });
        add(kind, path, json!({"spec": spec, "status": {"conditions": [stuck]}}));
        add("Service", service, json!({"spec": {"selector": {"app": path}}}));
    }
    add("Service", "default/kubernetes", json!({}));
    let scaler = json!({"maxReplicas": 3, "scaleTargetRef": {"kind": "Deployment", "name": "checkout"}});
    add("HorizontalPodAutoscaler", "shop/scaler", json!({ "spec": scaler }));
    let one = json!({"matchExpressions": [{"key": "app", "operator": "In", "values": ["shop/checkout"]}]});
    add("PodDisruptionBudget", "shop/one", json!({"spec": {"selector": one}}));
    add("PodDisruptionBudget", "shop/all", json!({"spec": {"selector": {}}}));
    for (node, own) in [("/n1", "10.0.0.1"), ("/n2", "fd00::2")] {
        let addresses = [own, own, "192.0.2.1"].map(|address| json!({"type": "InternalIP", "address": address}));
        add("Node", node, json!({"status": {"addresses": addresses}}));
    }
    let application = json!({
        "apiVersion": "argoproj.io/v1alpha1", "spec": {"destination": {"name": "in-cluster"}},
        "status": {
            "health": {"status": "Degraded", "lastTransitionTime": LONG_AGO},
            "resources": [{"kind": "Deployment", "namespace": "shop", "name": "checkout"}],
        },
    });
    add("Application", "argocd/store", application);
    cluster.add("Pod", Vec::new()).unwrap();
    Inventory::new(&cluster).with_causes(&diagnose(&cluster, noon()))
}

#[test]
fn every_rule_finds_its_subject() {
    let (inventory, mut rules) = (inventory(), BTreeSet::new());
    for paragraph in include_str!("stack.txt").split("\n\n").skip(1) {
        let mut lines = paragraph.lines();
        let (expected, labels) = (lines.next().unwrap(), lines.next().unwrap());
        for rule in lines.flat_map(str::split_whitespace) {
            assert_eq!(
                subject(&alert(rule, labels), &inventory),
                expected.replace("RULE", rule),
                "{rule}"
            );
            rules.insert(rule);
        }
    }
    assert_eq!(rules.len(), 138);
}

#[test]
fn addresses_and_applications_name_their_object() {
    let inventory = inventory();
    for (labels, expected) in [
        ("NODE instance=[fd00::2]:9100", "Node /n2"),
        ("NODE instance=n2", "Node /n2"),
        ("NODE instance=192.0.2.1:9100", "Alert monitoring/Own"),
        ("NODE instance=10.9.9.9:9100", "Alert monitoring/Own"),
        ("ARGO", "Application argocd/store"),
        ("ARGO exported_namespace=team name=other", "Application team/other"),
        ("name=store sync_status=OutOfSync", "Application argocd/store"),
    ] {
        assert_eq!(subject(&alert("Own", labels), &inventory), expected, "{labels}");
    }
}

#[test]
fn degraded_application_joins_its_cause() {
    for (labels, expected) in [
        ("ARGO", Joined),
        ("ARGO health_status=Healthy sync_status=OutOfSync", Opened),
        ("ARGO dest_namespace=bank", Opened),
        ("ARGO name=other", Opened),
    ] {
        let (mut store, mut alert) = (Store::new(), [alert("Own", labels)]);
        store.send(&[firing("Down", 0)]);
        assert_eq!(store.send_with(&inventory(), &alert), [expected], "{labels}");
        assert_eq!(store.send(&alert), [Repeated], "{labels}");
        alert[0]["status"] = "resolved".into();
        assert_eq!(store.send(&alert), [Resolved], "{labels}");
    }
}

#[test]
fn alert_of_deleted_node_ends() {
    let (mut store, mut alert) = (Store::new(), [alert("NodeRAIDDegraded", "NODE")]);
    store.send_with(&inventory(), &alert);
    alert[0]["status"] = "resolved".into();
    assert_eq!(store.send(&alert), [Resolved]);
    assert_eq!(store.states(), ["Resolved"]);
}
