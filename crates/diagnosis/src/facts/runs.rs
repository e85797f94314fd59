//! The Jobs and single pods that have run. Hooks are often deleted as soon as they have succeeded,
//! so each diagnosis hands them to the next.

use std::{cmp::Reverse, collections::BTreeMap, sync::Arc};

use jiff::{SignedDuration, Timestamp};
use k8s_openapi::{
    api::{batch::v1::Job, core::v1::PodSpec},
    apimachinery::pkg::apis::meta::v1::ObjectMeta,
};
use opsdeck_resources::built_in::Json;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::{
    Cluster,
    job::condition,
    lean::Pod,
    metadata::{HOOK_ANNOTATIONS, annotation, controller, created, name, owner},
    pod::{containers, finished_at, is_finished, phase, runs_to_completion},
};
use crate::{
    logs::lines::split_time,
    model::{ContainerRef, ResourceRef, note::first_words, shares},
};

const RETENTION: SignedDuration = SignedDuration::from_hours(24);
const START_DELAY: SignedDuration = SignedDuration::from_secs(3);
const MAX_KEPT: usize = 200;
/// A larger specification is not stored, so that one Job cannot fill the journal.
const MAX_SPEC_BYTES: usize = 32 * 1024;
/// The last line of a log often says only "done".
const QUOTED_LINES: usize = 3;

#[derive(Clone, Debug, Deserialize, Serialize)]
pub(crate) struct Run {
    pub resource: ResourceRef,
    pub started: Timestamp,
    pub state: RunState,
    /// Masked, because the credentials of a Job are unknown after its deletion.
    pub log_end: Arc<str>,
    /// Helm or Argo CD has started it as a part of a deploy.
    pub is_hook: bool,
    #[serde(rename = "spec")]
    object: Object,
}

#[derive(Clone, Copy, Debug, Deserialize, PartialEq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum RunState {
    Running,
    Completed(Option<Timestamp>),
    Failed(Option<Timestamp>),
    /// The object was deleted before its end was seen.
    Deleted,
}

/// Only the masked specification of the pod is stored.
#[derive(Clone, Debug, Deserialize, Serialize)]
#[serde(from = "Value", into = "Value")]
enum Object {
    Job(Arc<Job>),
    Pod(Arc<Pod>),
}

impl Object {
    fn spec(&self) -> Option<&PodSpec> {
        match self {
            Self::Job(job) => job.spec.as_ref()?.template.spec.as_ref(),
            Self::Pod(pod) => pod.spec.as_deref(),
        }
    }
}

impl From<Value> for Object {
    fn from(spec: Value) -> Self {
        Self::Pod(Arc::new(Pod::from_value(&json!({"spec": spec})).unwrap_or_default()))
    }
}

impl From<Object> for Value {
    fn from(object: Object) -> Self {
        let mut spec = object.spec().map(Json::to_value).unwrap_or_default();
        if spec.to_string().len() > MAX_SPEC_BYTES {
            return Self::Null;
        }
        opsdeck_masking::json_value(&mut spec);
        spec
    }
}

impl PartialEq for Run {
    fn eq(&self, other: &Self) -> bool {
        self.is_same(other) && self.state == other.state && self.log_end == other.log_end
    }
}

impl Run {
    fn of_job(job: &Arc<Job>) -> Option<Self> {
        let end = |kind| condition(job, kind).map(|it| it.last_transition_time.as_ref().map(|time| time.0));
        let state = match (end("Complete"), end("Failed")) {
            (Some(time), _) => RunState::Completed(time),
            (_, Some(time)) => RunState::Failed(time),
            _ if job.spec.as_ref()?.suspend == Some(true) => return None,
            _ => RunState::Running,
        };
        let started = job.status.as_ref().and_then(|it| it.start_time.as_ref());
        Some(Self {
            resource: ResourceRef::of(&**job),
            started: started.map(|time| time.0).or(created(&job.metadata))?,
            state,
            log_end: Arc::default(),
            is_hook: is_hook(&job.metadata),
            object: Object::Job(job.clone()),
        })
    }

    fn of_pod(pod: &Arc<Pod>) -> Option<Self> {
        if !runs_to_completion(pod) || owner("Pod", &pod.metadata).is_some_and(|(kind, _)| kind == "Job") {
            return None;
        }
        let end = containers(pod).filter_map(|it| finished_at(it.terminated()?)).max();
        let state = match phase(pod) {
            "Succeeded" => RunState::Completed(end),
            _ if is_finished(pod) => RunState::Failed(end),
            _ => RunState::Running,
        };
        Some(Self {
            resource: ResourceRef::of(&**pod),
            started: created(&pod.metadata)?,
            state,
            log_end: Arc::default(),
            is_hook: is_hook(&pod.metadata),
            object: Object::Pod(pod.clone()),
        })
    }

    pub(crate) fn spec(&self) -> Option<&PodSpec> {
        self.object.spec()
    }

    /// A hook keeps its name from one deploy to the next. A Job starts a moment after its creation.
    pub(crate) fn is_same(&self, other: &Self) -> bool {
        self.resource == other.resource && self.started.duration_since(other.started).abs() <= START_DELAY
    }

    /// Returns the last time at which the run is known to have been there.
    pub(crate) fn end(&self) -> Timestamp {
        match self.state {
            RunState::Completed(Some(end)) | RunState::Failed(Some(end)) => end,
            _ => self.started,
        }
    }

    /// Returns the CronJob that has started the run by its schedule.
    pub(crate) fn schedule(&self) -> Option<ResourceRef> {
        let Object::Job(job) = &self.object else { return None };
        let cron_job = controller(&job.metadata).filter(|it| it.kind == "CronJob")?;
        is_scheduled(name(&job.metadata)).then(|| ResourceRef::new("CronJob", &self.resource.namespace, &cron_job.name))
    }
}

fn is_hook(metadata: &ObjectMeta) -> bool {
    HOOK_ANNOTATIONS.iter().any(|key| annotation(metadata, key).is_some())
}

/// A CronJob ends the name of each run with its minute since 1970.
pub(crate) fn is_scheduled(job: &str) -> bool {
    const FIRST_MINUTE_OF_2020: u32 = 26_297_280;
    let (_, suffix) = job.rsplit_once('-').unwrap_or_default();
    suffix.len() == 8 && suffix.parse().is_ok_and(|minute: u32| minute >= FIRST_MINUTE_OF_2020)
}

/// Returns the selected runs: the present ones, and those that earlier diagnoses have seen.
pub(crate) fn find(cluster: &Cluster, is_selected: impl Fn(&Run) -> bool) -> Vec<Run> {
    let present = (cluster.jobs.iter().filter_map(Run::of_job)).chain(cluster.pods.iter().filter_map(Run::of_pod));
    let mut runs: BTreeMap<_, _> = present.map(|run| (run.resource.clone(), run)).collect();
    for container in cluster.logs.containers() {
        let pod = ResourceRef::new("Pod", &container.namespace, &container.pod);
        let resource = match cluster.pods.find(&pod).and_then(|it| owner("Pod", &it.metadata)) {
            Some(("Job", job)) => ResourceRef::new("Job", &container.namespace, job),
            _ => pod,
        };
        if let Some(run) = runs
            .get_mut(&resource)
            .filter(|run| run.log_end.is_empty() && is_selected(run))
        {
            run.log_end = log_end(cluster, container).into();
        }
    }
    let mut gone = Vec::new();
    for earlier in &cluster.past.deploys.runs {
        match runs.get_mut(&earlier.resource).filter(|run| run.is_same(earlier)) {
            Some(run) if run.log_end.is_empty() => run.log_end = earlier.log_end.clone(),
            Some(_) => {}
            None => gone.push(earlier.clone()),
        }
    }
    for run in &mut gone {
        if run.state == RunState::Running && cluster.covers(&run.resource.namespace) {
            run.state = RunState::Deleted;
        }
    }
    runs.into_values().chain(gone).filter(is_selected).collect()
}

/// Returns the last lines of a container. Earlier lines can begin a credential, so all are masked.
pub(crate) fn log_end(cluster: &Cluster, container: &ContainerRef) -> String {
    let lines: Vec<&str> = cluster.logs.lines(container).map(|line| split_time(line).1).collect();
    let log = lines.join("\n");
    let masked = cluster.credentials(&container.namespace).mask(&log);
    let lines: Vec<&str> = masked.lines().filter(|line| !line.trim().is_empty()).collect();
    first_words(&lines[lines.len().saturating_sub(QUOTED_LINES)..].join("\n")).to_owned()
}

pub(crate) fn to_keep(cluster: &Cluster, now: Timestamp) -> Vec<Run> {
    let mut runs = find(cluster, |run| {
        now.duration_since(run.started) < RETENTION && run.schedule().is_none()
    });
    runs.sort_by(|a, b| (Reverse(a.started), &a.resource).cmp(&(Reverse(b.started), &b.resource)));
    shares::remove_excess(&mut runs, MAX_KEPT, |run| (&run.resource.namespace, 1));
    runs
}
