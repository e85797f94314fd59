//! Behaviour that all lists and objects share: paging, filters, sorting, entity tags and CSV.

use crate::{
    objects::issue,
    test_app::{ADMIN, OPERATOR, TestApp, UNKNOWN_ROLE, VIEWER, names},
};
use http::Method;
use serde_json::{Value, json};

#[tokio::test]
async fn filters_select_sample_objects() {
    let app = TestApp::with_sample_data().await;
    for (list, total) in [
        ("/incidents", 18),
        ("/incidents?severity=critical", 3),
        ("/incidents?state=Resolved", 8),
        ("/incidents?severity=critical&severity=high", 8),
        ("/incidents?chaos=true", 1),
        ("/approvals", 13),
        ("/approvals?state=Pending", 2),
        ("/instances", 5),
        ("/instances?ready=true", 2),
        ("/instances?usable=true", 1),
        ("/approvals?waiting=true", 2),
        ("/aiinsights", 16),
        ("/remediations", 18),
        ("/remediations?state=completed", 7),
        ("/postmortems", 7),
        ("/slos", 7),
        ("/runbooks", 14),
        ("/clusters", 5),
        ("/federation/correlations", 1),
        ("/policies/approval", 4),
        ("/policies/notification", 2),
        ("/policies/escalation", 1),
        ("/policies/sla", 4),
        ("/audit?severity=critical", 1),
    ] {
        assert_eq!(app.total(&format!("/api/v1{list}")).await, total, "{list}");
    }
}

#[tokio::test]
async fn list_is_one_line_of_json() {
    let app = TestApp::with_sample_data().await;
    let response = app.get("/api/v1/incidents?pageSize=1").key(VIEWER).expect_ok().await;
    assert!(response.text.starts_with(
        r#"{"apiVersion":"v1","kind":"IncidentList","metadata":{"totalCount":18,"page":1,"pageSize":1},"items":[{"name":""#
    ));
    assert!(response.text.ends_with("]}\n") && response.text.matches('\n').count() == 1);
    assert_eq!(response.header("content-type"), Some("application/json; charset=utf-8"));
    assert_eq!(response.header("cache-control"), Some("no-store"));
}

#[tokio::test]
async fn pages_add_up_to_list() {
    let app = TestApp::with_sample_data().await;
    for query in [
        "",
        "sort=need&",
        "sort=-riskScore,name&",
        "q=shop&",
        "state=Resolved&sort=severity&",
    ] {
        let list = app
            .get(&format!("/api/v1/incidents?{query}pageSize=100"))
            .key(VIEWER)
            .expect_ok()
            .await
            .json();
        let mut found: Vec<String> = Vec::new();
        for page in 1..=7 {
            let page = app
                .get(&format!("/api/v1/incidents?{query}pageSize=3&page={page}"))
                .key(VIEWER)
                .expect_ok()
                .await
                .json();
            found.extend(names(&page).into_iter().map(str::to_owned));
        }
        assert_eq!(found, names(&list), "{query}");
    }
}

#[tokio::test]
async fn page_past_end_is_empty() {
    let app = TestApp::with_sample_data().await;
    for page in ["99", "9223372036854775807"] {
        let list = app
            .get(&format!("/api/v1/incidents?page={page}&pageSize=101"))
            .key(VIEWER)
            .expect_ok()
            .await
            .json();
        assert_eq!(
            (list["items"].clone(), list["metadata"]["page"].to_string()),
            (json!([]), page.to_owned())
        );
        assert_eq!(list["metadata"]["pageSize"], 100);
    }
}

/// Audit events are filtered by another time and have their own test.
#[tokio::test]
async fn period_includes_both_ends() {
    let created_at = "2026-09-23T12:00:00Z";
    let object = |kind: &str, spec: Value| {
        json!({
            "apiVersion": "platform.chatcli.io/v1alpha1", "kind": kind,
            "metadata": {"name": "one", "namespace": "default", "creationTimestamp": created_at}, "spec": spec,
        })
    };
    let resource = json!({"kind": "Deployment", "name": "web", "namespace": "default"});
    let app = TestApp::with_objects(vec![
        object(
            "Issue",
            json!({"severity": "low", "source": "watcher", "resource": resource, "description": ""}),
        ),
        object(
            "PostMortem",
            json!({"issueRef": {"name": "one"}, "severity": "low", "resource": resource}),
        ),
    ])
    .await;
    for list in ["incidents", "postmortems"] {
        for (query, total) in [
            (format!("from={created_at}&to={created_at}"), 1),
            ("from=2026-09-23T12:00:00.000000001Z".to_owned(), 0),
            ("to=2026-09-23T11:59:59.999999999Z".to_owned(), 0),
            ("from=2026-09-23T14:00:00%2B02:00".to_owned(), 1),
            ("from=2026-09-24T12:00:00Z&to=2026-09-22T12:00:00Z".to_owned(), 0),
            ("from=0000-01-01T00:00:00%2B02:00&to=9999-12-31T23:59:59Z".to_owned(), 1),
            ("from=9999-12-31T23:59:59Z".to_owned(), 0),
            // Invalid times are ignored.
            ("from=2026-09-31&to=1790164800".to_owned(), 1),
            ("from=2026-09-24T12:00:00+02:00".to_owned(), 1),
        ] {
            assert_eq!(
                app.total(&format!("/api/v1/{list}?{query}")).await,
                total,
                "{list} {query}"
            );
        }
    }
}

#[tokio::test]
async fn extreme_times_are_supported() {
    let resolved = json!({
        "apiVersion": "platform.chatcli.io/v1alpha1", "kind": "Issue",
        "metadata": {
            "name": "one", "namespace": "default", "creationTimestamp": "0000-01-01T00:00:00+02:00",
            "annotations": {"aiops.chatcli.io/snoozed-until": "9999-12-31T23:59:59Z", "aiops.chatcli.io/snoozed-by": "mira"},
        },
        "spec": {"severity": "low", "source": "watcher", "description": "", "resource": {"kind": "Node", "name": "a", "namespace": ""}},
        "status": {"state": "Resolved", "resolvedAt": "9999-12-31T23:59:59Z", "remediationAttempts": 0},
    });
    let mut open = resolved.clone();
    open["metadata"]["name"] = "two".into();
    open["status"]["state"] = "Detected".into();
    let app = TestApp::with_objects(vec![resolved, open]).await;
    let item = app.get("/api/v1/incidents/one").key(VIEWER).expect_ok().await.json()["spec"].clone();
    assert_eq!(item["creationTimestamp"], "0000-01-01T00:00:00Z");
    assert_eq!(item["resolvedAt"], "9999-12-30T22:00:00Z");
    let item = app.get("/api/v1/incidents/two").key(VIEWER).expect_ok().await.json()["spec"].clone();
    assert_eq!(item["snoozed"]["by"], "mira");
    assert_eq!(app.total("/api/v1/incidents?snoozed=true").await, 1);
}

#[tokio::test]
async fn need_sorts_by_urgency() {
    let app = TestApp::with_sample_data().await;
    let list = app
        .get("/api/v1/incidents?sort=need&pageSize=100")
        .key(VIEWER)
        .expect_ok()
        .await
        .json();
    let rank = |item: &Value| {
        let severity = ["critical", "high", "medium", "low"]
            .iter()
            .position(|word| item["severity"] == *word);
        (
            item["state"] == "Resolved" || item["state"] == "Failed",
            severity,
            std::cmp::Reverse(item["creationTimestamp"].to_string()),
        )
    };
    assert!(list["items"].as_array().unwrap().is_sorted_by_key(rank));
}

#[tokio::test]
async fn unknown_sort_field_returns_400() {
    let app = TestApp::with_sample_data().await;
    let message = app
        .get("/api/v1/incidents?sort=-risk")
        .key(VIEWER)
        .send()
        .await
        .assert_error(400, "invalid");
    assert!(message.contains("risk") && message.contains("riskScore"), "{message}");
}

#[tokio::test]
async fn ignored_parameter_adds_warning() {
    let app = TestApp::with_sample_data().await;
    let response = app
        .get("/api/v1/incidents?page=x&from=yesterday&acknowledged=perhaps")
        .key(VIEWER)
        .expect_ok()
        .await;
    let warnings = response.warnings();
    assert_eq!(warnings.len(), 3, "{warnings:?}");
    assert!(warnings.iter().all(|warning| warning.starts_with("299 - \"")));
    assert_eq!(response.json()["metadata"]["totalCount"], 18);
}

#[tokio::test]
async fn matching_etag_returns_304() {
    let app = TestApp::with_sample_data().await;
    for target in [
        "/api/v1/incidents",
        "/api/v1/incidents?sort=need&q=shop",
        "/api/v1/approvals?state=Pending",
        "/api/v1/instances",
        "/api/v1/instances/chatcli",
        "/api/v1/remediations",
        "/api/v1/aiinsights",
        "/api/v1/postmortems",
        "/api/v1/analytics/summary",
        "/api/v1/slos?sort=need",
        "/api/v1/runbooks",
        "/api/v1/clusters",
        "/api/v1/clusters/global-status",
        "/api/v1/federation/status",
        "/api/v1/federation/clusters",
        "/api/v1/federation/correlations",
        "/api/v1/policies/sla",
        "/api/v1/audit",
        "/api/v1/audit/export",
    ] {
        app.get(target).key(VIEWER).assert_not_modified().await;
    }
}

#[tokio::test]
async fn etag_depends_on_query_and_role() {
    let app = TestApp::with_sample_data().await;
    let tag = |target: &'static str, key| {
        let app = &app;
        async move {
            app.get(target)
                .key(key)
                .expect_ok()
                .await
                .header("etag")
                .unwrap()
                .to_owned()
        }
    };
    let tags = [
        tag("/api/v1/incidents", VIEWER).await,
        tag("/api/v1/incidents", ADMIN).await,
        tag("/api/v1/incidents?page=2", VIEWER).await,
        tag("/api/v1/incidents?format=csv", VIEWER).await,
        tag("/api/v1/approvals", VIEWER).await,
    ];
    let distinct: std::collections::BTreeSet<_> = tags.iter().collect();
    assert_eq!(distinct.len(), tags.len());
}

#[tokio::test]
async fn trailing_slash_is_ignored() {
    let app = TestApp::with_sample_data().await;
    assert_eq!(app.total("/api/v1/incidents/?pageSize=1").await, 18);
}

#[tokio::test]
async fn head_returns_no_body() {
    let app = TestApp::with_sample_data().await;
    let response = app
        .request(Method::HEAD, "/api/v1/incidents")
        .key(VIEWER)
        .expect_ok()
        .await;
    assert_eq!(response.text, "");
    assert!(response.header("etag").is_some());
}

#[tokio::test]
async fn object_equals_its_list_item() {
    let app = TestApp::with_sample_data().await;
    for (list, kind) in [("incidents", "Incident"), ("approvals", "ApprovalRequest")] {
        let rows = app
            .get(&format!("/api/v1/{list}?pageSize=100"))
            .key(VIEWER)
            .expect_ok()
            .await
            .json();
        for row in rows["items"].as_array().unwrap() {
            let target = format!(
                "/api/v1/{list}/{}?namespace={}",
                row["name"].as_str().unwrap(),
                row["namespace"].as_str().unwrap()
            );
            let object = app.get(&target).key(VIEWER).expect_ok().await.json();
            assert_eq!(
                (&object["kind"], &object["spec"], &object["status"]),
                (&kind.into(), row, row)
            );
            assert_eq!(object["resourceMeta"]["name"], row["name"]);
        }
    }
}

#[tokio::test]
async fn missing_object_returns_404() {
    let app = TestApp::with_sample_data().await;
    for (target, prefix) in [
        ("/api/v1/incidents/x", "issue not found"),
        ("/api/v1/incidents/x/timeline", "no timeline found for issue"),
        ("/api/v1/approvals/x", "approval not found"),
        ("/api/v1/instances/x", "instance not found"),
        ("/api/v1/aiinsights/x", "AI insight not found"),
        ("/api/v1/remediations/x", "remediation plan not found"),
        ("/api/v1/postmortems/x", "postmortem not found"),
        ("/api/v1/slos/x", "SLO not found"),
        ("/api/v1/slos/x/budget", "SLO not found"),
        ("/api/v1/runbooks/x", "runbook not found"),
        ("/api/v1/clusters/x", "cluster not found"),
        ("/api/v1/audit/x", "audit event not found"),
        ("/api/v1/policies/approval/x", "ApprovalPolicy not found"),
    ] {
        let message = app.get(target).key(VIEWER).send().await.assert_error(404, "not_found");
        assert_eq!(message.split(": ").next(), Some(prefix));
    }
    assert_eq!(app.total("/api/v1/incidents/x/remediation").await, 0);
}

#[tokio::test]
async fn ambiguous_name_returns_409() {
    let app = TestApp::with_objects(vec![issue("twin", "east"), issue("twin", "west")]).await;
    let message = app
        .get("/api/v1/incidents/twin")
        .key(VIEWER)
        .send()
        .await
        .assert_error(409, "ambiguous");
    assert!(message.contains("east, west"), "{message}");
    let object = app
        .get("/api/v1/incidents/twin?namespace=west")
        .key(VIEWER)
        .expect_ok()
        .await
        .json();
    assert_eq!(object["spec"]["namespace"], "west");
}

#[tokio::test]
async fn csv_contains_all_pages() {
    let app = TestApp::with_sample_data().await;
    let response = app
        .get("/api/v1/incidents?severity=low&pageSize=1&format=csv")
        .key(VIEWER)
        .expect_ok()
        .await;
    assert_eq!(response.header("content-type"), Some("text/csv; charset=utf-8"));
    assert!(
        response
            .header("content-disposition")
            .unwrap()
            .starts_with("attachment; filename=incidents-")
    );
    let mut reader = csv::Reader::from_reader(response.text.as_bytes());
    assert_eq!(reader.headers().unwrap().get(0), Some("name"));
    assert_eq!(reader.records().map(Result::unwrap).count(), 5);
    let with_accept_header = app
        .get("/api/v1/approvals")
        .key(VIEWER)
        .header("accept", "text/csv")
        .expect_ok()
        .await;
    assert_eq!(
        csv::Reader::from_reader(with_accept_header.text.as_bytes())
            .records()
            .count(),
        13
    );
}

#[tokio::test]
async fn session_replaces_api_key() {
    let app = TestApp::with_sample_data().await;
    let response = app.request(Method::POST, "/api/v1/session").key(VIEWER).send().await;
    assert_eq!((response.status.as_u16(), response.text.as_str()), (204, ""));
    let cookie = response.cookie();
    let whoami = app
        .get("/api/v1/whoami")
        .header("cookie", cookie)
        .expect_ok()
        .await
        .json();
    assert_eq!(
        (&whoami["spec"]["identity"], &whoami["spec"]["via"]),
        (&json!("wallboard"), &json!("session"))
    );
    let again = app
        .request(Method::POST, "/api/v1/session")
        .header("cookie", cookie)
        .header("sec-fetch-site", "same-origin");
    again.send().await.assert_error(401, "unauthorized");
    let ended = app.request(Method::DELETE, "/api/v1/session").send().await;
    assert!(ended.status.as_u16() == 204 && ended.header("set-cookie").unwrap().contains("Max-Age=0"));
}

#[tokio::test]
async fn whoami_shows_unknown_role() {
    let app = TestApp::with_sample_data().await;
    let whoami = app.get("/api/v1/whoami").key(UNKNOWN_ROLE).expect_ok().await.json();
    assert_eq!(
        (&whoami["spec"]["role"], &whoami["spec"]["identity"]),
        (&json!("auditor"), &json!("odd"))
    );
}

#[tokio::test]
async fn health_requires_no_key() {
    let app = TestApp::with_sample_data().await;
    for (path, status) in [("/healthz", "ok"), ("/livez", "ok"), ("/readyz", "ready")] {
        assert_eq!(app.get(path).expect_ok().await.json()["status"], status);
    }
}

/// The operator's dashboard sends its key, and the browser adds the session cookie of ours.
#[tokio::test]
async fn key_takes_precedence_over_session() {
    let app = TestApp::with_sample_data().await;
    let session = app.sign_in(VIEWER).await;
    for cookie in [session.as_str(), "opsdeck_session=stale"] {
        let whoami = app.get("/api/v1/whoami").header("cookie", cookie).key(OPERATOR);
        assert_eq!(whoami.expect_ok().await.json()["spec"]["identity"], "sre-mira");
    }
}

#[tokio::test]
async fn write_with_key_works_behind_proxy() {
    let app = TestApp::with_sample_data().await;
    let incidents = app
        .get("/api/v1/incidents?state=Detected")
        .key(VIEWER)
        .expect_ok()
        .await
        .json();
    let member = |name: &str| incidents["items"][0][name].as_str().unwrap();
    let path = format!(
        "/api/v1/incidents/{}/acknowledge?namespace={}",
        member("name"),
        member("namespace")
    );
    let write = app.request(Method::POST, &path).key(OPERATOR).body("{}");
    let write = write
        .header("origin", "https://aiops.example")
        .header("host", "opsdeck.internal:8090");
    write
        .header("content-type", "application/json")
        .header("sec-fetch-site", "same-origin")
        .expect_ok()
        .await;
}
