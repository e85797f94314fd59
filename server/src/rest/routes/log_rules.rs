//! "I know the cause", and the log rules that it saves. A caller that is limited to namespaces
//! sees only the rules of these.

use super::judgements::line;
use crate::rest::{Error, json::Json, request::ApiRequest};
use axum::{BoxError, extract::Path, response::Response};
use opsdeck_api::{
    List, Single,
    incident::IncidentItem,
    log_rule::{CauseBody, IncidentPatterns, LogRule},
};
use opsdeck_domain::{
    access::audit::AuditAction,
    formats::text::{printable, typed_line},
    incidents::{
        evidence::log_rules::{
            self, patterns,
            stored::{DELETED_EVENT, Refusal, SAVED_EVENT, StoredRules},
        },
        people::judgement,
        record::correction::MAX_CAUSE_CHARS,
    },
    questions::{self, Question},
    shares::AnyIncident,
};
use opsdeck_resources::{AIInsight, Issue, Typed as _};

const MAX_TEXT_CHARS: usize = 200;

/// List the saved log rules
///
/// The first one that matches a line wins. The rules of `--rules` come before these.
#[utoipa::path(
    get,
    path = "/log-rules",
    params(("namespace" = Option<String>, Query)),
    responses((status = 200, body = List<LogRule>)),
)]
pub(crate) async fn list_log_rules(request: ApiRequest) -> Result<Response, Error> {
    let (mut items, wanted) = (visible(&request), request.params.get_all("namespace"));
    items.retain(|it| wanted.is_empty() || wanted.contains(it.namespace()));
    Ok(request.with_warnings(request.json(&List::whole("LogRuleList", items))?))
}

/// Delete a saved log rule
#[utoipa::path(delete, path = "/log-rules/{id}", responses((status = 200, body = Single<LogRule>)))]
pub(crate) async fn delete_log_rule(Path(id): Path<String>, request: ApiRequest) -> Result<Response, Error> {
    // Another replica may have just saved the rule.
    let read = request.app.log_rules.update(request.unrestricted_catalog(), |_| Ok(()));
    read.await.map_err(not_stored)?;
    let found = visible(&request).into_iter().find(|it| it.id == id);
    let rule = found.ok_or_else(|| Error::not_found("log rule not found: it may have been deleted"))?;
    request.require_role_in(rule.namespace())?;
    let delete = |stored: &mut StoredRules| {
        stored.rules.retain(|it| it.id != id);
        Ok(())
    };
    store(&request, &rule, DELETED_EVENT, delete).await?;
    request.json(&Single::<_, ()>::report("LogRule", rule))
}

/// Get the log patterns of an incident
///
/// Each has a text for a rule. The response also counts the stored lines that a text matches.
#[utoipa::path(
    get,
    path = "/incidents/{name}/patterns",
    params(("text" = Option<String>, Query, description = "The default is the text of the first pattern.")),
    responses((status = 200, body = Single<IncidentPatterns>)),
)]
pub(crate) async fn get_incident_patterns(Path(name): Path<String>, request: ApiRequest) -> Result<Response, Error> {
    request.require_synced::<Issue>()?;
    request.require_synced::<AIInsight>()?;
    let snapshot = request.snapshot();
    let incident = request.find_incident(&snapshot, &name)?.incident();
    let text = request.params.get("text");
    if text.is_some_and(|it| it.chars().count() > MAX_TEXT_CHARS) {
        return Err(Error::invalid("text", "the text is too long: use up to 200 characters"));
    }
    let found = patterns_of(&request, incident, text);
    Ok(request.with_warnings(request.json(&Single::<_, ()>::report("IncidentPatterns", found))?))
}

fn patterns_of(request: &ApiRequest, incident: AnyIncident<'_>, text: Option<&str>) -> IncidentPatterns {
    let snapshot = request.snapshot();
    patterns::of(
        &incident.report(snapshot.unredacted_insight_of(incident), &request.scope()),
        text,
    )
}

/// Name the cause of an incident
///
/// Corrects the incident. With `recognize`, it also saves a log rule, or replaces the one with the
/// same text and scope.
#[utoipa::path(post, path = "/incidents/{name}/cause", responses((status = 200, body = Single<IncidentItem>)))]
pub(crate) async fn name_incident_cause(
    Path(name): Path<String>,
    request: ApiRequest,
    Json(body): Json<CauseBody>,
) -> Result<Response, Error> {
    let mut cause = line("cause", &body.cause, MAX_CAUSE_CHARS)?;
    let mut advice = typed_line(&body.advice.unwrap_or_default());
    let mut text = printable(body.text.unwrap_or_default().trim()).to_string();
    let snapshot = request.snapshot();
    let issue = request.find::<Issue>(&snapshot, &name)?.stored().clone();
    let shown = request.find::<Issue>(&snapshot, &name)?.object.clone();
    // The roles come first, because an error about a masked text could confirm a guess.
    request.require_role_for(&*issue)?;
    let mut scoped = None;
    if body.recognize == Some(true) {
        let rule = log_rules::scoped(&issue.spec.resource, body.scope)?;
        request.require_role_in(rule.namespace())?;
        scoped = Some(rule);
    }
    request.mask_texts::<Issue>(&name, [&mut cause, &mut advice, &mut text])?;
    let by = request.caller.principal.name.clone();
    let mut saved = None;
    if let Some(mut rule) = scoped {
        let credentials = request.app.credentials(issue.namespace());
        [rule.title, rule.advice, rule.text] = [&cause, &advice, &text].map(|it| credentials.mask(it));
        saved = Some(log_rules::completed(rule, &by, request.now)?);
    } else if !advice.is_empty() {
        cause = with_advice(&cause, &advice)?;
    }
    request.confirmation.require(|| {
        let about_rule = saved.as_ref().and_then(|rule| question_about(&request, &issue, rule));
        questions::replaced_cause(&shown, &cause, &by)
            .into_iter()
            .chain(about_rule)
    })?;
    if let Some(rule) = &saved {
        store(&request, rule, SAVED_EVENT, |stored| stored.add(rule)).await?;
    }
    let correct =
        move |issue: &Issue, now| judgement::correct(issue, None, Some(&cause), &by, now).map_err(Error::not_possible);
    Ok(request.write_response(&*request.update(&name, AuditAction::IssueCorrected, correct).await?))
}

fn question_about(request: &ApiRequest, issue: &Issue, rule: &LogRule) -> Option<Question> {
    match visible(request).iter().find(|it| it.id == rule.id) {
        Some(old) => questions::replaced_rule(old, rule),
        None => questions::unmatched_rule(&patterns_of(request, issue.into(), Some(&rule.text))),
    }
}

/// Without a rule, the correction is the only place for the advice.
fn with_advice(cause: &str, advice: &str) -> Result<String, Error> {
    let both = format!("{}. {advice}", cause.trim_end_matches('.'));
    if both.chars().count() > MAX_CAUSE_CHARS {
        let message = "without a rule, cause and advice can have 300 characters together: shorten them";
        return Err(Error::invalid("advice", message));
    }
    Ok(both)
}

async fn store(
    request: &ApiRequest,
    rule: &LogRule,
    event_type: &str,
    change: impl Fn(&mut StoredRules) -> Result<(), Refusal> + Sync,
) -> Result<(), Error> {
    let (app, catalog, snapshot) = (&request.app, request.unrestricted_catalog(), request.snapshot());
    let (by, own_namespace) = (&request.caller.principal, snapshot.own_namespace());
    let audited =
        |it: &mut StoredRules| change(it).map(|()| it.audit(event_type, rule, by, own_namespace, request.now));
    app.log_rules.update(catalog, audited).await.map_err(not_stored)?;
    if let Err(error) = app.log_rules.refresh(catalog, &app.writer).await {
        tracing::error!(%error, by = by.name, event_type, rule.id, "the audit event of a log rule is not stored yet");
    }
    Ok(())
}

fn visible(request: &ApiRequest) -> Vec<LogRule> {
    let (snapshot, scope) = (request.snapshot(), request.scope());
    let all = snapshot.log_rules().all.iter();
    all.filter(|it| scope.contains(it.namespace())).cloned().collect()
}

fn not_stored(error: BoxError) -> Error {
    Error::not_stored::<Refusal>(opsdeck_store::log_rules::FILE, error)
}
