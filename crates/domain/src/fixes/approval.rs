//! The approval of a fix: its terms, and the votes.

use super::{FixRecord, FixState, Mode, Origin, Plan, Settings, StepKind, Terms, mirror};
use crate::{
    approvals::{
        ApprovalContext, approver,
        change_window::WindowSchedule,
        evaluate::{is_at_most, requires_sign_in},
        vote::{NewVote, VoteError},
    },
    principal::Principal,
};
use jiff::Timestamp;
use opsdeck_api::fix::Suggester;
use opsdeck_remediation::{PreparedFix, Risk, Tool};
use opsdeck_resources::{
    Action, ApprovalMode, ApprovalPolicy, Severity, Typed as _,
    approval_policy::{ApprovalMatch, ApprovalRule},
    approval_request::ApprovalDecision,
    vocabulary::VoteChoice,
};

/// Nobody may be at work when a fix is proposed. A changed object ends the request earlier.
const DEFAULT_TIMEOUT_MINUTES: i32 = 24 * 60;

/// The facts that the rules of a policy refer to.
#[derive(Debug)]
pub struct Case<'a> {
    pub record: &'a FixRecord,
    pub fix: &'a PreparedFix,
    /// For an undo, those of the fix that it undoes.
    pub actions: Vec<Action>,
    /// Of the incident and of the finding. Others can change the first one.
    pub severities: Vec<Severity>,
    /// Of the finding, from 0 to 1.
    pub confidence: f64,
    /// Of earlier fixes with the same actions, from 0 to 1.
    pub success_rate: f64,
}

/// Returns the strictest terms of the policies, or those of the mode if no rule matches.
pub fn terms(case: &Case<'_>, policies: &[&ApprovalPolicy], settings: &Settings) -> Terms {
    let of_rules = matching_rules(case, policies).into_iter();
    let of_rules = of_rules.map(|(policy, rule)| terms_of_rule(policy, rule, case));
    of_rules.reduce(combined).unwrap_or_else(|| Terms {
        policy: String::new(),
        rule: String::new(),
        required: 1,
        timeout_minutes: DEFAULT_TIMEOUT_MINUTES,
        has_window: false,
        allows_automatic: settings.mode == Mode::Auto && may_be_automatic(case) && case.fix.risk != Risk::High,
        requires_sign_in: false,
    })
}

/// Returns terms that are as strict as both. They name a rule with a change window if there is one.
pub fn combined(first: Terms, second: Terms) -> Terms {
    let rank = |terms: &Terms| {
        (
            terms.has_window,
            terms.required,
            terms.requires_sign_in,
            !terms.allows_automatic,
            !terms.policy.is_empty(),
        )
    };
    Terms {
        allows_automatic: first.allows_automatic && second.allows_automatic,
        requires_sign_in: first.requires_sign_in || second.requires_sign_in,
        required: first.required.max(second.required),
        ..if rank(&second) > rank(&first) { second } else { first }
    }
}

/// Returns whether the change window of any matching rule is closed. The terms name only one rule.
pub fn has_closed_window(case: &Case<'_>, policies: &[&ApprovalPolicy], now: Timestamp) -> bool {
    let rules = matching_rules(case, policies).into_iter();
    rules
        .filter_map(|(_, rule)| rule.change_window.as_deref())
        .any(|window| {
            let schedule = WindowSchedule::new(
                &window.timezone,
                &window.allowed_days,
                window.start_hour,
                window.end_hour,
            );
            !schedule.is_ok_and(|schedule| schedule.is_open(now))
        })
}

/// Returns the first matching rule of each policy, for each severity.
fn matching_rules<'a>(case: &Case<'_>, policies: &[&'a ApprovalPolicy]) -> Vec<(&'a ApprovalPolicy, &'a ApprovalRule)> {
    let enabled = policies.iter().copied().filter(|policy| policy.spec.enabled);
    let rules = enabled.flat_map(|policy| {
        case.severities.iter().filter_map(move |severity| {
            let mut rules = policy.spec.rules.iter();
            Some((policy, rules.find(|rule| matches(&rule.matches, case, severity))?))
        })
    });
    rules.collect()
}

fn matches(selector: &ApprovalMatch, case: &Case<'_>, severity: &Severity) -> bool {
    fn allows<T>(list: &[T], is_match: impl Fn(&T) -> bool) -> bool {
        list.is_empty() || list.iter().any(is_match)
    }
    let (proposal, problem) = (&case.record.proposal, &case.record.incident.problem);
    let objects = [&proposal.target, problem];
    allows(&selector.severities, |other| other == severity)
        && allows(&selector.action_types, |other| {
            case.actions.iter().any(|action| action.action == *other)
        })
        && allows(&selector.namespaces, |other| {
            objects.iter().any(|object| object.namespace == *other)
        })
        && allows(&selector.resource_kinds, |other| {
            objects.iter().any(|object| object.kind.eq_ignore_ascii_case(other))
        })
}

fn terms_of_rule(policy: &ApprovalPolicy, rule: &ApprovalRule, case: &Case<'_>) -> Terms {
    let mut actions = case.actions.iter();
    let is_named = actions.all(|action| rule.matches.action_types.contains(&action.action));
    let meets_conditions = rule.auto_approve_conditions.as_ref().is_none_or(|conditions| {
        case.confidence >= conditions.min_confidence
            && case.success_rate >= conditions.historical_success_rate
            && (case.severities.iter()).all(|severity| is_at_most(severity, &conditions.max_severity))
    });
    Terms {
        policy: policy.name().to_owned(),
        rule: rule.name.clone(),
        required: match rule.mode {
            ApprovalMode::Auto | ApprovalMode::Manual => 1,
            _ => rule.required_approvers.max(1),
        },
        timeout_minutes: rule.timeout_minutes,
        has_window: rule.change_window.is_some(),
        requires_sign_in: requires_sign_in(policy),
        allows_automatic: rule.mode == ApprovalMode::Auto
            && !requires_sign_in(policy)
            && meets_conditions
            && may_be_automatic(case)
            && (case.fix.risk != Risk::High || is_named),
    }
}

/// Argo CD and Flux would revert the fix, so a person chooses between it and a pull request. For
/// an alert, only the time speaks for the fix.
fn may_be_automatic(case: &Case<'_>) -> bool {
    let is_reverted = case
        .fix
        .manager
        .as_ref()
        .is_some_and(|manager| manager.tool != Tool::Helm);
    case.record.proposal.origin == Origin::Rules && !is_reverted && !case.record.incident.is_from_alert()
}

/// Returns the record with one more vote. `policy` is the one that the terms name.
pub fn vote(
    plan: &Plan,
    vote: &NewVote,
    by: &Principal,
    policy: Option<&ApprovalPolicy>,
    now: Timestamp,
) -> Result<FixRecord, VoteError> {
    let mut record = FixRecord::clone(&plan.record);
    let is_withdrawn = matches!(record.state, FixState::Withdrawn | FixState::WaitingForMerge);
    let request = match mirror::request(plan) {
        _ if !plan.is_intact => return Err(VoteError::Withdrawn(super::waiting::CHANGED_BY_OTHERS.into())),
        Some(request) if !is_withdrawn => request,
        _ => return Err(VoteError::Withdrawn(record.message)),
    };
    let context = ApprovalContext {
        policy,
        plan: Some(&plan.object),
        ..ApprovalContext::default()
    };
    let details = vote.record(&request, &context, now)?.details;
    if vote.choice == VoteChoice::Approved
        && let Some(refusal) = own_proposal_refusal(&record, &vote.approver)
    {
        return Err(refusal);
    }
    if let Some(approval) = &mut record.approval {
        approval.votes.push(vote.decision(now));
    }
    let step = record.log(StepKind::Voted, "", now);
    (step.by, step.details) = (Some(by.clone()), details);
    Ok(record)
}

/// Returns the reason why this voter cannot approve, if it is that the proposal is theirs.
pub fn own_proposal_refusal(record: &FixRecord, approver: &str) -> Option<VoteError> {
    let has_policy = (record.approval.as_ref()).is_some_and(|approval| !approval.terms.policy.is_empty());
    // A person is more than the token that their agent has: they can sign in.
    if !approver::is_person(approver) && is_proposed_by_agent_of(record, approver) {
        return Some(VoteError::AgentCredentials);
    }
    (has_policy && is_proposer(record, approver)).then_some(VoteError::OwnProposal)
}

/// Returns whether an agent has proposed the fix with the API key or the token of this voter.
pub fn is_proposed_by_agent_of(record: &FixRecord, approver: &str) -> bool {
    record.proposal.suggested_by == Some(Suggester::Agent) && is_proposer(record, approver)
}

fn is_proposer(record: &FixRecord, approver: &str) -> bool {
    let proposer = record.proposal.origin.person().map(approver::of_principal);
    proposer.is_some_and(|proposer| approver::is_same_seat(&proposer, approver))
}

/// Returns the approvals that count. A policy can be newer than a vote.
pub fn counted_approvals(record: &FixRecord) -> Vec<&ApprovalDecision> {
    let Some(approval) = &record.approval else {
        return Vec::new();
    };
    let counts = |vote: &&ApprovalDecision| {
        vote.decision == VoteChoice::Approved.as_str()
            && own_proposal_refusal(record, &vote.approver).is_none()
            && (!approval.terms.requires_sign_in || approver::is_person(&vote.approver))
    };
    approval.votes.iter().filter(counts).collect()
}
