use k8s_openapi::api::{
    apps::v1::Deployment,
    core::v1::{Node, Service},
};
use opsdeck_diagnosis::{BuiltInKind, Cause, Change, changes_between, lean::Pod};
use serde_json::{Value, json};

use super::{ago, cluster, descriptions, first_finding, manager};
use crate::NOW;

/// Returns the changes that a watch has seen some minutes ago.
fn observe<K: BuiltInKind>(minutes_ago: i64, old: &Value, new: Option<&Value>) -> Vec<Change> {
    let parse = |object: &Value| {
        let mut object = K::from_value(object).unwrap();
        object.trim();
        object
    };
    changes_between(&parse(old), new.map(parse).as_ref(), ago(minutes_ago).parse().unwrap())
}

/// Returns the field and the description of each change.
fn lines(changes: Vec<Change>) -> Vec<String> {
    let line = |change: Change| format!("{}: {}", change.field, change.describe(NOW.parse().unwrap()));
    changes.into_iter().map(line).collect()
}

fn service(name: &str, app: &str, managers: &[Value]) -> Value {
    json!({
        "kind": "Service",
        "metadata": {"name": name, "namespace": "shop", "creationTimestamp": ago(900), "managedFields": managers},
        "spec": {"selector": {"app": app}, "ports": [{"port": 80}]},
    })
}

/// Builds the Service web before and after a patch of its selector.
fn patched_service() -> [Value; 2] {
    let created = |fields| manager("helm", 900, json!({"f:spec": fields}));
    let patch = manager("kubectl-patch", 6, json!({"f:spec": {"f:selector": {}}}));
    [
        service("web", "web", &[created(json!({"f:ports": {}, "f:selector": {}}))]),
        service("web", "wbe", &[created(json!({"f:ports": {}})), patch]),
    ]
}

fn deployment(replicas: i32) -> Value {
    let template = json!({"metadata": {"labels": {"app": "web"}}, "spec": {"containers": [{"name": "app"}]}});
    json!({
        "kind": "Deployment",
        "metadata": {"name": "web", "namespace": "shop"},
        "spec": {"replicas": replicas, "selector": {}, "template": template},
        "status": {"readyReplicas": replicas},
    })
}

fn pod(status: Value) -> Value {
    json!({
        "kind": "Pod",
        "metadata": {
            "name": "web-7d4b-x",
            "namespace": "shop",
            "creationTimestamp": ago(5),
            "labels": {"app": "web", "pod-template-hash": "7d4b"},
        },
        "spec": {"containers": [{"name": "app"}], "nodeSelector": {"disk": "ssd"}},
        "status": status,
    })
}

fn ready_pod() -> Value {
    pod(json!({"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}))
}

fn node(labels: Value, spec: Value) -> Value {
    let status = json!({"conditions": [{"type": "Ready", "status": "True"}]});
    json!({"kind": "Node", "metadata": {"name": "one", "labels": labels}, "spec": spec, "status": status})
}

#[test]
fn observed_selector_explains_empty_service() {
    let [old, new] = patched_service();
    let mut cluster = cluster(&[new.clone(), deployment(1), ready_pod()]);
    cluster.observed_changes = observe::<Service>(5, &old, Some(&new));
    let other = observe::<Service>(2, &service("cart", "a", &[]), Some(&service("cart", "b", &[])));
    cluster.observed_changes.extend(other);
    let finding = first_finding(&cluster);
    assert_eq!(finding.cause, Cause::ServiceSelectorMismatch);
    assert_eq!(
        descriptions(&finding),
        ["selector app web → wbe, 6 min ago, by kubectl-patch"]
    );
}

#[test]
fn prohibition_holds_earlier_selector() {
    let is_proposed = |note: &str| {
        let (old, mut new) = (service("web", "web", &[]), service("web", "none", &[]));
        new["metadata"]["annotations"]["note"] = note.into();
        let mut cluster = cluster(&[new.clone(), deployment(1), ready_pod()]);
        cluster.observed_changes = observe::<Service>(5, &old, Some(&new));
        !first_finding(&cluster).remedies.is_empty()
    };
    assert!(!is_proposed("The account was hijacked, don't revert"));
    assert!(is_proposed("Labels now follow the style guide"));
}

#[test]
fn unobserved_write_has_no_values() {
    let [_, new] = patched_service();
    let finding = first_finding(&cluster(&[new, deployment(1), ready_pod()]));
    assert_eq!(
        descriptions(&finding),
        ["selector changed, 6 min ago, by kubectl-patch"]
    );
}

#[test]
fn only_changes_shortly_before_are_related() {
    let message = "0/1 nodes are available: 1 node(s) didn't match Pod's node affinity/selector.";
    let condition = json!({
        "type": "PodScheduled",
        "status": "False",
        "reason": "Unschedulable",
        "message": message,
        "lastTransitionTime": ago(5),
    });
    let pending = pod(json!({"phase": "Pending", "conditions": [condition]}));
    let [old, new] = [json!({"disk": "ssd"}), json!({})].map(|labels| node(labels, json!({})));
    let mut cluster = cluster(&[new.clone(), pending]);
    for (minutes_ago, expected) in [
        (2, None),
        (8, Some("label disk removed (was ssd), 8 min ago")),
        (200, None),
    ] {
        cluster.observed_changes = observe::<Node>(minutes_ago, &old, Some(&new));
        assert_eq!(
            descriptions(&first_finding(&cluster)).first().map(String::as_str),
            expected
        );
    }
}

#[test]
fn node_changes_leave_out_condition_taints() {
    let taints = json!([
        {"key": "node.kubernetes.io/unschedulable", "effect": "NoSchedule"},
        {"key": "gpu", "effect": "NoSchedule"},
    ]);
    let old = node(json!({"example.com/pool": "a"}), json!({}));
    let new = node(
        json!({"example.com/pool": "b"}),
        json!({"taints": taints, "unschedulable": true}),
    );
    assert_eq!(
        lines(observe::<Node>(1, &old, Some(&new))),
        [
            "metadata.labels[example.com/pool]: label example.com/pool a → b, 1 min ago",
            "spec.taints[key=gpu]: taint gpu set to {effect: NoSchedule, key: gpu}, 1 min ago",
            "spec.unschedulable: unschedulable set to true, 1 min ago",
        ]
    );
}

#[test]
fn ports_are_identified_by_name_or_number() {
    let changes = |old: Value, new: Value| {
        let [old, new] = [old, new].map(|ports| json!({"spec": {"ports": ports}}));
        let changes = observe::<Service>(1, &old, Some(&new)).into_iter();
        changes.map(|change| change.field).collect::<Vec<_>>()
    };
    let named = |port: i32| json!([{"name": "http", "port": 80, "targetPort": port}]);
    assert_eq!(changes(named(80), named(81)), ["spec.ports[http].targetPort"]);
    assert_eq!(
        changes(json!([{"port": 80}]), json!([{"port": 81}])),
        ["spec.ports[0].port"]
    );
    assert_eq!(
        changes(json!([{"port": 80}]), json!([{"port": 80}, {"port": 81}])),
        ["spec.ports[port=81]"]
    );
}

#[test]
fn scaling_and_deletion_are_observed() {
    let mut stopped = deployment(0);
    let scale = json!({"manager": "kubectl", "subresource": "scale", "fieldsV1": {"f:spec": {"f:replicas": {}}}});
    stopped["metadata"]["managedFields"] = json!([scale]);
    let scaled = observe::<Deployment>(1, &deployment(3), Some(&stopped));
    assert_eq!(lines(scaled), ["spec.replicas: replicas 3 → 0, 1 min ago, by kubectl"]);
    let deleted = observe::<Deployment>(0, &stopped, None);
    assert_eq!(lines(deleted), ["metadata.deletionTimestamp: deleted, 0 s ago"]);
}

#[test]
fn status_and_pods_are_not_observed() {
    let mut unready = deployment(3);
    unready["status"]["readyReplicas"] = 0.into();
    assert_eq!(observe::<Deployment>(1, &deployment(3), Some(&unready)), []);
    assert_eq!(observe::<Pod>(1, &ready_pod(), None), []);
}

#[test]
fn long_values_show_their_difference() {
    let [old, new] = ["one", "two"].map(|end| service("web", &format!("{}-{end}", "a".repeat(70)), &[]));
    let start = "a".repeat(19);
    assert_eq!(
        lines(observe::<Service>(1, &old, Some(&new))),
        [format!(
            "spec.selector.app: selector app …{start}-one → …{start}-two, 1 min ago"
        )]
    );
}
