//! Changes of the traffic: more requests, strangers, and calls that get no answer.

use opsdeck_diagnosis::{Cause, Certainty, Remedy, Signal};

use super::{FAULT, OK, SLOW, Shop, rolled_out, workload};
use crate::{
    NOW, assert_says,
    causes::recording,
    diagnose,
    fixtures::{checkout, crashing, event},
};

fn times(count: usize, line: &str) -> String {
    format!("{line}\n").repeat(count)
}

#[test]
fn rejections_need_fallen_successes() {
    for status in ["401", "403", "429"] {
        let rejected = OK.replace("200", status);
        let with =
            |successes| rolled_out("web").breaks("web", &times(4, OK), &(times(successes, OK) + &times(40, &rejected)));
        with(4).is_quiet();
        with(1).only("web", Cause::RequestsFail);
    }
}

#[test]
fn rejections_after_own_error_are_reported() {
    let rejected = times(4, &OK.replace("200", "401"));
    let error = "ERROR the new key set has no keys";
    let lines = |second| match second {
        FAULT => error.into(),
        _ if second > FAULT => times(4, OK),
        _ => rejected.clone(),
    };
    let finding = Shop::unchanged()
        .log("web", 300, lines)
        .only("web", Cause::RequestsFail);
    assert_eq!(finding.clues[0].text, error);
    Shop::unchanged().breaks("web", &times(4, OK), &rejected).is_quiet();
}

#[test]
fn delay_after_more_requests_names_load() {
    let stateless = |shop: Shop| shop.edit_pod("web", |pod| pod["spec"]["volumes"] = serde_json::json!([]));
    let finding = stateless(Shop::unchanged())
        .breaks("web", OK, &times(8, SLOW))
        .only("web", Cause::TrafficOverload);
    assert_says(&finding, &["have risen from 1", "to 8", "from 1 to 3 replicas"]);
    let (workload, replicas) = (workload("web"), 3);
    assert_eq!(finding.remedies, [Remedy::Scale { workload, replicas }]);

    Shop::unchanged().breaks("web", OK, &times(8, OK)).is_quiet();
    Shop::unchanged()
        .breaks("web", OK, SLOW)
        .only("web", Cause::SlowResponses);
    // Clients retry what a release has broken.
    rolled_out("web")
        .breaks("web", OK, &times(8, SLOW))
        .only("web", Cause::SlowResponses);
}

#[test]
fn timeouts_of_proxy_lead_to_saturated_server() {
    let timeout = "[error] upstream timed out (110: Connection timed out) while reading response header from \
                   upstream, upstream: \"http://orders:80/\"";
    let finding = Shop::unchanged()
        .edit_pod("orders", |pod| pod["spec"]["volumes"] = serde_json::json!([]))
        .breaks("web", OK, &times(5, &format!("{timeout}\n{}", super::FAILED)))
        .breaks("orders", OK, &times(2, OK))
        .only("orders", Cause::TrafficOverload);
    let (workload, replicas) = (workload("orders"), 3);
    assert_eq!(finding.remedies, [Remedy::Scale { workload, replicas }]);
}

#[test]
fn release_after_rise_stays_the_suspect() {
    let lines = |second| match second {
        200.. => OK.into(),
        _ if second > FAULT => times(8, OK),
        _ => times(8, SLOW),
    };
    rolled_out("web")
        .log("web", 300, lines)
        .only("web", Cause::SlowResponses);
    Shop::unchanged()
        .log("web", 300, lines)
        .only("web", Cause::TrafficOverload);
}

#[test]
fn overloaded_pod_with_volume_is_not_scaled() {
    let shop = Shop::unchanged().slow("store", 0.01, 3.0);
    let finding = shop
        .metric(&workload("store"), Signal::Requests, 5.0, 50.0)
        .only("store", Cause::TrafficOverload);
    assert_eq!(finding.remedies, []);
}

#[test]
fn old_startup_failure_does_not_explain_kill() {
    let probes = "{name: app, startupProbe: {httpGet: {port: 80}}, livenessProbe: {httpGet: {port: 80}}}";
    let startup = event(
        "Unhealthy",
        "11:58:05",
        "Startup probe failed: dial tcp 10.0.0.1:80: connection refused",
    );
    let liveness = event(
        "Unhealthy",
        "11:58:35",
        "Liveness probe failed: context deadline exceeded",
    );
    let killed = checkout(probes, &crashing("exitCode: 137")) + &startup;
    crate::assert_cause(&killed, "checkout", Cause::StartupProbeFailed);
    crate::assert_cause(&(killed + &liveness), "checkout", Cause::LivenessProbeTiming);
}

#[test]
fn timeout_names_outside_host() {
    for error in [
        "ERROR Get \"https://rates.example.com/v1\": context deadline exceeded",
        "ReadTimeoutError: HTTPSConnectionPool(host='rates.example.com', port=443): Read timed out.",
        "ERROR no rates from rates.example.com after 5000 ms: timeout",
    ] {
        let shop = Shop::new(|app| {
            app.calls = if app.name == "mail" {
                "https://rates.example.com"
            } else {
                ""
            }
        });
        let failed = format!("{}\n{error}", super::FAILED);
        let finding = shop.breaks("mail", OK, &failed).only("mail", Cause::RequestsFail);
        assert_eq!(finding.title(), "outside host does not answer", "{error}");
        assert_says(&finding, &["calls to rates.example.com", "status of rates.example.com"]);
        assert_eq!((finding.certainty, finding.remedies), (Certainty::Likely, Vec::new()));
    }
}

/// web logs an error since the fault, and checkout crashes. Both have the address of `store`.
fn beside_crashing_worker(image: &str, error: &str) -> Shop {
    let container = "{name: app, env: [{name: URL, value: 'tcp://store:80'}]}";
    let worker = checkout(container, &crashing("exitCode: 1"))
        .replace("11:30:00", "11:58:40")
        .replace("11:00:00", "11:58:00");
    let store = super::app("store", "")
        .objects()
        .into_iter()
        .map(|it| it.to_string().replace("store:2", image));
    let web = super::app("web", "tcp://store:80")
        .objects()
        .into_iter()
        .map(|it| it.to_string());
    let documents: Vec<_> = store.chain(web).chain([worker]).collect();
    let failed = format!("{}\n{error}", super::FAILED);
    Shop(crate::cluster(&documents.join("\n---\n")))
        .log("web", 300, |second| if second > FAULT { OK } else { &failed }.into())
}

#[test]
fn crashing_worker_explains_waiting_service() {
    let named = beside_crashing_worker("postgres:17", "ERROR job 17 of checkout is still pending");
    assert_eq!(
        named.only("checkout", Cause::ApplicationCrash).affected,
        [workload("web")]
    );
    let mentions_worker = |image, error| {
        let findings = beside_crashing_worker(image, error).findings();
        assert_eq!(findings.len(), 2, "{error}");
        findings
            .iter()
            .any(|it| it.detail.contains("checkout is failing too, and may be related"))
    };
    for (image, error) in [
        ("redis:7", "ERROR render timed out after 5s"),
        ("nats:2", "ERROR nats: no responders available for request"),
        ("postgres:17", "ERROR job 17 is still pending"),
    ] {
        assert!(mentions_worker(image, error), "{error}");
    }
    for (image, error) in [
        ("redis:7", "TypeError: price is undefined"),
        ("store:2", "ERROR render timed out"),
    ] {
        assert_eq!(beside_crashing_worker(image, error).findings().len(), 2, "{error}");
    }
}

#[test]
fn overload_never_gets_longer_probe() {
    let cluster = recording(include_str!("../causes/TrafficOverload.yaml"));
    let finding = diagnose(&cluster, NOW.parse().unwrap()).findings.remove(0);
    let (workload, replicas) = (workload("checkout"), 3);
    assert_eq!(finding.remedies, [Remedy::Scale { workload, replicas }]);
}

#[test]
fn overload_ends_with_its_load() {
    let lines = |second| match second {
        _ if second > FAULT + 30 => OK.into(),
        _ if second > FAULT => times(8, SLOW),
        _ => SLOW.into(),
    };
    Shop::unchanged()
        .log("mail", 300, lines)
        .only("mail", Cause::SlowResponses);
}

#[test]
fn error_with_other_reason_outranks_load() {
    let lines = times(8, SLOW) + "ERROR cannot render: the template index has a wrong checksum";
    Shop::unchanged()
        .breaks("mail", OK, &lines)
        .only("mail", Cause::SlowResponses);
}

#[test]
fn caller_of_busy_callee_is_not_scaled() {
    let shop = Shop::unchanged().breaks("web", OK, &times(8, SLOW));
    shop.metric(&workload("orders"), Signal::Requests, 5.0, 50.0)
        .only("web", Cause::SlowResponses);
}
