//! Errors that are too rare for a rise of their rate, as those of a worker with few tasks.
//!
//! Such an error alone is no alarm. It counts if it has taken the place of the program's work.

use jiff::{SignedDuration, Timestamp};

use super::fault::Fault;
use crate::{
    logs::judge::is_incidental,
    signals::{ContainerCounts, Message, Series},
};

/// A retry can end an error within this time.
const MIN_DURATION: SignedDuration = SignedDuration::from_mins(2);
const MIN_ERRORS: usize = 4;
/// One error a minute, less the time that each attempt takes.
const MIN_ERRORS_PER_MINUTE: f64 = 0.75;
/// The program has logged work in so many intervals, and as many are missing since the error.
const MIN_BUSY_INTERVALS: usize = 4;
/// Work that has ended earlier was the start of the program, or has ended for another reason.
const MAX_GAP: SignedDuration = SignedDuration::from_secs(90);

/// Returns whether the other lines have ended when an error began, which goes on.
pub(super) fn has_replaced_work(counts: &ContainerCounts, error: &Message<'_>, fault: Fault) -> bool {
    fault.end.duration_since(fault.start) >= MIN_DURATION
        && error.goes_on(fault.end, MIN_ERRORS)
        && fault.now >= MIN_ERRORS_PER_MINUTE
        && has_ended(&counts.activity(), fault.start)
        && !is_incidental(error.line())
}

/// Returns whether a program has logged its work regularly until a time, and not since.
fn has_ended(activity: &Series, start: Timestamp) -> bool {
    // The interval of the first error can have lines from before it.
    let (earlier, later) = activity.split_at(activity.partition_point(|point| point.time <= start));
    let busy: Vec<_> = earlier.iter().filter(|point| point.value > 0.0).collect();
    busy.len() >= MIN_BUSY_INTERVALS
        && busy.len() * later.len() >= MIN_BUSY_INTERVALS * earlier.len()
        && busy
            .last()
            .is_some_and(|last| start.duration_since(last.time) <= MAX_GAP)
        && later.iter().all(|point| point.value <= 0.0)
}
