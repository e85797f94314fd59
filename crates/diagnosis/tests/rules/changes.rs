//! Tests of the changes before a problem, and of the rollback as its fix.

mod deploys;
mod failed_values;
mod holds;
mod inspection;
mod log_samples;
mod logged;
mod objects;
mod remarks;
mod restraint;
mod revisions;
mod undone;
mod versions;
mod weights;
mod workload;

use opsdeck_diagnosis::{Cluster, Finding};
use serde_json::{Value, json};

use crate::{NOW, trim::diagnose};

/// Returns the time some minutes ago.
fn ago(minutes: i64) -> String {
    let now: jiff::Timestamp = NOW.parse().unwrap();
    (now - jiff::SignedDuration::from_mins(minutes)).to_string()
}

/// Builds an entry of `managedFields`.
fn manager(name: &str, minutes_ago: i64, fields: Value) -> Value {
    json!({"manager": name, "operation": "Update", "time": ago(minutes_ago), "fieldsV1": fields})
}

fn cluster(objects: &[Value]) -> Cluster {
    let documents: Vec<_> = objects.iter().map(Value::to_string).collect();
    crate::cluster(&documents.join("\n---\n"))
}

#[track_caller]
fn first_finding(cluster: &Cluster) -> Finding {
    let findings = diagnose(cluster, NOW.parse().unwrap()).findings;
    findings.into_iter().next().expect("a finding")
}

fn descriptions(finding: &Finding) -> Vec<String> {
    let changes = finding.changes.iter();
    changes.map(|change| change.describe(NOW.parse().unwrap())).collect()
}

#[test]
fn rollback_takes_no_time_of_later_write() {
    let spec = |image: &str| {
        let pod = serde_json::json!({"containers": [{"name": "app", "image": image}]});
        serde_json::json!({"selector": {}, "template": {"spec": pod}})
    };
    let set = |number: u8, created: &str| {
        format!(
            "\n---\n{{kind: ReplicaSet, spec: {}, metadata: {{name: web-{number}, namespace: shop, \
             creationTimestamp: '2026-01-01T{created}:00Z', annotations: {{deployment.kubernetes.io/revision: '{number}'}}, \
             ownerReferences: [{{apiVersion: apps/v1, kind: Deployment, name: web, uid: a, controller: true}}]}}}}",
            spec(&format!("web:{number}"))
        )
    };
    let time_of_rollback = |written: &str| {
        let fields =
            r#"{'f:spec': {'f:template': {'f:spec': {'f:containers': {'k:{"name":"app"}': {'f:image': {}}}}}}}"#;
        let deployment = format!(
            "{{kind: Deployment, spec: {}, metadata: {{name: web, namespace: shop, uid: a, \
             managedFields: [{{manager: ci, operation: Update, time: '2026-01-01T{written}:00Z', fieldsV1: {fields}}}]}}}}",
            spec("web:4")
        );
        let yaml = [deployment, set(3, "10:00"), set(2, "11:10"), set(4, "11:25")].concat();
        let web = opsdeck_diagnosis::ResourceRef::new("Deployment", "shop", "web");
        let now = "2026-01-01T12:00:00Z".parse().unwrap();
        let versions = opsdeck_diagnosis::workload_versions(&crate::cluster(&yaml), &web, now);
        versions[1].time.map(|time| time.to_string())
    };
    assert_eq!(time_of_rollback("11:21").unwrap(), "2026-01-01T11:21:00Z");
    assert_eq!(time_of_rollback("11:29"), None);
}
