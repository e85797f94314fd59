//! The OpenAPI document and the page that shows it.

use crate::{
    openapi_validation::{DOCUMENT, operation, readable_paths, resolve, validate},
    test_app::{ADMIN, TestApp, VIEWER},
};
use http::{Method, StatusCode};
use http_body_util::BodyExt as _;
use opsdeck_api::kinds::{KINDS, KindInfo};
use serde_json::{Value, json};

#[tokio::test]
async fn document_requires_no_key() {
    let app = TestApp::with_sample_data().await;
    let response = app.get("/api/v1/openapi.json").expect_ok().await;
    assert_eq!(response.header("content-type"), Some("application/json; charset=utf-8"));
    assert_eq!(response.json(), *DOCUMENT);
}

/// `#[serde(default)]` on a struct publishes such a default, which client generators cannot parse.
#[test]
fn formatted_text_has_no_empty_default() {
    for (name, schema) in DOCUMENT["components"]["schemas"].as_object().unwrap() {
        for (field, property) in schema["properties"].as_object().into_iter().flatten() {
            let is_invalid = property["format"].is_string() && property["default"] == "";
            assert!(!is_invalid, "{name}.{field}: move #[serde(default)] to the fields");
        }
    }
}

/// A tuple is published with `"items": false`, which client generators cannot parse.
#[test]
fn no_schema_is_a_tuple() {
    for (name, schema) in DOCUMENT["components"]["schemas"].as_object().unwrap() {
        let has_tuple = schema.to_string().contains("prefixItems");
        assert!(!has_tuple, "{name}: use a struct, or set value_type to a list");
    }
}

#[tokio::test]
async fn document_respects_base_path() {
    let app = TestApp::with_base_path(Vec::new(), "[]", "/ops").await;
    let document = app.get("/ops/api/v1/openapi.json").expect_ok().await.json();
    assert_eq!(document["servers"], json!([{ "url": "/ops/api/v1" }]));
}

#[tokio::test]
async fn reference_page_works_without_script() {
    let app = TestApp::with_base_path(Vec::new(), "[]", "/ops").await;
    let page = app.get("/ops/docs/api?theme=dark").expect_ok().await;
    assert_eq!(page.header("content-type"), Some("text/html; charset=utf-8"));
    let policy = page.header("content-security-policy").expect("a policy");
    assert!(policy.contains("default-src 'none'"), "{policy}");
    assert!(page.text.contains("data-theme=\"dark\""));
    assert!(page.text.contains("href=\"/ops/api/v1/openapi.json\""));
    for blocked in ["<script", "<style", " style="] {
        assert!(!page.text.contains(blocked), "{blocked} violates the policy");
    }
}

#[tokio::test]
async fn reference_pages_share_their_memory() {
    let app = TestApp::with_objects(Vec::new()).await;
    for encoding in ["identity", "gzip"] {
        let body = async || {
            let request = app.get("/docs/api").header("accept-encoding", encoding);
            let response = request.send_streaming().await;
            let is_compressed = response.headers().contains_key("content-encoding");
            assert_eq!(is_compressed, encoding == "gzip");
            response.into_body().collect().await.unwrap().to_bytes()
        };
        let (first, second) = (body().await, body().await);
        assert_eq!(first.as_ptr(), second.as_ptr(), "{encoding}");
    }
}

/// `TestApp` validates each response.
#[tokio::test]
async fn responses_match_document() {
    let app = TestApp::with_sample_data().await;
    for path in readable_paths() {
        // A stream does not end, and only a server with a cluster has logs, fixes and workloads.
        let of_cluster = [
            "/incidents/{name}/logs",
            "/incidents/{name}/code",
            "/nodes/{name}",
            "/remediations/{name}/fix",
            "/remediations/{name}/patch",
            "/workloads/{name}",
            "/workloads/{name}/logs",
            "/workloads/{name}/events",
            "/workloads/{name}/revisions",
            "/workloads/{name}/why",
            "/workloads/{name}/manifest",
            "/workloads/{name}/source",
            "/workloads/{name}/commits",
        ];
        // `tracker.rs` gets the draft of a follow-up, which needs its id.
        if ["/events", "/postmortems/{name}/issue"].contains(&path) || of_cluster.contains(&path) {
            continue;
        }
        let mut successes = 0;
        for target in addresses(&app, path).await {
            let response = app.get(&target).key(ADMIN).send().await;
            successes += usize::from(response.status == StatusCode::OK);
        }
        assert!(successes > 0, "no successful response from {path}");
    }
}

/// Returns the target of each object in the sample data, for a path such as `/incidents/{name}`.
pub(crate) async fn addresses(app: &TestApp, path: &str) -> Vec<String> {
    if let Some((before, after)) = path.split_once("/{kind}") {
        let mut targets = Vec::new();
        for kind in ["approval", "notification", "escalation", "sla"] {
            targets.extend(Box::pin(addresses(app, &format!("{before}/{kind}{after}"))).await);
        }
        return targets;
    }
    if path == "/nodes/{name}" {
        return vec!["/api/v1/nodes/worker".into()];
    }
    if path == "/silences/matches" {
        return vec![format!("/api/v1{path}?namespace=shop")];
    }
    let Some((list, below)) = path.split_once("/{name}") else {
        return vec![format!("/api/v1{path}?pageSize=100")];
    };
    let list_target = format!("/api/v1{list}?pageSize=100");
    let response = app.get(&list_target).key(VIEWER).expect_ok().await.json();
    let items = response["items"].as_array().expect("a list").iter();
    let targets = items.map(|item| {
        let text = |member: &str| item[member].as_str().expect("a string");
        format!("/api/v1{list}/{}{below}?namespace={}", text("name"), text("namespace"))
    });
    targets.collect()
}

#[test]
fn validation_finds_errors() {
    let schema = &DOCUMENT["components"]["schemas"]["ErrorBody"];
    let valid = json!({
        "apiVersion": "v1", "kind": "Error", "error": "Conflict", "code": 409, "message": "too late",
        "reason": "expired", "at": "2026-09-23T12:00:00Z",
    });
    assert_eq!(validate(schema, &valid), [""; 0]);
    for (member, value) in [
        ("code", json!("409")),
        ("reason", json!("tired")),
        ("at", json!("noon")),
        ("fields", json!([{ "field": "name" }])),
        ("message", Value::Null),
        ("code", json!(1_u64 << 40)),
        ("undocumented", json!(true)),
    ] {
        let mut invalid = valid.clone();
        invalid[member] = value;
        assert!(!validate(schema, &invalid).is_empty(), "{member}");
    }
}

#[tokio::test]
async fn csv_has_a_column_per_member() {
    let app = TestApp::with_sample_data().await;
    let referenced = |schema: &Value| resolve(schema["$ref"].as_str().expect("a reference"));
    for KindInfo { kind, list, .. } in KINDS {
        let operation = operation(&Method::GET, &format!("/api/v1{list}")).expect("an operation");
        let response = referenced(&operation["responses"]["200"]["content"]["application/json"]["schema"]);
        let item = referenced(&response["properties"]["items"]["items"]);
        let members = item["properties"].as_object().expect("members").keys();
        let mut members: Vec<_> = members.map(String::as_str).collect();
        if *kind == "ApprovalRequest" {
            // Members of upstream that repeat others.
            let repeated = ["action", "decisions", "reason", "requiredApprovers", "resource"];
            members.retain(|member| !repeated.contains(member));
            // The parts of a fix depend on the rights of the caller, and a file is passed on.
            let of_fix = ["diff", "effects", "fixReason", "fixTitle", "remarks"];
            members.retain(|member| !of_fix.contains(member) && !member.ends_with("Remarks"));
            // A file has a row for each request, and names the incident in `issue`.
            members.retain(|member| !["group", "issueNumber"].contains(member));
        }
        // The derived columns have the number, the parts of the status, and the ending.
        members.retain(|member| !matches!((*kind, *member), ("Issue", "number" | "status" | "ending")));
        // The columns of a release stay in their places, so later members have none.
        let later = [
            "paged",
            "postMortem",
            "reopened",
            "resolvedBy",
            "shared",
            "title",
            "trackerIssue",
        ];
        members.retain(|member| *kind != "Issue" || !later.contains(member));
        members.retain(|member| (*kind, *member) != ("AuditEvent", "confirmsFinding"));
        members.retain(|member| (*kind, *member) != ("PostMortem", "reviewNotes"));
        // Exports are English.
        members.retain(|member| !matches!((*kind, *member), ("PostMortem", "translations" | "picture" | "events")));
        members.sort_unstable();
        let response = app
            .get(&format!("/api/v1{list}?format=csv"))
            .key(VIEWER)
            .expect_ok()
            .await;
        let mut reader = csv::Reader::from_reader(response.text.as_bytes());
        let mut columns: Vec<_> = reader.headers().expect("a header").iter().collect();
        // The columns from `number` onwards are derived from the members.
        columns.truncate(columns.iter().take_while(|column| **column != "number").count());
        columns.sort_unstable();
        assert_eq!(columns, members, "{list}");
    }
}
