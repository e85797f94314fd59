//! Checks the credential of a call. The TLS handshake has checked the client certificate.

use crate::{Config, Jwt};
use base64::prelude::{BASE64_URL_SAFE_NO_PAD, Engine as _};
use ring::hmac;
use serde_json::Value;
use std::time::{SystemTime, UNIX_EPOCH};

pub(crate) fn is_accepted(config: &Config, headers: &http::HeaderMap) -> bool {
    let Some(header) = headers.get("authorization") else {
        let has_certificate = config.tls.as_ref().is_some_and(|tls| tls.client_ca.is_some());
        return has_certificate || !config.has_credential();
    };
    let Some(bearer) = header.to_str().ok().and_then(|text| text.strip_prefix("Bearer ")) else {
        return false;
    };
    config.token.as_deref() == Some(bearer)
        || config.jwt.as_ref().is_some_and(|jwt| verify(jwt, bearer).is_some())
        || (config.token.is_none() && config.jwt.is_none())
}

fn verify(jwt: &Jwt, bearer: &str) -> Option<()> {
    let decode = |part: &str| BASE64_URL_SAFE_NO_PAD.decode(part).ok();
    let json = |part: &str| serde_json::from_slice::<Value>(&decode(part)?).ok();
    let (signed, signature) = bearer.rsplit_once('.')?;
    let key = hmac::Key::new(hmac::HMAC_SHA256, jwt.secret.as_bytes());
    hmac::verify(&key, signed.as_bytes(), &decode(signature)?).ok()?;

    let (header, claims) = signed.split_once('.')?;
    let (header, claims) = (json(header)?, json(claims)?);
    let now = SystemTime::now().duration_since(UNIX_EPOCH).ok()?.as_secs();
    let has = |claim: &str, wanted: &Option<String>| wanted.is_none() || claims[claim].as_str() == wanted.as_deref();
    let is_current = claims["exp"].as_u64()? > now;
    (header["alg"] == "HS256" && is_current && has("iss", &jwt.issuer) && has("aud", &jwt.audience)).then_some(())
}
