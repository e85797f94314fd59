//! A cluster in memory, on which the controller `remediation` runs the fixes of the preview.
//!
//! Proposals, diffs and approvals are the real ones. Only the effect is simulated: a problem is
//! gone while a field that its proposal changes has another value.

use super::signals;
use crate::remediation::Latest;
use async_trait::async_trait;
use jiff::Timestamp;
use opsdeck_cluster::executor::{Drafter, ExecutorError, FixCluster, FixContext};
use opsdeck_diagnosis::{Cluster, Diagnosis, Finding, SIGNAL_WINDOW};
use opsdeck_domain::{fixes::Observed, incidents::findings::find_problems};
use opsdeck_remediation::{
    DryRun, ObjectRef, Objects, Operation, PreparedFix, Progress, Query, Refusal, Request, State, Stop, actions,
    fields, propose::proposals,
};
use opsdeck_store::{lock, source::sample};
use serde_json::Value;
use std::sync::{Arc, Mutex, MutexGuard};
use tokio::sync::watch;

const SIMULATED: &str = "The preview changes no cluster. It simulates this fix and its effect.";
const ONLY_FIELDS: &str =
    "The preview simulates only actions that change fields of the objects in the namespace travel.";

#[derive(Debug)]
pub struct SimulatedCluster {
    recorded: Cluster,
    diagnosis: Diagnosis,
    recorded_objects: Vec<Value>,
    /// The recorded objects after the applied fixes.
    objects: Mutex<Vec<Value>>,
    latest: watch::Sender<Latest>,
}

impl SimulatedCluster {
    /// Creates the cluster of the sample recording, which sends its diagnoses to `latest`.
    pub fn new(latest: watch::Sender<Latest>, now: Timestamp) -> Self {
        let (recording, objects) = (sample::recording(now), sample::recorded_objects(now));
        Self {
            diagnosis: find_problems(&recording.cluster, recording.time),
            recorded: recording.cluster,
            objects: Mutex::new(objects.clone()),
            recorded_objects: objects,
            latest,
        }
    }

    /// Publishes the problems that no fix has removed.
    pub(super) fn diagnose(&self, now: Timestamp) -> Arc<Observed> {
        let mut diagnosis = self.diagnosis.clone();
        diagnosis.findings.retain(|finding| !self.is_repaired(finding, now));
        let mut cluster = self.recorded.clone();
        cluster.signals = signals::at(now, |workload| {
            diagnosis.findings.iter().any(|it| it.resource == *workload)
        });
        let earlier = self.latest.borrow().as_ref().map(|it| it.cluster.signals.clone());
        for (workload, signal, series) in earlier.unwrap_or_else(|| signals::sample_signals(now)).iter() {
            for point in series.within(now - SIGNAL_WINDOW..now).iter() {
                cluster.signals.add(workload, signal, *point);
            }
        }
        let observed = Arc::new(Observed::new(cluster, diagnosis, Vec::new(), now));
        self.latest.send_replace(Some(observed.clone()));
        observed
    }

    fn is_repaired(&self, finding: &Finding, time: Timestamp) -> bool {
        let context = FixContext {
            namespace: &finding.resource.namespace,
            own_namespace: "",
            key: "",
            time,
            dry_run: false,
            is_from_rules: true,
        };
        let drafts = proposals(finding, &self.recorded).into_iter().filter_map(|proposal| {
            let resolve = |objects: &Objects| actions::resolve(&proposal.target, &proposal.actions, context, objects);
            decide(&self.recorded_objects, resolve).ok()
        });
        let objects = self.objects();
        drafts.flat_map(|draft| draft.steps).any(|step| {
            let current = objects
                .iter()
                .find(|object| ObjectRef::of(object) == step.operation.object);
            let mut changes = step.cumulative_changes().into_iter();
            changes.any(|change| current.and_then(|object| fields::get(object, &change.path)) != change.from.as_ref())
        })
    }

    fn objects(&self) -> MutexGuard<'_, Vec<Value>> {
        lock(&self.objects)
    }
}

#[async_trait]
impl FixCluster for SimulatedCluster {
    async fn query(&self, query: &Query) -> Result<Vec<Value>, ExecutorError> {
        Ok(select(&self.objects(), query))
    }

    async fn prepare_draft(&self, draft: &Drafter<'_>, _: bool) -> Result<PreparedFix, ExecutorError> {
        let draft = decide(&self.objects(), draft)?;
        let mut requests = draft.steps.iter().map(|step| &step.operation.request);
        if !requests.all(|request| matches!(request, Request::Patch { .. })) {
            return Err(Refusal::new(ONLY_FIELDS).into());
        }
        let dry_runs = draft.steps.iter().map(|_| DryRun::Accepted).collect();
        let mut fix = draft.finish(dry_runs)?;
        fix.warnings.push(SIMULATED.into());
        Ok(fix)
    }

    async fn may_start(&self, _: &PreparedFix, _: usize) -> Result<Progress, ExecutorError> {
        Ok(Progress::Done)
    }

    async fn apply(&self, operation: &Operation) -> Result<Option<String>, ExecutorError> {
        let mut objects = self.objects();
        match decide(&objects, |objects| operation.state(objects))? {
            State::Changed(change) => return Err(ExecutorError::Changed(change)),
            State::Applied => {}
            State::Ready(patch) => {
                let targets = objects
                    .iter_mut()
                    .filter(|object| ObjectRef::of(object) == operation.object);
                targets.for_each(|object| json_patch::merge(object, &patch));
            }
        }
        Ok(None)
    }

    async fn progress(&self, _: &PreparedFix) -> Result<Progress, ExecutorError> {
        Ok(Progress::Done)
    }
}

/// Calls a decision until it has the objects that it asks for.
fn decide<T>(all: &[Value], decision: impl Fn(&Objects) -> Result<T, Stop>) -> Result<T, Refusal> {
    let mut objects = Objects::default();
    loop {
        let query = match decision(&objects) {
            Ok(decided) => return Ok(decided),
            Err(Stop::Refused(refusal)) => return Err(refusal),
            Err(Stop::Needs(query)) => query,
        };
        let found = select(all, &query);
        objects.insert(query, Ok(found));
    }
}

/// Decisions check the owners of listed objects, so lists ignore their selector.
fn select(all: &[Value], query: &Query) -> Vec<Value> {
    let matches = |object: ObjectRef| match query {
        Query::Get(wanted) => object == *wanted,
        Query::List { kind, namespace, .. } => object.kind == *kind && object.namespace == *namespace,
    };
    let found = all.iter().filter(|object| matches(ObjectRef::of(object)));
    found.cloned().collect()
}
