//! Times and durations. The server renders UTC. The first render in the browser uses UTC and the
//! clock of the server, so that it produces the same text. Then the page changes to local time, unless
//! the user has selected UTC.

mod input;
mod zone;

pub(crate) use self::{input::time_input, zone::to_unix};

use crate::{PageContext, Session, tr, tr_format, view};
use leptos::prelude::*;
use std::time::Duration;
use time::{OffsetDateTime, format_description::well_known::Rfc3339};

pub(crate) const MINUTE: i64 = 60;
pub(crate) const HOUR: i64 = 60 * MINUTE;
pub(crate) const DAY: i64 = 24 * HOUR;

/// Normal difference between the clocks of a cluster, in seconds.
const MAX_CLOCK_SKEW: i64 = MINUTE;

/// Key in the local storage. Its value is `utc` or `local`.
#[cfg(not(feature = "ssr"))]
const ZONE_KEY: &str = "opsdeck_zone";

/// Current time of the server, updated every second, and the time zone of the page.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Clock {
    now: RwSignal<i64>,
    /// The user has selected the time zone of the browser, not UTC.
    is_local: RwSignal<bool>,
    zone: Zone,
}

#[derive(Clone, Copy, Debug)]
enum Zone {
    /// The zone of the browser or UTC, as the user has selected.
    Selected,
    Utc,
    /// The `--time-zone` of the server, which the session names.
    Server(RwSignal<Session>),
}

// === impl Clock ===

impl Clock {
    pub(crate) fn provide(rendered_at: i64) {
        let now = RwSignal::new(rendered_at);
        let is_local = RwSignal::new(false);
        provide_context(Self {
            now,
            is_local,
            zone: Zone::Selected,
        });
        Effect::new(move || {
            is_local.set(!prefers_utc());
            // The clock of the browser may be wrong.
            let offset = js_sys::Date::now() - rendered_at as f64 * 1000.0;
            set_interval(
                move || now.set(((js_sys::Date::now() - offset) / 1000.0) as i64),
                Duration::from_secs(1),
            );
        });
    }

    pub(crate) fn current() -> Self {
        expect_context()
    }

    /// Puts the current page into the time zone of the server, so that everybody counts by the
    /// same days as the weekly review.
    pub(crate) fn provide_server_zone() -> Self {
        let clock = Self {
            zone: Zone::Server(expect_context()),
            ..Self::current()
        };
        provide_context(clock);
        clock
    }

    /// Returns the clock for times without a zone in a URL. Its zone is that of the page without
    /// JavaScript, so a URL means the same to everybody.
    pub(crate) fn of_urls(self) -> Self {
        match self.zone {
            Zone::Selected => Self {
                zone: Zone::Utc,
                ..self
            },
            Zone::Utc | Zone::Server(_) => self,
        }
    }

    pub(crate) fn now(self) -> i64 {
        self.now.get()
    }

    /// Returns the time without subscribing to updates.
    pub(crate) fn now_untracked(self) -> i64 {
        self.now.get_untracked()
    }

    fn is_local(self) -> bool {
        self.is_local.get()
    }

    /// Selects the time zone of the browser or UTC. The browser remembers the choice.
    fn set_local(self, is_local: bool) {
        self.is_local.set(is_local);
        #[cfg(not(feature = "ssr"))]
        if let Ok(Some(storage)) = window().local_storage() {
            let _ = storage.set_item(ZONE_KEY, if is_local { "local" } else { "utc" });
        }
    }

    /// Returns the name of the time zone of the page: `Europe/Berlin` or `UTC`.
    pub(crate) fn zone_name(self) -> String {
        let name = match self.zone {
            Zone::Selected if self.is_local() => zone::browser_name(),
            Zone::Selected | Zone::Utc => None,
            Zone::Server(session) => session.with_untracked(|it| it.as_ref().ok()?.server.time_zone.clone()),
        };
        name.unwrap_or_else(|| "UTC".to_owned())
    }

    /// Returns the seconds by which the time zone of the page is ahead of UTC at a Unix time.
    pub(crate) fn offset(self, unix: i64) -> i64 {
        match self.zone {
            Zone::Selected if self.is_local() => zone::browser_offset(unix),
            Zone::Selected | Zone::Utc => 0,
            Zone::Server(_) => zone::offset_in(&self.zone_name(), unix).unwrap_or_default(),
        }
    }

    /// Converts a Unix time to the time zone of the page, for [`format_date`] and [`format_time`].
    /// Also returns the name of the offset.
    pub(crate) fn to_zone(self, unix: i64) -> (i64, String) {
        let offset = self.offset(unix);
        (unix + offset, zone::offset_name(offset))
    }

    /// Reverses [`Self::to_zone`].
    pub(crate) fn to_unix(self, local: i64) -> i64 {
        to_unix(local, &|unix| self.offset(unix))
    }

    /// Formats a time of day in the time zone of the page: `14:00:00 UTC+2`.
    pub(crate) fn time_of_day(self, unix: i64) -> String {
        let (local, zone) = self.to_zone(unix);
        format!("{} {zone}", format_time(local))
    }

    /// Formats a time without seconds, and without the date if it is today: `14:00 UTC+2`.
    pub(crate) fn short_time(self, unix: i64) -> String {
        let ((local, zone), (today, _)) = (self.to_zone(unix), self.to_zone(self.now_untracked()));
        short_time(local, today) + " " + &zone
    }

    /// Formats a time in the time zone of the page: `2026-09-23 14:00:00 UTC+2`.
    pub(crate) fn date_and_time(self, unix: i64) -> String {
        let (local, zone) = self.to_zone(unix);
        format!("{} {} {zone}", format_date(local), format_time(local))
    }

    /// Formats a time for the `title` of an element, in the time zone of the page and in UTC.
    pub(crate) fn title(self, unix: i64) -> String {
        let (local, utc) = (self.date_and_time(unix), format_utc(unix));
        if local == utc { utc } else { format!("{local} ({utc})") }
    }
}

#[cfg(not(feature = "ssr"))]
fn prefers_utc() -> bool {
    let storage = window().local_storage().ok().flatten();
    storage.is_some_and(|storage| storage.get_item(ZONE_KEY) == Ok(Some("utc".to_owned())))
}

#[cfg(feature = "ssr")]
fn prefers_utc() -> bool {
    true
}

/// Buttons that select the time zone. Hidden without JavaScript: all times are in UTC then.
#[component]
pub(crate) fn ZoneSwitch() -> impl IntoView {
    let clock = Clock::current();
    let button = move |is_local: bool, label: &'static str| {
        view! {
            <button
                type="button"
                aria-pressed=move || (clock.is_local() == is_local).to_string()
                on:click=move |_| clock.set_local(is_local)
            >
                {label}
            </button>
        }
    };
    view! {
        <div class="switch scripted" role="group" aria-label=tr("Time zone")>
            {button(true, tr("Local time"))} {button(false, "UTC")}
        </div>
    }
}

/// Names the time zone of the page, for days and typed times.
pub(crate) fn zone_note() -> AnyView {
    let clock = Clock::current();
    view! { <p class="zone">{move || tr_format!("Time zone: {}", clock.zone_name())}</p> }
}

/// Shows a time as `text`, with the exact time on hover.
pub(crate) fn time_view(unix: i64, text: impl Fn() -> String + Send + 'static) -> AnyView {
    render_time(unix, Box::new(text))
}

/// Renders the time of day, with the date unless it is today.
pub(crate) fn short_time_view(unix: i64) -> AnyView {
    let clock = Clock::current();
    time_view(unix, move || clock.short_time(unix))
}

/// Not generic, so that its code exists only once in the bundle.
fn render_time(unix: i64, text: Box<dyn Fn() -> String + Send>) -> AnyView {
    let clock = Clock::current();
    view! { <time datetime=format_rfc3339(unix) title=move || clock.title(unix)>{text}</time> }
}

/// Shows "unknown", with the reason on hover.
fn unknown(reason: String) -> AnyView {
    view! { <span class="faint" title=reason>{tr("unknown")}</span> }
}

/// Shows the time between two events in Unix seconds: `4 min 12 s`.
pub(crate) fn duration_between(start: i64, end: i64) -> AnyView {
    if end < start {
        let (start, end) = (format_utc(start), format_utc(end));
        return unknown(tr_format!(
            "The end ({}) is before the start ({}). Check the clocks of the cluster.",
            end,
            start
        ));
    }
    format_duration(end - start).into_any()
}

/// Age of an object in one unit: `12 min`.
#[component]
pub(crate) fn Age(
    /// RFC 3339.
    #[prop(into)]
    at: String,
) -> impl IntoView {
    let clock = Clock::current();
    let Some(unix) = parse_time(&at) else {
        return unknown(tr("The object has no valid time.").to_owned());
    };
    if unix > clock.now_untracked() + MAX_CLOCK_SKEW {
        let at = format_utc(unix);
        return unknown(tr_format!("{} is in the future. Check the clocks of the cluster.", at));
    }
    let end = end_of_age(unix);
    time_view(unix, move || format_age(end.unwrap_or_else(|| clock.now()) - unix))
}

/// Returns the time of the recording if it contains an event. What it shows does not grow older.
pub(crate) fn end_of_age(unix: i64) -> Option<i64> {
    let recorded_at = with_context(|page: &PageContext| page.session.as_ref().ok()?.server.recorded_at.clone())??;
    parse_time(&recorded_at).filter(|at| unix <= *at)
}

/// Time since an event: `12 min ago`. Events in the future are shown as `in 12 min`.
#[component]
pub(crate) fn Ago(#[prop(into)] at: String) -> impl IntoView {
    let clock = Clock::current();
    let Some(unix) = parse_time(&at) else {
        return tr("at an unknown time").into_any();
    };
    time_view(unix, move || match clock.now() - unix {
        seconds if seconds < -MAX_CLOCK_SKEW => tr_format!("in {}", format_age(-seconds)),
        ..5 => tr("just now").to_owned(),
        seconds => tr_format!("{} ago", format_age(seconds)),
    })
}

/// Time until an event: `4 min 12 s`. Shows `passed` afterwards.
#[component]
pub(crate) fn Until(#[prop(into)] at: String, passed: &'static str) -> impl IntoView {
    let clock = Clock::current();
    let Some(unix) = parse_time(&at) else {
        return tr("unknown").into_any();
    };
    time_view(unix, move || match unix - clock.now() {
        ..=0 => passed.to_owned(),
        seconds => format_duration(seconds),
    })
}

/// Date and time, followed by the time since then.
#[component]
pub(crate) fn DateTime(#[prop(into)] at: String) -> impl IntoView {
    let clock = Clock::current();
    let Some(unix) = parse_time(&at) else {
        return view! { <span class="faint">{tr("unknown")}</span> };
    };
    view! {
        <span class="moment">
            {time_view(unix, move || clock.date_and_time(unix))}
            " "
            <span class="faint"><Ago at=at /></span>
        </span>
    }
}

/// Parses an RFC 3339 timestamp to Unix seconds.
pub(crate) fn parse_time(text: &str) -> Option<i64> {
    let time = OffsetDateTime::parse(text, &Rfc3339).ok()?;
    Some(time.unix_timestamp())
}

fn from_unix(seconds: i64) -> OffsetDateTime {
    OffsetDateTime::from_unix_timestamp(seconds).unwrap_or(OffsetDateTime::UNIX_EPOCH)
}

/// Formats a time for API requests: `2026-09-23T12:00:00Z`.
pub(crate) fn format_rfc3339(unix: i64) -> String {
    format!("{}T{}Z", format_date(unix), format_time(unix))
}

/// Formats a time as `2026-09-23 12:00:00 UTC`.
pub(crate) fn format_utc(unix: i64) -> String {
    format!("{} {} UTC", format_date(unix), format_time(unix))
}

/// Formats a date as `2026-09-23`.
pub(crate) fn format_date(unix: i64) -> String {
    from_unix(unix).date().to_string()
}

/// Formats a date as `23 Sep`.
pub(crate) fn format_short_date(unix: i64) -> String {
    let date = from_unix(unix).date();
    let month = date.month().to_string();
    format!("{} {}", date.day(), tr(&month[..3]))
}

/// Formats a time of day as `12:00:00`.
pub(crate) fn format_time(unix: i64) -> String {
    let (hour, minute, second) = from_unix(unix).to_hms();
    format!("{hour:02}:{minute:02}:{second:02}")
}

/// Formats a time as `12:00`, or as `23 Sep 12:00` if its date is not that of `now`.
pub(crate) fn short_time(unix: i64, now: i64) -> String {
    let time = &format_time(unix)[..5];
    match unix.div_euclid(DAY) == now.div_euclid(DAY) {
        true => time.to_owned(),
        false => format!("{} {time}", format_short_date(unix)),
    }
}

/// Formats a duration in one unit: `45 s`, `12 min`, `5 h`, `3 d`.
pub(crate) fn format_age(seconds: i64) -> String {
    match seconds.max(0) {
        s @ ..MINUTE => format!("{s} s"),
        s @ ..HOUR => format!("{} min", s / MINUTE),
        s @ ..DAY => format!("{} h", s / HOUR),
        s => format!("{} d", s / DAY),
    }
}

/// Formats a duration in up to two units: `4 min 12 s`, `2 h 40 min`, `1 d 3 h`.
pub(crate) fn format_duration(seconds: i64) -> String {
    let seconds = seconds.max(0);
    let rest = match seconds {
        ..MINUTE => 0,
        MINUTE..HOUR => seconds % MINUTE,
        HOUR..DAY => seconds % HOUR / MINUTE * MINUTE,
        _ => seconds % DAY / HOUR * HOUR,
    };
    match rest {
        0 => format_age(seconds),
        _ => format!("{} {}", format_age(seconds), format_age(rest)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// 2026-09-23T12:00:00Z
    const NOON: i64 = 1_790_164_800;

    #[test]
    fn parse_time_accepts_offsets_and_fractions() {
        assert_eq!(parse_time("2026-09-23T12:00:00Z"), Some(NOON));
        assert_eq!(parse_time("2026-09-23T14:00:00.25+02:00"), Some(NOON));
        assert_eq!(parse_time("2026-09-23"), None);
    }

    #[test]
    fn format_uses_utc() {
        assert_eq!(format_rfc3339(NOON), "2026-09-23T12:00:00Z");
        assert_eq!(format_utc(NOON), "2026-09-23 12:00:00 UTC");
        assert_eq!(format_short_date(NOON), "23 Sep");
    }

    #[test]
    fn format_age_uses_one_unit() {
        assert_eq!(format_age(-3), "0 s");
        assert_eq!(format_age(12 * 60), "12 min");
        assert_eq!(format_age(26 * 3600), "1 d");
    }

    #[test]
    fn format_duration_uses_two_units() {
        assert_eq!(format_duration(252), "4 min 12 s");
        assert_eq!(format_duration(9_600), "2 h 40 min");
        assert_eq!(format_duration(3_600), "1 h");
        assert_eq!(format_duration(27 * 3600), "1 d 3 h");
    }
}
