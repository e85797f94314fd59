//! The commands `restart`, `rollback` and `scale`. They send the proposals of the dashboard.

use super::{
    CommonArgs,
    client::{Client, in_namespace},
    names::{find_incident, find_workload, is_incident_number, reference, workload_name},
    proof, to_stderr,
    vote::{self, Consent, Voter},
};
use axum::BoxError;
use clap::Args;
use opsdeck_api::{
    Query, ResourceRef,
    fix::{Fix, FixState, IncidentFixes},
    incident::{IncidentItem, unresolved},
    operation::WorkloadOperation,
    workload::{WorkloadDetail, objects::WorkloadRevisions},
};
use serde_json::json;

#[derive(Debug, Args)]
pub struct OperationArgs {
    /// Name of the workload, kind and name such as StatefulSet/db, or the number of its incident.
    #[arg(value_parser = workload_name)]
    workload: String,
    #[command(flatten)]
    common: CommonArgs,
    /// Incident that the fix must resolve [default: the workload's open incident, or else a
    /// caller's].
    #[arg(long)]
    incident: Option<String>,
    /// Do not link the fix to an incident. Verification then checks only the workload's health.
    #[arg(long, conflicts_with = "incident")]
    no_incident: bool,
    /// Why the fix should help.
    #[arg(long, value_name = "TEXT")]
    reason: Option<String>,
    /// Create the proposal without approving it.
    #[arg(long, conflicts_with_all = ["yes", "wait"])]
    propose_only: bool,
    #[command(flatten)]
    consent: Consent,
}

/// Returns whether the user has declined, or the fix has not helped with `--wait`. `number` is the
/// revision or the count of replicas.
pub(super) async fn run(
    args: &OperationArgs,
    operation: WorkloadOperation,
    mut number: Option<i64>,
) -> Result<bool, BoxError> {
    // A proposal replaces the fix that waits, so it must not be left behind by mistake.
    if !args.propose_only && !args.consent.is_possible() {
        return Err("nothing was proposed: there is no terminal to ask. Add --yes or --propose-only".into());
    }
    let (client, caller) = Client::connect(&args.common.server).await?;
    let named = find_workload(&client, args.common.namespace.as_deref(), &args.workload).await?;
    let detail: WorkloadDetail = client.get(&route(&named, "")).await?;
    let workload = &detail.resource;
    let Some(action) = operation.action_type(&workload.kind) else {
        let (command, kind) = (operation.as_str(), &workload.kind);
        return Err(format!("{command} does not work on a {kind}. Name a Deployment or a StatefulSet").into());
    };
    if operation == WorkloadOperation::RollBack && number.is_none() {
        number = Some(newest_usable_revision(&client, workload).await?);
    }
    let incident = args.select_incident(&client, &detail).await?;
    let target = match &incident {
        Some(incident) => in_namespace(&format!("/incidents/{}/fixes", incident.name), &incident.namespace),
        None => route(workload, "/fixes"),
    };
    let params = operation.params(&number.unwrap_or_default().to_string());
    let body = json!({"actions": [{"type": action, "params": params}], "target": workload, "reason": args.reason});
    let fix: Fix = client.post(&target, &body).await?;
    if fix.state == FixState::Refused {
        return Err(format!("the proposal was refused: {}", fix.message).into());
    }
    to_stderr(|text| {
        text.line(format!(
            "Proposed: {}/remediations/{}/{}",
            client.url, fix.namespace, fix.name
        ));
        if let Some(number) = incident.as_ref().map(reference) {
            text.line(format!(
                "The fix is for {number}. To change that, use --incident or --no-incident."
            ));
        }
    });
    let voter = Voter {
        client: &client,
        caller: &caller,
        common: &args.common,
        consent: &args.consent,
        incident: incident.as_ref(),
    };
    if matches!(fix.state, FixState::Approved | FixState::Applying | FixState::Verifying) {
        return report_approved(&voter, fix).await;
    }
    vote::review(&voter, &fix, args.propose_only).await
}

/// Reports a fix that has been approved without the user's vote.
async fn report_approved(voter: &Voter<'_>, mut fix: Fix) -> Result<bool, BoxError> {
    if voter.consent.wait {
        fix = proof::follow(voter.client, &fix.namespace, &fix.name).await?;
    }
    let report = json!({"kind": "Vote", "incident": voter.incident, "approval": null, "result": fix});
    voter.common.print(&report, |text| {
        text.entry("Proposal: ", [fix.title.as_str(), "It is approved already."]);
        text.diff(&fix.diff());
        text.entry("Result: ", [fix.state.label(), fix.message.as_str()]);
    })?;
    Ok(voter.consent.wait && fix.state != FixState::Fixed)
}

impl OperationArgs {
    async fn select_incident(
        &self,
        client: &Client,
        workload: &WorkloadDetail,
    ) -> Result<Option<IncidentItem>, BoxError> {
        if self.no_incident {
            return Ok(None);
        }
        let namespace = workload.resource.namespace.as_str();
        let number = is_incident_number(&self.workload).then_some(&self.workload);
        if let Some(named) = self.incident.as_ref().or(number) {
            return find_incident(client, Some(namespace), named).await.map(Some);
        }
        let query = unresolved().with("namespace", namespace).with("snoozed", "all");
        let mut open: Vec<IncidentItem> = client.list("/incidents", query).await?;
        open.retain(|it| {
            it.is_open() && (it.resource == workload.resource || workload.called_by.contains(&it.resource))
        });
        let incident = open.into_iter().min_by_key(|it| it.resource != workload.resource);
        if let Some(of_caller) = incident.as_ref().filter(|it| it.resource != workload.resource) {
            require_no_waiting_fix(client, of_caller).await?;
        }
        Ok(incident)
    }
}

/// A proposal replaces the waiting fix at once, which nobody expects of another workload's.
async fn require_no_waiting_fix(client: &Client, incident: &IncidentItem) -> Result<(), BoxError> {
    let target = in_namespace(&format!("/incidents/{}/fixes", incident.name), &incident.namespace);
    let fixes: IncidentFixes = client.get(&target).await?;
    if fixes.items.iter().all(|fix| fix.state != FixState::WaitingForApproval) {
        return Ok(());
    }
    let (caller, number) = (&incident.resource.name, reference(incident));
    Err(format!(
        "nothing was proposed: the incident of the caller {caller} has a waiting fix. Add --incident {number} to \
         replace that fix, or --no-incident"
    )
    .into())
}

/// Chooses the revision, because the server would take the previous one even if that has failed.
async fn newest_usable_revision(client: &Client, workload: &ResourceRef) -> Result<i64, BoxError> {
    let all: WorkloadRevisions = client.get(&route(workload, "/revisions")).await?;
    let number = all
        .revisions
        .iter()
        .filter(|it| it.can_roll_back)
        .find_map(|it| it.number);
    let name = &workload.name;
    number.ok_or_else(|| {
        format!("{name} has no earlier revision to which a rollback can help. See Revisions on its page").into()
    })
}

fn route(workload: &ResourceRef, part: &str) -> String {
    let ResourceRef { kind, name, namespace } = workload;
    let query = Query::default().with("namespace", namespace).with("kind", kind);
    query.on(&format!("/workloads/{name}{part}"))
}
