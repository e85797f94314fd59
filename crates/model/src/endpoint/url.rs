//! Derives the URL of the requests from the base URL that a vendor documents.

use http::Uri;
use std::{fmt, str::FromStr};

const OPERATION: &str = "/chat/completions";

/// The URL of `POST /chat/completions`. Only its origin is shown, because path and query can
/// contain a credential.
#[derive(Clone, Eq, PartialEq)]
pub struct CompletionsUrl {
    uri: Uri,
    origin: String,
}

#[derive(Debug, Eq, PartialEq, thiserror::Error)]
pub enum InvalidUrl {
    #[error("expected a URL such as https://api.openai.com/v1 or http://localhost:11434")]
    Malformed,
    #[error("the URL contains a user or password. Remove it, and set --model-key-file or $OPSDECK_MODEL_KEY")]
    Credentials,
}

impl CompletionsUrl {
    pub fn uri(&self) -> &Uri {
        &self.uri
    }

    pub fn origin(&self) -> &str {
        &self.origin
    }
}

impl FromStr for CompletionsUrl {
    type Err = InvalidUrl;

    fn from_str(text: &str) -> Result<Self, InvalidUrl> {
        let base: Uri = text.trim().parse().map_err(|_| InvalidUrl::Malformed)?;
        let (Some(scheme @ ("http" | "https")), Some(authority)) = (base.scheme_str(), base.authority()) else {
            return Err(InvalidUrl::Malformed);
        };
        if authority.as_str().contains('@') {
            return Err(InvalidUrl::Credentials);
        }
        let has_valid_port = authority.as_str() == authority.host() || authority.port_u16().is_some();
        if authority.host().is_empty() || !has_valid_port {
            return Err(InvalidUrl::Malformed);
        }
        let path = base.path().trim_end_matches('/');
        let is_version = |segment: &str| matches!(segment.as_bytes(), [b'v', b'0'..=b'9', ..]);
        let path = match path {
            _ if path.ends_with(OPERATION) => path.to_owned(),
            // Azure has the version in the query.
            _ if path.split('/').any(is_version) || base.query().is_some() => format!("{path}{OPERATION}"),
            _ => format!("{path}/v1{OPERATION}"),
        };
        let origin = format!("{scheme}://{authority}");
        let query = base.query().map(|query| format!("?{query}")).unwrap_or_default();
        let uri = format!("{origin}{path}{query}").parse();
        Ok(Self {
            uri: uri.map_err(|_| InvalidUrl::Malformed)?,
            origin,
        })
    }
}

impl fmt::Debug for CompletionsUrl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.origin)
    }
}
