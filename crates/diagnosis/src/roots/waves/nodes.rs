//! Nodes that have just joined and are ready, while the pods on them reach no server.

use std::collections::BTreeSet;

use jiff::SignedDuration;
use opsdeck_api::phrase;

use super::{Wave, failing, is_known, positions, root_for};
use crate::{
    changes::releases::fails_after_own_change,
    facts::{
        Index, Workload,
        metadata::created,
        pod::{is_active, is_ready, node_name},
    },
    graph::errors::{may_be_of_callee, recent_errors},
    logs::built_in::connection_fault,
    model::{Cause, Fix, ResourceRef},
    roots::Root,
    rules::dns,
};

/// The first pods of a node fail within this time after it has joined.
const MAX_DELAY: SignedDuration = SignedDuration::from_mins(15);
const NAME: &str = "new-nodes";

pub(super) fn find(index: &Index<'_>, problems: &[(usize, &Root)]) -> Vec<Wave> {
    let mut cut_off = problems.to_vec();
    cut_off.retain(|(_, it)| gets_no_answer(index, it));
    let (members, others): (Vec<_>, Vec<_>) = cut_off.into_iter().partition(|(_, it)| is_on_new_nodes(index, it));
    let workloads: BTreeSet<_> = members.iter().flat_map(|(_, it)| failing(index, it)).collect();
    let root = root_for(index, ResourceRef::shared_change("", NAME), &members);
    // A server that the pods on older nodes do not reach either is to blame itself.
    let has_other_victims = others.iter().any(|(_, other)| {
        let is_of_dns = other.cause == Cause::DNSResolutionFailed;
        is_of_dns || (other.blames.is_some() && members.iter().any(|(_, it)| it.blames == other.blames))
    });
    let is_enough = workloads.len() > 1 || (workloads.len() == 1 && is_known(index, &root));
    if !is_enough || has_other_victims {
        return Vec::new();
    }

    let all = workloads.iter().filter_map(|it| index.workload(it));
    let nodes: BTreeSet<&str> = all.flat_map(failing_nodes).collect();
    let fix = Fix::new(
        "Stop replacing nodes. Compare the subnet, the firewall rules and the image of the new ones with the old ones.",
    );
    vec![Wave {
        root,
        cause: Cause::SharedChange,
        title: Some("pods on new nodes reach no server"),
        detail: phrase!(
            "Workloads get no answer from their servers since they run on new nodes, such as {}.",
            nodes.first().unwrap_or(&"")
        ),
        fix: fix.list("", &["nodes", "-o", "wide"]),
        evidence: Vec::new(),
        members: positions(&members),
        keeps_parts: false,
    }]
}

/// Returns whether lookups or connections get no answer, although the server is ready.
fn gets_no_answer(index: &Index<'_>, problem: &Root) -> bool {
    let is_silent =
        |error: &String| dns::tells_of_lookup(error) || connection_fault(error).is_some_and(|it| it.is_of_network());
    let is_of_dns = problem.cause == Cause::DNSResolutionFailed && dns::is_server(index, &problem.resource);
    let servers = problem.blames.iter().cloned().chain([dns::reference(index)]);
    let backends: Vec<_> = servers.flat_map(|it| index.with_backends(&it)).collect();
    let are_ready = backends
        .iter()
        .filter_map(|it| index.workload(it))
        .all(|it| it.is_running() && it.has_all_replicas());
    let is_unanswered = || is_of_dns || recent_errors(index, problem).iter().any(is_silent);
    may_be_of_callee(problem.cause) && are_ready && is_unanswered()
}

/// Returns whether unchanged workloads fail only on nodes that have joined just before.
fn is_on_new_nodes(index: &Index<'_>, problem: &Root) -> bool {
    let Some(start) = index.cluster.past.start_of(&problem.resource, problem.start()) else {
        return false;
    };
    let is_new = |name: &str| {
        let joined_at = index.node(name).and_then(|it| created(&it.metadata));
        joined_at.is_some_and(|time| start.duration_since(time) <= MAX_DELAY)
    };
    let mut all = index.cluster.nodes.iter();
    let has_old_nodes = all.any(|it| !is_new(it.metadata.name.as_deref().unwrap_or_default()));
    let mut workloads = failing(index, problem).into_iter().filter_map(|it| index.workload(it));
    has_old_nodes
        && workloads.all(|it| {
            let nodes = failing_nodes(it);
            !nodes.is_empty()
                && nodes.into_iter().all(is_new)
                && !it.is_batch()
                && !fails_after_own_change(index, &it.resource, start)
        })
}

fn failing_nodes<'a>(workload: &Workload<'a>) -> Vec<&'a str> {
    let failing = workload.pods.iter().filter(|pod| is_active(pod) && !is_ready(pod));
    failing.filter_map(|pod| node_name(pod)).collect()
}
