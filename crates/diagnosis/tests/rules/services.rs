use crate::{
    assert_cause, assert_healthy,
    fixtures::{NEW, checkout, crashing},
    patch_of, undated,
};
use opsdeck_diagnosis::{Cause, Finding, Severity};
use serde_json::json;

/// Builds the Deployment shop/cart with a container, and a Service of this name.
fn cart(container: &str, service: &str) -> String {
    format!(
        "
kind: Deployment
metadata: {{name: cart, namespace: shop}}
spec:
  replicas: 1
  selector: {{matchLabels: {{app: cart}}}}
  template: {{metadata: {{labels: {{app: cart}}}}, spec: {{containers: [{{name: cart, {container}}}]}}}}
status: {{replicas: 1, readyReplicas: 1}}
---
kind: Service
metadata: {{name: cart, namespace: shop}}
spec: {{{service}}}
"
    )
}

/// Builds a Deployment with a variable.
fn client(name: &str, variable: &str, value: &str) -> String {
    format!(
        "
---
kind: Deployment
metadata: {{name: {name}, namespace: shop}}
spec:
  replicas: 1
  selector: {{matchLabels: {{app: {name}}}}}
  template:
    metadata: {{labels: {{app: {name}}}}}
    spec: {{containers: [{{name: app, env: [{{name: {variable}, value: '{value}'}}]}}]}}
status: {{replicas: 1, readyReplicas: 1}}
"
    )
}

/// Builds a running pod of the Deployment shop/cart.
fn pod(labels: &str, container: &str) -> String {
    format!(
        "
---
kind: Pod
metadata:
  name: cart-7d4b-x2x7p
  namespace: shop
  labels: {{app: cart, pod-template-hash: 7d4b, {labels}}}
  ownerReferences: [{{apiVersion: apps/v1, kind: ReplicaSet, name: cart-7d4b, uid: a, controller: true}}]
spec: {{nodeName: one, containers: [{container}]}}
status: {{phase: Running, conditions: [{{type: Ready, status: 'True'}}]}}
"
    )
}

const PORT: &str = "ports: [{containerPort: 8080}]";

#[test]
fn selector_without_pods_is_reported() {
    for (selector, pods) in [
        ("{app: carts}", "have app=cart"),
        ("{application: cart}", "have no label application"),
        ("{app: cart, env: production}", "have no label env"),
    ] {
        let yaml = cart(
            PORT,
            &format!("selector: {selector}, ports: [{{port: 80, targetPort: 8080}}]"),
        );
        let finding = assert_cause(&yaml, "cart", Cause::ServiceSelectorMismatch);
        assert_eq!(finding.severity, Severity::High);
        assert!(finding.detail.contains(pods), "{}", finding.detail);
    }
}

#[test]
fn label_of_running_pods_is_healthy() {
    let service = "selector: {app: cart, role: primary}, ports: [{port: 80, targetPort: 8080}]";
    assert_healthy(&(cart(PORT, service) + &pod("role: replica", "{name: cart}")));
}

#[test]
fn service_of_missing_component_is_healthy() {
    let metrics = "
---
kind: Service
metadata: {name: cart-metrics, namespace: shop}
spec: {selector: {app: cart, component: metrics}, ports: [{port: 9090}]}
";
    let service = "selector: {app: cart}, ports: [{port: 8080}]";
    assert_healthy(&(cart(PORT, service) + metrics + &pod("", "{name: cart}")));
}

#[test]
fn used_service_without_pods_is_reported() {
    let search = "
---
kind: Service
metadata: {name: search, namespace: shop}
spec: {selector: {app: elastic}, ports: [{port: 9200}]}
";
    let yaml = cart(PORT, "selector: {app: cart}, ports: [{port: 8080}]") + &pod("", "{name: cart}") + search;
    assert_healthy(&yaml);
    let yaml = yaml + &client("web", "SEARCH", "http://search:9200");
    let finding = assert_cause(&yaml, "search", Cause::ServiceSelectorMismatch);
    assert_eq!(finding.affected[0].name, "web");
}

#[test]
fn service_of_operator_is_healthy() {
    let owner = "ownerReferences: [{apiVersion: db.example/v1, kind: Cluster, name: cart, uid: a, controller: true}]";
    let service = cart(PORT, "selector: {app: cart, role: replica}, ports: [{port: 8080}]");
    assert_healthy(&service.replace(
        "kind: Service\nmetadata: {",
        &format!("kind: Service\nmetadata: {{{owner}, "),
    ));
}

#[test]
fn new_service_is_healthy() {
    let service = cart(PORT, "selector: {app: carts}, ports: [{port: 8080}]");
    let created = "name: cart, namespace: shop, creationTimestamp: '2026-01-01T11:59:40Z'";
    assert_healthy(&service.replace("name: cart, namespace: shop", created));
}

#[test]
fn port_without_container_is_reported() {
    for (container, port, severity) in [
        (PORT, "{port: 8080, targetPort: 8081}", Severity::High),
        (PORT, "{port: 80, targetPort: http}", Severity::High),
        (
            "ports: [{containerPort: 8080}, {containerPort: 9090}]",
            "{port: 8080}, {port: 9090, targetPort: 9091}",
            Severity::Medium,
        ),
        // The container can listen on another port than it declares.
        (PORT, "{port: 80, targetPort: 8081}", Severity::Medium),
    ] {
        let yaml = cart(container, &format!("selector: {{app: cart}}, ports: [{port}]"));
        let finding = assert_cause(&yaml, "cart", Cause::ServicePortMismatch);
        assert_eq!(finding.severity, severity, "{port}");
    }
}

#[test]
fn undeclared_port_is_healthy() {
    for container in [
        "image: nginx",
        "ports: [{containerPort: 80}], args: ['--listen=:8080']",
        "ports: [{containerPort: 80}], env: [{name: PORT, value: '8080'}]",
        "ports: [{containerPort: 80}], readinessProbe: {httpGet: {port: 8080}}",
        "ports: [{containerPort: 9090, name: http-metrics}]",
    ] {
        assert_healthy(&cart(
            container,
            "selector: {app: cart}, ports: [{port: 80, targetPort: 8080}]",
        ));
    }
}

#[test]
fn port_of_headless_service_is_healthy() {
    assert_healthy(&cart(
        PORT,
        "clusterIP: None, selector: {app: cart}, ports: [{port: 80, targetPort: http}]",
    ));
}

#[test]
fn port_of_injected_container_is_healthy() {
    let service = "selector: {app: cart}, ports: [{port: 80, targetPort: proxy}]";
    let proxy = "{name: cart}, {name: proxy, ports: [{containerPort: 15090, name: proxy}]}";
    assert_healthy(&(cart(PORT, service) + &pod("", proxy)));
}

#[test]
fn wrong_protocol_is_reported() {
    for port in [
        "{port: 8080, protocol: UDP}",
        "{port: 80, targetPort: http, protocol: UDP}",
    ] {
        let container = "ports: [{containerPort: 8080, name: http}]";
        let yaml = cart(container, &format!("selector: {{app: cart}}, ports: [{port}]"));
        let finding = assert_cause(&yaml, "cart", Cause::ServiceProtocolMismatch);
        assert_eq!(
            finding.detail,
            "The Service uses UDP for port 8080, but the container uses TCP."
        );
    }
}

#[test]
fn unset_protocol_needs_failing_client() {
    let service = "selector: {app: cart}, ports: [{name: syslog, port: 514, protocol: UDP}]";
    let yaml = cart("ports: [{containerPort: 514}]", service);
    assert_healthy(&yaml);
    assert_healthy(&(yaml.clone() + &client("web", "CART_ADDR", "cart:514")));
    let unrelated = with_failing_client(&yaml, "cart:514", "panic: index out of range");
    assert_eq!(unrelated.resource.name, "checkout");
    let finding = with_failing_client(
        &yaml,
        "cart:514",
        "panic: dial tcp cart:514: connect: connection refused",
    );
    assert_eq!(patch_of(&finding)["ports"][0]["protocol"], "TCP");
}

#[test]
fn declared_protocol_alone_gets_no_patch() {
    let container = "ports: [{containerPort: 514}], readinessProbe: {tcpSocket: {port: 514}}";
    let yaml = cart(container, "selector: {app: cart}, ports: [{port: 514, protocol: UDP}]");
    assert_eq!(assert_cause(&yaml, "cart", Cause::ServiceProtocolMismatch).remedies, []);
}

#[test]
fn old_declarations_need_failing_client() {
    for (port, cause) in [
        ("{port: 8080, protocol: UDP}", Cause::ServiceProtocolMismatch),
        ("{port: 8080, targetPort: 9090}", Cause::ServicePortMismatch),
    ] {
        let container = "ports: [{containerPort: 8080, name: http}]";
        let yaml = cart(container, &format!("selector: {{app: cart}}, ports: [{port}]"));
        let old = yaml.replace("shop}", "shop, creationTimestamp: '2025-11-20T12:00:00Z'}");
        assert_healthy(&old);
        let error = "panic: dial tcp cart:8080: connect: connection refused";
        assert_eq!(with_failing_client(&old, "cart:8080", error).cause, cause);
    }
}

fn with_failing_client(yaml: &str, address: &str, error: &str) -> Finding {
    let container = format!("{{name: app, env: [{{name: CART_ADDR, value: '{address}'}}]}}");
    let client = checkout(&container, &crashing("exitCode: 1"));
    crate::logs::findings(&format!("{yaml}---{client}"), &[error]).remove(0)
}

#[test]
fn port_with_two_protocols_is_healthy() {
    let service = "selector: {app: cart}, ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}]";
    assert_healthy(&cart("ports: [{containerPort: 53}]", service));
}

#[test]
fn wrong_address_is_reported() {
    for (variable, value, detail) in [
        (
            "CART_ADDR",
            "cartt:8080",
            "There is no Service cartt. cart has a similar name.",
        ),
        (
            "CART",
            "http://cart-wrong/api",
            "There is no Service cart-wrong. cart has a similar name.",
        ),
        (
            "CART_HOST",
            "cart-v2",
            "There is no Service cart-v2. cart has a similar name.",
        ),
        (
            "CART",
            "cart.shop.svc.cluster.local:80",
            "The Service cart has port 8080, not 80.",
        ),
    ] {
        let yaml = cart(PORT, "selector: {app: cart}, ports: [{port: 8080}]") + &client("web", variable, value);
        let findings = crate::findings(&yaml);
        let finding = &findings[0];
        assert_eq!(
            (finding.cause, finding.resource.name.as_str()),
            (Cause::ServiceAddressWrong, "web")
        );
        assert_eq!(finding.detail, detail);
    }
}

#[test]
fn other_addresses_are_healthy() {
    for value in [
        "tracing:4317",
        "cart:8080",
        "cart.shop:8080",
        "cart-0.cart:8080",
        "api.example.com:443",
        "carts.other-namespace.svc:80",
        "localhost:6379",
    ] {
        let yaml = cart(PORT, "selector: {app: cart}, ports: [{port: 8080}]") + &client("web", "TARGET", value);
        assert_healthy(&yaml);
    }
}

#[test]
fn missing_service_of_workload_is_reported() {
    let yaml = cart(PORT, "selector: {app: cart}, ports: [{port: 8080}]") + &client("search", "MODE", "fast");
    let yaml = yaml + &client("web", "SEARCH", "search:9200") + &client("admin", "SEARCH", "search:9200");
    let finding = assert_cause(&yaml, "search", Cause::ServiceAddressWrong);
    assert_eq!(finding.summary, "Service shop/search: service does not exist");
    assert_eq!(finding.affected.len(), 2);
}

#[test]
fn port_that_no_client_uses_is_reported() {
    let yaml = cart(PORT, "selector: {app: cart}, ports: [{port: 8081, targetPort: 8080}]");
    let yaml = yaml + &client("web", "CART", "cart:8080") + &client("admin", "CART", "cart:8080");
    let finding = assert_cause(&yaml, "cart", Cause::ServicePortMismatch);
    assert_eq!(
        finding.detail,
        "All clients use port 8080 of the Service, but it has port 8081."
    );
}

#[test]
fn pods_with_external_dns_are_reported() {
    let cart = cart(
        PORT,
        "selector: {app: cart}, clusterIP: 10.96.0.7, ports: [{port: 8080}]",
    );
    let web = |settings: &str| {
        let web = client("web", "CART", "cart:8080");
        format!(
            "{cart}{}",
            web.replace("spec: {containers", &format!("spec: {{{settings}, containers"))
        )
    };
    for settings in [
        "dnsPolicy: Default",
        "dnsPolicy: ClusterFirst, hostNetwork: true",
        "dnsPolicy: None, dnsConfig: {nameservers: [8.8.8.8]}",
    ] {
        assert_cause(&web(settings), "web", Cause::DNSResolutionFailed);
    }
    for settings in [
        "dnsPolicy: ClusterFirst",
        "dnsPolicy: ClusterFirstWithHostNet, hostNetwork: true",
        "dnsPolicy: None, dnsConfig: {nameservers: [10.96.0.7]}",
    ] {
        assert_healthy(&web(settings));
    }
}

#[test]
fn other_resolver_does_not_blame_cluster_dns() {
    let crash = crashing("exitCode: 1, message: 'dial tcp: lookup cart on 10.96.0.10:53: i/o timeout'");
    let first = checkout("{name: app}", &crash);
    let blames_dns = |policy: &str| {
        let second = first
            .replace("checkout", "mailer")
            .replace("shop", "mail")
            .replace("containers:", &format!("dnsPolicy: {policy}, containers:"));
        let found = crate::findings(&format!("{first}\n---\n{second}"));
        found.iter().any(|finding| finding.resource.name == "kube-dns")
    };
    assert!(blames_dns("ClusterFirst"));
    assert!(!blames_dns("Default"));
}

#[test]
fn unknown_host_explains_crash() {
    let message = "message: 'dial tcp: lookup cartt on 10.96.0.10:53: no such host'";
    let container = "{name: app, env: [{name: CART, value: 'cartt:80'}]}";
    let yaml = checkout(container, &crashing(&format!("exitCode: 1, {message}")));
    let yaml = yaml + "\n---\n" + &cart(PORT, "selector: {app: cart}, ports: [{port: 80, targetPort: 8080}]");
    let finding = assert_cause(&yaml, "checkout", Cause::ServiceAddressWrong);
    assert_eq!(finding.severity, Severity::Critical);
}

#[test]
fn port_of_injected_sidecar_is_healthy() {
    let sidecar = "initContainers: [{name: proxy, restartPolicy: Always, ports: [{name: mesh, containerPort: 4143}]}]";
    let yaml = cart(PORT, "selector: {app: cart}, ports: [{port: 80, targetPort: mesh}]") + &pod("", "{name: cart}");
    assert_cause(&yaml, "cart", Cause::ServicePortMismatch);
    assert_healthy(&yaml.replace("nodeName: one", sidecar));
}

#[test]
fn port_argument_of_bare_pod_is_healthy() {
    let yaml = "
kind: Pod
metadata: {name: cart, namespace: shop, labels: {app: cart}}
spec: {containers: [{name: cart, args: [--port=9090], ports: [{containerPort: 80}]}]}
status: {phase: Running, conditions: [{type: Ready, status: 'True'}]}
---
kind: Service
metadata: {name: cart, namespace: shop}
spec: {selector: {app: cart}, ports: [{port: 80, targetPort: 9090}]}
";
    assert_healthy(yaml);
    assert_cause(&yaml.replace("--port=9090", ""), "cart", Cause::ServicePortMismatch);
}

#[test]
fn selector_fix_selects_the_pods() {
    for (selector, patch) in [
        ("{app: carts}", json!({"app": "cart"})),
        ("{application: cart}", json!({"app": "cart", "application": null})),
        ("{app: cart, env: production}", json!({"env": null})),
    ] {
        let yaml = cart(PORT, &format!("selector: {selector}, ports: [{{port: 8080}}]"));
        let new = yaml.replace("namespace: shop}", &format!("namespace: shop, {NEW}}}"));
        let finding = assert_cause(&new, "cart", Cause::ServiceSelectorMismatch);
        assert_eq!(patch_of(&finding)["selector"], patch);
        assert_eq!(finding.evidence[0].text, "app=cart");
    }
}

#[test]
fn old_selector_keeps_its_labels() {
    let yaml = cart(PORT, "selector: {app: cart, role: primary}, ports: [{port: 8080}]");
    let old = yaml.replace("shop}", "shop, creationTimestamp: '2025-11-20T12:00:00Z'}");
    let finding = assert_cause(&old, "cart", Cause::ServiceSelectorMismatch);
    assert_eq!(finding.remedies, []);
    assert!(finding.fix.unwrap().is_read_only());
}

#[test]
fn address_fix_has_no_credentials() {
    let command = |value: &str| {
        let yaml = cart(PORT, "selector: {app: cart}, ports: [{port: 8080}]") + &client("web", "CART", value);
        assert_cause(&yaml, "web", Cause::ServiceAddressWrong)
            .fix
            .unwrap()
            .command
            .unwrap()
            .to_string()
    };
    assert_eq!(
        command("cartt:8080"),
        "kubectl set env -n shop deployment/web -c app CART=cart:8080"
    );
    assert_eq!(
        command("http://web:secret@cartt:8080"),
        "kubectl edit -n shop deployment/web"
    );
}

#[test]
fn values_like_addresses_have_no_finding() {
    for (variable, value) in [
        ("ETCD_SOCKET_REUSE_ADDRESS", "true"),
        ("TRUST_PROXY_HOST", "off"),
        ("NODE_ADDRESS", "internal"),
        ("MAX_PER_HOST", "10"),
        ("BIND_ADDRESS", "cart:9000"),
        ("RABBITMQ_VIRTUAL_HOST", "carts"),
        ("SUPPORT_ADDRESS", "help@carts"),
        ("RUN_AS_USER", "cart:1000"),
        ("SHARDS", "cart:4"),
        ("SOCKET", "unix://carts/api.sock"),
    ] {
        let yaml = cart(PORT, "selector: {app: cart}, ports: [{port: 8080}]") + &client("web", variable, value);
        assert_eq!(crate::findings(&yaml), [], "{variable}={value}");
    }
}

#[test]
fn unused_discovery_service_has_no_finding() {
    let yaml = |settings: &str| {
        let scheduler = format!(
            "
---
kind: Service
metadata: {{name: scheduler, namespace: kube-system}}
spec: {{{settings} selector: {{component: kube-scheduler}}, ports: [{{port: 10259}}]}}
"
        );
        cart(PORT, "selector: {app: cart}, ports: [{port: 8080}]") + &pod("", "{name: cart}") + &scheduler
    };
    assert_eq!(crate::findings(&yaml("clusterIP: None,")), []);
    assert_eq!(crate::findings(&yaml(""))[0].severity, Severity::Low);
}

#[test]
fn newest_service_is_checked_without_time() {
    let yaml = cart("image: cart", "selector: {app: carts}, ports: [{port: 80}]").replace(
        "Service\nmetadata: {",
        "Service\nmetadata: {creationTimestamp: '2026-01-01T11:59:50Z', ",
    );
    assert_healthy(&yaml);
    let finding = &undated(&yaml).findings[0];
    assert_eq!(
        (finding.cause, finding.severity),
        (Cause::ServiceSelectorMismatch, Severity::Medium)
    );
}
