//! The changes that an approval request makes to its workload.

use crate::test_app::{ADMIN, TestApp, VIEWER};
use http::Method;
use jiff::Timestamp;
use opsdeck_resources::{ActionType, PlanState, SignalSource};
use opsdeck_testkit::fixtures::{self, action};
use serde_json::{Value, json};

const DIFF: &str = "/api/v1/approvals/approval-storefront-web-deploy-failing-plan-1/diff";

fn lines(diff: &Value, change: &str) -> Vec<String> {
    let lines = diff["lines"].as_array().unwrap().iter();
    let lines = lines.filter(|line| line["change"] == change);
    lines
        .map(|line| line["text"].as_str().unwrap().trim().to_owned())
        .collect()
}

#[tokio::test]
async fn rollback_shows_restored_version() {
    let app = TestApp::with_sample_data().await;
    let diff = app.get(DIFF).key(VIEWER).expect_ok().await.json()["spec"].take();
    assert_eq!(
        lines(&diff, "removed"),
        [
            "revision: 48",
            "FLAGS_REFRESH_SECONDS: 30",
            "RENDER_TIMEOUT: 800ms",
            "image: registry.shop.example/storefront-web:4.12.0",
            "memory: 1Gi",
        ]
    );
    assert_eq!(
        lines(&diff, "added"),
        [
            "revision: 47",
            "RENDER_TIMEOUT: 1200ms",
            "image: registry.shop.example/storefront-web:4.11.3",
            "memory: 768Mi",
        ]
    );
    let availability = "At least 6 of 9 replicas stay available while the pods are replaced.";
    assert_eq!(diff["availability"], availability);
    assert!(
        diff["managedBy"]
            .as_str()
            .unwrap()
            .starts_with("Argo CD, application storefront.")
    );
    assert_eq!(
        diff["undo"],
        json!(["kubectl rollout undo -n shop deployment/storefront-web --to-revision=48"])
    );
}

#[tokio::test]
async fn diff_has_new_entity_tag_after_decision() {
    let app = TestApp::with_sample_data().await;
    let before = app.get(DIFF).key(VIEWER).expect_ok().await;
    let path = DIFF.replace("/diff", "/reject");
    let vote = json!({"approver": "tomasz", "reason": "not during the sale"});
    let vote = app.request(Method::POST, &path).key(ADMIN).body(vote.to_string());
    vote.expect_ok().await;
    let after = app.get(DIFF).key(VIEWER).expect_ok().await;
    assert_ne!(before.headers["etag"], after.headers["etag"]);
}

#[tokio::test]
async fn approved_diff_stays_after_the_plan_starts() {
    let (request, plan) = ("approval-checkout-oom-plan-1", "checkout-oom-plan-1");
    let scale = action(ActionType::ScaleDeployment, &[("replicas", "5")]);
    let objects = [
        json!(
            *fixtures::request()
                .with_action(scale)
                .created(&Timestamp::now().to_string())
        ),
        json!(*fixtures::deployment(3, &["api"])),
        json!(*fixtures::incident().with(|issue| issue.spec.source = SignalSource::Watcher)),
    ];
    let keys = "- {key: admin-key-of-the-test, role: admin, name: ana}";
    let app = TestApp::with_approval_controller(objects.into(), keys).await;
    let (path, key) = (format!("/api/v1/approvals/{request}"), "admin-key-of-the-test");
    let diff = async || app.get(&format!("{path}/diff")).key(key).expect_ok().await.json()["spec"].take();
    let shown = diff().await;
    assert_eq!(lines(&shown, "added"), ["replicas: 5"]);

    let vote = app
        .post(&format!("/approvals/{request}/approve"), key, r#"{"approver": "ana"}"#)
        .await;
    assert_eq!(vote.json()["spec"]["state"], "Approved", "{}", vote.text);
    let started = fixtures::plan().named(plan).state(PlanState::Executing);
    let started = started.with(|plan| plan.status.get_or_insert_default().started_at = Some(Timestamp::now()));
    let scaled = fixtures::deployment(5, &["api"]);
    app.catalog()
        .apply(vec![started.object(), scaled.object()], Timestamp::now());
    assert_eq!(diff().await, shown);
    let running = app.get("/api/v1/approvals?running=true").key(key).expect_ok().await;
    assert_eq!(running.json()["items"][0]["planState"], "Executing");
}
