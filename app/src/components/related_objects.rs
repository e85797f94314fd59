//! Objects that belong to an incident, and their common timeline.

use crate::{
    client::{Api, ApiError},
    components::{
        approval::AUTO_APPROVER,
        badge::{StateLabel, has_contained},
        channels::add_notifications,
        format::{action_label, format_percent, person_name, signal_label},
        link::object_path,
        plan,
        timeline::{
            EventTone::{Automation, Bad, Good, Person},
            TimelineBuilder, TimelineEvent,
        },
    },
    tr, tr_format,
};
use opsdeck_api::{
    List, Query,
    approval::ApprovalItem,
    audit::{AuditEventItem, REPORTED_FIX},
    fix::FixState,
    incident::{Acknowledged, Assigned, IncidentItem, Stage},
    insight::{InsightItem, RULES_PROVIDER},
    notification::IncidentNotifications,
    postmortem::PostMortemItem,
    remediation::{EvidenceItem, RemediationDetail, RemediationItem},
};

/// Returns the query that filters a list by incident.
pub(crate) fn issue_query(namespace: &str, name: &str) -> Query {
    Query::default()
        .with("issue", name)
        .with("namespace", namespace)
        .with("pageSize", "100")
}

/// Loads the plans of a list one by one, because lists have neither evidence nor agentic steps.
pub(crate) async fn load_plans(api: Api, list: String) -> Result<Vec<RemediationDetail>, ApiError> {
    let mut plans = Vec::new();
    for plan in api.get::<List<RemediationItem>>(&list).await?.items {
        let path = object_path("/remediations", &plan.namespace, &plan.name, "");
        plans.push(api.spec(&path).await?);
    }
    Ok(plans)
}

/// Returns the timeline. Its entries rest on facts that do not change, so it only grows.
pub(crate) fn incident_timeline(
    incident: &IncidentItem,
    audit: &[AuditEventItem],
    insights: &[InsightItem],
    plans: &[RemediationDetail],
    approvals: &[ApprovalItem],
    post_mortems: &[PostMortemItem],
    notifications: &IncidentNotifications,
) -> Vec<TimelineEvent> {
    let mut timeline = TimelineBuilder::default();
    // Events of the same second stay in this order: cause, decision, effect.
    add_incident(&mut timeline, incident);
    for insight in insights {
        if insight.provider == RULES_PROVIDER {
            // The diagnosis updates its insights, so only their creation has a fixed time.
            let found_at = (!incident.is_symptom()).then_some(insight.creation_timestamp.as_str());
            timeline.add(found_at, Automation, tr("Cause found"), "");
            continue;
        }
        let title = tr_format!("Analysis by {} finished", insight.model);
        let confidence = tr_format!("{} confidence", format_percent(insight.confidence.0));
        timeline.add(insight.generated_at.as_deref(), Automation, title, confidence);
    }
    add_plans(&mut timeline, plans, approvals);
    add_changes(&mut timeline, incident, audit);
    for post_mortem in post_mortems {
        add_post_mortem(&mut timeline, incident, post_mortem);
    }
    add_notifications(&mut timeline, notifications);
    timeline.build()
}

fn add_incident(timeline: &mut TimelineBuilder, incident: &IncidentItem) {
    let (at, title) = match incident.cause.as_str() {
        "" => (
            Some(&*incident.creation_timestamp),
            tr_format!("Detected by {}", incident.source),
        ),
        _ => (incident.detected_at.as_deref(), tr("Problem started").to_owned()),
    };
    timeline.add(at, Bad, title, "");
    for comment in &incident.comments {
        let title = tr_format!("Comment by {}", comment.by);
        timeline.add(Some(&comment.at), Person, title, comment.text.clone());
    }
}

/// Adds the changes of the Issue. The audit log has all of them, but the Issue only the latest.
fn add_changes(timeline: &mut TimelineBuilder, incident: &IncidentItem, audit: &[AuditEventItem]) {
    for event in audit.iter().rev() {
        let by = Some(&*event.actor_name).filter(|_| event.actor_type.as_str() == "user");
        let kind = if event.confirms_finding {
            "issue_confirmed"
        } else {
            &event.event_type
        };
        add_change(timeline, kind, Some(&event.timestamp), by, &event.note);
    }
    // A change with kubectl has no audit event.
    let mut unaudited = |kind, at, by, note| {
        if audit.iter().all(|event| event.event_type.as_str() != kind) {
            add_change(timeline, kind, at, by, note);
        }
    };
    if let Some(Acknowledged { by, at, .. }) = &incident.acknowledged {
        unaudited("issue_acknowledged", Some(at), Some(by), "");
    }
    if let Some(Assigned { to, by, at }) = &incident.assigned {
        unaudited("issue_assigned", Some(at), Some(by), to);
    }
    if let Some(reopened) = &incident.reopened {
        unaudited(
            "issue_reopened",
            Some(&reopened.at),
            Some(&reopened.by),
            &reopened.reason,
        );
    }
    let (at, by) = (incident.resolved_at.as_deref(), incident.resolved_by.as_deref());
    match incident.status.stage {
        _ if incident.ending == Some(opsdeck_api::incident::IncidentEnding::Dismissed) => {
            unaudited("issue_dismissed", at, by, &incident.resolution)
        }
        Stage::Resolved => unaudited("issue_resolved", at, by, by.map_or("", |_| &incident.resolution)),
        _ => timeline.add(at, Bad, tr(&incident.state), ""),
    }
}

/// `by` is the person who has made the change, and `note` is what they have entered.
fn add_change(timeline: &mut TimelineBuilder, kind: &str, at: Option<&str>, by: Option<&str>, note: &str) {
    let (tone, title, detail) = match (kind, by.map(person_name)) {
        ("issue_acknowledged", Some(by)) => (Person, tr_format!("Acknowledged by {}", by), ""),
        ("issue_unacknowledged", Some(by)) => (Person, tr_format!("Unacknowledged by {}", by), ""),
        ("issue_assigned", Some(by)) if note.is_empty() => (Person, tr_format!("Unassigned by {}", by), ""),
        ("issue_assigned", Some(by)) => (Person, tr_format!("Assigned to {} by {}", note, by), ""),
        ("issue_resolved", Some(by)) => (Good, tr_format!("Resolved by {}", by), note),
        ("issue_dismissed", Some(by)) => (Person, tr_format!("Dismissed by {}", by), note),
        ("issue_corrected", Some(by)) => (Person, tr_format!("Corrected by {}", by), note),
        ("issue_confirmed", Some(by)) => (Person, tr_format!("Confirmed by {}", by), note),
        ("issue_declared", Some(by)) => (Person, tr_format!("Declared by {}", by), note),
        ("issue_resolved", None) => (Good, tr("Resolved").into(), ""),
        ("issue_reopened", Some(by)) => (Person, tr_format!("Reopened by {}", by), note),
        (REPORTED_FIX, _) => (Automation, tr("Fix reported, not verified").into(), note),
        ("issue_reopened", None) => (Bad, tr("Reopened").into(), ""),
        _ => return,
    };
    timeline.add(at, tone, title, detail);
}

/// Adds fixes with the approvals that they needed.
pub(crate) fn add_plans(timeline: &mut TimelineBuilder, plans: &[RemediationDetail], approvals: &[ApprovalItem]) {
    for plan in plans.iter().rev() {
        add_proposal(timeline, plan);
        let is_its = |approval: &&ApprovalItem| approval.plan.as_ref() == Some(&plan.item.name);
        approvals
            .iter()
            .filter(is_its)
            .for_each(|approval| add_approval(timeline, approval));
        match steps(plan) {
            [] => add_run(timeline, &plan.item),
            steps => steps.iter().for_each(|step| add_step(timeline, plan, step)),
        }
    }
    let has_no_plan =
        |approval: &&ApprovalItem| plans.iter().all(|plan| approval.plan.as_ref() != Some(&plan.item.name));
    approvals
        .iter()
        .filter(has_no_plan)
        .for_each(|approval| add_approval(timeline, approval));
}

/// Returns the log of a fix that Opsdeck runs. Its first entry is the proposal, with the title.
fn steps(plan: &RemediationDetail) -> &[EvidenceItem] {
    match plan.evidence.first() {
        Some(first) if first.kind == "remediation_proposed" => &plan.evidence,
        _ => &[],
    }
}

fn add_proposal(timeline: &mut TimelineBuilder, detail: &RemediationDetail) {
    let plan = &detail.item;
    if let [proposal, ..] = steps(detail) {
        let title = format!("{}: {}", tr("Fix proposed"), proposal.data);
        timeline.add(Some(&proposal.timestamp), Automation, title, "");
    } else if plan.fix_state.is_none() {
        let actions: Vec<_> = plan.actions.iter().map(|action| action_label(&action.kind)).collect();
        let title = tr_format!("Fix {} created", plan.attempt);
        timeline.add(Some(&plan.creation_timestamp), Automation, title, actions.join(", "));
    }
}

fn add_step(timeline: &mut TimelineBuilder, plan: &RemediationDetail, step: &EvidenceItem) {
    let title = steps(plan).first().map_or("", |proposal| &proposal.data);
    let (tone, event) = match (step.kind.as_str(), plan.item.fix_state) {
        ("pull_request_opened", _) => (Person, tr("Pull request opened")),
        ("pull_request_refused", _) => (Bad, tr("Pull request refused")),
        ("pull_request_merged", _) => (Person, tr("Pull request merged")),
        ("remediation_applied", _) => (Automation, tr("Fix applied")),
        ("remediation_reverted", _) => (Automation, tr("Fix reverted")),
        ("remediation_completed", _) => (Good, tr("Fix completed")),
        ("remediation_failed", _) => (Bad, tr("Fix failed")),
        ("remediation_inconclusive", _) if has_contained(&plan.item) => (Automation, tr("Contained")),
        ("remediation_inconclusive", _) => (Automation, tr("Fix inconclusive")),
        ("remediation_undone", _) if plan.item.undoes.is_some() => (Automation, tr("Fix completed")),
        ("remediation_undone", _) => (Automation, tr("Fix undone")),
        ("remediation_refused", _) => (Automation, tr("Fix refused")),
        ("remediation_withdrawn", Some(FixState::Rejected)) => (Automation, tr("Fix rejected")),
        ("remediation_withdrawn", Some(FixState::Expired)) => (Automation, tr("Fix expired")),
        ("remediation_withdrawn", _) => (Automation, tr("Fix withdrawn")),
        _ => return,
    };
    let detail = if step.data == title { "" } else { tr(&step.data) };
    timeline.add(Some(&step.timestamp), tone, format!("{event}: {title}"), detail);
}

/// Adds the start and the end of a fix that the ChatCLI operator runs.
fn add_run(timeline: &mut TimelineBuilder, plan: &RemediationItem) {
    let mut add = |at, tone, event| timeline.add(at, tone, format!("{}: {event}", plan::title(plan)), "");
    add(plan.started_at.as_deref(), Automation, tr("Started"));
    let tone = match plan.state.as_str() {
        "Completed" => Good,
        _ if plan.is_dropped() => Automation,
        _ => Bad,
    };
    add(plan.completed_at.as_deref(), tone, StateLabel::plan(plan).text());
}

fn add_approval(timeline: &mut TimelineBuilder, approval: &ApprovalItem) {
    let requested_at = Some(approval.creation_timestamp.as_str());
    timeline.add(requested_at, Automation, tr("Approval requested"), "");
    for vote in &approval.votes {
        let is_automatic = vote.approver == AUTO_APPROVER;
        let tone = match vote.decision.as_str() {
            _ if is_automatic => Automation,
            "rejected" => Bad,
            _ => Person,
        };
        let title = if is_automatic {
            tr_format!("{} by the approval policy", signal_label(&vote.decision))
        } else {
            tr_format!("{} by {}", signal_label(&vote.decision), vote.voter().name)
        };
        timeline.add(vote.at.as_deref(), tone, title, vote.reason.clone().unwrap_or_default());
    }
    // The step of the fix tells why its approval was withdrawn.
    let expired_at = (approval.decided_at.as_deref()).filter(|_| approval.state == "Expired" && !approval.withdrawn);
    timeline.add(expired_at, Bad, tr("Approval expired"), "");
}

fn add_post_mortem(timeline: &mut TimelineBuilder, incident: &IncidentItem, post_mortem: &PostMortemItem) {
    // A later edition has another `generatedAt`.
    let written_at = Some(post_mortem.creation_timestamp.as_str());
    timeline.add(written_at, Automation, tr("Post-mortem written"), "");
    let reviewed_at = post_mortem.reviewed_at.as_deref();
    timeline.add(reviewed_at, Person, tr("Post-mortem review started"), "");
    if let Some(feedback) = &post_mortem.feedback {
        let title = tr_format!("Feedback by {}", feedback.provided_by);
        let comments = feedback.comments.clone();
        timeline.add(feedback.provided_at.as_deref(), Person, title, comments);
    }
    // Opsdeck writes this timeline from the objects above.
    for event in post_mortem.timeline.iter().filter(|_| incident.cause.is_empty()) {
        let (tone, title) = match event.kind.as_str() {
            // The other objects have these events with more details.
            "changed" | "problem_started" | "detected" | "analyzed" | "acknowledged" | "reopened" | "resolved"
            | "commented" | "fix_proposed" => {
                continue;
            }
            step if ["remediation_", "approval_", "pull_request_"]
                .iter()
                .any(|start| step.starts_with(start)) =>
            {
                continue;
            }
            "action_executed" => (Automation, tr("Action completed").to_owned()),
            "action_failed" => (Bad, tr("Action failed").to_owned()),
            "verified" => (Good, tr("Verified").to_owned()),
            other => (Automation, signal_label(other)),
        };
        timeline.add(Some(&event.timestamp), tone, title, event.detail.clone());
    }
}
