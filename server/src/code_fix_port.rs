//! The only port that the pod of a coding agent can reach. Any replica serves it.
//!
//! The port shares its process with the pager, so everything that a pod can cause is bounded: its
//! connections, its requests in progress, their bodies and their time.

mod pod;
mod relay;

use crate::{
    http::listen::{ConnectionLimits, Listener},
    state::AppState,
    telemetry::metrics::ConnectionMetrics,
};
use axum::{
    Router,
    body::{Body, to_bytes},
    response::{IntoResponse, Response},
    routing::{get, post},
};
use bytes::Bytes;
use http::{HeaderMap, StatusCode, header};
use jiff::Timestamp;
use opsdeck_api::access::Scope;
use opsdeck_code_fixes::{
    protocol::{ARCHIVE_PATH, CLAIM_PATH, Holder, RESULT_PATH, Token},
    queue::NO_AGENT,
    record::StoredRun,
    run::{Run, State, Unexpected},
    settings::Agent,
};
use opsdeck_controllers::code_fixes::{self, ChangeError, Runner};
use opsdeck_domain::storage::cipher::Cipher;
use opsdeck_resources::{AIInsight, Address, Typed as _};
use opsdeck_store::{catalog::Snapshot, lock};
use serde_json::json;
use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex},
    time::Duration,
};
use tokio::{
    net::TcpListener,
    sync::{OwnedSemaphorePermit, Semaphore},
    time::timeout,
};

const MAX_CONNECTIONS: usize = 64;
const MAX_REQUESTS: usize = 16;
/// Keeps one run from taking the places of all teams.
const MAX_REQUESTS_PER_RUN: usize = 4;
const BODY_TIMEOUT: Duration = Duration::from_secs(30);
/// The time until the write of another replica is in the catalog.
const CATALOG_TIMEOUT: Duration = Duration::from_secs(5);

#[derive(Debug)]
struct Port {
    app: AppState,
    runner: Arc<Runner>,
    places: Arc<Semaphore>,
    places_of_runs: Mutex<BTreeMap<Address, Arc<Semaphore>>>,
    /// Parsed JSON and diffs take several times the memory of their text, so they take turns.
    computation: Arc<Semaphore>,
}

/// An authenticated request, which holds its places until it is dropped.
struct Call {
    port: Arc<Port>,
    cipher: Cipher,
    stored: StoredRun,
    _places: [OwnedSemaphorePermit; 2],
}

/// An error response, in the form that the clients of all three model APIs print.
#[derive(Debug)]
struct Rejection(StatusCode, String);

/// Serves until the shutdown has started.
pub async fn serve(app: AppState, runner: Arc<Runner>, socket: TcpListener) {
    let listener = Listener {
        socket,
        tls: None,
        limits: ConnectionLimits {
            max_connections: MAX_CONNECTIONS,
            ..ConnectionLimits::default()
        },
        metrics: ConnectionMetrics::default(),
    };
    let shutdown = app.shutdown.started.clone().cancelled_owned();
    let model_path = format!("/v1{}", runner.model.url.api().path());
    let other_path = format!("Opsdeck relays only POST {model_path}, the API of its chart value model.url");
    let port = Port {
        app,
        runner,
        places: Arc::new(Semaphore::new(MAX_REQUESTS)),
        places_of_runs: Mutex::default(),
        computation: Arc::new(Semaphore::new(1)),
    };
    let router = Router::new()
        .route(CLAIM_PATH, post(pod::claim))
        .route(ARCHIVE_PATH, get(pod::archive))
        .route(RESULT_PATH, post(pod::take_result))
        .route(&model_path, post(relay::relay))
        .fallback(async move || Rejection(StatusCode::NOT_FOUND, other_path))
        .with_state(Arc::new(port));
    listener.serve(router, shutdown).await;
}

// === impl Port ===

impl Port {
    /// Checks the token before the body is read. With `is_claimed`, waits until this replica knows
    /// of the claim.
    async fn admit(self: Arc<Self>, headers: &HeaderMap, holder: Holder, is_claimed: bool) -> Result<Call, Rejection> {
        let cipher = code_fixes::cipher(&self.runner.fixes).await;
        let cipher = cipher.ok_or_else(|| Rejection::unavailable("the key that signs fixes cannot be read"))?;
        let value = |name: &str| headers.get(name)?.to_str().ok();
        let text = value("x-api-key").or_else(|| value("authorization")?.strip_prefix("Bearer "));
        let token = text.and_then(|text| Token::verify(text, holder, &cipher));
        let token = token.ok_or_else(|| Rejection(StatusCode::UNAUTHORIZED, "the token is not valid here".into()))?;
        let places = self.take_places(token.address())?;
        let find = |snapshot: &Snapshot| {
            let object = snapshot.object::<AIInsight>(&token.address());
            let stored = StoredRun::read(object.filter(|object| token.is_for(object))?, &cipher)?;
            (!is_claimed || !matches!(stored.run.state, State::Requested { .. })).then_some(stored)
        };
        let Some(stored) = self.app.catalog.wait_for(Scope::Cluster, CATALOG_TIMEOUT, find).await else {
            return Err(Rejection::unavailable("the run is deleted, or no pod has claimed it"));
        };
        Ok(Call {
            port: self,
            cipher,
            stored,
            _places: places,
        })
    }

    fn take_places(&self, run: Address) -> Result<[OwnedSemaphorePermit; 2], Rejection> {
        let mut of_runs = lock(&self.places_of_runs);
        of_runs.retain(|_, places| Arc::strong_count(places) > 1);
        let of_run = (of_runs.entry(run)).or_insert_with(|| Arc::new(Semaphore::new(MAX_REQUESTS_PER_RUN)));
        let take = |places: &Arc<Semaphore>| {
            let busy = |_| {
                Rejection(
                    StatusCode::TOO_MANY_REQUESTS,
                    "too many requests at the same time".into(),
                )
            };
            places.clone().try_acquire_owned().map_err(busy)
        };
        Ok([take(of_run)?, take(&self.places)?])
    }

    async fn compute<T: Send + 'static>(&self, work: impl FnOnce() -> T + Send + 'static) -> Result<T, Rejection> {
        let turn = self.computation.clone().acquire_owned().await;
        let result = tokio::task::spawn_blocking(move || {
            // The work goes on if the client disconnects.
            let _turn = turn;
            work()
        });
        result.await.map_err(Rejection::unavailable)
    }
}

// === impl Call ===

impl Call {
    fn require_working(&self) -> Result<(), Rejection> {
        if !self.stored.run.is_working() {
            return Err(Rejection(StatusCode::FORBIDDEN, "the run has ended".into()));
        }
        Ok(())
    }

    fn agent(&self) -> Result<&Agent, Rejection> {
        let (namespace, repository) = (self.stored.object.namespace(), &self.stored.run.repository);
        let agent = self.port.runner.settings.agent_at(namespace, repository);
        agent.ok_or_else(|| Rejection(StatusCode::FORBIDDEN, NO_AGENT.into()))
    }

    async fn change<T>(&self, change: impl Fn(&mut Run) -> Result<T, Unexpected>) -> Result<T, Rejection> {
        // The catalog has the earlier writes of this request, which spares a conflict.
        let latest = self
            .port
            .app
            .catalog
            .snapshot()
            .object(&self.stored.object.address())
            .cloned();
        let latest = latest.and_then(|object| StoredRun::read(&object, &self.cipher));
        let stored = latest.filter(|latest| latest.id() == self.stored.id());
        let (stored, writer) = (
            stored.ok_or(ChangeError::Unexpected(Unexpected::Changed))?,
            &self.port.app.writer,
        );
        Ok(code_fixes::change(writer, stored, &self.cipher, Timestamp::now(), change).await?)
    }
}

async fn read_body(body: Body, max_bytes: usize) -> Result<Bytes, Rejection> {
    match timeout(BODY_TIMEOUT, to_bytes(body, max_bytes)).await {
        Ok(Ok(bytes)) => Ok(bytes),
        Ok(Err(_)) => Err(Rejection(
            StatusCode::PAYLOAD_TOO_LARGE,
            format!("the request is incomplete, or larger than {} KiB", max_bytes >> 10),
        )),
        Err(_) => Err(Rejection(
            StatusCode::REQUEST_TIMEOUT,
            "the request arrives too slowly".into(),
        )),
    }
}

// === impl Rejection ===

impl Rejection {
    fn unavailable(reason: impl ToString) -> Self {
        Self(StatusCode::SERVICE_UNAVAILABLE, reason.to_string())
    }

    fn invalid(reason: impl ToString) -> Self {
        Self(StatusCode::BAD_REQUEST, reason.to_string())
    }
}

impl IntoResponse for Rejection {
    fn into_response(self) -> Response {
        let body = json!({"type": "error", "error": {"type": "opsdeck_error", "message": self.1}});
        (self.0, [(header::CONTENT_TYPE, "application/json")], body.to_string()).into_response()
    }
}

impl From<ChangeError> for Rejection {
    fn from(error: ChangeError) -> Self {
        match error {
            ChangeError::Unexpected(_) | ChangeError::Record(_) => Self(StatusCode::CONFLICT, error.to_string()),
            // The error can have internal addresses.
            ChangeError::Write(error) => {
                tracing::warn!(%error, "the run of a coding agent cannot be stored");
                Self::unavailable("the run cannot be stored at present")
            }
        }
    }
}

impl From<opsdeck_gitops::Error> for Rejection {
    fn from(error: opsdeck_gitops::Error) -> Self {
        match error {
            opsdeck_gitops::Error::Refused(reason) => Self(StatusCode::FAILED_DEPENDENCY, reason.into()),
            opsdeck_gitops::Error::Unavailable(reason) => Self::unavailable(reason),
        }
    }
}
