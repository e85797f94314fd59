//! In-memory index of all objects: typed rows, filters, revisions and a change feed. Independent of
//! HTTP and of the source.

mod block;
mod context;
mod dependencies;
mod feed;
mod footprint;
mod hidden;
mod incidents;
mod index;
mod order;
pub mod project;
mod restriction;
mod room;
mod row;
mod runs;
mod select;
mod shares;
mod snapshot;
mod sort;
mod table;
mod tables;
#[cfg(test)]
mod tests;
mod trigrams;
mod writer;

pub use context::Context;
pub use feed::{RowChange, Since};
pub use incidents::{IncidentRow, Incidents, OwnedIncident};
pub use room::{Claim, CommentPart, CommentRefusal};
pub use row::{Mark, Projection, Row, RowKey};
pub use select::{Page, Selection};
pub use snapshot::Snapshot;
pub use sort::{MAX_SORT_FIELDS, Sort, SortError, SortField, SortSource};
pub use table::Table;
pub use tables::{Indexed, Listed, Project, Projections, Tables};

use crate::{lock, source::memory::is_in_memory};
use arc_swap::ArcSwap;
use feed::{Feed, RestrictedChange};
use jiff::Timestamp;
use opsdeck_api::{access::Scope, incident::NUMBER_LABEL};
use opsdeck_domain::{
    incidents::{evidence::log_rules::SavedRules, record::numbers::IncidentNumbers},
    instances::active::InstanceChoice,
    notifications::silences::Silences,
};
use opsdeck_resources::{Address, Issue, Kind, Object, Typed as _};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{Arc, Mutex},
    time::Duration,
};
use table::ObjectId;
use tokio::sync::watch;
use writer::{Edit, Writer};

/// Number of changes that are kept for resuming event streams.
const MAX_FEED_CHANGES: usize = 4096;

/// The current index. Writes are serialized; readers use the last snapshot and never wait.
#[derive(Debug)]
pub struct Catalog {
    snapshot: ArcSwap<Snapshot>,
    /// Poisoning is ignored: the next resync of the source repairs a partial update.
    writer: Mutex<Writer>,
    feed: Mutex<Feed<RowChange>>,
    restricted_feed: Mutex<Feed<RestrictedChange>>,
    published: watch::Sender<u64>,
    numbers: Mutex<IncidentNumbers>,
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
            restricted_feed: Mutex::new(Feed::new(MAX_FEED_CHANGES)),
            published: watch::Sender::new(0),
            numbers: Mutex::default(),
        }
    }

    /// Sets how the Instance that drives AIOps is chosen. Call it before objects are added.
    pub fn with_instance_choice(self, choice: InstanceChoice) -> Self {
        lock(&self.writer).tables.instance_choice = Arc::new(choice);
        self
    }

    /// Sets the namespace of a server whose objects are in a cluster. Call it before the source
    /// connects.
    pub fn set_own_namespace(&self, name: &str) {
        self.edit(Timestamp::now(), |tables| {
            tables.own_namespace = Some(name.into());
            Edit::default()
        });
    }

    pub fn set_log_rules(&self, rules: SavedRules) {
        self.edit(Timestamp::now(), |tables| {
            tables.log_rules = Arc::new(rules);
            Edit::default()
        });
    }

    /// Changes the silences, and the rows of the incidents on which that has an effect.
    pub fn edit_silences(&self, now: Timestamp, change: impl FnOnce(&mut Silences)) {
        self.edit(now, |tables| {
            let old = tables.silences.clone();
            change(Arc::make_mut(&mut tables.silences));
            let (new, mut edit) = (&tables.silences, Edit::default());
            if old != *new && !(old.all.is_empty() && new.all.is_empty()) {
                let rows = Incidents::of_all(tables).iter();
                let changed =
                    rows.filter(|row| row.incident().silencing(&old, now) != row.incident().silencing(new, now));
                edit.due.extend(changed.map(|row| (Kind::Issue, row.key().id())));
            }
            edit
        });
    }

    /// Returns the name that [`Self::set_own_namespace`] has set.
    pub(crate) fn server_namespace(&self) -> Option<String> {
        self.snapshot().tables.own_namespace.as_deref().map(str::to_owned)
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
            let kept: BTreeSet<_> = objects.iter().map(Object::address).collect();
            let deleted = (tables.any(kind).ids().into_iter())
                .filter(|(namespace, _)| scope.is_none_or(|scope| **namespace == *scope))
                .filter(|id| !kept.contains(&address(kind, id)))
                .filter(|(namespace, name)| !tables.any(kind).metadata(namespace, name).is_some_and(is_in_memory))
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
            due: (tables.row_tables())
                .flat_map(|(kind, table)| table.due(now).into_iter().map(move |id| (kind, id)))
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

    /// Returns a snapshot that lacks everything outside a scope.
    pub fn snapshot_of(&self, scope: Scope) -> Arc<Snapshot> {
        match scope {
            Scope::Cluster => self.snapshot(),
            Scope::Namespaces(_) => Arc::new(self.snapshot.load().with_scope(scope)),
        }
    }

    /// Notifies about new revisions. `changes_since` returns the changes.
    pub fn subscribe(&self) -> watch::Receiver<u64> {
        self.published.subscribe()
    }

    /// Waits at most `limit` until `find` returns something for the objects of a scope.
    pub async fn wait_for<T>(&self, scope: Scope, limit: Duration, find: impl Fn(&Snapshot) -> Option<T>) -> Option<T> {
        let mut changes = self.subscribe();
        let found = async {
            loop {
                if let Some(found) = find(&self.snapshot_of(scope.clone())) {
                    return Some(found);
                }
                changes.changed().await.ok()?;
            }
        };
        tokio::time::timeout(limit, found).await.ok().flatten()
    }

    pub fn changes_since(&self, revision: u64) -> Since {
        lock(&self.feed).since(revision)
    }

    /// Returns the changes of the snapshots of a scope. For a limited scope, only those of kinds
    /// with a list.
    pub fn changes_in(&self, scope: &Scope, revision: u64) -> Since {
        if *scope == Scope::Cluster {
            return self.changes_since(revision);
        }
        let since = lock(&self.restricted_feed).since(revision, scope);
        if since == Since::Gap {
            // Changes outside the scope may have filled the feed.
            let snapshot = self.snapshot_of(scope.clone());
            if (snapshot.revision()..=snapshot.revision).contains(&revision) {
                return Since::Changes(Vec::new());
            }
        }
        since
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
        let mut edit = edit(&mut writer.tables);
        shares::update(&mut writer.tables, &before.tables, &mut edit, now);
        let changed = writer.project(&before.tables, &edit, now);
        let revision = writer.revision;
        self.snapshot.store(Arc::new(Snapshot {
            epoch: before.epoch,
            revision,
            tables: writer.tables.with_scope(Scope::Cluster),
        }));
        if revision != before.revision {
            let (all, restricted) = (changed.all, changed.restricted);
            lock(&self.restricted_feed).push(revision, restricted.len(), || writer.restricted_changes(restricted));
            lock(&self.feed).push(revision, all.len(), || writer.changes(&all));
            self.published.send_replace(revision);
        }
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
    Address::new(kind, &**namespace, &**name)
}
