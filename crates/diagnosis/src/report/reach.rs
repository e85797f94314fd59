//! The workloads that run with a write, the state of their pods, and their callers.

mod errors;
mod undo;

use std::{collections::BTreeSet, fmt};

use jiff::{SignedDuration, Timestamp};

pub use self::errors::NewError;
use crate::{
    changes::writes::{Write, WriteKind, writes},
    facts::{
        Cluster, Index, Workload,
        config::is_reloadable,
        lean::Pod,
        metadata::{controller, created},
        pod::{
            ContainerView, PERMANENT_ERRORS, containers, finished_at, is_active, is_ready, is_starting, ready_since,
            revision, run_time, started_at,
        },
        selector,
        service::is_for_monitoring,
        stores::is_store,
    },
    graph::Relation,
    model::{
        ResourceRef,
        time::{TIME_TOLERANCE, after},
    },
};

/// Bounds the work for an object that all workloads of a namespace use.
const MAX_WORKLOADS: usize = 50;
/// The time of a write and that of its first pod have no fractions, and come from two requests.
const POD_TOLERANCE: SignedDuration = SignedDuration::from_secs(2);
/// A program that ends sooner can be waiting for something that starts with it.
const MIN_WORKING_RUN: SignedDuration = SignedDuration::from_secs(10);
/// A caller with new pods needs this time of work before a write, or its earlier level is unknown.
const CALLER_CHANGE_TIME: SignedDuration = SignedDuration::from_secs(20);
/// An older pod that becomes ready has recovered, and is not new.
const MAX_START_TIME: SignedDuration = SignedDuration::from_mins(5);

/// Finds the reach of writes in one state of a cluster.
pub struct Reaches<'a>(Index<'a>, &'a [String]);

/// The objects that a write can break. They are in its namespace, because the tenant of another one
/// could fail any change by logging errors. Only [`Reaches::with_callers_in`] adds others.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Reach {
    pub workloads: Vec<Runner>,
    /// The Services of the workloads, or the written one.
    pub services: BTreeSet<ResourceRef>,
    /// The workloads that call them, also through others.
    pub callers: BTreeSet<ResourceRef>,
    /// The other clients of their stores and queues, such as the service that feeds a worker.
    pub store_users: BTreeSet<ResourceRef>,
    /// The callers that have got new pods at about the same time.
    pub changed_callers: BTreeSet<ResourceRef>,
    /// The times of the separate, later changes of what the workloads call, also through others.
    pub callee_changes: Vec<Timestamp>,
    /// Those of the workloads and the callers, and those of others that name one of the Services.
    pub new_errors: Vec<NewError>,
    /// A caller has logged other lines than errors since the write, and none has a new error.
    pub has_working_caller: bool,
    /// Another workload of the namespace is not ready, or has become so since the write.
    pub has_unsteady_neighbor: bool,
    /// A pod of the namespace starts or terminates, so a part of a quota can soon be free.
    pub has_changing_pods: bool,
}

/// A workload that runs with a write. After a rollout, only its new pods count.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Runner {
    pub resource: ResourceRef,
    pub desired: i32,
    pub ready: i32,
    pub has_all_replicas: bool,
    pub first_ready: Option<Timestamp>,
    /// The last time at which a ready pod has started, or has become ready.
    pub last_start: Option<Timestamp>,
    /// A container has crashed and is not ready, or cannot be created.
    pub is_failing: bool,
    /// Some pods are not ready yet, and none of them has failed.
    pub is_starting: bool,
    pub has_working_old_pods: bool,
    /// A pod has been created since the write.
    pub has_new_pod: bool,
    /// The last crash of each container that had been working.
    pub crashes: Vec<Timestamp>,
    /// The number of times that those containers have ended.
    pub crash_count: i32,
    /// False if they have all ended with exit code 0.
    pub has_error_exit: bool,
    /// False while no pod has the written values, as after a change of its variables.
    pub uses_write: bool,
    /// The kubelet has to deliver new files to running pods.
    pub awaits_files: bool,
}

impl<'a> Reaches<'a> {
    pub fn new(cluster: &'a Cluster, now: Timestamp) -> Self {
        Self(Index::new(cluster, now), &[])
    }

    /// Also counts the callers in these namespaces.
    #[must_use]
    pub fn with_callers_in(self, namespaces: &'a [String]) -> Self {
        Self(self.0, namespaces)
    }

    pub fn of(&self, write: &Write) -> Reach {
        let (index, object) = (&self.0, &write.object);
        let mut workloads = self.users(object);
        workloads.retain(|it| it.resource.namespace == object.namespace);
        workloads.truncate(MAX_WORKLOADS);
        let services = workloads.iter().flat_map(|it| &it.services);
        let mut services: BTreeSet<_> = services.map(|it| ResourceRef::of(*it)).collect();
        if object.kind == "Service" && object.group.is_empty() {
            services = [object.clone()].into();
        }
        let mut callers = BTreeSet::new();
        if !services.is_empty() {
            callers = index.all_callers(&services);
        }
        callers.retain(|it| it.namespace == object.namespace || self.1.contains(&it.namespace));
        callers.retain(|it| workloads.iter().all(|own| own.resource != *it));
        let is_changed = |caller: &&ResourceRef| index.workload(caller).is_some_and(|it| has_new_pod(index, it, write));
        let (mut new_errors, mut has_unsteady_neighbor) = (Vec::<NewError>::new(), false);
        for other in index.workloads_in(&object.namespace).filter(|it| !it.is_batch()) {
            let is_own = workloads.iter().any(|own| own.resource == other.resource);
            let is_unsteady = |pod: &&Pod| is_active(pod) && ready_since(pod).is_none_or(|time| time >= write.time);
            has_unsteady_neighbor |= !is_own && other.pods.iter().any(is_unsteady);
            let is_known = is_own || callers.contains(&other.resource);
            let errors = errors::new_errors(index, other, &services, write.time).into_iter();
            new_errors.extend(errors.filter(|it| is_known || it.target.iter().any(|to| services.contains(to))));
        }
        let foreign = callers.iter().filter(|it| it.namespace != object.namespace);
        for caller in foreign.filter_map(|it| index.workload(it)) {
            new_errors.extend(errors::new_errors(index, caller, &services, write.time));
        }
        // A proxy also has the routes of other workloads.
        let rejects_nothing = |it: &&Workload<'_>| errors::rejects_nothing(index, it, write.time);
        if !workloads.is_empty() && workloads.iter().all(rejects_nothing) {
            new_errors.retain(|it| !it.is_lost_route);
        }
        let is_working = |caller: &ResourceRef| {
            let mut logs = index.cluster.log_counts.containers(caller);
            logs.any(|(_, counts)| counts.activity().within(write.time..).quantile(0.5) > Some(0.0))
        };
        let has_failing_caller = new_errors.iter().any(|it| callers.contains(&it.workload));
        let mut servers = index.workloads_in(&object.namespace).filter(|it| !it.is_batch());
        Reach {
            has_changing_pods: servers.any(|it| it.pods.iter().any(|pod| is_changing(index, pod))),
            has_working_caller: !has_failing_caller && callers.iter().any(is_working),
            new_errors,
            has_unsteady_neighbor,
            store_users: self.store_users(&workloads),
            callee_changes: self.callee_changes(&workloads, write),
            workloads: workloads.into_iter().map(|it| runner(it, write)).collect(),
            changed_callers: callers.iter().filter(is_changed).cloned().collect(),
            services,
            callers,
        }
    }

    fn store_users(&self, workloads: &[&Workload<'a>]) -> BTreeSet<ResourceRef> {
        let (index, mut users) = (&self.0, BTreeSet::new());
        for own in workloads {
            let stores = index
                .callees(own)
                .into_iter()
                .filter(|it| index.workload(it).is_some_and(is_store));
            let clients = stores.flat_map(|store| index.callers(&store));
            users.extend(clients.filter(|it| it.namespace == own.resource.namespace).cloned());
        }
        users.retain(|it| workloads.iter().all(|own| own.resource != *it));
        users
    }

    fn callee_changes(&self, workloads: &[&Workload<'a>], write: &Write) -> Vec<Timestamp> {
        let index = &self.0;
        let (mut callees, mut open) = (BTreeSet::new(), workloads.to_vec());
        while let Some(caller) = open.pop() {
            for callee in index.callees(caller) {
                let workload = index.workload(&callee);
                if callees.insert(callee) {
                    open.extend(workload);
                }
            }
        }
        callees.retain(|it| workloads.iter().all(|own| own.resource != *it));
        let is_recent = |time: &Timestamp| after(*time, TIME_TOLERANCE) >= write.time;
        let mut recent: Vec<_> = index.cluster.observed_changes.iter().collect();
        recent.retain(|it| it.time.as_ref().is_some_and(is_recent) && callees.contains(&it.resource));
        let edits = writes(recent);
        let first_change = |callee: &ResourceRef| {
            let mut times: Vec<_> = edits
                .iter()
                .filter(|it| it.object == *callee)
                .map(|it| it.time)
                .collect();
            if let Some(workload) = index.workload(callee) {
                let pods = workload.pods.iter().filter(|pod| !is_further_replica(workload, pod));
                times.extend(pods.filter_map(|pod| created(&pod.metadata)));
            }
            times.into_iter().filter(is_recent).min()
        };
        // One deploy writes its objects at about the same time.
        let times = callees.iter().filter_map(first_change);
        times.filter(|time| *time > after(write.time, TIME_TOLERANCE)).collect()
    }

    fn users(&self, object: &ResourceRef) -> Vec<&Workload<'a>> {
        let index = &self.0;
        if let Some(workload) = index.workload(object) {
            return vec![workload];
        }
        let neighbors = index.workloads_in(&object.namespace);
        if let Some(policy) = index.cluster.network_policies.find(object) {
            let selector = policy.spec.as_ref().and_then(|spec| spec.pod_selector.as_ref());
            let is_selected = |workload: &&Workload<'a>| {
                let labels = workload.template.and_then(|it| it.metadata.as_ref()?.labels.as_ref());
                selector.is_none_or(|pods| labels.is_some_and(|labels| selector::matches(pods, labels)))
            };
            return neighbors.filter(is_selected).collect();
        }
        if !object.group.is_empty() {
            let owned = neighbors.filter(|it| it.controller().as_ref() == Some(object));
            return owned.collect();
        }
        let users = match object.kind.as_str() {
            "ConfigMap" | "Secret" => index.users(object, Relation::Reads).to_vec(),
            "Service" => index.with_backends(object),
            "Ingress" => {
                let routes = index.needs(object, Relation::RoutesTo);
                routes.iter().flat_map(|edge| index.with_backends(&edge.to)).collect()
            }
            _ => Vec::new(),
        };
        let users: BTreeSet<_> = users.into_iter().collect();
        users.iter().filter_map(|user| index.workload(user)).collect()
    }
}

impl fmt::Debug for Reaches<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Reaches")
    }
}

impl Reach {
    pub fn workload(&self, resource: &ResourceRef) -> Option<&Runner> {
        self.workloads.iter().find(|it| it.resource == *resource)
    }

    /// Returns whether an object is one of the workloads or Services.
    pub fn contains(&self, object: &ResourceRef) -> bool {
        self.workload(object).is_some() || self.services.contains(object)
    }

    pub fn is_empty(&self) -> bool {
        self.workloads.is_empty() && self.services.is_empty()
    }
}

/// Returns whether a caller has a pod whose errors can be its own, because it has only just begun
/// to work.
fn has_new_pod(index: &Index<'_>, caller: &Workload<'_>, write: &Write) -> bool {
    let ago = |time: SignedDuration| write.time.checked_sub(time).ok();
    let (start, served) = (ago(CALLER_CHANGE_TIME), index.cluster.past.served.get(&caller.resource));
    let proven = served
        .filter(|it| Some(it.since) < start)
        .and_then(|it| it.revision.as_deref());
    caller.pods.iter().any(|pod| {
        let created = created(&pod.metadata);
        let is_young = created >= ago(MAX_START_TIME) && created.max(ready_since(pod)) >= start;
        // The status of a pod does not tell a recovery from a slow start, but earlier diagnoses do.
        let is_proven = proven.is_some() && revision(pod) == proven;
        let is_known = is_proven && (created < start || is_further_replica(caller, pod));
        is_young && !is_known
    })
}

/// Returns whether an equal pod has served since before a pod was created, as after a scale-up.
/// The pods of a StatefulSet are not equal: one can be the primary of a database.
fn is_further_replica(workload: &Workload<'_>, pod: &Pod) -> bool {
    let Some(owner) = controller(&pod.metadata).filter(|it| it.kind == "ReplicaSet") else {
        return false;
    };
    workload.pods.iter().any(|other| {
        is_active(other)
            && controller(&other.metadata).is_some_and(|it| it.name == owner.name)
            && ready_since(other).is_some_and(|time| Some(time) < created(&pod.metadata))
    })
}

/// Returns whether a pod starts or terminates, and is not stuck at that.
fn is_changing(index: &Index<'_>, pod: &Pod) -> bool {
    let is_recent = |time: Timestamp| index.age(time) < MAX_START_TIME;
    match &pod.metadata.deletion_timestamp {
        Some(deadline) => is_recent(deadline.0),
        None => is_active(pod) && !is_ready(pod) && is_starting(pod) && created(&pod.metadata).is_some_and(is_recent),
    }
}

fn runner(workload: &Workload<'_>, write: &Write) -> Runner {
    let is_rollout = write.kind == WriteKind::Rollout;
    let is_later = |time: Option<Timestamp>| time.is_some_and(|time| after(time, POD_TOLERANCE) >= write.time);
    let active = workload.pods.iter().copied().filter(|pod| is_active(pod));
    let (pods, old): (Vec<&Pod>, Vec<&Pod>) = active.partition(|pod| !is_rollout || is_later(created(&pod.metadata)));
    let (ready, unready): (Vec<&Pod>, Vec<&Pod>) = pods.iter().copied().partition(|pod| is_ready(pod));
    let all = || pods.iter().copied().flat_map(containers);
    let is_config = matches!(write.object.kind.as_str(), "ConfigMap" | "Secret");
    let has_read = |pod: &&Pod| is_later(started_at(pod).or(created(&pod.metadata)));
    let awaits_files = is_config && is_reloadable(workload, &write.object) && !pods.iter().all(has_read);
    let has_values = !is_config || awaits_files || pods.iter().any(has_read);
    // A server has no reason to end. A worker can end after its jobs, to be started again.
    let is_server = !workload.is_batch() && workload.services.iter().any(|it| !is_for_monitoring(it));
    let crash = |container: ContainerView<'_>| crash(container, is_server);
    let crashed = || all().filter(|it| crash(*it).is_some_and(|time| time >= write.time));
    let ends = crashed().map(|it| it.status.restart_count.saturating_add(i32::from(!it.is_running())));
    Runner {
        resource: workload.resource.clone(),
        desired: workload.desired,
        ready: i32::try_from(ready.len()).unwrap_or(i32::MAX).min(workload.desired),
        has_all_replicas: workload.is_batch() || workload.has_all_replicas(),
        first_ready: ready.iter().filter_map(|pod| ready_since(pod)).min(),
        last_start: ready
            .iter()
            .filter_map(|pod| ready_since(pod).max(started_at(pod)))
            .max(),
        is_failing: all().any(is_failing),
        is_starting: !unready.is_empty() && unready.iter().all(|pod| is_starting(pod)),
        has_working_old_pods: old.iter().any(|pod| is_ready(pod) && !containers(pod).any(has_crashed)),
        has_new_pod: workload.pods.iter().any(|pod| is_later(created(&pod.metadata))),
        crashes: crashed().filter_map(crash).collect(),
        crash_count: ends.fold(0, i32::saturating_add),
        has_error_exit: crashed().any(has_crashed),
        uses_write: workload.is_running() && has_values,
        awaits_files,
    }
}

fn has_crashed(container: ContainerView<'_>) -> bool {
    // After a restart of the node, the runtime does not know how its containers have ended.
    container.terminated().is_some_and(|ended| {
        ended.exit_code != 0 && !matches!(ended.reason.as_deref(), Some("Unknown" | "ContainerStatusUnknown"))
    })
}

fn is_failing(container: ContainerView<'_>) -> bool {
    let reason = container.waiting_reason();
    PERMANENT_ERRORS.contains(&reason)
        || reason == "CrashLoopBackOff"
        || (!container.status.ready && has_crashed(container))
}

fn crash(container: ContainerView<'_>, is_server: bool) -> Option<Timestamp> {
    let ended = container.terminated()?;
    // A supervisor, or a program that the kubelet stops after failed probes, can exit with 0.
    let is_unplanned = has_crashed(container) || (is_server && ended.exit_code == 0);
    if container.is_init || !is_unplanned || run_time(ended) < Some(MIN_WORKING_RUN) {
        return None;
    }
    finished_at(ended)
}
