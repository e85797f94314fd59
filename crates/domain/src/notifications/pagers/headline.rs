//! Chooses the words for the first alert of an outage. They decide nothing.

use super::{
    calls::Call,
    entries::{Entries, Headline},
    table::{Ring, Row},
};
use crate::notifications::{
    record::{Entry, EntrySubject, Phase, alert::Outage},
    routing::selects_start,
};
use opsdeck_api::notification::EventKind;
use opsdeck_resources::Typed as _;

/// `latest` is the latest call that selects the pager.
pub(super) fn of_outage(entries: &Entries<'_>, row: Row, outage: &Outage, latest: Option<&Call>) -> Headline {
    let (issue, before, seen) = (
        entries.inputs.incident.issue,
        entries.inputs.before,
        &entries.record.seen,
    );
    let plain = |event| (event, EntrySubject::Incident);
    let more_severe = || {
        (
            EventKind::MoreSevere,
            EntrySubject::Severity(issue.spec.severity.clone()),
        )
    };
    if entries.is_notice {
        return latest.map_or(plain(EventKind::Opened), of_call);
    }
    if before.is_silenced && !seen.is_silenced {
        return (EventKind::Opened, EntrySubject::of_silence(seen.is_beyond_silence));
    }
    let is_end = |entry: &Entry| {
        entry.channel == entries.route.id && entry.event == EventKind::Resolved && !entry.is_only_about_alert()
    };
    let was_closed = outage.opened_at > issue.created_or_zero()
        || before.phase == Phase::Closed
        || entries.inputs.incident.was_closed
        || entries.record.deliveries.iter().any(is_end);
    match (row, latest) {
        (Row::Ring(Ring::NextOutage), _) => plain(EventKind::Reopened),
        (Row::Ring(Ring::MoreSevere), _) => more_severe(),
        (Row::Ring(Ring::Unacknowledged), _) => (EventKind::Escalated, EntrySubject::BeyondAcknowledgement),
        (_, Some(call)) if !selects_start(entries.route, issue) => of_call(call),
        // Severities are ordered from critical to low.
        _ if before.phase == Phase::Open && issue.spec.severity < before.severity => more_severe(),
        _ if was_closed => plain(EventKind::Reopened),
        _ => plain(EventKind::Opened),
    }
}

pub(super) fn of_call(call: &Call) -> Headline {
    (call.event, call.subject.clone())
}
