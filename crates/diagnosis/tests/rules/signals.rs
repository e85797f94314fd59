//! Tests of failing and slow requests while all pods are ready.

mod calls;
mod dns;
mod episodes;
mod hints;
mod history;
mod innocent;
mod neighbors;
mod outages;
mod reasons;
mod restarts;
mod sampling;
mod traffic;
mod weighing;

use std::ops::Range;

use jiff::{SignedDuration, Timestamp};
use opsdeck_diagnosis::{Cause, Cluster, ContainerRef, Finding, LogCounts, Point, ResourceRef, Severity, Signal};
use serde_json::{Value, json};

use crate::{NOW, diagnose};

const DAY: i64 = 86_400;
/// The seconds since the fault began, in most tests.
const FAULT: i64 = 60;

fn ago(seconds: i64) -> Timestamp {
    NOW.parse::<Timestamp>().unwrap() - SignedDuration::from_secs(seconds)
}

struct App {
    name: &'static str,
    namespace: &'static str,
    node: &'static str,
    calls: &'static str,
    /// The seconds since the rollout of a new image, and since the edit of its ConfigMap.
    rollout: i64,
    edit: i64,
    service_edit: i64,
}

fn app(name: &'static str, calls: &'static str) -> App {
    App {
        name,
        namespace: "shop",
        node: "one",
        calls,
        rollout: DAY * 2,
        edit: DAY * 3,
        service_edit: DAY * 3,
    }
}

impl App {
    fn objects(&self) -> Vec<Value> {
        let Self { name, namespace, .. } = self;
        let metadata =
            |own: &str, age: i64| json!({"name": own, "namespace": namespace, "creationTimestamp": ago(age)});
        let owned = |own: &str, age, kind: &str, owner: &str, hash: &str| {
            let mut metadata = metadata(own, age);
            metadata["labels"] = json!({"app": name, "pod-template-hash": hash});
            metadata["annotations"] = json!({"deployment.kubernetes.io/revision": hash});
            metadata["ownerReferences"] =
                json!([{"apiVersion": "apps/v1", "kind": kind, "name": owner, "uid": "a", "controller": true}]);
            metadata
        };
        let spec = |tag: &str| {
            let data = json!({"name": "data", "persistentVolumeClaim": {"claimName": name}});
            let volumes = json!([{"name": "config", "configMap": {"name": name}}, data]);
            json!({"nodeName": self.node, "volumes": volumes, "containers": [{
                "name": "app", "image": format!("{name}:{tag}"), "env": [{"name": "URLS", "value": self.calls}],
                "resources": {"limits": {"cpu": "200m", "memory": "100M"}},
            }]})
        };
        let template = |tag| json!({"metadata": {"labels": {"app": name}}, "spec": spec(tag)});
        let set = |tag: &'static str, age, replicas: i32| {
            json!({"kind": "ReplicaSet", "metadata": owned(&format!("{name}-{tag}"), age, "Deployment", name, tag),
                "spec": {"replicas": replicas, "selector": {}, "template": template(tag)},
                "status": {"replicas": replicas, "readyReplicas": replicas}})
        };
        let mut config = metadata(name, DAY * 3);
        config["managedFields"] = json!([{"manager": "kubectl", "time": ago(self.edit), "fieldsV1": {"f:data": {}}}]);
        let mut service = metadata(name, DAY * 3);
        service["managedFields"] =
            json!([{"manager": "kubectl", "time": ago(self.service_edit), "fieldsV1": {"f:spec": {"f:selector": {}}}}]);
        vec![
            json!({"kind": "Deployment", "metadata": metadata(name, DAY * 3),
                "spec": {"replicas": 1, "selector": {}, "template": template("2")},
                "status": {"replicas": 1, "readyReplicas": 1, "updatedReplicas": 1, "availableReplicas": 1}}),
            set("1", DAY * 3, 0),
            set("2", self.rollout, 1),
            json!({"kind": "Pod", "spec": spec("2"),
                "metadata": owned(&format!("{name}-2-a"), self.rollout, "ReplicaSet", &format!("{name}-2"), "2"),
                "status": {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}],
                    "containerStatuses": [{"name": "app", "ready": true, "restartCount": 0, "state": {"running": {}}}]}}),
            json!({"kind": "Service", "metadata": service,
                "spec": {"selector": {"app": name}, "ports": [{"port": 80}]}}),
            json!({"kind": "ConfigMap", "metadata": config}),
        ]
    }
}

struct Shop(Cluster);

impl Shop {
    /// web calls orders, which calls store. `change` adapts each of them.
    fn new(change: impl Fn(&mut App)) -> Self {
        let dns = App {
            namespace: "kube-system",
            ..app("kube-dns", "")
        };
        let mut apps = [
            app("web", "http://orders"),
            app("orders", "http://store"),
            app("store", ""),
            app("mail", ""),
            dns,
        ];
        apps.iter_mut().for_each(change);
        let objects: Vec<_> = apps
            .iter()
            .flat_map(App::objects)
            .map(|object| object.to_string())
            .collect();
        Self(crate::cluster(&objects.join("\n---\n")))
    }

    fn unchanged() -> Self {
        Self::new(|_| {})
    }

    /// Reads the last `seconds` of a log. `lines` gets the seconds before now.
    fn log(mut self, name: &str, seconds: i64, lines: impl Fn(i64) -> String) -> Self {
        let timed = |second| Vec::from_iter(lines(second).lines().map(|line| format!("{} {line}\n", ago(second))));
        let log: String = (1..=seconds).rev().flat_map(timed).collect();
        read(&mut self.0.log_counts, name, ago(seconds)..ago(0), &log);
        self
    }

    /// Reads a log that has one line each second, and another one since the fault.
    fn breaks(self, name: &str, before: &str, after: &str) -> Self {
        self.log(name, 300, |second| if second > FAULT { before } else { after }.into())
    }

    fn metric(mut self, resource: &ResourceRef, signal: Signal, before: f64, after: f64) -> Self {
        for second in (0..300).step_by(15) {
            let value = if second > FAULT { before } else { after };
            self.0.signals.add(
                resource,
                signal,
                Point {
                    time: ago(second),
                    value,
                },
            );
        }
        self
    }

    fn slow(self, name: &str, before: f64, after: f64) -> Self {
        self.metric(&workload(name), Signal::LatencyP95, before, after)
    }

    #[track_caller]
    fn findings(&self) -> Vec<Finding> {
        let mut findings = diagnose(&self.0, ago(0)).findings;
        findings.retain(Finding::is_relevant);
        findings
    }

    #[track_caller]
    fn only(&self, name: &str, cause: Cause) -> Finding {
        let findings = self.findings();
        let found: Vec<_> = findings.iter().map(|f| (f.resource.name.as_str(), f.cause)).collect();
        assert_eq!(found, [(name, cause)], "{findings:#?}");
        findings[0].clone()
    }

    #[track_caller]
    fn is_quiet(&self) {
        assert_eq!(self.findings(), []);
    }
}

fn workload(name: &str) -> ResourceRef {
    ResourceRef::new("Deployment", "shop", name)
}

fn read(counts: &mut LogCounts, name: &str, covered: Range<Timestamp>, log: &str) {
    let container = ContainerRef {
        namespace: "shop".into(),
        pod: format!("{name}-2-a"),
        container: "app".into(),
    };
    counts.add(&workload(name), &container, covered, log, &Default::default(), |line| {
        line.replace("hunter2", "***")
    });
}

const OK: &str = r#""POST /orders HTTP/1.1" 200 12 0.010"#;
const FAILED: &str = r#""POST /orders HTTP/1.1" 500 12 0.010"#;
const SLOW: &str = r#""POST /orders HTTP/1.1" 200 12 5.000"#;

fn rolled_out(name: &'static str) -> Shop {
    Shop::new(|app| app.rollout = if app.name == name { FAULT + 5 } else { app.rollout })
}

#[test]
fn failures_lead_to_rollout_of_callee() {
    let shop = rolled_out("orders").breaks("web", OK, FAILED);
    let shop = shop.log("orders", FAULT, |second| format!("KeyError: 'price' in order {second}"));
    let finding = shop.only("orders", Cause::RequestsFail);
    assert_eq!(
        finding.detail,
        "The pods are ready, but 100 % of the requests to Deployment shop/web fail."
    );
    assert_eq!(finding.evidence[0].text, "KeyError: 'price' in order 60");
    assert_eq!(finding.evidence[1].text, "successful requests: 0 %, before 100 %");
    assert_eq!(
        (finding.since, finding.severity),
        (Some(ago(FAULT)), Severity::Critical)
    );
    assert_eq!(finding.affected, [workload("web")]);
    let command = finding.fix.unwrap().command.unwrap().to_string();
    assert_eq!(
        command,
        "kubectl rollout undo -n shop deployment/orders --to-revision=1"
    );
}

#[test]
fn errors_lead_to_unchanged_store() {
    let shop = Shop::unchanged().breaks("web", OK, FAILED).breaks("orders", OK, FAILED);
    let shop = shop.breaks("store", "", "ERROR:  permission denied for table orders");
    let finding = shop.only("store", Cause::RequestsFail);
    assert_eq!(finding.affected, [workload("orders"), workload("web")]);
}

#[test]
fn changed_caller_is_blamed_for_refusals() {
    let shop = rolled_out("orders")
        .breaks("web", OK, FAILED)
        .log("orders", FAULT, |_| FAILED.into());
    shop.breaks("store", "", "ERROR:  column \"total\" does not exist")
        .only("orders", Cause::RequestsFail);
}

#[test]
fn refusing_store_joins_changed_caller() {
    let shop = rolled_out("orders").log("orders", FAULT, |_| FAILED.into());
    let shop = shop.breaks("store", "", "FATAL:  database \"staging\" does not exist");
    assert_eq!(shop.only("orders", Cause::RequestsFail).affected, [workload("store")]);
}

#[test]
fn change_behind_silent_callee_is_blamed() {
    rolled_out("store")
        .breaks("web", OK, SLOW)
        .only("store", Cause::SlowResponses);
}

#[test]
fn rejections_count_only_after_a_change() {
    let rejected = r#""POST /orders HTTP/1.1" 429 12 0.010"#;
    Shop::unchanged().breaks("web", OK, rejected).is_quiet();
    let not_found = rejected.replace("429", "404");
    (rolled_out("web").breaks("web", OK, &format!("{not_found}\n{OK}"))).is_quiet();
    (rolled_out("orders").breaks("web", OK, &not_found)).only("orders", Cause::RequestsFail);
    rolled_out("web").breaks("web", rejected, rejected).is_quiet();
    let finding = rolled_out("web")
        .breaks("web", OK, rejected)
        .only("web", Cause::RequestsFail);
    assert_eq!(
        finding.detail,
        "The pods are ready, but 100 % of their requests are rejected with a status 4xx."
    );
}

#[test]
fn own_refusals_after_upgrade_are_quiet() {
    let own = || {
        rolled_out("web").edit_pod("web", |pod| {
            pod["metadata"]["labels"]["app.kubernetes.io/name"] = "opsdeck".into()
        })
    };
    own()
        .breaks("web", OK, r#""GET /api/v1/keys HTTP/1.1" 403 12 0.010"#)
        .is_quiet();
    own().breaks("web", OK, FAILED).only("web", Cause::RequestsFail);
}

#[test]
fn refused_logins_do_not_blame_the_database() {
    let error = "FATAL:  password authentication failed for user shop";
    let shop = Shop::new(|app| app.name = if app.name == "mail" { "postgres" } else { app.name });
    shop.breaks("postgres", "", error).is_quiet();
}

#[test]
fn failed_statements_need_failed_requests() {
    let shop = Shop::new(|app| app.name = if app.name == "mail" { "postgres" } else { app.name });
    let shop = shop.breaks("postgres", "", "ERROR:  duplicate key value");
    shop.only("postgres", Cause::RequestsFail);
    shop.breaks("web", OK, OK).is_quiet();
}

#[test]
fn dead_links_are_quiet() {
    let error = r#"[error] 7#7: *3 open() "/srv/a.js" failed (2: No such file or directory), client: 10.0.0.1"#;
    Shop::unchanged().breaks("web", "", error).is_quiet();
}

#[test]
fn slow_queries_explain_a_delay() {
    let shop = Shop::unchanged().breaks("web", OK, SLOW);
    let shop = shop.breaks("store", "", "LOG:  duration: 4900.2 ms  statement: SELECT 1");
    shop.only("store", Cause::SlowResponses);
}

#[test]
fn edited_service_is_blamed() {
    let shop = Shop::new(|app| app.service_edit = if app.name == "orders" { FAULT + 2 } else { DAY });
    let shop = shop.breaks("web", OK, FAILED).breaks("orders", OK, FAILED);
    assert_eq!(shop.only("orders", Cause::RequestsFail).resource.kind, "Service");
}

#[test]
fn edited_service_of_silent_callee_is_blamed() {
    let shop = Shop::new(|app| app.service_edit = if app.name == "store" { FAULT + 2 } else { DAY });
    let finding = shop.breaks("orders", OK, FAILED).only("store", Cause::RequestsFail);
    assert_eq!(finding.resource.kind, "Service");
}

#[test]
fn error_of_driver_blames_silent_database() {
    for (error, origin) in [("redis.ResponseError: refused", "redis"), ("KeyError: 'id'", "orders")] {
        let shop = Shop::new(|app| app.name = if app.name == "mail" { "redis" } else { app.name });
        shop.breaks("orders", OK, &format!("{error}\n{FAILED}"))
            .only(origin, Cause::RequestsFail);
    }
}

#[test]
fn short_time_without_failures_is_chance() {
    let line = |second| if second <= 100 && second % 5 == 0 { FAILED } else { OK }.into();
    Shop::unchanged().log("web", 115, line).is_quiet();
    Shop::unchanged().log("web", 300, line).only("web", Cause::RequestsFail);
}

#[test]
fn new_proxy_names_reason_for_rejections() {
    let requests = format!("{OK}\n{}", FAILED.replace("500", "413"));
    rolled_out("web").log("web", FAULT, |_| requests.clone()).is_quiet();
    let lines = |_| format!("{requests}\n[error] 6#6: *2 client intended to send too large body");
    let finding = rolled_out("web")
        .log("web", FAULT, lines)
        .only("web", Cause::RequestsFail);
    assert!(finding.fix.unwrap().text.contains("client_max_body_size"));
}

#[test]
fn earlier_errors_do_not_move_start() {
    let line = |second| match second {
        ..=FAULT => format!("ERROR sync failed\n{FAILED}"),
        61..=150 => format!("ERROR sync failed\n{OK}"),
        _ => OK.into(),
    };
    let finding = Shop::unchanged().log("web", 300, line).only("web", Cause::RequestsFail);
    assert_eq!(finding.since, Some(ago(FAULT)));
}

#[test]
fn silent_callee_is_blamed_for_edit() {
    let shop = Shop::new(|app| app.edit = if app.name == "store" { FAULT + 40 } else { app.edit });
    let finding = shop.breaks("orders", OK, FAILED).only("store", Cause::RequestsFail);
    assert_eq!(
        finding.changes[0].resource,
        ResourceRef::new("ConfigMap", "shop", "store")
    );
}

#[test]
fn configuration_file_shows_the_call() {
    let mut shop = Shop::unchanged().breaks("store", OK, SLOW).slow("mail", 1.0, 4.0);
    let config = ResourceRef::new("ConfigMap", "shop", "store");
    shop.0.config_hosts.insert(config, vec!["mail".into()]);
    shop.only("mail", Cause::SlowResponses);
}

#[test]
fn known_error_names_its_cause() {
    let error = "WARN password authentication failed for user shop with hunter2";
    let finding = Shop::unchanged()
        .breaks("orders", "", error)
        .only("orders", Cause::DatabaseAuthenticationFailed);
    assert!(finding.evidence[0].text.ends_with("with ***"), "{finding:#?}");
}

#[test]
fn delay_leads_to_last_slow_callee() {
    let shop = Shop::unchanged().breaks("web", OK, SLOW).breaks("orders", OK, SLOW);
    let finding = shop.only("orders", Cause::SlowResponses);
    assert_eq!(
        finding.detail,
        "The pods are ready, but their requests take 5 s instead of 10 ms."
    );
}

#[test]
fn unknown_calls_give_one_finding() {
    let shop = Shop::unchanged().slow("mail", 0.01, 4.0).slow("web", 0.3, 9.0);
    assert_eq!(shop.only("mail", Cause::SlowResponses).affected, [workload("web")]);
}

#[test]
fn throttling_counts_if_callers_slow_down() {
    let throttled = || {
        Shop::unchanged()
            .metric(&workload("store"), Signal::CpuThrottled, 0.01, 0.9)
            .slow("store", 0.005, 0.005)
    };
    throttled().is_quiet();
    throttled().slow("orders", 0.01, 0.08).only("store", Cause::CPUOverload);
}

#[test]
fn retransmits_blame_the_node() {
    let node = ResourceRef::new("Node", "", "one");
    let lossy = || Shop::unchanged().metric(&node, Signal::TcpRetransmits, 0.1, 7.0);
    lossy().is_quiet();
    lossy().slow("web", 0.03, 0.5).only("one", Cause::NodeNetworkDegraded);
}

#[test]
fn full_volume_is_reported() {
    let claim = ResourceRef::new("PersistentVolumeClaim", "shop", "store");
    let usage = |now| Shop::unchanged().metric(&claim, Signal::VolumeUsedRatio, 0.9, now);
    usage(0.95).is_quiet();
    assert_eq!(usage(1.0).only("store", Cause::DiskFull).affected, [workload("store")]);
}

#[test]
fn slow_pod_at_memory_limit_names_it() {
    let detail = |bytes| {
        let shop = Shop::unchanged().metric(&workload("web"), Signal::MemoryBytes, 5e7, bytes);
        shop.breaks("web", OK, SLOW).only("web", Cause::SlowResponses).detail
    };
    assert!(detail(9.9e7).ends_with("A container uses at least 99 % of its memory limit."));
    assert!(!detail(8e7).contains("memory"));
}

#[test]
fn sum_of_pod_hides_no_full_container() {
    let shop = Shop::unchanged().metric(&workload("web"), Signal::MemoryBytes, 5e7, 6e7);
    let shop = shop.metric(&workload("web"), Signal::MemoryLimitRatio, 0.5, 0.98);
    let detail = shop.breaks("web", OK, SLOW).only("web", Cause::SlowResponses).detail;
    assert!(detail.ends_with("98 % of its memory limit."), "{detail}");
}

#[test]
fn logs_replace_a_metric_that_ended() {
    let mut shop = Shop::unchanged().breaks("web", OK, FAILED);
    let (time, value) = (ago(200), 1.0);
    shop.0
        .signals
        .add(&workload("web"), Signal::SuccessRatio, Point { time, value });
    shop.only("web", Cause::RequestsFail);
}

#[test]
fn stored_state_rules_out_rollback() {
    let shop = rolled_out("orders").log("orders", FAULT, |_| format!("ERROR Dirty database version 7\n{FAILED}"));
    let finding = shop.only("orders", Cause::RequestsFail);
    assert_eq!(finding.remedies, []);
    assert!(finding.fix.unwrap().text.contains("migration has stopped"));
}

#[test]
fn steady_errors_count_beside_healthy_sibling() {
    let mut shop = Shop::unchanged().log("web", 300, |_| {
        format!("ERROR lost\n{FAILED}{}", format!("\n{OK}").repeat(6))
    });
    shop.is_quiet();
    let sibling = ContainerRef {
        namespace: "shop".into(),
        pod: "web-2-b".into(),
        container: "app".into(),
    };
    (shop.0.log_counts).add(
        &workload("web"),
        &sibling,
        ago(300)..ago(0),
        "",
        &Default::default(),
        str::to_owned,
    );
    shop.only("web", Cause::RequestsFail);
}

#[test]
fn only_shared_delays_blame_the_node() {
    let shop = |line| {
        let mut shop = Shop::new(|app| match app.name {
            "orders" => app.calls = "",
            "mail" => app.calls = "http://store",
            _ => {}
        });
        let status = json!({"conditions": [{"type": "Ready", "status": "True"}]});
        let nodes = ["one", "two"].map(|name| json!({"metadata": {"name": name}, "status": status}));
        shop.0.add("Node", nodes.to_vec()).unwrap();
        ["web", "orders", "mail", "store"]
            .into_iter()
            .fold(shop, |shop, name| shop.breaks(name, OK, line))
    };
    shop(SLOW).only("one", Cause::NodeNetworkDegraded);
    assert_eq!(shop(FAILED).findings()[0].cause, Cause::RequestsFail);
}

#[test]
fn usual_noise_is_quiet() {
    let every = |seconds: i64, line: &'static str| move |second| if second % seconds == 0 { line } else { OK }.into();
    let bursts = |second: i64| {
        if second % 90 < 10 {
            "ERROR sync failed\n".repeat(9)
        } else {
            String::new()
        }
    };
    let shop = Shop::unchanged()
        .log("web", 300, every(7, FAILED))
        .log("orders", 300, every(5, SLOW));
    let shop = shop.log("store", 300, bursts);
    shop.log("mail", 300, |_| {
        "ERROR dial tcp: lookup telemetry.example.com: no such host".into()
    })
    .is_quiet();
}

#[test]
fn errors_are_not_new_at_midnight() {
    let [sunday, monday] = ["Sun", "Mon"].map(|day| format!("[{day} Jan 04] ERROR sync failed"));
    Shop::unchanged().breaks("mail", &sunday, &monday).is_quiet();
}

#[test]
fn throttling_of_new_pods_is_quiet() {
    let throttled = |shop: Shop| shop.metric(&workload("store"), Signal::CpuThrottled, 0.01, 0.9);
    throttled(rolled_out("store")).is_quiet();
    throttled(Shop::unchanged()).only("store", Cause::CPUOverload);
}

#[test]
fn errors_of_successful_requests_are_quiet() {
    let error = "ERROR cache is unavailable";
    Shop::unchanged()
        .breaks("mail", OK, &format!("{error}\n{OK}"))
        .is_quiet();
    let finding = Shop::unchanged()
        .breaks("mail", "sent", error)
        .only("mail", Cause::RequestsFail);
    assert_eq!(
        (finding.title(), finding.severity),
        ("new errors in the log", Severity::Critical)
    );
}

#[test]
fn errors_beside_usual_lines_are_medium() {
    let shop = Shop::unchanged().breaks("mail", "sent", "ERROR cache is unavailable\nsent");
    assert_eq!(shop.only("mail", Cause::RequestsFail).severity, Severity::Medium);
}

#[test]
fn short_and_ended_faults_are_quiet() {
    for fault in [1..8, 30..120] {
        let line = |second| {
            if fault.contains(&second) {
                format!("ERROR lost\n{FAILED}")
            } else {
                OK.into()
            }
        };
        Shop::unchanged().log("web", 300, line).is_quiet();
    }
}

#[test]
fn failure_of_most_requests_needs_no_history() {
    Shop::unchanged()
        .log("web", 300, |_| FAILED.into())
        .only("web", Cause::RequestsFail);
}
