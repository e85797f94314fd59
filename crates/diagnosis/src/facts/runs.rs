//! The Jobs and single pods that have run. Hooks are often deleted as soon as they have succeeded,
//! so each diagnosis hands them to the next.

use std::{cmp::Reverse, collections::BTreeMap, sync::Arc};

use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::{
    batch::v1::Job,
    core::v1::{Pod, PodSpec},
};

use super::{
    Cluster,
    job::condition,
    metadata::{controller, created, name, owner},
    pod::{containers, finished_at, is_finished, phase, runs_to_completion},
};
use crate::{
    logs::lines::split_time,
    model::{ContainerRef, ResourceRef, note::first_words, shares},
};

const RETENTION: SignedDuration = SignedDuration::from_hours(24);
const MAX_KEPT: usize = 200;
/// The last line of a log often says only "done".
const QUOTED_LINES: usize = 3;

#[derive(Clone, Debug)]
pub(crate) struct Run {
    pub resource: ResourceRef,
    pub started: Timestamp,
    pub state: RunState,
    /// Masked, because the credentials of a Job are unknown after its deletion.
    pub log_end: Arc<str>,
    object: Object,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum RunState {
    Running,
    Completed(Option<Timestamp>),
    Failed(Option<Timestamp>),
    /// The object was deleted before its end was seen.
    Deleted,
}

#[derive(Clone, Debug)]
enum Object {
    Job(Arc<Job>),
    Pod(Arc<Pod>),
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
            object: Object::Pod(pod.clone()),
        })
    }

    pub(crate) fn spec(&self) -> Option<&PodSpec> {
        match &self.object {
            Object::Job(job) => job.spec.as_ref()?.template.spec.as_ref(),
            Object::Pod(pod) => pod.spec.as_ref(),
        }
    }

    /// Returns the CronJob that has started the run by its schedule.
    pub(crate) fn schedule(&self) -> Option<ResourceRef> {
        let Object::Job(job) = &self.object else { return None };
        let cron_job = controller(&job.metadata).filter(|it| it.kind == "CronJob")?;
        is_scheduled(name(&job.metadata)).then(|| ResourceRef::new("CronJob", &self.resource.namespace, &cron_job.name))
    }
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
    for earlier in &cluster.past.runs {
        let run = runs.entry(earlier.resource.clone()).or_insert_with(|| {
            let mut gone = earlier.clone();
            if gone.state == RunState::Running && cluster.covers(&gone.resource.namespace) {
                gone.state = RunState::Deleted;
            }
            gone
        });
        if run.log_end.is_empty() && run.started == earlier.started {
            run.log_end = earlier.log_end.clone();
        }
    }
    runs.into_values().filter(is_selected).collect()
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
    runs.sort_by_key(|run| Reverse(run.started));
    shares::remove_excess(&mut runs, MAX_KEPT, |run| (&run.resource.namespace, 1));
    runs
}
