//! The periods of an incident that drills have caused. Anybody who may edit an Issue can set its
//! labels, so SLOs, SLAs and escalations rely on this signed record instead.

use super::status::outage;
use crate::storage::stored::{RecordKind, keys};
use jiff::Timestamp;
use opsdeck_resources::Issue;

pub(crate) const MAX_PERIODS: usize = 16;
/// The start and end of each period, oldest first.
pub(crate) const RECORD: RecordKind<Vec<(Timestamp, Timestamp)>> = RecordKind::new(keys::DRILLED, 1, 900);

/// Returns the periods of the outage that no drill explains, oldest first.
pub fn real_periods(issue: &Issue, now: Timestamp) -> Vec<(Timestamp, Timestamp)> {
    without(&RECORD.read_or_default(issue), issue, now)
}

/// Returns whether an incident has the label of a drill, and the record confirms it.
pub(crate) fn is_drill(issue: &Issue, now: Timestamp) -> bool {
    crate::incidents::record::origin::is_chaos(issue)
        && !RECORD.read_or_default(issue).is_empty()
        && real_periods(issue, now).is_empty()
}

/// A drill explains only a period that starts during it, and only until it ends.
pub(crate) fn without(drills: &[(Timestamp, Timestamp)], issue: &Issue, now: Timestamp) -> Vec<(Timestamp, Timestamp)> {
    let rest = |(from, to)| {
        let causes = drills.iter().filter(|(start, end)| (*start..*end).contains(&from));
        let from = causes.map(|(_, end)| *end).max().unwrap_or(from);
        (from < to).then_some((from, to))
    };
    outage(issue).periods(now).filter_map(rest).collect()
}
