//! A sidecar that an admission webhook adds to new pods. A rollback of the workload gets it, too.

use std::collections::BTreeSet;

use jiff::{SignedDuration, Timestamp};
use k8s_openapi::api::core::v1::Pod;
use opsdeck_api::{Phrase, phrase};

use super::{Wave, group_by, is_known, name_of, namespaces, positions};
use crate::{
    changes::releases::Release,
    facts::{
        Index, Workload,
        metadata::created,
        pod::{ContainerView, containers, is_ready, newest},
        pod_context::needs_check,
    },
    graph::errors::{has_own_error, may_be_of_callee},
    model::{Cause, Change, Fix, ResourceRef, text::join},
    roots::{Root, shared::MANY},
};

/// A sidecar that runs needs this long to become ready.
const START_TIME: SignedDuration = SignedDuration::from_secs(30);
/// A proxy that breaks connections does so within this time after its start.
const MAX_DELAY: SignedDuration = SignedDuration::from_mins(10);
/// The change of an injector shows only when a pod is created.
const MAX_LEAD: SignedDuration = SignedDuration::from_hours(24);

#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Sidecar {
    name: String,
    image: String,
}

pub(super) fn find(index: &Index<'_>, problems: &[(usize, &Root)]) -> Vec<Wave> {
    let groups = group_by(problems, |problem| Sidecar::failing_in(index, problem));
    let waves = groups.into_iter();
    waves.filter_map(|(it, members)| it.wave(index, members)).collect()
}

/// A proxy can stay ready while it passes no traffic. Then only the program beside it fails.
pub(super) fn find_suspected(index: &Index<'_>, problems: &[(usize, &Root)]) -> Vec<Wave> {
    let mut groups = group_by(problems, |problem| Sidecar::new_in(index, problem));
    groups.retain(|it, members| {
        let root = it.root();
        let has_belonged = members
            .iter()
            .any(|(_, it)| index.cluster.past.roots.get(&it.resource) == Some(&root));
        let servers: BTreeSet<_> = members.iter().map(|(_, it)| it.blames.as_ref()).collect();
        let blame_one_server = servers.len() == 1 && !servers.contains(&None);
        has_belonged || (namespaces(members.iter().map(|(_, it)| &it.resource)).len() > 1 && !blame_one_server)
    });
    let waves = groups.into_iter().filter_map(|(it, members)| {
        let first_pod = first_pod(index, &members);
        let earlier_image = it.other_image(index);
        let is_new = earlier_image.is_some() || it.injector(index, first_pod).is_some() || is_known(index, &it.root());
        let (name, image) = (&it.name, &it.image);
        let failure =
            phrase!("Workloads fail since their pods have got the injected sidecar {name} with the image {image}.");
        is_new.then(|| it.describe(index, &members, failure, earlier_image))
    });
    waves.collect()
}

/// Returns the creation of the first pod that fails.
fn first_pod(index: &Index<'_>, members: &[(usize, &Root)]) -> Timestamp {
    let workloads = members.iter().filter_map(|(_, it)| index.workload(&it.resource));
    let pods = workloads.filter_map(|it| failing_pod(index, it).or_else(|| newest(it.pods.iter().copied())));
    pods.filter_map(|pod| created(&pod.metadata)).min().unwrap_or(index.now)
}

impl Sidecar {
    /// Returns the sidecar of a workload whose connections have failed soon after it got new pods.
    fn new_in(index: &Index<'_>, problem: &Root) -> Option<Self> {
        let workload = index.workload(&problem.resource)?;
        workload.template?.spec.as_ref()?;
        let pod = newest(workload.pods.iter().copied())?;
        let container = containers(pod).find(|it| !it.has_completed() && is_injected(workload, it))?;
        let start = index.cluster.past.start_of(&problem.resource, problem.start())?;
        let is_prompt = start.duration_since(created(&pod.metadata)?) <= MAX_DELAY;
        let release = Release::before(index, workload, start, MAX_DELAY);
        // Some pipelines restart a workload by a variable with the time.
        let is_restart = |change: &Change| change.field.to_lowercase().contains("restart");
        let has_changed = release.is_some_and(|it| !it.changes.iter().all(is_restart));
        let is_of_network = may_be_of_callee(problem.cause) && !has_own_error(problem);
        (is_prompt && is_of_network && !has_changed).then(|| Self {
            name: container.status.name.clone(),
            image: image(&container).into(),
        })
    }

    fn root(&self) -> ResourceRef {
        ResourceRef::shared_change("", &name_of(&["sidecar", &self.name, self.version()]))
    }

    /// Returns another image with which ready pods run this sidecar.
    fn other_image<'a>(&self, index: &Index<'a>) -> Option<&'a str> {
        let same = index.workloads.iter().flat_map(|workload| {
            let ready = workload.pods.iter().filter(|pod| is_ready(pod));
            ready.filter_map(|pod| containers(pod).find(|it| it.status.name == self.name && is_injected(workload, it)))
        });
        same.map(|it| image(&it)).filter(|image| *image != self.image).max()
    }

    fn failing_in(index: &Index<'_>, problem: &Root) -> Option<Self> {
        let workload = index.workload(&problem.resource)?;
        workload.template?.spec.as_ref()?;
        let pod = failing_pod(index, workload)?;
        let fails = |it: &ContainerView<'_>| {
            let is_late = it.started_at().is_some_and(|time| index.age(time) >= START_TIME);
            let has_error = !matches!(it.waiting_reason(), "" | "ContainerCreating" | "PodInitializing");
            let has_crashed = it.terminated().is_some_and(|ended| ended.exit_code != 0);
            !it.status.ready && !it.has_completed() && (is_late || has_error || has_crashed)
        };
        let container = containers(pod).find(|it| is_injected(workload, it) && fails(it))?;
        let sidecar = Self {
            name: container.status.name.clone(),
            image: image(&container).into(),
        };
        // Annotations of the pod let a team switch the injection on, and choose an image or a
        // limit.
        let start = problem.start().unwrap_or(index.now);
        let release = Release::before(index, workload, start, MAX_LEAD);
        let is_own = |change: &Change| {
            let is_of_pod = change.field.contains(".metadata.");
            let is_setting = ["inject", "sidecar", "proxy"]
                .iter()
                .any(|it| change.field.contains(it));
            is_of_pod && (is_setting || change.to.as_ref().is_some_and(|to| to.contains(&sidecar.image)))
        };
        let is_chosen = release.is_some_and(|it| it.changes.iter().any(is_own));
        (!is_chosen).then_some(sidecar)
    }

    fn wave(&self, index: &Index<'_>, mut members: Vec<(usize, &Root)>) -> Option<Wave> {
        let (root, first_pod) = (self.root(), first_pod(index, &members));
        let (mut has_served, mut healthy) = (false, BTreeSet::new());
        for workload in &index.workloads {
            for pod in workload.pods.iter().filter(|pod| is_ready(pod)) {
                let same = containers(pod).find(|it| it.status.name == self.name);
                if same.is_some_and(|it| image(&it) == self.image) {
                    has_served = true;
                    if created(&pod.metadata) >= Some(first_pod) {
                        healthy.insert(&workload.resource);
                    }
                }
            }
        }
        // A version that works nowhere, while another one does, needs no second witness.
        let earlier_image = if has_served { None } else { self.other_image(index) };
        let is_proven = earlier_image.is_some() || is_known(index, &root);
        members.retain(|(_, it)| is_proven || it.blames.is_none());
        let is_shared = namespaces(members.iter().map(|(_, it)| &it.resource)).len() > 1
            && (members.len() > healthy.len() || members.len() >= MANY);
        if !is_proven && !is_shared {
            return None;
        }

        let (name, image) = (&self.name, &self.image);
        let failure = phrase!("The injected sidecar {name} fails in new pods. It has the image {image}.");
        Some(self.describe(index, &members, failure, earlier_image))
    }

    fn describe(
        &self,
        index: &Index<'_>,
        members: &[(usize, &Root)],
        failure: Phrase,
        earlier_image: Option<&str>,
    ) -> Wave {
        let comparison = earlier_image.map(|earlier| phrase!("Older pods work with {earlier}."));
        let injector = self.injector(index, first_pod(index, members));
        let change =
            (injector.as_ref()).map(|(it, subject)| phrase!("Before that, the {subject} of {it} was changed."));
        let fix = Fix::new(
            "Undo the last change of the sidecar's injector, then delete the failing pods. Until then, keep the \
             running pods: a rollback of a workload gets the same sidecar.",
        );
        let fix = match &injector {
            Some((injector, _)) => fix.describe(injector),
            None => fix.list("", &["mutatingwebhookconfigurations"]),
        };
        Wave {
            root: self.root(),
            cause: Cause::SharedChange,
            title: Some("injected sidecar fails"),
            detail: join([failure, comparison.unwrap_or_default(), change.unwrap_or_default()]),
            fix,
            evidence: Vec::new(),
            members: positions(members),
            keeps_parts: false,
        }
    }

    fn version(&self) -> &str {
        let last = self.image.rsplit('/').next().unwrap_or_default();
        last.split('@')
            .next()
            .and_then(|it| it.split_once(':'))
            .map_or("", |(_, tag)| tag)
    }

    /// Returns the object whose change has probably brought the sidecar, and the changed field.
    ///
    /// Anybody can call a workload an injector, so those beside an admission webhook come first.
    fn injector(&self, index: &Index<'_>, first_pod: Timestamp) -> Option<(ResourceRef, Phrase)> {
        let webhooks = index.cluster.webhooks.iter();
        let mutating = webhooks.filter(|it| it.resource.kind.starts_with("Mutating"));
        let services: Vec<_> = mutating.flat_map(|it| &it.services).collect();
        let is_trusted = |object: &ResourceRef| services.iter().any(|it| it.namespace == object.namespace);
        let is_named = |object: &ResourceRef| object.name.contains("inject");

        let workloads = index.workloads.iter();
        let workloads = workloads.filter(|it| is_trusted(&it.resource) || is_named(&it.resource));
        let releases = workloads.filter_map(|it| Release::before(index, it, first_pod, MAX_LEAD));
        let released: Vec<Change> = releases.flat_map(|it| it.changes).collect();
        let observed = index.cluster.observed_changes.iter().filter(|change| {
            let lead = change.time.map(|time| first_pod.duration_since(time));
            !change.is_of_whole_object() && lead.is_some_and(|lead| !lead.is_negative() && lead <= MAX_LEAD)
        });
        let mut ranked = Vec::new();
        for change in released.iter().chain(observed) {
            let value = change.to.as_deref().unwrap_or_default();
            let has_image = value.contains(&self.image);
            let has_version = !self.version().is_empty() && value.ends_with(self.version());
            let (is_trusted, is_named) = (is_trusted(&change.resource), is_named(&change.resource));
            if has_image || is_named || (is_trusted && has_version) {
                ranked.push(((is_trusted, has_image, has_version, change.time), change));
            }
        }
        let (_, change) = ranked.into_iter().max_by_key(|(rank, _)| *rank)?;
        Some((change.resource.clone(), change.subject()))
    }
}

fn failing_pod<'a>(index: &Index<'_>, workload: &Workload<'a>) -> Option<&'a Pod> {
    newest(workload.pods.iter().copied().filter(|pod| needs_check(index, pod)))
}

fn is_injected(workload: &Workload<'_>, container: &ContainerView<'_>) -> bool {
    workload.containers().all(|own| own.name != container.status.name)
}

/// The runtime can report another name of the same image, so the specification comes first.
fn image<'a>(container: &ContainerView<'a>) -> &'a str {
    let specified = container.spec.and_then(|spec| spec.image.as_deref());
    specified.unwrap_or(&container.status.image)
}
