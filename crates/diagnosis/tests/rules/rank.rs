//! Tests of the order of the findings, and of findings that others explain.

use crate::{
    assert_healthy, findings,
    fixtures::{crashing, running},
};
use opsdeck_diagnosis::{Cause, Finding, Severity};

/// Builds a Deployment with one pod, and its Service. `uses` is the value of a variable.
pub(crate) fn application(name: &str, uses: &str, status: &str) -> String {
    let ready = status.contains("ready: true");
    let condition = if ready { "True" } else { "False" };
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
    spec: {{containers: [{{name: app, ports: [{{containerPort: 80}}], env: [{{name: TARGET, value: '{uses}'}}]}}]}}
status: {{replicas: 1, readyReplicas: {}}}
---
kind: Pod
metadata:
  name: {name}-7d4b-x2x7p
  namespace: shop
  creationTimestamp: '2026-01-01T10:00:00Z'
  labels: {{app: {name}, pod-template-hash: 7d4b}}
  ownerReferences: [{{apiVersion: apps/v1, kind: ReplicaSet, name: {name}-7d4b, uid: a, controller: true}}]
spec: {{nodeName: one, containers: [{{name: app}}]}}
status:
  phase: Running
  conditions:
  - {{type: PodScheduled, status: 'True'}}
  - {{type: Ready, status: '{condition}', lastTransitionTime: '2026-01-01T11:30:00Z'}}
  containerStatuses: [{status}]
---
kind: Service
metadata: {{name: {name}, namespace: shop}}
spec: {{selector: {{app: {name}}}, ports: [{{port: 80}}]}}
",
        i32::from(ready)
    )
}

fn crash() -> String {
    crashing("exitCode: 1")
}

/// Returns the name of the resource, the cause, and the number of affected resources.
fn summary(finding: &Finding) -> (&str, Cause, usize) {
    (&finding.resource.name, finding.cause, finding.affected.len())
}

#[test]
fn dead_node_explains_twenty_workloads() {
    let node = "
kind: Node
metadata: {name: one}
status: {conditions: [{type: Ready, status: Unknown, reason: NodeStatusUnknown, message: Kubelet stopped posting node status., lastTransitionTime: '2026-01-01T11:50:00Z'}]}
";
    let workloads = (0..20).map(|number| application(&format!("app-{number}"), "", &running("10:00:00", false)));
    let findings = findings(&(node.to_owned() + &workloads.collect::<String>()));
    assert_eq!(
        findings.iter().map(summary).collect::<Vec<_>>(),
        [("one", Cause::KubeletUnavailable, 20)]
    );
}

#[test]
fn dead_node_of_database_explains_crash() {
    let nodes = "
kind: Node
metadata: {name: one}
status: {conditions: [{type: Ready, status: Unknown, lastTransitionTime: '2026-01-01T11:50:00Z'}]}
---
kind: Node
metadata: {name: two}
status: {conditions: [{type: Ready, status: 'True'}]}
";
    let client = application("cart", "http://db", &crash()).replace("nodeName: one", "nodeName: two");
    let yaml = nodes.to_owned() + &application("db", "", &running("10:00:00", false)) + &client;
    let findings = findings(&yaml);
    assert_eq!(
        findings.iter().map(summary).collect::<Vec<_>>(),
        [("one", Cause::KubeletUnavailable, 2)]
    );
}

#[test]
fn stopped_database_explains_crash() {
    let database = application("db", "", &running("10:00:00", false)).replace("replicas: 1", "replicas: 0");
    let database = database
        .split("---")
        .filter(|object| !object.contains("kind: Pod"))
        .collect::<Vec<_>>()
        .join("---");
    let yaml = database + &application("cart", "http://db", &crash()) + &application("web", "http://cart", &crash());
    let findings = findings(&yaml);
    assert_eq!(
        findings.iter().map(summary).collect::<Vec<_>>(),
        [("db", Cause::ScaledToZero, 2)]
    );
    // The severity is that of the applications.
    assert_eq!(findings[0].severity, Severity::Critical);
}

#[test]
fn crashed_database_explains_crash() {
    let yaml = application("cart", "http://db", &crash()) + &application("db", "", &crash());
    assert_eq!(
        findings(&yaml).iter().map(summary).collect::<Vec<_>>(),
        [("db", Cause::ApplicationCrash, 1)]
    );
}

#[test]
fn independent_problems_stay_separate() {
    let waiting =
        "{name: app, ready: false, state: {waiting: {reason: ErrImagePull, message: 'shop/db:2: not found'}}}";
    // The search does not use the database, and the cart uses a database that serves.
    for other in [
        application("search", "", &crash()) + &application("db", "", waiting),
        application("cart", "http://db", &crash())
            + &application("db", "", waiting)
                .replace("replicas: 1", "replicas: 2")
                .replace("readyReplicas: 0", "readyReplicas: 1"),
    ] {
        let causes: Vec<_> = findings(&other).iter().map(|finding| finding.cause).collect();
        assert_eq!(causes.len(), 2, "{causes:?}");
    }
}

#[test]
fn workloads_in_circle_have_one_finding() {
    let yaml = application("a", "http://b", &crash())
        + &application("b", "http://c", &crash())
        + &application("c", "http://a", &crash());
    assert_eq!(
        findings(&yaml).iter().map(summary).collect::<Vec<_>>(),
        [("a", Cause::ApplicationCrash, 2)]
    );
}

#[test]
fn likely_root_cause_is_first() {
    let out_of_memory = crashing("exitCode: 137, reason: OOMKilled");
    let wrong_port =
        application("web", "", &running("10:00:00", true)).replace("[{port: 80}]", "[{port: 80, targetPort: http}]");
    let yaml = wrong_port + &application("api", "", &crash()) + &application("worker", "", &out_of_memory);
    let findings = findings(&yaml);
    let order: Vec<_> = findings
        .iter()
        .map(|finding| (finding.severity, finding.cause))
        .collect();
    let expected = [
        (Severity::Critical, Cause::OutOfMemory),
        (Severity::Critical, Cause::ApplicationCrash),
        (Severity::High, Cause::ServicePortMismatch),
    ];
    assert_eq!(order, expected);
}

#[test]
fn finding_waits_for_settle_time() {
    let pod = |since: &str| {
        format!(
            "
kind: Pod
metadata: {{name: batch, namespace: shop, creationTimestamp: '2026-01-01T{since}Z'}}
status:
  phase: Pending
  conditions:
  - type: PodScheduled
    status: 'False'
    reason: Unschedulable
    message: '0/1 nodes are available: 1 Insufficient cpu.'
    lastTransitionTime: '2026-01-01T{since}Z'
"
        )
    };
    assert_healthy(&pod("11:59:30"));
    assert_eq!(findings(&pod("11:58:30"))[0].cause, Cause::InsufficientCPU);
}

#[test]
fn annotation_excludes_causes() {
    let namespace = "\n---\nkind: Namespace\nmetadata: {name: shop}\n";
    let yaml = application("web", "", &crash()) + namespace;
    for object in ["name: web, namespace: shop", "name: shop"] {
        for (value, is_ignored) in [
            ("true", true),
            ("ApplicationCrash", true),
            ("OutOfMemory, ApplicationCrash", true),
            ("OutOfMemory", false),
            ("false", false),
        ] {
            let annotations = format!("{object}, annotations: {{opsdeck.io/ignore: '{value}'}}");
            let findings = findings(&yaml.replacen(
                &format!("metadata: {{{object}"),
                &format!("metadata: {{{annotations}"),
                1,
            ));
            assert_eq!(findings.is_empty(), is_ignored, "{object}: {value}");
        }
    }
}
