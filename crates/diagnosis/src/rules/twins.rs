//! Differences between a failing pod and a ready pod of the same template.

use opsdeck_api::{Phrase, phrase};

use super::{logs, patch};
use crate::{
    facts::{
        PodContext,
        lean::Pod,
        metadata::name,
        pod::{ContainerView, containers, is_ready, node_name, revision},
        pod_context::needs_check,
    },
    model::{Symptom, text::join},
};

/// Adds the difference that sets the pod of a symptom apart from all of its healthy twins.
pub(super) fn compare(pod: &PodContext<'_, '_>, mut symptom: Symptom) -> Symptom {
    let is_twin = |it: &&Pod| is_ready(it) && !needs_check(pod.index, it) && revision(it) == revision(pod.pod);
    let twins: Vec<&Pod> = pod.workload.pods.iter().copied().filter(is_twin).collect();
    if symptom.resource != pod.workload.resource || revision(pod.pod).is_none() {
        return symptom;
    }
    let difference = moved_tag(pod, &twins, &mut symptom)
        .or_else(|| injected_container(pod, &twins))
        .or_else(|| node_software(pod, &twins));
    if let Some(difference) = difference {
        symptom.detail = phrase!("{} {difference}", symptom.detail.trim_end());
    }
    symptom
}

/// Describes a tag that stands for two images, and advises the one that works.
fn moved_tag(pod: &PodContext<'_, '_>, twins: &[&Pod], symptom: &mut Symptom) -> Option<Phrase> {
    let failing = pod.containers().find(|it| !it.status.ready)?;
    let template = logs::template(pod, &failing);
    let spec = template.or(failing.spec)?;
    let image = spec.image.as_ref().filter(|image| !image.contains('@'))?;
    // Each architecture can have a digest of its own.
    let architecture = |it: &Pod| software(pod, it).map(|[architecture, ..]| architecture);
    let comparable = twins.iter().filter(|it| architecture(it) == architecture(pod.pod));
    let working = comparable
        .flat_map(|it| containers(it))
        .filter(|it| it.status.name == spec.name);
    let working: Vec<_> = working.collect();
    let twin = working.iter().min_by_key(|it| name(&it.pod.metadata))?;
    let ((_, bad), (repository, good)) = (digest(&failing)?, digest(twin)?);
    let is_outdated = failing.spec.is_some_and(|own| own.image != spec.image);
    if is_outdated || working.iter().any(|it| it.status.image_id.ends_with(bad)) {
        return None;
    }
    let difference = phrase!(
        "The tag of {image} has moved: the ready pod {} runs another digest.",
        name(&twin.pod.metadata)
    );
    if let Some(fix) = symptom.fix.as_mut().filter(|fix| !fix.rules_out_rollback) {
        let pinned = format!("{image}@{good}");
        let advice = phrase!("Pin the image to {pinned}, and keep the ready pods until then.");
        fix.text = join([advice, fix.as_alternative()]);
        // The other image can have migrated stored data, and one loaded by hand is in no registry.
        let mut volumes = pod.pod.spec.iter().flat_map(|spec| spec.volumes.iter().flatten());
        let is_safe = volumes.all(|it| it.persistent_volume_claim.is_none())
            && repository.rsplit('/').next() == patch::image_name(spec);
        let field = is_safe.then(|| patch::field(pod.workload, &spec.name, "image", pinned));
        fix.remedies.splice(..0, patch::pod(pod.workload, field, &difference));
    }
    Some(difference)
}

/// Returns the repository and the digest of the image that a container runs.
fn digest<'a>(container: &ContainerView<'a>) -> Option<(&'a str, &'a str)> {
    container.status.image_id.split_once('@')
}

fn injected_container(pod: &PodContext<'_, '_>, twins: &[&Pod]) -> Option<Phrase> {
    let has = |pod: &Pod, name: &str| containers(pod).any(|it| it.status.name == name);
    let mut names = pod
        .containers()
        .chain(containers(twins.first()?))
        .map(|it| &it.status.name);
    let name = names.find(|name| twins.iter().all(|twin| has(twin, name) != has(pod.pod, name)))?;
    Some(match has(pod.pod, name) {
        true => phrase!("Unlike the ready pods, it has the injected container {name}."),
        false => phrase!("Unlike the ready pods, it lacks the injected container {name}."),
    })
}

fn node_software(pod: &PodContext<'_, '_>, twins: &[&Pod]) -> Option<Phrase> {
    let others: Vec<_> = twins.iter().map(|twin| software(pod, twin)).collect::<Option<_>>()?;
    let mut pairs = software(pod, pod.pod)?.into_iter().zip(*others.iter().min()?);
    let (own, other) = pairs
        .find(|(own, other)| !own.is_empty() && !other.is_empty() && others.iter().all(|all| !all.contains(own)))?;
    Some(phrase!("Its node has {own}, and that of a ready pod has {other}."))
}

fn software<'a>(context: &PodContext<'_, 'a>, pod: &Pod) -> Option<[&'a String; 4]> {
    let info = context
        .index
        .node(node_name(pod)?)?
        .status
        .as_ref()?
        .node_info
        .as_ref()?;
    Some([
        &info.architecture,
        &info.os_image,
        &info.container_runtime_version,
        &info.kernel_version,
    ])
}
