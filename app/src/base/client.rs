//! Client of the REST API: in process on the server, with `fetch` in the browser.

mod typed;

use crate::{Language, Session, base::page::PageContext, tr, tr_format};
use gloo_net::http::{Request, RequestBuilder, Response};
use leptos::prelude::*;
use opsdeck_api::{
    List,
    form::{Method, Write},
    request::ASK_HEADER,
};
use serde::{
    Deserialize, Serialize,
    de::{DeserializeOwned, IgnoredAny},
};
use serde_json::{Value, json};
use std::{
    mem,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
};
use web_sys::AbortSignal;

#[cfg(not(feature = "ssr"))]
use leptos::__reexports::send_wrapper::SendWrapper;
#[cfg(feature = "ssr")]
use std::{fmt, pin::Pin};

/// Longer than the longest write of the server.
const WRITE_TIMEOUT_MS: u32 = 30_000;

/// Reads take milliseconds on the server. A request on a broken connection gets neither a response
/// nor an error.
#[cfg(not(feature = "ssr"))]
const READ_TIMEOUT_MS: u32 = 10_000;

/// Prefix of all API paths, below the base path.
pub(crate) const API_ROOT: &str = "/api/v1";

/// Error of an API request.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub struct ApiError {
    /// HTTP status, or 0 if there is no valid response.
    pub status: u16,
    pub message: String,
    /// Machine-readable reason, such as `kind_unavailable`.
    pub reason: Option<String>,
    /// User who changed the object first, for conflicts.
    pub by: Option<String>,
    /// Time of the conflicting change.
    pub at: Option<String>,
    pub request_id: Option<String>,
    /// The id of the question in the message.
    pub question: Option<String>,
    /// Invalid fields. Only the editors mark them.
    #[cfg(feature = "ssr")]
    #[serde(skip_serializing)]
    pub fields: Vec<opsdeck_api::FieldError>,
}

/// Sends requests to the REST router in process, with the credentials of the page request. The
/// function takes a path such as `/api/v1/incidents?page=2` and returns status and body. The server
/// provides the `ServerApi` as context.
#[cfg(feature = "ssr")]
#[derive(Clone)]
pub struct ServerApi(pub Arc<RequestFn>);

#[cfg(feature = "ssr")]
type RequestFn = dyn Fn(String) -> Pin<Box<dyn Future<Output = (u16, Vec<u8>)> + Send>> + Send + Sync;

/// Handle to the API. Paths are relative to `/api/v1` and include the query.
#[derive(Clone)]
pub(crate) struct Api {
    #[cfg(feature = "ssr")]
    server: ServerApi,
    base: String,
    session: RwSignal<Session>,
    requested_paths: Arc<Mutex<Vec<String>>>,
    /// The user has not started the requests.
    #[cfg_attr(feature = "ssr", expect(dead_code, reason = "only the browser reloads data"))]
    is_reload: bool,
}

// === impl ApiError ===

impl ApiError {
    pub(crate) fn new(status: u16, message: &str) -> Self {
        Self {
            status,
            message: message.to_owned(),
            ..Self::default()
        }
    }

    pub(crate) fn from_response(status: u16, body: &str) -> Self {
        let error: Self = parse_json(body).unwrap_or_default();
        if error.message.is_empty() {
            return Self::new(status, &tr_format!("the server responded with status {}", status));
        }
        Self { status, ..error }
    }

    /// Returns whether the request can succeed later.
    pub(crate) fn is_temporary(&self) -> bool {
        matches!(self.status, 0 | 429 | 500..)
    }
}

// === impl ServerApi ===

#[cfg(feature = "ssr")]
impl ServerApi {
    #[must_use]
    pub fn in_language(self, language: Language) -> Self {
        Self(Arc::new(move |path| (self.0)(language.add_to(path))))
    }

    pub(crate) async fn get<T: DeserializeOwned>(&self, path: &str) -> Result<T, ApiError> {
        convert(&self.get_value(path).await?)
    }

    async fn get_value(&self, path: &str) -> Result<Value, ApiError> {
        let (status, body) = (self.0)(format!("{API_ROOT}{path}")).await;
        parse_response(status, &String::from_utf8_lossy(&body))
    }
}

#[cfg(feature = "ssr")]
impl fmt::Debug for ServerApi {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ServerApi").finish_non_exhaustive()
    }
}

// === impl Api ===

impl Api {
    /// Returns the API of the current page. Call it while a component is built.
    pub(crate) fn current() -> Self {
        Self {
            #[cfg(feature = "ssr")]
            server: expect_context(),
            base: expect_context::<PageContext>().base,
            session: expect_context(),
            requested_paths: Arc::default(),
            is_reload: false,
        }
    }

    /// Returns a handle that records its own requests. `is_reload` marks requests that the user has
    /// not started. The server refuses them first, so that the user can always act.
    pub(crate) fn fork(&self, is_reload: bool) -> Self {
        Self {
            requested_paths: Arc::default(),
            is_reload,
            ..self.clone()
        }
    }

    /// Returns the paths of all GET requests of this handle.
    pub(crate) fn requested_paths(&self) -> Vec<String> {
        self.lock_paths().clone()
    }

    fn lock_paths(&self) -> MutexGuard<'_, Vec<String>> {
        self.requested_paths.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) async fn get<T: DeserializeOwned>(&self, path: &str) -> Result<T, ApiError> {
        convert(&self.get_value(path).await?)
    }

    /// Returns the `spec` of an object or a report.
    pub(crate) async fn spec<T: DeserializeOwned>(&self, path: &str) -> Result<T, ApiError> {
        convert(&self.get_value(path).await?["spec"])
    }

    pub(crate) async fn get_value(&self, path: &str) -> Result<Value, ApiError> {
        self.lock_paths().push(path.to_owned());
        #[cfg(feature = "ssr")]
        let response = self.server.get_value(path).await;
        #[cfg(not(feature = "ssr"))]
        let response = self.fetch(path).await;
        response
    }

    /// Returns the number of items in a list. The path should ask for a page of one item.
    pub(crate) async fn count(&self, path: &str) -> Result<u64, ApiError> {
        let list: List<IgnoredAny> = self.get(path).await?;
        Ok(list.metadata.total_count)
    }

    /// Sends a GET request from the browser. If the session has ended, renews it or shows the
    /// sign-in form.
    #[cfg(not(feature = "ssr"))]
    async fn fetch(&self, path: &str) -> Result<Value, ApiError> {
        let response = {
            let timeout = AbortSignal::timeout_with_u32(READ_TIMEOUT_MS);
            let mut request = Request::get(&self.url(path)).abort_signal(Some(&timeout));
            if self.is_reload {
                request = request.header("X-Opsdeck-Reload", "true");
            }
            SendWrapper::new(receive(request.send()))
        };
        let (status, body) = response.await?;
        let response = parse_response(status, &body);
        if let Err(error) = &response
            && error.status == 401
            && !self
                .session
                .get_untracked()
                .is_ok_and(|user| crate::base::session::renew(&user))
        {
            self.session.set(Err(error.clone()));
        }
        response
    }

    /// Exchanges an API key for a session cookie. Works only in the browser.
    pub(crate) async fn sign_in(&self, key: &str, remember: bool) -> Result<(), ApiError> {
        let body = json!({ "remember": remember });
        // Browsers throw an exception for most other characters in a header.
        if !key.chars().all(|c| c == ' ' || c.is_ascii_graphic()) {
            let message = tr("The key has a character that no key has, such as an invisible space. Copy it again.");
            return Err(ApiError::new(400, message));
        }
        let request = Request::post(&self.url("/session")).header("X-API-Key", key);
        send(request, &body).await.map(drop)
    }

    /// Sends a write from the browser, as the user that the page was rendered for. The server
    /// rejects the write if another user has signed in since. After a 401 response, the page stays
    /// open, so that the form keeps its text.
    pub(crate) async fn write(&self, write: &Write, answer: &str) -> Result<Value, ApiError> {
        let session = self.session.get_untracked();
        let key_id = session.map(|user| user.key_id).unwrap_or_default();
        let request = match write.method {
            Method::Post => Request::post,
            Method::Put => Request::put,
            Method::Delete => Request::delete,
        };
        let request = request(&self.url(&write.path)).header("X-Opsdeck-Caller", &key_id);
        send(request.header(ASK_HEADER, answer), &write.body).await
    }

    fn url(&self, path: &str) -> String {
        Language::current().add_to(format!("{}{API_ROOT}{path}", self.base))
    }
}

async fn send(request: RequestBuilder, body: &Value) -> Result<Value, ApiError> {
    let request = request
        .abort_signal(Some(&AbortSignal::timeout_with_u32(WRITE_TIMEOUT_MS)))
        .header("Content-Type", "application/json")
        .body(body.to_string())
        .map_err(|_| no_response())?;
    let (status, body) = receive(request.send()).await?;
    parse_response(status, &body)
}

/// Returns status and body of a response.
async fn receive(response: impl Future<Output = Result<Response, gloo_net::Error>>) -> Result<(u16, String), ApiError> {
    let response = response.await.map_err(|_| no_response())?;
    let body = response.text().await.map_err(|_| no_response())?;
    Ok((response.status(), body))
}

fn no_response() -> ApiError {
    ApiError::new(0, tr("the server did not respond"))
}

/// A status of 200 is not enough: the response may be the HTML sign-in page of a proxy.
pub fn parse_response(status: u16, body: &str) -> Result<Value, ApiError> {
    if status == 204 {
        Ok(Value::Null)
    } else if (200..300).contains(&status) {
        parse_value(body)
    } else {
        Err(ApiError::from_response(status, body))
    }
}

/// Parses JSON from the API. Replaces characters that are invisible or change the text direction.
/// With them, two different names look the same, and a command on the page looks different from the
/// command that runs (<https://trojansource.codes>).
pub(crate) fn parse_json<T: DeserializeOwned>(text: &str) -> Result<T, ApiError> {
    convert(&parse_value(text)?)
}

fn parse_value(text: &str) -> Result<Value, ApiError> {
    let mut value = serde_json::from_str(text).map_err(|_| invalid_response())?;
    replace_invisible(&mut value);
    Ok(value)
}

/// Converts a response of the API to its type.
pub(crate) fn convert<T: DeserializeOwned>(response: &Value) -> Result<T, ApiError> {
    typed::read(response).ok_or_else(invalid_response)
}

fn invalid_response() -> ApiError {
    ApiError::new(0, tr("the response is not valid"))
}

fn replace_invisible(value: &mut Value) {
    match value {
        Value::String(text) if !text.is_ascii() => *text = visible(text),
        Value::Array(items) => items.iter_mut().for_each(replace_invisible),
        Value::Object(fields) => {
            fields.values_mut().for_each(replace_invisible);
            if !fields.keys().all(|name| name.is_ascii()) {
                for (name, value) in mem::take(fields) {
                    fields.insert(visible(&name), value);
                }
            }
        }
        _ => {}
    }
}

/// Replaces invisible characters. A joiner stays after the characters whose shape it changes:
/// emojis, and the scripts from Arabic onwards. `app/js/dom.js` has the same rule.
pub(crate) fn visible(text: &str) -> String {
    let mut previous = ' ';
    let characters = text.chars().map(|c| {
        let joins = matches!(c, '\u{200c}' | '\u{200d}') && previous >= '\u{600}' && !is_invisible(previous);
        previous = c;
        if is_invisible(c) && !joins { '\u{fffd}' } else { c }
    });
    characters.collect()
}

/// Returns whether a character is invisible, which includes those that change the text direction.
fn is_invisible(c: char) -> bool {
    const RANGES: &[(u32, u32)] = &include!("../../invisible-characters.txt");
    let code = u32::from(c);
    !c.is_ascii() && RANGES.iter().any(|&(first, last)| (first..=last).contains(&code))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn parse_json_replaces_invisible_characters() {
        let text = "{\"a\u{202e}\": [\"\u{200b}b\u{3164}\", {\"c\": \"d\\u2060\u{e0041}\"}], \"n\": 1.5}";
        let expected = json!({"a\u{fffd}": ["\u{fffd}b\u{fffd}", {"c": "d\u{fffd}\u{fffd}"}], "n": 1.5});
        assert_eq!(parse_json(text), Ok(expected));
    }

    #[test]
    fn joiners_stay_in_emojis_and_words() {
        for text in ["👩\u{200d}💻", "❤\u{fe0f}\u{200d}🔥", "می\u{200c}خواهم", "क्\u{200d}ष"] {
            assert_eq!(visible(text), text);
        }
        assert_eq!(visible("a\u{200d}é\u{200c}"), "a\u{fffd}é\u{fffd}");
        assert_eq!(visible("👩\u{200d}\u{200d}"), "👩\u{200d}\u{fffd}");
    }

    #[test]
    fn error_response_keeps_reason() {
        let error = ApiError::from_response(409, r#"{"code": 409, "message": "two of them", "reason": "ambiguous"}"#);
        assert_eq!(error.status, 409);
        assert_eq!(error.reason.as_deref(), Some("ambiguous"));
    }

    #[test]
    fn html_error_page_names_status() {
        let error = ApiError::from_response(502, "<h1>Bad Gateway</h1>");
        assert_eq!(error.message, "the server responded with status 502");
    }
}
