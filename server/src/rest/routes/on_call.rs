//! The people on call.

use crate::rest::{Error, request::ApiRequest};
use axum::response::Response;
use opsdeck_api::{List, on_call::OnCall};

/// List who is on call
///
/// A caller that is limited to namespaces sees the default calendar and those of its namespaces.
#[utoipa::path(get, path = "/oncall", responses((status = 200, body = List<OnCall>)))]
pub(crate) async fn list_on_call(request: ApiRequest) -> Result<Response, Error> {
    let calendars = request.app.notifications.on_call.list(&request.scope(), request.now);
    request.json(&List::whole("OnCallList", calendars))
}
