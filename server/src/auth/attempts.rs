//! Sign-ins that wait for the provider. The browser keeps each in an encrypted cookie of its own,
//! so that several tabs can sign in at once, and any replica can finish them.

use super::{authentication::cookies, cipher::Cipher, session::CookiePolicy, terminal::Terminal};
use cookie::{Cookie, time::Duration};
use http::HeaderMap;
use jiff::Timestamp;
use opsdeck_oidc::PendingSignIn;
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};
use std::cmp::Reverse;

const COOKIE_PREFIX: &str = "opsdeck_sign_in_";
/// The time that a person has at the provider.
const LIFETIME: Duration = Duration::minutes(15);
/// Enough for about ten attempts. Proxies often limit a header to 8 KB, including the session.
const MAX_TOTAL_BYTES: usize = 4000;

#[derive(Debug, Deserialize, Serialize)]
pub struct Attempt {
    pub secrets: PendingSignIn,
    /// The link to return to.
    pub next: String,
    /// The attempt renews an expired session, without a page of the provider.
    pub is_renewal: bool,
    /// Present if `opsdeck login` gets the session, instead of the browser.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub terminal: Option<Terminal>,
    /// In Unix microseconds.
    pub started: i64,
}

/// The attempts in the cookies of a request.
#[derive(Debug)]
pub struct Attempts<'a> {
    policy: &'a CookiePolicy,
    cipher: Cipher,
    /// With the size of each cookie, newest first.
    stored: Vec<(Attempt, usize)>,
}

impl<'a> Attempts<'a> {
    pub fn read(headers: &HeaderMap, policy: &'a CookiePolicy, cipher: Cipher) -> Self {
        let read = |cookie: &str| {
            let (_, value) = cookie
                .split_once('=')
                .filter(|(name, _)| name.contains(COOKIE_PREFIX))?;
            let attempt: Attempt = cipher.decrypt(COOKIE_PREFIX, value)?;
            // Only the full name proves that no other host has set the cookie.
            policy.value_of(&cookie_name(&attempt), cookie)?;
            Some((attempt, cookie.len()))
        };
        let mut stored: Vec<_> = cookies(headers).filter_map(read).collect();
        stored.sort_by_key(|(attempt, _)| Reverse(attempt.started));
        Self { policy, cipher, stored }
    }

    /// Returns the cookies that store an attempt and delete the oldest ones above the limit.
    pub fn store(self, attempt: &Attempt) -> Vec<Cookie<'static>> {
        let value = self.cipher.encrypt(COOKIE_PREFIX, attempt);
        let mut cookie = self.policy.cookie(&cookie_name(attempt), value);
        cookie.set_max_age(LIFETIME);
        let mut total = cookie.name().len() + cookie.value().len();
        let mut cookies = vec![cookie];
        for (older, bytes) in &self.stored {
            total += bytes;
            if total > MAX_TOTAL_BYTES {
                cookies.push(self.policy.removal(&cookie_name(older)));
            }
        }
        cookies
    }

    /// Returns the attempt with this state unless it has expired, and the cookie that deletes it.
    pub fn take(self, state: &str, now: Timestamp) -> Option<(Attempt, Cookie<'static>)> {
        let mut attempts = self.stored.into_iter().map(|(attempt, _)| attempt);
        let attempt = attempts.find(|attempt| attempt.secrets.state == state)?;
        let age = Duration::microseconds(now.as_microsecond() - attempt.started);
        let removal = self.policy.removal(&cookie_name(&attempt));
        (age < LIFETIME).then_some((attempt, removal))
    }
}

fn cookie_name(attempt: &Attempt) -> String {
    let digest = Sha256::digest(&attempt.secrets.state);
    format!("{COOKIE_PREFIX}{}", hex::encode(&digest[..4]))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::auth::cipher::CookieSecret;
    use http::header;

    fn is_found(change_cookie: fn(String) -> String, state: &str, minutes: i64) -> bool {
        let (policy, secret) = (CookiePolicy::new("", true), CookieSecret::random());
        let read = |headers: &HeaderMap| Attempts::read(headers, &policy, secret.cipher(""));
        let attempt = Attempt {
            secrets: PendingSignIn {
                state: "state".into(),
                nonce: "nonce".into(),
                verifier: "verifier".into(),
            },
            next: "/".into(),
            is_renewal: false,
            terminal: None,
            started: 0,
        };
        let cookie = change_cookie(read(&HeaderMap::new()).store(&attempt)[0].stripped().to_string());
        let headers = HeaderMap::from_iter([(header::COOKIE, cookie.parse().unwrap())]);
        let now = Timestamp::from_second(minutes * 60).unwrap();
        read(&headers).take(state, now).is_some()
    }

    #[test]
    fn attempt_expires_after_15_minutes() {
        assert!(is_found(|cookie| cookie, "state", 14));
        assert!(!is_found(|cookie| cookie, "state", 15));
    }

    #[test]
    fn attempt_needs_its_state_and_name() {
        assert!(!is_found(|cookie| cookie, "other", 0));
        assert!(!is_found(|cookie| cookie.replace("__Host-", ""), "state", 0));
    }
}
