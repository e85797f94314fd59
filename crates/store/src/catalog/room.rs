//! Limits the memory for objects. Those without room stay in their store, but are not read.
//!
//! The largest kind of the largest namespace gives way. So many objects of one kind displace
//! neither a policy nor the next incident.

use super::{Catalog, Snapshot, lock};
use jiff::Timestamp;
use opsdeck_resources::{Address, Kind};
use std::collections::{BTreeMap, BTreeSet};

/// Objects in Opsdeck's namespace that take less memory are always read, like sign-outs.
const LARGE_OWN_BYTES: usize = 384 << 10;
/// The objects get half of the memory. The rest is for the cluster's state and for requests.
const MEMORY_DIVISOR: usize = 2;

/// The lowest gives way first: whether the object is an open incident, and its creation.
type Rank = (bool, Option<Timestamp>);
/// The bytes and the objects of one kind in one namespace.
type Share = (usize, BTreeSet<(Rank, Address)>);

#[derive(Debug, Default)]
pub(super) struct Room {
    max_bytes: Option<usize>,
    /// The process has no limit, and `max_bytes` only bounds what a cluster can make it read.
    is_assumed: bool,
    bytes: usize,
    kept: BTreeMap<Address, (usize, Rank)>,
    shares: BTreeMap<String, BTreeMap<Kind, Share>>,
    set_aside: BTreeSet<Address>,
}

impl Room {
    fn release(&mut self, at: &Address) -> Option<()> {
        self.set_aside.remove(at);
        let ((bytes, rank), kinds) = (self.kept.remove(at)?, self.shares.get_mut(&at.namespace)?);
        let share = kinds.get_mut(&at.kind)?;
        share.1.remove(&(rank, at.clone()));
        (share.0, self.bytes) = (share.0 - bytes, self.bytes - bytes);
        kinds
            .values()
            .all(|it| it.0 == 0)
            .then(|| drop(self.shares.remove(&at.namespace)))
    }

    fn set_aside(&mut self, object: &Address) {
        self.release(object);
        self.set_aside.insert(object.clone());
        if self.set_aside.len().is_power_of_two() {
            tracing::warn!(%object, total = self.set_aside.len(), "no memory for an object; shorten or delete it");
        }
    }

    fn excess(&self) -> Option<Address> {
        self.max_bytes.filter(|max| self.bytes > *max)?;
        let kinds = (self.shares.values()).max_by_key(|kinds| kinds.values().map(|it| it.0).sum::<usize>())?;
        Some(kinds.values().max_by_key(|it| it.0)?.1.first()?.1.clone())
    }
}

impl Catalog {
    /// Limits the objects to a part of the memory of the process.
    pub fn set_memory_limit(&self, bytes: usize) {
        self.edit(Timestamp::now(), |tables| {
            lock(&tables.hidden.room).max_bytes = Some(bytes / MEMORY_DIVISOR);
            Default::default()
        });
    }

    /// Like [`Self::set_memory_limit`], for a process without a limit. An embedded store stays
    /// complete.
    pub fn assume_memory_limit(&self, bytes: usize) {
        self.set_memory_limit(bytes);
        lock(&self.snapshot().tables.hidden.room).is_assumed = true;
    }

    pub(crate) fn has_memory_limit(&self) -> bool {
        let snapshot = self.snapshot();
        let room = lock(&snapshot.tables.hidden.room);
        room.max_bytes.is_some() && !room.is_assumed
    }

    /// Notes the memory of an arriving object, or 0 for a deleted one. Returns the objects that
    /// lose their room, which can include the arriving one.
    pub fn claim_room(&self, at: &Address, bytes: usize, rank: Rank) -> Vec<Address> {
        let snapshot = self.snapshot();
        let mut room = lock(&snapshot.tables.hidden.room);
        room.release(at);
        let is_always_read = match at.kind {
            // The only ConfigMap of a namespace in the catalog is its cost ledger.
            Kind::ConfigMap => true,
            _ => bytes < LARGE_OWN_BYTES && at.namespace == snapshot.own_namespace(),
        };
        if bytes == 0 || is_always_read {
            return Vec::new();
        }
        let kinds = room.shares.entry(at.namespace.clone());
        let share = kinds.or_default().entry(at.kind).or_default();
        share.1.insert((rank, at.clone()));
        share.0 += bytes;
        room.bytes += bytes;
        room.kept.insert(at.clone(), (bytes, rank));
        let mut excess = Vec::new();
        while let Some(object) = room.excess() {
            room.set_aside(&object);
            self.set_hidden(&object, true);
            excess.push(object);
        }
        excess
    }

    /// Notes an object that is too large to be read, whatever room is left.
    pub(crate) fn set_aside(&self, at: &Address) {
        lock(&self.snapshot().tables.hidden.room).set_aside(at);
        self.set_hidden(at, true);
    }

    /// Removes the objects that are set aside, and keeps the deletions.
    pub(crate) fn retain_with_room<T>(&self, objects: &mut BTreeMap<Address, Option<T>>) {
        let snapshot = self.snapshot();
        let room = lock(&snapshot.tables.hidden.room);
        if !room.set_aside.is_empty() {
            objects.retain(|at, object| object.is_none() || !room.set_aside.contains(at));
        }
    }

    /// Frees the room of a kind that is listed again, in one namespace or in all.
    pub(crate) fn release_room(&self, kind: Kind, namespace: Option<&str>) {
        let is_listed = |at: &&Address| at.kind == kind && namespace.is_none_or(|name| name == at.namespace);
        let snapshot = self.snapshot();
        let mut room = lock(&snapshot.tables.hidden.room);
        for at in Vec::from_iter(room.kept.keys().chain(&room.set_aside).filter(is_listed).cloned()) {
            room.release(&at);
        }
    }
}

impl Snapshot {
    /// Returns the claimed bytes of all namespaces, and their limit. None without a limit.
    pub fn claimed_room(&self) -> Option<(usize, usize)> {
        let room = lock(&self.tables.hidden.room);
        Some((room.bytes, room.max_bytes?))
    }

    /// Returns the objects of all namespaces that are set aside for the lack of memory.
    pub fn oversized(&self) -> BTreeSet<Address> {
        lock(&self.tables.hidden.room).set_aside.clone()
    }
}
