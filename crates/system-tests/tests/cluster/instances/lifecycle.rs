//! An Instance becomes its objects, and they stay as it says.

use super::lab::{Lab, TOKEN, condition, instance, path, watching};
use crate::{
    server::{MIRA, TestServer},
    testbed::wait_until,
};
use jiff::Timestamp;
use serde_json::{Value, json};

fn template(deployment: &Value) -> &Value {
    &deployment["spec"]["template"]
}

pub(super) async fn objects_are_created_and_probed(lab: &Lab, server: &TestServer) {
    lab.create("shop/instances", instance("unmanaged", json!({}))).await;
    lab.create_secret("main-token", json!({"token": TOKEN})).await;
    let spec = json!({
        "persistence": {"enabled": true},
        "plugins": {"image": "plugins:1"},
        "server": {"token": {"name": "main-token"}},
    });
    let created = lab
        .create("chat/instances", instance("main", json!({ "spec": spec })))
        .await;
    assert_eq!(lab.reconciled("main").await["metadata"]["finalizers"], Value::Null);
    for object in [
        "serviceaccounts/main",
        "configmaps/main",
        "persistentvolumeclaims/main-sessions",
        "services/main",
        "deployments/main",
    ] {
        let owner = &lab.get(&format!("chat/{object}")).await["metadata"]["ownerReferences"][0];
        assert_eq!(owner["uid"], created["metadata"]["uid"], "{object}");
    }
    assert!(lab.get("chat/secrets/main-atrest-key").await["data"]["encryption-key"].is_string());
    let deployment = lab.get("chat/deployments/main").await;
    let image = &template(&deployment)["spec"]["containers"][0]["image"];
    assert_eq!(image, "ghcr.io/diillson/chatcli:1.2.3");
    assert_restricted(lab, &template(&deployment)["spec"]).await;

    lab.finish_rollout("main").await;
    lab.wait_for_reason("main", "ServerReachable", "Serving").await;
    let ready = lab.get("chat/instances/main").await;
    let conditions = ready["status"]["conditions"].as_array().unwrap().iter();
    let conditions = conditions.filter(|it| it["type"] != "opsdeck.io/Phrases");
    assert_eq!(Vec::from_iter(conditions.map(|it| &it["status"])), ["True"; 5]);
    assert_eq!(lab.get("chat/deployments/main").await["metadata"]["generation"], 1);
    let gauge = "chatcli_operator_instance_ready{name=\"main\",namespace=\"chat\"} 1";
    wait_until(gauge, async || server.metrics().contains(gauge)).await;
    assert!(!server.metrics().contains("unmanaged"));

    let probed_at = &ready["status"]["serverProbeTime"];
    let probed: Timestamp = probed_at.as_str().unwrap().parse().unwrap();
    let is_later = async || Timestamp::now().as_second() > probed.as_second();
    wait_until("the next second has begun", is_later).await;
    let response = server.post(MIRA, "/api/v1/instances/main/reprobe?namespace=chat", "");
    assert_eq!(response.status, 200, "{response:?}");
    let is_probed = |it: &Value| it["status"]["serverProbeTime"] != *probed_at;
    lab.wait_for("chat/instances/main", is_probed).await;

    let wrong = json!({"stringData": {"token": "not-the-token"}});
    lab.patch("chat/secrets/main-token", wrong).await;
    let is_rolled = |it: &Value| template(it) != template(&deployment);
    lab.wait_for("chat/deployments/main", is_rolled).await;
    lab.finish_rollout("main").await;
    let message = lab.wait_for_reason("main", "ServerReachable", "ProbeFailed").await;
    assert!(message.contains("credential"), "{message}");

    let events = server.get("/api/v1/audit?type=instance_applied&resource=main").text;
    assert!(events.contains("Deployment chat/main"), "{events}");
    assert_eq!(lab.get("shop/instances/unmanaged").await["status"], Value::Null);
    assert_eq!(lab.get("shop/serviceaccounts/unmanaged").await, Value::Null);
    let report = server.get("/api/v1/controllers").body["spec"]["controllers"].take();
    let own = report.as_array().unwrap().iter().find(|it| it["name"] == "instances");
    assert_eq!(own.unwrap()["namespaces"], json!(["chat"]));
}

async fn assert_restricted(lab: &Lab, spec: &Value) {
    let labels = json!({"pod-security.kubernetes.io/enforce": "restricted"});
    lab.create("/namespaces", json!({"metadata": {"name": "strict", "labels": labels}}))
        .await;
    let url = format!("{}?dryRun=All", path("strict/pods"));
    let mut pod = json!({"metadata": {"name": "main"}, "spec": spec});
    lab.send("POST", &url, &pod).await.unwrap();
    pod["spec"]["securityContext"] = Value::Null;
    let refusal = lab.send("POST", &url, &pod).await.unwrap_err().to_string();
    assert!(refusal.contains("violates PodSecurity"), "{refusal}");
}

pub(super) async fn drift_is_corrected(lab: &Lab) {
    let mut drifting = instance("drift", watching(&["chat"]));
    drifting["spec"]["resources"] = json!({"limits": {"cpu": "0.5", "memory": "1024Mi"}});
    lab.create("chat/instances", drifting).await;
    lab.reconciled("drift").await;
    let restart = json!({"spec": {"template": {"metadata": {"annotations": {"restartedAt": "now"}}}}});
    lab.patch("chat/deployments/drift", restart).await;
    let pull_secrets = json!([{"name": "of-the-cloud"}]);
    lab.patch("chat/serviceaccounts/drift", json!({"imagePullSecrets": pull_secrets}))
        .await;

    let container = "/spec/template/spec/containers/0";
    let add = |path: &str, value: Value| json!([{"op": "add", "path": path, "value": value}]);
    let remove = |path: &str| json!([{"op": "remove", "path": path}]);
    let variable = json!({"name": "ADDED", "value": "1"});
    let subject = json!({"kind": "User", "name": "eve"});
    for (object, part, patch) in [
        (
            "deployments/drift",
            "spec",
            add(&format!("{container}/image"), json!("other")),
        ),
        (
            "deployments/drift",
            "spec",
            add(&format!("{container}/env/-"), variable),
        ),
        (
            "deployments/drift",
            "spec",
            remove(&format!("{container}/livenessProbe")),
        ),
        (
            "deployments/drift",
            "spec",
            add("/spec/template/spec/hostPID", json!(true)),
        ),
        ("deployments/drift/scale", "spec", add("/spec/replicas", json!(4))),
        ("configmaps/drift", "data", add("/data/ADDED", json!("1"))),
        ("configmaps/drift", "data", remove("/data")),
        ("services/drift", "spec", add("/spec/type", json!("NodePort"))),
        ("rolebindings/drift-watcher", "subjects", add("/subjects/-", subject)),
    ] {
        let object = format!("chat/{object}");
        let before = lab.get(&object).await;
        lab.patch(&object, patch).await;
        lab.wait_for(&object, |after| after[part] == before[part]).await;
    }
    let deployment = lab.get("chat/deployments/drift").await;
    assert_eq!(template(&deployment)["metadata"]["annotations"]["restartedAt"], "now");
    assert_eq!(
        lab.get("chat/serviceaccounts/drift").await["imagePullSecrets"],
        pull_secrets
    );
    for object in ["chat/services/drift", "chat/rolebindings/drift-watcher"] {
        lab.delete(object).await;
        lab.wait_for(object, Value::is_object).await;
    }
}

pub(super) async fn changed_references_roll_the_pods(lab: &Lab) {
    let spec = json!({"apiKeys": {"name": "keys"}, "agents": {"configMapRef": "agents"}});
    lab.create("chat/instances", instance("roll", json!({ "spec": spec })))
        .await;
    let mut last = Value::Null;
    let mut rolls = async || {
        let is_rolled = |it: &Value| template(it) != template(&last);
        last = lab.wait_for("chat/deployments/roll", is_rolled).await;
        last["metadata"]["generation"].clone()
    };
    assert_eq!(rolls().await, 1);
    lab.create_secret("keys", json!({"OPENAI_API_KEY": "1"})).await;
    assert_eq!(rolls().await, 2);
    lab.patch("chat/secrets/keys", json!({"stringData": {"OPENAI_API_KEY": "2"}}))
        .await;
    assert_eq!(rolls().await, 3);
    let agents = json!({"metadata": {"name": "agents"}, "data": {"a.md": "1"}});
    lab.create("chat/configmaps", agents).await;
    assert_eq!(rolls().await, 4);
    lab.patch("chat/configmaps/agents", json!({"data": {"a.md": "2"}}))
        .await;
    assert_eq!(rolls().await, 5);
}

pub(super) async fn objects_follow_the_specification(lab: &Lab) {
    let annotations = |value: Value| {
        let extras = json!({"opsdeck.io/pod-disruption-budget": value, "opsdeck.io/network-policy": value});
        json!({ "annotations": extras })
    };
    let mut full = instance("shape", watching(&["chat"]));
    full["metadata"]["annotations"] = annotations(json!("true"))["annotations"].take();
    full["spec"]["replicas"] = json!(2);
    lab.create("chat/instances", full).await;
    assert_eq!(condition(&lab.reconciled("shape").await, "Reconciled"), Value::Null);
    assert_eq!(lab.get("chat/services/shape").await["spec"]["clusterIP"], "None");
    let optional = [
        "chat/poddisruptionbudgets/shape",
        "chat/networkpolicies/shape",
        "chat/configmaps/shape-watch-config",
        "chat/rolebindings/shape-watcher",
    ];
    for object in optional {
        assert!(lab.get(object).await.is_object(), "{object}");
    }

    let spec = json!({"replicas": 1, "watcher": null, "persistence": {"enabled": true}});
    let patch = json!({"metadata": annotations(Value::Null), "spec": spec});
    lab.patch("chat/instances/shape", patch).await;
    for object in optional {
        lab.wait_for(object, Value::is_null).await;
    }
    assert_eq!(condition(&lab.reconciled("shape").await, "Reconciled"), Value::Null);
    let address = lab.get("chat/services/shape").await["spec"]["clusterIP"].take();
    assert!(address.as_str().unwrap().starts_with("10."), "{address}");
    let strategy = lab.get("chat/deployments/shape").await["spec"]["strategy"].take();
    assert_eq!(strategy, json!({"type": "Recreate"}));

    lab.patch(
        "chat/instances/shape",
        json!({"spec": {"persistence": null, "replicas": 3}}),
    )
    .await;
    assert_eq!(condition(&lab.reconciled("shape").await, "Reconciled"), Value::Null);
    assert_eq!(lab.get("chat/services/shape").await["spec"]["clusterIP"], "None");
    let claim = lab.get("chat/persistentvolumeclaims/shape-sessions").await;
    assert!(claim.is_object() && claim["metadata"]["deletionTimestamp"].is_null());
}

pub(super) async fn autoscaler_keeps_its_replicas(lab: &Lab) {
    let target = json!({"apiVersion": "apps/v1", "kind": "Deployment", "name": "scaled"});
    let autoscaler = json!({"metadata": {"name": "cpu"}, "spec": {"scaleTargetRef": target, "maxReplicas": 9}});
    lab.create("chat/horizontalpodautoscalers", autoscaler).await;
    lab.create("chat/instances", instance("scaled", json!({"spec": {"replicas": 2}})))
        .await;
    lab.reconciled("scaled").await;
    lab.patch("chat/deployments/scaled/scale", json!({"spec": {"replicas": 5}}))
        .await;
    lab.patch("chat/instances/scaled", json!({"spec": {"model": "other"}}))
        .await;
    lab.reconciled("scaled").await;
    assert_eq!(lab.get("chat/deployments/scaled").await["spec"]["replicas"], 5);
    lab.delete("chat/horizontalpodautoscalers/cpu").await;
    lab.wait_for("chat/deployments/scaled", |it| it["spec"]["replicas"] == 2)
        .await;
}
