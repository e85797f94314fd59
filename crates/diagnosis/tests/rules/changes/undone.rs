//! A fix undoes only what can cause the error, and names each edit.

use opsdeck_diagnosis::{Cluster, ContainerRef, Drift, Finding, GoodState, manifest_changes};
use serde_json::{Value, json};

use super::{
    ago, cluster, first_finding,
    workload::{DAY, State, deployment},
};

fn with_log(mut cluster: Cluster, pod: &str, line: &str) -> Finding {
    let container = ContainerRef {
        namespace: "shop".into(),
        pod: pod.into(),
        container: "app".into(),
    };
    cluster.logs.add(container, [line.to_owned()], true);
    first_finding(&cluster)
}

/// Returns the advice for a release that has a new image and another edit.
fn after_release(edit: impl Fn(&mut Value), line: &str) -> String {
    let old = deployment().set(2 * DAY, "ports", json!([{"containerPort": 8080}]));
    let new = old.pod(DAY, State::Ready).revise(6, |template| {
        template["spec"]["containers"][0]["image"] = "shop/web:2".into();
        edit(template);
    });
    let cluster = cluster(&new.pod(6, State::Crashing).objects());
    with_log(cluster, "web-1", line).fix.unwrap().text.into()
}

/// Returns the advice for a ConfigMap in which a switch and another key have changed.
fn after_edits(key: &str, value: &str, line: &str) -> String {
    let config_map = |data: Value| {
        let metadata = json!({"name": "settings", "namespace": "shop"});
        json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": data})
    };
    let old = config_map(json!({"ALLOW_REFUNDS": "true", key: "a"}));
    let mut changes = manifest_changes(&old, Some(&config_map(json!({"ALLOW_REFUNDS": "false", key: value}))));
    for change in &mut changes {
        change.time = Some(ago(6).parse().unwrap());
    }
    let mut cluster = cluster(&deployment().pod(5, State::Crashing).objects());
    let source = GoodState::LastApplied;
    cluster.drifts.push(Drift { source, changes });
    with_log(cluster, "web-0", line).fix.unwrap().text.into()
}

#[test]
fn inert_field_does_not_shield_image() {
    let edits: [fn(&mut Value); 4] = [
        |template| template["spec"]["containers"][0]["ports"] = json!([{"containerPort": 9090}]),
        |template| template["metadata"]["labels"]["app.kubernetes.io/version"] = "two".into(),
        |template| template["metadata"]["annotations"]["description"] = "The shop".into(),
        |template| template["spec"]["terminationGracePeriodSeconds"] = 60.into(),
    ];
    for edit in edits {
        for line in ["listening on 9090", "panic: no shards", "panic: cannot serve 9090"] {
            let advice = after_release(edit, line);
            assert!(
                advice.starts_with("Roll back to revision 2, which undoes the change to the image."),
                "{advice}"
            );
        }
    }
}

#[test]
fn variable_is_undone_before_image() {
    let edit = |template: &mut Value| {
        let container = &mut template["spec"]["containers"][0];
        container["ports"] = json!([{"containerPort": 9090}]);
        container["env"] = json!([{"name": "SHARDS", "value": "0"}]);
    };
    let advice = after_release(edit, "panic: no shards");
    assert!(
        advice.starts_with("Undo the change to the variable SHARDS."),
        "{advice}"
    );
}

#[test]
fn short_value_selects_its_key() {
    for (key, value, line) in [
        (
            "STORE",
            "dbb",
            "panic: dial tcp: lookup dbb on 10.96.0.10:53: no such host",
        ),
        (
            "STORE",
            "5433",
            "panic: dial tcp 10.96.0.7:5433: connect: connection refused",
        ),
        ("DB_HOST", "other", "panic: connection refused"),
    ] {
        let advice = after_edits(key, value, line);
        assert!(
            advice.starts_with(&format!("Undo the change to the key {key} of")),
            "{advice}"
        );
    }
}

#[test]
fn each_undone_edit_is_named() {
    let advice = after_edits("SHARDS", "30", "2026/01/30 11:30:05 panic: false start at 10.30.0.7");
    assert!(
        advice.starts_with("Undo the change to the key ALLOW_REFUNDS and the key SHARDS of"),
        "{advice}"
    );
}
