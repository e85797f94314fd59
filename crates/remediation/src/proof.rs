//! Decides whether an applied fix has helped.
//!
//! A fix has helped if the proofs of its operations hold, the diagnosis finds neither the problem
//! nor a side effect, and no container restarts, all for the soak time. The signals of the changed
//! workloads and their callers must agree. Only the time in which Opsdeck sees the cluster counts.

mod baseline;
mod errors;
mod level;
mod scope;
mod sightings;
mod trial;

pub use self::{
    sightings::Sightings,
    trial::{Judgement, Problems, Trial, Watched},
};

use self::{
    baseline::{Baseline, Comparison},
    scope::Scope,
    sightings::INTERVAL,
};
use crate::{PreparedFix, Progress, Request, lookup::is_stopped};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{Phrase, Phrases, phrase};
use opsdeck_diagnosis::{Cluster, Diagnosis, ResourceRef, next_run};
use serde::{Deserialize, Serialize};
use std::ptr;

/// Pods that fail for this long end the proof before its time limit.
const FAILURE_TIME: SignedDuration = SignedDuration::from_secs(20);
/// A finding from signals outlasts its problem, so it extends the time limit by this much.
const SIGNAL_FINDING_DELAY: SignedDuration = SignedDuration::from_mins(1);
/// The kubelet needs up to 90 seconds to update a mounted file, and five minutes to start again.
const RESTART_DELAY: SignedDuration = SignedDuration::from_secs(390);
/// The longest time that the controller of a workload waits before it tries a refused pod again.
const MAX_BACKOFF: SignedDuration = SignedDuration::from_secs(1000);

/// The state of a proof. It is stored with the plan whenever it changes, so that another replica
/// can continue.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Proof {
    pub started_at: Timestamp,
    scope: Scope,
    /// False if the fix only runs diagnostic commands.
    changes_something: bool,
    soak: Option<Soak>,
    /// True if a restart or the return of the problem has ended a soak.
    has_relapsed: bool,
    failing_since: Option<Timestamp>,
    /// None before the first diagnosis.
    #[serde(default)]
    sightings: Option<Sightings>,
    /// The time since the start that does not count.
    #[serde(default)]
    unseen: SignedDuration,
    /// The wait for a controller to try a refused pod again, which extends the time limit.
    #[serde(default, skip_serializing_if = "SignedDuration::is_zero")]
    backoff: SignedDuration,
    /// Empty in the record of an earlier release.
    #[serde(default)]
    baseline: Baseline,
    /// A sentence that tells what has proven the fix.
    pub checks: Option<String>,
    #[serde(default, skip_serializing_if = "Phrases::is_empty")]
    pub phrases: Phrases,
}

#[derive(Clone, Copy, Debug, Deserialize, PartialEq, Serialize)]
struct Soak {
    since: Timestamp,
    restarts: i64,
}

#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct ProofTimes {
    /// The problem must stay away for this time.
    pub soak: SignedDuration,
    /// The soak must have started after this time.
    pub timeout: SignedDuration,
}

/// A diagnosis with its input.
#[derive(Clone, Copy, Debug)]
pub struct Diagnosed<'a> {
    pub cluster: &'a Cluster,
    pub diagnosis: &'a Diagnosis,
    /// The time at which the objects were read.
    pub time: Timestamp,
}

/// Each text is a sentence for people.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum Verdict {
    Waiting {
        text: Phrase,
        until: Timestamp,
    },
    Soaking {
        until: Timestamp,
    },
    /// There is no current diagnosis, so the time limit does not run.
    Paused,
    Fixed(Phrase),
    /// The fix is to be undone.
    Failed(Phrase),
    /// The effect is unknown, so the change stays.
    Inconclusive(Phrase),
}

/// A reason why the soak cannot start or go on.
struct Obstacle {
    weight: Weight,
    text: Phrase,
}

#[derive(Clone, Copy, Eq, PartialEq)]
enum Weight {
    /// The cluster has not finished the change.
    Delay,
    /// A problem that has not settled. Every rollout has such moments.
    Doubt,
    Failure,
}

pub const PAUSED: &str = "Opsdeck cannot see the cluster at present. Verification continues when it can.";

impl Proof {
    /// Records the problems and signals before the fix. `problem` is the object of the incident.
    pub fn start(problem: &ResourceRef, fix: &PreparedFix, before: Diagnosed<'_>, now: Timestamp) -> Self {
        let mut requests = fix.operations.iter().map(|operation| &operation.request);
        let scope = Scope::new(problem, fix, before);
        Self {
            started_at: now,
            baseline: Baseline::new(&scope, before),
            scope,
            changes_something: fix.operations.is_empty()
                || !requests.all(|request| matches!(request, Request::Exec { .. })),
            soak: None,
            has_relapsed: false,
            failing_since: None,
            sightings: None,
            unseen: SignedDuration::ZERO,
            backoff: SignedDuration::ZERO,
            checks: None,
            phrases: Phrases::default(),
        }
    }

    /// `observed` is None while the cluster cannot be read.
    pub fn check(
        &mut self,
        observed: Option<(&Progress, Diagnosed<'_>)>,
        times: ProofTimes,
        now: Timestamp,
    ) -> Verdict {
        let observed = match observed {
            Some((Progress::Failed(reason), _)) => return Verdict::Failed(reason.clone().into_sentence()),
            Some((Progress::Overwritten(reason), _)) => return Verdict::Inconclusive(reason.clone().into_sentence()),
            Some(_) if !self.changes_something => return Verdict::Inconclusive("The command changes nothing.".into()),
            observed => observed,
        };
        let Some((progress, diagnosed)) = observed else {
            return Verdict::Paused;
        };
        if diagnosed.time > self.started_at || now < self.started_at {
            self.skip_unseen_time(diagnosed.time);
        }
        let waited = diagnosed.time.duration_since(after(self.started_at, self.unseen));
        if waited >= self.backoff.saturating_add(INTERVAL) && self.scope.awaits_admission(diagnosed, self.started_at) {
            self.backoff = waited.min(MAX_BACKOFF);
        }
        let deadline = if self.scope.awaits_restart(progress, diagnosed.cluster, self.started_at) {
            after(self.deadline(times), RESTART_DELAY)
        } else if self.scope.has_signal_finding(diagnosed, self.started_at) {
            after(self.deadline(times), SIGNAL_FINDING_DELAY)
        } else {
            self.deadline(times)
        };
        // The clock can have jumped since the diagnosis.
        let now = now.clamp(diagnosed.time, after(diagnosed.time, INTERVAL));
        // A diagnosis from before the write proves nothing.
        if diagnosed.time <= after(self.started_at, self.unseen.min(SignedDuration::ZERO)) {
            let text = "Waiting for the next diagnosis.".into();
            return Verdict::Waiting { text, until: deadline };
        }
        if let Some(reason) = self.unprovable(progress, diagnosed.cluster, deadline) {
            return Verdict::Inconclusive(reason);
        }
        let is_ready = *progress == Progress::Done && self.scope.starting(diagnosed.diagnosis).is_none();
        self.baseline
            .follow_rollout(&self.scope, *progress == Progress::Done, diagnosed);
        let comparison = self.baseline.compare(&self.scope, diagnosed, self.started_at);
        if let Comparison::Worse(text) = comparison {
            return Verdict::Failed(text);
        }
        let Some(Obstacle { weight, text }) = self.obstacle(progress, diagnosed) else {
            self.failing_since = None;
            return self.soak(comparison, diagnosed, times, now);
        };
        let has_failing_pod = weight != Weight::Delay && self.scope.has_failing_pod(diagnosed.cluster);
        self.failing_since = has_failing_pod.then(|| self.failing_since.unwrap_or(now));
        let keeps_failing = self
            .failing_since
            .is_some_and(|since| now >= after(since, FAILURE_TIME));
        let is_relapse = self.soak.take().is_some() && weight == Weight::Failure;
        let has_relapsed_twice = is_relapse && self.has_relapsed;
        self.has_relapsed |= is_relapse;
        if has_relapsed_twice || keeps_failing {
            Verdict::Failed(text)
        } else if diagnosed.time < deadline {
            // The problem of the old pods is no news while they are replaced.
            let text = match progress {
                Progress::Pending(step) if !has_failing_pod => step.clone().into_sentence(),
                _ => text,
            };
            Verdict::Waiting { text, until: deadline }
        } else if weight == Weight::Delay && self.scope.awaits_callers(diagnosed.diagnosis) {
            // The kubelet can wait longer before it restarts a caller than a proof may take.
            let until = after(now, INTERVAL);
            Verdict::Waiting { text, until }
        } else if is_ready
            && let Some(finding) = self.scope.remaining(diagnosed, self.started_at)
            && let Some(result) = self.baseline.without_new_data(finding, diagnosed)
        {
            result
        } else if weight != Weight::Delay || self.scope.has_unready_pod(diagnosed.cluster) {
            Verdict::Failed(text)
        } else {
            Verdict::Inconclusive(phrase!(
                "The change has not finished within {}. {}",
                format!("{:#}", times.timeout),
                text
            ))
        }
    }

    /// Returns None unless the problem is gone at present.
    pub fn soak_end(&self, times: ProofTimes) -> Option<Timestamp> {
        self.soak.map(|soak| after(soak.since, times.soak))
    }

    /// Returns the time by which the soak must have started.
    pub fn deadline(&self, times: ProofTimes) -> Timestamp {
        after(
            after(self.started_at, self.unseen),
            times.timeout.saturating_add(self.backoff),
        )
    }

    fn skip_unseen_time(&mut self, seen_at: Timestamp) {
        let unseen = self
            .sightings
            .get_or_insert(Sightings::since(self.started_at))
            .add(seen_at);
        self.unseen = self.unseen.saturating_add(unseen);
        let soak_start = self.soak.as_mut().map(|soak| &mut soak.since);
        let starts = soak_start.into_iter().chain(&mut self.failing_since);
        for since in starts.chain(self.baseline.times_mut()) {
            *since = after(*since, unseen);
        }
    }

    /// Returns the reason why waiting cannot tell whether the problem is gone.
    fn unprovable(&self, progress: &Progress, cluster: &Cluster, deadline: Timestamp) -> Option<Phrase> {
        let problem = &self.scope.problem;
        if let Some(cron_job) = cluster.cron_jobs.find(problem) {
            let status = cron_job.status.as_ref();
            let is_running = status.is_some_and(|status| status.active.iter().flatten().next().is_some());
            return match next_run(cron_job, self.started_at) {
                _ if is_running || !self.scope.awaits_run(cluster) => None,
                Some(next) if next < deadline => None,
                Some(next) => Some(phrase!("The next run is at {}.", next.strftime("%Y-%m-%d %H:%M UTC"))),
                None => Some("The CronJob has no next run.".into()),
            };
        }
        let is_stopped =
            is_stopped(cluster, problem) && *progress == Progress::Done && !self.scope.was_scaled_to_zero();
        is_stopped.then(|| phrase!("{} has no replicas, so the problem cannot show.", problem))
    }

    fn obstacle(&self, progress: &Progress, diagnosed: Diagnosed<'_>) -> Option<Obstacle> {
        let Diagnosed { cluster, diagnosis, .. } = diagnosed;
        let obstacle = |weight, text| Some(Obstacle { weight, text });
        let remaining = self.scope.remaining(diagnosed, self.started_at);
        let remaining = remaining.map(|finding| ("The problem remains", finding));
        let side_effect = || {
            Some((
                "A new problem has appeared",
                self.scope.side_effect(diagnosed, self.started_at)?,
            ))
        };
        let found = remaining.or_else(side_effect);
        // The finding of a CronJob stays until its next Job has ended.
        if self.scope.awaits_run(cluster) && !self.scope.has_failed_run(cluster) {
            return obstacle(Weight::Delay, "No Job has completed since the change.".into());
        }
        if let Some((start, finding)) = found {
            let awaits_restart =
                finding.resource == self.scope.problem && self.scope.awaits_restart(progress, cluster, self.started_at);
            if awaits_restart
                || self.scope.awaits_retry(finding, cluster)
                || self.scope.awaits_admission(diagnosed, self.started_at)
            {
                return obstacle(Weight::Delay, "Kubernetes has not tried the pods again yet.".into());
            }
            let has_settled = diagnosis.findings.iter().any(|settled| ptr::eq(settled, finding));
            let weight = if has_settled { Weight::Failure } else { Weight::Doubt };
            return obstacle(
                weight,
                phrase!("{start:tr}: {}: {:tr}.", finding.resource, finding.title()),
            );
        }
        if self
            .soak
            .is_some_and(|soak| self.scope.restarts(cluster) > soak.restarts)
        {
            return obstacle(
                Weight::Failure,
                "A container has restarted during the verification.".into(),
            );
        }
        if let Progress::Pending(text) = progress {
            return obstacle(Weight::Delay, text.clone().into_sentence());
        }
        if self.scope.awaits_run(cluster) {
            return obstacle(Weight::Doubt, "A pod of the new Job has failed.".into());
        }
        if let Some(finding) = self.scope.still_affected(diagnosed, self.started_at) {
            return obstacle(Weight::Delay, phrase!("{} has not recovered yet.", finding.resource));
        }
        let starting = self.scope.starting(diagnosis)?;
        obstacle(Weight::Delay, phrase!("{} is still starting.", starting))
    }

    /// Signals only delay the end of the soak, so that their noise cannot start it again.
    fn soak(&mut self, comparison: Comparison, diagnosed: Diagnosed<'_>, times: ProofTimes, now: Timestamp) -> Verdict {
        let since = self.soak.map_or(now, |soak| soak.since);
        // The sum falls when a pod is deleted.
        let restarts = self.scope.restarts(diagnosed.cluster);
        self.soak = Some(Soak { since, restarts });
        let until = after(since, times.soak);
        let deadline = self.deadline(times).max(self.baseline.deadline(until));
        match comparison {
            Comparison::Worse(text) => Verdict::Failed(text),
            _ if diagnosed.time < until => Verdict::Soaking { until },
            Comparison::Pending { result, .. } if diagnosed.time >= deadline => result,
            Comparison::Pending { text, .. } => Verdict::Waiting {
                text: text.into(),
                until: deadline,
            },
            Comparison::Passed(checks) => {
                self.checks = Some(self.phrases.add(checks));
                self.phrases.retain(&self.checks);
                Verdict::Fixed(phrase!(
                    "The problem has stayed away for {}.",
                    format!("{:#}", times.soak)
                ))
            }
        }
    }
}

fn after(time: Timestamp, duration: SignedDuration) -> Timestamp {
    time.checked_add(duration).unwrap_or(Timestamp::MAX)
}

/// Returns the text with a capital letter and a full stop.
pub fn sentence(text: &str) -> String {
    let mut characters = text.trim_end_matches('.').chars();
    let first = characters.next().into_iter().flat_map(char::to_uppercase);
    first.chain(characters).chain(['.']).collect()
}
