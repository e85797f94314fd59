//! The rows of a kind, sorted and indexed by name and filter values. Clones share unchanged parts.

use super::{
    index::FilterIndex,
    order::Order,
    restriction::{Cache, Revisions},
    row::{Projection, Row, RowKey},
    sort::LastSort,
    tables::{Listed, Project},
};
use jiff::Timestamp;
use opsdeck_api::kinds::{Filter, NAMESPACE};
use opsdeck_resources::ObjectMeta;
use std::{collections::BTreeMap, sync::Arc};

/// Namespace and name of an object.
pub(super) type ObjectId = (Arc<str>, Arc<str>);

/// Numbers of the filters that every table has. The filters of the kind follow.
pub(super) const URGENCY: u8 = 0;
pub(super) const VISIBILITY: u8 = 1;
pub(super) const MARKS: u8 = 2;
const COMMON_FILTERS: usize = 3;
/// More than the incidents that a store can take in one second.
const MAX_MOVED_ROWS: usize = 4096;

#[derive(Clone, Debug)]
pub struct Table<K> {
    pub(super) order: Order<K>,
    pub(super) index: FilterIndex,
    /// Slots by name and namespace.
    names: imbl::OrdMap<(Arc<str>, Arc<str>), u32>,
    due: imbl::OrdSet<(Timestamp, ObjectId)>,
    revision: u64,
    pub(super) revisions: Revisions,
    pub(super) cache: Cache<K>,
}

/// Tells which parts of a row changed when it was computed again.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum RowUpdate {
    Unchanged,
    /// Filter values, search text or urgency changed, but not the item.
    IndexChanged,
    /// The item changed.
    ItemChanged,
}

// === impl Table ===

impl<K: Listed> Table<K> {
    pub fn len(&self) -> usize {
        self.order.len()
    }

    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    pub fn get(&self, namespace: &str, name: &str) -> Option<&Arc<Row<K>>> {
        self.order.get(self.slot(namespace, name)?)
    }

    /// Returns the rows with this name, sorted by namespace.
    pub fn named(&self, name: &str) -> impl Iterator<Item = &Arc<Row<K>>> {
        let names = self.names.range((Arc::from(name), Arc::from(""))..);
        let names = names.take_while(move |((stored, _), _)| **stored == *name);
        names.filter_map(|(_, slot)| self.order.get(*slot))
    }

    /// Returns all rows, newest first, then by namespace and name.
    pub fn iter(&self) -> impl Iterator<Item = &Arc<Row<K>>> {
        self.order.iter()
    }

    /// Returns up to `count` rows at even distances.
    pub fn sample(&self, count: usize) -> impl Iterator<Item = &Arc<Row<K>>> {
        let positions = (0..self.len() as u32).step_by(self.len().div_ceil(count).max(1));
        self.order
            .rows(positions.filter_map(|position| self.order.slots().select(position)))
    }

    /// Returns rows that tell the ages of all, each with the number of rows that it stands for. The
    /// distances grow with the position, so the number of rows since any time is right within 1 %.
    /// The oldest row is included.
    pub fn sample_by_age(&self) -> Vec<(&Arc<Row<K>>, usize)> {
        let (mut rows, mut count) = (Vec::new(), 0);
        while count < self.len() {
            let step = (count / 100).clamp(1, self.len() - count);
            count += step;
            let slot = self.order.slots().select(count as u32 - 1);
            rows.extend(slot.and_then(|slot| Some((self.order.get(slot)?, step))));
        }
        rows
    }

    pub fn newest(&self) -> Option<&Arc<Row<K>>> {
        self.iter().next()
    }

    pub(super) fn namespaces(&self) -> Vec<Arc<str>> {
        let filter = Self::filter_number(NAMESPACE.name);
        let values = filter.into_iter().flat_map(|filter| self.index.values(filter));
        let hidden = |slots| (self.order.restriction()).is_some_and(|visible| visible.is_disjoint(slots));
        let values = values.filter(|(_, slots)| !hidden(slots));
        values.map(|(namespace, _)| namespace.clone()).collect()
    }

    /// Returns the last revision in which a row changed.
    pub fn revision(&self) -> u64 {
        self.revision
    }

    /// Returns the next time at which a row changes without a write.
    pub fn next_change(&self) -> Option<Timestamp> {
        let mut due = self.due.iter();
        due.find_map(|(at, (namespace, name))| self.get(namespace, name).map(|_| *at))
    }

    pub(super) fn set_revision(&mut self, revision: u64) {
        self.revision = revision;
    }

    /// Returns the rows that change at this time.
    pub(super) fn due(&self, now: Timestamp) -> Vec<ObjectId> {
        self.due
            .iter()
            .take_while(|(at, _)| *at <= now)
            .map(|(_, id)| id.clone())
            .collect()
    }

    /// Adds or replaces objects. Returns those that are new or newer. Their rows must be computed
    /// afterwards.
    pub(super) fn upsert(&mut self, objects: impl IntoIterator<Item = (RowKey, Arc<K>)>) -> Vec<ObjectId>
    where
        K: Project,
    {
        let mut changed = Vec::new();
        let mut new_rows = BTreeMap::<ObjectId, Row<K>>::new();
        for (key, object) in objects {
            let id = key.id();
            let new = new_rows.get(&id);
            let stored = new.or_else(|| self.get(&id.0, &id.1).map(|row| &**row));
            if stored.is_some_and(|stored| !supersedes(object.meta(), stored.object.meta())) {
                continue;
            }
            let keeps_place = new.is_none() && stored.is_some_and(|stored| stored.key == key);
            let slot = self.slot(&id.0, &id.1).filter(|_| keeps_place);
            let redacted = object.redacted();
            match slot.and_then(|slot| self.order.get_mut(slot)) {
                Some(row) => {
                    row.object = object;
                    row.set_redacted_object(redacted);
                }
                None => {
                    self.remove(&id.0, &id.1);
                    let mut row = Row::new(key, object);
                    row.set_redacted_object(redacted);
                    new_rows.insert(id.clone(), row);
                }
            }
            changed.push(id);
        }
        self.insert(new_rows.into_values().map(Arc::new).collect());
        changed
    }

    /// Adds or replaces derived values, which have no versions. Their rows must be computed
    /// afterwards.
    pub(super) fn replace(&mut self, values: Vec<(RowKey, K)>) {
        for (key, _) in &values {
            self.remove(&key.namespace, &key.name);
        }
        let row = |(key, value)| Arc::new(Row::new(key, Arc::new(value)));
        self.insert(values.into_iter().map(row).collect());
    }

    /// Removes the row if it is newer than the object.
    pub(super) fn drop_newer_than(&mut self, object: &K)
    where
        K: Project,
    {
        let newer = |stored: &Arc<Row<K>>| {
            supersedes(stored.object.meta(), object.meta()) && !supersedes(object.meta(), stored.object.meta())
        };
        if self.get(object.namespace(), object.name()).is_some_and(newer) {
            self.remove(object.namespace(), object.name());
        }
    }

    pub(super) fn remove(&mut self, namespace: &str, name: &str) -> Option<Arc<Row<K>>> {
        let slot = self.names.remove(&(Arc::from(name), Arc::from(namespace)))?;
        let row = self.order.remove(slot)?;
        self.index.remove(slot, &row.filter_values);
        if let Some(due) = due(&row) {
            self.due.remove(&due);
        }
        Some(row)
    }

    /// Stores the values that were computed from an object.
    pub(super) fn project(&mut self, id: &ObjectId, projection: Projection, now: Timestamp) -> RowUpdate {
        let (namespace, name) = id;
        let slot = self.slot(namespace, name);
        let Some((slot, row)) = slot.and_then(|slot| Some((slot, self.order.get(slot)?))) else {
            return RowUpdate::Unchanged;
        };
        let next_change = projection.next_change(now);
        let urgency = format!("{:02}", projection.urgency);
        let values = projection
            .filter_values
            .iter()
            .map(|(filter, value)| (*filter, &**value));
        let values = [("namespace", &**namespace)]
            .into_iter()
            .chain(values)
            .map(|(filter, value)| {
                let number = Self::filter_number(filter).expect("KindInfo lists the filter");
                (number, value)
            });
        let common = [(URGENCY, &*urgency), (VISIBILITY, projection.visibility.as_key())];
        let marks = projection.marks.iter().map(|mark| (MARKS, mark.as_str()));
        let values = common.into_iter().chain(marks).chain(values);
        let filter_values: Box<[_]> = values
            .map(|(number, value)| (number, self.index.intern(number, value)))
            .collect();
        let text = projection.search_text(namespace, name);
        let update = if row.item != projection.item {
            RowUpdate::ItemChanged
        } else if row.filter_values != filter_values || *row.text != *text {
            RowUpdate::IndexChanged
        } else {
            RowUpdate::Unchanged
        };
        if update == RowUpdate::Unchanged && row.next_change == next_change && row.facts == projection.facts {
            return update;
        }
        // Bitmaps that stay the same are not copied.
        let old = row.filter_values.iter().filter(|value| !filter_values.contains(value));
        self.index.remove(slot, old);
        let new = filter_values.iter().filter(|value| !row.filter_values.contains(value));
        self.index.insert(slot, new);
        if let Some(due) = due(row) {
            self.due.remove(&due);
        }
        if let Some(row) = self.order.get_mut(slot) {
            row.item = projection.item;
            row.facts = projection.facts;
            row.last_sort = LastSort::default();
            row.filter_values = filter_values;
            row.text = text.into();
            row.next_change = next_change;
            self.due.extend(due(row));
        }
        update
    }

    /// Stores the values for callers that are limited to namespaces. Must follow `project`.
    pub(super) fn project_redacted(&mut self, (namespace, name): &ObjectId, projection: Option<Projection>) {
        let Some(slot) = self.slot(namespace, name) else { return };
        let was_redacted = (self.order.get(slot)).is_some_and(|row| !Arc::ptr_eq(row, row.redacted()));
        if (was_redacted || projection.is_some())
            && let Some(row) = self.order.get_mut(slot)
        {
            row.set_redacted(projection);
        }
    }

    /// Returns the number of a filter in [`FilterIndex`].
    pub(super) fn filter_number(name: &str) -> Option<u8> {
        let at = filters::<K>().iter().position(|filter| filter.name == name)?;
        u8::try_from(at + COMMON_FILTERS).ok()
    }

    pub(super) fn slot(&self, namespace: &str, name: &str) -> Option<u32> {
        self.names.get(&(Arc::from(name), Arc::from(namespace))).copied()
    }

    fn insert(&mut self, mut rows: Vec<Arc<Row<K>>>) {
        if rows.len() > self.len() / 4 {
            return self.rebuild(rows);
        }
        // Starts with the oldest row, so that each one becomes the first of the list.
        sort_rows(&mut rows);
        while let Some(row) = rows.pop() {
            match self.order.free_slot(&row.key) {
                Some(slot) => self.insert_at(slot, row),
                None => {
                    let newer = self.take_newer_rows(&row.key);
                    rows.push(row);
                    if newer.is_empty() {
                        return self.rebuild(rows);
                    }
                    rows.extend(newer);
                    sort_rows(&mut rows);
                }
            }
        }
    }

    /// Removes the rows before `key`, so that they can get slots with room between them. Removes
    /// none if there are too many.
    ///
    /// In a storm, the rows of one second use up the free slots at the start of the list.
    fn take_newer_rows(&mut self, key: &RowKey) -> Vec<Arc<Row<K>>> {
        let end = self.order.partition_point(|stored| stored < key);
        let slots: Vec<_> = self.order.slots().range(..end.unwrap_or_default()).collect();
        if slots.len() > MAX_MOVED_ROWS {
            return Vec::new();
        }
        let mut rows = Vec::new();
        for slot in slots {
            if let Some(row) = self.order.remove(slot) {
                self.index.remove(slot, &row.filter_values);
                rows.push(row);
            }
        }
        rows
    }

    /// Gives all rows new slots, after adding some rows.
    fn rebuild(&mut self, mut rows: Vec<Arc<Row<K>>>) {
        rows.extend(self.order.iter().cloned());
        sort_rows(&mut rows);
        self.order = Order::new();
        self.index = FilterIndex::new(filters::<K>().len() + COMMON_FILTERS);
        self.names = imbl::OrdMap::new();
        for (slot, row) in Order::<K>::new_slots().zip(rows) {
            self.insert_at(slot, row);
        }
    }

    fn insert_at(&mut self, slot: u32, row: Arc<Row<K>>) {
        self.index.insert(slot, &row.filter_values);
        self.names
            .insert((row.key.name.clone(), row.key.namespace.clone()), slot);
        self.order.insert(slot, row);
    }
}

/// Sorts positions, so that the algorithm is compiled once, and not for each kind.
fn sort_rows<K>(rows: &mut Vec<Arc<Row<K>>>) {
    let mut keys: Vec<(&RowKey, usize)> = rows.iter().map(|row| &row.key).zip(0..).collect();
    keys.sort_unstable();
    *rows = keys.iter().map(|(_, position)| rows[*position].clone()).collect();
}

fn filters<K: Listed>() -> &'static [Filter] {
    K::LIST.info().map_or(&[NAMESPACE], |info| info.filters)
}

/// Returns the entry of a row in [`Table::due`].
fn due<K>(row: &Row<K>) -> Option<(Timestamp, ObjectId)> {
    Some((row.next_change?, row.key.id()))
}

/// Returns whether an object is newer than the stored one. A watch event and a write response can
/// arrive in any order.
fn supersedes(new: &ObjectMeta, stored: &ObjectMeta) -> bool {
    let version = |meta: &ObjectMeta| meta.resource_version.as_ref()?.parse::<u64>().ok();
    match (version(new), version(stored)) {
        (Some(new_version), Some(stored_version)) if new.uid == stored.uid => new_version > stored_version,
        _ => true,
    }
}

impl<K: Listed> Default for Table<K> {
    fn default() -> Self {
        Self {
            order: Order::new(),
            index: FilterIndex::new(filters::<K>().len() + COMMON_FILTERS),
            names: imbl::OrdMap::new(),
            due: imbl::OrdSet::new(),
            revision: 0,
            revisions: Revisions::default(),
            cache: Cache::default(),
        }
    }
}
