//! Divides limited room between namespaces, so that one tenant cannot displace the others.

use super::state::Records;
use std::{
    cmp::Reverse,
    collections::{BTreeMap, BTreeSet, BinaryHeap},
};

/// Removes items until the rest fits into `budget`, and returns the removed ones. The namespace
/// with the most bytes loses its first item. `describe` returns an item's namespace and bytes.
pub(super) fn remove_excess<T>(items: &mut Vec<T>, budget: usize, describe: impl Fn(&T) -> (&str, usize)) -> Vec<T> {
    let mut namespaces = BTreeMap::<_, (usize, Vec<_>)>::new();
    for (position, (namespace, bytes)) in items.iter().map(describe).enumerate().rev() {
        let (used, queue) = namespaces.entry(namespace).or_default();
        *used += bytes;
        queue.push((position, bytes));
    }
    let mut total: usize = namespaces.values().map(|(used, _)| used).sum();
    let mut largest: BinaryHeap<_> = namespaces.into_values().collect();
    let mut is_excess = vec![false; items.len()];
    while total > budget
        && let Some((used, mut queue)) = largest.pop()
        && let Some((position, bytes)) = queue.pop()
    {
        is_excess[position] = true;
        total -= bytes;
        largest.push((used - bytes, queue));
    }
    let mut is_excess = is_excess.into_iter();
    items.extract_if(.., |_| is_excess.next() == Some(true)).collect()
}

/// Shrinks the records to `budget`. Returns the namespaces that have lost something.
///
/// Deleted objects go first, then the largest histories and objects, and healthy states last.
pub(super) fn fit(records: &mut Records, budget: usize) -> BTreeSet<String> {
    let mut parts = Vec::new();
    for (object, record) in records.iter() {
        let mut add = |rank, bytes, is_history| parts.push((rank, Reverse(bytes), object.clone(), is_history));
        if record.good.is_some() {
            add(1, record.history_bytes(), true);
            add(if record.is_deleted { 2 } else { 3 }, record.state_bytes(), false);
        } else {
            add(u8::from(!record.is_deleted), record.bytes(), false);
        }
    }
    parts.sort_unstable();
    let excess = remove_excess(&mut parts, budget, |(_, bytes, object, _)| (&object.namespace, bytes.0));
    for (_, _, object, is_history) in &excess {
        match records.get_mut(object) {
            Some(record) if *is_history => record.entries.clear(),
            _ => drop(records.remove(object)),
        }
    }
    excess.into_iter().map(|(_, _, object, _)| object.namespace).collect()
}
