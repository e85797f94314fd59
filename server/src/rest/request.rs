//! The common parts of an API request, as an extractor.

use super::{
    Error,
    params::Params,
    questions::Confirmation,
    route::{PREFIX, RequiredRole},
};
use crate::{
    auth::authentication::{AuthResult, Caller},
    state::AppState,
};
use axum::extract::FromRequestParts;
use http::{HeaderValue, header, request::Parts};
use jiff::Timestamp;
use opsdeck_api::Role;
use std::sync::Arc;

#[derive(Debug)]
pub(super) struct ApiRequest {
    pub app: AppState,
    pub caller: Arc<Caller>,
    /// The role that the route requires, which a write needs in the namespace of its object.
    pub required_role: Role,
    pub params: Params,
    pub now: Timestamp,
    /// Path and query, which entity tags depend on.
    pub target: String,
    pub if_none_match: Option<HeaderValue>,
    pub confirmation: Confirmation,
    pub wants_csv: bool,
    /// A page or the tool of an agent sends the request.
    pub is_in_process: bool,
}

/// Marks a request that does not come from the network.
#[derive(Clone, Copy, Debug)]
pub(super) struct InProcess;

// === impl ApiRequest ===

impl ApiRequest {
    /// Returns a copy for a body that is rendered after the handler has returned.
    pub(super) fn detached(&self) -> Self {
        Self {
            app: self.app.clone(),
            caller: self.caller.clone(),
            params: Params::parse(self.target.split_once('?').unwrap_or_default().1),
            target: self.target.clone(),
            if_none_match: None,
            confirmation: self.confirmation.clone(),
            ..*self
        }
    }

    /// Returns the segments of the path after `/api/v1`.
    pub(super) fn path_segments(&self) -> Vec<&str> {
        let path = self.target.split('?').next().unwrap_or_default();
        path.strip_prefix(PREFIX).unwrap_or(path).split('/').skip(1).collect()
    }
}

impl FromRequestParts<AppState> for ApiRequest {
    type Rejection = Error;

    async fn from_request_parts(parts: &mut Parts, app: &AppState) -> Result<Self, Error> {
        let AuthResult(caller) = parts.extensions.get().cloned().unwrap_or_default();
        let (caller, now) = (caller?, Timestamp::now());
        // The caller may have lost its access while the request body arrived.
        if !app.access.is_still_valid(&caller, now) {
            return Err(caller.revoked().into());
        }
        let params = Params::parse(parts.uri.query().unwrap_or_default());
        let accept = parts.headers.get(header::ACCEPT);
        let accepts_csv = accept.is_some_and(|accept| accept.as_bytes().starts_with(b"text/csv"));
        let format = params.one_of("format", ["json", "csv"]);
        Ok(Self {
            caller,
            required_role: parts
                .extensions
                .get()
                .copied()
                .and_then(RequiredRole::role)
                .unwrap_or(Role::Admin),
            now,
            target: parts.uri.path_and_query().map(ToString::to_string).unwrap_or_default(),
            if_none_match: parts.headers.get(header::IF_NONE_MATCH).cloned(),
            confirmation: Confirmation::of(&parts.headers),
            wants_csv: format.map_or(accepts_csv, |format| format == "csv"),
            is_in_process: parts.extensions.get::<InProcess>().is_some(),
            params,
            app: app.clone(),
        })
    }
}
