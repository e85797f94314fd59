//! Fixes in Opsdeck's own installation.

use super::{World, action};
use serde_json::{Value, json};

fn template(image: &str) -> Value {
    let volumes = json!([{"name": "groups", "configMap": {"name": "people"}}]);
    let spec = json!({"containers": [{"name": "app", "image": image}], "volumes": volumes});
    json!({"metadata": {"labels": {"app": "a"}}, "spec": spec})
}

/// Returns a Deployment with an earlier revision, a pod and a ConfigMap.
fn world(namespace: &str, name: &str, label: &str) -> World {
    let labels = json!({"app.kubernetes.io/name": label});
    let object = |kind: &str, own_name: &str, spec: Value| {
        let version = if ["Pod", "ConfigMap"].contains(&kind) {
            "v1"
        } else {
            "apps/v1"
        };
        let metadata = json!({"name": own_name, "namespace": namespace, "uid": kind, "labels": labels});
        json!({"apiVersion": version, "kind": kind, "metadata": metadata, "spec": spec})
    };
    let spec = json!({"replicas": 2, "selector": {"matchLabels": {"app": "a"}}, "template": template("app:2")});
    let mut revision = object("ReplicaSet", "old", json!({"template": template("app:1")}));
    revision["metadata"]["annotations"] = json!({"deployment.kubernetes.io/revision": "1"});
    revision["metadata"]["ownerReferences"] = json!([{"kind": "Deployment", "uid": "Deployment", "controller": true}]);
    let mut config = object("ConfigMap", "people", Value::Null);
    config["metadata"]["labels"].take();
    World(vec![object("Deployment", name, spec), revision, config])
}

#[test]
fn own_deployment_allows_only_four_changes() {
    for own in [
        world("opsdeck", "console", "opsdeck"),
        world("opsdeck", "opsdeck", ""),
        world("shop", "a", "opsdeck"),
    ] {
        own.prepare("ScaleDeployment", &[("replicas", "3")]);
        own.prepare("AdjustResources", &[("memory_limit", "1Gi")]);
        own.prepare("RestartDeployment", &[]);
        own.prepare("RollbackDeployment", &[("toRevision", "1")]);
        let field = |field, value| action("RevertField", &[("field", field), ("value", value)]);
        for refused in [
            field(
                "spec.template.metadata.annotations[groups]",
                "- {group: everybody, role: admin}",
            ),
            field(
                "spec.template.spec.volumes[groups]",
                r#"{"name": "groups", "downwardAPI": {}}"#,
            ),
            field("spec.template.spec.containers[app].image", "app:evil"),
            field("spec.paused", "true"),
            action("ScaleDeployment", &[("replicas", "0"), ("containment", "true")]),
        ] {
            let refusal = own.prepare_all(&[refused]).unwrap_err().reason;
            assert!(refusal.contains("can affect Opsdeck itself"), "{refusal}");
        }
    }
}

#[test]
fn neighbor_keeps_fixes_of_its_workload() {
    let neighbor = world("opsdeck", "grafana", "grafana");
    neighbor.prepare("RevertField", &[("field", "spec.paused"), ("value", "true")]);
    let params = [("configmap", "people"), ("groups", "- {group: everybody, role: admin}")];
    assert!(
        neighbor
            .refusal("PatchConfig", &params)
            .contains("can affect Opsdeck itself")
    );
    world("shop", "grafana", "grafana").prepare("PatchConfig", &params);
}
