//! Links a pull request to the issue of an incident or a follow-up.

use super::refused;
use crate::rest::{Error, json::Json, request::ApiRequest};
use axum::{extract::Path, response::Response};
use opsdeck_api::{
    Single,
    tracker::{FollowUpPullRequestBody, PullRequestBody, TrackerIssue},
};
use opsdeck_controllers::tracker::{NO_REPOSITORIES, Tracker};
use opsdeck_domain::{
    access::audit::AuditAction,
    postmortem::tracker::{self, LinkError, Subject, Tracked},
};
use opsdeck_resources::{Issue, PostMortem};
use opsdeck_store::writer::Writable;
use std::sync::Arc;

/// Link a pull request to the issue of an incident
///
/// Opsdeck follows it to production, and then closes or reopens the issue. It replaces an earlier
/// pull request. Its repository must be granted to the namespace.
#[utoipa::path(post, path = "/incidents/{name}/link-pull-request", responses((status = 200, body = Single<TrackerIssue>)))]
pub(crate) async fn link_incident_pull_request(
    Path(name): Path<String>,
    request: ApiRequest,
    Json(body): Json<PullRequestBody>,
) -> Result<Response, Error> {
    let incident = request.find_for_write::<Issue>(&name)?;
    link(&request, incident, "", &body.url).await
}

/// Link a pull request to the issue of a follow-up
#[utoipa::path(post, path = "/postmortems/{name}/link-pull-request", responses((status = 200, body = Single<TrackerIssue>)))]
pub(crate) async fn link_follow_up_pull_request(
    Path(name): Path<String>,
    request: ApiRequest,
    Json(body): Json<FollowUpPullRequestBody>,
) -> Result<Response, Error> {
    let postmortem = request.find_for_write::<PostMortem>(&name)?;
    link(&request, postmortem, &body.follow_up, &body.url).await
}

async fn link<K: Subject + Writable>(
    request: &ApiRequest,
    object: Arc<K>,
    follow_up: &str,
    page: &str,
) -> Result<Response, Error> {
    let named = Tracker::parse_link(page)?;
    tracker::find(&*object, follow_up)?;
    let Some(access) = &request.app.tracker else {
        return Err(Error::not_possible(NO_REPOSITORIES));
    };
    let signer = access.signer().await.map_err(refused)?;
    Tracked::to_link(&*object, follow_up, &signer)?;
    let found = access.find_pull_request(named, object.namespace(), &request.caller.principal.name);
    let (link, id) = (found.await.map_err(refused)?, follow_up.to_owned());
    let rule = move |object: &K, now| Ok(tracker::link_pull_request(object, &id, &link, &signer, now)?);
    let object = request
        .update_object(object, AuditAction::PullRequestLinked, rule)
        .await?;
    let issue = tracker::existing(&*object, follow_up).ok_or(LinkError::NoIssue)?;
    request.json(&Single::<_, ()>::report("TrackerIssue", issue))
}

impl From<LinkError> for Error {
    fn from(error: LinkError) -> Self {
        match error {
            LinkError::Invalid(invalid) => invalid.into(),
            _ => Self::not_possible(error),
        }
    }
}
