//! The command `opsdeck approvals`.

use super::{
    CommonArgs,
    client::Client,
    incidents::{SEVERITIES, listed_part, pending_approvals},
};
use crate::cli::{
    diagnose::finding::format_age,
    terminal::{BOLD, Text, severity_style},
};
use axum::BoxError;
use clap::Args;
use jiff::Timestamp;
use opsdeck_api::{List, Query, Role, approval::ApprovalItem};

#[derive(Debug, Args)]
pub struct ApprovalsArgs {
    #[command(flatten)]
    common: CommonArgs,
    /// List all namespaces, which is the default.
    #[arg(short = 'A', long, conflicts_with = "namespace")]
    all_namespaces: bool,
    /// List the latest 20 approved, rejected or expired requests instead, newest first.
    #[arg(long)]
    ended: bool,
}

pub(super) async fn list(args: &ApprovalsArgs) -> Result<(), BoxError> {
    let common = &args.common;
    let (client, caller) = Client::connect(&common.server).await?;
    let part = listed_part(common.namespace.as_deref(), &caller.grants.scope(Role::Viewer))?;
    let namespace = common.namespace.as_deref().unwrap_or_default();
    let list: List<ApprovalItem> = if args.ended {
        let query = Query::parse("state=Approved&state=Rejected&state=Expired&sort=-creationTimestamp&pageSize=20");
        client.page("/approvals", query.with("namespace", namespace)).await?
    } else {
        let mut items: Vec<ApprovalItem> = client.list("/approvals", pending_approvals(namespace)).await?;
        items.sort_by_key(severity_rank);
        List::whole("ApprovalRequestList", items)
    };
    let (state, now) = (if args.ended { "ended" } else { "pending" }, Timestamp::now());
    let count = match (list.items.len() as u64, list.metadata.total_count) {
        (_, 0) => format!("No {state} approvals"),
        (_, 1) => format!("1 {state} approval"),
        (shown, total) if shown < total => format!("The latest {shown} of {total} {state} approvals"),
        (_, total) => format!("{total} {state} approvals"),
    };
    common.print(&list, |text| {
        for approval in &list.items {
            write_approval(text, approval, now);
            let page = format!("{}/approvals/{}/{}", client.url, approval.namespace, approval.name);
            text.verbatim("Review: ", [page]);
            text.line("");
        }
        text.line(format!("{count}{part} at {}", client.url));
    })
}

/// Sorts the most severe incident first, and a fix without an incident last.
fn severity_rank(approval: &ApprovalItem) -> usize {
    let severity = approval.severity.as_deref().unwrap_or_default();
    let position = SEVERITIES.iter().position(|it| *it == severity);
    position.unwrap_or(SEVERITIES.len())
}

fn write_approval(text: &mut Text, approval: &ApprovalItem, now: Timestamp) {
    let severity = approval.severity.as_deref().unwrap_or("-");
    let title = approval.fix_title.as_deref().unwrap_or(&approval.action);
    text.heading(
        (severity_style(severity), &severity.to_uppercase()),
        (BOLD, &title.replace('\n', " ")),
    );
    text.entry("Warning: ", [approval.cautions().join(". ")]);
    // A fix without an incident has a placeholder as the incident's name, and no severity.
    if let (Some(issue), Some(_)) = (&approval.issue, &approval.severity) {
        let incident = match &approval.issue_title {
            Some(title) => format!("{title} ({})", issue.name),
            None => issue.name.clone(),
        };
        text.entry("Incident: ", [incident.replace('\n', " ")]);
    }
    let state = if approval.withdrawn {
        "Withdrawn"
    } else {
        approval.state.as_str()
    };
    let mut facts = vec![
        state.to_owned(),
        format!("namespace {}", approval.namespace),
        format!("{}/{} approvals", approval.given, approval.required),
    ];
    let expires_at = approval
        .expires_at
        .as_deref()
        .and_then(|at| at.parse::<Timestamp>().ok());
    if let Some(at) = expires_at
        && approval.state == "Pending"
    {
        facts.push(format!("expires in {}", format_age(at.duration_since(now))));
    }
    text.entry("Status: ", [facts.join(", ").replace('\n', " ")]);
    let votes = approval.votes.iter().map(|vote| {
        let remark = if vote.ignored { " (does not count)" } else { "" };
        format!("{} by {}{remark}", vote.decision, vote.approver).replace('\n', " ")
    });
    text.entry("Votes: ", votes);
}

#[cfg(test)]
mod tests {
    use super::{ApprovalItem, Text, write_approval};
    use opsdeck_api::{
        approval::IssueName,
        remark::{EffectKind, FixEffect},
    };

    #[test]
    fn entry_has_warning_votes_and_expiry() {
        let approval = ApprovalItem {
            namespace: "shop".into(),
            state: "Pending".into(),
            fix_title: Some("Roll back Deployment web".into()),
            severity: Some("high".into()),
            issue: Some(IssueName {
                namespace: "shop".into(),
                name: "web-1".into(),
            }),
            issue_title: Some("web: out of memory".into()),
            effects: vec![FixEffect {
                kind: EffectKind::DataLoss,
                text: "deletes an emptyDir".into(),
            }],
            given: 1,
            required: 2,
            expires_at: Some("2026-09-23T12:25:00Z".into()),
            ..ApprovalItem::default()
        };
        let mut text = Text::default();
        write_approval(&mut text, &approval, "2026-09-23T12:00:00Z".parse().unwrap());
        assert_eq!(
            Vec::from_iter(text.to_string().lines().map(str::trim)),
            [
                "HIGH      Roll back Deployment web",
                "Warning: Loses data",
                "Incident: web: out of memory (web-1)",
                "Status: Pending, namespace shop, 1/2 approvals, expires in 25 min",
            ]
        );
    }
}
