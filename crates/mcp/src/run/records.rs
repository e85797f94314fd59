//! Groups the lines of a log into records, and folds the repeated ones.

use std::collections::HashMap;

/// Covers an exception with its causes.
const MAX_MESSAGES: usize = 8;

/// Returns the last `count` lines. If they start inside of a record, such as a stack trace, its
/// messages come first, without the frames between them.
pub(crate) fn last_lines(lines: &[&str], count: usize) -> Vec<String> {
    let (earlier, last) = lines.split_at(lines.len().saturating_sub(count));
    let mut cut = earlier;
    for record in split(lines) {
        match cut.get(record.len()..) {
            Some(rest) => cut = rest,
            None => break,
        }
    }
    let messages = cut.iter().filter(|line| !line.starts_with(char::is_whitespace));
    let mut shown: Vec<_> = messages.take(MAX_MESSAGES).map(ToString::to_string).collect();
    if cut.len() > shown.len() {
        shown.push(format!(
            "[{} lines of this record are left out]",
            cut.len() - shown.len()
        ));
    }
    shown.extend(last.iter().map(ToString::to_string));
    shown
}

/// Returns the last record of each kind, newest first. A record of more than `max_bytes` falls
/// apart into its lines.
pub(super) fn folded(lines: &[&str], max_bytes: usize) -> Vec<Vec<String>> {
    let records = split(lines).into_iter().flat_map(|record| {
        let fits = serde_json::json!(record).to_string().len() <= max_bytes;
        record.chunks(if fits { record.len() } else { 1 })
    });
    let (mut groups, mut positions) = (Vec::<Vec<&[&str]>>::new(), HashMap::new());
    for record in records.rev() {
        let position = *positions.entry(key(record)).or_insert(groups.len());
        match groups.get_mut(position) {
            Some(group) => group.push(record),
            None => groups.push(vec![record]),
        }
    }
    groups.iter().map(|group| fold(group)).collect()
}

/// An indented line continues a record. So does a line without a date after one with a date.
fn split<'a>(mut lines: &'a [&'a str]) -> Vec<&'a [&'a str]> {
    let has_date = |line: &str| {
        line.trim_start_matches('[')
            .bytes()
            .take_while(u8::is_ascii_digit)
            .count()
            == 4
    };
    let mut records = Vec::new();
    while let Some((first, rest)) = lines.split_first() {
        let continues = |line: &str| line.starts_with(char::is_whitespace) || (has_date(first) && !has_date(line));
        let (record, later) = lines.split_at(1 + rest.iter().take_while(|line| continues(line)).count());
        records.push(record);
        lines = later;
    }
    records
}

/// The frames identify a stack trace. In a single line, any number but a time can be the evidence.
fn key(record: &[&str]) -> String {
    match record {
        [line] => times(line).fold((*line).to_owned(), |line, time| line.replace(time, "")),
        _ => record.join("\n").replace(|c: char| c.is_ascii_digit(), ""),
    }
}

fn times(line: &str) -> impl Iterator<Item = &str> {
    let words = line.split(|c: char| !c.is_ascii_digit() && !":.,+-TZ".contains(c));
    words.filter(|word| word.split(':').filter(|part| !part.is_empty()).count() >= 3)
}

fn fold(group: &[&[&str]]) -> Vec<String> {
    let mut lines: Vec<_> = group[0].iter().map(ToString::to_string).collect();
    if let [_, .., oldest] = group {
        let since = times(oldest[0]).next().map(|time| format!(", since {time:.35}"));
        lines.push(format!(
            "[and {} earlier like it{}]",
            group.len() - 1,
            since.unwrap_or_default()
        ));
    }
    lines
}

#[cfg(test)]
mod tests {
    use super::last_lines;

    #[test]
    fn cut_trace_keeps_its_messages() {
        let (error, cause) = ("2026-01-01 ERROR order failed", "Caused by: pool is closed");
        let frames = vec!["  at a frame"; 70];
        let log = [vec!["2026-01-01 started", error], frames.clone(), vec![cause], frames].concat();
        let left_out = "[139 lines of this record are left out]";
        assert_eq!(last_lines(&log, 1), [error, cause, left_out, "  at a frame"]);
        assert_eq!(last_lines(&log, 142), log[1..]);
        assert_eq!(last_lines(&log, 200), log);
    }
}
