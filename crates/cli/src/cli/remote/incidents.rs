//! The commands that list and change incidents, and the argument INCIDENT.

use super::{
    CommonArgs,
    client::{Client, in_namespace},
};
use crate::cli::{
    diagnose::finding::{format_age, join},
    terminal::{BOLD, GREEN, Text, severity_style},
};
use axum::BoxError;
use clap::Args;
use jiff::Timestamp;
use opsdeck_api::{
    List, Query, Role,
    access::Scope,
    approval::{ApprovalItem, IssueName},
    incident::{IncidentEnding, IncidentItem, NUMBER_LABEL, unresolved},
};
use opsdeck_remediation::commands::quote;
use serde_json::Value;

#[derive(Debug, Args)]
pub struct IncidentsArgs {
    #[command(flatten)]
    common: CommonArgs,
    /// List all namespaces, which is the default.
    #[arg(short = 'A', long, conflicts_with = "namespace")]
    all_namespaces: bool,
    /// Only the incidents of this owner.
    #[arg(long)]
    owner: Option<String>,
}

#[derive(Debug, Args)]
pub struct IncidentArgs {
    /// Name or number, such as INC-20260923-007. For an open incident, 7 is enough.
    incident: String,
    #[command(flatten)]
    pub(super) common: CommonArgs,
}

pub(super) async fn list(IncidentsArgs { common, owner, .. }: &IncidentsArgs) -> Result<(), BoxError> {
    let (client, caller) = Client::connect(&common.server).await?;
    let query = unresolved().with("owner", owner.as_deref().unwrap_or_default());
    let list = List::whole("IncidentList", read(&client, common, query).await?);
    let part = listed_part(common.namespace.as_deref(), &caller.grants.scope(Role::Viewer))?;
    // The stage "Fix ready" also covers fixes that are only suggested, or approved already.
    let query = pending_approvals(common.namespace.as_deref().unwrap_or_default());
    let approvals: Vec<ApprovalItem> = client.list("/approvals", query).await.unwrap_or_default();
    let needs_vote = |incident: &&IncidentItem| {
        let mut issues = approvals.iter().filter_map(|approval| approval.issue.as_ref());
        issues.any(|IssueName { namespace, name }| *namespace == incident.namespace && *name == incident.name)
    };
    common.print(&list, |text| {
        for incident in &list.items {
            write_incident(text, incident);
            text.line("");
        }
        let count = match list.items.len() {
            0 => "No open incidents".into(),
            1 => "1 open incident".into(),
            count => format!("{count} open incidents"),
        };
        let owner = owner.as_ref().map(|it| format!(" of {it}")).unwrap_or_default();
        text.line(format!("{count}{owner}{part} at {}", client.url));
        if let Some(ready) = list
            .items
            .iter()
            .filter(needs_vote)
            .min_by_key(|it| it.silenced.is_some())
        {
            let [name, namespace, url] = [&ready.name, &ready.namespace, &client.url.to_string()].map(|it| quote(it));
            text.command(
                "Next: ",
                &format!("opsdeck approve {name} -n {namespace} --server {url}"),
            );
        }
    })
}

/// Names the namespaces of a list. Fails for a hidden one, whose empty list would seem healthy.
pub(super) fn listed_part(namespace: Option<&str>, scope: &Scope) -> Result<String, String> {
    match (namespace, scope) {
        (Some(name), Scope::Namespaces(visible)) if !scope.contains(name) => Err(format!(
            "your API key or login cannot see the namespace {name}. It is limited to: {}",
            visible.join(", ")
        )),
        (Some(name), _) => Ok(format!(" in namespace {name}")),
        (None, Scope::Namespaces(visible)) => Ok(format!(" in your namespaces ({})", visible.join(", "))),
        (None, Scope::Cluster) => Ok(String::new()),
    }
}

pub(super) async fn act(args: &IncidentArgs, verb: &str, body: &Value, result: &str) -> Result<(), BoxError> {
    let (client, _) = Client::connect(&args.common.server).await?;
    let IncidentItem { name, namespace, .. } = args.find(&client).await?;
    let target = in_namespace(&format!("/incidents/{name}/{verb}"), &namespace);
    let incident: IncidentItem = client.post(&target, body).await?;
    args.common.print(&incident, |text| {
        write_incident(text, &incident);
        text.styled(GREEN, result);
    })
}

impl IncidentArgs {
    /// A name has no precedence over a number, because a tenant can choose both.
    pub(super) async fn find(&self, client: &Client) -> Result<IncidentItem, BoxError> {
        let wanted = self.incident.as_str();
        let position = wanted.parse::<u32>().ok();
        let query = position.map_or_else(|| Query::default().with("q", wanted), |_| unresolved());
        let mut found = read(client, &self.common, query).await?;
        found.retain(|incident| {
            let label = incident.labels.get(NUMBER_LABEL).cloned();
            let own_position = label
                .as_ref()
                .and_then(|number| number.rsplit('-').next()?.parse().ok());
            let mut names = [Some(incident.name.clone()), incident.number(), label]
                .into_iter()
                .flatten();
            names.any(|name| name.eq_ignore_ascii_case(wanted)) || position.is_some() && position == own_position
        });
        if found.len() > 1 {
            let names = join(found.iter().map(|it| format!("{} -n {}", it.name, it.namespace)));
            return Err(format!("several incidents match {wanted}. Name one: {names}").into());
        }
        let open = if position.is_some() { "open " } else { "" };
        let missing =
            || format!("there is no {open}incident {wanted} that you may see. opsdeck incidents lists the open ones");
        Ok(found.pop().ok_or_else(missing)?)
    }
}

pub(super) fn pending_approvals(namespace: &str) -> Query {
    Query::parse("state=Pending&expired=false").with("namespace", namespace)
}

async fn read(client: &Client, args: &CommonArgs, query: Query) -> Result<Vec<IncidentItem>, BoxError> {
    let query = query.with("namespace", args.namespace.as_deref().unwrap_or_default());
    client.list("/incidents", query.with("sort", "need")).await
}

pub(super) fn write_incident(text: &mut Text, incident: &IncidentItem) {
    let title = incident.description.lines().next().unwrap_or_default();
    let title = format!(
        "{}  {title}",
        incident.number().unwrap_or_else(|| incident.name.clone())
    );
    text.heading(
        (severity_style(&incident.severity), &incident.severity.to_uppercase()),
        (BOLD, &title),
    );
    let began = incident.status.began_at.parse::<Timestamp>().ok();
    let facts = [
        Some(incident.status.stage.label().to_owned()),
        Some(format!("namespace {}", incident.namespace)),
        incident.owner.as_ref().map(|owner| format!("owner {owner}")),
        began.map(|at| format!("began {} ago", format_age(Timestamp::now().duration_since(at)))),
        incident
            .acknowledged
            .as_ref()
            .map(|it| format!("acknowledged by {}", it.by)),
        (incident.ending == Some(IncidentEnding::Dismissed)).then(|| "dismissed".to_owned()),
        incident.silenced.as_ref().map(|_| "silenced".to_owned()),
        incident.assigned.as_ref().map(|it| format!("assigned to {}", it.to)),
        incident
            .snoozed
            .as_ref()
            .map(|it| format!("snoozed until {}", it.until)),
    ];
    // One line, so that a name cannot look like a part of a diff.
    text.entry(
        "Status: ",
        [Vec::from_iter(facts.into_iter().flatten())
            .join(", ")
            .replace('\n', " ")],
    );
    text.entry("Cause: ", [&incident.cause_summary]);
    if let Some(cause) = incident.correction.as_ref().and_then(|it| it.cause.as_ref()) {
        text.entry("Corrected: ", [cause]);
    }
}
