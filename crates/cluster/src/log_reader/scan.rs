//! Reads a log of any length in windows, so that a search needs little memory.

use super::{
    LogReader, MAX_BYTES,
    timed::{check_names, query, since_time, time_of},
};
use http::Request;
use http_body_util::BodyExt as _;
use jiff::Timestamp;
use kube::client::Body;
use opsdeck_diagnosis::ContainerRef;
use opsdeck_macros::OpaqueDebug;
use opsdeck_masking::Unmasked;
use std::ops::Range;

/// Longer than a private key or a stack trace.
const OVERLAP_BYTES: usize = 128 << 10;
/// A line that does not fit ends the scan.
const MAX_BUFFER_BYTES: usize = 8 * MAX_BYTES;

#[derive(OpaqueDebug)]
pub struct LogScan {
    body: Body,
    buffer: Vec<u8>,
    /// The time that no window has covered yet.
    rest: Range<Timestamp>,
}

/// Whole lines with their times, unmasked.
#[derive(Debug)]
pub struct LogWindow {
    /// Also has lines around `period`, so that no credential and no record in it is cut.
    pub text: Unmasked,
    pub period: Range<Timestamp>,
}

impl LogReader {
    /// Begins to read a period. Returns None if that fails. The caller limits the time.
    pub async fn scan(&self, of: &ContainerRef, previous: bool, period: Range<Timestamp>) -> Option<LogScan> {
        check_names(of).ok()?;
        // The caller chooses the start, which must not cut a credential of several lines.
        let start = Timestamp::from_second(period.start.as_second() - 1).unwrap_or(period.start);
        let query = query(of, previous, &since_time(start));
        let request = Request::get(format!(
            "/api/v1/namespaces/{}/pods/{}/log?{query}",
            of.namespace, of.pod
        ));
        let response = self.client.send(request.body(Body::empty()).ok()?).await.ok()?;
        response.status().is_success().then(|| LogScan {
            body: response.into_body(),
            buffer: Vec::new(),
            rest: period,
        })
    }
}

impl LogScan {
    /// Returns None after the end of the period, and after an error.
    pub async fn next_window(&mut self) -> Option<LogWindow> {
        if self.rest.is_empty() {
            return None;
        }
        let has_ended = self.fill().await?;
        let end = self.line_start(self.buffer.len());
        let text = Unmasked::from(&*String::from_utf8_lossy(&self.buffer[..end]));
        let boundary = self.line_start(end.saturating_sub(if has_ended { 1 } else { OVERLAP_BYTES }));
        let reached = time_of(&String::from_utf8_lossy(&self.buffer[boundary..end])).unwrap_or(self.rest.start);
        let period = self.rest.start..reached.clamp(self.rest.start, self.rest.end);
        self.rest.start = if has_ended { self.rest.end } else { period.end };
        let kept = self.line_start(boundary.saturating_sub(OVERLAP_BYTES));
        self.buffer.drain(..kept);
        Some(LogWindow { text, period })
    }

    /// Reads the next part. Returns whether the response has ended.
    async fn fill(&mut self) -> Option<bool> {
        let wanted = self.buffer.len() + MAX_BYTES;
        if wanted > MAX_BUFFER_BYTES {
            return None;
        }
        while self.buffer.len() < wanted {
            let Some(frame) = self.body.frame().await else {
                return Some(true);
            };
            if let Ok(data) = frame.ok()?.into_data() {
                self.buffer.extend_from_slice(&data);
            }
        }
        Some(false)
    }

    fn line_start(&self, position: usize) -> usize {
        let line_break = self.buffer[..position].iter().rposition(|byte| *byte == b'\n');
        line_break.map_or(0, |at| at + 1)
    }
}
