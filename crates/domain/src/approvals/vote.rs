//! Records votes on approval requests. `evaluate.rs` determines the outcome.

use super::{
    approver,
    evaluate::{AUTO_APPROVER, Evaluation, is_expired, rejecters, votes},
};
use crate::storage::planned_write::{ChangedBy, PlannedWrite};
use jiff::Timestamp;
use opsdeck_api::{
    Phrase, Phrased,
    approval::{Voter, voter},
    phrase,
};
use opsdeck_resources::{
    ApprovalRequest, ApprovalState, Verb, approval_request::ApprovalDecision, moment, vocabulary::VoteChoice,
};
use serde_json::{Value, json};

/// A vote to be recorded.
#[derive(Clone, Debug)]
pub struct NewVote {
    pub choice: VoteChoice,
    /// Formatted by [`approver::of_vote`].
    pub approver: String,
    pub reason: String,
    /// Hash of the plan that the voter has read. `None` stands for the plan as it was requested.
    pub plan_hash: Option<String>,
}

/// Reasons to reject a vote.
#[derive(Clone, Debug, Eq, PartialEq, Phrased, thiserror::Error)]
pub enum VoteError {
    #[error("approval is already {state}{}", by.as_ref().map(|by| phrase!(" by {by}")).unwrap_or_default())]
    AlreadyDecided {
        state: ApprovalState,
        by: Option<String>,
        at: Option<Timestamp>,
    },
    #[error("approval has expired")]
    Expired { at: Option<Timestamp> },
    #[error("{}", already_voted(approver))]
    AlreadyVoted { approver: String, at: Option<Timestamp> },
    #[error(
        "{} has already voted; an API key and a person of the same name have one vote",
        approver::describe(approver)
    )]
    NamesakeVoted { approver: String, at: Option<Timestamp> },
    #[error("the vote of {0} counts for you, too: an admin and the keys that they create have one vote")]
    SharedVote(String),
    #[error("the plan has changed since you read it; reload it and vote again (new hash: {hash})")]
    PlanChanged { hash: String },
    #[error(
        "the change is no longer the one that was requested; read it and approve with its planHash, or reject it and \
         approve a new request"
    )]
    HashRequired { hash: String },
    #[error("the fix was withdrawn: {0}")]
    Withdrawn(Phrase),
    #[error("the policy requires that another person approves your proposal")]
    OwnProposal,
    #[error(
        "the proposal of {0} counts as yours, and the policy requires another person: an admin and the keys that they \
         create have one vote; use single sign-on, or a key from `opsdeck keys add`"
    )]
    SharedProposal(String),
    #[error("the credentials of an agent cannot approve: a person must sign in, or use another API key")]
    AgentCredentials,
    #[error("the policy requires that approvers are signed-in people: use single sign-on; an API key can only reject")]
    SignInRequired,
}

fn already_voted(approver: &str) -> Phrase {
    match approver::owner(approver).is_some() {
        true => phrase!("{} has already voted; each person has one vote", voter(approver)),
        false => phrase!("{approver} has already voted with this API key"),
    }
}

/// Returns the vote that fills the seat of this approver. An approval leaves the seat to a person
/// if it does not count, or if somebody else has named its key after that person.
pub(crate) fn earlier_vote<'a>(
    request: &'a ApprovalRequest,
    evaluation: &Evaluation,
    approver: &str,
) -> Option<&'a ApprovalDecision> {
    let is_person = approver::is_person(approver);
    let yields =
        |vote: &ApprovalDecision| evaluation.ignores(vote) || approver::is_named_after(&vote.approver, approver);
    let mut votes = votes(request).filter(|vote| !(is_person && yields(vote)));
    votes.find(|vote| approver::is_same_seat(&vote.approver, approver))
}

pub fn last_voter(request: &ApprovalRequest) -> Option<ChangedBy> {
    votes(request).next_back().map(|vote| ChangedBy {
        by: voter(&vote.approver).to_owned(),
        at: time(vote),
    })
}

/// Returns the vote that records an approval without a person.
pub(crate) fn automatic_approval(reason: String, now: Timestamp) -> ApprovalDecision {
    ApprovalDecision {
        approver: AUTO_APPROVER.to_owned(),
        decision: VoteChoice::Approved.to_string(),
        reason,
        timestamp: Some(moment::format(now).as_str().into()),
    }
}

// === impl NewVote ===

impl NewVote {
    pub fn decision(&self, now: Timestamp) -> ApprovalDecision {
        ApprovalDecision {
            approver: self.approver.clone(),
            decision: self.choice.as_str().to_owned(),
            reason: self.reason.clone(),
            timestamp: Some(moment::format(now).as_str().into()),
        }
    }

    /// Returns the write that adds this vote to a request with this evaluation and plan hash.
    pub(crate) fn record_with(
        &self,
        request: &ApprovalRequest,
        evaluation: Evaluation,
        hash: String,
        now: Timestamp,
    ) -> Result<PlannedWrite, VoteError> {
        check_undecided(request, &evaluation, now)?;
        if self.choice == VoteChoice::Approved && !evaluation.accepts(&self.approver) {
            return Err(VoteError::SignInRequired);
        }
        if let Some(earlier) = earlier_vote(request, &evaluation, &self.approver) {
            let is_same_kind =
                approver::owner(&earlier.approver).is_some() == approver::owner(&self.approver).is_some();
            let (approver, at) = (earlier.approver.clone(), time(earlier));
            let [first, own] = [&earlier.approver, &self.approver].map(|it| Voter::of(it));
            let is_shared = first.name != own.name && first.creator.or(own.creator).is_some();
            return Err(match is_same_kind {
                _ if is_shared => VoteError::SharedVote(first.name.into()),
                true => VoteError::AlreadyVoted { approver, at },
                false => VoteError::NamesakeVoted { approver, at },
            });
        }
        if self.plan_hash.as_ref().is_some_and(|read| *read != hash) {
            return Err(VoteError::PlanChanged { hash });
        }

        let mut decisions: Vec<Value> = votes(request).map(|vote| json!(vote)).collect();
        decisions.push(json!(self.decision(now)));
        let status = json!({
            // `state` and `autoApproved` are required by the schema and missing before the first
            // vote.
            "state": ApprovalState::Pending.as_str(),
            "autoApproved": request.status.as_ref().is_some_and(|status| status.auto_approved),
            "decisions": decisions,
        });
        let before = progress(&evaluation);
        let after = progress(&evaluation.with_vote(&self.approver, &self.choice));
        Ok(PlannedWrite::new(Verb::PatchStatus(json!({ "status": status })))
            .with_audit_detail("decision", self.choice.as_str())
            .with_audit_detail("approver", approver::describe(&self.approver))
            .with_audit_detail("reason", &*self.reason)
            .with_audit_detail("issue", &*request.spec.issue_ref.name)
            .with_audit_detail("plan", &*request.spec.remediation_plan_ref)
            .with_audit_detail("planHash", hash)
            .with_audit_phrase("before", before)
            .with_audit_phrase("after", after))
    }
}

fn check_undecided(request: &ApprovalRequest, evaluation: &Evaluation, now: Timestamp) -> Result<(), VoteError> {
    if is_expired(request, evaluation, now) {
        let stored = request.status.as_ref().and_then(|status| status.expired_at.as_ref());
        let at = stored.map_or_else(|| evaluation.expires_at(), |at| at.parse());
        return Err(VoteError::Expired { at });
    }
    let status = request.status.clone().unwrap_or_default();
    let (by, at) = match request.current_state() {
        ApprovalState::Pending => return Ok(()),
        ApprovalState::Approved => (approver::names(evaluation.seats()), status.approved_at),
        _ => (rejecters(&status.decisions), status.rejected_at),
    };
    Err(VoteError::AlreadyDecided {
        state: request.current_state(),
        by: Some(by).filter(|by| !by.is_empty()),
        at: at.and_then(|at| at.parse()),
    })
}

fn time(vote: &ApprovalDecision) -> Option<Timestamp> {
    vote.timestamp.as_ref().and_then(|at| at.parse())
}

/// Formats the progress for the audit event.
fn progress(evaluation: &Evaluation) -> Phrase {
    let (given, required) = (evaluation.given(), evaluation.required());
    match evaluation.is_rejected() {
        true => phrase!("rejected, {given} of {required} approvals"),
        false => phrase!("{given} of {required} approvals"),
    }
}

#[cfg(test)]
mod tests;
