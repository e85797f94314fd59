use crate::{NOW, assert_cause, assert_healthy, assert_says, cluster, diagnose, findings, fixtures::event};
use opsdeck_diagnosis::{Cause, ContainerRef, Severity};

/// A Deployment that uses the Service shop/cart.
const CLIENT: &str = "
---
kind: Deployment
metadata: {name: web, namespace: shop}
spec: {template: {spec: {containers: [{name: app, env: [{name: CART_URL, value: 'http://cart'}]}]}}}
status: {readyReplicas: 1}
";

/// Builds a Deployment with replicas, fields of the metadata, and conditions. A Service selects it.
fn deployment(replicas: i32, metadata: &str, conditions: &str) -> String {
    format!(
        "
kind: Deployment
metadata: {{name: cart, namespace: shop, {metadata}}}
spec: {{replicas: {replicas}, selector: {{}}, template: {{metadata: {{labels: {{app: cart}}}}}}}}
status: {{readyReplicas: 0, conditions: [{conditions}]}}
---
kind: Service
metadata: {{name: cart, namespace: shop}}
spec: {{selector: {{app: cart}}, ports: [{{port: 80}}]}}
"
    )
}

#[test]
fn stuck_rollout_is_reported() {
    let condition = "{type: Progressing, status: 'False', reason: ProgressDeadlineExceeded, message: 'ReplicaSet \"cart-7d4b\" has timed out progressing.'}";
    let finding = assert_cause(&deployment(2, "", condition), "cart", Cause::RolloutStuck);
    assert_eq!(finding.severity, Severity::Critical);
}

#[test]
fn running_or_paused_rollout_is_healthy() {
    for condition in [
        "{type: Progressing, status: 'True', reason: ReplicaSetUpdated}",
        "{type: Progressing, status: Unknown, reason: DeploymentPaused}",
    ] {
        assert_healthy(&deployment(2, "", condition).replace("readyReplicas: 0", "readyReplicas: 2"));
    }
}

#[test]
fn service_without_replicas_is_reported() {
    for (message, command) in [
        (
            "Scaled down replica set cart-7d4b to 0 from 3",
            "kubectl scale -n shop deployment/cart --replicas=3",
        ),
        (
            "Scaled down replica set cart-7d4b from 3 to 0",
            "kubectl scale -n shop deployment/cart --replicas=3",
        ),
        (
            "Scaled down replica set cart-7d4b to 0",
            "kubectl scale -n shop deployment/cart --replicas=1",
        ),
    ] {
        let event = event("ScalingReplicaSet", "11:50:00", message)
            .replace("\"Pod\"", "\"Deployment\"")
            .replace("checkout-7d4b-x2x7p", "cart");
        let finding = assert_cause(&(deployment(0, "", "") + CLIENT + &event), "cart", Cause::ScaledToZero);
        assert_eq!(finding.severity, Severity::Medium);
        assert_eq!(finding.fix.unwrap().command.unwrap().to_string(), command);
    }
}

#[test]
fn stopped_cluster_dns_is_critical() {
    let yaml = deployment(0, "", "").replace(
        "kind: Service\nmetadata: {name: cart",
        "kind: Service\nmetadata: {name: kube-dns",
    );
    assert_eq!(
        assert_cause(&yaml, "cart", Cause::ScaledToZero).severity,
        Severity::Critical
    );
}

#[test]
fn deliberate_stop_is_healthy() {
    // Another Deployment has replaced this one behind the Service.
    let other = deployment(1, "", "")
        .replacen("name: cart", "name: cart-green", 1)
        .replace("readyReplicas: 0", "readyReplicas: 1");
    let other = other.split("---").next().unwrap().to_owned();
    assert_healthy(&(deployment(0, "", "") + "---" + &other + CLIENT));
    let owner = "ownerReferences: [{apiVersion: serving.knative.dev/v1, kind: Revision, name: cart-00001, uid: a, controller: true}]";
    assert_healthy(&(deployment(0, owner, "") + CLIENT));
    let owner = owner.replace("kind: Revision", "kind: Canary");
    let canary = deployment(0, "", "").replace(
        "\nkind: Service\nmetadata: {",
        &format!("\nkind: Service\nmetadata: {{{owner}, "),
    );
    assert_healthy(&(canary + CLIENT));
    let keda = "
---
kind: HorizontalPodAutoscaler
metadata:
  name: keda-hpa-cart
  namespace: shop
  ownerReferences: [{apiVersion: keda.sh/v1alpha1, kind: ScaledObject, name: cart, uid: a, controller: true}]
spec: {minReplicas: 1, maxReplicas: 5, scaleTargetRef: {kind: Deployment, name: cart}}
";
    assert_healthy(&(deployment(0, "", "") + CLIENT + keda));
}

#[test]
fn stopped_workload_needs_dependent() {
    let stopped = deployment(0, "", "");
    assert_healthy(&stopped);
    let ingress = "---
kind: Ingress
metadata: {name: shop, namespace: shop}
spec: {defaultBackend: {service: {name: cart, port: {number: 80}}}}";
    let route = "---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: shop, namespace: shop}
spec: {rules: [{backendRefs: [{name: cart, port: 80}]}]}";
    let settings = "spec: {containers: [{name: app, envFrom: [{configMapRef: {name: addresses}}]}]}";
    let reader = CLIENT.replace(
        "env: [{name: CART_URL, value: 'http://cart'}]",
        "envFrom: [{configMapRef: {name: addresses}}]",
    );
    for (yaml, usage) in [
        (stopped.clone() + CLIENT, "Deployment shop/web uses it"),
        (stopped.clone() + ingress, "Ingress shop/shop uses it"),
        (stopped.clone() + route, "HTTPRoute shop/shop uses it"),
        (stopped.replace("ports:", "type: NodePort, ports:"), "exposed"),
        (
            stopped.replace("template: {", &format!("template: {{{settings}, ")) + &reader,
            "shares the ConfigMap addresses",
        ),
    ] {
        let findings = findings(&yaml);
        let finding = findings
            .iter()
            .find(|finding| finding.cause == Cause::ScaledToZero)
            .unwrap();
        assert!(finding.is_relevant());
        assert_says(finding, &[usage]);
    }
}

#[test]
fn error_in_log_shows_dependent() {
    let is_reported = |line: &str| {
        let mut cluster = cluster(&deployment(0, "", ""));
        let container = ContainerRef {
            namespace: "shop".into(),
            pod: "web".into(),
            container: "app".into(),
        };
        cluster.logs.add(container, [line.to_owned()], false);
        diagnose(&cluster, NOW.parse().unwrap()).findings[0].is_relevant()
    };
    assert!(is_reported("WARN no instance of cart"));
    assert!(!is_reported("INFO added to cart"));
    assert!(!is_reported("WARN no instance of cart-v2"));
}

#[test]
fn autoscaler_may_scale_to_zero() {
    let autoscaler = "---
kind: HorizontalPodAutoscaler
metadata: {name: cart, namespace: shop}
spec: {minReplicas: 0, maxReplicas: 5, scaleTargetRef: {kind: Deployment, name: cart}}";
    assert_eq!(findings(&(deployment(0, "", "") + CLIENT + autoscaler)), []);
}
