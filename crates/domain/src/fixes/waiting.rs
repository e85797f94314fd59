//! A fix before its first write: the result of the dry run, the approval, and the withdrawal.

use super::{
    Approval, Execution, FixRecord, FixState, FixSubject, Origin, Plan, PolicySet, StepKind, gate,
    incident::{Incident, OUT_OF_SCOPE, Presence},
    view,
};
use crate::{
    approvals::{
        evaluate::{Outcome, rejecters},
        vote::automatic_approval,
    },
    formats::text::{shorten, typed_line},
    storage::stored::keys,
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{
    Phrase,
    fix::{Suggester, WAITS_FOR_APPROVAL},
    phrase,
};
use opsdeck_remediation::{PreparedFix, Refusal, Request};
use opsdeck_resources::{ActionType, ApprovalState, RemediationPlan, StringMap, Typed as _, vocabulary::VoteChoice};
use serde_json::json;

/// A crashing container looks healthy for some seconds after each start.
const WITHDRAWAL_DELAY: SignedDuration = SignedDuration::from_secs(15);
/// The annotations of an object may have 256 KiB, and a record also holds the undo and the proof.
const MAX_FIX_BYTES: usize = 96 * 1024;
const MAX_REASON_CHARS: usize = 300;
const HASH_DIGITS: usize = 16;
const MAX_UNFINISHED_DRY_RUNS: u32 = 3;

pub const CHANGED_BY_OTHERS: &str = "The fix was changed outside of Opsdeck, so it does not run.";
pub const ENDS_AUTHENTICATION: &str = "Opsdeck does not propose to switch authentication off. Give the refused client \
                                       a credential, or propose these actions yourself.";
const TOO_LARGE: &str = "The change is too large to be stored with its plan. Apply it with `opsdeck fix` or kubectl.";
const NEEDS_PERSON: &str = "The diff of this plan would show configuration to whoever may read plans. Propose its \
                            actions on the page of the incident instead.";

/// Returns the record to store before a dry run. It has ended if earlier dry runs never finished.
pub fn before_dry_run(record: &FixRecord, now: Timestamp) -> FixRecord {
    let mut record = record.clone();
    if record.unfinished_dry_runs >= MAX_UNFINISHED_DRY_RUNS {
        let message = phrase!(
            "Opsdeck has stopped {} times during the dry run of this fix, so the fix is set \
             aside. The log of the server has the reason.",
            MAX_UNFINISHED_DRY_RUNS
        );
        record.end(FixState::Refused, message, now);
    } else {
        record.unfinished_dry_runs += 1;
    }
    record
}

/// Returns the record after the dry run. `request` is the name of its ApprovalRequest.
pub fn prepared(
    record: &FixRecord,
    result: Result<PreparedFix, Refusal>,
    request: String,
    incident: &Incident<'_>,
) -> FixRecord {
    let (mut record, now) = (record.clone(), incident.now);
    record.unfinished_dry_runs = 0;
    // Only a runbook of Opsdeck's namespace has a namespace in its name.
    let is_of_admin = record.proposal.runbook.as_ref().is_some_and(|name| name.contains('/'));
    // Without a finding, the author of an Issue, an Anomaly or an alert has chosen the target.
    let is_trusted = is_of_admin && incident.finding().is_some();
    let is_by_hand = record.proposal.origin == Origin::Manifest && !is_trusted;
    let is_own = record.proposal.is_by_opsdeck() || record.proposal.suggested_by == Some(Suggester::Model);
    // A withdrawal would come after the proposal of a run or an agent has replaced the waiting one.
    // Opsdeck would propose a withdrawn fix again, because only the dry run shows each held object.
    let is_final = !record.proposal.is_by_opsdeck() || result.as_ref().is_ok_and(|it| it.is_held);
    let result = match incident.stop(&record.proposal, result.as_ref().ok()) {
        Some(reason) if is_final => Err(Refusal::new(reason)),
        _ => result,
    };
    let refusal = match result {
        _ if is_by_hand && shows_configuration(&record, result.as_ref().ok()) => {
            Some((Phrase::from(NEEDS_PERSON), None))
        }
        Ok(fix) if fix.ends_authentication && is_own => Some((Phrase::from(ENDS_AUTHENTICATION), None)),
        Ok(fix) if json!(fix).to_string().len() > MAX_FIX_BYTES => Some((Phrase::from(TOO_LARGE), None)),
        Ok(fix) => {
            record.change = Some(Execution::new(fix));
            None
        }
        Err(Refusal { reason, command, .. }) => Some((reason, command)),
    };
    let proposer = record.proposal.origin.person().cloned();
    let suggester = record.proposal.suggested_by;
    let step = record.log(StepKind::Proposed, record.title(), now);
    step.by = proposer;
    (step.details).extend(suggester.map(|suggester| ("suggestedBy".into(), suggester.as_str().into())));
    record.history = incident.history(&record.proposal).map(|text| record.phrases.add(text));
    record.allowed_rights = incident.settings.rights_on(&record.proposal.target);
    let Some(fix) = record.fix().cloned() else {
        let (reason, command) = refusal.unwrap_or_default();
        record.command = command;
        record.end(FixState::Refused, reason, now);
        return record;
    };
    record = incident.with_remarks(record);
    if let Some(obstacle) = incident.settings.obstacle_to(&fix) {
        record.set_state(FixState::Suggested, obstacle);
        return record;
    }
    let approval = Approval {
        request,
        hash: fix.hash().chars().take(HASH_DIGITS).collect(),
        requested_at: now,
        terms: incident.terms(&record, &fix),
        policies: Some(PolicySet::of(incident, &record, &fix)),
        votes: Vec::new(),
        state: ApprovalState::Pending,
        decided_at: None,
        is_automatic: false,
        is_suspended: false,
        keys: StringMap::new(),
    };
    let details = [("planHash".to_owned(), approval.hash.clone())].into();
    record.log(StepKind::Requested, fix.title, now).details = details;
    record.approval = Some(approval);
    record.set_state(FixState::WaitingForApproval, WAITS_FOR_APPROVAL);
    record
}

/// Tells why a fix waits for a person, although its terms allow an automatic approval.
pub(super) fn why_not_automatic(record: &FixRecord) -> Option<&str> {
    let has_reason = record.state() == FixState::WaitingForApproval && record.approval.as_ref()?.is_suspended;
    has_reason.then_some(&record.message)
}

/// Returns the next record of a waiting fix. In the state `Applying`, the fix may start.
pub fn next(plan: &Plan, incident: &Incident<'_>) -> FixRecord {
    let (mut record, now) = (FixRecord::clone(&plan.record), incident.now);
    record.unsupported_since = match incident.presence(&record) {
        Presence::Absent | Presence::OtherRemedy => record.unsupported_since.or(Some(now)),
        Presence::Confirmed | Presence::Unconfirmed | Presence::Unknown => None,
    };
    // A vote can wait for the controller until the fix is outdated too. Only the rejection keeps
    // Opsdeck from proposing the change again, so it comes first.
    if let Some(message) = record.rejection() {
        reject(&mut record, message, now);
    } else if let Some(reason) = withdrawal(plan, &record, incident) {
        record.end(FixState::Withdrawn, reason, now);
    } else if let Some(repair) = incident.repair_since(&record) {
        withdraw_outdated(&mut record, repair.describe(), now);
        // A person's fix would be renewed even if the repair works.
        record.is_outdated = record.proposal.is_by_opsdeck();
    } else if !record.is_revert() && record.allowed_rights != incident.settings.rights_on(&record.proposal.target) {
        withdraw_outdated(&mut record, "The rights or the mode of Opsdeck have changed.", now);
    } else {
        record = incident.with_remarks(record);
        if record.state() != FixState::Suggested {
            decide(&mut record, plan, incident);
        }
    }
    record
}

/// Ends a fix whose dry run no longer holds. A new plan takes its place.
pub fn withdraw_outdated(record: &mut FixRecord, reason: impl Into<Phrase>, now: Timestamp) {
    record.is_outdated = true;
    let reason = reason.into().into_sentence();
    record.end(FixState::Withdrawn, phrase!("{} Nothing was applied.", reason), now);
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
    crate::storage::object::is_managed(plan) || plan.annotation(keys::FIX).is_some()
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

fn withdrawal(plan: &Plan, record: &FixRecord, incident: &Incident<'_>) -> Option<Phrase> {
    let is_unsupported = |since| incident.now.duration_since(since) >= WITHDRAWAL_DELAY;
    let is_certain_revert = record.proposal.revert.as_ref().is_some_and(|it| it.doubt().is_none());
    if record.proposal.undoes.is_some() {
        None
    } else if let Some(newer) = incident.replacement_of(plan) {
        Some(phrase!("Replaced by {}.", newer.object.name()))
    } else if incident.have_alerts_ended() {
        Some("The alert has resolved.".into())
    } else if is_certain_revert && incident.continues_elsewhere(record) {
        incident.stop(&record.proposal, record.fix())
    } else if incident.subject_of(record).and_then(FixSubject::superseded).is_some() {
        Some("Another incident has replaced this one.".into())
    } else if !incident.is_open(record) {
        Some("The incident is resolved.".into())
    } else if !incident.is_in_scope(&record.proposal) {
        Some(OUT_OF_SCOPE.into())
    } else if let Some(hold) = incident.stop(&record.proposal, record.fix()) {
        Some(hold)
    } else if record.unsupported_since.is_some_and(is_unsupported) {
        Some(match incident.presence(record) {
            Presence::OtherRemedy => "The evidence no longer supports this fix.".into(),
            _ => "The problem is gone.".into(),
        })
    } else {
        None
    }
}

fn decide(record: &mut FixRecord, plan: &Plan, incident: &Incident<'_>) {
    let now = incident.now;
    if incident.update_terms(record).is_err() {
        let reason = "The policy no longer has the change window of this request.";
        return withdraw_outdated(record, reason, now);
    }
    let Some((approval, of_people)) = record.approval.as_ref().zip(record.evaluation()) else {
        return;
    };
    let clearance = incident.clear(record, of_people.is_window_open(now));
    let obstacle = gate::automatic_refusal(plan, record, incident).or(clearance.as_ref().err().cloned());
    let state = match record.evaluate(approval, obstacle.is_none()).outcome(now) {
        Outcome::Rejected => {
            let message = rejection(approval);
            return reject(record, message, now);
        }
        Outcome::Expired => {
            set_decision(record, ApprovalState::Expired, now);
            return record.end(FixState::Expired, "The fix was not approved in time.", now);
        }
        Outcome::Pending => {
            let message = obstacle.filter(|_| approval.terms.allows_automatic);
            (record.approval.iter_mut()).for_each(|approval| approval.is_suspended = message.is_some());
            return record.set_state(
                FixState::WaitingForApproval,
                message
                    .or(record.why_policy_asks_again())
                    .or(record.why_asked_again())
                    .unwrap_or(WAITS_FOR_APPROVAL.into()),
            );
        }
        Outcome::WaitingForWindow => ApprovalState::Pending,
        Outcome::Approved { automatic } => {
            if automatic {
                approve_automatically(record, now);
            }
            ApprovalState::Approved
        }
    };
    set_decision(record, state, now);
    match clearance {
        Err(reason) => {
            record.set_state(FixState::Approved, reason);
            record.until = of_people.window_opens_at(now);
        }
        Ok(clearance) => record.start(clearance),
    }
}

fn reject(record: &mut FixRecord, message: Phrase, now: Timestamp) {
    set_decision(record, ApprovalState::Rejected, now);
    record.end(FixState::Rejected, message, now);
}

impl FixRecord {
    /// Describes the rejecting votes. They are stored a moment before the controller ends the fix.
    pub(super) fn rejection(&self) -> Option<Phrase> {
        let approval = self.approval.as_ref()?;
        self.evaluation()?.is_rejected().then(|| rejection(approval))
    }
}

fn rejection(approval: &Approval) -> Phrase {
    let by = rejecters(&approval.votes);
    let mut rejections = approval
        .votes
        .iter()
        .filter(|it| it.decision == VoteChoice::Rejected.as_str());
    match rejections.find(|it| !it.reason.trim().is_empty()) {
        Some(vote) => {
            let reason = shorten(&typed_line(&view::masked(&vote.reason)), MAX_REASON_CHARS);
            phrase!("Rejected by {}: “{}”", by, reason)
        }
        None => phrase!("Rejected by {}.", by),
    }
}

fn approve_automatically(record: &mut FixRecord, now: Timestamp) {
    let Some(approval) = &mut record.approval else { return };
    let reason = match approval.terms.policy.as_str() {
        "" => "Opsdeck runs in the mode auto".to_owned(),
        policy if policy.contains('/') => format!("The policy {policy} has no objection to an automatic approval"),
        policy => format!("The rule {} of the policy {policy} allows it", approval.terms.rule),
    };
    approval.votes.push(automatic_approval(reason, now));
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
