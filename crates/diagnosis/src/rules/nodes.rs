//! Nodes that do not work.

mod common;
mod cordon;
mod disk;
mod plugin;
mod sandbox;

use k8s_openapi::api::core::v1::{Node, NodeCondition};
use opsdeck_api::{WorkloadKind, phrase};

pub(crate) use self::plugin::is_plugin as is_network_plugin;
pub(super) use self::{
    common::join_common_faults, cordon::blame_cordoned_node, disk::blame_failed_disk, plugin::blame_network_plugin,
    sandbox::check as check_sandbox,
};
use super::{dns, explanation::list, logs, waiting};
use crate::{
    facts::{
        Index, PodContext, Workload,
        lean::Pod,
        metadata::{created, name, namespace},
        node::{MAX_REMOVAL_TIME, NO_NETWORK, START_TIME, condition, is_being_removed, is_cordoned, is_ready, is_spot},
        pod::{containers, is_active, is_ready as is_pod_ready, node_name, not_ready_since},
        pod_context::needs_check,
    },
    graph::hosts,
    model::{Cause, Evidence, Fix, ResourceRef, Severity, Symptom, Verb, symptom::MIN_CONFIDENCE},
};

/// Conditions for which True is bad. Other types can come from add-ons, with any meaning.
const PROBLEMS: &[(&str, Cause)] = &[
    ("MemoryPressure", Cause::NodeMemoryPressure),
    ("DiskPressure", Cause::NodeDiskPressure),
    ("PIDPressure", Cause::NodePIDPressure),
    ("NetworkUnavailable", Cause::NodeNetworkUnavailable),
];

/// Conditions that agents on the nodes report, with the status that stands for a problem: the
/// node-problem-detector, which GKE and AKS install, and the monitoring agent of EKS.
const AGENT_PROBLEMS: &[(&str, &str, Cause)] = &[
    ("FrequentUnregisterNetDevice", "True", Cause::NodeNetworkDegraded),
    ("NetworkingReady", "False", Cause::NodeNetworkDegraded),
    ("FrequentContainerdRestart", "True", Cause::ContainerRuntimeUnavailable),
    ("ContainerRuntimeReady", "False", Cause::ContainerRuntimeUnavailable),
    ("FrequentKubeletRestart", "True", Cause::KubeletUnavailable),
    ("KernelDeadlock", "True", Cause::KubeletUnavailable),
    ("FrequentDockerRestart", "True", Cause::ContainerRuntimeUnavailable),
    ("ContainerRuntimeUnhealthy", "True", Cause::ContainerRuntimeUnavailable),
    ("ContainerRuntimeProblem", "True", Cause::ContainerRuntimeUnavailable),
    ("KubeletUnhealthy", "True", Cause::KubeletUnavailable),
    ("KubeletProblem", "True", Cause::KubeletUnavailable),
    ("ReadonlyFilesystem", "True", Cause::NodeDegraded),
    ("FilesystemCorruptionProblem", "True", Cause::NodeDegraded),
    ("CorruptDockerOverlay2", "True", Cause::NodeDegraded),
    ("KernelReady", "False", Cause::NodeDegraded),
    ("StorageReady", "False", Cause::NodeDegraded),
    ("AcceleratedHardwareReady", "False", Cause::NodeDegraded),
];

/// Texts of the kubelet about a node that is not ready, and the cause that each one stands for. The
/// first match wins.
const NOT_READY_MESSAGES: &[(&str, Cause)] = &[
    ("container runtime is down", Cause::ContainerRuntimeUnavailable),
    ("container runtime status check", Cause::ContainerRuntimeUnavailable),
    ("PLEG is not healthy", Cause::ContainerRuntimeUnavailable),
    (NO_NETWORK, Cause::NodeNetworkUnavailable),
];

const RESTART_RUNTIME: &str = "Restart the container runtime of the node, for example containerd.";
const FREE_DISK: &str =
    "Remove unused images from the node, or enlarge its disk. Deleting other files can lose the data of local volumes.";
const CHECK_NETWORK: &str = "Check the pod of the network plugin on the node.";

pub(crate) fn check(index: &Index<'_>) -> Vec<Symptom> {
    let nodes = index.cluster.nodes.iter();
    let mut symptoms: Vec<Symptom> = nodes.filter_map(|node| check_node(index, node)).collect();
    symptoms.extend(check_kube_proxy(index));
    symptoms
}

fn check_node(index: &Index<'_>, node: &Node) -> Option<Symptom> {
    if is_being_removed(node) {
        return check_removal(index, node);
    }
    let problem = || {
        PROBLEMS.iter().find_map(|(type_, cause)| {
            let condition = condition(node, type_).filter(|condition| condition.status == "True")?;
            Some((*cause, condition))
        })
    };
    let (cause, condition) = match condition(node, "Ready").filter(|ready| ready.status != "True") {
        Some(ready) if is_starting(index, node, ready) => return None,
        Some(ready) => (not_ready_cause(ready), ready),
        None => match problem() {
            Some(problem) => problem,
            None => return check_agents(node),
        },
    };
    let node_name = name(&node.metadata);
    let affected: Vec<ResourceRef> = workloads_on(index, node).collect();
    let (severity, detail, fix) = match cause {
        Cause::KubeletUnavailable if condition.status == "False" => (
            Severity::Critical,
            "The kubelet reports that the node cannot run pods.",
            "Read the condition of the node, and the log of its kubelet.",
        ),
        Cause::KubeletUnavailable if is_spot(node) => (
            Severity::Critical,
            "The spot node does not report its state. The cloud has probably taken it back.",
            "If the machine is gone, delete the node, so that its pods are replaced at once.",
        ),
        Cause::KubeletUnavailable => (
            Severity::Critical,
            "The kubelet does not report the state of the node.",
            "Check that the machine runs and has a network connection, then restart its kubelet.",
        ),
        Cause::ContainerRuntimeUnavailable => (
            Severity::Critical,
            "The container runtime of the node does not respond.",
            RESTART_RUNTIME,
        ),
        Cause::NodeNetworkUnavailable => (
            Severity::Critical,
            "The pod network of the node does not work.",
            CHECK_NETWORK,
        ),
        Cause::NodeDiskPressure => (
            Severity::High,
            "The disk of the node is almost full. The node stops pods to free space.",
            FREE_DISK,
        ),
        Cause::NodePIDPressure => (
            Severity::High,
            "The node has almost no free process IDs. It stops pods to free some.",
            "Find the pod that starts too many processes, and restart it.",
        ),
        _ => (
            Severity::High,
            "The memory of the node is almost used up. The node stops pods to free some.",
            "Move pods to other nodes, or lower their memory use.",
        ),
    };
    // The failure of a drained node affects no application.
    let is_drained = is_cordoned(node) && affected.iter().all(belongs_to_node);
    let severity = match is_drained {
        true => Severity::Medium,
        false if is_ready(node) || is_service_lost(index, &affected) => severity,
        false => Severity::High,
    };
    let mut lost = affected.clone();
    lost.retain(|it| index.workload(it).is_some_and(|it| it.severity() == Severity::Critical));
    let detail = if is_spot(node) && !is_ready(node) && !lost.is_empty() {
        phrase!("{detail:tr} It had the last replica of {}.", list(&lost))
    } else {
        detail.into()
    };
    Some(
        Symptom::new(cause, ResourceRef::of(node), severity, detail)
            .since(condition.last_transition_time.as_ref().map(|time| time.0))
            .evidence([evidence(node, condition)])
            .affects(affected)
            .fix(Fix::new(fix).command(Verb::Describe.with(&["node", node_name]))),
    )
}

/// Returns whether a node that is not ready leaves an application without a replica, or may do so.
fn is_service_lost(index: &Index<'_>, affected: &[ResourceRef]) -> bool {
    let workloads = affected.iter().filter_map(|resource| index.workload(resource));
    let mut applications = workloads.filter(|it| !belongs_to_node(&it.resource) || !it.services.is_empty());
    applications.any(|it| it.severity() == Severity::Critical)
        || !index.cluster.pods.is_known()
        || !index.cluster.nodes.iter().any(|node| is_ready(node))
}

/// Reports problems of a node that still runs pods.
fn check_agents(node: &Node) -> Option<Symptom> {
    AGENT_PROBLEMS.iter().find_map(|(type_, status, cause)| {
        let condition = condition(node, type_).filter(|condition| condition.status == *status)?;
        let message = condition.message.as_deref().unwrap_or_default();
        let detail = phrase!("An agent on the node reports the condition {type_}={status}.");
        let resource = ResourceRef::of(node);
        let fix = Fix::new("Drain the node, then restart or replace it.").describe(&resource);
        let symptom = Symptom::new(*cause, resource, Severity::Medium, detail)
            .since(condition.last_transition_time.as_ref().map(|time| time.0))
            .evidence([Evidence::status(ResourceRef::of(node), message)]);
        Some(symptom.fix(fix))
    })
}

/// Reports a node that has stopped while it was removed, and that does not leave the cluster.
fn check_removal(index: &Index<'_>, node: &Node) -> Option<Symptom> {
    let ready = condition(node, "Ready").filter(|ready| ready.status != "True")?;
    let affected: Vec<ResourceRef> = workloads_on(index, node).collect();
    let applications = affected.iter().filter(|workload| !belongs_to_node(workload));
    let worst = applications
        .filter_map(|resource| Some(index.workload(resource)?.severity()))
        .max();
    let limit = if worst.is_some() {
        waiting::START_TIME
    } else {
        MAX_REMOVAL_TIME
    };
    let since = ready.last_transition_time.as_ref().map(|time| time.0);
    if since.is_some_and(|since| index.age(since) < limit) {
        return None;
    }
    let node_name = name(&node.metadata);
    let detail = "The node is being removed, but it has stopped before its pods were gone. Pods with a fixed name or \
                  a volume are not replaced until then.";
    let fix = Fix::new("Make sure that the machine is off. Then mark the node as out of service to release its pods.")
        .command(Verb::Taint.with(&[
            "node",
            node_name,
            "node.kubernetes.io/out-of-service=nodeshutdown:NoExecute",
        ]));
    let severity = worst.unwrap_or(Severity::Medium);
    let symptom = Symptom::new(not_ready_cause(ready), ResourceRef::of(node), severity, detail);
    Some(
        symptom
            .since(since)
            .evidence([evidence(node, ready)])
            .affects(affected)
            .fix(fix),
    )
}

/// Returns whether a workload is a DaemonSet or a single pod, which stay on a drained node.
fn belongs_to_node(workload: &ResourceRef) -> bool {
    WorkloadKind::runs_per_node(&workload.kind) || workload.kind == "Pod"
}

fn evidence(node: &Node, condition: &NodeCondition) -> Evidence {
    let reason = condition.reason.as_deref().unwrap_or_default();
    let message = condition.message.as_deref().unwrap_or_default();
    let source = phrase!("condition {} of the node", condition.type_);
    Evidence::status(ResourceRef::of(node), format!("{reason}: {message}")).named(source)
}

/// Returns whether the kubelet of a new node reports that parts of it do not run yet.
fn is_starting(index: &Index<'_>, node: &Node, ready: &NodeCondition) -> bool {
    ready.status == "False" && created(&node.metadata).is_some_and(|time| index.age(time) < START_TIME)
}

fn not_ready_cause(ready: &NodeCondition) -> Cause {
    // Without reports of the kubelet, the status is unknown.
    let message = ready.message.as_deref().filter(|_| ready.status == "False");
    let message = message.unwrap_or_default();
    let known = NOT_READY_MESSAGES.iter().find(|(text, _)| message.contains(text));
    known.map_or(Cause::KubeletUnavailable, |(_, cause)| *cause)
}

/// Returns the workloads that miss replicas because of the node.
fn workloads_on<'i>(index: &'i Index<'_>, node: &'i Node) -> impl Iterator<Item = ResourceRef> + 'i {
    let is_broken =
        move |pod: &Pod| node_name(pod) == Some(name(&node.metadata)) && !(is_ready(node) && is_pod_ready(pod));
    index
        .workloads
        .iter()
        .filter(move |workload| workload.ready < workload.desired && workload.pods.iter().any(|pod| is_broken(pod)))
        .map(|workload| workload.resource.clone())
}

/// Finds nodes where kube-proxy does not run.
///
/// Clusters without kube-proxy are fine, because some network plugins replace it.
fn check_kube_proxy(index: &Index<'_>) -> Vec<Symptom> {
    let workloads = index.workloads_in("kube-system");
    let pods = workloads.flat_map(|workload| workload.pods.iter().map(move |pod| (workload, *pod)));
    let broken = pods.filter(|(_, pod)| is_active(pod) && !is_pod_ready(pod));
    broken
        .filter_map(|(workload, pod)| {
            let container = containers(pod).find(|container| container.status.name == "kube-proxy")?;
            let node = index.node(node_name(pod)?).filter(|node| is_ready(node))?;
            let pod_name = name(&pod.metadata);
            let detail = "kube-proxy does not run on the node. Its pods do not notice changes of Services.";
            let logs = Verb::Logs.within(namespace(&pod.metadata), &[pod_name, "--previous"]);
            let line = logs::deciding_line(index, &container);
            let context = PodContext { index, workload, pod };
            let known = line
                .as_ref()
                .and_then(|line| logs::fix_for_line(&context, &container, &line.text));
            let fix = known.unwrap_or_else(|| Fix::default().command(logs));
            let symptom = Symptom::new(
                Cause::KubeProxyUnavailable,
                ResourceRef::of(node),
                Severity::High,
                detail,
            )
            .since(not_ready_since(pod))
            .evidence(line)
            .affects([workload.resource.clone()])
            .fix(fix);
            Some(symptom.consequence_of([workload.resource.clone()]))
        })
        .collect()
}

/// Makes kube-proxy the cause of workloads that get no connection, and fail only where it does.
pub(super) fn blame_kube_proxy(index: &Index<'_>, symptoms: &mut [Symptom]) {
    // With less confidence, the symptom is a guess from the errors of clients.
    let broken = symptoms
        .iter()
        .filter(|symptom| symptom.cause == Cause::KubeProxyUnavailable && symptom.confidence > MIN_CONFIDENCE);
    let nodes: Vec<ResourceRef> = broken.map(|symptom| symptom.resource.clone()).collect();
    if nodes.is_empty() {
        return;
    }
    adopt_advice_on_pods(index, symptoms);
    for symptom in symptoms.iter_mut().filter(|symptom| !symptom.cause.is_root()) {
        let is_cut_off = |workload: &&Workload<'_>| {
            let mut quotes = symptom.evidence.iter().filter(|quote| quote.is_from_log());
            quotes.any(|quote| {
                let target = hosts::look_up(index, workload, &quote.text);
                // kube-proxy serves only the addresses of Services.
                let is_direct = target.is_some_and(|target| target.service().is_none());
                !is_direct && dns::is_unanswered(&quote.text)
            })
        };
        let Some(workload) = index.workload(&symptom.resource).filter(is_cut_off) else {
            continue;
        };
        let failing = workload.pods.iter().filter(|pod| needs_check(index, pod));
        let causes = failing.map(|pod| {
            nodes
                .iter()
                .find(|node| node_name(pod) == Some(node.name.as_str()))
                .cloned()
        });
        symptom
            .consequence_of
            .extend(causes.collect::<Option<Vec<_>>>().unwrap_or_default());
    }
}

/// Gives each node without advice the evidence and the advice of the failing pod that explains it.
fn adopt_advice_on_pods(index: &Index<'_>, symptoms: &mut [Symptom]) {
    for position in 0..symptoms.len() {
        let node = &symptoms[position];
        if node.resource.kind != "Node" || node.fix.as_ref().is_some_and(|fix| !fix.text.is_empty()) {
            continue;
        }
        let agents = node.consequence_of.iter().filter_map(|it| index.workload(it));
        let pods = agents
            .flat_map(|it| &it.pods)
            .filter(|pod| node_name(pod) == Some(&node.resource.name));
        let pods: Vec<_> = pods.map(|pod| ResourceRef::of(*pod)).collect();
        let is_of_pod =
            |it: &&Symptom| it.resource != node.resource && it.evidence.iter().any(|fact| pods.contains(&fact.object));
        let Some(of_pod) = symptoms.iter().find(is_of_pod).cloned() else {
            continue;
        };
        let node = &mut symptoms[position];
        if node.evidence.is_empty() {
            node.evidence = of_pod.evidence;
        }
        // A change of the pods is proposed for their workload.
        if let Some(fix) = of_pod.fix.filter(|fix| fix.remedies.is_empty()) {
            node.fix = Some(fix);
        }
    }
}
