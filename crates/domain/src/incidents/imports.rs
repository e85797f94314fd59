//! The result of the diagnosis of a recording. It is stored as an audit event, so that a server can
//! tell where the incidents of its store come from, even if the recording had no problem.

use crate::audit::{self, Author};
use jiff::Timestamp;
use opsdeck_api::diagnosis::{DiagnosisStatus, Origin};
use opsdeck_resources::{AuditEvent, AuditEventSpec, Change, Typed as _, Verb, audit_event::AuditedResource, moment};
use serde_json::json;

pub const EVENT_TYPE: &str = "recording_imported";
/// Annotation with the numbers of each namespace. As a detail, they would fill the audit log.
const COUNTS: &str = "opsdeck.io/namespace-counts";
/// The annotations of an object may have 256 KiB.
const MAX_COUNTS_BYTES: usize = 200 * 1024;

/// Returns the write that stores the result of a recording.
pub fn record(status: &DiagnosisStatus, namespace: &str, now: Timestamp) -> Change {
    let details = [
        ("recordedAt", status.checked_at.clone().unwrap_or_default()),
        ("problems", status.problems.to_string()),
        ("healthyWorkloads", status.healthy_workloads.to_string()),
        ("checked", json!(status.checked).to_string()),
        ("unchecked", status.unchecked.join(" ")),
    ];
    let event = AuditEventSpec {
        event_type: EVENT_TYPE.into(),
        actor: Author::Controller("incidents").actor(),
        resource: AuditedResource {
            kind: "Recording".into(),
            name: status.name.clone().unwrap_or_default(),
            namespace: namespace.into(),
            uid: String::new(),
        },
        details: details.map(|(key, value)| (key.to_owned(), value)).into(),
        severity: "info".into(),
        timestamp: Some(moment::format(now).as_str().into()),
        ..AuditEventSpec::default()
    };
    let mut change = audit::create_event(format!("audit-{}-import", now.as_nanosecond()), event);
    let counts = json!(status.namespaces).to_string();
    if let Verb::Create(manifest) = &mut change.verb
        && counts.len() <= MAX_COUNTS_BYTES
    {
        manifest["metadata"]["annotations"][COUNTS] = counts.into();
    }
    change
}

/// Reads the result that [`record`] has stored. Returns None if the event is damaged.
pub fn status(event: &AuditEvent) -> Option<DiagnosisStatus> {
    let detail = |key: &str| event.spec.details.get(key);
    Some(DiagnosisStatus {
        origin: Origin::Recording,
        name: Some(event.spec.resource.name.clone()),
        checked_at: Some(detail("recordedAt")?.clone()),
        problems: detail("problems")?.parse().ok()?,
        healthy_workloads: detail("healthyWorkloads")?.parse().ok()?,
        checked: serde_json::from_str(detail("checked")?).ok()?,
        unchecked: detail("unchecked")?.split_whitespace().map(Into::into).collect(),
        namespaces: (event.annotation(COUNTS))
            .and_then(|counts| serde_json::from_str(counts).ok())
            .unwrap_or_default(),
        ..DiagnosisStatus::default()
    })
}
