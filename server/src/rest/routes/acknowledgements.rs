//! Acknowledgements, which the teams that an incident affects can give too.

use crate::rest::{
    Error,
    listing::object_body,
    request::ApiRequest,
    response::json_bytes,
    scope::{missing_role, only_a_share},
};
use axum::{Extension, extract::Path, response::Response};
use bytes::Bytes;
use jiff::Timestamp;
use opsdeck_api::{Reason, Role, Single, acknowledgement::AcknowledgedIncident, incident::IncidentItem};
use opsdeck_domain::{
    incidents::{people::triage::Triage, record::responses::Responder},
    notifications::{pagers::ringing::PagerStates, view::acknowledgement::Reader},
    shares::AnyIncident,
};
use opsdeck_resources::Issue;
use opsdeck_store::catalog::{IncidentRow, Mark, OwnedIncident, Snapshot};
use std::sync::Arc;

/// Acknowledge an incident
///
/// An operator where the cause is stops the alerts of that team, and those of cluster-wide channels
/// if they may comment in each affected namespace. An operator of an affected namespace stops only
/// the alerts of their own team. `result` names each alert that keeps ringing, and who can stop it.
#[utoipa::path(
    post,
    path = "/incidents/{name}/acknowledge",
    responses((status = 200, body = Single<AcknowledgedIncident>)),
)]
pub(crate) async fn acknowledge_incident(
    Path(name): Path<String>,
    in_reply: Option<Extension<Responder>>,
    request: ApiRequest,
) -> Result<Response, Error> {
    let responder = in_reply.map_or_else(|| request.responder(), |Extension(responder)| responder);
    let shown = change_one(&request, &name, Triage::Acknowledge, &responder).await?;
    let results = request
        .read_alerts(&[shown.incident()], &responder, |reader| reader.result())
        .await;
    let result = results.into_iter().flatten().next().unwrap_or_default();
    // The item is JSON already, and keeps the order of its members.
    let item = item(&request, &shown);
    let members = item.strip_suffix(b"}").unwrap_or(&item);
    let item = [members, br#","result":"#, &request.to_json(&result), b"}"].concat();
    Ok(respond(&request, &shown, &item))
}

/// Remove the acknowledgement of an incident
///
/// An operator of an affected namespace removes only that of their own team.
#[utoipa::path(post, path = "/incidents/{name}/unacknowledge", responses((status = 200, body = Single<IncidentItem>)))]
pub(crate) async fn unacknowledge_incident(Path(name): Path<String>, request: ApiRequest) -> Result<Response, Error> {
    let shown = change_one(&request, &name, Triage::Unacknowledge, &request.responder()).await?;
    Ok(respond(&request, &shown, &item(&request, &shown)))
}

fn item(request: &ApiRequest, shown: &OwnedIncident) -> Bytes {
    match shown {
        OwnedIncident::Stored(issue) => request.item(&**issue),
        OwnedIncident::Share(share) => request.translated(|| request.snapshot().share_item(share, Timestamp::now())),
    }
}

fn respond(request: &ApiRequest, shown: &OwnedIncident, item: &[u8]) -> Response {
    let body = object_body::<Issue>(item, Some(item), Some(&shown.incident().metadata()));
    request.with_warnings(json_bytes(body))
}

async fn change_one(
    request: &ApiRequest,
    name: &str,
    action: Triage,
    responder: &Responder,
) -> Result<OwnedIncident, Error> {
    request.require_synced::<Issue>()?;
    let shown = request.find_incident(&request.snapshot(), name)?.owned();
    change(request, shown, action, responder).await
}

/// Adds or removes an acknowledgement. `shown` is an incident or a share that the caller may see.
/// Returns its new state.
pub(super) async fn change(
    request: &ApiRequest,
    shown: OwnedIncident,
    action: Triage,
    responder: &Responder,
) -> Result<OwnedIncident, Error> {
    let incident = shown.incident();
    let root = whole(&request.unrestricted_catalog().snapshot(), incident).cloned();
    let Some((standing, root)) = root.and_then(|root| Some((responder.standing(&root)?, root))) else {
        request.require_role_in(incident.namespace())?;
        request.require_role_for(incident.stored().ok_or_else(only_a_share)?)?;
        return Err(missing_role(Role::Operator, incident.namespace()));
    };
    let (action, by) = (action.with_standing(standing), request.caller.principal.name.clone());
    let (audit_action, responder) = (action.audit_action(), responder.clone());
    let rule = move |issue: &Issue, now| {
        // After a conflict, the incident may affect other namespaces.
        if responder.standing(issue) != Some(standing) {
            return Err(Error::conflict(None));
        }
        Ok(action.decide(issue, &by, responder.clone(), now)?)
    };
    if incident.stored().is_some() {
        return Ok(OwnedIncident::Stored(
            request.update_authorized(root, audit_action, rule).await?,
        ));
    }
    // An error of the write can name the incident, and the people who have changed it.
    request
        .update_authorized(root, audit_action, rule)
        .await
        .map_err(|error| match error.reason() {
            Reason::NothingToUndo => error,
            _ => {
                error.log("acknowledgement");
                Error::unavailable("the change was not confirmed; try again")
            }
        })?;
    let snapshot = request.snapshot();
    let share = snapshot.incidents().get(incident.namespace(), incident.name());
    Ok(share.map_or(shown, IncidentRow::owned))
}

/// Returns the stored incident for an incident or one of its shares.
fn whole<'a>(all: &'a Snapshot, shown: AnyIncident<'_>) -> Option<&'a Arc<Issue>> {
    let (namespace, name) = all
        .root_of_share(shown.name())
        .unwrap_or((shown.namespace(), shown.name()));
    Some(all.table::<Issue>().get(namespace, name)?.stored())
}

impl ApiRequest {
    pub(super) fn responder(&self) -> Responder {
        Responder::new(&self.caller.grants)
    }

    /// Describes the alerts of each incident or share. None stands for one that is deleted.
    pub(super) async fn read_alerts<T>(
        &self,
        shown: &[AnyIncident<'_>],
        responder: &Responder,
        read: impl Fn(&Reader<'_, '_>) -> T,
    ) -> Vec<Option<T>> {
        let (all, scope) = (self.unrestricted_catalog().snapshot(), self.scope());
        let routes = self.app.notifications.routes(&all, self.now).await;
        let issues = || all.believed_issues_with(&[Mark::Open, Mark::Merged]).collect();
        let pagers = PagerStates::new(issues, &routes, all.silences(), all.own_namespace(), self.now);
        let read_one = |shown: &AnyIncident<'_>| {
            Some(read(&Reader {
                root: whole(&all, *shown)?,
                scope: &scope,
                responder,
                pagers: &pagers,
            }))
        };
        shown.iter().map(read_one).collect()
    }
}
