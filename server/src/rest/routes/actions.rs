//! The actions that fixes and runbooks can contain.

use crate::rest::{Error, request::ApiRequest};
use axum::response::Response;
use opsdeck_api::{List, fix::ActionInfo};
use opsdeck_domain::fixes::actions::ACTIONS;

/// List actions
///
/// Returns every type of action with its parameters. Parameters can raise `risk` and `rights`.
#[utoipa::path(get, path = "/actions", responses((status = 200, body = List<ActionInfo>)))]
pub(crate) async fn list_actions(request: ApiRequest) -> Result<Response, Error> {
    request.json(&List::whole("ActionList", ACTIONS.clone()))
}
