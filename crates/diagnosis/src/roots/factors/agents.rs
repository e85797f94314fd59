//! The release of an agent that runs on each node, such as the network plugin. Workloads fail on
//! the nodes that it has reached, one node after the other, or on those where it fails.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;
use opsdeck_api::{Phrase, WorkloadKind, phrase};

use super::{Context, Factor, Strength};
use crate::{
    changes::releases::Release,
    facts::{
        Index, Workload,
        lean::Pod,
        metadata::created,
        pod::{is_ready, node_name, not_ready_since},
        pod_context::needs_check,
    },
    graph::errors::{has_own_error, is_host, logged_line, may_be_of_callee, ports},
    logs::{built_in::connection_fault, pattern::ConnectionFault, programs::Role, servers::tells_of_absence},
    model::{
        Cause, Change, ResourceRef,
        time::{NEW_RELEASE_AGE, RELEASE_TIME, SAME_START, TIME_TOLERANCE},
    },
    roots::{Root, failure::Failure, identity::is_reported},
    rules::is_network_plugin,
};

pub(super) struct Agent {
    resource: ResourceRef,
    /// None for an essential agent that fails without a known release.
    released_at: Option<Timestamp>,
    /// The time at which each node has got the new version, or else has lost its agent.
    updated: BTreeMap<String, Timestamp>,
    strength: Strength,
    /// Other pods need the agent, and it fails or has an incident.
    is_suspect: bool,
    /// Other pods need the agent, and get no answer from different servers.
    cuts_off_pods: bool,
    detail: Phrase,
}

pub(crate) fn list(context: &Context<'_, '_>, failure: &Failure<'_>) -> Vec<Factor> {
    if !may_be_cut_off(failure) {
        return Vec::new();
    }
    let index = context.index;
    let agents = context.agents.get_or_init(|| {
        index
            .workloads
            .iter()
            .filter_map(|it| Agent::new(context, it))
            .collect()
    });
    let fitting = agents.iter().filter(|agent| {
        let workloads = failure.objects().iter().filter_map(|it| index.workload(it));
        let explained = workloads.filter(|it| agent.explains(index, failure, it));
        agent.resource != failure.resource && explained.count() * 2 > failure.objects().len()
    });
    fitting
        .map(|it| Factor::new(it.resource.clone(), it.strength).with_detail(it.detail.clone()))
        .collect()
}

fn may_be_cut_off(problem: &Root) -> bool {
    // Clients that get no answer try again, which looks like more traffic.
    let is_of_node = matches!(
        problem.cause,
        Cause::VolumeMountFailed | Cause::NetworkLatency | Cause::TrafficOverload
    );
    let has_lost_server = || !has_own_error(problem) || logged_line(problem).is_some_and(tells_of_absence);
    is_of_node || (may_be_of_callee(problem.cause) && has_lost_server())
}

/// Returns whether a workload finds no route, or gets no answer from a ready server.
fn is_cut_off(index: &Index<'_>, problem: &Root) -> bool {
    let Some(fault) = logged_line(problem).and_then(connection_fault) else {
        return false;
    };
    let backends = problem.blames.iter().flat_map(|it| index.with_backends(it));
    let servers: Vec<_> = backends.filter_map(|it| index.workload(&it)).collect();
    let are_ready = !servers.is_empty() && servers.iter().all(|it| it.is_running() && it.has_all_replicas());
    fault.is_of_network() || (fault == ConnectionFault::Timeout && are_ready)
}

/// One server has one name and one port. Clients that miss several have lost their network.
fn are_several_servers_silent(context: &Context<'_, '_>) -> bool {
    let cut_off = || {
        context
            .failures
            .iter()
            .filter(|it| may_be_cut_off(it) && is_cut_off(context.index, it))
    };
    let ports: BTreeSet<u16> = cut_off().filter_map(|it| ports(it).next()).collect();
    let servers: BTreeSet<_> = cut_off().flat_map(|it| &it.blames).filter(|it| !is_host(it)).collect();
    ports.len() > 1 || servers.len() > 1
}

impl Agent {
    fn new(context: &Context<'_, '_>, workload: &Workload<'_>) -> Option<Self> {
        let (index, resource) = (context.index, &workload.resource);
        // Any team can give its DaemonSet the name of a plugin, but not the network of the node.
        let is_privileged = resource.namespace.starts_with("kube-") || workload.spec()?.host_network == Some(true);
        if !WorkloadKind::runs_per_node(&resource.kind) || !is_privileged {
            return None;
        }
        let release = Release::before(index, workload, index.now, NEW_RELEASE_AGE);
        let failing_since = context
            .failures
            .iter()
            .find(|it| it.resource == *resource)
            .map(|it| it.start);
        let touched_at = |pod: &Pod| match &release {
            Some(release) => created(&pod.metadata).filter(|time| release.time.duration_since(*time) <= TIME_TOLERANCE),
            None if needs_check(index, pod) => failing_since,
            None => None,
        };
        let pods = workload.pods.iter();
        let updated: BTreeMap<_, _> = pods
            .filter_map(|&pod| Some((node_name(pod)?.to_owned(), touched_at(pod)?)))
            .collect();
        let program = workload
            .image()
            .and_then(|it| it.rsplit('/').next())
            .unwrap_or_default();
        let is_named = |name: &str| Role::EssentialAgent.is_named_in(name);
        let is_essential = is_network_plugin(resource) || is_named(&resource.name) || is_named(program);
        let (reached, all) = (updated.len(), workload.pods.len());
        let strength = match &release {
            _ if is_essential && failing_since.is_some() => Strength::Proven,
            Some(_) if is_essential => Strength::Specific,
            Some(_) if reached < all => Strength::Witness,
            _ => return None,
        };
        let changes = release.iter().flat_map(|it| &it.changes);
        let detail = match changes.min_by_key(|change| !change.is_of_image()).map(Change::subject) {
            Some(subject) => phrase!(
                "A change of the {subject} of {resource} has reached {reached} of {all} nodes, and workloads fail \
                 on these."
            ),
            None => phrase!("It fails on {reached} of {all} nodes, and workloads lose their connections there."),
        };
        Some(Self {
            resource: resource.clone(),
            released_at: release.map(|it| it.time),
            updated,
            strength,
            is_suspect: is_essential && (failing_since.is_some() || is_reported(index, resource)),
            cuts_off_pods: is_essential && are_several_servers_silent(context),
            detail,
        })
    }

    /// Returns whether the pods of a workload fail only where, and since, the agent was replaced.
    fn explains(&self, index: &Index<'_>, failure: &Failure<'_>, workload: &Workload<'_>) -> bool {
        let start = failure.latest_start;
        if self
            .released_at
            .is_some_and(|time| time.duration_since(start) > TIME_TOLERANCE)
        {
            return false;
        }
        let updated_at = |pod| self.updated.get(node_name(pod)?).copied();
        let scheduled = || workload.pods.iter().copied().filter(|pod| node_name(pod).is_some());
        let mut pods: Vec<_> = scheduled().filter(|pod| needs_check(index, pod)).collect();
        // Pods without a probe stay ready.
        if pods.is_empty() {
            pods = scheduled().filter(|pod| updated_at(*pod).is_some()).collect();
        }
        let mut delays = Vec::new();
        for pod in pods {
            let Some(time) = updated_at(pod) else { return false };
            let unready_since = if is_ready(pod) { None } else { not_ready_since(pod) };
            delays.push(unready_since.unwrap_or(start).duration_since(time));
        }
        delays.retain(|delay| *delay >= -TIME_TOLERANCE);
        if self.is_suspect {
            return !delays.is_empty();
        }
        // The outage of a server reaches its clients on all nodes.
        let works_elsewhere =
            !workload.has_all_replicas() && scheduled().any(|pod| is_ready(pod) && updated_at(pod).is_none());
        delays.iter().any(|delay| *delay <= RELEASE_TIME)
            && (failure.blames.is_none() || works_elsewhere || (self.cuts_off_pods && is_cut_off(index, failure)))
            && Release::before(index, workload, start, SAME_START).is_none()
    }
}
