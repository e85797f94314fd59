//! Links from the counts of a report to the lists of what is counted.

use crate::components::{
    data::range::resolve_range,
    lists::period::{PERIOD_PARAMETERS, with_utc_period},
    text::{
        link::href,
        time::{Clock, DAY, format_rfc3339, parse_time},
    },
};
use opsdeck_api::Query;

/// The namespaces and the period that the page has selected.
pub(super) struct Filters {
    clock: Clock,
    query: Query,
}

impl Filters {
    pub(super) fn new(clock: Clock, page: &Query) -> Self {
        let is_filter = |(name, _): &(&str, &str)| *name == "namespace" || PERIOD_PARAMETERS.contains(name);
        let pairs = page.pairs().filter(is_filter).filter(|(_, value)| !value.is_empty());
        let query = pairs.fold(Query::default(), |query, (name, value)| query.and(name, value));
        let query = with_utc_period(clock, query);
        Self { clock, query }
    }

    pub(super) fn has_period(&self) -> bool {
        PERIOD_PARAMETERS.iter().any(|name| self.query.first(name).is_some())
    }

    /// Returns the URL of a list for any time. It has the selected namespaces unless `query` has one.
    pub(super) fn in_namespaces(&self, path: &str, mut query: Query) -> String {
        if query.first("namespace").is_none() {
            query = (self.query.all("namespace")).fold(query, |query, name| query.and("namespace", name));
        }
        href(&query.on(path))
    }

    /// Returns the URL of a list with the selected namespaces and period.
    pub(super) fn in_period(&self, path: &str, mut query: Query) -> String {
        for name in PERIOD_PARAMETERS {
            let value = self.query.first(name).unwrap_or_default();
            // A list refuses a date that the reports ignore.
            if name == "range" || parse_time(value).is_some() {
                query = query.with(name, value);
            }
        }
        self.in_namespaces(path, query)
    }

    /// Returns the URL of the incidents of some days, as far as these are in the selected period.
    /// `midnight` is the local time at which the first day starts.
    pub(super) fn incidents_of_days(&self, query: &str, midnight: i64, days: i64) -> String {
        let period = Query::parse(&resolve_range(&self.query.on(""), self.clock.now_untracked()));
        let bound = |name| period.first(name).and_then(parse_time);
        let [start, end] = [midnight, midnight + days * DAY].map(|local| self.clock.to_unix(local));
        let query = Query::parse(query)
            .with("from", &format_rfc3339(start.max(bound("from").unwrap_or(start))))
            .with("to", &format_rfc3339((end - 1).min(bound("to").unwrap_or(end))));
        self.in_namespaces("/incidents", query)
    }
}
