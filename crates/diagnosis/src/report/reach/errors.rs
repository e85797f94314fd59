//! The errors in logs that have begun with a write.
//!
//! The rules must find the start of an error themselves, so they need a long quiet time before it.
//! The time of a write is known, so a short one is enough.

use std::collections::BTreeSet;

use jiff::{SignedDuration, Timestamp};

use crate::{
    facts::{Index, Workload},
    graph::errors::target,
    logs::judge::is_incidental,
    model::ResourceRef,
    signals::{INTERVAL, Series},
};

/// An error is compared with this time before the write.
const EARLIER_TIME: SignedDuration = SignedDuration::from_mins(2);
/// The earlier time must be long enough for this many errors, or their absence can be chance.
const MIN_EXPECTED_ERRORS: f64 = 5.0;
/// An error that has begun this shortly before the write is hardly in the mean of the earlier time.
const LAST_TIME: SignedDuration = SignedDuration::from_secs(20);
const MIN_FACTOR: f64 = 4.0;

/// An error that a workload logs much more often than before a write.
#[derive(Clone, Debug, PartialEq)]
pub struct NewError {
    pub workload: ResourceRef,
    /// Masked.
    pub line: String,
    /// The Service or the host that the line names.
    pub target: Option<ResourceRef>,
    /// The lines per minute, from the first one after the write.
    pub rates: Series,
    /// The line is a response such as 404, on a route that has stopped working.
    pub is_lost_route: bool,
}

/// `services` are those of the write. A line can name them without an address.
pub(super) fn new_errors(
    index: &Index<'_>,
    workload: &Workload<'_>,
    services: &BTreeSet<ResourceRef>,
    written: Timestamp,
) -> Vec<NewError> {
    let mut found = Vec::new();
    for (_, counts) in index.cluster.log_counts.containers(&workload.resource) {
        for pattern in counts.errors_since(written).map(|it| it.pattern) {
            let (errors, line) = (counts.errors(pattern), &pattern.example);
            let rates = from_first_line(&errors, written);
            if !has_risen(&errors, &rates, written) || is_incidental(line) {
                continue;
            }
            let words = || line.split(|c: char| !c.is_ascii_alphanumeric() && c != '-');
            let named = || services.iter().find(|it| words().any(|word| word == it.name)).cloned();
            found.push(NewError {
                workload: workload.resource.clone(),
                line: line.clone(),
                target: target(index, workload, line).or_else(named),
                rates,
                is_lost_route: false,
            });
        }
        for (last_served, pattern) in counts.routes.missing(written) {
            let errors = counts.rates(pattern);
            let rates = from_first_line(&errors, last_served.max(written));
            if has_risen(&errors, &rates, written) {
                found.push(NewError {
                    workload: workload.resource.clone(),
                    line: pattern.example.clone(),
                    target: None,
                    rates,
                    is_lost_route: true,
                });
            }
        }
    }
    found
}

/// Returns whether the access log of a workload has had no status 4xx since a write.
pub(super) fn rejects_nothing(index: &Index<'_>, workload: &Workload<'_>, written: Timestamp) -> bool {
    let logs = index.cluster.log_counts.containers(&workload.resource);
    let means = logs.filter_map(|(_, counts)| counts.rejections().within(written..).mean());
    means.reduce(f64::max) == Some(0.0)
}

fn from_first_line(errors: &Series, start: Timestamp) -> Series {
    let later = errors.within(start..);
    later.iter().skip_while(|point| point.value == 0.0).copied().collect()
}

fn has_risen(errors: &Series, after: &Series, written: Timestamp) -> bool {
    let ago = |time: SignedDuration| written.checked_sub(time).unwrap_or(Timestamp::MIN);
    // The interval of the write has lines from both sides.
    let before = errors.within(ago(EARLIER_TIME)..ago(SignedDuration::from_secs(INTERVAL)));
    let (Some(usual), Some(rate)) = (before.mean(), after.mean()) else {
        return false;
    };
    let usual = usual.max(before.within(ago(LAST_TIME)..).mean().unwrap_or_default());
    let minutes = before.len() as f64 * INTERVAL as f64 / 60.0;
    rate >= usual * MIN_FACTOR && rate * minutes >= MIN_EXPECTED_ERRORS
}
