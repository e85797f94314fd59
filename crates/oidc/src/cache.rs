//! Keeps the metadata and the keys of the provider, and limits how often they are loaded.

use crate::{
    Error,
    discovery::{self, Metadata},
    transport::Transport,
};
use jiff::{SignedDuration, Timestamp};
use openidconnect::IssuerUrl;
use std::{sync::Arc, time::Instant};
use tokio::sync::watch;

/// The pause between two loads that anybody can cause, for example with a forged key id.
pub(crate) const MIN_INTERVAL: SignedDuration = SignedDuration::from_secs(5);
/// A key that the provider has withdrawn is accepted for this long.
const REFRESH_INTERVAL: SignedDuration = SignedDuration::from_hours(1);
/// The last good keys outlast an outage, but blocking the provider must not preserve a stolen key.
const MAX_AGE: SignedDuration = SignedDuration::from_hours(24);

#[derive(Debug)]
pub(crate) struct Cache {
    issuer: IssuerUrl,
    transport: Transport,
    state: watch::Sender<State>,
}

#[derive(Debug, Default)]
struct State {
    last_success: Option<Load<Arc<Metadata>>>,
    /// Set only if the last load has failed.
    last_failure: Option<Load<Error>>,
    is_loading: bool,
}

#[derive(Debug)]
struct Load<T> {
    result: T,
    ended_at: Timestamp,
}

// === impl Cache ===

impl Cache {
    pub(crate) fn new(issuer: IssuerUrl, transport: Transport) -> Arc<Self> {
        Arc::new(Self {
            issuer,
            transport,
            state: watch::Sender::new(State::default()),
        })
    }

    pub(crate) fn issuer(&self) -> &IssuerUrl {
        &self.issuer
    }

    pub(crate) fn last_error(&self) -> Option<Error> {
        let state = self.state.borrow();
        state.last_failure.as_ref().map(|failure| failure.result.clone())
    }

    pub(crate) fn is_fresh(&self, now: Timestamp) -> bool {
        let state = self.state.borrow();
        state.last_failure.is_none() && state.metadata(REFRESH_INTERVAL, now).is_some()
    }

    /// Returns the last good metadata without waiting. Old metadata is replaced in the background.
    pub(crate) fn get(self: &Arc<Self>, now: Timestamp) -> Option<Arc<Metadata>> {
        let metadata = self.state.borrow().metadata(MAX_AGE, now)?;
        if !self.is_fresh(now) {
            self.start_load(MIN_INTERVAL, now);
        }
        Some(metadata)
    }

    /// Returns the result of a new load, or of one that has ended less than `interval` ago.
    pub(crate) async fn reload(
        self: &Arc<Self>,
        interval: SignedDuration,
        now: Timestamp,
    ) -> Result<Arc<Metadata>, Error> {
        let has_started = self.start_load(interval, now);
        // After a failure only one caller waits, so a provider that hangs holds up no others.
        let has_result = |state: &State| !state.is_loading || (!has_started && state.last_failure.is_some());
        let mut changes = self.state.subscribe();
        let state = changes.wait_for(has_result).await;
        let result = state.ok().and_then(|state| state.last_result());
        result.expect("the cache owns the sender, and a load has ended")
    }

    /// Loads in a task of its own, so that a client that disconnects cannot cancel the load.
    fn start_load(self: &Arc<Self>, interval: SignedDuration, now: Timestamp) -> bool {
        let is_started = self.state.send_if_modified(|state| {
            let is_due = state.is_due(interval, now);
            state.is_loading |= is_due;
            is_due
        });
        if is_started {
            tokio::spawn(self.clone().load(now));
        }
        is_started
    }

    async fn load(self: Arc<Self>, now: Timestamp) {
        let started = Instant::now();
        let result = discovery::load(self.issuer.clone(), &self.transport).await;
        let ended_at = now.checked_add(started.elapsed()).unwrap_or(now);
        match (&result, self.last_error()) {
            (Ok(_), None) => {}
            (Ok(_), Some(_)) => tracing::info!("the OpenID provider is available again"),
            (Err(error), Some(previous)) if error.to_string() == previous.to_string() => {}
            (Err(error), _) => tracing::warn!(%error, "the OpenID provider is unavailable"),
        }
        self.state
            .send_modify(|state| state.record(result.map(Arc::new), ended_at));
    }
}

// === impl State ===

impl State {
    fn metadata(&self, max_age: SignedDuration, now: Timestamp) -> Option<Arc<Metadata>> {
        let load = self.last_success.as_ref()?;
        (load.age(now) < max_age).then(|| load.result.clone())
    }

    fn last_result(&self) -> Option<Result<Arc<Metadata>, Error>> {
        let failure = self.last_failure.as_ref().map(|load| Err(load.result.clone()));
        failure.or_else(|| self.last_success.as_ref().map(|load| Ok(load.result.clone())))
    }

    fn is_due(&self, interval: SignedDuration, now: Timestamp) -> bool {
        let age = self.last_failure.as_ref().map(|load| load.age(now));
        let age = age.or_else(|| self.last_success.as_ref().map(|load| load.age(now)));
        !self.is_loading && age.is_none_or(|age| age >= interval)
    }

    fn record(&mut self, result: Result<Arc<Metadata>, Error>, ended_at: Timestamp) {
        self.is_loading = false;
        self.last_failure = None;
        match result {
            Ok(result) => self.last_success = Some(Load { result, ended_at }),
            Err(result) => self.last_failure = Some(Load { result, ended_at }),
        }
    }
}

// === impl Load ===

impl<T> Load<T> {
    /// Never negative, so that a clock that was set back does not stop the loads.
    fn age(&self, now: Timestamp) -> SignedDuration {
        now.duration_since(self.ended_at).abs()
    }
}
