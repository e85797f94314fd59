//! Pods that cannot be scheduled because of other pods.

use super::{node, nodes, pending, workers};
use crate::{assert_cause, assert_says};
use opsdeck_diagnosis::Cause;

/// A ready pod on the node `one`. `metadata` has its name.
fn running_pod(metadata: &str, container: &str) -> String {
    format!(
        "
---
kind: Pod
metadata: {{{metadata}}}
spec: {{nodeName: one, containers: [{container}]}}
status: {{phase: Running, conditions: [{{type: Ready, status: 'True'}}]}}
"
    )
}

#[test]
fn holder_of_host_port_is_named() {
    let ports = "name: app, ports: [{containerPort: 80, hostPort: 80}, {containerPort: 53, hostPort: 53}],";
    let message = "0/1 nodes are available: 1 node(s) didn't have free ports for the requested pod ports.";
    let holder =
        "{name: app, ports: [{containerPort: 8080, hostPort: 80}, {containerPort: 53, hostPort: 53, protocol: UDP}]}";
    let pod = pending("", message).replace("name: app,", ports) + &node("one", "", "");
    let yaml = pod.clone() + &running_pod("name: proxy, namespace: edge", holder);
    let finding = assert_cause(&yaml, "checkout", Cause::HostPortConflict);
    assert_says(
        &finding,
        &["Pod edge/proxy already uses the host port 80 on the node one"],
    );

    let labels = "labels: {svccontroller.k3s.cattle.io/svcname: web, svccontroller.k3s.cattle.io/svcnamespace: shop, ";
    let finding = assert_cause(
        &yaml.replace("labels: {pod-", &format!("{labels}pod-")),
        "checkout",
        Cause::HostPortConflict,
    );
    assert_says(&finding, &["kubectl edit -n shop service/web"]);
    // The other pod is unknown, and the version of k3s is old.
    let alone = pod.replace(
        "labels: {pod-",
        "labels: {svccontroller.k3s.cattle.io/svcname: web, pod-",
    );
    let finding = assert_cause(&alone, "checkout", Cause::HostPortConflict);
    assert_says(&finding, &["kubectl edit -n shop service/web"]);

    let old = running_pod(
        "name: checkout-5c9d-k8s2p, namespace: shop, labels: {pod-template-hash: 5c9d}",
        holder,
    );
    let rollout = pod.replace("status: {replicas: 1}", "status: {replicas: 2, readyReplicas: 1}") + &old;
    assert_says(
        &assert_cause(&rollout, "checkout", Cause::HostPortConflict),
        &["\"maxSurge\":0"],
    );
}

#[test]
fn rules_about_other_pods_are_quoted() {
    let term = "requiredDuringSchedulingIgnoredDuringExecution: \
                [{topologyKey: topology.kubernetes.io/zone, labelSelector: {matchLabels: {app: cache}}}]";
    for (spec, reason, cause, text) in [
        (
            format!("affinity: {{podAffinity: {{{term}}}}}"),
            "node(s) didn't match pod affinity rules",
            Cause::PodAffinityMismatch,
            "must share its zone with a pod with app=cache",
        ),
        (
            format!("affinity: {{podAntiAffinity: {{{term}}}}}"),
            "node(s) didn't match pod anti-affinity rules",
            Cause::PodAntiAffinityConflict,
            "must not share its zone with a pod with app=cache",
        ),
        (
            "topologySpreadConstraints: [{maxSkew: 1, topologyKey: rack, whenUnsatisfiable: DoNotSchedule}]".into(),
            "node(s) didn't match pod topology spread constraints (missing required label)",
            Cause::TopologySpreadConflict,
            "lack a topology label of the spread constraints (rack)",
        ),
    ] {
        let yaml = pending(&spec, &workers(reason)) + &nodes();
        assert_says(&assert_cause(&yaml, "checkout", cause), &[text]);
    }
}
