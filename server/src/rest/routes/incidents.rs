//! Incidents, which are `Issue` objects in the cluster.

use crate::rest::{
    Error,
    freshness::Freshness,
    json::{Json, check_length, reason},
    listing::object_body,
    request::ApiRequest,
    response::json_bytes,
};
use axum::{extract::Path, response::Response};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{
    List, Reason, Role, Single,
    access::Scope,
    incident::{CommentKind, IncidentItem, StatePeriod, TimelineItem},
    notification::IncidentNotifications,
    phrase,
    remediation::RemediationItem,
    request::{AssignBody, CommentBody, ReopenBody, ResolveBody, SnoozeBody},
};
use opsdeck_domain::{
    incidents::{
        people::triage::{self, AlreadyResolved, Triage},
        record::history::{own_states, state_history},
    },
    notifications::reminder,
    questions,
    shares::{self, AnyIncident},
};
use opsdeck_resources::{Address, AuditEvent, Issue, PostMortem, RemediationPlan, Typed as _};
use opsdeck_store::catalog::{CommentRefusal, Selection, Snapshot, project};
use std::{collections::BTreeSet, sync::Arc, time::Duration};

/// List incidents
#[utoipa::path(
    get,
    path = "/incidents",
    params(("lang" = Option<String>, Query, description = "`pt-BR` translates the sentences.")),
    responses((status = 200, body = List<IncidentItem>)),
)]
pub(crate) async fn list_incidents(request: ApiRequest) -> Result<Response, Error> {
    let (request, selection) = request.with_selection::<Issue>().await?;
    request
        .run_list::<Issue>(selection, ApiRequest::incidents_selected)
        .await
}

/// Get an incident
#[utoipa::path(get, path = "/incidents/{name}", responses((status = 200, body = Single<IncidentItem>)))]
pub(crate) async fn get_incident(Path(name): Path<String>, request: ApiRequest) -> Result<Response, Error> {
    request.conditional(&[Issue::KIND], |snapshot| {
        let row = request.find_incident(snapshot, &name)?;
        let (item, metadata) = (request.incident_item(snapshot, row), row.incident().metadata());
        Ok(json_bytes(object_body::<Issue>(&item, Some(&item), Some(&metadata))))
    })
}

/// Get the timeline of an incident
///
/// The timeline has the entries of the post-mortem, and the notifications about the incident.
#[utoipa::path(get, path = "/incidents/{name}/timeline", responses((status = 200, body = List<TimelineItem>)))]
pub(crate) async fn get_incident_timeline(Path(name): Path<String>, request: ApiRequest) -> Result<Response, Error> {
    let (name, selection) = of_incident(&request, name)?;
    request.conditional(&[PostMortem::KIND, Issue::KIND], |snapshot| {
        let rows: Vec<_> = (snapshot.table::<PostMortem>()).matching(&selection).collect();
        check_unambiguous(&name, rows.iter().map(|row| row.namespace()))?;
        let incident = match rows.first() {
            Some(row) => snapshot.incidents().get(row.namespace(), &name),
            None => request.find_incident(snapshot, &name).ok(),
        };
        let notifications = incident.map(|row| row.incident().deliveries().timeline(&request.scope()));
        let notifications = notifications.unwrap_or_default();
        if rows.is_empty() && notifications.is_empty() {
            return Err(Error::not_found(phrase!("no timeline found for issue: {name}")));
        }
        let mut items = rows
            .first()
            .map(|row| project::timeline(&row.object))
            .unwrap_or_default();
        // The entries of the post-mortem keep their order.
        for item in notifications {
            let position = items.iter().rposition(|other| other.timestamp <= item.timestamp);
            items.insert(position.map_or(0, |position| position + 1), item);
        }
        request.json(&List::whole("IncidentTimeline", items))
    })
}

/// Get the notifications about an incident
///
/// Returns who was told, or why nobody was, and the progress of the escalation and of the SLA.
#[utoipa::path(
    get,
    path = "/incidents/{name}/notifications",
    responses((status = 200, body = Single<IncidentNotifications>)),
)]
pub(crate) async fn get_incident_notifications(
    Path(name): Path<String>,
    request: ApiRequest,
) -> Result<Response, Error> {
    let freshness = Freshness::of(&[Issue::KIND], &*request.app.source)?;
    let snapshot = request.snapshot();
    let incident = request.find_incident(&snapshot, &name)?.incident();
    let (mut notice, deliveries) = (request.why_no_notifications(), incident.deliveries());
    if notice.is_none() && !deliveries.is_anybody_told() {
        notice = Some(match incident {
            AnyIncident::Stored(issue) => request.why_nobody_is_told(issue).await,
            AnyIncident::Share(_) => shares::no_page(),
        });
    }
    let teams = request
        .read_alerts(&[incident], &request.responder(), |reader| reader.team())
        .await;
    let notifications = IncidentNotifications {
        team: teams.into_iter().flatten().flatten().next(),
        deliveries: deliveries.list(&request.scope()),
        notice: notice.unwrap_or_default(),
        ..incident.source_issue().map(reminder::progress).unwrap_or_default()
    };
    let response = request.json(&Single::<_, ()>::report("IncidentNotifications", notifications))?;
    Ok(freshness.add_headers(response))
}

/// Get the states that an incident has had
///
/// They are derived from the remediation plans and audit events, so some periods may be missing.
#[utoipa::path(get, path = "/incidents/{name}/history", responses((status = 200, body = List<StatePeriod>)))]
pub(crate) async fn get_incident_history(Path(name): Path<String>, request: ApiRequest) -> Result<Response, Error> {
    request.conditional(&[Issue::KIND, RemediationPlan::KIND, AuditEvent::KIND], |snapshot| {
        let incident = request.find_incident(snapshot, &name)?.incident();
        let related = Selection::default()
            .filter("issue", [incident.name()])
            .filter("namespace", [incident.namespace()]);
        let plans = snapshot.table::<RemediationPlan>().matching(&related);
        let events = snapshot.table::<AuditEvent>().matching(&related);
        let periods = match incident.source_issue() {
            Some(issue) => state_history(issue, plans.map(|row| &*row.object), events.map(|row| &*row.object)),
            None => own_states(&incident.typed(request.now)),
        };
        request.json(&List::whole("IncidentHistory", periods))
    })
}

/// List the remediation plans of an incident
#[utoipa::path(get, path = "/incidents/{name}/remediation", responses((status = 200, body = List<RemediationItem>)))]
pub(crate) async fn list_incident_remediations(
    Path(name): Path<String>,
    request: ApiRequest,
) -> Result<Response, Error> {
    let (name, plans) = of_incident(&request, name)?;
    let snapshot = request.snapshot();
    let rows = snapshot.table::<RemediationPlan>().matching(&plans);
    check_unambiguous(&name, rows.map(|row| row.namespace()))?;
    request.list_where::<RemediationPlan>(|_| plans).await
}

/// Snooze an incident
///
/// Marks the incident as snoozed for the given duration. The ChatCLI operator, if it runs, pauses
/// its notifications and escalation meanwhile.
#[utoipa::path(post, path = "/incidents/{name}/snooze", responses((status = 200, body = Single<IncidentItem>)))]
pub(crate) async fn snooze_incident(
    Path(name): Path<String>,
    request: ApiRequest,
    Json(body): Json<SnoozeBody>,
) -> Result<Response, Error> {
    let duration = triage::snooze_length(&body.duration)?;
    triage_one(&request, &name, Triage::Snooze(duration)).await
}

/// End the snooze of an incident
#[utoipa::path(post, path = "/incidents/{name}/unsnooze", responses((status = 200, body = Single<IncidentItem>)))]
pub(crate) async fn unsnooze_incident(Path(name): Path<String>, request: ApiRequest) -> Result<Response, Error> {
    triage_one(&request, &name, Triage::Unsnooze).await
}

/// Resolve an incident
#[utoipa::path(
    post,
    path = "/incidents/{name}/resolve",
    request_body = ResolveBody,
    responses((status = 200, body = Single<IncidentItem>)),
)]
pub(crate) async fn resolve_incident(
    Path(name): Path<String>,
    request: ApiRequest,
    body: Result<Json<ResolveBody>, Error>,
) -> Result<Response, Error> {
    let resolution = request.ignore_invalid(body).resolution.unwrap_or_default();
    check_length("resolution", &resolution)?;
    triage_one(&request, &name, Triage::Resolve(resolution)).await
}

/// Reopen an incident
///
/// Undoes a mistaken resolution. Only a person can resolve the incident afterwards.
#[utoipa::path(post, path = "/incidents/{name}/reopen", responses((status = 200, body = Single<IncidentItem>)))]
pub(crate) async fn reopen_incident(
    Path(name): Path<String>,
    request: ApiRequest,
    Json(body): Json<ReopenBody>,
) -> Result<Response, Error> {
    let reason = required_text("reason", &reason(Some(&body.reason))?)?;
    triage_one(&request, &name, Triage::Reopen(reason)).await
}

/// Assign an incident to a person
#[utoipa::path(post, path = "/incidents/{name}/assign", responses((status = 200, body = Single<IncidentItem>)))]
pub(crate) async fn assign_incident(
    Path(name): Path<String>,
    request: ApiRequest,
    Json(body): Json<AssignBody>,
) -> Result<Response, Error> {
    let assignee = body.assignee.trim().to_owned();
    check_length("assignee", &assignee)?;
    // A program removes an assignment with an empty name, but a person has likely forgotten it.
    if assignee.is_empty() && request.confirmation.is_wanted() {
        let question = questions::removed_assignee(&*request.find_for_write::<Issue>(&name)?);
        if question.is_none() {
            required_text("assignee", &assignee)?;
        }
        request.confirmation.require(|| question)?;
    }
    triage_one(&request, &name, Triage::Assign(assignee)).await
}

/// Comment on an incident
///
/// An operator's comment is a note for the approvers of a fix, unless it is a status note. A
/// commenter's comment never affects a fix. The agent role cannot comment. The response is 409 if
/// the comments of the caller have used up their share of the memory.
#[utoipa::path(post, path = "/incidents/{name}/comment", responses((status = 200, body = Single<IncidentItem>)))]
pub(crate) async fn comment_on_incident(
    Path(name): Path<String>,
    request: ApiRequest,
    Json(body): Json<CommentBody>,
) -> Result<Response, Error> {
    let mut text = required_text("text", &body.text)?;
    let issue = request.find_for_write::<Issue>(&name)?;
    let kind = if !request.has_role_for(Role::Operator, &*issue) {
        mask_own_credentials(&request, &mut text);
        CommentKind::Commenter
    } else if body.status_note {
        CommentKind::Status
    } else {
        CommentKind::Note
    };
    let issue = triage_issue(&request, issue, Triage::Comment(text, kind)).await?;
    Ok(request.write_response(&*issue))
}

/// A commenter can paste the logs of the namespaces that they operate. The credentials of the
/// incident's namespace are not masked, because the mask would confirm a guess.
fn mask_own_credentials(request: &ApiRequest, text: &mut String) {
    let (Some(observed), scope) = (request.app.observed(), request.caller.grants.scope(Role::Operator)) else {
        return;
    };
    let listed = observed.cluster.namespaces.iter();
    let mut names: BTreeSet<&str> = listed.filter_map(|it| it.metadata.name.as_deref()).collect();
    // Opsdeck may lack the right to list namespaces.
    if let Scope::Namespaces(patterns) = &scope {
        names.extend(patterns.iter().map(String::as_str));
    }
    for name in names.into_iter().filter(|name| scope.contains(name)) {
        observed.cluster.credentials(name).mask_repeats(text);
    }
}

/// Returns a text without surrounding spaces.
pub(super) fn required_text(field: &str, text: &str) -> Result<String, Error> {
    let text = text.trim();
    if text.is_empty() {
        return Err(Error::invalid(field, phrase!("{field} is required")));
    }
    check_length(field, text)?;
    Ok(text.to_owned())
}

async fn triage_one(request: &ApiRequest, name: &str, action: Triage) -> Result<Response, Error> {
    let issue = request.find_for_write::<Issue>(name)?;
    request.confirmation.require(|| questions::long_snooze(&action))?;
    let issue = triage_issue(request, issue, action).await?;
    Ok(request.write_response(&*issue))
}

/// Applies the action to an incident.
pub(crate) async fn triage_issue(
    request: &ApiRequest,
    issue: Arc<Issue>,
    mut action: Triage,
) -> Result<Arc<Issue>, Error> {
    if let Triage::Comment(text, CommentKind::Note | CommentKind::Status)
    | Triage::Reopen(text)
    | Triage::Resolve(text) = &mut action
    {
        request.app.credentials(issue.namespace()).mask_repeats(text);
    }
    if let Triage::Comment(_, kind) = &action {
        require_room_for_comment(request, &issue, *kind)?;
    }
    let (address, audit_action, by) = (
        issue.address(),
        action.audit_action(),
        request.caller.principal.name.clone(),
    );
    let operated = request.caller.grants.scope(Role::Operator);
    let rule = move |issue: &Issue, now| Ok(action.decide(issue, &by, &operated, now)?);
    match request.update_object(issue, audit_action, rule).await {
        Err(error) if error.reason() == Reason::AlreadyResolved && error.by().is_none() => {
            Err(wait_for_resolver(request, &address).await.map_or(error, Error::from))
        }
        result => result,
    }
}

fn require_room_for_comment(request: &ApiRequest, issue: &Issue, kind: CommentKind) -> Result<(), Error> {
    let (by, is_operator) = (&request.caller.principal, kind != CommentKind::Commenter);
    let message = match request.snapshot().check_room_for_comment(issue, by, is_operator) {
        Ok(()) => return Ok(()),
        Err(CommentRefusal::AuthorsShareUsed) => phrase!(
            "The comment was not added: your comments in this namespace have used up your share of the memory. Ask \
             an admin to delete old audit events, or to raise the memory limit."
        ),
        Err(CommentRefusal::IncidentsFull) => phrase!(
            "The comment was not added: the comments on open incidents have used up their share of the memory. Until \
             some are resolved, only operators can comment here."
        ),
    };
    Err(Error::not_possible(message))
}

/// Returns who has just resolved an incident. On a cluster, this name is written shortly after the
/// state.
async fn wait_for_resolver(request: &ApiRequest, address: &Address) -> Option<AlreadyResolved> {
    const MAX_AGE: SignedDuration = SignedDuration::from_secs(10);
    const TIMEOUT: Duration = Duration::from_secs(1);
    let resolver = |snapshot: &Snapshot| {
        let issue = &snapshot.table::<Issue>().get(&address.namespace, &address.name)?.object;
        // The watch may not have delivered the resolution yet.
        let resolved = triage::resolved(issue)?;
        let is_recent = (resolved.at).is_some_and(|at| Timestamp::now().duration_since(at).abs() < MAX_AGE);
        (resolved.by.is_some() || !is_recent).then_some(resolved)
    };
    request
        .unrestricted_catalog()
        .wait_for(request.scope(), TIMEOUT, resolver)
        .await
}

fn of_incident(request: &ApiRequest, mut name: String) -> Result<(String, Selection), Error> {
    let (snapshot, mut namespace) = (request.snapshot(), request.params.get("namespace"));
    if name.starts_with(opsdeck_api::incident::NUMBER_PREFIX) {
        let incident = request.find_incident(&snapshot, &name)?.incident();
        (name, namespace) = (incident.name().to_owned(), Some(incident.namespace()));
    }
    let selection = Selection::default().filter("issue", [name.as_str()]);
    Ok((name, selection.filter("namespace", namespace)))
}

/// Returns an error if incidents with this name are in several namespaces.
fn check_unambiguous<'a>(name: &str, namespaces: impl Iterator<Item = &'a str>) -> Result<(), Error> {
    let namespaces: BTreeSet<_> = namespaces.collect();
    if namespaces.len() > 1 {
        return Err(Error::ambiguous(Issue::info().noun, name, namespaces.into_iter()));
    }
    Ok(())
}
