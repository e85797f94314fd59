//! A fix before its first write: the result of the dry run, the approval, and the withdrawal.

use super::{
    Approval, Execution, FixRecord, FixState, Origin, Plan, StepKind,
    approval::{self, Case},
    incident::{Incident, Presence},
    mirror, signature,
};
use crate::approvals::{
    ApprovalContext,
    evaluate::{AUTO_APPROVER, Evaluation, Outcome, rejecters},
    vote::NewVote,
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_remediation::{PreparedFix, Refusal, Request};
use opsdeck_resources::{ActionType, ApprovalState, RemediationPlan, Severity, Typed as _, vocabulary::VoteChoice};
use serde_json::json;
use std::sync::Arc;

/// A crashing container looks healthy for some seconds after each start.
const WITHDRAWAL_DELAY: SignedDuration = SignedDuration::from_secs(15);
/// The annotations of an object may have 256 KiB, and a record also holds the undo and the proof.
const MAX_FIX_BYTES: usize = 96 * 1024;
const HASH_DIGITS: usize = 16;

pub const CHANGED_BY_OTHERS: &str = "The plan was changed outside of Opsdeck, so it does not run.";
const TOO_LARGE: &str = "The change is too large to be stored with its plan. Apply it with `opsdeck fix` or kubectl.";
const NEEDS_PERSON: &str = "The diff of this plan would show configuration to whoever may read plans. Propose its \
                            actions on the page of the incident instead.";

/// Returns the record after the dry run. `request` is the name of its ApprovalRequest.
pub fn prepared(
    record: &FixRecord,
    result: Result<PreparedFix, Refusal>,
    request: String,
    incident: &Incident<'_>,
) -> FixRecord {
    let (mut record, now) = (record.clone(), incident.now);
    let is_by_hand = record.proposal.origin == Origin::Manifest;
    let refusal = match result {
        _ if is_by_hand && shows_configuration(&record, result.as_ref().ok()) => Some((NEEDS_PERSON.to_owned(), None)),
        Ok(fix) if json!(fix).to_string().len() > MAX_FIX_BYTES => Some((TOO_LARGE.to_owned(), None)),
        Ok(fix) => {
            record.change = Some(Execution::new(fix));
            None
        }
        Err(Refusal { reason, command }) => Some((reason, command)),
    };
    let proposer = record.proposal.origin.person().cloned();
    let suggester = record.proposal.suggested_by;
    let step = record.log(StepKind::Proposed, record.title(), now);
    step.by = proposer;
    (step.details).extend(suggester.map(|suggester| ("suggestedBy".into(), suggester.as_str().into())));
    record.history = incident.history(&record.proposal);
    record.allowed_rights = incident.settings.rights_on(&record.proposal.target);
    let Some(fix) = record.fix().cloned() else {
        let (reason, command) = refusal.unwrap_or_default();
        record.command = command;
        record.end(FixState::Refused, reason, now);
        return record;
    };
    if let Some(obstacle) = incident.settings.obstacle_to(&fix) {
        record.set_state(FixState::Suggested, obstacle);
        return record;
    }
    let approval = Approval {
        request,
        hash: fix.hash().chars().take(HASH_DIGITS).collect(),
        requested_at: now,
        terms: approval::terms(&case(&record, &fix, incident), &incident.policies, incident.settings),
        votes: Vec::new(),
        state: ApprovalState::Pending,
        decided_at: None,
        is_automatic: false,
    };
    let details = [("planHash".to_owned(), approval.hash.clone())].into();
    record.log(StepKind::Requested, fix.title, now).details = details;
    record.approval = Some(approval);
    record.set_state(FixState::WaitingForApproval, WAITS_FOR_APPROVAL);
    record
}

const WAITS_FOR_APPROVAL: &str = "Nothing changes until this fix is approved.";

/// Returns the next record of a waiting fix. In the state `Applying`, the fix may start.
pub fn next(plan: &Plan, incident: &Incident<'_>) -> FixRecord {
    let (mut record, now) = (FixRecord::clone(&plan.record), incident.now);
    record.unsupported_since = match incident.presence(&record) {
        Presence::Absent | Presence::OtherRemedy => record.unsupported_since.or(Some(now)),
        Presence::Confirmed | Presence::Unconfirmed | Presence::Unknown => None,
    };
    if let Some(reason) = withdrawal(plan, &record, incident) {
        record.end(FixState::Withdrawn, reason, now);
    } else if record.allowed_rights != incident.settings.rights_on(&record.proposal.target) {
        withdraw_outdated(&mut record, "The rights or the mode of Opsdeck have changed.", now);
    } else if record.state != FixState::Suggested {
        decide(&mut record, plan, incident);
    }
    record
}

/// Ends a fix whose dry run no longer holds. A new plan takes its place.
pub fn withdraw_outdated(record: &mut FixRecord, reason: &str, now: Timestamp) {
    record.is_outdated = true;
    let reason = reason.trim_end_matches('.');
    record.end(FixState::Withdrawn, format!("{reason}. Nothing was applied."), now);
}

/// Returns the record that replaces one that somebody else has changed.
///
/// The last valid record of a waiting fix can lack a rejection, so it is not put back.
pub fn restored(plan: &Plan, now: Timestamp) -> FixRecord {
    let mut record = FixRecord::clone(&plan.record);
    if !record.is_running() && !record.has_ended() {
        record.end(FixState::Withdrawn, CHANGED_BY_OTHERS, now);
    }
    record
}

/// Returns whether a plan without a valid record claims to have one.
pub fn is_forged(plan: &RemediationPlan) -> bool {
    super::is_managed(plan) || plan.annotation(signature::RECORD).is_some()
}

/// Returns whether the record would let the author of a plan read what only Opsdeck may read.
fn shows_configuration(record: &FixRecord, fix: Option<&PreparedFix>) -> bool {
    use ActionType::{ApplyManifest, PatchConfig, RevertField, RotateSecret};
    const FIELDS: [&str; 6] = ["args", "binaryData", "command", "data", "env", "httpHeaders"];
    let reads_config_map = |action: &opsdeck_resources::Action| {
        action.action == ActionType::ReplaceCronJobTemplate
            && action.params.get("job").is_none_or(|job| job.trim().is_empty())
    };
    let mut actions = record.proposal.actions.iter();
    let mut operations = fix.into_iter().flat_map(|fix| &fix.operations);
    actions.any(|action| matches!(action.action, ApplyManifest | PatchConfig | RevertField | RotateSecret))
        || record.proposal.actions.iter().any(reads_config_map)
        || operations.any(|operation| {
            let fields = operation
                .diff
                .iter()
                .filter_map(|line| line.text.trim_start().split_once(':'));
            let is_create = matches!(operation.request, Request::Create { .. });
            is_create || fields.map(|(field, _)| field).any(|field| FIELDS.contains(&field))
        })
}

fn withdrawal(plan: &Plan, record: &FixRecord, incident: &Incident<'_>) -> Option<String> {
    let is_unsupported = |since| incident.now.duration_since(since) >= WITHDRAWAL_DELAY;
    if record.proposal.undoes.is_some() {
        None
    } else if let Some(newer) = incident.replacement_of(plan) {
        Some(format!("Replaced by {}.", newer.object.name()))
    } else if incident.have_alerts_ended() {
        Some("The alert has ended.".into())
    } else if !incident.is_open(record) {
        Some("The incident is resolved.".into())
    } else if record.unsupported_since.is_some_and(is_unsupported) {
        Some(match incident.presence(record) {
            Presence::OtherRemedy => "The cause of the problem has changed.".into(),
            _ => "The problem is gone.".into(),
        })
    } else {
        None
    }
}

fn case<'a>(record: &'a FixRecord, fix: &'a PreparedFix, incident: &Incident<'_>) -> Case<'a> {
    let finding = incident.finding();
    let of_finding = finding.map(|finding| Severity::from(finding.severity.name()));
    let of_issue = incident.issue.map(|issue| issue.spec.severity.clone());
    let mut plans = incident.plans();
    let undone = plans.find(|plan| record.proposal.undoes.as_deref() == Some(plan.object.name()));
    Case {
        record,
        actions: undone
            .map_or(&record.proposal, |plan| &plan.record.proposal)
            .actions
            .clone(),
        fix,
        severities: [of_issue.unwrap_or_default()].into_iter().chain(of_finding).collect(),
        // 0.9 as f32 is less than the 0.9 of a policy.
        confidence: finding.map_or(0.0, |finding| (f64::from(finding.confidence) * 100.0).round() / 100.0),
        success_rate: incident.success_rate(&record.proposal),
    }
}

fn decide(record: &mut FixRecord, plan: &Plan, incident: &Incident<'_>) {
    let now = incident.now;
    let current =
        (record.fix()).map(|fix| approval::terms(&case(record, fix, incident), &incident.policies, incident.settings));
    // The finding is missing for a moment, so the terms cannot be compared.
    let is_comparable =
        incident.finding().is_some() || record.proposal.origin != Origin::Rules || record.incident.is_from_alert();
    let current = current.filter(|terms| is_comparable || terms.requires_sign_in);
    if let Some((approval, current)) = record.approval.as_mut().zip(current)
        && approval.state == ApprovalState::Pending
    {
        approval.terms = approval::combined(approval.terms.clone(), current);
    }
    let Some((evaluation, rejected_by)) = evaluate(record, plan, incident) else {
        return;
    };
    let has_window = record
        .approval
        .as_ref()
        .is_some_and(|approval| approval.terms.has_window);
    if has_window && !evaluation.has_window() && !evaluation.is_rejected() {
        return withdraw_outdated(
            record,
            "The policy no longer has the change window of this request.",
            now,
        );
    }
    let hold = hold(record, &evaluation, incident);
    let state = match evaluation.outcome(now) {
        Outcome::Rejected => {
            set_decision(record, ApprovalState::Rejected, now);
            return record.end(FixState::Rejected, format!("Rejected by {rejected_by}."), now);
        }
        Outcome::Expired => {
            set_decision(record, ApprovalState::Expired, now);
            return record.end(FixState::Expired, "The fix was not approved in time.", now);
        }
        Outcome::Pending => match automatic_refusal(plan, incident).or(hold.clone()) {
            _ if !allows_automatic(record) => {
                return record.set_state(FixState::WaitingForApproval, WAITS_FOR_APPROVAL);
            }
            Some(refusal) => return record.set_state(FixState::WaitingForApproval, refusal),
            None => {
                approve_automatically(record, now);
                ApprovalState::Approved
            }
        },
        Outcome::WaitingForWindow => ApprovalState::Pending,
        Outcome::Approved { .. } => ApprovalState::Approved,
    };
    set_decision(record, state, now);
    match hold {
        Some(reason) => {
            record.set_state(FixState::Approved, reason);
            record.until = evaluation.window_opens_at(now);
        }
        None => record.set_state(FixState::Applying, "Applying the change."),
    }
}

/// Evaluates the votes of the record, never those of the stored request.
fn evaluate(record: &FixRecord, plan: &Plan, incident: &Incident<'_>) -> Option<(Evaluation, String)> {
    let mut request = mirror::request(&Plan {
        record: Arc::new(record.clone()),
        ..plan.clone()
    })?;
    // A policy can be newer than the vote of the proposer.
    let votes = &mut request.status.as_mut()?.decisions;
    votes
        .retain(|vote| vote.decision != "approved" || approval::own_proposal_refusal(record, &vote.approver).is_none());
    let mut policies = incident.policies.iter().copied();
    let context = ApprovalContext {
        policy: policies.find(|policy| policy.name() == request.spec.policy_ref),
        ..ApprovalContext::default()
    };
    let rejected_by = rejecters(&request);
    Some((Evaluation::new(&request, &context), rejected_by))
}

/// Tells why an approved fix cannot start yet.
fn hold(record: &FixRecord, evaluation: &Evaluation, incident: &Incident<'_>) -> Option<String> {
    let is_closed = |fix| approval::has_closed_window(&case(record, fix, incident), &incident.policies, incident.now);
    if let Some(freeze) = record.freeze(&incident.freezes, incident.namespace) {
        Some(freeze)
    } else if !evaluation.is_window_open(incident.now) || record.fix().is_some_and(is_closed) {
        Some("The fix waits for the change window of the policy.".into())
    } else if let Some(other) = incident.running_on_objects_of(record) {
        Some(format!(
            "The fix waits for {}, which changes the same object.",
            other.object.name()
        ))
    } else if incident.observed.is_none() {
        Some("The fix waits until Opsdeck can read the cluster.".into())
    } else if record.unsupported_since.is_some() {
        Some("The fix waits, because the diagnosis does not call for it at present.".into())
    } else {
        None
    }
}

fn allows_automatic(record: &FixRecord) -> bool {
    (record.approval.as_ref()).is_some_and(|approval| approval.terms.allows_automatic)
}

/// Tells why a fix that its terms would let run needs a person.
fn automatic_refusal(plan: &Plan, incident: &Incident<'_>) -> Option<String> {
    let limit = incident.settings.max_automatic_per_hour;
    if incident.is_escalated() {
        Some("Two fixes had no lasting effect, so a person must approve this one.".into())
    } else if incident.lacks_plan_before(plan) {
        Some("An earlier plan of the incident is missing or invalid, so a person must approve this one.".into())
    } else if incident.automatic_in_last_hour() >= limit as usize {
        Some(format!(
            "The limit of {limit} automatic fixes per hour is reached. A person can approve this one."
        ))
    } else if incident.presence(&plan.record) != Presence::Confirmed {
        Some("The diagnosis does not confirm the problem at present, so a person must approve the fix.".into())
    } else {
        None
    }
}

fn approve_automatically(record: &mut FixRecord, now: Timestamp) {
    let Some(approval) = &mut record.approval else { return };
    let reason = match approval.terms.policy.as_str() {
        "" => "Opsdeck runs in the mode auto".to_owned(),
        policy => format!("The rule {} of the policy {policy} allows it", approval.terms.rule),
    };
    let vote = NewVote {
        choice: VoteChoice::Approved,
        approver: AUTO_APPROVER.to_owned(),
        reason,
        plan_hash: None,
    };
    approval.votes.push(vote.decision(now));
    approval.is_automatic = true;
}

fn set_decision(record: &mut FixRecord, state: ApprovalState, now: Timestamp) {
    if let Some(approval) = &mut record.approval
        && approval.state == ApprovalState::Pending
        && state != ApprovalState::Pending
    {
        (approval.state, approval.decided_at) = (state, Some(now));
    }
}
