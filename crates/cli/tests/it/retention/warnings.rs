//! The warnings about etcd and about an invalid list of keys.

use super::{Installation, get};
use crate::test_app::{KEYS, TestApp, VIEWER, access_control};
use jiff::Timestamp;
use opsdeck_resources::{Anomaly, AnomalySpec, Object, Typed as _};
use opsdeck_server::{
    state::{About, App},
    telemetry::metrics::Metrics,
};
use opsdeck_store::source::embedded::Embedded;
use opsdeck_testkit::{catalog::new_catalog, process::ServerProcess, wait::wait_until};
use serde_json::{Value, json};
use std::{fs, ops::Range, sync::Arc};
use tempfile::TempDir;

const LIMITED: &str = "key-of-a-team";

fn app() -> TestApp {
    let (catalog, about) = (
        new_catalog(),
        About {
            source: "kubernetes",
            context: None,
        },
    );
    let store = Arc::new(Embedded::temporary(catalog.clone()).unwrap());
    let keys = format!("{KEYS}- {{key: {LIMITED}, role: admin, name: team, namespaces: [edge]}}");
    let app = App::new(catalog, store, access_control(&keys, ""), Metrics::default(), about);
    TestApp::from_app(app, None)
}

fn anomalies(numbers: Range<u32>) -> Vec<Object> {
    let anomaly = |number| {
        let mut anomaly = Anomaly::new(&format!("signal-{number}"), AnomalySpec::default());
        anomaly.metadata.namespace = Some("shop".into());
        Arc::new(anomaly).into_object()
    };
    numbers.map(anomaly).collect()
}

async fn warnings(app: &TestApp, key: &str) -> Value {
    app.get("/api/v1/warnings").key(key).expect_ok().await.json()["items"].take()
}

#[tokio::test]
async fn many_objects_in_cluster_cause_warning() {
    let app = app();
    app.catalog().apply(anomalies(1..50_000), Timestamp::now());
    assert_eq!(warnings(&app, VIEWER).await, json!([]));

    app.catalog().apply(anomalies(0..1), Timestamp::now());
    let warning = warnings(&app, VIEWER).await[0].take();
    assert_eq!(
        (&warning["type"], &warning["usage"]["objects"]),
        (&json!("storage"), &json!(50_000))
    );
    assert_eq!(warnings(&app, LIMITED).await, json!([]));
    let settings = app.get("/api/v1/retention").key(LIMITED).expect_ok().await.json();
    assert_eq!(settings["spec"]["stored"]["Anomaly"], json!({"objects": 0, "bytes": 0}));

    let cookie = app.sign_in(VIEWER).await;
    let overview = app.get("/").header("cookie", &cookie).expect_ok().await.text;
    for text in [
        "50\u{202f}000 custom resources use about",
        "--keep-incidents",
        "/settings#retention",
    ] {
        assert!(overview.contains(text), "{text}");
    }
}

#[tokio::test]
async fn invalid_key_file_names_the_pod() {
    let installation = Installation(TempDir::new().unwrap());
    let keys = installation.0.path().join("keys.yaml");
    fs::write(&keys, KEYS).unwrap();
    let mut command = installation.command(&["serve", "--rate-limit-key", "100000", "--api-keys-file"]);
    let server = ServerProcess::start(command.arg(&keys).env("HOSTNAME", "opsdeck-7d9f")).await;
    let warning = || get(&server, "/api/v1/warnings").body["items"][0].clone();
    assert_eq!(warning(), Value::Null);

    fs::write(&keys, format!("{KEYS}- {{key: [")).unwrap();
    wait_until("the server warns", async || warning()["type"] == "access").await;
    assert_eq!(warning()["pod"], "opsdeck-7d9f");
}
