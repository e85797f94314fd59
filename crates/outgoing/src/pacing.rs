//! Keeps requests away from a destination that has asked for a pause.

use bytes::Bytes;
use http::{HeaderMap, Request, Response, StatusCode, header::RETRY_AFTER};
use jiff::{Timestamp, fmt::rfc2822::DateTimeParser};
use std::{
    collections::HashMap,
    hash::{BuildHasher as _, RandomState},
    sync::Mutex,
    time::{Duration, Instant},
};

const MAX_PAUSE: Duration = Duration::from_secs(3600);
/// Alerts, metrics and the sign-in must not stop for long because of one response.
const MAX_DEFAULT_PAUSE: Duration = Duration::from_secs(60);
const MAX_DESTINATIONS: usize = 10_000;

/// An extension of a request that describes the rate limit of its destination.
#[derive(Clone, Debug)]
pub struct Pacing {
    /// Requests to one host with the same account share their pauses. Without an account, they also
    /// need the same path and headers.
    pub account: Option<String>,
    /// Returns the pause that a response asks for.
    pub pause: fn(&Response<Bytes>) -> Option<Duration>,
}

#[derive(Default)]
pub(crate) struct Pauses {
    /// Destinations are hashed, because paths and headers have credentials.
    hasher: RandomState,
    ends: Mutex<HashMap<u64, (Instant, StatusCode)>>,
}

/// Returns the time in `Retry-After`, which is in seconds or a date, up to an hour.
pub fn retry_after(headers: &HeaderMap, now: Timestamp) -> Option<Duration> {
    let text = headers.get(RETRY_AFTER)?.to_str().ok()?;
    let pause = match text.parse() {
        Ok(seconds) => Duration::from_secs(seconds),
        Err(_) => {
            let date = DateTimeParser::new().parse_timestamp(text).ok()?;
            date.duration_since(now).try_into().ok()?
        }
    };
    // A pause of zero would repeat the request without any backoff.
    (!pause.is_zero()).then_some(pause.min(MAX_PAUSE))
}

// === impl Pacing ===

impl Pacing {
    /// Sends each request, for a caller that plans its own attempts.
    pub const BY_CALLER: Self = Self {
        account: None,
        pause: |_| None,
    };
}

impl Default for Pacing {
    fn default() -> Self {
        Self {
            account: None,
            pause: |response| match response.status() {
                StatusCode::TOO_MANY_REQUESTS | StatusCode::SERVICE_UNAVAILABLE => {
                    Some(retry_after(response.headers(), Timestamp::now())?.min(MAX_DEFAULT_PAUSE))
                }
                _ => None,
            },
        }
    }
}

// === impl Pauses ===

impl Pauses {
    pub(crate) fn destination(&self, request: &Request<Bytes>, pacing: &Pacing) -> u64 {
        let uri = request.uri();
        match &pacing.account {
            Some(account) => self.hasher.hash_one((uri.authority(), account)),
            None => self
                .hasher
                .hash_one((uri.authority(), uri.path(), Vec::from_iter(request.headers()))),
        }
    }

    /// Repeats the status that has started a pause, with the remaining time. The body is left out,
    /// because it can quote the request of another tenant.
    pub(crate) fn refusal(&self, destination: u64, now: Instant) -> Option<Response<Bytes>> {
        let (end, status) = *self.ends.lock().ok()?.get(&destination)?;
        let seconds = end.checked_duration_since(now)?.as_secs() + 1;
        Response::builder()
            .status(status)
            .header(RETRY_AFTER, seconds)
            .body(Bytes::new())
            .ok()
    }

    pub(crate) fn start(&self, destination: u64, status: StatusCode, pause: Duration, now: Instant) {
        let Ok(mut ends) = self.ends.lock() else { return };
        ends.retain(|_, (end, _)| *end > now);
        if ends.len() < MAX_DESTINATIONS {
            ends.insert(destination, (now + pause.min(MAX_PAUSE), status));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn longest_pause_ends_after_an_hour() {
        let (pauses, now) = (Pauses::default(), Instant::now());
        pauses.start(1, StatusCode::TOO_MANY_REQUESTS, Duration::MAX, now);
        let refusal = |millis| pauses.refusal(1, now + Duration::from_millis(millis));
        assert_eq!(refusal(3_590_500).unwrap().headers()[RETRY_AFTER], "10");
        assert!(refusal(3_600_001).is_none());
    }
}
