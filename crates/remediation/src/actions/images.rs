//! Notices that a fix replaces an image that may have migrated data.

use crate::{
    Caution,
    draft::Builder,
    object::Object as _,
    reads::{Stop, if_readable},
};
use opsdeck_api::phrase;
use opsdeck_diagnosis::ResourceRef;
use serde_json::Value;

/// Reasons of a terminated container whose program never started.
const START_FAILURES: [&str; 2] = ["ContainerCannotRun", "StartError"];

pub(super) fn warn_of_migration(builder: &mut Builder<'_>, before: &Value, after: &Value) -> Result<(), Stop> {
    let (old, new) = (before.template(), after.template());
    if only_in(new, old).next().is_none() {
        return Ok(());
    }
    let workload = ResourceRef::new(before.kind(), before.namespace(), before.name());
    let pods = if_readable(builder.objects.pods(before))?;
    for image in only_in(old, new).map(|container| container.text("/image")) {
        if pods.iter().any(|pod| has_run(pod, image)) {
            builder.require_person(Caution::Migration);
            let cluster = builder.context.cluster;
            match cluster.and_then(|cluster| cluster.has_migrated(&workload, image)) {
                Some(true) => builder.warn(phrase!(
                    "The log of the image {image} tells of a migration. An earlier version may not read its data."
                )),
                Some(false) => {}
                None => builder.warn(phrase!(
                    "The image {image} has run, and may have migrated data: Opsdeck has not read its log."
                )),
            }
        }
    }
    Ok(())
}

fn containers(pod: &Value) -> impl Iterator<Item = &Value> {
    pod.items("/spec/initContainers")
        .iter()
        .chain(pod.items("/spec/containers"))
}

/// Returns the containers that the other template lacks, or has with another image.
fn only_in<'a>(template: &'a Value, other: &'a Value) -> impl Iterator<Item = &'a Value> {
    containers(template)
        .filter(|own| !containers(other).any(|it| it["name"] == own["name"] && it["image"] == own["image"]))
}

fn has_run(pod: &Value, image: &str) -> bool {
    let has_started = |state: &Value| {
        state["running"].is_object()
            || (state["terminated"].is_object() && !START_FAILURES.contains(&state.text("/terminated/reason")))
    };
    // A webhook can replace the registry, or add a digest.
    let image = image.rsplit('/').next().unwrap_or(image);
    let has_image = |container: &Value| {
        let rest = container.text("/image").rsplit_once(image);
        rest.is_some_and(|(_, rest)| rest.is_empty() || rest.starts_with('@'))
    };
    let lists = ["/status/initContainerStatuses", "/status/containerStatuses"];
    lists.into_iter().flat_map(|list| pod.items(list)).any(|status| {
        (has_started(&status["state"]) || has_started(&status["lastState"]))
            && containers(pod).any(|container| container["name"] == status["name"] && has_image(container))
    })
}
