//! The server's part of `opsdeck login`. The browser tests run the command.

use super::{Browser, Installation, WHOAMI, location, sign_on};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::Query;
use opsdeck_oidc::Identity;
use opsdeck_server::auth::terminal::{Terminal, challenge, redeem};

const VERIFIER: &str = "secret-of-the-command";

fn start_query() -> String {
    format!("port=8250&challenge={}", challenge(VERIFIER))
}

fn code_of(url: &str) -> String {
    let query = Query::parse(url.strip_prefix("http://127.0.0.1:8250/?").unwrap());
    query.first("code").unwrap().to_owned()
}

#[tokio::test]
async fn code_needs_secret_of_its_command() {
    let (company, mut browser) = (Installation::new(), Browser::default());
    let app = company.replica(&[]).await;
    let start = browser.open(&app, &format!("/ops/oidc/start?{}", start_query())).await;
    assert!(location(&start).contains("prompt=login"));
    let callback = company.provider.authorize(location(&start));
    let code = code_of(location(&browser.open(&app, &callback).await));
    assert_eq!(browser.cookies(), "");

    let mut exchange = async |verifier: &str| {
        browser
            .submit(&app, "/ops/oidc/token", &format!("code={code}&verifier={verifier}"))
            .await
    };
    assert_eq!(exchange(&challenge(VERIFIER)).await.status, 400);
    let token = exchange(VERIFIER).await.text;
    let whoami = async |token: &str| {
        app.get(WHOAMI)
            .header("authorization", &format!("Bearer {token}"))
            .send()
            .await
    };
    let caller = whoami(&token).await.json()["spec"].take();
    assert_eq!([&caller["identity"], &caller["via"]], ["ana@example.com", "token"]);
    assert_eq!(whoami(&format!("opsdeck_login_{code}")).await.status, 401);
}

#[tokio::test]
async fn code_and_token_expire() {
    let company = Installation::new();
    let app = company.replica(&[]).await;
    let (keys, then) = (
        app.state.access.keys.load(),
        Timestamp::now() - SignedDuration::from_hours(1),
    );
    let identity = Identity {
        issuer: company.provider.issuer(),
        subject: "ana-1".into(),
        name: "Ana".into(),
        groups: vec!["sre".into()],
        has_too_many_groups: false,
        expires_at: Timestamp::MAX,
    };
    let terminal = Terminal::from_query(&Query::parse(&start_query())).unwrap();
    let (_, url) = sign_on(&app)
        .open_terminal_session(identity, terminal, "", &keys, then)
        .unwrap();
    let (code, cipher) = (code_of(&url), sign_on(&app).cipher(&keys));
    let token_after = |seconds| redeem(&code, VERIFIER, &cipher, then + SignedDuration::from_secs(seconds));
    assert_eq!(token_after(60), None);
    let request = app
        .get(WHOAMI)
        .header("authorization", &format!("Bearer {}", token_after(59).unwrap()));
    assert!(
        request
            .send()
            .await
            .assert_error(401, "unauthorized")
            .contains("run opsdeck login")
    );
}
