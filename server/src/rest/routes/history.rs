//! The events of an incident or a fix.

use crate::rest::{Error, freshness::Freshness, request::ApiRequest};
use axum::{extract::Path, response::Response};
use http::StatusCode;
use opsdeck_api::{List, change::ChangeItem, history::IncidentEvent, phrase};
use opsdeck_domain::{history, shares::AnyIncident};
use opsdeck_resources::{Kind, RemediationPlan, Typed as _};
use opsdeck_store::{fixes::of_incident, history::sources};

/// The latest changes of the workload that count for an incident.
const MAX_CHANGES: usize = 100;
const SOURCES: &[Kind] = &[
    Kind::Issue,
    Kind::AIInsight,
    Kind::RemediationPlan,
    Kind::ApprovalRequest,
    Kind::PostMortem,
    Kind::AuditEvent,
];

/// List the events of an incident
///
/// Returns its history, oldest first: changes, outages, pages, the actions of people, and each step
/// of its fixes. A shared incident includes the fixes of its workloads, and a root cause the
/// incidents that have joined it.
#[utoipa::path(
    get,
    path = "/incidents/{name}/events",
    params(
        ("machinery" = Option<bool>, Query, description = "`false` leaves out routine steps, such as messages to chats."),
        ("sort" = Option<String>, Query, pattern = "^-?at$", description = "`-at` returns the newest event first."),
        ("page" = Option<u32>, Query, minimum = 1, description = "Starts at 1."),
        ("pageSize" = Option<u32>, Query, minimum = 1, description = "The default is 20."),
        ("lang" = Option<String>, Query, description = "`pt-BR` translates the sentences."),
    ),
    responses((status = 200, body = List<IncidentEvent>)),
)]
pub(crate) async fn list_incident_events(Path(name): Path<String>, request: ApiRequest) -> Result<Response, Error> {
    let freshness = Freshness::of(SOURCES, &*request.app.source)?;
    let respond = move |request: &ApiRequest| {
        let snapshot = request.snapshot();
        let incident = match request.find_incident(&snapshot, &name) {
            // Only released routes have to call an incident an issue.
            Err(error) if error.status() == StatusCode::NOT_FOUND => {
                return Err(Error::not_found(phrase!("incident not found: {name}")));
            }
            found => found?.incident(),
        };
        let mut sources = sources(&snapshot, incident, request.scope());
        sources.deploys = deploys(request, incident);
        page(request, history::events(&sources))
    };
    Ok(freshness.add_headers(request.run_blocking(respond).await?))
}

/// List the events of a fix
///
/// Returns its steps and votes, oldest first, in the form of the events of an incident.
#[utoipa::path(
    get,
    path = "/remediations/{name}/events",
    params(
        ("machinery" = Option<bool>, Query, description = "`false` leaves out routine steps."),
        ("sort" = Option<String>, Query, pattern = "^-?at$", description = "`-at` returns the newest event first."),
        ("page" = Option<u32>, Query, minimum = 1, description = "Starts at 1."),
        ("pageSize" = Option<u32>, Query, minimum = 1, description = "The default is 20."),
        ("lang" = Option<String>, Query, description = "`pt-BR` translates the sentences."),
    ),
    responses((status = 200, body = List<IncidentEvent>)),
)]
pub(crate) async fn list_fix_events(Path(name): Path<String>, request: ApiRequest) -> Result<Response, Error> {
    let freshness = Freshness::of(&[Kind::RemediationPlan, Kind::ApprovalRequest], &*request.app.source)?;
    let snapshot = request.snapshot();
    let plan = &request.find::<RemediationPlan>(&snapshot, &name)?.object;
    let requests = of_incident(&snapshot, plan.namespace(), &plan.spec.issue_ref.name);
    let events = history::events_of_fix(plan, &requests, &request.scope());
    Ok(freshness.add_headers(page(&request, events)?))
}

/// Returns the changes of the incident's object during its outages, oldest first.
fn deploys(request: &ApiRequest, incident: AnyIncident<'_>) -> Vec<ChangeItem> {
    let (outage, subject) = (incident.outage(), incident.subject());
    let mut entries = request.journal_entries(|change| {
        change.resource.key() == (&*subject.kind, &*subject.namespace, &*subject.name)
            && change.time >= Some(outage.began_at)
            && outage.ended_at.is_none_or(|end| change.time <= Some(end))
    });
    entries.truncate(MAX_CHANGES);
    entries.reverse();
    if entries.is_empty() {
        return Vec::new();
    }
    request.masked_changes(&entries)
}

fn page(request: &ApiRequest, mut events: Vec<IncidentEvent>) -> Result<Response, Error> {
    if request.params.get("format") == Some("csv") {
        return Err(Error::invalid("format", phrase!("{} must be {}", "format", "json")));
    }
    match request.params.get("machinery") {
        None | Some("true") => {}
        Some("false") => events.retain(|event| !event.machinery),
        Some(_) => return Err(Error::invalid("machinery", "machinery must be true or false")),
    }
    match request.params.get("sort") {
        None | Some("at") => {}
        Some("-at") => events.reverse(),
        Some(_) => return Err(Error::invalid("sort", "sort must be at or -at")),
    }
    let (metadata, items) = request.params.page_of(events)?;
    request.json(&List {
        metadata,
        ..List::whole("IncidentEventList", items)
    })
}
