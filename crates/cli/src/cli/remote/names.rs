//! Finds the incident or workload that a person means, and warns of names that match nothing.

use super::{
    client::{Client, in_namespace},
    warn,
};
use crate::cli::diagnose::finding::join;
use axum::BoxError;
use opsdeck_api::{
    List, Query, ResourceRef, WorkloadKind,
    incident::{IncidentItem, NUMBER_LABEL, NUMBER_PREFIX, unresolved},
    why::{Why, WhyAnswer},
    workload::WorkloadItem,
};
use opsdeck_domain::formats::kind_names::names_kind;
use serde::de::IgnoredAny;

/// The argument INCIDENT, in one of its meanings.
#[derive(Clone, Copy)]
enum Meaning<'a> {
    /// The name or the whole number.
    Identifier(&'a str),
    /// The last part of a number, which starts again each day.
    Position(u32),
    /// The name of the object, with an optional kind.
    Object(Option<&'a str>, &'a str),
}

impl Meaning<'_> {
    fn query(self) -> Query {
        match self {
            Self::Identifier(text) => Query::default().with("q", text),
            Self::Position(position) => Query::default().with("q", &format!("-{position:03}")),
            Self::Object(_, name) => Query::default().with("resource", name),
        }
    }

    fn matches(self, incident: &IncidentItem) -> bool {
        let label = incident.labels.get(NUMBER_LABEL);
        match self {
            Self::Identifier(text) => {
                let names = [Some(incident.name.clone()), incident.number(), label.cloned()];
                names.iter().flatten().any(|name| name.eq_ignore_ascii_case(text))
            }
            Self::Position(position) => label.and_then(|it| it.rsplit('-').next()?.parse().ok()) == Some(position),
            Self::Object(kind, name) => {
                incident.resource.name == name && kind.is_none_or(|it| names_kind(it, &incident.resource.kind))
            }
        }
    }

    /// Returns whether a match is an earlier incident of what the `newest` match is about.
    fn is_superseded(self, incident: &IncidentItem, newest: &IncidentItem) -> bool {
        match self {
            Self::Identifier(_) => false,
            Self::Position(_) => incident.labels.get(NUMBER_LABEL) != newest.labels.get(NUMBER_LABEL),
            Self::Object(..) => incident.resource == newest.resource && incident.name != newest.name,
        }
    }
}

/// Returns the number of an incident, or its name while it has none.
pub(super) fn reference(incident: &IncidentItem) -> String {
    incident.number().unwrap_or_else(|| incident.name.clone())
}

/// Returns the only incident with this number, name or object. A short number and an object stand
/// for their open incident, or else for their latest one.
pub(super) async fn find_incident(
    client: &Client,
    namespace: Option<&str>,
    wanted: &str,
) -> Result<IncidentItem, BoxError> {
    let namespace = namespace.unwrap_or_default();
    let object = match wanted.split_once('/') {
        Some((kind, name)) => Meaning::Object(Some(kind), name),
        None => Meaning::Object(None, wanted),
    };
    // A tenant can name an incident like a workload of others, so neither has precedence.
    let meanings = match wanted.parse() {
        Ok(position) => vec![Meaning::Position(position)],
        Err(_) => vec![Meaning::Identifier(wanted), object],
    };
    let mut found: Vec<IncidentItem> = Vec::new();
    for meaning in meanings {
        for incident in matching(client, namespace, meaning).await? {
            if !(found.iter()).any(|it| it.name == incident.name && it.namespace == incident.namespace) {
                found.push(incident);
            }
        }
    }
    if found.len() > 1 {
        let describe = |incident: &IncidentItem| {
            let is_unique = found.iter().filter(|it| reference(it) == reference(incident)).count() == 1;
            let name = if is_unique {
                reference(incident)
            } else {
                incident.name.clone()
            };
            format!("{name} -n {}", incident.namespace)
        };
        let names = join(found.iter().map(describe));
        return Err(format!("several incidents match {wanted}. Name one: {names}").into());
    }
    match found.pop() {
        // The workload can have joined a shared incident, or have an earlier one.
        Some(ended) if !ended.is_open() && object.matches(&ended) => {
            Ok(find_by_workload(client, namespace, wanted).await?.unwrap_or(ended))
        }
        Some(incident) => Ok(incident),
        None => Ok(find_by_workload(client, namespace, wanted).await??),
    }
}

async fn matching(client: &Client, namespace: &str, meaning: Meaning<'_>) -> Result<Vec<IncidentItem>, BoxError> {
    let query = meaning.query().with("namespace", namespace);
    let mut first = query.clone().with("sort", "need");
    if !matches!(meaning, Meaning::Identifier(_)) {
        first = (unresolved().pairs()).fold(first, |query, (name, value)| query.and(name, value));
    }
    let mut found: Vec<IncidentItem> = client.list("/incidents", first).await?;
    found.retain(|it| meaning.matches(it));
    if !found.is_empty() || matches!(meaning, Meaning::Identifier(_)) {
        return Ok(found);
    }
    let mut ended: Vec<IncidentItem> = client.page("/incidents", query.with("pageSize", "100")).await?.items;
    ended.retain(|it| meaning.matches(it));
    if let Some(newest) = ended.first().cloned() {
        ended.retain(|it| !meaning.is_superseded(it, &newest));
    }
    Ok(ended)
}

/// Returns the shared incident that stands for a workload, or tells why there is none. The outer
/// error is that of a request.
async fn find_by_workload(
    client: &Client,
    namespace: &str,
    wanted: &str,
) -> Result<Result<IncidentItem, String>, BoxError> {
    let name = wanted.rsplit('/').next().unwrap_or(wanted);
    let query = Query::default().with("namespace", namespace).with("name", name);
    let workloads = client.page::<WorkloadItem>("/workloads", query).await?.items;
    let is_wanted = |it: &&WorkloadItem| it.name == wanted || (it.name == name && wanted.contains('/'));
    let mut workloads = Vec::from_iter(workloads.iter().filter(is_wanted));
    workloads.sort_by_key(|it| it.incident.is_none());
    let Some(workload) = workloads.first() else {
        return Ok(Err(format!(
            "there is no incident {wanted} that you may see. opsdeck incidents lists the open ones"
        )));
    };
    let Some(root) = &workload.incident else {
        let reasons = reasons(client, workload).await;
        return Ok(Err(format!("the workload {wanted} has no incident{reasons}")));
    };
    if workloads.get(1).is_some_and(|it| it.incident.is_some()) {
        return Ok(Err(format!(
            "several namespaces have a failing workload {wanted}. Add --namespace"
        )));
    }
    let incident: IncidentItem = client
        .get(&in_namespace(&format!("/incidents/{}", root.name), &root.namespace))
        .await?;
    if incident.shared.is_none() {
        let other = format!("{} -n {}", root.resource.name, root.namespace);
        let reasons = reasons(client, workload).await;
        return Ok(Err(format!(
            "{wanted} has no incident of its own. For the one that affects it, name {other} instead{reasons}"
        )));
    }
    Ok(Ok(incident))
}

/// Returns the answers of the workload's card Why, each after a line break.
async fn reasons(client: &Client, workload: &WorkloadItem) -> String {
    let query = Query::default()
        .with("namespace", &workload.namespace)
        .with("kind", &workload.kind);
    // The answers only add to an error, which their own failure must not replace.
    let target = query.on(&format!("/workloads/{}/why", workload.name));
    let why: Why = match client.get(&target).await {
        Ok(why) => why,
        Err(error) => return format!("\nThe reasons cannot be read: {error}"),
    };
    let line = |answer: &WhyAnswer| format!("\n{}: {} {}", answer.question.label(), answer.text, answer.setting);
    let lines: Vec<_> = why.answers.iter().map(line).collect();
    lines.concat().trim_end().to_owned()
}

/// Resolves the argument WORKLOAD. The kind and the namespace are empty if the arguments lack them.
pub(super) async fn find_workload(
    client: &Client,
    namespace: Option<&str>,
    text: &str,
) -> Result<ResourceRef, BoxError> {
    if !is_incident_number(text) {
        let (kind, name) = text.split_once('/').unwrap_or(("", text));
        return Ok(ResourceRef::new(kind, namespace.unwrap_or_default(), name));
    }
    let resource = find_incident(client, namespace, text).await?.resource;
    // Tenants can write any name into an Issue.
    if !WorkloadKind::is_top_level(&resource.kind) || !is_name(&resource.name) {
        let object = resource.label("");
        return Err(format!("the incident {text} is about {object}. Name the workload").into());
    }
    Ok(resource)
}

pub(super) fn workload_name(text: &str) -> Result<String, &'static str> {
    let name = text.split_once('/').map_or(text, |(_, name)| name);
    if !is_name(name) && !is_incident_number(text) {
        return Err("expected the name of a workload, such as payments or StatefulSet/db");
    }
    Ok(text.to_owned())
}

/// Refuses everything that could select another route.
fn is_name(text: &str) -> bool {
    text.split('.').all(opsdeck_resources::is_dns_label)
}

pub(super) fn is_incident_number(text: &str) -> bool {
    text.starts_with(NUMBER_PREFIX) || text.parse::<u32>().is_ok()
}

/// The names by which a command selects.
#[derive(Default)]
pub(super) struct Names<'a> {
    pub namespace: Option<&'a str>,
    pub owner: Option<&'a str>,
    pub workload: Option<&'a str>,
}

impl Names<'_> {
    /// Warns of each name that no workload and no incident has, because an empty result would look
    /// like an all-clear.
    pub(super) async fn warn_if_unknown(&self, client: &Client) {
        let all = [
            ("namespace", self.namespace, "namespace", "namespace"),
            ("owner", self.owner, "owner", "owner"),
            ("workload", self.workload, "name", "resource"),
        ];
        for (noun, name, workload_filter, incident_filter) in all {
            let Some(name) = name else { continue };
            if is_empty(client, "/workloads", workload_filter, name).await
                && is_empty(client, "/incidents", incident_filter, name).await
            {
                warn(&format!(
                    "no workload and no incident that you may see matches the {noun} {name}. Check the name."
                ));
            }
        }
    }
}

/// Returns false if the request fails.
async fn is_empty(client: &Client, path: &str, filter: &str, value: &str) -> bool {
    let query = Query::default().with(filter, value).with("pageSize", "1");
    let list: Result<List<IgnoredAny>, _> = client.page(path, query).await;
    let list = list.inspect_err(|error| warn(&format!("the name {value} cannot be checked: {error}")));
    list.is_ok_and(|list| list.items.is_empty())
}
