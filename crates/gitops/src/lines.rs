//! Files as lines. Templates and configuration files are no YAML, so indentation gives the
//! structure.

use similar::{Algorithm, DiffOp, capture_diff_slices_deadline};
use std::{
    ops::Range,
    time::{Duration, Instant},
};

/// After this time, the rest of a diff is one large hunk.
const DIFF_TIMEOUT: Duration = Duration::from_secs(1);

/// Returns the lines with their ends.
pub(crate) fn split(text: &str) -> Vec<&str> {
    text.split_inclusive('\n').collect()
}

/// Returns the lines that differ, as ranges of `old` and `new`.
pub(crate) fn changed(old: &[&str], new: &[&str]) -> Vec<(Range<usize>, Range<usize>)> {
    let operations = capture_diff_slices_deadline(Algorithm::Myers, old, new, Some(Instant::now() + DIFF_TIMEOUT));
    let (mut ranges, mut from, mut to) = (Vec::new(), 0, 0);
    for operation in operations {
        let (removed, added) = (operation.old_range().len(), operation.new_range().len());
        match operation {
            DiffOp::Equal { .. } => {}
            // Neighbouring lines can belong to different objects and commits.
            _ if removed == added => ranges.extend((0..added).map(|n| (from + n..from + n + 1, to + n..to + n + 1))),
            _ => ranges.push((from..from + removed, to..to + added)),
        }
        (from, to) = (from + removed, to + added);
    }
    ranges
}

pub(crate) fn is_separator(line: &str) -> bool {
    line.trim_end() == "---" || line.starts_with("--- ")
}

/// Returns false for empty lines, comments and the separators of documents.
pub(crate) fn has_content(line: &str) -> bool {
    !line.trim().is_empty() && !line.trim_start().starts_with('#') && !is_separator(line)
}

/// An item can have the indentation of the key of its list.
fn depth(line: &str) -> usize {
    let content = line.trim_start();
    2 * (line.len() - content.len()) + usize::from(content.starts_with("- "))
}

/// Returns the keys and items that contain a line, outermost first.
pub(crate) fn parents(lines: &[&str], index: usize) -> Vec<usize> {
    let (mut found, mut limit) = (Vec::new(), depth(lines[index]));
    for (index, line) in lines[..index].iter().enumerate().rev() {
        if limit == 0 {
            break;
        }
        if has_content(line) && depth(line) < limit {
            limit = depth(line);
            found.insert(0, index);
        }
    }
    found
}

/// Returns the lines with content below a key.
pub(crate) fn children(lines: &[&str], index: usize) -> Vec<usize> {
    let below = (index + 1..lines.len()).filter(|&other| has_content(lines[other]));
    Vec::from_iter(below.take_while(|&other| depth(lines[other]) > depth(lines[index])))
}

/// Returns for each line the kind of its document, or an empty text.
pub(crate) fn kinds<'a>(lines: &[&'a str]) -> Vec<&'a str> {
    let of_document = |document: &[&'a str]| {
        let kind = (document.iter()).find_map(|line| line.strip_prefix("kind:")?.split_whitespace().next());
        std::iter::repeat_n(kind.unwrap_or_default().trim_matches(['"', '\'']), document.len())
    };
    (lines.split_inclusive(|line| is_separator(line)).flat_map(of_document)).collect()
}
