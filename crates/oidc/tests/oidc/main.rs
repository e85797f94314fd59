//! Runs the client against a local stand-in for a provider.

#![expect(clippy::unwrap_used, reason = "a test fails by panicking")]

mod bearer;
mod claims;
mod discovery;
mod keys;
mod sign_in;

use jiff::{SignedDuration, Timestamp};
use opsdeck_oidc::{Error, Identity, Provider, Settings};
use opsdeck_outgoing::Client;
use opsdeck_testkit::oidc::{CLIENT_ID, CLIENT_SECRET, Provider as StandIn};
use serde_json::{Value, json};
use std::{fmt::Debug, sync::LazyLock};

const REDIRECT_URL: &str = "https://ops.example.com/deck/oidc/callback";

struct Fixture {
    server: StandIn,
    provider: Provider,
    started_at: Timestamp,
}

impl Fixture {
    fn new() -> Self {
        Self::with(StandIn::start(), |_| {})
    }

    fn with(server: StandIn, change: impl FnOnce(&mut Settings)) -> Self {
        server.register(REDIRECT_URL);
        server.set_user(json!({ "sub": "ana", "groups": ["sre"] }));
        let mut settings = settings(server.issuer());
        change(&mut settings);
        Self {
            server,
            provider: Provider::new(settings, client()).unwrap(),
            started_at: Timestamp::now(),
        }
    }

    fn after(&self, minutes: i64) -> Timestamp {
        self.started_at + SignedDuration::from_mins(minutes)
    }

    /// Returns a token of Ana that outlives every test.
    fn token(&self) -> String {
        let claims = json!({ "sub": "ana", "exp": self.after(10_000).as_second() });
        self.server.token(claims)
    }

    async fn verify(&self, token: &str, minutes: i64) -> Result<Identity, Error> {
        self.provider.verify(token, self.after(minutes)).await
    }

    /// Verifies a token with these claims, whose subject is Ana by default.
    async fn verify_claims(&self, mut claims: Value) -> Result<Identity, Error> {
        claims.as_object_mut().unwrap().entry("sub").or_insert("ana".into());
        self.verify(&self.server.token(claims), 0).await
    }
}

fn settings(issuer: String) -> Settings {
    Settings {
        issuer,
        client_id: CLIENT_ID.into(),
        client_secret: Some(CLIENT_SECRET.into()),
        redirect_url: REDIRECT_URL.into(),
        scopes: vec!["openid".into(), "email".into()],
        groups_claims: vec!["groups".into()],
        audiences: vec!["api://opsdeck".into()],
    }
}

/// Each test has its own runtime, so it needs its own connections.
fn client() -> Client {
    static CLIENT: LazyLock<Client> = LazyLock::new(|| Client::new(Vec::new(), |_| Ok(None)).unwrap());
    CLIENT.restricted_to(vec!["127.0.0.1/32".parse().unwrap()])
}

#[track_caller]
fn assert_refused(result: Result<impl Debug, Error>, part: &str) {
    let is_refused = matches!(&result, Err(Error::Refused(message)) if message.contains(part));
    assert!(is_refused, "expected {part:?}, got {result:?}");
}

#[track_caller]
fn assert_unavailable(result: Result<impl Debug, Error>, part: &str) {
    let is_unavailable = matches!(&result, Err(Error::Unavailable(message)) if message.contains(part));
    assert!(is_unavailable, "expected {part:?}, got {result:?}");
}
