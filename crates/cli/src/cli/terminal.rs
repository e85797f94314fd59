//! Text for a terminal: colours, wrapping, and the removal of control characters.

use anstyle::{AnsiColor, Style};
use axum::BoxError;
use opsdeck_api::{
    approval::DiffLine,
    remark::{FixEffect, FixRemark},
};
use opsdeck_domain::fixes::{remarks, view};
use serde::Serialize;
use std::{
    env,
    fmt::{self, Write as _},
    io::{self, IsTerminal},
    mem,
    os::fd::AsFd,
};
use unicode_width::UnicodeWidthStr as _;

pub(crate) const PLAIN: Style = Style::new();
pub(crate) const BOLD: Style = Style::new().bold();
pub(crate) const RED: Style = AnsiColor::Red.on_default();
pub(crate) const GREEN: Style = AnsiColor::Green.on_default();
pub(crate) const YELLOW: Style = AnsiColor::Yellow.on_default();

/// Width of the column with the label of a heading.
const INDENT: usize = 10;
const MIN_TEXT_WIDTH: usize = 20;

/// Lines for one output stream. All methods remove control characters from their arguments. The
/// default has neither colours nor wrapping.
#[derive(Debug, Default)]
pub(crate) struct Text {
    lines: String,
    has_colour: bool,
    /// None for pipes and files, so that `grep` finds whole sentences.
    width: Option<usize>,
}

impl Text {
    pub(crate) fn for_stdout() -> Self {
        Self::for_stream(io::stdout())
    }

    pub(crate) fn for_stderr() -> Self {
        Self::for_stream(io::stderr())
    }

    fn for_stream(stream: impl IsTerminal + AsFd) -> Self {
        let variable = |name: &str| env::var_os(name).filter(|value| !value.is_empty());
        let is_forced = variable("CLICOLOR_FORCE").is_some_and(|value| value != "0");
        let is_capable = stream.is_terminal() && variable("TERM").is_none_or(|name| name != "dumb");
        Self {
            lines: String::new(),
            has_colour: variable("NO_COLOR").is_none() && (is_forced || is_capable),
            width: terminal_size::terminal_size_of(stream).map(|(width, _)| width.0.into()),
        }
    }

    /// Adds wrapped text at the left margin, and a line break.
    pub(crate) fn line(&mut self, text: impl fmt::Display) {
        self.styled(PLAIN, text);
    }

    pub(crate) fn styled(&mut self, style: Style, text: impl fmt::Display) {
        self.block((PLAIN, ""), (style, &format!("{text}\n")), self.width);
    }

    /// Adds text at the left margin without wrapping, so that code keeps its lines.
    pub(crate) fn unwrapped(&mut self, style: Style, text: &str) {
        self.block((PLAIN, ""), (style, &format!("{text}\n")), None);
    }

    /// Adds a short label in the first column, and wrapped text beside it.
    pub(crate) fn heading(&mut self, label: (Style, &str), text: (Style, &str)) {
        let padded = format!("{:1$} ", label.1, INDENT - 1);
        self.block((label.0, &padded), text, self.width);
    }

    /// Adds wrapped texts below a heading, behind one label. Adds nothing if there are no texts.
    pub(crate) fn entry(&mut self, label: &str, texts: impl IntoIterator<Item: AsRef<str>>) {
        self.indented(label, texts, self.width);
    }

    /// Adds an entry without wrapping, so that a command can be copied.
    pub(crate) fn verbatim(&mut self, label: &str, texts: impl IntoIterator<Item: AsRef<str>>) {
        self.indented(label, texts, None);
    }

    pub(crate) fn diff(&mut self, lines: &[DiffLine]) {
        let margin = " ".repeat(INDENT + 2);
        for line in lines {
            let sign = view::sign(line.change);
            let style = match sign {
                '+' => GREEN,
                '-' => RED,
                _ => PLAIN,
            };
            for text in line.text.lines() {
                self.block((PLAIN, &margin), (style, &format!("{sign} {}", visible(text))), None);
            }
        }
    }

    /// Adds the remarks and the effects of a fix. `more` and `routine` count the other remarks.
    pub(crate) fn briefing(&mut self, remarks: &[FixRemark], more: usize, routine: usize, effects: &[FixEffect]) {
        self.entry(
            "Read first: ",
            remarks::lines(remarks, more).iter().map(|line| format!("- {line}")),
        );
        let folded = (routine > 0).then(|| format!("{routine}, as usual for a deploy. -o json lists them."));
        self.entry("Routine remarks: ", folded);
        self.entry("Impact: ", effects.iter().map(|effect| &effect.text));
    }

    /// Adds a label and a command in one line, without wrapping.
    pub(crate) fn command(&mut self, label: &str, command: &str) {
        self.block((PLAIN, label), (BOLD, command), None);
    }

    fn indented(&mut self, label: &str, texts: impl IntoIterator<Item: AsRef<str>>, width: Option<usize>) {
        let mut lines = String::new();
        for text in texts {
            lines.extend(text.as_ref().lines().flat_map(|line| [line, "\n"]));
        }
        self.block((BOLD, &format!("{:INDENT$}{label}", "")), (PLAIN, &lines), width);
    }

    /// Aligns all lines behind the label, so that cluster text cannot look like a heading.
    fn block(&mut self, (label_style, label): (Style, &str), (style, text): (Style, &str), width: Option<usize>) {
        let label = printable(label).replace('\n', " ");
        let room = width.map_or(usize::MAX, |width| {
            width.saturating_sub(label.width()).max(MIN_TEXT_WIDTH)
        });
        let margin = " ".repeat(label.width());
        let mut start = label.as_str();
        for line in printable(text).lines().flat_map(|line| wrap(line, room)) {
            self.paint(label_style, mem::replace(&mut start, &margin));
            self.paint(style, line);
            self.lines.push('\n');
        }
    }

    fn paint(&mut self, style: Style, text: &str) {
        let is_visible = self.has_colour && !text.trim().is_empty();
        let style = if is_visible { style } else { PLAIN };
        let _ = write!(self.lines, "{style}{text}{style:#}");
    }
}

impl fmt::Display for Text {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.lines)
    }
}

pub(crate) fn severity_style(severity: &str) -> Style {
    match severity.to_lowercase().as_str() {
        "critical" => RED.bold(),
        "high" => RED,
        "medium" => YELLOW,
        _ => PLAIN,
    }
}

/// Returns whether a character can control the terminal, or change the order of its text.
fn is_dangerous(c: char) -> bool {
    let is_layout =
        matches!(c, '\u{61c}' | '\u{200e}' | '\u{200f}' | '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}');
    is_layout || (c.is_control() && c != '\n' && c != '\t')
}

/// Removes the characters with which text from a cluster could change the terminal.
pub(crate) fn printable(text: &str) -> String {
    text.replace('\t', " ").replace(is_dangerous, "")
}

/// Returns JSON that is safe in a terminal. serde escapes only the characters below the space.
pub(crate) fn to_json(value: &impl Serialize) -> serde_json::Result<String> {
    let mut json = String::new();
    for c in serde_json::to_string_pretty(value)?.chars() {
        if is_dangerous(c) {
            let _ = write!(json, "\\u{:04x}", u32::from(c));
        } else {
            json.push(c);
        }
    }
    Ok(json + "\n")
}

/// Returns YAML that is safe in a terminal. Its plain scalars have no escapes.
pub(crate) fn to_yaml(value: &impl Serialize) -> Result<String, BoxError> {
    Ok(serde_saphyr::to_string(value)?.replace(is_dangerous, ""))
}

/// Escapes control, bidirectional and zero-width characters, which could disguise a change.
pub(crate) fn visible(text: &str) -> String {
    let show = |c: char| match c {
        '\t' | ' '..='~' => c.to_string(),
        _ => c.escape_debug().to_string(),
    };
    text.chars().map(show).collect()
}

/// Breaks a line at spaces. A word that is too long stays whole, because it can be a name or a URL.
fn wrap(line: &str, width: usize) -> Vec<&str> {
    let mut lines = Vec::new();
    let (mut start, mut end, mut used) = (0, 0, 0);
    for word in line.split_inclusive(' ') {
        let needed = word.trim_end().width();
        if needed > 0 && used + needed > width && !line[start..end].trim().is_empty() {
            lines.push(line[start..end].trim_end());
            (start, used) = (end, 0);
        }
        end += word.len();
        used += word.width();
    }
    lines.push(&line[start..]);
    lines
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_break_between_words() {
        assert_eq!(wrap("one two  three", 7), ["one two", "three"]);
        assert_eq!(wrap("  registry/shop:1 is gone", 7), ["  registry/shop:1", "is gone"]);
        assert_eq!(wrap("失敗 失敗 ää", 7), ["失敗", "失敗 ää"]);
        assert_eq!(wrap("", 7), [""]);
    }

    #[test]
    fn entries_wrap_but_commands_do_not() {
        let mut text = Text {
            width: Some(40),
            ..Text::default()
        };
        text.entry("Fix: ", ["Scale the Deployment to one replica."]);
        text.verbatim("Run: ", ["kubectl scale deploy/cart --replicas 1"]);
        let expected = [
            "          Fix: Scale the Deployment to",
            "               one replica.",
            "          Run: kubectl scale deploy/cart --replicas 1",
        ];
        assert_eq!(text.lines.lines().collect::<Vec<_>>(), expected);
    }

    #[test]
    fn only_own_colours_are_written() {
        let mut text = Text {
            has_colour: true,
            ..Text::default()
        };
        text.heading((RED, "HIGH"), (PLAIN, "\x1b[2Jcart\nLOW"));
        assert_eq!(text.lines, "\x1b[31mHIGH      \x1b[0m[2Jcart\n          LOW\n");
    }
}
