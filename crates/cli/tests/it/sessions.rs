//! Browser sessions: signing out, and keys that are revoked during a request.

use crate::test_app::{KEYS, OPERATOR, TestApp, VIEWER, access_control};
use axum::body::Body;
use futures_util::stream;
use http::Method;
use opsdeck_server::{
    auth::{
        authentication::AccessControl, key_reload::cluster_key_updater, keys::KeySet, session::CookiePolicy, sign_out,
    },
    telemetry::metrics::KeyMetrics,
};
use opsdeck_store::source::kubernetes::StoredKeys;
use serde_json::json;
use std::{convert::Infallible, sync::Arc};

async fn end_session(app: &TestApp, cookie: &str) {
    let request = app.request(Method::DELETE, "/api/v1/session").header("cookie", cookie);
    let response = request.header("sec-fetch-site", "same-origin").send().await;
    assert_eq!(response.status, 204);
}

/// Returns the status of a request with the session cookie.
async fn status(app: &TestApp, cookie: &str) -> u16 {
    let response = app.get("/api/v1/whoami").header("cookie", cookie).send().await;
    response.status.as_u16()
}

#[tokio::test]
async fn signed_out_cookie_returns_401() {
    let app = TestApp::with_objects(Vec::new()).await;
    let [first, second, third] = [
        app.sign_in(VIEWER).await,
        app.sign_in(VIEWER).await,
        app.sign_in(VIEWER).await,
    ];
    end_session(&app, &first).await;
    let form = app
        .request(Method::POST, "/session/end")
        .header("content-type", "application/x-www-form-urlencoded")
        .header("sec-fetch-site", "same-origin")
        .header("cookie", &second);
    assert_eq!(form.body("next=/").send().await.status, 303);
    // Another replica, or the same one after a restart, reads the same objects.
    let events = app.audit_events();
    let replica = TestApp::with_objects(events.iter().map(|event| json!(event)).collect()).await;
    for app in [app, replica] {
        assert_eq!(status(&app, &first).await, 401);
        assert_eq!(status(&app, &second).await, 401);
        assert_eq!(status(&app, &third).await, 200, "other sessions of the key stay valid");
    }
}

#[tokio::test]
async fn recorded_sign_outs_are_limited() {
    let app = TestApp::with_objects(Vec::new()).await;
    for _ in 0..=sign_out::MAX_SIGN_OUTS_PER_DAY {
        end_session(&app, &app.sign_in(VIEWER).await).await;
    }
    assert_eq!(app.audit_events().len(), sign_out::MAX_SIGN_OUTS_PER_DAY);
}

#[tokio::test]
async fn planted_cookie_is_ignored_with_https() {
    let access = AccessControl {
        cookies: CookiePolicy::new("/ops", true),
        ..access_control(KEYS, "")
    };
    let app = TestApp::with_access_and_base_path(access, "/ops").await;
    let plain = TestApp::with_access(access_control(KEYS, "")).await;
    let whoami = app
        .get("/ops/api/v1/whoami")
        .header("cookie", &plain.sign_in(VIEWER).await);
    whoami.send().await.assert_error(401, "unauthorized");
    // Would confirm an action that has not happened. The page deletes the cookie if it uses it.
    for (app, path, is_used) in [(&plain, "/", true), (&app, "/ops/", false)] {
        let request = app.get(path).key(VIEWER);
        let page = request
            .header("cookie", "opsdeck_done=/approvals/x/approve")
            .expect_ok()
            .await;
        assert_eq!(page.header("set-cookie").is_some(), is_used, "{path}");
    }
    let sign_in = app.request(Method::POST, "/ops/api/v1/session").key(VIEWER);
    let signed_in = sign_in.send().await;
    let cookie = signed_in.header("set-cookie").expect("a session");
    assert!(cookie.starts_with("__Host-opsdeck_session+ops="), "{cookie}");
    assert!(cookie.ends_with("; Secure; Path=/"), "{cookie}");
}

#[tokio::test]
async fn key_revoked_during_upload_returns_401() {
    let app = TestApp::with_sample_data().await;
    let keys = app.state.access.keys.clone();
    // The server reads the body after it has checked the key.
    let body = stream::once(async move {
        keys.store(Arc::new(KeySet::default()));
        Ok::<_, Infallible>(r#"{"action":"acknowledge","filter":{"severity":["critical"]}}"#)
    });
    let events = app.audit_events().len();
    let request = app.request(Method::POST, "/api/v1/incidents/bulk").key(OPERATOR);
    let response = request.body(Body::from_stream(body)).send().await;
    response.assert_error(401, "unauthorized");
    assert_eq!(app.audit_events().len(), events);
}

#[tokio::test]
async fn start_with_invalid_keys_is_not_ready() {
    let app = TestApp::with_access(AccessControl::new(KeySet::unknown())).await;
    let mut update = cluster_key_updater(app.state.access.keys.clone(), None, KeyMetrics::default());
    // The valid entries of a list stay active, and the overview has the warning.
    let partly_valid = format!("{KEYS}- {{key: [");
    for (yaml, status) in [("- {key: [", 503), (partly_valid.as_str(), 200), (KEYS, 200)] {
        update(Some(StoredKeys {
            yaml: yaml.into(),
            ..StoredKeys::default()
        }));
        let response = app.get("/readyz").send().await;
        assert_eq!(response.status, status);
        assert_eq!(response.text.contains("the list of API keys is invalid"), status == 503);
    }
}
