//! The address of a server, and the credentials for it.

use crate::Error;
use base64::prelude::{BASE64_URL_SAFE_NO_PAD, Engine as _};
use hmac::{Hmac, KeyInit as _, Mac as _};
use jiff::Timestamp;
use opsdeck_macros::OpaqueDebug;
use serde_json::json;
use sha2::Sha256;
use std::fmt;
use tonic::metadata::AsciiMetadataValue;

const JWT_LIFETIME_SECONDS: i64 = 3600;

/// Everything that a connection needs. Two targets differ after a credential was rotated.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Target {
    /// The `host:port` to dial.
    pub address: String,
    /// The name that the server's certificate must have.
    pub server_name: String,
    /// PEM. None for the file `$CHATCLI_GRPC_TLS_CA`, or else the system's authorities.
    pub ca: Option<Vec<u8>>,
    pub bearer: Option<Bearer>,
    pub identity: Option<Identity>,
}

/// The source of the header `authorization`.
#[derive(Clone, Eq, PartialEq)]
pub enum Bearer {
    Token(Vec<u8>),
    /// Signs an HS256 token for each call.
    Jwt {
        secret: Vec<u8>,
        issuer: Option<String>,
        audience: Option<String>,
    },
}

/// A client certificate and its key, both as PEM.
#[derive(Clone, Eq, OpaqueDebug, PartialEq)]
pub struct Identity {
    pub certificate: Vec<u8>,
    pub key: Vec<u8>,
}

impl fmt::Debug for Bearer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Token(_) => "Token(..)",
            Self::Jwt { .. } => "Jwt { .. }",
        })
    }
}

/// The bearer token of one call.
#[derive(Default)]
pub(crate) struct Token(Option<String>);

impl Token {
    pub(crate) fn new(bearer: Option<&Bearer>, now: Timestamp) -> Result<Self, Error> {
        let text = match bearer {
            None => return Ok(Self(None)),
            Some(Bearer::Token(token)) => {
                let text = str::from_utf8(token.trim_ascii()).ok();
                let text = text.filter(|text| !text.is_empty());
                text.ok_or(Error::InvalidToken)?.to_owned()
            }
            Some(Bearer::Jwt {
                secret,
                issuer,
                audience,
            }) => sign_jwt(secret, issuer.as_deref(), audience.as_deref(), now)?,
        };
        Ok(Self(Some(text)))
    }

    pub(crate) fn header(&self) -> Result<Option<AsciiMetadataValue>, Error> {
        let Some(token) = &self.0 else { return Ok(None) };
        let mut value: AsciiMetadataValue = format!("Bearer {token}").parse().map_err(|_| Error::InvalidToken)?;
        value.set_sensitive(true);
        Ok(Some(value))
    }

    /// Removes the token from a text of the server, because more people may read that text than the
    /// Secret.
    pub(crate) fn redact(&self, text: &mut String) {
        if let Some(token) = self.0.as_deref().filter(|token| text.contains(token)) {
            *text = text.replace(token, "***");
        }
    }

    /// Returns a text of the server as one redacted line of at most `max_chars`.
    pub(crate) fn quote(&self, text: &str, max_chars: usize) -> String {
        let mut text = text.to_owned();
        self.redact(&mut text);
        one_line(&text, max_chars)
    }
}

pub(crate) fn one_line(text: &str, max_chars: usize) -> String {
    let printable = |c: char| if c.is_control() { ' ' } else { c };
    text.chars().take(max_chars).map(printable).collect()
}

/// Signs the claims of the ChatCLI operator, so that the server grants the same role.
fn sign_jwt(secret: &[u8], issuer: Option<&str>, audience: Option<&str>, now: Timestamp) -> Result<String, Error> {
    // The server takes a PEM key in this place for RS256.
    if secret.trim_ascii().is_empty() || secret.trim_ascii().starts_with(b"-----BEGIN") {
        return Err(Error::InvalidJwtSecret);
    }
    let now = now.as_second();
    let mut claims = json!({
        "sub": "chatcli-operator",
        "role": "operator",
        "iat": now,
        "exp": now + JWT_LIFETIME_SECONDS,
    });
    for (claim, value) in [("iss", issuer), ("aud", audience)] {
        if let Some(value) = value.filter(|value| !value.is_empty()) {
            claims[claim] = value.into();
        }
    }
    let parts = [json!({"alg": "HS256", "typ": "JWT"}), claims];
    let signed = parts
        .map(|part| BASE64_URL_SAFE_NO_PAD.encode(part.to_string()))
        .join(".");
    let mut mac = Hmac::<Sha256>::new_from_slice(secret).map_err(|_| Error::InvalidJwtSecret)?;
    mac.update(signed.as_bytes());
    let signature = BASE64_URL_SAFE_NO_PAD.encode(mac.finalize().into_bytes());
    Ok(format!("{signed}.{signature}"))
}
