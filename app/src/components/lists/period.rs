//! Time periods of lists and reports: `range` ends now, `from` and `to` are fixed.
//!
//! People type times in the zone of the page. The URL gets them in UTC, so that it means the same
//! to everybody. Without JavaScript it gets the typed text, which [`Clock::of_urls`] reads.

use crate::{
    components::{
        lists::filter::{ChoiceFilter, FilterMenu, browser::form_query, hidden_fields},
        text::{
            link::{href, use_query},
            time::{Clock, MINUTE, format_rfc3339, parse_time, to_unix, zone_note},
        },
    },
    tr, tr_format, view,
};
use leptos::{ev::SubmitEvent, prelude::*};
use leptos_router::{
    NavigateOptions,
    hooks::{use_location, use_navigate},
};
use opsdeck_api::{
    Query,
    kinds::Choice,
    period::{Bound, TypedTime},
};

const RANGES: &[Choice] = &[
    ("1h", "last hour"),
    ("6h", "last 6 hours"),
    ("24h", "last 24 hours"),
    ("7d", "last 7 days"),
    ("30d", "last 30 days"),
    ("90d", "last 90 days"),
];
const BOUNDS: [(&str, &str, Bound); 2] = [("from", "From", Bound::From), ("to", "To", Bound::To)];
const EXAMPLE_TIME: &str = "2026-09-23 12:00";

/// Parameters of a page that select a period.
pub(crate) const PERIOD_PARAMETERS: [&str; 3] = ["range", "from", "to"];

/// Returns the label and the chip of each filter for a period.
pub(crate) fn period_filters(path: &'static str) -> [(&'static str, AnyView); 3] {
    let range = view! { <ChoiceFilter path=path name="range" label="Time" choices=RANGES /> };
    let [from, to] = BOUNDS.map(|(name, label, bound)| (label, time_filter(path, name, label, bound)));
    [("Time", range), from, to]
}

/// `app/js/menus.js` turns the text field into a date picker, and shows the one for the time.
fn time_filter(path: &'static str, name: &'static str, label: &'static str, bound: Bound) -> AnyView {
    let (query, clock) = (use_query(), Clock::current());
    let shown = Signal::derive(move || {
        let text = query.with(|query| query.first(name).unwrap_or_default().to_owned());
        parse_bound(clock.of_urls(), &text, bound).map_or(text, |time| clock.date_and_time(time))
    });
    let submit = submit_period(move |fields| {
        let typed = TypedTime::parse(fields.first(name).unwrap_or_default(), bound);
        let time = typed.and_then(|typed| {
            let time = instant(&typed, typed.date.as_deref()?, &|unix| clock.offset(unix))?;
            Some(time + rest_of_minute(&typed, bound))
        });
        match time {
            Some(time) => fields.with(name, &format_rfc3339(time)),
            None => fields,
        }
    });
    let id = format!("filter-{name}");
    view! {
        <FilterMenu name=name label=label value=shown default="any">
            <form class="typed" action=href(path) method="get" on:submit=submit>
                <label for=id.clone()>{tr(label)}</label>
                <input id=id name=name value=move || shown.get() placeholder=EXAMPLE_TIME autocomplete="off" spellcheck="false" />
                <label hidden>{tr("Time of day (optional)")} <input type="time" /></label>
                {zone_note()}
                {move || hidden_fields(&query.get(), &[name, "page"])}
                <button class="btn" type="submit">{tr("Apply")}</button>
                <a href=move || href(&query.get().without(name).without("page").on(path)) data-noscroll="">{tr("Clear")}</a>
            </form>
        </FilterMenu>
    }
}

/// Submits a form to the current page. `to_utc` converts the times among its fields.
pub(crate) fn submit_period(to_utc: impl Fn(Query) -> Query + Clone + 'static) -> impl Fn(SubmitEvent) + Clone {
    let (navigate, path) = (use_navigate(), use_location().pathname);
    move |event: SubmitEvent| {
        let Some(fields) = form_query(&event) else { return };
        event.prevent_default();
        let options = NavigateOptions {
            scroll: false,
            // The path has the base already.
            resolve: false,
            ..NavigateOptions::default()
        };
        navigate(&to_utc(fields).on(&path.get_untracked()), options);
    }
}

/// Returns the Unix time of a typed time on a date. `offset_at` applies unless a zone was typed.
pub(crate) fn instant(typed: &TypedTime, date: &str, offset_at: &dyn Fn(i64) -> i64) -> Option<i64> {
    let time = parse_time(&typed.on(date))?;
    if typed.offset.is_some() {
        return Some(time);
    }
    Some(to_unix(time, offset_at))
}

/// Returns the seconds that let a period "to 17:55" include that minute.
pub(crate) fn rest_of_minute(typed: &TypedTime, bound: Bound) -> i64 {
    if bound == Bound::To && !typed.has_seconds {
        return MINUTE - 1;
    }
    0
}

fn parse_bound(clock: Clock, text: &str, bound: Bound) -> Option<i64> {
    let typed = TypedTime::parse(text, bound)?;
    instant(&typed, typed.date.as_deref()?, &|unix| clock.offset(unix))
}

/// Converts `from` and `to` in the query of a page to UTC. Invalid ones stay.
pub(crate) fn with_utc_period(clock: Clock, mut query: Query) -> Query {
    for (name, _, bound) in BOUNDS {
        if let Some(time) = query
            .first(name)
            .and_then(|text| parse_bound(clock.of_urls(), text, bound))
        {
            query = query.with(name, &format_rfc3339(time));
        }
    }
    query
}

/// Warns about a date that the API ignores because it cannot read it.
pub(crate) fn invalid_date_notice(clock: Clock, query: &Query) -> Option<AnyView> {
    let (name, ..) = BOUNDS.into_iter().find(|(name, _, bound)| {
        let date = query.first(name).unwrap_or_default();
        !date.is_empty() && parse_bound(clock.of_urls(), date, *bound).is_none()
    })?;
    let message = tr_format!(
        "Invalid date in “{}”, filter not applied. Example: {}",
        name,
        EXAMPLE_TIME
    );
    Some(view! { <p class="notice">{message}</p> })
}
