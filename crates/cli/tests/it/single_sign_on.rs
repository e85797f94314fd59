//! Single sign-on with a stand-in for the OpenID provider.

mod agents;
mod flow;
mod people;
mod sessions;
mod settings;
mod terminal;
mod tokens;

use crate::test_app::{KEYS, TestApp, TestResponse};
use clap::Parser as _;
use cookie::{Cookie, time::Duration};
use http::Method;
use opsdeck::{
    cli::{Cli, Command},
    config::Config,
};
use opsdeck_server::auth::{authentication::AccessControl, single_sign_on::SingleSignOn};
use opsdeck_testkit::oidc::{CLIENT_ID, CLIENT_SECRET, Provider};
use serde_json::{Value, json};
use std::{collections::BTreeMap, fs};
use tempfile::TempDir;

const ORIGIN: &str = "https://ops.example.com";
const BASE_PATH: &str = "/ops";
const WHOAMI: &str = "/ops/api/v1/whoami";
const GROUPS: &str = "
- {group: sre, role: operator}
- {group: shop, role: viewer, namespaces: [shop-*]}
- {group: shop, role: admin, namespaces: [shop-dev]}
";

/// A provider, and the files that all replicas share.
struct Installation {
    provider: Provider,
    directory: TempDir,
}

/// Keeps cookies as a browser does.
#[derive(Clone, Default)]
struct Browser(BTreeMap<String, String>);

fn ana() -> Value {
    json!({"sub": "ana-1", "email": "ana@example.com", "groups": ["staff", "sre"]})
}

fn sign_on(app: &TestApp) -> &SingleSignOn {
    app.state.access.single_sign_on.as_ref().unwrap()
}

fn location(response: &TestResponse) -> &str {
    assert_eq!(response.status, 303, "{}", response.text);
    response.header("location").unwrap()
}

#[track_caller]
fn assert_sign_in_page(response: &TestResponse, status: u16, text: &str) {
    assert_eq!(response.status, status, "{}", response.text);
    assert!(response.text.contains(text), "{text} in {}", response.text);
    assert!(response.text.contains(r#"name="key""#), "the page accepts API keys");
    assert_eq!(response.header("cache-control"), Some("no-store"));
}

// === impl Installation ===

impl Installation {
    /// Ana is signed in at the provider.
    fn new() -> Self {
        let (provider, directory) = (Provider::start(), TempDir::new().unwrap());
        provider.register(&format!("{ORIGIN}{BASE_PATH}/oidc/callback"));
        provider.set_user(ana());
        let installation = Self { provider, directory };
        installation.write("groups", GROUPS);
        installation.write("keys", KEYS);
        installation.write("client-secret", &format!("{CLIENT_SECRET}\n"));
        installation
    }

    /// Writes a file and returns its path.
    fn write(&self, name: &str, content: &str) -> String {
        fs::write(self.path(name), content).unwrap();
        self.path(name)
    }

    fn path(&self, name: &str) -> String {
        self.directory.path().join(name).display().to_string()
    }

    /// Returns the flags of `opsdeck serve` that enable single sign-on.
    fn flags(&self) -> Vec<String> {
        vec![
            format!("--oidc-issuer={}", self.provider.issuer()),
            format!("--oidc-client-id={CLIENT_ID}"),
            format!("--oidc-client-secret-file={}", self.path("client-secret")),
            format!("--oidc-groups-file={}", self.path("groups")),
            format!("--public-url={ORIGIN}"),
        ]
    }

    fn access(&self, more_flags: &[&str]) -> AccessControl {
        let keys = format!("--api-keys-file={}", self.path("keys"));
        let (flags, base_path) = (self.flags(), format!("--base-path={BASE_PATH}"));
        let common = [
            "opsdeck",
            "serve",
            "--source=embedded",
            "--data-dir=unused",
            &keys,
            &base_path,
        ];
        let flags = flags.iter().map(String::as_str).chain(more_flags.iter().copied());
        let Command::Serve(args) = Cli::parse_from(common.into_iter().chain(flags)).command else {
            unreachable!("the command is serve");
        };
        Config::try_from(args).unwrap().access
    }

    async fn replica(&self, more_flags: &[&str]) -> TestApp {
        TestApp::with_access_and_base_path(self.access(more_flags), BASE_PATH).await
    }

    /// Starts a sign-in, and returns the URL with which the provider sends the browser back.
    async fn authorize(&self, app: &TestApp, browser: &mut Browser, query: &str) -> String {
        let start = browser.open(app, &format!("/ops/oidc/start?{query}")).await;
        self.provider.authorize(location(&start))
    }

    /// Returns the response to the callback of a new sign-in.
    async fn sign_in(&self, app: &TestApp, browser: &mut Browser) -> TestResponse {
        let callback = self.authorize(app, browser, "next=/ops/approvals").await;
        browser.open(app, &callback).await
    }

    async fn signed_in_browser(&self, app: &TestApp) -> Browser {
        let mut browser = Browser::default();
        assert_eq!(location(&self.sign_in(app, &mut browser).await), "/ops/approvals");
        browser
    }
}

// === impl Browser ===

impl Browser {
    async fn open(&mut self, app: &TestApp, url: &str) -> TestResponse {
        let request = app.get(url.strip_prefix(ORIGIN).unwrap_or(url));
        self.keep_cookies(request.header("cookie", &self.cookies()).send().await)
    }

    async fn submit(&mut self, app: &TestApp, path: &str, form: &str) -> TestResponse {
        let request = (app.request(Method::POST, path).header("cookie", &self.cookies()))
            .header("content-type", "application/x-www-form-urlencoded")
            .header("sec-fetch-site", "same-origin");
        self.keep_cookies(request.body(form.to_owned()).send().await)
    }

    /// Returns null without a session.
    async fn whoami(&mut self, app: &TestApp) -> Value {
        self.open(app, WHOAMI).await.json()["spec"].take()
    }

    fn cookies(&self) -> String {
        let pairs = self.0.iter().map(|(name, value)| format!("{name}={value}"));
        pairs.collect::<Vec<_>>().join("; ")
    }

    fn keep_cookies(&mut self, response: TestResponse) -> TestResponse {
        for header in response.headers.get_all("set-cookie") {
            let cookie = Cookie::parse(header.to_str().unwrap()).unwrap();
            assert!(header.len() < 4096);
            assert_eq!((cookie.http_only(), cookie.secure()), (Some(true), Some(true)));
            match cookie.max_age() == Some(Duration::ZERO) {
                true => self.0.remove(cookie.name()),
                false => self.0.insert(cookie.name().into(), cookie.value().into()),
            };
        }
        response
    }
}
