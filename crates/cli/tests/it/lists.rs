//! Filters, and expensive lists: sorted by many members, searched, or exported.

use crate::{
    objects::issue,
    test_app::{ADMIN, TestApp, VIEWER},
};
use futures_util::StreamExt as _;
use http::StatusCode;
use jiff::Timestamp;
use opsdeck_api::incident::unresolved;
use opsdeck_resources::Kind;
use opsdeck_store::source::{Batch, CommitFuture, Source, SyncState, embedded::Embedded, sample};
use serde_json::{Value, json};
use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex},
    thread::{self, ThreadId},
};

const EXPORT: &str = "/api/v1/incidents?format=csv";

/// Records the thread that has computed the last response.
struct ThreadRecorder {
    store: Arc<Embedded>,
    last_thread: Arc<Mutex<Option<ThreadId>>>,
}

impl Source for ThreadRecorder {
    fn commit(&self, batch: Batch) -> CommitFuture<'_> {
        self.store.commit(batch)
    }

    fn sync_state(&self, kind: Kind) -> SyncState {
        let mut last_thread = self.last_thread.lock().expect("the lock is not poisoned");
        *last_thread = Some(thread::current().id());
        self.store.sync_state(kind)
    }
}

#[tokio::test]
async fn incident_is_found_by_number_and_resource() {
    let app = TestApp::with_sample_data().await;
    assert_eq!(app.total("/api/v1/incidents?q=inc-1048").await, 1);
    let of_workload = "/api/v1/incidents?namespace=payments&kind=Deployment&resource=payout-worker";
    assert_eq!(app.total(of_workload).await, 2);
    assert_eq!(app.total("/api/v1/incidents?resource=payout").await, 0);
}

#[tokio::test]
async fn incident_without_status_is_unresolved() {
    let app = TestApp::with_objects(vec![issue("applied", "shop")]).await;
    assert_eq!(app.total(&unresolved().on("/api/v1/incidents")).await, 1);
    assert_eq!(app.total("/api/v1/incidents?state=Detected").await, 0);
}

#[tokio::test]
async fn strict_list_rejects_invalid_filter() {
    let app = TestApp::with_sample_data().await;
    for (target, status) in [
        ("incidents?from=yesterday", 200),
        ("incidents?from=yesterday&strict=true", 400),
        ("incidents?snoozed=maybe&strict=true", 400),
        ("incidents?snoozed=false&strict=true", 200),
        ("incidents?sevrity=critical", 200),
        ("incidents?sevrity=critical&strict=true", 400),
        ("workloads?helth=Failing&strict=true", 400),
        ("workloads?owner=a&name=b&namespace=c&strict=true", 200),
        ("incidents?q=a&sort=name&page=1&pageSize=5&lang=pt-BR&strict=true", 200),
        ("incidents?from=yesterday&format=csv", 400),
        ("audit/export?to=today&strict=true", 400),
    ] {
        let response = app.get(&format!("/api/v1/{target}")).key(VIEWER).send().await;
        assert_eq!(response.status, status, "{target}: {}", response.text);
    }
}

#[tokio::test]
async fn period_accepts_typed_dates() {
    let created = |name, at: &str| {
        let mut issue = issue(name, "shop");
        issue["metadata"]["creationTimestamp"] = at.into();
        issue
    };
    let objects = vec![
        created("early", "2026-09-23T00:00:00Z"),
        created("late", "2026-09-23T23:59:59Z"),
    ];
    let app = TestApp::with_objects(objects).await;
    for (period, total) in [
        ("from=2026-09-23&to=2026-09-23", 2),
        ("to=22/09/2026", 0),
        ("from=2026-09-23+18:47:00+UTC", 1),
        ("from=23/09/2026+21h+UTC-3", 0),
    ] {
        let target = format!("/api/v1/incidents?strict=true&{period}");
        assert_eq!(app.total(&target).await, total, "{period}");
    }
}

#[tokio::test]
async fn incident_csv_suits_spreadsheets() {
    let app = TestApp::with_sample_data().await;
    let export = async |query: &str| {
        let target = format!("{EXPORT}&q=inc-1048{query}");
        app.get(&target).key(VIEWER).expect_ok().await.text
    };
    let text = export("").await;
    assert!(text.starts_with("name,namespace,severity,"), "{text}");
    assert_eq!(export("&bom=true").await, format!("\u{feff}{text}"));
    let mut reader = csv::Reader::from_reader(text.as_bytes());
    let row: BTreeMap<String, String> = reader.deserialize().next().unwrap().unwrap();
    assert_eq!(row["number"], format!("INC-1048-{}", row["namespace"]));
    let resource: Value = serde_json::from_str(&row["resource"]).unwrap();
    assert_eq!(resource["kind"], row["resourceKind"]);
    assert_eq!(resource["name"], row["resourceName"]);
}

#[tokio::test]
async fn namespaces_are_listed_once() {
    let app = TestApp::with_objects(vec![issue("a", "shop"), issue("b", "shop"), issue("c", "bank")]).await;
    let namespaces = app.get("/api/v1/namespaces").key(VIEWER).expect_ok().await;
    assert_eq!(
        namespaces.json()["items"],
        json!([{ "name": "bank" }, { "name": "shop" }])
    );
}

#[tokio::test]
async fn long_work_leaves_the_serving_thread() {
    let last_thread = Arc::new(Mutex::new(None));
    let app = TestApp::with_source(sample::objects(Timestamp::now()), |store| {
        let last_thread = last_thread.clone();
        Arc::new(ThreadRecorder { store, last_thread })
    })
    .await;
    for (target, is_long) in [
        ("/api/v1/incidents?severity=low", false),
        ("/api/v1/incidents?sort=description", true),
        ("/api/v1/incidents?q=checkout", true),
        ("/api/v1/search?q=checkout", true),
        (EXPORT, true),
    ] {
        app.get(target).key(VIEWER).expect_ok().await;
        let is_other_thread = *last_thread.lock().unwrap() != Some(thread::current().id());
        assert_eq!(is_other_thread, is_long, "{target}");
    }
}

#[tokio::test]
async fn ninth_sort_field_returns_400() {
    let app = TestApp::with_sample_data().await;
    let sorted = |fields: &str| app.get(&format!("/api/v1/incidents?sort={fields}")).key(VIEWER).send();
    let repeated = sorted(&["-description"; 600].join(",")).await;
    assert_eq!(repeated.status, StatusCode::OK, "{}", repeated.text);
    let refused = sorted("name,namespace,severity,state,riskScore,a,b,c,d").await;
    assert_eq!(
        refused.assert_error(400, "invalid"),
        "cannot sort by more than 8 fields"
    );
    assert_eq!(refused.json()["fields"][0]["field"], "sort");
}

#[tokio::test]
async fn export_is_sent_in_chunks() {
    let incidents = (0..200).map(|number| issue(&format!("issue-{number}"), "shop"));
    let app = TestApp::with_objects(incidents.collect()).await;
    let response = app.get(EXPORT).key(VIEWER).send_streaming().await;
    let chunks: Vec<_> = response.into_body().into_data_stream().collect().await;
    let lines = chunks.iter().map(|chunk| {
        let chunk = chunk.as_ref().expect("a whole body");
        chunk.split(|byte| *byte == b'\n').count() - 1
    });
    let lines = Vec::from_iter(lines);
    assert_eq!((lines[0], lines.iter().sum::<usize>()), (1, 201));
    assert!(lines.iter().all(|count| *count < 200), "{lines:?}");
}

#[tokio::test]
async fn compressed_export_ends() {
    let app = TestApp::with_sample_data().await;
    let request = app.get(EXPORT).key(VIEWER).header("accept-encoding", "gzip");
    let response = request.send_streaming().await;
    assert_eq!(response.headers()["content-encoding"], "gzip");
    let mut chunks = response.into_body().into_data_stream();
    while let Some(chunk) = chunks.next().await {
        chunk.expect("a whole body");
    }
}

#[tokio::test]
async fn fifth_unread_export_returns_429() {
    let app = TestApp::with_sample_data().await;
    let mut unread = Vec::new();
    for _ in 0..4 {
        unread.push(app.get(EXPORT).key(VIEWER).send_streaming().await);
    }
    for target in [EXPORT, "/api/v1/audit/export"] {
        let refused = app.get(target).key(VIEWER).send().await;
        let message = refused.assert_error(429, "rate_limited");
        assert!(message.contains("4 at a time"), "{message}");
        assert!(refused.header("retry-after").is_some());
    }
    app.get(EXPORT).key(ADMIN).expect_ok().await;
    unread.pop();
    app.get(EXPORT).key(VIEWER).expect_ok().await;
}

#[tokio::test(start_paused = true)]
async fn unread_responses_of_a_key_are_limited() {
    let app = TestApp::with_sample_data().await;
    let mut unread = Vec::new();
    for _ in 0..31 {
        unread.push(app.get("/api/v1/incidents").key(VIEWER).send_streaming().await);
    }
    unread.push(app.get("/incidents").key(VIEWER).send_streaming().await);
    let refused = app.get("/api/v1/whoami").key(VIEWER).send().await;
    refused.assert_error(429, "rate_limited");
    assert_eq!(app.get("/").key(VIEWER).send().await.status, 429);
    app.get("/api/v1/whoami").key(ADMIN).expect_ok().await;
    unread.pop();
    app.get("/api/v1/whoami").key(VIEWER).expect_ok().await;
}
