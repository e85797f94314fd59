//! The questions to a language model about an incident.
//!
//! Each question is a [`Record`] in an annotation of the Issue. Every incident has an Issue, but
//! not an AIInsight, and the ChatCLI operator would analyze an AIInsight of Opsdeck again.

pub mod budget;
mod record;
pub mod spending;
#[cfg(test)]
mod tests;

pub(crate) use record::{MIN_BYTES, RECORD, make_room, unreadable};
pub use record::{NO_ROOM, Record, find, has_room, pending, records, was_asked, write};

use crate::{
    incidents::{changes, lifecycle::is_open, origin},
    planned_write::PlannedWrite,
    stored::WriteError,
    visibility::Visibility,
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{access::Scope, explanation::ExplanationState};
use opsdeck_diagnosis::Cause;
use opsdeck_resources::{Issue, Typed as _};
use serde_json::json;
use sha2::{Digest as _, Sha256};

/// Older incidents are a backlog, which is explained only on request.
const MAX_AUTOMATIC_AGE: SignedDuration = SignedDuration::from_hours(24);

/// Returns whether an annotation belongs to this module.
pub fn is_annotation(key: &str) -> bool {
    key.starts_with(RECORD.key) || key == spending::RECORD.key
}

/// Identifies the question about an incident with its changes, after the fixes with these names.
/// The UID is no part of it, because a restore changes the UID.
pub fn id<'a>(issue: &Issue, tried_fixes: impl IntoIterator<Item = &'a str>) -> String {
    let changes = changes::stored(issue).into_iter();
    let changes: Vec<_> = changes.map(|it| (it.resource, it.field, it.from, it.to)).collect();
    let mut tried: Vec<_> = tried_fixes.into_iter().collect();
    tried.sort_unstable();
    let identity = json!([issue.namespace(), issue.name(), changes, tried]);
    hex::encode(&Sha256::digest(identity.to_string())[..6])
}

/// Returns the part of the cluster that every viewer of the incident may see.
pub fn audience(issue: &Issue) -> Scope {
    let visibility = Visibility::namespace(issue.namespace()).and(Visibility::of_resource(&issue.spec.resource));
    if visibility == Visibility::cluster() {
        return Scope::Cluster;
    }
    Scope::Namespaces(visibility.namespaces().map(str::to_owned).collect())
}

/// Returns the record that makes a request for `id` needless: a pending one, or the answer.
pub fn existing(issue: &Issue, id: &str, now: Timestamp) -> Option<Record> {
    records(issue).into_iter().find(|record| match record.state(now) {
        ExplanationState::Pending => true,
        ExplanationState::Answered => record.id == id,
        ExplanationState::Failed => false,
    })
}

/// Returns the write that stores a new request.
pub fn request(issue: &Issue, record: &Record) -> Result<PlannedWrite, WriteError> {
    Ok(PlannedWrite::new(write(issue, record)?)
        .with_audit_detail("explanation", &record.id)
        .with_audit_detail("model", &record.model))
}

/// Returns whether the rules have found the problem of a recent incident, but not its cause.
pub fn lacks_cause(issue: &Issue, now: Timestamp) -> bool {
    let is = |cause: Cause| origin::cause(issue) == Some(cause.name());
    // A crash that a rule explains has a title of its own.
    let is_plain_crash = |cause: Cause| is(cause) && issue.spec.description.ends_with(cause.title());
    (is(Cause::UnknownCause) || is_plain_crash(Cause::ApplicationCrash) || is_plain_crash(Cause::InitContainerFailed))
        && is_open(issue)
        && now.duration_since(issue.created_or_zero()) < MAX_AUTOMATIC_AGE
}
