//! The ways to get access: the OpenID provider, its groups and the API keys.

use crate::{
    auth::keys::Key,
    rest::{Error, request::ApiRequest},
};
use axum::response::Response;
use opsdeck_api::{Single, access::AccessSettings};

/// Get the access settings
///
/// Returns the OpenID provider, the roles of its groups, and the API keys without their texts and
/// hashes.
#[utoipa::path(get, path = "/access", responses((status = 200, body = Single<AccessSettings>)))]
pub(crate) async fn get_access(request: ApiRequest) -> Result<Response, Error> {
    let access = &request.app.access;
    let sign_on = access.single_sign_on.as_ref();
    let mapping = sign_on.map(|sign_on| sign_on.groups.mapping()).unwrap_or_default();
    let settings = AccessSettings {
        provider: sign_on.map(|sign_on| sign_on.describe()),
        groups: mapping.entries().to_vec(),
        keys: access.keys.load().iter().map(Key::describe).collect(),
        problems: access.problems().into_iter().map(String::from).collect(),
        restart_ends_sessions: access.restart_ends_sessions(),
    };
    request.json(&Single::<_, ()>::report("AccessSettings", settings))
}
