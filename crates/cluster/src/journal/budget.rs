//! Decides what a full journal loses.

use super::state::Records;
use opsdeck_diagnosis::shares::remove_excess;
use std::{cmp::Reverse, collections::BTreeSet};

/// Shrinks the records to `budget`. Returns the namespaces that have lost something.
///
/// Deleted objects go first, then the largest histories and objects, then healthy states, and
/// failed values last.
pub(super) fn fit(records: &mut Records, budget: usize) -> BTreeSet<String> {
    let mut parts = Vec::new();
    for (object, record) in records.iter() {
        let mut add = |rank, bytes, is_history| parts.push((Reverse(rank), bytes, object.clone(), is_history));
        if record.failures.has_values() {
            add(1, record.history_bytes(), true);
            add(4, record.state_bytes(), false);
        } else if record.good.is_some() {
            add(1, record.history_bytes(), true);
            add(if record.is_deleted { 2 } else { 3 }, record.state_bytes(), false);
        } else {
            add(u8::from(!record.is_deleted), record.bytes(), false);
        }
    }
    parts.sort_unstable();
    let excess = remove_excess(&mut parts, budget, |(_, bytes, object, _)| (&object.namespace, *bytes));
    for (_, _, object, is_history) in &excess {
        match records.get_mut(object) {
            Some(record) if *is_history => (record.entries, record.notes) = Default::default(),
            _ => drop(records.remove(object)),
        }
    }
    excess.into_iter().map(|(_, _, object, _)| object.namespace).collect()
}
