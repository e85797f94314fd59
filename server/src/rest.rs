//! The REST API under `/api/v1`. `routes.rs` lists every operation with its required role; the
//! other modules are shared by all routes.

mod abbreviation;
mod approval_items;
mod approval_list;
mod csv;
mod error;
mod fallback;
mod freshness;
mod incidents;
mod items;
mod json;
mod limits;
mod links;
mod listing;
mod middleware;
mod params;
mod parts;
mod path;
mod questions;
mod request;
mod response;
mod route;
mod routes;
mod scope;
mod shown;
mod translation;
mod write;

pub use error::Error;
pub use middleware::{with_internal_layers, with_public_layers};
pub use path::{is_api, normalized, strip_base_path};
pub use routes::{
    health::{health_routes, metrics_routes},
    openapi::document,
};
pub(crate) use translation::translate;

use crate::state::AppState;
use axum::Router;
use std::sync::LazyLock;

/// Returns the API as a router. Authentication happens before, in `middleware`.
pub fn router(app: AppState) -> Router {
    // Building the routes also builds all their schemas, and the tests start hundreds of servers.
    static ROUTES: LazyLock<Router<AppState>> = LazyLock::new(|| {
        let routes = Router::from(routes::routes()).method_not_allowed_fallback(fallback::method_not_allowed);
        Router::new()
            .nest(route::PREFIX, routes)
            .fallback(fallback::unknown_path)
    });
    ROUTES.clone().with_state(app)
}
