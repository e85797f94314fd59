//! Limits for expensive requests: CPU-bound work, and responses that clients read for a long time.

use super::{Error, request::ApiRequest};
use crate::http::load_limits::{MAX_EXPORTS_PER_KEY, READ_TIMEOUT, ResponsePermit, Team};
use axum::response::Response;
use opsdeck_api::phrase;
use opsdeck_resources::Kind;
use opsdeck_store::catalog::Snapshot;
use tokio::{sync::OwnedSemaphorePermit, task::spawn_blocking, time::timeout};

/// A trait object, because tokio compiles its task again for each type of closure.
type Work = dyn FnOnce(&ApiRequest) -> Result<Response, Error> + Send;

// === impl ApiRequest ===

impl ApiRequest {
    pub(super) fn team(&self) -> Team {
        Team::of(&self.caller)
    }

    /// Runs CPU-bound work on a thread that serves no other requests.
    pub(super) async fn run_blocking(
        self,
        work: impl FnOnce(&Self) -> Result<Response, Error> + Send + 'static,
    ) -> Result<Response, Error> {
        self.run_boxed(Box::new(work)).await
    }

    /// Runs CPU-bound work like [`Self::run_blocking`], for a handler that continues afterwards.
    pub(super) async fn prepare_blocking<T: Send + 'static>(
        self,
        work: impl FnOnce(&Self) -> Result<T, Error> + Send + 'static,
    ) -> Result<(Self, T), Error> {
        let permit = self.acquire_thread().await?;
        let prepared = spawn_blocking(move || {
            let _permit = permit;
            work(&self).map(|result| (self, result))
        });
        prepared.await.map_err(Error::internal)?
    }

    async fn run_boxed(self, work: Box<Work>) -> Result<Response, Error> {
        let permit = self.acquire_thread().await?;
        let response = spawn_blocking(move || {
            // Held until the work ends, even if the client disconnects.
            let _permit = permit;
            work(&self)
        });
        response.await.map_err(Error::internal)?
    }

    /// Like [`Self::conditional`], for responses that are computed from all objects of a kind.
    pub(super) async fn report(
        self,
        kinds: &'static [Kind],
        render: impl FnOnce(&Self, &Snapshot) -> Result<Response, Error> + Send + 'static,
    ) -> Result<Response, Error> {
        self.run_blocking(move |request| request.conditional(kinds, |snapshot| render(request, snapshot)))
            .await
    }

    /// Returns the permit for an export.
    pub(super) fn start_export(&self) -> Result<ResponsePermit, Error> {
        let permit = self.app.load_limits.exports.acquire(&self.caller.id);
        permit.map(ResponsePermit::new).ok_or_else(|| {
            Error::too_many(phrase!(
                "too many exports: an API key or person can have {MAX_EXPORTS_PER_KEY} at a time, wait until one has finished"
            ))
        })
    }

    async fn acquire_thread(&self) -> Result<[OwnedSemaphorePermit; 2], Error> {
        let permits = self.app.load_limits.threads.acquire(&self.team()).await;
        permits.ok_or_else(|| {
            Error::unavailable("too many searches, sorted lists, reports and exports at the same time; try again")
        })
    }
}

/// Ends a request that only reads at its deadline. A streamed body can take longer.
pub(super) async fn within_deadline<T>(response: impl Future<Output = T>) -> Result<T, Error> {
    timeout(READ_TIMEOUT, response).await.map_err(|_| {
        let seconds = READ_TIMEOUT.as_secs();
        Error::unavailable(phrase!(
            "the request needs more than {seconds} seconds; select less, or try again"
        ))
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use axum::response::IntoResponse as _;
    use http::{StatusCode, header::RETRY_AFTER};

    #[tokio::test(start_paused = true)]
    async fn endless_read_names_the_deadline() {
        let error = within_deadline(std::future::pending::<()>()).await.unwrap_err();
        assert_eq!(error.status(), StatusCode::SERVICE_UNAVAILABLE);
        assert!(error.message().contains("more than 30 seconds"));
        assert!(error.into_response().headers().contains_key(RETRY_AFTER));
    }
}
