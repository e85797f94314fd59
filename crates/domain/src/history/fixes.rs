//! The events of a fix, from its proposal to its undo.

use super::Draft;
use crate::{
    approvals::evaluate::{AUTO_APPROVER, votes},
    fixes::{self, FixRecord, FixState, Step, StepKind, view},
    masking,
};
use jiff::Timestamp;
use opsdeck_api::{
    approval::voter,
    history::{EventActor, EventFix, FixStep, Happening, IncidentEvent},
    phrase,
};
use opsdeck_resources::{
    ApprovalRequest, ApprovalState, RemediationPlan, Typed as _, shared::TimeText, vocabulary::VoteChoice,
};

pub(super) fn add_plan(draft: &mut Draft, plan: &RemediationPlan, requests: &[&ApprovalRequest]) {
    let mut steps = Steps {
        draft,
        fix: EventFix {
            namespace: plan.namespace().to_owned(),
            name: plan.name().to_owned(),
            ..EventFix::default()
        },
    };
    match fixes::outline(plan) {
        Some(record) => steps.add_record(&record),
        None => steps.add_without_record(plan, requests),
    }
}

struct Steps<'a> {
    draft: &'a mut Draft,
    fix: EventFix,
}

impl Steps<'_> {
    fn add(&mut self, at: Timestamp, actor: EventActor, step: FixStep) -> &mut IncidentEvent {
        let fix = self.fix.clone();
        let event = self.draft.add(at, actor, Happening::Fix { step, fix });
        event.machinery = step == FixStep::ApprovalRequested;
        event
    }

    fn add_record(&mut self, record: &FixRecord) {
        let (phrases, title) = (view::phrases(record), record.title());
        self.fix.title = phrases.get(&title);
        let is_automatic = record.approval.as_ref().is_some_and(|approval| approval.is_automatic);
        let mut is_applied = false;
        for step in &record.steps {
            // Until its first operation, a fix can lose the approval of a policy again.
            if is_automatic && !is_applied && step.kind == StepKind::Applied {
                self.add(step.at, EventActor::OPSDECK, FixStep::Approved);
            }
            let Some(kind) = fix_step(step, record) else { continue };
            let actor = step
                .by
                .as_ref()
                .map_or(EventActor::OPSDECK, |by| EventActor::person(&by.name));
            let event = self.add(step.at, actor, kind);
            if step.kind == StepKind::Voted {
                event.note = step.details.get("reason").cloned().unwrap_or_default();
            } else if step.text != title {
                // The error of a dry run can quote the values of the fix.
                event.detail = phrases.get(&masking::without_values(&step.text));
            }
            // The first operation stands for the fix, and the undone fix for the end of its undo.
            let ends_undo = kind == FixStep::Completed && record.proposal.undoes.is_some();
            event.machinery |= ends_undo || (kind == FixStep::Applied && is_applied);
            is_applied |= kind == FixStep::Applied;
        }
    }

    /// Adds a plan of the ChatCLI operator, whose votes are in its approval request.
    fn add_without_record(&mut self, plan: &RemediationPlan, requests: &[&ApprovalRequest]) {
        let actions: Vec<_> = plan.spec.actions.iter().map(|action| action.action.as_str()).collect();
        self.fix.title = if actions.is_empty() {
            phrase!("Attempt {}", plan.spec.attempt)
        } else {
            phrase!("{}", actions.join(", "))
        };
        self.add(plan.created_or_zero(), EventActor::external(""), FixStep::Proposed);
        for request in requests {
            if request.namespace() == plan.namespace() && request.spec.remediation_plan_ref == plan.name() {
                self.add_request(request);
            }
        }
        let Some(status) = &plan.status else { return };
        if let Some(at) = status.started_at {
            self.add(at, EventActor::external(""), FixStep::Applied);
        }
        if let Some((at, step)) = status.completed_at.zip(ending(fixes::state(plan))) {
            self.add(at, EventActor::external(""), step).detail = status.result.as_str().into();
        }
    }

    fn add_request(&mut self, request: &ApprovalRequest) {
        self.add(
            request.created_or_zero(),
            EventActor::external(""),
            FixStep::ApprovalRequested,
        );
        for vote in votes(request) {
            let Some(at) = vote.timestamp.as_ref().and_then(TimeText::parse) else {
                continue;
            };
            let actor = match vote.approver.as_str() {
                AUTO_APPROVER => EventActor::external(""),
                approver => EventActor::person(voter(approver)),
            };
            self.add(at, actor, vote_step(&vote.decision))
                .note
                .clone_from(&vote.reason);
        }
        let expired_at = request
            .status
            .as_ref()
            .and_then(|status| status.expired_at.as_ref()?.parse());
        if let (ApprovalState::Expired, Some(at)) = (request.current_state(), expired_at) {
            self.add(at, EventActor::external(""), FixStep::Expired);
        }
    }
}

/// Returns None for the end after a rejecting vote, which would repeat that vote.
fn fix_step(step: &Step, record: &FixRecord) -> Option<FixStep> {
    let vote = |step: &Step| vote_step(step.details.get("decision").map_or("", String::as_str));
    let is_rejection = |step: &Step| step.kind == StepKind::Voted && vote(step) == FixStep::Rejected;
    match step.kind {
        StepKind::Proposed => Some(FixStep::Proposed),
        StepKind::Requested => Some(FixStep::ApprovalRequested),
        StepKind::Voted => Some(vote(step)),
        StepKind::PullRequestOpened => Some(FixStep::PullRequestOpened),
        StepKind::PullRequestRefused => Some(FixStep::PullRequestRefused),
        StepKind::PullRequestMerged => Some(FixStep::PullRequestMerged),
        StepKind::Applied => Some(FixStep::Applied),
        StepKind::Reverted => Some(FixStep::Reverted),
        StepKind::Ended(FixState::Rejected) if record.steps.iter().any(is_rejection) => None,
        StepKind::Ended(FixState::Inconclusive) if record.has_contained => Some(FixStep::Contained),
        StepKind::Ended(FixState::Undone) if record.proposal.undoes.is_some() => Some(FixStep::Completed),
        StepKind::Ended(state) => ending(state),
    }
}

/// Returns None for a state in which a fix has not ended.
fn ending(state: FixState) -> Option<FixStep> {
    use FixState as F;
    match state {
        F::Fixed => Some(FixStep::Completed),
        F::Inconclusive => Some(FixStep::Inconclusive),
        F::Failed => Some(FixStep::Failed),
        F::Undone => Some(FixStep::Undone),
        F::Refused => Some(FixStep::Refused),
        F::Rejected => Some(FixStep::Rejected),
        F::Expired => Some(FixStep::Expired),
        F::Withdrawn => Some(FixStep::Withdrawn),
        F::Preparing
        | F::Suggested
        | F::WaitingForApproval
        | F::Approved
        | F::WaitingForMerge
        | F::Applying
        | F::Verifying
        | F::Undoing => None,
    }
}

fn vote_step(decision: &str) -> FixStep {
    if decision == VoteChoice::Rejected.as_str() {
        FixStep::Rejected
    } else {
        FixStep::Approved
    }
}
