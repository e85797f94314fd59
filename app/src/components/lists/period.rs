//! Time periods of lists and reports: `range` ends now, `from` and `to` are fixed.

use crate::tr_format;
use crate::{
    components::{
        lists::filter::{ChoiceFilter, TextFilter},
        text::time::parse_time,
    },
    view,
};
use leptos::prelude::*;
use opsdeck_api::{
    Query,
    kinds::Choice,
    period::{Bound, to_rfc3339},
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
const EXAMPLE_TIME: &str = "2026-09-23 12:00 UTC";

/// Parameters of a page that select a period.
pub(crate) const PERIOD_PARAMETERS: [&str; 3] = ["range", "from", "to"];

/// Returns the label and the chip of each filter for a period.
pub(crate) fn period_filters(path: &'static str) -> [(&'static str, AnyView); 3] {
    let range = view! { <ChoiceFilter path=path name="range" label="Time" choices=RANGES /> };
    let [from, to] = BOUNDS.map(|(name, label, bound)| {
        let chip = view! { <TextFilter path=path name=name label=label hint=EXAMPLE_TIME bound=bound /> };
        (label, chip)
    });
    [("Time", range), from, to]
}

/// Parses the start or the end of a period to Unix seconds, as the API does.
pub(crate) fn parse_bound(text: &str, bound: Bound) -> Option<i64> {
    parse_time(&to_rfc3339(text, bound)?)
}

/// Warns about a date that the API ignores because it cannot read it.
pub(crate) fn invalid_date_notice(query: &Query) -> Option<AnyView> {
    let (name, ..) = BOUNDS.into_iter().find(|(name, _, bound)| {
        let date = query.first(name).unwrap_or_default();
        !date.is_empty() && parse_bound(date, *bound).is_none()
    })?;
    let message = tr_format!(
        "Invalid date in “{}”, filter not applied. Example: {}",
        name,
        EXAMPLE_TIME
    );
    Some(view! { <p class="notice">{message}</p> })
}
