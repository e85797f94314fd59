//! The nodes of the latest diagnosis.

use crate::rest::{Error, request::ApiRequest};
use axum::{extract::Path, response::Response};
use opsdeck_api::{Single, node::NodeDetail, phrase};
use opsdeck_domain::views::workloads::View;

/// Get a node
///
/// Returns its health, conditions, taints, events and pods. It needs a role for the whole cluster.
#[utoipa::path(get, path = "/nodes/{name}", responses((status = 200, body = Single<NodeDetail>)))]
pub(crate) async fn get_node(Path(name): Path<String>, request: ApiRequest) -> Result<Response, Error> {
    let respond = move |request: &ApiRequest| {
        let found = request.with_workloads(|view| find(request, view, &name)).flatten();
        let detail =
            found.ok_or_else(|| Error::not_found(phrase!("node not found: the latest diagnosis has no {name}")))?;
        request.json(&Single::<_, ()>::report("Node", detail))
    };
    request.run_blocking(respond).await
}

fn find(request: &ApiRequest, view: &View<'_>, name: &str) -> Option<NodeDetail> {
    let row = view.nodes().into_iter().find(|row| row.member.resource.name == name)?;
    Some(NodeDetail {
        incident: request.incident_of(view, &row),
        ..view.node(&row)?
    })
}
