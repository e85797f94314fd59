//! Tells of each workload, and of the objects that belong to it, whether its present state works.

use foldhash::{HashMap, HashSet};
use jiff::{SignedDuration, Timestamp};

use super::Diagnosis;
use crate::{
    facts::{
        Cluster, Workload,
        config::config_maps,
        metadata::{self, namespace},
        pod::{containers, is_ready, phase},
        selection::select_workloads,
        selector,
        workload::workloads,
    },
    graph::ingress_backends,
    model::ResourceRef,
};

/// A problem that begins this close to a change in its namespace can be a result of the change.
const SUSPICION_TIME: SignedDuration = SignedDuration::from_mins(5);

/// The state of the workloads that an object belongs to. The worst one counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Standing {
    Healthy,
    /// Pods are starting, or none has started with the present state.
    Unproven,
    Failing,
}

/// The standing of all objects after one diagnosis.
#[derive(Debug, Default)]
pub struct Standings {
    /// Each object has the last start of a container that works with it.
    objects: HashMap<ResourceRef, (Standing, Option<Timestamp>)>,
    with_findings: HashSet<ResourceRef>,
    /// The starts of the problems of each namespace.
    onsets: HashMap<String, Vec<Timestamp>>,
}

impl Standings {
    pub fn new(cluster: &Cluster, diagnosis: &Diagnosis) -> Self {
        let mut standings = Self::default();
        let findings = diagnosis.findings.iter().chain(&diagnosis.unsettled);
        for finding in findings.filter(|finding| finding.is_relevant()) {
            let objects = finding.affected.iter().chain([&finding.resource]);
            standings.with_findings.extend(objects.cloned());
            let onsets = standings.onsets.entry(finding.resource.namespace.clone());
            onsets.or_default().extend(finding.since);
        }
        standings.add_workloads(cluster);
        for ingress in cluster.ingresses.iter() {
            for service in ingress_backends(ingress) {
                standings.inherit(ResourceRef::of(&**ingress), &service);
            }
        }
        for autoscaler in cluster.autoscalers.iter() {
            if let Some(target) = autoscaler.spec.as_ref().map(|spec| &spec.scale_target_ref) {
                let workload = ResourceRef::new(&target.kind, namespace(&autoscaler.metadata), &target.name);
                let workload = workload.in_api(target.api_version.as_deref().unwrap_or_default());
                standings.inherit(ResourceRef::of(&**autoscaler), &workload);
            }
        }
        standings
    }

    /// Returns the standing of an object with the time of its last change. None if the object
    /// belongs to no running workload.
    pub fn of(&self, object: &ResourceRef, changed: Option<Timestamp>) -> Option<Standing> {
        let (standing, started) = *self.objects.get(object)?;
        let is_unused = matches!(object.kind.as_str(), "ConfigMap" | "CronJob") && started < changed;
        Some(if is_unused {
            standing.max(Standing::Unproven)
        } else {
            standing
        })
    }

    /// Returns whether a problem of a namespace began at about the time of a change.
    pub fn suspects_change(&self, namespace: &str, changed: Timestamp) -> bool {
        let mut onsets = self.onsets.get(namespace).into_iter().flatten();
        onsets.any(|onset| onset.duration_since(changed).abs() <= SUSPICION_TIME)
    }

    fn add_workloads(&mut self, cluster: &Cluster) {
        let mut all = workloads(cluster);
        all.retain(|workload| workload.resource.kind != "Job" && (workload.desired > 0 || workload.is_batch()));
        select_workloads(cluster, &mut all);
        let rolling = unfinished_rollouts(cluster);
        let mut policies: HashMap<_, Vec<_>> = HashMap::default();
        for policy in cluster.network_policies.iter() {
            policies.entry(namespace(&policy.metadata)).or_default().push(&**policy);
        }
        for workload in &all {
            let own = &workload.resource;
            let is_starting = workload.ready < workload.desired || rolling.contains_key(own);
            let standing = if is_starting {
                Standing::Unproven
            } else {
                Standing::Healthy
            };
            self.add(own.clone(), standing, last_start(workload));
            let labels = workload.template.and_then(|it| it.metadata.as_ref()?.labels.as_ref());
            let policies = policies.get(own.namespace.as_str()).into_iter().flatten();
            let policies = policies.filter(|policy| {
                let pods = policy.spec.as_ref().and_then(|spec| spec.pod_selector.as_ref());
                pods.is_none_or(|pods| labels.is_some_and(|labels| selector::matches(pods, labels)))
            });
            config_maps(workload)
                .chain(workload.services.iter().map(|service| ResourceRef::of(*service)))
                .chain(policies.map(|policy| ResourceRef::of(*policy)))
                .chain(workload.controller())
                .for_each(|object| self.inherit(object, own));
        }
    }

    fn inherit(&mut self, object: ResourceRef, from: &ResourceRef) {
        if let Some(&(standing, started)) = self.objects.get(from) {
            self.add(object, standing, started);
        }
    }

    fn add(&mut self, object: ResourceRef, mut standing: Standing, started: Option<Timestamp>) {
        if self.with_findings.contains(&object) {
            standing = Standing::Failing;
        }
        let known = self.objects.entry(object).or_insert((standing, started));
        *known = (known.0.max(standing), known.1.max(started));
    }
}

fn last_start(workload: &Workload<'_>) -> Option<Timestamp> {
    let pods = workload.pods.iter();
    let working = pods.filter(|pod| phase(pod) == "Succeeded" || (is_ready(pod) && !workload.is_batch()));
    let starts = working.filter_map(|pod| {
        // The restart of one container does not make the others read their configuration.
        let first = containers(pod).filter_map(|container| container.started_at()).min();
        first.or_else(|| metadata::created(&pod.metadata))
    });
    starts.max()
}

/// Returns the workloads that can have pods of an earlier template.
pub(crate) fn unfinished_rollouts(cluster: &Cluster) -> HashMap<ResourceRef, i32> {
    let deployments = cluster.deployments.iter().filter_map(|it| {
        let status = it.status.as_ref()?;
        (status.observed_generation < it.metadata.generation || status.updated_replicas < status.replicas)
            .then(|| (ResourceRef::of(&**it), status.updated_replicas.unwrap_or(0)))
    });
    let stateful_sets = cluster.stateful_sets.iter().filter_map(|it| {
        let status = it.status.as_ref()?;
        (status.observed_generation < it.metadata.generation || status.updated_replicas < Some(status.replicas))
            .then(|| (ResourceRef::of(&**it), status.updated_replicas.unwrap_or(0)))
    });
    let daemon_sets = cluster.daemon_sets.iter().filter_map(|it| {
        let status = it.status.as_ref()?;
        let has_old_pods = status.updated_number_scheduled < Some(status.desired_number_scheduled);
        (status.observed_generation < it.metadata.generation || has_old_pods)
            .then(|| (ResourceRef::of(&**it), status.updated_number_scheduled.unwrap_or(0)))
    });
    deployments.chain(stateful_sets).chain(daemon_sets).collect()
}
