//! The caller, as the server identifies it.

use crate::rest::{
    Error,
    freshness::data_as_of,
    request::ApiRequest,
    response::json_bytes,
    routes::{diagnosis::current_status, events::last_event_id},
};
use axum::response::Response;
use opsdeck_api::{
    Role, Single,
    diagnosis::Origin,
    insight::{RULES_PROVIDER, stores_run},
    whoami::{ServerInfo, WhoAmI},
};
use opsdeck_resources::{AIInsight, Kind, moment};
use opsdeck_store::json;
use std::collections::BTreeSet;

/// Bounds the work, because every page asks for its caller.
const INSIGHTS_TO_CHECK: usize = 100;

/// Get the identity and role of the caller
#[utoipa::path(get, path = "/whoami", responses((status = 200, body = Single<WhoAmI>)))]
pub(crate) async fn get_whoami(request: ApiRequest) -> Result<Response, Error> {
    let caller = &request.caller;
    let about = &request.app.about;
    let diagnosis = current_status(&request);
    let time_zone = request.app.notifications.time_zone.iana_name();
    let whoami = Single::<_, ()>::report(
        "WhoAmI",
        WhoAmI {
            identity: caller.principal.name.clone(),
            role: caller.role_name().to_owned(),
            grants: caller.grants.clone(),
            person: caller.principal.person.clone(),
            key_id: caller.id.clone(),
            via: caller.via.as_str().to_owned(),
            expires_at: caller.expires_at.map(moment::format),
            server: ServerInfo {
                version: env!("CARGO_PKG_VERSION").to_owned(),
                source: about.source.to_owned(),
                context: about.context.clone(),
                cluster_name: request.app.cluster_name.clone(),
                origin: diagnosis.origin,
                recording: diagnosis.name.filter(|_| diagnosis.origin == Origin::Recording),
                recorded_at: diagnosis.checked_at.filter(|_| diagnosis.origin == Origin::Recording),
                time: moment::format(request.now),
                time_zone: time_zone.filter(|name| *name != "UTC").map(str::to_owned),
                revision: last_event_id(&request),
                kinds_in_use: kinds_in_use(&request),
                data_as_of: data_as_of(&*request.app.source).map(moment::format),
                mcp: request.app.mcp,
                code_fix_namespaces: code_fix_namespaces(&request),
            },
        },
    );
    // Not masked, because callers may see the identity of their own key, even if it has no name.
    let mut body = json::to_bytes(&whoami);
    body.push(b'\n');
    Ok(json_bytes(body))
}

fn code_fix_namespaces(request: &ApiRequest) -> Vec<String> {
    let agents = request.app.code_fixes.iter().flat_map(|runner| &runner.settings.agents);
    let mut namespaces = BTreeSet::from_iter(agents.flat_map(|agent| &agent.namespaces));
    namespaces.retain(|namespace| request.caller.grants.allows(Role::Operator, namespace));
    namespaces.into_iter().cloned().collect()
}

fn kinds_in_use(request: &ApiRequest) -> Vec<String> {
    if request.caller.role.is_err() {
        return Vec::new();
    }
    let snapshot = request.snapshot();
    let is_in_use = |kind: &Kind| match kind {
        // The page of an incident shows what the rules have found.
        Kind::AIInsight => {
            let mut newest = snapshot.table::<AIInsight>().iter().take(INSIGHTS_TO_CHECK);
            newest.any(|row| row.object.spec.provider != RULES_PROVIDER && !stores_run(&row.object.spec.provider))
        }
        kind => snapshot.count(*kind) > 0,
    };
    let listed = Kind::ALL
        .into_iter()
        .filter(|kind| kind.info().is_some() || *kind == Kind::ChaosExperiment);
    listed.filter(is_in_use).map(|kind| kind.to_string()).collect()
}
