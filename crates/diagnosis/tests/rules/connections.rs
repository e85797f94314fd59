//! Tests of errors that clients report about Services with ready pods.

use crate::{NOW, assert_says, cluster, diagnose};
use opsdeck_diagnosis::{Cause, ContainerRef, Finding};

/// Builds a Deployment with one ready pod on a node, and its Service.
fn application(name: &str, node: &str, address: &str) -> String {
    format!(
        "
---
kind: Deployment
metadata: {{name: {name}, namespace: shop}}
spec:
  replicas: 1
  selector: {{matchLabels: {{app: {name}}}}}
  template: {{metadata: {{labels: {{app: {name}}}}}, spec: {{containers: [{{name: app, ports: [{{containerPort: 80}}]}}]}}}}
status: {{replicas: 1, readyReplicas: 1}}
---
kind: Pod
metadata:
  name: {name}-7d4b-x2x7p
  namespace: shop
  labels: {{app: {name}, pod-template-hash: 7d4b}}
  ownerReferences: [{{apiVersion: apps/v1, kind: ReplicaSet, name: {name}-7d4b, uid: a, controller: true}}]
spec: {{nodeName: {node}, containers: [{{name: app}}]}}
status:
  phase: Running
  conditions: [{{type: Ready, status: 'True'}}]
  containerStatuses: [{{name: app, ready: true, restartCount: 0, state: {{running: {{}}}}}}]
---
kind: Service
metadata: {{name: {name}, namespace: shop}}
spec: {{clusterIP: {address}, selector: {{app: {name}}}, ports: [{{port: 80}}]}}
"
    )
}

fn applications() -> String {
    let applications = [
        application("web", "one", "10.96.0.1"),
        application("admin", "two", "10.96.0.2"),
        application("cart", "three", "10.96.0.3"),
        application("search", "three", "10.96.0.4"),
        application("mail", "two", "10.96.0.5"),
    ];
    applications.concat()
}

/// Diagnoses applications. Each entry of `errors` is a client and the error that it repeats.
fn findings(applications: &str, errors: &[(&str, &str)]) -> Vec<Finding> {
    let mut cluster = cluster(applications);
    for (client, error) in errors {
        let container = ContainerRef {
            namespace: "shop".into(),
            pod: format!("{client}-7d4b-x2x7p"),
            container: "app".into(),
        };
        let requests = ["GET /", error, "GET /products"].map(str::to_owned);
        cluster
            .logs
            .add(container, requests.into_iter().cycle().take(30), false);
    }
    diagnose(&cluster, NOW.parse().unwrap()).findings
}

#[track_caller]
fn assert_cause(errors: &[(&str, &str)], resource: &str, cause: Cause) {
    let findings = findings(&applications(), errors);
    let causes: Vec<_> = findings
        .iter()
        .map(|finding| (&*finding.resource.name, finding.cause))
        .collect();
    assert_eq!(causes, [(resource, cause)]);
}

#[test]
fn refusal_at_declared_port_blames_workload() {
    let error = "dial tcp 10.96.0.3:80: connect: connection refused";
    assert_cause(&[("web", error), ("admin", error)], "cart", Cause::RequestsFail);
}

#[test]
fn missing_answers_on_one_node_are_kube_proxy() {
    let error = "dial tcp 10.96.0.3:80: i/o timeout";
    assert_cause(&[("web", error)], "one", Cause::KubeProxyUnavailable);
}

#[test]
fn missing_answers_on_all_nodes_are_latency() {
    let error = "dial tcp 10.96.0.3:80: i/o timeout";
    assert_cause(&[("web", error), ("admin", error)], "cart", Cause::NetworkLatency);
}

#[test]
fn late_answers_are_latency() {
    let error = "java.net.SocketTimeoutException: Read timed out executing GET http://cart/items";
    assert_cause(&[("web", error)], "cart", Cause::NetworkLatency);
}

#[test]
fn late_answers_from_one_node_are_its_network() {
    let errors = [
        (
            "web",
            "rpc error: code = DeadlineExceeded desc = context deadline exceeded, target: cart",
        ),
        (
            "admin",
            "rpc error: code = DeadlineExceeded desc = context deadline exceeded, target: search",
        ),
    ];
    assert_cause(&errors, "three", Cause::NodeNetworkDegraded);
}

#[test]
fn missing_conditions_hide_no_errors() {
    let yaml = applications().replace("conditions: [{type: Ready, status: 'True'}]", "conditions: []");
    let error = "dial tcp 10.96.0.3:80: connect: connection refused";
    assert_eq!(findings(&yaml, &[("web", error)])[0].cause, Cause::RequestsFail);
}

#[test]
fn single_error_is_healthy() {
    let mut cluster = cluster(&(application("web", "one", "10.96.0.1") + &application("cart", "two", "10.96.0.3")));
    let container = ContainerRef {
        namespace: "shop".into(),
        pod: "web-7d4b-x2x7p".into(),
        container: "app".into(),
    };
    let error = "dial tcp 10.96.0.3:80: connect: connection refused";
    cluster.logs.add(container, [error.to_owned()], false);
    assert_eq!(diagnose(&cluster, NOW.parse().unwrap()).findings, []);
}

#[test]
fn repeated_proxy_error_gets_its_remedy() {
    let error = "2026/01/01 11:59:00 [error] 7#7: *4 upstream sent too big header, server: shop.example, request: GET";
    assert_says(&findings(&applications(), &[("web", error)])[0], &["proxy-buffer-size"]);
    let old = error.replace("2026/01/01", "2025/12/30");
    assert_eq!(findings(&applications(), &[("web", &old)]), []);
    let scanner = "2026/01/01 11:59:00 [error] 7#7: *4 client intended to send too large body, server: _, request: PUT";
    assert_eq!(findings(&applications(), &[("web", scanner)]), []);
}

#[test]
fn only_blocking_refusals_are_reported() {
    let refusal = |request: &str| format!("forbidden: User \"system:serviceaccount:shop:web\" cannot {request} in API");
    let lock = format!(
        "error retrieving resource lock shop/web: {}",
        refusal("get resource \"leases\"")
    );
    assert_cause(&[("web", &lock)], "web", Cause::APIAccessDenied);
    let optional = refusal("list resource \"ingresses\"");
    assert_eq!(findings(&applications(), &[("web", &optional)]), []);
}

#[test]
fn error_of_callee_explains_refusals() {
    let refused = ("web", "dial tcp 10.96.0.3:80: connect: connection refused");
    let found = findings(
        &applications(),
        &[refused, ("cart", "failed to load the keys: bad format")],
    );
    assert_eq!(found[0].resource.to_string(), "Deployment shop/cart");
    assert!(found[0].evidence[0].text.contains("bad format"));
    let undeclared = applications().replace(", ports: [{containerPort: 80}]", "");
    assert_eq!(findings(&undeclared, &[refused])[0].cause, Cause::ServicePortMismatch);
}

#[test]
fn policy_is_tested_with_dialled_port() {
    let cart =
        application("cart", "two", "10.96.0.3").replace("phase: Running", "phase: Running\n  podIP: 10.244.1.23");
    let with_ports = |ports: &str| {
        let policy = format!(
            "---\n{{kind: NetworkPolicy, metadata: {{name: only-http, namespace: shop}},
              spec: {{podSelector: {{matchLabels: {{app: cart}}}}, ingress: [{{ports: [{ports}]}}]}}}}"
        );
        application("web", "one", "10.96.0.1") + &cart + &policy
    };
    for (error, port) in [
        (
            "WARN proxy{addr=10.96.0.3:80}:endpoint{addr=10.244.1.23:4143}: error=connect timed out",
            "4143",
        ),
        (
            "error access src.addr=10.244.0.9:51234 dst.addr=10.244.1.23:15008 connection timed out",
            "15008",
        ),
    ] {
        let found = findings(&with_ports("{port: 80}"), &[("web", error)]);
        assert_eq!(found.len(), 1, "{found:#?}");
        assert_eq!(found[0].resource.name, "only-http");
        assert_says(&found[0], &[&format!("to port {port}")]);
        let allowed = findings(
            &with_ports(&format!("{{port: 80}}, {{port: {port}}}")),
            &[("web", error)],
        );
        assert!(allowed.iter().all(|it| it.resource.kind != "NetworkPolicy"));
    }
}

/// Returns the policies that are blamed for the error of a proxy in the namespace `edge`.
fn blamed_by_proxy(objects: &str, ports: &str, error: &str) -> Vec<String> {
    let member = |name: &str, address: &str, pod_address: &str| {
        application(name, "two", address).replace("phase: Running", &format!("phase: Running\n  podIP: {pod_address}"))
    };
    let members = member("cart", "10.96.0.3", "10.244.1.23") + &member("web", "10.96.0.1", "10.244.1.24");
    let annotated = "  annotations: {ambient.istio.io/redirection: enabled}\n  ownerReferences";
    let members = members.replace("  ownerReferences", annotated);
    let proxy = application("proxy", "one", "10.96.0.9").replace("shop", "edge");
    let mut cluster = cluster(&format!(
        "{members}{proxy}{objects}---\n{{kind: NetworkPolicy, metadata: {{name: inbound, namespace: shop}},
          spec: {{podSelector: {{matchLabels: {{app: cart}}}}, ingress: [{{ports: [{ports}]}}]}}}}"
    ));
    let container = ContainerRef {
        namespace: "edge".into(),
        pod: "proxy-7d4b-x2x7p".into(),
        container: "app".into(),
    };
    cluster.logs.add(container, vec![error.to_owned(); 5], false);
    let findings = diagnose(&cluster, NOW.parse().unwrap()).findings;
    let policies = findings.iter().filter(|it| it.resource.kind == "NetworkPolicy");
    policies.map(|it| it.resource.to_string()).collect()
}

#[test]
fn policy_that_closes_routed_port_is_reported() {
    let ingress = "---\n{kind: Ingress, metadata: {name: cart, namespace: shop},
        spec: {defaultBackend: {service: {name: cart, port: {number: 80}}}}}\n";
    let error = "502 Bad Gateway: dial tcp 10.244.1.23:80: i/o timeout";
    assert_eq!(
        blamed_by_proxy(ingress, "{port: 443}", error),
        ["NetworkPolicy shop/inbound"]
    );
    assert!(blamed_by_proxy(ingress, "{port: 80}", error).is_empty());
    // Without a route, the policy is meant to keep other namespaces out.
    assert!(blamed_by_proxy("", "{port: 443}", error).is_empty());
}

#[test]
fn policy_that_closes_tunnel_is_reported() {
    let error = "error from=10.244.1.24:40112 to=10.244.1.23:15008 handshake timed out";
    assert_eq!(blamed_by_proxy("", "{port: 80}", error), ["NetworkPolicy shop/inbound"]);
    assert!(blamed_by_proxy("", "{port: 80}, {port: 15008}", error).is_empty());
    assert!(blamed_by_proxy("", "{port: 80}", &error.replace("15008", "22")).is_empty());
}
