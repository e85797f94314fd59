//! Recordings that Opsdeck writes.

use super::*;
use flate2::read::GzDecoder;
use opsdeck_diagnosis::{Cause, ContainerRef, ResourceRef, SourceState, Unread, diagnose};
use std::io::Read as _;

const PASSWORDS: [&str; 2] = ["planted-old", "planted-new"];

fn write(recording: &Recording, unchecked: &[&str]) -> Vec<u8> {
    let mut archive = Vec::new();
    let unchecked = unchecked.iter().map(|&kind| kind.to_owned()).collect();
    let mut whole = pod("cart-1-a");
    whole["spec"]["containers"][0]["env"] = json!([{"name": "API_TOKEN", "value": "planted-injected"}]);
    recording::write(&recording.cluster, &[whole], recording.time, unchecked, &mut archive).unwrap();
    archive
}

/// Returns the cause, the object and the changed fields of each finding.
fn findings(recording: &Recording) -> Vec<(Cause, ResourceRef, Vec<String>)> {
    let findings = diagnose(&recording.cluster, recording.time).findings.into_iter();
    let findings = findings.map(|finding| {
        let fields = finding.changes.into_iter().map(|change| change.field.to_string());
        (finding.cause, finding.resource, fields.collect())
    });
    findings.collect()
}

fn owner(kind: &str, name: &str) -> Value {
    json!([{"apiVersion": "apps/v1", "kind": kind, "name": name, "uid": "a", "controller": true}])
}

/// Returns a Deployment that crashes since its password has changed, and a failed custom resource.
fn shop() -> Recording {
    let object = |api_version: &str, kind: &str, name: &str, mut fields: Value| {
        (fields["apiVersion"], fields["kind"]) = (api_version.into(), kind.into());
        for (key, value) in [("name", name), ("namespace", "shop"), ("creationTimestamp", CREATED)] {
            fields["metadata"][key] = value.into();
        }
        fields
    };
    let template = |password: &str| {
        let env = json!([{"name": "DB_PASSWORD", "value": password}]);
        let container = json!({
            "name": "app", "image": "shop:9", "env": env, "args": ["--token", "planted-flag"],
            "livenessProbe": {"exec": {"command": ["redis-cli", "-a", "planted-probe", "ping"]}},
            "readinessProbe": {"httpGet": {"port": 80, "path": format!("/ready/{}", PASSWORDS[1])}},
        });
        let annotations = json!({"kubectl.kubernetes.io/last-applied-configuration": "planted-manifest"});
        let volume =
            json!({"name": "api", "projected": {"sources": [{"serviceAccountToken": {"expirationSeconds": 600}}]}});
        json!({"metadata": {"annotations": annotations}, "spec": {"containers": [container], "volumes": [volume]}})
    };
    let replica_set = |revision: usize| {
        let annotations = json!({"deployment.kubernetes.io/revision": (revision + 1).to_string()});
        let fields = json!({
            "metadata": {"annotations": annotations, "ownerReferences": owner("Deployment", "cart")},
            "spec": {"replicas": revision, "template": template(PASSWORDS[revision])},
            "status": {"replicas": revision},
        });
        object("apps/v1", "ReplicaSet", &format!("cart-{revision}"), fields)
    };
    let mut pod = pod("cart-1-a");
    pod["metadata"]["ownerReferences"] = owner("ReplicaSet", "cart-1");
    pod["status"]["containerStatuses"] = json!([{
        "name": "app", "ready": false, "restartCount": 5, "state": {"waiting": {"reason": "CrashLoopBackOff"}},
        "lastState": {"terminated": {"exitCode": 1, "finishedAt": "2026-01-01T12:09:00Z"}},
    }]);
    let failed = json!({"type": "Ready", "status": "False", "reason": "Failed", "message": "password=planted-status"});
    let objects = json_list(&[
        object(
            "apps/v1",
            "Deployment",
            "cart",
            json!({"spec": {"template": template(PASSWORDS[1])}, "status": {}}),
        ),
        replica_set(0),
        replica_set(1),
        pod,
        object("v1", "Event", "login", json!({"message": "planted-new is refused"})),
        object("v1", "Secret", "db", json!({"stringData": {"key": "planted-secret"}})),
        object(
            "v1",
            "ConfigMap",
            "proxy",
            json!({"data": {"file": "proxy_pass http://cart:8080;"}}),
        ),
        object(
            "example.com/v1",
            "Queue",
            "orders",
            json!({"status": {"conditions": [failed]}}),
        ),
    ]);
    let signals = "time,kind,namespace,name,signal,value\n2026-01-01T12:10:00Z,PersistentVolumeClaim,shop,=cart,volume_used_ratio,0.1";
    read_folder(&[
        ("objects.json", &objects),
        ("signals.csv", signals),
        (
            "pods/logs/shop/cart-1-a/app.log",
            "Using planted-injected\nFATAL: password authentication failed with planted-new",
        ),
    ])
}

#[test]
fn written_recording_gives_the_same_findings() {
    let original = shop();
    let copy = read(write(&original, &[]));
    assert_pods(&copy, &["cart-1-a"]);
    assert!(!findings(&original).is_empty());
    assert_eq!(findings(&copy), findings(&original));
    assert_eq!(
        (copy.time, copy.missing_kinds()),
        (original.time, original.missing_kinds())
    );
    assert_eq!(copy.cluster.signals, original.cluster.signals);
    assert_eq!(copy.cluster.config_hosts, original.cluster.config_hosts);
}

#[test]
fn unread_log_keeps_its_reason() {
    let container = ContainerRef {
        namespace: "shop".into(),
        pod: "cart-1-a".into(),
        container: "proxy".into(),
    };
    let mut original = shop();
    original.cluster.logs.unread.insert(container.clone(), Unread::Failed);
    let copy = read(write(&original, &[])).cluster;
    assert_eq!(copy.log_state(&container), SourceState::NotRead(Unread::Failed));
}

#[test]
fn archive_has_no_credentials_or_formulas() {
    let mut content = Vec::new();
    let archive = write(&shop(), &[]);
    GzDecoder::new(archive.as_slice()).read_to_end(&mut content).unwrap();
    let content = String::from_utf8_lossy(&content);
    assert!(content.contains("authentication failed with ***") && content.contains(",'=cart,"));
    assert!(!content.contains("planted"), "{content}");
}

#[test]
fn unreadable_kinds_are_named() {
    assert_warning(&read(write(&shop(), &["nodes", "pods/log"])), "nodes, pods/log");
}
