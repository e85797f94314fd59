//! The settings of fixes, and the freeze.

use crate::rest::{Error, json::Json, request::ApiRequest};
use axum::response::Response;
use opsdeck_api::{
    Single,
    fix::{FixSettings, Freeze, FreezeBody},
};
use opsdeck_domain::questions;
use opsdeck_resources::{is_dns_label, moment};

/// Get the settings of fixes
#[utoipa::path(get, path = "/fix-settings", responses((status = 200, body = Single<FixSettings>)))]
pub(crate) async fn get_fix_settings(request: ApiRequest) -> Result<Response, Error> {
    request.app.fixes.try_refresh().await;
    settings_response(&request)
}

/// Freeze all fixes
///
/// After the response, Opsdeck neither applies nor undoes anything in the cluster or the namespace.
/// The freezes that others have set for the same scope stay listed.
#[utoipa::path(post, path = "/fix-settings/freeze", responses((status = 200, body = Single<FixSettings>)))]
pub(crate) async fn freeze_fixes(request: ApiRequest, Json(body): Json<FreezeBody>) -> Result<Response, Error> {
    change_freeze(request, body, true).await
}

/// End a freeze
///
/// Ends all freezes of the scope. The fixes that were approved meanwhile start, unless their
/// objects have changed.
#[utoipa::path(post, path = "/fix-settings/unfreeze", responses((status = 200, body = Single<FixSettings>)))]
pub(crate) async fn unfreeze_fixes(request: ApiRequest, Json(body): Json<FreezeBody>) -> Result<Response, Error> {
    change_freeze(request, body, false).await
}

async fn change_freeze(request: ApiRequest, body: FreezeBody, is_frozen: bool) -> Result<Response, Error> {
    let freeze = freeze_of(&request, body)?;
    // The task continues if the client disconnects, so that the change gets its audit event.
    let changed = tokio::spawn(async move {
        let (fixes, namespace) = (request.fixes(), freeze.namespace.clone());
        if is_frozen {
            let unknown = || request.check_names(|names| names.namespace(namespace.as_deref()?));
            fixes.freeze(freeze, || request.confirmation.require(unknown)).await?;
        } else {
            let ended = || questions::ended_freezes(&fixes.settings().freezes, namespace.as_deref());
            request.confirmation.require(ended)?;
            fixes.unfreeze(freeze).await?;
        }
        settings_response(&request)
    });
    changed.await.map_err(Error::internal)?
}

fn freeze_of(request: &ApiRequest, body: FreezeBody) -> Result<Freeze, Error> {
    let in_body = body.namespace.as_deref().map(str::trim).filter(|name| !name.is_empty());
    // Other routes take the namespace from the query. Ignoring it would affect the whole cluster.
    let in_query = request.params.get("namespace");
    if in_body.zip(in_query).is_some_and(|(body, query)| body != query) {
        return Err(Error::invalid(
            "namespace",
            "the body and the query name different namespaces",
        ));
    }
    let namespace = in_body.or(in_query).map(str::to_owned);
    if !namespace.as_deref().is_none_or(is_dns_label) {
        return Err(Error::invalid(
            "namespace",
            "expected a namespace such as shop, or none for the whole cluster",
        ));
    }
    let name = namespace.as_deref().unwrap_or_default();
    request.require_role_in(name)?;
    let reason = request.masked_reason(body.reason.as_deref(), name)?;
    Ok(Freeze {
        namespace,
        by: request.caller.principal.name.clone(),
        reason,
        since: Some(moment::format(request.now)),
    })
}

fn settings_response(request: &ApiRequest) -> Result<Response, Error> {
    request.json(&Single::<_, ()>::report("FixSettings", request.fixes().settings()))
}
