//! Browser sessions.

use crate::{
    auth::authentication::{API_KEY, AuthMethod, AuthResult},
    http::headers::with_cookies,
    rest::{Error, json::Json, request::ApiRequest},
    state::AppState,
};
use axum::{
    Extension,
    extract::State,
    response::{IntoResponse as _, Response},
};
use http::{HeaderMap, HeaderValue, StatusCode};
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
        AuthMethod::Session | AuthMethod::Reply => {
            return Err(Error::unauthorized("missing API key in X-API-Key header"));
        }
        // The session would outlive the token.
        AuthMethod::Token => {
            return Err(Error::forbidden(
                "a token cannot be exchanged for a session: send it with each request",
            ));
        }
        AuthMethod::Dev => return Ok(StatusCode::NO_CONTENT.into_response()),
        AuthMethod::Key => {}
    }
    let key = headers.get(API_KEY).map(HeaderValue::as_bytes).unwrap_or_default();
    let remember = body.remember.unwrap_or_default();
    let cookie = request.app.access.open_session(key, remember, request.now)?;
    Ok(with_cookies(StatusCode::NO_CONTENT.into_response(), [cookie]))
}

/// End the session
///
/// The session cookie becomes invalid on all replicas.
#[utoipa::path(delete, path = "/session", responses((status = 204, description = "The session has ended")))]
pub(crate) async fn delete_session(State(app): State<AppState>, caller: Option<Extension<AuthResult>>) -> Response {
    if let Some(Extension(AuthResult(Ok(caller)))) = caller {
        app.end_session(&caller).await;
    }
    with_cookies(StatusCode::NO_CONTENT.into_response(), [app.access.cookies.clear()])
}
