//! Pasted text without JSON or YAML: the output of `kubectl describe`, tables and logs.

use super::{command::Command, describe, transcript::FENCE};
use std::{
    collections::VecDeque,
    io::{self, Read},
};

/// Bytes that are kept of the end of a text.
pub(super) const MAX_TEXT_SIZE: usize = 4 << 20;

/// Keeps the end of a text that is read as a stream.
pub(super) struct Tail<'a> {
    input: &'a mut dyn Read,
    pub bytes: VecDeque<u8>,
    /// The bytes at the end of `bytes` that were read ahead, and are still to be passed on.
    ahead: usize,
    /// The error at which reading ahead has ended.
    error: Option<io::Error>,
    pub is_cut: bool,
}

impl<'a> Tail<'a> {
    /// Reads ahead, to find out whether the whole text can be kept.
    pub(super) fn new(input: &'a mut dyn Read) -> Self {
        let mut bytes = Vec::new();
        let error = (&mut *input)
            .take(MAX_TEXT_SIZE as u64 + 1)
            .read_to_end(&mut bytes)
            .err();
        Self {
            input,
            ahead: bytes.len(),
            is_cut: bytes.len() > MAX_TEXT_SIZE,
            bytes: bytes.into(),
            error,
        }
    }

    pub(super) fn is_whole(&self) -> bool {
        !self.is_cut && self.error.is_none()
    }
}

impl Read for Tail<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if self.ahead > 0 {
            let start = self.bytes.len() - self.ahead;
            let count = (&self.bytes.make_contiguous()[start..]).read(buffer)?;
            self.ahead -= count;
            return Ok(count);
        }
        if let Some(error) = self.error.take() {
            return Err(error);
        }
        let count = self.input.read(buffer)?;
        let excess = (self.bytes.len() + count).saturating_sub(MAX_TEXT_SIZE);
        self.bytes.drain(..excess.min(self.bytes.len()));
        self.bytes.extend(&buffer[..count]);
        Ok(count)
    }
}

/// The output of one command, or text without its command.
pub(super) struct Output<'a> {
    pub command: Command<'a>,
    pub lines: &'a [String],
    /// True for a block of code below a line such as "The log:".
    pub is_called_log: bool,
}

/// Cuts a text at each command and each fence, and around each described object.
pub(super) fn outputs(lines: &[String]) -> Vec<Output<'_>> {
    let is_start =
        |&at: &usize| lines[at] == FENCE || Command::parse(&lines[at]).is_some() || describe::is_start(&lines[at..]);
    let starts = (1..lines.len()).filter(is_start);
    let bounds: Vec<_> = [0].into_iter().chain(starts).chain([lines.len()]).collect();
    let (mut outputs, mut command, mut is_code, mut last_line) =
        (Vec::new(), Command::default(), false, None::<&String>);
    for bounds in bounds.windows(2) {
        let (mut lines, mut is_called_log) = (&lines[bounds[0]..bounds[1]], false);
        if let Some(next) = lines.first().and_then(|line| Command::parse(line)) {
            (command, lines, last_line) = (next, &lines[1..], None);
        } else if lines.first().is_some_and(|line| line == FENCE) {
            (is_code, lines) = (!is_code, &lines[1..]);
            // A command can stand above the block with its output.
            if let Some(line) = last_line {
                command = Command::default();
                let mut words = line.split(|c: char| !c.is_alphabetic());
                is_called_log = is_code && words.any(|word| matches!(word, "log" | "logs" | "Log" | "Logs"));
            }
        }
        last_line = lines.iter().rfind(|line| !line.trim().is_empty()).or(last_line);
        let (description, rest) = lines.split_at(if describe::is_start(lines) {
            describe::length(lines)
        } else {
            0
        });
        for lines in [description, rest] {
            outputs.push(Output {
                command: command.clone(),
                lines,
                is_called_log,
            });
        }
    }
    outputs.retain(|output| output.lines.iter().any(|line| !line.trim().is_empty()));
    outputs
}
