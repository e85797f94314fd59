//! Tests of what the rules look up and compare after they have found an error.

use crate::{
    assert_healthy, assert_says,
    fixtures::{checkout, crashing, event, running},
    logs::findings,
    patch_of,
};
use serde_json::json;

fn crash(container: &str) -> String {
    checkout(container, &crashing("exitCode: 1"))
}

/// Returns a ready pod of the Deployment. `status` has further fields of its container.
fn ready_pod(container: &str, status: &str) -> String {
    let status = running("11:00:00", true).replace("app,", &format!("app, {status}"));
    let yaml = checkout(container, &status).replace("x2x7p", "good");
    format!("---{}", yaml.split_once("---").unwrap().1)
}

#[test]
fn line_that_explains_most_is_quoted() {
    for (log, position) in [
        (
            &["ERROR table orders has no key", "FATAL Application failed to start"][..],
            0,
        ),
        (&["workers must be positive", "bye"], 0),
        (&["unknown flag: --x", "Usage: shop", "-v  Shows error details"], 0),
        (&["Usage: shop", "-v  Shows error details", "unknown flag: --x"], 2),
        (
            &["Picked up JAVA_TOOL_OPTIONS: -XX:+ExitOnOutOfMemoryError -Xmx1g", "bye"],
            1,
        ),
    ] {
        assert_eq!(findings(&crash("{name: app}"), log)[0].evidence[0].text, log[position]);
    }
}

#[test]
fn help_text_asks_for_arguments() {
    let yaml = checkout("{name: app}", &crashing("exitCode: 0"));
    assert_says(
        &findings(&yaml, &["Usage: shop", "-v  Shows error details"])[0],
        &["Set args"],
    );
}

#[test]
fn named_job_is_looked_up() {
    let yaml =
        crash("{name: app}") + "---\n{kind: Job, metadata: {name: seed, namespace: shop}, spec: {suspend: true}}";
    let finding = |job: &str| findings(&yaml, &[&format!("Error: jobs.batch \"{job}\" not found")]).remove(0);
    assert_says(&finding("migrate"), &["Job shop/migrate, which does not exist"]);
    assert!(!finding("seed").detail.contains("not exist"));
}

#[test]
fn policy_before_outside_host_is_named() {
    let policy = "---\n{kind: NetworkPolicy, metadata: {name: closed, namespace: shop}, \
                  spec: {policyTypes: [Egress], egress: [{ports: [{port: 53}, {port: 80}]}]}}";
    let yaml = crash("{name: app}") + policy;
    let advice = |port: u16| {
        let line = format!("panic: dial tcp 203.0.113.9:{port}: i/o timeout");
        findings(&yaml, &[&line]).remove(0).fix.unwrap().text
    };
    assert!(advice(443).contains("Allow egress to port 443") && !advice(80).contains("egress"));
}

#[test]
fn proxy_before_service_is_named() {
    let advice = |exceptions: &str| {
        let env =
            json!([{"name": "HTTP_PROXY", "value": "http://proxy.example"}, {"name": "NO_PROXY", "value": exceptions}]);
        let yaml = crash(&format!("{{name: app, env: {env}}}")) + SERVICE;
        let line = "panic: Get \"http://db.shop.svc:5432/\": i/o timeout";
        findings(&yaml, &[line]).remove(0).fix.unwrap().text
    };
    assert!(advice("localhost").contains("Add db.shop.svc to NO_PROXY") && !advice(".svc").contains("NO_PROXY"));
}

#[test]
fn moved_tag_is_pinned() {
    let container = "{name: app, image: 'shop:latest'}";
    let failing = crash(container).replace("restartCount", "imageID: 'shop@sha256:b', restartCount");
    let finding = |id: &str| {
        findings(
            &(failing.clone() + &ready_pod(container, &format!("imageID: '{id}',"))),
            &[],
        )
        .remove(0)
    };
    let patch = patch_of(&finding("shop@sha256:a"));
    assert_eq!(
        patch["template"]["spec"]["containers"][0]["image"],
        "shop:latest@sha256:a"
    );
    assert!(!finding("shop@sha256:b").detail.contains("digest"));
}

#[test]
fn injected_container_is_named() {
    let yaml = crash("{name: app}") + &ready_pod("{name: app}", "ready: true}, {name: agent,");
    assert_says(&findings(&yaml, &[])[0], &["lacks the injected container agent"]);
}

#[test]
fn restart_after_days_is_healthy() {
    let end = "restartCount: 7, lastState: {terminated: \
               {exitCode: 1, startedAt: '2025-12-26T11:00:00Z', finishedAt: '2026-01-01T11:58:00Z'}}";
    assert_healthy(&checkout(
        "{name: app}",
        &running("11:58:01", true).replace("restartCount: 0", end),
    ));
}

#[test]
fn most_frequent_probe_failure_decides() {
    let container = "{name: app, resources: {limits: {cpu: 50m}}, livenessProbe: {httpGet: {port: 80}}}";
    let refused = "Liveness probe failed: dial tcp 10.0.0.1:80: connect: connection refused";
    let yaml = checkout(container, &crashing("exitCode: 137"))
        + &event("Unhealthy", "11:58:10", refused)
        + &event("Unhealthy", "11:58:20", refused)
        + &event(
            "Unhealthy",
            "11:58:30",
            "Liveness probe failed: context deadline exceeded",
        );
    assert_says(&findings(&yaml, &[])[0], &["startup probe", "above 50m"]);
}

const SERVICE: &str =
    "---\n{kind: Service, metadata: {name: db, namespace: shop}, spec: {clusterIP: 10.96.0.7, ports: [{port: 5432}]}}";

#[test]
fn advice_with_one_value_is_proposed() {
    let container = "{name: app, securityContext: {runAsUser: 70}, env: [{name: DB_HOST, value: localhost}], \
                     volumeMounts: [{name: data, mountPath: /data, readOnly: true}]}";
    let spec = "spec: {automountServiceAccountToken: false, containers";
    let yaml = crate::fixtures::newly_created(&crash(container)).replace("spec: {containers", spec) + SERVICE;
    for (line, field, value) in [
        (
            "panic: invalid port tcp://10.96.0.7:5432",
            "enableServiceLinks",
            json!(false),
        ),
        (
            "dial tcp 127.0.0.1:5432: connect: connection refused",
            "env[DB_HOST].value",
            json!("db"),
        ),
        ("open /data/a: permission denied", "fsGroup", json!(70)),
        ("open /data/a: read-only file system", "readOnly", json!(null)),
        (
            "open /run/serviceaccount/token: no such file",
            "automountServiceAccountToken",
            json!(true),
        ),
    ] {
        let remedies = findings(&yaml, &[line]).remove(0).remedies;
        let [opsdeck_diagnosis::Remedy::Correct { fields, .. }] = remedies.as_slice() else {
            panic!("{line}: {remedies:?}");
        };
        assert!(fields[0].0.ends_with(field) && fields[0].1 == value, "{fields:?}");
    }
}

#[test]
fn old_pod_holds_room_of_rollout() {
    let template =
        |memory: &str| json!({"containers": [{"name": "app", "resources": {"requests": {"memory": memory}}}]});
    let metadata = |name: &str, revision: &str, (kind, owner): (&str, &str)| {
        json!({
            "name": name, "namespace": "shop", "creationTimestamp": "2026-01-01T11:00:00Z",
            "labels": {"pod-template-hash": "new"}, "annotations": {"deployment.kubernetes.io/revision": revision},
            "ownerReferences": [{"kind": kind, "name": owner, "controller": true}],
        })
    };
    let finding = |earlier: &str| {
        let set = |name, revision, memory| {
            json!({
                "kind": "ReplicaSet", "metadata": metadata(name, revision, ("Deployment", "checkout")),
                "spec": {"replicas": 1, "template": {"spec": template(memory)}},
            })
        };
        let message = "0/1 nodes are available: 1 Insufficient memory.";
        let objects = [
            json!({
                "kind": "Deployment", "status": {"readyReplicas": 2},
                "metadata": {"name": "checkout", "namespace": "shop", "annotations": {"deployment.kubernetes.io/revision": "2"}},
                "spec": {
                    "replicas": 2, "template": {"spec": template("2Gi")},
                    "strategy": {"rollingUpdate": {"maxUnavailable": "25%"}},
                },
            }),
            set("checkout-7d4b", "1", earlier),
            set("checkout-new", "2", "2Gi"),
            json!({
                "kind": "Pod", "metadata": metadata("new", "", ("ReplicaSet", "checkout-new")), "spec": template("2Gi"),
                "status": {"conditions": [{"type": "PodScheduled", "status": "False", "message": message}]},
            }),
        ];
        let yaml = objects.map(|object| format!("---\n{object}\n")).concat() + &ready_pod("{name: app}", "");
        findings(&yaml, &[]).remove(0)
    };
    assert_eq!(
        patch_of(&finding("2Gi"))["strategy"]["rollingUpdate"]["maxUnavailable"],
        1
    );
    assert!(!finding("1Gi").detail.contains("old pod"));
}
