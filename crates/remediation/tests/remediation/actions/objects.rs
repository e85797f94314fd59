//! Objects of the namespace `shop`. The name of each is also its UID.

use super::World;
use opsdeck_remediation::ObjectRef;
use serde_json::{Value, json};

pub(crate) fn object(kind: &str, name: &str, fields: Value) -> Value {
    let reference = ObjectRef::new(kind, "shop", name);
    let metadata = json!({"name": name, "namespace": reference.namespace, "uid": name, "resourceVersion": "1"});
    with(
        json!({"apiVersion": reference.api_version, "kind": kind, "metadata": metadata}),
        fields,
    )
}

pub(crate) fn with(mut object: Value, patch: Value) -> Value {
    json_patch::merge(&mut object, &patch);
    object
}

pub(crate) fn owned(object: Value, kind: &str, name: &str) -> Value {
    let api_version = ObjectRef::new(kind, "", name).api_version;
    let owner = json!({"apiVersion": api_version, "kind": kind, "name": name, "uid": name, "controller": true});
    with(object, json!({"metadata": {"ownerReferences": [owner]}}))
}

pub(crate) fn condition(name: &str) -> Value {
    json!({"status": {"conditions": [{"type": name, "status": "True", "reason": "BackoffLimitExceeded"}]}})
}

pub(crate) fn template(image: &str) -> Value {
    json!({"metadata": {"labels": {"app": "web"}}, "spec": {"containers": [{"name": "app", "image": image}]}})
}

pub(crate) fn workload(kind: &str, name: &str) -> Value {
    object(
        kind,
        name,
        json!({"spec": {"replicas": 2, "template": template("web:2")}}),
    )
}

pub(crate) fn pod(name: &str, kind: &str, owner: &str, is_ready: bool) -> Value {
    let pod = object(
        "Pod",
        name,
        json!({"spec": {"nodeName": "node-1", "containers": [{"name": "app"}]}}),
    );
    owned(
        with(pod, condition(if is_ready { "Ready" } else { "Initialized" })),
        kind,
        owner,
    )
}

pub(crate) fn replica_set(owner: &str, number: u32, template: Value) -> Value {
    let metadata = json!({"annotations": {"deployment.kubernetes.io/revision": number.to_string()}});
    let template = with(template, json!({"metadata": {"labels": {"pod-template-hash": "abc"}}}));
    let fields = json!({"metadata": metadata, "spec": {"template": template}});
    owned(
        object("ReplicaSet", &format!("{owner}-{number}"), fields),
        "Deployment",
        owner,
    )
}

/// Deployment `web` at revision 2. Revision 1 has another image, a variable and a Secret.
pub(crate) fn deployment() -> World {
    let mut old = template("web:1");
    old["spec"]["containers"][0]["env"] = json!([{"name": "MODE", "value": "safe"}]);
    old["spec"]["imagePullSecrets"] = json!([{"name": "registry"}]);
    World(vec![
        workload("Deployment", "web"),
        replica_set("web", 1, old),
        replica_set("web", 2, template("web:2")),
        pod("web-2-a", "ReplicaSet", "web-2", true),
        pod("web-2-b", "ReplicaSet", "web-2", false),
        replica_set("web-admin", 7, template("admin:7")),
        with(
            pod("web-admin-7-a", "ReplicaSet", "web-admin-7", false),
            json!({"spec": {"nodeName": "node-2"}}),
        ),
        object("Node", "node-1", json!({"spec": {}})),
        object("Node", "node-2", json!({"spec": {}})),
    ])
}

/// StatefulSet `db`, whose pod `db-1` is stuck at revision 2.
pub(crate) fn stateful_set() -> World {
    let revision = |number: u32| {
        let template = with(template(&format!("web:{number}")), json!({"$patch": "replace"}));
        let fields = json!({"revision": number, "data": {"spec": {"template": template}}});
        owned(
            object("ControllerRevision", &format!("db-r{number}"), fields),
            "StatefulSet",
            "db",
        )
    };
    let member = |name, revision: &str, is_ready| {
        let labels = json!({"metadata": {"labels": {"controller-revision-hash": revision}}});
        with(pod(name, "StatefulSet", "db", is_ready), labels)
    };
    World(vec![
        with(workload("StatefulSet", "db"), json!({"metadata": {"generation": 2}})),
        member("db-0", "db-r1", true),
        member("db-1", "db-r2", false),
        revision(1),
        revision(2),
    ])
}

pub(crate) fn job(name: &str, state: &str) -> Value {
    let generated = json!({"metadata": {"labels": {"batch.kubernetes.io/controller-uid": name, "job-name": name}}});
    let spec = json!({"selector": {"matchLabels": {"job-name": name}}, "template": with(template("web:1"), generated)});
    with(object("Job", name, json!({"spec": spec})), condition(state))
}
