//! Bulk actions on incidents and approval requests.

use crate::rest::{
    Error,
    incidents::find_incident,
    json::{Json, check_length},
    params::Params,
    request::ApiRequest,
    route::Attempt,
    routes::{acknowledgements, approvals::vote, incidents::triage_issue},
    scope::only_a_share,
    translation::translate,
};
use axum::{Extension, response::Response};
use futures_util::{StreamExt as _, stream};
use http::StatusCode;
use opsdeck_api::{
    Query,
    bulk::{BulkItem, BulkResult, MAX_BULK_ITEMS},
    kinds::Filter,
    phrase,
    request::{BulkApprovalBody, BulkBody, ObjectName, VoteBody},
};
use opsdeck_domain::{
    incidents::people::triage::{self, Triage},
    questions,
};
use opsdeck_resources::{Issue, Typed as _, vocabulary::VoteChoice};
use opsdeck_store::catalog::{IncidentRow, OwnedIncident};
use serde_json::{Map, Value};
use std::{collections::BTreeSet, slice, time::Duration};
use tokio::time::Instant;

const MAX_CONCURRENT_WRITES: usize = 8;
/// A vote spends most of its time waiting for the controller to copy it to its request. All fixes
/// on one page of a shared incident start at once, so none of them can be too late.
const MAX_CONCURRENT_VOTES: usize = 32;
/// No further write is started after this time. Proxies close connections that are silent for a
/// minute, and a started write can take most of that.
const START_TIMEOUT: Duration = Duration::from_secs(10);
const TOO_LATE: &str = "not started, because the other updates took too long; try this one again";

/// Namespace and name of an incident, and the incident or the reason why it was not found.
type BulkTarget = (String, String, Result<OwnedIncident, Error>);

/// Update several incidents
///
/// Each incident is updated on its own. The response has the result for each of them.
#[utoipa::path(post, path = "/incidents/bulk", responses((status = 200, body = BulkResult)))]
pub(crate) async fn update_incidents(
    Extension(attempt): Extension<Attempt>,
    mut request: ApiRequest,
    Json(body): Json<BulkBody>,
) -> Result<Response, Error> {
    let action = parse_action(&body)?;
    request.require_synced::<Issue>()?;
    let targets = match (body.items, body.filter) {
        (Some(items), None) => listed_incidents(&request, items)?,
        (None, Some(filter)) => matching_incidents(&mut request, &filter)?,
        (Some(_), Some(_)) => return Err(Error::invalid("filter", "set either items or filter, not both")),
        (None, None) => return Err(Error::invalid("items", "items or filter is required")),
    };
    request.confirmation.require(|| questions::long_snooze(&action))?;
    let (request, attempt, start) = (&request, &attempt, Instant::now());
    let responder = &request.responder();
    let results = stream::iter(targets).map(|(namespace, name, issue)| {
        let action = action.clone();
        async move {
            let result = match issue {
                Ok(_) if start.elapsed() > START_TIMEOUT => Err(Error::unavailable(TOO_LATE)),
                Ok(issue) if matches!(action, Triage::Acknowledge | Triage::Unacknowledge) => {
                    acknowledgements::change(request, issue, action, responder).await
                }
                Ok(OwnedIncident::Stored(issue)) => {
                    triage_issue(request, issue, action).await.map(OwnedIncident::Stored)
                }
                Ok(OwnedIncident::Share(_)) => Err(only_a_share()),
                Err(error) => Err(error),
            };
            let updated = result.as_ref().ok().cloned();
            (bulk_item(request, attempt, namespace, name, result.map(drop)), updated)
        }
    });
    let mut results: Vec<_> = results.buffered(MAX_CONCURRENT_WRITES).collect().await;
    if action == Triage::Acknowledge {
        add_warnings(request, &mut results).await;
    }
    respond(request, attempt, results.into_iter().map(|(item, _)| item).collect())
}

/// Tells what keeps ringing. It runs after all writes, because incidents can share an alert.
async fn add_warnings(request: &ApiRequest, results: &mut [(BulkItem, Option<OwnedIncident>)]) {
    let (mut items, mut issues) = (Vec::new(), Vec::new());
    for (item, issue) in results {
        if let Some(issue) = &*issue {
            items.push(item);
            issues.push(issue.incident());
        }
    }
    let warnings = request
        .read_alerts(&issues, &request.responder(), |reader| reader.warning())
        .await;
    for (item, warning) in items.into_iter().zip(warnings) {
        item.message = warning.flatten().map(|text| translate(&text, request.language()));
    }
}

/// Approve several requests
///
/// Each vote needs the hash of its own diff, and counts under the policy of its own request. If a
/// diff has changed, that vote is refused and the others proceed.
#[utoipa::path(post, path = "/approvals/bulk", responses((status = 200, body = BulkResult)))]
pub(crate) async fn approve_several(
    Extension(attempt): Extension<Attempt>,
    request: ApiRequest,
    Json(body): Json<BulkApprovalBody>,
) -> Result<Response, Error> {
    if !(1..=MAX_BULK_ITEMS).contains(&body.items.len()) {
        return Err(Error::invalid(
            "items",
            phrase!("select between 1 and {MAX_BULK_ITEMS} fixes"),
        ));
    }
    if let Some(index) = body.items.iter().position(|it| it.plan_hash.trim().is_empty()) {
        let field = format!("items[{index}].planHash");
        return Err(Error::invalid(&field, phrase!("{field} is required")));
    }
    let (request, attempt, start) = (&request, &attempt, Instant::now());
    let (approver, reason) = (&body.approver, &body.reason);
    let results = stream::iter(body.items).map(|item| async move {
        let body = VoteBody {
            approver: approver.clone(),
            reason: reason.clone(),
            plan_hash: Some(item.plan_hash),
        };
        let result = if start.elapsed() > START_TIMEOUT {
            Err(Error::unavailable(TOO_LATE))
        } else {
            vote(request, Some(&item.namespace), &item.name, body, VoteChoice::Approved).await
        };
        bulk_item(request, attempt, item.namespace, item.name, result.map(drop))
    });
    let items = results.buffered(MAX_CONCURRENT_VOTES).collect().await;
    respond(request, attempt, items)
}

/// Logs one line for all unknown names, because a request can have hundreds.
fn respond(request: &ApiRequest, attempt: &Attempt, items: Vec<BulkItem>) -> Result<Response, Error> {
    let unknown = items
        .iter()
        .filter(|it| it.code == StatusCode::NOT_FOUND.as_u16())
        .count();
    if unknown > 0 {
        let error = Error::not_found(phrase!("{unknown} of {} items not found", items.len()));
        attempt.log_refusal(None, &error);
    }
    request.json(&BulkResult::of(items))
}

fn parse_action(body: &BulkBody) -> Result<Triage, Error> {
    Ok(match body.action.as_str() {
        "acknowledge" => Triage::Acknowledge,
        "unacknowledge" => Triage::Unacknowledge,
        "snooze" => Triage::Snooze(triage::snooze_length(body.duration.as_deref().unwrap_or_default())?),
        "unsnooze" => Triage::Unsnooze,
        "resolve" => {
            let resolution = body.resolution.clone().unwrap_or_default();
            check_length("resolution", &resolution)?;
            Triage::Resolve(resolution)
        }
        _ => {
            let message = "action must be acknowledge, unacknowledge, snooze, unsnooze or resolve";
            return Err(Error::invalid("action", message));
        }
    })
}

/// Finds the incidents that the body lists, without duplicates.
fn listed_incidents(request: &ApiRequest, items: Vec<ObjectName>) -> Result<Vec<BulkTarget>, Error> {
    check_count(items.len(), "items")?;
    let snapshot = request.snapshot();
    let mut seen = BTreeSet::new();
    let mut targets = Vec::new();
    for (index, ObjectName { namespace, name }) in items.into_iter().enumerate() {
        if name.is_empty() {
            let field = format!("items[{index}].name");
            return Err(Error::invalid(&field, phrase!("{field} is required")));
        }
        let namespace = namespace.filter(|namespace| !namespace.is_empty());
        let issue = find_incident(&snapshot, namespace.as_deref(), &name).map(IncidentRow::owned);
        let namespace = match &issue {
            Ok(found) => found.incident().namespace().to_owned(),
            Err(_) => namespace.unwrap_or_default(),
        };
        if seen.insert((namespace.clone(), name.clone())) {
            targets.push((namespace, name, issue));
        }
    }
    Ok(targets)
}

/// Finds the incidents that the list would return for this filter, and that the caller may change.
/// Rejects everything that the list ignores, because it would change more incidents than intended.
fn matching_incidents(request: &mut ApiRequest, filter: &Map<String, Value>) -> Result<Vec<BulkTarget>, Error> {
    let known: Vec<_> = (Issue::info().filters.iter().map(|filter| filter.name))
        .chain(["from", "to", "q", "match"])
        .collect();
    let mut query = Query::default();
    for (name, value) in filter {
        let invalid = |message| Err(Error::invalid(&format!("filter.{name}"), message));
        if !known.contains(&name.as_str()) {
            return invalid(phrase!("unknown filter {name:?}, expected one of {}", known.join(", ")));
        }
        let values = match value {
            Value::Array(values) => values.as_slice(),
            value => slice::from_ref(value),
        };
        if values.is_empty() {
            return invalid(phrase!("{name} has no value"));
        }
        if values.len() > 1 && !Issue::info().filter(name).is_some_and(Filter::is_repeatable) {
            return invalid(phrase!("{name} must have a single value"));
        }
        for value in values {
            query = match value {
                Value::String(text) if !text.trim().is_empty() => query.and(name, text),
                Value::Bool(_) => query.and(name, &value.to_string()),
                _ => {
                    return invalid(phrase!(
                        "{name} must be a non-empty string, a boolean or a list of these"
                    ));
                }
            };
        }
    }
    request.params = Params::new(query);
    let selection = request.selection::<Issue>();
    if let Some(warning) = request.params.warnings().first() {
        return Err(Error::invalid("filter", phrase!("invalid filter: {warning}")));
    }
    let snapshot = request.writable_snapshot();
    let table = snapshot.incidents();
    check_count(table.count(&selection), "filter")?;
    let targets = table.matching(&selection).map(|row| {
        let key = row.key();
        (key.namespace.to_string(), key.name.to_string(), Ok(row.owned()))
    });
    Ok(targets.collect())
}

fn check_count(count: usize, field: &str) -> Result<(), Error> {
    if count > MAX_BULK_ITEMS {
        let message = phrase!("too many incidents: {count}, the maximum is {MAX_BULK_ITEMS}");
        return Err(Error::invalid(field, message));
    }
    Ok(())
}

/// Returns the result for one object. Logs why an existing object was refused.
fn bulk_item(
    request: &ApiRequest,
    attempt: &Attempt,
    namespace: String,
    name: String,
    result: Result<(), Error>,
) -> BulkItem {
    let error = result.err();
    if let Some(error) = &error
        && error.status() != StatusCode::NOT_FOUND
    {
        attempt.log_refusal(Some((&namespace, &name)), error);
    }
    BulkItem {
        namespace,
        name,
        code: error.as_ref().map_or(200, |error| error.status().as_u16()),
        reason: error.as_ref().map(Error::reason),
        message: error.map(|error| translate(error.phrase(), request.language())),
    }
}
