//! The routes with which people overrule Opsdeck: dismiss, correct and declare an incident.

use super::incidents::required_text;
use crate::rest::{
    Error,
    json::{Json, reason},
    request::ApiRequest,
};
use axum::{
    extract::Path,
    response::{IntoResponse as _, Response},
};
use http::StatusCode;
use opsdeck_api::{
    Single, WorkloadKind,
    incident::IncidentItem,
    phrase,
    request::{CorrectBody, DeclareBody, DismissBody},
};
use opsdeck_controllers::retention::is_name_used;
use opsdeck_domain::{
    access::audit::AuditAction,
    formats::text::typed_line,
    incidents::{people::judgement, record::correction::MAX_CAUSE_CHARS},
    questions,
};
use opsdeck_resources::{Address, Issue, ResourceRef, Severity, is_dns_label};

const MAX_TITLE_CHARS: usize = 200;

/// Dismiss an incident as a false alarm
///
/// It gets no post-mortem, and counts for no MTTR, SLA or SLO. `POST /silences` keeps the next one
/// quiet, and `reopen` undoes the dismissal.
#[utoipa::path(post, path = "/incidents/{name}/dismiss", responses((status = 200, body = Single<IncidentItem>)))]
pub(crate) async fn dismiss_incident(
    Path(name): Path<String>,
    request: ApiRequest,
    Json(body): Json<DismissBody>,
) -> Result<Response, Error> {
    let mut reason = required_text("reason", &reason(Some(&body.reason))?)?;
    request.mask_texts::<Issue>(&name, [&mut reason])?;
    let by = request.caller.principal.name.clone();
    let rule = move |issue: &Issue, now| Ok(judgement::dismiss(issue, &reason, &by, now)?);
    Ok(request.write_response(&*request.update(&name, AuditAction::IssueDismissed, rule).await?))
}

/// Correct the severity or the cause of an incident
///
/// The diagnosis of the next incident with the same object and cause has `earlierCorrection`.
#[utoipa::path(post, path = "/incidents/{name}/correct", responses((status = 200, body = Single<IncidentItem>)))]
pub(crate) async fn correct_incident(
    Path(name): Path<String>,
    request: ApiRequest,
    Json(body): Json<CorrectBody>,
) -> Result<Response, Error> {
    let severity = body.severity.as_deref().map(severity).transpose()?;
    let mut cause = body
        .cause
        .map(|text| line("cause", &text, MAX_CAUSE_CHARS))
        .transpose()?;
    if severity.is_none() && cause.is_none() {
        return Err(Error::invalid("cause", "set severity, cause or both"));
    }
    request.mask_texts::<Issue>(&name, &mut cause)?;
    let by = request.caller.principal.name.clone();
    if let Some(cause) = &cause {
        let shown = request.find::<Issue>(&request.snapshot(), &name)?.object.clone();
        (request.confirmation).require(|| questions::replaced_cause(&shown, cause, &by))?;
    }
    let rule = move |issue: &Issue, now| {
        let plan = judgement::correct(issue, severity.as_ref(), cause.as_deref(), &by, now);
        plan.map_err(Error::not_possible)
    };
    Ok(request.write_response(&*request.update(&name, AuditAction::IssueCorrected, rule).await?))
}

/// Declare an incident that Opsdeck cannot see
///
/// It is announced and escalated like any other, whatever is silenced. Only a person ends it.
#[utoipa::path(post, path = "/incidents/declare", responses(
    (status = 201, body = Single<IncidentItem>),
    (status = 200, body = Single<IncidentItem>, description = "The open incident of an equal request"),
))]
pub(crate) async fn declare_incident(request: ApiRequest, Json(body): Json<DeclareBody>) -> Result<Response, Error> {
    let mut title = line("title", &body.title, MAX_TITLE_CHARS)?;
    let severity = severity(body.severity.as_deref().unwrap_or("high"))?;
    let resource = declared_resource(
        body.namespace.trim().to_owned(),
        body.workload.as_deref().map(str::trim),
    )?;
    let snapshot = request.snapshot();
    request.require_synced::<Issue>()?;
    request.app.credentials(&resource.namespace).mask_repeats(&mut title);
    request.require_role_in(&resource.namespace)?;
    let is_repeat = |it: &&Issue| judgement::is_declared_as(it, &title, &severity, &resource);
    if let Some(open) = snapshot.believed_issues().find(is_repeat) {
        return Ok(request.write_response(open));
    }
    let ResourceRef { kind, namespace, name } = &resource;
    let unknown = || request.check_names(|names| names.declared(kind, namespace, name));
    request.confirmation.require(unknown)?;
    let is_used = |at: &Address| snapshot.metadata(at).is_some() || is_name_used(&snapshot, at, request.now);
    let (address, plan) = judgement::declare(&title, &severity, &resource, is_used, request.now);
    let issue = request
        .create::<Issue>(address, AuditAction::IssueDeclared, plan)
        .await?;
    Ok((StatusCode::CREATED, request.write_response(&*issue)).into_response())
}

fn declared_resource(namespace: String, workload: Option<&str>) -> Result<ResourceRef, Error> {
    if !is_dns_label(&namespace) {
        let message = "invalid namespace: expected one name, such as shop";
        return Err(Error::invalid("namespace", message));
    }
    let named = workload.map(|it| it.split_once('/').unwrap_or(("Deployment", it)));
    let is_valid = |(kind, name): (&str, &str)| {
        let is_name = name.len() <= MAX_TITLE_CHARS && name.split('.').all(is_dns_label);
        is_name && WorkloadKind::is_top_level(kind)
    };
    if !named.is_none_or(is_valid) {
        let message = "invalid workload: expected checkout or StatefulSet/db";
        return Err(Error::invalid("workload", message));
    }
    let (kind, name) = named.unwrap_or(("Namespace", &namespace));
    let (kind, name) = (kind.to_owned(), name.to_owned());
    Ok(ResourceRef { kind, name, namespace })
}

fn severity(text: &str) -> Result<Severity, Error> {
    let known = Some(Severity::from(text)).filter(Severity::is_known);
    known.ok_or_else(|| Error::invalid("severity", "invalid severity: expected critical, high, medium or low"))
}

/// Returns a required text as one line.
pub(super) fn line(field: &str, text: &str, max_chars: usize) -> Result<String, Error> {
    let text = typed_line(text);
    if text.chars().count() > max_chars {
        let message = phrase!("{field} is too long: use up to {max_chars} characters");
        return Err(Error::invalid(field, message));
    }
    required_text(field, &text)
}
