//! Custom resources of products that the rules know, and APIServices.

use opsdeck_diagnosis::{Cause, Finding, Severity};

use crate::{
    assert_cause, assert_healthy,
    custom::{broken_checkout, condition, not_ready, object, owned_by},
    findings,
    fixtures::{checkout, waiting},
};

/// Checks that there is exactly one finding, and which objects it affects.
#[track_caller]
pub(crate) fn assert_one(yaml: &str, resource: &str, cause: Cause, affected: &[&str]) -> Finding {
    let all = findings(yaml);
    assert_eq!(all.len(), 1, "{all:#?}");
    let finding = assert_cause(yaml, resource, cause);
    let names: Vec<&str> = finding.affected.iter().map(|other| other.name.as_str()).collect();
    assert!(affected.iter().all(|name| names.contains(name)), "{names:?}");
    finding
}

fn ready() -> String {
    format!("conditions: [{}]", condition("Ready", "True", "", ""))
}

fn application(status: &str) -> String {
    let body = format!("spec: {{destination: {{server: 'https://kubernetes.default.svc'}}}}, status: {{{status}}}");
    object("argoproj.io/Application", "store", "", &body)
}

#[test]
fn application_with_comparison_error_is_reported() {
    let yaml = application(
        "health: {status: Healthy}, conditions: [{type: ComparisonError, message: 'web: app path does not exist'}]",
    );
    let finding = assert_cause(&yaml, "store", Cause::GitOpsSyncFailed);
    assert!(finding.fix.unwrap().text.contains("spec.source.path"));
    assert_healthy(&yaml.replace("ComparisonError", "OrphanedResourceWarning"));
}

#[test]
fn failed_sync_counts_until_synced() {
    let yaml = application("sync: {status: OutOfSync}, operationState: {phase: Failed, message: hook failed}");
    assert_cause(&yaml, "store", Cause::GitOpsSyncFailed);
    assert_healthy(&yaml.replace("OutOfSync", "Synced"));
}

#[test]
fn degraded_application_folds_under_workload() {
    let degraded =
        application("health: {status: Degraded}, resources: [{kind: Deployment, namespace: shop, name: checkout}]");
    let yaml = broken_checkout("generation: 1") + &degraded;
    assert_one(&yaml, "checkout", Cause::ImageNotFound, &["store"]);
    let with_old_pods = yaml.replace("readyReplicas: 0", "readyReplicas: 1");
    assert_one(&with_old_pods, "checkout", Cause::ImageNotFound, &["store"]);
    let remote = yaml.replace("kubernetes.default.svc", "other.example.com");
    assert_eq!(findings(&remote).len(), 2);
}

#[test]
fn aborted_rollout_quotes_its_analysis() {
    let rollout = |condition: String| {
        object(
            "argoproj.io/Rollout",
            "web",
            "",
            &format!("status: {{conditions: [{condition}]}}"),
        )
    };
    let owner = owned_by("argoproj.io/Rollout", "web");
    let status = "status: {phase: Failed, message: Metric errors assessed Failed}";
    let analysis = object("argoproj.io/AnalysisRun", "web-5d9-2", &owner, status);
    let aborted = rollout(condition(
        "Progressing",
        "False",
        "RolloutAborted",
        "Rollout aborted update",
    ));
    let finding = assert_one(&(aborted + &analysis), "web", Cause::ResourceFailed, &[]);
    assert!(finding.evidence[0].text.contains("Metric errors"));
    assert_eq!(
        finding.fix.unwrap().command.unwrap().to_string(),
        "kubectl argo rollouts undo web -n shop"
    );
    assert_healthy(&(rollout(condition("Healthy", "False", "RolloutHealthy", "")) + &analysis));
}

#[test]
fn flux_source_explains_its_users() {
    let source = object(
        "source.toolkit.fluxcd.io/GitRepository",
        "git",
        "",
        &not_ready("GitOperationFailed", ""),
    );
    let kustomization = |name: &str, reason: &str| {
        let spec = "spec: {sourceRef: {kind: GitRepository, name: git}, dependsOn: [{name: base}]}";
        let body = format!("{spec}, {}", not_ready(reason, ""));
        object("kustomize.toolkit.fluxcd.io/Kustomization", name, "", &body)
    };
    let users = kustomization("base", "ArtifactFailed") + &kustomization("apps", "DependencyNotReady");
    assert_one(&(users + &source), "git", Cause::GitOpsSyncFailed, &["base", "apps"]);
    assert_eq!(findings(&(kustomization("base", "BuildFailed") + &source)).len(), 2);
}

#[test]
fn flux_timeouts_fold_under_workload() {
    let status = not_ready(
        "HealthCheckFailed",
        "timeout waiting for: [HelmRelease/shop/web status: 'Failed']",
    );
    let kustomization = object("kustomize.toolkit.fluxcd.io/Kustomization", "apps", "", &status);
    let status = not_ready("UpgradeFailed", "Helm upgrade failed: context deadline exceeded");
    let release = object("helm.toolkit.fluxcd.io/HelmRelease", "web", "", &status);
    let yaml = broken_checkout("labels: {app.kubernetes.io/instance: web}") + &kustomization + &release;
    assert_one(&yaml, "checkout", Cause::ImageNotFound, &["apps", "web"]);
}

#[test]
fn missing_secret_folds_under_external_secret() {
    let pod = checkout(
        "{name: app}",
        &waiting("CreateContainerConfigError", "secret \"login\" not found"),
    );
    let spec = "spec: {target: {name: login}, secretStoreRef: {kind: ClusterSecretStore, name: vault}}";
    let body = format!(
        "{spec}, {}",
        not_ready("SecretSyncedError", "could not get secret data from provider")
    );
    let event = "
---
kind: Event
metadata: {name: a, namespace: shop}
involvedObject: {kind: ExternalSecret, namespace: shop, name: database}
type: Warning
message: 'error processing spec.data[0] (key: shop/login), err: Secret does not exist'
lastTimestamp: '2026-01-01T11:45:00Z'
";
    let yaml = pod + &object("external-secrets.io/ExternalSecret", "database", "", &body) + event;
    let finding = assert_one(&yaml, "database", Cause::SecretSyncFailed, &["checkout"]);
    assert_eq!(finding.severity, Severity::Critical);
    assert!(finding.evidence[0].text.contains("shop/login"));

    let store = object(
        "external-secrets.io/ClusterSecretStore",
        "vault",
        "",
        &not_ready("InvalidProviderConfig", ""),
    );
    assert_one(
        &(yaml + &store),
        "vault",
        Cause::SecretSyncFailed,
        &["checkout", "database"],
    );
}

fn certificate(status: &str) -> String {
    let body = format!("spec: {{secretName: web-tls, issuerRef: {{name: acme}}}}, {status}");
    object("cert-manager.io/Certificate", "web", "", &body)
}

#[test]
fn certificate_quotes_its_challenge() {
    let metadata =
        |kind: &str, name: &str| format!("creationTimestamp: '2026-01-01T11:00:00Z', {}", owned_by(kind, name));
    let yaml = [
        certificate(&not_ready(
            "DoesNotExist",
            "Issuing certificate as Secret does not exist",
        )),
        object(
            "cert-manager.io/CertificateRequest",
            "web-1",
            &metadata("cert-manager.io/Certificate", "web"),
            &not_ready("Pending", "Waiting on certificate issuance from order"),
        ),
        object(
            "acme.cert-manager.io/Order",
            "web-1-2",
            &metadata("cert-manager.io/CertificateRequest", "web-1"),
            "status: {state: pending}",
        ),
        object(
            "acme.cert-manager.io/Challenge",
            "web-1-2-3",
            &metadata("acme.cert-manager.io/Order", "web-1-2"),
            "status: {state: pending, reason: 'Waiting for HTTP-01 challenge propagation: wrong status code 404'}",
        ),
    ];
    let finding = assert_one(&yaml.concat(), "web", Cause::CertificateNotIssued, &["web-tls"]);
    assert!(finding.evidence[0].text.contains("404"));
    assert!(finding.fix.unwrap().text.contains("port 80"));

    let issuer = object(
        "cert-manager.io/Issuer",
        "acme",
        "",
        &not_ready("ErrRegisterACMEAccount", ""),
    );
    assert_one(
        &(yaml.concat() + &issuer),
        "acme",
        Cause::CertificateNotIssued,
        &["web"],
    );
}

#[test]
fn certificate_explains_missing_tls_secret() {
    let ingress = "
kind: Ingress
metadata: {name: store, namespace: shop}
spec: {tls: [{secretName: web-tls}]}
---
kind: Event
metadata: {name: a, namespace: shop}
involvedObject: {kind: Ingress, namespace: shop, name: store}
type: Warning
message: 'secrets \"web-tls\" not found'
lastTimestamp: '2026-01-01T11:59:00Z'
";
    let yaml = ingress.to_owned() + &certificate(&not_ready("DoesNotExist", ""));
    assert_one(&yaml, "web", Cause::CertificateNotIssued, &["store"]);
}

#[test]
fn overdue_renewal_is_reported() {
    let valid = |renews: &str, expires: &str| {
        certificate(&format!(
            "status: {{{}, renewalTime: '{renews}T00:00:00Z', notAfter: '{expires}T00:00:00Z'}}",
            ready()
        ))
    };
    assert_healthy(&valid("2026-01-10", "2026-02-10"));
    assert_cause(&valid("2025-12-10", "2026-01-10"), "web", Cause::CertificateExpiring);
    assert_cause(&valid("2025-11-10", "2025-12-10"), "web", Cause::CertificateExpired);
}

fn route(parents: &str) -> String {
    let body = format!("spec: {{parentRefs: [{{name: edge}}]}}, status: {{parents: [{parents}]}}");
    object("gateway.networking.k8s.io/HTTPRoute", "web", "", &body)
}

fn parent(condition: &str) -> String {
    format!("{{parentRef: {{name: edge}}, conditions: [{condition}]}}")
}

#[test]
fn route_without_backend_is_reported() {
    let yaml = route(&parent(&condition(
        "ResolvedRefs",
        "False",
        "BackendNotFound",
        "no Service web",
    )));
    let finding = assert_cause(&yaml, "web", Cause::RouteNotAccepted);
    assert_eq!(finding.severity, Severity::High);
    assert_eq!(
        finding.evidence[0].text,
        "parents[edge].ResolvedRefs is False (BackendNotFound): no Service web"
    );
}

#[test]
fn status_for_former_parent_is_ignored() {
    let former = parent("{type: Accepted, status: 'False', observedGeneration: 1}");
    let current = parent("{type: Accepted, status: 'True', observedGeneration: 2}");
    assert_eq!(findings(&route(&format!("{former}, {current}"))), []);
}

#[test]
fn gateway_explains_its_routes() {
    let status = format!(
        "status: {{conditions: [{}]}}",
        condition("Programmed", "False", "AddressNotAssigned", "")
    );
    let gateway = object("gateway.networking.k8s.io/Gateway", "edge", "", &status);
    for accepted in ["True", "False"] {
        let route = route(&parent(&condition("Accepted", accepted, "", "")));
        assert_one(&(route + &gateway), "edge", Cause::GatewayNotReady, &["web"]);
    }
}

fn api_service(status: &str, reason: &str) -> String {
    let condition = condition("Available", status, reason, "");
    let body = format!("spec: {{service: {{namespace: shop, name: api}}}}, status: {{conditions: [{condition}]}}");
    object("apiregistration.k8s.io/APIService", "v1.metrics.example.com", "", &body)
}

#[test]
fn orphaned_api_service_blocks_namespace() {
    let namespace = "
---
kind: Namespace
metadata: {name: old, deletionTimestamp: '2026-01-01T11:00:00Z'}
status:
  conditions:
  - type: NamespaceDeletionDiscoveryFailure
    status: 'True'
    message: 'unable to retrieve the complete list of server APIs: metrics.example.com/v1: stale GroupVersion discovery'
";
    let yaml = api_service("False", "ServiceNotFound") + namespace;
    let finding = assert_one(&yaml, "v1.metrics.example.com", Cause::APIServiceUnavailable, &["old"]);
    assert_eq!(
        finding.fix.unwrap().command.unwrap().to_string(),
        "kubectl delete apiservice/v1.metrics.example.com"
    );
    assert_healthy(&api_service("True", "Passed"));
}

#[test]
fn api_service_folds_under_its_workload() {
    let service = "\n---\nkind: Service\nmetadata: {name: api, namespace: shop}\nspec: {selector: {app: checkout}}\n";
    let yaml = broken_checkout("generation: 1") + service + &api_service("False", "MissingEndpoints");
    assert_one(&yaml, "checkout", Cause::ImageNotFound, &["v1.metrics.example.com"]);
}
