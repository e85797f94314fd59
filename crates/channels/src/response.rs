//! The rules for responses that all receivers have in common.

use crate::{Outcome, Verdict, endpoint::Endpoint};
use bytes::Bytes;
use http::{Response, header};
use jiff::{Timestamp, fmt::rfc2822::DateTimeParser};
use std::time::Duration;

const MAX_RETRY_AFTER: Duration = Duration::from_secs(3600);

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
        answer: format!("{} {text}", status.as_u16()).trim_end().to_owned(),
    };
    let url = endpoint.key;
    match status.as_u16() {
        300..=399 => outcome.with_hint(&format!("Opsdeck follows no redirect. Set {url} to the final address")),
        401 | 403 => outcome.with_hint(&format!("Check {credential}")),
        404 | 410 => outcome.with_hint(&format!("Check {url}")),
        _ => outcome,
    }
}

/// Asks for another attempt after the time in `Retry-After`, which is in seconds or a date.
pub(crate) fn retry(response: &Response<Bytes>, now: Timestamp) -> Verdict {
    let parse = |text: &str| match text.parse() {
        Ok(seconds) => Some(Duration::from_secs(seconds)),
        Err(_) => {
            let date = DateTimeParser::new().parse_timestamp(text).ok()?;
            date.duration_since(now).try_into().ok()
        }
    };
    let value = response.headers().get(header::RETRY_AFTER);
    let after = value.and_then(|value| parse(value.to_str().ok()?));
    // A pause of zero would repeat the request without any backoff.
    let after = after.filter(|after| !after.is_zero());
    Verdict::Retry {
        after: after.map(|after| after.min(MAX_RETRY_AFTER)),
    }
}
