//! AI insights.

use crate::rest::{Error, request::ApiRequest};
use axum::{extract::Path, response::Response};
use opsdeck_api::{List, Single, insight::InsightItem};
use opsdeck_resources::AIInsight;
use opsdeck_store::{catalog::project::insight_status, json::to_masked_bytes};
use serde_json::Value;

/// List AI insights
#[utoipa::path(get, path = "/aiinsights", responses((status = 200, body = List<InsightItem>)))]
pub(crate) async fn list_insights(request: ApiRequest) -> Result<Response, Error> {
    request.list::<AIInsight>().await
}

/// Get an AI insight
///
/// `status` is the status of the custom resource.
#[utoipa::path(get, path = "/aiinsights/{name}", responses((status = 200, body = Single<InsightItem, Value>)))]
pub(crate) async fn get_insight(Path(name): Path<String>, request: ApiRequest) -> Result<Response, Error> {
    request.object_with::<AIInsight, _>(&name, |row, item| {
        Ok((item.to_vec(), to_masked_bytes(&insight_status(&row.object))))
    })
}
