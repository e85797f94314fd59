use super::Objectives;
use crate::testing::{Harness, issue, object};
use opsdeck_api::controller::ControllerState;
use opsdeck_domain::incidents::record::status::is_open;
use opsdeck_resources::{Issue, Kind, ServiceLevelObjective, Typed as _, Verb};
use opsdeck_testkit::fixtures::noon;
use serde_json::json;

/// Starts the controller with a service that is down from noon on, and has a budget of 86 seconds.
async fn start() -> Harness {
    let spec = json!({
        "enabled": true, "serviceName": "checkout", "indicator": {"type": "availability"},
        "target": {"percentage": 99.9, "window": "24h"}, "alertPolicy": {"pageOnBudgetExhausted": true},
    });
    let objective = object(Kind::ServiceLevelObjective, "uptime", spec);
    let mut harness = Harness::new(vec![objective, issue("down", "high", noon())]).await;
    harness.start(Objectives::default());
    harness.run_for(1).await;
    harness
}

/// Returns the second after noon of the stored measurement, and whether it meets the target.
fn measured(harness: &Harness) -> (i64, bool) {
    let status = harness.get::<ServiceLevelObjective>("uptime").status.clone().unwrap();
    let at = status.last_calculated_at.unwrap();
    (at.duration_since(noon()).as_secs(), status.target_met)
}

fn open_alerts(harness: &Harness) -> usize {
    let snapshot = harness.catalog.snapshot();
    let issues = snapshot.objects::<Issue>();
    issues.filter(|issue| issue.name() != "down" && is_open(issue)).count()
}

#[tokio::test(start_paused = true)]
async fn objective_is_measured_each_minute() {
    let harness = start().await;
    for expected in [(0, true), (60, true), (120, false)] {
        assert_eq!(measured(&harness), expected);
        harness.run_for(60).await;
    }
}

#[tokio::test(start_paused = true)]
async fn new_target_is_measured_at_once() {
    let harness = start().await;
    harness.run_for(9).await;
    let stricter = Verb::Patch(json!({"spec": {"target": {"percentage": 99.999}}}));
    harness.write(Kind::ServiceLevelObjective, "uptime", stricter).await;
    (harness.wait_until(1, "the measurement", || measured(&harness) == (10, false))).await;
}

#[tokio::test(start_paused = true)]
async fn alert_survives_outage_and_ends_with_objective() {
    let harness = start().await;
    harness.set_faults(|faults| faults.is_down = true);
    harness.run_for(130).await;
    assert_eq!((open_alerts(&harness), harness.state()), (0, ControllerState::Failing));
    harness.set_faults(|faults| faults.is_down = false);
    harness.wait_until(6, "the alert", || open_alerts(&harness) == 1).await;
    harness.run_for(1).await;
    harness.write(Kind::ServiceLevelObjective, "uptime", Verb::Delete).await;
    harness.wait_until(1, "its end", || open_alerts(&harness) == 0).await;
}
