//! Tests of the classes of error, and of their comparison with the pod.

use opsdeck_diagnosis::{Cause, Finding};

use crate::{
    assert_says,
    fixtures::{checkout, crashing, event, running},
    logs::{crash, findings},
};

const AWS_ERROR: &str = "botocore.exceptions.NoCredentialsError: Unable to locate credentials";
const AWS_ROLE: &str = "annotations: {eks.amazonaws.com/role-arn: a}";

fn account(name: &str, metadata: &str) -> String {
    format!("\n---\nkind: ServiceAccount\nmetadata: {{name: {name}, namespace: shop, {metadata}}}\n")
}

#[track_caller]
fn assert_lacks(finding: &Finding, text: &str) {
    let advice = &finding.fix.as_ref().unwrap().text;
    assert!(!advice.contains(text), "{advice}");
}

#[test]
fn every_wording_finds_the_database() {
    for line in [
        "Error: connect ETIMEDOUT 10.96.0.7:5432",
        "Error: connect EHOSTUNREACH 10.96.0.7:5432",
        "Errno::ENETUNREACH: Failed to open TCP connection to db:3306",
        "io.netty.channel.ConnectTimeoutException: db/10.96.0.7:6379",
        "Error: cannot reach db:5432: Os { code: 111, kind: ConnectionRefused }",
    ] {
        assert_eq!(
            crash("{name: app}", "", line).cause,
            Cause::DatabaseUnreachable,
            "{line}"
        );
    }
    for line in [
        "Error: connect ETIMEDOUT 10.96.0.7:7070",
        "ERROR db:5432 has refused the order",
    ] {
        assert_eq!(crash("{name: app}", "", line).cause, Cause::ApplicationCrash, "{line}");
    }
}

#[test]
fn reason_after_failed_bind_decides() {
    for (reason, cause, advice) in [
        ("Address in use (os error 98)", Cause::PortConflict, "its own port"),
        (
            "Address family not supported (os error 97)",
            Cause::ApplicationCrash,
            "no IPv6",
        ),
        (
            "Cannot assign requested address (os error 99)",
            Cause::ApplicationCrash,
            "does not belong to the pod",
        ),
        ("Permission denied (os error 13)", Cause::InvalidSecurityContext, "1024"),
    ] {
        let finding = crash(
            "{name: app}",
            "",
            &format!("ERROR failed to bind to address [::1]:80: {reason}"),
        );
        assert_eq!(finding.cause, cause, "{reason}");
        assert_says(&finding, &[advice]);
    }
}

#[test]
fn account_without_identity_is_named() {
    for (line, annotation) in [
        (AWS_ERROR, "eks.amazonaws.com/role-arn"),
        (
            "panic: google: could not find default credentials",
            "iam.gke.io/gcp-service-account",
        ),
        (
            "ERROR DefaultAzureCredential failed to retrieve a token",
            "azure.workload.identity/client-id",
        ),
    ] {
        let finding = crash("{name: app}", &account("default", ""), line);
        assert_says(&finding, &["ServiceAccount shop/default, which lacks", annotation]);
    }
    assert_lacks(&crash("{name: app}", "", AWS_ERROR), "lacks");
    assert_says(
        &crash("{name: app}", &account("default", AWS_ROLE), AWS_ERROR),
        &["trusts this namespace"],
    );
}

#[test]
fn only_unused_identity_is_offered() {
    let accounts = account("default", "") + &account("uploads", AWS_ROLE);
    assert_says(
        &crash("{name: app}", &accounts, AWS_ERROR),
        &["set serviceAccountName: uploads"],
    );
    let user = "---
kind: Deployment
metadata: {name: images, namespace: shop}
spec: {replicas: 0, selector: {}, template: {spec: {serviceAccountName: uploads, containers: [{name: app}]}}}";
    let finding = crash("{name: app}", &(accounts + user), AWS_ERROR);
    assert_says(&finding, &["which lacks"]);
    assert_lacks(&finding, "uploads");
}

#[test]
fn azure_identity_needs_pod_label() {
    let line = "ERROR WorkloadIdentityCredential authentication unavailable";
    let yaml = checkout("{name: app}", &crashing("exitCode: 1"))
        + &account("default", "annotations: {azure.workload.identity/client-id: a}");
    assert_says(
        &findings(&yaml, &[line])[0],
        &["lacks the label azure.workload.identity/use"],
    );
    let labelled = yaml.replace("{app: checkout", "{azure.workload.identity/use: 'true', app: checkout");
    assert_lacks(&findings(&labelled, &[line])[0], "label");
}

#[test]
fn token_that_was_not_injected_is_named() {
    let yaml = checkout("{name: app}", &crashing("exitCode: 1")) + &account("default", AWS_ROLE);
    let with_volume = |name: &str| {
        let yaml = yaml.replace("nodeName: one", &format!("nodeName: one, volumes: [{{name: {name}}}]"));
        findings(&yaml, &[AWS_ERROR]).remove(0)
    };
    assert_says(&with_volume("kube-api-access-x"), &["no volume with its token"]);
    assert_lacks(&with_volume("aws-iam-token"), "no volume");
}

#[test]
fn account_that_withholds_token_is_named() {
    let line = "panic: open /var/run/secrets/kubernetes.io/serviceaccount/token: no such file or directory";
    let others = account("default", "") + "automountServiceAccountToken: false";
    assert_says(
        &crash("{name: app}", &others, line),
        &["shop/default turns off the token"],
    );
    assert_lacks(&crash("{name: app}", &account("default", ""), line), "turns off");
}

#[test]
fn forgotten_mount_is_named() {
    let line = "panic: open /etc/shop/a.yaml: no such file or directory";
    let containers = "{name: app}, {name: reload, volumeMounts: [{name: conf, mountPath: /etc/shop}]}";
    assert_says(
        &crash(containers, "", line),
        &["reload mounts the volume conf at /etc/shop"],
    );
    let yaml = checkout("{name: app}", &crashing("exitCode: 1"))
        .replace("spec: {containers", "spec: {volumes: [{name: tls}], containers");
    let finding = &findings(&yaml, &["panic: open /etc/tls/tls.crt: no such file or directory"])[0];
    assert_says(
        finding,
        &[
            "no container mounts the volume tls",
            "certificate or its key is missing",
        ],
    );
}

#[test]
fn misplaced_variable_is_named() {
    let line = "fatal: QUEUE_URL is undefined";
    let misspelled = crash("{name: app, env: [{name: queueUrl, value: a}]}", "", line);
    assert_says(
        &misspelled,
        &["lacks the variable QUEUE_URL", "queueUrl has a similar name"],
    );
    let containers = "{name: app}, {name: relay, env: [{name: QUEUE_URL, value: a}]}";
    assert_says(&crash(containers, "", line), &["The container relay has it."]);
}

#[test]
fn program_of_probe_is_named() {
    let container = "{name: app, readinessProbe: {exec: {command: [sh, -c, check]}}}";
    let finding = |output: &str| {
        let failure = event("Unhealthy", "11:59:00", &format!("Readiness probe failed: {output}"));
        findings(&(checkout(container, &running("11:30:00", false)) + &failure), &[]).remove(0)
    };
    for output in [
        "sh: 1: wget: not found\n",
        "/opt/check: line 3: wget: command not found",
    ] {
        assert_says(&finding(output), &["does not contain wget", "httpGet"]);
    }
    for output in ["error: key: not found", "sh: wget: not found\nthe queue is stuck"] {
        assert_lacks(&finding(output), "httpGet");
    }
}

#[test]
fn refused_agent_keeps_host_access() {
    let refused = |kind: &str, violation: &str, others: &str| {
        let yaml = format!(
            r#"
kind: {kind}
metadata: {{name: agent, namespace: shop}}
spec: {{replicas: 1, selector: {{}}, template: {{spec: {{containers: [{{name: app}}]}}}}}}
status: {{desiredNumberScheduled: 1, replicas: 0}}
---
kind: Event
metadata: {{name: a, namespace: shop}}
involvedObject: {{kind: {kind}, namespace: shop, name: agent}}
type: Warning
reason: FailedCreate
message: 'pods "agent-x" is forbidden: violates PodSecurity "baseline:latest": {violation}'
lastTimestamp: '2026-01-01T11:59:00Z'
---{others}"#
        );
        crate::findings(yaml.trim_end_matches('-')).remove(0)
    };
    let access = "host namespaces (hostPID=true)";
    let alone = refused("DaemonSet", access, "");
    assert_says(
        &alone,
        &["If you trust it, label the namespace shop", "enforce=privileged"],
    );
    assert!(alone.remedies.is_empty() && alone.fix.unwrap().is_read_only());
    let shared = refused(
        "DaemonSet",
        access,
        &checkout("{name: app}", &running("11:00:00", true)),
    );
    assert_says(&shared, &["a namespace of its own is safer", "describe"]);
    assert_says(
        &refused("StatefulSet", access, ""),
        &["only if the pods work without it"],
    );
    assert_says(
        &refused("DaemonSet", "seccompProfile", ""),
        &["Correct the security context"],
    );
}
