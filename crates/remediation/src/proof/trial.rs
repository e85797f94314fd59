//! Decides whether a change has made anything worse. `opsdeck verify` and the server both use it.
//!
//! The proof of a fix asks that a problem ends. A trial asks only that none begins: it waits for
//! the rollout, and then watches the workloads and their callers for the soak time.

mod bearing;
mod errors;
mod signals;
mod stalls;

pub use self::signals::Watched;

use self::{
    bearing::{Bearing, Case},
    signals::Comparison,
};
use super::{Diagnosed, after, scope::findings};
use crate::{Progress, lookup, progress};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::verdict::{ChangeVerdict, RolloutProgress, UnclearReason, VerdictState};
use opsdeck_diagnosis::{Cause, Cluster, Finding, Reach, ResourceRef, Runner, Write, WriteKind};
use std::{collections::BTreeSet, sync::Arc};

/// A younger write can be missing in the objects of a diagnosis, so their rollout seems complete.
const WATCH_DELAY: SignedDuration = SignedDuration::from_secs(5);
/// The usual time until the kubelet has delivered new files to a running pod.
const DELIVERY_TIME: SignedDuration = SignedDuration::from_mins(1);
/// A change whose soak time is over when the trial begins is watched for this time.
const MIN_WATCH_TIME: SignedDuration = SignedDuration::from_secs(10);
/// A rise of errors at the end of the soak time gets this time to show whether it lasts.
const SIGNAL_TIME: SignedDuration = SignedDuration::from_mins(1);
/// One crash among several pods can be chance.
const MIN_CRASHES: i32 = 2;

/// The problems of one diagnosis.
#[derive(Clone, Debug)]
pub struct Problems {
    time: Timestamp,
    all: Arc<BTreeSet<(ResourceRef, Cause)>>,
}

/// The state of the judging of one write.
#[derive(Clone, Debug)]
pub struct Trial {
    pub write: Write,
    pub judgement: Judgement,
    /// The last write of the object has failed, so this one is healthy only if it ends the problem.
    pub follows_failure: bool,
    pub started_at: Timestamp,
    /// None unless a diagnosis has run just before the write.
    known: Option<Problems>,
    /// The end of the rollout. It stays, so that an autoscaler cannot start the soak time again.
    ready_at: Option<Timestamp>,
    /// The last time at which a pod of the namespace was starting or terminating.
    pods_changed_at: Timestamp,
}

/// A verdict with its grounds.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Judgement {
    pub state: VerdictState,
    pub since: Timestamp,
    pub until: Option<Timestamp>,
    pub rollout: Option<RolloutProgress>,
    pub reason: Option<UnclearReason>,
    /// The object and the title of the problem that decides the verdict, or that delays it.
    pub problem: Option<(ResourceRef, String)>,
    /// The finding of that problem, if the diagnosis has one.
    pub finding: Option<Finding>,
    /// One sentence for the terminal.
    pub text: String,
    /// The problems and signals that do not count against the write, each with the reason.
    pub remarks: Vec<String>,
    pub watched: Vec<Watched>,
}

// === impl Problems ===

impl Problems {
    pub fn of(diagnosed: Diagnosed<'_>) -> Self {
        let relevant = findings(diagnosed.diagnosis).filter(|finding| finding.is_relevant());
        Self {
            time: diagnosed.time,
            all: Arc::new(relevant.map(|it| (it.resource.clone(), it.cause)).collect()),
        }
    }

    pub fn contains(&self, finding: &Finding) -> bool {
        self.all.contains(&(finding.resource.clone(), finding.cause))
    }
}

// === impl Trial ===

impl Trial {
    /// `before` has the problems of the last diagnosis that did not know the write.
    pub fn new(write: Write, before: Option<&Problems>, now: Timestamp) -> Self {
        // The time of a write has no fractions.
        let known = before.filter(|it| it.time.as_second() <= write.time.as_second());
        Self {
            judgement: Judgement {
                since: write.time,
                ..Judgement::new(VerdictState::RollingOut, "")
            },
            known: known.cloned(),
            pods_changed_at: write.time,
            write,
            follows_failure: false,
            started_at: now,
            ready_at: None,
        }
    }

    pub fn has_begun(&self) -> bool {
        !self.judgement.text.is_empty()
    }

    /// Updates the judgement from a diagnosis. A failure is final.
    pub fn judge(&mut self, reach: &Reach, diagnosed: Diagnosed<'_>, soak: SignedDuration) {
        if self.judgement.state == VerdictState::Failed {
            return;
        }
        if reach.has_changing_pods {
            self.pods_changed_at = diagnosed.time;
        }
        let case = Case::new(&self.write, reach, self.known.as_ref(), self.ready_at, diagnosed);
        let is_current = diagnosed.time >= after(self.write.time, WATCH_DELAY);
        let unfinished = case.hold().map(String::from).or_else(|| case.unfinished());
        let ready_at = self.ready_at.or_else(|| {
            let starts = reach.workloads.iter().filter_map(|it| it.last_start);
            let last = starts.fold(self.write.time, Ord::max).min(diagnosed.time);
            (is_current && unfinished.is_none()).then_some(last)
        });
        let case = Case { ready_at, ..case };
        let mut judgement = match (case.failure(), ready_at) {
            (Some(failure), _) => failure,
            (None, Some(ready_at)) => self.watch(&case, ready_at, soak),
            (None, None) => {
                let step = unfinished.unwrap_or_else(|| "It has only just been written.".into());
                self.await_rollout(&case, step, soak)
            }
        };
        judgement.remarks.extend(case.remarks());
        judgement.watched = signals::watched(reach, ready_at.unwrap_or(self.write.time), diagnosed.cluster);
        self.ready_at = ready_at;
        self.set(judgement, diagnosed.time);
    }

    /// Ends a trial that has no verdict yet, when there is no time left.
    pub fn give_up(&mut self, now: Timestamp) {
        let reason = match self.judgement.state {
            VerdictState::RollingOut => UnclearReason::Unfinished,
            VerdictState::Watching if self.judgement.problem.is_some() => UnclearReason::ProblemFollowed,
            VerdictState::Watching => UnclearReason::Unseen,
            VerdictState::Healthy | VerdictState::Failed | VerdictState::Unclear => return,
        };
        let judgement = Judgement {
            state: VerdictState::Unclear,
            reason: Some(reason),
            until: None,
            rollout: None,
            ..self.judgement.clone()
        };
        self.set(judgement, now);
    }

    /// Ends a trial that has no verdict yet, because its object has been written again.
    pub fn replace(&mut self, now: Timestamp) {
        if !self.judgement.state.is_decided() {
            let text = "It was changed again before the verdict.";
            self.set(Judgement::unclear(UnclearReason::Replaced, text), now);
        }
    }

    fn set(&mut self, mut judgement: Judgement, now: Timestamp) {
        let is_same = judgement.state == self.judgement.state;
        judgement.since = if is_same { self.judgement.since } else { now };
        self.judgement = judgement;
    }

    fn await_rollout(&self, case: &Case<'_>, step: String, soak: SignedDuration) -> Judgement {
        let workloads = &case.reach.workloads;
        let has_waited = case.diagnosed.time >= after(self.write.time, soak);
        if let Some(finding) = case.lasting_refusal(self.pods_changed_at) {
            return Judgement::new(VerdictState::Failed, format!("{}.", finding.summary)).about(Some(finding));
        }
        // An operator or a script can still replace the pods within the soak time.
        if has_waited && let Some(reason) = case.hold() {
            return Judgement::unclear(UnclearReason::NotRunning, format!("No pod has run with it. {reason}"));
        }
        if has_waited && workloads.iter().any(|it| it.is_failing) && case.first(Bearing::Caused).is_none() {
            if let Some(finding) = case.first(Bearing::Followed) {
                let text = "Its pods fail, but another problem can explain that.";
                return Judgement::unclear(UnclearReason::ProblemFollowed, text).about(Some(finding));
            }
            if let Some(finding) = case.old_problem() {
                let text = "Its pods fail as they did before the change.";
                return Judgement::unclear(UnclearReason::OldProblem, text).about(Some(finding));
            }
        }
        let sum = |count: fn(&Runner) -> i32| workloads.iter().map(count).fold(0, i32::saturating_add);
        let (done, wanted) = (sum(|it| it.ready), sum(|it| it.desired));
        let judgement = Judgement {
            rollout: (wanted > 0 && case.hold().is_none()).then_some(RolloutProgress { done, wanted }),
            ..Judgement::new(VerdictState::RollingOut, step)
        };
        // Each new pod is without a node for a moment, for example.
        let problems = case.all(Bearing::Caused).chain(case.all(Bearing::Followed));
        let mut lasting = problems.filter(|it| it.since <= Some(after(case.diagnosed.time, -WATCH_DELAY)));
        judgement.about(lasting.next())
    }

    fn watch(&self, case: &Case<'_>, ready_at: Timestamp, soak: SignedDuration) -> Judgement {
        let Comparison {
            failure,
            mut followed,
            mut unconnected,
            doubt,
            mut remarks,
        } = signals::compare(case, ready_at);
        if let Some((workload, facts)) = failure {
            return Judgement::failed(&workload, Cause::RequestsFail, facts).about(case.first(Bearing::Caused));
        }
        let new_error = errors::worst(case, ready_at);
        if let Some(error) = new_error.as_ref().filter(|it| it.is_lasting) {
            if error.follows_callee {
                followed.get_or_insert_with(|| error.text.clone());
            } else if error.is_late {
                unconnected.get_or_insert_with(|| error.text.clone());
            } else {
                let judgement = Judgement {
                    problem: Some((error.workload.clone(), error.title.into())),
                    ..Judgement::new(VerdictState::Failed, &error.text)
                };
                return judgement.about(case.first(Bearing::Caused));
            }
        }
        let workloads = &case.reach.workloads;
        let delivery = workloads.iter().any(|it| it.awaits_files);
        let delivery = delivery.then(|| after(self.write.time, DELIVERY_TIME));
        let crashes = workloads.iter().flat_map(|it| it.crashes.iter().copied());
        let recoveries = case.all(Bearing::Caused).filter_map(|it| it.serving_since);
        let start = crashes.chain(recoveries).chain(delivery).fold(ready_at, Ord::max);
        let until = after(start, soak).max(after(self.started_at, MIN_WATCH_TIME.min(soak)));
        let (now, suspicion) = (case.diagnosed.time, case.suspicion());
        if now < until {
            let judgement = Judgement::new(VerdictState::Watching, "The soak time has not ended.");
            let until = Some(until);
            return Judgement { until, ..judgement }.about(suspicion);
        }
        let nearby = case.failure_nearby(self.known.as_ref());
        let suspicion = suspicion.or(nearby.filter(|it| !case.has_settled(it)));
        if suspicion.is_some() {
            let text = "A problem has appeared, but it is not certain that it lasts.";
            return Judgement::new(VerdictState::Watching, text).about(suspicion);
        }
        if let Some(facts) = followed {
            let text = format!("Errors have followed a change of something that it calls. {facts}");
            return Judgement::unclear(UnclearReason::ProblemFollowed, text);
        }
        match doubt {
            Some(facts) if now < after(until, SIGNAL_TIME) => return Judgement::new(VerdictState::Watching, facts),
            Some(facts) => return Judgement::unclear(UnclearReason::Signals, facts),
            None => {}
        }
        match new_error {
            Some(error) if now < after(until, SIGNAL_TIME) => {
                return Judgement::new(VerdictState::Watching, error.text);
            }
            Some(error) if !error.is_lasting => remarks.push(format!("{} That is too rare for a failure.", error.text)),
            _ => {}
        }
        let crashed = workloads.iter().filter(|it| !it.crashes.is_empty());
        remarks.extend(crashed.map(|it| format!("{}: a container was restarted, and has run since.", it.resource)));
        Judgement {
            remarks,
            ..self.conclude(case, unconnected)
        }
    }

    fn conclude(&self, case: &Case<'_>, unconnected: Option<String>) -> Judgement {
        if let Some(finding) = case.all(Bearing::Followed).find(|it| !case.is_over(it)) {
            let text = "A problem has followed, but another cause can explain it.";
            return Judgement::unclear(UnclearReason::ProblemFollowed, text).about(Some(finding));
        }
        if self.follows_failure
            && let Some(finding) = case.old_problem()
        {
            let text = "The problem of the last change goes on.";
            return Judgement::unclear(UnclearReason::OldProblem, text).about(Some(finding));
        }
        if !case.is_in_use() {
            let text = "No pod has run with it. Pods read their variables only when they start.";
            let is_config = matches!(self.write.object.kind.as_str(), "ConfigMap" | "Secret");
            let has_users = is_config && !case.reach.is_empty();
            let text = if has_users { text } else { "No pod has run with it." };
            return Judgement::unclear(UnclearReason::NotRunning, text);
        }
        let finding = case.failure_nearby(self.known.as_ref());
        if let Some(facts) = unconnected.or_else(|| Some(format!("{}.", finding?.summary))) {
            let text = format!("A failure has begun since the change, but nothing connects the two. {facts}");
            return Judgement::unclear(UnclearReason::ProblemFollowed, text).about(finding);
        }
        Judgement::new(VerdictState::Healthy, "Nothing has become worse.")
    }
}

// === impl Case ===

impl Case<'_> {
    /// Returns the failure that the state of the pods or a finding proves.
    fn failure(&self) -> Option<Judgement> {
        if let Some(finding) = self.all(Bearing::Caused).find(|finding| self.is_sure(finding)) {
            return Some(Judgement::new(VerdictState::Failed, format!("{}.", finding.summary)).about(Some(finding)));
        }
        // A container that is started again at once shows no problem to the diagnosis.
        let mut workloads = self.reach.workloads.iter();
        let crashed = workloads.find(|it| self.keeps_crashing(it) && !self.is_excused(&it.resource))?;
        let resource = &crashed.resource;
        let text = match crashed.crash_count {
            1 => format!("{resource}: its only new pod has crashed after it was ready."),
            count if !crashed.has_error_exit => {
                format!("{resource}: its new pods have ended {count} times, with exit code 0.")
            }
            count => format!("{resource}: its new pods have crashed {count} times."),
        };
        let judgement = Judgement::failed(resource, Cause::ApplicationCrash, text);
        let is_its_fault = self.write.kind == WriteKind::Rollout && !self.has_other_new_problem();
        is_its_fault.then(|| judgement.about(self.first(Bearing::Caused)))
    }

    fn keeps_crashing(&self, runner: &Runner) -> bool {
        // A program can end because something that it needs is being replaced.
        let is_alone = runner.desired == 1 && !self.reach.has_unsteady_neighbor && runner.has_error_exit;
        let was_ready = |time: &Timestamp| self.ready_at.is_some_and(|ready_at| ready_at < *time);
        runner.crash_count >= MIN_CRASHES || (is_alone && runner.crashes.iter().any(was_ready))
    }

    /// Returns the step that the rollout waits for.
    fn unfinished(&self) -> Option<String> {
        // One broken user of a shared object says nothing about its change.
        let counts = |it: &&Runner| it.resource == self.write.object || !self.is_excused(&it.resource);
        let mut workloads = self.reach.workloads.iter().filter(counts);
        workloads.find_map(|it| {
            Some(format!(
                "{}: {}.",
                it.resource,
                pending_step(it, self.diagnosed.cluster)?
            ))
        })
    }

    fn is_in_use(&self) -> bool {
        let is_of_service = self.reach.services.contains(&self.write.object);
        is_of_service || self.write.kind == WriteKind::Deletion || self.reach.workloads.iter().any(|it| it.uses_write)
    }
}

fn pending_step(runner: &Runner, cluster: &Cluster) -> Option<String> {
    let resource = &runner.resource;
    let Some(object) = lookup::workload(cluster, resource).filter(progress::has_rollout) else {
        return (!runner.has_all_replicas)
            .then(|| format!("{} of {} replicas are ready", runner.ready, runner.desired));
    };
    if object["status"]["observedGeneration"].as_i64() < object["metadata"]["generation"].as_i64() {
        return Some("its controller has not seen the change yet".into());
    }
    match progress::rollout(&object) {
        Progress::Pending(step) => Some(step.to_string()),
        _ => None,
    }
}

// === impl Judgement ===

impl Judgement {
    fn new(state: VerdictState, text: impl Into<String>) -> Self {
        Self {
            state,
            text: text.into(),
            ..Self::default()
        }
    }

    fn unclear(reason: UnclearReason, text: impl Into<String>) -> Self {
        Self {
            reason: Some(reason),
            ..Self::new(VerdictState::Unclear, text)
        }
    }

    fn failed(resource: &ResourceRef, cause: Cause, text: String) -> Self {
        Self {
            problem: Some((resource.clone(), cause.title().into())),
            ..Self::new(VerdictState::Failed, text)
        }
    }

    fn about(mut self, finding: Option<&Finding>) -> Self {
        if let Some(finding) = finding {
            self.problem = Some((finding.resource.clone(), finding.title().into()));
            self.finding = Some(finding.clone());
        }
        self
    }

    /// Returns the verdict for all who may see the namespace of the write.
    pub fn verdict(&self, namespace: &str) -> ChangeVerdict {
        let format = opsdeck_resources::moment::format;
        let mut verdict = ChangeVerdict {
            state: self.state,
            since: format(self.since),
            until: self.until.map(format),
            rollout: self.rollout,
            reason: self.reason,
            ..ChangeVerdict::default()
        };
        if let Some((object, title)) = &self.problem
            && self.state.is_decided()
            && (namespace.is_empty() || object.namespace == namespace)
        {
            verdict.cause = Some(title.clone());
            verdict.resource = Some(opsdeck_api::ResourceRef {
                kind: object.kind.clone(),
                namespace: object.namespace.clone(),
                name: object.name.clone(),
            });
        }
        verdict
    }
}
