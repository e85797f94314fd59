//! The migrations of which logs have told.

use std::{cmp::Reverse, collections::BTreeSet};

use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::core::v1::Pod;

use super::{
    Cluster, Workload,
    metadata::{HOOK_ANNOTATIONS, annotation, controller, created, label, name, namespace},
    pod::{ContainerView, containers, runs_to_completion},
};
use crate::{
    logs::{
        data_changes::{change_at_start, change_in_step},
        grouping::signature,
        lines::split_time,
        migrations::{Sign, is_migration},
        records::Record,
    },
    model::{ContainerRef, ResourceRef, shares, text::contains_any},
};

pub(crate) const RELEASE_LABEL: &str = "app.kubernetes.io/instance";
/// Parts of the names of Jobs and init containers that change stored data.
const NAMES: [&str; 8] = [
    "alembic",
    "convert",
    "flyway",
    "liquibase",
    "migrat",
    "restore",
    "schema",
    "upgrade",
];
/// The logs of Jobs and init containers are read for this long. A hook's pod is soon deleted.
const READ_TIME: SignedDuration = SignedDuration::from_mins(15);
const MAX_FIRST_LINE_DELAY: SignedDuration = SignedDuration::from_secs(15);
const MAX_READS: usize = 10;
const RETENTION: SignedDuration = SignedDuration::from_hours(24);
const MAX_KEPT: usize = 500;
const MAX_LINE_BYTES: usize = 2000;

/// The last line of a container about a step of a migration.
#[derive(Clone, Debug)]
pub(crate) struct Migration {
    pub container: ContainerRef,
    pub image: String,
    /// The Job of the pod, or the pod itself if it runs once and has no owner.
    pub job: Option<String>,
    /// The value of [`RELEASE_LABEL`].
    pub release: Option<String>,
    /// The creation of the pod.
    pub time: Timestamp,
    /// Not masked.
    pub line: String,
    pub sign: Sign,
}

impl Migration {
    fn new(cluster: &Cluster, container: ContainerRef, line: &str, sign: Sign) -> Option<Self> {
        let (pod, view) = find_container(cluster, &container)?;
        Some(Self {
            image: image(&view).to_owned(),
            job: job_of(pod).map(Into::into),
            release: label(&pod.metadata, RELEASE_LABEL).map(Into::into),
            time: created(&pod.metadata).unwrap_or_default(),
            line: line.to_owned(),
            sign,
            container,
        })
    }

    pub(crate) fn is_by(&self, image: &str) -> bool {
        is_same_image(&self.image, image)
    }

    pub(crate) fn is_of(&self, workload: &Workload<'_>) -> bool {
        workload
            .pods
            .iter()
            .any(|pod| name(&pod.metadata) == self.container.pod)
    }

    pub(crate) fn logged_at(&self) -> Option<Timestamp> {
        Record::of(&self.line).time()
    }

    /// Returns whether the same container has logged the same step, apart from its time.
    pub(crate) fn repeats(&self, other: &Self) -> bool {
        let [own, earlier] = [self, other].map(|it| Record::of(&it.line).line.message);
        // The number of a step tells it from the last one, but a usual start can count anything.
        let is_same = own == earlier || (self.sign == Sign::ChangeAtStart && signature(&own) == signature(&earlier));
        self.container.container == other.container.container && is_same
    }
}

/// A webhook can replace the registry, or add a digest.
pub(crate) fn is_same_image(running: &str, declared: &str) -> bool {
    let [running, declared] = [running, declared].map(|image| image.rsplit('/').next().unwrap_or(image));
    let rest = running.strip_prefix(declared);
    !declared.is_empty() && rest.is_some_and(|rest| rest.is_empty() || rest.starts_with('@'))
}

fn image<'a>(container: &ContainerView<'a>) -> &'a str {
    let declared = container.spec.and_then(|spec| spec.image.as_deref());
    declared.unwrap_or(&container.status.image)
}

fn job_of(pod: &Pod) -> Option<&str> {
    match controller(&pod.metadata) {
        Some(owner) => (owner.kind == "Job").then_some(owner.name.as_str()),
        None => runs_to_completion(pod).then(|| name(&pod.metadata)),
    }
}

fn find_container<'a>(cluster: &'a Cluster, container: &ContainerRef) -> Option<(&'a Pod, ContainerView<'a>)> {
    let pod = (cluster.pods).find(&ResourceRef::new("Pod", &container.namespace, &container.pod))?;
    Some((pod, containers(pod).find(|it| it.status.name == container.container)?))
}

fn is_completed_step(cluster: &Cluster, container: &ContainerRef) -> bool {
    find_container(cluster, container)
        .is_some_and(|(pod, it)| it.has_completed() && (it.is_init || job_of(pod).is_some()))
}

pub(crate) fn is_named_like_migration(name: &str) -> bool {
    contains_any(name, &NAMES)
}

/// Returns the migrations of the selected namespaces: those of the present logs, and earlier ones.
pub(crate) fn find(cluster: &Cluster, is_selected: impl Fn(&str) -> bool) -> Vec<Migration> {
    let earlier = cluster.past.migrations.iter();
    let mut found: Vec<_> = earlier
        .filter(|it| is_selected(&it.container.namespace))
        .cloned()
        .collect();
    let read = cluster.logs.containers().filter(|it| is_selected(&it.namespace));
    let read = read.filter_map(|container| {
        let (line, sign) = sign_in_log(cluster, container)?;
        Migration::new(cluster, container.clone(), line, sign)
    });
    let sampled = cluster
        .log_counts
        .migrations()
        .filter(|(it, ..)| is_selected(&it.namespace));
    let sampled = sampled.filter_map(|(it, line, sign)| Migration::new(cluster, it, line, sign));
    for migration in read.chain(sampled) {
        // All replicas of a release can log the same step.
        let is_known = |known: &Migration| {
            known.container.namespace == migration.container.namespace
                && known.container.container == migration.container.container
                && (&known.image, &known.job) == (&migration.image, &migration.job)
                && (known.container == migration.container || known.line == migration.line)
                && known.sign <= migration.sign
        };
        if !found.iter().any(is_known) {
            found.push(migration);
        }
    }
    found
}

fn sign_in_log<'a>(cluster: &'a Cluster, container: &ContainerRef) -> Option<(&'a str, Sign)> {
    let runs: [Vec<&str>; 2] = cluster.logs.runs(container)?.map(|run| {
        let lines = run.iter().map(|line| split_time(line).1);
        lines.filter(|line| line.len() <= MAX_LINE_BYTES).collect()
    });
    if let Some(line) = runs.iter().flatten().rfind(|line| is_migration(line)) {
        return Some((line, Sign::Explicit));
    }
    if is_completed_step(cluster, container) {
        return Some((change_in_step(&runs.concat())?, Sign::ChangeInStep));
    }
    let [previous, current] = &runs;
    let line = [(previous, true), (current, false)]
        .into_iter()
        .filter(|(_, is_previous)| has_start(cluster, container, *is_previous))
        .find_map(|(run, _)| change_at_start(run))?;
    Some((line, Sign::ChangeAtStart))
}

/// Of a long log, only the end is read.
fn has_start(cluster: &Cluster, container: &ContainerRef, is_previous: bool) -> bool {
    let Some(Some(first)) = cluster.logs.times(container, is_previous).first() else {
        return true;
    };
    let Some((_, view)) = find_container(cluster, container) else {
        return false;
    };
    let of_ended = view.terminated().and_then(|it| it.started_at.as_ref()).map(|it| it.0);
    let start = if is_previous {
        of_ended
    } else {
        view.started_at().or(of_ended)
    };
    start.is_none_or(|start| first.duration_since(start) <= MAX_FIRST_LINE_DELAY)
}

/// Returns the migrations that the next diagnosis must know. The next run of a crashing container
/// finds nothing left to migrate.
pub(crate) fn to_keep(cluster: &Cluster, now: Timestamp) -> Vec<Migration> {
    let mut all = find(cluster, |_| true);
    all.retain(|it| now.duration_since(it.time) < RETENTION);
    all.sort_by_key(|it| (it.sign == Sign::ChangeAtStart, Reverse(it.time)));
    shares::remove_excess(&mut all, MAX_KEPT, |it| (&it.container.namespace, 1));
    all
}

/// Returns the new Jobs and init containers that can have migrated data. No other read covers
/// them, because they have not failed.
pub(crate) fn containers_to_read(cluster: &Cluster, now: Timestamp) -> Vec<ContainerRef> {
    let is_new = |pod: &&Pod| created(&pod.metadata).is_some_and(|time| now.duration_since(time) <= READ_TIME);
    let mut pods: Vec<&Pod> = cluster.pods.iter().map(|pod| &**pod).filter(is_new).collect();
    pods.sort_by_key(|pod| created(&pod.metadata));
    let (mut wanted, mut seen) = (Vec::new(), BTreeSet::new());
    for pod in pods {
        let job = job_of(pod).map(|name| ResourceRef::new("Job", namespace(&pod.metadata), name));
        let job = job.and_then(|job| cluster.jobs.find(&job));
        let is_hook = job_of(pod).is_some_and(|name| {
            let has_hook = |key: &&str| job.is_some_and(|job| annotation(&job.metadata, key).is_some());
            is_named_like_migration(name) || HOOK_ANNOTATIONS.iter().any(has_hook)
        });
        // A pipeline can give its Job any name.
        let is_other_job =
            !is_hook && job_of(pod).is_some() && controller(job.map_or(&pod.metadata, |job| &job.metadata)).is_none();
        let can_migrate = |it: &ContainerView<'_>| {
            let has_main_image = || containers(pod).any(|main| !main.is_init && main.status.image == it.status.image);
            let is_step = it.is_init && it.has_completed();
            ((is_hook || is_other_job) && (it.is_running() || it.has_completed()))
                || (is_step && (is_named_like_migration(&it.status.name) || has_main_image()))
        };
        let owner = controller(&pod.metadata).map_or("", |owner| owner.name.as_str());
        for container in containers(pod).filter(can_migrate).map(|it| it.reference()) {
            // The first pod of a revision finds the steps, and leaves none to the others.
            if seen.insert((owner, container.namespace.clone(), container.container.clone())) {
                wanted.push((is_other_job, container));
            }
        }
    }
    let (others, likely): (Vec<_>, Vec<_>) = wanted.into_iter().rev().partition(|(is_other_job, _)| *is_other_job);
    let in_turns = [likely, others].into_iter().flat_map(|group| {
        let newest_first = group.into_iter().map(|(_, container)| container).collect();
        shares::take_turns(newest_first, |it: &ContainerRef| &it.namespace)
    });
    in_turns.take(MAX_READS).collect()
}

impl Cluster {
    /// Returns whether a log of the namespace tells that an image has migrated data. None if no
    /// log of that image was read.
    pub fn has_migrated(&self, workload: &ResourceRef, image: &str) -> Option<bool> {
        let migrations = find(self, |namespace| namespace == workload.namespace);
        if migrations
            .iter()
            .any(|it| it.is_by(image) && it.sign != Sign::ChangeAtStart)
        {
            return Some(true);
        }
        let mut all = self.pods.in_namespace(&workload.namespace).flat_map(containers);
        let is_read = |it: ContainerView<'_>| {
            let container = it.reference();
            is_same_image(self::image(&it), image)
                && (self.logs.runs(&container).is_some() || self.log_counts.read_until(workload, &container).is_some())
        };
        all.any(is_read).then_some(false)
    }
}
