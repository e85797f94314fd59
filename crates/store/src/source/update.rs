//! Collects the changes of a source, and gives each object its room in the catalog.

use crate::catalog::{Catalog, Claim, CommentPart};
use jiff::Timestamp;
use opsdeck_domain::{incidents::record::status::is_open, maintenance::retention::Outline};
use opsdeck_resources::{Address, Object};
use std::collections::BTreeMap;

/// Controllers copy the objects that they work on, which a measurement of the catalog does not see.
const MIN_BYTES_PER_JSON_BYTE: usize = 6;

/// Changes to the catalog: the latest state of each object, or `None` if it was deleted.
#[derive(Default)]
pub(super) struct CatalogUpdate(pub(super) BTreeMap<Address, Option<Object>>);

impl CatalogUpdate {
    pub(super) fn apply(&mut self, object: Object) {
        self.0.insert(object.address(), Some(object));
    }

    pub(super) fn delete(&mut self, address: Address) {
        self.0.insert(address, None);
    }

    /// Adds an object, and deletes those that lose their room, which can include the new one.
    /// Returns the memory that the object takes, which is at least `json_bytes`.
    pub(super) fn admit(&mut self, catalog: &Catalog, object: Object, json_bytes: usize) -> usize {
        let (snapshot, address) = (catalog.snapshot(), object.address());
        // Otherwise a kind that is listed again would be in memory twice.
        let object = snapshot.same_version(&object).unwrap_or(object);
        let measure = |object: &Object, left_out: usize| {
            let least = match object {
                Object::Deployment(_) | Object::ReplicaSet(_) => json_bytes,
                _ => json_bytes.saturating_sub(left_out) * MIN_BYTES_PER_JSON_BYTE,
            };
            snapshot.memory_of(object).max(least)
        };
        let bytes = measure(&object, 0);
        let is_open = matches!(&object, Object::Issue(issue) if is_open(issue));
        let created = object.meta().creation_timestamp.as_ref().map(|time| time.0);
        let claim = Claim {
            bytes,
            rank: (is_open, created),
            outline: Outline::of(&object),
        };
        let excess = catalog.claim_room(&address, claim, CommentPart::of(&object, bytes, measure));
        catalog.set_hidden(&address, excess.contains(&address));
        self.apply(object);
        if !excess.is_empty() {
            excess.iter().for_each(|at| self.delete(at.clone()));
            catalog.delete(excess, Timestamp::now());
        }
        bytes
    }

    /// Deletes an object and frees its room. `is_hidden` says that the source still has the object.
    pub(super) fn release(&mut self, catalog: &Catalog, address: Address, is_hidden: bool) {
        catalog.release_room_of(&address);
        catalog.set_hidden(&address, is_hidden);
        self.delete(address);
    }

    /// Drops the objects whose room the objects of other kinds have taken since.
    pub(super) fn drop_displaced(&mut self, catalog: &Catalog) {
        catalog.retain_with_room(&mut self.0);
    }

    pub(super) fn into_objects(self) -> Vec<Object> {
        self.0.into_values().flatten().collect()
    }

    pub(super) fn publish(self, catalog: &Catalog) {
        let (mut applied, mut deleted) = (Vec::new(), Vec::new());
        for (address, object) in self.0 {
            match object {
                Some(object) => applied.push(object),
                None => deleted.push(address),
            }
        }
        let now = Timestamp::now();
        if !deleted.is_empty() {
            catalog.delete(deleted, now);
        }
        if !applied.is_empty() {
            catalog.apply(applied, now);
        }
    }
}
