//! Parses a JWT and verifies its header and signature.

use crate::{
    Error,
    claims::{CLOCK_LEEWAY, Claims},
    text::detail,
};
use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use jiff::Timestamp;
use openidconnect::{
    ClaimsVerificationError, ClientId, IssuerUrl, JsonWebTokenType, Nonce, SignatureVerificationError,
    core::{CoreIdToken, CoreIdTokenVerifier, CoreJsonWebKeySet, CoreJwsSigningAlgorithm as Algorithm},
};
use serde_json::{Map, Value};
use std::time::SystemTime;

/// Leaves room for about 1,000 groups.
const MAX_TOKEN_BYTES: usize = 64 * 1024;
/// ID tokens and access tokens (RFC 9068). A token without a type is accepted too.
const TYPES: [&str; 2] = ["JWT", "at+jwt"];
/// Only asymmetric algorithms: with a shared secret, a client could sign tokens itself.
const ALGORITHMS: [Algorithm; 9] = [
    Algorithm::RsaSsaPkcs1V15Sha256,
    Algorithm::RsaSsaPkcs1V15Sha384,
    Algorithm::RsaSsaPkcs1V15Sha512,
    Algorithm::RsaSsaPssSha256,
    Algorithm::RsaSsaPssSha384,
    Algorithm::RsaSsaPssSha512,
    Algorithm::EcdsaP256Sha256,
    Algorithm::EcdsaP384Sha384,
    Algorithm::EdDsa,
];

pub(crate) struct Token {
    jwt: CoreIdToken,
    has_key_id: bool,
    claims: Claims,
}

#[derive(Debug, thiserror::Error)]
pub(crate) enum Unverified {
    /// Newer keys may verify the token.
    #[error("the token is signed with a key that the provider does not list")]
    UnknownKey,
    #[error("the signature of the token is wrong")]
    WrongSignature,
    #[error("the token is not signed")]
    Unsigned,
    #[error("the token is not accepted: {0}")]
    Other(String),
}

impl Token {
    pub(crate) fn parse(text: &str) -> Result<Self, Error> {
        if text.len() > MAX_TOKEN_BYTES {
            return Err(Error::Refused(format!(
                "the token is larger than {MAX_TOKEN_BYTES} bytes"
            )));
        }
        let mut parts = text.split('.').map(decode_object);
        let (Some(Some(header)), Some(Some(claims))) = (parts.next(), parts.next()) else {
            return Err(Error::Refused(
                "the token is not a signed JWT. Send an ID token instead of an opaque access token, and an API key \
                 in the header X-API-Key"
                    .into(),
            ));
        };
        let jwt = text.parse::<CoreIdToken>();
        Ok(Self {
            jwt: jwt.map_err(|error| Error::Refused(format!("the token is malformed: {}", detail(error))))?,
            has_key_id: header.contains_key("kid"),
            claims: Claims::new(claims),
        })
    }

    pub(crate) fn unverified_claims(&self) -> &Claims {
        &self.claims
    }

    /// Returns the claims if one of `keys` has signed them. Audience and nonce are left to
    /// [`Claims::check`], because the verifier of `openidconnect` knows only one audience.
    pub(crate) fn verify(
        &self,
        issuer: &IssuerUrl,
        keys: CoreJsonWebKeySet,
        now: Timestamp,
    ) -> Result<Claims, Unverified> {
        let types = TYPES.map(|name| JsonWebTokenType::new(name.into()).normalize());
        let verifier = CoreIdTokenVerifier::new_public_client(ClientId::new(String::new()), issuer.clone(), keys)
            .require_audience_match(false)
            .set_allowed_algs(ALGORITHMS)
            .set_allowed_jose_types(types.into_iter().flatten())
            .set_time_fn(move || SystemTime::from(now - CLOCK_LEEWAY).into());
        match self.jwt.claims(&verifier, |_: Option<&Nonce>| Ok(())) {
            Ok(_) => Ok(self.claims.clone()),
            Err(ClaimsVerificationError::SignatureVerification(error)) => Err(self.explain(error)),
            Err(other) => Err(Unverified::Other(detail(other))),
        }
    }

    fn explain(&self, error: SignatureVerificationError) -> Unverified {
        match error {
            SignatureVerificationError::NoMatchingKey => Unverified::UnknownKey,
            // Without key ids, a wrong signature is the only sign of a new key.
            SignatureVerificationError::CryptoError(_) if !self.has_key_id => Unverified::UnknownKey,
            SignatureVerificationError::CryptoError(_) => Unverified::WrongSignature,
            SignatureVerificationError::NoSignature => Unverified::Unsigned,
            other => Unverified::Other(detail(other)),
        }
    }
}

fn decode_object(part: &str) -> Option<Map<String, Value>> {
    serde_json::from_slice(&URL_SAFE_NO_PAD.decode(part).ok()?).ok()
}
