//! The browser session of a person: an encrypted cookie. It has the same name as the session of an
//! API key, so that one replaces the other.

use super::{
    cipher::Cipher,
    session::{CookiePolicy, SESSION_COOKIE, SessionId},
};
use cookie::Cookie;
use jiff::Timestamp;
use opsdeck_api::access::Person;
use opsdeck_oidc::Identity;
use serde::{Deserialize, Serialize};

/// Browsers drop a cookie of more than 4096 bytes. Some count its attributes.
const MAX_COOKIE_BYTES: usize = 4000;

/// Holds groups instead of roles, so that a change of the mapping applies at once.
#[derive(Debug, Deserialize, Serialize)]
pub(super) struct PersonSession {
    pub id: SessionId,
    pub person: Person,
    name: String,
    groups: Vec<String>,
    /// In Unix seconds.
    end: i64,
}

impl PersonSession {
    /// Creates a session that ends when the identity expires.
    pub(super) fn new(identity: Identity) -> Self {
        Self {
            id: SessionId::random(),
            person: Person {
                issuer: identity.issuer,
                subject: identity.subject,
            },
            name: identity.name,
            groups: identity.groups,
            end: identity.expires_at.as_second(),
        }
    }

    /// Reads a `name=value` pair of a `Cookie` header. The session may have expired.
    pub(super) fn read(cookie: &str, policy: &CookiePolicy, cipher: &Cipher) -> Option<Self> {
        cipher.decrypt(SESSION_COOKIE, policy.value_of(SESSION_COOKIE, cookie)?)
    }

    /// Returns the cookie, without the last groups if it would be too large. Returns None if not
    /// even one group fits.
    ///
    /// The browser keeps the cookie after the end of the session, so that it can be renewed.
    pub(super) fn into_cookie(mut self, policy: &CookiePolicy, cipher: &Cipher) -> Option<Cookie<'static>> {
        let all = self.groups.len();
        while !self.groups.is_empty() {
            let cookie = policy.cookie(SESSION_COOKIE, cipher.encrypt(SESSION_COOKIE, &self));
            if cookie.to_string().len() <= MAX_COOKIE_BYTES {
                if self.groups.len() < all {
                    tracing::warn!(
                        identity = self.name,
                        groups = all,
                        kept = self.groups.len(),
                        "too many groups with a role for a session cookie: those with the lowest roles are ignored"
                    );
                }
                return Some(cookie);
            }
            self.groups.pop();
        }
        None
    }

    pub(super) fn has_expired(&self, now: Timestamp) -> bool {
        self.end <= now.as_second()
    }

    pub(super) fn into_identity(self) -> Identity {
        Identity {
            issuer: self.person.issuer,
            subject: self.person.subject,
            name: self.name,
            groups: self.groups,
            has_too_many_groups: false,
            expires_at: Timestamp::from_second(self.end).unwrap_or(Timestamp::MIN),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::auth::cipher::CookieSecret;

    #[test]
    fn large_session_keeps_first_groups() {
        let (policy, cipher) = (CookiePolicy::new("/ops", true), CookieSecret::random().cipher(""));
        let groups: Vec<_> = (0..200).map(|number| format!("{number:036}")).collect();
        let session = PersonSession::new(Identity {
            issuer: "https://login.example.com".into(),
            subject: "ana".into(),
            name: "Ana".into(),
            groups: groups.clone(),
            has_too_many_groups: false,
            expires_at: Timestamp::UNIX_EPOCH,
        });
        let cookie = session.into_cookie(&policy, &cipher).unwrap();
        assert!(cookie.to_string().len() < 4096);
        let read = PersonSession::read(&cookie.stripped().to_string(), &policy, &cipher).unwrap();
        assert!(read.groups.len() >= 70 && groups.starts_with(&read.groups));
    }
}
