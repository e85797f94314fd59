//! Event stream in the browser.

use super::{Change, Connection, Live};
use crate::{
    base::{
        client::{API_ROOT, Api, ApiError, parse_json},
        page::PageContext,
        session::reload_for_new_user,
    },
    components::{
        data::refresh::{RETRY_DELAY, Refresh},
        text::time::Clock,
    },
};
use futures_util::{
    StreamExt as _,
    future::{Either, abortable, select},
    stream::select_all,
};
use gloo_net::eventsource::futures::EventSource;
use gloo_timers::future::{IntervalStream, TimeoutFuture};
use leptos::{prelude::*, task::spawn_local};
use opsdeck_api::{
    Query,
    approval::APPROVALS,
    kinds::{KINDS, KindInfo},
    whoami::WhoAmI,
};
use serde::Deserialize;
use serde_json::Value;
use std::{future::ready, mem, pin::pin, time::Duration};

/// Maximum time until the first event of a stream.
const CONNECT_TIMEOUT_MS: u32 = 5_000;
/// The server sends a heartbeat every 10 seconds.
const HEARTBEAT_TIMEOUT_MS: u32 = 18_000;
const MIN_RECONNECT_DELAY_MS: u32 = 1_000;
const MAX_RECONNECT_DELAY_MS: u32 = 30_000;
/// Number of connections that browsers open to a server with HTTP/1.1.
const MAX_CONNECTIONS: usize = 6;
/// Changes within this time cause one reload.
const RELOAD_DELAY: Duration = Duration::from_millis(1_500);

/// Interval of reloads while the page is hidden, for the number of pending approvals in the title
/// of the tab.
const HIDDEN_RELOAD_INTERVAL: Duration = Duration::from_secs(60);

/// Reads the event stream and reloads the data of the page.
#[derive(Clone)]
struct EventClient {
    live: Live,
    refresh: Refresh,
    clock: Clock,
    api: Api,
    base: String,
    version: String,
    key_id: String,
    last_event_id: StoredValue<String>,
    pending: StoredValue<Vec<Change>>,
}

/// Data of an event. Each type of event has some of these fields.
#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct EventData {
    kind: String,
    version: String,
    key_id: String,
    data_as_of: Option<String>,
}

/// Keeps an event stream open while the page is visible.
pub(crate) fn connect(user: &WhoAmI) {
    let stream = EventClient {
        live: expect_context(),
        refresh: expect_context(),
        clock: Clock::current(),
        api: Api::current(),
        base: expect_context::<PageContext>().base,
        version: user.server.version.clone(),
        key_id: user.key_id.clone(),
        last_event_id: StoredValue::new(user.server.revision.clone()),
        pending: StoredValue::default(),
    };
    let is_visible = RwSignal::new(!document().hidden());
    let listener = window_event_listener_untyped("visibilitychange", move |_| is_visible.set(!document().hidden()));
    on_cleanup(move || listener.remove());
    Effect::new(move || {
        if !is_visible.get() {
            let live = stream.live;
            live.connection.set(Connection::Closed);
            let reload = move || live.changes.set(vec![Change::Kind(&APPROVALS)]);
            let interval = set_interval_with_handle(reload, HIDDEN_RELOAD_INTERVAL);
            on_cleanup(move || {
                if let Ok(interval) = interval {
                    interval.clear();
                }
            });
            return;
        }
        let (task, handle) = abortable(stream.clone().run());
        spawn_local(async move {
            let _ = task.await;
        });
        on_cleanup(move || handle.abort());
    });
}

// === impl EventClient ===

impl EventClient {
    /// Reconnects until the session ends.
    async fn run(self) {
        let mut delay = MIN_RECONNECT_DELAY_MS;
        loop {
            let was_announced = self.receive(&mut delay).await;
            if !was_announced {
                self.set_lost();
            }
            // Jitter keeps the pages of all users from reconnecting at once.
            let jitter = 0.5 + js_sys::Math::random();
            if self.has_session_ended((f64::from(delay) * jitter) as u32).await {
                // The page stays open while the renewal waits for the user to stop typing.
                self.set_lost();
                return;
            }
            delay = (delay * 2).min(MAX_RECONNECT_DELAY_MS);
        }
    }

    /// Sends a request in each interval until the server responds. `EventSource` does not expose
    /// the HTTP status. If the session has ended, the response has status 401.
    ///
    /// A request on a broken connection gets neither a response nor an error. The next request does
    /// not wait for it, and uses another connection.
    async fn has_session_ended(&self, interval_ms: u32) -> bool {
        let api = &self.api;
        let requests = IntervalStream::new(interval_ms)
            .map(move |()| async move { api.fork(false).get::<Value>("/whoami").await })
            .buffer_unordered(MAX_CONNECTIONS);
        let mut responses = pin!(requests.filter(|result| {
            let has_failed = result.as_ref().is_err_and(ApiError::is_temporary);
            if has_failed {
                self.set_lost();
            }
            ready(!has_failed)
        }));
        matches!(responses.next().await, Some(Err(error)) if error.status == 401)
    }

    fn set_lost(&self) {
        if !matches!(self.live.connection.get_untracked(), Connection::Lost(_)) {
            let now = self.clock.now_untracked();
            self.live.connection.set(Connection::Lost(now));
        }
    }

    /// Handles events until the stream ends. Returns true if the server announced the end with
    /// `bye`.
    async fn receive(&self, reconnect_delay: &mut u32) -> bool {
        let query =
            Query::parse("journal=true&fleet=true&health=true").with("lastEventId", &self.last_event_id.get_value());
        let url = format!("{}{API_ROOT}{}", self.base, query.on("/events"));
        let Ok(mut source) = EventSource::new(&url) else {
            return false;
        };
        let names = [
            "hello",
            "heartbeat",
            "change",
            "journal",
            "fleet",
            "health",
            "reset",
            "bye",
            "error",
        ];
        let events = names.map(|name| source.subscribe(name));
        let mut events = select_all(events.into_iter().flatten());
        let mut timeout_ms = CONNECT_TIMEOUT_MS;
        loop {
            let timeout = TimeoutFuture::new(timeout_ms);
            let Either::Left((Some(Ok((name, event))), _)) = select(events.next(), timeout).await else {
                return false;
            };
            timeout_ms = HEARTBEAT_TIMEOUT_MS;
            let data: EventData = event
                .data()
                .as_string()
                .and_then(|text| parse_json(&text).ok())
                .unwrap_or_default();
            match name.as_str() {
                "hello" => {
                    *reconnect_delay = MIN_RECONNECT_DELAY_MS;
                    reload_for_new_user(&self.key_id, &data.key_id);
                    self.live.has_new_version.set(data.version != self.version);
                    self.live.connection.set(Connection::Open);
                    self.set_data_as_of(data.data_as_of);
                }
                "heartbeat" => self.set_data_as_of(data.data_as_of),
                "change" => self.schedule_reload(KindInfo::find(&data.kind).map(Change::Kind)),
                "journal" => self.schedule_reload([Change::Routes(&["/changes", "/workloads", "/overview"])]),
                "fleet" => self.schedule_reload([Change::Routes(&["/fleet"])]),
                "health" => self.schedule_reload([Change::Routes(&["/workloads", "/overview", "/diagnosis"])]),
                "reset" => self.schedule_reload(KINDS.iter().copied().map(Change::Kind)),
                "bye" => return true,
                _ => return false,
            }
            let id = event.last_event_id();
            if !id.is_empty() {
                self.last_event_id.set_value(id);
            }
        }
    }

    fn set_data_as_of(&self, data_as_of: Option<String>) {
        // An unchanged value would make screen readers repeat the notice.
        if self.live.data_as_of.get_untracked() != data_as_of {
            self.live.data_as_of.set(data_as_of);
        }
    }

    /// Reloads the affected data after a short delay, together with later changes.
    fn schedule_reload(&self, changes: impl IntoIterator<Item = Change>) {
        let is_scheduled = self.pending.with_value(|pending| !pending.is_empty());
        self.pending.update_value(|pending| pending.extend(changes));
        if is_scheduled {
            return;
        }
        let delay = if untrack(|| self.refresh.has_failed()) {
            RETRY_DELAY
        } else {
            RELOAD_DELAY
        };
        let (live, pending) = (self.live, self.pending);
        set_timeout(
            move || {
                let changes = pending.try_update_value(mem::take).unwrap_or_default();
                live.changes.set(changes);
            },
            delay,
        );
    }
}
