//! The commands and remedies that cannot work on their object.
//!
//! Rules suggest remedies and `kubectl edit` for any workload. This module knows the exceptions.

use opsdeck_api::{Phrase, phrase};

use crate::{
    facts::{
        Index, Workload,
        metadata::controller,
        pod::{containers, is_finished, node_name},
    },
    logs::programs::Role,
    model::{Cause, Command, Fix, Remedy, ResourceRef, Symptom, Verb},
};

/// Returns false if the API server would refuse a remedy, or a controller would undo it.
pub(super) fn can_work(index: &Index<'_>, remedy: &Remedy) -> bool {
    let resource = remedy.resource();
    if !resource.group.is_empty() {
        return matches!(remedy, Remedy::Revert { .. });
    }
    let needs_no_edit = matches!(
        remedy,
        Remedy::DeleteOutdatedPod { .. }
            | Remedy::ResetVolume { .. }
            | Remedy::RetryJob { .. }
            | Remedy::SuspendJob { .. }
    );
    let Some(workload) = index.workload(resource).filter(|_| !needs_no_edit) else {
        return true;
    };
    let is_mutable = match remedy {
        Remedy::Revert { fields, .. } if resource.kind == "Job" => {
            fields.iter().all(|(path, _)| !path.starts_with("spec.template"))
        }
        _ => resource.has_rollouts() || resource.kind == "CronJob",
    };
    is_mutable
        && workload.controller().is_none()
        && !changed_containers(remedy)
            .iter()
            .any(|name| is_injected(workload, name))
}

/// Returns the containers of which the remedy of a rule changes fields.
fn changed_containers(remedy: &Remedy) -> Vec<&str> {
    match remedy {
        Remedy::RaiseMemoryLimit { container, .. } => vec![container],
        Remedy::Correct { fields, .. } => fields
            .iter()
            .filter_map(|(path, _)| path.key_after("containers"))
            .collect(),
        _ => Vec::new(),
    }
}

fn is_injected(workload: &Workload<'_>, name: &str) -> bool {
    let spec = workload.template.and_then(|template| template.spec.as_ref());
    spec.filter(|spec| !spec.containers.is_empty()).is_some_and(|spec| {
        let mut declared = spec.containers.iter().chain(spec.init_containers.iter().flatten());
        !declared.any(|container| container.name == name)
    })
}

/// Returns another fix if the command of `fix` would fail or have no effect.
pub(super) fn replacement(index: &Index<'_>, symptom: &Symptom, fix: &Fix, dropped: Option<&Remedy>) -> Option<Fix> {
    let is_edit = |command: &&Command| matches!(command.verb, Verb::Edit | Verb::Set(_) | Verb::Patch);
    let Command { verb, target, .. } = fix.command.as_ref().filter(is_edit)?;
    let target = target.as_ref()?;
    let workload = index.workload(target);
    let advise = |advice: &Phrase| Fix::new(phrase!("{} {advice}", fix.text));
    let show = Verb::Get.of(target).with(&["-o", "yaml"]);

    if !target.group.is_empty() {
        return matches!(verb, Verb::Set(_)).then(|| Fix::new(&fix.text).edit(target));
    }
    // A rollback also restores the annotations that configure the container.
    let edited = workload.filter(|_| *verb == Verb::Edit);
    if let Some(container) = edited.and_then(|workload| injected_container(workload, dropped, symptom)) {
        let origin = phrase!("The container {container} is not in the pod template: a webhook injects it.");
        let mut sidecars = Role::Sidecar
            .programs()
            .filter(|sidecar| sidecar.names.start(container));
        let known = sidecars.find_map(|sidecar| sidecar.resource_annotations.as_deref());
        let is_resources = symptom.cause == Cause::OutOfMemory
            || matches!(dropped, Some(Remedy::Correct { fields, .. }) if fields.iter().any(|(path, _)| path.contains(".resources.")));
        return Some(match known.filter(|_| is_resources && target.kind != "Job") {
            Some(annotations) => {
                let advice =
                    phrase!("{origin} Annotations of the template set its resources, such as {annotations:tr}.");
                advise(&advice).edit(target)
            }
            None => advise(&phrase!("{origin} Make the change in the settings of that webhook."))
                .list("", &["mutatingwebhookconfigurations"]),
        });
    }

    if let Some(owner) = workload.and_then(operator_resource) {
        let advice = phrase!(
            "Make the change in {owner}, whose controller manages the {}.",
            target.kind
        );
        return Some(advise(&advice).edit(&owner));
    }
    match target.kind.as_str() {
        // Only a remedy that can work has a patch.
        "Job" if *verb != Verb::Patch => {
            let advice = "The pod template of a Job cannot be changed: delete the Job and create it again.";
            Some(advise(&advice.into()).command(show))
        }
        "Pod" => match workload.and_then(static_pod_node) {
            Some(node) => Some(advise(&phrase!(
                "This is a static pod: change its manifest on the node {node}, usually in /etc/kubernetes/manifests."
            ))),
            // The image is the only field of a pod that can change.
            None if matches!(symptom.cause, Cause::ImageNotFound | Cause::InvalidImageName) => None,
            None => {
                let advice = "These fields of a pod cannot be changed: delete the pod and create it again.";
                Some(advise(&advice.into()).command(show))
            }
        },

        "CronJob" if workload?.pods.iter().any(|pod| !is_finished(pod)) => Some(Fix {
            text: phrase!("{} Then delete the active Job, which keeps the old template.", fix.text),
            ..fix.clone()
        }),
        _ => None,
    }
}

/// Returns the container that a symptom is about, if the pod template lacks it.
fn injected_container<'c>(workload: &Workload<'c>, dropped: Option<&'c Remedy>, symptom: &Symptom) -> Option<&'c str> {
    let is_injected = |name: &&str| is_injected(workload, name);
    if let Some(remedy) = dropped {
        return changed_containers(remedy).into_iter().find(is_injected);
    }
    let named = symptom.evidence.first()?.container.as_deref()?;
    let all = workload.pods.iter().flat_map(|&pod| containers(pod));
    let mut names = all.map(|container| container.status.name.as_str());
    names.find(|name| *name == named).filter(is_injected)
}

/// Returns the custom resource whose operator would undo a change of the workload.
pub(super) fn operator_resource(workload: &Workload<'_>) -> Option<ResourceRef> {
    workload.controller().filter(|owner| !owner.group.is_empty())
}

fn static_pod_node<'a>(workload: &Workload<'a>) -> Option<&'a str> {
    let pod = *workload.pods.first()?;
    controller(&pod.metadata).filter(|owner| owner.kind == "Node")?;
    node_name(pod)
}
