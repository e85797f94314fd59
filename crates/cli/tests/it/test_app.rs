//! A server for tests, with the router and the embedded store, but without a network.

use crate::openapi_validation::{assert_request_matches_document, assert_response_matches_document};
use axum::{
    Router,
    body::{Body, HttpBody as _},
    extract::ConnectInfo,
    response::Response,
};
use http::{HeaderMap, HeaderValue, Method, Request, StatusCode, header};
use http_body_util::BodyExt as _;
use jiff::Timestamp;
use opsdeck_channels::Channel;
use opsdeck_controllers::{
    Name, Setup,
    approvals::ApprovalHook,
    notifications::{Activity, Directory},
    runtime::{Clock, Environment, Runtime},
};
use opsdeck_domain::notifications::channels::Installation;
use opsdeck_outgoing::Client;
use opsdeck_resources::{AuditEvent, AuditEventSpec, ChannelType};
use opsdeck_server::{
    auth::{authentication::AccessControl, keys::KeySet, session::CookiePolicy},
    http::{rate_limits::RateLimits, router::router},
    rest,
    state::{About, App, AppState},
    telemetry::metrics::Metrics,
};
use opsdeck_store::{
    catalog::{Catalog, Indexed},
    source::{Source, embedded::Embedded, sample},
};
use serde_json::{Value, json};
use std::{net::SocketAddr, num::NonZeroU32, sync::Arc};
use tower::ServiceExt as _;

pub(crate) const VIEWER: &str = "key-of-a-viewer";
pub(crate) const AGENT: &str = "key-of-an-agent";
pub(crate) const OPERATOR: &str = "key-of-an-operator";
pub(crate) const ADMIN: &str = "key-of-an-admin";
/// A key with an unknown role.
pub(crate) const UNKNOWN_ROLE: &str = "key-of-nobody";

pub(crate) const KEYS: &str = "
- {key: key-of-a-viewer, role: viewer, name: wallboard}
- {key: key-of-an-agent, role: agent, name: assistant}
- {key: key-of-an-operator, role: operator, name: sre-mira}
- {key: key-of-an-admin, role: admin, name: sre-tomasz}
- {key: key-of-nobody, role: auditor, name: odd}
";

pub(crate) const ABOUT: About = About {
    source: "embedded",
    context: None,
};

pub(crate) struct TestApp {
    pub(crate) state: AppState,
    pub(crate) router: Router,
    /// The controllers end with the app.
    _runtime: Option<Runtime>,
}

/// A request builder.
pub(crate) struct TestRequest<'a> {
    app: &'a TestApp,
    method: Method,
    target: String,
    headers: HeaderMap,
    peer: Option<SocketAddr>,
    body: Body,
    /// Turns off the check of the request body against the OpenAPI document.
    skip_body_check: bool,
}

#[derive(Debug)]
pub(crate) struct TestResponse {
    pub(crate) status: StatusCode,
    pub(crate) headers: HeaderMap,
    pub(crate) text: String,
}

// === impl TestApp ===

impl TestApp {
    /// Starts the app with the sample data.
    pub(crate) async fn with_sample_data() -> Self {
        Self::with_objects(sample::objects(Timestamp::now())).await
    }

    pub(crate) async fn with_objects(objects: Vec<Value>) -> Self {
        Self::with_keys(objects, KEYS).await
    }

    pub(crate) async fn with_keys(objects: Vec<Value>, keys: &str) -> Self {
        Self::with_base_path(objects, keys, "").await
    }

    /// Starts the app below a base path, such as `/ops`.
    pub(crate) async fn with_base_path(objects: Vec<Value>, keys: &str, base_path: &str) -> Self {
        Self::build(access_control(keys, base_path), objects, base_path, |store| store).await
    }

    pub(crate) async fn with_access(access: AccessControl) -> Self {
        Self::build(access, Vec::new(), "", |store| store).await
    }

    pub(crate) async fn with_access_and_base_path(access: AccessControl, base_path: &str) -> Self {
        Self::build(access, Vec::new(), base_path, |store| store).await
    }

    /// Starts the app with a source that wraps the embedded store.
    pub(crate) async fn with_source<S: Source + 'static>(
        objects: Vec<Value>,
        source: impl FnOnce(Arc<Embedded>) -> Arc<S>,
    ) -> Self {
        Self::build(access_control(KEYS, ""), objects, "", source).await
    }

    /// Starts the app with the approval controller, which decides requests when a vote is stored.
    pub(crate) async fn with_approval_controller(objects: Vec<Value>, keys: &str) -> Self {
        let (catalog, store) = load(objects).await;
        store.set_status_hook(ApprovalHook::new(catalog.clone(), Clock::system()));
        Self::from_parts(catalog, access_control(keys, ""), "", Arc::new(store))
    }

    /// Starts the app with controllers, and with channels that may reach loopback addresses.
    pub(crate) async fn with_notifications(objects: Vec<Value>, slack_url: Option<&str>, controllers: &[Name]) -> Self {
        Self::with_directory(objects, directory(slack_url), controllers).await
    }

    pub(crate) async fn with_directory(objects: Vec<Value>, directory: Directory, controllers: &[Name]) -> Self {
        let (catalog, store) = load(objects).await;
        let (store, directory) = (Arc::new(store), Arc::new(directory));
        let setup = Setup {
            selected: controllers.iter().copied().collect(),
            catalog: catalog.clone(),
            detector: None,
            relocation: None,
            remediation: None,
            simulated: None,
            embedded: Some(store.clone()),
            directory: directory.clone(),
            prometheus: None,
            alertmanager: None,
            instance_alerts: None,
            instances: None,
            explanations: None,
            investigations: None,
            drills: None,
            retention: None,
            hub: None,
            events: None,
            takeover: None,
            tracker: None,
            source_code: None,
            code_fixes: None,
            readers: None,
            clock: Clock::system(),
        };
        let metrics = Metrics::default();
        let environment = Environment {
            catalog: catalog.clone(),
            source: store.clone(),
            candidate: None,
            clock: Clock::system(),
            metrics: metrics.operator.clone(),
            set_aside: Default::default(),
        };
        let runtime = Runtime::start(environment, setup.controllers());
        let app = App {
            controllers: runtime.statuses(),
            notifications: directory,
            ..App::new(catalog, store, access_control(KEYS, ""), metrics, ABOUT)
        };
        Self::from_app(app, Some(runtime))
    }

    async fn build<S: Source + 'static>(
        access: AccessControl,
        objects: Vec<Value>,
        base_path: &str,
        source: impl FnOnce(Arc<Embedded>) -> Arc<S>,
    ) -> Self {
        let (catalog, store) = load(objects).await;
        Self::from_parts(catalog, access, base_path, source(Arc::new(store)))
    }

    fn from_parts(catalog: Arc<Catalog>, access: AccessControl, base_path: &str, source: Arc<dyn Source>) -> Self {
        let app = App {
            base_path: base_path.to_owned(),
            ..App::new(catalog, source, access, Metrics::default(), ABOUT)
        };
        Self::from_app(app, None)
    }

    pub(crate) fn from_app(app: App, _runtime: Option<Runtime>) -> Self {
        let state = Arc::new(app);
        let router = router(state.clone());
        Self {
            state,
            router,
            _runtime,
        }
    }

    pub(crate) fn catalog(&self) -> &Catalog {
        &self.state.catalog
    }

    /// Returns an object of the catalog.
    pub(crate) fn object<K: Indexed>(&self, namespace: &str, name: &str) -> Option<Arc<K>> {
        let snapshot = self.state.catalog.snapshot();
        snapshot.table::<K>().get(namespace, name).map(|row| row.object.clone())
    }

    /// Returns the audit events, sorted by name and so by time.
    pub(crate) fn audit_events(&self) -> Vec<Arc<AuditEvent>> {
        let snapshot = self.state.catalog.snapshot();
        let mut events: Vec<_> = snapshot
            .table::<AuditEvent>()
            .iter()
            .map(|row| row.object.clone())
            .collect();
        events.sort_by(|a, b| a.metadata.name.cmp(&b.metadata.name));
        events
    }

    /// Applies a function to each audit event.
    pub(crate) fn map_audit_events<T>(&self, map: impl Fn(&AuditEventSpec) -> T) -> Vec<T> {
        self.audit_events().iter().map(|event| map(&event.spec)).collect()
    }

    /// Returns the annotations of an object, or null. Leaves out the record of an Issue that has
    /// the values of its acknowledgement.
    pub(crate) fn annotations<K: Indexed>(&self, namespace: &str, name: &str) -> Value {
        let object = self.object::<K>(namespace, name).expect("an object of that name");
        let mut annotations = object.meta().annotations.clone();
        if let Some(annotations) = &mut annotations {
            annotations.remove(opsdeck_domain::storage::stored::keys::IMPACT);
        }
        json!(annotations)
    }

    /// Sends a POST request to a path below `/api/v1`.
    pub(crate) async fn post(&self, target: &str, key: &str, body: &str) -> TestResponse {
        let request = self.request(Method::POST, &format!("/api/v1{target}")).key(key);
        request.body(body.to_owned()).send().await
    }

    /// Signs in with an API key and returns the session cookie.
    pub(crate) async fn sign_in(&self, key: &str) -> String {
        let target = format!("{}/api/v1/session", self.state.base_path);
        let response = self.request(Method::POST, &target).key(key).send().await;
        response.cookie().to_owned()
    }

    pub(crate) fn get(&self, target: &str) -> TestRequest<'_> {
        self.request(Method::GET, target)
    }

    pub(crate) fn request(&self, method: Method, target: &str) -> TestRequest<'_> {
        TestRequest {
            app: self,
            method,
            target: target.to_owned(),
            headers: HeaderMap::new(),
            peer: None,
            body: Body::empty(),
            skip_body_check: false,
        }
    }

    /// Returns the `totalCount` of a list.
    pub(crate) async fn total(&self, target: &str) -> u64 {
        self.get(target).key(VIEWER).expect_ok().await.json()["metadata"]["totalCount"]
            .as_u64()
            .expect("a list")
    }
}

/// Returns the names of the items in a list.
pub(crate) fn names(list: &Value) -> Vec<&str> {
    let items = list["items"].as_array().expect("a list").iter();
    items.map(|item| item["name"].as_str().expect("a name")).collect()
}

pub(crate) async fn load(objects: Vec<Value>) -> (Arc<Catalog>, Embedded) {
    let catalog = Arc::new(Catalog::new(1));
    let store = Embedded::temporary(catalog.clone()).expect("a temporary store");
    store.load(objects).await.expect("objects that are valid");
    (catalog, store)
}

/// Policies in the namespaces `default` and `chatcli-system` cover all namespaces.
pub(crate) fn directory(slack_url: Option<&str>) -> Directory {
    let client = Client::new(Vec::new(), |_| Ok(None)).unwrap();
    let settings = slack_url.map(|url| [("webhook_url".to_owned(), url.to_owned())]);
    Directory {
        client: Ok(client.restricted_to(vec!["127.0.0.0/8".parse().unwrap()])),
        cluster: "test".into(),
        dashboard_url: Some("https://ops.example.com".into()),
        installation: Installation {
            own_namespaces: vec!["default".into(), "chatcli-system".into()],
            is_embedded: true,
        },
        slack: settings.map(|settings| Channel::new(&ChannelType::Slack, &settings.into()).unwrap()),
        activity: Activity::since(Timestamp::now()),
        ..Directory::default()
    }
}

/// Access control with these keys and without rate limits.
pub(crate) fn access_control(keys: &str, base_path: &str) -> AccessControl {
    let keys = KeySet::parse(keys, None).expect("a list of keys");
    AccessControl {
        cookies: CookiePolicy::new(base_path, false),
        limits: RateLimits::new(NonZeroU32::MAX, NonZeroU32::MAX),
        ..AccessControl::new(keys)
    }
}

// === impl TestRequest ===

impl TestRequest<'_> {
    pub(crate) fn key(self, key: &str) -> Self {
        self.header("x-api-key", key)
    }

    pub(crate) fn header(mut self, name: &'static str, value: &str) -> Self {
        let value = HeaderValue::from_bytes(value.as_bytes()).expect("a header value");
        self.headers.insert(name, value);
        self
    }

    /// Sets the address of the client.
    pub(crate) fn peer(mut self, address: &str) -> Self {
        let address: SocketAddr = address.parse().expect("an address with a port");
        self.peer = Some(address);
        self
    }

    pub(crate) fn body(mut self, body: impl Into<Body>) -> Self {
        self.body = body.into();
        self
    }

    /// Allows a request body that the OpenAPI document does not describe.
    pub(crate) fn skip_body_check(mut self) -> Self {
        self.skip_body_check = true;
        self
    }

    /// Sends the request and returns before the response body is complete.
    pub(crate) async fn send_streaming(self) -> Response {
        let mut request = Request::new(self.body);
        *request.method_mut() = self.method;
        *request.uri_mut() = self.target.parse().expect("an address");
        *request.headers_mut() = self.headers;
        if let Some(peer) = self.peer {
            request.extensions_mut().insert(ConnectInfo(peer));
        }
        let response = self.app.router.clone().oneshot(request);
        response.await.expect("a router never fails")
    }

    /// Sends the request, and checks request and response against the OpenAPI document.
    pub(crate) async fn send(mut self) -> TestResponse {
        let skip_body_check = self.skip_body_check;
        let request_body = match self.body.size_hint().exact() {
            Some(_) => self.body.collect().await.expect("a body").to_bytes(),
            // Streamed bodies are not checked.
            None => return self.send_and_check_response().await,
        };
        self.body = request_body.clone().into();
        let path = self.target.strip_prefix(&self.app.state.base_path).unwrap_or_default();
        let (method, target) = (self.method.clone(), path.to_owned());
        let response = self.send_and_check_response().await;
        let is_accepted = response.status.is_success()
            && !response
                .header("warning")
                .is_some_and(|warning| warning.contains("the body was ignored"));
        if is_accepted && rest::is_api(&target) && !method.is_safe() && !skip_body_check {
            assert_request_matches_document(&method, &target, &request_body);
        }
        response
    }

    async fn send_and_check_response(self) -> TestResponse {
        let path = self.target.strip_prefix(&self.app.state.base_path);
        let (method, target) = (self.method.clone(), path.unwrap_or_default().to_owned());
        let (parts, body) = self.send_streaming().await.into_parts();
        let bytes = body.collect().await.expect("a whole body").to_bytes();
        let text = String::from_utf8_lossy(&bytes).into_owned();
        // The document does not describe unsupported methods.
        if parts.status != StatusCode::METHOD_NOT_ALLOWED {
            assert_response_matches_document(&method, &target, parts.status, &parts.headers, &text);
        }
        TestResponse {
            status: parts.status,
            headers: parts.headers,
            text,
        }
    }

    /// Sends the request and panics unless the status is 200.
    pub(crate) async fn expect_ok(self) -> TestResponse {
        let target = self.target.clone();
        let response = self.send().await;
        assert_eq!(response.status, StatusCode::OK, "{target}: {}", response.text);
        response
    }

    /// Sends the request again with the entity tag of its response, and expects 304.
    pub(crate) async fn assert_not_modified(self) {
        let again = TestRequest {
            app: self.app,
            method: self.method.clone(),
            target: self.target.clone(),
            headers: self.headers.clone(),
            peer: self.peer,
            body: Body::empty(),
            skip_body_check: self.skip_body_check,
        };
        let first = self.expect_ok().await;
        let tag = first.header(header::ETAG.as_str()).expect("an entity tag").to_owned();
        assert!(tag.starts_with("W/\""), "{tag} is weak");
        let second = again.header("if-none-match", &tag).send().await;
        assert_eq!((second.status, second.text.as_str()), (StatusCode::NOT_MODIFIED, ""));
        assert_eq!(second.header("etag"), Some(tag.as_str()));
    }
}

// === impl TestResponse ===

impl TestResponse {
    pub(crate) fn json(&self) -> Value {
        serde_json::from_str(&self.text).unwrap_or_else(|error| panic!("{error} in {}", self.text))
    }

    pub(crate) fn header(&self, name: &str) -> Option<&str> {
        self.headers.get(name).and_then(|value| value.to_str().ok())
    }

    /// Returns name and value of the cookie that the response sets.
    pub(crate) fn cookie(&self) -> &str {
        let header = self.header("set-cookie").expect("a cookie");
        header.split(';').next().unwrap_or_default()
    }

    /// Returns the `Warning` headers.
    pub(crate) fn warnings(&self) -> Vec<&str> {
        let values = self.headers.get_all("warning").into_iter();
        values.map(|value| value.to_str().expect("text")).collect()
    }

    /// Panics unless the response is this error, and returns its message.
    pub(crate) fn assert_error(&self, status: u16, reason: &str) -> String {
        let body = self.json();
        assert_eq!(self.status.as_u16(), status, "{}", self.text);
        assert_eq!(
            (&body["kind"], &body["code"], &body["reason"]),
            (&"Error".into(), &status.into(), &reason.into())
        );
        assert_eq!(body["requestId"].as_str(), self.header("x-request-id"));
        body["message"].as_str().expect("a message").to_owned()
    }
}
