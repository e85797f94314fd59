//! A stand-in for an OpenID provider. It enforces OpenID Connect Core 1.0, RFC 6749 and RFC 7636,
//! and shares no code with the client.

mod endpoints;
mod signing;

use self::{endpoints::Grant, signing::Key};
use crate::serving;
use axum::Router;
use jiff::Timestamp;
use serde_json::{Value, json};
use std::{
    collections::HashMap,
    net::TcpListener,
    sync::{Arc, Mutex, MutexGuard},
};

pub const CLIENT_ID: &str = "opsdeck";
/// Contains characters that a client must encode.
pub const CLIENT_SECRET: &str = "s3cret+of/the:client";
const TOKEN_LIFETIME_SECONDS: i64 = 3600;

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Mode {
    Normal,
    /// Responds with 503.
    Down,
    /// Never responds. A request stays open after the mode has changed.
    Hang,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Endpoint {
    Discovery,
    Keys,
    Authorize,
    Token,
    UserInfo,
}

/// Stops when it is dropped. Members of a JSON argument replace the defaults; `null` removes one.
#[derive(Debug)]
pub struct Provider {
    server: Arc<Mutex<Server>>,
    _stop: serving::Stop,
}

#[derive(Debug)]
struct Server {
    issuer: String,
    has_client_secret: bool,
    redirect_uris: Vec<String>,
    mode: Mode,
    metadata: Value,
    /// The last key signs.
    keys: Vec<Key>,
    user: Option<Value>,
    user_info: Value,
    codes: HashMap<String, Grant>,
    /// The subject of each access token.
    access_tokens: HashMap<String, Value>,
    requests: Vec<Endpoint>,
}

// === impl Provider ===

impl Provider {
    /// Listens on a free port. The server has its own thread, so a test may block.
    pub fn start() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let issuer = format!("http://{}{}", listener.local_addr().unwrap(), endpoints::BASE_PATH);
        let server = Arc::new(Mutex::new(Server {
            metadata: endpoints::metadata(&issuer),
            issuer,
            has_client_secret: true,
            redirect_uris: Vec::new(),
            mode: Mode::Normal,
            keys: vec![Key::generate()],
            user: None,
            user_info: json!({}),
            codes: HashMap::new(),
            access_tokens: HashMap::new(),
            requests: Vec::new(),
        }));
        let router = Router::new().fallback(endpoints::respond).with_state(server.clone());
        let (_stop, serve) = serving::serve(listener, router);
        serving::run_in_thread(serve);
        Self { server, _stop }
    }

    /// Starts a provider whose client has no secret.
    pub fn start_public() -> Self {
        let provider = Self::start();
        provider.server().has_client_secret = false;
        provider
    }

    pub fn issuer(&self) -> String {
        self.server().issuer.clone()
    }

    /// Adds a redirect URI to the client.
    pub fn register(&self, redirect_uri: &str) {
        self.server().redirect_uris.push(redirect_uri.to_owned());
    }

    /// Signs a user in at the provider, and sets the claims of the next ID tokens.
    pub fn set_user(&self, claims: Value) {
        self.server().user = Some(claims);
    }

    /// Makes the next authorization requests end with an error.
    pub fn sign_out(&self) {
        self.server().user = None;
    }

    /// Sets the claims that the userinfo endpoint returns beside `sub`.
    pub fn set_user_info(&self, claims: Value) {
        self.server().user_info = claims;
    }

    /// Changes members of the discovery document.
    pub fn set_metadata(&self, members: Value) {
        let mut server = self.server();
        server.metadata = merge(server.metadata.take(), members);
    }

    pub fn set_mode(&self, mode: Mode) {
        self.server().mode = mode;
    }

    /// Acts as the browser: visits an authorization URL and returns the URL of the callback.
    pub fn authorize(&self, url: &str) -> String {
        let mut server = self.server();
        let prefix = format!("{}/authorize?", server.issuer);
        let query = url.strip_prefix(&prefix);
        let query = query.unwrap_or_else(|| panic!("not an authorization URL: {url}"));
        server.requests.push(Endpoint::Authorize);
        server.authorize(query).unwrap()
    }

    /// Returns a signed JWT. By default it is for [`CLIENT_ID`] and valid for an hour.
    pub fn token(&self, claims: Value) -> String {
        self.token_with_header(json!({}), claims)
    }

    /// Returns a JWT with other members in its header. The algorithm `none` gives no signature.
    pub fn token_with_header(&self, header: Value, claims: Value) -> String {
        self.server().token(header, claims)
    }

    /// Signs with a new key from now on. The old keys stay listed, as with Keycloak.
    pub fn rotate_key(&self) {
        self.server().keys.push(Key::generate());
    }

    /// Serves `{}` as the key set from now on, as Authentik does without a signing key.
    pub fn drop_all_keys(&self) {
        self.server().keys.clear();
    }

    pub fn drop_old_keys(&self) {
        let keys = &mut self.server().keys;
        keys.drain(..keys.len() - 1);
    }

    /// Counts the requests to an endpoint, in every mode.
    pub fn requests(&self, endpoint: Endpoint) -> usize {
        let server = self.server();
        server.requests.iter().filter(|&&other| other == endpoint).count()
    }

    fn server(&self) -> MutexGuard<'_, Server> {
        self.server.lock().unwrap()
    }
}

// === impl Server ===

impl Server {
    fn token(&self, header: Value, claims: Value) -> String {
        let now = Timestamp::now().as_second();
        let defaults = json!({ "iss": self.issuer, "aud": CLIENT_ID, "iat": now, "exp": now + TOKEN_LIFETIME_SECONDS });
        self.keys.last().unwrap().sign(header, &merge(defaults, claims))
    }
}

fn merge(mut object: Value, changes: Value) -> Value {
    let (Value::Object(members), Value::Object(changes)) = (&mut object, changes) else {
        panic!("not a JSON object");
    };
    members.extend(changes);
    members.retain(|_, value| !value.is_null());
    object
}

fn random_text() -> String {
    format!("{:032x}", fastrand::u128(..))
}
