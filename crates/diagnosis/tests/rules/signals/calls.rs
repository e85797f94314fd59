//! Tests of failed calls. Most compare two runs that must agree.

use std::sync::Arc;

use opsdeck_diagnosis::{Remedy, link_calls};
use opsdeck_resources::built_in::Json;

use super::*;

const BUG: &str = "KeyError: 'price'";
const FAILED_CALL: &str = "ERROR GET http://orders.shop:80/items returned 500";
/// The default formats of ingress-nginx, Traefik, HAProxy and Envoy.
pub(super) const FORMATS: [&str; 4] = [
    r#"192.0.2.1 - - [01/Jan/2026:12:00:00 +0000] "GET / HTTP/1.1" STATUS 12 "-" "curl" 90 0.010 [shop-NAME-80] [] ADDRESS:80 12 0.010 STATUS c3f5"#,
    r#"192.0.2.1 - - [01/Jan/2026:12:00:00 +0000] "GET / HTTP/1.1" STATUS 12 "-" "-" 7 "shop@kubernetes" "http://ADDRESS:80" 10ms"#,
    r#"192.0.2.1:3331 [01/Jan/2026:12:00:00.655] in shop_NAME_80/srv001 0/0/1/9/10 STATUS 12 - - ---- 1/1/1/1/0 0/0 "GET / HTTP/1.1""#,
    r#"[2026-01-01T12:00:00.000Z] "GET / HTTP/1.1" STATUS - 0 12 10 9 "-" "curl" "c3f5" "shop.example" "ADDRESS:80""#,
];
const UNROUTED: &str = r#""GET / HTTP/1.1" 503 12 "-" "curl" 90 0.000 [shop-store-80] [] - - - - c3f5"#;

fn address(name: &str) -> String {
    format!("10.0.0.{}", name.len())
}

/// Moves `web` to a namespace. With `is_released`, `orders` was deployed just before the fault.
pub(super) fn shop_with(namespace: &'static str, is_released: bool) -> Shop {
    let mut shop = Shop::new(|app| match app.name {
        "web" => (app.namespace, app.calls) = (namespace, ""),
        "orders" if is_released => app.rollout = FAULT + 5,
        _ => {}
    });
    edit_pods(&mut shop, |pod| {
        pod["status"]["podIP"] = address(pod["metadata"]["labels"]["app"].as_str().unwrap()).into();
    });
    shop
}

fn edit_pods(shop: &mut Shop, edit: impl Fn(&mut Value)) {
    let pods = Vec::from_iter(shop.0.pods.iter().map(|pod| pod.to_value()));
    shop.0.pods.retain(|_| false);
    for mut pod in pods {
        edit(&mut pod);
        shop.0.pods.extend([Arc::new(Json::from_value(&pod).unwrap())]);
    }
}

/// Reads the log of `web`, wherever it runs.
pub(super) fn with_caller(mut shop: Shop, namespace: &str, lines: impl Fn(i64) -> String) -> Shop {
    let timed = |second| Vec::from_iter(lines(second).lines().map(|line| format!("{} {line}\n", ago(second))));
    let log: String = (1..=300).rev().flat_map(timed).collect();
    let (web, container) = (
        ResourceRef::new("Deployment", namespace, "web"),
        ContainerRef::new(namespace, "web-2-a", "app"),
    );
    let mut counts = shop.0.log_counts.clone();
    counts.add(
        &web,
        &container,
        ago(300)..ago(0),
        &log,
        &Default::default(),
        str::to_owned,
    );
    link_calls(&mut counts, &shop.0, ago(0));
    shop.0.log_counts = counts;
    shop
}

fn passed_on(format: &str, name: &str, has_failed: bool) -> String {
    let line = format.replace("NAME", name).replace("ADDRESS", &address(name));
    line.replace("STATUS", if has_failed { "502" } else { "200" })
}

/// Each `period`th request fails since the fault.
fn fails(second: i64, period: i64) -> bool {
    second <= FAULT && second % period == 0
}

/// Reads the log of `orders`, whose failures have an error.
fn with_orders(shop: Shop, period: i64, has_access_log: bool) -> Shop {
    shop.log("orders", 300, |second| match (fails(second, period), has_access_log) {
        (true, true) => format!("{BUG}\n{FAILED}"),
        (false, true) => OK.into(),
        (true, false) => BUG.into(),
        (false, false) => "INFO stored an order".into(),
    })
}

/// `web` is a proxy for `orders` and `mail`.
fn with_proxy(shop: Shop, namespace: &str, format: &str, period: i64) -> Shop {
    with_caller(shop, namespace, |second| {
        [("orders", fails(second, period)), ("mail", false)]
            .map(|(name, fails)| passed_on(format, name, fails))
            .join("\n")
    })
}

/// `web` logs an error for each failed call, and fails with it.
fn with_client(shop: Shop, namespace: &str, period: i64) -> Shop {
    with_caller(shop, namespace, |second| {
        if fails(second, period) {
            format!("{FAILED_CALL}\n{FAILED}")
        } else {
            OK.into()
        }
    })
}

fn outcome(shop: &Shop) -> Vec<(String, Cause, Severity, Option<Remedy>)> {
    let findings = shop.findings().into_iter();
    findings
        .map(|it| (it.resource.name, it.cause, it.severity, it.remedies.first().cloned()))
        .collect()
}

fn blamed(shop: &Shop) -> Vec<String> {
    let mut names = Vec::from_iter(shop.findings().into_iter().map(|it| it.resource.name));
    names.sort();
    names
}

#[test]
fn proxy_in_front_changes_nothing() {
    for (period, is_released) in [(1, false), (1, true), (3, false), (3, true)] {
        let alone = outcome(&with_orders(shop_with("shop", is_released), period, true));
        assert_eq!(alone.len(), 1);
        for format in FORMATS {
            for (namespace, has_access_log) in [("shop", true), ("shop", false), ("traefik", true), ("traefik", false)]
            {
                let shop = with_orders(shop_with(namespace, is_released), period, has_access_log);
                let case = format!("{period} {is_released} {namespace} {has_access_log} {format}");
                assert_eq!(outcome(&with_proxy(shop, namespace, format, period)), alone, "{case}");
            }
        }
    }
}

#[test]
fn removed_access_log_changes_nothing() {
    for namespace in ["shop", "portal"] {
        for is_released in [false, true] {
            let [with, without] = [true, false].map(|has_access_log| {
                let shop = with_orders(shop_with(namespace, is_released), 3, has_access_log);
                outcome(&with_client(shop, namespace, 3))
            });
            assert_eq!((with.len(), &with), (1, &without), "{namespace} {is_released}");
        }
    }
}

#[test]
fn failed_calls_blame_silent_callee() {
    let shop = with_client(shop_with("shop", false), "shop", 3);
    assert_eq!(shop.only("orders", Cause::RequestsFail).affected, [workload("web")]);
    assert_eq!(blamed(&shop.breaks("orders", OK, OK)), ["web"]);
}

#[test]
fn good_deploy_of_caller_changes_nothing() {
    let [usual, deployed] = [None, Some(FAULT + 60)].map(|rollout| {
        let shop = Shop::new(|app| {
            if app.name == "web" {
                app.rollout = rollout.unwrap_or(app.rollout);
            }
        });
        outcome(&with_client(shop, "shop", 3))
    });
    assert_eq!((usual[0].0.as_str(), &usual), ("orders", &deployed));
}

#[test]
fn successes_at_proxy_clear_deployed_backend() {
    let deployed = Shop::new(|app| {
        if app.name == "orders" {
            app.rollout = FAULT + 5;
        }
    });
    let shop = with_caller(deployed, "shop", |second| {
        let unknown = passed_on(FORMATS[2], "unknown", fails(second, 1));
        format!("{}\n{unknown}", passed_on(FORMATS[2], "orders", false))
    });
    assert_eq!(blamed(&shop), ["web"]);
    let remedies = shop.findings().remove(0).remedies;
    assert!(!format!("{remedies:?}").contains("orders"), "{remedies:?}");
}

#[test]
fn proxy_shows_failures_that_access_log_lacks() {
    let shop = shop_with("traefik", false).breaks("orders", OK, OK);
    assert_eq!(blamed(&with_proxy(shop, "traefik", FORMATS[0], 1)), ["orders"]);
}

#[test]
fn other_team_cannot_blame_healthy_workload() {
    for is_released in [false, true] {
        let usual = || shop_with("games", is_released).breaks("orders", "INFO stored", "INFO stored");
        assert_eq!(blamed(&with_client(usual(), "games", 1)), ["web"]);
        assert_eq!(blamed(&with_proxy(usual(), "games", FORMATS[0], 1)), ["web"]);
    }
    let noisy = shop_with("games", false).log("orders", 300, |_| format!("{BUG}\n{}", "INFO stored\n".repeat(5)));
    assert_eq!(blamed(&with_client(noisy, "games", 1)), ["web"]);
}

#[test]
fn other_team_cannot_hide_errors() {
    let shop = || with_orders(shop_with("games", false), 1, false);
    let praised = with_caller(shop(), "games", |_| passed_on(FORMATS[0], "orders", false));
    assert_eq!(blamed(&praised), ["orders"]);
    assert_eq!(outcome(&praised), outcome(&shop()));
}

#[test]
fn proxy_that_reaches_nobody_is_blamed() {
    let shop = with_caller(shop_with("traefik", false), "traefik", |second| {
        ["orders", "mail"]
            .map(|name| passed_on(FORMATS[0], name, fails(second, 1)))
            .join("\n")
    });
    assert_eq!(blamed(&shop), ["web"]);
}

#[test]
fn backend_hides_no_failures_of_proxy() {
    let shop = with_caller(shop_with("traefik", false), "traefik", |second| {
        let other = if fails(second, 1) { UNROUTED } else { OK };
        format!("{}\n{other}", passed_on(FORMATS[0], "orders", fails(second, 1)))
    });
    assert_eq!(blamed(&shop), ["orders", "web"]);
}

#[test]
fn failures_before_pod_is_ready_are_routine() {
    let mut shop = shop_with("traefik", false);
    edit_pods(&mut shop, |pod| {
        pod["status"]["conditions"][0]["lastTransitionTime"] = json!(ago(0))
    });
    assert!(!blamed(&with_proxy(shop, "traefik", FORMATS[2], 1)).contains(&"orders".into()));
}

#[test]
fn new_pods_without_probe_are_explained() {
    let shop = with_proxy(shop_with("traefik", true), "traefik", FORMATS[0], 1);
    crate::assert_says(&shop.only("orders", Cause::RequestsFail), &["no readiness probe"]);
}

#[test]
fn killed_children_point_to_memory_limit() {
    let kill = "WARNING: child 19 exited on signal 9 (SIGKILL)";
    let shop = shop_with("traefik", false).breaks("orders", "", kill);
    let finding = with_proxy(shop, "traefik", FORMATS[0], 3).only("orders", Cause::RequestsFail);
    assert_eq!(finding.evidence[0].text, kill);
    crate::assert_says(&finding, &["memory limit of 100M"]);
}

#[test]
fn rejected_configuration_of_proxy_is_quoted() {
    let error = "[ALERT] (214) : parsing [/etc/haproxy/haproxy.cfg:148] : unknown keyword 'http-respons'";
    let shop = Shop::new(|app| app.name = if app.name == "mail" { "haproxy" } else { app.name });
    let shop = shop.log("haproxy", 300, |second| match second {
        ..=FAULT => UNROUTED.into(),
        100 => error.into(),
        _ => OK.into(),
    });
    assert_eq!(shop.only("haproxy", Cause::RequestsFail).evidence[0].text, error);
}

#[test]
fn refused_adapter_explains_missing_metrics() {
    let objects = "
kind: HorizontalPodAutoscaler
metadata: {name: web, namespace: portal}
spec: {maxReplicas: 5, scaleTargetRef: {kind: Deployment, name: web}}
status:
  conditions:
  - type: ScalingActive
    status: 'False'
    reason: FailedGetPodsMetric
    message: unable to fetch metrics from custom metrics API
    lastTransitionTime: '2026-01-01T11:50:00Z'
---
apiVersion: apiregistration.k8s.io/v1
kind: APIService
metadata: {name: v1beta1.custom.metrics.k8s.io}
spec: {service: {name: mail, namespace: shop}}
status: {conditions: [{type: Available, status: 'True'}]}";
    let adapter = app("mail", "").objects();
    let all = Vec::from_iter(adapter.iter().map(Value::to_string).chain([objects.to_owned()]));
    let shop = || Shop(crate::cluster(&all.join("\n---\n")));
    let error = "ERROR unable to fetch metrics: unknown response code 401";
    let failing = shop().log("mail", 300, |second| if second % 15 == 0 { error } else { "" }.into());
    let finding = failing.only("mail", Cause::AutoscalerMetricsUnavailable);
    assert_eq!(finding.evidence[0].text, error);
    shop().only("web", Cause::AutoscalerMetricsUnavailable);
}

#[test]
fn ended_error_of_other_callee_is_separate() {
    let shop = with_caller(shop_with("shop", false), "shop", |second| match second {
        200..250 => format!("{}\n{FAILED}", FAILED_CALL.replace("orders", "mail")),
        ..=FAULT => format!("{FAILED_CALL}\n{FAILED}"),
        _ => OK.into(),
    });
    assert_eq!(shop.only("orders", Cause::RequestsFail).evidence[0].text, FAILED_CALL);
}

#[test]
fn recording_keeps_calls() {
    let counts = with_proxy(shop_with("traefik", false), "traefik", FORMATS[0], 3)
        .0
        .log_counts;
    let read: LogCounts = serde_json::from_str(&serde_json::to_string(&counts).unwrap()).unwrap();
    assert_eq!(read.proxies_of(&workload("orders")).count(), 1);
    assert_eq!(read, counts);
}
