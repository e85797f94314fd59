//! Compliance report. Chaos experiments are included.
//!
//! Its averages follow the ChatCLI operator and differ from MTTR: the resolution time starts at the
//! detection, and the sum of all resolution times is divided by the number of resolved incidents
//! with a detection time.

use super::{
    Mean, Period, Scope, elapsed, entry, increment,
    mean_times::{time_to_detect, time_to_resolve},
};
use crate::{
    fixes::outline,
    incidents::record::{ending::is_discarded, history::is_only_proposed, status::outage},
    notifications::reminder::{ReminderRecord, sla::Promise},
};
use opsdeck_api::{
    Number,
    analytics::{
        ActionOutcome, ApprovalMetrics, AuditSummary, ComplianceReport, IncidentMetrics, IncidentSla,
        RemediationMetrics, SlaMetrics,
    },
};
use opsdeck_resources::{
    ApprovalRequest, ApprovalState, AuditEvent, IncidentSLA, Issue, IssueState, PlanState, RemediationPlan, Typed,
};
use std::collections::HashMap;

/// Default period in days.
pub const DEFAULT_COMPLIANCE_DAYS: i64 = 7;

/// The objects for the report, in any order.
#[derive(Clone, Debug)]
pub struct ComplianceObjects<I, R, A, E, S> {
    pub issues: I,
    pub plans: R,
    pub approvals: A,
    pub events: E,
    pub slas: S,
}

pub fn compliance<'a>(
    objects: ComplianceObjects<
        impl IntoIterator<Item = &'a Issue>,
        impl IntoIterator<Item = &'a RemediationPlan>,
        impl IntoIterator<Item = &'a ApprovalRequest>,
        impl IntoIterator<Item = &'a AuditEvent>,
        impl IntoIterator<Item = &'a IncidentSLA>,
    >,
    scope: &Scope,
    period: &Period,
) -> ComplianceReport {
    let during = period.of_objects(scope);
    let mut incident_slas: Vec<_> = scope.in_namespaces(objects.slas).map(incident_sla).collect();
    incident_slas.sort_by(|a, b| (&a.namespace, &a.name).cmp(&(&b.namespace, &b.name)));
    let (incident_metrics, sla_metrics) = incidents(objects.issues, &during, !incident_slas.is_empty());
    let plans = Vec::from_iter(objects.plans);
    ComplianceReport {
        period: period.api_period(),
        incident_metrics,
        remediation_metrics: remediations(plans.iter().copied(), &during),
        sla_metrics,
        approval_metrics: approvals(objects.approvals, &plans, &during),
        audit_summary: events(objects.events, &during),
        incident_slas,
    }
}

/// Counts SLA violations. With SLAs, their controller marks violations. Without SLAs, escalated
/// incidents count as violations.
fn incidents<'a>(
    issues: impl IntoIterator<Item = &'a Issue>,
    during: &Scope,
    has_slas: bool,
) -> (IncidentMetrics, SlaMetrics) {
    let mut incidents = IncidentMetrics::default();
    let mut slas = SlaMetrics::default();
    let (mut attempts, mut violating) = (0, 0);
    let (mut detection, mut repair, mut resolution) = (Mean::default(), Mean::default(), Mean::default());
    for issue in during.select(issues).filter(|issue| !is_discarded(issue)) {
        let status = issue.status.as_ref();
        let state = status.map(|status| &status.state);
        incidents.total_incidents += 1;
        increment(&mut incidents.by_severity, issue.spec.severity.as_str());
        increment(&mut incidents.by_state, state.map_or("", |state| state.as_str()));
        attempts += status.map_or(0, |status| i64::from(status.remediation_attempts));
        let is_detected = status.is_some_and(|status| status.detected_at.is_some());
        if is_detected {
            detection.add(time_to_detect(issue));
        }
        if let Some(took) = time_to_resolve(issue) {
            resolution.add(took);
            if let Some(duration) = outage(issue).duration().filter(|_| is_detected) {
                repair.add(duration.as_nanos());
            }
        }
        // The SLA of a judged incident can be in a namespace outside of the report.
        let violated = if has_slas || ReminderRecord::of(issue).sla.is_some() {
            Promise::ALL.map(|promise| promise.is_violated_by(issue))
        } else {
            [false, state == Some(&IssueState::Escalated)]
        };
        slas.response_sla_violations += u64::from(violated[0]);
        slas.resolution_sla_violations += u64::from(violated[1]);
        violating += u64::from(violated[0] || violated[1]);
    }
    let total = incidents.total_incidents;
    incidents.mttd = detection.nanoseconds();
    incidents.mttr = repair.nanoseconds();
    incidents.mean_remediation_attempts = share(attempts as f64, total, 1.0, 0.0);
    slas.compliance_percentage = share((total - violating) as f64, total, 100.0, 100.0);
    slas.average_response_time = detection.nanoseconds();
    slas.average_resolution_time = Mean {
        count: repair.count,
        ..resolution
    }
    .nanoseconds();
    (incidents, slas)
}

fn remediations<'a>(plans: impl IntoIterator<Item = &'a RemediationPlan>, during: &Scope) -> RemediationMetrics {
    let mut metrics = RemediationMetrics::default();
    let mut ended = 0;
    for plan in during.select(plans).filter(|plan| !is_only_proposed(plan)) {
        let state = plan.status.as_ref().map(|status| &status.state);
        let completed = state == Some(&PlanState::Completed);
        let failed = state == Some(&PlanState::Failed);
        metrics.total_remediations += 1;
        metrics.auto_remediated_count += u64::from(completed);
        metrics.agentic_count += u64::from(plan.spec.agentic_mode);
        ended += u64::from(completed || failed || state == Some(&PlanState::RolledBack));
        for action in &plan.spec.actions {
            let outcome: &mut ActionOutcome = entry(&mut metrics.by_action_type, action.action.as_str());
            outcome.count += 1;
            outcome.success += u64::from(completed);
            outcome.failed += u64::from(failed);
        }
    }
    metrics.success_rate = share(metrics.auto_remediated_count as f64, ended, 100.0, 0.0);
    metrics
}

fn approvals<'a>(
    requests: impl IntoIterator<Item = &'a ApprovalRequest>,
    plans: &[&RemediationPlan],
    during: &Scope,
) -> ApprovalMetrics {
    let plans: HashMap<_, _> = plans.iter().map(|it| ((it.namespace(), it.name()), *it)).collect();
    let mut metrics = ApprovalMetrics::default();
    let mut decision = Mean::default();
    for request in during.select(requests) {
        metrics.total_requests += 1;
        let Some(status) = &request.status else { continue };
        match status.state {
            ApprovalState::Approved => {
                metrics.auto_approved += u64::from(status.auto_approved);
                metrics.manual_approved += u64::from(!status.auto_approved);
                if let Some(approved) = status.approved_at.as_ref().and_then(|text| text.parse()) {
                    decision.add(elapsed(request.created_or_zero(), approved));
                }
            }
            ApprovalState::Rejected => metrics.rejected += 1,
            ApprovalState::Expired => {
                metrics.expired += 1;
                let plan = plans.get(&(request.namespace(), &*request.spec.remediation_plan_ref));
                if plan
                    .and_then(|it| outline(it))
                    .is_some_and(|it| it.is_request_withdrawn())
                {
                    *metrics.withdrawn.get_or_insert(0) += 1;
                }
            }
            _ => {}
        }
    }
    metrics.average_decision_time = decision.nanoseconds();
    metrics
}

fn events<'a>(events: impl IntoIterator<Item = &'a AuditEvent>, during: &Scope) -> AuditSummary {
    let mut summary = AuditSummary::default();
    for event in during.in_namespaces(events) {
        // The list has the time of the event, which a restore or an import keeps.
        let happened = during
            .shown
            .as_ref()
            .and_then(|_| event.spec.timestamp.as_ref()?.parse());
        if !during.has_time(happened.unwrap_or_else(|| event.created_or_zero())) {
            continue;
        }
        summary.total_events += 1;
        increment(&mut summary.by_severity, &event.spec.severity);
        increment(&mut summary.by_event_type, &event.spec.event_type);
    }
    summary
}

fn incident_sla(sla: &IncidentSLA) -> IncidentSla {
    let status = sla.status.clone().unwrap_or_default();
    IncidentSla {
        name: sla.name().to_owned(),
        namespace: sla.namespace().to_owned(),
        severity: sla.spec.severity.to_string(),
        response_time: sla.spec.response_time.clone(),
        resolution_time: sla.spec.resolution_time.clone(),
        compliance_percentage: status.compliance_percentage.into(),
        active_violations: status.active_violations.into(),
        total_violations: status.total_violations,
        total_issues_tracked: status.total_issues_tracked,
    }
}

/// Returns `part / whole * times`, or `default` if `whole` is 0.
fn share(part: f64, whole: u64, times: f64, default: f64) -> Number {
    match whole {
        0 => default.into(),
        _ => (part / whole as f64 * times).into(),
    }
}

#[cfg(test)]
mod tests;
