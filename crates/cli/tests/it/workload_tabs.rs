//! The logs, events, revisions and manifests of a workload: routes, pages, tools and the command.

mod gaps;

use crate::{
    agents::{call, logs::reader_of, with_recording},
    preview::preview,
    test_app::{AGENT, KEYS, OPERATOR, TestApp, VIEWER, access_control},
};
use http::Uri;
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::diagnosis::DiagnosisStatus;
use opsdeck_diagnosis::{Cluster, Diagnosis};
use opsdeck_domain::{fixes::Observed, incidents::evidence::findings};
use opsdeck_server::state::App;
use opsdeck_store::{
    fixes::FixStore,
    source::sample::{self, shop},
};
use opsdeck_testkit::process::ServerProcess;
use serde_json::{Value, json};
use std::{
    fmt::Write as _,
    process::Command,
    sync::{Arc, LazyLock},
};
use tokio::sync::watch;

const MAX_PAGE_BYTES: usize = 200_000;
const API: &str = "/api/v1/workloads/payments";
const PAGE: &str = "/workloads/billing/payments?kind=Deployment";

static NOW: LazyLock<Timestamp> = LazyLock::new(Timestamp::now);

/// Returns a cluster with the healthy Deployment `payments`.
fn cluster(replicas: usize) -> Cluster {
    let mut workloads = shop::workloads().into_iter();
    let mut objects = workloads.find(|it| it.name == "payments").unwrap().objects(*NOW);
    objects.retain(|object| object["kind"] != "Pod");
    objects[0]["spec"]["replicas"] = replicas.into();
    objects.extend(shop::ready_pods(&objects[0], 0, *NOW - SignedDuration::from_hours(1)));
    let mut cluster = Cluster::default();
    for object in &objects {
        cluster.add_trimmed(object["kind"].as_str().unwrap(), object).unwrap();
    }
    cluster
}

async fn server(cluster: Cluster) -> App {
    let status = findings::status(&cluster, &Diagnosis::default(), *NOW, Vec::new());
    let observed = Observed::new(cluster, Diagnosis::default(), Vec::new(), *NOW);
    App {
        diagnosis: watch::channel(status).1,
        workload_logs: true,
        latest: watch::channel(Some(Arc::new(observed))).1,
        ..with_recording(access_control(KEYS, "")).await
    }
}

async fn start(replicas: usize, log: fn(&Uri) -> String) -> TestApp {
    let app = App {
        logs: Some(reader_of(log).await),
        ..server(cluster(replicas)).await
    };
    TestApp::from_app(app, None)
}

/// Ten minutes of requests, and errors in the last one.
fn short_log(_: &Uri) -> String {
    let mut log = String::new();
    for step in 0..60 {
        let time = *NOW - SignedDuration::from_secs(600 - 10 * step);
        writeln!(log, "{time} INFO charge {step} captured").unwrap();
        if step >= 54 {
            writeln!(log, "{time} ERROR gateway refused <b>key</b> swordfish").unwrap();
        }
    }
    log
}

/// 5 000 lines of many patterns, some with stack traces.
fn long_log(_: &Uri) -> String {
    let mut log = String::new();
    for step in 0..5000_u32 {
        let time = *NOW - SignedDuration::from_millis(i64::from(5000 - step) * 100);
        let word = String::from_iter([step % 26, step / 26 % 2].map(|it| char::from(b'a' + it as u8)));
        match step % 50 {
            0 => writeln!(log, "{time} ERROR IllegalStateException: \"queue\" is full"),
            1 => writeln!(log, "{time} \tat shop.Queue.add(Queue.java:88)"),
            _ => writeln!(log, "{time} INFO {word}load {word}cart {word}item took {step} ms"),
        }
        .unwrap();
    }
    log
}

async fn read(app: &TestApp, key: &str, route: &str) -> Value {
    app.get(&format!("{API}/{route}")).key(key).expect_ok().await.json()["spec"].take()
}

#[tokio::test]
async fn diff_gives_agent_no_further_right() {
    let params = json!({"configmap": "settings", "mode": "fast"});
    let body = json!({"actions": [{"type": "PatchConfig", "params": params}]}).to_string();
    for (mcp, setting) in [(false, "--mcp"), (true, "--read-objects")] {
        let fixes = Arc::new(FixStore::new(Default::default(), Default::default()));
        let app = TestApp::from_app(
            App {
                mcp,
                fixes,
                ..server(cluster(1)).await
            },
            None,
        );
        let response = app.post("/workloads/payments/fixes", AGENT, &body).await;
        assert!(response.assert_error(403, "forbidden").contains(setting));
    }
}

#[tokio::test]
async fn logs_are_merged_by_time() {
    let logs = read(&start(2, short_log).await, OPERATOR, "logs").await;
    let records = logs["records"].as_array().unwrap();
    assert_eq!(
        [&logs["total"], &records[0]["source"], &records[1]["source"]],
        [132, 0, 1]
    );
    assert_eq!(records[1]["text"], "charge 0 captured");
    let first = &logs["patterns"][0];
    assert_eq!((&first["level"], &first["count"]), (&json!("Error"), &json!(12)));
    assert!(first["newSince"].is_string() && logs["patterns"][1]["newSince"].is_null());
    let errors = logs["histogram"]["errors"].as_array().unwrap().iter();
    assert_eq!(errors.filter_map(Value::as_u64).sum::<u64>(), 12);
}

#[tokio::test]
async fn slow_warning_is_new() {
    fn log(_: &Uri) -> String {
        let mut log = String::new();
        for step in 0..30 {
            let time = *NOW - SignedDuration::from_secs(450 - 15 * step);
            let message = if step < 6 {
                "INFO rendered"
            } else {
                "WARN not acknowledged"
            };
            writeln!(log, "{time} {message}").unwrap();
        }
        log
    }
    let logs = read(&start(1, log).await, OPERATOR, "logs").await;
    assert_eq!(logs["patterns"][0]["level"], "Warning");
    assert!(logs["patterns"][0]["newSince"].is_string(), "{logs}");
}

#[tokio::test]
async fn filters_select_masked_lines() {
    let app = start(2, short_log).await;
    let all = read(&app, OPERATOR, "logs").await;
    let (pod, pattern) = (
        all["pods"][0].as_str().unwrap(),
        all["patterns"][0]["id"].as_str().unwrap(),
    );
    for (query, total) in [
        ("level=error".into(), 12),
        ("search=GATEWAY".into(), 12),
        ("search=swordf".into(), 0),
        (format!("pod={pod}"), 66),
        (format!("pattern={pattern}&pod={pod}"), 6),
        (format!("until={}", *NOW - SignedDuration::from_secs(595)), 2),
    ] {
        assert_eq!(
            read(&app, OPERATOR, &format!("logs?{query}")).await["total"],
            total,
            "{query}"
        );
    }
    for (query, status) in [
        ("level=loud", 400),
        ("since=soon", 400),
        ("since=1m&until=1h", 400),
        ("pod=other", 404),
    ] {
        let response = app.get(&format!("{API}/logs?{query}")).key(OPERATOR).send().await;
        assert_eq!(response.status, status, "{query}");
    }
}

#[tokio::test]
async fn healthy_logs_need_switch_and_role() {
    for (workload_logs, mcp, key, status) in [
        (false, true, OPERATOR, 403),
        (true, false, OPERATOR, 200),
        (true, false, AGENT, 403),
        (true, true, AGENT, 200),
        (true, true, VIEWER, 403),
    ] {
        let app = App {
            workload_logs,
            mcp,
            ..server(cluster(1)).await
        };
        let app = TestApp::from_app(app, None);
        let response = app.get(&format!("{API}/logs")).key(key).send().await;
        assert_eq!(response.status, status, "{workload_logs} {mcp} {key}");
        assert_eq!(response.text.contains("--workload-logs"), !workload_logs);
    }
}

#[tokio::test]
async fn recording_has_logs_but_no_proposals() {
    let app = App {
        workload_logs: false,
        // Without a live diagnosis, the server reports the imported recording.
        diagnosis: watch::channel(DiagnosisStatus::default()).1,
        ..server(sample::recording(*NOW).cluster).await
    };
    let app = TestApp::from_app(app, None);
    let request = app.get("/api/v1/workloads/loyalty/logs").key(OPERATOR);
    let logs = request.expect_ok().await;
    assert!(logs.text.contains("password authentication failed"), "{}", logs.text);
    assert_eq!(logs.json()["spec"]["live"], false);
    let page = app.get("/workloads/travel/loyalty?tab=logs").key(OPERATOR);
    let page = page.expect_ok().await.text;
    assert!(page.contains("password authentication failed") && !page.contains("/loyalty/restart"));
}

#[tokio::test]
async fn page_of_many_lines_is_small() {
    let app = start(12, long_log).await;
    let page = app
        .get(&format!("{PAGE}&tab=logs"))
        .key(OPERATOR)
        .expect_ok()
        .await
        .text;
    assert!(page.contains("10 of 12 pods, failing first") && page.contains("Earlier lines"));
    assert!(
        page.matches("<time>").count() >= 300,
        "{}",
        page.matches("<time>").count()
    );
    assert!(page.len() <= MAX_PAGE_BYTES, "{} bytes", page.len());
}

#[tokio::test]
async fn tabs_follow_the_role() {
    let app = start(2, short_log).await;
    let page = async |key, tab: &str| app.get(&format!("{PAGE}&tab={tab}")).key(key).expect_ok().await.text;
    for (tab, of_operator, of_viewer) in [
        ("logs", "refused &lt;b&gt;key", "Logs need the operator role"),
        ("revisions", "rollback?revision=17", "Compared with revision 17"),
        ("yaml", "apiVersion: apps/v1", "The YAML needs the operator role"),
        ("events", "/silences/new", "Started container app"),
    ] {
        assert!(page(OPERATOR, tab).await.contains(of_operator), "{tab}");
        let limited = page(VIEWER, tab).await;
        assert!(limited.contains(of_viewer) && !limited.contains(of_operator), "{tab}");
    }
}

#[tokio::test]
async fn revisions_have_their_differences() {
    let list = read(&start(1, short_log).await, VIEWER, "revisions").await;
    let revisions = list["revisions"].as_array().unwrap();
    assert_eq!(
        Vec::from_iter(revisions.iter().map(|it| &it["number"])),
        [18, 17, 16, 15]
    );
    assert_eq!(
        [&revisions[0]["canRollBack"], &revisions[1]["canRollBack"]],
        [false, true]
    );
    assert_eq!(revisions[0]["changes"][0]["from"], revisions[1]["images"][0]);
}

#[tokio::test]
async fn manifest_has_only_own_objects() {
    let app = start(1, short_log).await;
    let service = read(&app, OPERATOR, "manifest?object=service/payments").await;
    assert!(service["yaml"].as_str().unwrap().contains("kind: Service"), "{service}");
    let other = app.get(&format!("{API}/manifest?object=Secret/other")).key(OPERATOR);
    other.send().await.assert_error(404, "not_found");
}

#[tokio::test]
async fn node_has_its_state_and_pods() {
    const NODE: &str = "ip-10-0-1-2.ec2.internal";
    let mut cluster = cluster(0);
    let node = json!({
        "metadata": {"name": NODE},
        "spec": {"unschedulable": true, "taints": [{"key": "dedicated", "value": "gpu", "effect": "NoSchedule"}]},
        "status": {"conditions": [{"type": "DiskPressure", "status": "True", "message": "<b>full</b> token=swordfish"}]},
    });
    let event = json!({
        "metadata": {"name": "full", "namespace": "default"}, "involvedObject": {"kind": "Node", "name": NODE},
        "type": "Warning", "reason": "EvictionThresholdMet", "message": "token=swordfish", "lastTimestamp": *NOW,
    });
    let deployment = json!({"metadata": {"name": "payments", "namespace": "billing"}, "spec": {"replicas": 1}});
    let mut pod = shop::ready_pods(&deployment, 0, *NOW).remove(0);
    pod["spec"] = json!({"nodeName": NODE, "containers": [{"name": "app"}]});
    for (kind, object) in [("Node", node), ("Event", event), ("Pod", pod)] {
        cluster.add_trimmed(kind, &object).unwrap();
    }
    let app = TestApp::from_app(server(cluster).await, None);
    let get = async |path: &str| app.get(path).key(VIEWER).expect_ok().await;
    let detail = get(&format!("/api/v1/nodes/{NODE}")).await.json()["spec"].take();
    assert_eq!(detail["taints"], json!(["dedicated=gpu:NoSchedule"]));
    assert_eq!(detail["conditions"][0]["warning"], true);
    assert_eq!(detail["pods"][0]["workload"]["name"], "payments");
    let page = get(&format!("/nodes/{NODE}")).await.text;
    for text in [
        "Cordoned",
        "EvictionThresholdMet",
        "/workloads/billing/payments?object=",
    ] {
        assert!(page.contains(text), "{text}");
    }
    assert!(!page.contains("swordfish") && !page.contains("<b>full"), "{page}");
    let found = get("/api/v1/search?q=ec2&workloads=true").await.json();
    assert_eq!(found["items"][0]["href"], format!("/nodes/{NODE}"));
    let missing = app.get("/api/v1/nodes/other").key(VIEWER);
    missing.send().await.assert_error(404, "not_found");
}

#[tokio::test]
async fn pages_link_to_other_tools() {
    let link = json!({"title": "Grafana", "url": "https://grafana.example/d/app?var-app=${workload}"});
    let app = App {
        links: vec![serde_json::from_value(link).unwrap()],
        ..server(cluster(1)).await
    };
    let app = TestApp::from_app(app, None);
    let labels = json!({"alertname": "Slow", "namespace": "billing", "deployment": "payments"});
    let annotations = json!({"dashboard_url": "https://grafana.example/d/slow"});
    let webhook = json!({"alerts": [{"labels": labels, "annotations": annotations, "startsAt": *NOW}]});
    let receipt = app.post("/alerts", OPERATOR, &webhook.to_string()).await.json();
    let name = receipt["spec"]["incidents"][0]["name"].as_str().unwrap();
    let incident = format!("/incidents/billing/{name}");
    for (path, text) in [
        (PAGE, r#"href="https://grafana.example/d/app?var-app=payments""#),
        (&incident, r#"href="https://grafana.example/d/app?var-app=payments""#),
        (&incident, r#"href="https://grafana.example/d/slow""#),
        ("/settings", "Links: Grafana."),
    ] {
        let page = app.get(path).key(VIEWER).expect_ok().await;
        assert!(page.text.contains(text), "{path}: {text}");
    }
}

#[tokio::test]
async fn tools_read_the_same_routes() {
    let (app, workload) = (
        start(2, short_log).await,
        json!({"namespace": "billing", "name": "payments"}),
    );
    for (tool, text) in [
        ("search_logs", "12 × ERROR in 2 pods, new since"),
        ("list_events", "ScalingReplicaSet"),
        ("list_revisions", "\"number\":17"),
        ("get_manifest", "kind: Deployment"),
    ] {
        let answer = call(&app, AGENT, tool, &workload).await.unwrap().to_string();
        assert!(answer.contains(text), "{tool}: {answer}");
    }
    assert!(call(&app, VIEWER, "search_logs", &workload).await.is_err());
}

#[tokio::test]
async fn command_prints_sample_logs() {
    let server = ServerProcess::start(preview().args(["--samples", "own"])).await;
    let run = |line: &str| {
        let mut command = Command::new(env!("CARGO_BIN_EXE_opsdeck"));
        command.env("OPSDECK_API_KEY", "preview-operator");
        command.env("OPSDECK_SERVER", format!("http://{}", server.address));
        let output = command.args(line.split(' ')).output().unwrap();
        let texts = [output.stdout, output.stderr].map(|bytes| String::from_utf8(bytes).unwrap());
        (output.status.code(), texts)
    };
    let (status, [lines, _]) = run("logs deployment/checkout -n shop --search confirmed --tail 3");
    assert_eq!((status, lines.matches(" INFO order ").count()), (Some(0), 3), "{lines}");
    let (_, [patterns, _]) = run("logs checkout --patterns --level error");
    assert!(patterns.contains("connection refused"), "{patterns}");
    let (_, [incident, _]) = run("show tickets");
    let number = incident.split(' ').find(|word| word.starts_with("INC-")).unwrap();
    let (_, [lines, error]) = run(&format!("logs {number}"));
    assert!(lines.contains("issued ticket"), "{incident}{lines}{error}");
    let (status, [_, error]) = run("logs chekout");
    assert!(status != Some(0) && error.contains("not found"), "{error}");
}
