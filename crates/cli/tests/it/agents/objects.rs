//! The questions that need no incident: what exists, what has changed, and what an object says.

use super::{LIMITED, assert_fails, call, problem_of, stdio::command, with_recording};
use crate::test_app::{AGENT, KEYS, OPERATOR, TestApp, VIEWER, access_control};
use jiff::Timestamp;
use opsdeck_cluster::recording;
use opsdeck_domain::{fixes::Observed, incidents::evidence::findings::find_problems};
use opsdeck_server::state::App;
use opsdeck_store::source::sample;
use opsdeck_testkit::mcp::StdioServer;
use serde_json::{Value, json};
use std::{process::Command, sync::Arc};
use tokio::sync::watch;

const SHOP: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/it/agents/objects.yaml");
const TRAVEL: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../samples/recording");

/// Starts a server with incidents in `travel`, and none in `shop`.
pub(super) async fn start(read_objects: bool) -> TestApp {
    let recording = recording::read_whole(&[TRAVEL, SHOP], Default::default()).unwrap();
    let diagnosis = find_problems(&recording.cluster, recording.time);
    let observed = Observed::new(recording.cluster, diagnosis, Vec::new(), recording.time);
    let keys = format!("{KEYS}- {{key: {LIMITED}, role: agent, name: team, namespaces: [shop]}}");
    let app = App {
        read_objects,
        workload_logs: read_objects,
        latest: watch::channel(Some(Arc::new(observed))).1,
        ..with_recording(access_control(&keys, "")).await
    };
    TestApp::from_app(app, None)
}

fn in_shop(kind: &str, name: &str) -> Value {
    json!({"namespace": "shop", "kind": kind, "name": name})
}

#[track_caller]
fn assert_has(answer: Result<Value, String>, expected: &str) {
    let text = answer.unwrap().to_string();
    assert!(
        text.contains(expected) && !text.contains("fish"),
        "{expected} in {text}"
    );
}

#[tokio::test]
async fn any_kind_is_read_and_masked() {
    let app = start(true).await;
    for (kind, name, expected) in [
        ("", "", "Database.example.com/orders"),
        ("Database", "orders", r#""size":"small""#),
        ("databases.example.com", "", r#""key":"user""#),
        ("", "orders", "the server has refused *** and ***"),
        ("cm", "settings", "maxmemory-policy noeviction"),
        ("ConfigMap", "opsdeck-channels", r#""room":"***""#),
        ("Secret", "login", r#""user":"***""#),
        ("sa", "default", "uploader"),
        ("ClusterRoleBinding", "booking-api", "subjects"),
        ("NotificationPolicy", "team", "never shown"),
    ] {
        assert_has(call(&app, AGENT, "get_objects", &in_shop(kind, name)).await, expected);
    }
    let of_viewer = call(&app, VIEWER, "get_objects", &in_shop("cm", "settings")).await;
    assert_has(of_viewer, "need the operator role");
}

#[tokio::test]
async fn page_and_tool_mask_alike() {
    let app = start(true).await;
    let page = app.get("/api/v1/workloads/store/manifest?object=ConfigMap/settings");
    let page = page.key(OPERATOR).expect_ok().await.json();
    let page: Value = serde_saphyr::from_str(page["spec"]["yaml"].as_str().unwrap()).unwrap();
    let tool = call(&app, AGENT, "get_objects", &in_shop("cm", "settings")).await;
    assert_eq!(tool.unwrap()["manifest"], page);
}

#[tokio::test]
async fn nobody_reads_more_without_the_setting() {
    let app = start(false).await;
    for key in [AGENT, OPERATOR] {
        let binding = json!({"namespace": "travel", "kind": "ClusterRoleBinding"});
        for arguments in [json!({}), in_shop("", ""), in_shop("cm", "settings"), binding] {
            let answer = call(&app, key, "get_objects", &arguments).await;
            assert_has(answer.clone(), "0 of 0 objects");
            assert_has(answer, "--read-objects");
        }
        let settings = json!({"namespace": "shop", "name": "store", "object": "ConfigMap/settings"});
        let manifest = call(&app, key, "get_manifest", &settings).await;
        assert_has(manifest.clone(), "Only the names");
        assert_has(manifest, "--read-objects");
        assert_has(call(&app, key, "list_changes", &json!({})).await, "0 of 0");
        let of_incident = json!({"namespace": "travel", "kind": "Deployment", "name": "booking-api"});
        let answer = call(&app, key, "get_objects", &of_incident).await.unwrap();
        assert!(answer["manifest"]["spec"].is_object() && answer["manifest"]["metadata"]["annotations"].is_null());
    }
}

#[tokio::test]
async fn released_argument_problem_is_accepted() {
    let app = start(false).await;
    let listed = call(&app, AGENT, "list_problems", &json!({})).await.unwrap();
    let arguments = problem_of(
        &listed,
        "booking-api",
        json!({"kind": "Deployment", "name": "booking-api"}),
    );
    assert_has(call(&app, AGENT, "get_objects", &arguments).await, "64Mi");
}

#[tokio::test]
async fn changes_of_the_journal_appear_once() {
    let now = Timestamp::now();
    let cluster = sample::recording(now).cluster;
    let diagnosis = find_problems(&cluster, now);
    let app = App {
        read_objects: true,
        journal: sample::journal(now),
        latest: watch::channel(Some(Arc::new(Observed::new(cluster, diagnosis, Vec::new(), now)))).1,
        ..with_recording(access_control(KEYS, "")).await
    };
    let app = TestApp::from_app(app, None);
    // The objects reveal the first change, too. Only the journal has the second.
    for name in ["booking-api", "fare-rules"] {
        assert_has(
            call(&app, AGENT, "list_changes", &json!({"name": name})).await,
            "1 of 1 recorded",
        );
    }
}

#[tokio::test]
async fn workloads_have_namespaces_and_health() {
    let app = start(false).await;
    let list = async |arguments| call(&app, VIEWER, "list_workloads", &arguments).await;
    assert_eq!(
        list(json!({})).await.unwrap()["namespaces"].as_array().unwrap().len(),
        2
    );
    let found = list(json!({"search": "Book"})).await;
    assert_has(found.clone(), "1 of 1 workloads");
    assert_has(found, "Deployment travel/booking-api: Failing");
    assert_has(list(json!({"namespace": "travle"})).await, "travel: ");
}

#[tokio::test]
async fn client_in_a_script_is_found() {
    let app = start(true).await;
    for (key, expected) in [(AGENT, json!(["Deployment shop/importer"])), (VIEWER, Value::Null)] {
        let answer = call(&app, key, "get_workload", &in_shop("", "store")).await;
        assert_eq!(answer.unwrap()["maybeCalledBy"], expected);
    }
}

#[tokio::test]
async fn dead_ends_name_the_next_call() {
    let app = start(true).await;
    for (tool, name, expected) in [
        ("get_objects", "absent", "with namespace shop, name absent"),
        ("get_objects", "absent", "ConfigMap/settings"),
        ("list_changes", "absent", "name absent, since 1h"),
        ("list_events", "store", "Searched the events of store"),
        ("list_revisions", "store", "list_changes"),
        ("search_logs", "store", "Searched the logs of store, but found no pod"),
    ] {
        assert_has(call(&app, AGENT, tool, &in_shop("", name)).await, expected);
    }
    for tool in [
        "get_workload",
        "search_logs",
        "list_events",
        "list_revisions",
        "get_manifest",
    ] {
        assert_fails(call(&app, AGENT, tool, &in_shop("", "orders")).await, "get_objects");
    }
    for tool in ["get_problem", "read_logs"] {
        let absent = json!({"namespace": "shop", "problem": "absent"});
        assert_fails(call(&app, AGENT, tool, &absent).await, "list_workloads");
    }
}

#[test]
fn first_call_equals_the_command_changes() {
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("old.json");
    let objects = sample::recorded_objects("2026-01-01T12:00:00Z".parse().unwrap());
    std::fs::write(&file, json!({"kind": "List", "items": objects}).to_string()).unwrap();
    let mut changes = Command::new(env!("CARGO_BIN_EXE_opsdeck"));
    let output = changes
        .args(["changes", "-o", "json", "-f"])
        .arg(&file)
        .output()
        .unwrap();
    let printed: Value = serde_json::from_slice(&output.stdout).unwrap();
    let lines = |list: &Value| -> Vec<_> {
        let changes = list.as_array().unwrap().iter();
        changes.map(|it| format!("{} {}", it["time"], it["summary"])).collect()
    };
    let mut server = StdioServer::start(command().arg("-f").arg(&file));
    let listed = lines(&server.call("list_changes", &json!({})).unwrap()["changes"]);
    assert!(!listed.is_empty());
    assert_eq!(listed, lines(&printed["items"]));
    let none = server.call("list_changes", &json!({"since": "1s"})).unwrap();
    assert_eq!(lines(&none["earlier"])[0], listed[0]);
}

#[test]
fn local_flags_narrow_the_default() {
    let mut server = StdioServer::start(command().args(["-f", SHOP, "-n", "shop"]));
    assert_has(server.call("get_objects", &in_shop("cm", "settings")), "noeviction");
    assert_has(server.call("search_logs", &in_shop("", "store")), "lines match");
    assert_has(server.call("get_objects", &in_shop("ClusterRoleBinding", "")), "0 of 0");

    let mut server = StdioServer::start(command().args(["-f", SHOP, "--incidents-only"]));
    assert_has(
        server.call("get_objects", &in_shop("cm", "settings")),
        "--incidents-only",
    );
    assert_fails(server.call("search_logs", &in_shop("", "store")), "--workload-logs");
}
