//! A pool of nodes that has lost its capacity. The selectors that ask for it are still right.

use jiff::SignedDuration;
use k8s_openapi::api::core::v1::Pod;
use opsdeck_api::phrase;

use super::{Wave, group_by, is_known, name_of, positions, root_for};
use crate::{
    changes::releases::Release,
    facts::{
        Index,
        metadata::{created, label},
        pod::{is_active, newest, node_name},
    },
    graph::claims,
    model::{Cause, Fix, Infrastructure, ResourceRef, cause::dependencies::SCHEDULING, text::contains_any},
    roots::Root,
};

/// A pod that is this much younger than its workload replaces one that had a node.
const MIN_RUN_TIME: SignedDuration = SignedDuration::from_mins(1);
const OWN_RELEASE_LEAD: SignedDuration = SignedDuration::from_mins(15);
/// Parts of the labels that name a pool, or a way to buy machines.
const POOL_LABELS: &[&str] = &[
    "pool",
    "group",
    "capacity",
    "lifecycle",
    "spot",
    "preemptible",
    "priority",
];
/// Stands for the nodes of pods that ask for no pool.
const ANY_POOL: &str = "cluster";

pub(super) fn find(index: &Index<'_>, problems: &[(usize, &Root)]) -> Vec<Wave> {
    let mut waves = Vec::new();
    for (name, members) in group_by(problems, |problem| awaited_pool(index, problem)) {
        let mut root = root_for(index, Infrastructure::NodePool.named(&name), &members);
        // A pool belongs to no namespace.
        if !root.namespace.is_empty() {
            root = ResourceRef::shared_change(&root.namespace, &name);
        }
        if members.len() < 2 && !is_known(index, &root) {
            continue;
        }
        let fix = Fix::new(
            "Give the pool nodes: check the quota and the free capacity of the cloud, raise the pool's maximum, or \
             allow other machine types and zones. Keep the selectors of the workloads.",
        );
        waves.push(Wave {
            root,
            cause: Cause::NodeProvisioningFailed,
            title: Some("no capacity for waiting pods"),
            detail: match name.as_str() {
                ANY_POOL => "No node has room for the waiting pods, and the autoscaler adds none.".into(),
                _ => phrase!("The pool {name} has no node with room for the waiting pods."),
            },
            fix: fix.list("", &["nodes", "--show-labels"]),
            evidence: Vec::new(),
            members: positions(&members),
            keeps_parts: false,
        });
    }
    waves
}

/// Returns the pool for which a workload waits, unless it has changed what it asks for.
fn awaited_pool(index: &Index<'_>, problem: &Root) -> Option<String> {
    let is_provisioning = matches!(
        problem.cause,
        Cause::NodeProvisioningFailed | Cause::NodeProvisioningSlow
    );
    let is_shortage = matches!(
        problem.cause,
        Cause::InsufficientCPU | Cause::InsufficientMemory | Cause::InsufficientResource | Cause::TooManyPods
    );
    let is_mismatch = matches!(problem.cause, Cause::NodeSelectorMismatch | Cause::NodeAffinityMismatch);
    if !is_provisioning && !is_shortage && !is_mismatch {
        return None;
    }
    let workload = index.workload(&problem.resource)?;
    let pods = workload.pods.iter().copied();
    let pod = newest(pods.filter(|pod| is_active(pod) && node_name(pod).is_none()))?;
    let release = Release::before(index, workload, problem.start()?, OWN_RELEASE_LEAD);
    let has_grown = is_shortage && claims::changes_of(index, &problem.resource).any(|it| it.field == "spec.replicas");
    if has_grown || release.is_some_and(|it| it.changes_any(SCHEDULING)) {
        return None;
    }
    let ages = created(&pod.metadata).zip(workload.metadata.and_then(created));
    let has_run = index.cluster.past.served.contains_key(&problem.resource)
        || ages.is_some_and(|(pod, workload)| pod.duration_since(workload) >= MIN_RUN_TIME);
    if !has_run && !is_provisioning {
        return None;
    }

    let nodes = &index.cluster.nodes;
    let is_missing = |key: &str, value: &str| {
        !nodes.is_empty() && nodes.iter().all(|node| label(&node.metadata, key) != Some(value))
    };
    let names_pool = |key: &str| contains_any(&key.to_ascii_lowercase(), POOL_LABELS);
    let mut labels = required_labels(pod);
    labels.retain(|(key, value)| *key != "kubernetes.io/hostname" && (names_pool(key) || is_missing(key, value)));
    match labels.into_iter().min_by_key(|(key, value)| !is_missing(key, value)) {
        Some((key, "true" | "")) => Some(name_of(&[key.rsplit('/').next().unwrap_or(key)])),
        Some((_, value)) => Some(name_of(&[value])),
        None => is_provisioning.then(|| ANY_POOL.into()),
    }
}

/// Returns the labels that the selector and the node affinity of a pod ask for.
fn required_labels(pod: &Pod) -> Vec<(&str, &str)> {
    let Some(spec) = &pod.spec else { return Vec::new() };
    let selector = spec.node_selector.iter().flatten();
    let affinity = spec.affinity.iter().flat_map(|it| &it.node_affinity);
    let terms = affinity
        .flat_map(|it| &it.required_during_scheduling_ignored_during_execution)
        .flat_map(|it| &it.node_selector_terms);
    let rules = terms.flat_map(|term| term.match_expressions.iter().flatten());
    let rules = rules.filter(|rule| rule.operator == "In");
    let of_affinity = rules.filter_map(|rule| Some((&rule.key, rule.values.as_ref()?.first()?)));
    let all = selector.chain(of_affinity);
    all.map(|(key, value)| (key.as_str(), value.as_str())).collect()
}
