//! The problems of the installation.

use crate::rest::{Error, request::ApiRequest};
use axum::response::Response;
use opsdeck_api::{List, warning::Warning};
use opsdeck_controllers::warnings::{self, Replica};
use std::env;

/// List warnings
///
/// Returns the problems of the installation, as the replica that responds sees them. The list is
/// empty for callers without a cluster-wide role.
#[utoipa::path(get, path = "/warnings", responses((status = 200, body = List<Warning>)))]
pub(crate) async fn list_warnings(request: ApiRequest) -> Result<Response, Error> {
    let warnings = warnings(&request);
    request.json(&List::whole("WarningList", warnings))
}

pub(super) fn warnings(request: &ApiRequest) -> Vec<Warning> {
    if request.caller.grants.cluster_role().is_none() {
        return Vec::new();
    }
    let app = &request.app;
    warnings::of(&Replica {
        pod: env::var("HOSTNAME").unwrap_or_default(),
        snapshot: &request.snapshot(),
        source: &*app.source,
        stores_in_cluster: app.about.source == "kubernetes",
        controllers: &app.controllers,
        fixes: &app.fixes.settings,
        notifications: &app.notifications,
        retention: &app.retention,
        log_rules: &app.log_rules,
        silences: &app.silences,
        access_problems: app.access.problems(),
        memory_problem: crate::memory_limit::warning(),
        now: request.now,
    })
}
