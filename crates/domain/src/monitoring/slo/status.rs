//! The status of an objective after a measurement.

use super::plan::{Failure, Measurement, STATUS_HOURS};
use crate::storage::{
    imported,
    object::{self, Conditions, READY, whole_second},
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::phrase;
use opsdeck_resources::{
    Condition, ServiceLevelObjective, ServiceLevelObjectiveStatus, Severity, service_level_objective::BurnRateAlert,
    vocabulary::MetricSource,
};

/// The name of the alert of `pageOnBudgetExhausted`, in the place of its windows.
pub(super) const BUDGET_EXHAUSTED: &str = "budget-exhausted";
/// The name of the alert of an objective that had values before its query was limited.
pub(super) const UNMEASURED: &str = "not-measured";
/// Condition of an objective whose query asks for more than its namespace.
pub const NARROWED: &str = "opsdeck.io/Narrowed";
pub const NARROWED_ADVICE: &str = "The query reads only series whose label namespace names the namespace of the \
    objective. Add that matcher to each selector, or list the namespace in prometheus.namespaces (--prometheus-namespaces).";
/// Condition that tells where the values come from. Only Opsdeck writes it.
const SOURCE: &str = "opsdeck.io/Source";
const SOURCE_SUPPORTED: &str = "MetricSourceSupported";
/// A smaller change of the budget is not worth a write of its own. A budget that hovers around 0
/// must also regain this share before it can open another incident.
const SIGNIFICANT_BUDGET: f64 = 0.01;

/// Returns whether the status of an objective in the embedded store was computed elsewhere. Older
/// releases have not marked their imports.
pub fn is_imported(objective: &ServiceLevelObjective) -> bool {
    let is_of_operator = |status: &ServiceLevelObjectiveStatus| {
        status.last_calculated_at.is_some() && object::find(&status.conditions, SOURCE).is_none()
    };
    imported::is_copy(objective) || objective.status.as_ref().is_some_and(is_of_operator)
}

/// A failure removes the values, so that nobody takes old ones for good ones. It keeps the alerts
/// that cannot be decided.
pub fn after(
    objective: &ServiceLevelObjective,
    result: &Result<Measurement, Failure>,
    now: Timestamp,
) -> ServiceLevelObjectiveStatus {
    let old = objective.status.clone().unwrap_or_default();
    let active_alerts = match result {
        Ok(measurement) => alerts(objective, measurement, &old.active_alerts, whole_second(now)),
        Err(Failure::Disabled) => Vec::new(),
        Err(_) => old.active_alerts,
    };
    let is_narrowed = result.as_ref().is_ok_and(|it| it.plan.is_narrowed);
    let result = result
        .as_ref()
        .and_then(|measurement| measurement.failure.as_ref().map_or(Ok(measurement), Err));
    let mut status = result.map_or_else(
        |_| Default::default(),
        |measurement| values(measurement, whole_second(now)),
    );
    status.active_alerts = active_alerts;
    status.conditions = old.conditions;
    let mut conditions = Conditions::new(&mut status.conditions, objective, now);
    match result {
        Ok(measurement) => {
            let reason = if status.target_met { "SLOMet" } else { "SLONotMet" };
            let message = phrase!(
                "{} with a target of {} %. {} of the error budget is left.",
                percent(status.current_value),
                objective.spec.target.percentage,
                percent(status.error_budget_remaining),
            );
            conditions.set(READY, status.target_met, reason, &message);
            describe_source(&mut conditions, objective, measurement.plan.uses_query);
        }
        Err(failure) => {
            conditions.set(READY, false, failure.reason(), failure.phrase());
            conditions.remove(SOURCE);
            conditions.remove(SOURCE_SUPPORTED);
        }
    }
    match is_narrowed {
        true => conditions.set(NARROWED, true, "LimitedToNamespace", NARROWED_ADVICE),
        false => conditions.remove(NARROWED),
    }
    status
}

/// Returns whether the new status must be stored at once.
pub fn differs_materially(old: &ServiceLevelObjectiveStatus, new: &ServiceLevelObjectiveStatus) -> bool {
    fn essence(status: &ServiceLevelObjectiveStatus) -> (Vec<(&str, i64)>, Vec<&str>) {
        let conditions = status.conditions.iter();
        let reasons = conditions.map(|condition| (&*condition.reason, condition.observed_generation));
        let alerts = status.active_alerts.iter().map(|alert| &*alert.window);
        (reasons.collect(), alerts.collect())
    }
    let budget_change = (old.error_budget_remaining - new.error_budget_remaining).abs();
    essence(old) != essence(new) || budget_change >= SIGNIFICANT_BUDGET
}

fn alerts(
    objective: &ServiceLevelObjective,
    measurement: &Measurement,
    old_alerts: &[BurnRateAlert],
    now: Timestamp,
) -> Vec<BurnRateAlert> {
    let old_alert = |name: &str| old_alerts.iter().find(|alert| alert.window == name);
    let alert = |name: &str, burn_rate, severity| BurnRateAlert {
        window: name.to_owned(),
        burn_rate,
        severity,
        fired_at: old_alert(name).and_then(|alert| alert.fired_at).or(Some(now)),
    };
    let mut active = old_alerts.to_vec();
    active.retain(|alert| !measurement.decides(&alert.window));
    for rule in (measurement.plan.alerts.iter()).filter(|rule| measurement.decides(&rule.name)) {
        let [short, long] = rule.windows.map(|window| measurement.burn_rate(window));
        if short.min(long) >= rule.threshold && active.iter().all(|other| other.window != rule.name) {
            active.push(alert(&rule.name, short, rule.severity.clone()));
        }
    }
    let had_values = objective.status.iter().any(|old| old.last_calculated_at.is_some());
    if measurement.is_cut_off() && (had_values || old_alert(UNMEASURED).is_some()) {
        // The message must reach those who would be paged for the objective.
        let severities = measurement.plan.alerts.iter().map(|rule| rule.severity.clone());
        active.extend(severities.min().map(|severity| alert(UNMEASURED, 0.0, severity)));
    }
    let pages = (objective.spec.alert_policy.iter()).any(|policy| policy.page_on_budget_exhausted);
    let (remaining, has_paged) = (measurement.remaining(), old_alert(BUDGET_EXHAUSTED).is_some());
    let is_exhausted = remaining <= 0.0 || (has_paged && remaining < SIGNIFICANT_BUDGET);
    if pages && is_exhausted && measurement.decides(BUDGET_EXHAUSTED) {
        let burn_rate = measurement.burn_rate(SignedDuration::from_hours(1));
        active.push(alert(BUDGET_EXHAUSTED, burn_rate, Severity::Critical));
    }
    active
}

fn values(measurement: &Measurement, now: Timestamp) -> ServiceLevelObjectiveStatus {
    let (plan, consumed, remaining) = (&measurement.plan, measurement.consumed(), measurement.remaining());
    let [burn_rate_1h, burn_rate_6h, burn_rate_24h, burn_rate_72h] =
        STATUS_HOURS.map(|hours| measurement.burn_rate(SignedDuration::from_hours(hours)));
    let current_value = measurement.good(plan.window);
    ServiceLevelObjectiveStatus {
        current_value,
        target_met: if plan.budget > 0.0 {
            consumed <= 1.0
        } else {
            current_value >= 1.0
        },
        error_budget_total: plan.budget,
        error_budget_remaining: remaining,
        error_budget_remaining_percentage: remaining * 100.0,
        error_budget_consumed_percentage: consumed * 100.0,
        burn_rate_1h,
        burn_rate_6h,
        burn_rate_24h,
        burn_rate_72h,
        last_calculated_at: Some(now),
        ..ServiceLevelObjectiveStatus::default()
    }
}

/// Returns the condition that tells where the values come from. None unless Opsdeck computes them.
pub fn source(objective: &ServiceLevelObjective) -> Option<&Condition> {
    let conditions = &objective.status.as_ref()?.conditions;
    let source = object::find(conditions, SOURCE)?;
    Some(object::find(conditions, SOURCE_SUPPORTED).unwrap_or(source))
}

fn describe_source(conditions: &mut Conditions<'_>, objective: &ServiceLevelObjective, uses_query: bool) {
    let indicator = &objective.spec.indicator;
    let missing = if uses_query {
        conditions.set(SOURCE, true, "Prometheus", "The values come from the query.");
        None
    } else {
        let message = "The values are the share of time without an incident of the service.";
        conditions.set(SOURCE, true, "Incidents", message);
        match indicator.prometheus_query.trim() {
            "" => (indicator.metric_source == MetricSource::Prometheus).then_some("indicator.prometheusQuery"),
            _ => Some("--prometheus-url or the chart value prometheus.url"),
        }
    };
    match missing {
        Some(setting) => {
            let message = phrase!("The values come from incidents, not from Prometheus. Set {setting:tr}.");
            conditions.set(SOURCE_SUPPORTED, false, "PrometheusNotEvaluated", &message);
        }
        None => conditions.remove(SOURCE_SUPPORTED),
    }
}

/// Formats a share with three decimals at most.
pub(super) fn percent(share: f64) -> String {
    format!("{} %", (share * 100_000.0).round() / 1000.0)
}
