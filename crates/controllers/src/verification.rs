//! Watches the changes of one namespace until they have a verdict, for `opsdeck verify`.

use crate::diagnoser::{AccessError, Diagnoser};
use jiff::{SignedDuration, Timestamp};
use opsdeck_api::verdict::{UnclearReason, VerdictState};
use opsdeck_cluster::ObjectWatches;
use opsdeck_diagnosis::{
    Change, Cluster, Diagnosis, Finding, Reach, Reaches, ResourceRef, Write, WriteKind, list_deploys, writes,
};
use opsdeck_remediation::proof::{Diagnosed, Problems, Trial};
use std::collections::BTreeMap;
use tokio::{sync::watch, task::JoinError, time::timeout};

/// Writes still count for this time after the deploy, because watches and controllers lag.
const ARRIVAL_TIME: SignedDuration = SignedDuration::from_secs(5);
/// Without these kinds, a broken change could seem healthy.
const NEEDED_KINDS: [&str; 7] = [
    "configmaps",
    "deployments",
    "replicasets",
    "statefulsets",
    "daemonsets",
    "services",
    "pods/log",
];

#[derive(Clone, Debug)]
pub struct Settings {
    pub namespace: String,
    /// The other namespaces whose callers count. None if they are unknown.
    pub caller_namespaces: Option<Vec<String>>,
    /// Selects the changes of this object, and of those that it uses.
    pub object: Option<ResourceRef>,
    /// The age of the oldest change. None around a command, whose own changes count.
    pub since: Option<SignedDuration>,
    pub soak: SignedDuration,
    /// Runs from the end of the deploy.
    pub timeout: SignedDuration,
}

/// The state of the deploy.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Stage {
    Deploying,
    Deployed,
    /// The command has failed, or a signal has arrived.
    Stopped,
}

#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error("you may not read {kinds} in the namespace {namespace}. Ask for the ClusterRole `view` in that namespace")]
    Forbidden { kinds: String, namespace: String },
    #[error("the API server has not listed {0} in time. --timeout allows more time")]
    Unlisted(String),
    #[error("the diagnosis has failed: {0}")]
    Diagnosis(#[from] JoinError),
}

/// A write under trial.
#[derive(Clone, Debug)]
pub struct Verified {
    pub trial: Trial,
    /// Not masked.
    pub changes: Vec<Change>,
    /// The state before a later write has replaced this one.
    pub reach: Reach,
    pub is_replaced: bool,
}

#[derive(Debug)]
pub struct Verification {
    pub settings: Settings,
    pub diagnoser: Diagnoser,
    pub writes: Vec<Verified>,
    /// The problems that have appeared since the start. A rollback destroys their evidence.
    pub seen: BTreeMap<ResourceRef, Finding>,
    /// The objects of the last diagnosis.
    pub cluster: Cluster,
    /// The reason why the cluster cannot be read at present.
    pub outage: Option<String>,
    pub has_timed_out: bool,
    at_start: Problems,
    before: Problems,
}

impl Verification {
    /// Notes the problems, and reads the logs that a rollout is about to delete.
    pub async fn start(mut diagnoser: Diagnoser, settings: Settings) -> Result<Self, Error> {
        wait_for_needed_kinds(&mut diagnoser.watches, settings.timeout).await?;
        let now = diagnoser.watches.now();
        diagnoser.read_leaving_logs(now).await;
        let (cluster, diagnosis) = diagnoser.diagnose(now).await?;
        let problems = Problems::of(diagnosed(&cluster, &diagnosis, now));
        let verification = Self {
            settings,
            diagnoser,
            writes: Vec::new(),
            seen: BTreeMap::new(),
            cluster,
            outage: None,
            has_timed_out: false,
            at_start: problems.clone(),
            before: problems,
        };
        verification.check_rights()?;
        Ok(verification)
    }

    pub fn now(&self) -> Timestamp {
        self.diagnoser.watches.now()
    }

    /// Watches until the deploy has ended and its changes have a verdict. `report` sees each state.
    pub async fn run(
        &mut self,
        mut stages: watch::Receiver<Stage>,
        mut report: impl FnMut(&Self),
    ) -> Result<(), Error> {
        let (mut deployed_at, mut takes_writes) = (None::<Timestamp>, true);
        loop {
            let (stage, now) = (*stages.borrow_and_update(), self.now());
            let waited = (stage != Stage::Deploying).then(|| now.duration_since(deployed_at.unwrap_or(now)));
            // The writes of a deploy during an outage arrive after its end.
            let has_missed = takes_writes && self.outage.is_some();
            takes_writes = has_missed || waited.is_none_or(|time| time <= ARRIVAL_TIME) || self.writes.is_empty();
            self.check(takes_writes).await?;
            // A stall of the API server during this check must not use up the time for late writes.
            if waited.is_some() && deployed_at.is_none() {
                deployed_at = Some(self.now());
            }
            let is_done = match self.state() {
                Some(VerdictState::Failed) => waited.is_some(),
                state => {
                    state.is_none_or(VerdictState::is_decided) && self.outage.is_none() && waited > Some(ARRIVAL_TIME)
                }
            };
            if is_done {
                return Ok(());
            }
            self.has_timed_out = waited >= Some(self.settings.timeout);
            if stage == Stage::Stopped || self.has_timed_out {
                self.writes.iter_mut().for_each(|it| it.trial.give_up(now));
                return Ok(());
            }
            report(self);
            tokio::select! {
                () = self.diagnoser.wait() => {}
                Ok(()) = stages.changed() => {}
            }
        }
    }

    /// Returns the state of all writes together. None without any.
    pub fn state(&self) -> Option<VerdictState> {
        overall_state(&self.writes)
    }

    async fn check(&mut self, takes_writes: bool) -> Result<(), Error> {
        self.outage = match self.diagnoser.check_access().await {
            Ok(()) => self
                .diagnoser
                .watches
                .check_current_with_config()
                .err()
                .map(|it| it.to_string()),
            Err(AccessError::PodsForbidden) => return Err(self.forbidden("pods".into())),
            Err(AccessError::Unreachable(error)) => Some(error.to_string()),
        };
        if self.outage.is_some() {
            return Ok(());
        }
        let now = self.now();
        let (cluster, diagnosis) = self.diagnoser.diagnose(now).await?;
        self.judge(diagnosed(&cluster, &diagnosis, now), takes_writes);
        self.cluster = cluster;
        self.check_rights()
    }

    fn judge(&mut self, diagnosed: Diagnosed<'_>, takes_writes: bool) {
        let (now, others) = (
            diagnosed.time,
            self.settings.caller_namespaces.clone().unwrap_or_default(),
        );
        let reaches = Reaches::new(diagnosed.cluster, now).with_callers_in(&others);
        let mut changes = self.changes(diagnosed.cluster, self.settings.since, now);
        if takes_writes {
            self.add_writes(&changes, &reaches, now);
        }
        if let Some(object) = &self.settings.object
            && self.settings.since.is_some()
            && self.writes.is_empty()
        {
            let object = object.clone();
            changes = self.changes(diagnosed.cluster, Some(SignedDuration::MAX), now);
            changes.retain(|change| change.resource == object);
            self.add_writes(&changes, &reaches, now);
        }
        let all = writes(&changes);
        for verified in self.writes.iter_mut().filter(|it| !it.is_replaced) {
            verified.is_replaced = all.iter().any(|later| later.replaces(&verified.trial.write));
            if verified.is_replaced {
                verified.trial.replace(now);
            } else {
                verified.reach = reaches.of(&verified.trial.write);
                verified.trial.judge(&verified.reach, diagnosed, self.settings.soak);
            }
        }
        // A command can write an object twice. The later write has a trial of its own.
        if takes_writes {
            (self.writes).retain(|it| !it.is_replaced || it.trial.judgement.state == VerdictState::Failed);
        }
        self.keep_evidence(diagnosed.diagnosis);
        self.before = Problems::of(diagnosed);
    }

    /// Returns the changes that the watches have seen, and with `since` those that the objects reveal.
    fn changes(&self, cluster: &Cluster, since: Option<SignedDuration>, now: Timestamp) -> Vec<Change> {
        let mut changes = cluster.observed_changes.clone();
        if let Some(since) = since {
            let earliest = now.checked_sub(since).unwrap_or(Timestamp::MIN);
            let mut revealed = list_deploys(cluster, earliest, now);
            let is_known = |it: &Change| {
                changes
                    .iter()
                    .any(|seen| seen.resource == it.resource && seen.field == it.field)
            };
            revealed.retain(|change| !is_known(change));
            changes.extend(revealed);
        }
        changes.retain(|change| change.resource.namespace == self.settings.namespace);
        changes
    }

    fn add_writes(&mut self, changes: &[Change], reaches: &Reaches<'_>, now: Timestamp) {
        let all = writes(changes);
        for write in all.iter().filter(|it| !all.iter().any(|later| later.replaces(it))) {
            let own = changes.iter().filter(|change| write.includes(change)).cloned();
            if let Some(known) = self.writes.iter_mut().find(|it| it.trial.write.is_same(write)) {
                known.trial.write.kind = known.trial.write.kind.max(write.kind);
                known.changes = own.collect();
                continue;
            }
            let reach = reaches.of(write);
            if self.is_selected(write, &reach) {
                self.writes.push(Verified {
                    trial: Trial::new(write.clone(), Some(&self.before), now),
                    changes: own.collect(),
                    reach,
                    is_replaced: false,
                });
            }
        }
    }

    fn is_selected(&self, write: &Write, reach: &Reach) -> bool {
        let object = self.settings.object.as_ref();
        // A Service with a wrong selector no longer leads to its workload.
        let misses = |object: &ResourceRef| write.object.kind == "Service" && write.object.name == object.name;
        object.is_none_or(|object| write.object == *object || reach.contains(object) || misses(object))
    }

    fn keep_evidence(&mut self, diagnosis: &Diagnosis) {
        // Other young problems are usual steps of a deploy, such as a pending Helm release.
        let is_of_deployed = |finding: &&Finding| self.writes.iter().any(|it| it.reach.contains(&finding.resource));
        for finding in diagnosis
            .findings
            .iter()
            .chain(diagnosis.unsettled.iter().filter(is_of_deployed))
        {
            // The logs and events of a deleted pod are gone before its finding.
            let known = self.seen.get(&finding.resource);
            let tells_more = known.is_none_or(|it| it.evidence.len() <= finding.evidence.len());
            let is_foreign = self
                .settings
                .caller_namespaces
                .iter()
                .flatten()
                .any(|it| *it == finding.resource.namespace);
            if finding.is_relevant() && !is_foreign && tells_more && !self.at_start.contains(finding) {
                self.seen.insert(finding.resource.clone(), finding.clone());
            }
        }
    }

    fn check_rights(&self) -> Result<(), Error> {
        let mut refused = self.diagnoser.watches.refused();
        // The refusal can be that of another namespace. The report names the callers without logs.
        if self.settings.caller_namespaces.iter().flatten().next().is_some() {
            refused.retain(|kind| kind != "pods/log");
        }
        if self.cluster.refused_logs.contains(&self.settings.namespace) {
            refused.push("pods/log".into());
        }
        let mut missing = NEEDED_KINDS.to_vec();
        missing.retain(|kind| refused.iter().any(|name| name == kind));
        if missing.is_empty() {
            return Ok(());
        }
        Err(self.forbidden(missing.join(", ")))
    }

    fn forbidden(&self, kinds: String) -> Error {
        let namespace = self.diagnoser.watches.namespaces().join(" or ");
        Error::Forbidden { kinds, namespace }
    }
}

/// A diagnosis starts without a slow list, but a verification would miss the changes of its kind.
async fn wait_for_needed_kinds(watches: &mut ObjectWatches, limit: SignedDuration) -> Result<(), Error> {
    let missing = |watches: &ObjectWatches| {
        let mut kinds = watches.unavailable();
        kinds.retain(|kind| NEEDED_KINDS.contains(&kind.as_str()));
        kinds
    };
    let listed = async {
        while !missing(watches).is_empty() {
            watches.changed().await;
        }
    };
    let result = timeout(limit.unsigned_abs(), listed).await;
    result.map_err(|_| Error::Unlisted(missing(watches).join(", ")))
}

fn diagnosed<'a>(cluster: &'a Cluster, diagnosis: &'a Diagnosis, time: Timestamp) -> Diagnosed<'a> {
    Diagnosed {
        cluster,
        diagnosis,
        time,
    }
}

/// Returns the state that decides. A write that no pod runs with counts only if it is the only
/// kind, or if it is the rollout of a running workload.
fn overall_state(writes: &[Verified]) -> Option<VerdictState> {
    let is_held = |it: &Verified| {
        it.trial.write.kind == WriteKind::Rollout && it.reach.workloads.iter().any(|own| own.uses_write)
    };
    let rank = |it: &&Verified| match (it.trial.judgement.state, it.trial.judgement.reason) {
        (VerdictState::Failed, _) => 0,
        (VerdictState::RollingOut, _) => 1,
        (VerdictState::Watching, _) => 2,
        (VerdictState::Unclear, Some(UnclearReason::NotRunning)) if !is_held(it) => 5,
        (VerdictState::Unclear, _) => 3,
        (VerdictState::Healthy, _) => 4,
    };
    writes.iter().min_by_key(rank).map(|it| it.trial.judgement.state)
}
