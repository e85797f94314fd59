//! The code flow.

use crate::{Fixture, StandIn, assert_refused, assert_unavailable, client};
use openidconnect::url::Url;
use opsdeck_oidc::{Error, Identity, PendingSignIn, Prompt, Provider};
use opsdeck_testkit::oidc::{CLIENT_SECRET, Endpoint, Mode};
use serde_json::json;

impl Fixture {
    async fn start(&self, prompt: Prompt) -> (String, PendingSignIn) {
        self.provider.start_sign_in(prompt, self.after(0)).await.unwrap()
    }

    /// Returns the code with which the browser comes back.
    async fn authorize(&self) -> (String, PendingSignIn) {
        let (url, pending) = self.start(Prompt::IfNeeded).await;
        let callback = self.server.authorize(&url);
        assert_eq!(parameter(&callback, "state").unwrap(), pending.state);
        (parameter(&callback, "code").unwrap(), pending)
    }

    async fn finish(&self, code: &str, pending: PendingSignIn) -> Result<Identity, Error> {
        self.provider.finish_sign_in(code, pending, self.after(0)).await
    }

    async fn sign_in(&self) -> Result<Identity, Error> {
        let (code, pending) = self.authorize().await;
        self.finish(&code, pending).await
    }
}

fn parameter(url: &str, name: &str) -> Option<String> {
    let url = Url::parse(url).unwrap();
    let pair = url.query_pairs().find(|(key, _)| key == name);
    pair.map(|(_, value)| value.into_owned())
}

#[tokio::test]
async fn another_replica_finishes_sign_in() {
    let fixture = Fixture::new();
    let (code, pending) = fixture.authorize().await;
    let replica = Provider::new(fixture.provider.settings().clone(), client()).unwrap();
    let identity = replica.finish_sign_in(&code, pending, fixture.after(0)).await.unwrap();
    assert_eq!((identity.subject, identity.groups), ("ana".into(), vec!["sre".into()]));
    assert_eq!(fixture.server.requests(Endpoint::UserInfo), 0);
}

#[tokio::test]
async fn url_has_scopes_and_prompt() {
    let fixture = Fixture::new();
    for (prompt, value) in [
        (Prompt::IfNeeded, None),
        (Prompt::Never, Some("none")),
        (Prompt::Always, Some("login")),
    ] {
        let (url, pending) = fixture.start(prompt).await;
        assert_eq!(parameter(&url, "prompt").as_deref(), value);
        assert_eq!(parameter(&url, "scope").unwrap(), "openid email");
        let visible = format!("{url} {pending:?} {:?}", fixture.provider);
        assert!(!visible.contains(&pending.verifier) && !visible.contains(CLIENT_SECRET));
    }
}

#[tokio::test]
async fn client_authenticates_as_discovery_says() {
    for methods in [json!(["client_secret_post"]), json!(null)] {
        let fixture = Fixture::new();
        let members = json!({ "token_endpoint_auth_methods_supported": methods });
        fixture.server.set_metadata(members);
        fixture.sign_in().await.unwrap();
    }
    let public = Fixture::with(StandIn::start_public(), |settings| settings.client_secret = None);
    public.sign_in().await.unwrap();
}

#[tokio::test]
async fn wrong_client_secret_is_named() {
    let fixture = Fixture::with(StandIn::start(), |settings| settings.client_secret = Some("x".into()));
    assert_unavailable(fixture.sign_in().await, "(invalid_client). Check the client id");
    assert!(fixture.provider.last_error().unwrap().contains("the client secret"));
}

#[tokio::test]
async fn replayed_or_foreign_code_is_refused() {
    let fixture = Fixture::new();
    let (code, pending) = fixture.authorize().await;
    fixture.finish(&code, pending.clone()).await.unwrap();
    assert_refused(fixture.finish(&code, pending.clone()).await, "invalid_grant");
    let (foreign_code, _) = fixture.authorize().await;
    assert_refused(fixture.finish(&foreign_code, pending).await, "invalid_grant");
}

#[tokio::test]
async fn wrong_id_token_is_refused() {
    let fixture = Fixture::new();
    for (mut claims, reason) in [
        (json!({ "nonce": "other" }), "another sign-in"),
        (json!({ "nonce": null }), "another sign-in"),
        (json!({ "aud": "api://opsdeck" }), "audience"),
        (json!({ "aud": ["opsdeck", "cli"], "azp": "cli" }), "another client"),
        (json!({ "iss": "https://other.test" }), "issuer"),
        (json!({ "exp": 1_700_000_000 }), "expired"),
    ] {
        claims["sub"] = "ana".into();
        fixture.server.set_user(claims);
        assert_refused(fixture.sign_in().await, reason);
    }
}

#[tokio::test]
async fn key_rotates_during_sign_in() {
    let fixture = Fixture::new();
    let (code, pending) = fixture.authorize().await;
    fixture.server.rotate_key();
    fixture.finish(&code, pending).await.unwrap();
}

#[tokio::test]
async fn missing_groups_come_from_user_info() {
    let fixture = Fixture::new();
    fixture.server.set_user(json!({ "sub": "ana" }));
    let user_info = json!({ "groups": ["shop"], "email": "ana@example.test" });
    fixture.server.set_user_info(user_info);
    let identity = fixture.sign_in().await.unwrap();
    assert_eq!(identity.groups, ["shop"]);
    assert_eq!(identity.name, "ana@example.test");

    fixture
        .server
        .set_user_info(json!({ "sub": "bo", "groups": ["admin"] }));
    assert_unavailable(fixture.sign_in().await, "describes another person");

    fixture.server.set_user(json!({ "sub": "ana", "hasgroups": true }));
    assert!(fixture.sign_in().await.unwrap().has_too_many_groups);
}

#[tokio::test]
async fn outage_stops_both_steps() {
    let fixture = Fixture::new();
    let (code, pending) = fixture.authorize().await;
    fixture.server.set_mode(Mode::Down);
    assert_unavailable(fixture.finish(&code, pending).await, "503");
    let started = fixture.provider.start_sign_in(Prompt::IfNeeded, fixture.after(1));
    assert_unavailable(started.await, "503");
}

#[tokio::test]
async fn date_of_auth0_is_accepted() {
    let (fixture, date) = (Fixture::new(), "2026-09-23T12:00:00.123Z");
    let claims = json!({ "sub": "auth0|1", "updated_at": date });
    fixture.server.set_user(claims.clone());
    fixture
        .server
        .set_user_info(json!({ "updated_at": date, "groups": ["sre"] }));
    assert_eq!(Vec::from_iter(fixture.sign_in().await.unwrap().groups), ["sre"]);
    fixture.verify_claims(claims).await.unwrap();
}
