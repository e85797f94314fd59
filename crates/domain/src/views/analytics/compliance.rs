//! Compliance report. Chaos experiments are included.
//!
//! Its averages follow the ChatCLI operator and differ from MTTR: the resolution time starts at the
//! detection, and the sum of all resolution times is divided by the number of resolved incidents
//! with a detection time.

use super::{
    ApprovalFacts, AuditFacts, Mean, Period, Reported, ReportedIncident, ReportedPlan, Scope, entry, increment,
    reported::NameDigest,
};
use foldhash::HashSet;
use opsdeck_api::{
    Number,
    analytics::{
        ActionOutcome, ApprovalMetrics, AuditSummary, ComplianceReport, IncidentMetrics, IncidentSla,
        RemediationMetrics, SlaMetrics,
    },
};
use opsdeck_resources::{ApprovalState, IncidentSLA, IssueState, PlanState, Typed};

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
        impl IntoIterator<Item: Into<ReportedIncident<'a>>>,
        impl IntoIterator<Item: Into<ReportedPlan<'a>>>,
        impl IntoIterator<Item: Into<Reported<'a, ApprovalFacts>>>,
        impl IntoIterator<Item: Into<Reported<'a, AuditFacts>>>,
        impl IntoIterator<Item = &'a IncidentSLA>,
    >,
    scope: &Scope,
    period: &Period,
) -> ComplianceReport {
    let during = period.of_objects(scope);
    let mut incident_slas: Vec<_> = scope.in_namespaces(objects.slas).map(incident_sla).collect();
    incident_slas.sort_by(|a, b| (&a.namespace, &a.name).cmp(&(&b.namespace, &b.name)));
    let (incident_metrics, sla_metrics) = incidents(objects.issues, &during, !incident_slas.is_empty());
    let mut withdrawn = HashSet::default();
    let plans = objects.plans.into_iter().map(Into::<ReportedPlan<'a>>::into);
    let plans = plans.inspect(|facts| withdrawn.extend(facts.is_request_withdrawn.then_some(facts.name)));
    let remediation_metrics = remediations(plans, &during);
    ComplianceReport {
        period: period.api_period(),
        incident_metrics,
        remediation_metrics,
        sla_metrics,
        approval_metrics: approvals(objects.approvals, &withdrawn, &during),
        audit_summary: events(objects.events, &during),
        incident_slas,
    }
}

/// Counts SLA violations. With SLAs, their controller marks violations. Without SLAs, escalated
/// incidents count as violations.
fn incidents<'a>(
    issues: impl IntoIterator<Item: Into<ReportedIncident<'a>>>,
    during: &Scope,
    has_slas: bool,
) -> (IncidentMetrics, SlaMetrics) {
    let mut incidents = IncidentMetrics::default();
    let mut slas = SlaMetrics::default();
    let (mut attempts, mut violating) = (0, 0);
    let (mut detection, mut repair, mut resolution) = (Mean::default(), Mean::default(), Mean::default());
    for ReportedIncident { facts, .. } in during.select(issues) {
        let Some(own) = &facts.compliance else { continue };
        incidents.total_incidents += 1;
        increment(&mut incidents.by_severity, facts.severity.as_str());
        increment(
            &mut incidents.by_state,
            facts.state.as_ref().map_or("", |state| state.as_str()),
        );
        attempts += i64::from(own.attempts);
        if own.has_detection_time {
            detection.add(facts.time_to_detect);
        }
        if let Some(took) = own.time_to_resolve {
            resolution.add(took);
            if own.has_detection_time
                && let Some(outage) = own.outage
            {
                repair.add(outage);
            }
        }
        // The SLA of a judged incident can be in a namespace outside of the report.
        let violated = if has_slas || own.has_sla {
            own.violations
        } else {
            [false, facts.state == Some(IssueState::Escalated)]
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

fn remediations<'a>(plans: impl IntoIterator<Item: Into<ReportedPlan<'a>>>, during: &Scope) -> RemediationMetrics {
    let mut metrics = RemediationMetrics::default();
    let mut ended = 0;
    for facts in during.started_plans(plans) {
        let state = facts.state.as_ref();
        let completed = state == Some(&PlanState::Completed);
        let failed = state == Some(&PlanState::Failed);
        metrics.total_remediations += 1;
        metrics.auto_remediated_count += u64::from(completed);
        metrics.agentic_count += u64::from(facts.is_agentic);
        ended += u64::from(completed || failed || state == Some(&PlanState::RolledBack));
        for action in &facts.actions {
            let outcome: &mut ActionOutcome = entry(&mut metrics.by_action_type, action);
            outcome.count += 1;
            outcome.success += u64::from(completed);
            outcome.failed += u64::from(failed);
        }
    }
    metrics.success_rate = share(metrics.auto_remediated_count as f64, ended, 100.0, 0.0);
    metrics
}

/// `withdrawn` has the plans that have withdrawn their requests.
fn approvals<'a>(
    requests: impl IntoIterator<Item: Into<Reported<'a, ApprovalFacts>>>,
    withdrawn: &HashSet<NameDigest>,
    during: &Scope,
) -> ApprovalMetrics {
    let mut metrics = ApprovalMetrics::default();
    let mut decision = Mean::default();
    for request in during.select::<Reported<'_, ApprovalFacts>>(requests) {
        metrics.total_requests += 1;
        match request.state {
            ApprovalState::Approved => {
                metrics.auto_approved += u64::from(request.is_automatic);
                metrics.manual_approved += u64::from(!request.is_automatic);
                if let Some(took) = request.time_to_approve {
                    decision.add(took);
                }
            }
            ApprovalState::Rejected => metrics.rejected += 1,
            ApprovalState::Expired => {
                metrics.expired += 1;
                if withdrawn.contains(&request.plan) {
                    *metrics.withdrawn.get_or_insert(0) += 1;
                }
            }
            _ => {}
        }
    }
    metrics.average_decision_time = decision.nanoseconds();
    metrics
}

fn events<'a>(events: impl IntoIterator<Item: Into<Reported<'a, AuditFacts>>>, during: &Scope) -> AuditSummary {
    let mut summary = AuditSummary::default();
    for event in during.of_any_time::<Reported<'_, AuditFacts>>(events) {
        // The list has the time of the event.
        let happened = during.shown.as_ref().and(event.happened);
        if !during.has_time(happened.unwrap_or(event.origin.created)) {
            continue;
        }
        summary.total_events += 1;
        increment(&mut summary.by_severity, &event.severity);
        increment(&mut summary.by_event_type, &event.event_type);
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
