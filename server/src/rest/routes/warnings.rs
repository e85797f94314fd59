//! The problems of the installation.

use crate::rest::{Error, request::ApiRequest, response::json};
use axum::response::Response;
use opsdeck_api::{
    List,
    retention::Usage,
    warning::{Warning, WarningKind},
};
use opsdeck_controllers::retention::usage;
use opsdeck_domain::retention::usage::is_high;
use std::env;

const SET_RETENTION: &str = "Old objects will soon be a burden for etcd. Set `--keep-incidents` and \
                             `--keep-audit-events`, or `retention.incidents` and `retention.auditEvents` in the chart.";
const SHORTEN_RETENTION: &str = "Old objects will soon be a burden for etcd. Shorten `--keep-incidents` and \
                                 `--keep-audit-events`, or `retention.incidents` and `retention.auditEvents` in the \
                                 chart.";

/// List warnings
///
/// Returns the problems of the installation, as the replica that responds sees them. The list is
/// empty for callers without a cluster-wide role.
#[utoipa::path(get, path = "/warnings", responses((status = 200, body = List<Warning>)))]
pub(crate) async fn list_warnings(request: ApiRequest) -> Result<Response, Error> {
    let mut warnings = Vec::new();
    if request.caller.grants.cluster_role().is_some() {
        warnings.extend(request.app.access.problems().into_iter().map(access_warning));
        warnings.extend(storage_warning(&request));
    }
    json(&List::whole("WarningList", warnings))
}

fn access_warning(message: String) -> Warning {
    Warning {
        kind: WarningKind::Access,
        message,
        pod: env::var("HOSTNAME").unwrap_or_default(),
        usage: None,
    }
}

fn storage_warning(request: &ApiRequest) -> Option<Warning> {
    if request.app.about.source != "kubernetes" {
        return None;
    }
    let total: Usage = usage(&request.snapshot()).into_iter().map(|(_, usage)| usage).sum();
    let (periods, is_dry_run) = (request.app.retention.periods, request.app.retention.is_dry_run);
    let is_set = periods.incidents.is_some() && periods.audit_events.is_some() && !is_dry_run;
    is_high(total).then(|| Warning {
        kind: WarningKind::Storage,
        message: if is_set { SHORTEN_RETENTION } else { SET_RETENTION }.into(),
        pod: String::new(),
        usage: Some(total),
    })
}
