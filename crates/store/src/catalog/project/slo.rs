//! List item and error budget of SLOs.

use super::{Context, Project, Projection};
use opsdeck_api::slo::{SloBudget, SloItem};
use opsdeck_domain::{monitoring::slo, storage::wire};
use opsdeck_resources::ServiceLevelObjective;

pub fn slo_item(objective: &ServiceLevelObjective) -> SloItem {
    let (meta, spec) = (&objective.metadata, &objective.spec);
    let status = objective.status.clone().unwrap_or_default();
    let figures = slo::figures(objective);
    SloItem {
        name: wire::name(meta),
        namespace: wire::namespace(meta),
        service: spec.service_name.clone(),
        sli: spec.indicator.kind.to_string(),
        target: spec.target.percentage.into(),
        window: spec.target.window.clone(),
        current_value: figures.current_value.into(),
        error_budget_total: figures.error_budget_total.into(),
        error_budget_used: figures.error_budget_used.into(),
        error_budget_remaining: figures.error_budget_remaining.into(),
        burn_rate_1h: status.burn_rate_1h.into(),
        burn_rate_6h: status.burn_rate_6h.into(),
        burn_rate_24h: status.burn_rate_24h.into(),
        burn_rate_72h: status.burn_rate_72h.into(),
        budget_history: slo::budget_history(objective),
        active_alerts: status.active_alerts.len() as u64,
        state: slo::state(objective).to_owned(),
        message: slo::missing_value(objective)
            .map(|condition| condition.message.clone())
            .unwrap_or_default(),
        source: slo::status::source(objective)
            .map(|condition| condition.message.clone())
            .unwrap_or_default(),
        creation_timestamp: wire::created(meta),
    }
}

pub fn slo_budget(objective: &ServiceLevelObjective) -> SloBudget {
    let figures = slo::figures(objective);
    let last_hour = objective.status.as_ref().map_or(0.0, |status| status.burn_rate_1h);
    SloBudget {
        name: wire::name(&objective.metadata),
        target: objective.spec.target.percentage.into(),
        current_value: figures.current_value.into(),
        error_budget_total: figures.error_budget_total.into(),
        error_budget_used: figures.error_budget_used.into(),
        error_budget_remaining: figures.error_budget_remaining.into(),
        burn_rate: last_hour.into(),
        window: objective.spec.target.window.clone(),
        state: slo::state(objective).to_owned(),
    }
}

impl Project for ServiceLevelObjective {
    fn project(&self, _context: &Context<'_>) -> Projection {
        let item = slo_item(self);
        let urgency = match &*item.state {
            "Breached" => 0,
            "AtRisk" => 1,
            "" => 2,
            _ => 3,
        };
        Projection::of(&item)
            .text([&*item.service, &item.sli, &self.spec.description])
            .urgency(urgency)
    }
}

#[cfg(test)]
mod tests {
    use super::{slo_budget, slo_item};
    use opsdeck_testkit::fixtures::{noon, objective};
    use serde_json::json;

    #[test]
    fn slo_without_status_is_zero() {
        assert_eq!(
            serde_json::to_value(slo_item(&objective())).unwrap(),
            json!({
                "name": "checkout-availability", "namespace": "shop", "target": 0, "currentValue": 0,
                "errorBudgetTotal": 0, "errorBudgetUsed": 0, "errorBudgetRemaining": 0,
                "burnRate1h": 0, "burnRate6h": 0, "burnRate24h": 0, "burnRate72h": 0,
                "activeAlerts": 0, "state": "", "creationTimestamp": "2026-09-23T12:00:00Z",
            })
        );
    }

    #[test]
    fn units_match_upstream() {
        let objective = objective().with_error_budget(0.8).alerting().with(|objective| {
            objective.spec.service_name = "checkout".into();
            objective.spec.target.percentage = 99.9;
            objective.spec.target.window = "30d".into();
            let status = objective.status.get_or_insert_default();
            status.current_value = 0.9998;
            status.error_budget_total = 0.001;
            status.error_budget_consumed_percentage = 20.0;
            status.burn_rate_1h = 1.5;
            status.last_calculated_at = Some(noon());
        });
        let budget = json!({
            "name": "checkout-availability", "target": 99.9, "currentValue": 99.98, "errorBudgetTotal": 0.001,
            "errorBudgetUsed": 0.0002, "errorBudgetRemaining": 80, "burnRate": 1.5, "window": "30d", "state": "AtRisk",
        });
        assert_eq!(serde_json::to_value(slo_budget(&objective)).unwrap(), budget);
        let item = serde_json::to_value(slo_item(&objective)).unwrap();
        for member in [
            "currentValue",
            "errorBudgetUsed",
            "errorBudgetRemaining",
            "target",
            "window",
            "state",
        ] {
            assert_eq!(item[member], budget[member], "{member}");
        }
        assert_eq!((&item["burnRate1h"], &item["activeAlerts"]), (&json!(1.5), &json!(1)));
    }
}
