//! Tells the time in which Opsdeck saw the cluster from outages and jumps of the clock.

use jiff::{SignedDuration, Timestamp};
use serde::{Deserialize, Serialize};

/// Opsdeck looks at the cluster at least this often. The stored value changes no more often.
pub(super) const INTERVAL: SignedDuration = SignedDuration::from_secs(10);
const MAX_GAP: SignedDuration = SignedDuration::from_secs(30);

/// The times at which Opsdeck saw the cluster during a wait.
#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Sightings {
    last: Timestamp,
    follows_gap: bool,
}

impl Sightings {
    pub fn since(start: Timestamp) -> Self {
        Self {
            last: start,
            follows_gap: false,
        }
    }

    /// Adds a sighting, and returns the time since the last one that must not count. That time is
    /// negative if the clock was set back.
    pub fn add(&mut self, time: Timestamp) -> SignedDuration {
        let elapsed = time.duration_since(self.last);
        let is_gap = elapsed.abs() > MAX_GAP;
        let unseen = match is_gap {
            // Otherwise no time would ever count in a cluster whose diagnosis takes this long.
            true if self.follows_gap => elapsed - MAX_GAP,
            true => elapsed,
            false => SignedDuration::ZERO,
        };
        if is_gap || elapsed >= INTERVAL {
            (self.last, self.follows_gap) = (time, is_gap);
        }
        unseen
    }
}
