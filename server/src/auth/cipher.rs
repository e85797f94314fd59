//! Authenticated encryption of cookie values, which every replica with the same secret can read.

use base64::{Engine as _, prelude::BASE64_URL_SAFE_NO_PAD};
use hkdf::Hkdf;
use ring::aead::{Aad, CHACHA20_POLY1305, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use serde::{Serialize, de::DeserializeOwned};
use sha2::Sha256;
use std::{fmt, sync::Arc};

/// A shorter secret could be guessed from a cookie, and then be used to forge sessions.
const MIN_SECRET_BYTES: usize = 16;

/// The secret from which the key of a [`Cipher`] is derived.
#[derive(Clone)]
pub struct CookieSecret(Arc<[u8]>);

#[derive(Debug)]
pub struct Cipher(LessSafeKey);

// === impl CookieSecret ===

impl CookieSecret {
    /// Returns None if the secret is too short.
    pub fn new(bytes: &[u8]) -> Option<Self> {
        (bytes.len() >= MIN_SECRET_BYTES).then(|| Self(bytes.into()))
    }

    pub fn random() -> Self {
        Self(super::keys::random_secret().into())
    }
}

impl fmt::Debug for CookieSecret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("CookieSecret(…)")
    }
}

// === impl Cipher ===

impl Cipher {
    /// Ciphers with different contexts cannot read each other's values.
    pub fn new(secret: &CookieSecret, context: &str) -> Self {
        let mut key = [0; 32];
        Hkdf::<Sha256>::new(Some(b"opsdeck cookies"), &secret.0)
            .expand(context.as_bytes(), &mut key)
            .expect("HKDF-SHA256 can expand to 32 bytes");
        let key = UnboundKey::new(&CHACHA20_POLY1305, &key).expect("the key has 32 bytes");
        Self(LessSafeKey::new(key))
    }

    /// Returns a text that can only be decrypted for the same `purpose`.
    pub fn encrypt(&self, purpose: &str, value: &impl Serialize) -> String {
        let mut nonce = [0; NONCE_LEN];
        getrandom::fill(&mut nonce).expect("the operating system provides random bytes");
        let mut bytes = serde_json::to_vec(value).expect("the content of a cookie is valid JSON");
        self.0
            .seal_in_place_append_tag(Nonce::assume_unique_for_key(nonce), Aad::from(purpose), &mut bytes)
            .expect("a cookie is shorter than the limit of the cipher");
        BASE64_URL_SAFE_NO_PAD.encode([nonce.as_slice(), bytes.as_slice()].concat())
    }

    pub fn decrypt<T: DeserializeOwned>(&self, purpose: &str, text: &str) -> Option<T> {
        let mut bytes = BASE64_URL_SAFE_NO_PAD.decode(text).ok()?;
        let (nonce, encrypted) = bytes.split_first_chunk_mut::<NONCE_LEN>()?;
        let nonce = Nonce::assume_unique_for_key(*nonce);
        let json = self.0.open_in_place(nonce, Aad::from(purpose), encrypted).ok()?;
        serde_json::from_slice(json).ok()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn decryption_needs_secret_context_and_purpose() {
        let secret = CookieSecret::random();
        let text = Cipher::new(&secret, "issuer").encrypt("session", &7);
        let decrypt = |secret, context, purpose, text| Cipher::new(secret, context).decrypt::<u8>(purpose, text);
        assert_eq!(decrypt(&secret, "issuer", "session", &text), Some(7));
        let other_secret = CookieSecret::random();
        assert_eq!(decrypt(&other_secret, "issuer", "session", &text), None);
        assert_eq!(decrypt(&secret, "other issuer", "session", &text), None);
        assert_eq!(decrypt(&secret, "issuer", "sign-in", &text), None);
        for damaged in [&text[4..], &text[..8], "", "a.b"] {
            assert_eq!(decrypt(&secret, "issuer", "session", damaged), None);
        }
    }

    #[test]
    fn short_secret_is_refused() {
        assert!(CookieSecret::new(b"test-secret").is_none());
    }
}
