//! Remedies that set fields of a pod template.

use k8s_openapi::api::core::v1::{Container, PodSpec};
use opsdeck_api::{Phrase, WorkloadKind, phrase};
use serde_json::Value;

use crate::{
    facts::{Index, Workload, revisions::earlier_specs},
    model::{Remedy, quantity},
};

/// A path in the specification of a pod, and its new value. Null removes the field.
pub(super) type Field = (String, Value);

/// Returns the remedy that sets fields of the pods of a workload. None without fields.
pub(super) fn pod(
    workload: &Workload<'_>,
    fields: impl IntoIterator<Item = Field>,
    reason: impl Into<Phrase>,
) -> Option<Remedy> {
    let template = WorkloadKind::template_path(&workload.resource.kind);
    let fields = fields
        .into_iter()
        .map(|(path, value)| (format!("{template}.spec.{path}"), value));
    Remedy::correct(&workload.resource, fields, reason)
}

pub(super) fn remove(workload: &Workload<'_>, path: &str, reason: impl Into<Phrase>) -> Option<Remedy> {
    pod(workload, [(path.into(), Value::Null)], reason)
}

/// Returns a field of a container or an init container.
pub(super) fn field(workload: &Workload<'_>, container: &str, path: &str, value: impl Into<Value>) -> Field {
    let mut init = workload
        .spec()
        .into_iter()
        .flat_map(|spec| spec.init_containers.iter().flatten());
    let list = if init.any(|init| init.name == container) {
        "initContainers"
    } else {
        "containers"
    };
    (format!("{list}[{container}].{path}"), value.into())
}

pub(super) fn limit(workload: &Workload<'_>, container: &str, resource: &str, amount: &str) -> Option<Remedy> {
    // The amount follows from the limit of a pod, which a vertical autoscaler can have lowered.
    let spec = workload.containers().find(|it| it.name == container);
    let declared = spec.and_then(|it| it.resources.as_ref()?.limits.as_ref()?.get(resource));
    if declared.and_then(|it| quantity::millicores(&it.0)) >= quantity::millicores(amount) {
        return None;
    }
    let limit = field(workload, container, &format!("resources.limits.{resource}"), amount);
    pod(
        workload,
        [limit],
        phrase!("The container {container} needs more {resource:tr} than its limit."),
    )
}

/// Returns the request for a container whose use is not known.
pub(super) fn small_request(resource: &str) -> &'static str {
    if resource == "cpu" { "100m" } else { "128Mi" }
}

/// Returns whether a workload runs another program than before. A Service or a probe that follows
/// the new program would hide that the old one is gone.
pub(super) fn has_new_program<'a>(index: &Index<'a>, workload: &Workload<'a>) -> bool {
    fn program(container: &Container) -> impl PartialEq {
        (image_name(container), &container.command, &container.args)
    }
    let differs = |(old, new): (PodSpec, &PodSpec)| {
        let mut pairs = old.containers.iter().zip(&new.containers);
        pairs.any(|(old, new)| program(old) != program(new))
    };
    let drifted = index.cluster.drifts.iter().flat_map(|drift| &drift.changes);
    let mut own = drifted.filter(|change| change.resource == workload.resource);
    earlier_specs(index, workload)
        .next()
        .zip(workload.spec())
        .is_some_and(differs)
        || own.any(|change| {
            ["].image", "].command", "].args"]
                .iter()
                .any(|end| change.field.ends_with(end))
        })
}

/// Returns the image of a container without registry, folders and version.
pub(super) fn image_name(container: &Container) -> Option<&str> {
    container.image.as_ref()?.rsplit('/').next()?.split([':', '@']).next()
}
