//! The rights of the watcher, the security of the pod, and refusals.

use crate::Cluster;
use opsdeck_instances::{BearerSource, ObjectKind, WatchGrant, connection};
use serde_json::{Value, json};

fn watching(namespaces: &[&str], grants: &[&str]) -> Cluster {
    let targets: Vec<Value> = namespaces
        .iter()
        .map(|it| json!({"name": "api", "namespace": it}))
        .collect();
    let mut cluster = Cluster::with(json!({"watcher": {"enabled": true, "targets": targets}}));
    cluster.settings.grants = grants.iter().map(|grant| grant.parse().unwrap()).collect();
    cluster
}

fn bindings(cluster: &Cluster) -> Vec<String> {
    cluster
        .names()
        .into_iter()
        .filter(|name| name.contains("Role"))
        .collect()
}

#[test]
fn watcher_is_bound_only_where_allowed() {
    let others = [
        "chat/other=vault",
        "other/main=*",
        "chat/main=shop",
        "chat/main=unwatched",
    ];
    let cluster = watching(&["chat", "shop", "vault"], &others);
    assert_eq!(
        bindings(&cluster),
        [
            "RoleBinding chat/main-watcher",
            "RoleBinding shop/chatcli-watcher:chat:main"
        ]
    );
    assert_eq!(cluster.get("RoleBinding", "/roleRef/name"), "chatcli-watcher");
    assert_eq!(cluster.get("RoleBinding", "/metadata/ownerReferences"), Value::Null);
    assert_eq!(
        cluster.get("RoleBinding", "/subjects"),
        json!([{"kind": "ServiceAccount", "namespace": "chat", "name": "main"}])
    );
    assert_eq!(
        cluster.desired().problems[0].message,
        "No admin has allowed the watcher in vault. To allow a namespace, use --instance-watch-namespaces \
         chat/main=vault, or instances.watchNamespaces in the chart."
    );
}

#[test]
fn single_target_form_needs_a_grant_too() {
    let cluster = Cluster::with(json!({"watcher": {"enabled": true, "deployment": "api", "namespace": "vault"}}));
    assert!(bindings(&cluster).is_empty());
    assert_eq!(cluster.problems(), ["WatchNotAllowed"]);
}

#[test]
fn single_target_defaults_to_own_namespace() {
    let cluster = Cluster::with(json!({"watcher": {"enabled": true, "deployment": "api"}}));
    let args = cluster.container()["args"].to_string();
    assert!(args.contains(r#""--watch-namespace","chat""#), "{args}");
    assert_eq!(bindings(&cluster), ["RoleBinding chat/main-watcher"]);
}

#[test]
fn cluster_binding_needs_grant_and_foreign_target() {
    let all = ["chat/main=*"];
    assert_eq!(
        bindings(&watching(&["chat", "shop"], &all)),
        ["ClusterRoleBinding /chat-main-watcher"]
    );
    assert_eq!(bindings(&watching(&["chat"], &all)), ["RoleBinding chat/main-watcher"]);
}

#[test]
fn malformed_grant_is_rejected() {
    for text in [
        "",
        "chat/main",
        "main=shop",
        "*/main=shop",
        "chat/*=shop",
        "chat/main=",
        "chat/main=sh*",
    ] {
        assert!(text.parse::<WatchGrant>().is_err(), "{text}");
    }
}

#[test]
fn refusal_deletes_only_watcher_bindings() {
    let (valid, refused) = (
        Cluster::plain().desired(),
        Cluster::plain().without_secret("tls").desired(),
    );
    for (kind, name, expected) in [
        (ObjectKind::Deployment, "main", (false, false)),
        (ObjectKind::PersistentVolumeClaim, "main-sessions", (false, false)),
        (ObjectKind::ConfigMap, "main-mcp", (true, false)),
        (ObjectKind::NetworkPolicy, "main", (true, false)),
        (ObjectKind::Role, "main-atrest-key", (true, false)),
        (ObjectKind::RoleBinding, "chatcli-watcher:chat:main", (true, true)),
        (ObjectKind::ClusterRoleBinding, "chat-main-watcher", (true, true)),
    ] {
        assert_eq!(
            (valid.may_delete(kind, name), refused.may_delete(kind, name)),
            expected,
            "{kind:?}"
        );
    }
}

#[test]
fn referenced_config_map_is_no_leftover() {
    let cluster = Cluster::with(json!({"mcp": {"enabled": true, "existingConfigMap": "main-mcp"}}));
    assert!(!cluster.desired().may_delete(ObjectKind::ConfigMap, "main-mcp"));
}

#[test]
fn own_security_context_stays_restricted() {
    let cluster = Cluster::with(json!({"securityContext": {"fsGroup": 2000}, "plugins": {"image": "plugins:1"}}));
    let pod = cluster.get("Deployment", "/spec/template/spec");
    assert_eq!(
        pod["securityContext"],
        json!({"fsGroup": 2000, "runAsUser": 1000, "runAsNonRoot": true, "seccompProfile": {"type": "RuntimeDefault"}})
    );
    for containers in ["containers", "initContainers"] {
        assert_eq!(
            pod[containers][0]["securityContext"],
            json!({"allowPrivilegeEscalation": false, "readOnlyRootFilesystem": true, "capabilities": {"drop": ["ALL"]}})
        );
    }
}

#[test]
fn weaker_security_context_is_refused() {
    for (field, value) in [
        ("runAsNonRoot", json!(false)),
        ("runAsUser", json!(0)),
        ("seccompProfile", json!({"type": "Unconfined"})),
        ("appArmorProfile", json!({"type": "Unconfined"})),
        ("seLinuxOptions", json!({"type": "spc_t"})),
        ("sysctls", json!([{"name": "kernel.msgmax", "value": "1"}])),
        ("windowsOptions", json!({"hostProcess": true})),
    ] {
        let refusal = Cluster::with(json!({"securityContext": {field: value}})).refusal();
        assert!(
            refusal
                .message
                .ends_with(&format!("remove spec.securityContext.{field}.")),
            "{refusal:?}"
        );
    }
    let annotations = json!({"container.apparmor.security.beta.kubernetes.io/chatcli": "unconfined"});
    let cluster = Cluster::with(json!({"scheduling": {"podAnnotations": annotations}}));
    assert_eq!(cluster.refusal().reason, "PodSecurityViolation");
}

#[test]
fn invalid_spec_is_refused_with_its_field() {
    let memory = json!({"requests": {"memory": "2Gi"}, "limits": {"memory": "1Gi"}});
    for (patch, field) in [
        (json!({"server": {"port": 9090}}), "spec.server.metricsPort"),
        (json!({"server": {"port": 70000}}), "spec.server.port"),
        (
            json!({"persistence": {"enabled": true, "size": "1GB"}}),
            "spec.persistence.size",
        ),
        (
            json!({"resources": {"limits": {"cpu": "much"}}}),
            "spec.resources.limits.cpu",
        ),
        (json!({"resources": memory}), "spec.resources.requests.memory"),
        (json!({"image": {"pullPolicy": "always"}}), "spec.image.pullPolicy"),
        (
            json!({"watcher": {"enabled": true, "namespace": "../x"}}),
            "spec.watcher",
        ),
    ] {
        let refusal = Cluster::with(patch).refusal();
        assert!(
            refusal.reason == "InvalidSpec" && refusal.message.contains(field),
            "{refusal:?}"
        );
    }
}

#[test]
fn name_unfit_for_service_gets_no_objects() {
    for name in ["a".repeat(64), "chat.main".into(), "1st".into()] {
        let mut cluster = Cluster::plain();
        cluster.instance.metadata.name = Some(name);
        assert_eq!((cluster.refusal().reason, cluster.names().len()), ("InvalidSpec", 0));
    }
}

#[test]
fn only_loopback_runs_without_credential() {
    let runs = |address: &str| {
        let cluster = Cluster::with(json!({"server": {"token": null, "security": {"bindAddress": address}}}));
        cluster.desired().refusal.is_none()
    };
    for address in [
        "127.0.0.1",
        "127.9.9.9:80",
        "::1",
        "[::1]",
        "[::1]:80",
        "LocalHost",
        "localhost:80",
    ] {
        assert!(runs(address), "{address}");
    }
    for address in [
        "",
        "0.0.0.0",
        "::",
        ":80",
        "10.0.0.1",
        "localhost.example",
        "127.0.0.1.example",
    ] {
        assert!(!runs(address), "{address}");
    }
}

#[test]
fn bearer_follows_the_operators_order() {
    let bearer = |patch: Value| {
        let entry = |name: &str| json!({"name": name, "key": ""});
        let mut server = json!({"security": {"operatorTokenRef": entry("issued"), "jwtSecretRef": entry("jwt")}});
        server["token"] = patch["token"].clone();
        json_patch::merge(&mut server["security"], &patch["security"]);
        match connection(&Cluster::with(json!({"server": server})).instance)
            .bearer
            .unwrap()
        {
            BearerSource::Token(entry) => format!("token {}/{}", entry.secret, entry.key),
            BearerSource::Jwt { secret, .. } => format!("JWT {}/{}", secret.secret, secret.key),
        }
    };
    assert_eq!(bearer(json!({"token": {}, "security": {}})), "token token/token");
    assert_eq!(bearer(json!({"security": {}})), "token issued/token");
    assert_eq!(
        bearer(json!({"security": {"operatorTokenRef": null}})),
        "JWT jwt/secret"
    );
}
