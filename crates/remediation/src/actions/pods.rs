//! Actions that delete pods. Only owner references make a pod part of a workload.

use super::{Input, budgets, workloads};
use crate::{
    Check, ObjectRef, Request, availability,
    draft::Builder,
    object::Object as _,
    reads::{Stop, if_readable, refuse},
};
use opsdeck_api::{Phrase, WorkloadKind, phrase};
use serde_json::Value;

const OUT_OF_SERVICE: &str = "node.kubernetes.io/out-of-service";

/// Returns the pod of the target that the parameters name, else the least healthy one.
pub(super) fn select<'a>(pods: &[&'a Value], target: &Value, input: Input<'_>) -> Result<&'a Value, Stop> {
    let (name, node) = (input.get("pod"), input.get("node"));
    let candidates = pods.iter().copied().filter(|pod| {
        name.map_or(!pod.is_terminating(), |name| pod.name() == name)
            && node.is_none_or(|node| pod.text("/spec/nodeName") == node)
    });
    if let Some(pod) = candidates.max_by_key(|pod| ill_health(pod)) {
        return Ok(pod);
    }
    let name = name.map(|name| phrase!(" {}", name)).unwrap_or_default();
    let node = node.map(|node| phrase!(" on node {node}")).unwrap_or_default();
    refuse(phrase!("{} has no pod{name}{node}.", target.label()))
}

fn ill_health(pod: &Value) -> (bool, bool, i64) {
    let containers = || pod.items("/status/containerStatuses").iter();
    (
        containers().any(|status| status.text("/state/waiting/reason") == "CrashLoopBackOff"),
        pod.condition("Ready").is_none(),
        containers().map(|status| status.number("/restartCount")).sum(),
    )
}

/// Returns the check that the controller of a pod has replaced it.
fn replacement(pod: &Value) -> Check {
    let is_known = |owner: &&Value| {
        let api_version = WorkloadKind::of(owner.kind()).map(WorkloadKind::api_version);
        WorkloadKind::owns_pods(owner.kind()) && api_version == Some(owner.text("/apiVersion"))
    };
    pod.controller().filter(is_known).map_or(Check::Gone, |owner| {
        Check::Replaced(ObjectRef::new(owner.kind(), pod.namespace(), owner.text("/name")))
    })
}

pub(super) fn evict(builder: &mut Builder<'_>, title: Phrase, pod: &Value) {
    builder.add(title, pod, Request::Evict, replacement(pod), false);
}

fn require_controller(pod: &Value) -> Result<(), Stop> {
    if pod.controller().is_none() {
        return refuse(phrase!(
            "No controller would replace {}. Delete it yourself.",
            pod.label()
        ));
    }
    Ok(())
}

fn delete_selected<'a>(builder: &mut Builder<'a>, input: Input<'_>, force: bool) -> Result<&'a Value, Stop> {
    let target = builder.target()?;
    let pods = builder.objects.pods(&target)?;
    let pod = select(&pods, &target, input)?;
    require_controller(pod)?;
    let is_named = input.get("pod").is_some() || target.kind() == "Pod" || WorkloadKind::runs_per_node(target.kind());
    if !is_named && pods.iter().filter(|pod| !pod.is_terminating()).count() == 1 {
        return refuse(phrase!(
            "{} is the only pod of {}. Name it in the parameter pod to delete it.",
            pod.name(),
            target.label()
        ));
    }
    builder.fix.availability =
        (target.kind() != "Pod").then(|| builder.fix.phrases.add(availability::without_pods(&pods, &[pod])));
    if !force && budgets::protects(pod, builder.objects)? {
        evict(builder, phrase!("Evict {}", pod.label()), pod);
    } else {
        builder.delete(pod, force, replacement(pod));
    }
    Ok(pod)
}

pub(super) fn delete(builder: &mut Builder<'_>, input: Input<'_>) -> Result<(), Stop> {
    delete_selected(builder, input, false).map(drop)
}

pub(super) fn restart(builder: &mut Builder<'_>, input: Input<'_>) -> Result<(), Stop> {
    match input.get("pod") {
        Some(_) => delete(builder, input),
        None => workloads::edit_target(builder, input, workloads::restart),
    }
}

pub(super) fn force_delete(builder: &mut Builder<'_>, input: Input<'_>) -> Result<(), Stop> {
    let pod = delete_selected(builder, input, true)?;
    let node = ObjectRef::new("Node", "", pod.text("/spec/nodeName"));
    // A node that cannot be read counts as running.
    let may_run = match builder.objects.find(&node) {
        Ok(found) => found.is_some_and(|node| !node.has_item("/spec/taints", "key", OUT_OF_SERVICE)),
        Err(stop) => if_readable(Err::<(), _>(stop)).map(|()| !node.name.is_empty())?,
    };
    if may_run {
        builder.warn(phrase!(
            "{} may still run the pod. Two pods with the same identity can corrupt their volume. Shut the node \
             down first.",
            node
        ));
    }
    Ok(())
}

pub(super) fn force_delete_all(builder: &mut Builder<'_>, _: Input<'_>) -> Result<(), Stop> {
    let job = builder.target()?;
    let mut pods = builder.objects.pods(&job)?;
    // Pods that have ended hold the logs, and block nothing.
    pods.retain(|pod| !has_ended(pod));
    if pods.is_empty() {
        return refuse(phrase!("{} has no active pods.", job.label()));
    }
    for pod in pods {
        builder.delete(pod, true, replacement(pod));
    }
    Ok(())
}

pub(super) fn has_ended(pod: &Value) -> bool {
    matches!(pod.text("/status/phase"), "Succeeded" | "Failed")
}

/// Also deletes the pod, because a claim stays as long as a pod uses it.
pub(super) fn recreate_claim(builder: &mut Builder<'_>, input: Input<'_>) -> Result<(), Stop> {
    let (set, name) = (builder.target()?, input.text("pvc"));
    let ordinal = set.items("/spec/volumeClaimTemplates").iter().find_map(|template| {
        let ordinal = name.strip_prefix(&format!("{}-{}-", template.name(), set.name()))?;
        ordinal.parse::<u32>().ok()
    });
    let Some(ordinal) = ordinal else {
        return refuse(phrase!(
            "{name} is not a claim of the volumeClaimTemplates of {}.",
            set.label()
        ));
    };
    let claim = builder.get("PersistentVolumeClaim", name)?;
    let pods = builder.objects.pods(&set)?;
    builder.warn(phrase!("All data on {} is lost. Take a VolumeSnapshot first.", name));
    builder.delete(&claim, false, Check::ClaimReplaced);
    if let Some(pod) = pods
        .iter()
        .find(|pod| pod.name() == format!("{}-{ordinal}", set.name()))
    {
        builder.fix.availability = Some(builder.fix.phrases.add(availability::without_pods(&pods, &[pod])));
        builder.delete(pod, false, replacement(pod));
    }
    Ok(())
}
