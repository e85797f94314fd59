//! Sets of nodes: zones, pools, and the nodes that have just joined.

use jiff::Timestamp;
use opsdeck_api::{Phrase, phrase};

use super::{Context, Factor, Strength};
use crate::{
    changes::releases::{Release, fails_after_own_change},
    expected::HEARTBEAT_SPREAD,
    facts::{
        Index,
        lean::Pod,
        metadata::{created, label, name},
        node,
        pod::{is_active, is_ready, newest, node_name},
    },
    graph::{Relation, claims, errors::may_be_of_callee},
    logs::built_in::connection_fault,
    model::{
        Cause, Expectation, Infrastructure, Reason, ResourceRef,
        cause::dependencies::SCHEDULING,
        text::contains_any,
        time::{EFFECT_TIME, WORKING_TIME},
    },
    roots::{
        Root,
        failure::Failure,
        groups::{Group, Member},
        identity::name_of,
    },
    rules::dns,
};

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

/// Returns the zone and the pool of a node that is not ready.
pub(crate) fn zone_and_pool(context: &Context<'_, '_>, failure: &Failure<'_>) -> Vec<Factor> {
    let (index, object) = (context.index, &failure.resource);
    let is_planned = failure.expected.is_some_and(|it| it.reason == Reason::Maintenance);
    if object.kind != "Node" || is_planned || index.node(&object.name).is_none_or(node::is_ready) {
        return Vec::new();
    }
    let edges = index.needs(object, Relation::BelongsTo).into_iter();
    edges.map(|edge| Factor::new(edge.to, Strength::Witness)).collect()
}

pub(crate) fn ready_nodes(context: &Context<'_, '_>, members: &[Member<'_>], _: Timestamp) -> Vec<ResourceRef> {
    let index = context.index;
    let all = members
        .iter()
        .take(1)
        .flat_map(|it| index.users(&it.factor.object, Relation::BelongsTo));
    all.filter(|it| index.node(&it.name).is_some_and(node::is_ready))
        .cloned()
        .collect()
}

pub(crate) fn describe_group(context: &Context<'_, '_>, group: &Group<'_>) -> Phrase {
    let (count, name) = (group.size(), &group.root.name);
    let all = context.index.users(&group.root, Relation::BelongsTo).len();
    phrase!("{count} of the {all} nodes in {name} are not ready.")
}

pub(crate) fn is_lost_zone(group: &Group<'_>) -> bool {
    Infrastructure::of(&group.root) == Some(Infrastructure::Zone) && group.witnesses.most_fail()
}

/// Takes from the nodes of a zone or a pool the reason for which all may be gone. Spot nodes are
/// often reclaimed together, and the nodes of a new pool join together.
pub(crate) fn take_expectation(index: &Index<'_>, root: &Root, nodes: &mut [Root]) -> Option<Expectation> {
    if root.cause != Cause::NodeGroupUnavailable {
        return None;
    }
    let reasons = nodes
        .iter_mut()
        .map(|node| node.expected.take().filter(|it| it.reason != Reason::Unconfirmed));
    let planned = reasons.min_by_key(|reason| reason.map(|it| it.until)).flatten();
    let mut workloads = nodes
        .iter()
        .flat_map(|it| &it.affected)
        .filter_map(|it| index.workload(it));
    if planned.is_none() || workloads.any(|it| it.is_running() && it.desired > 1 && it.ready == 0) {
        return Some(Reason::Unconfirmed.lasts(root.since?, HEARTBEAT_SPREAD));
    }
    planned
}

/// Returns the nodes that have just joined, if only the pods on them reach no server.
pub(crate) fn new_nodes(context: &Context<'_, '_>, failure: &Failure<'_>) -> Vec<Factor> {
    let index = context.index;
    let Some(node) = new_node_of(index, failure) else {
        return Vec::new();
    };
    let cut_off = context.cut_off_on_old_nodes.get_or_init(|| {
        let on_old_nodes = context.failures.iter().filter(|it| new_node_of(index, it).is_none());
        let unanswered = on_old_nodes.filter(|it| gets_no_answer(index, it));
        unanswered.map(|it| it.position).collect()
    });
    // A server that the pods on older nodes do not reach either is to blame itself.
    let fails_on_old_nodes = |other: &Failure<'_>| {
        let has_same_server =
            other.cause == Cause::DNSResolutionFailed || (other.blames.is_some() && other.blames == failure.blames);
        has_same_server && cut_off.contains(&other.position)
    };
    if !gets_no_answer(index, failure) || context.others(failure).any(fails_on_old_nodes) {
        return Vec::new();
    }
    let detail = phrase!("Workloads get no answer from their servers since they run on new nodes, such as {node}.");
    vec![Factor::new(ResourceRef::shared_change("", "new-nodes"), Strength::Witness).with_detail(detail)]
}

/// Returns whether lookups or connections get no answer, although the server is ready.
fn gets_no_answer(index: &Index<'_>, failure: &Failure<'_>) -> bool {
    let is_silent =
        |error: &String| dns::tells_of_lookup(error) || connection_fault(error).is_some_and(|it| it.is_of_network());
    let is_of_dns = failure.cause == Cause::DNSResolutionFailed && dns::is_server(index, &failure.resource);
    let servers = failure.blames.iter().cloned().chain([dns::reference(index)]);
    let backends: Vec<_> = servers.flat_map(|it| index.with_backends(&it)).collect();
    let are_ready = backends
        .iter()
        .filter_map(|it| index.workload(it))
        .all(|it| it.is_running() && it.has_all_replicas());
    let is_unanswered = || is_of_dns || failure.errors.iter().any(is_silent);
    may_be_of_callee(failure.cause) && are_ready && is_unanswered()
}

/// Returns one of the nodes, if unchanged workloads fail only on nodes that joined just before.
fn new_node_of(index: &Index<'_>, failure: &Failure<'_>) -> Option<String> {
    let is_new = |name: &str| {
        let joined_at = index.node(name).and_then(|it| created(&it.metadata));
        joined_at.is_some_and(|time| failure.start.duration_since(time) <= EFFECT_TIME)
    };
    let mut example = None;
    for object in failure.objects() {
        let workload = index.workload(object).filter(|it| !it.is_batch())?;
        let failing = workload.pods.iter().filter(|pod| is_active(pod) && !is_ready(pod));
        let nodes = failing.filter_map(|pod| node_name(pod));
        if !nodes.clone().all(is_new) || fails_after_own_change(index, object, failure.start) {
            return None;
        }
        example = Some(nodes.min()?);
    }
    let has_old_nodes = index.cluster.nodes.iter().any(|it| !is_new(name(&it.metadata)));
    has_old_nodes.then_some(example?.into())
}

/// Returns the pool in which a workload finds no room.
pub(crate) fn awaited_pool(context: &Context<'_, '_>, failure: &Failure<'_>) -> Vec<Factor> {
    let Some(name) = pool_name(context.index, failure) else {
        return Vec::new();
    };
    let detail = match name.as_str() {
        ANY_POOL => "No node has room for the waiting pods, and the autoscaler adds none.".into(),
        _ => phrase!("The pool {name} has no node with room for the waiting pods."),
    };
    vec![Factor::new(Infrastructure::NodePool.named(&name), Strength::Witness).with_detail(detail)]
}

/// Returns the pool for which a workload waits, unless it has changed what it asks for.
fn pool_name(index: &Index<'_>, problem: &Root) -> Option<String> {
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
    let release = Release::before(index, workload, problem.start()?, EFFECT_TIME);
    let has_grown = is_shortage && claims::changes_of(index, &problem.resource).any(|it| it.field == "spec.replicas");
    if has_grown || release.is_some_and(|it| it.changes_any(SCHEDULING)) {
        return None;
    }
    let ages = created(&pod.metadata).zip(workload.metadata.and_then(created));
    let has_run = index.cluster.past.served.contains_key(&problem.resource)
        || ages.is_some_and(|(pod, workload)| pod.duration_since(workload) >= WORKING_TIME);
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
