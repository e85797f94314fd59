//! In-memory index of all objects: typed rows, filters, revisions and a change feed. Independent of
//! HTTP and of the source.

mod dependencies;
mod feed;
mod index;
mod order;
pub mod project;
mod row;
mod select;
mod sort;
mod table;
mod tables;
#[cfg(test)]
mod tests;

pub use feed::{RowChange, Since};
pub use row::{Projection, Row, RowKey};
pub use select::{Page, Selection};
pub use sort::{MAX_SORT_FIELDS, Sort, SortError, SortField};
pub use table::Table;
pub use tables::{Context, Indexed, Project, Tables};

use arc_swap::ArcSwap;
use bytes::Bytes;
use dependencies::{Dependencies, Dependency};
use feed::Feed;
use jiff::Timestamp;
use opsdeck_api::incident::NUMBER_LABEL;
use opsdeck_domain::incidents::numbers::IncidentNumbers;
use opsdeck_resources::{Address, Issue, Kind, Object, ObjectMeta, Typed as _};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{Arc, Mutex, MutexGuard, PoisonError},
};
use table::{ObjectId, RowUpdate};
use tokio::sync::watch;

/// Number of changes that are kept for resuming event streams.
const MAX_FEED_CHANGES: usize = 4096;
/// Number of rows that are computed before they are stored. Limits memory during a bulk load.
const ROWS_PER_CHUNK: usize = 1024;

/// The current index. Writes are serialized; readers use the last snapshot and never wait.
#[derive(Debug)]
pub struct Catalog {
    snapshot: ArcSwap<Snapshot>,
    writer: Mutex<Writer>,
    feed: Mutex<Feed>,
    published: watch::Sender<u64>,
    numbers: Mutex<IncidentNumbers>,
}

/// The state at one revision. Cheap to keep, because unchanged parts are shared between snapshots.
#[derive(Clone, Debug)]
pub struct Snapshot {
    epoch: u64,
    revision: u64,
    tables: Tables,
}

#[derive(Debug, Default)]
struct Writer {
    tables: Tables,
    dependencies: Dependencies,
    revision: u64,
}

/// Changes of objects, before their rows are computed.
#[derive(Debug, Default)]
struct Edit {
    upserted: BTreeSet<(Kind, ObjectId)>,
    deleted: BTreeSet<(Kind, ObjectId)>,
    /// Unchanged objects whose rows must be computed again.
    due: BTreeSet<(Kind, ObjectId)>,
}

// === impl Catalog ===

impl Catalog {
    /// Creates an empty catalog. Revisions are only comparable if `epoch` is equal, so it must
    /// differ between processes.
    pub fn new(epoch: u64) -> Self {
        Self {
            snapshot: ArcSwap::from_pointee(Snapshot {
                epoch,
                revision: 0,
                tables: Tables::default(),
            }),
            writer: Mutex::default(),
            feed: Mutex::new(Feed::new(MAX_FEED_CHANGES)),
            published: watch::Sender::new(0),
            numbers: Mutex::default(),
        }
    }

    /// Adds or updates objects. Ignores objects that are not newer than the stored ones.
    pub fn apply(&self, objects: Vec<Object>, now: Timestamp) {
        self.mark_numbers_used(&objects);
        self.edit(now, |tables| Edit {
            upserted: upsert(tables, objects),
            ..Edit::default()
        });
    }

    pub fn delete(&self, addresses: Vec<Address>, now: Timestamp) {
        self.edit(now, |tables| Edit {
            deleted: (addresses.into_iter())
                .map(|address| (address.kind, (address.namespace.into(), address.name.into())))
                .filter(|(kind, id)| tables.any_mut(*kind).remove(id))
                .collect(),
            ..Edit::default()
        });
    }

    /// Replaces all objects of a kind.
    pub fn reset(&self, kind: Kind, objects: Vec<Object>, now: Timestamp) {
        self.reset_namespace(kind, None, objects, now);
    }

    /// Replaces all objects of a kind in one namespace, or in all if `scope` is `None`.
    pub fn reset_namespace(&self, kind: Kind, scope: Option<&str>, objects: Vec<Object>, now: Timestamp) {
        self.mark_numbers_used(&objects);
        self.edit(now, |tables| {
            let kept: BTreeSet<_> = (objects.iter().filter(|object| object.kind() == kind))
                .map(|object| {
                    let meta = object.meta();
                    (
                        meta.namespace.clone().unwrap_or_default(),
                        meta.name.clone().unwrap_or_default(),
                    )
                })
                .collect();
            let deleted = (tables.any(kind).ids().into_iter())
                .filter(|(namespace, _)| scope.is_none_or(|scope| **namespace == *scope))
                .filter(|(namespace, name)| !kept.contains(&(namespace.to_string(), name.to_string())))
                .collect::<Vec<_>>();
            for id in &deleted {
                tables.any_mut(kind).remove(id);
            }
            tables.any_mut(kind).drop_newer_than(&objects);
            Edit {
                deleted: deleted.into_iter().map(|id| (kind, id)).collect(),
                upserted: upsert(tables, objects),
                ..Edit::default()
            }
        });
    }

    /// Recomputes rows that change at this time, for example because a snooze has expired.
    pub fn tick(&self, now: Timestamp) {
        self.edit(now, |tables| Edit {
            due: (Kind::ALL.iter())
                .flat_map(|&kind| tables.any(kind).due(now).into_iter().map(move |id| (kind, id)))
                .collect(),
            ..Edit::default()
        });
    }

    /// Returns the next time at which `tick` must be called.
    pub fn next_change(&self) -> Option<Timestamp> {
        self.snapshot().next_change()
    }

    pub fn snapshot(&self) -> Arc<Snapshot> {
        self.snapshot.load_full()
    }

    /// Notifies about new revisions. `changes_since` returns the changes.
    pub fn subscribe(&self) -> watch::Receiver<u64> {
        self.published.subscribe()
    }

    pub fn changes_since(&self, revision: u64) -> Since {
        lock(&self.feed).since(revision)
    }

    /// Returns a number for a new incident. It is unique if only the leader asks for numbers.
    pub fn next_incident_number(&self, now: Timestamp) -> String {
        lock(&self.numbers).take(now)
    }

    fn mark_numbers_used(&self, objects: &[Object]) {
        let mut numbers = lock(&self.numbers);
        for number in objects
            .iter()
            .filter_map(|object| Issue::of(object)?.label(NUMBER_LABEL))
        {
            numbers.mark_used(number);
        }
    }

    fn edit(&self, now: Timestamp, edit: impl FnOnce(&mut Tables) -> Edit) {
        let mut writer = lock(&self.writer);
        let before = self.snapshot();
        let edit = edit(&mut writer.tables);
        let changed = writer.project(&before, &edit, now);
        let revision = writer.revision;
        self.snapshot.store(Arc::new(Snapshot {
            epoch: before.epoch,
            revision,
            tables: writer.tables.clone(),
        }));
        if revision != before.revision {
            lock(&self.feed).push(revision, changed.len(), || writer.changes(&changed));
            self.published.send_replace(revision);
        }
    }
}

// === impl Snapshot ===

impl Snapshot {
    pub fn epoch(&self) -> u64 {
        self.epoch
    }

    pub fn revision(&self) -> u64 {
        self.revision
    }

    pub fn table<K: Indexed>(&self) -> &Table<K> {
        K::table(&self.tables)
    }

    /// Returns the addresses of all objects of a kind.
    pub fn addresses(&self, kind: Kind) -> Vec<Address> {
        let ids = self.tables.any(kind).ids();
        ids.iter().map(|id| address(kind, id)).collect()
    }

    pub fn metadata(&self, Address { kind, namespace, name }: &Address) -> Option<&ObjectMeta> {
        self.tables.any(*kind).metadata(namespace, name)
    }

    /// Returns the last revision in which an object of this kind changed.
    pub fn revision_of(&self, kind: Kind) -> u64 {
        self.tables.any(kind).revision()
    }

    /// Calls `visit` with the search text and the item of each row of a kind, newest first.
    pub fn for_each_row(&self, kind: Kind, visit: &mut dyn FnMut(&str, &Bytes)) {
        self.tables.any(kind).for_each_row(visit);
    }

    /// Returns the namespaces that have objects of a kind.
    pub fn namespaces(&self, kind: Kind) -> Vec<Arc<str>> {
        self.tables.any(kind).namespaces()
    }

    pub fn next_change(&self) -> Option<Timestamp> {
        Kind::ALL
            .iter()
            .filter_map(|&kind| self.tables.any(kind).next_change())
            .min()
    }

    /// Returns a context for values that are computed per request.
    pub fn context(&self, now: Timestamp) -> Context<'_> {
        Context::new(&self.tables, now)
    }
}

// === impl Writer ===

impl Writer {
    /// Recomputes new, changed and dependent rows. Returns the changes for the feed. Increases the
    /// revision if anything changed.
    fn project(&mut self, before: &Snapshot, edit: &Edit, now: Timestamp) -> Vec<(Kind, ObjectId)> {
        let mut changed: Vec<_> = edit.deleted.iter().cloned().collect();
        let mut kinds: BTreeSet<_> = edit.upserted.union(&edit.deleted).map(|(kind, _)| *kind).collect();
        let mut pending: Vec<_> = edit.upserted.union(&edit.due).cloned().collect();
        pending.extend(self.dependents(before, edit, &kinds));
        let active_instance = Arc::default();
        for rows in pending.chunks(ROWS_PER_CHUNK) {
            let projections: Vec<_> = (rows.iter())
                .map(|(kind, id)| {
                    let context = Context::new(&self.tables, now).with_active_instance(Arc::clone(&active_instance));
                    let projection = self.tables.any(*kind).compute(id, &context);
                    (projection, context.into_dependencies())
                })
                .collect();
            for ((kind, id), (projection, dependencies)) in rows.iter().zip(projections) {
                let Some(projection) = projection else { continue };
                self.dependencies.set(address(*kind, id), dependencies);
                let update = self.tables.any_mut(*kind).project(id, projection, now);
                let is_new = edit.upserted.contains(&(*kind, id.clone()));
                match update {
                    // The item in lists is unchanged, but the page of the object may differ.
                    RowUpdate::Unchanged | RowUpdate::IndexChanged if is_new => changed.push((*kind, id.clone())),
                    RowUpdate::Unchanged => {}
                    RowUpdate::IndexChanged => drop(kinds.insert(*kind)),
                    RowUpdate::ItemChanged => {
                        kinds.insert(*kind);
                        changed.push((*kind, id.clone()));
                    }
                }
            }
        }
        for (kind, id) in &edit.deleted {
            self.dependencies.set(address(*kind, id), Vec::new());
        }
        if !kinds.is_empty() {
            self.revision += 1;
        }
        for kind in kinds {
            self.tables.any_mut(kind).set_revision(self.revision);
        }
        changed
    }

    /// Returns the rows that depend on changed objects.
    fn dependents(&self, before: &Snapshot, edit: &Edit, kinds: &BTreeSet<Kind>) -> BTreeSet<(Kind, ObjectId)> {
        if self.dependencies.is_empty() {
            return BTreeSet::new();
        }
        let changed = || edit.upserted.iter().chain(&edit.deleted);
        let objects = changed().map(|(kind, id)| Dependency::Object(address(*kind, id)));
        let newest = (kinds.iter())
            .filter(|&&kind| {
                let newest = self.tables.any(kind).newest();
                newest != before.tables.any(kind).newest()
                    || newest.is_some_and(|newest| edit.upserted.contains(&(kind, newest)))
            })
            .map(|&kind| Dependency::Newest(kind));
        let any = kinds.iter().map(|&kind| Dependency::Any(kind));
        (objects.chain(newest).chain(any))
            .flat_map(|dependency| self.dependencies.dependents(&dependency).cloned().collect::<Vec<_>>())
            .map(|row| (row.kind, (row.namespace.as_str().into(), row.name.as_str().into())))
            .filter(|row| !edit.upserted.contains(row) && !edit.due.contains(row))
            .collect()
    }

    fn changes(&self, changed: &[(Kind, ObjectId)]) -> Vec<RowChange> {
        (changed.iter())
            .map(|(kind, id)| RowChange {
                revision: self.revision,
                kind: *kind,
                namespace: id.0.clone(),
                name: id.1.clone(),
                item: self.tables.any(*kind).item(id),
            })
            .collect()
    }
}

fn upsert(tables: &mut Tables, objects: Vec<Object>) -> BTreeSet<(Kind, ObjectId)> {
    let mut by_kind = BTreeMap::<Kind, Vec<Object>>::new();
    for object in objects {
        by_kind.entry(object.kind()).or_default().push(object);
    }
    (by_kind.into_iter())
        .flat_map(|(kind, objects)| {
            tables
                .any_mut(kind)
                .upsert(objects)
                .into_iter()
                .map(move |id| (kind, id))
        })
        .collect()
}

fn address(kind: Kind, (namespace, name): &ObjectId) -> Address {
    Address {
        kind,
        namespace: namespace.to_string(),
        name: name.to_string(),
    }
}

/// Ignores poisoning: the next resync of the source repairs a partial update.
fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
