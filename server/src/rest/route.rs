//! The role check of each route, and the log of rejected writes.

use super::{
    Error,
    limits::within_deadline,
    middleware::{request_id, truncated},
    path,
    scope::missing_role,
};
use crate::{auth::authentication::AuthResult, http::payload, state::AppState};
use axum::{
    extract::Request,
    middleware::{Next, from_fn},
    response::{IntoResponse as _, Response},
};
use http::Method;
use opsdeck_api::{Reason, Role, phrase};
use utoipa::openapi::path::Operation;
use utoipa_axum::router::UtoipaMethodRouter;

pub(super) const PREFIX: &str = "/api/v1";

/// The role that an operation requires.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum RequiredRole {
    /// No API key is required.
    Public,
    /// Any valid API key, even with an unknown role.
    AnyKey,
    /// This role in any namespace. The caller only gets the objects of its namespaces.
    Role(Role),
    /// This role without a limit to namespaces.
    ClusterWide(Role),
    /// The roles `alerts`, `operator` and `admin`, or a signature. A signature covers the body, so
    /// the handler does this check and reads the body itself.
    AlertSender,
}

// === impl RequiredRole ===

impl RequiredRole {
    pub(super) fn role(self) -> Option<Role> {
        match self {
            Self::Role(role) | Self::ClusterWide(role) => Some(role),
            Self::Public | Self::AnyKey | Self::AlertSender => None,
        }
    }

    pub(super) fn check(self, AuthResult(caller): &AuthResult) -> Result<(), Error> {
        match (self, caller) {
            (Self::Public, _) | (Self::AnyKey, Ok(_)) => Ok(()),
            (Self::Role(role), Ok(caller)) if caller.has_role(role) => Ok(()),
            (Self::ClusterWide(role), Ok(caller)) if caller.grants.allows(role, "") => Ok(()),
            (Self::ClusterWide(role), Ok(caller)) if caller.role.is_ok() => Err(missing_role(role, "")),
            (Self::AlertSender, Ok(caller)) if caller.role.as_ref().is_ok_and(|role| role.sends_alerts()) => Ok(()),
            (Self::Role(_) | Self::ClusterWide(_) | Self::AlertSender, Ok(caller)) => Err(match &caller.role {
                // Clients of upstream match the text before the colon.
                Ok(own) if self == Self::Role(Role::Agent) => Error::forbidden(phrase!(
                    "insufficient permissions: this needs the agent or operator role, and yours is {own}"
                )),
                Ok(own) => Error::forbidden(phrase!(
                    "insufficient permissions: this needs the {} role, and yours is {own}",
                    self.role().unwrap_or(Role::Alerts)
                )),
                Err(reason) => Error::forbidden(phrase!(
                    "insufficient permissions: the API key {reason:tr}. {:tr}",
                    reason.advice()
                )),
            }),
            (_, Err(refusal)) => Err(refusal.clone().into()),
        }
    }
}

/// Adds the role check to an operation, and the role to its description.
pub(super) fn require(
    role: RequiredRole,
    (schemas, mut paths, handler): UtoipaMethodRouter<AppState>,
) -> UtoipaMethodRouter<AppState> {
    for item in paths.paths.values_mut() {
        let methods = [&mut item.get, &mut item.post, &mut item.put, &mut item.delete];
        for operation in methods.into_iter().flatten() {
            match role {
                RequiredRole::Public => operation.security = Some(Vec::new()),
                RequiredRole::AnyKey => {}
                RequiredRole::Role(role) => describe_role(operation, role),
                RequiredRole::ClusterWide(role) => {
                    describe_role(operation, role);
                    let extensions = operation.extensions.get_or_insert_default();
                    extensions.insert("x-cluster-wide".into(), true.into());
                }
                RequiredRole::AlertSender => describe_role(operation, Role::Alerts),
            }
        }
    }
    if role == RequiredRole::AlertSender {
        return (schemas, paths, handler);
    }
    let check = from_fn(move |request, next| authorize(role, request, next));
    (schemas, paths, handler.route_layer(check))
}

fn describe_role(operation: &mut Operation, role: Role) {
    let extensions = operation.extensions.get_or_insert_default();
    extensions.insert("x-required-role".into(), role.as_str().into());
}

async fn authorize(role: RequiredRole, mut request: Request, next: Next) -> Response {
    let caller = request.extensions().get::<AuthResult>().cloned().unwrap_or_default();
    let is_allowed = role.check(&caller).and_then(|()| path::check_encoding(request.uri()));
    request.extensions_mut().insert(role);
    if request.method().is_safe() {
        return match is_allowed {
            Ok(()) => within_deadline(next.run(request))
                .await
                .unwrap_or_else(Error::into_response),
            Err(error) => error.into_response(),
        };
    }
    let attempt = Attempt::new(&request, &caller);
    request.extensions_mut().insert(attempt.clone());
    let result = async {
        is_allowed?;
        // Read after the role check, so that only authorized callers can upload.
        let request = payload::collect(request, payload::MAX_BODY_BYTES).await?;
        Ok::<_, Error>(next.run(request).await)
    };
    let response = result.await.unwrap_or_else(Error::into_response);
    // The access log has the requests without a valid key.
    if let Some(error) = response.extensions().get::<Error>()
        && caller.0.is_ok()
        && error.reason() != Reason::Question
    {
        attempt.log_refusal(None, error);
    }
    response
}

/// A write request, for the log.
#[derive(Clone, Debug)]
pub(super) struct Attempt {
    request_id: String,
    method: Method,
    path: String,
    by: String,
    role: String,
}

// === impl Attempt ===

impl Attempt {
    fn new(request: &Request, AuthResult(caller): &AuthResult) -> Self {
        let (by, role) = match caller {
            Ok(caller) => (caller.principal.name.as_str(), caller.role_name()),
            Err(_) => ("-", "-"),
        };
        Self {
            request_id: request_id(request.headers()).to_owned(),
            method: request.method().clone(),
            path: format!("{PREFIX}{}", truncated(request.uri().path())),
            by: by.to_owned(),
            role: role.to_owned(),
        }
    }

    /// Logs a rejected write. Successful writes are in the audit trail. `object` is the namespace
    /// and name of one object of a bulk request.
    pub(super) fn log_refusal(&self, object: Option<(&str, &str)>, error: &Error) {
        tracing::warn!(
            request.id = self.request_id,
            method = %self.method,
            path = self.path,
            namespace = object.map(|(namespace, _)| namespace),
            name = object.map(|(_, name)| name),
            by = self.by,
            role = self.role,
            status = error.status().as_u16(),
            reason = ?error.reason(),
            error = truncated(error.message()),
            "write refused"
        );
    }
}
