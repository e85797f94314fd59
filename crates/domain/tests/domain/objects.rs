//! The selection and the masking of objects.

use opsdeck_api::access::Scope;
use opsdeck_diagnosis::{Cluster, ResourceRef};
use opsdeck_domain::views::workloads::objects::Search;
use opsdeck_resources::built_in::Json;
use serde_json::{Value, json};
use std::sync::Arc;

fn search(kind: Option<&str>, name: Option<&str>, reads_all: bool) -> Search {
    Search {
        namespace: Some("shop".into()),
        kind: kind.map(Into::into),
        name: name.map(Into::into),
        page: 1,
        scope: Scope::Cluster,
        watched: Vec::new(),
        reads_all,
    }
}

fn shown(object: Value) -> String {
    let found = search(None, None, true).show(&Cluster::default(), vec![ResourceRef::default()], Some(object.into()));
    found.manifest.unwrap()
}

#[test]
fn objects_are_masked_and_confined() {
    const PASSWORD: &str = "hunter2hunter2";
    let mut cluster = Cluster::default();
    for namespace in ["shop", "bank"] {
        let metadata = json!({"name": namespace, "namespace": namespace, "annotations": {"copy": PASSWORD}});
        let container = json!({"name": "app", "args": [PASSWORD], "env": [{"name": "DB_PASSWORD", "value": PASSWORD}]});
        let pod = json!({"metadata": metadata, "spec": {"containers": [container]}});
        let about = json!({"kind": "Pod", "name": namespace});
        let event = json!({"metadata": metadata, "involvedObject": about, "reason": "Unhealthy", "message": PASSWORD});
        cluster.pods.extend([Arc::new(Json::from_value(&pod).unwrap())]);
        cluster.events.extend([Arc::new(Json::from_value(&event).unwrap())]);
    }
    let find = |kind, name| search(kind, name, false).in_memory(&cluster);
    assert_eq!(find(None, None).items, ["Pod/shop"]);
    assert_eq!(find(Some("event"), None).items, ["Pod/shop: Unhealthy: ***"]);
    assert_eq!(find(Some("Pod"), Some("bank")).manifest, None);
    assert!(find(Some("Node"), None).notice.is_some());
    let manifest = find(Some("Pod"), Some("shop")).manifest.unwrap();
    assert!(
        manifest.contains("DB_PASSWORD") && !manifest.contains(PASSWORD),
        "{manifest}"
    );
}

#[test]
fn large_object_keeps_its_status() {
    let spec = json!({"rules": vec!["allow all ".repeat(20); 600]});
    let text = shown(json!({"apiVersion": "example.com/v1", "kind": "Firewall", "spec": spec, "status": "Degraded"}));
    assert!(text.len() < 60_000 && text.contains("Degraded"), "{text}");
}

#[test]
fn revision_has_no_template() {
    let text = shown(json!({"apiVersion": "apps/v1", "kind": "ControllerRevision", "data": {"packed": "hunter"}}));
    assert!(!text.contains("hunter"), "{text}");
}

#[test]
fn embedded_secrets_are_masked() {
    let values = json!({"user": "hunter"});
    let yaml = "kind: Secret\nstringData:\n  user: hunter\n";
    let one_line = json!({"kind": "Secret", "data": values}).to_string();
    for (kind, member, content) in [
        ("ConfigMap", "data", json!({"release": "H4sIAAAAhunter"})),
        ("ConfigMap", "data", json!({"addon.yaml": yaml, "addon.json": one_line})),
        ("Bundle", "spec", json!({"resources": [yaml]})),
        (
            "HelmRelease",
            "spec",
            json!({"values": {"secret": {"data": values}, "stringData": values}}),
        ),
        ("ClusterSecret", "data", values),
    ] {
        let version = if kind == "ConfigMap" { "v1" } else { "example.com/v1" };
        let text = shown(json!({"apiVersion": version, "kind": kind, member: content}));
        assert!(!text.contains("hunter"), "{text}");
    }
}

#[test]
fn references_to_secrets_stay_readable() {
    let spec = json!({"data": [{"remoteRef": {"key": "orders"}}], "patch": "kind: Secret\nmetadata:\n  name: login\n"});
    let text = shown(json!({"apiVersion": "example.com/v1", "kind": "ExternalSecret", "spec": spec}));
    assert!(text.contains("orders") && text.contains("login"), "{text}");
}

#[test]
fn second_page_has_the_rest() {
    let mut cluster = Cluster::default();
    let pods = (100..201).map(|number| json!({"metadata": {"namespace": "shop", "name": format!("web-{number}")}}));
    cluster.add("Pod", pods.collect()).unwrap();
    let found = Search {
        page: 2,
        ..search(Some("po"), None, true)
    }
    .in_memory(&cluster);
    assert_eq!((found.total, found.items), (101, vec!["Pod/web-200".to_owned()]));
}

#[test]
fn incomplete_namespace_has_a_notice() {
    let mut cluster = Cluster::default();
    cluster.add("Pod", Vec::new()).unwrap();
    cluster.pods.mark_incomplete(Some("shop"));
    let notice = search(Some("Pod"), None, false).in_memory(&cluster).notice.unwrap();
    assert!(notice.contains("some can be missing"), "{notice}");
}
