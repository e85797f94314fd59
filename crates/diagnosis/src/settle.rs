//! Decides whether a problem has lasted long enough to be reported.

use jiff::SignedDuration;
use opsdeck_api::phrase;

use crate::{Finding, Severity, index::Index};

/// Returns whether a problem has lasted for the settle time of its cause.
pub(crate) fn has_settled(index: &Index<'_>, finding: &Finding) -> bool {
    let settle_time = SignedDuration::try_from(finding.cause.settle_time()).unwrap_or(SignedDuration::MAX);
    finding.is_overdue || finding.since.is_none_or(|since| index.age(since) >= settle_time)
}

/// Returns whether a finding would replace the reported cause of its object before it has settled.
pub(crate) fn is_premature(index: &Index<'_>, finding: &Finding) -> bool {
    let past = &index.cluster.past;
    !has_settled(index, finding)
        && !past.has_reported(&finding.resource, finding.cause)
        && past.reported.keys().any(|(object, _)| *object == finding.resource)
}

/// Ends the settle time of the problems whose age a recording does not tell.
pub(crate) fn reveal_undated(index: &Index<'_>, findings: &mut [Finding]) {
    for finding in findings {
        if !has_settled(index, finding) && finding.since.is_some_and(|since| index.may_be_older(since)) {
            mark_undated(finding);
        }
    }
}

/// Reports a problem that can be seconds or days old. It may be harmless, so it is never severe.
pub(crate) fn mark_undated(finding: &mut Finding) {
    finding.is_overdue = true;
    finding.severity = finding.severity.min(Severity::Medium);
    finding.detail = phrase!(
        "{} The recording does not tell how long this has lasted.",
        finding.detail.trim_end()
    );
}
