//! Keeps the rows of an open list in place, so that no row moves under the pointer. Rows change in
//! place, and new rows wait until the user asks for them.

use crate::{base::client::convert, components::data::refresh::Refresh};
use leptos::prelude::*;
use opsdeck_api::approval::IssueName;
use serde_json::Value;
use std::mem;

/// The rows that a list shows, and the request that they belong to.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct LiveRows(StoredValue<(String, Vec<Row>)>);

/// An item of any kind.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Row {
    pub(crate) id: IssueName,
    pub(crate) item: Value,
    /// The row has left the list. Its place stays empty.
    pub(crate) has_left: bool,
}

// === impl LiveRows ===

impl LiveRows {
    /// Returns the rows to show, and the number of new rows that wait. If the user has changed the
    /// query or reloaded the page, all loaded rows are shown.
    pub(crate) fn update(self, query: &str, loaded: Vec<Row>) -> (Vec<Row>, usize) {
        // The server renders a list only once.
        if cfg!(feature = "ssr") {
            return (loaded, 0);
        }
        let reloads = expect_context::<Refresh>().triggered.get_untracked();
        let request = format!("{reloads} {query}");
        let (previous_request, shown) = self.0.try_update_value(mem::take).unwrap_or_default();
        let (rows, waiting) = if previous_request == request && !shown.is_empty() {
            merge(shown, loaded)
        } else {
            (loaded, 0)
        };
        self.0.set_value((request, rows.clone()));
        (rows, waiting)
    }
}

// === impl Row ===

impl From<Value> for Row {
    fn from(item: Value) -> Self {
        Self {
            id: convert(&item).unwrap_or_default(),
            item,
            has_left: false,
        }
    }
}

fn merge(shown: Vec<Row>, loaded: Vec<Row>) -> (Vec<Row>, usize) {
    let find = |rows: &[Row], row: &Row| rows.iter().position(|other| other.id == row.id);
    let waiting = loaded.iter().filter(|row| find(&shown, row).is_none()).count();
    // New rows move the last ones to the next page. They keep their last known state.
    let end = shown.iter().rposition(|row| find(&loaded, row).is_some()).unwrap_or(0);
    let moved_to_next_page = end + 1..end + 1 + waiting;
    let rows = shown
        .into_iter()
        .enumerate()
        .map(|(index, row)| match find(&loaded, &row) {
            Some(position) => loaded[position].clone(),
            None if moved_to_next_page.contains(&index) => row,
            None => Row { has_left: true, ..row },
        });
    (rows.collect(), waiting)
}

#[cfg(test)]
mod tests {
    use super::{Row, merge};
    use serde_json::json;

    fn rows(names: &[&str], state: &str) -> Vec<Row> {
        let row = |name: &&str| json!({ "namespace": "shop", "name": name, "state": state });
        names.iter().map(row).map(Row::from).collect()
    }

    #[test]
    fn known_rows_change_in_place() {
        let loaded = rows(&["c", "a", "b"], "new");
        let expected = (rows(&["a", "b", "c"], "new"), 0);
        assert_eq!(merge(rows(&["a", "b", "c"], "old"), loaded), expected);
    }

    #[test]
    fn new_rows_wait() {
        // The new row has moved `c` to the next page.
        let (merged, waiting) = merge(rows(&["a", "b", "c"], ""), rows(&["new", "a", "b"], ""));
        assert_eq!((merged, waiting), (rows(&["a", "b", "c"], ""), 1));
    }

    #[test]
    fn removed_row_leaves_its_place_empty() {
        let (merged, waiting) = merge(rows(&["a", "b", "c"], ""), rows(&["a", "c"], ""));
        assert_eq!(
            merged.iter().map(|row| row.has_left).collect::<Vec<_>>(),
            [false, true, false]
        );
        assert_eq!(waiting, 0);
        let (merged, _) = merge(merged, rows(&["a", "b", "c"], ""));
        assert_eq!(merged, rows(&["a", "b", "c"], ""));
    }
}
