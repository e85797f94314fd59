//! Browser sessions.

use crate::{
    auth::authentication::{API_KEY, AuthMethod, AuthResult},
    rest::{Error, json::Json, request::ApiRequest},
    state::AppState,
};
use axum::{Extension, body::Body, extract::State, response::Response};
use cookie::Cookie;
use http::{HeaderMap, HeaderValue, StatusCode, header};
use opsdeck_api::request::SessionBody;

/// Create a session
///
/// Returns a session cookie for the API key in `X-API-Key`.
#[utoipa::path(post, path = "/session", responses((status = 204, description = "`Set-Cookie` has the session")))]
pub(crate) async fn create_session(
    request: ApiRequest,
    headers: HeaderMap,
    Json(body): Json<SessionBody>,
) -> Result<Response, Error> {
    match request.caller.via {
        // A session cannot extend itself.
        AuthMethod::Session => return Err(Error::unauthorized("missing API key in X-API-Key header")),
        // The session would outlive the token.
        AuthMethod::Token => {
            return Err(Error::forbidden(
                "a token cannot be exchanged for a session: send it with each request",
            ));
        }
        AuthMethod::Dev => return Ok(no_content(None)),
        AuthMethod::Key => {}
    }
    let key = headers.get(API_KEY).map(HeaderValue::as_bytes).unwrap_or_default();
    let cookie = request
        .app
        .access
        .open_session(key, body.remember.unwrap_or_default(), request.now)?;
    Ok(no_content(Some(&cookie)))
}

/// End the session
///
/// The session cookie becomes invalid on all replicas.
#[utoipa::path(delete, path = "/session", responses((status = 204, description = "The session has ended")))]
pub(crate) async fn delete_session(State(app): State<AppState>, caller: Option<Extension<AuthResult>>) -> Response {
    if let Some(Extension(AuthResult(Ok(caller)))) = caller {
        app.end_session(&caller).await;
    }
    no_content(Some(&app.access.cookies.clear()))
}

fn no_content(cookie: Option<&Cookie<'_>>) -> Response {
    let mut response = Response::new(Body::empty());
    *response.status_mut() = StatusCode::NO_CONTENT;
    if let Some(value) = cookie.and_then(|cookie| HeaderValue::try_from(cookie.to_string()).ok()) {
        response.headers_mut().insert(header::SET_COOKIE, value);
    }
    response
}
