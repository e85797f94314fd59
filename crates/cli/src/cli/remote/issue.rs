//! The command `opsdeck issue`.

use super::{
    client::{Client, in_namespace},
    incidents::IncidentArgs,
    names::reference,
    to_stderr, warn,
};
use crate::cli::question::ask;
use axum::BoxError;
use clap::Args;
use opsdeck_api::tracker::{IssueDraft, TrackerIssue};
use serde_json::json;
use std::io::{self, IsTerminal as _};

#[derive(Debug, Args)]
pub struct IssueArgs {
    #[command(flatten)]
    incident: IncidentArgs,
    /// Title of the issue [default: that of the incident].
    #[arg(long, value_name = "TEXT")]
    title: Option<String>,
    /// Label of the issue. Can be repeated [default: those of the workload].
    #[arg(long, value_name = "NAME")]
    label: Vec<String>,
    /// Print the draft, and open nothing.
    #[arg(long, conflicts_with = "yes")]
    dry_run: bool,
    /// Open the issue without asking.
    #[arg(short, long)]
    yes: bool,
    /// Link this pull request to the incident's issue, and have Opsdeck follow it to production.
    #[arg(long, value_name = "URL", conflicts_with_all = ["title", "label", "dry_run"])]
    pull_request: Option<String>,
}

/// Returns whether the user has declined.
pub(super) async fn run(args: &IssueArgs) -> Result<bool, BoxError> {
    let common = &args.incident.common;
    let (client, _) = Client::connect(&common.server).await?;
    let incident = args.incident.find(&client).await?;
    if let Some(url) = &args.pull_request {
        let target = in_namespace(
            &format!("/incidents/{}/link-pull-request", incident.name),
            &incident.namespace,
        );
        let issue: TrackerIssue = client.post(&target, &json!({ "url": url })).await?;
        common.print(&issue, |text| text.command("Linked to the issue: ", &issue.url))?;
        return Ok(false);
    }
    let target = in_namespace(&format!("/incidents/{}/issue", incident.name), &incident.namespace);
    let mut draft: IssueDraft = client.get(&target).await?;
    draft.title = args.title.clone().unwrap_or(draft.title);
    let whole = format!("# {}\n\n{}", draft.title, draft.text);
    if args.dry_run {
        draft.notice.iter().for_each(|notice| warn(notice));
        common.print(&draft, |text| text.command("", &whole))?;
        return Ok(false);
    }
    if let Some(issue) = &draft.issue {
        common.print(issue, |text| {
            text.command("The incident has an issue already: ", &issue.url)
        })?;
        return Ok(false);
    }
    let Some(repository) = draft.repository else {
        let notice = draft.notice.unwrap_or_default();
        return Err(format!("{notice} --dry-run prints the draft").into());
    };
    if !args.yes && !io::stdin().is_terminal() {
        return Err("there is no terminal to ask on. Add --yes, or --dry-run to print the draft".into());
    }
    if !args.yes {
        to_stderr(|text| text.command("", &whole));
    }
    if repository.public {
        warn(&format!(
            "{} is public, so everybody can read the issue.",
            repository.url
        ));
    }
    if !args.yes
        && !ask(
            &format!("Open this issue in {}?", repository.url),
            &reference(&incident),
        )
        .await
    {
        to_stderr(|text| text.line("No issue was opened."));
        return Ok(true);
    }
    let labels = Some(&args.label).filter(|labels| !labels.is_empty());
    let body = json!({"title": draft.title, "text": draft.text, "repository": repository.url, "labels": labels});
    let issue: TrackerIssue = client.post(&target, &body).await?;
    common.print(&issue, |text| text.command("Opened: ", &issue.url))?;
    Ok(false)
}
