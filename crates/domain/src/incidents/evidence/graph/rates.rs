//! Lets each rate from a log cover a minute. A few seconds have too few lines for a figure.

use super::MIN_STEP_SECONDS;
use jiff::{SignedDuration, Timestamp};
use opsdeck_diagnosis::{Point, Series, Signal};

/// From the first to the last interval of a minute.
const SPAN: SignedDuration = SignedDuration::from_secs(60 - MIN_STEP_SECONDS);

/// Returns the mean of each minute since `start`, or that of all points if there is no whole minute
/// yet. Returns None for other signals, and for metrics, whose points are averages already.
pub(super) fn by_minute(signal: Signal, series: &Series, start: Timestamp) -> Option<Series> {
    use Signal as S;
    let is_step = |pair: &[Point]| pair[1].time.duration_since(pair[0].time).as_secs() <= MIN_STEP_SECONDS;
    if !matches!(signal, S::LogErrors | S::Requests | S::SuccessRatio | S::RejectedRatio)
        || !series.windows(2).any(is_step)
    {
        return None;
    }
    let during = series.within(start..);
    let (first, last) = (during.first()?.time, during.last()?.time);
    let ends = during
        .iter()
        .filter(|it| it.time.duration_since(first) >= SPAN || it.time == last);
    let means = ends.filter_map(|&Point { time, .. }| {
        let value = during.within(time.checked_sub(SPAN).ok()?..=time).mean()?;
        Some(Point { time, value })
    });
    Some(means.collect())
}
