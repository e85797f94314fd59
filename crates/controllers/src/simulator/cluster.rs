//! A cluster in memory, on which the controller `remediation` runs the fixes of the preview.
//!
//! Proposals, diffs and approvals are the real ones. Only the effect is simulated: a problem is
//! gone while a field that its proposal changes has another value.

use super::{
    history, revisions,
    signals::{self, Course},
};
use crate::{remediation::Latest, verdicts::judge_history};
use async_trait::async_trait;
use jiff::Timestamp;
use opsdeck_api::{Silence, diagnosis::DiagnosisStatus};
use opsdeck_cluster::{
    executor::{Drafter, ExecutorError, FixCluster, FixContext},
    journal::Journal,
    recording::Recording,
};
use opsdeck_diagnosis::{
    Cause, Cluster, Diagnosis, FIELD_MANAGER, Finding, LogRules, MetricsSource, ResourceRef, Retention, quantity,
};
use opsdeck_domain::{
    fixes::Observed,
    incidents::evidence::findings::{find_problems, status},
};
use opsdeck_remediation::{
    DryRun, ObjectRef, Objects, Operation, PreparedFix, Progress, Query, Refusal, Request, State, Stop, actions,
    fields, proof::Diagnosed, propose::proposals,
};
use opsdeck_store::{
    lock,
    source::sample::{self, shop},
};
use serde_json::Value;
use std::sync::{Arc, Mutex, MutexGuard};
use tokio::sync::watch;

const SIMULATED: &str = "The preview changes no cluster.";
const ONLY_FIELDS: &str =
    "The preview simulates only actions that change fields of the objects in the namespace travel.";

#[derive(Debug)]
pub struct SimulatedCluster {
    pub recording: Recording,
    pub journal: Journal,
    pub silences: Vec<Silence>,
    pub latest: watch::Sender<Latest>,
    pub status: watch::Sender<DiagnosisStatus>,
    /// The problems of the recording.
    pub diagnosis: Diagnosis,
    /// The same problems, with the titles and advice of the saved log rules.
    explained: Mutex<Diagnosis>,
    courses: Vec<Course>,
    recorded_objects: Vec<Value>,
    /// The recorded objects after the applied fixes.
    objects: Mutex<Vec<Value>>,
    /// The cluster and its problems after the applied fixes.
    present: Mutex<(Cluster, Diagnosis)>,
}

impl SimulatedCluster {
    /// Creates the cluster of the sample recording. `has_shop` adds the objects of `samples/shop`.
    pub fn new(has_shop: bool, now: Timestamp) -> Self {
        let (mut recording, objects) = if has_shop {
            (shop::recording(now), shop::changeable_objects(now))
        } else {
            (sample::recording(now), sample::recorded_objects(now))
        };
        let (cluster, now, journal) = (&mut recording.cluster, recording.time, sample::journal(now));
        let workloads = if has_shop {
            add_shop(cluster, &journal, now)
        } else {
            Vec::new()
        };
        let courses = signals::courses(&workloads);
        courses.iter().for_each(|it| it.add_history(&mut cluster.signals, now));
        cluster.signals.sources.insert(MetricsSource::Prometheus);
        cluster.signals.are_exact = true;
        let mut diagnosis = find_problems(cluster, now);
        // A Service does not tell since when it fails. A running server would have seen it begin.
        for finding in diagnosis
            .findings
            .iter_mut()
            .filter(|it| has_shop && it.since.is_none())
        {
            finding.since = finding.changes.first().and_then(|change| change.time);
        }
        let diagnosed = Diagnosed {
            cluster,
            diagnosis: &diagnosis,
            time: now,
        };
        judge_history(&journal, diagnosed);
        let simulated = Self {
            present: Mutex::new((cluster.clone(), diagnosis.clone())),
            explained: Mutex::new(diagnosis.clone()),
            objects: Mutex::new(objects.clone()),
            recorded_objects: objects,
            silences: Vec::from_iter(has_shop.then(|| shop::silence(now))),
            latest: watch::Sender::default(),
            status: watch::Sender::default(),
            recording,
            journal,
            diagnosis,
            courses,
        };
        simulated.diagnose(now);
        simulated
    }

    /// Publishes the problems that no fix has removed.
    pub(super) fn diagnose(&self, now: Timestamp) -> Arc<Observed> {
        let (cluster, diagnosis) = &mut *lock(&self.present);
        let broken = || diagnosis.findings.iter().flat_map(Finding::concerns);
        for course in &self.courses {
            course.extend(&mut cluster.signals, now, |workload| broken().any(|it| it == workload));
        }
        let starts = self.diagnosis.findings.iter().filter_map(|it| Some((it, it.since?)));
        let starts = starts.flat_map(|(it, since)| it.concerns().map(move |object| (object.clone(), since)));
        let starts = starts.collect();
        cluster.signals.prune(&Retention { now, starts });
        self.status.send_replace(status(cluster, diagnosis, now, Vec::new()));
        let observed = Arc::new(Observed::new(cluster.clone(), diagnosis.clone(), Vec::new(), now));
        self.latest.send_replace(Some(observed.clone()));
        observed
    }

    /// Diagnoses the recording again with the log rules that people have saved.
    pub(super) fn use_rules(&self, rules: LogRules, now: Timestamp) {
        let mut cluster = self.recording.cluster.clone();
        cluster.log_rules = rules;
        let mut diagnosis = find_problems(&cluster, self.recording.time);
        for finding in &mut diagnosis.findings {
            let earlier = (self.diagnosis.findings.iter()).find(|it| it.resource == finding.resource);
            finding.since = finding.since.or(earlier.and_then(|it| it.since));
        }
        *lock(&self.explained) = diagnosis;
        self.roll_out(now);
    }

    /// Ends the repaired problems, and gives their workloads new pods.
    fn roll_out(&self, now: Timestamp) {
        let (mut cluster, mut diagnosis) = (self.recording.cluster.clone(), lock(&self.explained).clone());
        for finding in diagnosis.findings.extract_if(.., |it| self.is_repaired(it, now)) {
            let (name, object) = (&finding.resource.name, self.object(&finding.resource));
            if finding.resource.kind == "Service" {
                cluster.services.retain(|it| it.metadata.name.as_ref() != Some(name));
                add_objects(&mut cluster, &[object]);
            } else {
                run_deployment(&mut cluster, object, now);
            }
            (diagnosis.decisions).retain(|decision| finding.concerns().all(|it| *it != decision.resource));
            for workload in finding.concerns().filter(|it| it.kind == "Deployment") {
                diagnosis.healthy_workloads += 1;
                *diagnosis
                    .healthy_by_namespace
                    .entry(workload.namespace.clone())
                    .or_default() += 1;
            }
        }
        let parts = diagnosis.findings.iter().filter(|it| it.part_of.is_some());
        let parts: Vec<_> = parts.map(|it| it.resource.clone()).collect();
        diagnosis.findings.retain_mut(|root| {
            let is_shared = root.resource.has_parts();
            root.affected.retain(|it| !is_shared || parts.contains(it));
            !is_shared || !root.affected.is_empty()
        });
        if let Some(restarted) = self.restarted_dependency() {
            (cluster.pods).retain(|pod| !pod.metadata.name.iter().any(|it| it.starts_with(shop::STALE)));
            add_objects(&mut cluster, &shop::ready_pods(&restarted, 0, now));
        }
        for (object, recorded) in self.objects().iter().zip(&self.recorded_objects) {
            let replicas = &object["spec"]["replicas"];
            let is_failing = diagnosis
                .findings
                .iter()
                .any(|it| object["metadata"]["name"] == it.resource.name);
            if object["kind"] == "Deployment" && object["spec"] != recorded["spec"] && (!is_failing || replicas == 0) {
                run_deployment(&mut cluster, object.clone(), now);
            }
        }
        for (index, object) in self.objects().iter().enumerate() {
            if object["kind"] == "ReplicaSet" && self.recorded_objects.get(index) != Some(object) {
                let name = object["metadata"]["name"].as_str();
                cluster.replica_sets.retain(|it| it.metadata.name.as_deref() != name);
                add_objects(&mut cluster, std::slice::from_ref(object));
            }
        }
        let mut present = lock(&self.present);
        cluster.signals = present.0.signals.clone();
        *present = (cluster, diagnosis);
    }

    /// Returns null for an object that no fix can change.
    fn object(&self, resource: &ResourceRef) -> Value {
        let is_wanted = |it: &&Value| it["kind"] == resource.kind && it["metadata"]["name"] == resource.name;
        self.objects().iter().find(is_wanted).cloned().unwrap_or_default()
    }

    /// Returns the Deployment behind the unknown cause, if a fix has given it new pods.
    fn restarted_dependency(&self) -> Option<Value> {
        let is_wanted = |it: &&Value| it["kind"] == "Deployment" && it["metadata"]["name"] == shop::STALE;
        let recorded = self.recorded_objects.iter().find(is_wanted)?;
        let present = self.objects().iter().find(is_wanted).cloned()?;
        (present["spec"]["template"] != recorded["spec"]["template"]).then_some(present)
    }

    fn is_repaired(&self, finding: &Finding, time: Timestamp) -> bool {
        if finding.resource.name == shop::UNEXPLAINED {
            return self.restarted_dependency().is_some();
        }
        let container = &self.object(&finding.resource)["spec"]["template"]["spec"]["containers"][0];
        let limit = container["resources"]["limits"]["memory"]
            .as_str()
            .and_then(quantity::bytes);
        if finding.cause == Cause::OutOfMemory && limit.is_some_and(|limit| limit < signals::NEEDED_MEMORY as i64) {
            return false;
        }
        let context = FixContext {
            namespace: &finding.resource.namespace,
            own_namespace: "",
            key: "",
            time,
            dry_run: false,
            is_from_rules: true,
            cluster: None,
        };
        let drafts = proposals(finding, &self.recording.cluster)
            .into_iter()
            .filter_map(|proposal| {
                let resolve =
                    |objects: &Objects| actions::resolve(&proposal.target, &proposal.actions, context, objects);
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
                let now = Timestamp::now();
                if let Some(index) = objects.iter().position(|it| ObjectRef::of(it) == operation.object) {
                    let (old, object) = (objects[index].clone(), &mut objects[index]);
                    json_patch::merge(object, &patch);
                    (self.journal).record_manifests(Some(&old), Some(object), FIELD_MANAGER, now);
                    if object["spec"]["template"] != old["spec"]["template"] {
                        revisions::add(&mut objects, index, now);
                    }
                }
                drop(objects);
                self.roll_out(now);
            }
        }
        Ok(None)
    }

    async fn progress(&self, _: &PreparedFix) -> Result<Progress, ExecutorError> {
        Ok(Progress::Done)
    }
}

/// Adds the objects of `samples/shop`, and the last release of each workload.
fn add_shop(cluster: &mut Cluster, journal: &Journal, now: Timestamp) -> Vec<shop::Workload> {
    // A Service has no revisions, so only the journal knows its earlier selector.
    let edits = journal.entries(|change| change.resource.kind == "Service");
    cluster.observed_changes = edits.iter().map(|entry| entry.change.clone()).collect();
    add_objects(cluster, &shop::surroundings(now));
    add_objects(
        cluster,
        &shop::failure(history::IMAGE, "sandbox", "load-generator", now),
    );
    let released = [shop::shared_objects(now), shop::code_error_objects(now)].concat();
    for new in released.iter().filter(|it| it["kind"] == "Deployment") {
        let old = new.to_string().replace("logship:2.0", "logship:1.9");
        let old = serde_json::from_str(&old.replace("basket:2.8.0", "basket:2.7.3")).ok();
        let write = &new["metadata"]["managedFields"][0];
        let [manager, time] = ["manager", "time"].map(|member| write[member].as_str().unwrap_or_default());
        journal.record_manifests(old.as_ref(), Some(new), manager, time.parse().unwrap_or(now));
    }
    let workloads = shop::workloads();
    for workload in &workloads {
        let objects = workload.objects(now);
        let old = serde_json::from_str(&objects[0].to_string().replace(".1\"", ".0\"")).ok();
        journal.record_manifests(old.as_ref(), objects.first(), "helm", workload.released_at(now));
        add_objects(cluster, &objects);
    }
    workloads
}

/// Replaces a Deployment and its pods. The new pods are ready.
fn run_deployment(cluster: &mut Cluster, mut object: Value, now: Timestamp) {
    let name = object["metadata"]["name"].as_str().unwrap_or_default().to_owned();
    cluster
        .deployments
        .retain(|it| it.metadata.name.as_ref() != Some(&name));
    cluster
        .pods
        .retain(|pod| !pod.metadata.name.iter().any(|it| it.starts_with(&name)));
    add_objects(cluster, &shop::ready_pods(&object, 0, now));
    for count in ["replicas", "updatedReplicas", "readyReplicas", "availableReplicas"] {
        object["status"][count] = object["spec"]["replicas"].clone();
    }
    add_objects(cluster, &[object]);
}

pub(super) fn add_objects(cluster: &mut Cluster, objects: &[Value]) {
    for object in objects {
        // A person's fix can set a value that an API server would refuse.
        if let Err(error) = cluster.add_trimmed(object["kind"].as_str().unwrap_or_default(), object) {
            tracing::warn!(%error, "an object of the sample cluster is invalid");
        }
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
