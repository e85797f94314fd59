//! Change windows: the hours and weekdays at which an approval may take effect, in a time zone.

use jiff::{
    SignedDuration, Timestamp,
    civil::{Date, Weekday},
    fmt::strtime::BrokenDownTime,
    tz::TimeZone,
};
use opsdeck_api::Phrased;

/// The schedule of a change window.
#[derive(Clone, Debug)]
pub struct WindowSchedule {
    zone: TimeZone,
    days: Vec<Weekday>,
    start: i8,
    end: i8,
}

/// One opening, from `opens` (inclusive) to `closes` (exclusive).
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
struct Opening {
    opens: Timestamp,
    closes: Timestamp,
}

/// Reasons why a window never opens.
#[derive(Clone, Debug, Eq, PartialEq, Phrased, thiserror::Error)]
pub enum InvalidWindow {
    #[error("unknown time zone {0:?}")]
    UnknownZone(String),
    #[error("no valid weekday")]
    NoDays,
    #[error("invalid hours {0} to {1}")]
    InvalidHours(i32, i32),
}

/// About eleven years of daily openings. Later times count as never.
const MAX_OPENINGS: usize = 4096;

// === impl WindowSchedule ===

impl WindowSchedule {
    /// `days` are full English names in any letter case. Others are ignored, as upstream does.
    pub fn new<D: AsRef<str>>(zone: &str, days: &[D], start: i32, end: i32) -> Result<Self, InvalidWindow> {
        let zone = match zone {
            "" | "Local" => TimeZone::UTC,
            name => TimeZone::get(name).map_err(|_| InvalidWindow::UnknownZone(name.to_owned()))?,
        };
        let hour = |hour: i32| i8::try_from(hour).ok().filter(|hour| (0..=23).contains(hour));
        let (start, end) = match (hour(start), hour(end)) {
            (Some(start), Some(end)) if start != end => (start, end),
            _ => return Err(InvalidWindow::InvalidHours(start, end)),
        };
        let days: Vec<_> = days.iter().filter_map(|day| weekday(day.as_ref())).collect();
        if days.is_empty() {
            return Err(InvalidWindow::NoDays);
        }
        Ok(Self { zone, days, start, end })
    }

    pub fn is_open(&self, at: Timestamp) -> bool {
        self.openings(at).next().is_some_and(|opening| opening.opens <= at)
    }

    /// Returns when the window opens next after `at`.
    pub fn opens_after(&self, at: Timestamp) -> Option<Timestamp> {
        self.openings(at).map(|opening| opening.opens).find(|opens| *opens > at)
    }

    /// Returns when the window opens or closes next.
    pub fn next_change(&self, at: Timestamp) -> Option<Timestamp> {
        let opening = self.openings(at).next()?;
        Some(if opening.opens > at {
            opening.opens
        } else {
            opening.closes
        })
    }

    /// Adds `time` to `from`, counting only the time while the window is open.
    /// Returns `None` if the result is more than ten years ahead.
    pub fn add_open_time(&self, from: Timestamp, mut time: SignedDuration) -> Option<Timestamp> {
        if time <= SignedDuration::ZERO {
            return Some(from);
        }
        for opening in self.openings(from).take(MAX_OPENINGS) {
            let opens = opening.opens.max(from);
            let length = opening.closes.duration_since(opens);
            if time <= length {
                return opens.checked_add(time).ok();
            }
            time -= length;
        }
        None
    }

    /// Returns how long the window is open between two times.
    pub fn open_time(&self, from: Timestamp, to: Timestamp) -> SignedDuration {
        let openings = self.openings(from).take(MAX_OPENINGS);
        let started = openings.take_while(|opening| opening.opens.max(from) < to);
        let lengths = started.map(|opening| opening.closes.min(to).duration_since(opening.opens.max(from)));
        lengths.sum()
    }

    /// Returns the openings that end after `after`, in order.
    fn openings(&self, after: Timestamp) -> impl Iterator<Item = Opening> + '_ {
        // An opening that spans midnight belongs to the day on which it starts.
        let today = after.to_zoned(self.zone.clone()).date();
        let first = today.yesterday().unwrap_or(today);
        let mut daily = std::iter::successors(Some(first), |day| day.tomorrow().ok())
            .filter(|day| self.days.contains(&day.weekday()))
            .filter_map(|day| self.opening(day))
            .peekable();
        let joined = std::iter::from_fn(move || {
            let mut opening = daily.next()?;
            // Daylight saving can skip the closed hour between two days.
            while let Some(next) = daily.next_if(|next| next.opens <= opening.closes) {
                opening.closes = next.closes;
            }
            Some(opening)
        });
        joined.filter(move |opening| opening.closes > after)
    }

    /// Returns `None` if daylight saving skips the whole opening.
    fn opening(&self, day: Date) -> Option<Opening> {
        let last = if self.start < self.end {
            day
        } else {
            day.tomorrow().ok()?
        };
        let at = |day: Date, hour| {
            self.zone
                .to_ambiguous_timestamp(day.at(hour, 0, 0, 0))
                .compatible()
                .ok()
        };
        let (opens, closes) = (at(day, self.start)?, at(last, self.end)?);
        (opens < closes).then_some(Opening { opens, closes })
    }
}

fn weekday(name: &str) -> Option<Weekday> {
    BrokenDownTime::parse("%A", name).ok()?.weekday()
}

#[cfg(test)]
mod tests {
    use super::{InvalidWindow, WindowSchedule, weekday};
    use jiff::{SignedDuration, Timestamp, ToSpan, tz::TimeZone};
    use opsdeck_testkit::fixtures::at;
    use proptest::prelude::*;

    const WORKDAYS: [&str; 5] = ["Monday", "Tuesday", "Wednesday", "Thursday", "Friday"];

    fn berlin(start: i32, end: i32) -> WindowSchedule {
        WindowSchedule::new("Europe/Berlin", &WORKDAYS, start, end).unwrap()
    }

    #[test]
    fn start_is_inclusive_and_end_exclusive() {
        let window = berlin(6, 18);
        assert!(!window.is_open(at("2026-09-23T03:59:59Z")));
        assert!(window.is_open(at("2026-09-23T04:00:00Z")));
        assert!(window.is_open(at("2026-09-23T15:59:59Z")));
        assert!(!window.is_open(at("2026-09-23T16:00:00Z")));
        assert_eq!(
            window.opens_after(at("2026-09-25T16:00:00Z")),
            Some(at("2026-09-28T04:00:00Z")),
            "skips the weekend"
        );
    }

    #[test]
    fn overnight_window_belongs_to_start_day() {
        let window = WindowSchedule::new("UTC", &["friday"], 22, 6).unwrap();
        assert!(
            !window.is_open(at("2026-09-25T05:00:00Z")),
            "this night started on Thursday"
        );
        assert!(window.is_open(at("2026-09-25T22:00:00Z")));
        assert!(
            window.is_open(at("2026-09-26T05:59:59Z")),
            "this night started on Friday"
        );
        assert!(!window.is_open(at("2026-09-26T22:00:00Z")));
    }

    #[test]
    fn invalid_window_is_rejected() {
        let unknown_zone = InvalidWindow::UnknownZone("Europe/Atlantis".into());
        for (zone, days, end, expected) in [
            ("Europe/Atlantis", &WORKDAYS[..], 18, unknown_zone),
            ("UTC", &["Mon", "someday"], 18, InvalidWindow::NoDays),
            ("UTC", &WORKDAYS, 6, InvalidWindow::InvalidHours(6, 6)),
            ("UTC", &WORKDAYS, 24, InvalidWindow::InvalidHours(6, 24)),
        ] {
            assert_eq!(WindowSchedule::new(zone, days, 6, end).unwrap_err(), expected);
        }
    }

    #[test]
    fn closed_hours_do_not_count() {
        let hour = SignedDuration::from_hours(1);
        for (from, expected) in [
            ("2026-09-23T03:31:00Z", "2026-09-23T05:00:00Z"),
            ("2026-09-25T15:30:00Z", "2026-09-28T04:30:00Z"),
            ("2026-09-25T15:00:00Z", "2026-09-25T16:00:00Z"),
        ] {
            assert_eq!(berlin(6, 18).add_open_time(at(from), hour), Some(at(expected)));
        }
        assert_eq!(
            berlin(6, 7).add_open_time(at("2026-09-25T15:00:00Z"), hour * 100_000),
            None
        );
    }

    #[test]
    fn daylight_saving_changes_window_length() {
        let window = WindowSchedule::new("Europe/Berlin", &["Sunday"], 1, 4).unwrap();
        let length = |from: &str| {
            let opening = window.openings(at(from)).next().unwrap();
            opening.closes.duration_since(opening.opens).as_hours()
        };
        assert_eq!(length("2026-03-28T12:00:00Z"), 2, "spring");
        assert_eq!(length("2026-10-24T12:00:00Z"), 4, "autumn");
        let skipped = WindowSchedule::new("Europe/Berlin", &["Sunday"], 2, 3).unwrap();
        assert_eq!(
            skipped.opens_after(at("2026-03-28T12:00:00Z")),
            Some(at("2026-04-05T00:00:00Z")),
            "2 o'clock is skipped on 29 March"
        );
    }

    #[test]
    fn skipped_closed_hour_joins_openings() {
        // Cairo's clocks went from 0:00 to 1:00 on Friday, 28 April 2023.
        let window = WindowSchedule::new("Africa/Cairo", &["Thursday", "Friday"], 1, 0).unwrap();
        let openings = window.openings(Timestamp::from_second(1_676_671_200).unwrap());
        let openings: Vec<_> = openings.take(20).collect();
        assert!(openings.windows(2).all(|pair| pair[0].closes < pair[1].opens));
        let thursday = at("2023-04-27T12:00:00Z");
        assert_eq!(window.next_change(thursday), Some(at("2023-04-28T21:00:00Z")));
        assert_eq!(window.opens_after(thursday), Some(at("2023-05-03T22:00:00Z")));
    }

    prop_compose! {
        fn windows()(
            zone in prop::sample::select(vec![
                "UTC", "Europe/Berlin", "America/New_York", "America/Santiago", "Africa/Cairo", "Asia/Kolkata", "Australia/Lord_Howe",
            ]),
            days in prop::sample::subsequence(&WORKDAYS[..], 1..=5),
            sunday in any::<bool>(),
            start in 0..24i32,
            length in 1..24i32,
        ) -> (&'static str, Vec<&'static str>, i32, i32) {
            let days = days.into_iter().chain(sunday.then_some("Sunday")).collect();
            (zone, days, start, (start + length) % 24)
        }
    }

    proptest! {
        /// Compares with a check of the local hour and weekday.
        #[test]
        fn window_follows_local_clock((zone, days, start, end) in windows(), second in 1_577_836_800i64..1_956_528_000) {
            let window = WindowSchedule::new(zone, &days, start, end).unwrap();
            let now = Timestamp::from_second(second).unwrap();
            let local = now.to_zoned(TimeZone::get(zone).unwrap()).datetime();
            let (hour, today) = (i32::from(local.hour()), local.date());
            let opened = if start < end || hour >= start { today } else { today.yesterday().unwrap() };
            let hours = if start < end { start <= hour && hour < end } else { hour >= start || hour < end };
            let allowed = days.iter().filter_map(|day| weekday(day)).any(|day| day == opened.weekday());
            prop_assert_eq!(window.is_open(now), hours && allowed);
        }

        #[test]
        fn openings_do_not_overlap((zone, days, start, end) in windows(), second in 1_577_836_800i64..1_956_528_000) {
            let window = WindowSchedule::new(zone, &days, start, end).unwrap();
            let now = Timestamp::from_second(second).unwrap();
            let openings: Vec<_> = window.openings(now).take(20).collect();
            prop_assert!(openings[0].closes > now);
            prop_assert!(openings.iter().all(|opening| opening.opens < opening.closes));
            prop_assert!(openings.windows(2).all(|pair| pair[0].closes < pair[1].opens));
            let change = window.next_change(now).unwrap();
            prop_assert!(window.is_open(change) != window.is_open(change - 1.nanosecond()));
        }

        #[test]
        fn open_time_adds_up((zone, days, start, end) in windows(), second in 1_577_836_800i64..1_956_528_000, minutes in 1..5000i64) {
            let window = WindowSchedule::new(zone, &days, start, end).unwrap();
            let from = Timestamp::from_second(second).unwrap();
            let end = window.add_open_time(from, SignedDuration::from_mins(minutes)).unwrap();
            prop_assert_eq!(window.open_time(from, end), SignedDuration::from_mins(minutes));
        }
    }
}
