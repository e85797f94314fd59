//! Follows the outages of the workloads, from their pods and the injected faults alone.

use crate::replay::{behavior::Behavior, cluster::Pods};
use std::collections::{BTreeMap, BTreeSet};

// An outage ends after two healthy minutes. Opsdeck sees their start a little late, so between the
// next two times a failure can belong to the same outage, or to the next.
const MIN_OUTAGE_GAP: i64 = 110;
pub(super) const MAX_OUTAGE_GAP: i64 = 150;
/// A pod that has crashed often counts as healthy only after this time.
pub(super) const STABLE_TIME: i64 = 180;
/// Errors that first show within this time can be those of one fault.
const SAME_FAULT_TIME: i64 = 60;

/// An object, and the servers that its errors name. Objects that share one have the same fault.
pub(super) type Faults = BTreeSet<String>;

#[derive(Default)]
pub(super) struct Workloads(BTreeMap<String, Workload>);

#[derive(Default)]
pub(super) struct Workload {
    pub down_since: Option<i64>,
    /// The last time at which a pod has failed or has changed its readiness.
    pub unsettled_at: i64,
    /// The time at which an outage that follows another has begun, or has got worse.
    pub returned_at: Option<i64>,
    /// The total time for which an open incident has shown the workload or its fault.
    pub shown_seconds: i64,
    /// The first appearance of the error of all pods, if that is a later fault of this outage.
    pub other_fault_at: Option<i64>,
    /// The start of the present outage.
    began_at: i64,
    /// The errors of this outage, each with its first appearance.
    errors: BTreeMap<String, i64>,
    servers: Faults,
    /// The faults that were injected in this outage.
    injected: BTreeSet<String>,
    /// The worst damage of this outage.
    worst: Option<Damage>,
    ready: usize,
    looping_run: i64,
    has_crashed: bool,
    has_earlier_outage: bool,
    /// The last time at which a pod has failed, or a fault was injected.
    failed_at: Option<i64>,
}

#[derive(Clone, Copy, Eq, Ord, PartialEq, PartialOrd)]
enum Damage {
    /// The new pods of a rollout are not ready, while the old ones serve.
    Rollout,
    Partial,
    Total,
}

// === impl Workloads ===

impl Workloads {
    pub(super) fn entry(&mut self, name: &str) -> &mut Workload {
        self.0.entry(name.into()).or_default()
    }

    pub(super) fn get(&self, name: &str) -> Option<&Workload> {
        self.0.get(name)
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = (&String, &Workload)> {
        self.0.iter()
    }

    pub(super) fn iter_mut(&mut self) -> impl Iterator<Item = &mut Workload> {
        self.0.values_mut()
    }

    /// Returns the workloads that have had no ready pod for this time.
    pub(super) fn down(&self, now: i64, time: i64) -> impl Iterator<Item = &String> {
        self.iter()
            .filter_map(move |(name, it)| (now - it.down_since? >= time).then_some(name))
    }

    /// Returns all workloads, and the servers that they name.
    pub(super) fn objects(&self) -> Faults {
        self.0.keys().flat_map(|name| self.faults(name)).collect()
    }

    pub(super) fn faults(&self, object: &str) -> Faults {
        let mut faults = self.get(object).map(|it| it.servers.clone()).unwrap_or_default();
        faults.insert(object.into());
        faults
    }

    pub(super) fn faults_of(&self, is_named: impl Fn(&str) -> bool) -> Faults {
        let named = self.objects().into_iter().filter(|object| is_named(object));
        named.flat_map(|object| self.faults(&object)).collect()
    }

    /// Returns whether the errors of any workload name an object.
    pub(super) fn has_clients(&self, object: &str) -> bool {
        self.iter().any(|(_, it)| it.servers.contains(object))
    }

    /// Returns since when a namespace has been failing, if all of it has recovered before.
    pub(super) fn returned_at(&self, team: &str, now: i64) -> Option<i64> {
        let own = self.iter().filter(|(name, _)| namespace(name) == team);
        let failing = own.map(|(_, it)| it).filter(|it| it.is_in_outage(now));
        let first = failing.min_by_key(|it| it.began_at)?;
        first.has_earlier_outage.then_some(first.began_at)
    }

    pub(super) fn related<'a>(&'a self, faults: &'a Faults) -> impl Iterator<Item = (&'a String, &'a Workload)> {
        self.iter()
            .filter(|(name, it)| faults.contains(*name) || !it.servers.is_disjoint(faults))
    }
}

// === impl Workload ===

impl Workload {
    /// Returns whether the fault can explain a page. One that only flaps cannot.
    pub(super) fn inject(&mut self, behavior: &Behavior, now: i64) -> bool {
        self.fail(now);
        let fault = match behavior {
            Behavior::Crash(crash) => {
                self.has_crashed = true;
                self.servers.extend(crash.lines.iter().filter_map(|line| server(line)));
                format!("crash {} {} {:?}", crash.exit, crash.reason, crash.lines)
            }
            Behavior::Unready { message } => format!("unready {message:?}"),
            Behavior::FailPull { message } => format!("fail-pull {message:?}"),
            Behavior::Inject(_) | Behavior::Log(_) | Behavior::Metric(_) => return true,
        };
        self.injected.insert(fault)
    }

    /// Returns whether the pods can explain a page: the outage is worse than it has ever been, or
    /// has begun without an injected fault, such as with a dead node.
    pub(super) fn observe(&mut self, pods: &Pods, now: i64) -> bool {
        // A rollout that has waited for the end of a fault starts new pods.
        if std::mem::replace(&mut self.ready, pods.ready) != pods.ready {
            self.unsettled_at = now;
        }
        self.looping_run = pods.looping_run;
        let damage = Damage::of(pods);
        self.down_since = (damage == Some(Damage::Total)).then(|| self.down_since.unwrap_or(now));
        let Some(damage) = damage else { return false };
        self.fail(now);
        self.unsettled_at = now;
        self.observe_errors(&pods.errors, now);
        if self.worst >= Some(damage) {
            return false;
        }
        if self.has_earlier_outage {
            self.returned_at = Some(now);
        }
        let is_first = self.worst.replace(damage).is_none();
        !is_first || (self.injected.is_empty() && damage > Damage::Rollout)
    }

    /// Returns the time from which the workload counts as quiet. A container in a crash loop must
    /// first run twice as long as before its last crash.
    pub(super) fn settles_at(&self) -> i64 {
        self.unsettled_at + 2 * self.looping_run
    }

    /// Returns whether Opsdeck can still count the last failure as the present outage.
    pub(super) fn is_in_outage(&self, now: i64) -> bool {
        let gap = MAX_OUTAGE_GAP + if self.has_crashed { STABLE_TIME } else { 0 };
        self.failed_at.is_some_and(|at| now - at < gap)
    }

    /// Returns whether the workload has crashed with errors that name no server.
    pub(super) fn has_own_bug(&self) -> bool {
        self.has_crashed && self.servers.is_empty()
    }

    /// An error that names a server can be of an outage that is known already, so it is no other fault.
    fn observe_errors(&mut self, errors: &[String], now: i64) {
        for error in errors {
            self.errors.entry(error.clone()).or_insert(now);
        }
        self.other_fault_at = None;
        if let Some(error) = errors.first()
            && errors.iter().all(|other| other == error)
            && server(error).is_none()
            && self
                .errors
                .values()
                .any(|at| self.errors[error] - at >= SAME_FAULT_TIME)
        {
            self.other_fault_at = Some(self.errors[error]);
        }
    }

    fn fail(&mut self, now: i64) {
        if !self.is_in_outage(now) {
            (self.servers, self.has_crashed) = (Faults::new(), false);
            (self.errors, self.began_at) = (BTreeMap::new(), now);
        }
        if self.failed_at.replace(now).is_some_and(|at| now - at >= MIN_OUTAGE_GAP) {
            (self.injected, self.worst, self.has_earlier_outage) = (BTreeSet::new(), None, true);
        }
    }
}

// === impl Damage ===

impl Damage {
    fn of(pods: &Pods) -> Option<Self> {
        if pods.ready >= pods.replicas {
            return (pods.unready > 0).then_some(Self::Rollout);
        }
        Some(if pods.ready == 0 { Self::Total } else { Self::Partial })
    }
}

pub(super) fn namespace(workload: &str) -> &str {
    workload.split_once('/').map_or("", |(namespace, _)| namespace)
}

/// Returns the object for the host in an error such as `dial tcp postgres.data.svc:5432: …`.
fn server(line: &str) -> Option<String> {
    let (host, _) = line.split_once("dial tcp ")?.1.split_once(':')?;
    Some(match host.split('.').collect::<Vec<_>>()[..] {
        [name, namespace, "svc", ..] => format!("{namespace}/{name}"),
        _ => host.to_owned(),
    })
}
