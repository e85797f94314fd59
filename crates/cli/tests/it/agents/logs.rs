//! The tool `read_logs`, its route, and the page with live logs.

use super::{assert_fails, call, problem_of, start, with_recording};
use crate::{
    cut_passwords::PASSWORD,
    test_app::{KEYS, OPERATOR, TestApp, VIEWER, access_control},
};
use axum::Router;
use http::{StatusCode, Uri};
use opsdeck_cluster::{ClusterAccess, log_reader::LogReader};
use opsdeck_server::state::App;
use serde_json::{Value, json};
use tokio::net::TcpListener;

const POD: &str = "loyalty-b7f5c9d86-t4n8c";

/// Returns a reader of an API server whose logs repeat the request.
async fn reader() -> LogReader {
    reader_of(|uri| format!("<b>Old</b>\n{uri}\n\x1b[31mDB_PASSWORD=hunter2 swordfish 192.0.2.7\n")).await
}

pub(crate) async fn reader_of(log: fn(&Uri) -> String) -> LogReader {
    reader_with_status(log, || json!({})).await
}

/// `status` returns the status of each pod.
pub(crate) async fn reader_with_status(log: fn(&Uri) -> String, status: fn() -> Value) -> LogReader {
    let respond = async move |uri: Uri| match uri.query().unwrap_or_default().ends_with("container=missing") {
        true => (
            StatusCode::BAD_REQUEST,
            json!({"message": "container missing is not valid"}).to_string(),
        ),
        false if !uri.path().ends_with("/log") => {
            let env = json!([{"name": "API_TOKEN", "value": "swordfish"}, {"name": "DB_PASSWORD", "value": PASSWORD}]);
            let container = json!({"name": "proxy", "env": env});
            (
                StatusCode::OK,
                json!({"spec": {"containers": [container]}, "status": status()}).to_string(),
            )
        }
        false => (StatusCode::OK, log(&uri)),
    };
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let kubeconfig = json!({
        "current-context": "test",
        "contexts": [{"name": "test", "context": {"cluster": "test"}}],
        "clusters": [{"name": "test", "cluster": {"server": format!("http://{}", listener.local_addr().unwrap())}}],
    });
    tokio::spawn(axum::serve(listener, Router::new().fallback(respond)).into_future());
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, kubeconfig.to_string()).unwrap();
    let access = ClusterAccess {
        kubeconfig: Some(file.path().into()),
        context: None,
        ..ClusterAccess::default()
    };
    LogReader::connect(&access).await.unwrap()
}

#[tokio::test]
async fn only_open_incident_has_current_logs() {
    let app = App {
        logs: Some(reader().await),
        ..with_recording(access_control(KEYS, "")).await
    };
    let app = TestApp::from_app(app, None);
    let listed = call(&app, VIEWER, "list_problems", &json!({})).await.unwrap();
    let read = async |more| call(&app, VIEWER, "read_logs", &problem_of(&listed, "loyalty", more)).await;

    let log = read(json!({"lines": 2, "container": "proxy", "previous": true}))
        .await
        .unwrap();
    let request = format!(
        "/api/v1/namespaces/travel/pods/{POD}/log?previous=true&tailLines=400&limitBytes=1048576&container=proxy"
    );
    let masked = opsdeck_domain::masking::for_model("DB_PASSWORD=*** *** 192.0.2.7");
    assert_eq!(log["lines"], json!([request, masked]));
    assert_fails(read(json!({"pod": "booking-api-7c9d6f5b48-x2m4q"})).await, POD);
    assert_fails(
        read(json!({"container": "missing"})).await,
        "container missing is not valid",
    );
    assert_fails(read(json!({"container": "api&follow=true"})).await, "invalid");

    let problem = problem_of(&listed, "loyalty", json!({}));
    let resolve = format!("/incidents/{}/resolve", problem["problem"].as_str().unwrap());
    assert_eq!(app.post(&resolve, OPERATOR, "{}").await.status, 200);
    let stored = read(json!({})).await.unwrap();
    assert!(stored["warning"].as_str().unwrap().contains("resolved"), "{stored}");
}

#[tokio::test]
async fn route_without_cluster_returns_stored_lines() {
    let app = start(access_control(KEYS, "")).await;
    let problem = problem_of(
        &call(&app, VIEWER, "list_problems", &json!({})).await.unwrap(),
        "loyalty",
        json!({}),
    );
    let target = format!("/api/v1/incidents/{}/logs", problem["problem"].as_str().unwrap());
    let log = app
        .get(&format!("{target}?lines=1"))
        .key(VIEWER)
        .expect_ok()
        .await
        .json()["spec"]
        .take();
    assert_eq!(log["pod"], POD);
    assert!(
        log["lines"][0]
            .as_str()
            .unwrap()
            .contains("password authentication failed"),
        "{log}"
    );
    let other = app.get(&format!("{target}?container=proxy")).key(VIEWER).send().await;
    assert!(
        other
            .assert_error(404, "not_found")
            .contains("no live cluster, and the diagnosis has not stored")
    );
}

/// Returns a server without agents, and the name of the incident of `POD`.
async fn without_agents() -> (TestApp, String) {
    let app = App {
        logs: Some(reader().await),
        mcp: false,
        ..with_recording(access_control(KEYS, "")).await
    };
    let app = TestApp::from_app(app, None);
    let found = app
        .get("/api/v1/incidents?resource=loyalty")
        .key(VIEWER)
        .expect_ok()
        .await;
    (app, found.json()["items"][0]["name"].as_str().unwrap().to_owned())
}

async fn read_log(app: &TestApp, incident: &str, key: &str, filter: &str) -> Value {
    let target = format!("/api/v1/incidents/{incident}/logs?filter={filter}");
    app.get(&target).key(key).expect_ok().await.json()["spec"].take()
}

#[tokio::test]
async fn live_logs_need_the_operator_role() {
    let (app, incident) = without_agents().await;
    let live = read_log(&app, &incident, OPERATOR, "").await;
    assert_eq!(
        (&live["notice"], &live["containers"]),
        (&Value::Null, &json!(["proxy"]))
    );
    let stored = read_log(&app, &incident, VIEWER, "").await.to_string();
    assert!(
        stored.contains("need the operator role") && !stored.contains("tailLines"),
        "{stored}"
    );
}

#[tokio::test]
async fn filter_cannot_guess_credentials() {
    let (app, incident) = without_agents().await;
    for (filter, lines) in [
        ("oLD", json!(["<b>Old</b>"])),
        ("hunt", json!([])),
        ("swordf", json!([])),
    ] {
        assert_eq!(read_log(&app, &incident, OPERATOR, filter).await["lines"], lines);
    }
}

#[tokio::test]
async fn page_shows_log_as_text() {
    let (app, incident) = without_agents().await;
    let page = async |query: &str| {
        let target = format!("/incidents/travel/{incident}/logs?{query}");
        app.get(&target).key(OPERATOR).expect_ok().await.text
    };
    let live = page("").await;
    assert!(live.contains("&lt;b&gt;Old") && live.contains("Stop following") && !live.contains("hunter2"));
    assert!(!page("follow=false").await.contains("Stop following"));
    let failed = page("container=missing").await;
    assert!(failed.contains("container missing is not valid") && failed.contains(&format!("pod={POD}")));
}

#[tokio::test]
async fn incident_log_marks_restart_and_rotation() {
    let status = || {
        json!({"containerStatuses": [{
            "name": "proxy", "restartCount": 2, "state": {"running": {"startedAt": "2026-01-01T11:00:00Z"}},
            "lastState": {"terminated": {"startedAt": "2026-01-01T10:00:00Z", "exitCode": 3}},
        }]})
    };
    let app = App {
        logs: Some(reader_with_status(|_| "2026-01-01T12:00:00Z INFO tick\n".into(), status).await),
        ..with_recording(access_control(KEYS, "")).await
    };
    let app = TestApp::from_app(app, None);
    let listed = call(&app, VIEWER, "list_problems", &json!({})).await.unwrap();
    for (previous, text) in [(false, "terminated with exit code 3"), (true, "earlier runs")] {
        let arguments = problem_of(&listed, "loyalty", json!({"container": "proxy", "previous": previous}));
        let warning = call(&app, VIEWER, "read_logs", &arguments).await.unwrap()["warning"].to_string();
        assert!(warning.contains(text) && warning.contains("rotated"), "{warning}");
    }
}
