//! Finds the time at which a series has risen to a level that it still has.

use std::ops::Bound;

use jiff::{SignedDuration, Timestamp};

use crate::signals::{Episode, Episodes, INTERVAL, MAX_SIGNAL_AGE, Point, Series, Trials};

/// The present level is that of this time before the last point.
const RECENT: SignedDuration = SignedDuration::from_secs(30);
/// A shorter rise is a spike.
const MIN_POINTS: usize = 3;
/// The present level must exceed the usual peaks by this factor.
const PEAK_FACTOR: f64 = 1.5;
/// A delay or a shortage that has come and gone this often is among the usual peaks.
const MIN_USUAL_EPISODES: usize = 3;
/// A point of a metric tells no more than this many seconds of a log.
const MAX_SECONDS_OF_POINT: f64 = 15.0;

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) struct Shift {
    pub start: Timestamp,
    /// The time from the first point to the start.
    pub lead: SignedDuration,
    pub before: f64,
    pub now: f64,
}

/// The conditions under which a rise counts.
#[derive(Clone, Copy, Debug)]
pub(super) struct Rise {
    pub factor: f64,
    pub amount: f64,
    /// The least time in seconds with points before the start, and after it.
    pub seconds: [i64; 2],
    /// True for rates of events, of which a short interval can have none.
    pub is_rate: bool,
}

impl Rise {
    /// Returns the periods in which a series is far above its low values.
    pub(super) fn episodes(self, series: &Series) -> Episodes {
        let low = series.quantile(0.1).unwrap_or_default();
        let high = (low * self.factor).max(low + self.amount);
        let mut previous = None;
        Episodes::find(series.iter().map(|&Point { time, value }| {
            let distance = previous.replace(time).map(|it| time.duration_since(it).as_secs_f64());
            let all = distance.unwrap_or(INTERVAL as f64).min(MAX_SECONDS_OF_POINT);
            let bad = if value >= high { all } else { 0.0 };
            Trials { time, bad, all }
        }))
    }

    /// Returns the rise since the last ended episode, against the time outside all episodes.
    pub(super) fn find(self, series: &Series, episodes: &Episodes, now: Timestamp) -> Option<Shift> {
        let level = self.present_level(series, now).filter(|level| *level >= self.amount)?;
        let recovery = episodes
            .ended
            .last()
            .map_or(Bound::Unbounded, |it| Bound::Excluded(it.last));
        let start = self.best_start(&series.within((recovery, Bound::Unbounded)))?;
        let mut faults: Vec<&Episode> = episodes.ended_faults().collect();
        if !self.is_rate && faults.len() >= MIN_USUAL_EPISODES {
            faults.clear();
        }
        let earlier: Series = (series.iter().copied())
            .filter(|point| point.time < start && !faults.iter().any(|it| it.covers(point.time)))
            .collect();
        let before = self.level(&earlier)?;
        let peak = if self.is_rate {
            let means = earlier.windows(MIN_POINTS).map(|points| {
                let value = points.iter().map(|point| point.value).sum::<f64>() / MIN_POINTS as f64;
                Point { value, ..points[0] }
            });
            means.collect::<Series>().quantile(0.9).unwrap_or(before)
        } else {
            earlier.quantile(0.9)?
        };
        // A recent start leaves points from before it in the present level.
        let level = self.present_level(&series.within(start..), now).unwrap_or(level);
        let has_risen = level >= before * self.factor && level - before >= self.amount && level >= peak * PEAK_FACTOR;
        has_risen.then_some(Shift {
            start,
            lead: start.duration_since(series.first()?.time),
            before,
            now: level,
        })
    }

    /// Returns None if the series has ended, or if its last points are only a spike.
    pub(super) fn present_level(self, series: &Series, now: Timestamp) -> Option<f64> {
        let last = series
            .last()
            .filter(|last| now.duration_since(last.time) <= MAX_SIGNAL_AGE)?;
        let enough = series.get(series.len().checked_sub(MIN_POINTS)?)?;
        let recent = series.within(last.time.checked_sub(RECENT).ok()?.min(enough.time)..);
        let raised = recent.iter().filter(|point| point.value >= self.amount);
        let is_going_on = series.iter().rev().take(MIN_POINTS).any(|p| p.value >= self.amount);
        let typical = match self.is_rate {
            true => recent.mean(),
            // A request that has always been slow raises some points, and a fault nearly all.
            false => recent.quantile(0.3),
        };
        typical.filter(|_| raised.count() >= MIN_POINTS && is_going_on)
    }

    fn level(self, series: &Series) -> Option<f64> {
        if self.is_rate {
            series.mean()
        } else {
            series.quantile(0.5)
        }
    }

    /// Returns the time that divides the points best into low and high ones.
    fn best_start(self, series: &Series) -> Option<Timestamp> {
        let (first, last) = (series.first()?.time, series.last()?.time);
        // Logarithms keep a few extreme values from deciding.
        let values = series.iter().map(|point| (point.value + self.amount / 10.0).ln());
        let (total, count): (f64, _) = (values.clone().sum(), series.len() as f64);
        let sums = values.scan(0.0, |sum, value| {
            *sum += value;
            Some(*sum)
        });
        let starts = series.iter().skip(1).zip(sums).zip(1..).map(|((point, sum), earlier)| {
            let (earlier, later) = (f64::from(earlier), count - f64::from(earlier));
            let contrast = ((total - sum) / later - sum / earlier) * (earlier * later).sqrt();
            (point.time, contrast)
        });
        let [before, after] = self.seconds;
        let has_room = |(time, _): &(Timestamp, f64)| {
            time.duration_since(first).as_secs() >= before && last.duration_since(*time).as_secs() >= after
        };
        let best = starts.filter(has_room).max_by(|a, b| a.1.total_cmp(&b.1));
        best.map(|(time, _)| time)
    }
}
