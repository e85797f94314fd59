//! The bars that show when the clues of an incident have occurred, and their average rate.

use crate::{
    components::{
        charts::bars::scaled_bars,
        text::{
            format::plural,
            time::{Clock, HOUR, parse_time, short_time_view},
        },
    },
    tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::{clue::IncidentClue, diagnosis::IncidentDiagnosis};

const STEPS: i64 = 24;
const MIN_SECONDS: i64 = 600;

/// The time axis and the scale that all clues share.
#[derive(Clone, Copy, Debug)]
pub(super) struct Rates {
    from: i64,
    until: i64,
    top: u32,
}

impl Rates {
    /// None unless a clue has a time. The axis begins early, to show the time without the clues.
    pub(super) fn new(diagnosis: &IncidentDiagnosis) -> Option<Self> {
        let spans = || diagnosis.clues.iter().filter_map(span);
        let (first, last) = (spans().map(|it| it.0).min()?, spans().map(|it| it.1).max()?);
        let checked_at = diagnosis.checked_at.as_deref().and_then(parse_time);
        let until = checked_at.unwrap_or(last).max(last);
        let from = until - (2 * (until - first)).clamp(MIN_SECONDS, 24 * HOUR);
        let axis = Self { from, until, top: 0 };
        let top = diagnosis.clues.iter().flat_map(|clue| axis.counts(clue)).max()?;
        Some(Self { top, ..axis })
    }

    pub(super) fn axis(self) -> AnyView {
        view! { <p class="rate-axis" aria-hidden="true">{short_time_view(self.from)} " " {short_time_view(self.until)}</p> }
    }

    pub(super) fn bars(self, clue: &IncidentClue) -> Option<AnyView> {
        let (clock, (first, last)) = (Clock::current(), span(clue)?);
        let count = plural(clue.count.into(), "occurrence", "occurrences");
        let text = tr_format!(
            "{} from {} to {}. The bars show the average, not bursts.",
            count,
            clock.time_of_day(first),
            clock.time_of_day(last)
        );
        let bars = scaled_bars(&self.counts(clue), self.top);
        Some(view! { <div class="rate" role="img" title=text>{bars}</div> })
    }

    /// A clue has only its first and last time, so the steps between them show the mean rate.
    fn counts(self, clue: &IncidentClue) -> Vec<u32> {
        let Some((first, last)) = span(clue) else {
            return Vec::new();
        };
        let step = |at: i64| {
            ((at - self.from) * STEPS)
                .div_euclid(self.until - self.from)
                .min(STEPS - 1)
        };
        let (first, last) = (step(first), step(last));
        let mean = clue.count / u32::try_from(last - first + 1).unwrap_or(u32::MAX);
        let count = |position: i64| {
            if position == first || position == last {
                return mean.max(1);
            }
            if (first..last).contains(&position) { mean } else { 0 }
        };
        (0..STEPS).map(count).collect()
    }
}

/// Returns the first and the last time of a clue.
fn span(clue: &IncidentClue) -> Option<(i64, i64)> {
    let first = parse_time(clue.first_time.as_deref()?)?;
    let last = clue.last_time.as_deref().and_then(parse_time);
    Some((first, last.unwrap_or(first).max(first)))
}

#[cfg(test)]
mod tests {
    use super::Rates;
    use opsdeck_api::{clue::IncidentClue, diagnosis::IncidentDiagnosis};
    use serde_json::json;

    #[test]
    fn bars_cover_only_time_of_clue() {
        let clue = |count: u32| -> IncidentClue {
            let clue = json!({
                "source": "", "text": "", "origin": opsdeck_api::diagnosis::EvidenceOrigin::Log, "reasons": [],
                "object": {"kind": "Pod", "namespace": "shop", "name": "web-0"}, "count": count,
                "firstTime": "2026-09-23T11:48:00Z", "lastTime": "2026-09-23T11:51:00Z",
            });
            serde_json::from_value(clue).expect("a clue")
        };
        let diagnosis = IncidentDiagnosis {
            checked_at: Some("2026-09-23T12:00:00Z".into()),
            clues: vec![clue(40), clue(2)],
            ..IncidentDiagnosis::default()
        };
        let rates = Rates::new(&diagnosis).expect("clues with times");
        assert_eq!(rates.counts(&clue(40))[11..17], [0, 10, 10, 10, 10, 0]);
        assert_eq!(rates.counts(&clue(2))[11..17], [0, 1, 0, 0, 1, 0]);
    }
}
