//! The API as people use it with curl.

use crate::test_app::{OPERATOR, TestApp, VIEWER};

#[tokio::test]
async fn api_root_names_the_reference() {
    let app = TestApp::with_sample_data().await;
    assert!(app.get("/api/v1").key(VIEWER).send().await.text.contains("/docs/api"));
}

#[tokio::test]
async fn unknown_filter_value_names_valid_ones() {
    let app = TestApp::with_sample_data().await;
    let send = async |query: &str, more: &str| app.get(&format!("/api/v1/{query}{more}")).key(VIEWER).send().await;
    for (query, valid) in [
        ("approvals?state=pending", "Pending"),
        ("incidents?state=open", "Detected"),
        ("incidents?severity=Critical", "critical, high"),
        ("incidents?severity=critical,high", "critical, high"),
        ("incidents?cause=crash", "ImageNotFound"),
        ("instances?namespace=a,b", "/namespaces"),
    ] {
        let response = send(query, "").await;
        assert_eq!(response.json()["metadata"]["totalCount"], 0);
        assert!(response.warnings().concat().contains(valid), "{query}");
        assert!(
            send(query, "&strict=true")
                .await
                .assert_error(400, "invalid")
                .contains(valid)
        );
        assert_eq!(send(query, "&format=csv").await.status, 200);
    }
    assert!(send("remediations?state=completed", "").await.warnings().is_empty());
}

#[tokio::test]
async fn number_stands_for_name_of_incident() {
    let incident = |namespace: &str| {
        serde_json::json!({
            "apiVersion": "platform.chatcli.io/v1alpha1", "kind": "Issue",
            "metadata": {"name": "slow", "namespace": namespace, "labels": {"platform.chatcli.io/inc-id": "INC-7"}},
            "spec": {"severity": "low", "source": "webhook", "description": "slow",
                "resource": {"kind": "Deployment", "name": "api", "namespace": namespace}},
        })
    };
    let keys = format!("- {{key: {OPERATOR}, role: operator}}\n- {{key: shop, role: viewer, namespaces: [shop]}}");
    let app = TestApp::with_keys(vec![incident("shop"), incident("edge")], &keys).await;
    for (key, name, status) in [
        ("shop", "INC-7", 200),
        ("shop", "INC-7/diagnosis", 200),
        ("shop", "INC-7-edge", 404),
        (OPERATOR, "INC-7", 409),
        (OPERATOR, "INC-7?namespace=edge", 200),
        (OPERATOR, "INC-70", 404),
        (OPERATOR, "INC-70/remediation", 404),
    ] {
        let response = app.get(&format!("/api/v1/incidents/{name}")).key(key).send().await;
        assert_eq!(response.status, status, "{name}");
    }
    assert!(app.post("/incidents", OPERATOR, "").await.text.contains("/declare"));
    let acknowledged = app.post("/incidents/INC-7-edge/acknowledge", OPERATOR, "").await;
    assert_eq!(acknowledged.json()["spec"]["namespace"], "edge");
    let page = app.get("/incidents/INC-7").key("shop").send().await;
    assert_eq!(page.header("location"), Some("/incidents/shop/slow"));
}
