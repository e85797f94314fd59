//! Gives the entries of a server's journal their verdicts.
//!
//! Every replica judges its own journal. Only final verdicts are stored, so a restart begins the
//! open trials again, from the times of the pods.

mod reverts;

use self::reverts::Reverts;
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::{
    incident::NUMBER_LABEL,
    verdict::{ChangeVerdict, UnclearReason, VerdictIncident, VerdictState},
};
use opsdeck_cluster::journal::{Entry, Journal};
use opsdeck_diagnosis::{Cluster, Diagnosis, Reaches, ResourceRef, Write, writes};
use opsdeck_domain::incidents::record::status::is_open;
use opsdeck_remediation::proof::{Diagnosed, Problems, Trial};
use opsdeck_resources::{Issue, Typed as _, moment};
use opsdeck_store::catalog::Snapshot;
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

/// Faults that leave the pods ready show late.
const SOAK_TIME: SignedDuration = SignedDuration::from_mins(5);
/// A trial without a verdict ends after this time. Older writes get none.
const MAX_TRIAL_TIME: SignedDuration = SignedDuration::from_mins(30);
/// The signals from before an older write are gone, so its trial cannot begin.
const MAX_START_AGE: SignedDuration = SignedDuration::from_mins(12);
/// Bounds the work when a tool writes all objects of a cluster. Further writes wait for their turn.
const MAX_TRIALS: usize = 500;

type Key = (ResourceRef, Timestamp);

#[derive(Debug, Default)]
pub(crate) struct Verdicts {
    trials: BTreeMap<Key, Trial>,
    /// The recent writes that concern no workload.
    idle: BTreeSet<Key>,
    /// The problems of the last diagnosis.
    before: Option<Problems>,
    reverts: Reverts,
}

fn key(write: &Write) -> Key {
    (write.object.clone(), write.time)
}

impl Verdicts {
    /// Judges the open writes by a diagnosis. `part` returns the objects of some namespaces.
    pub(crate) fn update(
        &mut self,
        journal: &Journal,
        diagnosed: Diagnosed<'_>,
        snapshot: &Snapshot,
        part: impl FnOnce(BTreeSet<String>) -> Cluster,
    ) {
        let (now, verdicts) = (diagnosed.time, current_verdicts(journal, diagnosed));
        let late = self.select(&verdicts, journal, diagnosed);
        self.before = Some(Problems::of(diagnosed));
        let judged = self.trials.values().chain(&late);
        let namespaces: BTreeSet<_> = judged.map(|trial| trial.write.object.namespace.clone()).collect();
        if !namespaces.is_empty() {
            let mut objects = part(namespaces);
            objects.config_hosts.clone_from(&diagnosed.cluster.config_hosts);
            objects.log_counts = diagnosed.cluster.log_counts.clone();
            objects.past = diagnosed.cluster.past.clone();
            self.judge(late, &Reaches::new(&objects, now), journal, diagnosed);
        }
        let verdicts = current_verdicts(journal, diagnosed);
        link_incidents(&verdicts, journal, snapshot);
        self.reverts.update(&verdicts, journal, diagnosed, snapshot);
    }

    /// Starts and ends trials. Returns those of the writes that a finding blames after their
    /// verdict.
    fn select(&mut self, all: &[Judged], journal: &Journal, diagnosed: Diagnosed<'_>) -> Vec<Trial> {
        let (now, mut earlier, mut late) = (diagnosed.time, std::mem::take(&mut self.trials), Vec::new());
        self.idle.retain(|(_, time)| now.duration_since(*time) <= MAX_START_AGE);
        for (position, (write, verdict)) in all.iter().enumerate() {
            let state = verdict.as_ref().map(|it| it.state);
            let mut later = all[position + 1..]
                .iter()
                .take_while(|(it, _)| it.object == write.object);
            let is_replaced = later.any(|(it, _)| it.replaces(write));
            let trial = earlier.remove(&key(write));
            let is_new = now.duration_since(write.time) <= MAX_START_AGE && !self.idle.contains(&key(write));
            if !is_replaced && !state.is_some_and(VerdictState::is_decided) && (trial.is_some() || is_new) {
                if trial.is_none() && self.trials.len() + earlier.len() >= MAX_TRIALS {
                    continue;
                }
                let mut trial = trial.unwrap_or_else(|| Trial::new(write.clone(), self.before.as_ref(), now));
                trial.write = write.clone();
                trial.follows_failure = all[..position].last().is_some_and(|(last, verdict)| {
                    last.object == write.object && verdict.as_ref().is_some_and(|it| it.state == VerdictState::Failed)
                });
                self.trials.insert(key(write), trial);
            } else if state.is_some_and(|state| !state.is_decided()) {
                let reason = if is_replaced {
                    UnclearReason::Replaced
                } else {
                    UnclearReason::Unseen
                };
                journal.set_verdict(write, unclear(reason, now));
            } else if !is_replaced && state != Some(VerdictState::Failed) && is_blamed(write, diagnosed) {
                late.push(Trial::new(write.clone(), None, now));
            }
        }
        late
    }

    fn judge(&mut self, late: Vec<Trial>, reaches: &Reaches<'_>, journal: &Journal, diagnosed: Diagnosed<'_>) {
        let store = |trial: &Trial| {
            let verdict = trial.judgement.verdict(&trial.write.object.namespace);
            journal.set_verdict(&trial.write, verdict);
        };
        self.trials.retain(|key, trial| {
            let reach = reaches.of(&trial.write);
            if reach.is_empty() && !trial.has_begun() {
                self.idle.insert(key.clone());
                return false;
            }
            trial.judge(&reach, diagnosed, SOAK_TIME);
            if diagnosed.time.duration_since(trial.started_at) >= MAX_TRIAL_TIME {
                trial.give_up(diagnosed.time);
            }
            store(trial);
            !trial.judgement.state.is_decided()
        });
        for mut trial in late {
            trial.judge(&reaches.of(&trial.write), diagnosed, SOAK_TIME);
            if trial.judgement.state == VerdictState::Failed {
                store(&trial);
            }
        }
    }
}

type Judged = (Write, Option<Arc<ChangeVerdict>>);

/// Returns the writes of the objects that have a recent, an open or a suspected one.
fn current_verdicts(journal: &Journal, diagnosed: Diagnosed<'_>) -> Vec<Judged> {
    let suspects = diagnosed.diagnosis.findings.iter().flat_map(|it| &it.changes);
    let suspects: BTreeSet<_> = suspects.map(|change| &change.resource).collect();
    let earliest = diagnosed.time.checked_sub(MAX_TRIAL_TIME).ok();
    let is_current = |entry: &Entry| {
        entry.change.time >= earliest
            || entry.verdict.as_ref().is_some_and(|it| !it.state.is_decided())
            || suspects.contains(&entry.change.resource)
    };
    verdicts_of(journal, is_current)
}

fn verdicts_of(journal: &Journal, is_selected: impl Fn(&Entry) -> bool) -> Vec<Judged> {
    let mut all = Vec::new();
    for entries in journal.histories(is_selected) {
        for write in writes(entries.iter().map(|entry| &entry.change)) {
            let own = entries.iter().find(|entry| write.includes(&entry.change));
            all.push((write, own.and_then(|entry| entry.verdict.clone())));
        }
    }
    all
}

/// Judges the writes from before the start of a simulated cluster, in which nothing was broken
/// before the present problems began.
pub(crate) fn judge_history(journal: &Journal, diagnosed: Diagnosed<'_>) {
    let (reaches, healthy) = (Reaches::new(diagnosed.cluster, diagnosed.time), Diagnosis::default());
    for (write, _) in verdicts_of(journal, |_| true) {
        let reach = reaches.of(&write);
        let end = write.time.checked_add(SOAK_TIME).unwrap_or(write.time);
        let mut trial = Trial::new(write.clone(), None, write.time);
        trial.judge(&reach, diagnosed, SOAK_TIME);
        if trial.judgement.state != VerdictState::Failed {
            let earlier = Diagnosed {
                diagnosis: &healthy,
                time: end.min(diagnosed.time),
                ..diagnosed
            };
            trial = Trial::new(write.clone(), None, write.time);
            trial.judge(&reach, earlier, SOAK_TIME);
        }
        if !reach.is_empty() {
            journal.set_verdict(&write, trial.judgement.verdict(&write.object.namespace));
        }
    }
}

fn is_blamed(write: &Write, diagnosed: Diagnosed<'_>) -> bool {
    let relevant = diagnosed.diagnosis.findings.iter().filter(|it| it.is_relevant());
    let mut suspects = relevant.filter_map(|it| it.changes.iter().find(|change| change.blame.is_some()));
    suspects.any(|change| change.time.is_some() && write.is_meant_by(change))
}

fn unclear(reason: UnclearReason, now: Timestamp) -> ChangeVerdict {
    ChangeVerdict {
        state: VerdictState::Unclear,
        since: moment::format(now),
        reason: Some(reason),
        ..ChangeVerdict::default()
    }
}

/// Adds the open incident of each verdict's problem. It can open after the verdict.
fn link_incidents(all: &[Judged], journal: &Journal, snapshot: &Snapshot) {
    let mut open = None;
    for (position, (write, verdict)) in all.iter().enumerate() {
        // The incident of a later write is not that of this one.
        let is_last = all.get(position + 1).is_none_or(|(next, _)| !next.replaces(write));
        if let Some(verdict) = verdict
            && let Some(resource) = &verdict.resource
            && is_last
            && verdict.incident.as_ref().is_none_or(|it| it.number.is_none())
        {
            let issues: &Vec<&Issue> =
                open.get_or_insert_with(|| snapshot.believed_issues().filter(|it| is_open(it)).collect());
            let issue = issues.iter().find(|issue| {
                let own = &issue.spec.resource;
                (&own.kind, &own.name) == (&resource.kind, &resource.name)
                    && own.namespace == resource.namespace
                    && (resource.namespace.is_empty() || issue.namespace() == resource.namespace)
            });
            let incident = issue.map(|issue| VerdictIncident {
                namespace: issue.namespace().into(),
                name: issue.name().into(),
                number: issue.label(NUMBER_LABEL).map(str::to_owned),
            });
            if incident.is_some() {
                let verdict = ChangeVerdict::clone(verdict);
                journal.set_verdict(write, ChangeVerdict { incident, ..verdict });
            }
        }
    }
}
