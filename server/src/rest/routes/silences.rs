//! Silences. A caller that is limited to namespaces sees only the silences of these.

use crate::rest::{Error, json::Json, request::ApiRequest};
use axum::{
    BoxError,
    extract::Path,
    response::{IntoResponse as _, Response},
};
use http::StatusCode;
use opsdeck_api::{
    List, Phrase, Role, Single,
    access::Scope,
    phrase,
    silence::{ExtendSilenceBody, Silence, SilenceBody, SilenceMatches, parse_labels},
};
use opsdeck_diagnosis::ResourceRef;
use opsdeck_domain::{
    notifications::silences::{
        self, Facts,
        request::{edited, extension, requested, selectors},
        stored::{Event, Refusal, StoredSilences},
    },
    questions::{self, Question},
    shares::AnyIncident,
    views::silences as selection,
};
use opsdeck_resources::AuditEvent;

/// List silences
///
/// Returns the active and the planned ones.
#[utoipa::path(
    get,
    path = "/silences",
    params(
        ("namespace" = Option<String>, Query),
        ("covers" = Option<bool>, Query, description = "Counts the objects that each silence selects."),
        ("ended" = Option<bool>, Query, description = "Returns those that have ended in the last seven days instead, from the audit log."),
    ),
    responses((status = 200, body = List<Silence>)),
)]
pub(crate) async fn list_silences(request: ApiRequest) -> Result<Response, Error> {
    let respond = |request: &ApiRequest| {
        let (snapshot, scope, wanted) = (request.snapshot(), request.scope(), request.params.get_all("namespace"));
        let mut items = match request.params.flag("ended") {
            Some(true) => {
                silences::history::ended(snapshot.objects::<AuditEvent>(), snapshot.own_namespace(), request.now)
            }
            _ => visible(request),
        };
        items.retain(|it| scope.contains(namespace(it)) && (wanted.is_empty() || wanted.contains(namespace(it))));
        if request.params.flag("covers") == Some(true) {
            let observed = request.app.observed();
            selection::add_covers(
                &mut items,
                snapshot.silences(),
                snapshot.open_incidents(),
                observed.as_deref(),
                &scope,
            );
        }
        Ok(request.with_warnings(request.json(&List::whole("SilenceList", items))?))
    };
    request.run_blocking(respond).await
}

/// Show what a silence would match
#[utoipa::path(
    get,
    path = "/silences/matches",
    params(
        ("namespace" = Option<String>, Query),
        ("workload" = Option<String>, Query),
        ("node" = Option<String>, Query),
        ("labels" = Option<String>, Query, description = "For example `team=shop,tier=test`."),
        ("cause" = Option<String>, Query),
    ),
    responses((status = 200, body = Single<SilenceMatches>)),
)]
pub(crate) async fn get_silence_matches(request: ApiRequest) -> Result<Response, Error> {
    let respond = |request: &ApiRequest| {
        let param = |name: &str| request.params.get(name).map(str::to_owned);
        let body = SilenceBody {
            namespace: param("namespace"),
            workload: param("workload"),
            node: param("node"),
            labels: param("labels").map(|text| parse_labels(&text).collect()),
            cause: param("cause"),
            ..SilenceBody::default()
        };
        let silence = selectors(&body)?;
        let (snapshot, observed, scope) = (request.snapshot(), request.app.observed(), request.scope());
        let (existing, issues) = (snapshot.silences(), snapshot.open_incidents());
        let found = selection::matches(&silence, existing, issues, observed.as_deref(), &scope, request.now);
        request.json(&Single::<_, ()>::report("SilenceMatches", found))
    };
    request.run_blocking(respond).await
}

/// Create a silence
///
/// Its problems stay visible, but get no message, escalation or automatic fix. Repeating a request
/// with another end changes the end. A namespace that Opsdeck knows to be missing is a 400.
#[utoipa::path(
    post,
    path = "/silences",
    params(
        ("allowUnknownNamespace" = Option<bool>, Query, description = "Accepts a namespace that does not exist yet, or that Opsdeck does not watch."),
    ),
    responses((status = 201, body = Single<Silence>)),
)]
pub(crate) async fn create_silence(request: ApiRequest, Json(mut body): Json<SilenceBody>) -> Result<Response, Error> {
    // Other routes take the namespace from the query. Ignoring it would affect the whole cluster.
    if (request.params.get("namespace")).is_some_and(|it| Some(it) != body.namespace.as_deref()) {
        return Err(Error::invalid("namespace", "put the namespace into the body"));
    }
    // The role comes first, because an error about the masked reason could confirm a guess.
    let selected = selectors(&body)?;
    request.require_role_in(namespace(&selected))?;
    (request.app.credentials(namespace(&selected))).mask_repeats(&mut body.reason);
    let mut silence = requested(&body, &request.caller.principal.name, request.now)?;
    let exists = namespace_exists(&request, namespace(&silence));
    let mut replaced = None;
    if let Some(id) = &body.replaces {
        let old = find_for_write(&request, id).await?;
        silence = edited(&old, &body, &request.caller.principal.name, request.now)?;
        replaced = Some(old);
    } else if request.confirmation.is_wanted() {
        read_stored(&request).await?;
    }
    (request.confirmation).require(|| questions_about(&request, &silence, replaced.as_ref()))?;
    if replaced.as_ref().is_none_or(|old| old.namespace != silence.namespace) {
        require_known_namespace(&request, &silence)?;
    }
    let replaced = replaced.map(|old| ended_now(old, &request));
    let create = |stored: &mut StoredSilences| {
        let mut event = Event::Created;
        if let Some(old) = &replaced {
            stored.end(&old.id)?;
            // Each namespace has its own audit log, in which a silence that moves away has ended.
            if old.namespace == silence.namespace {
                event = Event::Edited { replaces: &old.id };
            } else {
                audit(&request, stored, Event::Ended, old);
            }
        }
        stored.add(&silence, exists, request.now)?;
        audit(&request, stored, event, &silence);
        Ok(())
    };
    store(&request, &silence, create).await?;
    Ok((StatusCode::CREATED, respond(&request, silence)?).into_response())
}

/// Refuses a misspelled namespace, whose silence would let the planned work page. A client that
/// takes questions has confirmed the name already.
fn require_known_namespace(request: &ApiRequest, silence: &Silence) -> Result<(), Error> {
    if request.params.flag("allowUnknownNamespace") == Some(true) || request.confirmation.is_wanted() {
        return Ok(());
    }
    let snapshot = request.snapshot();
    let issues = Vec::from_iter(snapshot.believed_incidents().filter_map(AnyIncident::source_issue));
    let Some(question) = request
        .check_names(|names| names.silenced_namespace(silence, &issues))
        .pop()
    else {
        return Ok(());
    };
    let advice = phrase!("To silence it anyway, add ?allowUnknownNamespace=true (--allow-unknown-namespace).");
    Err(Error::invalid("namespace", Phrase::join([question.text, advice], " ")))
}

/// `replaced` is the silence that the request edits.
fn questions_about(request: &ApiRequest, silence: &Silence, replaced: Option<&Silence>) -> Vec<Question> {
    let mut all = Vec::new();
    if replaced.is_none_or(|old| old.selectors() != silence.selectors()) {
        let snapshot = request.snapshot();
        let issues = Vec::from_iter(snapshot.believed_incidents().filter_map(AnyIncident::source_issue));
        all = request.check_names(|names| names.silenced(silence, &issues));
    }
    if replaced.is_none_or(|old| old.id != silence.id) {
        let equal = visible(request).into_iter().find(|it| it.id == silence.id);
        all.extend(equal.and_then(|old| questions::shortened_silence(&old, silence, request.now)));
    }
    all.extend(replaced.and_then(|old| questions::shortening_edit(old, silence, request.now)));
    all.extend(questions::long_silence(replaced, silence));
    all
}

/// Returns None without a list of the namespaces. A role for the whole cluster is believed.
fn namespace_exists(request: &ApiRequest, name: &str) -> Option<bool> {
    if request.caller.grants.scope(Role::Operator) == Scope::Cluster {
        return Some(true);
    }
    let observed = request.app.observed()?;
    let namespaces = &observed.cluster.namespaces;
    let found = namespaces.find(&ResourceRef::new("Namespace", "", name));
    namespaces.is_known().then_some(found.is_some())
}

/// End a silence
///
/// Each problem that lasts sends one message.
#[utoipa::path(delete, path = "/silences/{id}", responses((status = 200, body = Single<Silence>)))]
pub(crate) async fn end_silence(Path(id): Path<String>, request: ApiRequest) -> Result<Response, Error> {
    let silence = ended_now(find_for_write(&request, &id).await?, &request);
    let end = |stored: &mut StoredSilences| {
        stored.end(&id)?;
        audit(&request, stored, Event::Ended, &silence);
        Ok(())
    };
    store(&request, &silence, end).await?;
    respond(&request, silence)
}

/// Extend a silence
///
/// Moves its end. The id and the author stay.
#[utoipa::path(post, path = "/silences/{id}/extend", responses((status = 200, body = Single<Silence>)))]
pub(crate) async fn extend_silence(
    Path(id): Path<String>,
    request: ApiRequest,
    Json(body): Json<ExtendSilenceBody>,
) -> Result<Response, Error> {
    let mut silence = find_for_write(&request, &id).await?;
    let length = extension(&silence, &body.duration)?;
    let extend = |stored: &mut StoredSilences| {
        let extended = stored.extend(&id, length)?;
        audit(&request, stored, Event::Extended, &extended);
        Ok(())
    };
    let stored = store(&request, &silence, extend).await?;
    let extended = stored.silences.into_iter().find(|it| it.id == id);
    silence.ends_at = extended.and_then(|it| it.ends_at);
    respond(&request, silence)
}

/// Reads the silences, because another replica may have just created one.
async fn read_stored(request: &ApiRequest) -> Result<(), Error> {
    let read = request.app.silences.update(request.unrestricted_catalog(), |_| Ok(()));
    read.await.map(drop).map_err(not_stored)
}

/// Returns a silence that the caller may change through the API.
async fn find_for_write(request: &ApiRequest, id: &str) -> Result<Silence, Error> {
    read_stored(request).await?;
    let found = visible(request).into_iter().find(|it| it.id == id);
    let silence = found.ok_or_else(|| Error::not_found("silence not found: it may have ended"))?;
    if silence.configured {
        return Err(Error::not_possible(
            "remove this silence from the chart value silences, or from --silences",
        ));
    }
    request.require_role_in(namespace(&silence))?;
    Ok(silence)
}

fn ended_now(silence: Silence, request: &ApiRequest) -> Silence {
    Silence {
        active: false,
        ends_at: Some(opsdeck_resources::moment::format(request.now)),
        ..silence
    }
}

fn audit(request: &ApiRequest, stored: &mut StoredSilences, event: Event<'_>, silence: &Silence) {
    let (by, snapshot) = (&request.caller.principal, request.snapshot());
    stored.audit(event, silence, by, snapshot.own_namespace(), request.now);
}

async fn store(
    request: &ApiRequest,
    silence: &Silence,
    change: impl Fn(&mut StoredSilences) -> Result<(), Refusal> + Sync,
) -> Result<StoredSilences, Error> {
    let (app, catalog, by) = (&request.app, request.unrestricted_catalog(), &request.caller.principal);
    let stored = app.silences.update(catalog, change).await.map_err(not_stored)?;
    if let Some(observed) = app.observed().filter(|_| !silence.labels.is_empty()) {
        let facts = Facts::new(
            &request.snapshot().silences().all,
            &observed.cluster,
            &observed.diagnosis,
            request.now,
        );
        catalog.edit_silences(request.now, |it| it.facts = Some(facts));
    }
    if let Err(error) = app.silences.refresh(catalog, &app.writer).await {
        tracing::error!(%error, by = by.name, silence.id, "the audit event of a silence is not stored yet");
    }
    Ok(stored)
}

fn respond(request: &ApiRequest, silence: Silence) -> Result<Response, Error> {
    request.json(&Single::<_, ()>::report("Silence", silence))
}

pub(super) fn visible(request: &ApiRequest) -> Vec<Silence> {
    let (snapshot, scope) = (request.snapshot(), request.scope());
    let all = snapshot.silences().list(request.now);
    all.filter(|it| scope.contains(namespace(it))).collect()
}

/// The empty name stands for the whole cluster.
fn namespace(silence: &Silence) -> &str {
    silence.namespace.as_deref().unwrap_or_default()
}

fn not_stored(error: BoxError) -> Error {
    Error::not_stored::<Refusal>(opsdeck_store::silences::FILE, error)
}
