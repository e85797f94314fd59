//! Changes with which people overrule Opsdeck: dismiss, correct and declare an incident.

use super::triage::{self, AlreadyResolved};
use crate::{
    formats::text::clean,
    incidents::{
        evidence::signals::risk_score,
        lifecycle::manifest::issue_name,
        record::{
            correction::{self, RECORD},
            ending::{self, Ending},
            origin::{DECLARED_CAUSE, is_declared},
            status,
        },
    },
    storage::{
        object::{MANAGED_BY_LABEL, MANAGER},
        planned_write::{PlannedWrite, annotations_patch},
        stored::WriteError,
    },
};
use jiff::Timestamp;
use opsdeck_resources::{Address, Issue, Kind, ResourceRef, Severity, Verb, issue::CAUSE_LABEL, moment};
use serde_json::json;

/// Ends an incident as a false alarm. That also works after its end, because many end by
/// themselves.
pub fn dismiss(issue: &Issue, reason: &str, by: &str, now: Timestamp) -> Result<PlannedWrite, AlreadyResolved> {
    let is_final = matches!(ending::of(issue), Some(Ending::Dismissed | Ending::Superseded));
    match triage::resolved(issue).filter(|_| is_final) {
        Some(resolved) => Err(resolved),
        None => Ok(triage::end(issue, Ending::Dismissed, reason, by, now)),
    }
}

/// Keeps the part of an earlier correction that the new one lacks. The label with the cause stays,
/// because it ties the incident to its finding.
pub fn correct(
    issue: &Issue,
    severity: Option<&Severity>,
    cause: Option<&str>,
    by: &str,
    now: Timestamp,
) -> Result<PlannedWrite, WriteError> {
    let mut record = correction::of(issue).unwrap_or_default();
    (record.by, record.at) = (by.to_owned(), moment::format(now));
    record.cause = cause.map(clean).or(record.cause);
    if cause.is_some() {
        record.confirms_finding = false;
    }
    let mut patch = annotations_patch(json!({}));
    if let Some(severity) = severity.filter(|it| **it != issue.spec.severity) {
        record.original_severity = Some(correction::found_severity(issue).to_string());
        record.severity = Some(severity.to_string());
        patch["spec"] = json!({"severity": severity, "riskScore": risk_score(severity)});
    }
    patch["metadata"]["annotations"][RECORD.key] = RECORD.write(issue, &record)?.into();
    Ok(PlannedWrite::new(Verb::Patch(patch))
        .with_audit_detail("severity", severity.map_or("", Severity::as_str))
        .with_audit_detail("formerSeverity", issue.spec.severity.as_str())
        .with_audit_detail("cause", cause.unwrap_or_default()))
}

/// Returns whether an open incident has been declared with these values.
pub fn is_declared_as(issue: &Issue, title: &str, severity: &Severity, resource: &ResourceRef) -> bool {
    let is_equal = (&issue.spec.resource, &issue.spec.severity) == (resource, severity);
    is_equal && is_declared(issue) && status::is_open(issue) && issue.spec.description == clean(title)
}

/// Returns a new incident that only a person ends. The leader adds its number.
pub fn declare(
    title: &str,
    severity: &Severity,
    resource: &ResourceRef,
    is_name_used: impl Fn(&Address) -> bool,
    now: Timestamp,
) -> (Address, PlannedWrite) {
    let title = clean(title);
    let mut address = Address::new(Kind::Issue, &resource.namespace, "");
    while address.name.is_empty() || is_name_used(&address) {
        address.name = issue_name(&title, &[&resource.namespace, &address.name]);
    }
    let manifest = json!({
        "metadata": {"labels": {MANAGED_BY_LABEL: MANAGER, CAUSE_LABEL: DECLARED_CAUSE}},
        "spec": {
            "severity": severity, "riskScore": risk_score(severity), "source": "webhook",
            "resource": resource, "description": title,
        },
    });
    let plan = PlannedWrite::new(Verb::Create(manifest))
        .followed_by(status::detected_at_creation(now))
        .with_audit_detail("severity", severity.as_str());
    (address, plan.with_audit_detail("title", title))
}
