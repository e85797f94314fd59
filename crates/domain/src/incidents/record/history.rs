//! The states that an incident has had. The custom resource only has the current one.

use super::incident::Incident;
use crate::storage::object::is_managed;
use jiff::Timestamp;
use opsdeck_api::incident::StatePeriod;
use opsdeck_resources::{
    AuditEvent, Issue, IssueState, PlanState, RemediationPlan, Typed as _, moment, shared::TimeText,
};

/// Returns the states of an incident that has no plans and no audit events, such as a share.
pub fn own_states(incident: &Incident) -> Vec<StatePeriod> {
    let closed_at = incident
        .state
        .closure()
        .map(|closure| closure.at.max(incident.created_at));
    let period = |state: IssueState, from, to: Option<Timestamp>| StatePeriod {
        state: state.to_string(),
        severity: incident.severity.to_string(),
        from: moment::format(from),
        to: to.map(moment::format),
    };
    let mut periods = vec![period(IssueState::Detected, incident.created_at, closed_at)];
    periods.extend(closed_at.map(|at| period(IssueState::Resolved, at, None)));
    periods
}

/// Derives the states from the remediation plans and audit events, oldest first.
///
/// A plan starts the state Remediating. After a failed plan, the operator analyzes the incident
/// again.
pub fn state_history<'a>(
    issue: &Issue,
    plans: impl Iterator<Item = &'a RemediationPlan>,
    events: impl Iterator<Item = &'a AuditEvent>,
) -> Vec<StatePeriod> {
    let status = issue.status.as_ref();
    let current = super::status::state(issue);
    let mut changes = vec![(issue.created_or_zero(), IssueState::Detected)];
    for plan in plans.filter(|plan| !is_only_proposed(plan)) {
        let status = plan.status.as_ref();
        // Opsdeck changes the state of an incident with the first write, and analyzes nothing anew.
        let (start, after) = match status.and_then(|status| status.started_at) {
            Some(started_at) if is_managed(plan) => (started_at, IssueState::Detected),
            _ => (plan.created_or_zero(), IssueState::Analyzing),
        };
        changes.push((start, IssueState::Remediating));
        let failed = status.filter(|status| matches!(status.state, PlanState::Failed | PlanState::RolledBack));
        changes.extend(failed.and_then(|status| Some((status.completed_at?, after))));
    }
    let mut severities = Vec::new();
    // If their timestamps are equal, a resolution comes before its reopening.
    let mut events: Vec<_> = events.collect();
    events.sort_by_key(|event| event.spec.event_type == "issue_reopened");
    for event in events {
        let time = event.spec.timestamp.as_ref().and_then(TimeText::parse);
        let time = time.unwrap_or_else(|| event.created_or_zero());
        let state = match event.spec.event_type.as_str() {
            "issue_reopened" => Some(IssueState::Detected),
            "issue_contained" => Some(IssueState::Contained),
            "issue_escalated" => Some(IssueState::Escalated),
            "issue_resolved" | "issue_dismissed" => Some(IssueState::Resolved),
            _ => None,
        };
        changes.extend(state.map(|state| (time, state)));
        let is_about_state = event.spec.event_type.starts_with("issue_");
        let severity = event.spec.details.get("severity").filter(|_| is_about_state);
        severities.extend(severity.map(|severity| (time, severity.clone())));
    }
    // Not every incident has audit events.
    changes.extend(status.and_then(|status| Some((status.resolved_at?, current.clone()))));
    changes.sort_by_key(|(at, _)| *at);
    severities.sort();
    // The operator sets the time of the detection when it starts the first analysis.
    if let Some(detected_at) = status.and_then(|status| status.detected_at)
        && !is_managed(issue)
        && changes
            .get(1)
            .is_some_and(|(next, state)| *state == IssueState::Remediating && detected_at < *next)
    {
        changes.insert(1, (detected_at.max(changes[0].0), IssueState::Analyzing));
    }
    if let Some((_, last)) = changes.last_mut() {
        *last = current;
    }
    changes.dedup_by(|next, previous| next.1 == previous.1);

    let severity_at = |at: Timestamp| {
        let known = severities.iter().rfind(|(since, _)| *since <= at);
        known.map_or_else(|| issue.spec.severity.to_string(), |(_, severity)| severity.clone())
    };
    let ends = changes.iter().skip(1).map(|(at, _)| Some(*at)).chain([None]);
    let periods = changes.iter().zip(ends).map(|((from, state), to)| StatePeriod {
        state: state.to_string(),
        severity: severity_at(*from),
        from: moment::format(*from),
        to: to.map(moment::format),
    });
    periods.collect()
}

/// Returns whether a plan has not run, and so has no success rate. The ChatCLI operator ends a
/// rejected or expired plan as failed, with the reason as its result.
pub fn is_only_proposed(plan: &RemediationPlan) -> bool {
    plan.status.as_ref().map_or(is_managed(plan), |status| {
        let is_dropped = status.state == PlanState::Failed && !status.result.is_empty();
        status.started_at.is_none() && (is_managed(plan) || is_dropped)
    })
}

#[cfg(test)]
mod tests {
    use super::state_history;
    use opsdeck_resources::{AuditEvent, Issue, IssueState, PlanState, RemediationPlan};
    use opsdeck_testkit::fixtures::{Fixture, at, event, incident, plan};

    fn history(issue: &Issue, plans: &[Fixture<RemediationPlan>], events: &[Fixture<AuditEvent>]) -> Vec<String> {
        let plans = plans.iter().map(|plan| &**plan);
        let periods = state_history(issue, plans, events.iter().map(|event| &**event));
        let periods = periods.iter().map(|period| {
            let minute = |time: &str| time[11..16].to_owned();
            let to = period.to.as_deref().map_or_else(|| "now".to_owned(), minute);
            format!("{} {} {}-{to}", period.severity, period.state, minute(&period.from))
        });
        periods.collect()
    }

    #[test]
    fn new_incident_has_one_state() {
        assert_eq!(history(&incident(), &[], &[]), ["low Detected 12:00-now"]);
    }

    #[test]
    fn failed_plan_leads_to_new_analysis() {
        let issue = incident().state(IssueState::Remediating).with(|issue| {
            issue.status.get_or_insert_default().detected_at = Some(at("2026-09-23T12:01:00Z"));
        });
        let failed = plan()
            .created("2026-09-23T12:05:00Z")
            .state(PlanState::Failed)
            .with(|plan| {
                plan.status.get_or_insert_default().completed_at = Some(at("2026-09-23T12:10:00Z"));
            });
        let second = plan().created("2026-09-23T12:12:00Z").state(PlanState::Executing);
        assert_eq!(
            history(&issue, &[second, failed], &[]),
            [
                "low Detected 12:00-12:01",
                "low Analyzing 12:01-12:05",
                "low Remediating 12:05-12:10",
                "low Analyzing 12:10-12:12",
                "low Remediating 12:12-now",
            ]
        );
    }

    #[test]
    fn immediate_reopening_keeps_resolution() {
        let events = ["issue_reopened", "issue_resolved"]
            .map(|kind| event(kind).with(|event| event.spec.timestamp = Some("2026-09-23T12:30:00Z".into())));
        assert_eq!(
            history(&incident(), &[], &events),
            [
                "low Detected 12:00-12:30",
                "low Resolved 12:30-12:30",
                "low Detected 12:30-now"
            ]
        );
    }

    #[test]
    fn events_give_severity_and_final_state() {
        let event = |kind: &str, time: &str, severity: &str| {
            event(kind).with(|event| {
                event.spec.timestamp = Some(time.into());
                event.spec.details.insert("severity".into(), severity.into());
            })
        };
        let events = [
            event("issue_escalated", "2026-09-23T12:30:00Z", "critical"),
            event("issue_created", "2026-09-23T12:00:00Z", "high"),
        ];
        let issue = incident().critical().resolved().with(|issue| {
            issue.status.get_or_insert_default().resolved_at = Some(at("2026-09-23T13:00:00Z"));
        });
        assert_eq!(
            history(&issue, &[], &events),
            [
                "high Detected 12:00-12:30",
                "critical Escalated 12:30-13:00",
                "critical Resolved 13:00-now",
            ]
        );
    }
}
