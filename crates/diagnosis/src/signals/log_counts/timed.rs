//! The lines of one read of a log.

use std::cell::OnceCell;

use jiff::Timestamp;

use crate::logs::{lines::split_time, requests::Request};

/// A log that was read with `timestamps=true`. It can be counted twice, and is parsed only once.
#[derive(Debug)]
pub struct TimedLog<'a>(pub(super) Vec<TimedLine<'a>>);

#[derive(Debug)]
pub(super) struct TimedLine<'a> {
    pub time: Timestamp,
    pub text: &'a str,
    request: OnceCell<Request>,
}

impl<'a> TimedLog<'a> {
    pub fn new(log: &'a str) -> Self {
        let lines = log.lines().map(split_time).filter_map(|(time, text)| {
            Some(TimedLine {
                time: time?,
                text,
                request: OnceCell::new(),
            })
        });
        Self(lines.collect())
    }

    /// Returns whether each line is a request that has succeeded. Only a team's rule can find an
    /// error in such a log.
    pub fn has_only_successes(&self) -> bool {
        self.0.iter().all(|line| line.request().has_succeeded())
    }
}

impl TimedLine<'_> {
    pub(super) fn request(&self) -> Request {
        *self.request.get_or_init(|| Request::of(self.text))
    }
}
