//! Post-mortems.

use super::incidents::required_text;
use crate::rest::{Error, json::Json, listing::object_body, request::ApiRequest, response::json_bytes};
use axum::{
    extract::Path,
    response::{IntoResponse as _, Response},
};
use http::header;
use opsdeck_api::{
    List, Single,
    postmortem::PostMortemItem,
    request::{EditBody, FeedbackBody, FollowUpBody, FollowUpChange, HumanActionBody, ReviewBody},
};
use opsdeck_domain::{
    access::audit::AuditAction,
    postmortem::{
        acknowledge, change_state, check_feedback, editing, follow_ups, markdown::markdown, picture, rate, story,
    },
    questions,
};
use opsdeck_resources::{Kind, PostMortem, PostMortemState, Typed as _};
use opsdeck_store::catalog::{IncidentRow, project::postmortem_item};

/// List post-mortems
#[utoipa::path(get, path = "/postmortems", responses((status = 200, body = List<PostMortemItem>)))]
pub(crate) async fn list_postmortems(request: ApiRequest) -> Result<Response, Error> {
    request.list::<PostMortem>().await
}

/// Get a post-mortem
#[utoipa::path(get, path = "/postmortems/{name}", responses((status = 200, body = Single<PostMortemItem>)))]
pub(crate) async fn get_postmortem(Path(name): Path<String>, request: ApiRequest) -> Result<Response, Error> {
    request.object_with::<PostMortem, _>(&name, |row, listed| {
        let mut item: PostMortemItem = serde_json::from_slice(listed).map_err(Error::internal)?;
        item.picture = picture::RECORD.read(&*row.object).ok().flatten().map(Box::new);
        item.events = story::events(&row.object);
        Ok((request.to_json(&item), row.item.to_vec()))
    })
}

/// Get a post-mortem as Markdown
#[utoipa::path(
    get,
    path = "/postmortems/{name}/markdown",
    responses((status = 200, body = String, content_type = "text/markdown")),
)]
pub(crate) async fn get_postmortem_markdown(Path(name): Path<String>, request: ApiRequest) -> Result<Response, Error> {
    request.conditional(&[Kind::PostMortem, Kind::Issue], |snapshot| {
        let postmortem = &request.find::<PostMortem>(snapshot, &name)?.object;
        let incident = snapshot
            .incidents()
            .get(postmortem.namespace(), &postmortem.spec.issue_ref.name);
        let text = markdown(&PostMortemItem {
            events: story::events(postmortem),
            ..postmortem_item(postmortem, incident.map(IncidentRow::incident))
        });
        Ok(([(header::CONTENT_TYPE, "text/markdown; charset=utf-8")], text).into_response())
    })
}

/// Edit the text of a post-mortem
///
/// Responds with 409 if somebody has changed a text since `revision`. Opsdeck never writes an
/// edited text again.
#[utoipa::path(post, path = "/postmortems/{name}/edit", responses((status = 200, body = Single<PostMortemItem>)))]
pub(crate) async fn edit_postmortem(
    Path(name): Path<String>,
    request: ApiRequest,
    Json(mut body): Json<EditBody>,
) -> Result<Response, Error> {
    required_text("revision", &body.revision)?;
    let texts = (body.summary.iter_mut().chain(&mut body.root_cause)).chain(&mut body.impact);
    let lists = body.lessons_learned.iter_mut().chain(&mut body.prevention_actions);
    request.mask_texts::<PostMortem>(&name, texts.chain(lists.flatten()))?;
    let (snapshot, by) = (request.snapshot(), request.caller.principal.name.clone());
    let rule = move |stored: &PostMortem, now| {
        let redacted = snapshot.redacted(stored);
        Ok(editing::edit(
            stored,
            redacted.as_ref().unwrap_or(stored),
            &body,
            &by,
            now,
        )?)
    };
    Ok(request.write_response(&*request.update(&name, AuditAction::PostMortemEdited, rule).await?))
}

/// Add a follow-up to a post-mortem
///
/// Appends one line to `preventionActions`.
#[utoipa::path(post, path = "/postmortems/{name}/follow-ups", responses((status = 200, body = Single<PostMortemItem>)))]
pub(crate) async fn add_follow_up(
    Path(name): Path<String>,
    request: ApiRequest,
    Json(mut body): Json<FollowUpBody>,
) -> Result<Response, Error> {
    required_text("text", &body.text)?;
    request.mask_texts::<PostMortem>(&name, body.owner.iter_mut().chain([&mut body.text]))?;
    let rule = move |postmortem: &PostMortem, _| Ok(follow_ups::add(postmortem, &body)?);
    Ok(request.write_response(&*request.update(&name, AuditAction::PostMortemEdited, rule).await?))
}

/// Set the owner or the date of a follow-up, or mark it as done
#[utoipa::path(post, path = "/postmortems/{name}/update-follow-up", responses((status = 200, body = Single<PostMortemItem>)))]
pub(crate) async fn update_follow_up(
    Path(name): Path<String>,
    request: ApiRequest,
    Json(mut body): Json<FollowUpChange>,
) -> Result<Response, Error> {
    request.mask_texts::<PostMortem>(&name, &mut body.owner)?;
    let rule = move |postmortem: &PostMortem, _| Ok(follow_ups::update(postmortem, &body)?);
    Ok(request.write_response(&*request.update(&name, AuditAction::PostMortemEdited, rule).await?))
}

/// Start the review of a post-mortem
///
/// Reopens a closed post-mortem.
#[utoipa::path(
    post,
    path = "/postmortems/{name}/review",
    request_body = ReviewBody,
    responses((status = 200, body = Single<PostMortemItem>)),
)]
pub(crate) async fn review_postmortem(
    Path(name): Path<String>,
    request: ApiRequest,
    body: Result<Json<ReviewBody>, Error>,
) -> Result<Response, Error> {
    set_state(
        &request,
        &name,
        body,
        PostMortemState::InReview,
        AuditAction::PostMortemReviewed,
    )
    .await
}

/// Close a post-mortem
#[utoipa::path(
    post,
    path = "/postmortems/{name}/close",
    request_body = ReviewBody,
    responses((status = 200, body = Single<PostMortemItem>)),
)]
pub(crate) async fn close_postmortem(
    Path(name): Path<String>,
    request: ApiRequest,
    body: Result<Json<ReviewBody>, Error>,
) -> Result<Response, Error> {
    set_state(
        &request,
        &name,
        body,
        PostMortemState::Closed,
        AuditAction::PostMortemClosed,
    )
    .await
}

/// Give feedback on the remediation
#[utoipa::path(post, path = "/postmortems/{name}/feedback", responses((status = 200, body = Single<PostMortemItem>)))]
pub(crate) async fn rate_postmortem(
    Path(name): Path<String>,
    request: ApiRequest,
    Json(mut body): Json<FeedbackBody>,
) -> Result<Response, Error> {
    check_feedback(&body)?;
    request.mask_texts::<PostMortem>(&name, body.comments.iter_mut().chain(&mut body.override_root_cause))?;
    let confirmation = request.confirmation.clone();
    let rule = move |postmortem: &PostMortem, now| {
        confirmation.require(|| questions::replaced_feedback(postmortem, &body.provided_by))?;
        Ok(rate(postmortem, &body, now)?)
    };
    let postmortem = request.update(&name, AuditAction::PostMortemRated, rule).await?;
    Ok(request.write_response(&*postmortem))
}

/// Acknowledge a required human action
///
/// A post-mortem that requires a human action can only be closed afterwards.
#[utoipa::path(
    post,
    path = "/postmortems/{name}/ack-human-action",
    request_body = HumanActionBody,
    responses((status = 200, body = Single<PostMortemItem>)),
)]
pub(crate) async fn acknowledge_human_action(
    Path(name): Path<String>,
    request: ApiRequest,
    body: Result<Json<HumanActionBody>, Error>,
) -> Result<Response, Error> {
    let mut body = request.ignore_invalid(body);
    request.mask_texts::<PostMortem>(&name, &mut body.note)?;
    let rule = move |postmortem: &PostMortem, now| Ok(acknowledge(postmortem, &body, now)?);
    let action = AuditAction::HumanActionAcknowledged;
    let postmortem = request.update(&name, action, rule).await?;
    let item = request.item(&*postmortem);
    Ok(request.with_warnings(json_bytes(object_body::<PostMortem>(&item, Some(&item), None))))
}

async fn set_state(
    request: &ApiRequest,
    name: &str,
    body: Result<Json<ReviewBody>, Error>,
    state: PostMortemState,
    action: AuditAction,
) -> Result<Response, Error> {
    let mut body = request.ignore_invalid(body);
    request.mask_texts::<PostMortem>(name, &mut body.notes)?;
    let is_empty = |text: &Option<String>| text.as_deref().is_none_or(str::is_empty);
    if is_empty(&body.reviewer) && !is_empty(&body.notes) {
        request.params.warn_ignored("notes", "they require a reviewer");
    }
    let rule = move |postmortem: &PostMortem, now| Ok(change_state(postmortem, &state, &body, now)?);
    Ok(request.write_response(&*request.update(name, action, rule).await?))
}
