//! The event stream of a caller that is limited to namespaces.

use super::Stream;
use crate::{objects::issue, test_app::TestApp};
use http::StatusCode;
use jiff::Timestamp;
use opsdeck_resources::{Kind, Object};
use serde_json::Value;

const KEY: &str = "key-of-shop";

async fn app() -> TestApp {
    let keys = format!("- {{key: {KEY}, role: viewer, namespaces: [shop]}}");
    TestApp::with_keys(vec![issue("own", "shop")], &keys).await
}

async fn open(app: &TestApp, last: Option<&str>) -> Stream {
    let query = last.map(|id| format!("?lastEventId={id}")).unwrap_or_default();
    let response = app.get(&format!("/api/v1/events{query}")).key(KEY).send_streaming();
    Stream::new(response.await.into_body())
}

fn publish(app: &TestApp, issues: impl IntoIterator<Item = Value>) {
    let parse = |issue| Object::parse(Kind::Issue, issue).unwrap();
    (app.catalog()).apply(issues.into_iter().map(parse).collect(), Timestamp::now());
}

fn storm(namespace: &str) -> impl Iterator<Item = Value> {
    (0..300).map(move |number| issue(&format!("storm-{number}"), namespace))
}

#[tokio::test(start_paused = true)]
async fn foreign_changes_leave_no_sign() {
    let app = app().await;
    let mut stream = open(&app, None).await;
    let hello = stream.expect("hello").await;
    publish(&app, storm("bank"));
    let next = stream.next().await.unwrap();
    assert_eq!((&*next.name, next.id()), ("heartbeat", hello.id()));
    let whoami = app.get("/api/v1/whoami").key(KEY).expect_ok().await.json();
    assert_eq!(whoami["spec"]["server"]["revision"], hello.id());

    publish(&app, [issue("new", "bank"), issue("new", "shop")]);
    let mut resumed = open(&app, Some(hello.id())).await;
    resumed.expect("hello").await;
    for stream in [&mut stream, &mut resumed] {
        assert_eq!(stream.expect_change_of("new").await.data["namespace"], "shop");
        assert_eq!(stream.next().await.unwrap().name, "heartbeat");
    }
}

#[tokio::test(start_paused = true)]
async fn own_storm_sends_reset() {
    let app = app().await;
    let mut stream = open(&app, None).await;
    stream.expect("hello").await;
    publish(&app, storm("shop"));
    stream.expect("reset").await;
}

#[tokio::test(start_paused = true)]
async fn hidden_incident_counts_as_deleted() {
    let app = app().await;
    let mut stream = open(&app, None).await;
    stream.expect("hello").await;
    let mut moved = issue("own", "shop");
    moved["spec"]["resource"]["namespace"] = "bank".into();
    publish(&app, [moved]);
    let change = stream.expect_change_of("own").await;
    assert_eq!(
        (&change.data["deleted"], &change.data["item"]),
        (&true.into(), &Value::Null)
    );
}

#[tokio::test(start_paused = true)]
async fn team_has_a_share_of_streams() {
    let key =
        |name: &str, namespace: &str| format!("- {{key: key-of-{name}, role: viewer, namespaces: [{namespace}]}}\n");
    let shop = ["ana", "ben", "eva", "tom"];
    let keys =
        shop.map(|name| key(name, "shop")).concat() + &key("bank", "bank") + "- {key: key-of-admin, role: admin}";
    let app = TestApp::with_keys(Vec::new(), &keys).await;
    let request = |name: &str| {
        app.get("/api/v1/events")
            .key(&format!("key-of-{name}"))
            .send_streaming()
    };
    let mut streams = Vec::new();
    for name in shop.repeat(256) {
        streams.push(request(name).await);
    }
    streams.retain(|response| response.status() == StatusCode::OK);
    assert_eq!(streams.len(), 256);
    for name in ["bank", "admin"] {
        assert_eq!(request(name).await.status(), StatusCode::OK, "{name}");
    }
}

#[tokio::test(start_paused = true)]
async fn team_that_sees_others_has_one_share() {
    let key = |name: &str, everywhere: &str| {
        let grants = format!("[{{role: operator, namespaces: [shop]}}, {{role: {everywhere}}}]");
        format!("- {{key: key-of-{name}, grants: {grants}}}\n")
    };
    let shop = ["ana", "ben", "eva", "tom"];
    let keys = shop.map(|name| key(name, "commenter")).concat() + &key("admin", "admin");
    let app = TestApp::with_keys(Vec::new(), &keys).await;
    let request = |name: &str| {
        app.get("/api/v1/events")
            .key(&format!("key-of-{name}"))
            .send_streaming()
    };
    let mut streams = Vec::new();
    for name in shop.repeat(100) {
        streams.push(request(name).await);
    }
    streams.retain(|response| response.status() == StatusCode::OK);
    assert_eq!(streams.len(), 256);
    assert_eq!(request("admin").await.status(), StatusCode::OK);
}
