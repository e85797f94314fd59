//! The settings and the metadata of the provider.

use crate::{Fixture, StandIn, assert_unavailable, client, settings};
use opsdeck_oidc::Provider;
use serde_json::json;

#[test]
fn issuer_needs_https_or_loopback() {
    let create = |issuer: &str| Provider::new(settings(issuer.into()), client());
    for issuer in ["https://a.test/", "http://localhost:1/dex", "http://[::1]:1"] {
        create(issuer).unwrap();
    }
    for (issuer, reason) in [
        ("a.test", "must be a URL"),
        ("http://a.test", "must use https"),
        ("http://localhost.a.test", "must use https"),
        ("https://a.test?tenant=1", "query"),
        ("https://ana:hunter2@a.test", "user name"),
        ("https://a.test/.well-known/openid-configuration", "must not end with"),
    ] {
        let message = create(issuer).unwrap_err();
        assert!(message.contains(reason) && !message.contains("hunter2"), "{message}");
    }
}

#[tokio::test]
async fn issuer_mismatch_names_both_values() {
    let fixture = Fixture::with(StandIn::start(), |settings| settings.issuer.push('/'));
    let issuer = fixture.server.issuer();
    let result = fixture.provider.refresh(fixture.after(0)).await;
    assert_unavailable(result, &format!("`{issuer}` (expected `{issuer}/`)"));
}

#[tokio::test]
async fn wrong_issuer_path_names_the_flag() {
    let fixture = Fixture::with(StandIn::start(), |settings| settings.issuer.push('x'));
    assert_unavailable(fixture.provider.refresh(fixture.after(0)).await, "404 Not Found at");
    assert!(fixture.provider.last_error().unwrap().ends_with("Check --oidc-issuer"));
}

#[tokio::test]
async fn unusable_metadata_is_unavailable() {
    for (members, reason) in [
        (json!({ "token_endpoint": "http://a.test/" }), "does not use https"),
        (json!({ "authorization_endpoint": "data:,a" }), "does not use https"),
        (json!({ "jwks_uri": null }), "missing field `jwks_uri`"),
        (json!({ "padding": "a".repeat(1 << 20) }), "larger than"),
    ] {
        let fixture = Fixture::new();
        fixture.server.set_metadata(members);
        assert_unavailable(fixture.provider.refresh(fixture.after(0)).await, reason);
    }
}
