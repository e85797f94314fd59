//! Reads the responses of the query API.

use crate::masking;
use opsdeck_api::{Phrase, phrase};
use serde::{Deserialize, de::DeserializeOwned};
use std::{collections::BTreeMap, num::ParseFloatError};

const MAX_REASON_CHARS: usize = 300;

#[derive(Deserialize)]
struct Envelope<T> {
    data: Option<T>,
    /// Google sends an object with a `message`.
    error: Option<serde_json::Value>,
    /// The reason in a response of the Kubernetes API server.
    message: Option<String>,
    warnings: Option<Vec<String>>,
    /// VictoriaMetrics sets this field instead of a warning.
    #[serde(default, rename = "isPartial")]
    is_partial: bool,
}

/// The result of a range query.
#[derive(Debug, Deserialize)]
pub struct Matrix {
    pub result: Vec<RangeSeries>,
}

#[derive(Debug, Deserialize)]
pub struct RangeSeries {
    pub(super) metric: BTreeMap<String, String>,
    /// Unix times with their values.
    #[serde(default)]
    pub(super) values: Vec<(f64, Sample)>,
}

#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(try_from = "String")]
pub(super) struct Sample(pub f64);

impl TryFrom<String> for Sample {
    type Error = ParseFloatError;

    fn try_from(text: String) -> Result<Self, ParseFloatError> {
        text.parse().map(Self)
    }
}

impl RangeSeries {
    /// Returns the value of the first of these labels that the series has.
    pub(super) fn label(&self, names: &[&str]) -> Option<&str> {
        names.iter().find_map(|name| self.metric.get(*name)).map(String::as_str)
    }
}

/// Returns the data of a complete answer, or the reason why there is none.
pub fn data<T: DeserializeOwned>(status: u16, body: &[u8]) -> Result<T, Phrase> {
    let Ok(envelope) = serde_json::from_slice::<Envelope<T>>(body) else {
        return Err(unexpected(status, str::from_utf8(body).ok()));
    };
    if let Some(error) = envelope.error {
        let error = error.get("message").unwrap_or(&error).as_str().unwrap_or_default();
        let reason = one_line(error);
        return Err(phrase!("Prometheus refuses the query: {reason}{:tr}", advice(status)));
    }
    // Remarks about the query start with "PromQL". Other warnings come from a store that has
    // failed.
    let mut warnings = envelope.warnings.into_iter().flatten();
    let lost = warnings.find(|warning| !warning.starts_with("PromQL "));
    if lost.is_some() || envelope.is_partial {
        let reason = one_line(lost.as_deref().unwrap_or("isPartial"));
        return Err(phrase!(
            "The answer of Prometheus is partial, and is not used: {reason}"
        ));
    }
    let data = envelope.data.filter(|_| status == 200);
    data.ok_or_else(|| unexpected(status, envelope.message.as_deref()))
}

fn unexpected(status: u16, reason: Option<&str>) -> Phrase {
    let is_helpful = |text: &&str| status >= 400 && !text.is_empty() && !text.starts_with('<');
    let failed = phrase!("The request has failed with the status {status}");
    match reason.map(str::trim).filter(is_helpful) {
        // The API server gets neither the token nor the tenant.
        Some(reason) if reason.contains("services/proxy") => phrase!("{failed}: {}", one_line(reason)),
        Some(reason) => phrase!("{failed}: {}{:tr}", one_line(reason), advice(status)),
        None if !advice(status).is_empty() => phrase!("{failed}{:tr}", advice(status)),
        None => phrase!(
            "The response with the status {status} is not that of Prometheus. Check the path and the credentials in \
             --prometheus-url."
        ),
    }
}

fn advice(status: u16) -> &'static str {
    match status {
        401 | 403 => " (check --prometheus-token-file and --prometheus-tenant)",
        404 => " (check the path in --prometheus-url)",
        _ => "",
    }
}

fn one_line(text: &str) -> String {
    let masked = masking::text(text.lines().next().unwrap_or_default());
    masked.chars().take(MAX_REASON_CHARS).collect()
}
