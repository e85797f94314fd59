//! The router of the server: health checks, the REST API, the MCP server and the dashboard.

use crate::{
    http::{
        cors,
        headers::{self, Compressible},
    },
    mcp, pages,
    replies::pagerduty,
    rest,
    state::AppState,
};
use axum::{
    Router,
    extract::{Request, State},
    middleware::{from_fn_with_state, map_response_with_state},
    response::Response,
};
use http::{Extensions, HeaderMap, StatusCode, Uri, Version};
use tower::{ServiceBuilder, ServiceExt as _, service_fn, util::option_layer};
use tower_http::{
    CompressionLevel,
    catch_panic::CatchPanicLayer,
    compression::{CompressionLayer, DefaultPredicate, Predicate as _, predicate::SizeAbove},
};

/// Smaller responses fit into one packet without compression.
const MIN_COMPRESSED_BYTES: u64 = 1024;

pub fn router(app: AppState) -> Router {
    let routes = rest::router(app.clone());
    let api = rest::with_public_layers(routes.clone(), &app);
    let cors_layer = app.access.cors.clone().map(|cors| from_fn_with_state(cors, cors::cors));
    let hooks = pagerduty::router(&app, routes.clone());
    let internal_api = rest::with_internal_layers(routes, &app);
    let agents = mcp::router(app.clone(), internal_api.clone());
    let pages = pages::router(app.clone(), internal_api).layer(option_layer(cors_layer));
    let site = rest::health_routes(app.clone()).merge(pages);

    // Paths are normalized before routing, so that the API accepts the same spellings as upstream.
    let base_path = app.base_path.clone();
    let dispatch = service_fn(move |mut request: Request| {
        let target = match without_base_path(&base_path, request.uri()) {
            Some(uri) => {
                let uri = rest::normalized(&uri).unwrap_or(uri);
                let router = match uri.path() {
                    path if rest::is_api(path) => &api,
                    path if mcp::is_mcp(path) => &agents,
                    path if path.starts_with(pagerduty::PREFIX) => &hooks,
                    _ => &site,
                };
                *request.uri_mut() = uri;
                Ok(router.clone())
            }
            None => Err(pages::outside_base_path(&base_path, request.uri())),
        };
        async move {
            match target {
                Ok(router) => router.oneshot(request).await,
                Err(response) => Ok(response),
            }
        }
    });

    let panics = app.metrics.requests.panics.clone();
    Router::new().fallback_service(dispatch).layer(
        // The first layer is the outermost.
        ServiceBuilder::new()
            .layer(map_response_with_state(app, add_security_headers))
            // Skips event streams, and assets that were compressed at build time.
            .layer(
                CompressionLayer::new()
                    .quality(CompressionLevel::Fastest)
                    .compress_when(
                        DefaultPredicate::new()
                            .and(SizeAbove::new(MIN_COMPRESSED_BYTES))
                            .and(is_compressible),
                    ),
            )
            // Catches panics of pages. The API has its own layer for panics.
            .layer(CatchPanicLayer::custom(move |_| {
                panics.inc();
                pages::internal_error()
            })),
    )
}

/// Returns the URI below the base path, which some proxies have removed already. Returns None for
/// the base path without a slash, and for requests without a path.
fn without_base_path(base_path: &str, uri: &Uri) -> Option<Uri> {
    if uri.path() == base_path {
        return None;
    }
    rest::strip_base_path(base_path, uri).or_else(|| rest::strip_base_path("", uri))
}

fn is_compressible(_: StatusCode, _: Version, _: &HeaderMap, extensions: &Extensions) -> bool {
    extensions.get::<Compressible>().is_some()
}

async fn add_security_headers<B>(State(app): State<AppState>, mut response: Response<B>) -> Response<B> {
    headers::add_security_headers(response.headers_mut(), app.access.tls);
    response
}
