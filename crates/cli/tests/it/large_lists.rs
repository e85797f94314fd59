//! Lists, pages and exports of large objects.

use crate::{objects::issue, test_app::TestApp};
use axum::response::Response;
use futures_util::StreamExt as _;
use http::StatusCode;
use http_body_util::BodyExt as _;
use jiff::Timestamp;
use opsdeck_resources::{Address, Kind, issue::CAUSE_LABEL};
use serde_json::{Value, json};

const KEYS: &str = "
- {key: key-of-shop, role: viewer, namespaces: [shop]}
- {key: other-of-shop, role: viewer, namespaces: [shop]}
- {key: key-of-admin, role: admin}";
const SHOP: &str = "key-of-shop";
const LIST: &str = "/api/v1/runbooks?pageSize=20";
const TEXT_BYTES: usize = 100_000;

/// Returns a server with 24 runbooks, of which a page has 2 MB.
async fn app() -> TestApp {
    let runbook = |number: usize| {
        json!({
            "apiVersion": Kind::Runbook.api_version(), "kind": "Runbook",
            "metadata": {"name": format!("large-{number:02}"), "namespace": "shop", "creationTimestamp": "2026-09-23T12:00:00Z"},
            "spec": {
                "description": "x".repeat(TEXT_BYTES), "steps": [{"name": "Restart", "action": "RestartDeployment"}],
                "trigger": {"signalType": "latency", "severity": "low", "resourceKind": "Deployment"},
            },
        })
    };
    TestApp::with_keys((0..24).map(runbook).collect(), KEYS).await
}

async fn open(app: &TestApp, key: &str, target: &str) -> Response {
    app.get(target).key(key).send_streaming().await
}

#[tokio::test]
async fn large_page_keeps_its_items() {
    let app = app().await;
    for query in ["", "&lang=pt-BR", "&sort=name"] {
        let list = app.get(&format!("{LIST}{query}")).key(SHOP).expect_ok().await.json();
        assert_eq!(list["metadata"], json!({"totalCount": 24, "page": 1, "pageSize": 20}));
        let items = list["items"].as_array().unwrap().iter();
        let lengths = Vec::from_iter(items.map(|item| item["description"].as_str().unwrap().len()));
        assert_eq!(lengths, [TEXT_BYTES; 20]);
    }
}

#[tokio::test]
async fn large_responses_come_item_by_item() {
    let app = app().await;
    for target in [LIST, "/api/v1/runbooks?format=csv"] {
        let chunks = open(&app, SHOP, target).await.into_body().into_data_stream();
        let sizes: Vec<usize> = chunks.map(|chunk| chunk.unwrap().len()).collect().await;
        assert!(sizes.iter().sum::<usize>() > 20 * TEXT_BYTES, "{target}");
        assert!(sizes.iter().all(|size| *size < 2 * TEXT_BYTES), "{target}");
    }
}

#[tokio::test]
async fn slow_client_keeps_no_deleted_object() {
    let app = app().await;
    let response = open(&app, SHOP, LIST).await;
    (app.catalog()).delete(vec![Address::new(Kind::Runbook, "shop", "large-00")], Timestamp::now());
    let body = response.into_body().collect().await.unwrap().to_bytes();
    let list: Value = serde_json::from_slice(&body).unwrap();
    assert_eq!(list["items"][0]["name"], "large-01");
}

#[tokio::test]
async fn team_has_share_of_large_responses() {
    let app = app().await;
    let mut unread = Vec::new();
    for key in [SHOP, "other-of-shop"].repeat(16) {
        unread.push(open(&app, key, LIST).await);
    }
    assert!(unread.iter().all(|response| response.status() == StatusCode::OK));
    app.get(LIST).key(SHOP).send().await.assert_error(429, "rate_limited");
    app.get("/api/v1/runbooks?pageSize=1").key(SHOP).expect_ok().await;
    app.get(LIST).key("key-of-admin").expect_ok().await;
    unread.pop();
    app.get(LIST).key(SHOP).expect_ok().await;
}

#[tokio::test]
async fn dashboard_abbreviates_large_items() {
    let app = app().await;
    let page = app.get("/runbooks?pageSize=24").key(SHOP).expect_ok().await.text;
    assert!((0..24).all(|number| page.contains(&format!("/runbooks/shop/large-{number:02}"))));
    assert!(page.len() < 2 * TEXT_BYTES, "{}", page.len());
}

#[tokio::test]
async fn unread_large_page_ends_its_turn() {
    let mut large = issue("large", "shop");
    large["spec"]["description"] = "x".repeat(600_000).into();
    let app = TestApp::with_keys(vec![large], KEYS).await;
    let first = open(&app, SHOP, "/incidents/shop/large").await;
    let second = open(&app, SHOP, "/incidents/shop/large").await;
    assert_eq!([first.status(), second.status()], [StatusCode::OK; 2]);
}

#[tokio::test]
async fn rows_copy_only_a_short_title() {
    let mut large = issue("large", "shop");
    large["spec"]["description"] = "x".repeat(TEXT_BYTES).into();
    large["metadata"]["labels"] = json!({"app.kubernetes.io/managed-by": "opsdeck", CAUSE_LABEL: "OutOfMemory"});
    let plan = json!({
        "apiVersion": Kind::RemediationPlan.api_version(), "kind": "RemediationPlan",
        "metadata": {"name": "small", "namespace": "shop"},
        "spec": {"issueRef": {"name": "large"}, "attempt": 1, "strategy": "restart", "actions": []},
    });
    let app = TestApp::with_keys(vec![large, plan], KEYS).await;
    let list = app.get("/api/v1/remediations").key(SHOP).expect_ok().await.json();
    assert_eq!(list["items"][0]["issueTitle"], "x".repeat(300) + "…");
}
