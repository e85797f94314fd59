//! The effect of a person's verdict on the stated cause of an incident.

use super::Run;
use crate::{
    formats::text::{clean, inert, shorten, typed_line},
    incidents::record::correction::{self, MAX_CAUSE_CHARS, RECORD},
    storage::{
        planned_write::{PlannedWrite, annotations_patch},
        stored::WriteError,
    },
};
use jiff::Timestamp;
use opsdeck_resources::{Issue, Verb, moment};
use serde_json::json;

/// Returns the cause that a person states by confirming the finding of the run `name`. Channels get
/// a stated cause, so it has no link or mention, and no word of a run that has read source code.
pub fn stated_cause(run: &Run, name: &str) -> Option<String> {
    let cause = inert(&typed_line(&run.finding.as_ref()?.cause));
    if run.has_read_source() || cause.is_empty() {
        return Some(format!("See the finding of the investigation {name}."));
    }
    Some(shorten(&cause, MAX_CAUSE_CHARS - 1))
}

/// States the cause, unless a person has stated one already.
pub fn confirm(issue: &Issue, cause: &str, by: &str, now: Timestamp) -> Result<Option<PlannedWrite>, WriteError> {
    let mut record = correction::of(issue).unwrap_or_default();
    if record.cause.is_some() {
        return Ok(None);
    }
    record.cause = Some(clean(cause));
    record.confirms_finding = true;
    (record.by, record.at) = (by.to_owned(), moment::format(now));
    let patch = annotations_patch(json!({RECORD.key: RECORD.write(issue, &record)?}));
    let write = PlannedWrite::new(Verb::Patch(patch))
        .with_audit_detail("formerSeverity", issue.spec.severity.as_str())
        .with_audit_detail("cause", cause)
        .with_audit_detail("confirmsFinding", "true");
    Ok(Some(write))
}

/// Removes the cause that [`confirm`] has stated. Another cause and a corrected severity stay.
pub fn withdraw(issue: &Issue, cause: &str) -> Result<Option<PlannedWrite>, WriteError> {
    let mut record = correction::of(issue).unwrap_or_default();
    if record.cause.take() != Some(clean(cause)) {
        return Ok(None);
    }
    record.confirms_finding = false;
    let rest = record
        .severity
        .is_some()
        .then(|| RECORD.write(issue, &record))
        .transpose()?;
    let write = PlannedWrite::new(Verb::Patch(annotations_patch(json!({RECORD.key: rest}))));
    Ok(Some(write.with_audit_detail("formerCause", cause)))
}
