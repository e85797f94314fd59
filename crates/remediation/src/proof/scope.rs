//! The objects that a proof watches, and the problems that they had before the fix.

use super::Diagnosed;
use crate::{
    PreparedFix, Progress,
    lookup::{self, pods_of},
    object::{is_guard, restricts_admission},
    progress,
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_diagnosis::{
    Cause, Cluster, Diagnosis, Finding, PERMANENT_ERRORS, ResourceRef, callers, dependents,
    lean::{ContainerStatus, Pod},
};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// Bounds the size of a stored proof.
const MAX_DEPENDENTS: usize = 100;
/// A healthy container can crash once, for example before its sidecar is ready.
const MAX_RESTARTS: i32 = 1;
/// The pods from before a fix can run for this long after it.
const OLD_POD_TIME: SignedDuration = SignedDuration::from_mins(1);
/// The kubelet updates the files of a ConfigMap within this time.
const FILE_DELAY: SignedDuration = SignedDuration::from_secs(90);
/// Admission reads quotas and webhooks from caches.
const ADMISSION_DELAY: SignedDuration = SignedDuration::from_secs(5);

#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Scope {
    pub problem: ResourceRef,
    cause: Option<Cause>,
    /// The objects that the fix writes.
    changed: BTreeSet<ResourceRef>,
    /// The healthy objects that need a changed one.
    dependents: BTreeSet<ResourceRef>,
    /// The workloads that the problem keeps from starting.
    affected: BTreeSet<ResourceRef>,
    /// Problems that the fix is not meant to end.
    known: BTreeSet<(ResourceRef, Cause)>,
    /// The creation of the newest pod before the fix, by the clock of the API server.
    newest_pod: Option<Timestamp>,
    /// The restarts of the watched containers before the fix.
    restarts: i64,
    /// The last success of a CronJob before the fix.
    last_success: Option<Timestamp>,
}

impl Scope {
    pub(super) fn new(problem: &ResourceRef, fix: &PreparedFix, before: Diagnosed<'_>) -> Self {
        // An Issue has no API group.
        let mut found = findings(before.diagnosis).map(|finding| &finding.resource);
        let is_exact = findings(before.diagnosis).any(|finding| finding.resource == *problem);
        let custom = found.find(|it| !is_exact && ResourceRef::new(&it.kind, &it.namespace, &it.name) == *problem);
        let problem = custom.unwrap_or(problem);
        let objects = fix.operations.iter().map(|operation| &operation.object);
        let written = objects.filter(|object| object.kind != "Pod");
        let written = written.map(|object| ResourceRef::new(&object.kind, &object.namespace, &object.name));
        let changed: BTreeSet<_> = written.chain([fix.target.clone()]).collect();
        let own = findings(before.diagnosis).find(|finding| finding.resource == *problem);
        let cause = own.map(|finding| finding.cause);
        let relevant = || findings(before.diagnosis).filter(|finding| finding.is_relevant());
        let unhealthy = relevant().flat_map(|finding| finding.affected.iter().chain([&finding.resource]));
        let unhealthy: BTreeSet<_> = unhealthy.chain(&before.diagnosis.starting).collect();
        let dependents = dependents(before.cluster, &changed, before.time).into_iter();
        let dependents = dependents.filter(|dependent| !unhealthy.contains(dependent));
        let mut scope = Self {
            problem: problem.clone(),
            cause,
            dependents: dependents.take(MAX_DEPENDENTS).collect(),
            changed,
            affected: own
                .iter()
                .flat_map(|own| &own.affected)
                .take(MAX_DEPENDENTS)
                .cloned()
                .collect(),
            known: BTreeSet::new(),
            newest_pod: None,
            restarts: 0,
            last_success: last_success(before.cluster, problem),
        };
        // The fix must end the finding that explains the problem, even if it is of another object.
        let explains = |finding: &Finding| match cause {
            Some(cause) => finding.resource == *problem && finding.cause == cause,
            None => finding.affected.contains(problem),
        };
        let known = relevant().filter(|finding| !explains(finding) && scope.is_related(finding));
        scope.known = known.map(|finding| (finding.resource.clone(), finding.cause)).collect();
        scope.newest_pod = scope.pods(before.cluster).filter_map(created).max();
        scope.restarts = scope.restarts(before.cluster);
        scope
    }

    /// Returns the objects of the problem and of the fix, and then those that need them. Other
    /// namespaces are left out: their tenants could otherwise undo a fix by logging errors.
    pub(super) fn with_callers(&self, before: Diagnosed<'_>) -> Vec<ResourceRef> {
        let mut own = self.changed.clone();
        own.insert(self.problem.clone());
        let mut others: BTreeSet<_> = own.union(&self.affected).cloned().collect();
        others.extend(callers(before.cluster, &others, before.time));
        others.extend(self.dependents.iter().cloned());
        others.retain(|other| own.iter().any(|object| object.namespace == other.namespace));
        own.iter().chain(others.difference(&own)).cloned().collect()
    }

    /// Returns whether a finding from signals stands against the fix.
    pub(super) fn has_signal_finding(&self, after: Diagnosed<'_>, start: Timestamp) -> bool {
        let mut findings = self.new_findings(after, start);
        findings.any(|finding| !finding.signals.is_empty() && self.is_related(finding))
    }

    /// Returns the finding that shows that the problem lasts, perhaps with another cause.
    pub(super) fn remaining<'d>(&self, after: Diagnosed<'d>, start: Timestamp) -> Option<&'d Finding> {
        self.new_findings(after, start).find(|finding| {
            let is_own = finding.resource == self.problem;
            (is_own && Some(finding.cause) == self.cause)
                || (finding.is_relevant() && (is_own || finding.affected.contains(&self.problem)))
        })
    }

    /// Returns a new problem that the fix can have caused.
    pub(super) fn side_effect<'d>(&self, after: Diagnosed<'d>, start: Timestamp) -> Option<&'d Finding> {
        let mut findings = self.new_findings(after, start);
        findings.find(|finding| finding.is_relevant() && self.is_related(finding))
    }

    fn new_findings<'d>(&self, after: Diagnosed<'d>, start: Timestamp) -> impl Iterator<Item = &'d Finding> {
        findings(after.diagnosis).filter(move |finding| {
            !self.known.contains(&(finding.resource.clone(), finding.cause))
                && !self.is_past_eviction(finding, after.cluster, start)
        })
    }

    /// Returns whether a finding only tells of the eviction of old pods, which it does for minutes.
    fn is_past_eviction(&self, finding: &Finding, cluster: &Cluster, start: Timestamp) -> bool {
        let is_evicted = |pod: &Pod| pod.status.as_ref().and_then(|status| status.reason.as_deref()) == Some("Evicted");
        // Some controllers delete evicted pods at once.
        let mut times = finding.evidence.iter().filter_map(|evidence| evidence.time);
        finding.cause == Cause::Evicted
            && times.all(|time| time.duration_since(start) < OLD_POD_TIME)
            && !self.new_pods(cluster).any(is_evicted)
    }

    fn is_related(&self, finding: &Finding) -> bool {
        // The tenant of another namespace could otherwise undo a fix by logging errors.
        let is_foreign = ![self.problem.namespace.as_str(), ""].contains(&finding.resource.namespace.as_str());
        if is_foreign && !finding.signals.is_empty() && !finding.affected.contains(&self.problem) {
            return false;
        }
        let suspect = finding.changes.first().map(|change| &change.resource);
        // Any pod that cannot be scheduled refers to the changes of all nodes.
        let blames_fix = suspect.is_some_and(|suspect| suspect.kind != "Node" && self.changed.contains(suspect));
        // A workload that the problem has affected refers to the change that the fix has undone.
        let blames_fix = blames_fix && !self.affected.contains(&finding.resource);
        let has_own_change = suspect == Some(&finding.resource);
        let mut objects = finding.affected.iter().chain([&finding.resource]);
        objects.any(|object| self.is_watched(object))
            || blames_fix
            || (self.dependents.contains(&finding.resource) && !has_own_change)
            || finding.signals.iter().any(|(object, _)| self.is_healthy_caller(object))
    }

    /// Returns whether an object of the problem's namespace needs a changed one, and had no
    /// problem.
    pub(super) fn is_healthy_caller(&self, object: &ResourceRef) -> bool {
        object.namespace == self.problem.namespace && self.dependents.contains(object)
    }

    /// Returns whether the fix has replaced all pods of a workload.
    pub(super) fn has_only_new_pods(&self, workload: &ResourceRef, cluster: &Cluster) -> bool {
        self.is_watched(workload)
            && pods_of(cluster, workload)
                .into_iter()
                .all(|pod| created(pod) > self.newest_pod)
    }

    pub(super) fn is_watched(&self, object: &ResourceRef) -> bool {
        *object == self.problem || self.changed.contains(object)
    }

    /// Returns whether the fix is of another object, and the problem can be waiting for a retry.
    ///
    /// The kubelet waits up to five minutes.
    pub(super) fn awaits_retry(&self, finding: &Finding, cluster: &Cluster) -> bool {
        if self.changed.contains(&self.problem) || Some(finding.cause) != self.cause {
            return false;
        }
        let retries = usize::try_from(self.restarts(cluster) - self.restarts);
        self.restarts > 0 && retries.is_ok_and(|retries| retries <= self.pods(cluster).count())
    }

    /// Returns whether the crashing pods stay, and no run that can have seen the fix has crashed.
    ///
    /// A revert in Git names the workload even if it changes only a ConfigMap. Its progress is
    /// pending until the pods are ready.
    pub(super) fn awaits_restart(&self, progress: &Progress, cluster: &Cluster, start: Timestamp) -> bool {
        let can_keep_pods = *progress != Progress::Done || self.changed.iter().any(|it| *it != self.problem);
        let ends = self
            .pods(cluster)
            .flat_map(containers)
            .flat_map(|it| [&it.state, &it.last_state]);
        let crashes = ends
            .filter_map(|state| state.as_ref()?.terminated.as_ref())
            .filter(|it| it.exit_code != 0);
        let last_start = crashes.filter_map(|run| Some(run.started_at.as_ref()?.0)).max();
        can_keep_pods
            && self.restarts > 0
            && self.new_pods(cluster).next().is_none()
            && last_start.is_some_and(|time| time.duration_since(start) < FILE_DELAY)
    }

    /// Returns whether the fix has lifted a restriction of pods, and none was created or refused
    /// since.
    pub(super) fn awaits_admission(&self, after: Diagnosed<'_>, start: Timestamp) -> bool {
        let is_old = |finding: &Finding| {
            let mut times = finding.evidence.iter().filter_map(|evidence| evidence.time);
            times.all(|time| time.duration_since(start) < ADMISSION_DELAY)
        };
        self.changed.iter().any(|object| restricts_admission(&object.kind))
            && self.new_pods(after.cluster).next().is_none()
            && self.remaining(after, start).is_some_and(is_old)
    }

    /// Returns the finding of a workload that a guard or a custom resource has affected. The
    /// finding of such an object can end with its change, whether or not the workload recovers.
    pub(super) fn still_affected<'d>(&self, after: Diagnosed<'d>, start: Timestamp) -> Option<&'d Finding> {
        let has_no_pods = is_guard(&self.problem.kind) || !self.problem.group.is_empty();
        let mut findings = self.new_findings(after, start);
        findings.find(|finding| has_no_pods && finding.is_relevant() && self.affected.contains(&finding.resource))
    }

    pub(super) fn was_scaled_to_zero(&self) -> bool {
        self.cause == Some(Cause::ScaledToZero)
    }

    /// Returns whether the problem is of a CronJob that has had no success since the fix.
    pub(super) fn awaits_run(&self, cluster: &Cluster) -> bool {
        self.problem.kind == "CronJob" && last_success(cluster, &self.problem) <= self.last_success
    }

    pub(super) fn has_failed_run(&self, cluster: &Cluster) -> bool {
        let has_failed = |container: &ContainerStatus| {
            let ended = container.state.as_ref().and_then(|state| state.terminated.as_ref());
            ended.is_some_and(|ended| ended.exit_code != 0)
        };
        self.has_failing_pod(cluster) || self.new_containers(cluster).any(has_failed)
    }

    /// Returns a watched workload that lacks replicas, but still has time.
    pub(super) fn starting<'d>(&self, diagnosis: &'d Diagnosis) -> Option<&'d ResourceRef> {
        let mut starting = diagnosis.starting.iter();
        starting.find(|workload| self.is_watched(workload) || self.affected.contains(workload))
    }

    /// Returns the starting workloads that lack ready pods. The diagnosis also gives a caller with
    /// ready pods time to recover, but its errors can be those of the fix.
    pub(super) fn lacking_replicas(&self, after: Diagnosed<'_>) -> BTreeSet<ResourceRef> {
        let serves = |resource: &ResourceRef| {
            let workload = lookup::workload(after.cluster, resource);
            workload.is_some_and(|it| progress::has_rollout(&it) && progress::has_all_pods(&it) == Progress::Done)
        };
        let starting = after.diagnosis.starting.iter();
        let own = starting.filter(|workload| self.is_watched(workload) || self.affected.contains(workload));
        own.filter(|workload| !serves(workload)).cloned().collect()
    }

    /// Returns whether only workloads that the problem has affected still recover.
    pub(super) fn awaits_callers(&self, diagnosis: &Diagnosis) -> bool {
        // `recovering` has no API groups.
        let is_problem = |other: &ResourceRef| other.key() == self.problem.key();
        diagnosis.recovering.iter().any(is_problem) && !diagnosis.starting.iter().any(is_problem)
    }

    fn all_pods<'c>(&self, cluster: &'c Cluster) -> impl Iterator<Item = &'c Pod> {
        let others = self.changed.iter().filter(|object| **object != self.problem);
        let workloads = others.chain([&self.problem]);
        workloads.flat_map(move |workload| pods_of(cluster, workload))
    }

    fn pods<'c>(&self, cluster: &'c Cluster) -> impl Iterator<Item = &'c Pod> {
        (self.all_pods(cluster)).filter(|pod| pod.metadata.deletion_timestamp.is_none())
    }

    pub(super) fn has_terminating_pod(&self, cluster: &Cluster) -> bool {
        (self.all_pods(cluster)).any(|pod| pod.metadata.deletion_timestamp.is_some())
    }

    fn new_pods<'c>(&self, cluster: &'c Cluster) -> impl Iterator<Item = &'c Pod> {
        self.pods(cluster).filter(|pod| created(pod) > self.newest_pod)
    }

    fn new_containers<'c>(&self, cluster: &'c Cluster) -> impl Iterator<Item = &'c ContainerStatus> {
        self.new_pods(cluster).flat_map(containers)
    }

    /// Returns the restarts of all containers of the watched workloads.
    pub(super) fn restarts(&self, cluster: &Cluster) -> i64 {
        let containers = self.pods(cluster).flat_map(containers);
        containers.map(|container| i64::from(container.restart_count)).sum()
    }

    /// Returns whether a pod from after the fix crashes again and again, or cannot start.
    pub(super) fn has_failing_pod(&self, cluster: &Cluster) -> bool {
        self.new_containers(cluster).any(|container| {
            let waiting = container.state.as_ref().and_then(|state| state.waiting.as_ref());
            let reason = waiting.and_then(|waiting| waiting.reason.as_deref());
            reason.is_some_and(|reason| PERMANENT_ERRORS.contains(&reason)) || container.restart_count > MAX_RESTARTS
        })
    }

    /// Returns whether a pod from after the fix has started, and is not ready.
    pub(super) fn has_unready_pod(&self, cluster: &Cluster) -> bool {
        let mut containers = self.new_containers(cluster);
        containers.any(|container| !container.ready && (container.started == Some(true) || container.restart_count > 0))
    }
}

pub(super) fn findings(diagnosis: &Diagnosis) -> impl Iterator<Item = &Finding> {
    diagnosis.findings.iter().chain(&diagnosis.unsettled)
}

fn last_success(cluster: &Cluster, cron_job: &ResourceRef) -> Option<Timestamp> {
    let status = cluster.cron_jobs.find(cron_job)?.status.as_ref()?;
    Some(status.last_successful_time.as_ref()?.0)
}

pub(super) fn created(pod: &Pod) -> Option<Timestamp> {
    Some(pod.metadata.creation_timestamp.as_ref()?.0)
}

fn containers(pod: &Pod) -> impl Iterator<Item = &ContainerStatus> {
    let statuses = pod.status.iter();
    let lists = statuses.flat_map(|status| [&status.init_container_statuses, &status.container_statuses]);
    lists.flatten().flatten()
}
