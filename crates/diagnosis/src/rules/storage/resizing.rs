//! Claims whose volume does not grow to the requested size.

use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use opsdeck_api::phrase;

use crate::{
    facts::{
        Index,
        event::{event_evidence, first_time},
    },
    model::{Cause, Evidence, Fix, ResourceRef, Severity, Symptom, quantity},
};

/// Kubernetes sets these conditions since version 1.32. Older versions only write events.
const ERROR_CONDITIONS: &[&str] = &["ControllerResizeError", "NodeResizeError"];

pub(crate) fn check_sizes(index: &Index<'_>) -> Vec<Symptom> {
    let claims = index.cluster.persistent_volume_claims.iter();
    claims.filter_map(|claim| check_claim(index, claim)).collect()
}

fn check_claim(index: &Index<'_>, claim: &PersistentVolumeClaim) -> Option<Symptom> {
    let status = claim.status.as_ref()?;
    let size = &status.capacity.as_ref()?.get("storage")?.0;
    let requests = claim.spec.as_ref()?.resources.as_ref()?.requests.as_ref()?;
    let requested = &requests.get("storage")?.0;
    if quantity::bytes(size)? >= quantity::bytes(requested)? {
        return None;
    }
    let resource = ResourceRef::of(claim);
    let from_status = status.conditions.iter().flatten().find_map(|condition| {
        let is_error = ERROR_CONDITIONS.contains(&condition.type_.as_str()) && condition.status == "True";
        let message = condition.message.as_deref().filter(|_| is_error)?;
        let since = condition.last_transition_time.as_ref().map(|time| time.0);
        Some((Evidence::status(resource.clone(), message).at(since), since))
    });
    let (evidence, since) = from_status.or_else(|| {
        let event = index.event(&resource, "VolumeResizeFailed")?;
        index
            .is_recent(event)
            .then(|| (event_evidence(event), first_time(event)))
    })?;
    let detail = phrase!("The claim requests {requested}, but its volume stays at {size}.");
    let fix = Fix::new("Correct the error that the storage driver reports. It then tries again by itself.")
        .describe(&resource);
    let symptom = Symptom::new(Cause::VolumeResizeFailed, resource, Severity::Medium, detail);
    Some(symptom.since(since).evidence([evidence]).fix(fix))
}
