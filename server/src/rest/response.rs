//! JSON responses, conditional requests and warnings.

use super::{Error, freshness::Freshness, request::ApiRequest};
use crate::http::headers::add_warning;
use axum::{
    body::Body,
    response::{IntoResponse as _, Response},
};
use bytes::Bytes;
use http::{HeaderValue, StatusCode, header};
use jiff::Timestamp;
use opsdeck_resources::Kind;
use opsdeck_store::{catalog::Snapshot, json};
use serde::Serialize;
use std::hash::{DefaultHasher, Hash as _, Hasher as _};

const JSON: HeaderValue = HeaderValue::from_static("application/json; charset=utf-8");

// === impl ApiRequest ===

impl ApiRequest {
    /// Returns the value as one line of JSON, translated and with credentials masked.
    pub(super) fn json<T: Serialize>(&self, value: &T) -> Result<Response, Error> {
        self.translated(|| untranslated_json(value))
    }

    /// Returns 304 if the client has the current response, otherwise the result of `render`.
    ///
    /// The entity tag depends on the revisions of `kinds`, the URL and the caller's roles. Changes
    /// outside the caller's namespaces do not count.
    pub(super) fn conditional(
        &self,
        kinds: &[Kind],
        render: impl FnOnce(&Snapshot) -> Result<Response, Error>,
    ) -> Result<Response, Error> {
        self.conditional_until(kinds, |_| None, render)
    }

    /// Like [`Self::conditional`], for responses that change without a write. `next_change` returns
    /// the time of the next such change, which becomes a part of the entity tag.
    pub(super) fn conditional_until(
        &self,
        kinds: &[Kind],
        next_change: impl FnOnce(&Snapshot) -> Option<Timestamp>,
        render: impl FnOnce(&Snapshot) -> Result<Response, Error>,
    ) -> Result<Response, Error> {
        let freshness = Freshness::of(kinds, &*self.app.source)?;
        let snapshot = self.snapshot();
        let tag = self.entity_tag(kinds, &snapshot, next_change(&snapshot));
        let mut response = if matches_entity_tag(self.if_none_match.as_ref(), &tag) {
            StatusCode::NOT_MODIFIED.into_response()
        } else {
            render(&snapshot)?
        };
        response.headers_mut().insert(header::ETAG, tag);
        Ok(freshness.add_headers(self.with_warnings(response)))
    }

    fn entity_tag(&self, kinds: &[Kind], snapshot: &Snapshot, next_change: Option<Timestamp>) -> HeaderValue {
        let mut hasher = DefaultHasher::new();
        for kind in kinds {
            snapshot.revision_of(*kind).hash(&mut hasher);
        }
        // The item of a request has parts of its fix that are not in its row.
        if kinds.contains(&Kind::ApprovalRequest) && !self.app.fixes.plans(snapshot).is_empty() {
            snapshot.revision_of(Kind::RemediationPlan).hash(&mut hasher);
        }
        (self.caller.role_name(), &self.caller.grants).hash(&mut hasher);
        (next_change, &self.target, self.wants_csv).hash(&mut hasher);
        let tag = format!("W/\"{:08x}-{:016x}\"", snapshot.epoch(), hasher.finish());
        HeaderValue::try_from(tag).expect("hexadecimal digits are valid in a header")
    }

    /// Adds a warning for each query parameter that was ignored.
    pub(super) fn with_warnings(&self, mut response: Response) -> Response {
        for warning in self.params.warnings() {
            add_warning(response.headers_mut(), &warning);
        }
        response
    }
}

/// Returns whether an `If-None-Match` header contains the entity tag.
pub(super) fn matches_entity_tag(if_none_match: Option<&HeaderValue>, tag: &HeaderValue) -> bool {
    let Some(tags) = if_none_match.and_then(|value| value.to_str().ok()) else {
        return false;
    };
    tags.trim() == "*" || tags.split(',').any(|candidate| candidate.trim() == *tag)
}

/// Like [`ApiRequest::json`], for the routes of other programs.
pub(super) fn untranslated_json<T: Serialize>(value: &T) -> Result<Response, Error> {
    let mut body = json::to_masked_bytes(value);
    body.push(b'\n');
    Ok(json_bytes(body))
}

/// Returns a body that is JSON already.
pub(super) fn json_bytes(body: impl Into<Bytes>) -> Response {
    ([(header::CONTENT_TYPE, JSON)], Body::from(body.into())).into_response()
}
