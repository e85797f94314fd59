//! The checked specification of an objective: the windows to measure, and its alerts.

use super::{query, status::UNMEASURED, tenant};
use crate::formats::duration;
use jiff::SignedDuration;
use opsdeck_api::{Phrase, Phrased, phrase};
use opsdeck_resources::{ServiceLevelObjectiveSpec, Severity, service_level_objective::BurnRateWindow};
use std::collections::{BTreeMap, BTreeSet};

/// The windows of the burn rates in the status.
pub(super) const STATUS_HOURS: [i64; 4] = [1, 6, 24, 72];
/// The pairs that are worth a page: 2 % of a budget of 30 days in an hour, and 5 % in six hours.
const DEFAULT_ALERTS: [(&str, &str, f64, Severity); 2] = [
    ("5m", "1h", 14.4, Severity::Critical),
    ("30m", "6h", 6.0, Severity::High),
];
/// Each alert needs two queries.
const MAX_ALERTS: usize = 8;
const MIN_INTERVAL: SignedDuration = SignedDuration::from_secs(5);
pub const MAX_INTERVAL: SignedDuration = SignedDuration::from_mins(1);

/// The share of good events in each window.
pub type Readings = BTreeMap<SignedDuration, f64>;

#[derive(Clone, Debug)]
pub struct Plan {
    /// False if the objective is computed from incidents.
    pub uses_query: bool,
    /// The only namespace whose series the query may read.
    pub limit: Option<String>,
    /// The limit can change the result of the query.
    pub(super) is_narrowed: bool,
    pub(super) window: SignedDuration,
    /// The allowed share of bad events.
    pub(super) budget: f64,
    pub(super) alerts: Vec<Alert>,
}

#[derive(Clone, Debug)]
pub(super) struct Alert {
    /// Such as `5m/1h`.
    pub name: String,
    /// The short window, then the long one.
    pub windows: [SignedDuration; 2],
    pub threshold: f64,
    pub severity: Severity,
}

#[derive(Clone, Debug)]
pub struct Measurement {
    pub plan: Plan,
    pub readings: Readings,
    /// The reason why `readings` lacks windows of the plan.
    pub failure: Option<Failure>,
}

/// The reason why an objective has no value.
#[derive(Clone, Debug, Eq, PartialEq, Phrased, thiserror::Error)]
pub enum Failure {
    #[error("The objective has `enabled: false`.")]
    Disabled,
    #[error("{0}")]
    InvalidSpec(Phrase),
    #[error("{0}")]
    NoData(Phrase),
    #[error("{0}")]
    Query(Phrase),
}

impl Failure {
    /// Returns the reason of the condition.
    pub(super) fn reason(&self) -> &'static str {
        match self {
            Self::Disabled => "Disabled",
            Self::InvalidSpec(_) => "InvalidSpec",
            Self::NoData(_) => "NoData",
            Self::Query(_) => "SLICalculationFailed",
        }
    }
}

impl Plan {
    pub fn new(spec: &ServiceLevelObjectiveSpec, has_prometheus: bool) -> Result<Self, Failure> {
        if !spec.enabled {
            return Err(Failure::Disabled);
        }
        let target = spec.target.percentage;
        if target <= 0.0 || target > 100.0 {
            return invalid(phrase!(
                "target.percentage {target} is not above 0 and at most 100. Example: 99.9"
            ));
        }
        let uses_query = has_prometheus && !spec.indicator.prometheus_query.trim().is_empty();
        let mut alerts: Vec<_> = (spec.alert_policy.iter())
            .flat_map(|policy| policy.burn_rate_windows.clone())
            .collect();
        if alerts.len() > MAX_ALERTS {
            return invalid(phrase!(
                "burnRateWindows has more than {MAX_ALERTS} entries. Remove some."
            ));
        }
        // A value from incidents would only repeat the incidents that it comes from.
        if alerts.is_empty() && uses_query {
            alerts.extend(DEFAULT_ALERTS.map(|(short, long, threshold, severity)| BurnRateWindow {
                short_window: short.into(),
                long_window: long.into(),
                burn_rate_threshold: threshold,
                severity,
            }));
        }
        Ok(Self {
            uses_query,
            limit: None,
            is_narrowed: false,
            window: window("target.window", &spec.target.window)?,
            budget: 1.0 - target / 100.0,
            alerts: alerts.iter().map(Alert::new).collect::<Result<_, _>>()?,
        })
    }

    pub fn limit_to(&mut self, namespace: &str, spec: &ServiceLevelObjectiveSpec) {
        let limited = tenant::limit(&query::for_window(&spec.indicator, self.window), namespace);
        (self.limit, self.is_narrowed) = (Some(namespace.to_owned()), !matches!(limited, Ok((_, false))));
    }

    /// Returns the windows to measure, shortest first.
    pub fn windows(&self) -> BTreeSet<SignedDuration> {
        let of_alerts = self.alerts.iter().flat_map(|alert| alert.windows);
        let of_status = STATUS_HOURS.map(SignedDuration::from_hours);
        of_alerts.chain(of_status).chain([self.window]).collect()
    }

    /// Returns the time between two measurements.
    pub fn interval(&self) -> SignedDuration {
        let shortest = self.windows().first().copied().unwrap_or(self.window);
        (shortest / 5).clamp(MIN_INTERVAL, MAX_INTERVAL)
    }
}

impl Alert {
    fn new(spec: &BurnRateWindow) -> Result<Self, Failure> {
        let threshold = spec.burn_rate_threshold;
        if threshold <= 0.0 {
            return invalid(phrase!("burnRateThreshold {threshold} is not above 0. Example: 14.4"));
        }
        Ok(Self {
            name: format!("{}/{}", spec.short_window, spec.long_window),
            windows: [
                window("shortWindow", &spec.short_window)?,
                window("longWindow", &spec.long_window)?,
            ],
            threshold,
            severity: spec.severity.clone(),
        })
    }
}

impl Measurement {
    /// Returns a measurement that has every window of the plan.
    pub fn complete(plan: Plan, readings: Readings) -> Self {
        Self {
            plan,
            readings,
            failure: None,
        }
    }

    /// Returns whether the readings tell if the alert with this name is active. An alert needs only
    /// its own windows, so that a query over 30 days that fails does not hide a fast burn.
    pub fn decides(&self, alert: &str) -> bool {
        if alert == UNMEASURED {
            return self.is_cut_off() || !self.readings.is_empty();
        }
        let has_readings = |rule: &Alert| rule.windows.iter().all(|window| self.readings.contains_key(window));
        self.failure.is_none() || (self.plan.alerts.iter()).any(|rule| rule.name == alert && has_readings(rule))
    }

    /// Returns whether Prometheus works, and the limit can be the reason for the lack of any value.
    pub(super) fn is_cut_off(&self) -> bool {
        self.plan.is_narrowed && self.readings.is_empty() && !matches!(self.failure, Some(Failure::Query(_)))
    }

    pub(super) fn good(&self, window: SignedDuration) -> f64 {
        self.readings.get(&window).copied().unwrap_or_default()
    }

    /// Returns 0 for a target of 100 %, which has no budget to burn.
    pub(super) fn burn_rate(&self, window: SignedDuration) -> f64 {
        if self.plan.budget > 0.0 {
            // A value that is exactly at a limit must not miss it by a rounding error.
            ((1.0 - self.good(window)) / self.plan.budget * 1e6).round() / 1e6
        } else {
            0.0
        }
    }

    pub(super) fn remaining(&self) -> f64 {
        (1.0 - self.consumed()).max(0.0)
    }

    /// Returns the used share of the budget, which can exceed 1.
    pub(super) fn consumed(&self) -> f64 {
        let has_failed_without_budget = self.plan.budget <= 0.0 && self.good(self.plan.window) < 1.0;
        self.burn_rate(self.plan.window) + f64::from(has_failed_without_budget)
    }
}

pub(super) fn parse_window(text: &str) -> Option<SignedDuration> {
    let seconds = duration::parse_typed(text).ok()?.as_secs();
    (seconds > 0).then(|| SignedDuration::from_secs(seconds))
}

fn window(field: &str, text: &str) -> Result<SignedDuration, Failure> {
    let message = || phrase!("{field} {text:?} is not a duration of 1s or more. Examples: 5m, 6h, 30d");
    parse_window(text).ok_or_else(|| Failure::InvalidSpec(message()))
}

fn invalid<T>(message: Phrase) -> Result<T, Failure> {
    Err(Failure::InvalidSpec(message))
}
