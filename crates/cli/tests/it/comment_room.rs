//! Comments when the memory for stored objects is small.

use crate::{
    objects::issue,
    test_app::{ABOUT, KEYS, OPERATOR, TestApp, TestResponse, access_control},
};
use opsdeck_resources::{Issue, Kind};
use opsdeck_server::{state::App, telemetry::metrics::Metrics};
use opsdeck_store::source::embedded::Embedded;
use opsdeck_testkit::catalog::new_catalog;
use serde_json::{Value, json};
use std::sync::Arc;

const ROOM_BYTES: usize = 2 << 20;
const AUTHORS: usize = 40;

async fn app(objects: Vec<Value>) -> TestApp {
    let catalog = new_catalog();
    catalog.set_memory_limit(2 * ROOM_BYTES);
    catalog.set_own_namespace("opsdeck");
    let store = Embedded::temporary(catalog.clone()).unwrap();
    store.load(objects).await.unwrap();
    let key = |number| format!("- {{key: key-{number}, name: author-{number}, role: commenter}}\n");
    let access = access_control(&(KEYS.to_owned() + &String::from_iter((0..AUTHORS).map(key))), "");
    TestApp::from_app(
        App::new(catalog, Arc::new(store), access, Metrics::default(), ABOUT),
        None,
    )
}

async fn comment(app: &TestApp, incident: &str, key: &str) -> TestResponse {
    let body = json!({"text": "漢".repeat(4000)}).to_string();
    app.post(&format!("/incidents/{incident}/comment"), key, &body).await
}

/// Returns the message of the refusal.
async fn comment_until_refused(app: &TestApp, incident: &str, key: &str) -> String {
    for _ in 0..10 {
        let response = comment(app, incident, key).await;
        if response.status != 200 {
            return response.assert_error(409, "conflict");
        }
    }
    panic!("{key} has no limit");
}

#[tokio::test]
async fn author_is_limited_and_blocks_nobody() {
    let app = app(vec![issue("node", "opsdeck")]).await;
    let message = comment_until_refused(&app, "node", "key-0").await;
    assert!(message.contains("your share of the memory"), "{message}");
    assert_eq!(comment(&app, "node", "key-1").await.status, 200);
    assert_eq!(comment(&app, "node", OPERATOR).await.status, 200);
    assert_eq!(
        app.post("/incidents/node/acknowledge", OPERATOR, "{}").await.status,
        200
    );
}

#[tokio::test]
async fn many_authors_stay_within_the_room() {
    let app = app(vec![issue("node", "opsdeck"), issue("web", "shop")]).await;
    for author in 0..AUTHORS {
        comment_until_refused(&app, "node", &format!("key-{author}")).await;
    }
    let snapshot = app.catalog().snapshot();
    let bytes = |event| snapshot.memory_of(&opsdeck_resources::Object::AuditEvent(event));
    assert!(app.audit_events().into_iter().map(bytes).sum::<usize>() <= ROOM_BYTES);
    let ignored = snapshot.oversized();
    assert!(!ignored.is_empty() && ignored.iter().all(|at| at.kind == Kind::AuditEvent));
    // The events of the first author are ignored by now, and still count.
    assert_eq!(comment(&app, "node", "key-0").await.status, 409);
}

#[tokio::test]
async fn comments_displace_no_open_incident() {
    let small = app(vec![issue("web-1000", "shop")]).await;
    let (bytes_of_one, _) = small.catalog().snapshot().claimed_room().unwrap();
    let count = ROOM_BYTES / bytes_of_one - 5;
    let names = Vec::from_iter((1000..1000 + count).map(|number| format!("web-{number}")));
    let app = app(names.iter().map(|name| issue(name, "shop")).collect()).await;
    let mut message = String::new();
    for (author, name) in names.iter().take(AUTHORS).enumerate() {
        message = comment_until_refused(&app, name, &format!("key-{author}")).await;
    }
    assert!(message.contains("only operators can comment"), "{message}");
    assert_eq!(comment(&app, "web-1000", OPERATOR).await.status, 200);
    assert!(names.iter().all(|name| app.object::<Issue>("shop", name).is_some()));
}
