//! Turns the query of an objective into PromQL for one window, and reads the response.

use super::plan::Failure;
use crate::{formats::duration, monitoring::prometheus::response};
use jiff::SignedDuration;
use opsdeck_api::phrase;
use opsdeck_resources::{service_level_objective::Indicator, vocabulary::IndicatorType};
use regex::{NoExpand, Regex};
use serde_json::Value;
use std::sync::LazyLock;

/// `$window` or `${window}`, and `{{.window}}` as in Sloth.
static PLACEHOLDER: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"\$window\b|\$\{window\}|\{\{\s*\.window\s*\}\}").expect("a valid pattern"));

const SAMPLES_PER_WINDOW: i64 = 60;
/// A longer step would skip events of a query with the usual `rate(…[5m])`.
const MAX_STEP_SECONDS: i64 = 300;
/// Two counters are not scraped at the same moment, so their ratio can be a little above 1.
const TOLERANCE: f64 = 0.001;

/// Returns the instant query for a window.
pub fn for_window(indicator: &Indicator, window: SignedDuration) -> String {
    let query = indicator.prometheus_query.trim();
    let seconds = window.as_secs();
    let step = (seconds / SAMPLES_PER_WINDOW).clamp(1, MAX_STEP_SECONDS);
    let with_range = |range: &str| PLACEHOLDER.replace_all(query, NoExpand(range)).into_owned();
    // The comparison drops the NaN of moments without events. The line break ends a comment.
    let numbers = format!("({}\n) > -Inf", with_range("5m"));
    let is_quantile = indicator.kind == IndicatorType::Latency && query.contains("quantile");
    let samples = match indicator.latency_threshold_ms {
        limit @ 1.. if is_quantile => format!("({numbers}) <= bool {}", limit as f64 / 1000.0),
        _ if PLACEHOLDER.is_match(query) => return with_range(&format!("{seconds}s")),
        _ => numbers,
    };
    // A subquery samples at multiples of its step, so it misses a new metric for up to one step.
    format!("avg_over_time(({samples})[{seconds}s:{step}s]) or {samples}")
}

/// Returns the share of good events from a response of `/api/v1/query`.
pub fn read(indicator: &Indicator, window: SignedDuration, status: u16, body: &[u8]) -> Result<f64, Failure> {
    let data: Value = response::data(status, body).map_err(Failure::Query)?;
    let sample = match (
        data["resultType"].as_str(),
        data["result"].as_array().map(Vec::as_slice),
    ) {
        (Some("scalar"), _) => &data["result"],
        (Some("vector"), Some([])) => &Value::Null,
        (Some("vector"), Some([series])) => &series["value"],
        (Some("vector"), Some(all)) => {
            let count = all.len();
            let message = phrase!("The query returns {count} series. Combine them into one, for example with sum().");
            return Err(Failure::Query(message));
        }
        (other, _) => {
            let other = other.unwrap_or("result without a type");
            let message = phrase!("The query returns a {other}. It must return one number.");
            return Err(Failure::Query(message));
        }
    };
    let value = sample[1].as_str().and_then(|text| text.parse::<f64>().ok());
    let Some(value) = value.filter(|value| !value.is_nan()) else {
        return Err(Failure::NoData(phrase!(
            "The query has no data for the last {}. Check that its metrics exist and that the service has traffic.",
            duration::format(window)
        )));
    };
    if !(-TOLERANCE..=1.0 + TOLERANCE).contains(&value) {
        let message = phrase!("The query returns {value}. It must return a share from 0 to 1, such as good / all.");
        return Err(Failure::Query(message));
    }
    let share = value.clamp(0.0, 1.0);
    Ok(if indicator.kind == IndicatorType::ErrorRate {
        1.0 - share
    } else {
        share
    })
}
