//! Limits the memory for objects. Those without room stay in their store, but are not read.
//!
//! The largest kind of the largest namespace gives way. So many objects of one kind displace
//! neither a policy nor the next incident.

mod comments;

pub use comments::{CommentPart, CommentRefusal};

use super::{Catalog, Snapshot, lock};
use comments::Comments;
use jiff::Timestamp;
use opsdeck_domain::maintenance::retention::Outline;
use opsdeck_resources::{Address, Kind};
use std::collections::{BTreeMap, BTreeSet};

/// Objects in Opsdeck's namespace that take less memory are always read, like sign-outs.
const LARGE_OWN_BYTES: usize = 384 << 10;
/// The objects get half of the memory. The rest is for the cluster's state and for requests.
const MEMORY_DIVISOR: usize = 2;
/// Ignored objects are read again if they leave this part of the room free. In a full room, the
/// next write would displace them again.
const SPARE_DIVISOR: usize = 10;
const PAGING_KINDS: [Kind; 3] = [Kind::EscalationPolicy, Kind::IncidentSLA, Kind::NotificationPolicy];

/// The lowest gives way first: whether the object is an open incident, and its creation.
type Rank = (bool, Option<Timestamp>);
/// The bytes and the objects of one kind in one namespace.
type Share = (usize, BTreeSet<(Rank, Address)>);

/// The memory that an object asks for, and the facts that are kept if it loses its room.
#[derive(Clone, Debug, Default)]
pub struct Claim {
    /// 0 for an object that is too large to be measured.
    pub bytes: usize,
    pub rank: Rank,
    pub outline: Option<Outline>,
}

#[derive(Debug, Default)]
pub(super) struct Room {
    max_bytes: Option<usize>,
    /// The process has no limit, and `max_bytes` only bounds what a cluster can make it read.
    is_assumed: bool,
    bytes: usize,
    kept: BTreeMap<Address, Claim>,
    shares: BTreeMap<String, BTreeMap<Kind, Share>>,
    set_aside: BTreeMap<Address, Claim>,
    set_aside_bytes: usize,
    /// The objects that were set aside when their kind began to be listed again.
    relisted: BTreeMap<Address, Claim>,
    comments: Comments,
}

impl Room {
    fn keep(&mut self, at: &Address, claim: Claim) {
        let kinds = self.shares.entry(at.namespace.clone()).or_default();
        let share = kinds.entry(at.kind).or_default();
        share.1.insert((claim.rank, at.clone()));
        share.0 += claim.bytes;
        self.bytes += claim.bytes;
        self.kept.insert(at.clone(), claim);
    }

    /// Frees the room of an object, and returns its claim.
    fn take(&mut self, at: &Address) -> Option<Claim> {
        let (claim, kinds) = (self.kept.remove(at)?, self.shares.get_mut(&at.namespace)?);
        let share = kinds.get_mut(&at.kind)?;
        share.1.remove(&(claim.rank, at.clone()));
        share.0 -= claim.bytes;
        self.bytes -= claim.bytes;
        if kinds.values().all(|it| it.0 == 0) {
            self.shares.remove(&at.namespace);
        }
        self.comments.unload(at, claim.rank);
        Some(claim)
    }

    fn release(&mut self, at: &Address) {
        self.take(at);
        self.comments.forget(at);
        self.set_aside_bytes -= self.set_aside.remove(at).map_or(0, |claim| claim.bytes);
    }

    fn set_aside(&mut self, object: &Address) {
        let claim = self.take(object).unwrap_or_default();
        self.set_aside_bytes += claim.bytes;
        self.set_aside.insert(object.clone(), claim);
        if self.set_aside.len().is_power_of_two() {
            tracing::warn!(%object, total = self.set_aside.len(), "no memory for an object; shorten or delete it");
        }
    }

    fn excess(&self) -> Option<Address> {
        let max_bytes = self.max_bytes?;
        if self.bytes <= max_bytes {
            return None;
        }
        let kinds = (self.shares.values()).max_by_key(|kinds| kinds.values().map(|it| it.0).sum::<usize>())?;
        let (bytes, objects) = kinds.values().max_by_key(|it| it.0)?;
        let ((is_open, _), object) = objects.first()?;
        // Comments can have filled the room, or made this namespace the largest. But a tenant that
        // takes most of the room by itself must not displace the comments of all others.
        let can_give_way =
            |event: &&Address| *bytes <= max_bytes - max_bytes / 4 || event.namespace == object.namespace;
        if (*is_open || PAGING_KINDS.contains(&object.kind))
            && let Some(event) = self.comments.oldest_events().find(can_give_way)
        {
            return Some(event.clone());
        }
        Some(object.clone())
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

    /// Notes the memory of an arriving object. Returns the objects that lose their room, which can
    /// include the arriving one.
    pub fn claim_room(&self, at: &Address, mut claim: Claim, comments: CommentPart) -> Vec<Address> {
        let snapshot = self.snapshot();
        let mut room = lock(&snapshot.tables.hidden.room);
        room.release(at);
        let is_own = at.namespace == snapshot.own_namespace();
        // The only ConfigMap of a namespace in the catalog is its cost ledger.
        let mut is_always_read = at.kind == Kind::ConfigMap;
        match comments {
            CommentPart::Event { author } => room.comments.add_event(at, author, &claim),
            CommentPart::OfOpenIncident { bytes } => {
                let max_bytes = room.max_bytes.unwrap_or(usize::MAX);
                // No tenant writes in Opsdeck's namespace, so the authors' shares bound these.
                if is_own || room.comments.exempt(at, bytes, max_bytes) {
                    claim.bytes = claim.bytes.saturating_sub(bytes).max(1);
                }
                is_always_read |= is_own && claim.bytes < LARGE_OWN_BYTES;
            }
            CommentPart::None => is_always_read |= is_own && claim.bytes < LARGE_OWN_BYTES,
        }
        if is_always_read {
            return Vec::new();
        }
        room.keep(at, claim);
        let mut excess = Vec::new();
        while let Some(object) = room.excess() {
            room.set_aside(&object);
            self.set_hidden(&object, true);
            excess.push(object);
        }
        excess
    }

    /// Frees the room of a deleted object.
    pub fn release_room_of(&self, at: &Address) {
        lock(&self.snapshot().tables.hidden.room).release(at);
    }

    /// Notes an object that is too large to be read, whatever room is left.
    pub(crate) fn set_aside(&self, at: &Address) {
        self.release_room_of(at);
        lock(&self.snapshot().tables.hidden.room).set_aside(at);
        self.set_hidden(at, true);
    }

    /// Removes the objects that are set aside, and keeps the deletions.
    pub(crate) fn retain_with_room<T>(&self, objects: &mut BTreeMap<Address, Option<T>>) {
        let snapshot = self.snapshot();
        let room = lock(&snapshot.tables.hidden.room);
        if !room.set_aside.is_empty() {
            objects.retain(|at, object| object.is_none() || !room.set_aside.contains_key(at));
        }
    }

    /// Frees the room of a kind that is listed again, in one namespace or in all.
    pub(crate) fn release_room(&self, kind: Kind, namespace: Option<&str>) {
        let snapshot = self.snapshot();
        let mut room = lock(&snapshot.tables.hidden.room);
        let all = room.kept.keys().chain(room.set_aside.keys());
        for at in Vec::from_iter(all.filter(|at| is_listed(at, kind, namespace)).cloned()) {
            if let Some(claim) = room.set_aside.get(&at).cloned() {
                room.relisted.insert(at.clone(), claim);
            }
            room.release(&at);
        }
    }

    /// Notes that the catalog has the result of the list that [`Self::release_room`] has begun.
    pub(crate) fn end_list(&self, kind: Kind, namespace: Option<&str>) {
        let snapshot = self.snapshot();
        let mut room = lock(&snapshot.tables.hidden.room);
        room.relisted.retain(|at, _| !is_listed(at, kind, namespace));
    }

    /// Returns whether a kind should be listed again, because it has objects that are set aside,
    /// and deletions have made room for all such objects.
    pub(crate) fn has_regained_room(&self, kind: Kind, namespace: Option<&str>) -> bool {
        let snapshot = self.snapshot();
        let room = lock(&snapshot.tables.hidden.room);
        let fits = |max: usize| room.bytes + room.set_aside_bytes <= max - max / SPARE_DIVISOR;
        let mut waiting = room.set_aside.iter().filter(|(_, claim)| claim.bytes > 0);
        room.set_aside_bytes > 0
            && room.max_bytes.is_some_and(fits)
            && waiting.any(|(at, _)| is_listed(at, kind, namespace))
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
        lock(&self.tables.hidden.room).set_aside.keys().cloned().collect()
    }

    /// Returns what is known about the stored objects that the catalog lacks for want of memory.
    pub fn unmet_claims(&self) -> BTreeMap<Address, Claim> {
        let room = lock(&self.tables.hidden.room);
        let all = room.relisted.iter().chain(&room.set_aside);
        all.map(|(at, claim)| (at.clone(), claim.clone())).collect()
    }
}

fn is_listed(at: &Address, kind: Kind, namespace: Option<&str>) -> bool {
    at.kind == kind && namespace.is_none_or(|name| name == at.namespace)
}
