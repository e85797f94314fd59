//! The client of a server's REST API. It follows no redirect, so credentials reach no other server.

use super::{ServerArgs, logins::Logins, warn};
use axum::BoxError;
use bytes::Bytes;
use http::{HeaderName, HeaderValue, Method, Request, Response, StatusCode, Uri, header};
use opsdeck_api::{ErrorBody, List, Query, Reason, Single, whoami::WhoAmI};
use opsdeck_outgoing::{Error, Limits, pacing::Pacing};
use opsdeck_server::{auth::authentication::API_KEY, http::origin::origin_of_url};
use serde::de::{DeserializeOwned, IgnoredAny};
use serde_json::Value;
use std::{env, fmt, net::IpAddr, str::FromStr, time::Duration};

/// There is no flag, because other users can read the arguments of a process.
const KEY_VARIABLE: &str = "OPSDECK_API_KEY";
const LIMITS: Limits = Limits {
    timeout: Duration::from_secs(30),
    max_response_bytes: 64 << 20,
};
const MAX_PAGES: u32 = 100;

/// The origin and the base path of a server, without a slash at the end.
#[derive(Clone, Debug, Eq, PartialEq)]
pub(super) struct ServerUrl {
    text: String,
    /// The connection has TLS, or stays on this machine.
    pub is_private: bool,
}

#[derive(Debug)]
pub(super) struct Client {
    pub url: ServerUrl,
    http: opsdeck_outgoing::Client,
    credential: Option<(HeaderName, HeaderValue)>,
}

/// A response of the API with an error.
#[derive(Debug, thiserror::Error)]
#[error("{message}")]
pub(super) struct Refusal {
    pub status: StatusCode,
    reason: Option<Reason>,
    message: String,
}

// === impl ServerUrl ===

impl FromStr for ServerUrl {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let uri = text.parse::<Uri>().ok().filter(|uri| uri.query().is_none());
        let (uri, origin) = uri
            .zip(origin_of_url(text))
            .ok_or("expected a URL such as https://ops.example.com")?;
        let host = uri.host().unwrap_or_default().trim_matches(['[', ']']);
        let is_local = host == "localhost" || host.parse().is_ok_and(|address: IpAddr| address.is_loopback());
        Ok(Self {
            is_private: is_local || origin.starts_with("https:"),
            text: origin + uri.path().trim_end_matches('/'),
        })
    }
}

impl fmt::Display for ServerUrl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

// === impl Client ===

impl Client {
    /// Uses the API key of the environment, or else the stored token of the server.
    pub(super) async fn connect(args: &ServerArgs) -> Result<(Self, WhoAmI), BoxError> {
        let client = if let Some(key) = api_key() {
            // The key may belong to another server than the last login.
            let url = args
                .server
                .clone()
                .ok_or("$OPSDECK_API_KEY needs --server or $OPSDECK_SERVER")?;
            if !url.is_private {
                warn("the API key is sent without encryption. Use https.");
            }
            Self::anonymous(url)?.with(HeaderName::from_static(API_KEY), key.trim())?
        } else {
            let logins = Logins::read()?;
            let url = logins.server(args)?;
            let missing = || format!("not signed in: run opsdeck login --server {url}, or set ${KEY_VARIABLE}");
            let token = logins.token(&url).ok_or_else(missing)?;
            Self::anonymous(url)?.with_token(token)?
        };
        let caller: WhoAmI = client.get("/whoami").await?;
        if let Some(time) = &caller.server.data_as_of {
            warn(&format!("the server cannot read its cluster. Its data is from {time}."));
        }
        Ok((client, caller))
    }

    pub(super) fn anonymous(url: ServerUrl) -> Result<Self, BoxError> {
        Ok(Self {
            url,
            http: opsdeck_outgoing::Client::from_environment()?,
            credential: None,
        })
    }

    pub(super) fn with_token(self, token: &str) -> Result<Self, BoxError> {
        self.with(header::AUTHORIZATION, &format!("Bearer {token}"))
    }

    fn with(mut self, name: HeaderName, value: &str) -> Result<Self, BoxError> {
        let mut value = HeaderValue::try_from(value).map_err(|_| "the API key or token has invalid characters")?;
        value.set_sensitive(true);
        self.credential = Some((name, value));
        Ok(self)
    }

    /// Returns the `spec` of an object or a report.
    pub(super) async fn get<T: DeserializeOwned>(&self, target: &str) -> Result<T, BoxError> {
        self.spec(&self.call(Method::GET, target, String::new()).await?)
    }

    pub(super) async fn post<T: DeserializeOwned>(&self, target: &str, body: &Value) -> Result<T, BoxError> {
        self.spec(&self.call(Method::POST, target, body.to_string()).await?)
    }

    pub(super) async fn page<T: DeserializeOwned>(&self, path: &str, query: Query) -> Result<List<T>, BoxError> {
        self.parse(&self.call(Method::GET, &query.on(path), String::new()).await?)
    }

    /// Returns the items of all pages.
    pub(super) async fn list<T: DeserializeOwned>(&self, path: &str, query: Query) -> Result<Vec<T>, BoxError> {
        let mut items = Vec::new();
        for page in 1..=MAX_PAGES {
            let query = query.clone().with("pageSize", "100").with("page", &page.to_string());
            let list: List<T> = self.page(path, query).await?;
            items.extend(list.items);
            if list.metadata.page_size.saturating_mul(page.into()) >= list.metadata.total_count {
                return Ok(items);
            }
        }
        Err("the list is too long: select a part with --namespace".into())
    }

    pub(super) async fn call(&self, method: Method, target: &str, body: String) -> Result<Bytes, BoxError> {
        let response = self
            .send(method, &format!("/api/v1{target}"), "application/json", body)
            .await?;
        let status = response.status();
        if status.is_success() {
            return Ok(response.into_body());
        }
        let (reason, message) = match serde_json::from_slice::<ErrorBody>(response.body()) {
            Ok(error) => (error.reason, error.message.replace('\n', " ")),
            Err(_) => {
                let advice = "Check that it is the URL of the dashboard";
                (None, format!("{} responds with {status}. {advice}", self.url))
            }
        };
        Err(Refusal {
            status,
            reason,
            message,
        }
        .into())
    }

    pub(super) async fn send(
        &self,
        method: Method,
        path: &str,
        content_type: &str,
        body: String,
    ) -> Result<Response<Bytes>, BoxError> {
        let url = &self.url;
        let request = Request::builder().method(method).uri(format!("{url}{path}"));
        let mut request = request
            .header(header::CONTENT_TYPE, content_type)
            .body(Bytes::from(body))?;
        request.headers_mut().extend(self.credential.clone());
        // People and agents need the reason in the body of each refusal.
        request.extensions_mut().insert(Pacing::BY_CALLER);
        // The advice of these errors is for a server in a cluster.
        self.http.send(request, LIMITS).await.map_err(|error| match error {
            Error::Unreachable { cause, .. } => format!("cannot reach {url}: {cause}. Check --server").into(),
            Error::Timeout { timeout, .. } => format!("{url} did not respond within {timeout:?}").into(),
            error => error.into(),
        })
    }

    pub(super) fn spec<T: DeserializeOwned>(&self, body: &[u8]) -> Result<T, BoxError> {
        Ok(self.parse::<Single<T, IgnoredAny>>(body)?.spec)
    }

    pub(super) fn parse<T: DeserializeOwned>(&self, body: &[u8]) -> Result<T, BoxError> {
        let advice = "Check --server, and that both have the same version";
        // The pages read these types from a `&Value`, too, so the binary needs only one parser.
        serde_json::from_slice::<Value>(body)
            .and_then(|response| T::deserialize(&response))
            .map_err(|error| format!("unreadable response of {}: {error}. {advice}", self.url).into())
    }
}

/// Returns an empty part of a command's output, with a warning, if the server cannot read a custom
/// resource at all. Trying again would not help. Any other error ends the command.
pub(super) fn unless_kind_is_missing<T: Default>(result: Result<T, BoxError>, part: &str) -> Result<T, BoxError> {
    let is_missing = |refusal: &Refusal| refusal.reason == Some(Reason::KindUnavailable);
    match result {
        Err(error) if error.downcast_ref().is_some_and(is_missing) => {
            warn(&format!("{part} are not shown: {error}"));
            Ok(T::default())
        }
        result => result,
    }
}

pub(super) fn api_key() -> Option<String> {
    env::var(KEY_VARIABLE).ok().filter(|key| !key.trim().is_empty())
}

/// Returns a path with the query that selects a namespace.
pub(super) fn in_namespace(path: &str, namespace: &str) -> String {
    Query::default().with("namespace", namespace).on(path)
}
