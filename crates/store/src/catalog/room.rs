//! Limits the memory for objects. Those without room stay in the cluster, but are not read.
//!
//! The largest kind of the largest namespace gives way. So many objects of one kind displace
//! neither a policy nor the next incident.

use super::{Catalog, Snapshot, lock};
use jiff::Timestamp;
use opsdeck_resources::{Address, GROUP, Kind};
use std::collections::{BTreeMap, BTreeSet};

/// Smaller objects are always read if they are built in or in Opsdeck's namespace, like sign-outs.
const LARGE_BYTES: usize = 64 << 10;
/// Half of the limit of etcd, so that Opsdeck can add its records to every object that it reads.
const MAX_OBJECT_BYTES: usize = 768 << 10;
/// A shorter object needs as much for its row and its indexes.
pub const MIN_OBJECT_BYTES: usize = 1 << 10;
/// The catalog needs up to six times the bytes of the JSON, and gets half of the memory.
const MEMORY_PER_BYTE: usize = 12;

/// The lowest gives way first: whether the object is an open incident, and its creation.
type Rank = (bool, Option<Timestamp>);
/// The bytes and the objects of one kind in one namespace.
type Share = (usize, BTreeSet<(Rank, Address)>);

#[derive(Debug, Default)]
pub(super) struct Room {
    max_bytes: Option<usize>,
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

    fn excess(&self) -> Option<Address> {
        self.max_bytes.filter(|max| self.bytes > *max)?;
        let kinds = (self.shares.values()).max_by_key(|kinds| kinds.values().map(|it| it.0).sum::<usize>())?;
        Some(kinds.values().max_by_key(|it| it.0)?.1.first()?.1.clone())
    }
}

impl Catalog {
    /// Limits the objects from a cluster to a part of the memory of the process.
    pub fn set_memory_limit(&self, bytes: usize) {
        self.edit(Timestamp::now(), |tables| {
            lock(&tables.hidden.room).max_bytes = Some(bytes / MEMORY_PER_BYTE);
            Default::default()
        });
    }

    /// Notes the size of an arriving object, or 0 for a deleted one. Returns the objects that lose
    /// their room, which can include the arriving one.
    pub fn claim_room(&self, at: &Address, bytes: usize, rank: Rank) -> Vec<Address> {
        let snapshot = self.snapshot();
        let mut room = lock(&snapshot.tables.hidden.room);
        room.release(at);
        let is_of_tenant = at.kind.api_version().starts_with(GROUP) && at.namespace != snapshot.own_namespace();
        // The only ConfigMap of a namespace in the catalog is its cost ledger.
        if bytes == 0 || (bytes < LARGE_BYTES && !is_of_tenant) || at.kind == Kind::ConfigMap {
            return Vec::new();
        }
        let (bytes, kinds) = (bytes.max(MIN_OBJECT_BYTES), room.shares.entry(at.namespace.clone()));
        let share = kinds.or_default().entry(at.kind).or_default();
        share.1.insert((rank, at.clone()));
        share.0 += bytes;
        room.bytes += bytes;
        room.kept.insert(at.clone(), (bytes, rank));
        let (mut oversized, mut excess) = ((bytes > MAX_OBJECT_BYTES).then(|| at.clone()), Vec::new());
        while let Some(object) = oversized.take().or_else(|| room.excess()) {
            room.release(&object);
            room.set_aside.insert(object.clone());
            if room.set_aside.len().is_power_of_two() {
                tracing::warn!(%object, total = room.set_aside.len(), "no memory for an object; shorten or delete it");
            }
            self.set_hidden(&object, true);
            excess.push(object);
        }
        excess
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
