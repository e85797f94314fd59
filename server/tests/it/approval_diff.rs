//! The changes that an approval request makes to its workload.

use crate::test_app::{ADMIN, TestApp, VIEWER};
use http::Method;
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
    let availability = "At least 6 of 9 replicas keep serving while the pods are replaced.";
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
