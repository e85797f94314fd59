//! Reads the frames of a stack trace, by the formats of `stack-traces.yaml`.
//!
//! Frames are for people. No rule decides a cause by them.

use std::{borrow::Cow, ops::Range, sync::LazyLock};

use opsdeck_api::stored_log::{StackFrame, StackTrace};
use regex::{Captures, Regex, RegexBuilder};
use serde::{Deserialize, Deserializer, de::Error as _};

use super::fields::unquote;

const FILE: &str = include_str!("../../stack-traces.yaml");
const MAX_FRAMES: usize = 200;
const MAX_TEXT_CHARS: usize = 300;

static FORMATS: LazyLock<Vec<Format>> =
    LazyLock::new(|| serde_saphyr::from_str(FILE).expect("a test reads stack-traces.yaml"));
/// A string of JSON or logfmt, and the colon that makes it a key. A runtime can cut a long line.
static STRING: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r#"("(?:[^"\\]|\\.)*(?:"|$))(\s*:)?"#).expect("a valid pattern"));

/// The head of `stack-traces.yaml` explains the members.
#[derive(Deserialize)]
struct Format {
    runtime: String,
    frames: Vec<Pattern>,
    #[serde(default)]
    innermost: Innermost,
    error: Pattern,
    cause: Option<Pattern>,
    effect: Option<Pattern>,
    reporter: Option<Pattern>,
    libraries: Vec<Pattern>,
}

#[derive(Clone, Copy, Default, Deserialize, PartialEq)]
#[serde(rename_all = "lowercase")]
enum Innermost {
    #[default]
    First,
    Last,
}

struct Pattern(Regex);

/// A frame with its bytes in the text.
struct Found {
    bytes: Range<usize>,
    frame: StackFrame,
}

/// The frames of one exception of a chain, in the order of the text.
struct Section {
    /// A cause is deeper than its effect.
    depth: isize,
    found: Vec<Found>,
}

/// Returns the stack trace in the lines of one error, or None if no format has a frame.
pub fn read(lines: &[String]) -> Option<StackTrace> {
    let plain = lines.join("\n");
    let decoded: Vec<_> = lines.iter().map(|line| decode(line)).collect();
    let decoded = decoded.join("\n");
    // A pattern can also match within a JSON string, so the decoded text wins a tie.
    let readings = [&plain, &decoded].map(|text| Some((text, best_format(text)?)));
    let (text, (format, found)) = readings.into_iter().flatten().max_by_key(|(_, (_, it))| it.len())?;
    let begins_with_frame = found.first()?.bytes.start < line_end(text, 0);
    let trace = format.trace(text, found);
    // The start of such a trace was not read, so its innermost frames are unknown.
    let lacks_start = begins_with_frame && trace.error.is_empty() && format.innermost == Innermost::First;
    (!lacks_start).then_some(trace)
}

/// Returns the strings of a line in JSON or logfmt, each on lines of its own. A key ends with a
/// colon. Any other line stays as it is.
pub fn decode(line: &str) -> Cow<'_, str> {
    if !line.contains("\":") && !line.contains("=\"") {
        return line.into();
    }
    let strings = STRING.captures_iter(line).map(|string| {
        let value = string.get(1).map_or("", |it| it.as_str());
        let closed = if value.len() > 1 && value.ends_with('"') {
            ""
        } else {
            "\""
        };
        let colon = string.get(2).map_or("", |_| ":");
        format!("{}{colon}", unquote(&format!("{value}{closed}")))
    });
    strings.collect::<Vec<_>>().join("\n").into()
}

pub(super) fn has_frame(text: &str) -> bool {
    let mut patterns = FORMATS.iter().flat_map(|format| &format.frames);
    patterns.any(|pattern| pattern.0.is_match(text))
}

/// Returns whether a text has frames that their error has yet to follow.
pub(super) fn lacks_end(text: &str) -> bool {
    best_format(text).is_some_and(|(format, found)| {
        format.innermost == Innermost::Last && format.trace(text, found).error.is_empty()
    })
}

/// Returns whether a line begins a further exception of a chain.
pub(super) fn continues_chain(line: &str) -> bool {
    let mut patterns = FORMATS.iter().flat_map(|it| it.cause.iter().chain(&it.effect));
    patterns.any(|pattern| pattern.0.is_match(line))
}

/// Returns for each line whether it belongs to the frame of a library.
pub(super) fn library_lines(lines: &[String]) -> Vec<bool> {
    let text = lines.join("\n");
    let found = best_format(&text).map_or(Vec::new(), |(_, found)| found);
    let mut libraries = found.iter().filter(|it| it.frame.library.is_some()).peekable();
    let mut start = 0;
    let mut are_of_library = Vec::new();
    for line in lines {
        let end = start + line.len();
        while libraries.next_if(|it| it.bytes.end <= start).is_some() {}
        are_of_library.push(libraries.peek().is_some_and(|it| it.bytes.start < end));
        start = end + 1;
    }
    are_of_library
}

fn best_format(text: &str) -> Option<(&'static Format, Vec<Found>)> {
    // The earlier format wins a tie.
    let all = FORMATS.iter().rev().map(|format| (format, format.find(text)));
    all.filter(|(_, found)| !found.is_empty())
        .max_by_key(|(_, found)| found.len())
}

// === impl Format ===

impl Format {
    fn find(&self, text: &str) -> Vec<Found> {
        let mut found = Vec::new();
        for Pattern(pattern) in &self.frames {
            let mut start = 0;
            while let Some(groups) = pattern.captures_at(text, start) {
                let mut frame = self.frame(&groups);
                let mut bytes = groups.get_match().range();
                // A frame can lack its source line, and is then followed by the next frame.
                if let Some(code) = groups.name("code").filter(|code| pattern.is_match(code.as_str())) {
                    (frame.code, frame.expression, bytes.end) = (None, None, code.start());
                }
                start = bytes.end;
                found.push(Found { bytes, frame });
            }
        }
        found.sort_by_key(|it| it.bytes.start);
        found
    }

    fn frame(&self, groups: &Captures<'_>) -> StackFrame {
        let group = |name| Some(groups.name(name)?.as_str());
        let (function, file) = (group("function"), group("file"));
        let subject = format!("{} {}", function.unwrap_or_default(), file.unwrap_or_default());
        let library = self.libraries.iter().find_map(|pattern| pattern.0.captures(&subject));
        let expression = group("code").zip(group("marks")).map(|(code, marks)| {
            let marked = code.chars().zip(marks.chars()).filter(|(_, mark)| *mark != ' ');
            marked.map(|(character, _)| character).collect::<String>()
        });
        StackFrame {
            file: file.map(short),
            line: group("line").and_then(|line| line.parse().ok()),
            function: function.map(short),
            code: group("code").map(short),
            expression: expression.as_deref().map(short),
            library: library.map(|it| short(it.name("name").map_or(&*self.runtime, |name| name.as_str()))),
            wrapped_by: None,
        }
    }

    fn trace(&self, text: &str, found: Vec<Found>) -> StackTrace {
        let mut sections = self.sections(text, found);
        let mut errors = self.errors(text, &sections).into_iter();
        let mut sections: Vec<_> = sections.drain(..).map(|it| (errors.next().flatten(), it)).collect();
        sections.sort_by_key(|(_, section)| -section.depth);
        let mut trace = StackTrace {
            runtime: self.runtime.clone(),
            ..StackTrace::default()
        };
        for (error, section) in sections {
            let mut frames = self.innermost_first(section);
            if trace.frames.is_empty() {
                trace.error = error.unwrap_or_default();
            } else {
                // A wrapper repeats the outer calls of its cause, and some programs log twice.
                frames.retain(|frame| !trace.frames.iter().any(|known| is_same_call(known, frame)));
                if let Some(first) = frames.first_mut() {
                    first.wrapped_by = error.filter(|error| *error != trace.error);
                }
            }
            trace.frames.extend(frames);
            trace.frames.truncate(MAX_FRAMES);
        }
        trace
    }

    fn sections(&self, text: &str, found: Vec<Found>) -> Vec<Section> {
        let mut sections = Vec::<Section>::new();
        let (mut deepest, mut outermost, mut searched) = (0, 0, 0);
        for frame in found {
            // The line of a frame can begin an exception, too.
            let end = line_end(text, frame.bytes.start).max(searched);
            let gap = &text[searched..end];
            searched = end;
            let has = |pattern: &Option<Pattern>| pattern.as_ref().is_some_and(|it| it.0.is_match(gap));
            let depth = if sections.is_empty() {
                Some(0)
            } else if has(&self.effect) {
                outermost -= 1;
                Some(outermost)
            } else if has(&self.cause) {
                deepest += 1;
                Some(deepest)
            } else {
                None
            };
            sections.extend(depth.map(|depth| Section {
                depth,
                found: Vec::new(),
            }));
            if let Some(section) = sections.last_mut() {
                section.found.push(frame);
            }
        }
        sections
    }

    /// Returns the exception of each section: the nearest one beside its innermost frame.
    fn errors(&self, text: &str, sections: &[Section]) -> Vec<Option<String>> {
        let bounds = |section: &Section| Some(section.found.first()?.bytes.start..section.found.last()?.bytes.end);
        let bounds: Vec<_> = sections.iter().filter_map(bounds).collect();
        let error = |position: usize| {
            let own = &bounds[position];
            let groups = if self.innermost == Innermost::Last {
                let end = bounds.get(position + 1).map_or(text.len(), |next| next.start);
                self.error.0.captures(text.get(own.end..end)?)?
            } else {
                let start = position.checked_sub(1).map_or(0, |before| bounds[before].end);
                // Rust prints the message below the place of a panic.
                let end = line_end(text, line_end(text, own.start) + 1);
                let mut all: Vec<_> = self.error.0.captures_iter(text.get(start..end)?).collect();
                let before = all.partition_point(|it| start + it.get_match().start() < line_end(text, own.start));
                all.drain(..before.max(1).min(all.len())).next_back()?
            };
            Some(short(groups.iter().skip(1).flatten().next()?.as_str()))
        };
        (0..bounds.len()).map(error).collect()
    }

    fn innermost_first(&self, section: Section) -> Vec<StackFrame> {
        let mut frames: Vec<_> = section.found.into_iter().map(|it| it.frame).collect();
        if self.innermost == Innermost::Last {
            frames.reverse();
        }
        let is_reporter = |frame: &StackFrame| {
            let both = self.reporter.as_ref().zip(frame.function.as_ref());
            both.is_some_and(|(pattern, function)| pattern.0.is_match(function))
        };
        let reporting = frames.iter().rposition(is_reporter).unwrap_or_default();
        for frame in frames[..reporting].iter_mut().filter(|it| it.function.is_some()) {
            frame.library.get_or_insert_with(|| self.runtime.clone());
        }
        frames.truncate(MAX_FRAMES);
        // Some runtimes also print the place of the error beside its message.
        let is_bare = |frame: &StackFrame| frame.function.is_none() && frame.code.is_none();
        let mut kept = Vec::<StackFrame>::new();
        for (position, frame) in frames.iter().enumerate() {
            let mut others = kept
                .iter()
                .chain(frames[position + 1..].iter().filter(|it| !is_bare(it)));
            if !is_bare(frame) || !others.any(|other| is_same_place(other, frame)) {
                kept.push(frame.clone());
            }
        }
        kept
    }
}

impl<'de> Deserialize<'de> for Pattern {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        // Unicode classes would make the patterns many times larger, and slower to compile.
        let pattern = String::deserialize(deserializer)?;
        let ascii = [(r"\w", "[0-9A-Za-z_]"), (r"\d", "[0-9]"), (r"\b", r"(?-u:\b)")];
        let pattern = ascii.iter().fold(pattern, |text, (from, to)| text.replace(from, to));
        let regex = RegexBuilder::new(&pattern).multi_line(true).build();
        regex.map(Self).map_err(D::Error::custom)
    }
}

fn is_same_call(one: &StackFrame, other: &StackFrame) -> bool {
    (&one.file, one.line, &one.function) == (&other.file, other.line, &other.function)
}

/// One of the paths can be relative.
fn is_same_place(whole: &StackFrame, bare: &StackFrame) -> bool {
    let files = whole.file.as_ref().zip(bare.file.as_ref());
    whole.line == bare.line && files.is_some_and(|(whole, bare)| whole.ends_with(bare))
}

fn line_end(text: &str, position: usize) -> usize {
    let rest = text.get(position..).unwrap_or_default();
    rest.find('\n').map_or(text.len(), |length| position + length)
}

fn short(text: &str) -> String {
    text.trim().chars().take(MAX_TEXT_CHARS).collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[derive(Deserialize)]
    struct Sample {
        runtime: String,
        top: String,
        sample: String,
    }

    fn samples() -> Vec<Sample> {
        serde_saphyr::from_str(FILE).unwrap()
    }

    fn of(text: &str) -> Option<StackTrace> {
        read(&text.lines().map(str::to_owned).collect::<Vec<_>>())
    }

    #[test]
    fn each_sample_has_its_top_frame() {
        let mut summaries = String::new();
        for Sample { runtime, top, sample } in samples() {
            let in_json = json!({"level": "error", "msg": "request failed", "stack": sample}).to_string();
            let trace = of(&sample).unwrap();
            assert_eq!(trace.runtime, runtime);
            assert_eq!(trace.top_frame().unwrap().place().unwrap(), top);
            assert_eq!(of(&in_json).unwrap(), trace, "{runtime} in JSON");
            summaries += &format!("{runtime}: {}\n", trace.error);
            for frame in &trace.frames {
                summaries.extend(frame.wrapped_by.iter().map(|error| format!("  wrapped by {error}\n")));
                let notes = [&frame.library, &frame.code, &frame.expression].map(|it| it.as_deref().unwrap_or("-"));
                summaries += &format!("  {} | {}\n", frame.describe(), notes.join(" | "));
            }
        }
        insta::assert_snapshot!(summaries);
    }

    #[test]
    fn unknown_format_has_no_trace() {
        let erlang = "** (KeyError) key :percent not found\n    (shop 0.1.0) lib/shop/pricing.ex:42: Shop.discount/2";
        for text in ["", "ERROR failed at 12:00:01", erlang, r#"{"msg":"failed","at":"#] {
            assert_eq!(of(text), None, "{text}");
        }
    }

    #[test]
    fn cut_json_keeps_its_frames() {
        let line = r#"{"stack":"TypeError: no id\n    at total (/app/cart.js:8:3)\n    at ne"#;
        assert_eq!(of(line).unwrap().frames[0].describe(), "/app/cart.js:8 in total");
    }

    #[test]
    fn endless_recursion_is_bounded() {
        let text = "  File \"/app/a.py\", line 1, in f\n".repeat(1000);
        assert_eq!(of(&text).unwrap().frames.len(), MAX_FRAMES);
    }

    proptest::proptest! {
        #[test]
        fn mixed_samples_never_panic(parts in proptest::collection::vec((0..8_usize, 0..1500_usize, 0..400_usize), 0..8)) {
            static SAMPLES: LazyLock<Vec<Sample>> = LazyLock::new(samples);
            let part = |(format, start, length): &(usize, usize, usize)| {
                SAMPLES[*format].sample.chars().skip(*start).take(*length).collect::<String>()
            };
            let lines: Vec<_> = parts.iter().map(part).collect::<Vec<_>>().join("é").lines().map(str::to_owned).collect();
            read(&lines);
            assert_eq!(library_lines(&lines).len(), lines.len());
        }
    }
}
