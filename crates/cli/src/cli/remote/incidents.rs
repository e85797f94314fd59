//! The commands that list and change incidents, and the argument INCIDENT.

use super::{
    CommonArgs,
    client::{Client, in_namespace, unless_kind_is_missing},
    names::{Names, find_incident, is_incident_number, reference},
};
use crate::cli::{
    diagnose::finding::format_age,
    terminal::{BOLD, GREEN, Text, YELLOW, severity_style},
};
use axum::BoxError;
use clap::Args;
use jiff::Timestamp;
use opsdeck_api::incident::WaitsFor;
use opsdeck_api::{
    List, Query, ResourceRef, Role,
    access::Scope,
    acknowledgement::AcknowledgedIncident,
    approval::{ApprovalItem, IssueName},
    incident::{IncidentEnding, IncidentItem, unresolved},
};
use opsdeck_remediation::commands::quote;
use serde_json::Value;

pub(super) const SEVERITIES: [&str; 4] = ["critical", "high", "medium", "low"];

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
    /// Only these severities.
    #[arg(long, value_parser = SEVERITIES, value_delimiter = ',')]
    severity: Vec<String>,
    /// Only the incidents of this workload or node.
    #[arg(long, value_name = "NAME")]
    workload: Option<String>,
    /// List recently closed incidents instead, newest first.
    #[arg(long)]
    ended: bool,
    /// Number of closed incidents to list, at most 100.
    #[arg(long, default_value_t = 20, requires = "ended", value_parser = clap::value_parser!(u8).range(1..=100))]
    limit: u8,
}

#[derive(Debug, Args)]
pub struct IncidentArgs {
    /// Number, such as 7 or INC-20260923-007, or the name of the workload or of the incident.
    pub(super) incident: String,
    #[command(flatten)]
    pub(super) common: CommonArgs,
}

impl IncidentsArgs {
    fn query(&self) -> Query {
        let states = if self.ended {
            Query::parse("state=Resolved&state=Failed&sort=-resolvedAt")
        } else {
            unresolved().with("sort", "need")
        };
        (self.severity.iter().fold(states, |query, it| query.and("severity", it)))
            .with("namespace", self.common.namespace.as_deref().unwrap_or_default())
            .with("owner", self.owner.as_deref().unwrap_or_default())
            .with("resource", self.workload.as_deref().unwrap_or_default())
    }

    /// Returns a text such as `2 open incidents of payments with severity high`.
    fn describe(&self, shown: usize, total: u64) -> String {
        let state = if self.ended { "ended" } else { "open" };
        let mut text = match total {
            0 => format!("No {state} incidents"),
            1 => format!("1 {state} incident"),
            _ if total > shown as u64 => format!("The latest {shown} of {total} {state} incidents"),
            _ => format!("{total} {state} incidents"),
        };
        text.extend(self.owner.iter().map(|owner| format!(" of {owner}")));
        text.extend(self.workload.iter().map(|name| format!(" about {name}")));
        if !self.severity.is_empty() {
            text += &format!(" with severity {}", self.severity.join(" or "));
        }
        text
    }
}

pub(super) async fn list(args: &IncidentsArgs) -> Result<(), BoxError> {
    let common = &args.common;
    let (client, caller) = Client::connect(&common.server).await?;
    let part = listed_part(common.namespace.as_deref(), &caller.grants.scope(Role::Viewer))?;
    let list: List<IncidentItem> = if args.ended {
        let query = args.query().with("pageSize", &args.limit.to_string());
        client.page("/incidents", query).await?
    } else {
        List::whole("IncidentList", client.list("/incidents", args.query()).await?)
    };
    if list.items.is_empty() {
        let names = Names {
            namespace: common.namespace.as_deref(),
            owner: args.owner.as_deref(),
            workload: args.workload.as_deref(),
        };
        names.warn_if_unknown(&client).await;
    }
    // The stage "Fix ready" also covers fixes that are only suggested, or approved already.
    let query = pending_approvals(common.namespace.as_deref().unwrap_or_default());
    let approvals: Vec<ApprovalItem> = unless_kind_is_missing(client.list("/approvals", query).await, "waiting fixes")?;
    let approvals_of = |incident: &IncidentItem| -> Vec<&ApprovalItem> {
        let is_own =
            |IssueName { namespace, name }: &IssueName| *namespace == incident.namespace && *name == incident.name;
        approvals
            .iter()
            .filter(|it| it.issue.as_ref().is_some_and(is_own))
            .collect()
    };
    let needs_vote = |incident: &&IncidentItem| !approvals_of(incident).is_empty();
    common.print(&list, |text| {
        for incident in &list.items {
            write_incident(text, incident);
            let cautions = approvals_of(incident).into_iter().map(|it| it.cautions().join(". "));
            text.entry("Waiting fix: ", cautions.filter(|it| !it.is_empty()));
            text.line("");
        }
        let count = args.describe(list.items.len(), list.metadata.total_count);
        text.line(format!("{count}{part} at {}", client.url));
        if let Some(ready) = list
            .items
            .iter()
            .filter(needs_vote)
            .min_by_key(|it| it.silenced.is_some())
        {
            let (name, url) = (reference(ready), client.url.to_string());
            let [name, namespace, url] = [&name, &ready.namespace, &url].map(|it| quote(it));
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

pub(super) async fn acknowledge(args: &IncidentArgs) -> Result<(), BoxError> {
    let (client, _) = Client::connect(&args.common.server).await?;
    let IncidentItem { name, namespace, .. } = args.find(&client).await?;
    let target = in_namespace(&format!("/incidents/{name}/acknowledge"), &namespace);
    let response: AcknowledgedIncident = client.post(&target, &serde_json::json!({})).await?;
    let is_ringing = response.result.alerts.iter().any(|alert| alert.ringing);
    args.common.print(&response, |text| {
        write_incident(text, &response.incident);
        text.styled(if is_ringing { YELLOW } else { GREEN }, &response.result.message);
    })
}

impl IncidentArgs {
    pub(super) async fn find(&self, client: &Client) -> Result<IncidentItem, BoxError> {
        find_incident(client, self.common.namespace.as_deref(), &self.incident).await
    }

    /// Returns whether the user means one workload of a shared incident, and not all of them.
    pub(super) fn means_member(&self, incident: &IncidentItem) -> bool {
        let text = &self.incident;
        let is_identifier = is_incident_number(&text.to_uppercase()) || text.eq_ignore_ascii_case(&incident.name);
        incident.shared.is_some() && !is_identifier
    }

    /// Returns whether the user has named the incident by this workload.
    pub(super) fn names(&self, workload: &ResourceRef) -> bool {
        let is_in_namespace = self
            .common
            .namespace
            .as_ref()
            .is_none_or(|it| *it == workload.namespace);
        is_in_namespace && self.incident.rsplit('/').next() == Some(&workload.name)
    }
}

pub(super) fn pending_approvals(namespace: &str) -> Query {
    Query::parse("state=Pending&expired=false").with("namespace", namespace)
}

/// Returns whether the workload of an open incident serves again, which outdates its diagnosis.
pub(super) fn is_healthy(incident: &IncidentItem) -> bool {
    incident.is_open() && incident.status.ended_at.is_some()
}

pub(super) fn write_incident(text: &mut Text, incident: &IncidentItem) {
    let title = incident.description.lines().next().unwrap_or_default();
    let title = format!("{}  {title}", reference(incident));
    text.heading(
        (severity_style(&incident.severity), &incident.severity.to_uppercase()),
        (BOLD, &title),
    );
    let ago = |verb: &str, time: &str| {
        let age = Timestamp::now().duration_since(time.parse::<Timestamp>().ok()?);
        Some(format!("{verb} {} ago", format_age(age)))
    };
    // An incident of no single namespace is stored in Opsdeck's own, which says nothing about it.
    let place = match &incident.shared {
        Some(shared) if incident.resource.namespace.is_empty() => match shared.count {
            1 => "1 workload".to_owned(),
            count => format!("{count} workloads"),
        },
        _ => format!("namespace {}", incident.namespace),
    };
    let facts = [
        Some(incident.status.label().to_owned()),
        incident.resolved_by.as_ref().map(|name| format!("resolved by {name}")),
        incident
            .status
            .problem_persists
            .then(|| "the problem was still present at the last check".to_owned()),
        (incident.status.waits_for == Some(WaitsFor::Resolution))
            .then(|| "waiting for a person to resolve it".to_owned()),
        Some(place),
        incident.is_share().then(|| "shared with other namespaces".to_owned()),
        incident.owner.as_ref().map(|owner| format!("owner {owner}")),
        ago("began", &incident.status.began_at),
        incident.status.outage_ended_at().and_then(|at| ago("ended", at)),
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
    let label = if incident.status.ended_at.is_some() {
        "Cause was: "
    } else {
        "Cause: "
    };
    text.entry(label, [&incident.cause_summary]);
    text.entry("Error: ", incident.shared.iter().map(|it| &it.error));
    if let Some(correction) = &incident.correction {
        let label = if correction.is_confirmation() {
            "Confirmed: "
        } else {
            "Corrected: "
        };
        text.entry(label, &correction.cause);
    }
}
