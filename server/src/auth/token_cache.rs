//! Remembers verified bearer tokens, so that not every request costs a signature check.

use jiff::{SignedDuration, Timestamp};
use opsdeck_oidc::Identity;
use sha2::{Digest as _, Sha256};
use std::{
    collections::HashMap,
    sync::{Mutex, PoisonError},
};

/// A token whose key the provider has withdrawn stays accepted for this time.
const LIFETIME: SignedDuration = SignedDuration::from_mins(1);
const MAX_TOKENS: usize = 1024;

/// Holds the digests of the tokens, not the tokens.
#[derive(Debug, Default)]
pub(super) struct TokenCache(Mutex<HashMap<[u8; 32], (Identity, Timestamp)>>);

impl TokenCache {
    pub(super) fn get(&self, token: &str, now: Timestamp) -> Option<Identity> {
        let digest = digest(token);
        let tokens = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let (identity, verified_at) = tokens.get(&digest)?;
        (now.duration_since(*verified_at).abs() < LIFETIME).then(|| identity.clone())
    }

    /// Forgets a token, and returns whether it was verified at any time.
    pub(super) fn remove(&self, token: &str) -> bool {
        let digest = digest(token);
        let mut tokens = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        tokens.remove(&digest).is_some()
    }

    pub(super) fn insert(&self, token: &str, identity: Identity, now: Timestamp) {
        let digest = digest(token);
        let mut tokens = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if tokens.len() >= MAX_TOKENS {
            tokens.clear();
        }
        tokens.insert(digest, (identity, now));
    }
}

fn digest(token: &str) -> [u8; 32] {
    Sha256::digest(token).into()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn token_is_forgotten_after_a_minute() {
        let (cache, now) = (TokenCache::default(), Timestamp::UNIX_EPOCH);
        let identity = Identity {
            issuer: "https://login.example.com".into(),
            subject: "ana".into(),
            name: "Ana".into(),
            groups: Vec::new(),
            has_too_many_groups: false,
            expires_at: Timestamp::MAX,
        };
        cache.insert("a", identity.clone(), now);
        assert_eq!(cache.get("a", now), Some(identity));
        assert_eq!((cache.get("b", now), cache.get("a", now + LIFETIME)), (None, None));
        assert_eq!([cache.remove("a"), cache.remove("a")], [true, false]);
    }
}
