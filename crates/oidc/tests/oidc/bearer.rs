//! The checks of a bearer token.

use crate::{Fixture, assert_refused};
use opsdeck_oidc::Identity;
use opsdeck_testkit::oidc::Endpoint;
use serde_json::json;

#[tokio::test]
async fn valid_token_returns_identity() {
    let fixture = Fixture::new();
    let expiry = fixture.after(5).as_second();
    let claims = json!({ "email": "ana@example.test", "groups": ["sre", "shop"], "exp": expiry });
    let expected = Identity {
        issuer: fixture.server.issuer(),
        subject: "ana".into(),
        name: "ana@example.test".into(),
        groups: vec!["sre".into(), "shop".into()],
        has_too_many_groups: false,
        expires_at: jiff::Timestamp::from_second(expiry).unwrap(),
    };
    assert_eq!(fixture.verify_claims(claims).await.unwrap(), expected);
}

#[tokio::test]
async fn valid_variants_are_accepted() {
    let fixture = Fixture::new();
    let now = fixture.started_at.as_second();
    for claims in [
        json!({ "aud": ["account", "opsdeck"], "azp": "cli" }),
        json!({ "aud": "api://opsdeck" }),
        json!({ "exp": now - 50 }),
        json!({ "nbf": now + 50, "iat": now + 50 }),
    ] {
        fixture.verify_claims(claims).await.unwrap();
    }
    for kind in [json!("at+jwt"), json!("application/AT+JWT"), json!(null)] {
        let header = json!({ "typ": kind });
        let token = fixture.server.token_with_header(header, json!({ "sub": "ana" }));
        fixture.verify(&token, 0).await.unwrap();
    }
}

#[tokio::test]
async fn wrong_claims_are_refused_without_request() {
    let fixture = Fixture::new();
    let now = fixture.started_at.as_second();
    let logout = json!({ "http://schemas.openid.net/event/backchannel-logout": {} });
    for (claims, reason) in [
        (json!({ "iss": "https://other.test" }), "issuer https://other.test, not"),
        (json!({ "iss": fixture.server.issuer() + "/" }), "from the issuer"),
        (json!({ "aud": ["a", "b\n"] }), "audience of the token is [a, b]"),
        (json!({ "aud": null, "azp": "opsdeck" }), "audience of the token is []"),
        (json!({ "exp": now - 70 }), "expired at"),
        (json!({ "exp": null }), "missing field `exp`"),
        (json!({ "nbf": now + 70 }), "not valid before"),
        (json!({ "nbf": "soon" }), "claim nbf is not a time"),
        (json!({ "nbf": 1e30 }), "claim nbf is not a time"),
        (json!({ "iat": now + 600 }), "not valid before"),
        (json!({ "sub": "" }), "claim sub"),
        (json!({ "sub": "a".repeat(256) }), "claim sub"),
        (json!({ "sub": null }), "missing field `sub`"),
        (json!({ "events": logout }), "logout"),
        (json!({ "groups": ["a".repeat(50_000)] }), "larger than"),
    ] {
        assert_refused(fixture.verify_claims(claims).await, reason);
    }
    assert_eq!(fixture.server.requests(Endpoint::Discovery), 0);
}

#[tokio::test]
async fn wrong_header_is_refused_without_request() {
    let fixture = Fixture::new();
    for (header, reason) in [
        (json!({ "alg": "none" }), "not signed"),
        (json!({ "alg": "None" }), "malformed"),
        (json!({ "alg": "HS256" }), "`HS256` is not one of"),
        (json!({ "typ": "logout+jwt" }), "type `logout+jwt`"),
        (json!({ "crit": ["b64"] }), "critical"),
    ] {
        let token = fixture.server.token_with_header(header, json!({ "sub": "ana" }));
        assert_refused(fixture.verify(&token, 0).await, reason);
    }
    for token in ["", "opsdeck_key", "a.b.c", "W10.W10.", "é.é.é"] {
        assert_refused(fixture.verify(token, 0).await, "not a signed JWT");
    }
    assert_eq!(fixture.server.requests(Endpoint::Discovery), 0);
}

#[tokio::test]
async fn changed_claims_are_refused() {
    let fixture = Fixture::new();
    let (ana, admin) = (fixture.token(), fixture.server.token(json!({ "sub": "admin" })));
    let (message, _) = admin.rsplit_once('.').unwrap();
    for signature in [ana.rsplit_once('.').unwrap().1, ""] {
        let token = format!("{message}.{signature}");
        assert_refused(fixture.verify(&token, 0).await, "signature of the token is wrong");
    }
}

#[tokio::test]
async fn encryption_key_verifies_nothing() {
    let fixture = Fixture::new();
    let header = json!({ "alg": "RS256", "kid": "encryption" });
    let token = fixture.server.token_with_header(header, json!({ "sub": "ana" }));
    assert_refused(fixture.verify(&token, 0).await, "does not list");
}
