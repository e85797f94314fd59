//! Derives the URL of the requests from the base URL that a vendor documents.

use super::api::Api;
use http::Uri;
use std::{fmt, str::FromStr};

/// The URL of a model's API. Only its origin is shown, because path and query can
/// contain a credential.
#[derive(Clone, Eq, PartialEq)]
pub struct ModelUrl {
    pub(super) api: Api,
    uri: Uri,
    /// For the models that refuse chat completions.
    responses: Uri,
    origin: String,
}

#[derive(Debug, Eq, PartialEq, thiserror::Error)]
pub enum InvalidUrl {
    #[error("expected a URL such as https://api.openai.com/v1 or http://localhost:11434")]
    Malformed,
    #[error("the URL contains a user or password. Remove it, and set --model-key-file or $OPSDECK_MODEL_KEY")]
    Credentials,
}

impl ModelUrl {
    pub fn uri(&self) -> &Uri {
        &self.uri
    }

    pub fn api(&self) -> Api {
        self.api
    }

    pub(super) fn of(&self, api: Api) -> &Uri {
        if api == self.api { &self.uri } else { &self.responses }
    }

    pub fn origin(&self) -> &str {
        &self.origin
    }
}

impl FromStr for ModelUrl {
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
        let named = Api::ALL
            .into_iter()
            .find_map(|api| Some((api, path.strip_suffix(api.path())?)));
        let (api, path) = match named {
            Some((api, path)) => (api, path.to_owned()),
            // Azure has the version in the query.
            None if path.split('/').any(is_version) || base.query().is_some() => (Api::Chat, path.to_owned()),
            None => (Api::Chat, format!("{path}/v1")),
        };
        let origin = format!("{scheme}://{authority}");
        let query = base.query().map(|query| format!("?{query}")).unwrap_or_default();
        let url = |api: Api| format!("{origin}{path}{}{query}", api.path());
        // Azure has no Responses API below a deployment.
        let responses = match path.split_once("/openai/deployments/") {
            Some((root, _)) => format!("{origin}{root}/openai/v1/responses"),
            None => url(Api::Responses),
        };
        Ok(Self {
            api,
            uri: url(api).parse().map_err(|_| InvalidUrl::Malformed)?,
            responses: responses.parse().map_err(|_| InvalidUrl::Malformed)?,
            origin,
        })
    }
}

impl fmt::Debug for ModelUrl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.origin)
    }
}
