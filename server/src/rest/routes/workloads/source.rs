//! The source code of a workload, and its commits.

use super::Target;
use crate::rest::{Error, request::ApiRequest, routes::tracker::refused};
use axum::{extract::Path, response::Response};
use opsdeck_api::{
    Single, phrase,
    workload::source::{SourceCommits, SourceFile},
};
use opsdeck_controllers::source_code::{SourceCode, in_time, releases};
use opsdeck_diagnosis::{Cluster, ResourceRef};
use opsdeck_domain::masking::Credentials;
use opsdeck_gitops::code::{
    Code, Release,
    frame::MAX_FRAME_BYTES,
    grant::{Grant, not_granted},
};
use std::sync::Arc;

const BUSY: &str = "too much source code is being read at the same time; try again";

/// The repository that a request may read for a workload.
pub(in crate::rest::routes) struct SourceAccess {
    code: Arc<SourceCode>,
    grant: Grant,
    namespace: String,
}

/// A workload with its code.
struct Source {
    access: SourceAccess,
    /// Newest first. Never empty.
    releases: Vec<Release>,
    credentials: Arc<Credentials>,
}

/// Get lines of a workload's source code
///
/// Reads a file at the commit of a revision, and masks it. It needs the role operator, or agent
/// with `--mcp`, and a repository that `--source-code` grants to the namespace.
#[utoipa::path(
    get,
    path = "/workloads/{name}/source",
    params(
        ("kind" = Option<String>, Query, description = "Required if workloads of several kinds have the name."),
        ("path" = String, Query, description = "A path, or a frame of a stack trace."),
        ("line" = Option<u64>, Query, minimum = 1, description = "The line in the middle. The default is that of the frame."),
        ("revision" = Option<u64>, Query, minimum = 1, description = "A revision of the workload. The default is the newest."),
    ),
    responses((status = 200, body = Single<SourceFile>)),
)]
pub(crate) async fn get_workload_source(Path(name): Path<String>, request: ApiRequest) -> Result<Response, Error> {
    let (request, source) = request
        .prepare_blocking(move |request| Source::find(request, &name))
        .await?;
    let frame = frame(&request)?.ok_or_else(|| Error::invalid("path", "pass a path, or a frame of a stack trace"))?;
    let release = &source.releases[source.position(&request, "revision")?.unwrap_or_default()];
    let line = request.params.positive_integer("line");
    let permits = source.access.acquire(&request).await?;
    let read = async { source.access.open().await?.file(release, frame, line).await };
    let file = in_time(read).await.map_err(refused)?;
    let respond = move |request: &ApiRequest| {
        let _permits = permits;
        let file = file.mask(source.credentials);
        Ok(request.with_warnings(request.json(&Single::<_, ()>::report("SourceFile", file))?))
    };
    request.run_blocking(respond).await
}

/// List the commits between two revisions of a workload
///
/// Returns them with their masked diffs. It needs the same rights as the source code.
#[utoipa::path(
    get,
    path = "/workloads/{name}/commits",
    params(
        ("kind" = Option<String>, Query, description = "Required if workloads of several kinds have the name."),
        ("path" = Option<String>, Query, description = "Selects one file, by a path or a frame of a stack trace."),
        ("from" = Option<u64>, Query, minimum = 1, description = "A revision of the workload. The default is the one before `to`."),
        ("to" = Option<u64>, Query, minimum = 1, description = "A revision of the workload. The default is the newest."),
        ("page" = Option<u64>, Query, minimum = 1, description = "A page has 5 commits."),
    ),
    responses((status = 200, body = Single<SourceCommits>)),
)]
pub(crate) async fn list_workload_commits(Path(name): Path<String>, request: ApiRequest) -> Result<Response, Error> {
    let (request, source) = request
        .prepare_blocking(move |request| Source::find(request, &name))
        .await?;
    let to = source.position(&request, "to")?.unwrap_or_default();
    let from = source.position(&request, "from")?.unwrap_or(to + 1);
    let (earlier, later) = (source.releases.get(from), &source.releases[to]);
    let (frame, page) = (frame(&request)?, request.params.positive_integer("page").unwrap_or(1));
    let permits = source.access.acquire(&request).await?;
    let read = async {
        let code = source.access.open().await?;
        code.commits(earlier, later, frame, page).await
    };
    let commits = in_time(read).await.map_err(refused)?;
    let respond = move |request: &ApiRequest| {
        let _permits = permits;
        let commits = commits.mask(&source.credentials);
        Ok(request.with_warnings(request.json(&Single::<_, ()>::report("SourceCommits", commits))?))
    };
    request.run_blocking(respond).await
}

fn frame(request: &ApiRequest) -> Result<Option<&str>, Error> {
    let frame = request.params.get("path");
    if frame.is_some_and(|text| text.len() > MAX_FRAME_BYTES) {
        let message = phrase!("pass one frame or path of at most {MAX_FRAME_BYTES} bytes");
        return Err(Error::invalid("path", message));
    }
    Ok(frame)
}

impl SourceAccess {
    pub(in crate::rest::routes) fn of(request: &ApiRequest, workload: &ResourceRef) -> Result<Self, Error> {
        let namespace = workload.namespace.clone();
        if !request.may_read_manifests(&namespace) {
            return Err(Error::forbidden(
                "insufficient permissions: source code needs the operator role, or agent with --mcp",
            ));
        }
        let code = request.app.source_code.clone();
        let code = code.ok_or_else(|| refused(not_granted(&namespace)))?;
        // An admin's SourceRepository also limits the callers who cannot see it.
        let snapshot = request.unrestricted_catalog().snapshot();
        let (observed, unknown) = (request.app.observed(), Cluster::default());
        let cluster = observed.as_ref().map_or(&unknown, |it| &it.cluster);
        let grant = code.grant(workload, cluster, &snapshot).map_err(refused)?;
        Ok(Self { code, grant, namespace })
    }

    /// Returns the permits for one read, which must be held until its result is masked.
    pub(in crate::rest::routes) async fn acquire(&self, request: &ApiRequest) -> Result<impl Send + use<>, Error> {
        let limits = &request.app.load_limits.source_code;
        let permits = limits.acquire(&request.team(), &self.namespace).await;
        permits.ok_or_else(|| Error::too_many(BUSY))
    }

    pub(in crate::rest::routes) async fn open(&self) -> Result<Code, opsdeck_gitops::Error> {
        self.code.open(self.grant.clone()).await
    }
}

impl Source {
    fn find(request: &ApiRequest, name: &str) -> Result<Self, Error> {
        let Target { observed, resource, .. } = Target::find(request, name)?;
        Ok(Self {
            access: SourceAccess::of(request, &resource)?,
            releases: releases(&observed, &resource),
            credentials: observed.cluster.credentials(&resource.namespace),
        })
    }

    /// Returns the position of the revision that a parameter names.
    fn position(&self, request: &ApiRequest, parameter: &str) -> Result<Option<usize>, Error> {
        let Some(wanted) = request.params.get(parameter) else {
            return Ok(None);
        };
        let numbers = || self.releases.iter().map(|release| release.number);
        let position = numbers().position(|number| number.is_some() && number == wanted.parse().ok());
        position.map(Some).ok_or_else(|| {
            let known: Vec<_> = numbers().flatten().collect();
            Error::invalid(parameter, phrase!("the workload has only the revisions {known:?}"))
        })
    }
}
