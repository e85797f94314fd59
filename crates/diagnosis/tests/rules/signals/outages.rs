//! The share of failed requests from which a problem is critical.

use super::{
    calls::{FORMATS, shop_with, with_caller},
    *,
};

const ABORTED: &str = r#""POST /orders HTTP/1.1" 499 0 0.010"#;
const REJECTED: &str = r#""POST /orders HTTP/1.1" 400 12 0.010"#;

/// `orders` has one request a second. `is_bad` gets the seconds before now.
fn logged(bad: &str, is_bad: impl Fn(i64) -> bool) -> Shop {
    Shop::unchanged().log("orders", 600, |second| if is_bad(second) { bad } else { OK }.into())
}

/// Adds a metric that changes its level three minutes before now.
fn measure(shop: &mut Shop, object: &ResourceRef, signal: Signal, before: f64, after: f64) {
    for second in (0..600).step_by(15) {
        let (time, value) = (ago(second), if second > 180 { before } else { after });
        shop.0.signals.add(object, signal, Point { time, value });
    }
}

fn measured(rate: f64, before: f64, after: f64) -> Shop {
    let mut shop = Shop::unchanged();
    measure(&mut shop, &workload("orders"), Signal::Requests, rate, rate);
    measure(&mut shop, &workload("orders"), Signal::SuccessRatio, before, after);
    shop
}

fn severity(shop: &Shop) -> Option<Severity> {
    shop.findings().iter().map(|it| it.severity).max()
}

#[test]
fn quarter_failing_for_two_minutes_is_critical() {
    let failing = |seconds, period| severity(&logged(FAILED, |it| it <= seconds && it % period == 0));
    assert_eq!(failing(150, 4), Some(Severity::Critical));
    assert_eq!(failing(150, 5), Some(Severity::High));
    assert_eq!(failing(100, 2), Some(Severity::High));
    assert_eq!(severity(&measured(5.0, 1.0, 0.75)), Some(Severity::Critical));
    assert_eq!(severity(&measured(5.0, 1.0, 0.78)), Some(Severity::High));
}

#[test]
fn log_of_proxy_shows_critical_share() {
    for format in FORMATS {
        let shop = with_caller(shop_with("traefik", false), "traefik", |second| {
            let status = if second <= 150 && second % 3 == 0 { "502" } else { "200" };
            let line = format.replace("NAME", "orders").replace("ADDRESS", "10.0.0.6");
            line.replace("STATUS", status)
        });
        assert_eq!(shop.only("orders", Cause::RequestsFail).severity, Severity::Critical);
    }
}

#[test]
fn usual_share_is_not_critical() {
    assert_eq!(severity(&logged(FAILED, |it| it % 3 == 0)), Some(Severity::High));
    assert_eq!(severity(&measured(5.0, 0.8, 0.7)), Some(Severity::High));
    assert_eq!(severity(&measured(5.0, 0.88, 0.7)), Some(Severity::Critical));
}

#[test]
fn few_requests_are_not_critical() {
    assert_eq!(severity(&measured(0.25, 1.0, 0.7)), Some(Severity::High));
}

#[test]
fn short_total_outage_is_not_critical() {
    let shop = logged(FAILED, |it| (110..150).contains(&it) || (it < 110 && it % 6 == 0));
    assert_eq!(severity(&shop), Some(Severity::High));
}

#[test]
fn aborts_and_rejections_are_not_critical() {
    let is_bad = |second| second <= 150 && second % 2 == 0;
    assert_eq!(severity(&logged(ABORTED, is_bad)), Some(Severity::High));
    assert_eq!(severity(&logged(REJECTED, is_bad)), None);
    let mut shop = measured(5.0, 1.0, 0.4);
    measure(&mut shop, &workload("orders"), Signal::AbortedRatio, 0.0, 0.6);
    assert_eq!(severity(&shop), Some(Severity::High));
}

#[test]
fn falling_share_stays_critical() {
    let shop = logged(FAILED, |it| it <= 360 && it % if it > 180 { 3 } else { 5 } == 0);
    assert_eq!(severity(&shop), Some(Severity::Critical));
}

#[test]
fn lesser_fault_of_callee_hides_no_outage() {
    let mut shop = Shop::new(|app| {
        if app.name == "web" {
            (app.namespace, app.calls) = ("bank", "http://orders.shop");
        }
    });
    let web = ResourceRef::new("Deployment", "bank", "web");
    for (object, share) in [(&web, 0.6), (&workload("orders"), 0.8)] {
        measure(&mut shop, object, Signal::Requests, 5.0, 5.0);
        measure(&mut shop, object, Signal::SuccessRatio, 1.0, share);
    }
    let found = Vec::from_iter(shop.findings().into_iter().map(|it| (it.resource, it.severity)));
    assert_eq!(found, [(web, Severity::Critical), (workload("orders"), Severity::High)]);
}

#[test]
fn simultaneous_outages_without_calls_stay_apart() {
    let mut shop = measured(5.0, 1.0, 0.5);
    measure(&mut shop, &workload("mail"), Signal::Requests, 5.0, 5.0);
    measure(&mut shop, &workload("mail"), Signal::SuccessRatio, 1.0, 0.6);
    let findings = shop.findings();
    assert_eq!(findings.len(), 2, "{findings:#?}");
    let mail = findings.iter().find(|it| it.resource.name == "mail").unwrap();
    crate::assert_says(mail, &["orders is failing too, and may be related"]);
}
