//! Objects of any kind.

mod live;

use crate::rest::{Error, request::ApiRequest};
use axum::{extract::Path, response::Response};
use opsdeck_api::{Role, Single, investigation::IncidentObjects, phrase};
use opsdeck_domain::views::workloads::objects::{NEEDS_SETTING, Search, add_notice};
use opsdeck_resources::Issue;
use opsdeck_store::catalog::Mark;

const NO_ROLE: &str = "Objects need the operator role in this namespace, or agent if MCP is on.";
const NO_CLUSTER: &str = "Opsdeck reads no cluster at present.";
const ONLY_WATCHED: &str = "Kinds that Opsdeck does not watch, such as Role, are listed only by their kind.";
const BUSY: &str = "too many objects are being read; try again in a few seconds";

/// List or get objects of any kind
///
/// They need the role operator, or agent with `--mcp`. Without `--read-objects`, the response has
/// only trimmed built-in objects of a namespace with an open incident. The values of Secrets and
/// Opsdeck's own resources are never returned.
#[utoipa::path(
    get,
    path = "/objects",
    params(
        ("namespace" = Option<String>, Query),
        ("kind" = Option<String>, Query, description = "For example `Service`, `Event` or `certificates.cert-manager.io`."),
        ("name" = Option<String>, Query, description = "Name of the object, or of the subject of the events."),
        ("page" = Option<u64>, Query, minimum = 1, description = "A page has 100 objects."),
    ),
    responses((status = 200, body = Single<IncidentObjects>)),
)]
pub(crate) async fn list_objects(request: ApiRequest) -> Result<Response, Error> {
    let mut search = search(&request, request.params.get("namespace"), "name");
    let Some(observed) = request.app.observed() else {
        return respond(&request, none(NO_CLUSTER));
    };
    if let Some(reason) = refusal(&request, &search)? {
        return respond(&request, none(&reason));
    }
    let reader = match &request.app.logs {
        Some(reader) if search.reads_all => reader.objects(),
        _ => {
            return request
                .run_blocking(move |request| respond(request, search.in_memory(&observed.cluster)))
                .await;
        }
    };
    let known = observed.clone();
    let prepare = move |_: &ApiRequest| {
        if search.kind.is_none()
            && let [only] = search.known_matches(&known.cluster).as_slice()
        {
            search.kind = Some(format!("{}.{}", only.kind, only.group).trim_end_matches('.').to_owned());
        }
        Ok((
            known
                .census()
                .workloads
                .iter()
                .map(|it| it.resource.namespace.clone())
                .collect(),
            search,
        ))
    };
    let (request, (namespaces, search)) = request.prepare_blocking(prepare).await?;
    // Secrets are never requested, and the watch of the events has all that is shown of them.
    if search.kind.is_none() || search.selects_core_kind("Secret") || search.selects_core_kind("Event") {
        let show = move |request: &ApiRequest| {
            let mut found = search.in_memory(&observed.cluster);
            if search.kind.is_none() {
                add_notice(&mut found, ONLY_WATCHED);
            }
            respond(request, found)
        };
        return request.run_blocking(show).await;
    }
    let _turn = request.take_turn_to_read().await?;
    let read = live::read(&reader, &search, &namespaces).await;
    let read = read.map_err(|error| Error::unavailable(phrase!("the objects cannot be read: {error}")))?;
    let show = move |request: &ApiRequest| {
        let mut found = search.show(&observed.cluster, read.objects, read.only);
        read.gaps.iter().for_each(|gap| add_notice(&mut found, gap));
        respond(request, found)
    };
    request.run_blocking(show).await
}

/// Get objects in the namespace of an incident
///
/// They need an open incident, and the role operator, or agent with `--mcp`. Of Secrets and
/// ConfigMaps, the response has only the names. `GET /objects` can read more.
#[utoipa::path(
    get,
    path = "/incidents/{name}/objects",
    params(
        ("kind" = Option<String>, Query, description = "A built-in kind, such as `Service` or `Event`."),
        ("object" = Option<String>, Query, description = "Name of the object, or of the subject of the events."),
    ),
    responses((status = 200, body = Single<IncidentObjects>)),
)]
pub(crate) async fn get_incident_objects(Path(name): Path<String>, request: ApiRequest) -> Result<Response, Error> {
    request.require_synced::<Issue>()?;
    let found = request.find_incident(&request.snapshot(), &name)?.owned();
    let show = move |request: &ApiRequest| {
        let incident = found.incident();
        let search = Search {
            reads_all: false,
            ..search(request, Some(incident.namespace()), "object")
        };
        respond(
            request,
            match request.app.observed() {
                _ if !request.may_read_manifests(incident.namespace()) => none(NO_ROLE),
                _ if !incident.is_open() => none("Objects are shown only for open incidents."),
                None => none(NO_CLUSTER),
                Some(observed) => search.in_memory(&observed.cluster),
            },
        )
    };
    request.run_blocking(show).await
}

impl ApiRequest {
    /// Limits the reads of whole objects, which share the memory for the reads of logs.
    pub(super) async fn take_turn_to_read(&self) -> Result<impl Send + use<>, Error> {
        // The limits keep an entry for each namespace, and here the caller could invent names.
        let team = self.team();
        let permits = self.app.load_limits.logs.acquire(&team, team.name()).await;
        permits.ok_or_else(|| Error::too_many(BUSY))
    }
}

fn required_role(request: &ApiRequest) -> Role {
    if request.app.mcp { Role::Agent } else { Role::Operator }
}

fn search(request: &ApiRequest, namespace: Option<&str>, name_parameter: &str) -> Search {
    Search {
        namespace: namespace.map(Into::into),
        kind: request.params.get("kind").map(Into::into),
        name: request.params.get(name_parameter).map(Into::into),
        page: request.params.page(),
        scope: request.caller.grants.scope(required_role(request)),
        watched: request.app.watched_namespaces.clone(),
        reads_all: request.app.read_objects,
    }
}

/// Returns the reason why the caller gets no objects, with what would work.
fn refusal(request: &ApiRequest, search: &Search) -> Result<Option<String>, Error> {
    let Some(namespace) = &search.namespace else {
        if request.caller.grants.highest_role() < Some(required_role(request)) {
            return Ok(Some(NO_ROLE.into()));
        }
        return Ok((!search.reads_all).then(|| format!("Select a namespace. {NEEDS_SETTING}")));
    };
    if !request.scope().contains(namespace) {
        return Err(Error::not_found(
            "objects not found: you have no role in this namespace",
        ));
    }
    if !search.scope.contains(namespace) {
        return Ok(Some(NO_ROLE.into()));
    }
    if !search.may_read("", namespace) {
        return Ok(Some(
            "This namespace is outside of Opsdeck's --namespace or --watch-namespaces.".into(),
        ));
    }
    let snapshot = request.snapshot();
    let mut open = snapshot.incidents().marked(&[Mark::Open]);
    let is_allowed = search.reads_all || open.any(|row| *row.key().namespace == *namespace);
    Ok((!is_allowed).then(|| format!("This namespace has no open incident. {NEEDS_SETTING}")))
}

fn none(notice: &str) -> IncidentObjects {
    IncidentObjects {
        notice: Some(notice.into()),
        ..IncidentObjects::default()
    }
}

fn respond(request: &ApiRequest, found: IncidentObjects) -> Result<Response, Error> {
    request.json(&Single::<_, ()>::report("IncidentObjects", found))
}
