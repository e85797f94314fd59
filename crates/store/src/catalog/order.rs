//! Rows in list order, and their slots for the filter bitmaps.
//!
//! Slots are numbers that grow in list order, newest first. A bitmap of slots is therefore a sorted
//! list of rows, intersections keep the order, and totals are bit counts.

use super::{
    block::{self, Block, Part},
    row::{Row, RowKey},
};
use roaring::RoaringBitmap;
use std::sync::Arc;

const FIRST_SLOT: u32 = 1 << 31;
/// Distance between two slots, which leaves room for new rows.
const GAP: u32 = 4;
/// Distance to a new first row. Rows of the same second arrive in any order.
const FIRST_GAP: u32 = 64;

/// Rows by slot. Clones share unchanged parts.
#[derive(Clone, Debug)]
pub(super) struct Order<K> {
    rows: imbl::OrdMap<u32, Arc<Row<K>>>,
    slots: Arc<RoaringBitmap>,
    blocks: imbl::OrdMap<u32, Arc<Block>>,
    /// True if only the rows in `slots` count, in their redacted form.
    is_restricted: bool,
}

// === impl Order ===

impl<K: Clone + 'static> Order<K> {
    pub(super) fn new() -> Self {
        Self {
            rows: imbl::OrdMap::new(),
            slots: Arc::default(),
            blocks: imbl::OrdMap::new(),
            is_restricted: false,
        }
    }

    /// Returns the slots for a new list.
    pub(super) fn new_slots() -> impl Iterator<Item = u32> {
        (FIRST_SLOT..).step_by(GAP as usize)
    }

    /// Hides all other rows, and redacts these. The list must not be changed afterwards.
    pub(super) fn restrict(&mut self, slots: RoaringBitmap) {
        self.slots = Arc::new(slots);
        self.is_restricted = true;
    }

    /// Returns the slots of the visible rows, or None if no row is hidden.
    pub(super) fn restriction(&self) -> Option<&RoaringBitmap> {
        self.is_restricted.then_some(&self.slots)
    }

    pub(super) fn len(&self) -> usize {
        self.restriction().map_or(self.rows.len(), |slots| slots.len() as usize)
    }

    /// Returns the slots of all rows.
    pub(super) fn slots(&self) -> &RoaringBitmap {
        &self.slots
    }

    pub(super) fn get(&self, slot: u32) -> Option<&Arc<Row<K>>> {
        let row = self.rows.get(&slot)?;
        match self.restriction() {
            None => Some(row),
            Some(visible) => visible.contains(slot).then(|| row.redacted()),
        }
    }

    pub(super) fn rows<'a>(&'a self, slots: impl Iterator<Item = u32> + 'a) -> impl Iterator<Item = &'a Arc<Row<K>>> {
        slots.filter_map(|slot| self.get(slot))
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = &Arc<Row<K>>> {
        // A walk is faster than a search for each row, unless few rows are visible.
        let all = (!self.is_restricted).then(|| self.rows.values());
        let visible = self.is_restricted.then(|| self.rows(self.slots.iter()));
        all.into_iter().flatten().chain(visible.into_iter().flatten())
    }

    /// Divides the slots of visible rows by their blocks.
    pub(super) fn parts<'a>(&'a self, slots: &'a RoaringBitmap) -> impl Iterator<Item = Part<'a, K>> {
        let blocks = self.blocks.iter();
        blocks.filter_map(|(number, block)| Part::new(&self.rows, self.is_restricted, (*number, block), slots))
    }

    /// Returns the slot of the first row for which `is_before` is false. It must be true for all
    /// rows up to some point, and false after it.
    pub(super) fn partition_point(&self, is_before: impl Fn(&RowKey) -> bool) -> Option<u32> {
        let (mut low, mut high) = (self.slots.min()?, self.slots.max()?);
        while low <= high {
            let middle = low.midpoint(high);
            let slot = self.slots.range(middle..).next()?;
            if is_before(&self.get(slot)?.key) {
                low = slot + 1;
            } else if middle == low {
                return Some(slot);
            } else {
                high = middle - 1;
            }
        }
        self.slots.range(low..).next()
    }

    /// Returns a slot between the neighbors of a new row, or None if there is none.
    pub(super) fn free_slot(&self, key: &RowKey) -> Option<u32> {
        let next = self.partition_point(|stored| stored < key);
        let previous = match next {
            Some(next) => self.slots.range(..next).next_back(),
            None => self.slots.max(),
        };
        match (previous, next) {
            (None, None) => Some(FIRST_SLOT),
            (None, Some(next)) => next.checked_sub(FIRST_GAP),
            (Some(previous), None) => previous.checked_add(GAP),
            (Some(previous), Some(next)) => Some(previous.midpoint(next)).filter(|slot| *slot > previous),
        }
    }

    pub(super) fn insert(&mut self, slot: u32, row: Arc<Row<K>>) {
        Arc::make_mut(&mut self.slots).insert(slot);
        let is_new = self.rows.insert(slot, row).is_none();
        self.replace_block(slot, is_new.into());
    }

    /// Returns a row for modification. Copies it if a snapshot shares it.
    pub(super) fn get_mut(&mut self, slot: u32) -> Option<&mut Row<K>> {
        self.replace_block(slot, 0);
        self.rows.get_mut(&slot).map(Arc::make_mut)
    }

    pub(super) fn remove(&mut self, slot: u32) -> Option<Arc<Row<K>>> {
        Arc::make_mut(&mut self.slots).remove(slot);
        let row = self.rows.remove(&slot)?;
        self.replace_block(slot, -1);
        Some(row)
    }

    /// Must accompany each change of a row.
    fn replace_block(&mut self, slot: u32, added_rows: isize) {
        let number = block::number_of(slot);
        let len = self.blocks.get(&number).map_or(0, |block| block.len);
        match len.saturating_add_signed(added_rows) {
            0 => self.blocks.remove(&number),
            len => self.blocks.insert(number, Arc::new(Block::new(len))),
        };
    }
}
