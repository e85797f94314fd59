use crate::{
    assert_cause, assert_healthy, assert_says, findings,
    fixtures::{checkout, crashing, event, running, waiting},
    images::deployment,
};
use opsdeck_diagnosis::{Cause, Severity};

/// A node that was created a month ago, with a condition that has lasted for ten minutes.
fn node(type_: &str, status: &str, message: &str, spec: &str) -> String {
    format!(
        "
---
kind: Node
metadata: {{name: one, creationTimestamp: '2025-12-01T00:00:00Z'}}
spec: {{{spec}}}
status:
  conditions:
  - {{type: {type_}, status: '{status}', message: {message:?}, lastTransitionTime: '2026-01-01T11:50:00Z'}}
"
    )
}

const NO_NETWORK: &str = "container runtime network not ready: NetworkReady=false reason:NetworkPluginNotReady \
                          message:Network plugin returns error: cni plugin not initialized";

#[test]
fn node_problems_are_understood() {
    for (type_, status, message, cause) in [
        (
            "Ready",
            "Unknown",
            "Kubelet stopped posting node status.",
            Cause::KubeletUnavailable,
        ),
        ("Ready", "False", NO_NETWORK, Cause::NodeNetworkUnavailable),
        (
            "Ready",
            "False",
            "[container runtime is down, PLEG is not healthy: pleg was last seen active 3m12s ago; threshold is 3m0s, \
             network state unknown]",
            Cause::ContainerRuntimeUnavailable,
        ),
        (
            "MemoryPressure",
            "True",
            "kubelet has insufficient memory available",
            Cause::NodeMemoryPressure,
        ),
        (
            "DiskPressure",
            "True",
            "kubelet has disk pressure",
            Cause::NodeDiskPressure,
        ),
        (
            "PIDPressure",
            "True",
            "kubelet has insufficient PID available",
            Cause::NodePIDPressure,
        ),
        (
            "NetworkUnavailable",
            "True",
            "RouteController failed to create a route",
            Cause::NodeNetworkUnavailable,
        ),
    ] {
        let finding = assert_cause(&node(type_, status, message, ""), "one", cause);
        assert!(finding.severity >= Severity::High);
    }
}

#[test]
fn custom_condition_is_healthy() {
    assert_healthy(&node(
        "EtcdIsVoter",
        "True",
        "Node is a voting member of the etcd cluster",
        "",
    ));
}

#[test]
fn new_node_is_healthy() {
    let yaml = node("Ready", "False", NO_NETWORK, "");
    assert_healthy(&yaml.replace("2025-12-01T00:00:00Z", "2026-01-01T11:58:00Z"));
}

#[test]
fn node_that_is_being_removed_is_healthy() {
    let message = "Kubelet stopped posting node status.";
    for taint in ["ToBeDeletedByClusterAutoscaler", "karpenter.sh/disrupted"] {
        let spec = format!("taints: [{{key: {taint}, effect: NoSchedule}}]");
        assert_healthy(&node("Ready", "Unknown", message, &spec));
    }
}

#[test]
fn drained_node_is_not_severe() {
    let yaml = node(
        "Ready",
        "Unknown",
        "Kubelet stopped posting node status.",
        "unschedulable: true",
    );
    let finding = assert_cause(&yaml, "one", Cause::KubeletUnavailable);
    assert_eq!(finding.severity, Severity::Medium);
    // A pod remains on the node.
    let pod = deployment("ContainerCreating", "");
    let finding = assert_cause(&(pod + &yaml), "one", Cause::KubeletUnavailable);
    assert_eq!(finding.severity, Severity::Critical);
    assert_eq!(finding.affected[0].name, "checkout");
}

/// A DaemonSet with one kube-proxy pod.
fn kube_proxy(ready: bool, state: &str) -> String {
    let ready_number = i32::from(ready);
    let ready_status = if ready { "True" } else { "False" };
    format!(
        "
kind: DaemonSet
metadata: {{name: kube-proxy, namespace: kube-system}}
status: {{desiredNumberScheduled: 1, currentNumberScheduled: 1, numberReady: {ready_number}}}
---
kind: Pod
metadata:
  name: kube-proxy-x2x7p
  namespace: kube-system
  ownerReferences: [{{apiVersion: apps/v1, kind: DaemonSet, name: kube-proxy, uid: a, controller: true}}]
spec: {{nodeName: one, containers: [{{name: kube-proxy}}]}}
status:
  phase: Running
  conditions: [{{type: Ready, status: '{ready_status}', lastTransitionTime: '2026-01-01T11:50:00Z'}}]
  containerStatuses: [{{name: kube-proxy, image: '', imageID: '', ready: {ready}, restartCount: 4, state: {state}}}]
"
    )
}

#[test]
fn crashing_kube_proxy_is_reported() {
    let node = node("Ready", "True", "kubelet is posting ready status", "");
    let crash = "{waiting: {reason: CrashLoopBackOff}}";
    assert_cause(&(kube_proxy(false, crash) + &node), "one", Cause::KubeProxyUnavailable);
    let image = "{waiting: {reason: ErrImagePull, message: 'kube-proxy:v1.99: not found'}}";
    assert_cause(&(kube_proxy(false, image) + &node), "kube-proxy", Cause::ImageNotFound);
}

#[test]
fn kube_proxy_failures_share_one_finding() {
    let node = node("Ready", "True", "kubelet is posting ready status", "");
    let first = kube_proxy(false, "{waiting: {reason: CrashLoopBackOff}}") + &node;
    // The DaemonSet itself is the cause if it has no ready pod.
    let first = first
        .replace("Scheduled: 1", "Scheduled: 3")
        .replace("numberReady: 0", "numberReady: 1");
    let (_, pod_and_node) = first.split_once("---").unwrap();
    let second = pod_and_node.replace(": one,", ": two,").replace("x2x7p", "k9k4q");
    let finding = assert_cause(&format!("{first}---{second}"), "one", Cause::KubeProxyUnavailable);
    assert!(finding.affected.iter().any(|it| it.name == "two"));
}

#[test]
fn replaced_kube_proxy_is_healthy() {
    let node = node("Ready", "True", "kubelet is posting ready status", "");
    assert_healthy(&(kube_proxy(true, "{running: {}}") + &node));
    // Some network plugins replace kube-proxy. Its DaemonSet stays without pods.
    let unused = "
kind: DaemonSet
metadata: {name: kube-proxy, namespace: kube-system}
status: {desiredNumberScheduled: 0}
";
    assert_healthy(&(unused.to_owned() + &node));
}

#[test]
fn pod_without_network_is_reported() {
    for message in [
        "Failed to create pod sandbox: rpc error: code = Unknown desc = failed to setup network for sandbox \"42a4\": \
         plugin type=\"flannel\" failed (add): loadFlannelSubnetEnv failed: open /run/flannel/subnet.env: no such file \
         or directory",
        "Failed to create pod sandbox: rpc error: code = Unknown desc = failed to create pod network sandbox \
         k8s_checkout_shop_d402_0(37f1): error adding pod shop_checkout to CNI network \"k8s-pod-network\": timeout",
    ] {
        let failure = event("FailedCreatePodSandBox", "11:58:00", message);
        let yaml = deployment("ContainerCreating", "") + &failure;
        assert_cause(&yaml, "one", Cause::NodeNetworkUnavailable);
        // The second attempt has worked.
        assert_healthy(
            &(yaml
                + &event(
                    "Pulling",
                    "11:59:00",
                    "Pulling image \"registry.example/checkout:4.12\"",
                )),
        );
    }
}

#[test]
fn silent_container_runtime_is_reported() {
    let message = "Failed to create pod sandbox: rpc error: code = Unavailable desc = connection error: desc = \
                   \"transport: Error while dialing: dial unix /run/containerd/containerd.sock: connect: connection \
                   refused\"";
    let yaml = deployment("ContainerCreating", "") + &event("FailedCreatePodSandBox", "11:58:00", message);
    assert_cause(&yaml, "one", Cause::ContainerRuntimeUnavailable);
}

#[test]
fn agents_on_nodes_report_problems() {
    for (type_, status, cause) in [
        ("FrequentUnregisterNetDevice", "True", Cause::NodeNetworkDegraded),
        ("NetworkingReady", "False", Cause::NodeNetworkDegraded),
        ("KernelDeadlock", "True", Cause::KubeletUnavailable),
    ] {
        let finding = assert_cause(&node(type_, status, "", ""), "one", cause);
        assert_eq!(finding.severity, Severity::Medium);
        let healthy = if status == "True" { "False" } else { "True" };
        assert_healthy(&node(type_, healthy, "", ""));
    }
}

#[test]
fn sandbox_errors_are_understood() {
    for (message, resource, cause) in [
        (
            "failed to get sandbox runtime: no runtime for \"gvisor\" is configured",
            "checkout",
            Cause::ContainerRuntimeUnavailable,
        ),
        (
            "failed to get sandbox image \"registry.k8s.io/pause:3.9\": failed to pull image: dial tcp: network is unreachable",
            "one",
            Cause::RegistryUnreachable,
        ),
        (
            "failed to create containerd task: no space left on device",
            "one",
            Cause::NodeDiskPressure,
        ),
    ] {
        let message = format!("Failed to create pod sandbox: rpc error: code = Unknown desc = {message}");
        let yaml = deployment("ContainerCreating", "") + &event("FailedCreatePodSandBox", "11:58:00", &message);
        assert_cause(&yaml, resource, cause);
    }
}

#[test]
fn dead_node_that_stays_is_reported() {
    let spec = "taints: [{key: karpenter.sh/disrupted, effect: NoSchedule}]";
    let dead = node("Ready", "Unknown", "Kubelet stopped posting node status.", spec);
    let finding = assert_cause(
        &(deployment("ContainerCreating", "") + &dead),
        "one",
        Cause::KubeletUnavailable,
    );
    assert_eq!(
        (finding.severity, &*finding.affected[0].name),
        (Severity::Critical, "checkout")
    );
    let unused = assert_cause(&dead.replace("11:50:00", "11:00:00"), "one", Cause::KubeletUnavailable);
    assert_eq!(unused.severity, Severity::Medium);
}

#[test]
fn full_subnet_is_named() {
    for (error, subnet) in [
        (
            "failed to allocate for range 0: no IP addresses available in range set: 10.4.1.1-10.4.1.254",
            "the subnet 10.4.1.1-10.4.1.254.",
        ),
        (
            "add cmd: failed to assign an IP address to container",
            "the subnet for its pods",
        ),
        (
            "[POST /ipam][502] postIpamFailure range is full",
            "the subnet for its pods",
        ),
    ] {
        let message = format!("Failed to create pod sandbox: failed to setup network for sandbox \"42a4\": {error}");
        let yaml = deployment("ContainerCreating", "") + &event("FailedCreatePodSandBox", "11:58:00", &message);
        assert_says(&assert_cause(&yaml, "one", Cause::NodeNetworkUnavailable), &[subnet]);
    }
}

#[test]
fn cordon_is_one_finding_on_node() {
    let pods = ["cart", "search"].map(|name| {
        format!(
            "
---
kind: Pod
metadata: {{name: {name}, namespace: shop, creationTimestamp: '2026-01-01T11:50:00Z'}}
status:
  phase: Pending
  conditions: [{{type: PodScheduled, status: 'False', message: '0/1 nodes are available: 1 node(s) were unschedulable.'}}]
"
        )
    });
    let findings = findings(&(node("Ready", "True", "", "unschedulable: true") + &pods.concat()));
    let summary = findings
        .iter()
        .map(|finding| (&*finding.summary, finding.affected.len()));
    assert_eq!(summary.collect::<Vec<_>>(), [("Node one: nodes are cordoned", 2)]);
}

#[test]
fn fault_from_node_agent_is_reported() {
    for (type_, broken, healthy) in [
        ("ReadonlyFilesystem", "True", "False"),
        ("StorageReady", "False", "True"),
    ] {
        let finding = assert_cause(&node(type_, broken, "I/O errors", ""), "one", Cause::NodeDegraded);
        assert_eq!(finding.evidence[0].text, "I/O errors");
        assert_healthy(&node(type_, healthy, "", ""));
    }
}

/// A network plugin that works on two of three nodes. `status` is that of its container on the node
/// "one".
fn network_plugin(status: &str) -> String {
    format!(
        "
---
kind: DaemonSet
metadata: {{name: calico-node, namespace: network}}
spec: {{template: {{spec: {{containers: [{{name: app}}]}}}}}}
status: {{desiredNumberScheduled: 3, numberReady: 2}}
---
kind: Pod
metadata:
  name: calico-node-x7
  namespace: network
  creationTimestamp: '2026-01-01T11:00:00Z'
  ownerReferences: [{{apiVersion: apps/v1, kind: DaemonSet, name: calico-node, uid: a, controller: true}}]
spec: {{nodeName: one, hostNetwork: true, containers: [{{name: app}}]}}
status: {{phase: Running, containerStatuses: [{status}]}}
"
    )
}

#[test]
fn failing_plugin_explains_missing_network() {
    let plugin = network_plugin(&crashing("exitCode: 1"));
    let sandbox = event(
        "FailedCreatePodSandBox",
        "11:59:00",
        "failed to setup network for sandbox",
    );
    for yaml in [
        node("Ready", "False", NO_NETWORK, "") + &plugin,
        deployment("ContainerCreating", "") + &sandbox + &node("Ready", "True", "", "") + &plugin,
    ] {
        let finding = assert_cause(&yaml, "calico-node", Cause::ApplicationCrash);
        assert!(finding.affected.iter().any(|affected| affected.kind == "Node"));
        assert_eq!((findings(&yaml).len(), finding.severity), (1, Severity::Critical));
    }
    let lost = node("Ready", "Unknown", "Kubelet stopped posting node status.", "") + &plugin;
    assert_cause(&lost, "one", Cause::KubeletUnavailable);
}

#[test]
fn running_plugin_is_named_in_fix() {
    let yaml = node("Ready", "False", NO_NETWORK, "") + &network_plugin(&running("11:00:00", true));
    let finding = assert_cause(&yaml, "one", Cause::NodeNetworkUnavailable);
    assert_says(&finding, &["kubectl -n network logs calico-node-x7"]);
}

#[test]
fn lasting_name_reservation_blames_runtime() {
    let message = "error reserving pod name k8s_network-policy-agent_0 for id f03: name is reserved";
    let yaml = checkout("{name: app}", &waiting("ContainerCreating", ""))
        + &event("FailedCreatePodSandBox", "11:59:50", message);
    assert_cause(&yaml, "one", Cause::ContainerRuntimeUnavailable);
    assert_healthy(&yaml.replace("T11:30:00", "T11:59:00"));
}

#[test]
fn unsupported_user_namespace_is_named() {
    let message = "Failed to create pod sandbox: the file system does not support idmap mounts";
    let yaml = checkout("{name: app}", &waiting("ContainerCreating", ""))
        + &event("FailedCreatePodSandBox", "11:59:50", message);
    assert_cause(&yaml, "checkout", Cause::UnknownCause);
    let yaml = yaml.replace("nodeName: one", "nodeName: one, hostUsers: false");
    assert_says(
        &assert_cause(&yaml, "checkout", Cause::InvalidSecurityContext),
        &["Remove hostUsers"],
    );
}

#[test]
fn same_plugin_error_is_one_finding() {
    let error = "failed to setup network for sandbox: plugin failed (add): Unauthorized";
    let first = checkout("{name: app}", &waiting("ContainerCreating", ""))
        + &event("FailedCreatePodSandBox", "11:59:00", error);
    let second = first
        .replace("checkout", "cart")
        .replace("nodeName: one", "nodeName: two");
    assert_eq!(findings(&format!("{first}\n---\n{second}")).len(), 1);
    let other = second.replace("Unauthorized", "EOF");
    assert_eq!(findings(&format!("{first}\n---\n{other}")).len(), 2);
}
