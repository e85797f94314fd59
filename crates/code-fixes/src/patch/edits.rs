//! The difference between two texts, as replaced lines.

use crate::protocol::LineEdit;
use similar::{Algorithm, DiffOp, capture_diff_slices_deadline};
use std::time::{Duration, Instant};

/// After this time, the rest of a file counts as replaced.
const DIFF_TIMEOUT: Duration = Duration::from_secs(1);

pub fn line_edits(before: &str, after: &str) -> Vec<LineEdit> {
    let (old, new) = (split(before), split(after));
    let mut operations = compare(&old, &new);
    operations.retain(|operation| !matches!(operation, DiffOp::Equal { .. }));
    let edit = |operation: DiffOp| LineEdit {
        start: operation.old_range().start,
        removed: operation.old_range().len(),
        added: new[operation.new_range()].concat(),
    };
    operations.into_iter().map(edit).collect()
}

/// Returns None if the edits overlap, or reach beyond the text.
pub(super) fn apply(before: &str, edits: &[LineEdit]) -> Option<String> {
    let (old, mut after, mut position) = (split(before), String::new(), 0);
    for edit in edits {
        after.extend(old.get(position..edit.start)?.iter().copied());
        after.push_str(&edit.added);
        position = edit.start.checked_add(edit.removed)?;
    }
    after.extend(old.get(position..)?.iter().copied());
    Some(after)
}

/// Returns the lines with their breaks.
pub(super) fn split(text: &str) -> Vec<&str> {
    text.split_inclusive('\n').collect()
}

/// Each operation starts where the one before it has ended, in both texts.
pub(super) fn compare(old: &[&str], new: &[&str]) -> Vec<DiffOp> {
    let operations = capture_diff_slices_deadline(Algorithm::Myers, old, new, Some(Instant::now() + DIFF_TIMEOUT));
    // `similar` can move an insertion or a deletion without its position in the other text.
    let (mut old_index, mut new_index, mut placed) = (0, 0, Vec::new());
    for operation in operations {
        let (old_len, new_len) = (operation.old_range().len(), operation.new_range().len());
        placed.push(match operation {
            DiffOp::Equal { len, .. } => DiffOp::Equal {
                old_index,
                new_index,
                len,
            },
            _ => DiffOp::Replace {
                old_index,
                old_len,
                new_index,
                new_len,
            },
        });
        (old_index, new_index) = (old_index + old_len, new_index + new_len);
    }
    placed
}
