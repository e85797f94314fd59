//! The result of the diagnosis of a recording. It is stored as an audit event, so that a server can
//! tell where the incidents of its store come from, even if the recording had no problem.

use super::{origin, status::is_open};
use crate::{
    access::audit::{self, Author},
    storage::stored::RecordKind,
};
use jiff::Timestamp;
use opsdeck_api::diagnosis::{Basis, DiagnosisStatus, ErrorHint, NamespaceCounts, Origin};
use opsdeck_resources::{AuditEvent, AuditEventSpec, Change, Issue, Typed as _, Verb, audit_event::AuditedResource};
use serde_json::json;
use std::collections::BTreeMap;

pub const EVENT_TYPE: &str = "recording_imported";
/// Annotation with the numbers of each namespace. As a detail, they would fill the audit log.
pub(crate) const COUNTS: RecordKind<BTreeMap<String, NamespaceCounts>> =
    RecordKind::new("opsdeck.io/namespace-counts", 1, 200 * 1024);

/// Returns the write that stores the result of a recording.
pub fn record(status: &DiagnosisStatus, namespace: &str, now: Timestamp) -> Change {
    let details = [
        ("recordedAt", status.checked_at.clone().unwrap_or_default()),
        ("problems", status.problems.to_string()),
        ("healthyWorkloads", status.healthy_workloads.to_string()),
        ("checked", json!(status.checked).to_string()),
        ("unchecked", status.unchecked.join(" ")),
    ];
    let resource = AuditedResource::new("Recording", namespace, status.name.as_deref().unwrap_or_default());
    let event = AuditEventSpec {
        actor: Author::Controller("incidents").actor(),
        details: details.map(|(key, value)| (key.to_owned(), value)).into(),
        ..AuditEventSpec::new(EVENT_TYPE, resource, now)
    };
    let mut change = audit::create_event(format!("audit-{}-import", now.as_nanosecond()), event);
    if let Verb::Create(manifest) = &mut change.verb
        && let Ok(counts) = COUNTS.encode(None, &status.namespaces)
    {
        manifest["metadata"]["annotations"][COUNTS.key] = counts.into();
    }
    change
}

/// Reads the result that [`record`] has stored. Returns None if the event is damaged.
pub fn status<'a>(event: &AuditEvent, issues: impl Iterator<Item = &'a Issue>) -> Option<DiagnosisStatus> {
    let detail = |key: &str| event.spec.details.get(key);
    let namespaces = COUNTS
        .read(event)
        .ok()
        .flatten()
        .unwrap_or_else(|| count_problems(issues));
    let bases = namespaces.values().filter_map(|counts| counts.basis.clone());
    let basis = bases.reduce(|sum: Basis, basis| sum.plus(&basis));
    let hints = namespaces.values().flat_map(|counts| &counts.hints);
    Some(DiagnosisStatus {
        hints: hints.take(ErrorHint::MAX).cloned().collect(),
        basis,
        origin: Origin::Recording,
        name: Some(event.spec.resource.name.clone()),
        checked_at: Some(detail("recordedAt")?.clone()),
        problems: detail("problems")?.parse().ok()?,
        healthy_workloads: detail("healthyWorkloads")?.parse().ok()?,
        checked: serde_json::from_str(detail("checked")?).ok()?,
        unchecked: detail("unchecked")?.split_whitespace().map(Into::into).collect(),
        namespaces,
        ..DiagnosisStatus::default()
    })
}

/// Returns the numbers for an event of the earlier form, which has only their sums.
fn count_problems<'a>(issues: impl Iterator<Item = &'a Issue>) -> BTreeMap<String, NamespaceCounts> {
    let mut namespaces = BTreeMap::<_, NamespaceCounts>::new();
    for issue in issues.filter(|issue| origin::is_diagnosed(issue) && is_open(issue)) {
        namespaces.entry(issue.namespace().to_owned()).or_default().problems += 1;
    }
    namespaces
}
