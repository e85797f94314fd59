//! The values that have caused an incident.

use crate::rest::{Error, request::ApiRequest};
use axum::response::Response;
use opsdeck_api::{API_VERSION, List, failed_value::FailedValue};
use opsdeck_domain::fixes::failed_values::has_secret;

/// List failed values
///
/// Returns the values that have broken a workload, as their repair has shown, newest first. The
/// server keeps each for 90 days, or until it has run well for a day. None is a credential.
#[utoipa::path(
    get,
    path = "/failed-values",
    responses((status = 200, body = List<FailedValue>)),
)]
pub(crate) async fn list_failed_values(request: ApiRequest) -> Result<Response, Error> {
    let respond = |request: &ApiRequest| {
        let (matches, scope) = (request.params.object_filter(), request.scope());
        let mut values = request.app.journal.failed_values(
            |it| scope.contains(&it.namespace) && matches(&it.kind, &it.namespace, &it.name),
            request.now,
        );
        // A value can have become a password since its fix.
        if let Some(observed) = request.app.observed() {
            let cluster = &observed.cluster;
            values.retain(|(object, it)| !has_secret(object, &it.fields, &cluster.credentials(&object.namespace)));
        }
        let (metadata, page) = request.params.page_of(values)?;
        request.json(&List {
            api_version: API_VERSION.into(),
            kind: "FailedValueList".into(),
            metadata,
            items: page.iter().map(|(_, value)| FailedValue::clone(value)).collect(),
        })
    };
    request.run_blocking(respond).await
}
