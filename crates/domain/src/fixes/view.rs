//! A fix as the API shows it, with credentials masked.

use super::{Execution, FixRecord, FixState, Plan, approval::own_proposal_refusal, mirror, record::undo_title};
use crate::{
    access::principal::Principal,
    approvals::{
        approver,
        vote::{VoteError, earlier_vote},
    },
    formats::text::typed_line,
    masking::{self, Credentials, MASK, is_sensitive_name, is_sensitive_variable},
};
use jiff::SignedDuration;
use opsdeck_api::{
    Phrase, Phrases,
    approval::{ApprovalDiff, Voter, voter},
    fix::{Fix, FixApproval, FixOperation, GitOps},
    phrase,
    remark::FixEffect,
};
use opsdeck_diagnosis::ResourceRef;
use opsdeck_remediation::{DiffLine, LineChange, Manager, Operation, PreparedFix};
use opsdeck_resources::{Action, ActionType, ApprovalState, Typed as _, moment};
use serde_json::Value;

const IMAGE: &str = "image: ";

/// Returns the fix as this caller sees it, without the remarks, which depend on further rights.
pub fn fix(plan: &Plan, caller: &Principal) -> Fix {
    let (record, proposal) = (&*plan.record, &plan.record.proposal);
    let action = |action: Action| opsdeck_api::Action {
        kind: action.action.to_string(),
        params: action.params,
    };
    let mut fix = Fix {
        name: plan.object.name().to_owned(),
        namespace: plan.object.namespace().to_owned(),
        state: record.state(),
        contained: record.is_contained(),
        title: record.title(),
        reason: proposal.reason.clone(),
        proposed_by: proposal.proposer().to_owned(),
        suggested_by: proposal.suggested_by,
        target: reference(&proposal.target),
        actions: actions(record).into_iter().map(action).collect(),
        undoes: proposal.undoes.clone(),
        message: record.message.clone(),
        operations: operations(record.change.as_ref()),
        undo_operations: operations(record.undo.as_ref()),
        can_undo: record.can_undo(),
        can_save_as_runbook: super::runbook::refusal(record).is_none(),
        history: record.history.clone(),
        commands: record.command.iter().cloned().collect(),
        approval: approval(plan, caller),
        until: record.until.map(moment::format),
        proposed_at: Some(moment::format(record.proposed_at)),
        applied_at: record.applied_at().map(moment::format),
        ended_at: record.ended_at().map(moment::format),
        phrases: phrases(record),
        ..Fix::default()
    };
    if let Some(prepared) = record.fix() {
        fix.checked_by_server = prepared.is_checked_by_server;
        fix.risk = prepared.risk.name().into();
        fix.availability.clone_from(&prepared.availability);
        fix.effects = effects(prepared);
        fix.success.clone_from(&prepared.success);
        fix.undo = record.undo_text().to_owned();
        fix.reversible = proposal.undoes.is_none()
            && prepared.is_reversible
            && !prepared.destroys_data()
            && prepared.operations.iter().all(|it| it.is_reversible);
        fix.warnings.clone_from(&prepared.warnings);
        if record.is_containment() && !record.has_ended() && !record.incident.is_standalone() {
            let warning = phrase!(
                "This fix stops the workload, and repairs nothing. The incident stays open until the replicas return."
            );
            fix.warnings.insert(0, fix.phrases.add(warning));
        }
        fix.commands = usable_commands(prepared, &prepared.commands);
        fix.gitops = prepared.manager.as_ref().map(|manager| gitops(manager, record));
        // The lines of files were masked with the whole file, and have another format.
        for (shown, stored) in (fix.operations.iter_mut().zip(&prepared.operations)).filter(|_| record.is_revert()) {
            shown.diff.clone_from(&stored.diff);
        }
    }
    fix
}

/// Returns the effects, each on one line. They can quote the values of the fix.
pub fn effects(fix: &PreparedFix) -> Vec<FixEffect> {
    let show = |effect: &FixEffect| FixEffect {
        kind: effect.kind,
        text: typed_line(&fix.credentials.mask(&effect.text)),
    };
    fix.effects.iter().map(show).collect()
}

/// Returns the last condition of success. None for an undo, and for a diagnostic command.
pub fn proof_condition(record: &FixRecord, soak: SignedDuration) -> Option<Phrase> {
    if record.proposal.undoes.is_some() || record.change.as_ref()?.is_diagnostic() {
        return None;
    }
    let time = match soak.as_secs() {
        // The setting can have changed since.
        _ if record.has_ended() => "the whole verification".into(),
        1 => "1 second".into(),
        seconds @ 120.. if seconds % 60 == 0 => phrase!("{} minutes", seconds / 60),
        seconds => phrase!("{} seconds", seconds),
    };
    Some(match record.incident.is_from_alert() {
        _ if record.is_containment() => phrase!("The workload stays stopped for {}.", time),
        _ if record.incident.is_standalone() => {
            phrase!("For {}, the diagnosis finds no problem of the workload.", time)
        }
        true => phrase!("The alert resolves, and the diagnosis finds no problem for {}.", time),
        false => phrase!("Opsdeck watches the workload for {}.", time),
    })
}

pub fn phrases(record: &FixRecord) -> Phrases {
    let mut phrases = record.phrases.clone();
    phrases.merge(&record.proposal.phrases);
    phrases.merge(record.remarks.phrases());
    if let Some(plan) = &record.proposal.undoes {
        phrases.add(undo_title(plan));
    }
    for Execution { fix, .. } in record.change.iter().chain(&record.undo) {
        phrases.merge(&fix.phrases);
        fix.manager.iter().for_each(|manager| phrases.merge(&manager.phrases));
    }
    phrases
}

/// Returns the stored diff in the form of `/approvals/{name}/diff`.
pub fn approval_diff(record: &FixRecord) -> Option<ApprovalDiff> {
    let fix = record.fix()?;
    let lines = fix.operations.iter().flat_map(|operation| {
        let heading = DiffLine {
            change: LineChange::Unchanged,
            text: format!("# {}", operation.title),
        };
        [heading]
            .into_iter()
            .chain(masked_diff(&operation.diff, &fix.credentials))
    });
    let phrases = phrases(record);
    Some(ApprovalDiff {
        workload: Some(reference(&fix.target)),
        lines: lines.collect(),
        notes: fix.warnings.iter().map(|text| phrases.get(text)).collect(),
        availability: fix.availability.as_ref().map(|text| phrases.get(text)),
        undo: usable_commands(fix, &fix.undo_commands),
        managed_by: fix.manager.as_ref().map(|manager| phrases.get(&manager.warning)),
    })
}

pub fn masked(text: &str) -> String {
    masking::text(text).into_owned()
}

pub fn masked_phrase(phrase: &Phrase) -> Phrase {
    phrase.with_text(masked(phrase))
}

/// Returns the actions of a record without credentials, also without those of its objects.
pub(super) fn actions(record: &FixRecord) -> Vec<Action> {
    let none = Credentials::default();
    let credentials = record.fix().map_or(&none, |fix| &fix.credentials);
    let mut actions = masked_actions(&record.proposal.actions, credentials);
    // Only the dry run tells which parts of an earlier value are credentials.
    if record.proposal.has_values_of_rules() && record.change.is_none() {
        let values = actions.iter_mut().filter_map(|action| action.params.get_mut("value"));
        values.for_each(|value| MASK.clone_into(value));
    }
    actions
}

pub fn masked_actions(actions: &[Action], credentials: &Credentials) -> Vec<Action> {
    let mask = |action: &Action| {
        let mut params = masking::params(action.action.as_str(), &action.params);
        let given = action.params.get("field").zip(action.params.get("value"));
        // Masking goes by lines, which a file within JSON does not have. The diff shows the file.
        let has_file = |value: &str| value.starts_with(['"', '{', '[']) && value.contains("\\n");
        let is_sensitive = given.is_some_and(|(field, value)| is_sensitive_field(field, value) || has_file(value));
        if let Some(value) = params
            .get_mut("value")
            .filter(|_| action.action == ActionType::RevertField)
        {
            match value {
                _ if is_sensitive => MASK.clone_into(value),
                _ if has_secret(&serde_json::from_str(value).unwrap_or_default()) => *value = masking::json_text(value),
                _ => {}
            }
        }
        params.values_mut().for_each(|value| *value = credentials.mask(value));
        Action {
            action: action.action.clone(),
            params,
        }
    };
    actions.iter().map(mask).collect()
}

pub fn masked_diff(lines: &[DiffLine], credentials: &Credentials) -> Vec<DiffLine> {
    let masked = lines.iter().zip(super::masked_diff::texts(lines));
    masked
        .map(|(line, text)| DiffLine {
            change: line.change,
            // A proposer could hide a new image behind a credential that spells the whole line.
            text: match text.split_once(IMAGE).filter(|(indent, _)| indent.trim().is_empty()) {
                Some((indent, image)) => format!("{indent}{IMAGE}{}", credentials.mask(image)),
                None => credentials.mask(&text),
            },
        })
        .collect()
}

/// Returns the first character of a line in a unified diff.
pub fn sign(change: LineChange) -> char {
    match change {
        LineChange::Added => '+',
        LineChange::Removed => '-',
        LineChange::Unchanged => ' ',
    }
}

pub fn reference(object: &ResourceRef) -> opsdeck_api::ResourceRef {
    opsdeck_api::ResourceRef::new(&object.kind, &object.namespace, &object.name)
}

/// In `containers[app].env[DB_PASSWORD].value`, the name of the variable tells what the value is.
fn is_sensitive_field(field: &str, value: &str) -> bool {
    let field = field.strip_suffix(".value").unwrap_or(field).trim_end_matches(']');
    let name = field.rsplit(['.', '[', '=']).next().unwrap_or_default();
    is_sensitive_name(name)
        || (field.contains(".env[") && !value.starts_with('{') && is_sensitive_variable(name, value))
}

fn has_secret(value: &Value) -> bool {
    let mut masked = value.clone();
    masking::json_value(&mut masked);
    masked != *value
}

/// Leaves out the commands that contain a credential. With a masked value, they would do harm.
pub fn usable_commands(fix: &PreparedFix, commands: &[String]) -> Vec<String> {
    let has_credentials = fix.operations.iter().any(|operation| {
        let mut lines = operation.diff.iter().zip(super::masked_diff::texts(&operation.diff));
        let changes = operation.stored_changes().iter();
        let mut values = changes.flat_map(|change| [&change.from, &change.to]).flatten();
        lines.any(|(line, masked)| line.change != LineChange::Unchanged && line.text != masked)
            || values.any(has_secret)
    });
    // Only patches and manifests contain values, and both are JSON.
    let is_usable =
        |command: &String| fix.credentials.mask(command) == **command && !(has_credentials && command.contains("{\""));
    Some(commands.to_vec())
        .filter(|commands| commands.iter().all(is_usable))
        .unwrap_or_default()
}

/// Returns an operation that has not been applied.
pub fn operation(fix: &PreparedFix, operation: &Operation) -> FixOperation {
    let object = &operation.object;
    FixOperation {
        title: operation.title.clone(),
        object: opsdeck_api::ResourceRef::new(&object.kind, &object.namespace, &object.name),
        diff: masked_diff(&operation.diff, &fix.credentials),
        ..FixOperation::default()
    }
}

fn operations(execution: Option<&Execution>) -> Vec<FixOperation> {
    let Some(Execution { fix, results, .. }) = execution else {
        return Vec::new();
    };
    let with_result = |(index, item): (usize, &Operation)| FixOperation {
        applied: index < results.len(),
        output: results.get(index).cloned().flatten(),
        ..operation(fix, item)
    };
    fix.operations.iter().enumerate().map(with_result).collect()
}

fn approval(plan: &Plan, caller: &Principal) -> Option<FixApproval> {
    const SHARED_VOTE: &str =
        "Another person must approve the fix: an admin and the keys that they create have one vote.";
    let (record, approval) = (&plan.record, plan.record.approval.as_ref()?);
    let request = mirror::request(plan)?;
    let caller = approver::of_created_key(caller).unwrap_or_else(|| approver::of_principal(caller));
    let evaluation = record.evaluation()?;
    let is_pending = approval.state == ApprovalState::Pending && record.is_waiting();
    let approvals = evaluation.seats().into_iter();
    let earlier = earlier_vote(&request, &evaluation, &caller).map(|vote| Voter::of(&vote.approver));
    let (has_voted, own) = (earlier.is_some(), Voter::of(&caller));
    let is_shared = earlier.is_some_and(|first| first.name != own.name && first.creator.or(own.creator).is_some());
    let vote_refusal = match record.state() {
        FixState::WaitingForApproval if is_shared => Some(SHARED_VOTE),
        FixState::WaitingForApproval if has_voted => Some("You have voted. Another person must approve the fix."),
        FixState::WaitingForApproval => own_proposal_refusal(record, &caller).map(|refusal| match refusal {
            VoteError::AgentCredentials => {
                "An agent has proposed this fix with your API key. Approve it with another one."
            }
            VoteError::SharedProposal(_) => SHARED_VOTE,
            _ => "The policy requires that another person approves your proposal.",
        }),
        _ => None,
    };
    Some(FixApproval {
        name: approval.request.clone(),
        plan_hash: approval.hash.clone(),
        required_approvers: approval.terms.required,
        requires_sign_in: approval.terms.requires_sign_in,
        approved_by: approvals.clone().map(|approver| voter(approver).to_owned()).collect(),
        key_creators: approvals.filter_map(approver::key_and_creator).collect(),
        expires_at: evaluation.expires_at().filter(|_| is_pending).map(moment::format),
        vote_refusal: vote_refusal.map(str::to_owned),
    })
}

fn gitops(manager: &Manager, record: &FixRecord) -> GitOps {
    let commits = record.proposal.revert.iter().flat_map(|revert| &revert.commits);
    GitOps {
        tool: manager.tool.name().into(),
        warning: manager.warning.clone(),
        reverts: commits.map(|commit| commit.id.clone()).collect(),
        ..GitOps::default()
    }
}
