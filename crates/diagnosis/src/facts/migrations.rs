//! The migrations of which the logs of well-known tools have told.

use std::{cmp::Reverse, collections::BTreeSet};

use jiff::{SignedDuration, Timestamp};
use serde::{Deserialize, Serialize};

use super::{
    Cluster, Workload,
    lean::Pod,
    metadata::{HOOK_ANNOTATIONS, annotation, controller, created, label, name, namespace},
    pod::{ContainerView, containers, runs_to_completion},
    runs::Run,
};
use crate::{
    logs::{lines::split_time, messages::Messages, programs::Role, records::Record},
    model::{ContainerRef, ResourceRef, shares, text::contains_any, time::TIME_TOLERANCE},
};

pub(crate) const RELEASE_LABEL: &str = "app.kubernetes.io/instance";
/// Parts of the names of Jobs and init containers that change stored data.
const NAMES: [&str; 5] = ["convert", "migrat", "restore", "schema", "upgrade"];
/// The logs of Jobs and init containers are read for this long. A hook's pod is soon deleted.
const READ_TIME: SignedDuration = SignedDuration::from_mins(15);
const MAX_READS: usize = 10;
const RETENTION: SignedDuration = SignedDuration::from_hours(24);
const MAX_KEPT: usize = 500;
const MAX_LINE_BYTES: usize = 2000;

/// The last line of a container about a step of a migration.
#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
pub(crate) struct Migration {
    pub container: ContainerRef,
    pub image: String,
    /// The Job of the pod, or the pod itself if it runs once and has no owner.
    pub job: Option<String>,
    /// The value of [`RELEASE_LABEL`].
    pub release: Option<String>,
    /// The creation of the pod.
    pub time: Timestamp,
    /// Masked, because the credentials of a Job are unknown after its deletion.
    pub line: String,
}

impl Migration {
    fn new(cluster: &Cluster, container: ContainerRef, line: &str) -> Option<Self> {
        let (pod, view) = find_container(cluster, &container)?;
        Some(Self {
            image: image(&view).to_owned(),
            job: job_of(pod).map(Into::into),
            release: label(&pod.metadata, RELEASE_LABEL).map(Into::into),
            time: created(&pod.metadata).unwrap_or_default(),
            line: cluster.credentials(&container.namespace).mask(line),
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

    /// The next run of a hook has the same name, but later pods.
    pub(crate) fn run<'r>(&self, runs: &'r [Run]) -> Option<&'r Run> {
        let (namespace, job) = (&self.container.namespace, self.job.as_ref()?);
        let same_name = runs
            .iter()
            .filter(|it| it.resource.namespace == *namespace && it.resource.name == *job);
        let earlier = same_name.filter(|it| it.started.duration_since(self.time) <= TIME_TOLERANCE);
        earlier.max_by_key(|it| it.started)
    }

    pub(crate) fn logged_at(&self) -> Option<Timestamp> {
        Record::of(&self.line).time()
    }

    /// Returns whether the same container has logged the same step, apart from its time.
    pub(crate) fn repeats(&self, other: &Self) -> bool {
        let [own, earlier] = [self, other].map(|it| Record::of(&it.line).line.message);
        self.container.container == other.container.container && own == earlier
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

pub(crate) fn is_named_like_migration(name: &str) -> bool {
    contains_any(name, &NAMES) || Role::Migrator.is_named_in(name)
}

/// Returns the migrations of the selected namespaces: those of the present logs, and earlier ones.
pub(crate) fn find(cluster: &Cluster, is_selected: impl Fn(&str) -> bool) -> Vec<Migration> {
    let earlier = cluster.past.deploys.migrations.iter();
    let mut found: Vec<_> = earlier
        .filter(|it| is_selected(&it.container.namespace))
        .cloned()
        .collect();
    let read = cluster.logs.containers().filter(|it| is_selected(&it.namespace));
    let read = read.filter_map(|container| {
        let mut lines = cluster.logs.lines(container).map(|line| split_time(line).1);
        let line = lines.rfind(|line| line.len() <= MAX_LINE_BYTES && Messages::Migrations.matches(line))?;
        Migration::new(cluster, container.clone(), line)
    });
    let sampled = cluster
        .log_counts
        .migrations()
        .filter(|(it, ..)| is_selected(&it.namespace));
    let sampled = sampled.filter_map(|(it, line)| Migration::new(cluster, it, line));
    for migration in read.chain(sampled) {
        // All replicas of a release can log the same step.
        let is_known = |known: &Migration| {
            known.container.namespace == migration.container.namespace
                && known.container.container == migration.container.container
                && (&known.image, &known.job) == (&migration.image, &migration.job)
                && (known.container == migration.container || known.line == migration.line)
        };
        if !found.iter().any(is_known) {
            found.push(migration);
        }
    }
    found
}

/// Returns the migrations that the next diagnosis must know. The next run of a crashing container
/// finds nothing left to migrate.
pub(crate) fn to_keep(cluster: &Cluster, now: Timestamp) -> Vec<Migration> {
    let mut all = find(cluster, |_| true);
    all.retain(|it| now.duration_since(it.time) < RETENTION);
    all.sort_by_key(|it| Reverse(it.time));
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
            let is_step = is_hook || is_other_job || (it.is_init && !it.is_native_sidecar());
            is_step && (it.has_completed() || (it.is_running() && !it.is_init))
        };
        let owner = controller(&pod.metadata).map_or("", |owner| owner.name.as_str());
        for view in containers(pod).filter(can_migrate) {
            let has_main_image = containers(pod).any(|main| !main.is_init && main.status.image == view.status.image);
            let is_likely = is_hook || (view.is_init && (has_main_image || is_named_like_migration(&view.status.name)));
            let container = view.reference();
            // The first pod of a revision finds the steps, and leaves none to the others.
            if seen.insert((owner, container.namespace.clone(), container.container.clone())) {
                wanted.push((is_likely, container));
            }
        }
    }
    let (likely, others): (Vec<_>, Vec<_>) = wanted.into_iter().rev().partition(|(is_likely, _)| *is_likely);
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
        if migrations.iter().any(|it| it.is_by(image)) {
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
