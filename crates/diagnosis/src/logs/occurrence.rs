//! Cuts one occurrence of an error out of a log, with its stack trace and the lines around it.

use std::{cmp::Reverse, ops::Range};

use opsdeck_api::stored_log::FailedRequest;
use opsdeck_masking::without_last_word;
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::{
    grouping::signature,
    quotes,
    records::{Record, records},
    requests::{Request, failed_request},
    sampled::{Problem, problem},
    traces,
};

const CONTEXT_LINES: usize = 20;
const MAX_CONTEXT_CHARS: usize = 400;
/// The lines that are kept of a log without an error.
const END_LINES: usize = 100;
/// The search for the start of an error goes so far back. The JVM prints up to 1024 frames.
const MAX_LINES_BEFORE: usize = 1100;
const MAX_ERROR_LINES: usize = 2200;
/// Some programs print the headers of the request between an error and its stack trace.
const MAX_LINES_BEFORE_FRAMES: usize = 15;
const MAX_FOREIGN_RECORDS: usize = 3;
/// The access log has the failed request within so many lines of its error.
const MAX_REQUEST_DISTANCE: usize = 3;
/// The rules quote long lines in part.
const QUOTE_CHARS: usize = 60;
/// The lines that stay of a series of library frames, in a stack trace that is too long.
const KEPT_LIBRARY_LINES: usize = 4;

/// A part of a log. Its lines are masked.
#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Occurrence {
    pub before: Vec<String>,
    /// The error with its causes and stack traces. Empty for the end of a log without one.
    pub error: Vec<String>,
    pub after: Vec<String>,
    /// The position of the quoted line among all lines.
    pub deciding_line: Option<usize>,
    pub request: Option<FailedRequest>,
}

impl Occurrence {
    /// The most bytes of one occurrence in JSON.
    pub const MAX_BYTES: usize = 15 * 1024;

    /// Returns the error that has the line at a position.
    pub(crate) fn of_error(lines: &[&str], position: usize) -> Self {
        let error = extent(lines, position);
        let copy = |range: Range<usize>| lines[range].iter().map(|line| (*line).to_owned()).collect();
        let first = error.start.saturating_sub(CONTEXT_LINES);
        let last = lines.len().min(error.end + CONTEXT_LINES);
        let following = (error.end..last).take(MAX_REQUEST_DISTANCE);
        let preceding = (first..error.start).rev().take(MAX_REQUEST_DISTANCE);
        let mut near = [error.start].into_iter().chain(following).chain(preceding);
        Self {
            request: near.find_map(|position| failed_request(lines[position])),
            before: copy(first..error.start),
            after: copy(error.end..last),
            error: copy(error),
            deciding_line: Some(position - first),
        }
    }

    /// Returns the lines around one that is no error, or else the last lines.
    pub(crate) fn of_end(lines: &[String], quoted: Option<usize>) -> Self {
        let end = quoted.map_or(lines.len(), |position| lines.len().min(position + 1 + CONTEXT_LINES));
        let start = end.saturating_sub(END_LINES);
        Self {
            before: lines[start..end].to_vec(),
            deciding_line: quoted.map(|position| position - start),
            ..Self::default()
        }
    }

    pub fn lines(&self) -> impl Iterator<Item = &String> {
        self.before.iter().chain(&self.error).chain(&self.after)
    }

    /// Masks each part as one text, because a private key has several lines.
    pub fn mask(&mut self, mask: impl Fn(&str) -> String) {
        self.rewrite(|part| {
            let masked = mask(&part.join("\n"));
            // The frames are read from the decoded text, which can show what its escapes hide.
            let checked = masked.lines().map(|line| {
                let decoded = traces::decode(line);
                if line.contains('\\') && decoded != line && mask(&decoded) != decoded {
                    return mask(&decoded);
                }
                line.to_owned()
            });
            *part = split(checked);
        });
        if let Some(request) = &mut self.request {
            request.path = cut(&mask(&request.path), MAX_CONTEXT_CHARS);
        }
    }

    /// Shortens masked lines to a size in JSON. The context goes first, then the frames of
    /// libraries, and then the middle of the error.
    pub fn fit(&mut self, max_bytes: usize) {
        for line in self.before.iter_mut().chain(&mut self.after) {
            *line = cut(line, MAX_CONTEXT_CHARS);
        }
        if size(&self.error) > max_bytes {
            let quoted = self.deciding_line.take().and_then(|at| self.lines().nth(at).cloned());
            self.error = shortened(&self.error, max_bytes);
            let position = self.error.iter().position(|line| Some(line) == quoted.as_ref());
            self.deciding_line = Some(self.before.len() + position.unwrap_or_default());
        }
        let mut bytes = size(&self.before) + size(&self.error) + size(&self.after);
        while bytes > max_bytes
            && let Some(line) = self.after.pop()
        {
            bytes -= size(&[line]);
        }
        while bytes > max_bytes && !self.before.is_empty() {
            bytes -= size(&[self.before.remove(0)]);
            self.deciding_line = self.deciding_line.and_then(|position| position.checked_sub(1));
        }
    }

    /// Changes the parts, and follows the deciding line if their lengths change.
    fn rewrite(&mut self, change: impl Fn(&mut Vec<String>)) {
        let lengths = [self.before.len(), self.error.len()];
        for part in [&mut self.before, &mut self.error, &mut self.after] {
            change(part);
        }
        if lengths != [self.before.len(), self.error.len()] {
            let within = self.deciding_line.and_then(|position| position.checked_sub(lengths[0]));
            let last = self.error.len().checked_sub(1);
            self.deciding_line = within
                .zip(last)
                .map(|(within, last)| self.before.len() + within.min(last));
        }
    }
}

/// Returns the position of the line that a quote is of, and whether that is an error. An error wins
/// over another line that repeats it, and the whole quote over its start.
pub(crate) fn find_quote(records: &[Record<'_>], quote: &str) -> Option<(usize, bool)> {
    let quote = quote.lines().map(str::trim).find(|line| !line.is_empty())?;
    let (start, key) = (quote.chars().take(QUOTE_CHARS).collect::<String>(), signature(quote));
    let mut best = None;
    for record in records {
        let position_of = |text: &str| record.lines().position(|line| line.contains(text));
        let has_key = || signature(&quotes::first_line(record)) == key;
        let whole = position_of(quote).or_else(|| has_key().then_some(0));
        let Some(within) = whole.or_else(|| position_of(&start)) else {
            continue;
        };
        let (is_error, position) = (is_error(record) || has_frames(record), record.position + within);
        if is_error && whole.is_some() {
            return Some((position, true));
        }
        best = best.max(Some((is_error, whole.is_some(), Reverse(position))));
    }
    best.map(|(is_error, _, Reverse(position))| (position, is_error))
}

/// Returns the position of the last line of a log that ends with a stack trace.
pub(crate) fn find_last_trace(lines: &[&str]) -> Option<usize> {
    let offset = lines.len().saturating_sub(MAX_LINES_BEFORE);
    let last = records(lines[offset..].iter().copied()).last()?;
    has_frames(&last).then(|| offset + last.position + last.continuation.len())
}

/// Returns the lines of the error at a position, with those of its causes and stack traces.
fn extent(lines: &[&str], position: usize) -> Range<usize> {
    let offset = position.saturating_sub(MAX_LINES_BEFORE);
    let mut later = records(lines[offset..].iter().copied().take(MAX_ERROR_LINES)).peekable();
    let mut earlier = Vec::new();
    while let Some(record) = later.next_if(|record| offset + record.position <= position) {
        earlier.push(record);
    }
    let end_of = |record: &Record<'_>| offset + record.position + record.continuation.len() + 1;
    let Some(quoted) = earlier.last() else {
        return position..position + 1;
    };
    let last = earlier.len() - 1;
    // The runtime merges stdout and stderr, so other lines can come between a trace and its error.
    let mut near = (last.saturating_sub(MAX_FOREIGN_RECORDS + 1)..last).rev();
    let traced = near.find(|at| quoted.is_exception && has_frames(&earlier[*at]));
    let lacks_error =
        |at: &usize| traces::lacks_end(&lines[offset + earlier[*at].position..offset + quoted.position].join("\n"));
    let mut first = traced
        .filter(lacks_error)
        .filter(|_| !has_frames(quoted))
        .unwrap_or(last);
    while first > 0 && belongs_to(&earlier[first], &earlier[first - 1]) {
        first -= 1;
    }
    // A traceback without a heading continues whichever line came before it.
    let head = &earlier[first];
    let is_foreign = first + 1 < earlier.len() && !is_error(head) && !head.continuation.is_empty();
    let start = offset + head.position + usize::from(is_foreign && !traces::has_frame(&head.line.text));
    let (mut end, mut has_trace) = (end_of(quoted), earlier[first..].iter().any(has_frames));
    for record in later {
        let is_adjacent = offset + record.position == end;
        if is_adjacent && (record.explains_previous() || traces::continues_chain(&record.line.text)) {
            (end, has_trace) = (end_of(&record), has_trace || has_frames(&record));
            continue;
        }
        let is_other = record.line.has_header || record.is_exception;
        let is_request = Request::of(&record.line.text).status.is_some();
        let is_far = offset + record.position > end + MAX_LINES_BEFORE_FRAMES;
        if (is_other && has_trace) || is_request || is_far {
            break;
        }
        if has_frames(&record) && (is_adjacent || !record.line.has_header) {
            (end, has_trace) = (end_of(&record), true);
        } else if record.line.has_header {
            break;
        }
    }
    start..end
}

fn belongs_to(record: &Record<'_>, previous: &Record<'_>) -> bool {
    let is_part = !record.line.has_header && !record.is_exception && !is_error(record) && is_error(previous);
    record.explains_previous() || is_part || (traces::continues_chain(&record.line.text) && has_frames(previous))
}

fn is_error(record: &Record<'_>) -> bool {
    record.is_exception || problem(record) == Some(Problem::Error)
}

fn has_frames(record: &Record<'_>) -> bool {
    let lines: Vec<_> = record.lines().map(traces::decode).collect();
    let plain: Vec<_> = record.lines().collect();
    traces::has_frame(&plain.join("\n")) || traces::has_frame(&lines.join("\n"))
}

/// Returns an error within a size. A stack trace in a JSON field becomes lines of its own.
fn shortened(error: &[String], max_bytes: usize) -> Vec<String> {
    let decoded = error.iter().map(|line| {
        if line.len() > MAX_CONTEXT_CHARS {
            return traces::decode(line).into_owned();
        }
        line.clone()
    });
    let mut lines = split(decoded);
    let max_chars = max_bytes / 16;
    lines.iter_mut().for_each(|line| *line = cut(line, max_chars));
    if size(&lines) > max_bytes {
        let marked: Vec<_> = traces::library_lines(&lines).into_iter().zip(lines).collect();
        lines = Vec::new();
        for series in marked.chunk_by(|one, other| one.0 == other.0) {
            let kept = if series[0].0 { KEPT_LIBRARY_LINES } else { series.len() };
            lines.extend(series.iter().take(kept).map(|(_, line)| line.clone()));
            lines.extend(series.len().checked_sub(kept).filter(|count| *count > 0).map(gap));
        }
    }
    if size(&lines) <= max_bytes {
        return lines;
    }
    let half = max_bytes.saturating_sub(size(&[gap(lines.len())])) / 2;
    let (head, tail) = (fitting(lines.iter(), half), fitting(lines.iter().rev(), half));
    let left_out = head..lines.len() - tail;
    lines.splice(left_out.clone(), [gap(left_out.len())]);
    lines
}

fn gap(count: usize) -> String {
    format!("    … Opsdeck has left out {count} lines")
}

fn fitting<'a>(lines: impl Iterator<Item = &'a String>, max_bytes: usize) -> usize {
    let totals = lines.scan(0, |total, line| {
        *total += size(std::slice::from_ref(line));
        Some(*total)
    });
    totals.take_while(|total| *total <= max_bytes).count()
}

/// Returns the bytes of lines in a JSON array.
fn size(lines: &[String]) -> usize {
    lines.iter().map(|line| json!(line).to_string().len() + 1).sum()
}

fn split(texts: impl Iterator<Item = String>) -> Vec<String> {
    let mut lines = Vec::new();
    for text in texts {
        lines.extend(text.split('\n').map(str::to_owned));
    }
    lines
}

/// Cuts between words, because a later mask can know more credentials.
fn cut(line: &str, max_chars: usize) -> String {
    match line.char_indices().nth(max_chars) {
        Some((end, _)) => format!("{}…", without_last_word(&line[..end])),
        None => line.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const FLASK: &str = r#"INFO order 41 confirmed
[2026-09-23 12:00:01,120] ERROR in app: Exception on /orders [POST]
Traceback (most recent call last):
  File "/app/pricing.py", line 42, in discount
    amount = subtotal * coupon["percent"] // 100
KeyError: 'percent'
10.0.0.7 - - [23/Sep/2026 12:00:01] "POST /orders?coupon=WELCOME5 HTTP/1.1" 500 -
INFO order 42 confirmed"#;

    fn first(log: &str, quote: &str) -> Occurrence {
        let lines: Vec<_> = log.lines().collect();
        let records: Vec<_> = records(lines.iter().copied()).collect();
        let (position, is_error) = find_quote(&records, quote).unwrap();
        assert!(is_error);
        Occurrence::of_error(&lines, position)
    }

    #[test]
    fn heading_and_exception_give_one_error() {
        let twice = format!("{FLASK}\n{}", FLASK.replace("42", "43"));
        for quote in [
            "KeyError: 'percent'",
            "[2026-09-23 12:07:00,000] ERROR in app: Exception on /orders [POST]",
        ] {
            let occurrence = first(&twice, quote);
            assert_eq!(occurrence.before, ["INFO order 41 confirmed"]);
            assert_eq!(occurrence.error, FLASK.lines().skip(1).take(5).collect::<Vec<_>>());
            let FailedRequest { method, path, status } = occurrence.request.unwrap();
            assert_eq!((&*method, &*path, status), ("POST", "/orders?coupon=WELCOME5", 500));
        }
    }

    #[test]
    fn each_sample_is_one_error() {
        let samples: Vec<serde_json::Value> = serde_saphyr::from_str(include_str!("../../stack-traces.yaml")).unwrap();
        for sample in samples {
            let log = format!(
                "INFO started\n{}\nINFO GET /cart 200",
                sample["sample"].as_str().unwrap()
            );
            let lines: Vec<_> = log.lines().collect();
            for record in records(lines.iter().copied()).filter(is_error) {
                let error = Occurrence::of_error(&lines, record.position).error;
                let top = traces::read(&error).and_then(|it| it.top_frame()?.place());
                assert_eq!(top.as_deref(), sample["top"].as_str(), "{}", record.line.text);
                assert!(error.iter().all(|line| !line.starts_with("INFO")), "{error:#?}");
            }
        }
    }

    #[test]
    fn quote_selects_its_own_error() {
        let class = "org.springframework.dao.DataIntegrityViolationException: could not";
        let error = |text: &str| format!("{class} {text}\n\tat shop.Orders.{text}(Orders.java:8)");
        let log = [
            format!("INFO retrying after {class} update"),
            error("insert"),
            error("update"),
        ]
        .join("\n");
        assert_eq!(
            first(&log, &format!("{class} update")).error.join("\n"),
            error("update")
        );
    }

    #[test]
    fn trace_at_end_needs_no_quote() {
        let log = r#"INFO refreshing C-3
  + Exception Group Traceback (most recent call last):
  |   File "/app/sync.py", line 7, in main
  |     async with asyncio.TaskGroup() as tg:
  | ExceptionGroup: unhandled errors in a TaskGroup (1 sub-exception)
  +-+---------------- 1 ----------------
    | Traceback (most recent call last):
    |   File "/app/shop/stock.py", line 10, in level
    |     return LEVELS[sku]
    | KeyError: 'C-3'
    +------------------------------------"#;
        let lines: Vec<_> = log.lines().collect();
        let position = find_last_trace(&lines).unwrap();
        let trace = traces::read(&Occurrence::of_error(&lines, position).error).unwrap();
        assert_eq!(trace.top_frame().unwrap().place().unwrap(), "/app/shop/stock.py:10");
        assert_eq!(trace.error, "KeyError: 'C-3'");
        assert_eq!(find_last_trace(&[&lines[..], &["INFO ready"]].concat()), None);
    }

    #[test]
    fn cut_trace_has_no_frames() {
        let frames = (1..=1024).map(|line| format!("\tat shop.Tree.walk(Tree.java:{line})"));
        let log: Vec<_> = ["java.lang.StackOverflowError".to_owned()]
            .into_iter()
            .chain(frames)
            .collect();
        let lines: Vec<_> = log.iter().map(String::as_str).collect();
        let top = |lines| {
            traces::read(&Occurrence::of_error(lines, 900).error)?
                .top_frame()?
                .place()
        };
        assert_eq!(top(&lines).as_deref(), Some("Tree.java:1"));
        assert_eq!(top(&lines[100..]), None);
    }

    #[test]
    fn line_of_stdout_can_stand_anywhere() {
        let trace = [
            "Traceback (most recent call last):",
            "  File \"/app/report.py\", line 3, in <module>",
            "    print(sum(orders) / len(orders))",
            "          ~~~~~~~~~~~~^~~~~~~~~~~~~",
            "ZeroDivisionError: division by zero",
        ];
        for at in 0..=trace.len() {
            let log = [&trace[..at], &["INFO reading the orders"], &trace[at..]]
                .concat()
                .join("\n");
            let read = traces::read(&first(&log, trace[4]).error).unwrap_or_default();
            let top = read.top_frame().and_then(|frame| frame.place());
            assert_eq!(
                (top.as_deref(), &*read.error),
                (Some("/app/report.py:3"), trace[4]),
                "{log}"
            );
        }
    }

    #[test]
    fn next_error_is_not_included() {
        let error = |name: &str| format!("{name}: no id\n    at total (/app/cart.js:8:3)");
        let log = [error("TypeError"), error("RangeError")].join("\n");
        assert_eq!(first(&log, "TypeError: no id").error.join("\n"), error("TypeError"));
        assert_eq!(first(&log, "RangeError: no id").error.join("\n"), error("RangeError"));
    }

    #[test]
    fn long_trace_keeps_its_own_frames() {
        let library = "\tat org.apache.catalina.core.Chain.doFilter(Chain.java:166)\n".repeat(200);
        let text = format!(
            "java.lang.IllegalStateException: no total\n{library}Caused by: java.lang.ArithmeticException: / by zero\n\
             {library}\tat shop.Pricing.discount(Pricing.java:42)\n{library}"
        );
        let in_json = serde_json::json!({"level": "ERROR", "message": "failed", "stack_trace": text}).to_string();
        for log in [text, in_json] {
            let lines: Vec<_> = log.lines().collect();
            let mut occurrence = Occurrence::of_error(&lines, 0);
            occurrence.fit(2048);
            assert!(serde_json::to_string(&occurrence.error).unwrap().len() <= 2048);
            let trace = traces::read(&occurrence.error).unwrap();
            assert_eq!(trace.top_frame().unwrap().place().unwrap(), "Pricing.java:42");
        }
    }

    #[test]
    fn escaped_credential_is_masked() {
        let line = r#"{"level":"error","stack":"Error: login s3cret\u002dword failed\n    at a (/app/a.js:1:1)"}"#;
        let mut occurrence = Occurrence::of_error(&[line], 0);
        occurrence.mask(|text| text.replace("s3cret-word", "***"));
        assert_eq!(
            traces::read(&occurrence.error).unwrap().error,
            "Error: login *** failed"
        );
    }

    proptest::proptest! {
        #[test]
        fn any_occurrence_fits(lines in proptest::collection::vec("[a-zé\"\\\\ :]{0,900}", 1..60), max_bytes in 1000..9000_usize) {
            let mut occurrence = Occurrence { before: lines.clone(), deciding_line: Some(lines.len()), error: lines, ..Occurrence::default() };
            occurrence.fit(max_bytes);
            let kept: Vec<_> = occurrence.lines().collect();
            assert!(serde_json::to_string(&kept).unwrap().len() <= max_bytes + 1);
            assert!(occurrence.deciding_line < Some(kept.len()));
        }
    }
}
