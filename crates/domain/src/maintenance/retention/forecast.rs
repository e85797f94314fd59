//! Predicts when the room for stored objects or for changes runs out.

use super::{DAY, Periods};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{
    Phrase,
    doctor::{CheckState, CheckedPart, PartCheck},
    phrase,
    retention::{Outlook, Room},
};
use opsdeck_resources::moment;

/// The first days of an installation have all old problems of its cluster, and tell no rate.
const MIN_HISTORY: SignedDuration = SignedDuration::from_hours(3 * 24);
/// The present rate is the average of this time.
const RATE_TIME: SignedDuration = SignedDuration::from_hours(30 * 24);
const HORIZON_DAYS: i32 = 3650;
const WARNING_TIME: SignedDuration = SignedDuration::from_hours(90 * 24);
/// A full store drops items until it is just below its limit.
const FULL_PERCENT: u64 = 99;

const SET_PERIODS: &str = "We recommend `--keep-incidents 90d` and `--keep-audit-events 400d`, or \
                           `retention.incidents: 90d` and `retention.auditEvents: 400d` in the chart.";
const SHORTEN_PERIODS: &str = "Shorten the retention periods, or raise `resources.limits.memory`.";
const DELETE_OTHERS: &str = "Most of the room is taken by objects that retention never deletes, such as runbooks. \
                             Delete large ones, or raise `resources.limits.memory`.";
const DROPS_CHANGES: &str = "Opsdeck drops older changes first, and the Changes page says when some are missing.";

/// Stored items that are kept for the same time.
#[derive(Debug)]
pub struct Stock {
    /// The creation and the bytes of each item.
    pub items: Vec<(Timestamp, u64)>,
    /// None if the items are kept for ever.
    pub kept_for: Option<SignedDuration>,
}

/// The state of a store with limited room.
#[derive(Debug)]
pub struct Fill {
    /// Includes what does not grow with time.
    pub used_bytes: u64,
    pub limit_bytes: u64,
    pub stocks: Vec<Stock>,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Forecast {
    /// The history is too short.
    Unknown,
    /// The use levels off, or the room lasts for more than ten years.
    Never,
    FullAt(Timestamp),
    Full,
}

struct Growth {
    bytes_per_day: f64,
    /// The growth after which as much is deleted as is added.
    max_bytes: f64,
}

pub fn forecast(fill: &Fill, now: Timestamp) -> Forecast {
    if fill.used_bytes * 100 >= fill.limit_bytes * FULL_PERCENT {
        return Forecast::Full;
    }
    let first = fill.stocks.iter().flat_map(|it| &it.items).map(|(time, _)| *time).min();
    let history = first.map_or(SignedDuration::ZERO, |time| now.duration_since(time));
    if history < MIN_HISTORY {
        return Forecast::Unknown;
    }
    let growths = Vec::from_iter(fill.stocks.iter().map(|stock| growth(stock, history, now)));
    let left = (fill.limit_bytes - fill.used_bytes) as f64;
    let is_full = |days: &i32| {
        let added = growths
            .iter()
            .map(|it| it.max_bytes.min(it.bytes_per_day * f64::from(*days)));
        added.sum::<f64>() >= left
    };
    let days = (1..=HORIZON_DAYS).find(is_full);
    let time = days.and_then(|days| now.checked_add(DAY * days).ok());
    time.map_or(Forecast::Never, Forecast::FullAt)
}

fn growth(stock: &Stock, history: SignedDuration, now: Timestamp) -> Growth {
    // Deleted items would lower the rate.
    let window = history.min(RATE_TIME).min(stock.kept_for.unwrap_or(RATE_TIME));
    let recent = stock
        .items
        .iter()
        .filter(|(time, _)| now.duration_since(*time) < window);
    let bytes_per_day = recent.map(|(_, bytes)| *bytes as f64).sum::<f64>() / window.div_duration_f64(DAY);
    let held: f64 = stock.items.iter().map(|(_, bytes)| *bytes as f64).sum();
    let until_level = |period: SignedDuration| (bytes_per_day * period.div_duration_f64(DAY) - held).max(0.0);
    Growth {
        bytes_per_day,
        max_bytes: stock.kept_for.map_or(f64::INFINITY, until_level),
    }
}

/// Describes the room for stored objects. `periods` are those that the server applies.
pub fn object_room(fill: &Fill, periods: Periods, now: Timestamp) -> Room {
    let (forecast, [left, limit]) = (forecast(fill, now), mebibytes(fill));
    let items = fill.stocks.iter().flat_map(|it| &it.items);
    let growing: u64 = items.map(|(_, bytes)| bytes).sum();
    let advice = match forecast {
        _ if fill.used_bytes.saturating_sub(growing) > fill.limit_bytes / 2 => Some(DELETE_OTHERS),
        _ if periods.incidents.is_none() || periods.audit_events.is_none() => Some(SET_PERIODS),
        Forecast::Full | Forecast::FullAt(_) => Some(SHORTEN_PERIODS),
        Forecast::Unknown | Forecast::Never => None,
    };
    let start = phrase!("Stored objects have {left} of {limit} MiB left.");
    room(fill, forecast, start, advice)
}

/// Describes the room in the journal of changes.
pub fn change_room(fill: &Fill, now: Timestamp) -> Room {
    let (forecast, [left, limit]) = (forecast(fill, now), mebibytes(fill));
    let remark = matches!(forecast, Forecast::Full | Forecast::FullAt(_)).then_some(DROPS_CHANGES);
    let start = phrase!("Recorded changes have {left} of {limit} MiB left.");
    room(fill, forecast, start, remark)
}

/// Warns if the room runs out within three months.
pub fn check(room: &Room, now: Timestamp) -> PartCheck {
    let full_at = room.full_at.as_deref().and_then(moment::parse);
    let is_short = room.outlook == Outlook::Full || full_at.is_some_and(|it| it.duration_since(now) <= WARNING_TIME);
    let state = if is_short {
        CheckState::Warning
    } else {
        CheckState::Works
    };
    CheckedPart::Server.check("", state, &room.message)
}

/// Returns the free room and the limit.
fn mebibytes(fill: &Fill) -> [u64; 2] {
    [fill.limit_bytes.saturating_sub(fill.used_bytes), fill.limit_bytes].map(|bytes| (bytes + (1 << 19)) >> 20)
}

fn room(fill: &Fill, forecast: Forecast, start: Phrase, advice: Option<&str>) -> Room {
    let (outlook, full_at, sentence) = match forecast {
        Forecast::Unknown => (Outlook::Unknown, None, "A forecast needs three days of history.".into()),
        Forecast::Never => (
            Outlook::Never,
            None,
            "At the present rate, the room will not run out.".into(),
        ),
        Forecast::FullAt(time) => {
            let date = time.strftime("%Y-%m-%d");
            let sentence = phrase!("At the present rate, the room will run out around {date}.");
            (Outlook::RunsOut, Some(moment::format(time)), sentence)
        }
        Forecast::Full => (Outlook::Full, None, "The room has run out.".into()),
    };
    let mut sentences = vec![start, sentence];
    sentences.extend(advice.map(Phrase::from));
    Room {
        used_bytes: fill.used_bytes,
        limit_bytes: fill.limit_bytes,
        outlook,
        full_at,
        message: Phrase::join(sentences, " "),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MIB: u64 = 1 << 20;

    fn day(number: i32) -> Timestamp {
        "2026-01-01T12:00:00Z".parse::<Timestamp>().unwrap() + DAY * number
    }

    /// Returns a store of 100 MiB that has got 1 MiB on each of the last days.
    fn daily(days: i32, kept_days: Option<i32>) -> Fill {
        let items = Vec::from_iter((0..days).map(|age| (day(-age), MIB)));
        Fill {
            used_bytes: items.len() as u64 * MIB,
            limit_bytes: 100 * MIB,
            stocks: vec![Stock {
                items,
                kept_for: kept_days.map(|days| DAY * days),
            }],
        }
    }

    #[test]
    fn short_history_is_unknown() {
        for days in [0, 1, 3] {
            assert_eq!(forecast(&daily(days, None), day(0)), Forecast::Unknown);
        }
    }

    #[test]
    fn steady_growth_fills_the_room() {
        for days in [4, 40, 98] {
            assert_eq!(forecast(&daily(days, None), day(0)), Forecast::FullAt(day(100 - days)));
        }
        assert_eq!(forecast(&daily(99, None), day(0)), Forecast::Full);
    }

    #[test]
    fn retention_that_fits_never_runs_out() {
        for (days, kept_days) in [(7, 7), (40, 90), (90, 90)] {
            assert_eq!(forecast(&daily(days, Some(kept_days)), day(0)), Forecast::Never);
        }
        assert_eq!(forecast(&daily(40, Some(400)), day(0)), Forecast::FullAt(day(60)));
    }

    #[test]
    fn old_growth_does_not_count() {
        assert_eq!(forecast(&daily(90, None), day(31)), Forecast::Never);
    }

    #[test]
    fn kind_without_retention_keeps_growing() {
        let mut fill = daily(40, Some(40));
        fill.stocks.extend(daily(40, None).stocks);
        fill.used_bytes *= 2;
        assert_eq!(forecast(&fill, day(0)), Forecast::FullAt(day(20)));
    }

    #[test]
    fn other_objects_get_no_retention_advice() {
        let mut fill = daily(5, None);
        fill.used_bytes = fill.limit_bytes;
        let message = object_room(&fill, Periods::default(), day(0)).message;
        assert!(message.ends_with(DELETE_OTHERS), "{message}");
    }

    #[test]
    fn near_end_warns_and_recommends_periods() {
        let room = |days| object_room(&daily(days, None), Periods::default(), day(0));
        let start = "Stored objects have 60 of 100 MiB left. At the present rate, the room will run out around";
        assert_eq!(room(40).message, format!("{start} 2026-03-02. {SET_PERIODS}"));
        assert_eq!(check(&room(40), day(0)).state, CheckState::Warning);
        assert_eq!(check(&room(5), day(0)).state, CheckState::Works);
    }
}
