//! The commands `opsdeck silence`, `dismiss`, `correct` and `declare`.

use super::{
    CommonArgs,
    client::{Client, in_namespace},
    incidents::{IncidentArgs, SEVERITIES, write_incident},
    names::Names,
};
use crate::cli::terminal::{BOLD, GREEN, Text};
use axum::BoxError;
use clap::Args;
use http::Method;
use opsdeck_api::{
    List, Query, Silence, StringMap,
    incident::IncidentItem,
    silence::{SilenceMatches, parse_labels},
};
use opsdeck_remediation::commands::quote;
use serde::Serialize;
use serde_json::{Value, json};
use std::time::Duration;
use tokio::time::sleep;

/// The leader numbers a new incident a moment after it is stored.
const NUMBER_POLLS: usize = 8;
const POLL_INTERVAL: Duration = Duration::from_millis(250);

#[derive(Debug, Args)]
pub struct SilenceArgs {
    #[command(flatten)]
    new: NewSilence,
    /// Accept a namespace that does not exist yet, or that the server does not watch.
    #[arg(long, conflicts_with = "end")]
    allow_unknown_namespace: bool,
    /// Expire the silence with this ID.
    #[arg(long, value_name = "ID", conflicts_with = "NewSilence")]
    end: Option<String>,
    #[command(flatten)]
    common: CommonArgs,
}

#[derive(Debug, Default, Args, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
struct NewSilence {
    /// Select a workload.
    #[arg(long, value_name = "NAME")]
    workload: Option<String>,
    /// Select a node.
    #[arg(long, value_name = "NAME")]
    node: Option<String>,
    /// Select by the labels of objects, namespaces or alerts.
    #[arg(short, long, value_name = "KEY=VALUE,…")]
    labels: Option<String>,
    /// Select a cause, such as ImageNotFound or Alert.
    #[arg(long)]
    cause: Option<String>,
    /// Reason for the silence.
    #[arg(long)]
    reason: Option<String>,
    /// Length, such as 2h or 7d.
    #[arg(long = "for")]
    duration: Option<String>,
    /// Start, such as 2026-09-23T22:00:00Z [default: now].
    #[arg(long = "from", value_name = "TIME")]
    starts_at: Option<String>,
    /// End, instead of --for.
    #[arg(long = "until", value_name = "TIME")]
    ends_at: Option<String>,
    /// Cap the severity instead of muting notifications. No end time is required.
    #[arg(long, value_parser = ["high", "medium", "low"])]
    max_severity: Option<String>,
}

#[derive(Debug, Args)]
pub struct DismissArgs {
    #[command(flatten)]
    incident: IncidentArgs,
    /// Reason why this is not an incident.
    #[arg(long)]
    reason: String,
}

#[derive(Debug, Args)]
pub struct CorrectArgs {
    #[command(flatten)]
    incident: IncidentArgs,
    /// The actual severity.
    #[arg(long, value_parser = SEVERITIES)]
    severity: Option<String>,
    /// The actual cause, in your words.
    #[arg(long, required_unless_present = "severity")]
    cause: Option<String>,
}

#[derive(Debug, Args)]
pub struct DeclareArgs {
    /// The problem, in one line.
    #[arg(requires = "namespace")]
    title: String,
    /// Severity of the incident.
    #[arg(long, value_parser = SEVERITIES, default_value = "high")]
    severity: String,
    /// The affected Deployment, or KIND/NAME [default: the whole namespace].
    #[arg(long, value_name = "NAME")]
    workload: Option<String>,
    #[command(flatten)]
    common: CommonArgs,
}

pub(super) async fn silence(args: &SilenceArgs) -> Result<(), BoxError> {
    let SilenceArgs { new, end, common, .. } = args;
    let (client, _) = Client::connect(&common.server).await?;
    let (silence, outcome) = if let Some(id) = end {
        if id.is_empty() || !id.chars().all(|c| c.is_ascii_alphanumeric()) {
            return Err("--end: expected an id that opsdeck silence lists".into());
        }
        let body = client
            .call(Method::DELETE, &format!("/silences/{id}"), String::new())
            .await?;
        (client.spec::<Silence>(&body)?, "Silence ended.")
    } else if *new == NewSilence::default() {
        return list(&client, common).await;
    } else if new.duration.is_none() && new.ends_at.is_none() && new.max_severity.is_none() {
        return Err("the silence needs an end: add --for 2h, or --until".into());
    } else {
        let mut body = json!(new);
        body["namespace"] = json!(common.namespace);
        body["labels"] = json!(
            new.labels
                .as_deref()
                .map(|text| StringMap::from_iter(parse_labels(text)))
        );
        let target = if args.allow_unknown_namespace {
            "/silences?allowUnknownNamespace=true"
        } else {
            "/silences"
        };
        (client.post(target, &body).await?, "Silence created.")
    };
    let found = match end {
        None => matches(&client, new, common).await,
        Some(_) => None,
    };
    common.print(&silence, |text| {
        write_silence(text, &silence);
        text.entry("Matches now: ", found);
        text.styled(GREEN, outcome);
    })
}

/// Describes what a silence selects, which shows a misspelled name. None if the request fails.
async fn matches(client: &Client, new: &NewSilence, common: &CommonArgs) -> Option<String> {
    let selectors = [
        ("namespace", &common.namespace),
        ("workload", &new.workload),
        ("node", &new.node),
        ("labels", &new.labels),
        ("cause", &new.cause),
    ];
    let query = selectors.into_iter().fold(Query::default(), |query, (name, value)| {
        query.with(name, value.as_deref().unwrap_or_default())
    });
    let found = client.get::<SilenceMatches>(&query.on("/silences/matches")).await;
    let warn = |error: &BoxError| super::warn(&format!("the matches of the silence cannot be read: {error}"));
    let found = found.inspect_err(warn).ok()?;
    Some(match (found.workload_count, found.incident_count) {
        (0, 0) => "no workload and no open incident".into(),
        (workloads, incidents) => format!("workloads: {workloads}, open incidents: {incidents}"),
    })
}

pub(super) async fn dismiss(DismissArgs { incident, reason }: &DismissArgs) -> Result<(), BoxError> {
    let (client, item) = post(incident, "dismiss", json!({ "reason": reason })).await?;
    incident.common.print(&item, |text| {
        write_incident(text, &item);
        text.styled(GREEN, "Dismissed.");
        if let Some(selectors) = item.silence_selectors() {
            let url = client.url.to_string();
            let flags = selectors
                .into_iter()
                .chain([("for", "7d"), ("reason", reason), ("server", &url)]);
            let flags = Vec::from_iter(flags.map(|(name, value)| format!("--{name}={}", quote(value))));
            text.command("To silence it: ", &format!("opsdeck silence {}", flags.join(" ")));
        }
    })
}

pub(super) async fn correct(args: &CorrectArgs) -> Result<(), BoxError> {
    let body = json!({"severity": args.severity, "cause": args.cause});
    let (_, item) = post(&args.incident, "correct", body).await?;
    args.incident.common.print(&item, |text| write_incident(text, &item))
}

pub(super) async fn declare(args: &DeclareArgs) -> Result<(), BoxError> {
    let (client, _) = Client::connect(&args.common.server).await?;
    let namespace = &args.common.namespace;
    let body =
        json!({"title": args.title, "severity": args.severity, "namespace": namespace, "workload": args.workload});
    // Afterwards, the new incident would match.
    let names = Names {
        namespace: namespace.as_deref(),
        workload: args.workload.as_deref().and_then(|it| it.rsplit('/').next()),
        ..Names::default()
    };
    names.warn_if_unknown(&client).await;
    let mut item: IncidentItem = client.post("/incidents/declare", &body).await?;
    let target = in_namespace(&format!("/incidents/{}", item.name), &item.namespace);
    for _ in 0..NUMBER_POLLS {
        if item.number().is_some() {
            break;
        }
        sleep(POLL_INTERVAL).await;
        item = client.get(&target).await.unwrap_or(item);
    }
    args.common.print(&item, |text| write_incident(text, &item))
}

async fn post(args: &IncidentArgs, verb: &str, body: Value) -> Result<(Client, IncidentItem), BoxError> {
    let (client, _) = Client::connect(&args.common.server).await?;
    let IncidentItem { name, namespace, .. } = args.find(&client).await?;
    let target = in_namespace(&format!("/incidents/{name}/{verb}"), &namespace);
    let item = client.post(&target, &body).await?;
    Ok((client, item))
}

async fn list(client: &Client, common: &CommonArgs) -> Result<(), BoxError> {
    let query = Query::default().with("namespace", common.namespace.as_deref().unwrap_or_default());
    let list = List::whole("SilenceList", client.list::<Silence>("/silences", query).await?);
    common.print(&list, |text| {
        list.items.iter().for_each(|silence| write_silence(text, silence));
        text.line(format!(
            "Silences: {}. To create one, add --reason and --for.",
            list.items.len()
        ));
    })
}

fn write_silence(text: &mut Text, silence: &Silence) {
    text.styled(BOLD, format!("{}  {}", silence.id, silence.selectors()));
    let facts = [
        Some(if silence.active { "active" } else { "not active" }.to_owned()),
        silence.max_severity.as_ref().map(|it| format!("severity at most {it}")),
        silence.starts_at.as_ref().map(|at| format!("from {at}")),
        silence.ends_at.as_ref().map(|at| format!("until {at}")),
        silence.window.as_ref().map(ToString::to_string),
    ];
    text.entry("Status: ", [Vec::from_iter(facts.into_iter().flatten()).join(", ")]);
    text.entry("Reason: ", [format!("{} ({})", silence.reason, silence.author)]);
}
