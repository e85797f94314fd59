//! Tells what each finding has to do with a write, and when it is sure enough to fail it.

use super::{DELIVERY_TIME, Problems};
use crate::proof::{
    Diagnosed, after,
    level::{METRIC_WINDOW, WARM_UP_TIME},
    scope::findings,
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::WorkloadKind;
use opsdeck_diagnosis::{
    Blame, Cause, Change, Evidence, Finding, Reach, Reason, ResourceRef, Severity, Signal, Write, WriteKind,
};
use std::ptr;

/// A problem that has begun this shortly before a write can be its effect, because clocks differ.
const TIME_TOLERANCE: SignedDuration = SignedDuration::from_secs(10);
/// Pods can fail for a moment, for example before a sidecar is ready.
const FAILURE_TIME: SignedDuration = SignedDuration::from_secs(20);
/// Requests fail while pods are replaced. The logs are clear of that after this time.
const CALM_TIME: SignedDuration = SignedDuration::from_secs(30);
/// Errors fail a rollout that has not ended, once its first pod has been ready for this time.
const CANARY_TIME: SignedDuration = SignedDuration::from_mins(2);
/// A pod that shows no error may take this long to start.
pub(super) const START_TIME: SignedDuration = SignedDuration::from_mins(5);
/// A probe can get an error such as 404 from a program that is still starting.
const PROBE_ERROR_TIME: SignedDuration = SignedDuration::from_mins(2);
/// After a rollout and this time without a problem, only the suspects of a finding can blame a
/// write. The diagnosis clears a change after the same time, so the two agree.
const SERVED_TIME: SignedDuration = SignedDuration::from_mins(2);
/// The same limit for a write whose rollout is not known to have ended.
const PROVEN_TIME: SignedDuration = SignedDuration::from_mins(15);

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum Bearing {
    Caused,
    /// The problem is new and concerns the workloads, but something else can explain it.
    Followed,
    /// The problem concerns the workloads or their callers, and is from before the write.
    Old,
    Unrelated,
}

/// A write with the findings of one diagnosis.
pub(super) struct Case<'a> {
    pub write: &'a Write,
    pub reach: &'a Reach,
    pub diagnosed: Diagnosed<'a>,
    /// The end of the rollout.
    pub ready_at: Option<Timestamp>,
    pub findings: Vec<(&'a Finding, Bearing)>,
}

impl<'a> Case<'a> {
    pub(super) fn new(
        write: &'a Write,
        reach: &'a Reach,
        known: Option<&Problems>,
        ready_at: Option<Timestamp>,
        diagnosed: Diagnosed<'a>,
    ) -> Self {
        let mut case = Self {
            write,
            reach,
            diagnosed,
            ready_at,
            findings: Vec::new(),
        };
        let relevant = findings(diagnosed.diagnosis).filter(|finding| finding.is_relevant());
        case.findings = relevant.map(|it| (it, case.bearing(it, known))).collect();
        case
    }

    pub(super) fn all(&self, wanted: Bearing) -> impl Iterator<Item = &'a Finding> {
        let selected = self.findings.iter().filter(move |(_, bearing)| *bearing == wanted);
        selected.map(|(finding, _)| *finding)
    }

    pub(super) fn first(&self, wanted: Bearing) -> Option<&'a Finding> {
        self.all(wanted).next()
    }

    /// Returns a problem that the workloads themselves had before the write.
    pub(super) fn old_problem(&self) -> Option<&'a Finding> {
        self.all(Bearing::Old).find(|it| self.is_own(it) || self.is_victim(it))
    }

    /// Returns a new failure of a caller or of another client of a store, which nothing connects
    /// with the write.
    pub(super) fn failure_nearby(&self, known: Option<&Problems>) -> Option<&'a Finding> {
        self.all(Bearing::Unrelated).find(|finding| {
            // A caller that only lacks a replica still serves.
            let is_failure =
                finding.cause.is_measured() || matches!(finding.severity, Severity::Critical | Severity::High);
            is_failure
                && finding
                    .concerns()
                    .any(|it| self.reach.callers.contains(it) || self.reach.store_users.contains(it))
                && finding.expected.is_none()
                && !self.is_old(finding, known, false)
                && !self.is_over(finding)
        })
    }

    /// Returns a problem that can still end, or turn out to be an effect of the write.
    pub(super) fn suspicion(&self) -> Option<&'a Finding> {
        let young = self.all(Bearing::Followed).filter(|it| !self.has_settled(it));
        self.all(Bearing::Caused).chain(young).find(|it| !self.is_over(it))
    }

    /// Returns whether a finding only tells of a crash or of errors that are over.
    pub(super) fn is_over(&self, finding: &Finding) -> bool {
        if finding.serving_since.is_some() {
            return true;
        }
        let counts = &self.diagnosed.cluster.log_counts;
        finding.evidence.first().is_some_and(Evidence::is_from_log)
            && !finding.cause.is_measured()
            && self.unfinished().is_none()
            && counts.have_errors_stopped(&finding.resource, self.write.time, self.diagnosed.time)
    }

    /// Returns whether a problem that the write has not caused concerns a workload.
    pub(super) fn is_excused(&self, workload: &ResourceRef) -> bool {
        let mut others = self.findings.iter().filter(|(_, bearing)| *bearing != Bearing::Caused);
        others.any(|(finding, _)| finding.concerns().any(|object| object == workload))
    }

    /// Returns the time of the first change of a callee after the rollout. That change can explain
    /// the errors that begin with it.
    pub(super) fn callee_change(&self) -> Option<Timestamp> {
        let (ready_at, changes) = (self.ready_at?, self.reach.callee_changes.iter().copied());
        // The interval in which it happens has its first errors.
        let first = changes.filter(|time| *time >= ready_at).min()?;
        Some(after(first, -WARM_UP_TIME))
    }

    /// Returns the time after which a new failure needs the diagnosis to be that of the write.
    pub(super) fn proven_at(&self) -> Timestamp {
        let Some(mut start) = self.ready_at else {
            return after(self.write.time, PROVEN_TIME);
        };
        if self.reach.workloads.iter().any(|it| it.awaits_files) {
            start = start.max(after(self.write.time, DELIVERY_TIME));
        }
        after(start, SERVED_TIME)
    }

    /// Returns whether a callee was changed before an error began.
    pub(super) fn follows_callee(&self, began: Option<Timestamp>) -> bool {
        self.callee_change().is_some_and(|time| began >= Some(time))
    }

    /// Returns whether something else in the namespace has broken since the write.
    pub(super) fn has_other_new_problem(&self) -> bool {
        self.findings.iter().any(|(finding, bearing)| {
            *bearing != Bearing::Caused
                && finding.resource.namespace == self.write.object.namespace
                && finding.since >= Some(self.write.time)
        })
    }

    /// Names the problems of the namespace that do not count.
    pub(super) fn remarks(&self) -> Vec<String> {
        let describe = |&(finding, bearing): &(&Finding, Bearing)| {
            let is_neighbor = finding.resource.namespace == self.write.object.namespace;
            match bearing {
                Bearing::Old => Some(format!("{}. The problem predates the change.", finding.summary)),
                Bearing::Unrelated if is_neighbor && self.has_settled(finding) => {
                    Some(format!("{}. Nothing connects it with the change.", finding.summary))
                }
                _ => None,
            }
        };
        self.findings.iter().filter_map(describe).collect()
    }

    /// Returns whether a problem has lasted too long to be part of a healthy rollout.
    pub(super) fn is_sure(&self, finding: &Finding) -> bool {
        let (now, workloads) = (self.diagnosed.time, &self.reach.workloads);
        let began = finding.since.unwrap_or_default().max(self.write.time);
        if !(self.has_settled(finding) || self.is_lone_crash(finding)) || now < after(began, FAILURE_TIME) {
            return false;
        }
        // The pods can have recovered. A lack of memory returns.
        if finding.serving_since.is_some() {
            return finding.cause == Cause::OutOfMemory;
        }
        if workloads.iter().any(|it| it.is_failing) && !finding.cause.is_measured() {
            return true;
        }
        let is_starting = workloads.iter().any(|it| it.is_starting);
        if is_starting && finding.names_no_error {
            return now >= after(self.write.time, START_TIME);
        }
        if is_starting && matches!(finding.cause, Cause::ProbeFailed | Cause::ReadinessProbeTiming) {
            return now >= after(self.write.time, PROBE_ERROR_TIME);
        }
        let is_from_log = finding.evidence.first().is_some_and(Evidence::is_from_log);
        let is_of_caller = self.reach.callers.contains(&finding.resource);
        let may_be_of_rollout = finding.cause.is_measured() || is_from_log || is_of_caller;
        !may_be_of_rollout || (now >= self.calm_at(finding) && !self.is_over(finding))
    }

    /// Returns the time from which errors are no longer those of the replacement of pods.
    fn calm_at(&self, finding: &Finding) -> Timestamp {
        let first_ready = self.reach.workloads.iter().filter_map(|it| it.first_ready).min();
        let time = match (self.ready_at, first_ready) {
            (Some(ready_at), _) => after(ready_at, CALM_TIME),
            (None, Some(first)) => after(first.max(self.write.time), CANARY_TIME),
            (None, None) => after(self.write.time, START_TIME),
        };
        // A metric is an average that still includes the rollout.
        let deciding = finding.signals.first();
        let metric = deciding.and_then(|(object, signal)| self.diagnosed.cluster.metric(object, *signal));
        metric.map_or(time, |_| after(time, METRIC_WINDOW))
    }

    pub(super) fn has_settled(&self, finding: &Finding) -> bool {
        let mut settled = self.diagnosed.diagnosis.findings.iter();
        finding.expected.is_none() && settled.any(|other| ptr::eq(other, finding))
    }

    /// Returns whether a new application crashes although nothing that it can need is starting.
    fn is_lone_crash(&self, finding: &Finding) -> bool {
        let diagnosis = self.diagnosed.diagnosis;
        let expected = findings(diagnosis).filter(|it| it.expected.is_some());
        let mut starting = diagnosis.starting.iter().chain(expected.map(|it| &it.resource));
        finding.expected.is_some_and(|it| it.reason == Reason::NewApplication)
            && finding.cause == Cause::ApplicationCrash
            && finding.blames.is_none()
            && !starting.any(|other| other.namespace == finding.resource.namespace && *other != finding.resource)
    }

    fn is_own(&self, finding: &Finding) -> bool {
        // Only the evidence names the workload that a selector misses.
        let is_missed = finding.cause == Cause::ServiceSelectorMismatch
            && (finding.evidence.first()).is_some_and(|fact| fact.object == self.write.object);
        finding.resource == self.write.object || self.reach.contains(&finding.resource) || is_missed
    }

    fn is_victim(&self, finding: &Finding) -> bool {
        finding.affected.iter().any(|it| self.reach.workload(it).is_some())
    }

    fn names_service(&self, finding: &Finding) -> bool {
        finding.blames.as_ref().is_some_and(|it| self.reach.contains(it))
    }

    fn bearing(&self, finding: &Finding, known: Option<&Problems>) -> Bearing {
        let (write, namespace) = (self.write, &finding.resource.namespace);
        let suspect = finding.changes.iter().find(|change| change.blame.is_some());
        // The tenant of another namespace could otherwise fail a change by logging errors.
        let is_near = namespace.is_empty() || write.object.namespace.is_empty() || *namespace == write.object.namespace;
        let is_foreign = !is_near && !self.reach.callers.contains(&finding.resource);
        let is_blamed = !is_foreign && suspect.is_some_and(|change| write.is_meant_by(change));
        let (is_own, is_victim) = (self.is_own(finding), self.is_victim(finding));
        let is_caller = !is_foreign && (self.reach.callers.contains(&finding.resource) || self.names_service(finding));
        let has_evidence = is_blamed && suspect.is_some_and(|change| change.blame == Some(Blame::Evidence));
        if !(is_own || is_victim || is_caller || has_evidence) || self.may_be_noise(finding) {
            return Bearing::Unrelated;
        }
        if self.is_old(finding, known, is_blamed) {
            return Bearing::Old;
        }
        let is_of_calls = finding.cause.is_measured() || finding.blames.is_some();
        if is_of_calls && !has_evidence && self.follows_callee(finding.since) {
            return Bearing::Followed;
        }
        if !has_evidence && !is_victim && self.reach.changed_callers.contains(&finding.resource) {
            return Bearing::Unrelated;
        }
        let is_late = finding.since > Some(self.proven_at());
        if is_blamed || (!is_late && !is_foreign && self.explains(finding, suspect)) {
            Bearing::Caused
        } else if is_own || is_victim {
            Bearing::Followed
        } else {
            Bearing::Unrelated
        }
    }

    fn is_old(&self, finding: &Finding, known: Option<&Problems>, is_blamed: bool) -> bool {
        // A release that fails like the one before it is at fault if still older pods work.
        let runner = self.reach.workload(&finding.resource);
        if runner.is_some_and(|it| it.is_failing && it.has_working_old_pods) {
            return false;
        }
        if known.is_some_and(|known| known.contains(finding)) || self.quotes_usual_error(finding) {
            return true;
        }
        match finding.since {
            _ if is_blamed => false,
            Some(since) => after(since, TIME_TOLERANCE) < self.write.time,
            None => known.is_none() && finding.resource != self.write.object,
        }
    }

    /// Returns whether a finding rests on an error that was about as frequent before the write.
    fn quotes_usual_error(&self, finding: &Finding) -> bool {
        let Some((workload, Signal::LogErrors)) = finding.signals.first() else {
            return false;
        };
        let quoted = finding.evidence.iter().find(|fact| fact.is_from_log());
        let counts = &self.diagnosed.cluster.log_counts;
        let errors = quoted.and_then(|fact| counts.quoted_error(workload, fact.time?));
        let (errors, time) = (errors.unwrap_or_default(), self.write.time);
        let before = errors
            .within(after(time, -CANARY_TIME)..after(time, -WARM_UP_TIME))
            .mean();
        let is_steady = finding.cause.is_measured() && self.reach.workloads.iter().all(|it| !it.is_failing);
        // Two pods are read after a rollout, and perhaps only one before.
        is_steady
            && before
                .zip(errors.within(time..).mean())
                .is_some_and(|(before, now)| now < 3.0 * before)
    }

    /// Returns whether a finding rests only on an unknown error whose earlier level is lost with
    /// the old pods, while the callers go on with their work.
    fn may_be_noise(&self, finding: &Finding) -> bool {
        let [(workload, Signal::LogErrors)] = finding.signals.as_slice() else {
            return false;
        };
        let errors = self.diagnosed.cluster.series(workload, Signal::LogErrors);
        finding.cause == Cause::RequestsFail
            && finding.affected.is_empty()
            && self.reach.has_working_caller
            && self.reach.workload(workload).is_some()
            && errors.within(..after(self.write.time, -WARM_UP_TIME)).is_empty()
    }

    /// Returns whether the write explains a new problem whose first suspect is another one, or none.
    fn explains(&self, finding: &Finding, suspect: Option<&Change>) -> bool {
        let (write, root) = (self.write, &finding.resource);
        let is_rollout = write.kind == WriteKind::Rollout;
        if is_rollout && self.is_own(finding) {
            // A rollout brings the other writes of its release into effect.
            return suspect.is_none_or(|it| it.time <= Some(after(write.time, TIME_TOLERANCE)));
        }
        if suspect.is_some() || write.kind == WriteKind::Scaling || !self.is_in_use() {
            return false;
        }
        if self.is_own(finding) {
            let is_config = matches!(write.object.kind.as_str(), "ConfigMap" | "Secret");
            return *root == write.object || (is_config && self.reach.workload(root).is_some_and(|it| it.uses_write));
        }
        if self.is_victim(finding) {
            // Such an object, as a Secret or a quota, has a problem only if a pod asks for it.
            let serves = WorkloadKind::of(&root.kind).is_some() || root.kind == "Service" || !root.group.is_empty();
            return is_rollout && self.ready_at.is_none() && !serves && root.namespace == write.object.namespace;
        }
        let is_of_requests = finding.cause.is_measured() && finding.blames.is_none();
        is_of_requests || self.names_service(finding)
    }
}
