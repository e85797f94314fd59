use super::world::{apply, minute};
use jiff::SignedDuration;
use opsdeck_domain::{
    incidents::{evidence::report, people::judgement},
    monitoring::slo::{
        self, downtime, incidents,
        plan::{Failure, Measurement, Plan},
        query, status,
    },
    storage::{imported, object::replace},
    views::metrics,
};
use opsdeck_resources::{AIInsight, Issue, IssueState, ServiceLevelObjective, Typed as _, Verb};
use opsdeck_testkit::fixtures::{self, incident};
use serde_json::{Value, json};

const HOUR: SignedDuration = SignedDuration::from_hours(1);

fn objective(changes: Value) -> ServiceLevelObjective {
    let spec = json!({
        "serviceName": "checkout", "enabled": true, "target": {"percentage": 99.9, "window": "30d"},
        "indicator": {"type": "availability", "metricSource": "prometheus", "prometheusQuery": "good / all"},
    });
    let objective = apply(&*fixtures::objective(), &Verb::Patch(json!({ "spec": spec })));
    apply(&objective, &Verb::Patch(json!({ "spec": changes })))
}

/// Returns a measurement with a burn rate for the windows of up to this many minutes, and 0.1 for
/// longer ones.
fn burning(objective: &ServiceLevelObjective, rate: f64, minutes: i64) -> Measurement {
    let plan = Plan::new(&objective.spec, true).unwrap();
    let good = |window: SignedDuration| 1.0 - 0.001 * if window.as_mins() <= minutes { rate } else { 0.1 };
    let readings = plan
        .windows()
        .into_iter()
        .map(|window| (window, good(window)))
        .collect();
    Measurement::complete(plan, readings)
}

fn store(objective: &mut ServiceLevelObjective, result: Result<Measurement, Failure>, minutes: i64) {
    let new = status::after(objective, &result, minute(minutes));
    if let Some(change) = replace(objective, objective.status.as_ref(), &new) {
        *objective = apply(objective, &change.verb);
    }
}

fn measure(objective: &mut ServiceLevelObjective, rate: f64, up_to: i64, minutes: i64) -> Vec<String> {
    store(objective, Ok(burning(objective, rate, up_to)), minutes);
    let alerts = &objective.status.as_ref().unwrap().active_alerts;
    alerts.iter().map(|alert| alert.window.clone()).collect()
}

fn open(objective: &ServiceLevelObjective, issues: &[&Issue]) -> Vec<opsdeck_resources::Change> {
    let measurement = burning(objective, 20.0, 60);
    let alerts = incidents::leading_alerts(objective, &measurement).into_iter();
    let writes = alerts.flat_map(|alert| incidents::open(objective, alert, &measurement, issues, minute(1)));
    writes.collect()
}

fn created<K: serde::de::DeserializeOwned>(change: &opsdeck_resources::Change) -> K {
    let Verb::Create(mut manifest) = change.verb.clone() else {
        panic!("not a create: {change:?}");
    };
    change.address.apply_to(&mut manifest);
    serde_json::from_value(manifest).unwrap()
}

#[test]
fn query_is_adapted_to_the_window() {
    let quantile = "histogram_quantile(0.95, rate(b[$window]))";
    for (indicator, expected) in [
        (
            json!({"prometheusQuery": "a[$window] / b[{{ .window }}]"}),
            "a[3600s] / b[3600s]",
        ),
        (
            json!({"prometheusQuery": "a / b # c"}),
            "avg_over_time(((a / b # c\n) > -Inf)[3600s:60s]) or (a / b # c\n) > -Inf",
        ),
        (
            json!({"type": "latency", "latencyThresholdMs": 800, "prometheusQuery": quantile}),
            "avg_over_time((((histogram_quantile(0.95, rate(b[5m]))\n) > -Inf) <= bool 0.8)[3600s:60s]) \
             or ((histogram_quantile(0.95, rate(b[5m]))\n) > -Inf) <= bool 0.8",
        ),
        (
            json!({"type": "latency", "latencyThresholdMs": 800, "prometheusQuery": "a[${window}]"}),
            "a[3600s]",
        ),
    ] {
        let indicator = objective(json!({ "indicator": indicator })).spec.indicator;
        assert_eq!(query::for_window(&indicator, HOUR), expected);
    }
}

#[test]
fn only_one_share_is_a_value() {
    let read = |kind: &str, body: Value| {
        let indicator = objective(json!({"indicator": {"type": kind}})).spec.indicator;
        query::read(&indicator, HOUR, 200, body.to_string().as_bytes())
    };
    let vector = |values: &[&str]| {
        let series: Vec<_> = values.iter().map(|value| json!({"value": [1, value]})).collect();
        json!({"data": {"resultType": "vector", "result": series}})
    };
    assert_eq!(read("availability", vector(&["0.25"])), Ok(0.25));
    assert_eq!(read("availability", vector(&["1.0001"])), Ok(1.0));
    assert_eq!(read("error_rate", vector(&["0.25"])), Ok(0.75));
    assert_eq!(
        read("latency", json!({"data": {"resultType": "scalar", "result": [1, "1"]}})),
        Ok(1.0)
    );
    for (body, expected) in [
        (vector(&[]), "no data for the last 1h"),
        (vector(&["NaN"]), "no data for the last 1h"),
        (vector(&["1", "1"]), "returns 2 series"),
        (vector(&["99.9"]), "returns 99.9"),
        (vector(&["+Inf"]), "returns inf"),
        (
            json!({"data": {"resultType": "matrix", "result": []}}),
            "returns a matrix",
        ),
        (
            json!({"status": "error", "error": "1:3: parse error"}),
            "1:3: parse error",
        ),
        (json!("<html>"), "not that of Prometheus"),
    ] {
        let failure = read("error_rate", body).unwrap_err().to_string();
        assert!(failure.contains(expected), "{failure}");
    }
}

#[test]
fn invalid_specification_names_the_field() {
    let alert = |short, threshold| {
        let windows = json!({"shortWindow": short, "longWindow": "1h", "burnRateThreshold": threshold});
        json!({"alertPolicy": {"burnRateWindows": [windows]}})
    };
    for (changes, field) in [
        (json!({"target": {"percentage": 101}}), "target.percentage"),
        (json!({"target": {"window": "a month"}}), "target.window"),
        (alert("0s", 1), "shortWindow"),
        (alert("5m", 0), "burnRateThreshold"),
    ] {
        let failure = Plan::new(&objective(changes).spec, true).unwrap_err().to_string();
        assert!(failure.starts_with(field), "{failure}");
    }
}

#[test]
fn alert_needs_both_windows() {
    let mut objective = objective(json!({}));
    assert!(measure(&mut objective, 20.0, 30, 0).is_empty());
    assert_eq!(
        (slo::state(&objective), slo::figures(&objective).error_budget_remaining),
        ("Healthy", 90.0)
    );
    assert_eq!(measure(&mut objective, 14.4, 60, 1), ["5m/1h"]);
    assert_eq!(measure(&mut objective, 20.0, 360, 2), ["5m/1h", "30m/6h"]);
    assert_eq!(
        objective.status.as_ref().unwrap().active_alerts[0].fired_at,
        Some(minute(1))
    );
    assert!(measure(&mut objective, 0.0, 30, 3).is_empty());
}

#[test]
fn no_data_is_never_a_good_value() {
    let mut objective = objective(json!({}));
    measure(&mut objective, 20.0, 60, 0);
    store(&mut objective, Err(Failure::NoData("No data.".into())), 1);
    let status = objective.status.as_ref().unwrap();
    assert_eq!(
        (status.current_value, status.target_met, status.active_alerts.len()),
        (0.0, false, 1)
    );
    assert_eq!((slo::state(&objective), slo::at_risk(&objective)), ("", true));
    assert_eq!(slo::missing_value(&objective).unwrap().reason, "NoData");
    assert!(metrics::of_objective(&objective).is_empty());
}

#[test]
fn alert_needs_only_its_own_windows() {
    let mut objective = objective(json!({"alertPolicy": {"pageOnBudgetExhausted": true}}));
    let mut measure_without = |rate, missing| {
        let mut measurement = burning(&objective, rate, 60);
        measurement.readings.remove(&missing);
        measurement.failure = Some(Failure::Query("timeout".into()));
        store(&mut objective, Ok(measurement), 0);
        assert_eq!(slo::state(&objective), "");
        objective.status.as_ref().unwrap().active_alerts.len()
    };
    assert_eq!(measure_without(20.0, HOUR), 0);
    assert_eq!(measure_without(20.0, HOUR * 720), 1);
    assert_eq!(measure_without(0.0, HOUR), 1);
    assert_eq!(measure_without(0.0, HOUR * 720), 0);
}

#[test]
fn copy_of_an_objective_counts_as_imported() {
    let mut objective = objective(json!({}));
    measure(&mut objective, 1.0, 60, 0);
    assert!(!status::is_imported(&objective));
    let mut copy = json!(objective);
    imported::prepare(&mut copy, None, minute(60));
    assert!(status::is_imported(&serde_json::from_value(copy).unwrap()));
}

#[test]
fn small_change_is_not_material() {
    let mut objective = objective(json!({}));
    measure(&mut objective, 1.0, 60, 0);
    let is_material = |rate| {
        let new = status::after(&objective, &Ok(burning(&objective, rate, 60)), minute(1));
        status::differs_materially(objective.status.as_ref().unwrap(), &new)
    };
    assert_eq!((is_material(2.0), is_material(20.0)), (false, true));
}

#[test]
fn exhausted_budget_pages_once() {
    let mut objective = objective(json!({"alertPolicy": {"pageOnBudgetExhausted": true}}));
    assert!(measure(&mut objective, 0.995, i64::MAX, 0).is_empty());
    assert_eq!(measure(&mut objective, 1.2, i64::MAX, 1), ["budget-exhausted"]);
    assert_eq!(slo::state(&objective), "Breached");
    assert_eq!(measure(&mut objective, 0.995, i64::MAX, 2), ["budget-exhausted"]);
    assert!(measure(&mut objective, 0.9, i64::MAX, 3).is_empty());
}

#[test]
fn each_alert_has_one_incident() {
    let mut objective = objective(json!({}));
    measure(&mut objective, 20.0, 60, 0);
    let mut issue: Issue = created(&open(&objective, &[])[0]);
    assert_eq!(issue.spec.description, "checkout: Error budget burns too fast (5m/1h)");
    let rest = open(&objective, &[&issue]);
    let report = report::stored(&created::<AIInsight>(&rest[0]));
    assert_eq!(
        report.cause,
        "The objective checkout-availability is 99.9 % over 30d. The error budget burns at 20.0 times the sustainable \
         rate; the limit is 14.4. The service is at 99.99 %. 90 % of the budget is left, which lasts 32h24m at this \
         rate."
    );
    assert_eq!(report.evidence[0].text, "Last 5m: 2 % bad, burn rate 20.0");
    issue = apply(&issue, &rest.last().unwrap().verb);
    assert!(open(&objective, &[&issue]).is_empty());
    assert!(incidents::resolve(&issue, Some(&objective), minute(1)).is_none());
    assert!(incidents::resolve(&issue, None, minute(1)).is_some());

    let by_person = apply(&issue, &Verb::Patch(json!({"status": {"state": "Resolved"}})));
    assert!(open(&objective, &[&by_person]).is_empty());

    measure(&mut objective, 0.0, 60, 2);
    issue = apply(
        &issue,
        &incidents::resolve(&issue, Some(&objective), minute(2)).unwrap().verb,
    );
    assert_eq!(issue.status.as_ref().unwrap().state, IssueState::Resolved);
    measure(&mut objective, 20.0, 60, 3);
    assert_ne!(open(&objective, &[&issue])[0].address.name, issue.name());
}

#[test]
fn one_outage_is_one_incident() {
    let mut objective = objective(json!({}));
    assert_eq!(measure(&mut objective, 7.0, 360, 0), ["30m/6h"]);
    let mut issue: Issue = created(&open(&objective, &[])[0]);
    issue = apply(&issue, &open(&objective, &[&issue]).last().unwrap().verb);

    assert_eq!(measure(&mut objective, 20.0, 360, 2).len(), 2);
    assert_eq!(open(&objective, &[]).len(), 1);
    issue = apply(&issue, &open(&objective, &[&issue])[0].verb);
    assert_eq!(issue.spec.severity.as_str(), "critical");
    assert!(open(&objective, &[&issue]).is_empty());

    assert_eq!(measure(&mut objective, 20.0, 60, 3), ["5m/1h"]);
    assert!(incidents::resolve(&issue, Some(&objective), minute(3)).is_none());
    let resolved = Verb::Patch(json!({"status": {"state": "Resolved", "resolvedAt": minute(4)}}));
    assert!(open(&objective, &[&apply(&issue, &resolved)]).is_empty());
}

#[test]
fn overlapping_incidents_count_once() {
    let outage = |from, to: Option<i64>| {
        incident().with(|issue| {
            let status = issue.status.get_or_insert_default();
            (status.detected_at, status.resolved_at) = (Some(minute(from)), to.map(minute));
            status.state = to.map_or(IssueState::Detected, |_| IssueState::Resolved);
        })
    };
    let issues = [
        outage(-90, Some(-50)),
        outage(-55, Some(-45)),
        outage(-52, Some(-51)),
        outage(-15, None),
        outage(-86_400, None).state(IssueState::Failed),
        // The end lies before the start.
        outage(-30, Some(-40)),
        outage(-60, None).on("Deployment", "search"),
        outage(-60, None).with(|issue| issue.spec.signal_type = "slo_violation".into()),
    ];
    let mut objective = objective(json!({}));
    let plan = Plan::new(&objective.spec, false).unwrap();
    let readings = downtime::readings(&objective.spec, &plan, issues.iter().map(|issue| &**issue), minute(0));
    assert_eq!((readings[&HOUR], readings[&(HOUR * 6)]), (0.5, 1.0 - 60.0 / 360.0));

    store(&mut objective, Ok(Measurement::complete(plan, readings)), 0);
    let status = objective.status.unwrap();
    assert!(status.active_alerts.is_empty());
    assert_eq!(
        status.conditions.iter().nth_back(1).unwrap().reason,
        "PrometheusNotEvaluated"
    );
}

#[test]
fn dismissed_incident_spends_no_budget() {
    let open = incident()
        .state(IssueState::Detected)
        .with(|it| it.status.get_or_insert_default().detected_at = Some(minute(-30)));
    let dismissal = judgement::dismiss(&open, "Load test", "mira", minute(0)).unwrap();
    let (objective, dismissed) = (objective(json!({})), apply(&*open, &dismissal.verb));
    let plan = Plan::new(&objective.spec, false).unwrap();
    let good = |issue: &Issue| downtime::readings(&objective.spec, &plan, [issue].into_iter(), minute(0))[&HOUR];
    assert_eq!((good(&open), good(&dismissed)), (0.5, 1.0));
}

#[test]
fn every_selector_gets_the_namespace() {
    // § marks the places of the matcher.
    for expected in [
        "vector(1) * on() group_left orders_total{§}",
        r#"sum by (le, code) (rate(a:b{§,code=~"5..|}#",}[5m] offset 1h)) / SUM(c{§}) without (pod)"#,
        r#"count({§,__name__=~".+", namespace='bank'}) > bool 1e-3 or online{§} unless by_total{§}"#,
        r#"label_replace(a{§}, "b", "c{", `d`, "\"") * ignoring (b) group_right (c) (d{§} @ end())"#,
        "avg_over_time((a{§} > -Inf)[60s:1s])",
    ] {
        let query = expected.replace("{§}", "").replace("§,", "");
        let limited = expected.replace('§', r#"namespace="shop""#);
        assert_eq!(slo::tenant::limit(&query, "shop"), Ok((limited, true)));
    }
    let limit = |query| slo::tenant::limit(query, "shop");
    assert_eq!(limit("1 # \"\n+ a # \"").unwrap().0, "1 \n+ a{namespace=\"shop\"} ");
    assert!(!limit("a{code='200', namespace = 'shop'} or vector(0)").unwrap().1);
    for query in [
        r#"{a="1" or b="2"}"#,
        "info(a)",
        "WITH (f = a) f",
        "a[b]",
        "a{",
        "\"a",
        r"\a",
        "é",
    ] {
        assert!(limit(query).is_err(), "{query}");
    }
}

#[test]
fn objective_that_loses_its_series_pages() {
    let mut objective = objective(json!({}));
    objective.status = None;
    let mut empty = burning(&objective, 0.1, 0);
    empty.plan.limit_to("shop", &objective.spec);
    (empty.readings, empty.failure) = (Default::default(), Some(Failure::NoData("None.".into())));
    store(&mut objective, Ok(empty.clone()), 0);
    assert!(incidents::leading_alerts(&objective, &empty).is_empty());

    measure(&mut objective, 0.1, 0, 1);
    for minutes in [2, 3] {
        store(&mut objective, Ok(empty.clone()), minutes);
    }
    let alert = incidents::leading_alerts(&objective, &empty)[0];
    let issue = created::<Issue>(&incidents::open(&objective, alert, &empty, &[], minute(3))[0]);
    assert_eq!(issue.spec.description, "checkout: Objective is no longer measured");
    assert_eq!(issue.spec.severity.as_str(), "critical");
    assert!(incidents::resolve(&issue, Some(&objective), minute(3)).is_none());
    measure(&mut objective, 0.1, 0, 4);
    assert!(incidents::resolve(&issue, Some(&objective), minute(4)).is_some());
}
