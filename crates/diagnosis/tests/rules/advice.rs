//! Tests of advice that depends on the objects, and of commands that would do harm.

use crate::{
    NOW, assert_cause, assert_no_advice, assert_says, cluster, diagnose,
    fixtures::{checkout, crashing, event, running, waiting},
    logs::{crash, findings, server},
    patch_of,
};
use opsdeck_diagnosis::{Cause, ContainerRef, Finding};
use serde_json::json;

/// Builds two revisions of the Deployment. The pod has the second one.
fn revisions(old: &str, new: &str) -> String {
    let revision = |hash: &str, number: i32, time: &str, container: &str| {
        format!(
            "
---
kind: ReplicaSet
metadata:
  name: checkout-{hash}
  namespace: shop
  creationTimestamp: '2026-01-01T{time}Z'
  annotations: {{deployment.kubernetes.io/revision: '{number}'}}
  ownerReferences: [{{apiVersion: apps/v1, kind: Deployment, name: checkout, uid: a, controller: true}}]
spec: {{replicas: {}, selector: {{}}, template: {{metadata: {{labels: {{app: checkout}}}}, spec: {{containers: [{container}]}}}}}}
",
            number - 1
        )
    };
    revision("59c8", 1, "01:00:00", old) + &revision("7d4b", 2, "11:00:00", new)
}

/// Returns the shown findings, given logs of the containers `app` by namespace and pod.
fn shown(yaml: &str, logs: &[(&str, &str, &[&str])]) -> Vec<Finding> {
    let mut cluster = cluster(yaml);
    for (namespace, pod, lines) in logs {
        let container = ContainerRef {
            namespace: (*namespace).into(),
            pod: (*pod).into(),
            container: "app".into(),
        };
        cluster
            .logs
            .add(container, lines.iter().map(|line| (*line).to_owned()), false);
    }
    let findings = diagnose(&cluster, NOW.parse().unwrap()).findings;
    findings.into_iter().filter(Finding::is_relevant).collect()
}

/// Turns the Deployment of a text into a DaemonSet of kube-system.
fn daemon_set(name: &str) -> String {
    let yaml = checkout("{name: app}", &running("11:00:00", true)).replace("kind: Deployment", "kind: DaemonSet");
    let yaml = yaml.replace(
        "kind: ReplicaSet, name: checkout-7d4b",
        "kind: DaemonSet, name: checkout",
    );
    let yaml = yaml.replace(
        "replicas: 1, readyReplicas: 1",
        "desiredNumberScheduled: 1, numberReady: 1",
    );
    format!("\n---{}", yaml.replace("checkout", name).replace("shop", "kube-system"))
}

#[test]
fn stored_state_rules_out_rollback() {
    // These tags do not tell which image is the newer one.
    let new = "{name: app, image: 'shop:b'}";
    let yaml = checkout(new, &crashing("exitCode: 1")) + &revisions("{name: app, image: 'shop:a'}", new);
    let after_retry = |line| findings(&yaml, &["dial tcp 10.0.0.7:5432: connection refused", line]).remove(0);
    assert!(!findings(&yaml, &["panic: no shards"])[0].remedies.is_empty());
    for (line, advice) in [
        (
            "[FATAL] failed to migrate: Dirty database version 120. Fix and force version.",
            "stopped halfway",
        ),
        (
            "INFO liquibase.lockservice: Waiting for changelog lock....",
            "release the lock",
        ),
        ("FAILED: Can't locate revision identified by '3f2a'", "a newer one"),
        ("# Can't handle RDB format version 12", "a newer one"),
        (
            "FATAL:  lock file \"postmaster.pid\" already exists",
            "Remove a lock file",
        ),
        ("PANIC:  could not locate a valid checkpoint record", "restore a backup"),
    ] {
        let finding = after_retry(line);
        assert_says(&finding, &[advice, "kubectl -n shop logs"]);
        assert!(
            finding.remedies.is_empty() && !finding.changes.is_empty(),
            "{finding:#?}"
        );
        assert_eq!(finding.fix.unwrap().action, None);
    }
}

#[test]
fn removed_api_asks_for_upgrade() {
    for (line, advice) in [
        (
            r#"ERROR setup {"error": "no matches for kind \"PodDisruptionBudget\" in version \"policy/v1beta1\""}"#,
            "1.25 removed policy/v1beta1",
        ),
        (
            "E0101 11:58:40.0 1 failed to list *v1beta1.Ingress: the server could not find the requested resource",
            "1.22 removed networking.k8s.io/v1beta1",
        ),
        (
            r#"ERROR no matches for kind "CronJob" in version "batch/v1""#,
            "does not serve the kind in batch/v1",
        ),
        (
            r#"ERROR no matches for kind "Ingress" in version "example.com/v1beta1""#,
            "CustomResourceDefinition",
        ),
    ] {
        assert_says(&crash("{name: app}", "", line), &[advice]);
    }
}

#[test]
fn present_setting_is_not_advised() {
    for (setting, line, advice) in [
        (
            "securityContext: {capabilities: {add: [NET_ADMIN]}}",
            "unable to initialize table 'nat'",
            "lacks the kernel",
        ),
        (
            "resources: {limits: {nvidia.com/gpu: '1'}}",
            "RuntimeError: Found no NVIDIA driver",
            "Give the node a driver",
        ),
        ("image: shop", "RuntimeError: Found no NVIDIA driver", "Request a GPU"),
        ("env: [{name: TOKEN}]", "fatal: TOKEN is not set", "not empty"),
    ] {
        assert_says(&crash(&format!("{{name: app, {setting}}}"), "", line), &[advice]);
    }
}

#[test]
fn explaining_lines_are_quoted() {
    let log = [
        "initdb: directory \"/data\" exists but is not empty",
        "It contains a lost+found directory, perhaps due to it being a mount point.",
        "bye",
    ];
    let finding = findings(&checkout("{name: app}", &crashing("exitCode: 1")), &log).remove(0);
    assert_eq!(finding.evidence[0].text, log[..2].join("\n"));
    assert_says(&finding, &["PGDATA"]);
}

#[test]
fn owned_object_is_not_created_by_hand() {
    let owner = "ownerReferences: [{apiVersion: example.com/v1, kind: Shop, name: main, uid: a, controller: true}]";
    let helm = "labels: {app.kubernetes.io/managed-by: Helm}";
    let sealed =
        "\n---\n{apiVersion: bitnami.com/v1alpha1, kind: SealedSecret, metadata: {name: keys, namespace: shop}}";
    for (metadata, others, kind, advice) in [
        (
            "annotations: {helm.sh/hook: pre-upgrade}",
            "",
            "secret",
            "make it an earlier hook",
        ),
        (helm, "", "configmap", "values of the Helm release"),
        (helm, "", "secret", "create secret generic keys"),
        (helm, sealed, "secret", "SealedSecret shop/keys writes it"),
        (owner, "", "secret", "status of Shop shop/main"),
    ] {
        let status = waiting("CreateContainerConfigError", &format!("{kind} \"keys\" not found"));
        let yaml =
            checkout("{name: app}", &status).replace("namespace: shop}", &format!("namespace: shop, {metadata}}}"));
        let finding = findings(&(yaml + others), &[]).remove(0);
        assert_says(&finding, &[advice]);
        assert_eq!(finding.fix.unwrap().is_read_only(), !advice.starts_with("create"));
    }
}

#[test]
fn sealed_vault_is_unsealed() {
    let container = "{name: app, readinessProbe: {exec: {command: [vault, status]}}}";
    for (initialized, advice) in [(false, "operator init"), (true, "operator unseal")] {
        let output = format!("Readiness probe failed: Key   Value\nInitialized   {initialized}\nSealed   true\n");
        let yaml = checkout(container, &running("11:30:00", false)) + &event("Unhealthy", "11:59:00", &output);
        assert_says(&assert_cause(&yaml, "checkout", Cause::ProbeFailed), &[advice]);
    }
}

#[test]
fn standby_replica_is_no_outage() {
    const WAITS: &str = "I0101 11:00:00.0 1 leaderelection.go:257] attempting to acquire leader lease shop/checkout...";
    let leader = checkout("{name: app}", &running("11:00:00", true)).replace("{replicas: 1", "{replicas: 2");
    let unready = checkout("{name: app}", &running("11:00:00", false)).replace("x2x7p", "other");
    let yaml = leader + "---" + unready.split_once("---").unwrap().1;
    let count = |yaml: &str, log: &[&str]| shown(yaml, &[("shop", "checkout-7d4b-other", log)]).len();
    assert_eq!(count(&yaml, &[WAITS]), 0);
    assert_eq!(count(&yaml, &[WAITS, "successfully acquired lease shop/checkout"]), 1);
    assert_eq!(count(&yaml, &[WAITS, "ERROR no shards"]), 1);
    assert_eq!(count(&unready, &[WAITS]), 1);
}

#[test]
fn missing_network_plugin_is_one_problem() {
    let node = |name: &str| {
        format!(
            "
---
kind: Node
metadata: {{name: {name}}}
status: {{conditions: [{{type: Ready, status: 'False', message: 'container runtime network not ready'}}]}}
"
        )
    };
    let found = shown(&(daemon_set("kube-proxy") + &node("one") + &node("two")), &[]);
    assert_eq!(found.len(), 1, "{found:#?}");
    assert_says(&found[0], &["Install a network plugin"]);
}

#[test]
fn device_plugin_explains_missing_gpu() {
    let yaml = "
kind: Node
metadata: {name: one}
---
kind: Pod
metadata: {name: trainer, namespace: shop}
spec: {containers: [{name: app, resources: {requests: {nvidia.com/gpu: '1'}}}]}
status:
  phase: Pending
  conditions: [{type: PodScheduled, status: 'False', message: '0/1 nodes are available: 1 Insufficient nvidia.com/gpu.'}]
"
    .to_owned()
        + &daemon_set("nvidia-device-plugin");
    let error = "E0101 11:00:00.0 1 factory.go:115] could not load NVML library";
    let found = shown(&yaml, &[("kube-system", "nvidia-device-plugin-7d4b-x2x7p", &[error])]);
    assert_says(
        &found[0],
        &["DaemonSet kube-system/nvidia-device-plugin runs", "container runtime"],
    );
    assert_eq!(found[0].evidence[0].text, error);
}

const SERVICE: &str = "
---
kind: Service
metadata: {name: checkout, namespace: shop}
spec: {clusterIP: 10.96.0.7, selector: {app: checkout}, ports: [{port: 80, targetPort: 8080}]}
";

#[test]
fn loopback_and_refused_client_are_one_problem() {
    let server = checkout(
        "{name: app, ports: [{containerPort: 8080}]}",
        &running("11:00:00", true),
    );
    let client = server.replace("checkout", "proxy");
    let logs: [(_, _, &[&str]); 2] = [
        (
            "shop",
            "checkout-7d4b-x2x7p",
            &["Uvicorn running on http://127.0.0.1:8080"],
        ),
        (
            "shop",
            "proxy-7d4b-x2x7p",
            &["dial tcp 10.96.0.7:80: connect: connection refused"; 3],
        ),
    ];
    let found = shown(&format!("{server}---{client}{SERVICE}"), &logs);
    assert_eq!(found.len(), 1, "{found:#?}");
    assert_says(&found[0], &["0.0.0.0:8080"]);
}

#[test]
fn moved_port_outweighs_old_number() {
    let container = |declared: i32, probed: i32| {
        format!(
            "{{name: app, env: [{{name: PUBLIC_PORT, value: '8080'}}], ports: [{{containerPort: {declared}}}], \
             readinessProbe: {{httpGet: {{port: {probed}, path: /ready}}}}}}"
        )
    };
    let rollout = |new: &str| {
        let yaml = checkout(new, &running("11:00:00", true)) + &revisions(&container(8080, 8080), new);
        shown(&(yaml + SERVICE), &[])
    };
    let found = rollout(&container(9090, 9090));
    assert_eq!(found[0].cause, Cause::ServicePortMismatch);
    assert_says(&found[0], &["listens on port 9090"]);
    assert_eq!(rollout(&container(8080, 9090)), []);
}

#[test]
fn run_time_tells_probe_without_events() {
    let killed = |probe: &str, cause| {
        let container = format!("{{name: app, ports: [{{containerPort: 80}}], livenessProbe: {{{probe}}}}}");
        assert_cause(
            &checkout(&container, &crashing("exitCode: 137, reason: Error")),
            "checkout",
            cause,
        )
    };
    let finding = killed("httpGet: {port: 80}", Cause::LivenessProbeTiming);
    assert_says(&finding, &["liveness probe gives up"]);
    let finding = killed("httpGet: {port: 81}", Cause::LivenessProbePort);
    assert_eq!(
        patch_of(&finding)["template"]["spec"]["containers"][0]["livenessProbe"],
        json!({"httpGet": {"port": 80}})
    );
    killed("httpGet: {port: 80}, initialDelaySeconds: 300", Cause::ApplicationCrash);
}

#[test]
fn downgrade_names_newer_image() {
    let new = "{name: app, image: 'shop:1.9'}";
    let yaml = checkout(new, &crashing("exitCode: 1")) + &revisions("{name: app, image: 'shop:1.10'}", new);
    assert_says(
        &findings(&yaml, &["FATAL cannot downgrade"])[0],
        &["Run shop:1.10 again"],
    );
}

#[test]
fn heap_is_compared_with_limit() {
    for (heap, names_heap, raises_limit) in [("1g", false, true), ("2048m", true, true), ("8G", true, false)] {
        let container = format!("{{name: app, args: [-Xmx{heap}], resources: {{limits: {{memory: 2Gi}}}}}}");
        let yaml = checkout(&container, &crashing("exitCode: 137, reason: OOMKilled"));
        let fix = assert_cause(&yaml, "checkout", Cause::OutOfMemory).fix.unwrap();
        assert_eq!(
            (fix.text.contains("-Xmx"), fix.text.contains("4Gi")),
            (names_heap, raises_limit)
        );
    }
}

#[test]
fn early_status_503_suggests_startup_probe() {
    let container = "{name: app, livenessProbe: {httpGet: {port: 80}}}";
    let failure = event(
        "Unhealthy",
        "11:58:30",
        "Liveness probe failed: HTTP probe failed with statuscode: 503",
    );
    let yaml = checkout(container, &crashing("exitCode: 137")) + &failure;
    assert_says(&findings(&yaml, &["loading"])[0], &["startup probe"]);
    assert_no_advice(&findings(&yaml, &["ERROR no shards"])[0]);
}

#[test]
fn ordered_start_explains_missing_member() {
    let yaml = checkout("{name: app}", &crashing("exitCode: 1"))
        .replace("kind: Deployment", "kind: StatefulSet")
        .replace(
            "kind: ReplicaSet, name: checkout-7d4b",
            "kind: StatefulSet, name: checkout",
        );
    for (spec, line, is_ordered) in [
        ("replicas: 3", "ERROR timeout waiting for checkout-1.peers", true),
        ("replicas: 3", "ERROR bad name checkout-1", false),
        (
            "replicas: 3, podManagementPolicy: Parallel",
            "ERROR timeout waiting for checkout-1.peers",
            false,
        ),
    ] {
        let finding = findings(&yaml.replace("spec: {replicas: 1", &format!("spec: {{{spec}")), &[line]).remove(0);
        assert_eq!(finding.detail.contains("OrderedReady"), is_ordered, "{finding:#?}");
    }
}

#[test]
fn failing_cluster_service_explains_its_clients() {
    let client = checkout("{name: app}", &crashing("exitCode: 1"));
    let clients = format!("{client}---{}", client.replace("checkout", "cart"));
    let node = "\n---\n{kind: Node, metadata: {name: one}, status: {conditions: [{type: Ready, status: 'True'}]}}";
    let dns = client.replace("checkout", "kube-dns") + &SERVICE.replace("checkout", "kube-dns");
    let proxy = client
        .replace("checkout", "kube-proxy")
        .replace("name: app", "name: kube-proxy");
    let error: &[&str] = &["dial tcp: lookup db on 10.96.0.10:53: i/o timeout"];
    let logs = [
        ("shop", "checkout-7d4b-x2x7p", error),
        ("shop", "cart-7d4b-x2x7p", error),
    ];
    for (system, cause) in [(dns, Cause::ApplicationCrash), (proxy, Cause::KubeProxyUnavailable)] {
        let found = shown(
            &format!("{clients}---{}{node}", system.replace("shop", "kube-system")),
            &logs,
        );
        assert_eq!((found.len(), found[0].cause), (1, cause), "{found:#?}");
    }
}

#[test]
fn full_redis_keeps_its_container_limit() {
    let line = "OOM command not allowed when used memory > 'maxmemory'.";
    let finding = crash("{name: app}", &server("cache", 6379, 1), line);
    assert_eq!(finding.summary, "StatefulSet shop/cache: database memory is full");
    assert_says(&finding, &["Raise maxmemory"]);
}

#[test]
fn error_leads_to_its_variable() {
    let container = "{name: app, env: [{name: WAIT, value: 30s}, {name: URL, value: '${HOST}/a'}, \
                     {name: API_KEY, valueFrom: {secretKeyRef: {name: keys, key: api}}}]}";
    let yaml = checkout(container, &crashing("exitCode: 1"));
    for (line, advice) in [
        (
            "ValueError: invalid literal for int(): '30s'",
            "variable WAIT. Correct the setting",
        ),
        ("panic: parse \"${HOST}/a\": bad URL", "expands only the form $(NAME)"),
        ("panic: API_KEY is too short", "API_KEY from the Secret keys"),
    ] {
        assert_says(&findings(&yaml, &[line])[0], &[advice]);
    }
    assert_no_advice(&findings(&yaml, &["panic: WAIT ended after 30s"])[0]);
}

#[test]
fn other_limits_are_not_memory_or_disk() {
    let yaml = checkout("{name: app}", &crashing("exitCode: 1"));
    for (line, advice) in [
        ("torch.OutOfMemoryError: CUDA out of memory", "GPU memory"),
        (
            "java.lang.OutOfMemoryError: unable to create native thread",
            "podPidsLimit",
        ),
        (
            "FATAL: could not resize shared memory segment: No space left on device",
            "/dev/shm",
        ),
    ] {
        assert_says(&findings(&yaml, &[line, "RuntimeError: no start"])[0], &[advice]);
    }
}

#[test]
fn illegal_instruction_names_the_cpu() {
    assert_says(
        &findings(&checkout("{name: app}", &crashing("exitCode: 132")), &[])[0],
        &["another CPU type"],
    );
}

#[test]
fn failing_producer_explains_missing_secret() {
    let status = waiting("CreateContainerConfigError", "secret \"keys\" not found");
    let sealed = "
---
apiVersion: bitnami.com/v1alpha1
kind: SealedSecret
metadata: {name: keys, namespace: shop}
status: {conditions: [{type: Synced, status: 'False', message: no key could decrypt secret}]}";
    let found = shown(&(checkout("{name: app}", &status) + sealed), &[]);
    assert_eq!(found.len(), 1);
    assert_says(&found[0], &["kubeseal"]);
}

#[test]
fn known_error_precedes_the_final_exception() {
    let yaml = checkout("{name: app}", &crashing("exitCode: 1"));
    let (known, last) = ("ERROR: insufficient shared memory", "RuntimeError: worker is gone");
    assert_eq!(findings(&yaml, &[known, last])[0].evidence[0].text, known);
    assert_eq!(
        findings(&yaml, &[known, "INFO listening on :8080", last])[0].evidence[0].text,
        last
    );
    assert_eq!(
        findings(&yaml, &["no queue", "/bin/jobs:25:in `<main>'"])[0].evidence[0].text,
        "no queue"
    );
}

#[test]
fn advertised_address_is_corrected_at_broker() {
    let yaml = checkout("{name: app}", &crashing("exitCode: 1"));
    for (id, advice) in [(1, "advertised.listeners"), (-1, "Set the host")] {
        let line = format!("ERROR Connection to node {id} (localhost/127.0.0.1:9092) timed out");
        assert_says(&findings(&yaml, &[&line])[0], &[advice]);
    }
}

#[test]
fn missing_health_path_names_other_ports() {
    let container = "{name: app, readinessProbe: {httpGet: {path: /up, port: 8080}}}";
    let failure = event(
        "Unhealthy",
        "11:59:00",
        "Readiness probe failed: HTTP probe failed with statuscode: 404",
    );
    let yaml = checkout(container, &running("11:30:00", false)) + &failure;
    assert_says(
        &findings(&yaml, &["listening on :8080", "listening on :9000"])[0],
        &["its ports: 9000."],
    );
}

#[test]
fn only_failing_node_is_named() {
    let failing = checkout("{name: app}", &crashing("exitCode: 1"));
    let (_, pod) = failing.rsplit_once("---").unwrap();
    let pod = pod.replace("x2x7p", "other").replace("nodeName: one", "nodeName: two");
    let yaml = checkout("{name: app}", &running("11:00:00", true)) + "\n---" + &pod;
    assert_says(&findings(&yaml, &[])[0], &["The failing pod runs on two."]);
}

#[test]
fn placeholder_in_image_is_named() {
    let yaml = checkout("{name: app, image: 'shop:${TAG}'}", &waiting("InvalidImageName", ""));
    assert_says(&findings(&yaml, &[])[0], &["Replace the placeholder"]);
}

#[test]
fn rollback_command_comes_with_its_advice() {
    let new = "{name: app, image: 'shop:2'}";
    let yaml = checkout(new, &crashing("exitCode: 1")) + &revisions("{name: app, image: 'shop:1'}", new);
    let finding = findings(&yaml, &["write /tmp/cache: no space left on device"]).remove(0);
    let fix = serde_json::to_value(finding.fix).unwrap();
    let text = fix["text"].as_str().unwrap();
    let start = "Roll back to revision 1, which undoes the change to the image. Otherwise: Free disk space on the node";
    assert!(text.starts_with(start), "{text}");
    let expected = json!({
        "text": text,
        "command": "kubectl rollout undo -n shop deployment/checkout --to-revision=1",
        "readOnly": false,
        "action": "RollbackDeployment",
        "params": {"toRevision": "1"},
    });
    assert_eq!(fix, expected);
}

#[test]
fn advice_in_log_is_no_completed_start() {
    let yaml = checkout("{name: app}", &crashing("exitCode: 1"));
    let cause = |heading| {
        let log = [
            "ERROR Port 8080 was already in use.",
            heading,
            "Stop the process that is listening on it.",
        ];
        findings(&yaml, &log)[0].title().to_owned()
    };
    assert_eq!(cause("Action:"), "port already in use");
    assert_eq!(cause("Listening on:"), "application crashes");
}
