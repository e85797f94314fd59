//! Advice for errors whose reason is in stored state, as far as it depends on the objects.

use opsdeck_api::{Phrase, phrase};

use super::advice::template;
use crate::{
    facts::{
        PodContext,
        pod::{ContainerView, revision, run_time},
        revisions::earlier_specs,
    },
    model::time::WORKING_TIME,
};

/// Returns the advice for a locked file if another pod can hold the lock.
pub(super) fn stop_rival(pod: &PodContext<'_, '_>) -> Option<Phrase> {
    let text = "Another pod of the Deployment runs, and can hold the lock on the same volume. Use the strategy \
                Recreate and one replica, or give each replica its own volume.";
    // Each pod of a StatefulSet has its own volumes.
    (pod.workload.resource.kind == "Deployment" && pod.workload.ready > 0).then(|| text.into())
}

pub(super) fn run_newer_image(pod: &PodContext<'_, '_>, container: &ContainerView<'_>) -> Option<Phrase> {
    let image = newer_image(pod, container)?;
    Some(phrase!(
        "The data or the schema is newer than this image. Run {image} again, as an earlier revision did. Restoring \
         a backup from before that version loses the later writes."
    ))
}

/// Returns the advice if the image is newer than all before it, and has never started. It has then
/// written nothing that the earlier one could not read.
pub(super) fn refused_upgrade(pod: &PodContext<'_, '_>, container: &ContainerView<'_>) -> Option<Phrase> {
    let (repository, present) = version(template(pod, container)?.image.as_ref()?)?;
    let earlier = earlier_specs(pod.index, pod.workload).next()?.containers;
    let image = earlier.into_iter().find(|it| it.name == container.status.name)?.image?;
    let is_upgrade = version(&image).is_some_and(|(other, numbers)| other == repository && numbers < present);
    let served = pod.index.cluster.past.served.get(&pod.workload.resource);
    let has_served = served.is_some_and(|it| it.revision.is_some() && it.revision.as_deref() == revision(pod.pod));
    let has_run = container
        .terminated()
        .and_then(run_time)
        .is_some_and(|time| time >= WORKING_TIME);
    if !is_upgrade || has_served || has_run || newer_image(pod, container).is_some() {
        return None;
    }
    Some(phrase!(
        "This version refuses the data that {image} has written. Run that version again, or upgrade the data first."
    ))
}

/// Returns the image with the highest version that the container had before, if it was downgraded.
fn newer_image(pod: &PodContext<'_, '_>, container: &ContainerView<'_>) -> Option<String> {
    let (repository, present) = version(template(pod, container)?.image.as_ref()?)?;
    let containers = earlier_specs(pod.index, pod.workload).flat_map(|spec| spec.containers);
    let images = containers.filter_map(|container| container.image);
    let versions =
        images.filter_map(|image| Some((version(&image).filter(|(other, _)| *other == repository)?.1, image)));
    versions
        .max()
        .filter(|(highest, _)| *highest > present)
        .map(|(_, image)| image)
}

/// Splits `airflow:2.1.2-slim` into its repository and the numbers of its version.
fn version(image: &str) -> Option<(&str, Vec<u64>)> {
    let (repository, tag) = image.split('@').next()?.rsplit_once(':')?;
    let numbers = tag.trim_start_matches('v').split('-').next()?.split('.');
    Some((
        repository,
        numbers.map(|number| number.parse().ok()).collect::<Option<_>>()?,
    ))
}
