//! The rotation of keys, and a provider that is down.

use crate::{Fixture, assert_refused, assert_unavailable};
use futures_util::{FutureExt as _, future::join_all};
use opsdeck_testkit::{
    oidc::{Endpoint, Mode},
    wait::wait_until,
};
use serde_json::json;

#[tokio::test]
async fn new_key_is_loaded_on_demand() {
    let fixture = Fixture::new();
    let old = fixture.token();
    fixture.verify(&old, 0).await.unwrap();
    fixture.server.rotate_key();
    fixture.verify(&fixture.token(), 1).await.unwrap();
    fixture.verify(&old, 30).await.unwrap();
    fixture.provider.refresh(fixture.after(30)).await.unwrap();
    assert_eq!(fixture.server.requests(Endpoint::Keys), 2);
}

#[tokio::test]
async fn keys_without_id_rotate() {
    let fixture = Fixture::new();
    for minutes in [0, 1] {
        fixture.server.rotate_key();
        fixture.server.drop_old_keys();
        let header = json!({ "kid": null });
        let token = fixture.server.token_with_header(header, json!({ "sub": "ana" }));
        fixture.verify(&token, minutes).await.unwrap();
    }
}

#[tokio::test]
async fn withdrawn_key_expires_after_an_hour() {
    let fixture = Fixture::new();
    let old = fixture.token();
    fixture.verify(&old, 0).await.unwrap();
    fixture.server.rotate_key();
    fixture.server.drop_old_keys();
    fixture.verify(&old, 59).await.unwrap();
    wait_until("the refresh", async || fixture.verify(&old, 61).await.is_err()).await;
    assert_refused(fixture.verify(&old, 61).await, "does not list");
}

#[tokio::test]
async fn forged_key_ids_cause_one_load() {
    let fixture = Fixture::new();
    let forge = |id: u32| {
        let header = json!({ "kid": id.to_string() });
        fixture.server.token_with_header(header, json!({ "sub": "ana" }))
    };
    let tokens: Vec<_> = (0..20).map(forge).collect();
    for _ in 0..2 {
        for result in join_all(tokens.iter().map(|token| fixture.verify(token, 0))).await {
            assert_refused(result, "does not list");
        }
    }
    assert_eq!(fixture.server.requests(Endpoint::Keys), 1);
}

#[tokio::test]
async fn cancelled_request_does_not_cancel_load() {
    let fixture = Fixture::new();
    let token = fixture.token();
    assert!(fixture.verify(&token, 0).now_or_never().is_none());
    wait_until("the load", async || fixture.server.requests(Endpoint::Keys) == 1).await;
    fixture.verify(&token, 0).await.unwrap();
    assert_eq!(fixture.server.requests(Endpoint::Discovery), 1);
}

#[tokio::test]
async fn provider_down_at_start_recovers() {
    let fixture = Fixture::new();
    fixture.server.set_mode(Mode::Down);
    for _ in 0..3 {
        assert_unavailable(fixture.verify(&fixture.token(), 0).await, "responded with 503");
    }
    assert_eq!(fixture.server.requests(Endpoint::Discovery), 1);
    assert!(fixture.provider.last_error().is_some());

    fixture.server.set_mode(Mode::Normal);
    fixture.verify(&fixture.token(), 1).await.unwrap();
    assert_eq!(fixture.provider.last_error(), None);
}

#[tokio::test]
async fn outage_keeps_keys_for_a_day() {
    let fixture = Fixture::new();
    let old = fixture.token();
    fixture.verify(&old, 0).await.unwrap();
    fixture.server.set_mode(Mode::Down);
    fixture.server.rotate_key();
    assert_unavailable(fixture.verify(&fixture.token(), 1).await, "503");
    fixture.verify(&old, 23 * 60).await.unwrap();
    assert_unavailable(fixture.verify(&old, 25 * 60).await, "503");
}

#[tokio::test]
async fn hanging_provider_holds_up_one_caller() {
    let fixture = Fixture::new();
    let token = fixture.token();
    fixture.server.set_mode(Mode::Down);
    assert_unavailable(fixture.verify(&token, 0).await, "503");
    fixture.server.set_mode(Mode::Hang);
    assert!(fixture.verify(&token, 1).now_or_never().is_none());
    wait_until("the load", async || fixture.server.requests(Endpoint::Discovery) == 2).await;
    for minutes in 2..10 {
        assert_unavailable(fixture.verify(&token, minutes).now_or_never().unwrap(), "503");
    }
}

#[tokio::test]
async fn empty_key_set_gets_advice() {
    let fixture = Fixture::new();
    let token = fixture.token();
    fixture.server.drop_all_keys();
    assert_unavailable(fixture.verify(&token, 0).await, "lists no usable signing key");
}
