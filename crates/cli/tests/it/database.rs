//! The embedded store without its file: after a deletion, and in memory during an outage.

use crate::test_app::{OPERATOR, TestApp};
use http::StatusCode;
use opsdeck_domain::incidents::lifecycle::write_outage::WriteOutage;
use opsdeck_store::{
    catalog::Catalog,
    source::{Source as _, embedded::Embedded},
};
use opsdeck_testkit::fixtures::noon;
use std::{fs, sync::Arc};

const RUNBOOK: &str = r#"{
    "name": "restart",
    "trigger": {"signalType": "oom_kill", "severity": "high", "resourceKind": "Deployment"},
    "steps": [{"name": "Restart", "action": "RestartDeployment"}]
}"#;

#[tokio::test]
async fn deleted_database_stops_writes() {
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("opsdeck.db");
    let app = TestApp::with_source(Vec::new(), |_| {
        let catalog = Arc::new(Catalog::new(2));
        Arc::new(Embedded::open(&file, catalog).unwrap())
    })
    .await;
    app.get("/readyz").expect_ok().await;

    fs::remove_file(&file).unwrap();
    let refused = app.post("/runbooks", OPERATOR, RUNBOOK).await;
    let message = refused.assert_error(503, "unavailable");
    assert!(message.contains("the database file was deleted"), "{message}");
    let health = app.get("/readyz").send().await;
    assert_eq!(health.status, StatusCode::SERVICE_UNAVAILABLE);
    assert!(health.text.contains("the database file was deleted"), "{}", health.text);
}

/// The id of a message derives from the UID of its incident.
#[tokio::test]
async fn replicas_agree_on_uid_in_memory() {
    let mut uids = Vec::new();
    for cluster in ["east", "east", "west"] {
        let store = Embedded::in_memory(Arc::new(Catalog::new(0)), cluster).unwrap();
        let [create, _] = WriteOutage::Unreachable.open("same name", "opsdeck", std::iter::empty(), noon());
        uids.push(store.write(create).await.unwrap()["metadata"]["uid"].take());
    }
    assert!(uids[0] == uids[1] && uids[1] != uids[2], "{uids:?}");
}
