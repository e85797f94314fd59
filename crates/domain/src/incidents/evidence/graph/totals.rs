//! Adds up the requests of an outage. The cluster has only the last minutes of them.

use super::{MAX_HOLD_SECONDS, rounded};
use crate::incidents::{evidence::measure::MAX_RECOVERY_LAG, record::status::Outage};
use jiff::Timestamp;
use opsdeck_api::graph::RequestTotals;
use opsdeck_diagnosis::Series;
use opsdeck_resources::moment;

/// Adds the points that are not counted yet. `requests` is their rate per second.
pub(super) fn add(
    totals: &mut Option<RequestTotals>,
    ratios: &Series,
    requests: &Series,
    outage: &Outage,
    now: Timestamp,
) {
    let counted = totals.as_ref().and_then(|it| moment::parse(&it.until));
    for pair in requests.windows(2) {
        let time = pair[1].time;
        let is_new = Some(time) > counted && is_during(outage, time, now);
        let Some(ratio) = ratios.iter().find(|it| is_new && it.time == time) else {
            continue;
        };
        let seconds = time.duration_since(pair[0].time).as_secs().min(MAX_HOLD_SECONDS);
        let count = pair[1].value * seconds as f64;
        let totals = totals.get_or_insert_default();
        totals.requests = rounded(totals.requests.0 + count);
        totals.failed = rounded(totals.failed.0 + count * (1.0 - ratio.value));
        totals.until = moment::format(time);
    }
}

/// A recovery is noticed later than it is dated, so the last seconds of an open outage must wait.
fn is_during(outage: &Outage, time: Timestamp, now: Timestamp) -> bool {
    let has_served = outage
        .served
        .iter()
        .any(|(from, until)| (*from..*until).contains(&time));
    let is_before_end = match outage.ended_at {
        Some(end) => time < end,
        None => now.duration_since(time) > MAX_RECOVERY_LAG,
    };
    time >= outage.began_at && is_before_end && !has_served
}
