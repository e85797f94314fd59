//! Requests to the API of one repository, and their errors in words.

use super::{Kind, Login};
use crate::{Error, registration::Registration};
use bytes::Bytes;
use http::{HeaderMap, HeaderValue, Method, Request, Response, StatusCode, Uri, header};
use jiff::Timestamp;
use opsdeck_api::{Phrase, phrase};
use opsdeck_outgoing::{
    Chunks, Client, Limits,
    pacing::{LONG_NOT_FOUND_PAUSE, Pacing, retry_after},
};
use opsdeck_resources::limits::check_json;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use secrecy::{ExposeSecret as _, SecretString};
use serde_json::Value;
use std::time::Duration;

const LIMITS: Limits = Limits {
    timeout: Duration::from_secs(30),
    // GitHub truncates a list of files at 7 MB.
    max_response_bytes: 8 * 1024 * 1024,
};
/// The longest list of files from GitHub has fewer values.
const MAX_RESPONSE_VALUES: usize = 600_000;
/// GitHub asks for this pause after a rate limit that names no time.
const DEFAULT_PAUSE: Duration = Duration::from_secs(60);
/// A GitHub App asks for this path before any other of a repository.
pub(super) const INSTALLATION: &str = "/installation";
const MAX_MESSAGE_CHARS: usize = 300;
const RESERVED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_');

#[derive(Clone, Debug)]
pub(super) struct Api {
    pub kind: Kind,
    client: Client,
    /// All requests go below this URL. No URL from a response ever gets the token.
    base: String,
    registration: Registration,
    token: SecretString,
    access: Access,
}

/// The purpose of a token. A GitHub App gets no permission beyond it.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum Access {
    Read,
    PullRequests,
    Issues,
}

#[derive(Debug)]
pub(super) struct Failure {
    /// None without a response.
    pub status: Option<StatusCode>,
    error: Error,
}

pub(super) fn encode(text: &str) -> String {
    utf8_percent_encode(text, RESERVED).to_string()
}

/// Keeps the slashes.
pub(super) fn encode_path(path: &str) -> String {
    path.split('/').map(encode).collect::<Vec<_>>().join("/")
}

// === impl Api ===

impl Api {
    pub(super) fn new(client: Client, kind: Kind, registration: &Registration, token: SecretString) -> Self {
        Self {
            kind,
            client,
            base: kind.api_url(&registration.url),
            registration: registration.clone(),
            token,
            access: Access::Read,
        }
    }

    /// Returns the API and the JSON of the repository. Tries each API if the server is not known.
    pub(super) async fn connect(
        client: Client,
        registration: &Registration,
        login: &Login,
        access: Access,
    ) -> Result<(Self, Value), Error> {
        let (token, known) = match login {
            Login::Token(token) => (token.clone(), registration.forge.or(Kind::of(&registration.url))),
            Login::App(app) => (
                app.token(client.clone(), registration, access).await?,
                Some(Kind::GitHub),
            ),
        };
        let mut failures = Vec::new();
        for kind in known.map_or(Kind::ALL.to_vec(), |kind| vec![kind]) {
            let mut api = Self::new(client.clone(), kind, registration, token.clone());
            api.access = access;
            match api.get("").await {
                Ok(repository) if repository["id"].is_number() => return Ok((api, repository)),
                Ok(_) => failures.push(api.unexpected_response()),
                Err(failure) if failure.status.is_none() => return Err(failure.into()),
                Err(failure) => failures.push(failure),
            }
        }
        // The other APIs do not exist, or redirect to a sign-in page.
        let is_from_api = |failure: &Failure| {
            failure
                .status
                .is_some_and(|status| status.as_u16() > 400 && ![404, 406, 410].contains(&status.as_u16()))
        };
        let index = failures.iter().position(is_from_api).unwrap_or_default();
        Err(failures.swap_remove(index).into())
    }

    fn url_setting(&self) -> Phrase {
        match self.access {
            Access::Issues => phrase!("the annotation {}", opsdeck_diagnosis::REPOSITORY_ANNOTATION),
            _ => self.registration.setting("url"),
        }
    }

    /// Returns the API with a token that may write. That of an App may otherwise only read.
    pub(super) async fn for_writing(&self, login: &Login) -> Result<Self, Error> {
        let mut api = self.clone();
        if let Login::App(app) = login {
            api.token = app
                .token(self.client.clone(), &self.registration, Access::PullRequests)
                .await?;
        }
        Ok(api)
    }

    /// Removes `/repos/OWNER/NAME` from the URL.
    pub(super) fn at_github_root(mut self) -> Self {
        self.base = self.base.rsplitn(4, '/').last().unwrap_or_default().to_owned();
        self
    }

    pub(super) async fn get(&self, path: &str) -> Result<Value, Failure> {
        Ok(self.send(Method::GET, path, Bytes::new()).await?.into_body())
    }

    /// Like [`Self::get`], for a response that is of no use beyond a smaller size.
    pub(super) async fn get_at_most(&self, path: &str, max_response_bytes: usize) -> Result<Value, Failure> {
        let limits = Limits {
            max_response_bytes,
            ..LIMITS
        };
        Ok(self
            .exchange(Method::GET, path, Bytes::new(), limits)
            .await?
            .into_body())
    }

    pub(super) async fn get_if_exists(&self, path: &str) -> Result<Option<Value>, Failure> {
        match self.get(path).await {
            Err(failure) if failure.is_not_found() => Ok(None),
            found => found.map(Some),
        }
    }

    pub(super) async fn post(&self, path: &str, body: Value) -> Result<Value, Failure> {
        Ok(self
            .send(Method::POST, path, body.to_string().into())
            .await?
            .into_body())
    }

    pub(super) async fn send(&self, method: Method, path: &str, body: Bytes) -> Result<Response<Value>, Failure> {
        self.exchange(method, path, body, LIMITS).await
    }

    async fn exchange(
        &self,
        method: Method,
        path: &str,
        body: Bytes,
        limits: Limits,
    ) -> Result<Response<Value>, Failure> {
        let is_write = method != Method::GET;
        let request = self
            .request(method, path, body)
            .map_err(|_| self.unexpected_response())?;
        let (head, body) = self.client.send(request, limits).await?.into_parts();
        let checked = check_json(&body, MAX_RESPONSE_VALUES);
        let json = checked.ok().and_then(|_| serde_json::from_slice::<Value>(&body).ok());
        if !head.status.is_success() {
            return Err(Failure {
                status: Some(head.status),
                error: self.explain(head.status, &head.headers, &json.unwrap_or_default(), is_write),
            });
        }
        checked.map_err(|limit| Failure {
            status: Some(StatusCode::PAYLOAD_TOO_LARGE),
            error: Error::Refused(phrase!("The Git server gave no usable response: {limit}.")),
        })?;
        Ok(Response::from_parts(
            head,
            json.ok_or_else(|| self.unexpected_response())?,
        ))
    }

    /// Returns the body of a file. GitHub, and Gitea with an object store, redirect to a signed URL
    /// on another host, so one redirect is followed, without the token.
    pub(super) async fn download(&self, path: &str, limits: Limits) -> Result<Chunks, Failure> {
        let mut request = (self.request(Method::GET, path, Bytes::new())).map_err(|_| self.unexpected_response())?;
        // GitLab responds with 406 to a request for an archive as JSON.
        request.headers_mut().remove(header::ACCEPT);
        let scheme = request.uri().scheme().cloned();
        let mut response = self.client.stream(request, limits).await?;
        if response.status().is_redirection() {
            let location = response.headers().get(header::LOCATION).map(HeaderValue::as_bytes);
            let next = location.and_then(|url| Request::get(url).body(Bytes::new()).ok());
            let is_safe = |url: &Uri| url.scheme() == scheme.as_ref() || url.scheme_str() == Some("https");
            if let Some(next) = next.filter(|next| is_safe(next.uri())) {
                response = self.client.stream(next, limits).await?;
            }
        }
        let (head, body) = response.into_parts();
        if !head.status.is_success() {
            return Err(Failure {
                status: Some(head.status),
                error: self.explain(head.status, &head.headers, &Value::Null, false),
            });
        }
        Ok(body)
    }

    /// Returns the string at a JSON pointer.
    pub(super) fn string(&self, json: &Value, pointer: &str) -> Result<String, Failure> {
        let text = json.pointer(pointer).and_then(Value::as_str);
        text.map(str::to_owned).ok_or_else(|| self.unexpected_response())
    }

    pub(super) fn unexpected_response(&self) -> Failure {
        let (url, setting) = (&self.registration.url, self.url_setting());
        Failure {
            status: Some(StatusCode::OK),
            error: Error::Refused(phrase!(
                "{} does not respond like GitHub, GitLab or Gitea. Check {setting}.",
                url.origin
            )),
        }
    }

    fn request(&self, method: Method, path: &str, body: Bytes) -> Result<Request<Bytes>, http::Error> {
        let mut authorization = HeaderValue::try_from(format!("Bearer {}", self.token.expose_secret()))?;
        authorization.set_sensitive(true);
        let Registration { url, secret, .. } = &self.registration;
        let pacing = Pacing {
            // The tokens of an App change, and it has a limit for each owner.
            account: Some(format!("{secret} {:?}", url.segments.first())),
            pause: requested_pause,
            // Files, branches and issues can be missing in a repository that exists.
            not_found_pause: matches!(path, "" | INSTALLATION).then_some(LONG_NOT_FOUND_PAUSE),
            has_one_time_token: path == INSTALLATION,
        };
        let request = Request::builder()
            .extension(pacing)
            .method(method)
            .uri(format!("{}{path}", self.base))
            .header(header::AUTHORIZATION, authorization)
            .header(header::CONTENT_TYPE, "application/json");
        match self.kind {
            // A later version lacks `merge_commit_sha`.
            Kind::GitHub => request
                .header(header::ACCEPT, "application/vnd.github+json")
                .header("x-github-api-version", "2022-11-28")
                .body(body),
            Kind::GitLab | Kind::Gitea => request.header(header::ACCEPT, "application/json").body(body),
        }
    }

    fn explain(&self, status: StatusCode, headers: &HeaderMap, body: &Value, is_write: bool) -> Error {
        let Registration { url, secret, .. } = &self.registration;
        let setting = self.url_setting();
        let (server, message) = (&url.origin, self.message(status, body));
        if is_rate_limit(status, headers, &message) {
            let wait = match (retry_after(headers, Timestamp::now()), reset_time(headers)) {
                (Some(pause), _) => phrase!("in {} seconds", pause.as_secs()),
                (None, Some(time)) => phrase!("after {time}"),
                (None, None) => phrase!("in a minute"),
            };
            return Error::Unavailable(phrase!(
                "The token has reached the rate limit of {server}. Try again {wait}."
            ));
        }
        let is_for_issues = self.access == Access::Issues;
        let rights = match self.kind {
            _ if self.registration.is_for_code => "read access to the code",
            Kind::GitHub if is_for_issues => "write access to Issues, or the scope repo",
            Kind::GitLab if is_for_issues => "the scope api and the role Reporter",
            Kind::Gitea if is_for_issues => "the scopes read:repository and write:issue",
            Kind::GitHub => "write access to Contents and Pull requests, or the scope repo",
            Kind::GitLab => "the scope api and the role Developer",
            Kind::Gitea => "the scope write:repository and write access",
        };
        let advice = if is_for_issues {
            "The assignees need access to the repository"
        } else {
            "No rule may protect the branches opsdeck/*"
        };
        Error::Refused(match status.as_u16() {
            500.. => return Error::Unavailable(phrase!("{server} has failed ({message}). Try again later.")),
            300..=399 => phrase!(
                "{server} redirects the request, and Opsdeck follows no redirects. If the repository has moved, \
                 correct {setting}."
            ),
            401 => phrase!("{server} does not accept the token ({message}). Renew it in the Secret {secret}."),
            // GitHub hides missing rights as 404.
            403 | 404 if is_write => {
                phrase!("The token may not write to {url} ({message}). It needs {rights:tr}. {advice:tr}.")
            }
            403 => phrase!("The token may not read {url} ({message}). It needs {rights:tr}."),
            404 => phrase!(
                "{url} does not exist, or the token cannot see it. Check {setting}, \
                 and the token in the Secret {secret}."
            ),
            _ if is_write => phrase!("{url} has refused the change ({message}). {advice:tr}."),
            _ => phrase!("{url} has refused a request ({message})."),
        })
    }

    /// Returns the status with the reasons in an error response.
    fn message(&self, status: StatusCode, body: &Value) -> String {
        let details = body["errors"]
            .as_array()
            .into_iter()
            .flatten()
            .map(|error| &error["message"]);
        let listed = body["message"].as_array().into_iter().flatten();
        let parts = [&body["message"], &body["error"], &body["error_description"]].into_iter();
        let parts: Vec<_> = parts.chain(listed).chain(details).filter_map(Value::as_str).collect();
        let message = match parts.as_slice() {
            [] => status.to_string(),
            parts => format!("{}: {}", status.as_u16(), parts.join(": ")),
        };
        // Some servers repeat the token in the message.
        let message = message.replace(self.token.expose_secret(), "***");
        let words: Vec<_> = message.split_whitespace().collect();
        words.join(" ").chars().take(MAX_MESSAGE_CHARS).collect()
    }
}

/// Returns whether a response reports a rate limit.
///
/// <https://docs.github.com/en/rest/using-the-rest-api/rate-limits-for-the-rest-api>
/// <https://docs.gitlab.com/administration/settings/user_and_ip_rate_limits/>
fn is_rate_limit(status: StatusCode, headers: &HeaderMap, message: &str) -> bool {
    match status {
        StatusCode::TOO_MANY_REQUESTS => true,
        StatusCode::FORBIDDEN => {
            is_used_up(headers) || headers.contains_key(header::RETRY_AFTER) || message.contains("rate limit")
        }
        _ => false,
    }
}

fn is_used_up(headers: &HeaderMap) -> bool {
    headers.get("x-ratelimit-remaining").is_some_and(|count| count == "0")
}

fn reset_time(headers: &HeaderMap) -> Option<Timestamp> {
    let name = if is_used_up(headers) {
        "x-ratelimit-reset"
    } else {
        "ratelimit-reset"
    };
    Timestamp::from_second(headers.get(name)?.to_str().ok()?.parse().ok()?).ok()
}

fn requested_pause(response: &Response<Bytes>) -> Option<Duration> {
    let (status, headers, now) = (response.status(), response.headers(), Timestamp::now());
    if status.is_success() || !is_rate_limit(status, headers, &String::from_utf8_lossy(response.body())) {
        return (Pacing::default().pause)(response);
    }
    let until_reset = reset_time(headers).and_then(|time| Duration::try_from(time.duration_since(now)).ok());
    Some(retry_after(headers, now).or(until_reset).unwrap_or(DEFAULT_PAUSE))
}

// === impl Failure ===

impl Failure {
    pub(super) fn is_not_found(&self) -> bool {
        self.status == Some(StatusCode::NOT_FOUND)
    }

    pub(super) fn is_too_large(&self) -> bool {
        self.status == Some(StatusCode::PAYLOAD_TOO_LARGE)
    }

    /// Returns whether the status can mean that the object exists already.
    pub(super) fn is_conflict(&self) -> bool {
        matches!(
            self.status,
            Some(StatusCode::CONFLICT | StatusCode::UNPROCESSABLE_ENTITY)
        )
    }
}

impl From<opsdeck_outgoing::Error> for Failure {
    fn from(error: opsdeck_outgoing::Error) -> Self {
        use opsdeck_outgoing::Error::{Timeout, TooLarge, Unreachable};
        let reason = phrase!("The Git server gave no usable response: {error:tr}.");
        Self {
            status: matches!(error, TooLarge { .. }).then_some(StatusCode::PAYLOAD_TOO_LARGE),
            error: match error {
                Timeout { .. } | Unreachable { .. } => Error::Unavailable(reason),
                _ => Error::Refused(reason),
            },
        }
    }
}

impl From<Failure> for Error {
    fn from(failure: Failure) -> Self {
        failure.error
    }
}
