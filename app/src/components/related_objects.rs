//! Objects that belong to an incident, and their common timeline.

use crate::{
    client::{Api, ApiError},
    components::{
        approval::AUTO_APPROVER,
        channels::add_notifications,
        field::{self, text},
        format::{action_label, format_percent, person_name, plural, signal_label},
        incident_summary::annotation,
        link::encode_segment,
        timeline::{EventTone, TimelineBuilder, TimelineEvent},
    },
    tr, tr_format,
};
use opsdeck_api::{
    Query,
    approval::ApprovalItem,
    incident::{IncidentItem, StatePeriod},
    insight::{InsightItem, RULES_PROVIDER},
    postmortem::PostMortemItem,
    remediation::RemediationDetail,
};
use serde_json::Value;

/// Returns the query that filters a list by incident.
pub(crate) fn issue_query(namespace: &str, name: &str) -> Query {
    Query::default()
        .with("issue", name)
        .with("namespace", namespace)
        .with("pageSize", "100")
}

/// Loads the plans of a list one by one, because lists have neither evidence nor agentic steps.
pub(crate) async fn load_plans(api: Api, list: String) -> Result<Value, ApiError> {
    let mut plans = Vec::new();
    let list: Value = api.get(&list).await?;
    for plan in field::list(&list, "/items") {
        let path = format!("/remediations/{}", encode_segment(text(plan, "/name")));
        plans.push(load_spec(&api, &path, text(plan, "/namespace")).await?);
    }
    Ok(plans.into())
}

/// Loads the `spec` of the response for one object.
pub(crate) async fn load_spec(api: &Api, path: &str, namespace: &str) -> Result<Value, ApiError> {
    let path = Query::default().with("namespace", namespace).on(path);
    let mut response: Value = api.get(&path).await?;
    Ok(response["spec"].take())
}

pub(crate) fn incident_timeline(
    incident: &IncidentItem,
    history: &[StatePeriod],
    insights: &[InsightItem],
    plans: &[RemediationDetail],
    approvals: &[ApprovalItem],
    post_mortems: &[PostMortemItem],
    notifications: &Value,
) -> Vec<TimelineEvent> {
    let mut timeline = TimelineBuilder::default();
    // Events of the same second stay in this order: cause, decision, effect.
    add_incident(&mut timeline, incident);
    for insight in insights {
        if insight.provider == RULES_PROVIDER {
            // The diagnosis updates its insights, so only their creation has a fixed time.
            let found_at = (!incident.is_symptom()).then_some(insight.creation_timestamp.as_str());
            timeline.add(found_at, EventTone::Automation, tr("Cause found"), "");
            continue;
        }
        let title = tr_format!("Analysis by {} finished", insight.model);
        let confidence = tr_format!("{} confidence", format_percent(insight.confidence.0));
        timeline.add(
            insight.generated_at.as_deref(),
            EventTone::Automation,
            title,
            confidence,
        );
    }
    add_plans(&mut timeline, plans, approvals);
    add_reopenings(&mut timeline, incident, history);
    add_end(&mut timeline, incident);
    for post_mortem in post_mortems {
        add_post_mortem(&mut timeline, post_mortem);
    }
    add_notifications(&mut timeline, notifications);
    timeline.build()
}

fn add_incident(timeline: &mut TimelineBuilder, incident: &IncidentItem) {
    let detected_at = incident.detected_at.as_deref().unwrap_or(&incident.creation_timestamp);
    let source = match incident.cause.as_str() {
        "" => tr_format!("Detected by {}", incident.source),
        _ => tr("Problem started").to_owned(),
    };
    timeline.add(Some(detected_at), EventTone::Bad, source, "");
    if let Some(acknowledged) = &incident.acknowledged {
        let by = tr_format!("Acknowledged by {}", person_name(&acknowledged.by));
        timeline.add(Some(&acknowledged.at), EventTone::Person, by, "");
    }
    if let Some(assigned) = &incident.assigned {
        let title = tr_format!("Assigned to {} by {}", assigned.to, assigned.by);
        timeline.add(Some(&assigned.at), EventTone::Person, title, "");
    }
    for comment in &incident.comments {
        let title = tr_format!("Comment by {}", comment.by);
        timeline.add(Some(&comment.at), EventTone::Person, title, comment.text.clone());
    }
}

/// Adds each reopening and the resolution before it. Only the latest has a user and a reason.
fn add_reopenings(timeline: &mut TimelineBuilder, incident: &IncidentItem, history: &[StatePeriod]) {
    let reopened_at = annotation(incident, "reopened-at");
    let resolutions = history.iter().filter(|period| period.state == "Resolved");
    for resolution in resolutions.filter(|period| period.to.is_some()) {
        timeline.add(Some(&resolution.from), EventTone::Good, tr("Resolved"), "");
        if resolution.to.as_deref() != reopened_at {
            timeline.add(resolution.to.as_deref(), EventTone::Bad, tr("Reopened"), "");
        }
    }
    if let Some(by) = annotation(incident, "reopened-by") {
        let reason = annotation(incident, "reopen-reason").unwrap_or_default();
        timeline.add(reopened_at, EventTone::Person, tr_format!("Reopened by {}", by), reason);
    }
}

fn add_end(timeline: &mut TimelineBuilder, incident: &IncidentItem) {
    let tone = if incident.state == "Resolved" {
        EventTone::Good
    } else {
        EventTone::Bad
    };
    timeline.add(incident.resolved_at.as_deref(), tone, tr(&incident.state), "");
}

/// Adds plans with the approvals that they needed.
pub(crate) fn add_plans(timeline: &mut TimelineBuilder, plans: &[RemediationDetail], approvals: &[ApprovalItem]) {
    for plan in plans.iter().map(|plan| &plan.item) {
        let actions: Vec<_> = plan.actions.iter().map(|action| action_label(&action.kind)).collect();
        let title = tr_format!("Plan {} created", plan.attempt);
        let created_at = Some(plan.creation_timestamp.as_str());
        timeline.add(created_at, EventTone::Automation, title, actions.join(", "));
    }
    for approval in approvals {
        add_approval(timeline, approval);
    }
    for plan in plans {
        add_pull_request(timeline, plan);
        add_run(timeline, plan);
    }
}

fn add_pull_request(timeline: &mut TimelineBuilder, plan: &RemediationDetail) {
    for step in &plan.evidence {
        let (tone, title) = match step.kind.as_str() {
            "pull_request_opened" => (EventTone::Person, tr("Pull request opened")),
            "pull_request_refused" => (EventTone::Bad, tr("Pull request refused")),
            "pull_request_merged" => (EventTone::Person, tr("Pull request merged")),
            _ => continue,
        };
        timeline.add(Some(&step.timestamp), tone, title, step.data.clone());
    }
}

fn add_run(timeline: &mut TimelineBuilder, detail: &RemediationDetail) {
    let plan = &detail.item;
    let mut add = |at, tone, event, detail| {
        timeline.add(at, tone, tr_format!("Plan {} {}", plan.attempt, event), detail);
    };
    add(
        plan.started_at.as_deref(),
        EventTone::Automation,
        tr("started"),
        String::new(),
    );
    let (tone, outcome) = outcome_of(detail);
    add(plan.completed_at.as_deref(), tone, outcome, String::new());
}

fn outcome_of(plan: &RemediationDetail) -> (EventTone, &'static str) {
    // The schema has no state for a plan that was replaced, rejected or refused.
    let is_dropped = |kind| matches!(kind, "remediation_withdrawn" | "remediation_refused");
    match plan.item.state.as_str() {
        "Completed" => (EventTone::Good, tr("completed")),
        "RolledBack" => (EventTone::Bad, tr("rolled back")),
        _ if plan.item.started_at.is_none() && plan.evidence.iter().any(|step| is_dropped(step.kind.as_str())) => {
            (EventTone::Automation, tr("not applied"))
        }
        _ => (EventTone::Bad, tr("failed")),
    }
}

fn add_approval(timeline: &mut TimelineBuilder, approval: &ApprovalItem) {
    let required = approval.required.max(1) as u64;
    timeline.add(
        Some(&approval.creation_timestamp),
        EventTone::Automation,
        tr("Approval requested"),
        plural(required, "approval required", "approvals required"),
    );
    for vote in &approval.votes {
        let is_automatic = vote.approver == AUTO_APPROVER;
        let tone = match vote.decision.as_str() {
            _ if is_automatic => EventTone::Automation,
            "rejected" => EventTone::Bad,
            _ => EventTone::Person,
        };
        let title = if is_automatic {
            tr_format!("{} by the approval policy", signal_label(&vote.decision))
        } else {
            tr_format!("{} by {}", signal_label(&vote.decision), vote.voter().name)
        };
        timeline.add(vote.at.as_deref(), tone, title, vote.reason.clone().unwrap_or_default());
    }
    if approval.state == "Expired" {
        timeline.add(
            approval.decided_at.as_deref(),
            if approval.withdrawn {
                EventTone::Automation
            } else {
                EventTone::Bad
            },
            tr(if approval.withdrawn {
                "Approval request withdrawn"
            } else {
                "Approval request expired"
            }),
            "",
        );
    }
}

fn add_post_mortem(timeline: &mut TimelineBuilder, post_mortem: &PostMortemItem) {
    let generated_at = post_mortem.generated_at.as_deref();
    timeline.add(generated_at, EventTone::Automation, tr("Post-mortem written"), "");
    let reviewed_at = post_mortem.reviewed_at.as_deref();
    timeline.add(reviewed_at, EventTone::Person, tr("Post-mortem review started"), "");
    if let Some(feedback) = &post_mortem.feedback {
        let title = tr_format!("Feedback by {}", feedback.provided_by);
        let comments = feedback.comments.clone();
        timeline.add(feedback.provided_at.as_deref(), EventTone::Person, title, comments);
    }
    for event in &post_mortem.timeline {
        let (tone, title) = match event.kind.as_str() {
            // The other objects have these events with more details.
            "changed" | "problem_started" | "detected" | "analyzed" | "acknowledged" | "reopened" | "resolved" => {
                continue;
            }
            step if ["remediation_", "approval_", "pull_request_"]
                .iter()
                .any(|start| step.starts_with(start)) =>
            {
                continue;
            }
            "action_executed" => (EventTone::Automation, tr("Action completed").to_owned()),
            "action_failed" => (EventTone::Bad, tr("Action failed").to_owned()),
            "verified" => (EventTone::Good, tr("Verified").to_owned()),
            other => (EventTone::Automation, signal_label(other)),
        };
        timeline.add(Some(&event.timestamp), tone, title, event.detail.clone());
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use opsdeck_api::remediation::EvidenceItem;

    #[test]
    fn withdrawn_plan_has_not_failed() {
        let ended_by = |kind: &str| {
            let mut plan = RemediationDetail::default();
            plan.item.state = "Failed".into();
            plan.evidence.push(EvidenceItem {
                kind: kind.into(),
                ..EvidenceItem::default()
            });
            outcome_of(&plan).1
        };
        assert_eq!(
            ["remediation_withdrawn", "remediation_failed"].map(ended_by),
            ["not applied", "failed"]
        );
    }
}
