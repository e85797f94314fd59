//! A form that was sent, and its result. Without JavaScript, the server passes it to the next page.

use super::client::ApiError;
use opsdeck_api::{Query, StringMap, form};
use serde::{Deserialize, Serialize};
use serde_json::Value;

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
pub struct Submission {
    /// API path of the write: `/incidents/checkout/resolve?namespace=shop`.
    pub path: String,
    pub error: Option<ApiError>,
    /// Field values, so that a refused form keeps them.
    pub values: StringMap,
    /// The labels of the fields for free text, by their names.
    pub labels: StringMap,
    /// The stored texts that the form has shown, by the names of their fields.
    pub originals: StringMap,
    /// Result for each object of a bulk action, or the one object that the API has returned.
    pub results: Vec<Value>,
}

impl Submission {
    /// Takes the fields of a form, and the response of the API.
    pub fn new(fields: &Query, response: Result<Value, ApiError>) -> Self {
        let with_prefix = |prefix: &str| {
            let pairs = fields
                .pairs()
                .filter_map(|(name, text)| Some((name.strip_prefix(prefix)?, text)));
            pairs
                .map(|(name, text)| (name.to_owned(), text.replace("\r\n", "\n")))
                .collect()
        };
        let results = response.as_ref().ok().and_then(|response| {
            let object = response.get("spec").map(|object| vec![object.clone()]);
            object.or_else(|| response["items"].as_array().cloned())
        });
        Self {
            path: fields.first("act").unwrap_or_default().to_owned(),
            error: response.err(),
            values: form::values(fields),
            labels: with_prefix(form::LABEL),
            originals: with_prefix(form::ORIGINAL),
            results: results.unwrap_or_default(),
        }
    }

    /// Returns the id and the text of the question with which the API has answered.
    pub(crate) fn question(&self) -> Option<(String, String)> {
        let error = self.error.as_ref()?;
        Some((error.question.clone()?, error.message.clone()))
    }

    /// Returns the error, unless it is a question, which the form itself shows.
    pub(crate) fn refusal(&self) -> Option<&ApiError> {
        self.error.as_ref().filter(|error| error.question.is_none())
    }
}
