//! The reasons for the decisions about an incident or a workload.

use super::{
    diagnosis::current_status,
    workloads::{find, no_diagnosis},
};
use crate::rest::{Error, request::ApiRequest};
use axum::{extract::Path, response::Response};
use opsdeck_api::{
    Single,
    why::{Why, WhyAnswer, WhyQuestion},
};
use opsdeck_domain::{
    incidents::record::{responses, status},
    shares,
    views::why,
};
use opsdeck_resources::{Issue, Typed as _};
use opsdeck_store::catalog::{IncidentRow, Mark, OwnedIncident};

/// Explain the decisions about an incident
///
/// Tells who was paged or why nobody was, why problems were joined, and why no fix is proposed.
/// After the end of the problem, only the pages and a merge into another incident are known.
#[utoipa::path(
    get,
    path = "/incidents/{name}/why",
    params(("lang" = Option<String>, Query, description = "`pt-BR` translates the sentences.")),
    responses((status = 200, body = Single<Why>)),
)]
pub(crate) async fn get_incident_why(Path(name): Path<String>, request: ApiRequest) -> Result<Response, Error> {
    request.require_synced::<Issue>()?;
    let incident = shown(request.find_incident(&request.snapshot(), &name)?);
    respond(&request, of_incident(&request, incident).await)
}

/// Explain the decisions about a workload
///
/// Returns the answers of the incident that stands for the workload, or tells why its problem has
/// none. The list is empty for a workload without a problem.
#[utoipa::path(
    get,
    path = "/workloads/{name}/why",
    params(
        ("kind" = Option<String>, Query, description = "Required if workloads of several kinds have the name."),
        ("lang" = Option<String>, Query, description = "`pt-BR` translates the sentences."),
    ),
    responses((status = 200, body = Single<Why>)),
)]
pub(crate) async fn get_workload_why(Path(name): Path<String>, request: ApiRequest) -> Result<Response, Error> {
    let read = move |request: &ApiRequest| {
        let found = request.with_workloads(|view| -> Result<_, Error> {
            let row = find(request, view, &name)?;
            let (incident, answers) = why::of_workload(view, &row, &current_status(request).notice);
            let snapshot = request.snapshot();
            let row = incident.and_then(|incident| snapshot.incidents().get(incident.namespace(), incident.name()));
            Ok((row.map(shown), answers))
        });
        found.ok_or_else(no_diagnosis)?
    };
    let (request, (incident, mut answers)) = request.prepare_blocking(read).await?;
    if let Some(incident) = incident {
        answers.extend(of_incident(&request, incident).await);
    }
    // The other members say nothing about this one.
    if answers.iter().any(|answer| answer.question == WhyQuestion::PartOf) {
        answers.retain(|answer| answer.question != WhyQuestion::Joined);
    }
    respond(&request, answers)
}

/// Returns the incident with its redactions.
fn shown(row: IncidentRow<'_>) -> OwnedIncident {
    match row {
        IncidentRow::Stored(row) => OwnedIncident::Stored(row.object.clone()),
        IncidentRow::Share(_) => row.owned(),
    }
}

async fn of_incident(request: &ApiRequest, incident: OwnedIncident) -> Vec<WhyAnswer> {
    let ringing = request
        .read_alerts(&[incident.incident()], &request.responder(), |reader| reader.why())
        .await;
    let ringing: Vec<_> = ringing.into_iter().flatten().flatten().collect();
    let issue = match incident {
        OwnedIncident::Stored(issue) => issue,
        OwnedIncident::Share(share) => return share.why().into_iter().chain(ringing).collect(),
    };
    // A tenant can write an Issue about any object.
    let uses_diagnosis = request.snapshot().believes(&issue) && !current_status(request).stale;
    let observed = if uses_diagnosis { request.app.observed() } else { None };
    let mut answers = match continuation(request, &issue) {
        Some(answer) => vec![answer],
        None => why::joined(&issue, observed.as_deref(), &request.scope()),
    };
    answers.extend(request.fixes().why_no_fix(&issue, observed.as_deref()).await);
    answers.extend(request.paging_answers(issue).await);
    answers.extend(ringing);
    answers
}

/// Names the open incident that a closed one was merged into, or else the caller's share of it.
fn continuation(request: &ApiRequest, merged: &Issue) -> Option<WhyAnswer> {
    if status::is_open(merged) {
        return None;
    }
    let (all, visible) = (request.unrestricted_catalog().snapshot(), request.snapshot());
    let root = responses::root_of(merged, all.believed_issues_with(&[Mark::Open]))?;
    let whole = visible.incidents().get(root.namespace(), root.name());
    let shown = whole.or_else(|| visible.incidents().get(merged.namespace(), &shares::name(root)))?;
    Some(why::continued_in(shown.incident()))
}

fn respond(request: &ApiRequest, answers: Vec<WhyAnswer>) -> Result<Response, Error> {
    let why = Why::from_iter(answers);
    request.json(&Single::<_, ()>::report("Why", why))
}
