//! The reasons why a request has no caller.

use crate::http::rate_limits::RateLimited;
use jiff::Timestamp;
use opsdeck_api::Phrased;
use std::fmt;

/// Upstream defines the first three messages.
#[derive(Clone, Debug, Eq, PartialEq, Phrased, thiserror::Error)]
pub enum AuthError {
    #[error("no API keys are configured: use --api-keys-file, or set CHATCLI_OPERATOR_DEV_MODE=true for development")]
    NoKeysConfigured,
    #[error("missing API key in X-API-Key header")]
    Missing,
    #[error("invalid API key")]
    Invalid,
    /// Starts like `Invalid`, because clients of upstream match the text before the colon.
    #[error("invalid API key: it expired at {0}. Ask an admin for a new one")]
    Expired(Timestamp),
    /// Replaces `Missing` on a server with single sign-on.
    #[error("missing API key in X-API-Key header, or bearer token in Authorization header")]
    MissingToken,
    /// A write with a session cookie from another site.
    #[error("requests with a session cookie must come from a page of this server")]
    CrossSite,
    /// A browser's write with a bearer token from another site. A proxy may have added the token.
    #[error("a page of another site cannot write with a bearer token: name its origin in --cors-allowed-origins")]
    CrossSiteToken,
    /// A write with a session cookie from a page that was rendered for another caller.
    #[error("somebody else has signed in since this page was opened; reload it")]
    CallerChanged,
    /// A key with the role `alerts` in any request that sends no alerts.
    #[error("this API key has the alerts role, and can only send alerts: use another key")]
    AlertsOnly,
    /// The session of a person has expired without a sign-out, so the provider may renew it.
    #[error("the session has expired: reload the page")]
    SessionExpired { person_id: String },
    /// The session, token or roles of a person have ended or changed during the request.
    #[error("your access has ended or changed during the request: try again")]
    AccessChanged,
    #[error("invalid token: {0}")]
    InvalidToken(String),
    #[error("the token cannot be checked at present: {0}")]
    ProviderUnavailable(String),
    #[error("{0}")]
    NoRole(Box<MissingRole>),
    /// The client has sent too many unknown tokens, so this one was not checked.
    #[error(transparent)]
    RateLimited(RateLimited),
}

/// A person whom the provider has confirmed, but whose groups have no role.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct MissingRole {
    pub name: String,
    pub groups: Vec<String>,
    /// The provider has left out the groups.
    pub has_too_many_groups: bool,
    pub contact: Option<String>,
}

impl From<opsdeck_oidc::Error> for AuthError {
    fn from(error: opsdeck_oidc::Error) -> Self {
        match error {
            opsdeck_oidc::Error::Unavailable(cause) => Self::ProviderUnavailable(cause),
            opsdeck_oidc::Error::Refused(cause) => Self::InvalidToken(cause),
        }
    }
}

impl fmt::Display for MissingRole {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} has no role in Opsdeck. The provider sent ", self.name)?;
        match self.groups.as_slice() {
            [] if self.has_too_many_groups => f.write_str("no groups, because there are too many")?,
            [] => f.write_str("no groups")?,
            groups => write!(f, "these groups: {}", groups.join(", "))?,
        }
        let contact = self.contact.as_deref().unwrap_or("the administrator of Opsdeck");
        write!(f, ". Ask {contact} for access")
    }
}
