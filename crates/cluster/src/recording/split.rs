//! Cuts a text into objects and logs without parsing it.
//!
//! A parser would need the whole list in memory, and would stop at the first damaged object. Lines
//! that are neither JSON nor YAML, such as a Markdown fence or a shell prompt, are left out.

mod dump;
mod json;
mod pasted;
mod yaml;

use self::{dump::DumpedLog, json::JsonSplitter, yaml::YamlSplitter};
use encoding_rs_io::DecodeReaderBytesBuilder;
use opsdeck_diagnosis::ContainerRef;
use std::{
    borrow::Cow,
    io::{self, BufRead, BufReader, Read},
};

/// Fragments are cut at this size. etcd stores objects of up to 1.5 MiB.
pub(super) const MAX_FRAGMENT_SIZE: usize = 32 << 20;
/// Longer lines are read in pieces. JSON can be one line.
const MAX_PIECE_SIZE: usize = 64 << 10;
const BYTE_ORDER_MARK: &[u8] = "\u{feff}".as_bytes();

pub(super) enum Part<'a> {
    /// A document that was not split into items.
    Document(Fragment<'a>),
    /// The fields of a list that come before its items.
    ListStart(Fragment<'a>),
    Item(Fragment<'a>),
    /// All fields of a list but its items.
    ListEnd(Fragment<'a>),
    /// The incomplete item or document at which a text ends. It also ends the list.
    Truncated(Fragment<'a>),
    /// The number of a line within an object that was left out.
    IgnoredLine(usize),
    Log(ContainerRef, Vec<String>),
}

#[derive(Clone, Copy)]
pub(super) struct Fragment<'a> {
    pub text: &'a [u8],
    pub syntax: Syntax,
    /// The number of the first line.
    pub line: usize,
}

#[derive(Clone, Copy, PartialEq)]
pub(super) enum Syntax {
    Json,
    Yaml,
}

impl<'a> Fragment<'a> {
    pub(super) fn json(text: &'a str, line: usize) -> Self {
        Self {
            text: text.as_bytes(),
            syntax: Syntax::Json,
            line,
        }
    }
}

type Sink<'a> = dyn FnMut(Part<'_>) + 'a;

/// A line with its line break, or a piece of a long line.
#[derive(Clone, Copy)]
struct Line<'a> {
    bytes: &'a [u8],
    number: usize,
    /// The length of the leading white space. `None` for the later pieces of a line.
    indent: Option<usize>,
}

impl<'a> Line<'a> {
    fn unindented(&self) -> &'a [u8] {
        &self.bytes[self.indent.unwrap_or(0)..]
    }
}

/// The text of a fragment that is being read.
#[derive(Default)]
struct Buffer {
    text: Vec<u8>,
    line: usize,
}

impl Buffer {
    fn restart(&mut self, line: usize) {
        self.text.clear();
        self.line = line;
    }

    fn push(&mut self, bytes: &[u8]) {
        if self.text.len() < MAX_FRAGMENT_SIZE {
            self.text.extend_from_slice(bytes);
        }
    }

    fn fragment(&self, syntax: Syntax) -> Fragment<'_> {
        Fragment {
            text: &self.text,
            syntax,
            line: self.line,
        }
    }
}

/// Passes the parts of a text to `sink`. Returns false if the text is blank.
pub(super) fn split(input: &mut dyn Read, sink: &mut Sink<'_>) -> io::Result<bool> {
    let mut splitter = Splitter::default();
    let result = splitter.read(&mut decoded(input), sink);
    splitter.finish(sink);
    result
}

/// Reads the lines of a log.
pub(super) fn read_lines(input: &mut dyn Read) -> io::Result<Vec<String>> {
    Ok(read_text(input)?.lines().map(str::to_owned).collect())
}

pub(super) fn read_text(input: &mut dyn Read) -> io::Result<String> {
    let mut bytes = Vec::new();
    decoded(input).read_to_end(&mut bytes)?;
    Ok(decode(&bytes).into_owned())
}

/// Returns a line without what terminals and web pages add to it.
pub(super) fn plain(line: &str) -> String {
    decode(&pasted::without_colors(line.as_bytes())).replace('\u{a0}', " ")
}

/// Converts UTF-16 with a byte order mark, which Windows PowerShell writes, to UTF-8.
pub(super) fn decoded(input: &mut dyn Read) -> impl BufRead {
    let decoder = DecodeReaderBytesBuilder::new()
        .utf8_passthru(true)
        .strip_bom(true)
        .build(input);
    BufReader::with_capacity(MAX_PIECE_SIZE, decoder)
}

/// Decodes UTF-8. Invalid bytes are read as Latin-1, in which many older applications log.
pub(super) fn decode(bytes: &[u8]) -> Cow<'_, str> {
    if let Ok(text) = str::from_utf8(bytes) {
        return text.into();
    }
    let latin1 = |&byte: &u8| match byte {
        0xa0.. => char::from(byte),
        _ => char::REPLACEMENT_CHARACTER,
    };
    let mut text = String::new();
    for chunk in bytes.utf8_chunks() {
        text.push_str(chunk.valid());
        text.extend(chunk.invalid().iter().map(latin1));
    }
    text.into()
}

/// Selects the splitter for each line. At most one of them is open.
#[derive(Default)]
struct Splitter {
    log: Option<DumpedLog>,
    json: JsonSplitter,
    yaml: YamlSplitter,
}

impl Splitter {
    fn read(&mut self, input: &mut impl BufRead, sink: &mut Sink<'_>) -> io::Result<bool> {
        let mut piece = Vec::new();
        let (mut number, mut is_start, mut has_text) = (1, true, false);
        while input
            .by_ref()
            .take(MAX_PIECE_SIZE as u64)
            .read_until(b'\n', &mut piece)?
            > 0
        {
            if !has_text && piece.contains(&0) {
                let message = "it is neither text nor a tar or zip archive";
                return Err(io::Error::new(io::ErrorKind::InvalidData, message));
            }
            // Joined files have the mark in the middle.
            let bytes = piece
                .strip_prefix(BYTE_ORDER_MARK)
                .filter(|_| is_start)
                .unwrap_or(&piece);
            let colorless = pasted::without_colors(bytes);
            let plain = is_start.then(|| pasted::with_plain_indent(&colorless));
            let bytes = plain.as_deref().unwrap_or(&colorless);
            let indent = is_start.then(|| bytes.iter().take_while(|byte| matches!(byte, b' ' | b'\t')).count());
            has_text = has_text || !is_blank(bytes);
            self.push(Line { bytes, number, indent }, sink);
            is_start = piece.ends_with(b"\n");
            number += usize::from(is_start);
            piece.clear();
        }
        Ok(has_text)
    }

    fn push(&mut self, line: Line<'_>, sink: &mut Sink<'_>) {
        let text = line.unindented();
        let is_outside = !self.yaml.contains(line) && !self.json.is_in_string();
        if let Some(log) = is_outside.then(|| DumpedLog::start(text)).flatten() {
            self.finish(sink);
            self.log = Some(log);
        } else if let Some(log) = &mut self.log {
            if log.push(line.bytes) {
                self.finish(sink);
            }
        } else if let Some(rest) = after_separator(text).filter(|_| is_outside) {
            self.finish(sink);
            self.json.push_unindented(rest, line.number, sink);
        } else if self.json.is_open() || (is_outside && json::is_start(text)) {
            self.yaml.finish(sink);
            self.json.push(line, sink);
        } else {
            self.yaml.push(line, sink);
        }
    }

    fn finish(&mut self, sink: &mut Sink<'_>) {
        if let Some(log) = self.log.take() {
            sink(log.into_part());
        }
        self.json.finish(sink);
        self.yaml.finish(sink);
    }
}

/// Returns whether a line has no content. Go writes `null` for an empty list.
fn is_blank(line: &[u8]) -> bool {
    matches!(line.trim_ascii(), b"" | b"---" | b"null" | [b'#', ..])
}

/// Returns the text after a separator of YAML documents or a Markdown fence.
fn after_separator(text: &[u8]) -> Option<&[u8]> {
    match text {
        [b'-', b'-', b'-', rest @ ..] | [b'`', b'`', b'`', rest @ ..] | [b'~', b'~', b'~', rest @ ..] => Some(rest),
        _ => None,
    }
}
