//! The questions to a language model about an incident.
//!
//! Each question is a record in an annotation of the Issue. Every incident has an Issue, but
//! not an AIInsight, and the ChatCLI operator would analyze an AIInsight of Opsdeck again.

pub mod budget;
pub mod explanation;
pub(crate) mod record;
pub mod spending;
#[cfg(test)]
mod tests;

pub use record::{ExplanationRecord, NO_ROOM, find, has_room, pending, records, was_asked, write};
pub(crate) use record::{MIN_BYTES, make_room, unreadable};

use crate::{
    access::visibility::Visibility,
    storage::{planned_write::PlannedWrite, stored::WriteError},
};
use jiff::Timestamp;
use opsdeck_api::{access::Scope, explanation::ExplanationState};
use opsdeck_resources::{Issue, Typed as _};

/// Returns the part of the cluster that every viewer of the incident may see.
pub fn audience(issue: &Issue) -> Scope {
    let visibility = Visibility::namespace(issue.namespace()).and(Visibility::of_resource(&issue.spec.resource));
    if visibility == Visibility::cluster() {
        return Scope::Cluster;
    }
    Scope::Namespaces(visibility.namespaces().map(str::to_owned).collect())
}

/// Returns the record that makes a request for `id` needless: a pending one, or the answer.
pub fn existing(issue: &Issue, id: &str, now: Timestamp) -> Option<ExplanationRecord> {
    records(issue).into_iter().find(|record| match record.state(now) {
        ExplanationState::Pending => true,
        ExplanationState::Answered => record.id == id,
        ExplanationState::Failed => false,
    })
}

/// Returns the write that stores a new request.
pub fn request(issue: &Issue, record: &ExplanationRecord) -> Result<PlannedWrite, WriteError> {
    Ok(PlannedWrite::new(write(issue, record)?)
        .with_audit_detail("explanation", &record.id)
        .with_audit_detail("model", &record.model))
}
