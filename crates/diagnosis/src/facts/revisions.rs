//! The revisions of a workload: its ReplicaSets, ControllerRevisions or Jobs.

use std::{cmp::Reverse, collections::BTreeMap};

use jiff::Timestamp;
use k8s_openapi::{
    api::{
        apps::v1::{ControllerRevision, ReplicaSetStatus},
        core::v1::{PodSpec, PodTemplateSpec},
    },
    apimachinery::pkg::{apis::meta::v1::ObjectMeta, runtime::RawExtension},
};
use opsdeck_resources::built_in::{Json, template_to_text};
use serde_json::Value;

use super::{
    annotations,
    event::{event_message, event_time, has_reason, is_warning},
    index::Index,
    job::condition,
    lean::{Event, Pod, ReplicaSet},
    metadata::{self, annotation, controller, created, name},
    pod::is_ready,
    pod_context::needs_check,
    workload::Workload,
};
use crate::model::{ResourceRef, time::TIME_TOLERANCE};

/// Annotation of a trimmed ReplicaSet with its pod template as JSON. The space makes the key
/// invalid, so no real object has it.
pub(crate) const TEMPLATE_ANNOTATION: &str = "pod template";
/// Annotation of a ReplicaSet with the revision of its Argo Rollout.
pub(crate) const ROLLOUT_REVISION_ANNOTATION: &str = "rollout.argoproj.io/revision";
/// Annotations that a ReplicaSet gets when its template is rolled out again. See
/// `SetNewReplicaSetAnnotations` in `pkg/controller/deployment/util` of Kubernetes.
pub(crate) const HISTORY_ANNOTATIONS: [&str; 2] = [
    "deployment.kubernetes.io/revision-history",
    "rollout.argoproj.io/revision-history",
];
/// Kubernetes keeps ten old revisions by default.
const MAX_REVISIONS: usize = 11;
/// Labels of a pod with the end of the name of its revision.
const HASH_LABELS: &[&str] = &[
    "pod-template-hash",
    "rollouts-pod-template-hash",
    "controller-revision-hash",
];
/// Labels that the Job controller adds to the template of each Job.
const JOB_LABELS: &[&str] = &[
    "controller-uid",
    "job-name",
    "batch.kubernetes.io/controller-uid",
    "batch.kubernetes.io/job-name",
];

/// Reasons of the warnings of a pod that cannot run. Probes also fail while healthy pods start.
const FAILURE_EVENTS: &[&str] = &[
    "BackOff",
    "ErrImageNeverPull",
    "Failed",
    "FailedCreatePodSandBox",
    "FailedMount",
    "FailedScheduling",
    "InspectFailed",
];

/// One version of the pod template of a workload.
#[derive(Debug)]
pub(crate) struct Revision<'a> {
    pub name: &'a str,
    pub metadata: &'a ObjectMeta,
    pub number: Option<i64>,
    pub created: Option<Timestamp>,
    /// True if the template was rolled out more than once. `created` is the first time.
    pub is_reused: bool,
    /// The creation of the oldest pod.
    pub first_pod: Option<Timestamp>,
    /// True if a pod serves, or if the Job has completed.
    pub works: bool,
    /// True if an earlier diagnosis has blamed its rollout.
    pub was_at_fault: bool,
    pub reason: Option<&'a str>,
    pub failing_pods: Vec<&'a Pod>,
    /// The numbers of its earlier rollouts, with commas.
    earlier_numbers: &'a str,
    /// The last time at which a ControllerRevision got a new number. It keeps no earlier numbers.
    renumbered: Option<Timestamp>,
    template: Template<'a>,
}

#[derive(Debug)]
enum Template<'a> {
    Typed(&'a PodTemplateSpec),
    Tree(&'a Value),
    Text(&'a str),
}

impl<'a> Revision<'a> {
    fn new(metadata: &'a ObjectMeta, template: Template<'a>) -> Self {
        let rollout_revision = || annotation(metadata, ROLLOUT_REVISION_ANNOTATION)?.parse().ok();
        Self {
            name: name(metadata),
            metadata,
            number: metadata::revision(metadata).or_else(rollout_revision),
            created: created(metadata),
            is_reused: history(metadata).next().is_some(),
            first_pod: None,
            works: false,
            was_at_fault: false,
            reason: metadata::change_cause(metadata),
            earlier_numbers: history(metadata).next().map_or("", |(_, numbers)| numbers),
            renumbered: None,
            failing_pods: Vec::new(),
            template,
        }
    }

    fn add_pod(&mut self, index: &Index<'_>, workload: &Workload<'_>, pod: &'a Pod) {
        self.first_pod = self.first_pod.into_iter().chain(created(&pod.metadata)).min();
        // This includes pods without a readiness probe, which are ready between their crashes.
        if needs_check(index, pod) {
            self.failing_pods.push(pod);
        } else if is_ready(pod) && !workload.is_batch() {
            self.works = true;
        }
    }

    pub(crate) fn has_pod(&self, pod: &Pod) -> bool {
        let labels = pod.metadata.labels.as_ref();
        let hash = HASH_LABELS.iter().find_map(|key| labels?.get(*key));
        controller(&pod.metadata).is_some_and(|owner| owner.name == self.name)
            || hash.is_some_and(|hash| self.name.ends_with(hash.as_str()))
    }

    pub(crate) fn has_had_number(&self, number: i64) -> bool {
        self.number == Some(number) || self.earlier_numbers.split(',').any(|it| it.parse() == Ok(number))
    }

    /// Returns whether the previous rollout of a reused revision has ended with a rollback to
    /// `other`.
    pub(crate) fn was_rolled_back_to(&self, other: &Self) -> bool {
        let previous = self.earlier_numbers.rsplit(',').next();
        let has_followed = match previous.and_then(|number| number.parse::<i64>().ok()) {
            Some(number) => other.has_had_number(number.saturating_add(1)),
            None => other.renumbered > self.created,
        };
        has_followed && other.created < self.created
    }

    /// Returns whether all pods of an earlier ReplicaSet failed, or None if its events do not tell.
    pub(crate) fn has_failed(&self, index: &Index<'_>) -> Option<bool> {
        if self.was_at_fault || !self.failing_pods.is_empty() {
            return Some(true);
        }
        let namespace = metadata::namespace(self.metadata);
        let events = index.events("ReplicaSet", namespace, self.name);
        let pods = events
            .iter()
            .filter_map(|event| event_message(event).strip_prefix("Created pod: "));
        let failed = pods.map(|pod| ends_with_failure(index.events("Pod", namespace, pod)));
        let was_refused = events.iter().any(|event| has_reason(event, &["FailedCreate"]));
        failed
            .reduce(|all, failed| all && failed)
            .or(was_refused.then_some(true))
    }

    /// Estimates the latest rollout without the field managers of the workload.
    pub(crate) fn rolled_out(&self) -> Option<Timestamp> {
        self.first_pod.filter(|_| self.is_reused).or(self.created)
    }

    /// Returns the pod template without the labels that controllers add to each revision.
    pub(crate) fn template(&self) -> Option<Value> {
        let mut template = match self.template {
            Template::Typed(template) => template.to_value(),
            Template::Tree(template) => template.clone(),
            Template::Text(template) => opsdeck_resources::limits::json_object(template)?,
        };
        template.as_object_mut()?.retain(|key, _| key != "$patch");
        if let Some(Value::Object(labels)) = template.pointer_mut("/metadata/labels") {
            labels.retain(|key, _| !HASH_LABELS.contains(&key.as_str()) && !JOB_LABELS.contains(&key.as_str()));
        }
        Some(template)
    }
}

/// Returns the pod specifications of the earlier revisions of a workload, newest first.
pub(crate) fn earlier_specs<'a>(index: &Index<'a>, workload: &Workload<'a>) -> impl Iterator<Item = PodSpec> + use<'a> {
    let earlier = of(index, workload).into_iter().skip(1);
    earlier.filter_map(|revision| PodTemplateSpec::from_value(&revision.template()?).ok()?.spec)
}

/// Returns the latest revisions of a workload whose templates are known, newest first.
pub(crate) fn of<'a>(index: &Index<'a>, workload: &Workload<'a>) -> Vec<Revision<'a>> {
    let resource = &workload.resource;
    let replica_sets = index
        .replica_sets(resource)
        .iter()
        .filter_map(|&replica_set| Some(Revision::new(&replica_set.metadata, replica_set_template(replica_set)?)));
    let controller_revisions = index.controller_revisions(resource).into_iter().filter_map(|revision| {
        let renumbered = rewritten(&revision.metadata);
        Some(Revision {
            number: Some(revision.revision),
            is_reused: renumbered.is_some() || history(&revision.metadata).next().is_some(),
            renumbered,
            ..Revision::new(&revision.metadata, revision_template(revision)?)
        })
    });
    let jobs = index.jobs(resource).iter().filter_map(|&job| {
        Some(Revision {
            works: condition(job, "Complete").is_some(),
            ..Revision::new(&job.metadata, Template::Typed(&job.spec.as_ref()?.template))
        })
    });
    let mut revisions: Vec<_> = replica_sets.chain(controller_revisions).chain(jobs).collect();
    revisions.sort_by_key(|revision| Reverse((revision.number, revision.created, revision.name)));
    revisions.truncate(MAX_REVISIONS);
    for &pod in &workload.pods {
        if let Some(revision) = revisions.iter_mut().find(|revision| revision.has_pod(pod)) {
            revision.add_pod(index, workload, pod);
        }
    }
    for revision in &mut revisions {
        revision.was_at_fault = index.cluster.past.faults.has_failed(resource, revision.name);
    }
    revisions
}

/// Returns whether a pod had a failure after the last start of a container.
fn ends_with_failure(events: &[&Event]) -> bool {
    let start = events.iter().find(|event| has_reason(event, &["Started"]));
    let start = start.and_then(|event| event_time(event));
    let mut failures = events
        .iter()
        .filter(|event| is_warning(event) && has_reason(event, FAILURE_EVENTS));
    // A container can crash in the second of its start.
    failures.any(|event| event_time(event) > start || (event_time(event) == start && has_reason(event, &["BackOff"])))
}

fn history(metadata: &ObjectMeta) -> impl Iterator<Item = (&String, &String)> {
    let annotations = metadata.annotations.iter().flatten();
    annotations.filter(|(key, _)| HISTORY_ANNOTATIONS.contains(&key.as_str()))
}

/// A controller writes a ControllerRevision again only to give it a new number.
fn rewritten(metadata: &ObjectMeta) -> Option<Timestamp> {
    let entries = metadata.managed_fields.iter().flatten();
    let written = entries.filter_map(|entry| Some(entry.time.as_ref()?.0)).max()?;
    (written.duration_since(created(metadata)?) > TIME_TOLERANCE).then_some(written)
}

fn replica_set_template(replica_set: &ReplicaSet) -> Option<Template<'_>> {
    let typed = replica_set.spec.as_ref()?.template.as_deref().map(Template::Typed);
    typed.or_else(|| annotation(&replica_set.metadata, TEMPLATE_ANNOTATION).map(Template::Text))
}

fn revision_template(revision: &ControllerRevision) -> Option<Template<'_>> {
    match &revision.data.as_ref()?.0 {
        Value::String(template) => Some(Template::Text(template)),
        patch => patch_template(patch).map(Template::Tree),
    }
}

/// Returns the pod template in the data of a ControllerRevision. Operators also store other things.
fn patch_template(patch: &Value) -> Option<&Value> {
    let template = patch.pointer("/spec/template")?;
    template["spec"].get("containers").map(|_| template)
}

/// Replaces the pod template with JSON text, which is several times smaller.
pub(crate) fn compact_template(replica_set: &mut ReplicaSet) {
    let template = replica_set.spec.as_mut().and_then(|spec| spec.template.take());
    if let Some(template) = template {
        let mut text = template_to_text(&template);
        text.shrink_to_fit();
        let annotations = replica_set.metadata.annotations.get_or_insert_default();
        annotations.insert(TEMPLATE_ANNOTATION.into(), text);
    }
}

/// Returns the revision that a trimmed ReplicaSet stands for, if no rule needs more of it.
pub(crate) fn old_revision(replica_set: &ReplicaSet) -> Option<ControllerRevision> {
    let metadata = &replica_set.metadata;
    let is_idle = |status: &ReplicaSetStatus| status.replicas == 0 && status.conditions.iter().all(Vec::is_empty);
    let is_old = replica_set.spec.as_ref()?.replicas == Some(0)
        && replica_set.status.as_ref().is_none_or(is_idle)
        && metadata.deletion_timestamp.is_none();
    let template = metadata.annotations.as_ref()?.get(TEMPLATE_ANNOTATION);
    let template = template.filter(|_| is_old)?;
    let reason = metadata
        .annotations
        .as_ref()?
        .get_key_value(metadata::CHANGE_CAUSE_ANNOTATION);
    let annotations: BTreeMap<_, _> = history(metadata)
        .chain(reason)
        .map(|(key, value)| (key.clone(), value.clone()))
        .chain(annotations::to_keep("ReplicaSet", metadata))
        .collect();
    Some(ControllerRevision {
        revision: metadata::revision(metadata)?,
        data: Some(RawExtension(template.as_str().into())),
        metadata: ObjectMeta {
            name: metadata.name.clone(),
            namespace: metadata.namespace.clone(),
            creation_timestamp: metadata.creation_timestamp.clone(),
            owner_references: metadata.owner_references.clone(),
            annotations: (!annotations.is_empty()).then_some(annotations),
            ..ObjectMeta::default()
        },
    })
}

/// Keeps only the pod template, as JSON text.
pub(crate) fn trim_controller_revision(revision: &mut ControllerRevision) {
    revision.metadata.labels = None;
    revision.data = revision.data.take().and_then(|data| {
        if data.0.is_string() {
            return Some(data);
        }
        let mut text = patch_template(&data.0)?.to_string();
        text.shrink_to_fit();
        Some(RawExtension(text.into()))
    });
}

/// Returns whether `kubectl rollout undo` works and lasts. An operator would write its own template
/// again, and kubectl refuses a paused Deployment.
pub(crate) fn can_roll_back(index: &Index<'_>, resource: &ResourceRef) -> bool {
    let deployment = index.deployment(resource);
    resource.has_rollouts()
        && index.workload(resource).and_then(Workload::controller).is_none()
        && deployment.and_then(|deployment| deployment.spec.as_ref()?.paused) != Some(true)
}
