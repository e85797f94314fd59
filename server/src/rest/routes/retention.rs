//! The settings of the retention.

use crate::rest::{Error, request::ApiRequest};
use axum::response::Response;
use opsdeck_api::{
    Single,
    access::Scope,
    controller::ControllerState,
    retention::{RetentionSettings, Room},
};
use opsdeck_controllers::{
    Name,
    retention::{room, usage},
};
use opsdeck_domain::maintenance::retention::Periods;

/// Get the retention
///
/// Tells how long closed incidents and audit events are kept, and how many objects are stored. A
/// caller with a role in the whole cluster also learns how much room is left, and for how long.
#[utoipa::path(get, path = "/retention", responses((status = 200, body = Single<RetentionSettings>)))]
pub(crate) async fn get_retention(request: ApiRequest) -> Result<Response, Error> {
    let settings = request.app.retention;
    let stored = usage(&request.snapshot()).map(|(kind, usage)| (kind.to_string(), usage));
    let rooms = rooms(&request);
    let [object_room, change_room] = rooms;
    let report = RetentionSettings {
        keep_incidents_seconds: settings.periods.incidents.map(|period| period.as_secs()),
        keep_audit_events_seconds: settings.periods.audit_events.map(|period| period.as_secs()),
        dry_run: settings.is_dry_run,
        stored: stored.into(),
        object_room,
        change_room,
    };
    request.json(&Single::<_, ()>::report("RetentionSettings", report))
}

/// Returns the room for stored objects and for changes. Both tell about all namespaces, so a caller
/// with fewer gets neither.
pub(super) fn rooms(request: &ApiRequest) -> [Option<Room>; 2] {
    if request.scope() != Scope::Cluster {
        return [None, None];
    }
    let (settings, controllers) = (request.app.retention, request.app.controllers.report().controllers);
    let is_off = (controllers.iter()).any(|it| it.name == Name::Retention.as_str() && it.state == ControllerState::Off);
    let periods = if is_off || settings.is_dry_run {
        Periods::default()
    } else {
        settings.periods
    };
    [
        room::of_objects(&request.snapshot(), periods, request.now),
        room::of_journal(&request.app.journal, request.now),
    ]
}
