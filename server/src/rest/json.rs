//! Extractor for JSON request bodies.

use super::{Error, request::ApiRequest};
use crate::state::AppState;
use axum::{
    body::Bytes,
    extract::{FromRequest, Request},
};
use opsdeck_api::{Phrase, phrase};
use opsdeck_domain::formats::text::printable;
use serde::de::DeserializeOwned;
use serde_json::{Map, Value};

/// Longest text that a person can add to an object, such as the reason of a vote.
const MAX_TEXT_CHARS: usize = 4096;

/// Like [`axum::Json`], but as lenient as upstream: the content type is ignored, an empty body
/// counts as `{}`, and members that are `null` count as missing.
#[derive(Debug)]
pub(super) struct Json<T>(pub T);

// === impl Json ===

impl<T: DeserializeOwned> FromRequest<AppState> for Json<T> {
    type Rejection = Error;

    async fn from_request(request: Request, app: &AppState) -> Result<Self, Error> {
        let body = Bytes::from_request(request, app).await.map_err(Error::internal)?;
        parse(&body).map(Self)
    }
}

// === impl ApiRequest ===

impl ApiRequest {
    /// Returns the member `reason` without the credentials of a namespace. The caller's role must
    /// be checked first, because the result confirms a guess.
    pub(super) fn masked_reason(&self, text: Option<&str>, namespace: &str) -> Result<String, Error> {
        let mut reason = reason(text)?;
        self.app.credentials(namespace).mask_repeats(&mut reason);
        Ok(reason)
    }

    /// Returns the default for an invalid body and adds a warning to the response. Some upstream
    /// routes ignore invalid bodies.
    pub(super) fn ignore_invalid<T: Default>(&self, body: Result<Json<T>, Error>) -> T {
        match body {
            Ok(Json(body)) => body,
            Err(error) => {
                self.params.warn_ignored("the body", error.message());
                T::default()
            }
        }
    }
}

/// Returns an error if a text of the body is too long.
pub(super) fn check_length(field: &str, text: &str) -> Result<(), Error> {
    match text.chars().count() {
        ..=MAX_TEXT_CHARS => Ok(()),
        length => {
            let message = phrase!("{field} is too long: {length} characters, maximum {MAX_TEXT_CHARS}");
            Err(Error::invalid(field, message))
        }
    }
}

/// Returns the member `reason` without control characters, which a terminal would interpret.
pub(super) fn reason(text: Option<&str>) -> Result<String, Error> {
    let text = text.unwrap_or_default().trim();
    check_length("reason", text)?;
    Ok(printable(text).trim().to_owned())
}

fn parse<T: DeserializeOwned>(body: &[u8]) -> Result<T, Error> {
    serde_path_to_error::deserialize(&without_nulls(body)?).map_err(|error| invalid_field(&error))
}

fn without_nulls(body: &[u8]) -> Result<Value, Error> {
    let mut members = match serde_json::from_slice(body) {
        _ if body.trim_ascii().is_empty() => Map::new(),
        Ok(Value::Null) => Map::new(),
        Ok(Value::Object(members)) => members,
        Ok(_) => return Err(invalid("body", "expected a JSON object")),
        Err(error) => return Err(invalid("body", Phrase::verbatim(error))),
    };
    members.retain(|_, value| !value.is_null());
    Ok(Value::Object(members))
}

fn invalid_field(error: &serde_path_to_error::Error<serde_json::Error>) -> Error {
    let (field, cause) = (error.path().to_string(), error.inner().to_string());
    if cause.starts_with("unknown field") || cause.starts_with("missing field") {
        return invalid(&field, Phrase::verbatim(cause));
    }
    // The error of serde contains the value, which may be a secret.
    if let Some((_, variants)) = cause.rsplit_once("`, expected ")
        && cause.starts_with("unknown variant")
    {
        return invalid(&field, phrase!("{field} must be {variants}"));
    }
    invalid(&field, phrase!("{field} has the wrong type, see the API reference"))
}

fn invalid(field: &str, message: impl Into<Phrase>) -> Error {
    Error::invalid(field, phrase!("invalid request body: {}", message.into()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use opsdeck_api::request::{BulkBody, FeedbackBody, SessionBody, SnoozeBody, VoteBody};

    fn error<T: DeserializeOwned + std::fmt::Debug>(body: &str) -> String {
        parse::<T>(body.as_bytes()).unwrap_err().message().to_owned()
    }

    #[test]
    fn empty_body_is_empty_object() {
        for body in ["", " \n", "null", "{}", r#"{"remember":null}"#, r#"{"other":[1,{}]}"#] {
            let body = parse::<SessionBody>(body.as_bytes());
            assert_eq!(body.unwrap().remember, None);
        }
    }

    #[test]
    fn last_duplicate_member_wins() {
        let body = parse::<SnoozeBody>(br#"{"duration":"1h","duration":"2h"}"#).unwrap();
        assert_eq!(body.duration, "2h");
    }

    #[test]
    fn error_names_field_without_its_value() {
        assert_eq!(
            error::<BulkBody>(r#"{"action":"resolve","items":[{"name":12345}]}"#),
            "invalid request body: items[0].name has the wrong type, see the API reference"
        );
    }

    #[test]
    fn missing_members_are_empty() {
        assert_eq!(parse::<VoteBody>(b"{}").unwrap().approver, None);
        assert_eq!(parse::<FeedbackBody>(b"{}").unwrap().remediation_accuracy, 0);
        let body = parse::<BulkBody>(br#"{"items":[{}]}"#).unwrap();
        assert_eq!(body.items.unwrap()[0].name, "");
    }

    #[test]
    fn other_json_is_rejected() {
        for body in ["[]", "1", "\"1h\"", "{", r#"{"duration":"1h"} x"#, "\u{feff}{}"] {
            assert!(
                error::<SnoozeBody>(body).starts_with("invalid request body: "),
                "{body}"
            );
        }
    }
}
