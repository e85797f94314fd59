//! The lines and requests that a container has logged within a few seconds.

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use crate::{logs::requests::Request, signals::series::quantile};

/// The length of an interval in seconds.
pub(crate) const INTERVAL: i64 = 5;

#[derive(Clone, Copy, Debug, Default, PartialEq, Deserialize, Serialize)]
pub(super) struct Interval {
    /// Lines that are no errors, parts of stack traces, or probes.
    pub lines: u32,
    /// Lines that name a request, but no response.
    #[serde(default)]
    pub arrivals: u32,
    pub requests: u32,
    pub failed: u32,
    /// The failed requests whose client has stopped waiting.
    #[serde(default)]
    pub aborted: u32,
    /// Requests with a status 4xx, and those of them with 404.
    pub rejected: u32,
    pub not_found: u32,
    /// Requests with a duration, and their median and 90th percentile in seconds.
    pub timed: u32,
    pub latency: [f32; 2],
}

impl Interval {
    pub(super) fn count(&mut self, request: Request) {
        self.requests += u32::from(request.status.is_some());
        self.failed += u32::from(request.has_failed());
        self.aborted += u32::from(request.is_aborted());
        self.rejected += u32::from(request.is_rejected());
        self.not_found += u32::from(request.status == Some(404));
    }

    /// Adds the requests of another log.
    pub(super) fn merge(&mut self, other: Self) {
        let (old, new) = (self.timed as f32, other.timed as f32);
        for (value, added) in self.latency.iter_mut().zip(other.latency) {
            *value = (*value * old + added * new) / (old + new).max(1.0);
        }
        self.arrivals = self.arrivals.saturating_add(other.arrivals);
        self.requests = self.requests.saturating_add(other.requests);
        self.failed = self.failed.saturating_add(other.failed);
        self.aborted = self.aborted.saturating_add(other.aborted);
        self.rejected = self.rejected.saturating_add(other.rejected);
        self.not_found = self.not_found.saturating_add(other.not_found);
        self.timed = self.timed.saturating_add(other.timed);
    }

    /// Adds the requests that only the callers have logged. A server writes no line for a request
    /// that it refuses, or during which it dies.
    pub(super) fn complete(&mut self, calls: Self) {
        if self.requests == 0 || calls.failed > self.failed {
            let unlogged = calls.failed.saturating_sub(self.failed);
            self.requests = calls.requests.max(self.requests.saturating_add(unlogged));
            let errors = self.server_errors().max(calls.server_errors());
            self.failed += unlogged;
            self.aborted = self.failed.saturating_sub(errors);
        }
    }

    fn server_errors(&self) -> u32 {
        self.failed.saturating_sub(self.aborted)
    }

    pub(super) fn unanswered(self) -> Self {
        Self {
            aborted: 0,
            requests: self.arrivals,
            failed: self.arrivals,
            ..self
        }
    }

    /// Clients cause some rejections at any time.
    pub(super) fn has_lost_requests(&self) -> bool {
        self.failed > self.requests / 10 || self.rejected > self.requests / 2
    }

    /// Counts 404 only if hardly a request succeeds, because dead links cause it at any time.
    pub(super) fn rejected_ratio(&self) -> f64 {
        let share = |count: u32| f64::from(count) / f64::from(self.requests);
        if share(self.rejected) + share(self.failed) >= 0.9 {
            share(self.rejected)
        } else {
            share(self.rejected) - share(self.not_found)
        }
    }

    /// The durations of earlier reads are gone, so their percentiles are averaged with the new
    /// ones.
    pub(super) fn add_durations(&mut self, durations: &[f64]) {
        let (old, new) = (self.timed as f32, durations.len() as f32);
        for (value, share) in self.latency.iter_mut().zip([0.5, 0.9]) {
            if let Some(added) = quantile(durations.to_vec(), share) {
                *value = (*value * old + added as f32 * new) / (old + new);
            }
        }
        self.timed += durations.len() as u32;
    }
}

pub(super) fn interval_of(time: Timestamp) -> i64 {
    time.as_second().div_euclid(INTERVAL) * INTERVAL
}

pub(super) fn time_of(start: i64) -> Timestamp {
    Timestamp::from_second(start).unwrap_or_default()
}
