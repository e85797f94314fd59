//! Errors of a ready controller that name another object.

use opsdeck_diagnosis::{Cause, Cluster, Finding, Webhooks};
use serde_json::json;

use super::{only, shown};
use crate::{
    NOW, assert_says,
    causes::recording,
    custom::{not_ready, object},
    diagnose,
    fixtures::{checkout, running},
};

const INGRESS: &str = "
---
kind: Ingress
metadata: {name: web, namespace: shop, generation: 1, creationTimestamp: '2026-01-01T11:30:00Z'}
spec: {}
status: {loadBalancer: {ingress: [{ip: 192.0.2.7}]}}
";
const MISSING: &str =
    r#"ERR error="middleware \"shop-auth@kubernetescrd\" does not exist" routerName=shop-web-example-com@kubernetes"#;

/// Builds a controller in the namespace `edge` with an address, and a line at each time of day.
fn controller(address: &str, times: &[&str], line: &str) -> String {
    let lines: Vec<_> = times
        .iter()
        .map(|time| format!("2026-01-01T{time}:00Z {line}"))
        .collect();
    let log = json!({
        "kind": "Log", "namespace": "edge", "pod": "checkout-7d4b-x2x7p", "container": "app",
        "current": lines.join("\n"),
    });
    let pods = checkout("{name: app}", &running("11:00:00", true)).replace("shop", "edge");
    format!(
        "{pods}---
kind: Service
metadata: {{name: proxy, namespace: edge}}
spec: {{type: LoadBalancer, selector: {{app: checkout}}}}
status: {{loadBalancer: {{ingress: [{{ip: {address}}}]}}}}
---
{log}
"
    )
}

#[test]
fn rejected_ingress_is_reported() {
    let middleware = object("traefik.io/Middleware", "auth", "", "spec: {}");
    let rejected = controller("192.0.2.7", &["11:30"], MISSING) + INGRESS;
    let finding = only(&(rejected.clone() + &middleware.replace("shop", "edge")));
    assert_eq!(
        (finding.resource.name.as_str(), finding.cause),
        ("web", Cause::RouteNotAccepted)
    );
    assert_says(&finding, &["The object of this name is Middleware edge/auth."]);

    assert_eq!(shown(&(rejected.clone() + &middleware)), []);
    assert_eq!(shown(&rejected.replace("generation: 1", "generation: 2")), []);
    for time in ["11:00", "11:58"] {
        assert_eq!(shown(&(controller("192.0.2.7", &[time], MISSING) + INGRESS)), []);
    }
}

/// Returns the findings for a controller that does not have the address of the Ingress.
fn of_stranger(times: &[&str], line: &str, edit: impl Fn(&mut Cluster)) -> Vec<Finding> {
    let mut cluster = recording(&(controller("192.0.2.99", times, line) + INGRESS));
    edit(&mut cluster);
    let findings = diagnose(&cluster, NOW.parse().unwrap()).findings;
    findings.into_iter().filter(Finding::is_relevant).collect()
}

#[test]
fn log_of_stranger_stays_in_its_namespace() {
    let webhooks = json!([{"clientConfig": {"service": {"namespace": "edge", "name": "proxy"}}}]);
    let of_admin = of_stranger(&["11:30"], MISSING, |cluster| {
        let webhooks = Webhooks::new("ValidatingWebhookConfiguration", "edge", &webhooks);
        cluster.webhooks.push(webhooks.into());
    });
    let private = of_stranger(&["11:30"], MISSING, |cluster| cluster.is_private = true);
    for findings in [of_admin, private] {
        assert_eq!(findings.len(), 1, "{findings:#?}");
        assert_eq!(findings[0].resource.namespace, "edge");
        assert!(findings[0].affected.is_empty());
    }
}

#[test]
fn tenant_cannot_test_names_of_foreign_objects() {
    assert_eq!(of_stranger(&["11:30"], MISSING, |_| {}), []);
}

#[test]
fn only_lasting_errors_are_reported() {
    let with = |times: &[&str], error: &str| {
        let line = format!(r#"level=error msg="sync failed" ingress=shop/web error="{error}""#);
        shown(&(controller("192.0.2.7", times, &line) + INGRESS)).len()
    };
    let lasting = ["11:40", "11:50", "11:58"];
    assert_eq!(with(&lasting, "two rules have the same path"), 1);
    assert_eq!(with(&["11:31", "11:33", "11:35"], "two rules have the same path"), 0);
    assert_eq!(with(&lasting, "the object has been modified"), 0);
}

#[test]
fn log_explains_status_without_reason() {
    let line = r#"level=error msg="Reconciler error" kind=Queue namespace=shop name=orders error="access denied""#;
    let queue = object(
        "example.com/Queue",
        "orders",
        "",
        &not_ready("Failed", "Reconciliation failed"),
    );
    let foreign = controller("192.0.2.7", &["11:58"], line);
    let finding = only(&(foreign.replace("edge", "shop") + &queue));
    assert!(finding.evidence[0].text.contains("access denied"), "{finding:#?}");
    assert_says(&finding, &["credentials"]);

    let (finding, alone) = (only(&(foreign + &queue)), only(&queue));
    assert_eq!(finding.evidence[0].text, alone.evidence[0].text);
    assert!(finding.evidence.last().unwrap().text.contains("access denied"));
    assert_eq!(finding.fix.map(|fix| fix.text), alone.fix.map(|fix| fix.text));
}

#[test]
fn rejection_has_the_time_of_klog() {
    let with = |time: &str| {
        let line =
            format!("E0101 {time}:00.000001 7 store.go:9] ingress shop/web: secret login does not contain a user");
        shown(&(controller("192.0.2.7", &["11:30"], &line).replace("2026-01-01T11:30:00Z E", "E") + INGRESS)).len()
    };
    assert_eq!(with("11:40"), 1);
    // The Ingress was created again after this line.
    assert_eq!(with("11:10"), 0);
}

#[test]
fn miss_of_an_existing_object_has_ended() {
    let with = |kind: &str| {
        let line = format!(r#"E0101 11:40:00.000001 7 store.go:9] ingress shop/web: {kind} "web" not found"#);
        shown(&(controller("192.0.2.7", &["11:40"], &line) + INGRESS)).len()
    };
    assert_eq!((with("secret"), with("ingress.networking.k8s.io")), (1, 0));
}

#[test]
fn application_of_stranger_is_no_controller() {
    let with = |line| of_stranger(&["11:40", "11:50", "11:58"], line, |cluster| cluster.is_private = true).len();
    assert_eq!(with("ERROR Ingress shop/web is bad"), 0);
    assert_eq!(
        with(r#"level=error msg="sync failed" ingress=shop/web error="two rules have the same path""#),
        1
    );
}

#[test]
fn errors_without_times_are_not_reported() {
    let line = r#"level=error msg="sync failed" ingress=shop/web error="two rules have the same path""#;
    let times = ["11:40", "11:50", "11:58"];
    let mut yaml = controller("192.0.2.7", &times, line) + INGRESS;
    assert_eq!(shown(&yaml).len(), 1);
    for time in times {
        yaml = yaml.replace(&format!("2026-01-01T{time}:00Z level"), "level");
    }
    assert_eq!(shown(&yaml), []);
}
