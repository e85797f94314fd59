//! Tests of weak evidence: no earlier level, few requests, silent callees and competing changes.

use std::sync::Arc;

use opsdeck_resources::built_in::Json;

use super::*;

const TRACE: &str = "Traceback (most recent call last):\n  File \"app.py\", line 3\n    total(cart)\nKeyError: 'price'";

impl Shop {
    /// Adds one point a minute to a signal of `store`.
    fn sampled(mut self, signal: Signal, values: &[f64]) -> Self {
        for (value, minutes) in values.iter().rev().zip(0..) {
            let (time, value) = (ago(minutes * 60), *value);
            self.0.signals.add(&workload("store"), signal, Point { time, value });
        }
        self
    }

    pub(super) fn edit_pod(mut self, name: &str, edit: impl Fn(&mut Value)) -> Self {
        let name = Some(format!("{name}-2-a"));
        let mut pod = self
            .0
            .pods
            .iter()
            .find(|pod| pod.metadata.name == name)
            .unwrap()
            .to_value();
        edit(&mut pod);
        self.0.pods.retain(|pod| pod.metadata.name != name);
        self.0.pods.extend([Arc::new(Json::from_value(&pod).unwrap())]);
        self
    }
}

fn changed(rollouts: &[(&str, i64)]) -> Shop {
    Shop::new(|app| {
        app.rollout = rollouts
            .iter()
            .find(|it| it.0 == app.name)
            .map_or(DAY, |it| FAULT + it.1)
    })
}

#[test]
fn steady_errors_count_after_a_change() {
    for lines in [TRACE, &format!("{TRACE}\nsent"), "ERROR no template"] {
        rolled_out("mail")
            .log("mail", FAULT, |_| lines.into())
            .only("mail", Cause::RequestsFail);
        Shop::unchanged().log("mail", FAULT, |_| lines.into()).is_quiet();
        rolled_out("mail").log("mail", 300, |_| lines.into()).is_quiet();
    }
}

#[test]
fn errors_of_working_release_are_quiet() {
    for lines in [
        "ERROR cache miss\nsent",
        "ERROR failed to upload metrics",
        &format!("{TRACE}\n{OK}"),
        &format!("{TRACE}\nsent\nsent\nsent"),
    ] {
        rolled_out("mail").log("mail", FAULT, |_| lines.into()).is_quiet();
    }
    rolled_out("store")
        .log("store", FAULT, |_| TRACE.into())
        .breaks("orders", OK, OK)
        .is_quiet();
}

#[test]
fn rare_error_counts_if_work_has_ended() {
    let worker = |before: &str, after: &str| {
        Shop::unchanged().log("mail", 600, |second| match second {
            _ if second % 30 != 0 => String::new(),
            241.. => before.into(),
            _ => after.into(),
        })
    };
    let finding = worker("sent 3 letters", "ERROR no template").only("mail", Cause::RequestsFail);
    assert_eq!(finding.evidence[0].text, "ERROR no template");
    assert_eq!(finding.since, Some(ago(240)));

    worker("sent 3 letters", "ERROR no template\nsent 2 letters").is_quiet();
    worker("sent 3 letters", "ERROR failed to upload metrics").is_quiet();
    worker("", "ERROR no template").is_quiet();
}

#[test]
fn end_of_responses_needs_arriving_requests() {
    let started = r#"Started GET "/cart" for 10.0.0.1"#;
    let shop = |after| Shop::unchanged().breaks("web", &format!("{started}\nCompleted 200 OK in 5ms"), after);
    for after in [started, TRACE] {
        assert_eq!(
            shop(after).only("web", Cause::RequestsFail).severity,
            Severity::Critical
        );
    }
    for after in ["", "heartbeat", r#"Started GET "/healthz""#] {
        shop(after).is_quiet();
    }
}

#[test]
fn timeout_leads_to_silent_upstream() {
    let shop = |shop: Shop, address: &str| {
        let shop = shop.edit_pod("mail", |pod| pod["status"]["podIP"] = "10.1.0.9".into());
        shop.breaks("web", OK, &format!("ERROR call to {address} timed out\n{FAILED}"))
    };
    for address in ["http://mail/send", "mail.shop.svc:80", "10.1.0.9:8080"] {
        let finding = shop(changed(&[]), address).only("mail", Cause::RequestsFail);
        assert_eq!(finding.affected, [workload("web")]);
    }
    for address in ["/mail:80", "http://mail:81", "kube-dns.kube-system.svc:80"] {
        shop(changed(&[]), address).only("web", Cause::RequestsFail);
    }
    shop(changed(&[]), "orders").only("orders", Cause::RequestsFail);
    shop(changed(&[]).breaks("mail", OK, OK), "mail:80").only("web", Cause::RequestsFail);
    shop(changed(&[("web", 5)]), "mail:80").only("web", Cause::RequestsFail);
    shop(changed(&[("web", 150)]), "mail:80").only("mail", Cause::RequestsFail);
}

#[test]
fn healthy_minutes_count_against_a_change() {
    let shop = |rollouts: &[(&str, i64)]| changed(rollouts).breaks("orders", OK, FAILED);
    shop(&[("orders", 150), ("store", 5)]).only("store", Cause::RequestsFail);
    shop(&[("orders", 5), ("store", 150)]).only("orders", Cause::RequestsFail);
    shop(&[("orders", 150)])
        .breaks("store", OK, FAILED)
        .only("store", Cause::RequestsFail);
    shop(&[("orders", 150)]).only("orders", Cause::RequestsFail);
}

#[test]
fn steep_cpu_rise_needs_slower_requests() {
    let shop = |latency, requests| {
        Shop::unchanged()
            .sampled(Signal::CpuCores, &[0.02, 0.02, 0.02, 0.13, 0.12])
            .sampled(Signal::LatencyP95, &[0.1, 0.1, 0.1, latency, latency])
            .sampled(Signal::Requests, &[5.0, 5.0, 5.0, requests, requests])
    };
    assert!(
        shop(0.25, 5.0)
            .only("store", Cause::CPUOverload)
            .detail
            .contains("steeply")
    );
    shop(0.1, 5.0).is_quiet();
    shop(0.25, 30.0).is_quiet();
}

#[test]
fn sidecar_has_its_own_cpu_limit() {
    let shop = Shop::unchanged().edit_pod("store", |pod| {
        pod["spec"]["initContainers"] =
            json!([{"name": "proxy", "restartPolicy": "Always", "resources": {"limits": {"cpu": "2"}}}]);
        let mut status = pod["status"]["containerStatuses"].clone();
        status[0]["name"] = "proxy".into();
        pod["status"]["initContainerStatuses"] = status;
    });
    let shop = shop.slow("store", 0.01, 2.0).sampled(Signal::CpuCores, &[0.4; 5]);
    shop.only("store", Cause::SlowResponses);
    shop.sampled(Signal::CpuLimitRatio, &[0.98; 5])
        .only("store", Cause::CPUOverload);
}

#[test]
fn percentile_of_few_requests_is_quiet() {
    let shop = |rate| {
        Shop::unchanged()
            .slow("store", 0.05, 3.0)
            .sampled(Signal::Requests, &[rate; 5])
    };
    shop(0.1).is_quiet();
    shop(5.0).only("store", Cause::SlowResponses);
    shop(0.1)
        .metric(&workload("store"), Signal::LatencyP50, 0.02, 2.0)
        .only("store", Cause::SlowResponses);
}

#[test]
fn new_cause_waits_for_settle_time() {
    let mut shop = Shop::unchanged().breaks("web", OK, FAILED);
    shop.0.past = Arc::new(opsdeck_diagnosis::Past::after(
        &shop.0,
        &diagnose(&shop.0, ago(0)),
        ago(0),
    ));
    for (age, cause) in [(1, Cause::RequestsFail), (400, Cause::ChangeNotObserved)] {
        let mut web = app("web", "http://orders").objects().remove(0);
        web["metadata"]["managedFields"] =
            json!([{"manager": "opsdeck", "time": ago(age), "fieldsV1": {"f:spec": {"f:template": {}}}}]);
        web["metadata"]["generation"] = 3.into();
        web["status"]["observedGeneration"] = 2.into();
        shop.0
            .deployments
            .retain(|it| it.metadata.name.as_deref() != Some("web"));
        shop.0
            .deployments
            .extend([Arc::new(serde_json::from_value(web).unwrap())]);
        shop.only("web", cause);
    }
}

#[test]
fn earlier_crash_shows_the_call() {
    let shop = Shop::unchanged().edit_pod("web", |pod| {
        pod["status"]["containerStatuses"][0]["restartCount"] = 1.into()
    });
    let mut shop = shop.slow("web", 0.1, 3.0).slow("mail", 0.2, 3.0);
    shop.only("web", Cause::SlowResponses);
    let container = ContainerRef {
        namespace: "shop".into(),
        pod: "web-2-a".into(),
        container: "app".into(),
    };
    shop.0
        .logs
        .add(container, ["dial tcp: lookup mail: no such host".to_owned()], true);
    shop.only("mail", Cause::SlowResponses);
}

#[test]
fn mean_latency_counts_without_percentiles() {
    let shop = |latency, requests| {
        Shop::unchanged()
            .metric(&workload("store"), Signal::LatencyMean, 0.02, latency)
            .metric(&workload("store"), Signal::Requests, requests, requests)
    };
    for requests in [1.0, 20.0] {
        let findings = shop(4.0, requests).findings();
        assert_eq!(findings[0].signals[0], (workload("store"), Signal::LatencyMean));
        crate::assert_says(&findings[0], &["take 4 s instead of 20 ms"]);
    }
    assert_eq!(shop(0.5, 20.0).findings().len(), 1);
    shop(0.5, 1.0).is_quiet();
    shop(0.03, 20.0).is_quiet();
    shop(4.0, 20.0).slow("store", 0.03, 0.03).is_quiet();
}
