//! A form that was sent, and its result. Without JavaScript, the server passes it to the next page.

use crate::base::client::ApiError;
use opsdeck_api::StringMap;
use serde::{Deserialize, Serialize};
use serde_json::Value;

#[cfg(feature = "ssr")]
use crate::base::client::parse_json;

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct Submission {
    /// API path of the write: `/incidents/checkout/resolve?namespace=shop`.
    pub path: String,
    pub error: Option<ApiError>,
    /// Field values, so that a rejected form keeps them.
    pub values: StringMap,
    /// Result for each object of a bulk action, or the one object that the API has returned.
    pub results: Vec<Value>,
}

// === impl Submission ===

impl Submission {
    /// Takes the body of the API response, which only bulk actions and test messages need.
    #[cfg(feature = "ssr")]
    pub fn succeeded(path: String, body: &str) -> Self {
        let response: Value = parse_json(body).unwrap_or_default();
        let object = response.get("spec").map(|object| vec![object.clone()]);
        Self {
            path,
            error: None,
            values: StringMap::new(),
            results: (object.or_else(|| response["items"].as_array().cloned())).unwrap_or_default(),
        }
    }

    /// Takes the status and the body of the API response.
    #[cfg(feature = "ssr")]
    pub fn failed(path: String, status: u16, body: &str, values: StringMap) -> Self {
        Self {
            path,
            error: Some(ApiError::from_response(status, body)),
            values,
            results: Vec::new(),
        }
    }
}
