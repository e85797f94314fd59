//! The label `cluster`.

use opsdeck_diagnosis::Cluster;
use opsdeck_domain::{
    incidents::alerts::{Alert, Inventory, payload},
    masking::Credentials,
};
use opsdeck_testkit::fixtures::noon;
use serde_json::json;
use std::sync::Arc;

/// Returns an alert about the Deployment `cart`, in a cluster with two databases in `shop`.
fn alert(names: &[&str], namespace: &str, label: &str) -> Alert {
    let object = |name: &str| json!({"metadata": {"name": name, "namespace": "shop"}});
    let mut cluster = Cluster::default();
    cluster.add("Deployment", vec![object("cart")]).unwrap();
    cluster.add("StatefulSet", vec![object("redis")]).unwrap();
    let custom = serde_json::from_value(object("postgres")).unwrap();
    cluster.dynamic_objects.push(Arc::new(custom));
    let inventory = Inventory::new(&cluster).named(names.iter().copied().map(str::to_owned).collect());
    let labels = json!({"alertname": "Slow", "namespace": namespace, "deployment": "cart", "cluster": label});
    let body = json!({"alerts": [{"labels": labels}]}).to_string();
    let mut payload = payload::parse(body.as_bytes(), &inventory, noon()).unwrap();
    payload.alerts.remove(0)
}

#[test]
fn aliases_mean_this_cluster() {
    for names in [&[][..], &["EU-1"], &["production", "eu-1"], &["production", "*"]] {
        let alert = alert(names, "shop", "eu-1");
        assert_eq!(alert.subject.resource.name, "cart", "{names:?}");
        assert!(
            !alert
                .details(&Credentials::default(), noon())
                .summary
                .contains("clusterAliases")
        );
    }
}

#[test]
fn foreign_alert_names_the_setting() {
    let alert = alert(&["production", "eu-1"], "shop", "eu-2");
    assert_eq!(alert.subject.resource.name, "Slow in cluster eu-2");
    assert!(
        alert
            .details(&Credentials::default(), noon())
            .summary
            .contains("clusterAliases")
    );
}

#[test]
fn exporter_label_must_name_nearby_object() {
    for label in ["redis", "postgres"] {
        let subject = |namespace| alert(&["production"], namespace, label).subject.resource.name;
        assert_eq!(subject("shop"), "cart");
        assert_eq!(subject("edge"), format!("Slow in cluster {label}"));
    }
}
