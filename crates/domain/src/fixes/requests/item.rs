//! The API item of an approval request.

mod actions;

use super::operator::{changed_plan::without_outdated_approvals, rollback};
use super::{ApprovalContext, plan_hash::current_hash};
use crate::{
    approvals::evaluate::{Evaluation, is_expired, votes, votes_for},
    fixes::view,
    storage::wire,
};
use jiff::Timestamp;
use opsdeck_api::{
    Number,
    approval::{ApprovalDecision, ApprovalEvidence, ApprovalItem, BlastRadius, ChangeWindow, IssueName, Vote},
};
use opsdeck_resources::{AIInsight, ApprovalRequest, Typed as _, moment, shared::TimeText, vocabulary::VoteChoice};

pub fn approval_item(request: &ApprovalRequest, context: &ApprovalContext<'_>, now: Timestamp) -> ApprovalItem {
    let request = &*without_outdated_approvals(request, context);
    let (meta, spec) = (&request.metadata, &request.spec);
    let status = request.status.clone().unwrap_or_default();
    let decided_at = status.approved_at.or(status.rejected_at).or(status.expired_at);
    let evaluation = context.evaluate(request);
    let count = |number: usize| i32::try_from(number).unwrap_or(i32::MAX);
    let first_action = spec.requested_actions.first();
    let record = context.fix_record(request);
    let fix = record.as_ref().and_then(|record| record.fix());
    let target = fix.map(|fix| opsdeck_resources::ResourceRef {
        kind: fix.target.kind.clone(),
        name: fix.target.name.clone(),
        namespace: fix.target.namespace.clone(),
    });
    // The stored diff of a fix has the earlier values, also after the change.
    let deployment = context.deployment.filter(|_| fix.is_none());
    ApprovalItem {
        name: wire::name(meta),
        namespace: wire::namespace(meta),
        resource: spec.issue_ref.name.clone(),
        action: first_action.map(|action| action.action.to_string()).unwrap_or_default(),
        reason: spec.policy_ref.clone(),
        requested_by: spec.requester.clone(),
        approved_by: approvers(request, &evaluation, VoteChoice::Approved),
        rejected_by: approvers(request, &evaluation, VoteChoice::Rejected),
        decision_reason: decision_reason(request),
        decided_at: text(decided_at.as_ref()),
        required_approvers: Some(spec.required_approvers).filter(|&required| required >= 1),
        decisions: votes(request)
            .map(|vote| ApprovalDecision {
                approver: vote.approver.clone(),
                decision: vote.decision.clone(),
                reason: vote.reason.clone(),
                timestamp: text(vote.timestamp.as_ref()).unwrap_or_default(),
            })
            .collect(),
        creation_timestamp: wire::created(meta),
        labels: wire::labels(meta),
        annotations: wire::annotations(meta),
        // Requests for chaos experiments name the experiment instead of an incident.
        issue: context.issue.map(|issue| IssueName {
            namespace: issue.namespace().to_owned(),
            name: issue.name().to_owned(),
        }),
        plan: wire::non_empty(&spec.remediation_plan_ref),
        plan_state: context
            .plan
            .and_then(|plan| wire::non_empty(plan.status.as_ref()?.state.as_str())),
        fix_state: None,
        issue_title: None,
        severity: None,
        policy: wire::non_empty(&spec.policy_ref),
        rule: wire::non_empty(&spec.rule_name),
        actions: actions::requested_actions(spec, target.as_ref().or(context.target()), deployment),
        blast_radius: spec.blast_radius.as_deref().map(|radius| BlastRadius {
            affected_pods: radius.affected_pods,
            affected_services: radius.affected_services,
            affected_namespaces: radius.affected_namespaces.clone(),
            risk_level: radius.risk_level.clone(),
            description: radius.description.clone(),
        }),
        evidence: spec.evidence.as_deref().map(|evidence| ApprovalEvidence {
            ai_confidence: evidence.ai_confidence.into(),
            ai_analysis: evidence.ai_analysis.clone(),
            historical_success_rate: evidence.historical_success_rate.into(),
            previous_attempts: evidence.previous_attempts,
        }),
        confidence: confidence(request, context.insight),
        rollback: (record.as_ref().filter(|_| fix.is_some()))
            .map(|record| view::phrases(record).get(record.undo_text()))
            .or_else(|| rollback::describe(spec, context.plan)),
        expires_at: evaluation.expires_at().map(moment::format),
        expired: is_expired(request, &evaluation, now),
        withdrawn: record.as_ref().is_some_and(|record| record.is_request_withdrawn()),
        requires_sign_in: evaluation.requires_sign_in(),
        votes: votes(request)
            .map(|vote| Vote {
                approver: vote.approver.clone(),
                decision: vote.decision.clone(),
                reason: wire::non_empty(&vote.reason),
                at: text(vote.timestamp.as_ref()),
                ignored: evaluation.ignores(vote),
            })
            .collect(),
        required: count(evaluation.required()),
        given: count(evaluation.given()),
        missing: count(evaluation.required().saturating_sub(evaluation.given())),
        change_window: evaluation.has_window().then(|| ChangeWindow {
            open: evaluation.is_window_open(now),
            opens_at: evaluation.window_opens_at(now).map(moment::format),
        }),
        plan_hash: Some(current_hash(request, context)),
        state: request.current_state().to_string(),
        ..ApprovalItem::default()
    }
}

fn text(time: Option<&TimeText>) -> Option<String> {
    time.map(|time| time.as_str().to_owned())
}

fn approvers(request: &ApprovalRequest, evaluation: &Evaluation, choice: VoteChoice) -> String {
    let votes = votes_for(request, choice).filter(|vote| !evaluation.ignores(vote));
    let approvers: Vec<_> = votes.map(|vote| vote.approver.as_str()).collect();
    approvers.join(", ")
}

/// Returns the reason of the first rejection, else of the last approval.
fn decision_reason(request: &ApprovalRequest) -> String {
    let reasons = |choice| {
        let votes = votes_for(request, choice).map(|vote| &vote.reason);
        votes.filter(|reason| !reason.is_empty())
    };
    let reason = if votes_for(request, VoteChoice::Rejected).next().is_some() {
        reasons(VoteChoice::Rejected).next()
    } else {
        reasons(VoteChoice::Approved).next_back()
    };
    reason.cloned().unwrap_or_default()
}

/// Returns the confidence recorded with the request, else that of the current analysis.
fn confidence(request: &ApprovalRequest, insight: Option<&AIInsight>) -> Option<Number> {
    let recorded = request.spec.evidence.as_deref().map(|evidence| evidence.ai_confidence);
    let current = insight
        .and_then(|insight| insight.status.as_ref())
        .map(|status| status.confidence);
    let mut known = [recorded, current].into_iter().flatten();
    known.find(|&confidence| confidence > 0.0).map(Number)
}

#[cfg(test)]
mod tests;
