//! Divides a signal or an error into the periods of its faults.
//!
//! An episode ends with the first healthy gap. Silence is no gap, so neither is the replacement of
//! pods.

use jiff::{SignedDuration, Timestamp};

use super::INTERVAL;

/// A shorter episode is a spike, and shorter successes are no gap. Six intervals of a log span it.
pub(crate) const MIN_EPISODE_TIME: SignedDuration = SignedDuration::from_secs(25);
/// A time is healthy if at most this share of its trials is bad.
const HEALTHY_SHARE: f64 = 0.08;
/// Successes end an episode if its failures would miss them all less than once in 100 000 times.
const CERTAIN_END: f64 = 12.0;
/// Once in 1 000 times. Such an episode is not called present, but a failure still continues it.
const LIKELY_END: f64 = 7.0;

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Episode {
    /// If that is the edge of the data, the episode began then at the latest.
    pub start: Timestamp,
    /// The time of its last bad point.
    pub last: Timestamp,
    /// The failed requests or the lines of an error, and all requests.
    pub bad: f64,
    pub all: f64,
    pub points: usize,
}

#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Episodes {
    /// Oldest first.
    pub ended: Vec<Episode>,
    pub open: Option<Episode>,
    /// The successes since the open episode are hardly chance, but too few to end it.
    pub is_fading: bool,
}

/// The requests or the measurements behind one point.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Trials {
    pub time: Timestamp,
    pub bad: f64,
    pub all: f64,
}

impl Episode {
    pub(super) fn of(Trials { time, bad, all }: Trials) -> Self {
        Self {
            start: time,
            last: time,
            bad,
            all,
            points: 1,
        }
    }

    pub(crate) fn share(&self) -> f64 {
        self.bad / self.all
    }

    pub(crate) fn has_lasted(&self) -> bool {
        self.last.duration_since(self.start) >= MIN_EPISODE_TIME
    }

    /// Returns whether a point belongs to the episode. Its first one can be a little earlier.
    pub(crate) fn covers(&self, time: Timestamp) -> bool {
        self.start.duration_since(time).as_secs() < INTERVAL && time <= self.last
    }

    pub(super) fn followed_by(self, later: Self) -> Self {
        Self {
            start: self.start,
            last: later.last,
            bad: self.bad + later.bad,
            all: self.all + later.all,
            points: self.points + later.points,
        }
    }

    /// Returns the logarithm of the odds against this period, if each trial is bad with a chance.
    fn surprise(&self, chance: f64) -> f64 {
        let part = |count: f64, expected: f64| {
            if count > 0.0 {
                count * (count / expected).ln()
            } else {
                0.0
            }
        };
        part(self.bad, self.all * chance) + part(self.all - self.bad, self.all * (1.0 - chance))
    }
}

impl Episodes {
    pub(crate) fn find(points: impl IntoIterator<Item = Trials>) -> Self {
        let (mut episodes, mut gap) = (Self::default(), None::<Episode>);
        for point in points.into_iter().filter(|it| it.all > 0.0).map(Episode::of) {
            let later = gap.take().map_or(point, |gap| gap.followed_by(point));
            episodes.is_fading = false;
            if later.share() > HEALTHY_SHARE {
                episodes.open = Some(episodes.open.map_or(later, |open| open.followed_by(later)));
                continue;
            }
            let Some(open) = episodes.open else { continue };
            // An outage can go on as a partial one, in which a few successes are common.
            if later.has_lasted() && later.surprise(open.share().min(0.5)) >= CERTAIN_END {
                episodes.ended.extend(episodes.open.take());
            } else if open.followed_by(later).share() <= HEALTHY_SHARE {
                episodes.open = None;
            } else {
                episodes.is_fading = later.surprise(open.share().min(0.9)) >= LIKELY_END;
                gap = Some(later);
            }
        }
        episodes
    }

    /// Returns the ended episodes that were more than spikes.
    pub(crate) fn ended_faults(&self) -> impl DoubleEndedIterator<Item = &Episode> {
        self.ended.iter().filter(|it| it.has_lasted())
    }

    pub(crate) fn last(&self) -> Option<Episode> {
        self.open.or(self.ended.last().copied())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each character is an interval with `requests` requests: `#` fails, `.` succeeds, and a
    /// space is silent. Returns the first interval of the ended episodes, and of the open one.
    fn starts(intervals: &str, requests: f64) -> (Vec<i64>, Option<i64>) {
        let points = intervals.chars().zip(0..).map(|(state, position)| Trials {
            time: Timestamp::from_second(position * 5).unwrap(),
            bad: if state == '#' { requests } else { 0.0 },
            all: if state == ' ' { 0.0 } else { requests },
        });
        let (episodes, start) = (Episodes::find(points), |it: &Episode| it.start.as_second() / 5);
        (
            episodes.ended.iter().map(start).collect(),
            episodes.open.as_ref().map(start),
        )
    }

    #[test]
    fn healthy_gap_ends_an_episode() {
        assert_eq!(starts("..######......###", 5.0), (vec![2], Some(14)));
        assert_eq!(starts("..######.....###", 5.0), (vec![], Some(2)));
    }

    #[test]
    fn silence_and_chance_are_no_gap() {
        assert_eq!(starts("..######              .###", 25.0), (vec![], Some(2)));
        assert_eq!(starts("..######..........###", 1.0), (vec![], Some(2)));
    }
}
