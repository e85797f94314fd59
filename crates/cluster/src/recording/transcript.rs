//! Divides a pasted text into the parts with JSON or YAML, and the others.

use super::{command::Command, coverage::Coverage, frame, layout, mend, split};
use std::{collections::BTreeSet, iter};

/// Stands for each line that begins or ends a block of code in Markdown.
pub(super) const FENCE: &str = "```";
/// In a dump, a description or a command can be part of a log, which anybody can write.
const DUMPED_LOG: &str = "==== START logs";
/// A text has at least this many bytes for each control character.
const MIN_BYTES_PER_CONTROL: usize = 50;

pub(super) struct Transcript {
    text: String,
    /// The lines without colors and Markdown.
    lines: Vec<String>,
}

impl Transcript {
    pub(super) fn new(text: String) -> Self {
        let text = without_stray_zeros(text);
        let is_dump = text.contains(DUMPED_LOG);
        let text = if is_dump { text } else { frame::without_frame(text) };
        let plain = |line: &str| without_markdown(&split::plain(line));
        let lines = if is_dump {
            Vec::new()
        } else {
            text.lines().map(plain).collect()
        };
        Self { text, lines }
    }

    /// Cuts the lines before each fence and command. Returns each part with its command.
    fn sections(&self) -> Vec<(Command<'_>, &[String])> {
        let sections = self
            .lines
            .chunk_by(|_, next| next != FENCE && Command::parse(next).is_none());
        let (mut all, mut above) = (Vec::new(), Command::default());
        for lines in sections {
            let command = Command::parse(&lines[0]).unwrap_or(above);
            // A command can stand above the block with its output.
            let has_output = lines[1..].iter().any(|line| !line.trim().is_empty());
            above = if has_output {
                Command::default()
            } else {
                command.clone()
            };
            all.push((command, lines));
        }
        all
    }

    /// Returns the text in which objects are searched, and whether masks have hidden some members.
    pub(super) fn objects(&self) -> (String, bool) {
        let (mut raw, mut objects, mut has_losses) = (self.text.split_inclusive('\n'), String::new(), false);
        for (command, lines) in self.sections() {
            let mut raw = raw.by_ref().take(lines.len());
            if lines[0] == FENCE || Command::parse(&lines[0]).is_some() {
                // It ends an object that is cut off.
                let first = raw.next().unwrap_or_default();
                objects += if lines[0] == FENCE { first } else { "```\n" };
            }
            if is_text_output(&command, lines) {
                objects.extend(iter::repeat_n('\n', raw.count()));
                continue;
            }
            let body: String = raw.collect();
            let starts = body.split_inclusive('\n');
            let prose: String = starts.take_while(|line| !starts_json(line)).collect();
            match mend::mend(&body[prose.len()..]) {
                Some(mended) => {
                    objects.extend([prose, mended.text]);
                    has_losses |= mended.has_losses;
                }
                None => objects += &body,
            }
        }
        objects.extend(raw);
        (objects, has_losses)
    }

    /// Returns whether the text has something that looks like an object, even if it is damaged.
    pub(super) fn has_object_text(&self) -> bool {
        let sections = self.sections();
        sections
            .iter()
            .any(|(command, lines)| has_objects(command, lines, false))
    }

    pub(super) fn has_commands(&self) -> bool {
        self.lines.iter().any(|line| Command::parse(line).is_some())
    }

    /// Returns the lines with descriptions, tables and logs, or None if there are only objects.
    pub(super) fn other_lines(&self, has_read_objects: bool) -> Option<Vec<String>> {
        let sections = self.sections();
        let is_plain = !has_read_objects && !self.has_object_text();
        if self.lines.is_empty() || self.text.contains('\0') || (!is_plain && sections.len() == 1) {
            return None;
        }
        let mut others = Vec::new();
        for (command, lines) in sections {
            if is_plain || !has_objects(&command, lines, true) {
                let parts = lines.iter().flat_map(|line| line.split('\r'));
                others.extend(parts.map(str::to_owned));
            } else if lines[0] == FENCE {
                others.push(FENCE.to_owned());
            }
        }
        Some(others)
    }

    /// Notes the lists of which the commands have printed only a part. Returns whether that is so
    /// for the events.
    pub(super) fn add_gaps(&self, coverage: &mut Coverage) -> bool {
        let commands: Vec<_> = self.sections().into_iter().map(|(command, _)| command).collect();
        let namespaces: BTreeSet<_> = commands.iter().filter_map(Command::namespace).collect();
        let listings: Vec<_> = commands.iter().filter(|command| command.prints_objects()).collect();
        let kinds: BTreeSet<_> = listings.iter().flat_map(|command| command.kinds()).collect();
        let mut has_selected_events = false;
        for kind in kinds {
            let whole = listings
                .iter()
                .filter(|it| !it.is_selection() && it.kinds().contains(&kind));
            let scopes: Vec<_> = whole.map(|command| command.namespace()).collect();
            if scopes.is_empty() {
                coverage.add_gap(Some(&kind), None);
                has_selected_events |= kind == "Event";
            } else if !scopes.contains(&None) {
                for namespace in namespaces.iter().filter(|name| !scopes.contains(&Some(**name))) {
                    coverage.add_gap(Some(&kind), Some(namespace));
                }
            }
        }
        has_selected_events
    }
}

/// Returns whether the output is a log or a description, in which JSON is no object of the cluster.
fn is_text_output(command: &Command<'_>, lines: &[String]) -> bool {
    // People paste a manifest below such an output, without a command of its own.
    matches!(command.verb(), Some("logs" | "describe")) && !lines.iter().any(|line| layout::is_start_of_object(line))
}

fn starts_json(line: &str) -> bool {
    let line = line.trim();
    line.starts_with('{') || line.starts_with("[{") || line == "["
}

/// Recognizes objects, which would look like a log because they have times. `is_any_part` also
/// accepts the middle of one.
fn has_objects(command: &Command<'_>, lines: &[String], is_any_part: bool) -> bool {
    let is_object = |line: &String| {
        let has_type = ["\"apiVersion\":", "\"involvedObject\":"]
            .iter()
            .any(|key| line.contains(key));
        let is_typed_first = ["{\"apiVersion\":", "{\"items\":", "{\"kind\":"]
            .iter()
            .any(|start| line.starts_with(start));
        let is_json = starts_json(line) && has_type && line.contains("\"metadata\":");
        layout::is_start_of_object(line) || is_typed_first || is_json || (is_any_part && line.trim() == "metadata:")
    };
    !is_text_output(command, lines) && lines.iter().any(is_object)
}

/// Removes the marks of quotes and code, and gives all fences one form.
fn without_markdown(line: &str) -> String {
    let line = line
        .strip_prefix('>')
        .map_or(line, |rest| rest.strip_prefix(' ').unwrap_or(rest));
    // Python underlines a part of a traceback with `~~~^^^`.
    if (line.trim().starts_with(FENCE) || line.starts_with("~~~")) && !line.trim().contains(' ') {
        return FENCE.to_owned();
    }
    if line.starts_with('`') {
        return line.trim_matches('`').to_owned();
    }
    line.to_owned()
}

/// Removes the zeros that a crash or a rotation leaves in a log. Binary data keeps them, and so do
/// objects, in which they are damage.
fn without_stray_zeros(text: String) -> String {
    if !text.contains('\0') || text.contains("apiVersion") {
        return text;
    }
    let parts: Vec<_> = text.split('\0').filter(|part| !part.is_empty()).collect();
    let plain = parts.concat();
    let is_binary = |c: char| c.is_control() && !c.is_whitespace() && c != '\x1b';
    let controls = parts.len().saturating_sub(1).max(1) + plain.matches(is_binary).count();
    if controls * MIN_BYTES_PER_CONTROL <= plain.len() {
        plain
    } else {
        text
    }
}
