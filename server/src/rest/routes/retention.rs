//! The settings of the retention.

use crate::rest::{Error, request::ApiRequest, response::json};
use axum::response::Response;
use opsdeck_api::{Single, retention::RetentionSettings};
use opsdeck_controllers::retention::usage;

/// Get the retention
///
/// Tells how long closed incidents and audit events are kept, and how many objects are stored.
#[utoipa::path(get, path = "/retention", responses((status = 200, body = Single<RetentionSettings>)))]
pub(crate) async fn get_retention(request: ApiRequest) -> Result<Response, Error> {
    let settings = request.app.retention;
    let stored = usage(&request.snapshot()).map(|(kind, usage)| (kind.to_string(), usage));
    let report = RetentionSettings {
        keep_incidents_seconds: settings.periods.incidents.map(|period| period.as_secs()),
        keep_audit_events_seconds: settings.periods.audit_events.map(|period| period.as_secs()),
        dry_run: settings.is_dry_run,
        stored: stored.into(),
    };
    json(&Single::<_, ()>::report("RetentionSettings", report))
}
