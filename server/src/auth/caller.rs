//! The authenticated caller of a request.

use super::{
    error::AuthError,
    keys::{Key, NoRole},
    session::SessionId,
};
use jiff::Timestamp;
use opsdeck_api::{Role, access::Grants};
use opsdeck_domain::access::principal::Principal;
use std::sync::Arc;

/// The caller of a request, or the reason why there is none. A request extension.
#[derive(Clone, Debug)]
pub struct AuthResult(pub Result<Arc<Caller>, AuthError>);

/// An authenticated caller.
#[derive(Clone, Debug)]
pub struct Caller {
    pub principal: Principal,
    /// The id of the API key or of the person. Limits are counted by it.
    pub id: String,
    /// The highest role in any namespace.
    pub role: Result<Role, NoRole>,
    pub grants: Grants,
    /// The groups from which a person has the grants. Empty for an API key.
    pub groups: Vec<String>,
    /// The highest role of the caller is `agent`, or it calls through MCP.
    pub is_agent: bool,
    pub via: AuthMethod,
    pub expires_at: Option<Timestamp>,
    pub session: Option<SessionId>,
}

opsdeck_api::words! {
    #[derive(Clone, Copy, Debug, Eq, PartialEq)]
    pub enum AuthMethod {
        Key = "key",
        /// A bearer token of the OpenID provider or of `opsdeck login`.
        Token = "token",
        /// The cookie of an API key or of a person.
        Session = "session",
        Dev = "dev",
        /// A click in Slack, a signed webhook of PagerDuty, or a tool of an investigation. The
        /// caller lasts for one request.
        Reply = "reply",
    }
}

// === impl AuthResult ===

impl AuthResult {
    pub fn caller(&self) -> Result<&Caller, AuthError> {
        self.0.as_deref().map_err(AuthError::clone)
    }
}

impl Default for AuthResult {
    /// Refuses requests that did not pass through authentication.
    fn default() -> Self {
        Self(Err(AuthError::Missing))
    }
}

// === impl Caller ===

impl Caller {
    pub(super) fn with_key(key: &Key, via: AuthMethod) -> Self {
        Self {
            principal: key.principal(),
            id: key.id(),
            role: key.role.clone(),
            grants: key.grants.clone(),
            groups: Vec::new(),
            is_agent: key.role == Ok(Role::Agent),
            via,
            expires_at: key.expires_at,
            session: None,
        }
    }

    pub(super) fn dev() -> Self {
        Self {
            principal: Principal::key("dev-mode"),
            id: String::new(),
            role: Ok(Role::Admin),
            grants: Grants::cluster_wide(Role::Admin),
            groups: Vec::new(),
            is_agent: false,
            via: AuthMethod::Dev,
            expires_at: None,
            session: None,
        }
    }

    pub(crate) fn of_reply(principal: Principal, grants: Grants) -> Self {
        Self {
            id: format!("reply:{}", principal.name),
            principal,
            role: grants.highest_role().ok_or(NoRole::Unknown(String::new())),
            grants,
            groups: Vec::new(),
            is_agent: false,
            via: AuthMethod::Reply,
            expires_at: None,
            session: None,
        }
    }

    /// Returns this caller for a call through MCP.
    #[must_use]
    pub fn into_agent(mut self) -> Self {
        // Everybody else has the same name in this mode, so nobody could approve the proposals.
        if self.via == AuthMethod::Dev {
            self.principal = Principal::key("dev-mode-agent");
        }
        Self { is_agent: true, ..self }
    }

    /// Returns whether the caller is an agent in a namespace, whatever its roles in others.
    pub fn is_agent_in(&self, namespace: &str) -> bool {
        self.is_agent || self.grants.role_in(namespace) == Some(Role::Agent)
    }

    pub(super) fn unless_alerts_only(self) -> Result<Self, AuthError> {
        match self.role {
            Ok(Role::Alerts) => Err(AuthError::AlertsOnly),
            _ => Ok(self),
        }
    }

    pub fn role_name(&self) -> &str {
        match &self.role {
            Ok(role) => role.as_str(),
            Err(reason) => reason.name(),
        }
    }

    /// Returns whether the caller has a grant that includes this role, in any namespace.
    pub fn has_role(&self, required: Role) -> bool {
        self.grants.allows_anywhere(required)
    }

    /// Returns the error for a caller that has lost its access during a request.
    pub fn revoked(&self) -> AuthError {
        match self.principal.person {
            Some(_) => AuthError::AccessChanged,
            None => AuthError::Invalid,
        }
    }
}
