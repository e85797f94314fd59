//! The rules for responses that all receivers have in common.

use crate::{Outcome, Verdict, endpoint::Endpoint};
use bytes::Bytes;
use http::Response;
use jiff::Timestamp;
use opsdeck_api::phrase;
use opsdeck_outgoing::pacing::retry_after;

/// Accepts 2xx, and retries 408, 429 and 5xx. `credential` is the setting to check after a 401.
pub(crate) fn judge(response: &Response<Bytes>, endpoint: &Endpoint, credential: &str, now: Timestamp) -> Outcome {
    let status = response.status();
    let body = endpoint.secrets.redact(&String::from_utf8_lossy(response.body()));
    // The start of an error page says nothing.
    let text = if body.is_empty() || body.starts_with('<') {
        status.canonical_reason().unwrap_or_default()
    } else {
        &body
    };
    let outcome = Outcome {
        verdict: match status.as_u16() {
            200..=299 => Verdict::Accepted { reference: None },
            408 | 429 | 500.. => retry(response, now),
            _ => Verdict::Refused,
        },
        answer: phrase!("{} {text}", status.as_u16()).trim_end(),
    };
    let url = endpoint.key;
    match status.as_u16() {
        300..=399 => outcome.with_hint(phrase!("Opsdeck follows no redirect. Set {url} to the final address")),
        401 | 403 => outcome.with_hint(phrase!("Check {credential}")),
        404 | 410 => outcome.with_hint(phrase!("Check {url}")),
        _ => outcome,
    }
}

/// Asks for another attempt after the time in `Retry-After`.
pub(crate) fn retry(response: &Response<Bytes>, now: Timestamp) -> Verdict {
    Verdict::Retry {
        after: retry_after(response.headers(), now),
    }
}
