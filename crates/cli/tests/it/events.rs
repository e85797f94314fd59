//! The event stream: changes, resets, heartbeats and the end of a stream. The clock is paused and
//! advances only when all tasks wait.

mod namespaces;

use crate::{
    objects::{external_write, issue},
    openapi_validation::validate,
    test_app::{ADMIN, KEYS, OPERATOR, TestApp, VIEWER},
};
use axum::body::{Body, BodyDataStream};
use futures_util::StreamExt as _;
use http::{Method, StatusCode};
use jiff::{SignedDuration, Timestamp};
use opsdeck_resources::{Kind, Object, Verb};
use opsdeck_server::auth::keys::KeySet;
use serde_json::{Value, json};
use std::{sync::Arc, time::Duration};
use tokio::time::{Instant, timeout};

const EVENT_TIMEOUT: Duration = Duration::from_secs(60);
/// Maximum number of heartbeats before an event. With a paused clock they arrive immediately, while
/// the store needs real time.
const MAX_HEARTBEATS: usize = 100_000;

/// An open stream, read event by event.
struct Stream {
    chunks: BodyDataStream,
    text: String,
}

#[derive(Debug)]
struct ReceivedEvent {
    name: String,
    id: Option<String>,
    data: Value,
    is_comment: bool,
}

// === impl Stream ===

impl Stream {
    async fn open(app: &TestApp, query: &str) -> Self {
        Self::resume(app, query, None).await
    }

    async fn resume(app: &TestApp, query: &str, last: Option<&str>) -> Self {
        let request = app.get(&format!("/api/v1/events{query}")).key(VIEWER);
        let request = match last {
            Some(id) => request.header("last-event-id", id),
            None => request,
        };
        let response = request.send_streaming().await;
        assert_eq!(response.status(), StatusCode::OK);
        assert_eq!(response.headers()["content-type"], "text/event-stream");
        assert_eq!(response.headers()["cache-control"], "no-store");
        Self::new(response.into_body())
    }

    fn new(body: Body) -> Self {
        Self {
            chunks: body.into_data_stream(),
            text: String::new(),
        }
    }

    /// Returns the next event or comment, or None at the end of the stream.
    async fn next(&mut self) -> Option<ReceivedEvent> {
        loop {
            if let Some((block, rest)) = self.text.split_once("\n\n") {
                let event = ReceivedEvent::parse(block);
                self.text = rest.to_owned();
                return Some(event);
            }
            let chunk = timeout(EVENT_TIMEOUT, self.chunks.next())
                .await
                .expect("an event in time");
            let chunk = chunk?.expect("a whole stream");
            self.text += std::str::from_utf8(&chunk).expect("text");
        }
    }

    async fn expect(&mut self, name: &str) -> ReceivedEvent {
        for _ in 0..MAX_HEARTBEATS {
            let event = self.next().await.unwrap_or_else(|| panic!("ended before {name}"));
            if event.name != "heartbeat" {
                assert_eq!(event.name, name, "{event:?}");
                return event;
            }
        }
        panic!("no {name} event");
    }

    async fn expect_change_of(&mut self, name: &str) -> ReceivedEvent {
        let event = self.expect("change").await;
        assert_eq!(event.data["name"], name, "{event:?}");
        event
    }

    async fn expect_bye(&mut self) {
        let bye = self.expect("bye").await;
        assert!(
            bye.data["retryAfterMs"].as_u64().is_some_and(|wait| wait >= 500),
            "{bye:?}"
        );
        assert!(self.next().await.is_none(), "nothing after bye");
    }
}

// === impl ReceivedEvent ===

impl ReceivedEvent {
    fn parse(block: &str) -> Self {
        let field = |name: &str| {
            let lines = block
                .lines()
                .filter_map(|line| line.strip_prefix(name)?.strip_prefix(": "));
            lines.map(str::to_owned).next_back()
        };
        let event = Self {
            name: field("event").unwrap_or_default(),
            id: field("id"),
            data: field("data").map_or(Value::Null, |data| serde_json::from_str(&data).expect("JSON")),
            is_comment: block.starts_with(':'),
        };
        if !event.is_comment {
            let schema = json!({"$ref": "#/components/schemas/StreamEvent"});
            let errors = validate(&schema, &json!({"event": event.name, "data": event.data}));
            assert!(errors.is_empty(), "{block}: {errors:?}");
        }
        event
    }

    fn id(&self) -> &str {
        self.id.as_deref().expect("an id")
    }
}

impl TestApp {
    /// Updates the risk of incidents in the catalog without the store, which would need real time.
    /// The risk also determines the resourceVersion.
    fn publish(&self, risks: &[(&str, usize)]) {
        let objects = risks.iter().map(|(name, risk)| {
            let mut issue = issue(name, "shop");
            issue["metadata"]["resourceVersion"] = (1000 + risk).to_string().into();
            issue["spec"]["riskScore"] = (*risk).into();
            Object::parse(Kind::Issue, issue).expect("an incident")
        });
        self.catalog().apply(objects.collect(), Timestamp::now());
    }
}

fn incidents(names: &[&str]) -> Vec<Value> {
    names.iter().map(|name| issue(name, "shop")).collect()
}

async fn app() -> TestApp {
    TestApp::with_objects(incidents(&["checkout-oom", "cart-latency"])).await
}

async fn acknowledge(app: &TestApp, name: &str) {
    let target = format!("/api/v1/incidents/{name}/acknowledge");
    app.request(Method::POST, &target).key(OPERATOR).expect_ok().await;
}

/// Changes an object without the API, as another client of the cluster would.
async fn write(app: &TestApp, name: &str, verb: Verb) {
    let change = external_write(Kind::Issue, "shop", name, verb);
    app.state.source.write(change).await.expect("a write");
}

async fn set_risk(app: &TestApp, name: &str, risk: usize) {
    write(app, name, Verb::Patch(json!({"spec": {"riskScore": risk}}))).await;
}

#[tokio::test(start_paused = true)]
async fn event_contains_list_item() {
    let app = app().await;
    let mut stream = Stream::open(&app, "?kinds=Issue").await;
    let hello = stream.expect("hello").await;
    assert_eq!(hello.data["epoch"], "00000001");
    assert_eq!(hello.data["version"], env!("CARGO_PKG_VERSION"));
    assert!(hello.data["revision"].is_u64() && hello.data["serverTime"].is_string() && hello.data["keyId"].is_string());
    acknowledge(&app, "checkout-oom").await;
    let change = stream.expect_change_of("checkout-oom").await;
    assert_eq!(
        (&change.data["kind"], &change.data["namespace"], &change.data["deleted"]),
        (&json!("Issue"), &json!("shop"), &json!(false))
    );
    let list = app
        .get("/api/v1/incidents?q=checkout-oom")
        .key(VIEWER)
        .expect_ok()
        .await;
    assert_eq!(change.data["item"], list.json()["items"][0]);
    assert_eq!(change.data["item"]["acknowledged"]["by"], "sre-mira");

    write(&app, "cart-latency", Verb::Delete).await;
    let change = stream.expect_change_of("cart-latency").await;
    assert_eq!(
        (&change.data["deleted"], &change.data["item"]),
        (&json!(true), &Value::Null)
    );
}

#[tokio::test(start_paused = true)]
async fn rapid_changes_are_merged() {
    let app = app().await;
    let mut stream = Stream::open(&app, "?kinds=Issue").await;
    stream.expect("hello").await;
    app.publish(&[("checkout-oom", 1)]);
    app.publish(&[("cart-latency", 2)]);
    app.publish(&[("checkout-oom", 3)]);
    assert_eq!(
        stream.expect_change_of("cart-latency").await.data["item"]["riskScore"],
        2
    );
    assert_eq!(
        stream.expect_change_of("checkout-oom").await.data["item"]["riskScore"],
        3
    );
    app.publish(&[("cart-latency", 4)]);
    assert_eq!(
        stream.expect_change_of("cart-latency").await.data["item"]["riskScore"],
        4
    );
}

#[tokio::test(start_paused = true)]
async fn stream_filters_kinds_and_namespaces() {
    let app = TestApp::with_objects(vec![issue("a", "shop"), issue("a", "bank"), issue("a", "post")]).await;
    let mut audit_stream = Stream::open(&app, "?kinds=AuditEvent,ApprovalRequest").await;
    let mut bank = Stream::open(&app, "?kinds=Issue&namespace=bank&namespace=post").await;
    for stream in [&mut audit_stream, &mut bank] {
        stream.expect("hello").await;
    }
    for namespace in ["shop", "post"] {
        let target = format!("/api/v1/incidents/a/acknowledge?namespace={namespace}");
        app.request(Method::POST, &target).key(OPERATOR).expect_ok().await;
    }
    assert_eq!(audit_stream.expect("change").await.data["kind"], "AuditEvent");
    assert_eq!(bank.expect("change").await.data["namespace"], "post");
}

#[tokio::test(start_paused = true)]
async fn unknown_kind_returns_400() {
    let app = app().await;
    let empty = app.get("/api/v1/events?kinds=,").key(VIEWER).send().await;
    empty.assert_error(400, "invalid");
    let refused = app.get("/api/v1/events?kinds=Issue,issues").key(VIEWER).send().await;
    let message = refused.assert_error(400, "invalid");
    assert!(
        message.contains("\"issues\"") && message.contains("ApprovalRequest"),
        "{message}"
    );
    assert_eq!(refused.json()["fields"][0]["field"], "kinds");
}

#[tokio::test(start_paused = true)]
async fn stream_resumes_after_last_event() {
    let app = app().await;
    let mut first = Stream::open(&app, "?kinds=Issue").await;
    first.expect("hello").await;
    acknowledge(&app, "checkout-oom").await;
    let seen = first.expect_change_of("checkout-oom").await;
    drop(first);
    set_risk(&app, "cart-latency", 7).await;
    let mut second = Stream::resume(&app, "?kinds=Issue", Some(seen.id())).await;
    let hello = second.expect("hello").await;
    assert_eq!(hello.id, None, "missed events follow hello, so it has no id");
    assert_eq!(
        second.expect_change_of("cart-latency").await.data["item"]["riskScore"],
        7
    );
    set_risk(&app, "checkout-oom", 8).await;
    second.expect_change_of("checkout-oom").await;
}

#[tokio::test(start_paused = true)]
async fn missed_changes_cause_reset() {
    let app = app().await;
    for last in ["00000002-1", "00000001-999999", "1", "", "00000001-x"] {
        let mut stream = Stream::resume(&app, "", Some(last)).await;
        stream.expect("hello").await;
        let reset = stream.expect("reset").await;
        assert!(reset.data["revision"].is_u64());
        set_risk(&app, "checkout-oom", last.len()).await;
    }
}

#[tokio::test(start_paused = true)]
async fn many_changes_cause_one_reset() {
    let app = app().await;
    let mut stream = Stream::open(&app, "").await;
    stream.expect("hello").await;
    let names: Vec<_> = (0..300).map(|number| format!("issue-{number}")).collect();
    let changes: Vec<_> = names.iter().map(|name| (name.as_str(), 1)).collect();
    app.publish(&changes);
    let reset = stream.expect("reset").await;
    let mut again = Stream::resume(&app, "", Some(reset.id())).await;
    app.publish(&[("checkout-oom", 5)]);
    again.expect("hello").await;
    for stream in [&mut stream, &mut again] {
        stream.expect_change_of("checkout-oom").await;
    }
}

#[tokio::test(start_paused = true)]
async fn idle_stream_sends_heartbeats() {
    let app = app().await;
    let mut stream = Stream::open(&app, "?kinds=AuditEvent").await;
    let hello = stream.expect("hello").await;
    set_risk(&app, "checkout-oom", 5).await;
    let start = Instant::now();
    let heartbeat = stream.next().await.expect("a heartbeat");
    assert!(heartbeat.is_comment && heartbeat.name == "heartbeat");
    assert!((9..=11).contains(&start.elapsed().as_secs()), "{:?}", start.elapsed());
    assert_ne!(
        heartbeat.id(),
        hello.id(),
        "the id includes changes that the filter skips"
    );
}

#[tokio::test(start_paused = true)]
async fn slow_client_is_disconnected() {
    let app = app().await;
    let mut slow = Stream::open(&app, "?kinds=Issue").await;
    let mut quick = Stream::open(&app, "?kinds=Issue").await;
    slow.expect("hello").await;
    quick.expect("hello").await;
    for risk in 1..300 {
        app.publish(&[("checkout-oom", risk)]);
        let change = quick.expect_change_of("checkout-oom").await;
        assert_eq!(change.data["item"]["riskScore"], risk);
    }
    assert!(slow.next().await.is_none(), "the stream has ended");
    assert!(app.state.metrics.encode().contains("opsdeck_event_streams_cut_total 1"));
    drop((slow, quick));
    assert!(app.state.metrics.encode().contains("opsdeck_event_streams 0"));
}

#[tokio::test(start_paused = true)]
async fn revoked_key_ends_streams() {
    for keys in [
        KEYS.replace(VIEWER, "another-key"),
        KEYS.replace("role: viewer", "role: nobody"),
    ] {
        let app = app().await;
        let mut stream = Stream::open(&app, "").await;
        stream.expect("hello").await;
        let access = &app.state.access;
        access.keys.store(Arc::new(KeySet::parse(KEYS, None).expect("keys")));
        acknowledge(&app, "checkout-oom").await;
        stream.expect("change").await;
        stream.expect("change").await;
        access.keys.store(Arc::new(KeySet::parse(&keys, None).expect("keys")));
        stream.expect_bye().await;
    }
}

#[tokio::test(start_paused = true)]
async fn expired_key_ends_streams() {
    let keys = |end: Timestamp| format!("- {{key: {VIEWER}, role: viewer, expiresAt: '{end}'}}");
    let app = TestApp::with_keys(Vec::new(), &keys(Timestamp::now() + SignedDuration::from_hours(1))).await;
    let mut stream = Stream::open(&app, "").await;
    stream.expect("hello").await;
    // Key expiry uses the real time, which a test cannot advance. So the expiry moves instead.
    let expired = KeySet::parse(&keys(Timestamp::now()), None).expect("keys");
    app.state.access.keys.store(Arc::new(expired));
    stream.expect_bye().await;
}

#[tokio::test(start_paused = true)]
async fn sign_out_ends_streams() {
    let app = app().await;
    let (cookie, other_cookie) = (app.sign_in(VIEWER).await, app.sign_in(ADMIN).await);
    let open = async |cookie: &str| {
        let request = app.get("/api/v1/events").header("cookie", cookie);
        let mut stream = Stream::new(request.send_streaming().await.into_body());
        stream.expect("hello").await;
        stream
    };
    let (mut stream, mut other_stream) = (open(&cookie).await, open(&other_cookie).await);
    let sign_out = app.request(Method::DELETE, "/api/v1/session").header("cookie", &cookie);
    let response = sign_out.header("sec-fetch-site", "same-origin").send().await;
    assert_eq!(response.status, StatusCode::NO_CONTENT);
    stream.expect_bye().await;
    acknowledge(&app, "checkout-oom").await;
    other_stream.expect("change").await;
}

#[tokio::test(start_paused = true)]
async fn shutdown_sends_retry_delay() {
    let app = app().await;
    let mut stream = Stream::open(&app, "").await;
    stream.expect("hello").await;
    app.state.shutdown.started.cancel();
    stream.expect_bye().await;
}

#[tokio::test(start_paused = true)]
async fn streams_per_key_are_limited() {
    let app = app().await;
    let mut streams = Vec::new();
    for _ in 0..256 {
        streams.push(Stream::open(&app, "").await);
    }
    let refused = app.get("/api/v1/events").key(VIEWER).send().await;
    refused.assert_error(503, "unavailable");
    assert!(refused.header("retry-after").is_some());
    let another = app.get("/api/v1/events").key(ADMIN).send_streaming().await;
    assert_eq!(another.status(), StatusCode::OK, "other keys have their own limit");
    streams.pop();
    Stream::open(&app, "").await.expect("hello").await;
}
