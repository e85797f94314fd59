//! The fault of one signal. The rules that choose a cause get faults, and no series.

use jiff::{SignedDuration, Timestamp};
use opsdeck_api::phrase;

use super::shift::Rise;
use crate::{
    facts::Index,
    model::{Evidence, ResourceRef, Signal},
    signals::{Episodes, Series},
};

const MIN_DELAY_TIME: SignedDuration = SignedDuration::from_secs(40);
/// A few successes at the start of the data can be chance.
const EDGE_TIME: SignedDuration = SignedDuration::from_mins(1);

/// A signal that is high now.
#[derive(Clone, Copy, Debug)]
pub(super) struct Fault {
    pub signal: Signal,
    pub now: f64,
    /// None if the data shows no rise.
    pub baseline: Option<Baseline>,
    /// The start of the rise, or else of the episode or the series.
    pub start: Timestamp,
    /// The time of the last point.
    pub end: Timestamp,
}

/// The usual level before a rise.
#[derive(Clone, Copy, Debug)]
pub(super) struct Baseline {
    pub value: f64,
    /// The time from the first point to the rise.
    pub length: SignedDuration,
}

impl Fault {
    /// Returns the fault of a series that has risen, or has been high all through its episode.
    pub(super) fn of(signal: Signal, series: &Series, rise: Rise, now: Timestamp) -> Option<Self> {
        // Most series are low, and need no search for episodes.
        rise.present_level(series, now).filter(|level| *level >= rise.amount)?;
        Self::after(signal, series, &rise.episodes(series), rise, now)
    }

    /// Like [`Self::of`], for a series whose episodes rest on more than its values.
    pub(super) fn after(
        signal: Signal,
        series: &Series,
        episodes: &Episodes,
        rise: Rise,
        now: Timestamp,
    ) -> Option<Self> {
        let present = rise.present_level(series, now).filter(|level| *level >= rise.amount)?;
        let shift = rise.find(series, episodes, now);
        let returned = episodes.ended_faults().next().and(episodes.open);
        let start = returned.map_or(series.first()?.time, |open| open.start);
        Some(Self {
            signal,
            now: shift.map_or(present, |shift| shift.now),
            start: shift.map_or(start, |shift| shift.start),
            end: series.last()?.time,
            baseline: shift.map(|shift| Baseline {
                value: shift.before,
                length: shift.lead,
            }),
        })
    }

    pub(super) fn has_risen(&self) -> bool {
        self.baseline.is_some()
    }

    /// A busy node delays requests a little for a shorter time.
    pub(super) fn has_lasted(&self) -> bool {
        self.end.duration_since(self.start) >= MIN_DELAY_TIME
    }

    /// Returns false if the fault can be older than the data of its workload.
    pub(super) fn begins_within_data(&self, index: &Index<'_>, workload: &ResourceRef) -> bool {
        let first = index.cluster.series(workload, self.signal).first().copied();
        first.is_some_and(|it| self.start.duration_since(it.time) > EDGE_TIME)
    }

    /// Returns the rise as a factor. A few milliseconds are added, so that they decide nothing.
    pub(super) fn factor(&self) -> f64 {
        self.baseline
            .map_or(1.0, |usual| (self.now + 0.005) / (usual.value + 0.005))
    }

    pub(super) fn amount(&self) -> f64 {
        self.baseline.map_or(0.0, |usual| self.now - usual.value)
    }

    /// Returns for example "p90 latency: 5 s, before 12 ms".
    pub(super) fn evidence(&self, object: &ResourceRef) -> Evidence {
        let format = |value: f64| match self.signal {
            Signal::SuccessRatio => self.signal.unit().format(1.0 - value),
            signal => signal.unit().format(value),
        };
        let before = self.baseline.map(|usual| phrase!(", before {}", format(usual.value)));
        let (title, now) = (self.signal.title(), format(self.now));
        let text = phrase!("{title:tr}: {now}{}", before.unwrap_or_default());
        Evidence::signal(object.clone(), text).at(self.has_risen().then_some(self.start))
    }
}
