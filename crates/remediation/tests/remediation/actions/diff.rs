//! The diff of texts with several lines.

use opsdeck_remediation::{LineChange, diff};
use serde_json::json;

/// Returns the diff of two texts of numbered lines, with these lines edited in the second.
fn edited(length: usize, edits: &[usize]) -> String {
    let text = |edits: &[usize]| {
        let line = |number| format!("{number}{}\n", if edits.contains(&number) { "x" } else { "" });
        json!({"file": (0..length).map(line).collect::<String>()})
    };
    let lines = diff::lines(&text(&[]), &text(edits), |_| {}).into_iter().skip(1);
    let lines = lines.map(|line| match line.change {
        LineChange::Unchanged => line.text.trim().to_owned(),
        LineChange::Removed => format!("-{}", line.text.trim()),
        LineChange::Added => format!("+{}", line.text.trim()),
    });
    lines.collect::<Vec<_>>().join(" ")
}

#[test]
fn distant_edits_are_two_hunks() {
    assert_eq!(
        edited(1000, &[10, 900]),
        "7 8 9 -10 +10x 11 12 13 … 897 898 899 -900 +900x 901 902 903"
    );
}

#[test]
fn close_edits_are_one_hunk() {
    assert_eq!(edited(9, &[0, 8]), "-0 +0x 1 2 3 4 5 6 7 -8 +8x");
}

#[test]
fn huge_text_is_one_complete_hunk() {
    assert_eq!(edited(100_000, &[50_000]).split(' ').count(), 8);
    let diff = edited(100_000, &[0, 99_999]);
    assert_eq!(
        (diff.matches('-').count(), diff.matches('+').count()),
        (100_000, 100_000)
    );
}
