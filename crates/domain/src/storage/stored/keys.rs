//! The keys of the annotations with records, and their shares of an Issue.

use super::MAX_ANNOTATIONS_BYTES;
use opsdeck_resources::issue::annotation;

/// Annotation of an Issue with its changes as JSON.
pub const CHANGES: &str = "opsdeck.io/changes";
/// Annotation of an AIInsight with the report.
pub const REPORT: &str = "opsdeck.io/report";
/// Annotation of an AIInsight with the places of the values in the texts of its report.
pub const REPORT_SLOTS: &str = "opsdeck.io/report-slots";
/// Annotation of an AIInsight with the commits of its incident.
pub const COMMITS: &str = "opsdeck.io/commits";
/// Annotation of an Issue with its deliveries.
pub const DELIVERIES: &str = "opsdeck.io/notifications";
/// Annotation of an Issue with its alerts as JSON.
pub const ALERTS: &str = "opsdeck.io/alerts";
/// Annotation of an Issue with the state of its escalations and SLAs.
pub const REMINDERS: &str = "opsdeck.io/reminders";
/// Annotation of an Issue with the facts of the diagnosis that decide who is paged.
pub const IMPACT: &str = "opsdeck.io/impact";
/// Annotation of an Issue with the correction by a person.
pub const CORRECTION: &str = "opsdeck.io/correction";
/// Annotation of an Issue with the periods that drills have caused.
pub const DRILLED: &str = "opsdeck.io/drilled";
/// Annotation of an Issue with its issue in GitHub, GitLab or Gitea.
pub const TRACKER_ISSUE: &str = "opsdeck.io/tracker-issue";
/// Annotation of a PostMortem with the owners and dates of its follow-ups.
pub const FOLLOW_UPS: &str = "opsdeck.io/follow-ups";
/// Annotation of a PostMortem with the notes of its earlier reviews.
pub const EARLIER_NOTES: &str = "opsdeck.io/earlier-notes";
/// Annotation of a PostMortem with the path and the graph of its incident.
pub const PICTURE: &str = "opsdeck.io/picture";
/// Annotation of a PostMortem with the events of its incident.
pub const STORY: &str = "opsdeck.io/story";
/// Annotation of a RemediationPlan with its record.
pub const FIX: &str = "opsdeck.io/fix";
/// Annotation of an AIInsight with the encrypted record of an investigation.
pub const RUN: &str = "opsdeck.io/run";
/// Annotation of an AIInsight with the encrypted record of the run of a coding agent.
pub const CODE_FIX: &str = "opsdeck.io/code-fix";
/// Annotation with the time of the import. Exports and responses leave it out.
pub const IMPORTED_AT: &str = "opsdeck.io/imported-at";
/// Annotation with the serial, the signature and the keys of the records, separated by spaces.
pub const SIGNATURE: &str = "opsdeck.io/records-signature";
pub const APPROVED_DIFF: &str = "opsdeck.io/approved-diff";
/// Annotation of an ApprovalRequest with the hash of the plan that its approvals are for.
pub const APPROVED_HASH: &str = "opsdeck.io/approved-hash";
pub const EXPLANATION_PREFIX: &str = "opsdeck.io/explanation-";
pub const MODEL_USAGE: &str = "opsdeck.io/model-usage";

/// The records of an Issue that can grow to their limits at any time, as key and bytes.
pub(crate) const FIXED_SHARES: [(&str, usize); 5] = [
    (ALERTS, ALERTS_BYTES),
    (CHANGES, CHANGES_BYTES),
    (DELIVERIES, DELIVERIES_BYTES),
    (MODEL_USAGE, MODEL_USAGE_BYTES),
    (REMINDERS, REMINDERS_BYTES),
];
pub(crate) const ALERTS_BYTES: usize = 136_000;
pub(crate) const CHANGES_BYTES: usize = 12_000;
pub(crate) const DELIVERIES_BYTES: usize = 24_000;
pub(crate) const MODEL_USAGE_BYTES: usize = 5_000;
pub(crate) const REMINDERS_BYTES: usize = 12_000;

/// The rest of an Issue. Explanations get the part that comments and plain annotations leave.
pub(crate) const SHARED_BYTES: usize =
    MAX_ANNOTATIONS_BYTES - ALERTS_BYTES - CHANGES_BYTES - DELIVERIES_BYTES - MODEL_USAGE_BYTES - REMINDERS_BYTES;

/// Returns whether an annotation holds an explanation, or what explanations have cost.
pub fn is_of_explanations(key: &str) -> bool {
    key.starts_with(EXPLANATION_PREFIX) || key == MODEL_USAGE
}

/// Returns whether responses leave an annotation out, because other routes serve its content.
pub(crate) fn is_internal(key: &str) -> bool {
    [REPORT, REPORT_SLOTS, COMMITS, APPROVED_DIFF, IMPORTED_AT, SIGNATURE].contains(&key)
        || FIXED_SHARES.iter().any(|(other, _)| key == *other)
        || is_of_explanations(key)
        || [
            RUN,
            CODE_FIX,
            CORRECTION,
            DRILLED,
            IMPACT,
            FOLLOW_UPS,
            EARLIER_NOTES,
            TRACKER_ISSUE,
            PICTURE,
            STORY,
            opsdeck_resources::phrases::ANNOTATION,
            APPROVED_HASH,
        ]
        .contains(&key)
        || annotation::INTERNAL.contains(&key)
        || key.starts_with(FIX)
}
