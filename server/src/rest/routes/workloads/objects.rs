//! The events, revisions and objects of a workload.

use super::Target;
use crate::rest::{Error, request::ApiRequest};
use axum::{extract::Path, response::Response};
use opsdeck_api::{
    Role, Single, phrase,
    workload::objects::{WorkloadEvents, WorkloadManifest, WorkloadRevisions},
};
use opsdeck_cluster::bounded::ReadError;
use opsdeck_controllers::tracker;
use opsdeck_domain::views::workloads::{
    events::{EventFilter, events},
    manifest::{Detail, KnownObject, Selected, manifest, object_name, objects, whole_object},
    revisions::{commit_link, revisions},
};

/// List the events of a workload
///
/// Returns those of the workload, of its present and deleted pods, and of what it uses. Callers
/// with a role for the whole cluster also get the warnings about its nodes.
#[utoipa::path(
    get,
    path = "/workloads/{name}/events",
    params(
        ("kind" = Option<String>, Query, description = "Required if workloads of several kinds have the name."),
        ("object" = Option<String>, Query, description = "Selects the events of one object, such as `Pod/web-0`."),
        ("warnings" = Option<bool>, Query, description = "Leaves out the normal events."),
        ("skip" = Option<u64>, Query, minimum = 1, description = "Leaves out this many of the newest events."),
        ("lang" = Option<String>, Query, description = "`pt-BR` translates the sentences."),
    ),
    responses((status = 200, body = Single<WorkloadEvents>)),
)]
pub(crate) async fn list_workload_events(Path(name): Path<String>, request: ApiRequest) -> Result<Response, Error> {
    let respond = move |request: &ApiRequest| {
        let (target, params) = (Target::find(request, &name)?, &request.params);
        let filter = EventFilter {
            object: params.get("object"),
            only_warnings: params.flag("warnings").unwrap_or_default(),
            skip: params.positive_integer("skip").unwrap_or_default(),
        };
        let events = events(&target.observed, &target.resource, &request.scope(), filter);
        Ok(request.with_warnings(request.json(&Single::<_, ()>::report("WorkloadEvents", events))?))
    };
    request.run_blocking(respond).await
}

/// List the revisions of a workload
///
/// Returns the versions of the pod template that the cluster still has, each with its differences
/// to the one before it.
#[utoipa::path(
    get,
    path = "/workloads/{name}/revisions",
    params(
        ("kind" = Option<String>, Query, description = "Required if workloads of several kinds have the name."),
        ("lang" = Option<String>, Query, description = "`pt-BR` translates the sentences."),
    ),
    responses((status = 200, body = Single<WorkloadRevisions>)),
)]
pub(crate) async fn list_workload_revisions(Path(name): Path<String>, request: ApiRequest) -> Result<Response, Error> {
    let respond = move |request: &ApiRequest| {
        let target = Target::find(request, &name)?;
        let entries = request.journal_entries(|change| change.resource == target.resource);
        let history: Vec<_> = entries.iter().map(|entry| entry.change.clone()).collect();
        let recorded = request.masked_changes(&entries);
        let mut revisions = revisions(&target.observed, &target.resource, &history, &recorded);
        let repository = repository(request, &target);
        for revision in &mut revisions {
            revision.commit = repository.as_ref().and_then(|url| commit_link(url, &revision.images));
        }
        let list = WorkloadRevisions { revisions };
        request.json(&Single::<_, ()>::report("WorkloadRevisions", list))
    };
    request.run_blocking(respond).await
}

/// Get the manifest of a workload, or of one of its objects
///
/// Viewers get the state of the object. Its YAML needs the role operator, or agent with `--mcp`.
/// Operators get the values of a ConfigMap, and agents with `--read-objects`. Nobody gets those of
/// a Secret. Nodes need a role for the whole cluster.
#[utoipa::path(
    get,
    path = "/workloads/{name}/manifest",
    params(
        ("kind" = Option<String>, Query, description = "Required if workloads of several kinds have the name."),
        ("object" = Option<String>, Query, description = "A pod, its node, or an object that the workload uses, such as `Pod/web-0`."),
        ("lang" = Option<String>, Query, description = "`pt-BR` translates the sentences."),
    ),
    responses((status = 200, body = Single<WorkloadManifest>)),
)]
pub(crate) async fn get_workload_manifest(Path(name): Path<String>, request: ApiRequest) -> Result<Response, Error> {
    let select = move |request: &ApiRequest| {
        let target = Target::find(request, &name)?;
        let selected = select(request, &target)?;
        Ok((target, selected))
    };
    let (request, (target, mut selected)) = request.prepare_blocking(select).await?;
    let detail = detail(&request, &selected.resource.namespace);
    let path = selected.known.as_ref().and_then(|it| it.list_path(detail));
    let (mut turn, mut exceeded) = (None, None);
    if let (Some(reader), Some(path)) = (&request.app.logs, path) {
        // The copy of the diagnosis stands in for an object that cannot be read now.
        turn = request.take_turn_to_read().await.ok();
        if turn.is_some() {
            match reader.read_object(path, &selected.resource.name).await {
                Err(ReadError::TooLarge(limit)) => exceeded = Some(limit),
                object => selected.current = object.ok().flatten(),
            }
        }
    } else if path.is_some() {
        selected.current = whole_object(&target.observed.cluster, &selected.resource);
    }
    let respond = move |request: &ApiRequest| {
        let _turn = turn;
        let mut manifest = manifest(&target.observed, &target.resource, &request.scope(), selected, detail);
        if let (Some(limit), Some(_)) = (exceeded, &manifest.yaml) {
            manifest.notice = Some(phrase!("The object is too large to read in full: {limit}."));
        }
        request.json(&Single::<_, ()>::report("WorkloadManifest", manifest))
    };
    request.run_blocking(respond).await
}

/// Returns the repository that a workload names, if an admin has allowed it for the namespace.
fn repository(request: &ApiRequest, target: &Target) -> Option<String> {
    let (kind, namespace, name) = target.resource.key();
    let workload = opsdeck_domain::storage::object::resource(kind, namespace, name);
    let named = tracker::Target::new(Some(&target.observed.cluster), namespace, &workload);
    let (url, _) = request.app.tracker.as_ref()?.repository_of(&named, namespace).ok()?;
    Some(url)
}

fn select(request: &ApiRequest, target: &Target) -> Result<Selected, Error> {
    let mut resource = target.resource.clone();
    if let Some(wanted) = request.params.get("object") {
        let all = objects(&target.observed, &target.resource, &request.scope(), usize::MAX);
        let found = all.into_iter().find(|it| object_name(it).eq_ignore_ascii_case(wanted));
        resource = found.ok_or_else(|| {
            Error::not_found("object not found: the workload has no such object. A pod may have been replaced")
        })?;
    }
    Ok(Selected {
        known: KnownObject::find(&target.observed.cluster, &resource),
        resource,
        current: None,
    })
}

pub(super) fn detail(request: &ApiRequest, namespace: &str) -> Detail {
    let caller = &request.caller;
    // What an agent reads goes to its model, whatever the role of its key.
    let is_operator = caller.grants.role_in(namespace) >= Some(Role::Operator) && !caller.is_agent_in(namespace);
    if is_operator || (request.app.read_objects && request.may_read_manifests(namespace)) {
        Detail::Settings
    } else if request.may_read_manifests(namespace) {
        Detail::Manifests
    } else {
        Detail::State
    }
}
