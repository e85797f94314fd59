//! The URL of a receiver, with the headers of all its requests.

use crate::{
    InvalidSettings, Outcome, Verdict,
    redaction::Secrets,
    settings::{Settings, invalid},
};
use base64::{Engine as _, prelude::BASE64_STANDARD};
use bytes::Bytes;
use http::{HeaderMap, HeaderName, HeaderValue, Method, Request, Response, Uri, header, uri::PathAndQuery};
use opsdeck_api::phrase;
use opsdeck_outgoing::{Client, Error, Limits, pacing::Pacing};
use percent_encoding::percent_decode_str;
use serde_json::Value;
use std::time::Duration;

pub(crate) const LIMITS: Limits = Limits {
    // Standard Webhooks advises 15 to 30 seconds.
    timeout: Duration::from_secs(15),
    max_response_bytes: 1 << 20,
};
const MAX_URL_LENGTH: usize = 4096;

/// Has no `Debug`, because the URL and the headers are credentials.
pub(crate) struct Endpoint {
    /// The setting that holds the URL.
    pub(crate) key: &'static str,
    pub(crate) host: String,
    pub(crate) secrets: Secrets,
    url: String,
    headers: HeaderMap,
}

impl Endpoint {
    /// Reads a setting with a complete URL.
    pub(crate) fn new(settings: Settings<'_>, key: &'static str) -> Result<Self, InvalidSettings> {
        Self::parse(key, settings.required(key)?)
    }

    /// Reads the base URL of an API. It may end with `path`, which the requests add themselves.
    pub(crate) fn api(settings: Settings<'_>, default: &str, path: &str) -> Result<Self, InvalidSettings> {
        let given = |key| Some((key, settings.optional(key)?));
        let (key, url) = match (given("base_url").or(given("api_url")), given("url")) {
            (Some(given), _) => given,
            (None, Some((key, url))) if url.ends_with(path) => (key, url),
            // In a shared Secret, `url` can be that of a webhook, which must not get the key.
            (None, Some((key, _))) => {
                return Err(invalid(key, phrase!("is ambiguous. Set base_url, such as {default}")));
            }
            (None, None) => ("base_url", default),
        };
        if url.contains(['?', '#']) {
            return Err(invalid(key, phrase!("must have no query. Example: {default}")));
        }
        let url = url.trim_end_matches('/');
        let mut endpoint = Self::parse(key, url.strip_suffix(path).unwrap_or(url))?;
        endpoint.url = endpoint.url.trim_end_matches('/').to_owned();
        Ok(endpoint)
    }

    fn parse(key: &'static str, url: &str) -> Result<Self, InvalidSettings> {
        let not_a_url = || {
            invalid(
                key,
                "must be a URL that starts with https:// or http://, without spaces",
            )
        };
        let uri = url.parse::<Uri>().ok().filter(|_| url.len() <= MAX_URL_LENGTH);
        let uri = uri.ok_or_else(not_a_url)?;
        let (Some(scheme @ ("http" | "https")), Some(authority)) = (uri.scheme_str(), uri.authority()) else {
            return Err(not_a_url());
        };
        let host = authority.host();
        let (user, address) = authority.as_str().rsplit_once('@').unwrap_or(("", authority.as_str()));
        if host.is_empty() || (address != host && authority.port_u16().is_none()) {
            return Err(invalid(key, "has an invalid host or port"));
        }
        let path = uri.path_and_query().map_or("", PathAndQuery::as_str);
        let mut endpoint = Self {
            key,
            host: host.to_owned(),
            secrets: Secrets::default(),
            url: format!("{scheme}://{address}{path}"),
            headers: HeaderMap::from_iter([(header::CONTENT_TYPE, HeaderValue::from_static("application/json"))]),
        };
        endpoint.secrets.add(path);
        if !user.is_empty() {
            let mut credentials: Vec<u8> = percent_decode_str(user).collect();
            if !user.contains(':') {
                credentials.push(b':');
            }
            endpoint.secrets.add(user);
            endpoint.authorize(key, "Basic", &BASE64_STANDARD.encode(credentials))?;
        }
        Ok(endpoint)
    }

    /// Sets the header `Authorization`. `key` is the setting that holds the token.
    pub(crate) fn authorize(&mut self, key: &str, scheme: &str, token: &str) -> Result<(), InvalidSettings> {
        self.set_header(key, header::AUTHORIZATION, &format!("{scheme} {token}"))?;
        self.secrets.add(token);
        Ok(())
    }

    pub(crate) fn set_header(&mut self, key: &str, name: HeaderName, text: &str) -> Result<(), InvalidSettings> {
        let value = HeaderValue::from_str(text);
        let mut value = value.map_err(|_| invalid(key, "must have no line break or control character"))?;
        value.set_sensitive(true);
        self.headers.insert(name, value);
        self.secrets.add(text);
        Ok(())
    }

    /// Returns whether both have the same URL and credentials.
    pub(crate) fn is_same(&self, other: &Self) -> bool {
        self.url == other.url && self.headers == other.headers
    }

    /// Builds a request with a JSON body. `path` is percent-encoded, and is added to the URL.
    pub(crate) fn request(&self, method: Method, path: &str, body: &Value) -> Request<Bytes> {
        let mut request = Request::new(body.to_string().into());
        *request.method_mut() = method;
        // Both parts are valid. Otherwise the client would refuse the default, which has no host.
        *request.uri_mut() = format!("{}{path}", self.url).parse().unwrap_or_default();
        *request.headers_mut() = self.headers.clone();
        // Each channel has its own queue, because several teams share the URL of a pager.
        request.extensions_mut().insert(Pacing::BY_CALLER);
        request
    }

    /// Sends a request. `judge` gets the response, if there is one.
    pub(crate) async fn call(
        &self,
        client: &Client,
        request: Request<Bytes>,
        judge: impl FnOnce(&Response<Bytes>) -> Outcome,
    ) -> Outcome {
        match client.send(request, LIMITS).await {
            Ok(response) => judge(&response),
            Err(error) => self.failure(&error),
        }
    }

    pub(crate) fn failure(&self, error: &Error) -> Outcome {
        Outcome {
            verdict: match error {
                Error::Refused { .. } => Verdict::Refused,
                // An admin can still allow the address, or add the authority of a certificate.
                _ => Verdict::Retry { after: None },
            },
            answer: phrase!("{}: {error}", self.key),
        }
    }
}
