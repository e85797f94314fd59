//! The commands `approve`, `reject` and `undo`. A vote has the hash of what was shown.

use super::{
    CommonArgs,
    client::{Client, Refusal, in_namespace},
    incidents::{IncidentArgs, pending_approvals, write_incident},
    members,
    names::reference,
    proof, to_stderr,
};
use crate::cli::{
    diagnose::finding::join,
    question::ask,
    terminal::{GREEN, Text, YELLOW, visible},
};
use axum::BoxError;
use clap::Args;
use http::StatusCode;
use opsdeck_api::{
    approval::{ApprovalDiff, ApprovalItem, DiffLine},
    fix::{Fix, FixState, IncidentFixes},
    incident::IncidentItem,
    remark::{FixEffect, FixRemark},
    whoami::WhoAmI,
};
use serde::Serialize;
use serde_json::{Value, json};
use std::{
    io::{self, IsTerminal as _},
    time::Duration,
};
use tokio::time::sleep;

/// A vote can reach a replica that has not seen a new fix yet.
const NOT_FOUND_RETRIES: usize = 10;
const RETRY_INTERVAL: Duration = Duration::from_millis(500);

#[derive(Debug, Args)]
pub struct ConfirmArgs {
    #[command(flatten)]
    incident: IncidentArgs,
    #[command(flatten)]
    consent: Consent,
}

#[derive(Debug, Args)]
pub(super) struct Consent {
    /// Vote without asking.
    #[arg(short, long)]
    pub yes: bool,
    /// Wait for the fix even with --yes, and exit with 1 unless it succeeds.
    #[arg(long)]
    pub wait: bool,
}

impl Consent {
    /// Returns whether the user has answered in advance, or can be asked.
    pub(super) fn is_possible(&self) -> bool {
        self.yes || io::stdin().is_terminal()
    }
}

/// The connection, the flags and the incident of a vote.
pub(super) struct Voter<'a> {
    pub client: &'a Client,
    pub caller: &'a WhoAmI,
    pub common: &'a CommonArgs,
    pub consent: &'a Consent,
    /// None for a fix without an incident.
    pub incident: Option<&'a IncidentItem>,
}

#[derive(Debug, Args)]
pub struct VoteArgs {
    #[command(flatten)]
    confirm: ConfirmArgs,
    #[command(flatten)]
    options: VoteOptions,
}

#[derive(Debug, Default, Args)]
struct VoteOptions {
    /// Show the fix with its hash, and do not vote.
    #[arg(long)]
    dry_run: bool,
    /// Vote only if the fix still has this hash, from --dry-run.
    #[arg(long)]
    hash: Option<String>,
    /// Reason to record with the vote.
    #[arg(long, value_name = "TEXT")]
    reason: Option<String>,
    /// Name of the approval, if several are pending.
    #[arg(long, value_name = "NAME")]
    approval: Option<String>,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum Choice {
    Approve,
    Reject,
}

/// A fix that waits for votes.
#[derive(Debug, Serialize)]
#[serde(rename_all = "camelCase")]
struct Waiting {
    #[serde(skip)]
    plan: Option<String>,
    #[serde(skip)]
    namespace: String,
    approval: String,
    hash: String,
    title: String,
    reason: String,
    diff: Vec<DiffLine>,
    remarks: Vec<FixRemark>,
    more_remarks: usize,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    further_remarks: Vec<FixRemark>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    routine_remarks: Vec<FixRemark>,
    effects: Vec<FixEffect>,
    risk: Option<String>,
    availability: Option<String>,
    undo: String,
    warnings: Vec<String>,
    /// Tells why the server applies nothing at present, such as a freeze.
    notice: Option<String>,
}

/// Returns whether the user has declined, or the fix has not helped with `--wait`.
pub(super) async fn run(args: &VoteArgs, choice: Choice) -> Result<bool, BoxError> {
    vote(&args.confirm, &args.options, choice).await
}

/// An undo is a fix with an approval of its own, which keeps waiting if the user declines.
pub(super) async fn undo(args: &ConfirmArgs) -> Result<bool, BoxError> {
    if !args.consent.is_possible() {
        return Err("no undo was requested: there is no terminal to ask. Add --yes".into());
    }
    let (client, _) = Client::connect(&args.incident.common.server).await?;
    let incident = args.incident.find(&client).await?;
    let means_member = args.incident.means_member(&incident);
    let (number, IncidentItem { name, namespace, .. }) = (reference(&incident), incident);
    let target = in_namespace(&format!("/incidents/{name}/fixes"), &namespace);
    let fixes = client.get::<IncidentFixes>(&target).await?.items;
    let waits = |fix: &Fix| fix.undoes.is_some() && fix.state == FixState::WaitingForApproval;
    let is_wanted = |fix: &Fix| !means_member || args.incident.names(&fix.target);
    let fix = fixes
        .iter()
        .find(|fix| is_wanted(fix) && (waits(fix) || fix.can_undo))
        .cloned();
    let mut fix = fix.ok_or_else(|| format!("{number} has no fix that can be undone. See opsdeck show {number}"))?;
    if !waits(&fix) {
        let target = in_namespace(&format!("/remediations/{}/undo", fix.name), &fix.namespace);
        fix = client.post(&target, &json!({})).await?;
    }
    let refusal = format!("the undo waits for no vote. {}: {}", fix.state.label(), fix.message);
    let options = VoteOptions {
        approval: Some(fix.approval.ok_or(refusal)?.name),
        ..VoteOptions::default()
    };
    vote(args, &options, Choice::Approve).await
}

async fn vote(args: &ConfirmArgs, options: &VoteOptions, choice: Choice) -> Result<bool, BoxError> {
    let common = &args.incident.common;
    let (client, caller) = Client::connect(&common.server).await?;
    let incident = args.incident.find(&client).await?;
    let voter = Voter {
        client: &client,
        caller: &caller,
        common,
        consent: &args.consent,
        incident: Some(&incident),
    };
    let all = members::list(&client, &incident).await?;
    let named = Vec::from_iter(all.iter().filter(|it| args.incident.names(&it.resource)));
    let fixes = Vec::from_iter(all.iter().filter_map(members::waiting_fix));
    let is_one_chosen = options.approval.is_some() || options.hash.is_some();
    let waiting = if let [member] = named[..] {
        let fix = members::waiting_fix(member).and_then(|fix| Waiting::of_fix(fix, None));
        vec![fix.ok_or_else(|| format!("no fix of {} waits for approval", member.resource.name))?]
    } else if args.incident.means_member(&incident) && !fixes.is_empty() && !is_one_chosen {
        let number = reference(&incident);
        return Err(format!(
            "no vote was sent: the name matches no single workload of {number}. See opsdeck show {number}"
        )
        .into());
    } else if choice == Choice::Approve && fixes.len() > 1 && !is_one_chosen {
        return members::approve(&voter, &incident, &all, (options.dry_run, options.reason.as_deref())).await;
    } else {
        waiting(&client, &incident).await?
    };
    decide(&voter, select(waiting, options)?, options, choice).await
}

/// Shows a new proposal, and approves it if the user agrees. With `only_show`, it keeps waiting.
pub(super) async fn review(voter: &Voter<'_>, fix: &Fix, only_show: bool) -> Result<bool, BoxError> {
    let mut notice = None;
    if let Some(IncidentItem { name, namespace, .. }) = voter.incident {
        let target = in_namespace(&format!("/incidents/{name}/fixes"), namespace);
        notice = voter.client.get::<IncidentFixes>(&target).await?.notice;
    }
    let refusal = || format!("the fix waits for no vote. {}: {}", fix.state.label(), fix.message);
    let waiting = Waiting::of_fix(fix, notice.as_ref()).ok_or_else(refusal)?;
    let options = VoteOptions {
        dry_run: only_show,
        ..VoteOptions::default()
    };
    decide(voter, waiting, &options, Choice::Approve).await
}

async fn decide(voter: &Voter<'_>, fix: Waiting, options: &VoteOptions, choice: Choice) -> Result<bool, BoxError> {
    let Voter {
        client,
        caller,
        common,
        consent,
        incident,
    } = *voter;
    let show = |text: &mut Text| {
        if let Some(incident) = incident {
            write_incident(text, incident);
        }
        fix.write(text);
        text.entry("Cluster: ", &caller.server.cluster_name);
        text.entry("Server: ", [format!("{} as {}", client.url, caller.identity)]);
    };
    let mut report = json!({"kind": "Vote", "incident": incident, "fix": fix, "approval": null});
    if options.dry_run {
        return common.print(&report, show).map(|()| false);
    }
    // The diff goes where the question goes, also if the result is redirected.
    to_stderr(show);
    let (verb, question) = match choice {
        Choice::Approve => ("approve", "Approve this fix?"),
        Choice::Reject => ("reject", "Reject this fix?"),
    };
    if !consent.is_possible() {
        return Err("no vote was sent: there is no terminal to ask. Add --yes".into());
    }
    let subject = incident.map_or_else(|| fix.title.clone(), reference);
    if !consent.yes && !ask(question, &subject).await {
        return common
            .print(&report, |text| text.line("No vote was sent. The fix keeps waiting."))
            .map(|()| true);
    }
    let target = in_namespace(&format!("/approvals/{}/{verb}", fix.approval), &fix.namespace);
    let body = json!({"approver": caller.identity, "planHash": fix.hash, "reason": options.reason});
    let approval = send(client, &target, &body).await?;
    report["approval"] = json!(approval);
    let is_delayed = approval.change_window.is_some_and(|window| !window.open);
    let result = match (choice, approval.missing) {
        (Choice::Reject, _) => "Rejected.".into(),
        (_, 0) if is_delayed => "Approved. The fix waits for its change window.".into(),
        (_, 0) => "Approved.".into(),
        (_, missing) => format!("Your approval is recorded. The fix needs {missing} more."),
    };
    let starts = approval.missing == 0 && !is_delayed && fix.notice.is_none();
    let follows = choice == Choice::Approve && (consent.wait || !consent.yes && starts);
    // Opsdeck proves only its own fixes.
    if let Some(plan) = fix.plan.as_ref().filter(|_| follows) {
        to_stderr(|text| text.styled(GREEN, &result));
        let ended = match proof::follow(client, &fix.namespace, plan).await {
            Err(error) if !consent.wait => return common.print(&report, |it| it.line(&error)).map(|()| false),
            ended => ended?,
        };
        report["result"] = json!(ended);
        common.print(&report, |text| text.entry("Result: ", [ended.state.label()]))?;
        let success = ended.undoes.map_or(FixState::Fixed, |_| FixState::Undone);
        return Ok(consent.wait && ended.state != success);
    }
    common.print(&report, |text| {
        text.styled(GREEN, result);
        if let Some(notice) = fix.notice.as_ref().filter(|_| choice == Choice::Approve) {
            text.styled(YELLOW, notice.replace('\n', " "));
        }
        if let Some(IncidentItem { name, namespace, .. }) = incident {
            text.command("Incident: ", &format!("{}/incidents/{namespace}/{name}", client.url));
        }
    })?;
    Ok(false)
}

async fn send(client: &Client, target: &str, vote: &Value) -> Result<ApprovalItem, BoxError> {
    let is_missing = |refusal: &Refusal| refusal.status == StatusCode::NOT_FOUND;
    for _ in 0..NOT_FOUND_RETRIES {
        match client.post(target, vote).await {
            Err(error) if error.downcast_ref().is_some_and(is_missing) => sleep(RETRY_INTERVAL).await,
            result => return result,
        }
    }
    client.post(target, vote).await
}

/// Returns at least one fix.
async fn waiting(client: &Client, incident: &IncidentItem) -> Result<Vec<Waiting>, BoxError> {
    let IncidentItem { name, namespace, .. } = incident;
    let fixes: IncidentFixes = client
        .get(&in_namespace(&format!("/incidents/{name}/fixes"), namespace))
        .await?;
    let own = fixes
        .items
        .iter()
        .filter_map(|fix| Waiting::of_fix(fix, fixes.notice.as_ref()));
    let mut waiting: Vec<_> = own.collect();
    let query = pending_approvals(namespace).with("issue", name);
    let requests: Vec<ApprovalItem> = client.list("/approvals", query).await?;
    let is_own = |request: &ApprovalItem| fixes.items.iter().any(|fix| request.plan.as_ref() == Some(&fix.name));
    for request in requests.into_iter().filter(|it| it.fix_state.is_none() && !is_own(it)) {
        // The hash was read first, so a change in between makes the vote fail.
        let diff = client
            .get(&in_namespace(&format!("/approvals/{}/diff", request.name), namespace))
            .await?;
        waiting.extend(Waiting::of_request(request, diff));
    }
    if waiting.is_empty() {
        let last = fixes
            .items
            .first()
            .map(|fix| format!("{}: {}. {}", fix.state.label(), fix.title, fix.message));
        let message = format!(
            "no fix of {} waits for approval. {}",
            reference(incident),
            last.or(fixes.notice).unwrap_or_default()
        );
        return Err(message.trim_end().replace('\n', " ").into());
    }
    Ok(waiting)
}

fn select(mut waiting: Vec<Waiting>, args: &VoteOptions) -> Result<Waiting, String> {
    let names = join(waiting.iter().map(|fix| &fix.approval));
    waiting.retain(|fix| args.approval.as_ref().is_none_or(|name| *name == fix.approval));
    let [fix] = <[Waiting; 1]>::try_from(waiting).map_err(|_| format!("set --approval to one of these: {names}"))?;
    if args.hash.as_ref().is_some_and(|hash| *hash != fix.hash) {
        return Err("no vote was sent: the fix has another hash than --hash. Review it again with --dry-run".into());
    }
    Ok(fix)
}

impl Waiting {
    fn of_fix(fix: &Fix, notice: Option<&String>) -> Option<Self> {
        let approval = fix
            .approval
            .as_ref()
            .filter(|_| fix.state == FixState::WaitingForApproval)?;
        let mut warnings = fix.warnings.clone();
        let of_owner = fix
            .gitops
            .iter()
            .map(|owner| &owner.warning)
            .filter(|it| !fix.warnings.contains(it));
        warnings.extend(of_owner.chain(&approval.vote_refusal).cloned());
        warnings.extend(
            fix.suggested_by
                .map(|by| format!("The {} that wrote this fix can be misled. Check the diff.", by.as_str())),
        );
        // A request without a reason has this sentence in its place.
        let proposer = format!("Proposed by {}.", fix.proposed_by);
        let reason = if fix.reason == proposer {
            proposer
        } else {
            format!("{proposer} {}", fix.reason)
        };
        Some(Self {
            plan: Some(fix.name.clone()),
            namespace: fix.namespace.clone(),
            approval: approval.name.clone(),
            hash: approval.plan_hash.clone(),
            title: fix.title.clone(),
            reason,
            diff: fix.diff(),
            remarks: fix.remarks.clone(),
            more_remarks: fix.more_remarks,
            further_remarks: fix.further_remarks.clone(),
            routine_remarks: fix.routine_remarks.clone(),
            effects: fix.effects.clone(),
            risk: Some(fix.risk.clone()),
            availability: fix.availability.clone(),
            undo: fix.undo.clone(),
            warnings,
            notice: notice.cloned(),
        })
    }

    /// Describes a request of the ChatCLI operator. Its diff can be empty, so the title has all
    /// parameters.
    fn of_request(request: ApprovalItem, diff: ApprovalDiff) -> Option<Self> {
        let actions = request.actions.iter().map(|action| {
            let target = action
                .target
                .iter()
                .map(|it| format!("{} {}/{}", it.kind, it.namespace, it.name));
            let params = action
                .params
                .iter()
                .map(|(name, value)| visible(&format!("{name}={value}")));
            format!("{} ({})", action.kind, Vec::from_iter(target.chain(params)).join(", "))
        });
        Some(Self {
            title: Vec::from_iter(actions).join("\n"),
            plan: None,
            namespace: request.namespace,
            approval: request.name,
            hash: request.plan_hash?,
            reason: format!("Requested by {}.", request.requested_by),
            diff: diff.lines,
            remarks: request.remarks,
            more_remarks: request.more_remarks,
            further_remarks: request.further_remarks,
            routine_remarks: request.routine_remarks,
            effects: request.effects,
            risk: request.blast_radius.map(|radius| radius.risk_level),
            availability: diff.availability.map(String::from),
            undo: request.rollback.unwrap_or_default().into(),
            warnings: diff
                .notes
                .into_iter()
                .chain(diff.managed_by)
                .map(String::from)
                .collect(),
            notice: None,
        })
    }

    fn write(&self, text: &mut Text) {
        text.entry("Proposal: ", [&self.title, &self.reason]);
        text.diff(&self.diff);
        text.entry("Risk: ", self.risk.iter().chain(&self.availability));
        text.entry("Undo: ", [&self.undo]);
        text.entry("Warning: ", self.warnings.iter().chain(&self.notice));
        text.briefing(
            &self.remarks,
            self.more_remarks,
            self.routine_remarks.len(),
            &self.effects,
        );
        text.entry("Hash: ", [&self.hash]);
    }
}
