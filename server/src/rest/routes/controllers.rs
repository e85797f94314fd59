//! The state of the controllers.

use crate::rest::{Error, request::ApiRequest};
use axum::response::Response;
use opsdeck_api::{Single, controller::ControllerReport};

/// Get the state of the controllers
///
/// Tells whether Opsdeck or the ChatCLI operator acts, and whether a controller is failing. The
/// response describes the replica that sends it.
#[utoipa::path(get, path = "/controllers", responses((status = 200, body = Single<ControllerReport>)))]
pub(crate) async fn get_controllers(request: ApiRequest) -> Result<Response, Error> {
    let (mut report, scope) = (request.app.controllers.report(), request.scope());
    for controller in &mut report.controllers {
        controller.namespaces.retain(|namespace| scope.contains(namespace));
    }
    request.json(&Single::<_, ()>::report("ControllerReport", report))
}
