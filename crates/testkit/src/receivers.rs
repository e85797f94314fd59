//! Local stand-ins for the receivers of notifications. They enforce the formats, limits and errors
//! that their vendors document, and share no code with the client.

mod chats;
mod pagers;
mod slack;
mod slack_socket;
mod teams;

use crate::{serving, wait::wait_until};
use axum::{Router, body::Bytes, extract::State, response::IntoResponse};
use http::{HeaderMap, Method, StatusCode, Uri};
use opsdeck_resources::StringMap;
use serde_json::Value;
use std::{
    future,
    net::{SocketAddr, TcpListener},
    sync::{Arc, Mutex, MutexGuard},
    time::{Duration, Instant},
};

pub use chats::Chat;
pub use pagers::{Alert, AlertState};
pub use slack::SlackMessage;

/// The credential of every stand-in. It has the length of a routing key of PagerDuty.
const SECRET: &str = "s3cret0of0the0stand0in0123456789";
const MAX_WEBHOOK_BYTES: usize = 20_000;

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Vendor {
    SlackWebhook,
    SlackApi,
    Teams,
    PagerDuty,
    Opsgenie,
    Webhook,
    /// A chat that needs a `body_template`.
    Chat(Chat),
}

#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub enum Mode {
    #[default]
    Normal,
    /// Responds with a status and an empty body.
    Status(u16),
    Respond {
        status: u16,
        headers: Vec<(&'static str, String)>,
        body: String,
    },
    /// Never responds. A request stays open after the mode has changed.
    Hang,
}

#[derive(Clone, Debug)]
pub struct Received {
    pub at: Instant,
    pub method: Method,
    /// Includes the query.
    pub path: String,
    pub headers: HeaderMap,
    pub body: String,
    /// Null if the body is not JSON.
    pub json: Value,
    /// Status of the response, or 0 if there was none.
    pub status: u16,
    is_accepted: bool,
}

/// Stops when it is dropped.
#[derive(Debug)]
pub struct Receiver {
    address: SocketAddr,
    server: Arc<Mutex<Server>>,
    _stop: serving::Stop,
}

#[derive(Debug)]
struct Server {
    vendor: Vendor,
    mode: Mode,
    limits_rate: bool,
    requests: Vec<Received>,
    alerts: Vec<Alert>,
    messages: Vec<SlackMessage>,
    sockets: slack_socket::Sockets,
}

#[derive(Debug)]
struct Reply {
    status: u16,
    headers: Vec<(&'static str, String)>,
    body: String,
}

/// The reply to an accepted request, or to a refused one.
type Handled = Result<Reply, Reply>;

// === impl Receiver ===

impl Receiver {
    /// Listens on a free port. The server has its own thread, so a test may block.
    pub fn start(vendor: Vendor) -> Self {
        let (receiver, serve) = Self::bind(vendor);
        serving::run_in_thread(serve);
        receiver
    }

    /// Serves in the runtime of the test, whose paused clock would not wait for another thread.
    pub fn start_in_runtime(vendor: Vendor) -> Self {
        let (receiver, serve) = Self::bind(vendor);
        tokio::spawn(serve);
        receiver
    }

    fn bind(vendor: Vendor) -> (Self, impl Future<Output = ()> + Send) {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = listener.local_addr().unwrap();
        let server = Arc::new(Mutex::new(Server {
            vendor,
            mode: Mode::Normal,
            limits_rate: true,
            requests: Vec::new(),
            alerts: Vec::new(),
            messages: Vec::new(),
            sockets: slack_socket::Sockets::default(),
        }));
        let router = Router::new().fallback(respond).with_state(server.clone());
        let (_stop, serve) = serving::serve(listener, router);
        (Self { address, server, _stop }, serve)
    }

    pub fn without_rate_limit(self) -> Self {
        self.server().limits_rate = false;
        self
    }

    pub fn set_mode(&self, mode: Mode) {
        self.server().mode = mode;
    }

    /// Returns the `type` of a channel for this receiver.
    pub fn kind(&self) -> &'static str {
        match self.vendor() {
            Vendor::SlackWebhook | Vendor::SlackApi => "slack",
            Vendor::Teams => "teams",
            Vendor::PagerDuty => "pagerduty",
            Vendor::Opsgenie => "opsgenie",
            Vendor::Webhook | Vendor::Chat(_) => "webhook",
        }
    }

    /// Returns the `config` of a channel for this receiver.
    pub fn settings(&self) -> StringMap {
        let url = self.url();
        let settings: &[(&str, &str)] = match self.vendor() {
            Vendor::SlackWebhook | Vendor::Teams => &[("webhook_url", &url)],
            Vendor::SlackApi => &[("base_url", &url), ("bot_token", SECRET), ("channel", slack::CHANNEL)],
            Vendor::PagerDuty => &[("base_url", &url), ("routing_key", SECRET)],
            Vendor::Opsgenie => &[("base_url", &url), ("api_key", SECRET)],
            Vendor::Webhook | Vendor::Chat(_) => &[("url", &url)],
        };
        settings
            .iter()
            .map(|&(key, value)| (key.into(), value.into()))
            .collect()
    }

    /// Returns the URL of the webhook, or the base URL of the API.
    pub fn url(&self) -> String {
        format!("http://{}{}", self.address, self.vendor().path())
    }

    /// Returns the token, the key, or the secret part of the URL.
    pub fn secret(&self) -> &'static str {
        SECRET
    }

    /// Returns all requests in the order of their arrival.
    pub fn requests(&self) -> Vec<Received> {
        self.server().requests.clone()
    }

    pub fn accepted(&self) -> Vec<Received> {
        self.server().accepted().cloned().collect()
    }

    /// Waits for at least `count` accepted requests, and returns all of them.
    pub async fn wait_for(&self, count: usize) -> Vec<Received> {
        let what = format!("{count} accepted requests at {:?}", self.vendor());
        wait_until(&what, async || self.server().accepted().count() >= count).await;
        self.accepted()
    }

    /// Returns the alerts of a pager. A trigger after a resolve adds an alert with the same key.
    pub fn alerts(&self) -> Vec<Alert> {
        self.server().alerts.clone()
    }

    /// Returns the messages of the Slack API with their latest content.
    pub fn messages(&self) -> Vec<SlackMessage> {
        self.server().messages.clone()
    }

    pub fn delete_messages(&self) {
        self.server().messages.clear();
    }

    fn vendor(&self) -> Vendor {
        self.server().vendor
    }

    fn server(&self) -> MutexGuard<'_, Server> {
        self.server.lock().unwrap()
    }
}

async fn respond(
    State(server): State<Arc<Mutex<Server>>>,
    method: Method,
    uri: Uri,
    headers: HeaderMap,
    body: Bytes,
) -> impl IntoResponse {
    let reply = server.lock().unwrap().receive(Received {
        at: Instant::now(),
        method,
        path: uri.to_string(),
        headers,
        body: String::from_utf8_lossy(&body).into_owned(),
        json: serde_json::from_slice(&body).unwrap_or_default(),
        status: 0,
        is_accepted: false,
    });
    let Some(reply) = reply else {
        return future::pending().await;
    };
    let mut headers = HeaderMap::new();
    for (name, value) in reply.headers {
        headers.insert(name, value.parse().unwrap());
    }
    (StatusCode::from_u16(reply.status).unwrap(), headers, reply.body)
}

// === impl Vendor ===

impl Vendor {
    fn path(self) -> String {
        match self {
            Self::SlackWebhook => format!("/services/T000/B000/{SECRET}"),
            Self::SlackApi => "/api".into(),
            Self::Teams => format!("/workflows/1/triggers/manual/paths/invoke?api-version=1&sig={SECRET}"),
            Self::PagerDuty | Self::Opsgenie => String::new(),
            Self::Webhook | Self::Chat(_) => format!("/hooks/{SECRET}"),
        }
    }
}

// === impl Server ===

impl Server {
    fn receive(&mut self, mut request: Received) -> Option<Reply> {
        let reply = match self.mode.clone() {
            Mode::Normal => {
                let handled = self.handle(&request);
                request.is_accepted = handled.is_ok();
                Some(handled.unwrap_or_else(|refusal| refusal))
            }
            Mode::Status(status) => Some(Reply::new(status, "")),
            Mode::Respond { status, headers, body } => Some(Reply { status, headers, body }),
            Mode::Hang => None,
        };
        request.status = reply.as_ref().map_or(0, |reply| reply.status);
        self.requests.push(request);
        reply
    }

    fn handle(&mut self, request: &Received) -> Handled {
        let is_json = request.header("content-type").starts_with("application/json");
        require(is_json && request.json.is_object(), 400, "invalid_payload")?;
        let has_any_method = matches!(self.vendor, Vendor::Webhook | Vendor::Opsgenie);
        require(has_any_method || request.method == Method::POST, 405, "")?;
        match self.vendor {
            Vendor::SlackWebhook => slack::webhook(self, request),
            Vendor::SlackApi if request.path == "/api/apps.connections.open" => slack_socket::open(self, request),
            Vendor::SlackApi => slack::api(self, request),
            Vendor::Teams => teams::workflow(self, request),
            Vendor::PagerDuty => pagers::pagerduty(self, request),
            Vendor::Opsgenie => pagers::opsgenie(self, request),
            Vendor::Chat(chat) => chat.handle(request),
            Vendor::Webhook => {
                require(request.body.len() <= MAX_WEBHOOK_BYTES, 413, "the body is too large")?;
                require(!request.header("webhook-id").is_empty(), 400, "webhook-id is missing")?;
                Ok(Reply::new(200, "ok"))
            }
        }
    }

    fn accepted(&self) -> impl DoubleEndedIterator<Item = &Received> {
        self.requests.iter().filter(|request| request.is_accepted)
    }

    /// Returns whether `max` requests to the same path were accepted within `window`.
    fn is_rate_limited(&self, request: &Received, max: usize, window: Duration) -> bool {
        let recent = self.accepted().rev().take_while(|other| request.at - other.at < window);
        self.limits_rate && recent.filter(|other| other.path == request.path).count() >= max
    }
}

// === impl Received ===

impl Received {
    /// Returns the value of a header, or an empty text.
    pub fn header(&self, name: &str) -> &str {
        self.headers.get(name).map_or("", |value| value.to_str().unwrap())
    }
}

// === impl Reply ===

impl Reply {
    fn new(status: u16, body: impl ToString) -> Self {
        Self {
            status,
            headers: Vec::new(),
            body: body.to_string(),
        }
    }
}

fn require(condition: bool, status: u16, body: impl ToString) -> Result<(), Reply> {
    condition.then_some(()).ok_or_else(|| Reply::new(status, body))
}

/// Returns whether a value is a text of 1 to `max` characters. It counts UTF-16 units, which is the
/// strictest reading of "characters".
fn is_text(value: &Value, max: usize) -> bool {
    let fits = |text: &str| !text.trim().is_empty() && text.encode_utf16().count() <= max;
    value.as_str().is_some_and(fits)
}

/// Returns whether a value is a list of 1 to `max` valid items.
fn is_list(value: &Value, max: usize, is_valid: impl Fn(&Value) -> bool) -> bool {
    let fits = |items: &Vec<Value>| (1..=max).contains(&items.len()) && items.iter().all(&is_valid);
    value.as_array().is_some_and(fits)
}
