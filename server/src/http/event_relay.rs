//! Converts changes of the catalog to server-sent events, once for all clients with the same
//! namespaces.

use crate::{
    auth::authentication::Caller,
    http::shares::{Share, Shares},
};
use bytes::Bytes;
use opsdeck_api::{access::Scope, stream::StreamEvent};
use opsdeck_resources::Kind;
use opsdeck_store::catalog::{Catalog, RowChange, Since};
use serde_json::{Value, json};
use std::{
    collections::{HashMap, HashSet},
    mem,
    sync::{Arc, Mutex, OnceLock, PoisonError},
    time::Duration,
};
use tokio::{
    sync::{
        broadcast::{Receiver, Sender},
        watch,
    },
    task::JoinHandle,
    time::sleep,
};

/// Changes of an object within this time are merged into one event.
const MERGE_DELAY: Duration = Duration::from_millis(100);
/// With more changed objects, a `reset` event tells clients to reload.
const MAX_MERGED_CHANGES: usize = 256;
/// With larger items too, because a client that lags behind keeps the items of its batches.
const MAX_MERGED_BYTES: usize = 1 << 20;
/// Maximum number of batches that a client may lag behind.
const MAX_LAG: usize = 64;
/// Maximum number of streams. Lower than the connection limit, so that other requests still get
/// through.
const MAX_STREAMS: usize = 1024;

/// The state that all event streams share.
#[derive(Debug)]
pub struct EventRelay {
    updates: Sender<Arc<Update>>,
    streams: Shares,
    /// Started by the first client.
    relay: OnceLock<JoinHandle<()>>,
}

/// The changes after a revision, for all scopes.
#[derive(Debug)]
pub(crate) struct Update {
    catalog: Arc<Catalog>,
    from: u64,
    /// The batch of a limited scope is created by the first stream that asks for it.
    batches: Mutex<HashMap<Scope, Arc<EventBatch>>>,
}

/// Merged changes, oldest first, one per object.
#[derive(Debug)]
pub(crate) struct EventBatch {
    pub events: Vec<Event>,
    /// Revision of the last change.
    pub up_to: u64,
}

#[derive(Debug)]
pub(crate) struct Event {
    /// None for a `reset` event, which no filter of a stream applies to.
    pub change: Option<RowChange>,
    /// The text. An item is a part of its own, which all streams share with the catalog.
    pub parts: Vec<Bytes>,
}

// === impl EventRelay ===

impl Default for EventRelay {
    fn default() -> Self {
        Self {
            updates: Sender::new(MAX_LAG),
            streams: Shares::new(MAX_STREAMS),
            relay: OnceLock::new(),
        }
    }
}

impl EventRelay {
    /// Returns the permit for a stream, or None if the caller's team has its share.
    pub(crate) fn acquire(&self, caller: &Caller) -> Option<Share> {
        self.streams.take(caller, 1)
    }

    pub(crate) fn subscribe(&self, catalog: &Arc<Catalog>) -> Receiver<Arc<Update>> {
        self.relay.get_or_init(|| {
            // Subscribes before reading the revision, so that no change is missed in between.
            let published = catalog.subscribe();
            let revision = catalog.snapshot().revision();
            tokio::spawn(relay(catalog.clone(), published, revision, self.updates.clone()))
        });
        self.updates.subscribe()
    }
}

/// Sends all changes after `revision` to the clients.
async fn relay(
    catalog: Arc<Catalog>,
    mut published: watch::Receiver<u64>,
    mut revision: u64,
    updates: Sender<Arc<Update>>,
) {
    while published.changed().await.is_ok() {
        sleep(MERGE_DELAY).await;
        published.mark_unchanged();
        let batch = EventBatch::since(&catalog, &Scope::Cluster, Some(revision));
        let from = mem::replace(&mut revision, batch.up_to);
        // A row can become visible in a scope without an event for the whole cluster.
        let snapshot = catalog.snapshot();
        if !batch.events.is_empty() || Kind::listed().any(|(kind, _)| snapshot.revision_of(kind) > from) {
            let update = Update {
                catalog: catalog.clone(),
                from,
                batches: Mutex::new(HashMap::from([(Scope::Cluster, Arc::new(batch))])),
            };
            // Fails only if there are no streams.
            let _ = updates.send(Arc::new(update));
        }
    }
}

// === impl Update ===

impl Update {
    /// Returns the events of a scope, or None if nothing has changed in it.
    pub(crate) fn batch(&self, scope: &Scope) -> Option<Arc<EventBatch>> {
        let mut batches = self.batches.lock().unwrap_or_else(PoisonError::into_inner);
        let create = || Arc::new(EventBatch::since(&self.catalog, scope, Some(self.from)));
        let batch = batches.entry(scope.clone()).or_insert_with(create);
        (!batch.events.is_empty()).then(|| batch.clone())
    }
}

// === impl EventBatch ===

impl EventBatch {
    /// Returns the changes of a scope after a revision. A `reset` event replaces them if there are
    /// too many, if they are no longer available, or if the revision is None.
    pub(crate) fn since(catalog: &Catalog, scope: &Scope, revision: Option<u64>) -> Self {
        let epoch = catalog.snapshot().epoch();
        let merged = revision.and_then(|revision| match catalog.changes_in(scope, revision) {
            Since::Changes(changes) => Self::merge(epoch, revision, changes),
            Since::Gap => None,
        });
        merged.unwrap_or_else(|| {
            let up_to = catalog.snapshot_of(scope.clone()).revision();
            let reset = StreamEvent::Reset {
                epoch: format!("{epoch:08x}"),
                revision: up_to,
            };
            let parts = vec![format_event(&reset, Some(event_id(epoch, up_to)))];
            let events = vec![Event { change: None, parts }];
            Self { events, up_to }
        })
    }

    /// Merges the changes after the revision `from`. Returns None if there are too many.
    fn merge(epoch: u64, from: u64, changes: Vec<RowChange>) -> Option<Self> {
        let up_to = changes.last().map_or(from, |change| change.revision);
        let mut seen = HashSet::new();
        let newest_first = changes.into_iter().rev().filter(|change| {
            let object = (change.kind, change.namespace.clone(), change.name.clone());
            change.kind.info().is_some() && seen.insert(object)
        });
        let merged: Vec<_> = newest_first.collect();
        let bytes: usize = merged.iter().map(RowChange::item_bytes).sum();
        if merged.len() > MAX_MERGED_CHANGES || bytes > MAX_MERGED_BYTES {
            return None;
        }
        let mut next_revision = u64::MAX;
        let events = merged.into_iter().map(|change| {
            // The id is a revision whose changes have all been sent, so that resuming misses
            // nothing.
            let id = change.revision - u64::from(change.revision == next_revision);
            next_revision = change.revision;
            Event {
                parts: format_change(&event_id(epoch, id), &change),
                change: Some(change),
            }
        });
        let mut events: Vec<_> = events.collect();
        events.reverse();
        Some(Self { events, up_to })
    }
}

/// Returns the id of the state at a revision. The epoch differs between processes.
pub(crate) fn event_id(epoch: u64, revision: u64) -> String {
    format!("{epoch:08x}-{revision}")
}

/// Returns the revision of an event id, or None if the id is from another process.
pub(crate) fn revision_of(epoch: u64, id: &str) -> Option<u64> {
    let revision = id.trim().strip_prefix(&format!("{epoch:08x}-"))?;
    revision.parse().ok()
}

/// Formats a [`StreamEvent::Change`] without copying its item.
fn format_change(id: &str, change: &RowChange) -> Vec<Bytes> {
    let start = format!(
        r#"{{"kind":"{}","namespace":{},"name":{},"deleted":{},"item":"#,
        change.kind,
        Value::from(&*change.namespace),
        Value::from(&*change.name),
        change.item.is_none(),
    );
    vec![
        format!("event: change\nid: {id}\ndata: {start}").into(),
        change.item.clone().unwrap_or(Bytes::from_static(b"null")),
        Bytes::from_static(b"}\n\n"),
    ]
}

/// Formats an event (<https://html.spec.whatwg.org/multipage/server-sent-events.html>).
pub(crate) fn format_event(event: &StreamEvent, id: Option<String>) -> Bytes {
    let event = json!(event);
    let name = event["event"].as_str().unwrap_or_default();
    let id = id.map(|id| format!("id: {id}\n")).unwrap_or_default();
    format!("event: {name}\n{id}data: {}\n\n", event["data"]).into()
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use std::collections::BTreeMap;

    const EPOCH: u64 = 7;

    fn change(revision: u64, name: &str, item: Option<usize>) -> RowChange {
        RowChange {
            revision,
            kind: Kind::Issue,
            namespace: "shop".into(),
            name: name.into(),
            item: item.map(|item| item.to_string().into()),
        }
    }

    /// Parses name, item and id of an event.
    fn read(event: &Event) -> (String, Value, u64) {
        let text = String::from_utf8(event.parts.concat()).unwrap();
        let lines: Vec<_> = text.lines().collect();
        assert_eq!((lines[0], lines[3]), ("event: change", ""));
        let data: Value = serde_json::from_str(lines[2].strip_prefix("data: ").unwrap()).unwrap();
        let id = revision_of(EPOCH, lines[1].strip_prefix("id: ").unwrap()).unwrap();
        assert_eq!(data["deleted"], data["item"].is_null());
        (data["name"].as_str().unwrap().to_owned(), data["item"].clone(), id)
    }

    #[test]
    fn event_id_of_other_process_is_invalid() {
        for (id, revision) in [("00000007-12", Some(12)), ("00000008-12", None), ("7-12", None)] {
            assert_eq!(revision_of(EPOCH, id), revision, "{id}");
        }
    }

    #[test]
    fn names_are_escaped() {
        let batch = EventBatch::merge(EPOCH, 0, vec![change(1, "a\"\nb", None)]).unwrap();
        assert_eq!(read(&batch.events[0]), ("a\"\nb".into(), Value::Null, 1));
    }

    #[test]
    fn too_many_changes_are_not_merged() {
        let changes = |count: usize| (0..count).map(|index| change(1, &index.to_string(), None));
        assert!(EventBatch::merge(EPOCH, 0, changes(MAX_MERGED_CHANGES).collect()).is_some());
        assert!(EventBatch::merge(EPOCH, 0, changes(MAX_MERGED_CHANGES + 1).collect()).is_none());
    }

    #[test]
    fn too_large_changes_are_not_merged() {
        let large = |name: &str| RowChange {
            item: Some(vec![b'1'; MAX_MERGED_BYTES / 2].into()),
            ..change(1, name, None)
        };
        assert!(EventBatch::merge(EPOCH, 0, ["a", "b"].map(large).into()).is_some());
        assert!(EventBatch::merge(EPOCH, 0, ["a", "b", "c"].map(large).into()).is_none());
    }

    proptest! {
        /// A client that reconnects after any event has the same state as one that stayed
        /// connected.
        #[test]
        fn resumed_stream_misses_nothing(
            steps in prop::collection::vec((0_u64..2, 0_u8..4, any::<bool>()), 1..24),
            gathered in 0_usize..24,
            cut in 0_usize..24,
        ) {
            let mut revision = 1;
            let changes: Vec<_> = steps.iter().enumerate().map(|(index, (step, name, exists))| {
                revision += step;
                change(revision, &format!("issue-{name}"), exists.then_some(index))
            }).collect();
            let item = |change: &RowChange| change.item.as_ref().map_or(Value::Null, |item| serde_json::from_slice(item).unwrap());
            let expected: BTreeMap<_, _> = changes.iter().map(|change| (change.name.to_string(), item(change))).collect();
            let merge = |from: u64, up_to: u64| {
                let range = changes.iter().filter(|change| change.revision > from && change.revision <= up_to);
                EventBatch::merge(EPOCH, from, range.cloned().collect()).unwrap().events
            };
            // The relay merges complete revisions.
            let first = merge(0, changes[gathered.min(changes.len() - 1)].revision);
            let (mut known, mut last) = (BTreeMap::new(), 0);
            for event in first.iter().take(cut) {
                let (name, item, id) = read(event);
                known.insert(name, item);
                prop_assert!(id >= last);
                last = id;
            }
            known.extend(merge(last, revision).iter().map(read).map(|(name, item, _)| (name, item)));
            prop_assert_eq!(known, expected);
        }
    }
}
