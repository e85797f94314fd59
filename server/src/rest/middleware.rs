//! The layers around the API routes. Each route checks its required role itself, and reads the
//! request body after that (`route.rs`).

use super::{Error, request::InProcess, response::untranslated_json, translation::language_of};
use crate::{
    auth::{
        authentication::{AuthResult, sends_alerts},
        signature,
    },
    http::{
        client_ip::ClientIp,
        cors,
        headers::{CachePolicy, Compressible},
        load_limits::{ResponsePermit, Streamed},
    },
    replies::pagerduty,
    state::AppState,
};
use axum::{
    Extension, Router,
    extract::{Request, State},
    middleware::{Next, from_fn, from_fn_with_state},
    response::{IntoResponse as _, Response},
};
use governor::{DefaultDirectRateLimiter, Quota, RateLimiter};
use http::HeaderMap;
use hyper::body::Body as _;
use std::{
    any::Any,
    num::NonZeroU32,
    sync::Arc,
    time::{Duration, Instant},
};
use tower::{ServiceBuilder, util::option_layer};
use tower_http::{
    catch_panic::CatchPanicLayer,
    request_id::{MakeRequestUuid, PropagateRequestIdLayer, SetRequestIdLayer},
};

/// Header of requests that an open page sends without its user, because objects have changed.
const PAGE_RELOAD: &str = "x-opsdeck-reload";

/// Requests that anybody can send are logged at most this often. The metrics count all.
const LOGGED_REFUSALS_PER_SECOND: NonZeroU32 = NonZeroU32::new(5).expect("not zero");
/// Limits the texts in the log that clients choose.
const MAX_LOGGED_CHARS: usize = 256;

/// Adds the layers for requests from the network.
pub fn with_public_layers(routes: Router, app: &AppState) -> Router {
    let cors_layer = app.access.cors.clone().map(|cors| from_fn_with_state(cors, cors::cors));
    let refusal_log = Arc::new(RateLimiter::direct(Quota::per_second(LOGGED_REFUSALS_PER_SECOND)));
    routes.layer(
        // The first layer is the outermost.
        ServiceBuilder::new()
            .layer(SetRequestIdLayer::x_request_id(MakeRequestUuid))
            .layer(PropagateRequestIdLayer::x_request_id())
            .layer(from_fn_with_state(app.clone(), authenticate))
            .layer(from_fn_with_state((app.clone(), refusal_log), log_request))
            // Before the rate limit, because preflight requests have no API key.
            .layer(option_layer(cors_layer))
            .layer(from_fn(write_error_body))
            .layer(CatchPanicLayer::custom(panic_handler(app)))
            .layer(from_fn_with_state(app.clone(), check_rate_limit)),
    )
}

/// Adds the layers for requests that the dashboard's pages make in process. The page has
/// authenticated the caller and counted against the rate limit.
pub fn with_internal_layers(routes: Router, app: &AppState) -> Router {
    routes.layer(
        ServiceBuilder::new()
            .layer(SetRequestIdLayer::x_request_id(MakeRequestUuid))
            .layer(Extension(InProcess))
            .layer(from_fn(write_error_body))
            .layer(CatchPanicLayer::custom(panic_handler(app))),
    )
}

/// Adds the caller and the client's address to the request.
async fn authenticate(State(app): State<AppState>, mut request: Request, next: Next) -> Response {
    let (caller, client) = app.access.identify(&request).await;
    request.extensions_mut().insert(caller);
    request.extensions_mut().insert(client);
    next.run(request).await
}

/// Writes the access log, one line per request as upstream does, and the request metrics. Never
/// logs credentials and queries.
///
/// `TraceLayer` cannot sample by caller and status, because its response hook lacks the request.
async fn log_request(
    State((app, refusal_log)): State<(AppState, Arc<DefaultDirectRateLimiter>)>,
    Extension(auth): Extension<AuthResult>,
    Extension(ClientIp(client)): Extension<ClientIp>,
    request: Request,
    next: Next,
) -> Response {
    let start = Instant::now();
    let (method, uri) = (request.method().clone(), request.uri().clone());
    let request_id = request_id(request.headers()).to_owned();
    let response = next.run(request).await;
    let (method, status, duration) = (method.as_str(), response.status().as_u16(), start.elapsed());
    app.metrics.requests.record(method, status, duration);
    if (auth.0.is_err() || status == 429) && refusal_log.check().is_err() {
        return response;
    }
    let (role, identity, key_id) = match &auth.0 {
        Ok(caller) => (caller.role_name(), &*caller.principal.name, &*caller.id),
        Err(_) => ("-", "-", "-"),
    };
    tracing::info!(
        method = truncated(method),
        path = truncated(uri.path()),
        status,
        duration = ?Duration::from_micros(duration.as_micros() as u64),
        role,
        identity,
        key.id = key_id,
        %client,
        request.id = request_id,
        "request"
    );
    response
}

/// Writes the JSON body of an [`Error`], which contains the request id.
async fn write_error_body(request: Request, next: Next) -> Response {
    let (request_id, language) = (request_id(request.headers()).to_owned(), language_of(request.uri()));
    let mut response = next.run(request).await;
    if let Some(error) = response.extensions_mut().remove::<Error>() {
        error.log(&request_id);
        let (mut parts, _) = response.into_parts();
        let (json_parts, body) = untranslated_json(&error.body(&request_id, language))
            .unwrap_or_default()
            .into_parts();
        parts.headers.extend(json_parts.headers);
        response = Response::from_parts(parts, body);
    }
    CachePolicy::NoStore.apply(response.headers_mut());
    response
}

fn panic_handler(app: &AppState) -> impl Fn(Box<dyn Any + Send>) -> Response + Clone + Send + Sync + 'static {
    let panics = app.metrics.requests.panics.clone();
    move |panic| {
        panics.inc();
        Error::panic(&*panic).into_response()
    }
}

async fn check_rate_limit(
    State(app): State<AppState>,
    Extension(auth): Extension<AuthResult>,
    Extension(ClientIp(client)): Extension<ClientIp>,
    request: Request,
    next: Next,
) -> Result<Response, Error> {
    // Alertmanager drops alerts after a 429. Their route has limits of its own, which answer 503.
    let has_credentials = auth.caller().is_ok() || request.headers().contains_key(signature::HEADER);
    if has_credentials && sends_alerts(request.method(), request.uri()) {
        return Ok(next.run(request).await);
    }
    if let Ok(caller) = auth.caller()
        && request.headers().contains_key(PAGE_RELOAD)
    {
        app.access.limits.check_reload(&caller.id)?;
    }
    if request.uri().path().starts_with(pagerduty::PREFIX) {
        // The route counts a request as anonymous if its signature is wrong.
        app.access.limits.check_token(client)?;
    } else {
        app.access.check_rate_limit(auth.caller(), client)?;
    }
    let permit = app.load_limits.open_response(&auth).await.map_err(Error::too_many)?;
    let is_read = request.method().is_safe();
    let mut response = next.run(request).await;
    // A write has happened, so its client must get the response.
    if is_read {
        response = app.load_limits.hold(&auth, response).map_err(Error::too_many)?;
    }
    // Exports and event streams have limits of their own.
    let extensions = response.extensions();
    let is_list = extensions.get::<Streamed>().is_some() && extensions.get::<ResponsePermit>().is_none();
    if is_list || response.body().size_hint().exact().is_some() {
        response.extensions_mut().insert(permit);
    }
    response.extensions_mut().insert(Compressible);
    Ok(response)
}

/// Returns the id that the client or the layers above have added to the request.
pub(super) fn request_id(headers: &HeaderMap) -> &str {
    let id = headers.get("x-request-id").and_then(|id| id.to_str().ok());
    id.map(truncated).unwrap_or_default()
}

/// Returns the start of a text that a client has chosen, for the log.
pub(super) fn truncated(text: &str) -> &str {
    match text.char_indices().nth(MAX_LOGGED_CHARS) {
        Some((end, _)) => &text[..end],
        None => text,
    }
}
