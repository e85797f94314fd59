//! The severity and the cause that a person has given an incident.

use crate::{
    incidents::record::origin,
    storage::stored::{RecordKind, keys},
};
use jiff::Timestamp;
use opsdeck_api::incident::Correction;
use opsdeck_resources::{Issue, Severity, Typed as _, issue::CAUSE_LABEL, moment};

pub const MAX_CAUSE_CHARS: usize = 300;
pub(crate) const RECORD: RecordKind<Correction> = RecordKind::new(keys::CORRECTION, 1, 2_000);

pub fn of(issue: &Issue) -> Option<Correction> {
    RECORD.read(issue).ok().flatten()
}

/// Returns the latest correction of the earlier incidents with the same object and cause. Only
/// its title tells what a declared incident is about.
/// `others` must be listed in the namespace of `issue`, because an Issue can name any object.
pub fn earlier<'a>(issue: &Issue, others: impl Iterator<Item = &'a Issue>) -> Option<Correction> {
    let same = others.filter(|other| {
        other.spec.resource == issue.spec.resource
            && (other.label(CAUSE_LABEL), &other.spec.signal_type)
                == (issue.label(CAUSE_LABEL), &issue.spec.signal_type)
            && (!origin::is_declared(issue) || other.spec.description == issue.spec.description)
            && other.name() != issue.name()
            && other.created() <= issue.created()
    });
    same.filter_map(of).max_by(|a, b| a.at.cmp(&b.at))
}

/// Returns the record with only the corrected cause, so that the found severity applies again.
pub(crate) fn without_severity(issue: &Issue) -> Option<String> {
    let mut record = of(issue).filter(|it| it.cause.is_some())?;
    (record.severity, record.original_severity) = (None, None);
    RECORD.write(issue, &record).ok()
}

/// Returns the severity that the incident would have without its correction.
pub(crate) fn found_severity(issue: &Issue) -> Severity {
    let current = of(issue).filter(|it| it.severity.as_deref() == Some(issue.spec.severity.as_str()));
    let original = current.and_then(|it| it.original_severity);
    original
        .as_deref()
        .map_or_else(|| issue.spec.severity.clone(), Severity::from)
}

/// Returns the severity without a correction that came after `time`.
pub(crate) fn severity_at(issue: &Issue, time: Timestamp) -> Severity {
    if of(issue).and_then(|it| moment::parse(&it.at)) >= Some(time) {
        return found_severity(issue);
    }
    issue.spec.severity.clone()
}

/// Returns whether a problem is worse than its incident, and than the one that a person has judged.
pub(crate) fn is_worse(severity: &Severity, issue: &Issue) -> bool {
    // Severities are ordered from critical to low.
    *severity < issue.spec.severity && *severity < found_severity(issue)
}
