//! The signals of the changed workloads and their callers before a fix, and their comparison with
//! the time after its rollout.

use super::{
    Diagnosed, Verdict, after, errors,
    level::{Flaw, Level, Reading, Role},
    scope::{Scope, findings},
};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{Phrase, WorkloadKind, phrase};
use opsdeck_diagnosis::{Finding, ResourceRef, Severity, Signal, callers};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

const WORKLOAD_SIGNALS: [Signal; 4] = [
    Signal::LogErrors,
    Signal::SuccessRatio,
    Signal::RejectedRatio,
    Signal::LatencyP90,
];
/// Bounds the size of a stored proof.
const MAX_WORKLOADS: usize = 12;
const MAX_FINDING_SIGNALS: usize = 3;
/// Pods that take longer to terminate no longer delay the comparison.
const MAX_TERMINATION_WAIT: SignedDuration = SignedDuration::from_secs(45);
/// Signals get at least this time after the rollout and the soak to arrive and to recover.
const RECOVERY_TIME: SignedDuration = SignedDuration::from_mins(3);

const UNKNOWN: &str = "It is unknown whether the service works again.";
const NO_DATA: &str = "There are no logs or metrics from after the change yet.";

#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct Baseline {
    levels: Vec<Level>,
    /// Since when the new pods are ready.
    ready_at: Option<Timestamp>,
    /// Since when the old pods are gone, too. Earlier data does not count.
    rollout_end: Option<Timestamp>,
    /// The workloads that have lacked replicas since then, and their callers.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    late_starts: Vec<LateStart>,
}

/// A workload whose errors can still be those of the outage.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
struct LateStart {
    workload: ResourceRef,
    /// None while the workload, or one that it calls, lacks replicas.
    end: Option<Timestamp>,
}

pub(super) enum Comparison {
    /// The text tells what was checked.
    Passed(Phrase),
    Worse(Phrase),
    /// `result` applies if the wait ends like this. `text` has no numbers, because each change of
    /// the text is a write.
    Pending {
        text: &'static str,
        result: Verdict,
    },
}

impl Baseline {
    pub(super) fn new(scope: &Scope, before: Diagnosed<'_>) -> Self {
        let finding = findings(before.diagnosis).find(|finding| finding.resource == scope.problem);
        let since = finding.and_then(|finding| finding.since);
        let mut opening = finding.map(|finding| finding.signals.clone()).unwrap_or_default();
        // A problem of a node or of the DNS has signals of other namespaces.
        opening.retain(|(object, _)| object.namespace == scope.problem.namespace);
        let is_workload = |object: &ResourceRef| {
            WorkloadKind::has_rollouts(&object.kind) || !before.cluster.series(object, Signal::LogErrors).is_empty()
        };
        let mut signals: BTreeSet<_> = opening.iter().take(MAX_FINDING_SIGNALS).cloned().collect();
        let workloads = scope.with_callers(before).into_iter().filter(is_workload);
        for workload in workloads.take(MAX_WORKLOADS) {
            signals.extend(WORKLOAD_SIGNALS.map(|signal| (workload.clone(), signal)));
        }
        let level = |(resource, signal): (ResourceRef, Signal)| {
            let mut level = Level::new(&resource, signal, since, before);
            level.role = match opening.first().filter(|(object, _)| *object == resource) {
                Some((_, deciding)) if *deciding == signal => Role::Deciding,
                // Errors also end if no request arrives any more.
                Some(_) if signal == Signal::SuccessRatio && level.before.is_some() => Role::Required,
                _ => Role::Optional,
            };
            level
        };
        Self {
            levels: signals.into_iter().map(level).collect(),
            ..Self::default()
        }
    }

    /// Notes since when the signals of each workload tell of the fix. `is_done` is true if the
    /// operations of the fix have finished.
    pub(super) fn follow_rollout(&mut self, scope: &Scope, is_done: bool, diagnosed: Diagnosed<'_>) {
        let Diagnosed { cluster, time, .. } = diagnosed;
        let mut waiting = scope.lacking_replicas(diagnosed);
        let is_ready = is_done && !waiting.iter().any(|workload| scope.is_watched(workload));
        self.ready_at = is_ready.then_some(self.ready_at.unwrap_or(time));
        let has_old_pods = scope.has_terminating_pod(cluster);
        let has_ended = (self.ready_at).is_some_and(|at| !has_old_pods || time >= after(at, MAX_TERMINATION_WAIT));
        self.rollout_end = has_ended.then_some(self.rollout_end.unwrap_or(time));
        if !has_ended {
            return self.late_starts.clear();
        }
        if !waiting.is_empty() {
            waiting.extend(callers(cluster, &waiting, time));
        }
        self.late_starts.retain(|start| !waiting.contains(&start.workload));
        for start in &mut self.late_starts {
            start.end.get_or_insert(time);
        }
        waiting.retain(|workload| self.levels.iter().any(|level| level.resource == *workload));
        let starts = waiting.into_iter().map(|workload| LateStart { workload, end: None });
        self.late_starts.extend(starts);
    }

    /// Returns the time from which the data of an object counts.
    fn start_of(&self, object: &ResourceRef, now: Timestamp) -> Timestamp {
        let late = self.late_starts.iter().find(|start| start.workload == *object);
        late.map_or(self.rollout_end, |start| start.end).unwrap_or(now)
    }

    /// Returns the times that move when Opsdeck has not seen the cluster.
    pub(super) fn times_mut(&mut self) -> impl Iterator<Item = &mut Timestamp> {
        let ends = self.late_starts.iter_mut().filter_map(|start| start.end.as_mut());
        self.ready_at.iter_mut().chain(&mut self.rollout_end).chain(ends)
    }

    /// Returns the earliest end of the wait for a [`Comparison::Pending`].
    pub(super) fn deadline(&self, soak_end: Timestamp) -> Timestamp {
        after(
            self.rollout_end.map_or(soak_end, |end| end.max(soak_end)),
            RECOVERY_TIME,
        )
    }

    pub(super) fn compare(&self, scope: &Scope, diagnosed: Diagnosed<'_>, fixed_at: Timestamp) -> Comparison {
        let start_of = |object: &ResourceRef| self.start_of(object, diagnosed.time);
        if let Some(text) = errors::refutation(scope, diagnosed, fixed_at, start_of) {
            return Comparison::Worse(text);
        }
        let mut readings: Vec<_> = (self.levels.iter())
            .filter_map(|level| level.read(start_of(&level.resource), diagnosed))
            .collect();
        // These objects keep requests from a workload for as long as they have a problem.
        let was_cut_off = matches!(scope.problem.kind.as_str(), "Service" | "Ingress" | "NetworkPolicy");
        let has_new_traffic = was_cut_off || readings.iter().any(Reading::shows_new_traffic);
        if readings.iter().any(|reading| reading.flaw(has_new_traffic).is_some()) {
            let explained = self.explained_by_other_problems(scope, diagnosed, fixed_at);
            readings.retain(|reading| {
                // The errors of another problem are part of the level before the fix. They
                // rise only
                // if more requests reach it.
                let may_have_risen =
                    !has_new_traffic && reading.value.is_none_or(|value| reading.exceeds_earlier(value));
                reading.level.role != Role::Optional || may_have_risen || !explained.contains(&reading.level.resource)
            });
        }
        let flaws = readings
            .iter()
            .filter_map(|reading| Some((reading.flaw(has_new_traffic)?, reading)));
        let Some((flaw, reading)) = flaws.min_by_key(|(flaw, reading)| (*flaw, reading.level.role)) else {
            // The figures of a workload with another problem tell nothing about this fix.
            let others = || findings(diagnosed.diagnosis).filter(|it| it.is_relevant() && it.resource != scope.problem);
            let has_other_problem =
                |level: &Level| others().any(|it| it.concerns().any(|object| *object == level.resource));
            readings.retain(|it| it.level.role != Role::Optional || !has_other_problem(it.level));
            return Comparison::Passed(summary(&readings, &scope.problem.namespace));
        };
        let facts = reading.describe();
        let result = match flaw {
            Flaw::Worse => return Comparison::Worse(phrase!("Errors have risen since the change. {}", facts)),
            Flaw::Failing => Verdict::Failed(phrase!("The service has not recovered. {}", facts)),
            Flaw::Unclear | Flaw::NoData => Verdict::Inconclusive(phrase!("{} {}", Phrase::from(UNKNOWN), facts)),
        };
        let text = match flaw {
            Flaw::NoData => NO_DATA,
            _ => "Errors or latency are not back to normal yet.",
        };
        Comparison::Pending { text, result }
    }

    /// Returns the result if a finding still rests on the requests from before the fix. Its signal
    /// need not be the one that has opened the incident.
    pub(super) fn without_new_data(&self, finding: &Finding, diagnosed: Diagnosed<'_>) -> Option<Verdict> {
        let (resource, signal) = finding.signals.first().filter(|_| finding.cause.is_measured())?;
        let level = Level::new(resource, *signal, None, diagnosed);
        let reading = level.read(self.start_of(resource, diagnosed.time), diagnosed)?;
        (reading.value.is_none())
            .then(|| Verdict::Inconclusive(phrase!("{} {}", Phrase::from(UNKNOWN), reading.describe())))
    }

    /// Returns the objects that had another problem before `start`, and their callers.
    fn explained_by_other_problems(
        &self,
        scope: &Scope,
        diagnosed: Diagnosed<'_>,
        start: Timestamp,
    ) -> BTreeSet<ResourceRef> {
        let is_other = |finding: &&Finding| match finding.signals.is_empty() {
            _ if scope.is_watched(&finding.resource) || finding.since.is_some_and(|since| since >= start) => false,
            true => finding.severity == Severity::Critical,
            false => self.levels.iter().all(|level| level.resource != finding.resource),
        };
        let others = findings(diagnosed.diagnosis).filter(|finding| finding.is_relevant());
        let failing = (others.filter(is_other)).flat_map(|finding| finding.affected.iter().chain([&finding.resource]));
        let mut failing: BTreeSet<_> = failing.cloned().collect();
        if !failing.is_empty() {
            failing.extend(callers(diagnosed.cluster, &failing, diagnosed.time));
        }
        failing
    }
}

/// Names each signal that has data, with the values of the object that matters most. The text
/// has no figure of another namespace, because its readers may not know that workload.
fn summary(readings: &[Reading<'_>], namespace: &str) -> Phrase {
    let describe = |signal: &Signal| {
        let of_signal = readings.iter().filter(|reading| reading.signal == *signal);
        let all = of_signal.filter_map(|reading| Some((reading.level, reading.value?)));
        let change = |(level, value): &(&Level, f64)| level.before.map_or(0.0, |before| (value - before).abs());
        let named = all
            .clone()
            .filter(|(level, _)| *signal == Signal::LogErrors || level.resource.namespace == namespace);
        let (level, value) = named.min_by(|a, b| a.0.role.cmp(&b.0.role).then(change(b).total_cmp(&change(a))))?;
        let (title, value) = (Phrase::from(signal.title()), signal.unit().format(value));
        let before = level.before.map(|before| signal.unit().format(before));
        Some(match (before, all.count()) {
            (_, 1) if *signal == Signal::LogErrors => "errors in the logs of 1 workload".into(),
            (_, count) if *signal == Signal::LogErrors => phrase!("errors in the logs of {} workloads", count),
            _ if *signal == Signal::RejectedRatio && level.role != Role::Deciding => return None,
            (Some(before), _) if before != value => {
                phrase!("{} of {} {} -> {}", title, level.resource.name, before, value)
            }
            _ => phrase!("{} of {} at {}", title, level.resource.name, value),
        })
    };
    let parts: Vec<Phrase> = Signal::ALL.iter().filter_map(describe).collect();
    match parts.is_empty() {
        true => "Only readiness could be checked.".into(),
        false => phrase!("Checked: readiness, {}.", Phrase::join(parts, ", ")),
    }
}
