//! Lookups between the objects of a cluster, built once per diagnosis.

mod related;
mod start;
mod termination;

use std::{
    cell::{OnceCell, RefCell},
    cmp::Reverse,
    collections::BTreeMap,
    rc::Rc,
    sync::Arc,
};

use foldhash::{HashMap, HashMapExt as _, HashSet};
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::{
    api::{
        apps::v1::{ControllerRevision, Deployment, DeploymentCondition},
        batch::v1::Job,
        core::v1::{Node, Service},
    },
    apimachinery::pkg::{api::resource::Quantity, apis::meta::v1::ObjectMeta},
};
use opsdeck_api::dependency::Relation;

use super::{
    cluster::{BuiltInKind, Cluster},
    entrances::{self, Loss},
    event::{event_time, has_reason, is_warning},
    lean::{Event, Pod, ReplicaSet},
    metadata::{ObjectKey, created, name, namespace, namespaced_name, owner},
    node,
    old_revision::OldRevision,
    selection::{ServiceBackends, select_workloads},
    workload::{Workload, workloads},
};
use crate::{
    logs::summary::Summary,
    model::{ContainerRef, Groups, ResourceRef, quantity},
};

/// The objects of a cluster with lookups between them.
#[derive(Debug)]
pub(crate) struct Index<'a> {
    pub cluster: &'a Cluster,
    pub now: Timestamp,
    pub workloads: Vec<Workload<'a>>,
    /// Positions of the workloads of each namespace.
    namespaces: HashMap<String, Vec<usize>>,
    /// Positions of the workloads.
    positions: HashMap<ResourceRef, usize>,
    /// The Services by namespace and name.
    services: HashMap<(&'a str, &'a str), ServiceBackends<'a>>,
    events: Groups<ObjectKey<'a>, &'a Event>,
    nodes: HashMap<&'a str, &'a Node>,
    deployments: HashMap<(&'a str, &'a str), &'a Deployment>,
    replica_sets: Groups<ObjectKey<'a>, &'a ReplicaSet>,
    controller_revisions: Groups<ObjectKey<'a>, &'a ControllerRevision>,
    old_revisions: Groups<ObjectKey<'a>, &'a [Arc<OldRevision>]>,
    jobs: Groups<ObjectKey<'a>, &'a Job>,
    terminating_namespaces: HashSet<&'a str>,
    /// The time of the newest event or heartbeat, if `now` is only a lower limit.
    last_report: Option<Timestamp>,
    start: start::Lookups<'a>,
    related: related::Lookups,
    credentials: termination::CredentialsByNamespace,
    pub users: Users,
    losses: OnceCell<HashMap<String, Vec<Loss>>>,
    /// The ranked logs, by container and by whether the run is the previous one.
    pub summaries: RefCell<BTreeMap<(ContainerRef, bool), Rc<Summary>>>,
}

impl<'a> Index<'a> {
    pub(crate) fn new(cluster: &'a Cluster, now: Timestamp) -> Self {
        let events = cluster.trusted_events().map(|event| {
            let object = &event.involved_object;
            let key = (
                object.kind.as_deref().unwrap_or_default(),
                object.namespace.as_deref().unwrap_or_default(),
                object.name.as_deref().unwrap_or_default(),
            );
            (key, event)
        });
        let old_revisions = cluster.old_replica_sets.chunk_by(|a, b| a.workload == b.workload);
        Self {
            events: Groups::new(events).sort_by_key(|event| Reverse(event_time(event))),
            replica_sets: by_workload(cluster.replica_sets.iter()),
            old_revisions: Groups::new(old_revisions.map(|same| (same[0].workload.key(), same))),
            ..Self::without_history(cluster, now)
        }
    }

    /// Returns an index that finds only the objects of `part`. One of a whole large cluster would
    /// take most of the time of a page about a single workload.
    pub(crate) fn of_part(cluster: &'a Cluster, part: &'a Cluster, now: Timestamp) -> Self {
        Self {
            cluster,
            ..Self::new(part, now)
        }
    }

    /// Returns an index that finds no Events and no revisions of Deployments. Each round of logs
    /// needs only the workloads and their calls, and a large cluster has thousands of both.
    pub(crate) fn without_history(cluster: &'a Cluster, now: Timestamp) -> Self {
        let mut workloads = workloads(cluster);
        let services = select_workloads(cluster, &mut workloads);
        let mut namespaces: HashMap<String, Vec<usize>> = HashMap::new();
        let mut positions = HashMap::with_capacity(workloads.len());
        for (position, workload) in workloads.iter().enumerate() {
            positions.insert(workload.resource.clone(), position);
            namespaces
                .entry(workload.resource.namespace.clone())
                .or_default()
                .push(position);
        }
        Self {
            cluster,
            now,
            workloads,
            namespaces,
            positions,
            services,
            events: Groups::new(std::iter::empty()),
            nodes: cluster
                .nodes
                .iter()
                .map(|node| (name(&node.metadata), &**node))
                .collect(),
            deployments: cluster
                .deployments
                .iter()
                .map(|deployment| (namespaced_name(&deployment.metadata), &**deployment))
                .collect(),
            replica_sets: Groups::new(std::iter::empty()),
            controller_revisions: by_workload(cluster.controller_revisions.iter()),
            old_revisions: Groups::new(std::iter::empty()),
            jobs: by_workload(cluster.jobs.iter()),
            terminating_namespaces: cluster
                .namespaces
                .iter()
                .filter(|namespace| namespace.metadata.deletion_timestamp.is_some())
                .map(|namespace| name(&namespace.metadata))
                .collect(),
            last_report: cluster.time_is_lower_limit.then(|| last_report(cluster)).flatten(),
            start: start::Lookups::new(cluster),
            related: related::Lookups::default(),
            credentials: RefCell::default(),
            users: Users::default(),
            losses: OnceCell::new(),
            summaries: RefCell::default(),
        }
    }

    /// Returns the events of an object, newest first.
    pub(crate) fn events<'i>(&'i self, kind: &'i str, namespace: &'i str, name: &'i str) -> &'i [&'a Event] {
        self.events.get(&(kind, namespace, name))
    }

    pub(crate) fn events_of<'i>(&'i self, object: &'i ResourceRef) -> &'i [&'a Event] {
        self.events.get(&object.key())
    }

    /// Returns the newest event of an object with a reason.
    pub(crate) fn event(&self, object: &ResourceRef, reason: &str) -> Option<&'a Event> {
        let mut events = self.events_of(object).iter().copied();
        events.find(|event| has_reason(event, &[reason]))
    }

    /// Returns the newest warning about an object.
    pub(crate) fn warning(&self, object: &ResourceRef) -> Option<&'a Event> {
        self.events_of(object).iter().copied().find(|event| is_warning(event))
    }

    pub(crate) fn pod_events<'i>(&'i self, pod: &'i Pod) -> &'i [&'a Event] {
        self.events("Pod", namespace(&pod.metadata), name(&pod.metadata))
    }

    pub(crate) fn node(&self, name: &str) -> Option<&'a Node> {
        self.nodes.get(name).copied()
    }

    /// Returns the object of a workload, if it is a Deployment.
    pub(crate) fn deployment(&self, workload: &ResourceRef) -> Option<&'a Deployment> {
        let (kind, namespace, name) = workload.key();
        let deployment = self.deployments.get(&(namespace, name));
        deployment.copied().filter(|_| kind == "Deployment")
    }

    /// Returns the conditions of a workload, if it is a Deployment.
    pub(crate) fn deployment_conditions(&self, workload: &ResourceRef) -> &'a [DeploymentCondition] {
        let deployment = self.deployment(workload);
        let conditions = deployment.and_then(|deployment| deployment.status.as_ref()?.conditions.as_deref());
        conditions.unwrap_or_default()
    }

    pub(crate) fn is_terminating(&self, namespace: &str) -> bool {
        self.terminating_namespaces.contains(namespace)
    }

    /// Returns whether somebody has deleted a workload or its namespace.
    pub(crate) fn is_being_deleted(&self, workload: &Workload<'_>) -> bool {
        workload
            .metadata
            .is_some_and(|metadata| metadata.deletion_timestamp.is_some())
            || self.is_terminating(&workload.resource.namespace)
    }

    /// Returns the ReplicaSets of a Deployment, or a ReplicaSet without owner.
    pub(crate) fn replica_sets<'i>(&'i self, workload: &'i ResourceRef) -> &'i [&'a ReplicaSet] {
        self.replica_sets.get(&workload.key())
    }

    /// Returns the revisions of a StatefulSet or a DaemonSet, or the old ones of a Deployment.
    pub(crate) fn controller_revisions(&self, workload: &ResourceRef) -> Vec<&'a ControllerRevision> {
        let old = self.old_revisions.get(&workload.key()).iter().copied().flatten();
        let own = self.controller_revisions.get(&workload.key()).iter().copied();
        own.chain(old.map(|it| it.get())).collect()
    }

    /// Returns the Jobs of a CronJob, or a Job without owner.
    pub(crate) fn jobs<'i>(&'i self, workload: &'i ResourceRef) -> &'i [&'a Job] {
        self.jobs.get(&workload.key())
    }

    /// Returns the time since `time`. Times in the future count as now.
    pub(crate) fn age(&self, time: Timestamp) -> SignedDuration {
        self.now.duration_since(time).max(SignedDuration::ZERO)
    }

    /// Returns whether a state can be much older than [`Self::age`] says.
    ///
    /// Events and the heartbeats of nodes are written all the time. If a recording has a later one,
    /// its newest timestamp is close to its real time.
    pub(crate) fn may_be_older(&self, since: Timestamp) -> bool {
        self.cluster.time_is_lower_limit && self.last_report.is_none_or(|time| time <= since)
    }

    /// Returns whether an event happened in the last ten minutes. Kubernetes keeps events for an
    /// hour, usually longer than the problem lasts.
    pub(crate) fn is_recent(&self, event: &Event) -> bool {
        event_time(event).is_none_or(|time| self.age(time) <= SignedDuration::from_mins(10))
    }

    /// Returns the workloads of a namespace.
    pub(crate) fn workloads_in(&self, namespace: &str) -> impl Iterator<Item = &Workload<'a>> + use<'_, 'a> {
        self.namespaces
            .get(namespace)
            .into_iter()
            .flatten()
            .map(|position| &self.workloads[*position])
    }

    /// Returns false if only some namespaces were read, with or without the cluster DNS.
    pub(crate) fn has_system_workloads(&self) -> bool {
        !self.cluster.dns_is_context && self.workloads_in("kube-system").next().is_some()
    }

    pub(crate) fn workload(&self, resource: &ResourceRef) -> Option<&Workload<'a>> {
        self.positions.get(resource).map(|position| &self.workloads[*position])
    }

    pub(crate) fn service(&self, namespace: &str, name: &str) -> Option<&'a Service> {
        self.services.get(&(namespace, name)).map(|selection| selection.service)
    }

    /// Returns the workloads that a Service selects.
    pub(crate) fn selected_by<'i>(&'i self, service: &'i Service) -> impl Iterator<Item = &'i Workload<'a>> {
        self.services
            .get(&(namespace(&service.metadata), name(&service.metadata)))
            .into_iter()
            .flat_map(|selection| &selection.workloads)
            .map(|position| &self.workloads[*position])
    }

    /// Returns the present and recent losses of the Services and routes of a namespace.
    pub(crate) fn losses(&self, namespace: &str) -> &[Loss] {
        let losses = self.losses.get_or_init(|| entrances::losses(self));
        losses.get(namespace).map(Vec::as_slice).unwrap_or_default()
    }

    /// Returns the losses of all namespaces, in no order.
    pub(crate) fn all_losses(&self) -> impl Iterator<Item = &Loss> {
        self.losses.get_or_init(|| entrances::losses(self)).values().flatten()
    }

    /// Returns a Service and the workloads that it selects.
    pub(crate) fn with_workloads(&self, service: &Service) -> Vec<ResourceRef> {
        let workloads = self.selected_by(service).map(|workload| workload.resource.clone());
        [ResourceRef::of(service)].into_iter().chain(workloads).collect()
    }

    /// Returns the name of a quota that has no room for the needed amount of a resource, such as
    /// one of `services`.
    pub(crate) fn exhausted_quota(&self, quota_namespace: &str, resource: &str, needed: i64) -> Option<&'a str> {
        let mut quotas = self.cluster.resource_quotas.in_namespace(quota_namespace);
        let quota = quotas.find(|quota| {
            let amount =
                |amounts: &Option<BTreeMap<String, Quantity>>| quantity::bytes(&amounts.as_ref()?.get(resource)?.0);
            let status = quota.status.as_ref();
            let room = status.and_then(|status| Some(amount(&status.hard)?.saturating_sub(amount(&status.used)?)));
            room.is_some_and(|room| room < needed)
        })?;
        Some(name(&quota.metadata))
    }

    /// Returns the least that a quota of a namespace has left of a resource, such as `limits.cpu`.
    pub(crate) fn quota_room(&self, place: &str, resource: &str, parse: impl Fn(&str) -> Option<i64>) -> Option<i64> {
        let amount = |amounts: &Option<BTreeMap<String, Quantity>>| parse(&amounts.as_ref()?.get(resource)?.0);
        let quotas = self.cluster.resource_quotas.in_namespace(place);
        let statuses = quotas.filter_map(|quota| quota.status.as_ref());
        statuses
            .filter_map(|status| Some(amount(&status.hard)?.saturating_sub(amount(&status.used).unwrap_or(0))))
            .min()
    }

    /// Returns whether an object was created in the last 30 seconds. The objects of an application
    /// are created one after the other.
    pub(crate) fn is_new(&self, metadata: &ObjectMeta) -> bool {
        created(metadata).is_some_and(|time| self.age(time) < SignedDuration::from_secs(30))
    }
}

fn last_report(cluster: &Cluster) -> Option<Timestamp> {
    let heartbeats = cluster.nodes.iter().filter_map(|node| {
        let ready = node::condition(node, "Ready")?;
        Some(ready.last_heartbeat_time.as_ref()?.0)
    });
    let events = cluster.events.iter().filter_map(|event| event_time(event));
    // The newest of a selection of events can be old.
    if !cluster.events.is_known() {
        return heartbeats.max();
    }
    heartbeats.chain(events).max()
}

fn by_workload<'a, K: BuiltInKind>(objects: impl Iterator<Item = &'a Arc<K>>) -> Groups<ObjectKey<'a>, &'a K> {
    Groups::new(objects.map(|object| (workload_key(&**object), &**object)))
}

/// Returns the workload that an object is part of: its owner, or the object itself.
pub(crate) fn workload_key<K: BuiltInKind>(object: &K) -> ObjectKey<'_> {
    let metadata = object.metadata();
    let (kind, name) = owner(K::KIND, metadata).unwrap_or((K::KIND, name(metadata)));
    (kind, namespace(metadata), name)
}

/// The objects that depend on each object, by relation. The graph fills it on demand.
#[derive(Debug, Default)]
pub(crate) struct Users(pub [OnceCell<Groups<ResourceRef, ResourceRef>>; Relation::ALL.len()]);
