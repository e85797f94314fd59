//! The release of an agent that runs on each node, such as the network plugin. Workloads fail on
//! the nodes that it has reached, one node after the other, or on those where it fails.

use std::collections::{BTreeMap, BTreeSet};

use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::core::v1::Pod;
use opsdeck_api::{WorkloadKind, phrase};

use super::{Wave, failing, is_known, positions};
use crate::{
    changes::releases::Release,
    facts::{
        Index, Workload,
        metadata::created,
        pod::{is_ready, node_name, not_ready_since},
        pod_context::needs_check,
    },
    graph::errors::{has_own_error, is_host, logged_line, may_be_of_callee, ports},
    logs::{built_in::connection_fault, pattern::ConnectionFault, servers::tells_of_absence},
    model::{Cause, Change, Fix, ResourceRef, settings::words, text::has_any, time::TIME_TOLERANCE},
    roots::Root,
    rules::is_network_plugin,
};

const MAX_RELEASE_AGE: SignedDuration = SignedDuration::from_hours(24);
/// The pods of a node fail within this time after its agent was replaced.
const MAX_DELAY: SignedDuration = SignedDuration::from_mins(10);
/// A workload's own release within this time explains more than that of an agent.
const OWN_RELEASE_LEAD: SignedDuration = SignedDuration::from_mins(5);
/// Words in the names and images of agents that other pods need, unlike collectors of logs.
const ESSENTIAL: &str = "cni|net|network|networking|proxy|dns|csi|ztunnel|mesh";
/// An agent that other pods do not need is to blame only for this many workloads.
const MIN_BY_CHANCE: usize = 3;

struct Agent<'i, 'a> {
    workload: &'i Workload<'a>,
    /// None for an essential agent that fails without a known release.
    release: Option<Release>,
    /// The time at which each node has got the new version, or else has lost its agent.
    updated: BTreeMap<&'a str, Timestamp>,
    is_essential: bool,
    is_failing: bool,
}

pub(super) fn find(index: &Index<'_>, problems: &[(usize, &Root)]) -> Vec<Wave> {
    let mut candidates = problems.to_vec();
    candidates.retain(|(_, it)| may_be_cut_off(it));
    if candidates.is_empty() {
        return Vec::new();
    }
    let agents = index.workloads.iter();
    let mut agents: Vec<_> = agents.filter_map(|it| Agent::new(index, it, problems)).collect();
    agents.sort_by_key(|it| (!it.is_essential, !it.is_failing));
    let waves = agents.iter();
    waves.filter_map(|agent| agent.wave(index, &candidates)).collect()
}

fn may_be_cut_off(problem: &Root) -> bool {
    let is_of_node = matches!(problem.cause, Cause::VolumeMountFailed | Cause::NetworkLatency);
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

impl<'i, 'a> Agent<'i, 'a> {
    fn new(index: &Index<'_>, workload: &'i Workload<'a>, problems: &[(usize, &Root)]) -> Option<Self> {
        let resource = &workload.resource;
        // Any team can give its DaemonSet the name of a plugin, but not the network of the node.
        let is_privileged = resource.namespace.starts_with("kube-") || workload.spec()?.host_network == Some(true);
        if !WorkloadKind::runs_per_node(&resource.kind) || !is_privileged {
            return None;
        }
        let release = Release::before(index, workload, index.now, MAX_RELEASE_AGE);
        let own_problem = problems
            .iter()
            .find(|(_, it)| it.resource == *resource)
            .map(|(_, it)| it);
        let failing_since = own_problem.and_then(|it| index.cluster.past.start_of(resource, it.start()));
        let touched_at = |pod: &Pod| match &release {
            Some(release) => created(&pod.metadata).filter(|time| release.time.duration_since(*time) <= TIME_TOLERANCE),
            None if needs_check(index, pod) => failing_since,
            None => None,
        };
        let pods = workload.pods.iter();
        let updated = pods
            .filter_map(|&pod| Some((node_name(pod)?, touched_at(pod)?)))
            .collect();
        let program = workload
            .image()
            .and_then(|it| it.rsplit('/').next())
            .unwrap_or_default();
        let is_named = |name: &str| has_any(&words(name), ESSENTIAL);
        let is_essential = is_network_plugin(resource) || is_named(&resource.name) || is_named(program);
        let is_failing = own_problem.is_some();
        (release.is_some() || (is_essential && is_failing)).then_some(Self {
            workload,
            release,
            updated,
            is_essential,
            is_failing,
        })
    }

    fn wave(&self, index: &Index<'_>, candidates: &[(usize, &Root)]) -> Option<Wave> {
        let agent = &self.workload.resource;
        let is_proven = self.is_essential && (self.is_failing || is_known(index, agent));
        // One server has one name and one port. Clients that reach none have lost their network.
        let cut_off = || {
            let all = candidates.iter().map(|(_, it)| *it);
            all.filter(|it| self.is_essential && is_cut_off(index, it))
        };
        let unreached_ports: BTreeSet<u16> = cut_off().filter_map(|it| ports(it).next()).collect();
        let unreached: BTreeSet<_> = cut_off().flat_map(|it| &it.blames).filter(|it| !is_host(it)).collect();
        let are_servers_unrelated = unreached_ports.len() > 1 || unreached.len() > 1;
        let mut members = candidates.to_vec();
        members.retain(|(_, problem)| {
            let may_be_of_server = problem.blames.is_some() && !(are_servers_unrelated && is_cut_off(index, problem));
            let workloads = failing(index, problem);
            let explained = workloads
                .iter()
                .filter(|it| self.explains(index, problem, it, is_proven, may_be_of_server));
            problem.resource != *agent && explained.count() * 2 > workloads.len()
        });
        let count = members
            .iter()
            .flat_map(|(_, it)| failing(index, it))
            .collect::<BTreeSet<_>>()
            .len();
        let (reached, all) = (self.updated.len(), self.workload.pods.len());
        let is_enough = if self.is_essential {
            count > 1 || (count == 1 && is_proven)
        } else {
            count >= MIN_BY_CHANCE && reached < all
        };
        if !is_enough {
            return None;
        }
        let changes = self.release.iter().flat_map(|it| &it.changes);
        let detail = match changes.min_by_key(|change| !change.is_of_image()).map(Change::subject) {
            Some(subject) => phrase!(
                "A change of the {subject} of {agent} has reached {reached} of {all} nodes, and workloads fail only \
                 on these."
            ),
            None => phrase!("It fails on {reached} of {all} nodes, and workloads lose their connections there."),
        };
        let advice = match self.release {
            Some(_) => "Undo the release of the agent before it reaches further nodes.",
            None => "Find out why the agent fails on these nodes.",
        };
        Some(Wave {
            root: agent.clone(),
            cause: Cause::SharedChange,
            title: Some("workloads fail on its nodes"),
            detail,
            fix: Fix::new(advice).describe(agent),
            evidence: Vec::new(),
            members: positions(&members),
            keeps_parts: false,
        })
    }

    /// Returns whether the pods of a workload fail only where, and since, the agent was replaced.
    fn explains(
        &self,
        index: &Index<'_>,
        problem: &Root,
        workload: &ResourceRef,
        is_proven: bool,
        may_be_of_server: bool,
    ) -> bool {
        let Some(workload) = index.workload(workload) else {
            return false;
        };
        let start = problem.start().unwrap_or(index.now);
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
        let is_timely = |delay: &SignedDuration| *delay >= -TIME_TOLERANCE && (is_proven || *delay <= MAX_DELAY);
        // The outage of a server reaches its clients on all nodes.
        let works_elsewhere = scheduled().any(|pod| is_ready(pod) && updated_at(pod).is_none());
        let is_of_server = may_be_of_server && !(is_proven || (works_elsewhere && !workload.has_all_replicas()));
        (self.release.iter()).all(|it| it.time.duration_since(start) <= TIME_TOLERANCE)
            && delays.iter().any(is_timely)
            && !is_of_server
            && Release::before(index, workload, start, OWN_RELEASE_LEAD).is_none_or(|_| is_proven)
    }
}
