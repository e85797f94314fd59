//! Speeds up scans of large tables.
//!
//! Rows, objects and facts are scattered over the heap, so a scan mostly waits for memory, one row
//! after another. The processor overlaps these waits if a short loop reads many rows first.

use super::row::{Facts, Row};
use std::{hint::black_box, iter, sync::Arc};

/// Few enough for the first-level cache.
const BATCH_ROWS: usize = 32;

/// Returns the same rows in the same order.
pub(super) fn read_ahead<'a, K: 'a>(
    mut rows: impl Iterator<Item = &'a Arc<Row<K>>>,
) -> impl Iterator<Item = &'a Arc<Row<K>>> {
    let mut batch = Vec::new();
    iter::from_fn(move || {
        if batch.is_empty() {
            batch.extend(rows.by_ref().take(BATCH_ROWS));
            load(&batch);
            batch.reverse();
        }
        batch.pop()
    })
}

/// The second loop follows the pointers that the first one has loaded.
fn load<K>(rows: &[&Arc<Row<K>>]) {
    for row in rows {
        black_box((
            Arc::as_ptr(&row.object),
            row.text.len(),
            matches!(row.facts, Facts::None),
        ));
    }
    for row in rows {
        let facts = match &row.facts {
            Facts::Incident(facts) => Arc::strong_count(facts),
            Facts::Plan(facts) => Arc::strong_count(facts),
            Facts::PostMortem(_) | Facts::None => 0,
        };
        black_box((Arc::strong_count(&row.object), row.text.bytes().next(), facts));
    }
}
