//! The Services and routes through which requests arrive, and since when they reach no ready pod.

use std::{
    collections::BTreeMap,
    hash::{DefaultHasher, Hash as _, Hasher as _},
};

use foldhash::HashMap;
use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::{core::v1::Service, networking::v1::Ingress};

use super::{
    Index, Workload,
    lean::Pod,
    metadata::{created, label, name, namespace},
    node,
    past::MIN_SERVING_TIME,
    pod::{is_active, is_ready, node_name, not_ready_since, ready_since, revision},
    revisions,
    selection::selector,
    service::is_for_monitoring,
};
use crate::model::{
    ResourceRef,
    time::{FLAPPING_DOWNTIME, RECOVERY_TIME, after},
};

/// The times of a ready pod and of its first requests can differ by this much.
pub(crate) const ENDPOINT_DELAY: SignedDuration = SignedDuration::from_secs(15);
/// An entrance that is deleted or scaled to zero for longer starts without a past.
const IDLE_TIME: SignedDuration = SignedDuration::from_mins(2);
/// The errors of clients can outlast a loss by this time.
const LOSS_RETENTION: SignedDuration = SignedDuration::from_mins(10);
/// A switch is seen within this time, unless the cluster could not be read.
const MAX_SWITCH_DELAY: SignedDuration = SignedDuration::from_secs(10);
/// With the strategy `Recreate`, the next revision is created when the old pods have stopped.
const MAX_STOP_TIME: SignedDuration = SignedDuration::from_mins(1);
/// Labels by which a Service picks one revision or one replica. The other pods stand in for it.
const PART_LABELS: &[&str] = &[
    "apps.kubernetes.io/pod-index",
    "rollouts-pod-template-hash",
    "statefulset.kubernetes.io/pod-name",
];

/// The entrances that have served.
pub(crate) type History = HashMap<Key, Record>;

/// A route is known by its address, because another object can take that over.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum Key {
    Service { namespace: String, name: String },
    Route { namespace: String, address: String },
}

#[derive(Clone, Debug)]
pub(crate) struct Record {
    /// The last time at which the entrance had a ready pod.
    served_at: Timestamp,
    /// The last time at which it was meant to have one.
    wanted_at: Timestamp,
    /// The workloads and the hash of the selectors, as of `served_at`.
    workloads: Vec<ResourceRef>,
    selectors: u64,
    /// The node and the revision of the ready pod at that time, if there was only one.
    last_replica: Option<(String, Option<String>)>,
    period: Option<Period>,
}

/// A time without a ready pod. Failures of the same pods less than [`RECOVERY_TIME`] apart are one.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Period {
    pub since: Timestamp,
    /// The start of the latest failure. Pods that are ready for moments do not end a failure.
    pub failed_at: Timestamp,
    /// The sum of the failures before the latest one. None during the first failure.
    earlier_downtime: Option<SignedDuration>,
    /// The end of the latest failure according to its pods. A diagnosis sees it later, at `until`.
    ready_at: Option<Timestamp>,
    /// None while no pod is ready.
    pub until: Option<Timestamp>,
    /// A drain or the end of a spot node has taken the last replica.
    pub is_move: bool,
    /// Another ready pod can take over, as in the switchover of a database.
    pub has_standby: bool,
    /// The first diagnosis that has called the problem of a workload behind the entrance critical.
    pub reported_at: Option<Timestamp>,
}

/// A present or recent loss of service.
#[derive(Debug)]
pub(crate) struct Loss {
    /// The Service or the route.
    pub entrance: ResourceRef,
    /// The name under which clients reach a route.
    pub host: Option<String>,
    pub period: Period,
    /// The Services that exist behind the entrance, and the workloads that they select.
    pub services: Vec<ResourceRef>,
    pub workloads: Vec<ResourceRef>,
    /// The workloads that have served, and are no longer behind the entrance.
    pub former: Vec<ResourceRef>,
    /// The entrance has the selectors with which it has served.
    pub is_unchanged: bool,
}

struct Entrance<'i, 'a> {
    key: Key,
    object: ResourceRef,
    services: Vec<&'a Service>,
    workloads: Vec<&'i Workload<'a>>,
    ready: Vec<&'a Pod>,
}

/// Returns the losses of service by namespace.
pub(super) fn losses(index: &Index<'_>) -> HashMap<String, Vec<Loss>> {
    let mut losses = HashMap::<_, Vec<_>>::default();
    let history = &index.cluster.past.entrances;
    if history.is_empty() {
        return losses;
    }
    for entrance in entrances(index) {
        let Some(record) = history.get(&entrance.key) else {
            continue;
        };
        if let Some(period) = entrance.period(index, record) {
            let of_namespace = losses.entry(entrance.object.namespace.clone()).or_default();
            of_namespace.push(entrance.loss(record, period));
        }
    }
    losses
}

/// Returns the history for the next diagnosis.
pub(crate) fn history(index: &Index<'_>) -> History {
    let (cluster, now) = (index.cluster, index.now);
    let mut history = cluster.past.entrances.clone();
    for entrance in entrances(index) {
        let earlier = cluster.past.entrances.get(&entrance.key);
        let period = earlier.and_then(|record| entrance.period(index, record));
        if entrance.serves(index) || (period.is_none() && earlier.is_some() && !entrance.ready.is_empty()) {
            let record = entrance.record(period, now);
            history.insert(entrance.key, record);
        } else if let Some(record) = history.get_mut(&entrance.key) {
            record.period = period;
            if period.is_some() {
                record.wanted_at = now;
            }
        } else if cluster.past.time == Timestamp::default()
            && let Some(since) = entrance.lost_by_release(index)
        {
            let record = entrance.record(Some(Period::new(since)), now);
            history.insert(entrance.key, record);
        }
    }
    history.retain(|key, record| {
        // Nothing has changed outside a part.
        if !cluster.covers(key.namespace()) && record.wanted_at == cluster.past.time {
            record.wanted_at = now;
            if record.present_loss().is_none() {
                record.served_at = now;
            }
        }
        if record.wanted_at != now {
            record.period = None;
        }
        now.duration_since(record.wanted_at) < IDLE_TIME
    });
    history
}

impl Key {
    pub(crate) fn namespace(&self) -> &str {
        let (Self::Service { namespace, .. } | Self::Route { namespace, .. }) = self;
        namespace
    }
}

impl Period {
    fn new(since: Timestamp) -> Self {
        Self {
            since,
            failed_at: since,
            earlier_downtime: None,
            ready_at: None,
            until: None,
            is_move: false,
            has_standby: false,
            reported_at: None,
        }
    }

    /// Returns when the failures add up to [`FLAPPING_DOWNTIME`], or None during the first one.
    pub(crate) fn flapping_deadline(&self) -> Option<Timestamp> {
        let rest = FLAPPING_DOWNTIME - self.earlier_downtime?;
        Some(after(self.failed_at, rest.max(SignedDuration::ZERO)))
    }

    /// Returns whether a failure of these pods would continue the loss. New pods and a standby are
    /// routine work, which must not add up.
    pub(crate) fn can_relapse<'a>(&self, pods: impl Iterator<Item = &'a Pod>, now: Timestamp) -> bool {
        let is_recent = self.until.is_none_or(|until| now.duration_since(until) < RECOVERY_TIME);
        let newest = pods.filter_map(|pod| created(&pod.metadata)).max();
        is_recent && !self.is_move && !self.has_standby && newest.is_some_and(|time| time < self.since)
    }
}

impl Record {
    /// Returns the period of a loss that still lasts.
    pub(crate) fn present_loss(&self) -> Option<Period> {
        self.period.filter(|period| period.until.is_none())
    }
}

impl<'i, 'a> Entrance<'i, 'a> {
    /// Returns None if the pods do not tell whether the Services work.
    fn new(index: &'i Index<'a>, key: Key, object: ResourceRef, services: Vec<&'a Service>) -> Option<Self> {
        let mut workloads = Vec::new();
        let mut ready: Vec<&'a Pod> = Vec::new();
        for &service in &services {
            let labels = selector(service)?;
            let is_selected = |pod: &Pod| {
                let mut required = labels.iter().filter(|(key, _)| !PART_LABELS.contains(&key.as_str()));
                required.all(|(key, value)| label(&pod.metadata, key) == Some(value.as_str()))
            };
            for workload in index.selected_by(service).filter(|it| !it.is_batch()) {
                ready.extend(ready_pods(workload).filter(|pod| is_selected(pod)));
                workloads.push(workload);
            }
        }
        ready.sort_by_key(|&pod| name(&pod.metadata));
        ready.dedup_by(|a, b| std::ptr::eq(*a, *b));
        Some(Self {
            key,
            object,
            services,
            workloads,
            ready,
        })
    }

    fn serves(&self, index: &Index<'_>) -> bool {
        let mut times = self.ready.iter().filter_map(|pod| ready_since(pod));
        times.any(|since| index.age(since) >= MIN_SERVING_TIME)
    }

    /// Returns the present or a recent time without a ready pod.
    fn period(&self, index: &Index<'a>, record: &Record) -> Option<Period> {
        if !self.ready.is_empty() {
            let mut period = record.period?;
            let until = *period.until.get_or_insert(index.now);
            // A standby in another workload shows only when it takes over.
            let mut times = self.ready.iter().filter_map(|pod| ready_since(pod));
            period.ready_at = period.ready_at.or(times.clone().min());
            let has_taken_over = times.any(|time| time < period.since);
            period.has_standby |= has_taken_over;
            return (index.age(until) < LOSS_RETENTION).then_some(period);
        }
        let former = record.workloads.iter().filter_map(|it| index.workload(it));
        let all: Vec<_> = former.chain(self.workloads.iter().copied()).collect();
        if !all.iter().any(|it| it.is_running() && !index.is_being_deleted(it)) {
            return None;
        }
        let period = self.continued(index, record);
        let period = period.unwrap_or_else(|| Period::new(self.lost_at(index, record)));
        let has_left = period.is_move || has_lost_its_node(index, record);
        let past = &index.cluster.past;
        let is_reported = || {
            self.workloads
                .iter()
                .any(|it| past.faults.was_critical(&it.resource, period.since))
        };
        Some(Period {
            reported_at: period.reported_at.or_else(|| is_reported().then_some(past.time)),
            ready_at: None,
            until: None,
            is_move: has_left && self.awaits_equal_pod(record, period.since),
            has_standby: all.iter().any(|it| ready_pods(it).next().is_some()),
            ..period
        })
    }

    /// Returns the earlier loss to which the present failure belongs.
    fn continued(&self, index: &Index<'_>, record: &Record) -> Option<Period> {
        let period = record.period?;
        // Pods that are ready for moments do not end a failure.
        let Some(until) = period.until.filter(|until| *until <= record.served_at) else {
            return Some(period);
        };
        let failed_at = self.lost_at(index, record);
        // A move or a switch gets its whole time, also after a short failure.
        let is_routine = has_lost_its_node(index, record) || self.selectors() != record.selectors;
        if is_routine || !period.can_relapse(self.pods(), failed_at) {
            return None;
        }
        let end = period.ready_at.unwrap_or(until).min(until).max(period.failed_at);
        let downtime = period.earlier_downtime.unwrap_or_default() + end.duration_since(period.failed_at);
        Some(Period {
            failed_at,
            earlier_downtime: Some(downtime),
            ..period
        })
    }

    fn pods(&self) -> impl Iterator<Item = &'a Pod> {
        let pods = self.workloads.iter().flat_map(|it| it.pods.iter().copied());
        pods.filter(|pod| is_active(pod))
    }

    /// Returns the start of a new failure. It lies between two diagnoses, and a later time would
    /// delay the page.
    fn lost_at(&self, index: &Index<'_>, record: &Record) -> Timestamp {
        let unready = self.pods().filter(|pod| !is_ready(pod)).filter_map(not_ready_since);
        let deleted = self
            .workloads
            .iter()
            .flat_map(|it| &it.pods)
            .filter_map(|pod| deleted_at(pod));
        // The times of objects are whole seconds.
        let earliest = after(record.wanted_at, SignedDuration::from_secs(-1));
        let first = unready.chain(deleted).filter(|time| *time > earliest).min();
        // A switch leaves no time in the objects.
        let is_switch = self.selectors() != record.selectors;
        let of_switch = is_switch.then(|| record.wanted_at.max(after(index.now, -MAX_SWITCH_DELAY)));
        first.or(of_switch).map_or(index.now, |time| time.min(index.now))
    }

    /// Returns when a release has stopped the last pods. A new process has not seen them serve.
    fn lost_by_release(&self, index: &Index<'a>) -> Option<Timestamp> {
        let ([workload], []) = (self.workloads.as_slice(), self.ready.as_slice()) else {
            return None;
        };
        let mut conditions = index.deployment_conditions(&workload.resource).iter();
        let unavailable = conditions.find(|it| it.type_ == "Available" && it.status == "False")?;
        let since = unavailable.last_transition_time.as_ref()?.0;
        let was_available = since.duration_since(created(workload.metadata?)?) > MIN_SERVING_TIME;
        if !was_available || index.age(since) >= LOSS_RETENTION {
            return None;
        }
        // A start from zero replicas has no new revision.
        let released = revisions::of(index, workload).first()?.rolled_out()?;
        (released.duration_since(since).abs() <= MAX_STOP_TIME).then_some(since)
    }

    /// Returns false if a release has replaced the last replica, whatever its node does.
    fn awaits_equal_pod(&self, record: &Record, since: Timestamp) -> bool {
        let served = record.last_replica.as_ref().and_then(|(_, hash)| hash.as_deref());
        let is_equal = |pod: &Pod| revision(pod) == served || created(&pod.metadata) < Some(since);
        self.selectors() == record.selectors && (self.pods().next().is_none() || self.pods().any(is_equal))
    }

    fn selectors(&self) -> u64 {
        let mut hasher = DefaultHasher::new();
        for service in &self.services {
            selector(service).hash(&mut hasher);
        }
        hasher.finish()
    }

    fn resources(&self) -> Vec<ResourceRef> {
        self.workloads.iter().map(|it| it.resource.clone()).collect()
    }

    fn record(&self, period: Option<Period>, now: Timestamp) -> Record {
        let last_replica = match self.ready.as_slice() {
            [only] => node_name(only).map(|node| (node.to_owned(), revision(only).map(str::to_owned))),
            _ => None,
        };
        Record {
            served_at: now,
            wanted_at: now,
            workloads: self.resources(),
            selectors: self.selectors(),
            last_replica,
            period,
        }
    }

    fn loss(&self, record: &Record, period: Period) -> Loss {
        let workloads = self.resources();
        let former = record.workloads.iter().filter(|it| !workloads.contains(it));
        let host = match &self.key {
            Key::Route { address, .. } => address.split('/').next().map(Into::into),
            Key::Service { .. } => None,
        };
        Loss {
            host,
            entrance: self.object.clone(),
            period,
            services: self.services.iter().map(|it| ResourceRef::of(*it)).collect(),
            former: former.cloned().collect(),
            workloads,
            is_unchanged: self.selectors() == record.selectors,
        }
    }
}

fn ready_pods<'a>(workload: &Workload<'a>) -> impl Iterator<Item = &'a Pod> {
    (workload.pods.iter().copied()).filter(|pod| is_active(pod) && is_ready(pod))
}

/// Returns the time of the request, because `deletionTimestamp` is the end of the grace period.
fn deleted_at(pod: &Pod) -> Option<Timestamp> {
    let grace = SignedDuration::from_secs(pod.metadata.deletion_grace_period_seconds.unwrap_or_default());
    pod.metadata.deletion_timestamp.as_ref()?.0.checked_sub(grace).ok()
}

fn has_lost_its_node(index: &Index<'_>, record: &Record) -> bool {
    let Some((name, _)) = &record.last_replica else {
        return false;
    };
    // The node is deleted, or the nodes cannot be read.
    let Some(node) = index.node(name) else {
        return true;
    };
    node::is_cordoned(node) || node::is_being_removed(node) || node::is_reclaimed(node)
}

fn entrances<'i, 'a>(index: &'i Index<'a>) -> Vec<Entrance<'i, 'a>> {
    let cluster = index.cluster;
    let mut entrances = Vec::new();
    for service in cluster.services.iter() {
        let service: &Service = service;
        if !is_for_monitoring(service) {
            let object = ResourceRef::of(service);
            let key = Key::Service {
                namespace: object.namespace.clone(),
                name: object.name.clone(),
            };
            entrances.extend(Entrance::new(index, key, object, vec![service]));
        }
    }

    let mut routes = BTreeMap::<Key, (ResourceRef, Vec<&Service>)>::new();
    let mut add = |object: &ResourceRef, address: String, backend: &str| {
        let namespace = object.namespace.clone();
        let route = routes.entry(Key::Route { namespace, address });
        let (_, services) = route.or_insert_with(|| (object.clone(), Vec::new()));
        services.extend(index.service(&object.namespace, backend));
    };
    for ingress in cluster.ingresses.iter() {
        let object = ResourceRef::of(&**ingress);
        for (address, backend) in addresses(ingress) {
            add(&object, address, backend);
        }
    }
    for route in cluster.dynamic_objects.iter() {
        for (address, backend) in route.summary().links.iter().flat_map(|links| &links.addresses) {
            add(&route.resource(), address.clone(), backend);
        }
    }
    let routes = routes.into_iter();
    entrances.extend(routes.filter_map(|(key, (object, services))| Entrance::new(index, key, object, services)));
    entrances.retain(|it| {
        cluster.pods.is_known_in(&it.object.namespace) && cluster.services.is_known_in(&it.object.namespace)
    });
    entrances
}

/// Returns each host and path of an Ingress with the name of its Service.
fn addresses(ingress: &Ingress) -> Vec<(String, &str)> {
    let own = || format!("{}/{}", namespace(&ingress.metadata), name(&ingress.metadata));
    let mut addresses = Vec::new();
    for rule in ingress.spec.iter().flat_map(|spec| &spec.rules).flatten() {
        let host = rule.host.clone().unwrap_or_else(own);
        for path in rule.http.iter().flat_map(|http| &http.paths) {
            let address = format!("{host}{}", path.path.as_deref().unwrap_or("/"));
            // Such a backend is an action of the AWS load balancer, such as a redirect.
            let service = path.backend.service.as_ref().filter(|it| {
                let port = it.port.as_ref().and_then(|port| port.name.as_deref());
                port != Some("use-annotation")
            });
            addresses.extend(service.map(|it| (address, it.name.as_str())));
        }
    }
    let default = ingress.spec.iter().flat_map(|spec| &spec.default_backend);
    addresses.extend(default.filter_map(|it| Some((own(), it.service.as_ref()?.name.as_str()))));
    addresses
}
