//! Evaluation of approval requests: quorum, automatic approval, change window and expiry.
//! Pure functions of the stored objects and the current time.

use super::{
    ApprovalContext, approver,
    change_window::{InvalidWindow, WindowSchedule},
};
use crate::fixes;
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::policy;
use opsdeck_resources::{
    ApprovalMode, ApprovalRequest, ApprovalState, Issue, Severity, Typed,
    approval_policy::{ApprovalRule, AutoApproveConditions},
    approval_request::ApprovalDecision,
    vocabulary::VoteChoice,
};

/// Approver name of approvals that a policy rule gives without a person.
pub const AUTO_APPROVER: &str = "auto-policy";

/// The votes on an undecided request and the rule that applies to it.
#[derive(Clone, Debug)]
pub struct Evaluation {
    created: Timestamp,
    /// Counts only while the change window is open.
    timeout: SignedDuration,
    required: usize,
    requires_sign_in: bool,
    /// Of all approving votes, also of those that do not count.
    approvers: Vec<String>,
    rejected: bool,
    auto_approved: bool,
    window: Option<Result<WindowSchedule, InvalidWindow>>,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Outcome {
    Pending,
    /// Has its approvals, but the change window is closed.
    WaitingForWindow,
    Approved {
        /// Approved by the rule's own conditions instead of people.
        automatic: bool,
    },
    Rejected,
    Expired,
}

// === impl Evaluation ===

impl Evaluation {
    /// Without its policy rule, a request has no change window and no automatic approval.
    pub fn new(request: &ApprovalRequest, context: &ApprovalContext<'_>) -> Self {
        let rule = context.policy.and_then(|policy| {
            let mut rules = policy.spec.rules.iter();
            rules.find(|rule| rule.name == request.spec.rule_name)
        });
        let window = rule.and_then(|rule| rule.change_window.as_deref());
        // The terms of a fix are in its record, and the request only repeats them.
        let rule = rule.filter(|_| !fixes::is_managed(request));
        let policy = context.policy.filter(|_| !fixes::is_managed(request));
        let mut evaluation = Self {
            created: request.created().unwrap_or(Timestamp::UNIX_EPOCH),
            timeout: SignedDuration::from_mins(request.spec.timeout_minutes.into()),
            required: required_approvals(request, rule),
            requires_sign_in: requires_sign_in(request) || policy.is_some_and(requires_sign_in),
            approvers: votes_for(request, VoteChoice::Approved)
                .map(|vote| vote.approver.clone())
                .collect(),
            rejected: votes_for(request, VoteChoice::Rejected).next().is_some(),
            auto_approved: rule.is_some_and(|rule| is_auto_approved(rule, request, context.issue)),
            window: window.map(|window| {
                WindowSchedule::new(
                    &window.timezone,
                    &window.allowed_days,
                    window.start_hour,
                    window.end_hour,
                )
            }),
        };
        // A decision is final, also one from before the requirement, or by the operator.
        if request.current_state() == ApprovalState::Approved && !evaluation.has_quorum() {
            evaluation.requires_sign_in = false;
        }
        evaluation
    }

    pub fn outcome(&self, now: Timestamp) -> Outcome {
        let is_expired = self.deadline().is_some_and(|deadline| deadline <= now);
        if self.rejected {
            Outcome::Rejected
        } else if !self.has_approval() {
            if is_expired { Outcome::Expired } else { Outcome::Pending }
        } else if self.is_window_open(now) {
            Outcome::Approved {
                automatic: !self.has_quorum(),
            }
        } else if is_expired && matches!(self.window, Some(Err(_))) {
            // The window never opens, so the request would stay pending forever.
            Outcome::Expired
        } else {
            Outcome::WaitingForWindow
        }
    }

    /// Number of approvals required.
    pub fn required(&self) -> usize {
        self.required
    }

    /// Number of approvals that count.
    pub fn given(&self) -> usize {
        self.seats().len()
    }

    /// Returns the approvers that count, one for each seat.
    pub fn seats(&self) -> Vec<&str> {
        let approvers = self.approvers.iter().map(String::as_str);
        let accepted: Vec<_> = approvers.filter(|approver| self.accepts(approver)).collect();
        approver::seats(&accepted)
    }

    pub fn requires_sign_in(&self) -> bool {
        self.requires_sign_in
    }

    /// Returns whether an approval of this approver can count.
    pub fn accepts(&self, approver: &str) -> bool {
        !self.requires_sign_in || approver::is_person(approver)
    }

    /// Returns whether the vote is an approval that cannot count.
    pub fn ignores(&self, vote: &ApprovalDecision) -> bool {
        vote.decision == VoteChoice::Approved.as_str() && !self.accepts(&vote.approver)
    }

    pub fn is_rejected(&self) -> bool {
        self.rejected
    }

    /// Returns the evaluation with one more vote.
    #[must_use]
    pub fn with_vote(mut self, approver: &str, choice: &VoteChoice) -> Self {
        match choice {
            VoteChoice::Approved => self.approvers.push(approver.to_owned()),
            _ => self.rejected = true,
        }
        self
    }

    /// Returns when the request expires without further votes. `None` if it will not expire within
    /// ten years.
    pub fn expires_at(&self) -> Option<Timestamp> {
        let waits_for_window = self.has_approval() && !matches!(self.window, Some(Err(_)));
        if self.rejected || waits_for_window {
            None
        } else {
            self.deadline()
        }
    }

    /// Returns the next time after `now` at which the outcome or the change window can change
    /// without a vote.
    pub fn next_change(&self, now: Timestamp) -> Option<Timestamp> {
        let window = self.valid_window().and_then(|window| window.next_change(now));
        [window, self.expires_at()]
            .into_iter()
            .flatten()
            .filter(|time| *time > now)
            .min()
    }

    /// Returns the reason why the change window never opens.
    pub fn invalid_window(&self) -> Option<&InvalidWindow> {
        self.window.as_ref()?.as_ref().err()
    }

    pub fn has_window(&self) -> bool {
        self.window.is_some()
    }

    pub fn is_window_open(&self, now: Timestamp) -> bool {
        match &self.window {
            None => true,
            Some(window) => window.as_ref().is_ok_and(|window| window.is_open(now)),
        }
    }

    /// Returns when the change window opens, if it is closed now.
    pub fn window_opens_at(&self, now: Timestamp) -> Option<Timestamp> {
        self.valid_window()
            .filter(|window| !window.is_open(now))?
            .opens_after(now)
    }

    fn deadline(&self) -> Option<Timestamp> {
        match self.valid_window() {
            Some(window) => window.add_open_time(self.created, self.timeout),
            None => self.created.checked_add(self.timeout).ok(),
        }
    }

    fn valid_window(&self) -> Option<&WindowSchedule> {
        self.window.as_ref()?.as_ref().ok()
    }

    fn has_quorum(&self) -> bool {
        self.given() >= self.required
    }

    fn has_approval(&self) -> bool {
        self.has_quorum() || (self.auto_approved && !self.requires_sign_in)
    }
}

/// Returns whether the request has expired, even if the stored state is still pending.
pub fn is_expired(request: &ApprovalRequest, evaluation: &Evaluation, now: Timestamp) -> bool {
    match request.current_state() {
        ApprovalState::Expired => true,
        ApprovalState::Pending => evaluation.outcome(now) == Outcome::Expired,
        _ => false,
    }
}

pub(super) fn votes(request: &ApprovalRequest) -> impl DoubleEndedIterator<Item = &ApprovalDecision> {
    request.status.iter().flat_map(|status| &status.decisions)
}

pub(super) fn votes_for(
    request: &ApprovalRequest,
    choice: VoteChoice,
) -> impl DoubleEndedIterator<Item = &ApprovalDecision> {
    votes(request).filter(move |vote| vote.decision == choice.as_str())
}

/// Returns the names of the voters who rejected the request, separated by commas.
pub(crate) fn rejecters(request: &ApprovalRequest) -> String {
    approver::names(votes_for(request, VoteChoice::Rejected).map(|vote| &*vote.approver))
}

/// Returns whether a policy or a request lets only signed-in people approve.
pub fn requires_sign_in(object: &impl Typed) -> bool {
    policy::requires_sign_in(object.annotation(policy::REQUIRE_SIGN_IN))
}

fn required_approvals(request: &ApprovalRequest, rule: Option<&ApprovalRule>) -> usize {
    match rule.map(|rule| &rule.mode) {
        Some(ApprovalMode::Auto | ApprovalMode::Manual) => 1,
        _ => usize::try_from(request.spec.required_approvers).unwrap_or(0).max(1),
    }
}

fn is_auto_approved(rule: &ApprovalRule, request: &ApprovalRequest, issue: Option<&Issue>) -> bool {
    let (ApprovalMode::Auto, Some(conditions), Some(issue)) = (&rule.mode, &rule.auto_approve_conditions, issue) else {
        return false;
    };
    let AutoApproveConditions {
        min_confidence,
        max_severity,
        historical_success_rate,
    } = conditions;
    let evidence = request.spec.evidence.as_deref().cloned().unwrap_or_default();
    evidence.ai_confidence >= *min_confidence
        && evidence.historical_success_rate >= *historical_success_rate
        && is_at_most(&issue.spec.severity, max_severity)
}

/// `Severity` orders from critical to low.
pub(crate) fn is_at_most(severity: &Severity, max: &Severity) -> bool {
    severity.is_known() && max.is_known() && severity >= max
}

#[cfg(test)]
mod tests;
