//! The requests of a page to the REST API, in process.
//!
//! A page parses what it reads, which can take a hundred times the text. So pages with large data
//! are rendered in turns.

use crate::{
    auth::authentication::AuthResult,
    http::load_limits::{MAX_PARSED_BYTES, Team, is_costly_to_parse},
    state::AppState,
};
use axum::{Router, body::to_bytes, extract::Request};
use http::StatusCode;
use serde_json::json;
use tokio::sync::{OnceCell, OwnedSemaphorePermit};
use tower::ServiceExt as _;

const TOO_LARGE: &str = "the data is too large for a page; select less, or use the API";
const NO_TURN: &str = "too many pages with large objects at the same time; try again";

/// The turn of one page. Its first large response takes the turn, which ends on drop.
#[derive(Debug, Default)]
pub(super) struct Turn(OnceCell<[OwnedSemaphorePermit; 3]>);

impl Turn {
    /// Returns the response, once the page may parse it.
    pub(super) async fn admit(&self, app: &AppState, auth: &AuthResult, response: (u16, Vec<u8>)) -> (u16, Vec<u8>) {
        let Ok(caller) = auth.caller() else { return response };
        if !is_costly_to_parse(&response.1) {
            return response;
        }
        let team = Team::of(caller);
        let acquire = || async { app.load_limits.large_pages.acquire(&team, team.name()).await.ok_or(()) };
        match self.0.get_or_try_init(acquire).await {
            Ok(_) => response,
            Err(()) => unavailable(NO_TURN),
        }
    }
}

/// Sends a request to the API. Returns the status and the body of the response.
pub(super) async fn call_api(router: Router, auth: AuthResult, mut request: Request, target: String) -> (u16, Vec<u8>) {
    request.extensions_mut().insert(auth);
    match target.parse() {
        Ok(uri) => *request.uri_mut() = uri,
        Err(_) => return (StatusCode::NOT_FOUND.as_u16(), Vec::new()),
    }
    let Ok(response) = router.oneshot(request).await;
    let status = response.status().as_u16();
    match to_bytes(response.into_body(), MAX_PARSED_BYTES).await {
        Ok(body) => (status, body.into()),
        Err(_) => unavailable(TOO_LARGE),
    }
}

fn unavailable(message: &str) -> (u16, Vec<u8>) {
    let body = json!({ "message": message }).to_string();
    (StatusCode::SERVICE_UNAVAILABLE.as_u16(), body.into_bytes())
}
