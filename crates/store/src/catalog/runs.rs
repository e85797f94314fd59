//! Sorts the rows of a block, and merges the results of all blocks. The functions are not generic,
//! so that they are compiled once, and not for each kind.

use super::sort::{SortField, SortKey, SortKeys};
use roaring::RoaringBitmap;
use std::{cmp::Ordering, collections::BinaryHeap, sync::Arc};

/// Sorted rows, each as its keys and its slot.
pub(super) type Run = Arc<[(SortKeys, u32)]>;

/// The rows of a run that are yet to be merged. The greatest one starts with the first row.
struct Rest<'a>(&'a [(SortKeys, u32)], &'a [SortField]);

pub(super) fn sorted_run(mut rows: Vec<(SortKeys, u32)>, fields: &[SortField]) -> Run {
    rows.sort_by(|a, b| compare_rows(a, b, fields));
    rows.into()
}

/// Returns the first `limit` of the selected slots.
pub(super) fn merge_runs(runs: &[Run], fields: &[SortField], selected: &RoaringBitmap, limit: usize) -> Vec<u32> {
    let rest = |rows: &'_ [(SortKeys, u32)]| rows.iter().position(|(_, slot)| selected.contains(*slot));
    let mut heap: BinaryHeap<_> = (runs.iter())
        .filter_map(|run| Some(Rest(&run[rest(run)?..], fields)))
        .collect();
    let mut slots = Vec::new();
    while slots.len() < limit
        && let Some(Rest([(_, slot), later @ ..], _)) = heap.pop()
    {
        slots.push(*slot);
        heap.extend(rest(later).map(|next| Rest(&later[next..], fields)));
    }
    slots
}

/// Rows with equal keys keep the order of the table.
fn compare_rows(a: &(SortKeys, u32), b: &(SortKeys, u32), fields: &[SortField]) -> Ordering {
    SortKey::compare(&a.0, &b.0, fields).then(a.1.cmp(&b.1))
}

impl Ord for Rest<'_> {
    fn cmp(&self, other: &Self) -> Ordering {
        compare_rows(&other.0[0], &self.0[0], self.1)
    }
}

impl PartialOrd for Rest<'_> {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl PartialEq for Rest<'_> {
    fn eq(&self, other: &Self) -> bool {
        self.cmp(other).is_eq()
    }
}

impl Eq for Rest<'_> {}
