//! Responses to unknown paths and methods of the API.

use super::{Error, path::check_encoding, route::RequiredRole, routes::policies::policy_kinds};
use crate::auth::authentication::AuthResult;
use axum::Extension;
use http::Uri;
use opsdeck_api::{Role, kinds::KINDS, phrase};

/// Resources without write operations.
const READ_ONLY: [&str; 5] = ["analytics", "audit", "clusters", "federation", "policies"];

/// Responds to unknown paths. The caller needs the role of a viewer.
pub(super) async fn unknown_path(caller: Option<Extension<AuthResult>>, uri: Uri) -> Error {
    if let Err(error) = check_viewer(caller).and_then(|()| check_encoding(&uri)) {
        return error;
    }
    let segments: Vec<&str> = uri.path().trim_matches('/').split('/').collect();
    let ["api", "v1", resource, rest @ ..] = segments.as_slice() else {
        return Error::not_found("unknown API path: try /api/v1/incidents, or see /docs/api and /api/v1/openapi.json");
    };
    // The texts are those of upstream.
    Error::not_found(match (*resource, rest) {
        ("analytics", []) => "specify an analytics endpoint".into(),
        ("policies", []) => phrase!("specify a policy kind: {}", policy_kinds().join(", ")),
        ("analytics" | "federation", [report, ..]) => phrase!("unknown {resource} endpoint: {report}"),
        ("slos", _) => "unknown SLO endpoint".into(),
        ("aiinsights" | "remediations", _) => phrase!("unknown {resource} route"),
        ("controllers" | "diagnosis" | "events" | "search" | "session" | "whoami", _) => {
            phrase!("unknown {resource} endpoint")
        }
        _ if has_list(resource) => phrase!("unknown {resource} endpoint"),
        _ => phrase!("unknown resource: {resource}"),
    })
}

/// Returns whether the first segment of a path belongs to the list of a kind.
fn has_list(resource: &str) -> bool {
    KINDS.iter().any(|info| info.list.split('/').nth(1) == Some(resource))
}

/// Responds to unknown methods of a known path. axum adds the `Allow` header.
pub(super) async fn method_not_allowed(caller: Option<Extension<AuthResult>>, uri: Uri) -> Error {
    if let Err(error) = check_viewer(caller) {
        return error;
    }
    let resource = uri.path().split('/').nth(1).unwrap_or_default();
    Error::method_not_allowed(if READ_ONLY.contains(&resource) {
        phrase!("{resource} endpoints only support GET")
    } else if uri.path() == "/incidents" {
        "method not allowed: to open an incident, POST /api/v1/incidents/declare".into()
    } else {
        "method not allowed".into()
    })
}

fn check_viewer(caller: Option<Extension<AuthResult>>) -> Result<(), Error> {
    let caller = caller.map(|Extension(caller)| caller).unwrap_or_default();
    RequiredRole::Role(Role::Viewer).check(&caller)
}
