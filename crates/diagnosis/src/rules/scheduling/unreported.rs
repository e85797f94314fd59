//! Pods without a node about which the scheduler reports nothing.

use opsdeck_api::phrase;

use super::fit::is_control_plane;
use crate::{
    facts::{
        PodContext,
        event::event_evidence,
        metadata::namespace,
        pod::{DEFAULT_SCHEDULER, condition, scheduler_name},
    },
    model::{Cause, Fix, ResourceRef, Severity, Symptom},
    rules::{
        explanation::{Explanation, edit_workload, inspect_pod, list},
        patch, storage,
    },
};

/// Reports a pod with scheduling gates. Gates are deliberate, so the cause has a long settle time.
pub(super) fn check_gates(pod: &PodContext<'_, '_>) -> Option<Symptom> {
    let gates = pod.pod.spec.as_ref().and_then(|spec| spec.scheduling_gates.as_deref());
    let reason = condition(pod.pod, "PodScheduled").and_then(|condition| condition.reason.as_deref());
    let detail = match gates.unwrap_or_default() {
        [] if reason != Some("SchedulingGated") => return None,
        [] => "The pod waits for its scheduling gates.".into(),
        gates => phrase!(
            "The pod waits until a controller removes the scheduling gate {}.",
            list(gates.iter().map(|gate| &gate.name))
        ),
    };
    let fix = inspect_pod(pod, "Check the controller that owns the gate, and its queue or quota.");
    Some(Explanation::new(Cause::SchedulingGated, detail, fix).report(pod))
}

/// Finds out what the scheduler waits for. It reports nothing while it waits for a new volume or
/// for a resource claim.
pub(super) fn check(pod: &PodContext<'_, '_>) -> Option<Symptom> {
    storage::check_claims(pod, "")
        .or_else(|| resource_claims(pod))
        .or_else(|| unread_claims(pod))
        .or_else(|| scheduler_unavailable(pod))
}

fn resource_claims(pod: &PodContext<'_, '_>) -> Option<Symptom> {
    let claim = pod.pod.spec.as_ref()?.resource_claims.as_ref()?.first()?;
    let (kind, claim_name) = match &claim.resource_claim_template_name {
        Some(template) => ("ResourceClaimTemplate", template),
        None => ("ResourceClaim", claim.resource_claim_name.as_ref()?),
    };
    let detail = phrase!("The pod needs the {kind} {claim_name}. The scheduler skips it until its claims exist.");
    let fix = Fix::new(phrase!(
        "Create the {kind} {claim_name}, or correct its name in the workload."
    ))
    .list(namespace(&pod.pod.metadata), &["resourceclaims,resourceclaimtemplates"]);
    let event = pod.event(&["FailedResourceClaimCreation"]);
    let symptom = Explanation::new(Cause::DeviceUnavailable, detail, fix).report(pod);
    let confidence = if event.is_some() { 0.9 } else { 0.6 };
    Some(symptom.confidence(confidence).evidence(event.map(event_evidence)))
}

/// Reports a pod whose claims were not read. Then its wait says nothing about the scheduler.
fn unread_claims(pod: &PodContext<'_, '_>) -> Option<Symptom> {
    let claims = list(storage::claims(pod).map(|claim| claim.name));
    if claims.is_empty() || pod.index.cluster.persistent_volume_claims.is_known() {
        return None;
    }
    let detail = phrase!("The scheduler reports nothing about the pod. It may wait for a volume for {claims}.");
    let fix = Fix::new("Check the claims of the pod. If they are bound, check the scheduler.")
        .list(namespace(&pod.pod.metadata), &["persistentvolumeclaims"]);
    Some(
        Explanation::new(Cause::Unschedulable, detail, fix)
            .report(pod)
            .confidence(0.6),
    )
}

fn scheduler_unavailable(pod: &PodContext<'_, '_>) -> Option<Symptom> {
    let scheduler = scheduler_name(pod.pod);
    let created = pod.pod.metadata.creation_timestamp.as_ref().map(|time| time.0);
    // A scheduler that has handled newer pods works. It can hold back single pods, for example
    // until their group is complete.
    let has_handled_newer = created.is_some() && pod.index.last_scheduling(scheduler) > created;
    if has_handled_newer || condition(pod.pod, "PodScheduled").is_some() {
        return None;
    }
    let detail = phrase!("The scheduler {scheduler} does not handle new pods.");
    if scheduler != DEFAULT_SCHEDULER {
        let fix = phrase!("Start the scheduler {scheduler}, or correct schedulerName in the workload.");
        // A scheduler that has placed pods exists, and must be repaired.
        let is_unknown = pod.index.last_scheduling(scheduler).is_none();
        let field = is_unknown.then(|| ("schedulerName".into(), DEFAULT_SCHEDULER.into()));
        let remedy = patch::pod(pod.workload, field, "No scheduler of this name has placed a pod.");
        let fix = edit_workload(pod, fix).remedies(remedy);
        return Some(Explanation::new(Cause::SchedulerUnavailable, detail, fix).report(pod));
    }
    let workload = &pod.workload.resource;
    let control_plane = pod.index.cluster.nodes.iter().find(|node| is_control_plane(node));
    let resource = control_plane.map_or_else(|| workload.clone(), |node| ResourceRef::of(&**node));
    let fix = Fix::new("Check the kube-scheduler on the control plane. It can be a pod or a service of the machine.")
        .list("kube-system", &["pods", "-l", "component=kube-scheduler"]);
    Some(
        Symptom::new(Cause::SchedulerUnavailable, resource, Severity::Critical, detail)
            .since(created)
            .affects([workload.clone()])
            .fix(fix),
    )
}
