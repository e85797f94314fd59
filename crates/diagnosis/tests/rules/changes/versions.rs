//! Rollouts that switch to another generated ConfigMap, and the writes that form one deploy.

use opsdeck_diagnosis::{Blame, CREATED, Change, ContainerRef, Remedy, ResourceRef, deploys, manifest_changes};
use serde_json::{Value, json};

use super::{
    ago, cluster, first_finding,
    workload::{State, deployment},
};

#[test]
fn generated_config_map_shows_edited_key() {
    let source = |name: &str| json!([{"configMapRef": {"name": name}}]);
    let workload = deployment()
        .set(600, "envFrom", source("settings-7t2g"))
        .set(6, "envFrom", source("settings-9k4m"));
    let mut cluster = cluster(&workload.pod(6, State::Crashing).objects());
    let version = |shards: &str| {
        let metadata = json!({"namespace": "shop", "name": "settings-9k4m"});
        json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": {"SHARD_COUNT": shards}})
    };
    let mut edit = manifest_changes(&version("4"), Some(&version("0"))).remove(0);
    edit.time = ago(6).parse().ok();
    let creation = Change {
        field: CREATED.into(),
        earlier: None,
        ..edit.clone()
    };
    cluster.observed_changes = vec![creation, edit.clone()];
    let error = "FATAL SHARD_COUNT must be positive".to_owned();
    cluster
        .logs
        .add(ContainerRef::new("shop", "web-0", "app"), [error], true);

    let finding = first_finding(&cluster);
    let key = finding.changes.iter().find(|it| it.field == edit.field);
    assert_eq!(key.and_then(|it| it.blame), Some(Blame::Evidence), "{finding:#?}");
    assert!(
        matches!(finding.remedies[..], [Remedy::Rollback { revision: 2, .. }]),
        "{finding:#?}"
    );
}

/// Counts the deploys of two rollouts, each with its reason and the annotations of its object.
fn count(manager: &str, seconds_apart: i64, rollouts: [(Option<&str>, Value); 2]) -> usize {
    let (mut objects, mut changes) = (Vec::new(), Vec::new());
    for ((reason, annotations), (name, second)) in rollouts.into_iter().zip([("api", 0), ("web", seconds_apart)]) {
        let labels = json!({"app.kubernetes.io/instance": name});
        let metadata = json!({"namespace": "shop", "name": name, "labels": labels, "annotations": annotations});
        objects.push(json!({"kind": "Deployment", "metadata": metadata}));
        changes.push(Change {
            resource: ResourceRef::new("Deployment", "shop", name),
            field: "spec.template.spec.containers[app].image".into(),
            time: jiff::Timestamp::from_second(second).ok(),
            manager: Some(manager.into()),
            reason: reason.map(Into::into),
            ..Change::default()
        });
    }
    deploys(&crate::trim::trimmed(&cluster(&objects)), &changes).len()
}

#[test]
fn other_change_cause_is_another_deploy() {
    let with = |seconds, second| {
        count(
            "kubectl",
            seconds,
            [(Some("commit a1"), json!({})), (second, json!({}))],
        )
    };
    assert_eq!(with(40, Some("commit b2")), 2);
    assert_eq!(
        [with(40, Some("commit a1")), with(40, None), with(2, Some("commit b2"))],
        [1; 3]
    );
}

#[test]
fn waves_of_one_application_are_one_sync() {
    let marks = |application: &str, wave: &str| {
        let id = format!("{application}:apps/Deployment:shop/x");
        (
            None,
            json!({"argocd.argoproj.io/tracking-id": id, "argocd.argoproj.io/sync-wave": wave}),
        )
    };
    let with = |seconds, second| count("argocd-controller", seconds, [marks("shop", "0"), second]);
    assert_eq!([with(1, marks("shop", "0")), with(90, marks("shop", "1"))], [1; 2]);
    assert_eq!([with(90, marks("shop", "0")), with(1, marks("other", "1"))], [2; 2]);
}
