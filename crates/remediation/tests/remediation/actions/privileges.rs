//! Privileges that a fix may restore, but not add.

use super::{
    World, action, assert_contains,
    objects::{object, replica_set, template, with, workload},
};
use opsdeck_remediation::{
    Caution,
    actions::Extras,
    fields::{self, FieldPath},
};
use serde_json::{Value, json};

/// Fields of a pod template, each with a value and the name of its privilege.
#[rustfmt::skip]
const PRIVILEGES: [(&str, &str, &str); 21] = [
    ("metadata.annotations[container.apparmor.security.beta.kubernetes.io/app]", "unconfined", "annotation container.apparmor"),
    ("metadata.annotations[seccomp.security.alpha.kubernetes.io/pod]", "unconfined", "annotation seccomp"),
    ("spec.nodeName", "control-plane", "nodeName"),
    ("spec.tolerations", r#"[{"operator": "Exists"}]"#, "tolerations"),
    ("spec.priorityClassName", "system-node-critical", "priorityClassName"),
    ("spec.schedulerName", "other", "schedulerName"),
    ("spec.runtimeClassName", "runc", "runtime class runc"),
    ("spec.runtimeClassName", "null", "runtime class default"),
    ("spec.hostUsers", "true", "hostUsers"),
    ("spec.hostAliases", r#"[{"ip": "192.0.2.1", "hostnames": ["db"]}]"#, "hostAliases"),
    ("spec.dnsConfig", r#"{"nameservers": ["192.0.2.1"]}"#, "dnsConfig"),
    ("spec.resourceClaims", r#"[{"name": "gpu", "resourceClaimName": "gpu"}]"#, "resourceClaims"),
    ("spec.securityContext.runAsUser", "0", "runAsUser 0"),
    ("spec.securityContext.appArmorProfile.type", "Unconfined", "unconfined appArmorProfile"),
    ("spec.containers[app].securityContext.runAsUser", "0.0", "runAsUser 0"),
    ("spec.containers[app].livenessProbe.httpGet.host", "192.0.2.1", "host 192.0.2.1"),
    ("spec.containers[app].lifecycle.preStop.tcpSocket.host", "192.0.2.1", "host 192.0.2.1"),
    ("spec.containers[app].volumeMounts[logs].readOnly", "false", "writable hostPath"),
    ("spec.volumes[a]", r#"{"name": "a", "projected": {"sources": [{"serviceAccountToken": {"audience": "vault"}}]}}"#, "for vault"),
    ("spec.volumes[a]", r#"{"name": "a", "projected": {"sources": [{"podCertificate": {"signerName": "a"}}]}}"#, "podCertificate"),
    ("spec.volumes[a]", r#"{"name": "a", "ephemeral": {"volumeClaimTemplate": {"spec": {"volumeName": "bank"}}}}"#, "volumeName"),
];

fn sandboxed() -> Value {
    let container = json!({
        "name": "app",
        "securityContext": {"runAsUser": 1, "appArmorProfile": {"type": "RuntimeDefault"}},
        "volumeMounts": [{"name": "logs", "readOnly": true}],
    });
    let pod = json!({
        "containers": [container], "runtimeClassName": "gvisor", "hostUsers": false,
        "volumes": [{"name": "logs", "hostPath": {"path": "/var/log"}}],
    });
    with(
        workload("Deployment", "web"),
        json!({"spec": {"template": {"spec": pod}}}),
    )
}

fn manifest(document: &Value) -> Value {
    object(
        "ConfigMap",
        "fix",
        json!({"data": {"manifest.yaml": document.to_string()}}),
    )
}

#[test]
fn privilege_needs_an_earlier_revision() {
    for (field, value, name) in PRIVILEGES {
        let field = format!("spec.template.{field}");
        let mut changed = sandboxed();
        let path = FieldPath::from(&field).resolve(&changed).unwrap();
        let json = serde_json::from_str(value).unwrap_or_else(|_| Some(value.into()));
        assert!(fields::set(&mut changed, &path, json.clone()));
        // Without a value, RevertField removes the field.
        let params = &[("field", field.as_str()), ("value", value)][..1 + usize::from(json.is_some())];

        let mut world = World(vec![sandboxed(), manifest(&changed)]);
        assert_contains(&world.refusal("RevertField", params), name);
        assert_contains(&world.refusal("ApplyManifest", &[("configmap", "fix")]), name);
        world.0.push(replica_set("web", 1, changed["spec"]["template"].clone()));
        assert_eq!(world.prepare("RevertField", params).operations.len(), 1, "{field}");
    }
}

#[test]
fn several_actions_restore_one_toleration() {
    let tolerating = |value, effect| {
        let toleration = json!({"key": "team", "value": value, "effect": effect});
        with(template("web:2"), json!({"spec": {"tolerations": [toleration]}}))
    };
    let present = json!({"spec": {"template": tolerating("shpo", "NoExecute")}});
    let world = World(vec![
        with(workload("Deployment", "web"), present),
        replica_set("web", 1, tolerating("shop", "NoSchedule")),
    ]);
    let set = |name: &str, value| {
        let field = format!("spec.template.spec.tolerations[key=team].{name}");
        action("RevertField", &[("field", &field), ("value", value)])
    };
    world
        .prepare_all(&[set("value", "shop"), set("effect", "NoSchedule")])
        .unwrap();
    let other_team = world.prepare_all(&[set("value", "bank"), set("effect", "NoSchedule")]);
    assert_contains(&other_team.unwrap_err().reason, "tolerations");
}

#[test]
fn manifest_exposes_no_service_or_volume() {
    let claims = json!([{"spec": {"dataSource": {"kind": "PersistentVolumeClaim", "name": "other"}}}]);
    for (kind, spec, name) in [
        ("Service", json!({"type": "NodePort"}), "type NodePort"),
        ("StatefulSet", json!({"volumeClaimTemplates": claims}), "dataSource"),
    ] {
        let world = World(vec![sandboxed(), manifest(&object(kind, "new", json!({"spec": spec})))]);
        assert_contains(&world.refusal("ApplyManifest", &[("configmap", "fix")]), name);
    }
}

#[test]
fn added_kinds_need_a_person() {
    let extras = Extras::new("", "LimitRange, Queue.example.com,Secret,Role,ApprovalPolicy");
    assert_eq!(Vec::from_iter(extras.refused_kinds()), ["Secret", "Role"]);
    extras.install();
    for (kind, version, expected) in [
        ("LimitRange", "v1", Some(Caution::Guard)),
        ("Queue", "example.com/v1", Some(Caution::UnprovenValue)),
        ("Queue", "example.org/v1", None),
        ("ResourceQuota", "v1", None),
        ("Secret", "v1", None),
        ("Role", "rbac.authorization.k8s.io/v1", None),
        ("ApprovalPolicy", "platform.chatcli.io/v1alpha1", None),
    ] {
        let sized = |size: u8| object(kind, "a", json!({"apiVersion": version, "spec": {"size": size}}));
        let world = World(vec![sandboxed(), sized(1), manifest(&sized(2))]);
        let params = [("configmap", "fix")];
        match expected {
            Some(_) => assert_eq!(world.prepare("ApplyManifest", &params).caution, expected),
            None => assert_contains(&world.refusal("ApplyManifest", &params), "does not apply"),
        }
    }
}
