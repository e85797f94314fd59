//! The workloads of a shared incident, and the approval of their fixes.

use super::{
    client::{Client, in_namespace},
    names::reference,
    to_stderr,
    vote::Voter,
};
use crate::cli::{
    question::ask,
    terminal::{GREEN, RED, Text, YELLOW},
};
use axum::BoxError;
use http::Method;
use opsdeck_api::{
    Query,
    bulk::{BULK_APPROVAL_PATH, BulkResult},
    fix::Fix,
    incident::IncidentItem,
    member::{IncidentMember, IncidentMembers, MemberState},
};
use serde_json::json;

const PAGE_SIZE: usize = 100;

/// Returns nothing for an incident that is not shared.
pub(super) async fn list(client: &Client, incident: &IncidentItem) -> Result<Vec<IncidentMember>, BoxError> {
    let (mut all, total) = (Vec::new(), incident.shared.as_ref().map_or(0, |it| it.count));
    for page in 1..=total.div_ceil(PAGE_SIZE) {
        let path = in_namespace(&format!("/incidents/{}/members", incident.name), &incident.namespace);
        let query = Query::parse(&format!("page={page}&pageSize={PAGE_SIZE}"));
        all.extend(client.get::<IncidentMembers>(&format!("{path}&{query}")).await?.items);
    }
    Ok(all)
}

pub(super) fn write(text: &mut Text, incident: &IncidentItem, members: &[IncidentMember]) {
    let line = |member: &IncidentMember| {
        let state = member.state(incident);
        let facts = [
            Some(state.label().to_lowercase()),
            member.replicas.map(|it| format!("{}/{} ready", it.ready, it.desired)),
            member.owner.as_ref().map(|owner| format!("team {owner}")),
            member
                .fix
                .as_ref()
                .map(|fix| format!("{} ({})", fix.title, fix.state.label())),
            (member.fix.as_ref())
                .filter(|fix| fix.ended_at.is_some() && state == MemberState::Down)
                .map(|fix| fix.message.clone()),
        ];
        let facts = Vec::from_iter(facts.into_iter().flatten()).join(", ");
        format!("{}: {facts}", name(member)).replace('\n', " ")
    };
    text.entry("Workloads: ", members.iter().map(line));
}

pub(super) fn waiting_fix(member: &IncidentMember) -> Option<&Fix> {
    member.fix.as_ref().filter(|fix| fix.waiting_approval().is_some())
}

/// Shows the plain fixes, and approves them if the user agrees. The others have to be named one by
/// one. Returns whether the user has declined, or a vote was refused.
pub(super) async fn approve(
    voter: &Voter<'_>,
    incident: &IncidentItem,
    members: &[IncidentMember],
    (is_dry_run, reason): (bool, Option<&str>),
) -> Result<bool, BoxError> {
    let waiting = members.iter().filter_map(|it| Some((it, waiting_fix(it)?)));
    let (plain, others): (Vec<_>, Vec<_>) = waiting.partition(|(_, fix)| fix.is_plain());
    let show = |text: &mut Text| {
        for (member, fix) in &plain {
            text.entry("Proposal: ", [format!("{}: {}", name(member), fix.title)]);
            text.diff(&fix.diff());
            text.entry("Warning: ", &fix.warnings);
            text.briefing(&[], 0, fix.routine_remarks.len(), &fix.effects);
            text.entry("Hash: ", fix.approval.iter().map(|it| &it.plan_hash));
        }
        for (member, _) in &others {
            let workload = &member.resource;
            text.styled(
                YELLOW,
                format!("Not included: the fix of {} has more to read.", name(member)),
            );
            text.command(
                "Review it: ",
                &format!("opsdeck approve {} -n {}", workload.name, workload.namespace),
            );
        }
    };
    let fixes = Vec::from_iter(plain.iter().map(|(_, fix)| fix));
    let mut report = json!({"kind": "Votes", "incident": incident, "fixes": fixes, "results": null});
    if is_dry_run {
        return voter.common.print(&report, show).map(|()| false);
    }
    to_stderr(show);
    if plain.is_empty() {
        return Err("no vote was sent: each of these fixes has to be approved by the name of its workload".into());
    }
    if !voter.consent.is_possible() {
        return Err("no vote was sent: there is no terminal to ask. Add --yes".into());
    }
    let question = format!("Approve the fixes of {} of these workloads?", plain.len());
    if !voter.consent.yes && !ask(&question, &reference(incident)).await {
        let declined = |text: &mut Text| text.line("No vote was sent. The fixes keep waiting.");
        return voter.common.print(&report, declined).map(|()| true);
    }
    let items = plain.iter().filter_map(|(_, fix)| {
        let approval = fix.approval.as_ref()?;
        Some(json!({"namespace": fix.namespace, "name": approval.name, "planHash": approval.plan_hash}))
    });
    let body = json!({"items": Vec::from_iter(items), "approver": voter.caller.identity, "reason": reason});
    let response = voter
        .client
        .call(Method::POST, BULK_APPROVAL_PATH, body.to_string())
        .await?;
    let result: BulkResult = voter.client.parse(&response)?;
    report["results"] = json!(result.items);
    voter.common.print(&report, |text| {
        for ((member, _), item) in plain.iter().zip(&result.items) {
            match &item.message {
                None => text.styled(GREEN, format!("{}: your approval is recorded.", name(member))),
                Some(refusal) => text.styled(RED, format!("{}: not approved: {refusal}", name(member))),
            }
        }
    })?;
    let mut has_failed = result.metadata.failed > 0;
    let approved = plain
        .iter()
        .zip(&result.items)
        .filter(|(_, item)| item.message.is_none());
    for ((_, fix), _) in approved.filter(|_| voter.consent.wait) {
        let ended = super::proof::follow(voter.client, &fix.namespace, &fix.name).await?;
        has_failed |= ended.state != opsdeck_api::fix::FixState::Fixed;
    }
    Ok(has_failed)
}

fn name(member: &IncidentMember) -> String {
    format!("{}/{}", member.resource.namespace, member.resource.name)
}
