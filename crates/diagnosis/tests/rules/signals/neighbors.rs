//! Tests of the clues in the logs of callees, callers and other clients of a store.

use std::sync::Arc;

use opsdeck_api::clue::{Check, ClueReason};
use opsdeck_diagnosis::{inspect, logs_to_sample};
use opsdeck_resources::built_in::Json;

use super::*;

const REDELIVERY: &str = "WARN invoice 7 is not acknowledged: its total has no currency";

/// Gives `orders` the pods a, b and c, of which b is not in the regular sample.
fn with_three_pods() -> Shop {
    let mut shop = Shop::unchanged();
    let name = Some("orders-2-a".to_owned());
    let mut pod = shop
        .0
        .pods
        .iter()
        .find(|pod| pod.metadata.name == name)
        .unwrap()
        .to_value();
    for name in ["orders-2-b", "orders-2-c"] {
        pod["metadata"]["name"] = name.into();
        shop.0.pods.extend([Arc::new(Json::from_value(&pod).unwrap())]);
    }
    shop
}

/// `web` and `mail` share the queue `redis`, and the requests of `web` fail.
fn with_worker(before: &str, after: &str) -> Shop {
    let shop = Shop::new(|app| match app.name {
        "store" => app.name = "redis",
        "web" | "mail" => app.calls = "http://redis",
        _ => app.calls = "",
    });
    shop.breaks("web", OK, FAILED).breaks("mail", before, after)
}

#[test]
fn problem_adds_further_pods_of_callees() {
    for (problem, expected) in [("web", &["orders-2-b"][..]), ("orders", &["orders-2-b"]), ("mail", &[])] {
        let targets = logs_to_sample(
            &with_three_pods().0,
            &[workload(problem)].into(),
            [].into(),
            &[].into(),
            ago(0),
        )
        .targets;
        let further = targets.iter().flat_map(|target| &target.further);
        assert_eq!(Vec::from_iter(further.map(|(it, _)| it.pod.as_str())), expected);
    }
}

/// Returns the finding of `web`. A further pod of its callee was read for some seconds, and has
/// logged an error since the fault, with a pause of some seconds.
fn with_further_pod(error: &str, read: i64, pause: usize) -> Finding {
    let mut shop = with_three_pods().breaks("web", OK, FAILED).breaks("orders", OK, OK);
    let seconds = (1..=FAULT).rev().step_by(pause);
    let log: String = seconds.map(|second| format!("{} {error}\n", ago(second))).collect();
    let (orders, container) = (workload("orders"), ContainerRef::new("shop", "orders-2-b", "app"));
    let (mut further, covered) = (LogCounts::default(), ago(read)..ago(0));
    further.add(&orders, &container, covered, &log, &Default::default(), str::to_owned);
    shop.0.log_counts.add_clues(further);
    shop.only("web", Cause::RequestsFail)
}

#[test]
fn new_error_needs_earlier_log_of_its_pod() {
    let error = "ERROR cannot verify the session";
    let is_new = |read| {
        let mut clues = with_further_pod(error, read, 10).clues.into_iter();
        clues.any(|it| it.text.as_str() == error && it.reasons.contains(&ClueReason::NotInEarlierLog))
    };
    assert!(is_new(300));
    assert!(!is_new(FAULT));
}

#[test]
fn error_of_further_pod_is_a_clue() {
    let error = "ERROR cannot verify the session";
    let finding = with_further_pod(error, 300, 1);
    let clue = &finding.clues[0];
    assert_eq!([clue.text.as_str(), clue.object.name.as_str()], [error, "orders-2-b"]);
    assert!(finding.inconclusive.iter().all(|it| it.check != Check::Calls));
}

#[test]
fn new_warning_of_worker_is_a_clue() {
    let finding = with_worker("INFO sent", REDELIVERY).only("web", Cause::RequestsFail);
    let clue = &finding.clues[0];
    assert_eq!((clue.text.as_str(), &clue.object), (REDELIVERY, &workload("mail")));

    let finding = with_worker(REDELIVERY, REDELIVERY).only("web", Cause::RequestsFail);
    assert!(finding.clues.iter().all(|clue| clue.text.as_str() != REDELIVERY));
}

#[test]
fn loss_in_caller_explains_declared_problem() {
    for (line, is_clue) in [
        (r#"level=info msg="event dropped" check=replay_window"#, true),
        ("INFO flushed the batch, 0 dropped", false),
        ("WARN orders: connection refused", false),
    ] {
        let shop = Shop::unchanged().breaks("web", "INFO forwarded", line);
        let inspections = inspect(&shop.0, &[(workload("orders"), ago(10))], 1, ago(0));
        let clues = &inspections[&workload("orders")].clues;
        assert_eq!(clues.iter().any(|it| it.object == workload("web")), is_clue, "{line}");
    }
}

#[test]
fn unknown_exception_gets_no_advice() {
    let lines = format!("KeyError: 'phone'\n{FAILED}");
    let finding = Shop::unchanged()
        .breaks("mail", OK, &lines)
        .only("mail", Cause::RequestsFail);
    crate::assert_no_advice(&finding);
}
