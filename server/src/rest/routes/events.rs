//! `GET /events`: streams changes as server-sent events.

use crate::{
    auth::authentication::Caller,
    http::{
        event_relay::{Event, EventBatch, Update, event_id, format_event, revision_of},
        shares::Share,
    },
    rest::{Error, freshness::data_as_of, request::ApiRequest},
    state::AppState,
};
use axum::{
    body::Body,
    response::{IntoResponse as _, Response},
};
use bytes::Bytes;
use futures_util::stream;
use http::HeaderMap;
use jiff::Timestamp;
use opsdeck_api::{access::Scope, phrase, stream::StreamEvent};
use opsdeck_controllers::remediation::Latest;
use opsdeck_domain::views::workloads::fingerprint;
use opsdeck_resources::{Kind, moment};
use std::{
    collections::{BTreeSet, VecDeque},
    convert::Infallible,
    mem,
    sync::Arc,
    time::Duration,
};
use tokio::{
    sync::{broadcast::Receiver, watch},
    time::{Instant, Interval, MissedTickBehavior, interval_at, sleep_until},
};

/// Interval for checking the access of the caller and the state of the source.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// Heartbeats every 10 seconds keep proxies from closing idle connections, and show pages that the
/// server responds.
const CHECKS_PER_HEARTBEAT: u32 = 10;
/// Limits how often a stream searches the journal.
const JOURNAL_PAUSE: Duration = Duration::from_millis(200);

/// An open stream.
struct EventStream {
    app: AppState,
    caller: Arc<Caller>,
    scope: Scope,
    kinds: BTreeSet<Kind>,
    /// An empty set matches all namespaces.
    namespaces: BTreeSet<String>,
    updates: Receiver<Arc<Update>>,
    epoch: u64,
    /// Revision up to which all changes were sent or filtered out.
    sent_revision: u64,
    pending: VecDeque<Bytes>,
    is_finished: bool,
    checks: Interval,
    check_count: u32,
    is_disconnected: bool,
    /// None unless the client has asked for the event `journal`.
    journal: Option<JournalWatch>,
    /// None unless a caller with a cluster-wide role has asked for the event `fleet`.
    fleet: Option<watch::Receiver<Option<Timestamp>>>,
    /// None unless the client has asked for the event `health`.
    diagnoses: Option<watch::Receiver<Latest>>,
    /// The fingerprint of the workloads at the last event `health`.
    health: Option<u64>,
    _permit: Share,
}

struct JournalWatch {
    changes: watch::Receiver<()>,
    /// Version of the newest entry that the caller may see.
    newest: Option<u64>,
    paused_until: Instant,
}

/// Stream changes (server-sent events)
#[utoipa::path(
    get,
    path = "/events",
    params(
        ("kinds" = Option<String>, Query, description = "Kinds of custom resources, separated by commas. The default is all."),
        ("namespace" = Option<Vec<String>>, Query),
        ("journal" = Option<bool>, Query, description = "Sends the event `journal` when `GET /changes` has new items or verdicts."),
        ("fleet" = Option<bool>, Query, description = "Sends the event `fleet` when another cluster has changed. Needs a cluster-wide role."),
        ("health" = Option<bool>, Query, description = "Sends the event `health` after the first diagnosis, and when a workload or a node has another health or other replicas."),
        ("lastEventId" = Option<String>, Query, description = "Replaces the header `Last-Event-ID` in the first request."),
    ),
    responses((status = 200, content_type = "text/event-stream", body = StreamEvent)),
)]
pub(crate) async fn watch_events(request: ApiRequest, headers: HeaderMap) -> Result<Response, Error> {
    let kinds = parse_kinds(request.params.get("kinds"))?;
    let permit = request.app.events.acquire(&request.caller);
    let permit =
        permit.ok_or_else(|| Error::unavailable("too many event streams are open; close some or try again later"))?;
    // The query parameter is for clients that cannot set the header.
    let last = match headers.get("last-event-id") {
        Some(id) => Some(id.to_str().unwrap_or_default()),
        None => request.params.get("lastEventId"),
    };
    let event_stream = EventStream::open(&request, kinds, permit, last);
    let body = Body::from_stream(stream::unfold(event_stream, EventStream::next));
    // Without the second header, nginx buffers the response.
    let headers = [("content-type", "text/event-stream"), ("x-accel-buffering", "no")];
    Ok((headers, body).into_response())
}

/// Returns the event id of the current state. A stream that starts with it misses no later change.
pub(in crate::rest) fn last_event_id(request: &ApiRequest) -> String {
    let snapshot = request.snapshot();
    event_id(snapshot.epoch(), snapshot.revision())
}

/// Parses the `kinds` parameter. An unknown kind is an error, because its stream would stay silent.
fn parse_kinds(names: Option<&str>) -> Result<BTreeSet<Kind>, Error> {
    let all = || Kind::listed().map(|(kind, _)| kind);
    let Some(names) = names else {
        return Ok(all().collect());
    };
    let parse = |name: &str| {
        all().find(|kind| kind.as_str() == name).ok_or_else(|| {
            let known = all().map(Kind::as_str).collect::<Vec<_>>().join(", ");
            Error::invalid("kinds", phrase!("kinds: {name:?} is not one of {known}"))
        })
    };
    names.split(',').map(str::trim).map(parse).collect()
}

async fn journal_changed(watch: Option<&mut JournalWatch>) -> Option<()> {
    let watch = watch?;
    sleep_until(watch.paused_until).await;
    watch.changes.changed().await.ok()
}

// === impl EventStream ===

impl EventStream {
    /// `last` is the id of the last event that the client received.
    fn open(request: &ApiRequest, kinds: BTreeSet<Kind>, permit: Share, last: Option<&str>) -> Self {
        let app = request.app.clone();
        // Subscribes before taking the snapshot, so that no change is missed in between.
        let (catalog, scope) = (request.unrestricted_catalog(), request.scope());
        let updates = app.events.subscribe(catalog);
        let snapshot = request.snapshot();
        let (epoch, revision) = (snapshot.epoch(), snapshot.revision());
        let missed = last.map(|id| EventBatch::since(catalog, &scope, revision_of(epoch, id)));
        let data_as_of = data_as_of(&*app.source);
        let hello = StreamEvent::Hello {
            epoch: format!("{epoch:08x}"),
            revision,
            version: env!("CARGO_PKG_VERSION").into(),
            server_time: moment::format(request.now),
            key_id: request.caller.id.to_string(),
            data_as_of: data_as_of.map(moment::format),
        };
        // A resuming client must not store this id before it has received the missed changes.
        let id = last.is_none().then(|| event_id(epoch, revision));
        let mut checks = interval_at(Instant::now() + CHECK_INTERVAL, CHECK_INTERVAL);
        checks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        app.metrics.events.open.inc();
        let mut event_stream = Self {
            app,
            caller: request.caller.clone(),
            scope,
            kinds,
            namespaces: request.params.get_all("namespace"),
            updates,
            epoch,
            sent_revision: if missed.is_some() { 0 } else { revision },
            pending: VecDeque::from([format_event(&hello, id)]),
            is_finished: false,
            checks,
            check_count: 0,
            is_disconnected: data_as_of.is_some(),
            journal: (request.params.flag("journal") == Some(true)).then(|| JournalWatch {
                changes: request.app.journal.subscribe(),
                newest: None,
                paused_until: Instant::now(),
            }),
            fleet: (request.params.flag("fleet") == Some(true) && request.scope() == Scope::Cluster)
                .then(|| request.app.fleet.subscribe()),
            diagnoses: (request.params.flag("health") == Some(true)).then(|| request.app.latest.clone()),
            health: None,
            _permit: permit,
        };
        event_stream.check_journal();
        if let Some(missed) = missed {
            event_stream.queue(&missed);
        }
        event_stream
    }

    /// Returns the next part of the stream.
    async fn next(mut self) -> Option<(Result<Bytes, Infallible>, Self)> {
        let shutdown = self.app.shutdown.started.clone();
        while self.pending.is_empty() && !self.is_finished {
            tokio::select! {
                update = self.updates.recv() => match update {
                    Ok(_) if !self.has_access() => self.end(),
                    Ok(update) => {
                        if let Some(batch) = update.batch(&self.scope) {
                            self.queue(&batch);
                        }
                    }
                    // The client is too slow. It resumes from its last id.
                    Err(_) => {
                        self.app.metrics.events.cut.inc();
                        return None;
                    }
                },
                Some(()) = journal_changed(self.journal.as_mut()) => self.check_journal(),
                Some(()) = async { self.fleet.as_mut()?.changed().await.ok() } => {
                    self.pending.push_back(format_event(&StreamEvent::Fleet {}, None));
                }
                Some(()) = async { self.diagnoses.as_mut()?.changed().await.ok() } => self.check_health().await,
                () = shutdown.cancelled() => self.end(),
                _ = self.checks.tick() => self.check(),
            }
        }
        let event = self.pending.pop_front()?;
        Some((Ok(event), self))
    }

    /// Queues the events that the client wants and has not received.
    fn queue(&mut self, batch: &EventBatch) {
        let is_wanted = |event: &&Event| {
            event.change.as_ref().is_none_or(|change| {
                change.revision > self.sent_revision
                    && self.kinds.contains(&change.kind)
                    && (self.namespaces.is_empty() || self.namespaces.contains(&*change.namespace))
            })
        };
        let wanted = batch.events.iter().filter(is_wanted);
        self.pending.extend(wanted.flat_map(|event| &event.parts).cloned());
        self.sent_revision = self.sent_revision.max(batch.up_to);
    }

    /// Announces new entries. Those of other namespaces cause no event.
    fn check_journal(&mut self) {
        let Some(watch) = &mut self.journal else { return };
        let entries = self.app.journal.entries(|change| {
            let namespace = &change.resource.namespace;
            self.scope.contains(namespace) && (self.namespaces.is_empty() || self.namespaces.contains(namespace))
        });
        let newest = entries.iter().map(|entry| entry.version).max();
        watch.paused_until = Instant::now() + JOURNAL_PAUSE;
        if mem::replace(&mut watch.newest, newest) < newest {
            self.pending.push_back(format_event(&StreamEvent::Journal {}, None));
        }
    }

    /// Announces a change of health. One in another namespace causes no event.
    async fn check_health(&mut self) {
        let (observed, scope, namespaces) = (self.app.observed(), self.scope.clone(), self.namespaces.clone());
        let is_selected = move |it: &str| scope.contains(it) && (namespaces.is_empty() || namespaces.contains(it));
        let health = tokio::task::spawn_blocking(move || observed.map(|it| fingerprint(&it, is_selected)));
        let health = health.await.unwrap_or_default();
        if mem::replace(&mut self.health, health) != health {
            self.pending.push_back(format_event(&StreamEvent::Health {}, None));
        }
    }

    fn has_access(&self) -> bool {
        self.app.access.is_still_valid(&self.caller, Timestamp::now())
    }

    /// Ends the stream if the caller has lost access. Sends a heartbeat regularly, and when the
    /// source was disconnected or reconnected.
    fn check(&mut self) {
        self.check_count += 1;
        let data_as_of = data_as_of(&*self.app.source);
        let was_disconnected = mem::replace(&mut self.is_disconnected, data_as_of.is_some());
        if !self.has_access() {
            self.end();
        } else if self.check_count.is_multiple_of(CHECKS_PER_HEARTBEAT) || self.is_disconnected != was_disconnected {
            let id = event_id(self.epoch, self.sent_revision);
            let heartbeat = StreamEvent::Heartbeat {
                data_as_of: data_as_of.map(moment::format),
            };
            // The comment is for proxies, and the event for scripts, which cannot see comments.
            self.pending.push_back(Bytes::from_static(b":\n"));
            self.pending.push_back(format_event(&heartbeat, Some(id)));
        }
    }

    /// Sends a `bye` event and ends the stream.
    fn end(&mut self) {
        // Random, so that clients do not reconnect at the same time.
        let retry_after_ms = 500 + getrandom::u32().unwrap_or_default() % 2500;
        self.pending
            .push_back(format_event(&StreamEvent::Bye { retry_after_ms }, None));
        self.is_finished = true;
    }
}

impl Drop for EventStream {
    fn drop(&mut self) {
        self.app.metrics.events.open.dec();
    }
}
