//! Errors that are too rare for a rise of their rate, as those of a worker with few tasks.
//!
//! Such an error alone is no alarm. It counts if it has taken the place of the program's work.

use jiff::{SignedDuration, Timestamp};

use super::{deviations::Level, shift::Shift};
use crate::{
    logs::judge::is_incidental,
    model::Signal,
    signals::{ContainerCounts, MAX_SIGNAL_AGE, Pattern, Series},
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

/// Returns the level of an error that goes on, if the other lines have ended when it began.
pub(super) fn instead_of_work(
    counts: &ContainerCounts,
    pattern: &Pattern,
    errors: &Series,
    now: Timestamp,
) -> Option<Level> {
    let start = errors.iter().find(|point| point.value > 0.0)?.time;
    let end = errors.last()?.time;
    let lasts = end.duration_since(start) >= MIN_DURATION && now.duration_since(end) <= MAX_SIGNAL_AGE;
    if !lasts || !pattern.goes_on(start..end, MIN_ERRORS) {
        return None;
    }
    let rate = errors.within(start..).mean()?;
    if rate < MIN_ERRORS_PER_MINUTE || !has_ended(&counts.activity(), start) || is_incidental(&pattern.example) {
        return None;
    }
    let shift = Shift {
        start,
        lead: start.duration_since(errors.first()?.time),
        before: 0.0,
        now: rate,
    };
    Some(Level {
        signal: Signal::LogErrors,
        now: rate,
        shift: Some(shift),
        start,
        end,
    })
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
