//! The objects of a valid Instance.

use crate::{Cluster, parse};
use opsdeck_instances::references;
use serde_json::{Value, json};

const HASHES: &str = "/spec/template/metadata/annotations";

fn joined(list: &Value, member: &str) -> String {
    let texts = list
        .as_array()
        .unwrap()
        .iter()
        .map(|entry| entry.pointer(member).unwrap().as_str().unwrap());
    texts.collect::<Vec<_>>().join(" ")
}

fn secret_variable(name: &str, secret: &str) -> Value {
    json!({"name": name, "valueFrom": {"secretKeyRef": {"name": secret, "key": "key"}}})
}

#[test]
fn plain_instance_gets_the_operators_objects() {
    let cluster = Cluster::plain();
    let kinds = ["ServiceAccount", "ConfigMap", "Service", "Deployment"];
    assert_eq!(cluster.names(), kinds.map(|kind| format!("{kind} chat/main")));
    let labels = json!({
        "app.kubernetes.io/name": "chatcli",
        "app.kubernetes.io/instance": "main",
        "app.kubernetes.io/managed-by": "chatcli-operator",
    });
    for kind in kinds {
        assert_eq!(cluster.get(kind, "/metadata/labels"), labels);
        assert_eq!(cluster.get(kind, "/metadata/ownerReferences/0/uid"), "uid-1");
    }
    assert_eq!(cluster.get("Deployment", "/spec/selector/matchLabels"), labels);
    assert_eq!(cluster.get("Service", "/spec/selector"), labels);
    assert_eq!(cluster.get("Deployment", "/spec/strategy/type"), "RollingUpdate");
    let container = cluster.container();
    assert_eq!(
        joined(&container["args"], ""),
        "--port 50051 --metrics-port 9090 --provider OPENAI --tls-cert /etc/chatcli/tls/tls.crt \
         --tls-key /etc/chatcli/tls/tls.key"
    );
    assert_eq!(
        joined(&container["env"], "/name"),
        "HOME CHATCLI_SERVER_SHUTDOWN_DELAY CHATCLI_SERVER_TOKEN"
    );
    let get = json!({"path": "/healthz", "port": "metrics", "scheme": "HTTP"});
    assert_eq!(
        container["startupProbe"],
        json!({"httpGet": get, "periodSeconds": 5, "timeoutSeconds": 3, "failureThreshold": 60})
    );
}

/// The expected values were computed with Go's `fmt` and `encoding/json`, as the operator does.
#[test]
fn hashes_equal_those_of_the_operator() {
    let cluster = Cluster::with(json!({
        "apiKeys": {"name": "keys"},
        "extraEnv": [secret_variable("A", "gone")],
        "agents": {"configMapRef": "agents", "skillsConfigMapRef": "skills"},
        "mcp": {"enabled": true, "servers": [{"name": "docs", "transport": "sse", "url": "https://docs.example/?a=1&b=2"}]},
        "scheduling": {"podAnnotations": {"team": "chat", "chatcli.io/tls-hash": "fixed"}},
    }));
    let cluster = (cluster.secret("keys", &[("B", "two"), ("A", "one")])).config_map("agents", json!({"a.md": "text"}));
    assert_eq!(
        cluster.get("Deployment", HASHES),
        json!({
            "chatcli.io/configmap-hash": "6197e420588bcc32",
            "chatcli.io/secret-hash": "098cb5cebd38970b",
            "chatcli.io/tls-hash": "5adf9350154b6396",
            "chatcli.io/credentials-hash": "addf8cf6d5053dd3",
            "chatcli.io/mounted-configmaps-hash": "4bb05c15c2c09ee0",
            "team": "chat",
        })
    );
}

#[test]
fn only_data_of_the_pod_rolls_it() {
    let cluster = || {
        Cluster::with(json!({
            "server": {"security": {"operatorClientCertSecretName": "client"}},
            "plugins": {"trustedKeysConfigMap": "trusted"},
            "extraEnv": [{"name": "A", "valueFrom": {"configMapKeyRef": {"name": "shared", "key": "a"}}}],
        }))
        .config_map("shared", json!({"a": "1"}))
    };
    let rolls = |changed: Cluster| changed.get("Deployment", HASHES) != cluster().get("Deployment", HASHES);
    assert!(rolls(cluster().secret("token", &[("token", "new")])));
    assert!(rolls(
        cluster().secret("tls", &[("tls.crt", "new"), ("tls.key", "key")])
    ));
    assert!(rolls(cluster().config_map("trusted", json!({"a.pub": "key"}))));
    assert!(rolls(cluster().config_map("shared", json!({"a": "2"}))));
    assert!(!rolls(cluster().config_map("shared", json!({"a": "1", "b": "2"}))));
    assert!(!rolls(
        cluster().secret("token", &[("token", "s3cret"), ("other", "x")])
    ));
    assert!(!rolls(cluster().secret("client", &[("tls.crt", "new")])));
}

#[test]
fn references_name_every_secret_and_config_map() {
    let entry = |name: &str| json!({"name": name, "key": "key"});
    let cluster = Cluster::with(json!({
        "apiKeys": {"name": "api"},
        "server": {
            "token": null,
            "tls": {"clientCASecretName": "client-ca"},
            "security": {
                "jwtSecretRef": entry("jwt"),
                "jwtPublicKeyRef": entry("public"),
                "operatorTokenRef": entry("operator"),
                "operatorClientCertSecretName": "client",
            },
        },
        "features": {"caBundleSecretName": "bundle", "encryptionKeyRef": entry("own-key")},
        "extraEnv": [secret_variable("A", "extra")],
        "agents": {"configMapRef": "agents", "skillsConfigMapRef": "skills"},
        "plugins": {"trustedKeysConfigMap": "trusted"},
        "mcp": {"enabled": true, "existingConfigMap": "mcp"},
    }));
    let references = references(&cluster.instance);
    assert_eq!(
        joined(&json!(references.secrets), ""),
        "api bundle client client-ca extra jwt main-atrest-key operator own-key public tls"
    );
    assert_eq!(joined(&json!(references.config_maps), ""), "agents mcp skills trusted");
}

#[test]
fn every_source_is_mounted_at_its_path() {
    let mut spec = json!({
        "persistence": {"enabled": true},
        "server": {"tls": {"clientCASecretName": "ca"}},
        "features": {"caBundleSecretName": "ca"},
        "watcher": {"enabled": true, "targets": [{"name": "api", "namespace": "chat"}]},
        "agents": {"configMapRef": "agents", "skillsConfigMapRef": "skills"},
        "mcp": {"enabled": true, "existingConfigMap": "own-mcp"},
        "plugins": {"image": "plugins:1", "trustedKeysConfigMap": "trusted"},
    });
    let cluster = Cluster::with(spec.clone()).secret("ca", &[("ca.crt", "crt")]);
    let paths = joined(&cluster.container()["volumeMounts"], "/mountPath");
    assert_eq!(
        paths
            .replace("/home/chatcli/.chatcli", "~")
            .replace("/etc/chatcli/", ""),
        "/tmp ~ ~/sessions tls client-ca ca watch ~/agents ~/skills mcp ~/plugins ~/providers trusted-keys"
    );
    let volumes = cluster.get("Deployment", "/spec/template/spec/volumes");
    assert_eq!(volumes[2]["persistentVolumeClaim"]["claimName"], "main-sessions");
    assert_eq!(
        volumes[9],
        json!({"name": "mcp-config", "configMap": {"name": "own-mcp"}})
    );
    assert!(!cluster.names().contains(&"ConfigMap chat/main-mcp".into()));

    spec["plugins"]["pvcName"] = "shared".into();
    let cluster = Cluster::with(spec).secret("ca", &[("ca.crt", "crt")]);
    let pod = cluster.get("Deployment", "/spec/template/spec");
    assert_eq!(pod["volumes"][10]["persistentVolumeClaim"]["claimName"], "shared");
    assert_eq!(pod["initContainers"], Value::Null);
}

#[test]
fn last_variable_of_a_name_wins() {
    let plain = |name: &str, value: &str| json!({"name": name, "value": value});
    let cluster = Cluster::with(json!({
        "extraEnv": [
            plain("CHATCLI_SERVER_TOKEN", "old"),
            plain("A", "1"),
            plain("A", "2"),
            plain("CHATCLI_SERVER_SHUTDOWN_DELAY", "9s"),
        ],
        "pipeline": {"enabled": true},
        "features": {"knowledge": false},
        "server": {"security": {"jwtIssuer": "me"}},
    }));
    assert_eq!(
        joined(&cluster.container()["env"], "/name"),
        "HOME A CHATCLI_SERVER_SHUTDOWN_DELAY CHATCLI_SERVER_PIPELINE CHATCLI_CHAT_KNOWLEDGE CHATCLI_JWT_ISSUER \
         CHATCLI_SERVER_TOKEN"
    );
    let value = |name| cluster.variable(name).unwrap()["value"].take();
    assert_eq!(value("A"), "2");
    assert_eq!(value("CHATCLI_SERVER_SHUTDOWN_DELAY"), "9s");
    assert_eq!(value("CHATCLI_CHAT_KNOWLEDGE"), "false");
    assert_eq!(value("CHATCLI_SERVER_TOKEN"), Value::Null);
}

#[test]
fn fallback_chain_starts_with_own_provider() {
    let settings = |providers: Value| {
        let fallback = json!({"enabled": true, "maxRetries": 0, "providers": providers});
        Cluster::with(json!({"model": "large", "fallback": fallback})).get("ConfigMap", "/data")
    };
    let data = settings(json!([{"name": "ACME", "model": "small"}]));
    assert_eq!(data["CHATCLI_FALLBACK_PROVIDERS"], "OPENAI,ACME");
    assert_eq!(data["CHATCLI_FALLBACK_MODEL_OPENAI"], "large");
    assert_eq!(data["CHATCLI_FALLBACK_MODEL_ACME"], "small");
    assert_eq!(data["CHATCLI_FALLBACK_MAX_RETRIES"], "0");
    let listed = settings(json!([{"name": "ACME"}, {"name": "OPENAI"}]));
    assert_eq!(listed["CHATCLI_FALLBACK_PROVIDERS"], "ACME,OPENAI");
}

#[test]
fn watch_config_quotes_the_targets() {
    let target = json!({"name": "api\"\nkind: x", "namespace": "chat", "metricsPort": 80, "metricsFilter": ["http_*"]});
    let cluster = Cluster::with(json!({"watcher": {"enabled": true, "targets": [target]}}));
    let expected = r#"interval: "30s"
window: "2h"
maxLogLines: 100
maxContextChars: 32000
targets:
  - deployment: "api\"\nkind: x"
    kind: "Deployment"
    namespace: "chat"
    metricsPort: 80
    metricsFilter:
      - "http_*"
"#;
    assert_eq!(cluster.get("ConfigMap", "/data/watch-config.yaml"), expected);
    assert!(joined(&cluster.container()["args"], "").ends_with("--watch-config /etc/chatcli/watch/watch-config.yaml"));
}

#[test]
fn image_tag_falls_back_to_the_setting() {
    let image = |image: Value, setting: Option<&str>| {
        let mut cluster = Cluster::with(json!({"image": image}));
        cluster.settings.image_tag = setting.map(str::to_owned);
        cluster.container()["image"].take()
    };
    assert_eq!(image(json!({}), None), "ghcr.io/diillson/chatcli:latest");
    assert_eq!(image(json!({}), Some("1.2.3")), "ghcr.io/diillson/chatcli:1.2.3");
    assert_eq!(image(json!({"repository": "own", "tag": "2"}), Some("1")), "own:2");
    assert_eq!(
        image(json!({"repository": "own@sha256:ab"}), Some("1")),
        "own@sha256:ab"
    );
}

#[test]
fn several_replicas_make_the_service_headless() {
    let cluster_ip = |replicas: i32| Cluster::with(json!({"replicas": replicas})).get("Service", "/spec/clusterIP");
    assert_eq!([cluster_ip(1), cluster_ip(2)], [Value::Null, json!("None")]);
}

#[test]
fn autoscaler_decides_the_replicas() {
    let replicas = |is_autoscaled, managers: Value| {
        let mut cluster = Cluster::plain();
        cluster.is_autoscaled = is_autoscaled;
        cluster.deployment = parse(json!({"metadata": {"managedFields": managers}, "spec": {"replicas": 4}}));
        cluster.get("Deployment", "/spec/replicas")
    };
    assert_eq!(replicas(false, json!([{"subresource": "scale"}])), 1);
    assert_eq!(replicas(true, json!([{"subresource": "scale"}])), Value::Null);
    assert_eq!(replicas(true, json!([])), 4, "kept until the autoscaler writes");
}

#[test]
fn annotations_request_the_extras() {
    let mut cluster = Cluster::plain()
        .annotated("opsdeck.io/pod-disruption-budget", "true")
        .annotated("opsdeck.io/network-policy", "true")
        .annotated("opsdeck.io/client-namespaces", "shop")
        .annotated("opsdeck.io/service-monitor", "true")
        .annotated("opsdeck.io/service-monitor-labels", "release=prometheus");
    cluster.settings.own_namespace = Some("opsdeck".into());
    assert!(cluster.problems().is_empty());
    assert_eq!(cluster.get("PodDisruptionBudget", "/spec/maxUnavailable"), 1);
    assert_eq!(cluster.get("ServiceMonitor", "/metadata/labels/release"), "prometheus");
    assert_eq!(cluster.get("ServiceMonitor", "/spec/endpoints/0/port"), "metrics");
    let namespace = "/namespaceSelector/matchLabels/kubernetes.io~1metadata.name";
    let rules = cluster.get("NetworkPolicy", "/spec/ingress");
    assert_eq!(rules[0]["ports"][0]["port"], 50051);
    assert_eq!(joined(&rules[0]["from"], namespace), "chat opsdeck shop");
    assert_eq!(rules[1], json!({"ports": [{"port": 9090, "protocol": "TCP"}]}));

    let mistyped =
        (cluster.annotated("opsdeck.io/network-policy", "yes")).annotated("opsdeck.io/metrics-namespaces", "*");
    assert_eq!(mistyped.problems(), ["InvalidAnnotation"; 2]);
    assert_eq!(
        joined(&mistyped.get("NetworkPolicy", "/spec/ingress/1/from"), namespace),
        "chat"
    );
}
