//! Takes over objects that are written as the ChatCLI operator writes them: with create and update.

use super::lab::{Lab, condition, instance, path, watching};
use crate::{leadership::operator_lease, rbac::create_token, testbed::ADMIN};
use jiff::SignedDuration;
use opsdeck_instances::FINALIZER;
use opsdeck_resources::API_VERSION;
use serde_json::{Value, json};

const KEPT: [&str; 5] = [
    "chat/serviceaccounts/old",
    "chat/configmaps/old",
    "chat/persistentvolumeclaims/old-sessions",
    "chat/services/old",
    "chat/deployments/old",
];

fn labels(instance: &str) -> Value {
    json!({
        "app.kubernetes.io/name": "chatcli", "app.kubernetes.io/instance": instance,
        "app.kubernetes.io/managed-by": "chatcli-operator",
    })
}

fn binding(instance: &str, kind: &str, role: &str) -> Value {
    json!({
        "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": kind, "name": role},
        "subjects": [{"kind": "ServiceAccount", "name": instance, "namespace": "chat"}],
    })
}

/// Creates an Instance with the operator's finalizer and, for other namespaces, its binding.
async fn create_instance(lab: &Lab, name: &str, watched: &str) -> Value {
    let mut old = instance(name, watching(&[watched]));
    old["metadata"]["finalizers"] = json!([FINALIZER]);
    old["spec"]["persistence"] = json!({"enabled": true});
    if watched != "chat" {
        let mut binding = binding(name, "ClusterRole", "chatcli-watcher");
        binding["metadata"] = json!({"name": format!("chat-{name}-watcher"), "labels": labels(name)});
        lab.create("/clusterrolebindings", binding).await;
    }
    lab.create("chat/instances", old).await
}

async fn create_objects(lab: &Lab, uid: &Value) {
    let container = json!({
        "name": "chatcli", "image": "ghcr.io/diillson/chatcli:1.0.0", "command": ["chatcli", "server"],
        "ports": [{"name": "grpc", "containerPort": 50051}],
        "env": [{"name": "HOME", "value": "/a"}, {"name": "OBSOLETE", "value": "1"}, {"name": "HOME", "value": "/b"}],
    });
    let template = json!({
        "metadata": {"labels": labels("old"), "annotations": {"chatcli.io/obsolete-hash": "1"}},
        "spec": {"serviceAccountName": "old", "containers": [container]},
    });
    let deployment = json!({"replicas": 1, "selector": {"matchLabels": labels("old")}, "template": template});
    let claim = json!({"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}});
    let service = json!({"selector": labels("old"), "ports": [{"name": "grpc", "port": 50051, "targetPort": 50051}]});
    let rules = json!([{"apiGroups": [""], "resources": ["pods"], "verbs": ["get"]}]);
    let owner = json!({"apiVersion": API_VERSION, "kind": "Instance", "name": "old", "uid": uid, "controller": true});
    for (list, name, mut object) in [
        ("serviceaccounts", "old", json!({})),
        ("roles", "old-watcher", json!({ "rules": rules })),
        ("rolebindings", "old-watcher", binding("old", "Role", "old-watcher")),
        (
            "configmaps",
            "old",
            json!({"data": {"LLM_PROVIDER": "OPENAI", "OBSOLETE": "1"}}),
        ),
        ("configmaps", "old-mcp", json!({"data": {"mcp_servers.json": "{}"}})),
        ("persistentvolumeclaims", "old-sessions", json!({ "spec": claim })),
        ("services", "old", json!({ "spec": service })),
        ("deployments", "old", json!({ "spec": deployment })),
    ] {
        object["metadata"] = json!({"name": name, "labels": labels("old"), "ownerReferences": [owner]});
        lab.create(&format!("chat/{list}"), object).await;
    }
    lab.patch(KEPT[2], json!({"spec": {"volumeName": "data"}})).await;
    lab.patch(KEPT[3], json!({"metadata": {"annotations": {"team": "ai"}}}))
        .await;
}

#[ignore = "slow: takes over from the ChatCLI operator"]
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn takeover_keeps_objects_and_rolls_once() {
    let lab = Lab::new("chat/wide=shop,chat/deleted=shop").await;
    let old = create_instance(&lab, "old", "chat").await;
    create_objects(&lab, &old["metadata"]["uid"]).await;
    for name in ["wide", "deleted", "unlisted"] {
        create_instance(&lab, name, "shop").await;
    }
    lab.delete("chat/instances/deleted").await;
    let mut before = Vec::new();
    for object in KEPT {
        before.push(lab.get(object).await);
    }
    operator_lease(&lab.cluster, SignedDuration::ZERO).await;
    let server = lab.start_server().await;
    server.wait_until_ready().await;
    let is_paused = |report: &Value| report["leader"] == true && report["operatorActive"] == true;
    server
        .wait_until("/api/v1/controllers", |it| is_paused(&it.body["spec"]))
        .await;
    assert_eq!(lab.get("chat/instances/old").await, old);

    operator_lease(&lab.cluster, SignedDuration::from_hours(1)).await;
    let taken = lab.reconciled("old").await;
    assert_eq!(condition(&taken, "Reconciled"), Value::Null);
    assert_eq!(taken["metadata"]["finalizers"], Value::Null);
    for object in ["chat/roles/old-watcher", "chat/configmaps/old-mcp"] {
        assert_eq!(lab.get(object).await, Value::Null, "{object}");
    }
    assert_eq!(
        lab.get("chat/rolebindings/old-watcher").await["roleRef"]["kind"],
        "ClusterRole"
    );
    assert_kept(&lab, &before, &old).await;
    bindings_of_operator_are_removed(&lab).await;
    own_rights_are_narrow(&lab).await;

    // A restored Instance has a new UID.
    lab.delete("chat/instances/old").await;
    let restored = create_instance(&lab, "old", "chat").await;
    assert_eq!(condition(&lab.reconciled("old").await, "Reconciled"), Value::Null);
    assert_kept(&lab, &before, &restored).await;

    let version = before[4]["metadata"]["resourceVersion"].as_str().unwrap();
    let query = format!("watch=1&timeoutSeconds=1&fieldSelector=metadata.name%3Dold&resourceVersion={version}");
    let events = lab
        .send("GET", &path(&format!("chat/deployments?{query}")), &Value::Null)
        .await;
    let mut templates = vec![before[4]["spec"]["template"].clone()];
    let template = |event: &str| event.parse::<Value>().unwrap()["object"]["spec"]["template"].take();
    templates.extend(events.unwrap().lines().map(template));
    templates.dedup();
    assert_eq!(templates.len(), 2, "{templates:#?}");
}

async fn assert_kept(lab: &Lab, before: &[Value], owner: &Value) {
    for (object, before) in KEPT.into_iter().zip(before) {
        let after = lab.get(object).await;
        assert_eq!(after["metadata"]["uid"], before["metadata"]["uid"], "{object}");
        let owners = after["metadata"]["ownerReferences"].as_array().unwrap().iter();
        assert_eq!(
            Vec::from_iter(owners.map(|it| &it["uid"])),
            [&owner["metadata"]["uid"]],
            "{object}"
        );
        assert!(!after.to_string().to_lowercase().contains("obsolete"), "{after}");
        for kept in ["/spec/clusterIP", "/spec/volumeName", "/metadata/annotations/team"] {
            assert_eq!(after.pointer(kept), before.pointer(kept), "{object}");
        }
    }
}

async fn bindings_of_operator_are_removed(lab: &Lab) {
    lab.wait_for("chat/instances/deleted", Value::is_null).await;
    lab.reconciled("wide").await;
    assert!(lab.get("shop/rolebindings/chatcli-watcher:chat:wide").await.is_object());
    for name in ["wide", "deleted"] {
        assert_eq!(
            lab.get(&format!("/clusterrolebindings/chat-{name}-watcher")).await,
            Value::Null
        );
    }

    // Opsdeck may delete only the bindings of Instances that an admin has named.
    lab.delete("chat/instances/unlisted").await;
    lab.reconciled("unlisted").await;
    let message = lab.wait_for_reason("unlisted", "Reconciled", "WriteRefused").await;
    assert!(
        message.contains("kubectl delete clusterrolebinding chat-unlisted-watcher"),
        "{message}"
    );
    lab.delete("/clusterrolebindings/chat-unlisted-watcher").await;
    lab.wait_for("chat/instances/unlisted", Value::is_null).await;
}

async fn own_rights_are_narrow(lab: &Lab) {
    let token = create_token(&lab.cluster.client(ADMIN).await, Value::Null).await;
    let client = lab.cluster.client(&token).await;
    let watcher = binding("wide", "ClusterRole", "chatcli-watcher");
    for (list, mut object) in [
        ("/clusterroles", json!({})),
        ("chat/roles", json!({})),
        ("chat/rolebindings", binding("wide", "ClusterRole", "cluster-admin")),
        ("/clusterrolebindings", watcher.clone()),
        ("shop/rolebindings", watcher),
        ("shop/configmaps", json!({})),
    ] {
        object["metadata"] = json!({"name": "more"});
        let request = http::Request::post(path(list)).body(object.to_string().into_bytes());
        let response = client.request_text(request.unwrap()).await;
        assert!(
            matches!(&response, Err(kube::Error::Api(status)) if status.code == 403),
            "{list}: {response:?}"
        );
    }
}
