//! The forms of the dashboard, which work without JavaScript. An action on an object becomes a
//! request to the REST API.

use super::{FormOutcome, Pages, call_api, language, local_path, rate_limited, see_other, unsent::rate_limited_form};
use crate::{
    auth::authentication::{AuthError, AuthResult, Caller},
    http::{client_ip::ClientIp, headers::with_cookies, payload},
};
use axum::{
    Form,
    body::Body,
    extract::{FromRequest, Path, Request, State},
    response::{IntoResponse as _, Response},
};
use cookie::{Cookie, time::Duration};
use http::{HeaderMap, Method, StatusCode, header};
use jiff::Timestamp;
use opsdeck_api::{
    Phrase, Query,
    doctor::DOCTOR_PATH,
    form::{self, Write},
    key::KEYS_PATH,
    notification::TEST_PATH,
    phrase,
    request::ASK_HEADER,
};
use opsdeck_app::{ApiError, Language, Submission, parse_response};
use percent_encoding::percent_decode_str;
use serde::{Deserialize, de::DeserializeOwned};
use serde_json::Value;
use std::{net::IpAddr, sync::PoisonError};

const MAX_SESSION_FORM_BYTES: usize = 8 * 1024;
/// Percent-encoding makes a text up to three times as long as in the API.
const MAX_ACTION_FORM_BYTES: usize = 3 * payload::MAX_BODY_BYTES;

/// Each step of an editor adds several kilobytes to the response.
const MAX_FIELDS: usize = 1500;

/// Cookie that tells the next page which action was completed.
const COMPLETED_ACTION_COOKIE: &str = "opsdeck_done";
const COMPLETED_ACTION_LIFETIME: Duration = Duration::seconds(60);

#[derive(Deserialize)]
pub(super) struct SignInForm {
    #[serde(default)]
    key: String,
    /// Present if the checkbox is checked.
    remember: Option<String>,
    #[serde(default)]
    next: String,
}

#[derive(Deserialize)]
pub(super) struct SignOutForm {
    #[serde(default)]
    next: String,
}

/// A form that changes objects. The extractor checks its origin and the rate limit.
pub(super) struct PostedForm {
    pub(super) auth: AuthResult,
    pub(super) headers: HeaderMap,
    pub(super) language: Language,
    pub(super) fields: Query,
}

pub(super) async fn sign_in(State(pages): State<Pages>, request: Request) -> Result<Response, Response> {
    check_origin(&pages, &request)?;
    let client = pages.app.access.client(&request);
    let headers = request.headers().clone();
    let form: SignInForm = read_form(request, MAX_SESSION_FORM_BYTES).await?;
    match pages.open_session(client.0, &form) {
        Ok(cookie) => Ok(with_cookies(see_other(&pages.app.base_path, &form.next), [cookie])),
        Err(error) => {
            let outcome = FormOutcome {
                sign_in_error: Some(error),
                ..FormOutcome::default()
            };
            let page = pages.page_request(&form.next, headers);
            // Ignore other credentials of the request, so that the page shows the form again.
            Ok(pages.render(page, AuthResult(Err(AuthError::Invalid)), outcome).await)
        }
    }
}

/// Signs in with the link of `opsdeck diagnose --web` or `opsdeck mcp`.
pub(super) async fn follow_sign_in_link(State(pages): State<Pages>, Path(token): Path<String>) -> Response {
    let app = &pages.app;
    let link = app
        .sign_in_link
        .lock()
        .unwrap_or_else(PoisonError::into_inner)
        .take_if(|link| link.token == token);
    let response = see_other(&app.base_path, link.as_ref().map_or("/", |link| &link.page));
    let session = link.and_then(|link| (app.access.open_session(link.key.as_bytes(), false, Timestamp::now())).ok());
    with_cookies(response, session)
}

pub(super) async fn sign_out(State(pages): State<Pages>, request: Request) -> Result<Response, Response> {
    let app = &pages.app;
    check_origin(&pages, &request)?;
    let (AuthResult(caller), _) = app.access.identify(&request).await;
    let form: SignOutForm = read_form(request, MAX_SESSION_FORM_BYTES).await?;
    if let Ok(caller) = &caller {
        app.end_session(caller).await;
    }
    let removal = app.access.cookies.clear();
    Ok(with_cookies(see_other(&app.base_path, &form.next), [removal]))
}

/// Sends a form to the API. The field `caller` is the id of the caller for which its page was
/// rendered, and `retry` is that page.
///
/// The results of bulk actions, test messages and acknowledgements of alerts are too long for a
/// cookie. The response shows the page with the results immediately.
pub(super) async fn act(State(pages): State<Pages>, form: PostedForm) -> Response {
    let write = Write::of(&form.fields);
    let submission = Submission::new(&form.fields, form.send(&pages, &write).await);
    let next = form::next_page(&form.fields, submission.results.first());
    let path = write.path.as_str();
    // A new key belongs in no cookie, and another replica may still list a revoked one.
    let has_results = form::is_bulk(path) || path.starts_with(KEYS_PATH) || [DOCTOR_PATH, TEST_PATH].contains(&path);
    let names_alerts = (submission.results.first()).is_some_and(|it| it["result"]["alerts"][0].is_object());
    if submission.error.is_none() && !has_results && !names_alerts {
        let cookie = pages.completed_action_cookie(&submission.path);
        return with_cookies(see_other(&pages.app.base_path, &next), [cookie]);
    }
    let page = pages.page_request(form.fields.first("retry").unwrap_or(&next), form.headers);
    let outcome = FormOutcome {
        action: Some(submission),
        ..FormOutcome::default()
    };
    pages.render(page, form.auth, outcome).await
}

/// Returns the status of a failed action.
pub(super) fn failure_status(action: &Submission) -> Option<StatusCode> {
    let error = action.error.as_ref()?;
    Some(StatusCode::from_u16(error.status).unwrap_or(StatusCode::BAD_GATEWAY))
}

/// Handles the reload of a page that was the response to a form.
pub(super) async fn redirect_home(State(pages): State<Pages>) -> Response {
    see_other(&pages.app.base_path, "")
}

fn check_origin(pages: &Pages, request: &Request) -> Result<(), Response> {
    if pages.app.access.is_same_origin(request.uri(), request.headers()) {
        return Ok(());
    }
    Err((StatusCode::FORBIDDEN, format!("{}\n", AuthError::CrossSite)).into_response())
}

pub(super) async fn read_form<T: DeserializeOwned>(request: Request, max_bytes: usize) -> Result<T, Response> {
    let request = payload::collect(request, max_bytes).await.map_err(|error| {
        let message = format!("The form was not processed: {error}. Go back to find your text again.\n");
        (error.status(), message).into_response()
    })?;
    let form = Form::from_request(request, &()).await;
    form.map(|Form(form)| form)
        .map_err(|_| (StatusCode::BAD_REQUEST, "invalid form\n").into_response())
}

// === impl PostedForm ===

impl FromRequest<Pages> for PostedForm {
    type Rejection = Response;

    async fn from_request(request: Request, pages: &Pages) -> Result<Self, Response> {
        let access = &pages.app.access;
        check_origin(pages, &request)?;
        let (auth, ClientIp(client)) = access.identify(&request).await;
        let limit = access.check_rate_limit(auth.caller(), client);
        if let Err(limited) = limit
            && auth.caller().is_err()
        {
            return Err(rate_limited(limited));
        }
        let (headers, language) = (request.headers().clone(), language(&request));
        let pairs: Vec<(String, String)> = read_form(request, MAX_ACTION_FORM_BYTES).await?;
        if pairs.len() > MAX_FIELDS {
            let message = "The form has too many fields for a page. Use the REST API.\n";
            return Err((StatusCode::PAYLOAD_TOO_LARGE, message).into_response());
        }
        let fields = (pairs.iter()).fold(Query::default(), |all, (name, value)| all.and(name, value));
        limit.map_err(|limited| rate_limited_form(pages, limited, &fields, language))?;
        Ok(Self {
            auth,
            headers,
            language,
            fields,
        })
    }
}

impl PostedForm {
    /// Sends a write to the API, unless the form was rendered for another caller.
    pub(super) async fn send(&self, pages: &Pages, write: &Write) -> Result<Value, ApiError> {
        let page_caller = self.fields.first("caller").unwrap_or_default();
        let has_changed = |caller: &Caller| !page_caller.is_empty() && page_caller != caller.id;
        if self.auth.caller().is_ok_and(has_changed) {
            return Err(ApiError {
                status: StatusCode::FORBIDDEN.as_u16(),
                message: crate::rest::translate(&AuthError::CallerChanged.phrase(), self.language),
                ..ApiError::default()
            });
        }
        let mut request = Request::new(Body::from(write.body.to_string()));
        *request.method_mut() = match write.method {
            form::Method::Post => Method::POST,
            form::Method::Put => Method::PUT,
            form::Method::Delete => Method::DELETE,
        };
        if let Ok(answer) = form::answer(&self.fields).parse() {
            request.headers_mut().insert(ASK_HEADER, answer);
        }
        let target = self.language.add_to(format!("/api/v1{}", write.path));
        let (status, body) = call_api(pages.api.clone(), self.auth.clone(), request, target).await;
        parse_response(status, &String::from_utf8_lossy(&body))
    }
}

// === impl Pages ===

impl Pages {
    /// Returns a request for the page that contained the form.
    pub(super) fn page_request(&self, next: &str, mut headers: HeaderMap) -> Request {
        let base_path = &self.app.base_path;
        let path = local_path(base_path, next);
        let path = path.strip_prefix(base_path.as_str()).unwrap_or("/");
        headers.remove(header::CONTENT_LENGTH);
        let mut request = Request::default();
        *request.uri_mut() = path.parse().unwrap_or_default();
        *request.headers_mut() = headers;
        request
    }

    /// Returns the action of a [`COMPLETED_ACTION_COOKIE`].
    pub(super) fn completed_action(&self, cookie: &str) -> Option<String> {
        let value = self.app.access.cookies.value_of(COMPLETED_ACTION_COOKIE, cookie)?;
        let path = percent_decode_str(value).decode_utf8().ok()?;
        (!path.is_empty()).then(|| path.into_owned())
    }

    /// Returns the cookie for a completed action. An empty `path` deletes the cookie.
    pub(super) fn completed_action_cookie(&self, path: &str) -> String {
        let max_age = if path.is_empty() {
            Duration::ZERO
        } else {
            COMPLETED_ACTION_LIFETIME
        };
        let cookies = &self.app.access.cookies;
        let mut cookie = cookies.cookie(COMPLETED_ACTION_COOKIE, path.to_owned());
        cookie.set_max_age(max_age);
        cookie.encoded().to_string()
    }

    /// Returns the cookie of a new session, or the status and message of the sign-in form.
    fn open_session(&self, client: IpAddr, form: &SignInForm) -> Result<Cookie<'static>, (StatusCode, Phrase)> {
        let (access, now) = (&self.app.access, Timestamp::now());
        let key = form.key.trim();
        let caller = access.authenticate_key(key, now);
        access
            .check_rate_limit(caller.as_ref().map_err(AuthError::clone), client)
            .map_err(|limited| {
                let wait = limited.retry_after();
                let message = phrase!("Too many attempts. The key was not checked. Wait {wait} s and try again.");
                (StatusCode::TOO_MANY_REQUESTS, message)
            })?;
        let caller = caller.map_err(|error| {
            tracing::info!(%client, "sign-in failed");
            sign_in_error(error)
        })?;
        tracing::info!(identity = caller.principal.name, key.id = caller.id, %client, "signed in");
        let remember = form.remember.is_some();
        (access.open_session(key.as_bytes(), remember, now)).map_err(sign_in_error)
    }
}

fn sign_in_error(error: AuthError) -> (StatusCode, Phrase) {
    let message = match error {
        AuthError::Invalid | AuthError::Missing => phrase!("Unknown API key."),
        AuthError::Expired(_) => phrase!("This API key has expired. Ask an admin for a new one."),
        error => error.phrase(),
    };
    (StatusCode::UNAUTHORIZED, message)
}
