//! The key that Prometheus must send to read the metrics.
//!
//! It is not an API key: it gives no other access, and scraping works while the list of API keys is
//! broken.

use crate::auth::authentication::{API_KEY, bearer_token};
use axum::{
    extract::{Request, State},
    middleware::Next,
    response::{IntoResponse as _, Response},
};
use http::{HeaderValue, StatusCode, header};
use sha2::{Digest as _, Sha256};
use std::{io, path::PathBuf};
use subtle::ConstantTimeEq as _;

/// The file of `--metrics-key-file`.
#[derive(Clone, Debug)]
pub struct MetricsKey(PathBuf);

#[derive(Debug, thiserror::Error)]
pub enum MetricsKeyError {
    #[error("cannot read {0}: {1}")]
    Read(PathBuf, #[source] io::Error),
    #[error("{0} must contain one key of printable ASCII characters; create it with `openssl rand -hex 32`")]
    Invalid(PathBuf),
}

impl MetricsKey {
    pub fn load(path: PathBuf) -> Result<Self, MetricsKeyError> {
        let file = Self(path);
        file.read()?;
        Ok(file)
    }

    fn read(&self) -> Result<Vec<u8>, MetricsKeyError> {
        let content =
            opsdeck_settings::read_bytes(&self.0).map_err(|error| MetricsKeyError::Read(self.0.clone(), error))?;
        match content.trim_ascii() {
            key if !key.is_empty() && key.iter().all(u8::is_ascii_graphic) => Ok(key.to_vec()),
            _ => Err(MetricsKeyError::Invalid(self.0.clone())),
        }
    }
}

/// Refuses requests without the key. Reads the file for each request, so a new key applies at once.
pub async fn require_key(State(file): State<MetricsKey>, request: Request, next: Next) -> Response {
    let Ok(key) = file.read() else {
        let message = "the file of --metrics-key-file is unreadable or has no key\n";
        return (StatusCode::SERVICE_UNAVAILABLE, message).into_response();
    };
    let matches = |sent: &[u8]| Sha256::digest(sent).as_slice().ct_eq(&Sha256::digest(&key)).into();
    let api_key = request.headers().get(API_KEY).map(HeaderValue::as_bytes);
    let token = bearer_token(request.headers()).map(str::as_bytes);
    if api_key.or(token).is_some_and(matches) {
        return next.run(request).await;
    }
    let challenge = [(header::WWW_AUTHENTICATE, r#"Bearer realm="opsdeck-metrics""#)];
    let message = "send the key of --metrics-key-file in the header Authorization: Bearer KEY\n";
    (StatusCode::UNAUTHORIZED, challenge, message).into_response()
}
