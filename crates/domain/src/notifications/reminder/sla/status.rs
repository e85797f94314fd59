//! The status of an IncidentSLA.

use super::{Judgement, Promise, Terms, terms::InvalidTerms};
use crate::{
    formats::duration,
    notifications::{
        reminder::{
            Policies, ReminderRecord, Scoped,
            counts::{self, Counted, Tracked},
            reference,
        },
        routing::route::Route,
    },
    storage::object::{Conditions, READY},
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{Phrase, phrase};
use opsdeck_resources::{IncidentSLA, IncidentSLAStatus, Issue, Typed as _};

const VIOLATION: &str = "SLAViolation";
const MAX_RECENT_VIOLATIONS: usize = 50;
/// The averages cover this many incidents.
pub(crate) const MAX_AVERAGED: usize = 100;

/// `routes` are the channels that are turned on. `recent` has incidents of the SLA's severity,
/// newest first.
pub fn status<'a>(
    sla: &Scoped<IncidentSLA>,
    incidents: &[&Tracked],
    recent: impl Iterator<Item = &'a Issue>,
    (policies, routes): (&Policies, &[Route]),
    now: Timestamp,
) -> IncidentSLAStatus {
    let object = &*sla.object;
    let name = reference(object);
    let mut status = object.status.clone().unwrap_or_default();
    let mut conditions = Conditions::new(&mut status.conditions, object, now);
    match validity(sla, policies, routes) {
        Ok(message) => conditions.set(READY, true, "Valid", message),
        Err((reason, message)) => conditions.set(READY, false, reason, message),
    }

    let judgements = incidents.iter().filter_map(|incident| incident.record.sla.as_ref());
    let running = judgements.filter(|judgement| judgement.policy == name && judgement.is_running());
    let breaches: Vec<_> = running.filter_map(|judgement| judgement.breaches().last()).collect();
    let worst = Promise::ALL.into_iter().rfind(|promise| breaches.contains(promise));
    let reason = worst.map_or("NoActiveViolation".into(), |worst| {
        format!("{}Violation", worst.as_str())
    });
    let message = phrase!("Open incidents in breach: {}.", breaches.len());
    conditions.set(VIOLATION, worst.is_some(), &reason, message);
    status.active_violations = i32::try_from(breaches.len()).unwrap_or(i32::MAX);

    for event in counts::take(object, incidents, &mut conditions) {
        match event {
            Counted::Incident => status.total_issues_tracked = status.total_issues_tracked.saturating_add(1),
            Counted::Retraction(name, violations) => {
                status.total_issues_tracked = status.total_issues_tracked.saturating_sub(1).max(0);
                status.total_violations = status.total_violations.saturating_sub(*violations).max(0);
                status.recent_violations.retain(|it| it.issue_name != *name);
            }
            Counted::Violation(violation) => {
                status.total_violations = status.total_violations.saturating_add(1);
                status.last_violation_at = status.last_violation_at.max(violation.violated_at);
                status.recent_violations.push(violation.clone());
            }
        }
    }
    let violations = &mut status.recent_violations;
    violations.sort_by_key(|violation| violation.violated_at);
    violations.drain(..violations.len().saturating_sub(MAX_RECENT_VIOLATIONS));
    status.compliance_percentage = compliance(status.total_issues_tracked, status.total_violations);

    let judged = recent.filter_map(|issue| ReminderRecord::of(issue).sla);
    let judged: Vec<_> = judged.filter(|other| other.policy == name).take(MAX_AVERAGED).collect();
    status.average_response_time = average(&judged, Promise::Response).unwrap_or(status.average_response_time);
    status.average_resolution_time = average(&judged, Promise::Resolution).unwrap_or(status.average_resolution_time);
    status
}

/// Has two decimals, so that the stored number equals the computed one.
fn compliance(tracked: i64, violations: i64) -> f64 {
    match tracked {
        ..=0 => 100.0,
        _ => ((1.0 - violations as f64 / tracked as f64).max(0.0) * 10_000.0).round() / 100.0,
    }
}

fn average(judged: &[Judgement], promise: Promise) -> Option<String> {
    let times: Vec<_> = judged.iter().filter_map(|sla| sla.clock(promise).seconds).collect();
    let sum = times.iter().copied().fold(0, i64::saturating_add);
    let seconds = sum.checked_div(times.len() as i64)?;
    Some(duration::format(SignedDuration::from_secs(seconds)))
}

/// Returns the message for a valid SLA, or else reason and message.
fn validity(
    sla: &Scoped<IncidentSLA>,
    policies: &Policies,
    routes: &[Route],
) -> Result<&'static str, (&'static str, Phrase)> {
    let spec = &sla.object.spec;
    let terms = Terms::of(spec).map_err(|error| match error {
        InvalidTerms::Duration(..) => ("InvalidDuration", error.phrase()),
        InvalidTerms::BusinessHours(_) => ("InvalidBusinessHours", error.phrase()),
    })?;
    let routes = routes.iter().filter(|route| sla.overlaps(route));
    let notifying: Vec<_> = routes.filter_map(|route| Some(&*route.policy.as_ref()?.name)).collect();
    let escalating = policies.escalations.iter().filter(|policy| policy.object.spec.enabled);
    let escalating: Vec<_> = escalating.map(|policy| policy.object.name()).collect();
    for (field, name, known) in [
        ("notificationPolicyRef", &spec.notification_policy_ref, notifying),
        ("escalationPolicyRef", &spec.escalation_policy_ref, escalating),
    ] {
        if !name.is_empty() && !known.contains(&name.as_str()) {
            let message = phrase!("{field}: no policy {name:?} is enabled. Correct the name, or enable the policy.");
            return Err(("UnknownPolicy", message));
        }
    }
    Ok(match terms.business_hours {
        Some(_) => "The SLA is valid. Only business hours count.",
        None if spec.business_hours_only => "Every hour counts, because businessHours is missing.",
        None => "The SLA is valid.",
    })
}
