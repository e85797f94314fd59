use crate::{assert_cause, assert_healthy, assert_says};
use opsdeck_diagnosis::{Cause, Severity};

/// A Deployment whose ReplicaSet has failed to create its only pod.
fn refused(message: &str) -> String {
    format!(
        "
kind: Deployment
metadata: {{name: checkout, namespace: shop}}
spec: {{replicas: 1}}
status: {{replicas: 0}}
---
kind: ReplicaSet
metadata:
  name: checkout-7d4b
  namespace: shop
  ownerReferences: [{{apiVersion: apps/v1, kind: Deployment, name: checkout, uid: a, controller: true}}]
spec: {{replicas: 1}}
status:
  replicas: 0
  conditions:
  - {{type: ReplicaFailure, status: 'True', message: {message:?}, lastTransitionTime: '2026-01-01T11:50:00Z'}}
"
    )
}

fn event(kind: &str, name: &str, time: &str, reason: &str, message: &str) -> String {
    format!(
        "
---
kind: Event
metadata: {{name: '{time}', namespace: shop}}
involvedObject: {{kind: {kind}, namespace: shop, name: {name}}}
reason: {reason}
message: {message:?}
lastTimestamp: '2026-01-01T{time}Z'
"
    )
}

#[test]
fn errors_of_admission_are_understood() {
    for (error, cause) in [
        (
            "error looking up service account shop/checkout: serviceaccount \"checkout\" not found",
            Cause::ServiceAccountMissing,
        ),
        (
            "violates PodSecurity \"restricted:latest\": runAsNonRoot != true (pod or container \"app\" must set \
             securityContext.runAsNonRoot=true)",
            Cause::PodSecurityViolation,
        ),
        (
            "PodSecurityPolicy: unable to admit pod: [spec.containers[0].securityContext.privileged: Invalid value: true]",
            Cause::PodSecurityViolation,
        ),
        (
            "unable to validate against any security context constraint: [fsGroup: Invalid value: []int64{185}]",
            Cause::PodSecurityViolation,
        ),
        (
            "maximum cpu usage per Container is 1, but limit is 2",
            Cause::LimitRangeViolation,
        ),
        (
            "cpu max limit to request ratio per Container is 2, but provided ratio is 4.000000",
            Cause::LimitRangeViolation,
        ),
        (
            "failed quota: compute: must specify limits.memory for: app",
            Cause::AdmissionDenied,
        ),
        (
            "ValidatingAdmissionPolicy 'images' with binding 'images' denied request: unknown registry",
            Cause::AdmissionDenied,
        ),
    ] {
        let message = format!("pods \"checkout-7d4b-\" is forbidden: {error}");
        let finding = assert_cause(&refused(&message), "checkout", cause);
        assert_eq!(finding.severity, Severity::Critical);
    }
}

#[test]
fn similar_service_account_is_suggested() {
    let message = "pods \"checkout-7d4b-\" is forbidden: error looking up service account shop/checkouts: \
                   serviceaccount \"checkouts\" not found";
    let account = "\n---\nkind: ServiceAccount\nmetadata: {name: checkout, namespace: shop}\n";
    let finding = assert_cause(&(refused(message) + account), "checkout", Cause::ServiceAccountMissing);
    assert!(
        finding.detail.contains("checkout has a similar name."),
        "{}",
        finding.detail
    );
}

#[test]
fn refusal_of_webhook_is_quoted() {
    let message = "admission webhook \"validate.kyverno.svc-fail\" denied the request: no label team";
    let finding = assert_cause(&refused(message), "checkout", Cause::AdmissionDenied);
    assert!(finding.detail.contains("no label team."), "{}", finding.detail);
}

#[test]
fn exceeded_quota_is_reported() {
    for (resource, cause) in [
        ("requests.cpu", Cause::CPUQuotaExceeded),
        ("limits.memory", Cause::MemoryQuotaExceeded),
        ("requests.ephemeral-storage", Cause::StorageQuotaExceeded),
        ("pods", Cause::PodQuotaExceeded),
        ("requests.nvidia.com/gpu", Cause::AdmissionDenied),
    ] {
        let message = format!(
            "pods \"checkout-7d4b-x2x7p\" is forbidden: exceeded quota: team, requested: {resource}=1, used: \
             {resource}=10, limited: {resource}=10"
        );
        let finding = assert_cause(&refused(&message), "shop", cause);
        assert_eq!(
            finding.detail,
            format!(
                "The quota team limits {resource} to 10, of which 10 are in use. 1 more is needed. No pod is ready."
            )
        );
    }
}

#[test]
fn quota_that_blocks_rollout_is_reported() {
    let message = "pods \"checkout-7d4b-x2x7p\" is forbidden: exceeded quota: team, requested: pods=1, used: pods=10, \
                   limited: pods=10";
    let yaml = refused(message).replace("status: {replicas: 0}", "status: {replicas: 1, readyReplicas: 1}");
    let finding = assert_cause(&yaml, "shop", Cause::PodQuotaExceeded);
    assert_eq!(finding.severity, Severity::Medium);
}

#[test]
fn full_quota_without_refusal_is_healthy() {
    assert_healthy(
        "
kind: ResourceQuota
metadata: {name: team, namespace: shop}
status: {hard: {pods: '1', services: '1'}, used: {pods: '1', services: '1'}}
",
    );
}

#[test]
fn full_quota_explains_missing_service() {
    let yaml = |service| {
        format!(
            "
kind: Deployment
metadata: {{name: checkout, namespace: shop}}
spec:
  replicas: 1
  template: {{spec: {{containers: [{{name: app, env: [{{name: CART, value: 'cart:7070'}}]}}]}}}}
status: {{readyReplicas: 1}}
---
kind: Deployment
metadata: {{name: cart, namespace: shop}}
spec: {{replicas: 1, template: {{metadata: {{labels: {{app: cart}}}}}}}}
status: {{readyReplicas: 1}}
---
kind: Service
metadata: {{name: {service}, namespace: shop}}
spec: {{ports: [{{port: 7070}}]}}
---
kind: ResourceQuota
metadata: {{name: team, namespace: shop}}
status: {{hard: {{services: '1'}}, used: {{services: '1'}}}}
"
        )
    };
    assert_cause(&yaml("search"), "shop", Cause::ServiceQuotaExceeded);
    assert_healthy(&yaml("cart"));
}

const WEBHOOK_ERROR: &str = "Internal error occurred: failed calling webhook \"injector.istio.io\": failed to call \
                             webhook: Post \"https://istiod.istio-system.svc:443/inject?timeout=10s\": dial tcp \
                             10.96.44.51:443: connect: connection refused";

#[test]
fn unavailable_webhook_is_reported() {
    let finding = assert_cause(&refused(WEBHOOK_ERROR), "istiod", Cause::AdmissionWebhookUnavailable);
    assert_eq!(finding.affected[0].name, "checkout");
}

#[test]
fn webhook_that_refuses_itself_is_named() {
    let error = WEBHOOK_ERROR.replace("istiod.istio-system", "hook.shop");
    let template = "spec: {replicas: 1, template: {metadata: {labels: {app: hook}}}}";
    let service = "---\nkind: Service\nmetadata: {name: hook, namespace: shop}\nspec: {selector: {app: hook}}";
    let yaml = refused(&error).replace("spec: {replicas: 1}", template) + service;
    assert_says(&crate::findings(&yaml)[0], &["its own pods", "failurePolicy"]);
}

#[test]
fn broken_workload_explains_unavailable_webhook() {
    let istiod = "
---
kind: Service
metadata: {name: istiod, namespace: istio-system}
spec: {selector: {app: istiod}, ports: [{port: 443}]}
---
kind: Pod
metadata: {name: istiod, namespace: istio-system, labels: {app: istiod}}
spec: {nodeName: one, containers: [{name: app, image: 'istiod:9'}]}
status:
  phase: Pending
  containerStatuses:
  - {name: app, ready: false, restartCount: 0, state: {waiting: {reason: ErrImagePull, message: 'istiod:9: not found'}}}
";
    assert_cause(&(refused(WEBHOOK_ERROR) + istiod), "istiod", Cause::ImageNotFound);
}

#[test]
fn unknown_error_is_reported_if_lasting() {
    for message in [
        "pods \"checkout-7d4b-\" is forbidden: unable to create new content in namespace shop because it is being \
         terminated",
        "Internal error occurred: resource quota evaluation timed out",
        "etcdserver: request timed out",
    ] {
        assert_healthy(&refused(message).replace("11:50:00", "11:59:00"));
        assert_cause(&refused(message), "checkout", Cause::UnknownCause);
    }
}

const STATEFUL_SET: &str = "
kind: StatefulSet
metadata: {name: db, namespace: shop}
spec: {replicas: 1}
";

#[test]
fn refused_claim_of_stateful_set_is_reported() {
    let message = "create Claim data-db-0 for Pod db-0 in StatefulSet db failed error: persistentvolumeclaims \
                   \"data-db-0\" is forbidden: exceeded quota: team, requested: requests.storage=10Gi, used: \
                   requests.storage=95Gi, limited: requests.storage=100Gi";
    let yaml = STATEFUL_SET.to_owned() + &event("StatefulSet", "db", "11:50:00", "FailedCreate", message);
    assert_cause(&yaml, "shop", Cause::StorageQuotaExceeded);
    let success = "create Pod db-0 in StatefulSet db successful";
    assert_healthy(&(yaml + &event("StatefulSet", "db", "11:59:00", "SuccessfulCreate", success)));
}

#[test]
fn refused_pod_of_cron_job_is_reported() {
    let yaml = "
kind: CronJob
metadata: {name: report, namespace: shop}
spec: {schedule: '0 * * * *'}
status: {active: [{kind: Job, name: report-1}]}
---
kind: Job
metadata:
  name: report-1
  namespace: shop
  ownerReferences: [{apiVersion: batch/v1, kind: CronJob, name: report, uid: a, controller: true}]
";
    let message = "Error creating: pods \"report-1-\" is forbidden: error looking up service account shop/report: \
                   serviceaccount \"report\" not found";
    let failure = event("Job", "report-1", "11:50:00", "FailedCreate", message);
    assert_cause(&(yaml.to_owned() + &failure), "report", Cause::ServiceAccountMissing);
}

#[test]
fn rules_that_refuse_many_workloads_are_reported() {
    let message =
        "pods \"checkout-7d4b-\" is forbidden: violates PodSecurity \"restricted:latest\": runAsNonRoot != true";
    let workloads = ["checkout", "cart", "search"].map(|name| refused(message).replace("checkout", name));
    assert_cause(&workloads[..2].join("---"), "cart", Cause::PodSecurityViolation);
    let finding = assert_cause(&workloads.join("---"), "shop", Cause::PodSecurityViolation);
    assert_eq!(finding.affected.len(), 3);
}

#[test]
fn full_quota_explains_workload_without_service() {
    let yaml = |containers| {
        format!(
            "
kind: StatefulSet
metadata: {{name: cart, namespace: shop}}
spec: {{replicas: 1, template: {{spec: {{containers: [{containers}]}}}}}}
status: {{readyReplicas: 1}}
---
kind: ResourceQuota
metadata: {{name: team, namespace: shop}}
status: {{hard: {{services: '5'}}, used: {{services: '5'}}}}
---
kind: Service
metadata: {{name: search, namespace: shop}}
"
        )
    };
    let server = yaml("{name: app, ports: [{containerPort: 8080}]}");
    let finding = assert_cause(&server, "shop", Cause::ServiceQuotaExceeded);
    assert_eq!(finding.severity, Severity::Medium);
    assert_healthy(&server.replace("used: {services: '5'}", "used: {services: '4'}"));
    assert_healthy(&yaml("{name: app}"));
    let (without_services, _) = server.rsplit_once("---").unwrap();
    assert_healthy(without_services);
}

#[test]
fn expired_certificate_of_webhook_is_named() {
    let error = "Internal error occurred: failed calling webhook \"check.example.com\": failed to call webhook: Post \
                 \"https://policy.security.svc:443/check?timeout=10s\": tls: failed to verify certificate: x509: certificate \
                 has expired or is not yet valid: current time 2026-01-01T12:00:00Z is after 2025-12-31T00:00:00Z";
    assert_cause(&refused(error), "policy", Cause::CertificateExpired);
}

#[test]
fn refused_replica_set_is_reported() {
    let yaml = "
kind: Deployment
metadata: {name: checkout, namespace: shop}
spec: {replicas: 1}
status:
  conditions:
  - type: Progressing
    status: 'False'
    reason: ReplicaSetCreateError
    message: 'Failed to create new replica set \"checkout-7d4b\": replicasets.apps \"checkout-7d4b\" is forbidden: exceeded quota: objects, requested: count/replicasets.apps=1, used: count/replicasets.apps=9, limited: count/replicasets.apps=9'
    lastTransitionTime: '2026-01-01T11:50:00Z'
";
    let finding = assert_cause(yaml, "shop", Cause::AdmissionDenied);
    assert!(
        finding
            .detail
            .starts_with("The quota objects limits count/replicasets.apps to 9"),
        "{}",
        finding.detail
    );
}

#[test]
fn event_replaces_missing_status_of_replica_set() {
    let yaml = refused("");
    let (yaml, _) = yaml.split_once("status:\n  replicas: 0\n").unwrap();
    let message = "Error creating: pods \"checkout-7d4b-\" is forbidden: no PriorityClass with name high was found";
    let error = event("ReplicaSet", "checkout-7d4b", "11:59:00", "FailedCreate", message);
    assert_cause(&(yaml.to_owned() + &error), "checkout", Cause::AdmissionDenied);
    let success = event(
        "ReplicaSet",
        "checkout-7d4b",
        "11:59:30",
        "SuccessfulCreate",
        "Created pod: checkout-7d4b-x",
    );
    assert_healthy(&(yaml.to_owned() + &error + &success));
}

#[test]
fn missing_quota_for_priority_is_reported() {
    let message =
        "Error creating: insufficient quota to match these scopes: [{PriorityClass In [system-node-critical]}]";
    let yaml = STATEFUL_SET.to_owned() + &event("StatefulSet", "db", "11:59:50", "FailedCreate", message);
    let finding = assert_cause(&yaml, "db", Cause::AdmissionDenied);
    assert_says(&finding, &["scope PriorityClass In system-node-critical"]);
}

#[test]
fn fix_of_webhook_fits_the_error() {
    for (error, advice) in [
        ("x509: certificate signed by unknown authority", "caBundle"),
        (
            "x509: certificate has expired or is not yet valid",
            "Renew the certificate",
        ),
        ("context deadline exceeded", "firewalls"),
        ("no endpoints available for service \"policy\"", "Repair the pods"),
    ] {
        let message = format!("failed calling webhook \"check\": Post \"https://policy.security.svc:443/\": {error}");
        assert_says(&crate::findings(&refused(&message))[0], &[advice]);
    }
}

#[test]
fn quota_without_limits_suggests_defaults() {
    let message = "pods \"checkout-7d4b-\" is forbidden: failed quota: team: must specify limits.cpu for: app";
    let finding = assert_cause(&refused(message), "checkout", Cause::AdmissionDenied);
    assert_says(&finding, &["limits.cpu for: app", "LimitRange"]);
}

#[test]
fn unusable_constraints_are_left_out() {
    let violation = "restricted-v2: .containers[0].runAsUser: Invalid value: 101: must be in the ranges: [1000, 1999]";
    let message = format!(
        "pods \"checkout-7d4b-\" is forbidden: unable to validate against any security context constraint: [provider \
         \"anyuid\": Forbidden: not usable by user or serviceaccount, provider {violation}, provider \"nonroot\": \
         Forbidden: not usable by user or serviceaccount]"
    );
    let finding = assert_cause(&refused(&message), "checkout", Cause::PodSecurityViolation);
    assert_says(&finding, &[&format!("allows the pods: {violation}. ")]);
}

#[test]
fn fix_fits_refusal() {
    for (error, fix) in [
        (
            "no PriorityClass with name high was found",
            "Create the PriorityClass high,",
        ),
        (
            "pod rejected: RuntimeClass \"kata\" not found",
            "Create the RuntimeClass kata,",
        ),
        (
            "admission webhook \"labels.shop\" denied the request: no team",
            "as the webhook labels.shop demands",
        ),
        ("cannot set blockOwnerDeletion", "Give the controller"),
    ] {
        let yaml = refused(&format!("pods \"checkout-7d4b-\" is forbidden: {error}"));
        assert_says(&assert_cause(&yaml, "checkout", Cause::AdmissionDenied), &[fix]);
    }
}
