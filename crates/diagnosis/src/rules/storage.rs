//! Claims without a volume, and volumes that a pod cannot use.

mod binding;
mod mounts;
mod provisioning;
mod resizing;

use std::collections::HashSet;

use k8s_openapi::api::core::v1::{NodeSelectorTerm, PersistentVolume, PersistentVolumeClaim};
use opsdeck_api::{Phrase, phrase};

pub(crate) use self::{mounts::check_mounts, resizing::check_sizes};
use super::{
    explanation::{Explanation, list},
    names,
};
use crate::{
    facts::{
        Index, PodContext, Workload,
        event::event_evidence,
        lean::{Event, Pod},
        metadata::{name, namespace, namespaced_name},
        pod::{self, is_finished, node_name},
    },
    model::{Cause, Fix, ResourceRef, Severity, Symptom, Verb, text::contains_any},
};

/// Assumed size of a claim that does not exist.
const ASSUMED_CLAIM_BYTES: i64 = 1 << 30;

/// Returns the names of the claims that a pod uses.
pub(super) fn claim_names(pod: &Pod) -> impl Iterator<Item = String> {
    let volumes = pod.spec.as_ref().and_then(|spec| spec.volumes.as_deref());
    volumes.unwrap_or_default().iter().filter_map(|volume| {
        let claim = volume.persistent_volume_claim.as_ref();
        let ephemeral = volume.ephemeral.as_ref();
        claim
            .map(|claim| claim.claim_name.clone())
            .or_else(|| ephemeral.map(|_| format!("{}-{}", name(&pod.metadata), volume.name)))
    })
}

/// Returns the claims that a pod uses.
pub(super) fn claims<'a>(pod: &PodContext<'_, 'a>) -> impl Iterator<Item = ResourceRef> + use<'a> {
    let pod = pod.pod;
    claim_names(pod).map(move |claim| ResourceRef::new("PersistentVolumeClaim", namespace(&pod.metadata), &claim))
}

/// Finds the claim that keeps a pod from being scheduled. `message` is the answer of the scheduler,
/// or empty.
pub(super) fn check_claims(pod: &PodContext<'_, '_>, message: &str) -> Option<Symptom> {
    claims(pod).find_map(|resource| {
        let claim = pod.index.claim(&resource.namespace, &resource.name);
        let scheduler_says = |text: &str| message.contains(&format!("\"{}\" {text}", resource.name));
        let claims = &pod.index.cluster.persistent_volume_claims;
        // A recording can hold only some of the claims, so the scheduler has the last word.
        let is_absent = claims.is_known_in(&resource.namespace)
            && !contains_any(message, &["unbound", "to bind", "binding", "deleted", "non-existent"]);
        let event = claim_event(pod.index, &resource);
        let is_deleted = claim.is_some_and(|claim| claim.metadata.deletion_timestamp.is_some());
        let mut symptom = if claim.is_none() && (is_absent || scheduler_says("not found")) {
            missing_claim(pod, &resource)
        } else if is_deleted || scheduler_says("is being deleted") {
            deleted_claim(&resource).report(pod)
        } else {
            let explanation = match claim {
                Some(claim) => claim_problem(pod.index, claim, true),
                None => provisioning::explain_event(pod.index, &resource),
            };
            explanation?.report(pod).evidence(event.map(event_evidence))
        };
        symptom.consequence_of.push(resource);
        Some(symptom)
    })
}

fn missing_claim(pod: &PodContext<'_, '_>, claim: &ResourceRef) -> Symptom {
    let ResourceRef { namespace, name, .. } = claim;
    let detail = phrase!("The claim {name} does not exist.");
    let renames = names::of_object(pod, claim);
    let mut resources = [("persistentvolumeclaims", 1), ("requests.storage", ASSUMED_CLAIM_BYTES)].into_iter();
    if let Some(quota) = resources.find_map(|(resource, needed)| pod.index.exhausted_quota(namespace, resource, needed))
        && renames.is_empty()
    {
        let detail = phrase!("{detail} The quota {quota} allows no more storage.");
        let resource = ResourceRef::new("Namespace", "", namespace);
        let fix = Fix::new(phrase!("Raise the quota {quota}, and create the claim {name}.")).edit(&ResourceRef::new(
            "ResourceQuota",
            namespace,
            quota,
        ));
        return Symptom::new(Cause::StorageQuotaExceeded, resource, pod.workload.severity(), detail)
            .affects([pod.workload.resource.clone()])
            .fix(fix);
    }
    let fix = Fix::new(phrase!(
        "Create the claim {name}, or correct claimName in the workload."
    ))
    .list(namespace, &["persistentvolumeclaims"])
    .remedies(renames);
    Explanation::new(Cause::VolumeMountFailed, detail, fix).report(pod)
}

fn deleted_claim(claim: &ResourceRef) -> Explanation {
    Explanation::new(
        Cause::VolumeMountFailed,
        phrase!("The claim {} is being deleted, so no new pod can use it.", claim.name),
        Fix::new("Save the data if you need it. Then stop the pods that still use the claim, and create it again.")
            .describe(claim),
    )
}

/// Explains a pod that waits for a claim although no rule finds a problem of the claim.
pub(super) fn explain_unbound(pod: &PodContext<'_, '_>) -> Explanation {
    let is_bound = |claim: &ResourceRef| {
        let claim = pod.index.claim(&claim.namespace, &claim.name);
        claim.is_some_and(|claim| phase(claim) == "Bound")
    };
    let unbound: Vec<ResourceRef> = claims(pod).filter(|claim| !is_bound(claim)).collect();
    let text = "Read the events of the claim, and check its storage class and its volume.";
    let (detail, fix) = match unbound.as_slice() {
        [claim] => (
            phrase!("The pod waits for a volume for the claim {}.", claim.name),
            Fix::new(text).describe(claim),
        ),
        _ => (
            "The pod waits for the volume of one of its claims.".into(),
            Fix::new(text).list(namespace(&pod.pod.metadata), &["persistentvolumeclaims"]),
        ),
    };
    Explanation::new(Cause::VolumePending, detail, fix)
}

/// Returns the volumes of a pod that only some nodes can use, with the terms for these nodes.
pub(super) fn locations<'a>(pod: &PodContext<'_, 'a>) -> Vec<(&'a PersistentVolume, &'a [NodeSelectorTerm])> {
    let locations = claims(pod).filter_map(|claim| {
        let claim = pod.index.claim(&claim.namespace, &claim.name)?;
        let volume = pod.index.volume(claim.spec.as_ref()?.volume_name.as_deref()?)?;
        let nodes = volume.spec.as_ref()?.node_affinity.as_ref()?.required.as_ref()?;
        Some((volume, nodes.node_selector_terms.as_slice()))
    });
    locations.collect()
}

/// Explains why no node that can run the pod can use its volumes.
pub(super) fn explain_location(pod: &PodContext<'_, '_>) -> Explanation {
    let rules: Vec<(&str, &str, Phrase)> = locations(pod)
        .into_iter()
        .filter_map(|(volume, terms)| {
            let rules = terms.iter().flat_map(|term| term.match_expressions.iter().flatten());
            // A zone or a node says more than the region around it.
            let rule = rules.min_by_key(|rule| rule.key.ends_with("/region"))?;
            let values = Phrase::join(rule.values.iter().flatten().map(Phrase::verbatim), " or ");
            Some((name(&volume.metadata), rule.key.as_str(), values))
        })
        .collect();
    let explanation = |detail: Phrase, fix| Explanation::new(Cause::VolumeNodeAffinityConflict, detail, fix);
    let Some((volume, key, values)) = rules.first() else {
        let claims = list(claims(pod).map(|claim| claim.name));
        let subject = if claims.is_empty() { "the pod".into() } else { claims };
        return explanation(
            phrase!("The volume of {subject} is tied to a zone or node where no node can run the pod."),
            Fix::new("Provide a node in the zone of the volume, or restore the data to a new volume.")
                .command(Verb::Describe.with(&["persistentvolumes"])),
        );
    };
    if let Some((other, _, elsewhere)) = rules.iter().find(|other| other.1 == *key && other.2 != *values) {
        return explanation(
            phrase!("The volume {volume} needs {key}={values}, but the volume {other} needs {elsewhere}."),
            Fix::new("Move the data of one volume to a new volume next to the other one.")
                .command(Verb::Describe.with(&["persistentvolumes", volume, other])),
        );
    }
    explanation(
        phrase!("Only nodes with {key}={values} can use the volume {volume}, and none of them can run the pod."),
        Fix::new(phrase!(
            "Provide a node with {key}={values} that the pod may use, or restore the data to a new volume."
        ))
        .list("", &["nodes", "-L", key]),
    )
}

/// Explains a volume that only one pod may use, and names the pod that has it.
pub(super) fn explain_exclusive(pod: &PodContext<'_, '_>) -> Explanation {
    let is_exclusive = |claim: &ResourceRef| {
        let spec = pod
            .index
            .claim(&claim.namespace, &claim.name)
            .and_then(|claim| claim.spec.as_ref());
        spec.is_none_or(|spec| {
            spec.access_modes
                .iter()
                .flatten()
                .any(|mode| mode == "ReadWriteOncePod")
        })
    };
    let claim = claims(pod).find(is_exclusive);
    let holder = claim.as_ref().and_then(|claim| holder(pod, claim));
    let user = holder.map_or_else(
        || "Another pod".into(),
        |(_, other)| phrase!("The pod {}", name(&other.metadata)),
    );
    let text = "Stop the other pod, or give each pod a claim of its own.";
    let (volume, fix) = match &claim {
        Some(claim) => (
            phrase!("the ReadWriteOncePod claim {}", claim.name),
            Fix::new(text).describe(claim),
        ),
        None => ("a volume of the pod".into(), Fix::new(text)),
    };
    let own = holder.filter(|(workload, _)| workload.resource == pod.workload.resource);
    let fix = own.and_then(|_| mounts::stop_sharing(pod)).unwrap_or(fix);
    let detail = phrase!("{user} uses {volume}, and only one pod may do so.");
    Explanation::new(Cause::VolumeAlreadyBound, detail, fix)
}

/// Returns a scheduled pod that uses a claim. Reads the templates, because the volumes of running
/// pods are trimmed.
fn holder<'i, 'a>(pod: &PodContext<'i, 'a>, claim: &ResourceRef) -> Option<(&'i Workload<'a>, &'a Pod)> {
    pod.index.workloads_in(&claim.namespace).find_map(|workload| {
        let volumes = workload.template?.spec.as_ref()?.volumes.as_ref()?.iter();
        volumes
            .filter_map(|volume| volume.persistent_volume_claim.as_ref())
            .find(|source| source.claim_name == claim.name)?;
        let mut pods = workload.pods.iter().copied();
        Some((
            workload,
            pods.find(|other| node_name(other).is_some() && !is_finished(other))?,
        ))
    })
}

/// Finds claims without a volume for which no pod waits.
pub(crate) fn check_unused_claims(index: &Index<'_>) -> Vec<Symptom> {
    let claims = index.cluster.persistent_volume_claims.iter();
    let unbound: Vec<_> = claims
        .filter(|claim| matches!(phase(claim), "Pending" | "Lost"))
        .collect();
    let namespaces: HashSet<&str> = unbound.iter().map(|claim| namespace(&claim.metadata)).collect();
    let workloads = namespaces
        .into_iter()
        .flat_map(|namespace| index.workloads_in(namespace));
    let used: HashSet<(&str, String)> = workloads
        .flat_map(|workload| &workload.pods)
        .filter(|pod| pod::phase(pod) != "Running")
        .flat_map(|pod| claim_names(pod).map(move |claim| (namespace(&pod.metadata), claim)))
        .collect();
    let unused = unbound.into_iter().filter(|claim| {
        let (namespace, name) = namespaced_name(&claim.metadata);
        !used.contains(&(namespace, name.into()))
    });
    let symptoms = unused.filter_map(|claim| {
        let Explanation { cause, detail, fix } = claim_problem(index, claim, false)?;
        let resource = ResourceRef::of(&**claim);
        let evidence = claim_event(index, &resource).map(event_evidence);
        let created = claim.metadata.creation_timestamp.as_ref().map(|time| time.0);
        // A claim does not tell when it has lost its volume.
        let since = created.filter(|_| phase(claim) == "Pending");
        let symptom = Symptom::new(cause, resource, Severity::Medium, detail);
        Some(symptom.since(since).evidence(evidence).fix(fix))
    });
    symptoms.collect()
}

fn phase(claim: &PersistentVolumeClaim) -> &str {
    let phase = claim.status.as_ref().and_then(|status| status.phase.as_deref());
    phase.unwrap_or_default()
}

/// Returns the reason why a claim has no volume. `is_needed` is true if a pod waits for the claim.
fn claim_problem(index: &Index<'_>, claim: &PersistentVolumeClaim, is_needed: bool) -> Option<Explanation> {
    let volume = claim.spec.as_ref()?.volume_name.as_deref().unwrap_or_default();
    match phase(claim) {
        "Lost" => Some(Explanation::new(
            Cause::VolumeMountFailed,
            phrase!(
                "The volume {volume} of the claim {} no longer exists.",
                name(&claim.metadata)
            ),
            Fix::new(phrase!(
                "Create the PersistentVolume {volume} again if its disk exists. Recreating the claim instead loses the data."
            ))
            .describe(&ResourceRef::of(claim)),
        )),
        "Pending" if volume.is_empty() => provisioning::explain(index, claim, is_needed),
        "Pending" => binding::explain_named(index, claim, volume),
        _ => None,
    }
}

/// Returns the newest warning about a claim, or its newest event.
fn claim_event<'a>(index: &Index<'a>, claim: &ResourceRef) -> Option<&'a Event> {
    index.warning(claim).or(index.events_of(claim).first().copied())
}
