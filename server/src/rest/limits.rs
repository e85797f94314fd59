//! Limits for expensive requests: CPU-bound work, and responses that clients read for a long time.

use super::{Error, request::ApiRequest};
use crate::http::load_limits::{MAX_EXPORTS_PER_KEY, ResponsePermit, WAIT_TIMEOUT};
use axum::response::Response;
use opsdeck_resources::Kind;
use opsdeck_store::catalog::Snapshot;
use std::sync::Arc;
use tokio::{
    sync::{OwnedSemaphorePermit, Semaphore},
    task::spawn_blocking,
    time::timeout,
};

/// A trait object, because tokio compiles its task again for each type of closure.
type Work = dyn FnOnce(&ApiRequest) -> Result<Response, Error> + Send;

// === impl ApiRequest ===

impl ApiRequest {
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
        let permit = acquire_thread(&self.app.load_limits.threads).await?;
        let prepared = spawn_blocking(move || {
            let _permit = permit;
            work(&self).map(|result| (self, result))
        });
        prepared.await.map_err(Error::internal)?
    }

    async fn run_boxed(self, work: Box<Work>) -> Result<Response, Error> {
        let permit = acquire_thread(&self.app.load_limits.threads).await?;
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
            Error::too_many(format!(
                "too many exports: an API key or person can have {MAX_EXPORTS_PER_KEY} at a time, wait until one has finished"
            ))
        })
    }
}

async fn acquire_thread(threads: &Arc<Semaphore>) -> Result<OwnedSemaphorePermit, Error> {
    match timeout(WAIT_TIMEOUT, threads.clone().acquire_owned()).await {
        Ok(Ok(permit)) => Ok(permit),
        _ => Err(Error::unavailable(
            "too many searches, sorted lists, reports and exports at the same time; try again",
        )),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use axum::response::IntoResponse as _;
    use http::{StatusCode, header::RETRY_AFTER};

    #[tokio::test(start_paused = true)]
    async fn work_without_free_thread_returns_503() {
        let threads = Arc::new(Semaphore::new(1));
        let taken = acquire_thread(&threads).await.unwrap();
        let error = acquire_thread(&threads).await.unwrap_err();
        assert_eq!(error.status(), StatusCode::SERVICE_UNAVAILABLE);
        assert!(error.into_response().headers().contains_key(RETRY_AFTER));
        let (waited, ()) = tokio::join!(acquire_thread(&threads), async { drop(taken) });
        assert!(waited.is_ok(), "a released permit goes to the next request");
    }
}
