//! The votes on a fix.

use super::{Approval, FixRecord, FixState, Plan, StepKind, mirror, waiting::withdraw_outdated};
use crate::{
    access::principal::Principal,
    approvals::{
        approver,
        evaluate::Evaluation,
        terms::Terms,
        vote::{NewVote, VoteError},
    },
};
use jiff::Timestamp;
use opsdeck_api::{approval::Voter, fix::Suggester};
use opsdeck_resources::{
    ApprovalRequest, ApprovalState, Typed as _, approval_request::ApprovalDecision, vocabulary::VoteChoice,
};

impl FixRecord {
    /// Evaluates the votes of people. None if the fix has no request.
    pub fn evaluation(&self) -> Option<Evaluation> {
        Some(self.evaluate(self.approval.as_ref()?, false))
    }

    /// Returns whether the fix changes a limit that an admin has set for the team of a namespace.
    pub fn changes_quota(&self) -> bool {
        let mut operations = self.fix().into_iter().flat_map(|fix| &fix.operations);
        operations.any(|it| matches!(it.object.kind.as_str(), "LimitRange" | "ResourceQuota"))
    }

    /// Returns the names of the approvers, or what has taken their place. Empty without approval.
    pub fn approved_by(&self) -> String {
        let is_automatic = self.approval.as_ref().is_some_and(|approval| approval.is_automatic);
        match &self.pull_request {
            Some(pull_request) if pull_request.merged_at.is_some() => format!("the merge of {}", pull_request.url),
            _ if is_automatic => "a policy, automatically".into(),
            _ => approver::names(counted_approvals(self).into_iter().map(|vote| &*vote.approver)),
        }
    }

    /// `may_be_automatic` tells whether the limits of the installation allow what the terms allow.
    pub(super) fn evaluate(&self, approval: &Approval, may_be_automatic: bool) -> Evaluation {
        let terms = Terms {
            allows_automatic: approval.terms.allows_automatic && may_be_automatic,
            ..approval.terms.clone()
        };
        // A policy can be newer than the vote of the proposer.
        let votes = approval.votes.iter().filter(|vote| {
            vote.decision != VoteChoice::Approved.as_str() || own_proposal_refusal(self, &vote.approver).is_none()
        });
        Evaluation::new(&terms, votes, approval.requested_at)
    }
}

/// Returns the plan whose record names this request.
pub fn plan_of<'a>(request: &ApprovalRequest, plans: &'a [Plan]) -> Option<&'a Plan> {
    let mut named = plans.iter().filter(|plan| {
        let approval = plan.record.approval.as_ref();
        plan.object.namespace() == request.namespace() && approval.is_some_and(|own| own.request == request.name())
    });
    // A vote must not count for another plan than the one that the voter has read.
    named.next().filter(|_| named.next().is_none())
}

/// Refuses a vote on a request into which somebody else has written actions.
pub fn why_not_shown(plan: &Plan, shown: &ApprovalRequest) -> Option<String> {
    let is_same = mirror::request(plan).is_some_and(|own| own.spec.requested_actions == shown.spec.requested_actions);
    (!is_same).then(|| "the request was changed outside of Opsdeck; reload it".into())
}

/// Returns the record with one more vote.
pub fn vote(plan: &Plan, vote: &NewVote, by: &Principal, now: Timestamp) -> Result<FixRecord, VoteError> {
    let mut record = FixRecord::clone(&plan.record);
    let is_withdrawn = matches!(record.state(), FixState::Withdrawn | FixState::WaitingForMerge);
    let (request, approval) = match mirror::request(plan).zip(plan.record.approval.as_ref()) {
        _ if !plan.is_intact => return Err(VoteError::Withdrawn(super::waiting::CHANGED_BY_OTHERS.into())),
        Some(found) if !is_withdrawn => found,
        _ => return Err(VoteError::Withdrawn(record.phrases.get(&record.message))),
    };
    let evaluation = record.evaluate(approval, false);
    let write = vote.record_with(&request, evaluation, approval.hash.clone(), now)?;
    if vote.choice == VoteChoice::Approved
        && let Some(refusal) = own_proposal_refusal(&record, &vote.approver)
    {
        return Err(refusal);
    }
    if let Some(approval) = &mut record.approval {
        approval.votes.push(vote.decision(now));
        if let (VoteChoice::Approved, Some(fingerprint)) = (&vote.choice, &by.fingerprint) {
            approval.keys.insert(vote.approver.clone(), fingerprint.clone());
        }
    }
    record.phrases.merge(&write.phrases);
    let step = record.log(StepKind::Voted, "", now);
    (step.by, step.details) = (Some(by.clone()), write.details);
    step.details.extend(by.audit_detail());
    Ok(record)
}

/// Returns the record of a waiting fix without the approvals of revoked API keys, or None if it has
/// no such approval. A decision is final, so a fix that has one is withdrawn and proposed again.
pub fn without_revoked_keys(
    record: &FixRecord,
    is_revoked: impl Fn(&str) -> bool,
    now: Timestamp,
) -> Option<FixRecord> {
    let keys = record.approval.as_ref()?.keys.iter();
    let revoked: Vec<_> = keys
        .filter(|(_, key)| is_revoked(key))
        .map(|(approver, _)| approver)
        .collect();
    if revoked.is_empty() {
        return None;
    }
    let mut record = record.clone();
    let approval = record.approval.as_mut()?;
    if approval.state == ApprovalState::Pending {
        approval.votes.retain(|vote| !revoked.contains(&&vote.approver));
        approval.keys.retain(|approver, _| !revoked.contains(&approver));
    } else {
        withdraw_outdated(&mut record, "An API key that has approved the fix was revoked.", now);
    }
    Some(record)
}

/// Returns the record to store in place of `next`, if that would approve or start a fix while an
/// approving API key is missing. The votes stay, because the key can still appear.
pub fn held_for_missing_key(
    stored: &FixRecord,
    next: &FixRecord,
    is_missing: impl Fn(&str) -> bool,
) -> Option<FixRecord> {
    let goes_ahead = matches!(next.state(), FixState::Approved | FixState::Applying) && next.state() != stored.state();
    if !goes_ahead || !stored.approval.as_ref()?.keys.iter().any(|(_, key)| is_missing(key)) {
        return None;
    }
    let mut record = stored.clone();
    record.set_state(
        stored.state(),
        "The fix waits, because an API key that has approved it is not in the list of keys.",
    );
    Some(record)
}

/// Returns the reason why this voter cannot approve, if it is that the proposal is theirs.
pub fn own_proposal_refusal(record: &FixRecord, approver: &str) -> Option<VoteError> {
    let has_policy = (record.approval.as_ref()).is_some_and(|approval| !approval.terms.policy.is_empty());
    // A person is more than the token that their agent has: they can sign in.
    if !approver::is_person(approver) && is_proposed_by_agent_of(record, approver) {
        return Some(VoteError::AgentCredentials);
    }
    let shares_seat = (record.proposal.seat.as_ref()).is_some_and(|seat| approver::is_same_seat(seat, approver));
    if !has_policy || !(shares_seat || is_proposer(record, approver)) {
        return None;
    }
    let voter = Voter::of(approver);
    let has_created_key = record.proposal.seat.is_some() || voter.creator.is_some();
    match record.proposal.origin.person() {
        Some(proposer) if has_created_key && proposer.name != voter.name => {
            Some(VoteError::SharedProposal(proposer.name.clone()))
        }
        _ => Some(VoteError::OwnProposal),
    }
}

/// Returns whether an agent has proposed the fix with the API key or the token of this voter.
pub fn is_proposed_by_agent_of(record: &FixRecord, approver: &str) -> bool {
    record.proposal.suggested_by == Some(Suggester::Agent) && is_proposer(record, approver)
}

fn is_proposer(record: &FixRecord, approver: &str) -> bool {
    let proposer = record.proposal.origin.person().map(approver::of_principal);
    proposer.is_some_and(|proposer| approver::is_same_seat(&proposer, approver))
}

/// Returns the approvals that count.
pub fn counted_approvals(record: &FixRecord) -> Vec<&ApprovalDecision> {
    let evaluation = record.evaluation();
    let seats = evaluation.as_ref().map(Evaluation::seats).unwrap_or_default();
    let votes = record.approval.iter().flat_map(|approval| &approval.votes);
    votes.filter(|vote| seats.contains(&&*vote.approver)).collect()
}
