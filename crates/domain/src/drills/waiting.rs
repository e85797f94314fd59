//! Decides when an experiment gets a run, and when that run starts.

use super::{
    DrillRecord, Ending, Run, Situation, Started, approval,
    plan::{Plan, next_run},
    record::RECORD,
    target::{Target, short_hash},
};
use crate::{formats::duration::later, incidents::record::status::outage, storage::object::uid};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{Phrase, phrase};
use opsdeck_resources::{ChaosExperiment, ChaosState, Typed as _};

/// Nobody expects a fault longer than this after its creation or its scheduled time.
const MAX_DELAY: SignedDuration = SignedDuration::from_mins(5);
/// Limits the wait for other drills, from the last vote on.
const MAX_WAIT: SignedDuration = SignedDuration::from_hours(1);
/// Change windows repeat every week.
const MAX_WAIT_FOR_WINDOW: SignedDuration = SignedDuration::from_hours(8 * 24);
const MAX_RUNS: usize = 10;

impl DrillRecord {
    /// Returns the first record of an experiment, if somebody has just created it for this
    /// installation. None for a copy, and for one from the time of the operator.
    pub fn adopt(experiment: &ChaosExperiment, responsible_since: Timestamp, now: Timestamp) -> Option<Self> {
        let has_run = (experiment.status.iter()).any(|it| it.state.is_known() && it.state != ChaosState::Pending);
        let is_copy = (experiment.annotation(RECORD.key)).or(experiment.label("velero.io/restore-name"));
        let created = experiment.created()?;
        let is_new = created >= responsible_since && now.duration_since(created) <= MAX_DELAY;
        (is_new && !has_run && is_copy.is_none()).then(Self::default)
    }

    /// Returns whether the status has a start that the record lacks, such as the operator's.
    pub fn is_behind(&self, experiment: &ChaosExperiment) -> bool {
        let last_start = self.runs.iter().filter_map(|run| Some(run.started.as_ref()?.at)).max();
        let is_running = self.current().is_some_and(|run| run.started.is_some());
        !is_running && experiment.status.as_ref().and_then(|status| status.started_at) > last_start
    }

    /// Follows a change of the spec, and adds the run that is due.
    pub fn schedule(&mut self, situation: &Situation<'_>) {
        let Situation { experiment, now, .. } = *situation;
        let (spec, generation) = (&experiment.spec, experiment.metadata.generation.unwrap_or(1));
        let is_changed = generation != self.generation;
        if let Some(run) = self.current_mut() {
            let reason = phrase!("The experiment was changed or disabled.");
            match run.started {
                _ if !is_changed => {}
                Some(_) => run.stop(Ending::Aborted, reason, now),
                None => run.end(Ending::Aborted, reason, now),
            }
            return;
        }
        let (is_single, has_run) = (
            spec.schedule.is_empty(),
            self.runs.iter().any(|run| run.started.is_some()),
        );
        let slot = self.next_at.filter(|at| *at <= now && !is_changed);
        if !is_changed && slot.is_none() {
            return;
        }
        (self.generation, self.next_at, self.refusal) = (generation, None, None);
        let plan = match Plan::of(experiment, situation.settings, now) {
            _ if !spec.enabled || (is_single && has_run) => return,
            Ok(plan) => plan,
            Err(refusal) => {
                self.refusal = Some(refusal);
                return;
            }
        };
        self.next_at = next_run(&spec.schedule, now);
        if is_single || slot.is_some_and(|at| now.duration_since(at) <= MAX_DELAY) {
            self.runs.drain(..self.runs.len().saturating_sub(MAX_RUNS - 1));
            self.runs.push(Run {
                id: short_hash(&format!(
                    "{} {generation} {}",
                    uid(experiment),
                    slot.unwrap_or_default()
                )),
                plan,
                due_at: now,
                target_pods: None,
                approval: None,
                started: None,
                ending: None,
                ended_at: None,
                message: Phrase::default(),
            });
        }
    }
}

impl Run {
    /// Returns whether a waiting run needs [`Self::preview`].
    pub fn lacks_preview(&self) -> bool {
        self.target_pods.is_none() && !self.plan.fault.is_stress()
    }

    /// Counts the pods of the target for the approvers. Ends a run that would evict all of them, so
    /// that nobody is asked to approve it.
    pub fn preview(&mut self, target: Option<&Target>, now: Timestamp) {
        let pods = target.map_or(0, |target| target.desired.max(target.ready().count()));
        // The target can still appear while the run waits.
        if pods == 0 {
            return;
        }
        self.target_pods = Some(pods);
        if let Some(reason) = self.why_outage(pods) {
            self.end(Ending::Failed, reason, now);
        }
    }

    /// Updates a waiting run. Returns whether only the checks of its target remain.
    pub fn admit(&mut self, situation: &Situation<'_>) -> bool {
        if !approval::decide(self, situation) {
            return false;
        }
        let checks = situation.experiment.spec.safety_checks.clone().unwrap_or_default();
        let (others, now) = (&situation.running, situation.now);
        if now > self.latest_start() {
            self.end(Ending::Aborted, phrase!("The drill could not start in time."), now);
        } else if situation.is_frozen {
            self.stop_for_freeze(now);
            self.ended_at = Some(now);
        } else if others.len() >= checks.max_concurrent_experiments.max(1) as usize
            || others.iter().any(|other| other.plan.target == self.plan.target)
        {
            self.message = phrase!("Waits for the end of another drill.");
        } else {
            return true;
        }
        false
    }

    /// Chooses the pods of an admitted run, or ends it. The fault follows when this is stored.
    pub fn start(&mut self, target: Option<&Target>, situation: &Situation<'_>) {
        let now = situation.now;
        let Some(target) = target else {
            return self.end(Ending::Failed, phrase!("The target does not exist."), now);
        };
        if let Some(reason) = self.why_unsafe(target, situation) {
            return self.end(Ending::Failed, reason, now);
        }
        let mut pods = Vec::from_iter(target.ready().cloned());
        let ready = pods.len();
        pods.sort_by_cached_key(|pod| short_hash(&format!("{} {}", self.id, pod.uid)));
        pods.truncate(self.plan.fault.pods());
        if situation.experiment.spec.dry_run {
            let message = phrase!("Dry run: the fault would affect {} of {} pods.", pods.len(), ready);
            return self.end(Ending::DryRun, message, now);
        }
        self.message = phrase!("The drill is running.");
        self.started = Some(Started {
            at: now,
            fault_ends_at: later(now, self.plan.duration),
            pods,
            revision: target.revision.clone(),
            ready_before: ready,
            stayed_ready: ready,
            ..Started::default()
        });
    }

    fn why_unsafe(&self, target: &Target, situation: &Situation<'_>) -> Option<Phrase> {
        let mut issues = situation.issues.iter();
        let has_outage = issues.any(|it| it.spec.resource == self.plan.target && outage(it).ended_at.is_none());
        if has_outage || !target.is_ready() {
            return Some(phrase!("The target has an incident, or not all of its pods are ready."));
        }
        let left = target.ready().count().saturating_sub(self.plan.fault.pods());
        let checks = situation.experiment.spec.safety_checks.as_ref();
        let min = checks.map_or(0, |checks| checks.min_healthy_pods);
        if left < min.max(0) as usize {
            return Some(phrase!(
                "Ready pods that would remain: {}. minHealthyPods is {}.",
                left,
                min
            ));
        }
        self.why_outage(target.ready().count())
    }

    fn why_outage(&self, pods: usize) -> Option<Phrase> {
        let evicts_all = !self.plan.fault.is_stress() && self.plan.fault.pods() >= pods;
        (evicts_all && !self.plan.allows_outage).then(|| {
            phrase!(
                "The drill would evict all pods of the target. Lower count, add replicas, or set the parameter \
                 allowOutage to true."
            )
        })
    }

    fn latest_start(&self) -> Timestamp {
        if self.approval.as_ref().is_some_and(|approval| approval.terms.has_window) {
            return later(self.due_at, MAX_WAIT_FOR_WINDOW);
        }
        let votes = self.approval.iter().flat_map(|approval| &approval.votes);
        let last_vote = votes.filter_map(|vote| vote.timestamp.as_ref()?.parse()).max();
        later(last_vote.unwrap_or(self.due_at), MAX_WAIT)
    }
}
