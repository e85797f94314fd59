//! Signs JWTs with ES256.

use super::{merge, random_text};
use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use ring::{
    rand::SystemRandom,
    signature::{ECDSA_P256_SHA256_FIXED_SIGNING as ES256, EcdsaKeyPair, KeyPair as _},
};
use serde_json::{Value, json};

#[derive(Debug)]
pub(super) struct Key {
    id: String,
    pair: EcdsaKeyPair,
}

impl Key {
    pub(super) fn generate() -> Self {
        let random = SystemRandom::new();
        let pkcs8 = EcdsaKeyPair::generate_pkcs8(&ES256, &random).unwrap();
        Self {
            id: random_text(),
            pair: EcdsaKeyPair::from_pkcs8(&ES256, pkcs8.as_ref(), &random).unwrap(),
        }
    }

    pub(super) fn jwk(&self) -> Value {
        // The first byte names the encoding of the point.
        let (x, y) = self.pair.public_key().as_ref()[1..].split_at(32);
        let (x, y) = (encode(x), encode(y));
        json!({ "kty": "EC", "crv": "P-256", "use": "sig", "alg": "ES256", "kid": self.id, "x": x, "y": y })
    }

    pub(super) fn sign(&self, header: Value, claims: &Value) -> String {
        let header = merge(json!({ "alg": "ES256", "typ": "JWT", "kid": self.id }), header);
        let message = format!("{}.{}", encode(header.to_string()), encode(claims.to_string()));
        if header["alg"] == "none" {
            return format!("{message}.");
        }
        let signature = self.pair.sign(&SystemRandom::new(), message.as_bytes()).unwrap();
        format!("{message}.{}", encode(signature))
    }
}

pub(super) fn encode(bytes: impl AsRef<[u8]>) -> String {
    URL_SAFE_NO_PAD.encode(bytes)
}
