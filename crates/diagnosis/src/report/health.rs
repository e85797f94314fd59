//! The health of each workload and node, as one diagnosis shows it.

use foldhash::HashMap;
use jiff::Timestamp;
use k8s_openapi::api::core::v1::Node;
use opsdeck_api::{
    dependency::Relation,
    workload::{MemoryUse, WorkloadHealth as Health},
};

use super::{Diagnosis, Finding, standing::unfinished_rollouts};
use crate::{
    facts::{
        Cluster, Index, Workload,
        limits::memory_of_pods,
        metadata::{label, name},
        node,
        pod::containers,
    },
    model::{Cause, Reason, ResourceRef, Severity, Signal},
    signals::MAX_SIGNAL_AGE,
};

/// The workloads by namespace and name, and the nodes by zone and name.
#[derive(Debug, Default)]
pub struct Census {
    pub workloads: Vec<Member>,
    pub nodes: Vec<Member>,
    /// The expiry of each certificate that has no renewal ahead.
    pub expiries: Vec<(Timestamp, ResourceRef)>,
}

/// A workload or a node.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Member {
    pub resource: ResourceRef,
    /// The namespace of a workload, or the zone of a node.
    pub group: String,
    /// The team. The diagnosis leaves it empty.
    pub owner: Option<String>,
    pub health: Health,
    /// Worst first.
    pub problems: Vec<Concern>,
    /// Ready and desired replicas. None for nodes, Jobs and CronJobs.
    pub replicas: Option<(i32, i32)>,
    /// The replicas that an unfinished rollout has updated.
    pub updated: Option<i32>,
    pub restarts: i32,
    pub memory: Option<MemoryUse>,
    /// The names of a workload's pods.
    pub pods: Vec<String>,
}

/// The effect of a finding on one object.
#[derive(Clone, Debug, PartialEq)]
pub struct Concern {
    pub health: Health,
    /// The object of the finding, which can be in any namespace.
    pub root: ResourceRef,
    pub cause: Cause,
    pub severity: Severity,
    pub title: String,
    /// The object calls the root, or the Service with its name.
    pub calls: bool,
}

pub fn census(cluster: &Cluster, diagnosis: &Diagnosis, now: Timestamp) -> Census {
    let index = Index::new(cluster, now);
    let (concerns, rollouts) = (concerns(&index, diagnosis), unfinished_rollouts(cluster));
    let member = |resource: ResourceRef, group: &str, otherwise| {
        let mut problems = concerns.get(&resource).cloned().unwrap_or_default();
        problems.sort_by_key(|it| it.health);
        let (health, group) = (problems.first().map_or(otherwise, |it| it.health), group.to_owned());
        Member {
            resource,
            group,
            health,
            problems,
            ..Member::default()
        }
    };
    let of_workload = |workload: &Workload<'_>| {
        let (resource, updated) = (&workload.resource, rollouts.get(&workload.resource).copied());
        let health = match workload.is_batch() || workload.has_all_replicas() {
            _ if updated.is_some() || diagnosis.starting.contains(resource) => Health::RollingOut,
            true => Health::Healthy,
            false => Health::Unknown,
        };
        let all = workload.pods.iter().flat_map(|pod| containers(pod));
        Member {
            replicas: (!workload.is_batch()).then_some((workload.ready, workload.desired)),
            updated,
            restarts: all.map(|it| it.status.restart_count).fold(0, i32::saturating_add),
            memory: memory(&index, workload),
            pods: workload.pods.iter().map(|pod| name(&pod.metadata).to_owned()).collect(),
            ..member(resource.clone(), &resource.namespace, health)
        }
    };
    let of_node = |node: &Node| {
        let (resource, zone) = (
            ResourceRef::of(node),
            label(&node.metadata, "topology.kubernetes.io/zone"),
        );
        let health = if node::is_ready(node) {
            Health::Healthy
        } else {
            Health::Unknown
        };
        Member {
            memory: latest(&index, &resource, Signal::MemoryRatio).map(|share| MemoryUse::new(share, 0)),
            ..member(resource, zone.unwrap_or_default(), health)
        }
    };
    let selected = index.workloads.iter().filter(|it| cluster.is_selected(&it.resource));
    let mut workloads = Vec::from_iter(selected.map(of_workload));
    let mut nodes = Vec::from_iter(cluster.nodes.iter().map(|node| of_node(node)));
    for members in [&mut workloads, &mut nodes] {
        members.sort_by(|a, b| a.order().cmp(&b.order()));
    }
    let expiries = cluster.dynamic_objects.iter().filter_map(|object| {
        let summary = object.summary();
        let links = summary.links.as_deref().filter(|it| it.renews <= Some(now))?;
        Some((links.expires?, object.resource()))
    });
    Census {
        workloads,
        nodes,
        expiries: expiries.filter(|it| cluster.is_selected(&it.1)).collect(),
    }
}

impl Member {
    pub fn order(&self) -> [&str; 3] {
        [&self.group, &self.resource.name, &self.resource.kind]
    }
}

fn concerns(index: &Index<'_>, diagnosis: &Diagnosis) -> HashMap<ResourceRef, Vec<Concern>> {
    let mut known = HashMap::<_, Vec<_>>::default();
    let mut add = |finding: &Finding, object: &ResourceRef, health| {
        let (root, cause, title) = (finding.resource.clone(), finding.cause, finding.title().to_owned());
        let mut called = index.needs(object, Relation::Calls).into_iter();
        let calls = called.any(|edge| edge.to.name == root.name && edge.to.namespace == root.namespace);
        (known.entry(object.clone()).or_default()).push(Concern {
            health,
            root,
            cause,
            severity: finding.severity,
            title,
            calls,
        });
    };
    for finding in diagnosis.findings.iter().filter(|it| it.is_relevant()) {
        add(finding, &finding.resource, Health::Failing);
        // Only the evidence names the workload that a selector misses.
        let facts = finding.evidence.iter().take(1);
        for missed in facts.filter(|_| finding.cause == Cause::ServiceSelectorMismatch) {
            add(finding, &missed.object, Health::Failing);
        }
        for object in index.with_backends(&finding.resource).iter().chain(&finding.affected) {
            add(finding, object, Health::Affected);
        }
    }
    for finding in diagnosis.unsettled.iter().filter(|it| it.is_relevant()) {
        let health = match finding.expected.map(|it| it.reason) {
            None | Some(Reason::Interrupted | Reason::Unconfirmed) => Health::Unknown,
            Some(Reason::SingleRun) => Health::Failing,
            Some(Reason::DependencyStarting) => Health::Affected,
            Some(_) => Health::RollingOut,
        };
        (finding.affected.iter().chain([&finding.resource])).for_each(|object| add(finding, object, health));
    }
    known
}

/// Returns None unless each running container has a limit, because the signal is their sum.
fn memory(index: &Index<'_>, workload: &Workload<'_>) -> Option<MemoryUse> {
    let used = latest(index, &workload.resource, Signal::MemoryBytes)?;
    let limits = memory_of_pods(workload)?;
    let highest = limits.iter().copied().fold(0.0, f64::max);
    Some(MemoryUse::new(used / limits.iter().sum::<f64>(), highest as i64))
}

fn latest(index: &Index<'_>, resource: &ResourceRef, signal: Signal) -> Option<f64> {
    let last = index.cluster.signals.get(resource, signal)?.last()?;
    (index.age(last.time) <= MAX_SIGNAL_AGE).then_some(last.value)
}
