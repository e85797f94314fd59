//! Tracks whether a list has the latest changes of its objects.
//!
//! After an outage, each watch waits for its own backoff. The API server can respond again long
//! before the objects are current.

use crate::client::retry::OnThrottled;
use http::{Request, Response};
use kube::{Client, client::Body};
use std::{sync::Arc, time::Duration};
use tokio::{sync::watch, time::Instant};
use tower::service_fn;

/// A resumed watch first sends the missed changes, and does not mark their end.
const CATCH_UP_TIME: Duration = Duration::from_secs(2);

#[derive(Clone, Default)]
pub(super) struct Freshness(watch::Sender<State>);

#[derive(Default)]
struct State {
    /// True from a failure until the next complete list.
    was_interrupted: bool,
    /// The first of the failures between which no watch has worked.
    failing_since: Option<Instant>,
    /// The first accepted watch since the last failure.
    accepted_at: Option<Instant>,
}

impl State {
    fn is_watching(&self) -> bool {
        self.accepted_at.is_some_and(|time| time.elapsed() >= CATCH_UP_TIME)
    }
}

impl Freshness {
    pub(super) fn is_current(&self) -> bool {
        let state = self.0.borrow();
        !state.was_interrupted || state.is_watching()
    }

    /// Returns the time for which no watch has worked.
    pub(super) fn failure_time(&self) -> Duration {
        let state = self.0.borrow();
        match state.failing_since {
            Some(since) if !state.is_watching() => since.elapsed(),
            _ => Duration::ZERO,
        }
    }

    pub(super) fn set_listed(&self) {
        self.0.send_modify(|state| {
            state.was_interrupted = false;
            state.accepted_at = None;
        });
    }

    pub(super) fn set_interrupted(&self) {
        self.0.send_modify(|state| {
            if state.is_watching() || state.failing_since.is_none() {
                state.failing_since = Some(Instant::now());
            }
            state.was_interrupted = true;
            state.accepted_at = None;
        });
    }

    /// Returns a client that notes accepted and throttled watches. kube has no events for those.
    pub(super) fn observe(&self, client: Client) -> Client {
        let freshness = self.clone();
        let service = service_fn(move |request| freshness.clone().send(client.clone(), request));
        Client::new(service, "default")
    }

    async fn send(self, client: Client, mut request: Request<Body>) -> kube::Result<Response<Body>> {
        let query = request.uri().query().unwrap_or_default();
        if !query.split('&').any(|pair| pair == "watch=true") {
            return client.send(request).await;
        }
        let freshness = self.clone();
        let on_throttled = OnThrottled(Arc::new(move || freshness.set_interrupted()));
        request.extensions_mut().insert(on_throttled);
        let response = client.send(request).await?;
        if response.status().is_success() {
            self.0.send_modify(|state| {
                state.accepted_at.get_or_insert_with(Instant::now);
            });
        }
        Ok(response)
    }
}
