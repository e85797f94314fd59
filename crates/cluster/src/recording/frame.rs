//! Removes the frame around text that was copied from k9s or a similar program.

use opsdeck_diagnosis::Table;

const SIDES: [char; 2] = ['│', '┃'];
const CORNERS: [char; 8] = ['┌', '└', '├', '╭', '╰', '┏', '┗', '┣'];

/// Returns the text without frames, and with the lines joined that a frame has wrapped.
pub(super) fn without_frame(text: String) -> String {
    if text.lines().filter_map(inside).nth(1).is_none() {
        return text;
    }
    let (mut lines, mut is_full, mut is_table) = (Vec::<String>::new(), false, false);
    for line in text.lines() {
        let Some(inner) = inside(line) else {
            if !line.trim_start().starts_with(CORNERS) {
                lines.push(line.to_owned());
                is_table = false;
            }
            is_full = false;
            continue;
        };
        // The last column of a table reaches the frame, too.
        is_table |= Table::is_header(inner) || inner.contains(SIDES);
        match lines.last_mut() {
            Some(last) if is_full && !is_table && !inner.starts_with("  ") => *last += inner,
            _ => lines.push(inner.replace(SIDES, "  ")),
        }
        // A line can be wrapped after a space.
        is_full = !inner.ends_with("  ");
    }
    lines.iter().flat_map(|line| [line.trim_end(), "\n"]).collect()
}

/// Returns the text between the sides of a frame, without its padding.
fn inside(line: &str) -> Option<&str> {
    let inner = line.trim().strip_prefix(SIDES)?.strip_suffix(SIDES)?;
    let inner = inner.strip_prefix(' ').unwrap_or(inner);
    Some(inner.strip_suffix(' ').unwrap_or(inner))
}
