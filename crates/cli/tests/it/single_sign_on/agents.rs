//! Tokens of the provider at `/mcp`.

use super::{BASE_PATH, Installation, ana};
use crate::{
    agents::{list, with_recording},
    test_app::{AGENT, TestApp},
};
use opsdeck_server::state::App;
use opsdeck_testkit::mcp::answer;
use serde_json::json;

#[tokio::test]
async fn agent_finds_provider_and_uses_token() {
    let company = Installation::new();
    let app = App {
        base_path: BASE_PATH.into(),
        ..with_recording(company.access(&[])).await
    };
    let app = TestApp::from_app(app, None);
    let path = "/ops/.well-known/oauth-protected-resource/mcp";
    let challenge = format!(r#"Bearer realm="opsdeck", resource_metadata="https://ops.example.com{path}""#);
    assert_eq!(list(&app).send().await.header("www-authenticate"), Some(&*challenge));
    for path in [path, "/.well-known/oauth-protected-resource/ops/mcp"] {
        let metadata = app.get(path).expect_ok().await.json();
        assert_eq!(metadata["resource"], "https://ops.example.com/ops/mcp");
        assert_eq!(metadata["authorization_servers"], json!([company.provider.issuer()]));
        assert_eq!(metadata["scopes_supported"], json!(["openid", "profile", "email"]));
    }

    let send = |token: String| list(&app).header("authorization", &format!("Bearer {token}")).send();
    let of_shop = company.provider.token(json!({"sub": "bo", "groups": ["shop"]}));
    for (token, problems) in [(company.provider.token(ana()), 4), (of_shop, 0), (AGENT.into(), 4)] {
        let listed = answer(&send(token).await.json()).unwrap();
        assert_eq!(listed["problems"].as_array().unwrap().len(), problems);
    }
    let for_other = company
        .provider
        .token(json!({"sub": "bo", "groups": ["sre"], "aud": "other"}));
    assert!(
        send(for_other)
            .await
            .assert_error(401, "unauthorized")
            .contains("audience")
    );
}

#[tokio::test]
async fn own_scope_replaces_those_of_sign_in() {
    const SCOPE: &str = "https://ops.example.com/mcp/use";
    let company = Installation::new();
    let app = TestApp::from_app(
        with_recording(company.access(&["--oidc-mcp-scopes", SCOPE])).await,
        None,
    );
    let metadata = app.get("/.well-known/oauth-protected-resource/mcp").expect_ok().await;
    assert_eq!(metadata.json()["scopes_supported"], json!([SCOPE]));
    let refusal = list(&app).send().await;
    let challenge = refusal.header("www-authenticate").unwrap();
    assert!(challenge.ends_with(&format!(r#", scope="{SCOPE}""#)), "{challenge}");
}
