//! Tests of the changes before a problem, and of the rollback as its fix.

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
