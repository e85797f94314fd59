//! Namespaces.

use crate::rest::{Error, request::ApiRequest};
use axum::response::Response;
use opsdeck_api::{List, search::NamespaceItem};
use opsdeck_resources::Kind;
use std::collections::BTreeSet;

/// List namespaces
///
/// Returns the namespaces that have objects of a listed kind.
#[utoipa::path(get, path = "/namespaces", responses((status = 200, body = List<NamespaceItem>)))]
pub(crate) async fn list_namespaces(request: ApiRequest) -> Result<Response, Error> {
    let snapshot = request.snapshot();
    let names: BTreeSet<_> = Kind::listed().flat_map(|(kind, _)| snapshot.namespaces(kind)).collect();
    let items = names.iter().map(|name| NamespaceItem { name: name.to_string() });
    request.json(&List::whole("NamespaceList", items.collect()))
}
