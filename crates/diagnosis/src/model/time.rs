//! Arithmetic with the times of a cluster.

use jiff::{SignedDuration, Timestamp};

/// The clocks of nodes and API servers differ, and one release writes several objects.
pub(crate) const TIME_TOLERANCE: SignedDuration = SignedDuration::from_secs(10);

/// Adds a duration to a time. Saturates instead of overflowing.
pub(crate) fn after(time: Timestamp, duration: SignedDuration) -> Timestamp {
    time.checked_add(duration).unwrap_or(Timestamp::MAX)
}
