//! A sidecar that an admission webhook adds to new pods. A rollback of the workload gets it, too.

use std::collections::BTreeMap;

use jiff::Timestamp;
use opsdeck_api::{Phrase, phrase};

use super::{Context, Factor, Strength};
use crate::{
    changes::releases::Release,
    facts::{
        Index, Workload,
        lean::Pod,
        metadata::created,
        pod::{ContainerView, containers, is_ready, newest},
        pod_context::needs_check,
    },
    graph::errors::{has_own_error, may_be_of_callee},
    model::{
        Change, Fix, ResourceRef,
        text::join,
        time::{MARGIN, NEW_RELEASE_AGE, RELEASE_TIME},
    },
    roots::{
        failure::Failure,
        groups::{Group, Member},
        identity::{is_reported, name_of},
    },
};

/// The workload and the creation of each ready pod, by the image and the name of its sidecar.
pub(super) type ReadyPods = BTreeMap<(String, String), Vec<(ResourceRef, Option<Timestamp>)>>;

/// Returns the sidecar that fails in the newest failing pod.
pub(crate) fn failing(context: &Context<'_, '_>, failure: &Failure<'_>) -> Vec<Factor> {
    let Some((name, image)) = failing_in(context.index, failure) else {
        return Vec::new();
    };
    let detail = phrase!("The injected sidecar {name} fails in new pods. It has the image {image}.");
    let mut factor = factor(&name, &image).with_detail(detail);
    // A version that works nowhere, while another one does, needs no second witness.
    let works = ready_pods(context).keys().any(|(other, _)| *other == image);
    if !works && let Some(comparison) = compare(context, &name, &image) {
        factor.strength = Strength::Proven;
        factor.detail = join([factor.detail, comparison]);
    } else if failure.blames.is_some() && !is_reported(context.index, &factor.object) {
        return Vec::new();
    }
    vec![factor]
}

/// Returns a new sidecar beside a failing program. A proxy can stay ready and pass no traffic.
pub(crate) fn new(context: &Context<'_, '_>, failure: &Failure<'_>) -> Vec<Factor> {
    let index = context.index;
    let Some((name, image)) = new_in(index, failure) else {
        return Vec::new();
    };
    let (factor, comparison) = (factor(&name, &image), compare(context, &name, &image));
    let has_new_injector = || injector(index, &image, pod_creation(index, failure)).is_some();
    if comparison.is_none() && !is_reported(index, &factor.object) && !has_new_injector() {
        return Vec::new();
    }
    let detail =
        phrase!("Workloads fail since their pods have got the injected sidecar {name} with the image {image}.");
    let detail = join([detail, comparison.unwrap_or_default()]);
    vec![factor.with_server(failure.blames.as_ref()).with_detail(detail)]
}

fn factor(name: &str, image: &str) -> Factor {
    let object = ResourceRef::shared_change("", &name_of(&["sidecar", name, version(image)]));
    Factor::new(object, Strength::Witness).named(image)
}

pub(crate) fn working_users(context: &Context<'_, '_>, members: &[Member<'_>], _: Timestamp) -> Vec<ResourceRef> {
    let since = first_pod(context.index, members);
    let same = ready_pods(context)
        .iter()
        .filter(|((image, _), _)| members.iter().any(|it| it.factor.name == *image));
    let new = same
        .flat_map(|(_, pods)| pods)
        .filter(|(_, created)| *created >= Some(since));
    new.map(|(workload, _)| workload.clone()).collect()
}

pub(crate) fn describe(context: &Context<'_, '_>, group: &Group<'_>) -> Phrase {
    let injector = injector(
        context.index,
        &group.factor.name,
        first_pod(context.index, &group.members),
    );
    let change = injector.map(|(it, subject)| phrase!("Before that, the {subject} of {it} was changed."));
    join([group.factor.detail.clone(), change.unwrap_or_default()])
}

pub(crate) fn inspect_injector(context: &Context<'_, '_>, group: &Group<'_>, fix: Fix) -> Fix {
    match injector(
        context.index,
        &group.factor.name,
        first_pod(context.index, &group.members),
    ) {
        Some((injector, _)) => fix.describe(&injector).without_rollback(),
        None => fix.list("", &["mutatingwebhookconfigurations"]).without_rollback(),
    }
}

fn ready_pods<'c>(context: &'c Context<'_, '_>) -> &'c ReadyPods {
    context.sidecars.get_or_init(|| {
        let mut all = ReadyPods::new();
        for workload in &context.index.workloads {
            for pod in workload.pods.iter().filter(|pod| is_ready(pod)) {
                for sidecar in containers(pod).filter(|it| is_injected(workload, it)) {
                    let pods = all
                        .entry((image(&sidecar).into(), sidecar.status.name.clone()))
                        .or_default();
                    pods.push((workload.resource.clone(), created(&pod.metadata)));
                }
            }
        }
        all
    })
}

/// Names another image with which ready pods run a sidecar.
fn compare(context: &Context<'_, '_>, name: &str, image: &str) -> Option<Phrase> {
    let (earlier, _) = ready_pods(context)
        .keys()
        .rfind(|(other, container)| container == name && other != image)?;
    Some(phrase!("Older pods work with {earlier}."))
}

fn first_pod(index: &Index<'_>, members: &[Member<'_>]) -> Timestamp {
    members
        .iter()
        .map(|it| pod_creation(index, it.failure))
        .min()
        .unwrap_or(index.now)
}

fn pod_creation(index: &Index<'_>, failure: &Failure<'_>) -> Timestamp {
    let workload = index.workload(&failure.resource);
    let pod = workload.and_then(|it| failing_pod(index, it).or_else(|| newest(it.pods.iter().copied())));
    pod.and_then(|it| created(&it.metadata)).unwrap_or(index.now)
}

/// Returns the sidecar of a workload whose connections have failed soon after it got new pods.
fn new_in(index: &Index<'_>, failure: &Failure<'_>) -> Option<(String, String)> {
    let workload = index.workload(&failure.resource)?;
    workload.template?.spec.as_ref()?;
    let pod = newest(workload.pods.iter().copied())?;
    let container = containers(pod).find(|it| !it.has_completed() && is_injected(workload, it))?;
    let start = failure.start;
    let is_prompt = start.duration_since(created(&pod.metadata)?) <= RELEASE_TIME;
    let release = Release::before(index, workload, start, RELEASE_TIME);
    // Some pipelines restart a workload by a variable with the time.
    let is_restart = |change: &Change| change.field.to_lowercase().contains("restart");
    let has_changed = release.is_some_and(|it| !it.changes.iter().all(is_restart));
    let is_of_network = may_be_of_callee(failure.cause) && !has_own_error(failure);
    (is_prompt && is_of_network && !has_changed).then(|| (container.status.name.clone(), image(&container).into()))
}

/// Returns the name and the image of a failing sidecar that the team has not chosen itself.
fn failing_in(index: &Index<'_>, failure: &Failure<'_>) -> Option<(String, String)> {
    let workload = index.workload(&failure.resource)?;
    workload.template?.spec.as_ref()?;
    let pod = failing_pod(index, workload)?;
    let fails = |it: &ContainerView<'_>| {
        let is_late = it.started_at().is_some_and(|time| index.age(time) >= MARGIN);
        let has_error = !matches!(it.waiting_reason(), "" | "ContainerCreating" | "PodInitializing");
        let has_crashed = it.terminated().is_some_and(|ended| ended.exit_code != 0);
        !it.status.ready && !it.has_completed() && (is_late || has_error || has_crashed)
    };
    let container = containers(pod).find(|it| is_injected(workload, it) && fails(it))?;

    // Annotations of the pod let a team switch the injection on, and choose an image or a
    // limit.
    let start = failure.latest_start;
    let release = Release::before(index, workload, start, NEW_RELEASE_AGE);
    let is_own = |change: &Change| {
        let is_of_pod = change.field.contains(".metadata.");
        let is_setting = ["inject", "sidecar", "proxy"]
            .iter()
            .any(|it| change.field.contains(it));
        is_of_pod && (is_setting || change.to.as_ref().is_some_and(|to| to.contains(image(&container))))
    };
    let is_chosen = release.is_some_and(|it| it.changes.iter().any(is_own));
    (!is_chosen).then(|| (container.status.name.clone(), image(&container).into()))
}

fn version(image: &str) -> &str {
    let last = image.rsplit('/').next().unwrap_or_default();
    last.split('@')
        .next()
        .and_then(|it| it.split_once(':'))
        .map_or("", |(_, tag)| tag)
}

/// Returns the object whose change has probably brought the sidecar, and the changed field.
///
/// Anybody can call a workload an injector, so those beside an admission webhook come first.
fn injector(index: &Index<'_>, image: &str, first_pod: Timestamp) -> Option<(ResourceRef, Phrase)> {
    let webhooks = index.cluster.webhooks.iter();
    let mutating = webhooks.filter(|it| it.resource.kind.starts_with("Mutating"));
    let services: Vec<_> = mutating.flat_map(|it| &it.services).collect();
    let is_trusted = |object: &ResourceRef| services.iter().any(|it| it.namespace == object.namespace);
    let is_named = |object: &ResourceRef| object.name.contains("inject");

    let workloads = index.workloads.iter();
    let workloads = workloads.filter(|it| is_trusted(&it.resource) || is_named(&it.resource));
    let releases = workloads.filter_map(|it| Release::before(index, it, first_pod, NEW_RELEASE_AGE));
    let released: Vec<Change> = releases.flat_map(|it| it.changes).collect();
    let observed = index.cluster.observed_changes.iter().filter(|change| {
        let lead = change.time.map(|time| first_pod.duration_since(time));
        !change.is_of_whole_object() && lead.is_some_and(|lead| !lead.is_negative() && lead <= NEW_RELEASE_AGE)
    });
    let mut ranked = Vec::new();
    for change in released.iter().chain(observed) {
        let value = change.to.as_deref().unwrap_or_default();
        let has_image = value.contains(image);
        let has_version = !version(image).is_empty() && value.ends_with(version(image));
        let (is_trusted, is_named) = (is_trusted(&change.resource), is_named(&change.resource));
        if has_image || is_named || (is_trusted && has_version) {
            ranked.push(((is_trusted, has_image, has_version, change.time), change));
        }
    }
    let (_, change) = ranked.into_iter().max_by_key(|(rank, _)| *rank)?;
    Some((change.resource.clone(), change.subject()))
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
