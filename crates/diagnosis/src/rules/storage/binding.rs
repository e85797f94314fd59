//! Compares claims with the volumes that were created by hand.

use std::collections::BTreeMap;

use k8s_openapi::{
    api::core::v1::{PersistentVolume, PersistentVolumeClaim},
    apimachinery::pkg::api::resource::Quantity,
};
use opsdeck_api::{Phrase, phrase};

use super::claim_event;
use crate::{
    facts::{
        Index,
        event::event_message,
        metadata::{name, namespaced_name},
    },
    logs::messages::Messages,
    model::{Cause, Fix, ResourceRef, Verb, quantity},
    rules::explanation::Explanation,
};

/// The result of comparing a claim with the volumes of its class.
#[derive(Debug)]
pub(super) enum Match {
    Fits,
    /// The closest volume does not fit, or belongs to another claim.
    Mismatch(Box<Explanation>),
    NoVolume,
}

/// Returns the reason why a claim does not get the volume that it names.
pub(super) fn explain_named(
    index: &Index<'_>,
    claim: &PersistentVolumeClaim,
    volume_name: &str,
) -> Option<Explanation> {
    let request = phrase!("The claim {} asks for the volume {volume_name}", name(&claim.metadata));
    // In recordings of `kubectl describe`, a pending claim has neither size nor access mode.
    let reported = || {
        let message = event_message(claim_event(index, &ResourceRef::of(claim))?);
        let (_, reason) = message
            .strip_prefix("Cannot bind to requested volume ")?
            .split_once(": ")?;
        let cause = Messages::NamedVolumes.cause(reason)?;
        let fix = show_volumes(phrase!("Recreate the claim so that it fits the volume {volume_name}."));
        Some(Explanation::new(
            cause,
            phrase!("{request}, but it does not fit: {reason}."),
            fix,
        ))
    };
    match index.volume(volume_name) {
        Some(volume) => taken(claim, volume, &phrase!("{request}, which"))
            .or_else(|| mismatches(claim, volume).into_iter().next())
            .or_else(reported),
        None if index.cluster.persistent_volumes.is_known() => Some(Explanation::new(
            Cause::VolumeSelectorMismatch,
            phrase!("{request}, which does not exist."),
            show_volumes(phrase!(
                "Create the volume {volume_name}, or recreate the claim with another volumeName."
            )),
        )),
        None => reported(),
    }
}

/// Compares a claim with the volumes of its class.
pub(super) fn match_volumes(index: &Index<'_>, claim: &PersistentVolumeClaim, class_name: &str) -> Match {
    let claim_name = name(&claim.metadata);
    let volumes = index.cluster.persistent_volumes.iter().filter(|volume| {
        let class = volume.spec.as_ref().and_then(|spec| spec.storage_class_name.as_deref());
        class.unwrap_or_default() == class_name
    });
    let (mut owned, free): (Vec<&PersistentVolume>, Vec<_>) = volumes
        .map(|volume| &**volume)
        .partition(|volume| other_owner(claim, volume).is_some());
    let closest = free
        .into_iter()
        .map(|volume| (volume, mismatches(claim, volume)))
        .min_by_key(|(_, mismatches)| mismatches.len());
    if let Some((volume, mismatches)) = closest {
        let event = claim_event(index, &ResourceRef::of(claim));
        let reason = event.and_then(|event| event.reason.as_deref());
        // Recordings can lack the selector of a claim. Kubernetes compares nothing else.
        let selector_mismatch = matches!(reason, Some("FailedBinding" | "ProvisioningFailed")).then(|| {
            let detail = phrase!(
                "The volume {} has the right size and access mode, but the selector of the claim {claim_name} \
                 excludes it.",
                name(&volume.metadata)
            );
            let fix = show_volumes("Label the volume, or recreate the claim with another selector.");
            Explanation::new(Cause::VolumeSelectorMismatch, detail, fix)
        });
        let mismatch = mismatches.into_iter().next().or(selector_mismatch);
        return mismatch.map(Box::new).map_or(Match::Fits, Match::Mismatch);
    }
    // A released volume can be used again.
    owned.sort_by_key(|volume| !is_released(volume));
    let fitting = owned.into_iter().find(|volume| mismatches(claim, volume).is_empty());
    let explanation = fitting.and_then(|volume| {
        let subject = phrase!("The volume {} fits the claim {claim_name}, but", name(&volume.metadata));
        taken(claim, volume, &subject)
    });
    explanation.map(Box::new).map_or(Match::NoVolume, Match::Mismatch)
}

fn show_volumes(text: impl Into<Phrase>) -> Fix {
    Fix::new(text).list("", &["persistentvolumes", "--show-labels"])
}

fn is_released(volume: &PersistentVolume) -> bool {
    volume.status.as_ref().and_then(|status| status.phase.as_deref()) == Some("Released")
}

/// Returns namespace and name of the other claim that a volume belongs to. Volumes also belong to
/// deleted claims until an administrator releases them.
fn other_owner<'v>(claim: &PersistentVolumeClaim, volume: &'v PersistentVolume) -> Option<(&'v str, &'v str)> {
    let reference = volume.spec.as_ref()?.claim_ref.as_ref();
    let owner = (
        reference
            .and_then(|owner| owner.namespace.as_deref())
            .unwrap_or_default(),
        reference.and_then(|owner| owner.name.as_deref()).unwrap_or_default(),
    );
    let is_other = reference.is_some() && owner != namespaced_name(&claim.metadata);
    (is_other || is_released(volume)).then_some(owner)
}

/// Explains a volume that belongs to another claim. `subject` starts the sentence.
fn taken(claim: &PersistentVolumeClaim, volume: &PersistentVolume, subject: &Phrase) -> Option<Explanation> {
    const RELEASE: &str = r#"{"spec":{"claimRef":null}}"#;
    let (owner_namespace, owner) = other_owner(claim, volume)?;
    let volume_name = name(&volume.metadata);
    let (kind, fix) = if is_released(volume) {
        let fix = Fix::new(phrase!(
            "Free the volume {volume_name}, if the new claim may have its data."
        ))
        .command(
            Verb::Patch
                .of(&ResourceRef::of(volume))
                .with(&["--type=merge", "-p", RELEASE]),
        );
        ("deleted claim", fix)
    } else {
        (
            "claim",
            show_volumes("Create another volume for the claim. A volume serves only one claim."),
        )
    };
    let detail = phrase!("{subject} belongs to the {kind:tr} {owner_namespace}/{owner}.");
    Some(Explanation::new(Cause::VolumeAlreadyBound, detail, fix))
}

/// Returns the properties of a volume that do not fit a claim.
fn mismatches(claim: &PersistentVolumeClaim, volume: &PersistentVolume) -> Vec<Explanation> {
    let (Some(wanted), Some(offered)) = (&claim.spec, &volume.spec) else {
        return Vec::new();
    };
    let claim_name = name(&claim.metadata);
    let volume_name = name(&volume.metadata);
    let differs = |cause, wanted: Phrase, offered: Phrase| {
        Explanation::new(
            cause,
            phrase!("The claim {claim_name} asks for {wanted}, but the volume {volume_name} has {offered}."),
            show_volumes(phrase!(
                "Provide a volume with {wanted}, or recreate the claim with {offered}."
            )),
        )
    };
    let mut mismatches = Vec::new();

    let modes = offered.access_modes.as_deref().unwrap_or_default();
    if let Some(mode) = wanted.access_modes.iter().flatten().find(|mode| !modes.contains(mode)) {
        mismatches.push(differs(
            Cause::VolumeAccessModeMismatch,
            mode.into(),
            Phrase::verbatim(modes.join(", ")),
        ));
    }
    let [wanted_mode, offered_mode] = [&wanted.volume_mode, &offered.volume_mode]
        .map(|mode| phrase!("the volume mode {}", mode.as_deref().unwrap_or("Filesystem")));
    if wanted_mode != offered_mode {
        mismatches.push(differs(Cause::VolumeAccessModeMismatch, wanted_mode, offered_mode));
    }
    let mut selected = wanted
        .selector
        .iter()
        .flat_map(|selector| selector.match_labels.iter().flatten());
    let labels = volume.metadata.labels.as_ref();
    if let Some((key, value)) = selected.find(|(key, value)| labels.and_then(|labels| labels.get(*key)) != Some(*value))
    {
        mismatches.push(Explanation::new(
            Cause::VolumeSelectorMismatch,
            phrase!("The claim {claim_name} selects {key}={value}, but the volume {volume_name} has no such label."),
            Fix::new("Label the volume if it is meant for this claim, or recreate the claim with another selector.")
                .command(
                    Verb::Label
                        .of(&ResourceRef::of(volume))
                        .with(&[&format!("{key}={value}"), "--overwrite"]),
                ),
        ));
    }
    let requests = wanted
        .resources
        .as_ref()
        .and_then(|resources| resources.requests.as_ref());
    if let (Some((wanted, wanted_text)), Some((offered, offered_text))) =
        (size(requests), size(offered.capacity.as_ref()))
        && offered < wanted
    {
        mismatches.push(differs(Cause::VolumeTooSmall, wanted_text.into(), offered_text.into()));
    }
    mismatches
}

/// Returns the amount of storage in bytes and as it was written.
fn size(amounts: Option<&BTreeMap<String, Quantity>>) -> Option<(i64, &str)> {
    let text = amounts?.get("storage")?.0.as_str();
    Some((quantity::bytes(text)?, text))
}
