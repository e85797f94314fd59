//! Tests of the proposals and of the proof, with the findings of the real diagnosis.

mod earlier_states;
mod fields;
mod proof;
mod rollbacks;
mod signals;
mod workload;

use jiff::{SignedDuration, Timestamp};
use opsdeck_diagnosis::{Cluster, diagnose};
use opsdeck_remediation::propose::proposals;
use serde_json::{Value, json};

const DAY: i64 = 24 * 60;

fn now() -> Timestamp {
    "2026-01-01T12:00:00Z".parse().unwrap()
}

fn ago(minutes: i64) -> Timestamp {
    now() - SignedDuration::from_mins(minutes)
}

/// Returns an object of the namespace `shop` that is three days old.
fn object(kind: &str, name: &str, spec: Value) -> Value {
    let namespace = (kind != "Node").then_some("shop");
    let metadata = json!({"name": name, "namespace": namespace, "creationTimestamp": ago(3 * DAY)});
    json!({"kind": kind, "metadata": metadata, "spec": spec})
}

fn event(kind: &str, name: &str, minutes_ago: i64, reason: &str, message: &str) -> Value {
    let is_warning = reason.starts_with("Failed") || reason == "BackOff";
    json!({
        "kind": "Event",
        "metadata": {"name": format!("{name}.{reason}"), "namespace": "shop"},
        "involvedObject": {"kind": kind, "namespace": "shop", "name": name},
        "type": if is_warning { "Warning" } else { "Normal" },
        "reason": reason,
        "message": message,
        "lastTimestamp": ago(minutes_ago),
    })
}

/// Loads the objects without the fields that the watches drop.
fn cluster(objects: impl IntoIterator<Item = Value>) -> Cluster {
    let mut cluster = Cluster::default();
    for object in objects {
        assert!(cluster.add_trimmed(object["kind"].as_str().unwrap(), &object).unwrap());
    }
    cluster
}

/// Describes each proposal for the first finding: "Deployment: RollbackDeployment toRevision=1".
#[track_caller]
fn proposed(cluster: &Cluster) -> Vec<String> {
    let diagnosis = diagnose(cluster, now());
    let proposals = proposals(diagnosis.findings.first().expect("a finding"), cluster);
    let describe = |proposal: &opsdeck_remediation::propose::Proposal| {
        let actions = proposal.actions.iter().map(|action| {
            opsdeck_remediation::actions::validate(action).unwrap();
            let params = action.params.iter().map(|(key, value)| format!(" {key}={value}"));
            format!("{}{}", action.action, params.collect::<String>())
        });
        format!("{}: {}", proposal.target.kind, actions.collect::<Vec<_>>().join(", "))
    };
    proposals.iter().map(describe).collect()
}
