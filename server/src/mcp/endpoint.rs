//! The endpoint `/mcp`, behind the authentication and the limits of the API.

use super::Agent;
use crate::{
    auth::authentication::AuthResult,
    http::{headers::quoted, origin, payload},
    rest::{self, Error},
    state::AppState,
};
use axum::{
    Extension, Router,
    body::Body,
    extract::{Request, State},
    middleware::{Next, from_fn_with_state},
    response::{IntoResponse as _, Response},
    routing::any,
};
use http::{HeaderValue, StatusCode, header};
use opsdeck_api::Role;
use serde_json::json;
use std::sync::Arc;

pub const PATH: &str = "/mcp";
/// The path of a resource follows this prefix (RFC 9728).
const METADATA_PREFIX: &str = "/.well-known/oauth-protected-resource";

const OFF: &str = "the MCP server is off: start Opsdeck with --mcp, or set mcp.enabled in the Helm chart";
const FOREIGN_ORIGIN: &str = "a page of another site cannot call /mcp: name its origin in --cors-allowed-origins";

/// Returns whether a path below the base path belongs to [`router`].
pub fn is_mcp(path: &str) -> bool {
    path == PATH || path.starts_with(METADATA_PREFIX) && path.ends_with(PATH)
}

/// Returns the routes of the MCP server. `api` is the REST API for requests in process.
pub fn router(app: AppState, api: Router) -> Router {
    let endpoint = Router::new().route(PATH, any(respond)).with_state((app.clone(), api));
    let endpoint = rest::with_public_layers(endpoint, &app).layer(from_fn_with_state(app.clone(), use_bearer_scheme));
    // Clients ask for the metadata without credentials, so the low limit of hosts must not apply.
    endpoint.fallback_service(any(metadata).with_state(app))
}

async fn respond(
    State((app, api)): State<(AppState, Router)>,
    Extension(auth): Extension<AuthResult>,
    request: Request,
) -> Result<Response, Error> {
    if !app.mcp {
        return Err(Error::not_found(OFF));
    }
    if (request.headers().get(header::ORIGIN)).is_some_and(|origin| !is_trusted(&app, origin)) {
        return Err(Error::forbidden(FOREIGN_ORIGIN));
    }
    let caller = auth.caller()?;
    if !caller.has_role(Role::Viewer) {
        return Err(Error::forbidden(
            "insufficient permissions: use a key with the agent role",
        ));
    }
    let origin = origin::of_server(&request, &app.access);
    let (parts, body) = request.into_parts();
    let body = payload::read_in_time(body, payload::MAX_BODY_BYTES).await?;
    let agent = Arc::new(Agent::new(app, api, caller.clone(), origin));
    let response = opsdeck_mcp::respond(agent, Request::from_parts(parts, body)).await;
    Ok(response.map(Body::from))
}

/// An origin that merely equals the `Host` header is not trusted, because DNS rebinding gives a
/// foreign page such an origin.
fn is_trusted(app: &AppState, origin: &HeaderValue) -> bool {
    let access = &app.access;
    access.public_origin.as_ref().is_some_and(|own| origin == own)
        || access.cors.as_ref().is_some_and(|cors| cors.names(origin))
}

/// Ignores the sessions of browsers, and tells clients without credentials how to get a token.
async fn use_bearer_scheme(State(app): State<AppState>, mut request: Request, next: Next) -> Response {
    request.headers_mut().remove(header::COOKIE);
    let origin = origin::of_server(&request, &app.access);
    let mut response = next.run(request).await;
    if response.status() == StatusCode::UNAUTHORIZED {
        let given = response.headers().get(header::WWW_AUTHENTICATE);
        let given = given.and_then(|challenge| challenge.to_str().ok());
        let mut challenge = given.unwrap_or(r#"Bearer realm="opsdeck""#).to_owned();
        if let Some(single_sign_on) = &app.access.single_sign_on {
            let url = format!("{origin}{}{METADATA_PREFIX}{PATH}", app.base_path);
            challenge += &format!(", resource_metadata={}", quoted(&url));
            let scopes = &single_sign_on.options.mcp_scopes;
            if !scopes.is_empty() {
                challenge += &format!(", scope={}", quoted(&scopes.join(" ")));
            }
        }
        if let Ok(challenge) = challenge.try_into() {
            response.headers_mut().insert(header::WWW_AUTHENTICATE, challenge);
        }
    }
    response
}

/// Names the provider whose tokens `/mcp` accepts.
async fn metadata(State(app): State<AppState>, request: Request) -> Response {
    let Some(single_sign_on) = app.access.single_sign_on.as_ref().filter(|_| app.mcp) else {
        return StatusCode::NOT_FOUND.into_response();
    };
    let settings = single_sign_on.provider.settings();
    let others = settings.scopes.iter().map(String::as_str);
    let scopes: Vec<_> = match single_sign_on.options.mcp_scopes.as_slice() {
        [] => ["openid"]
            .into_iter()
            .chain(others.filter(|scope| *scope != "openid"))
            .collect(),
        own => own.iter().map(String::as_str).collect(),
    };
    let metadata = json!({
        "resource": format!("{}{}{PATH}", origin::of_server(&request, &app.access), app.base_path),
        "resource_name": "Opsdeck",
        "authorization_servers": [settings.issuer],
        "scopes_supported": scopes,
        "bearer_methods_supported": ["header"],
    });
    ([(header::CONTENT_TYPE, "application/json")], metadata.to_string()).into_response()
}
