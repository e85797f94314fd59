//! Claims for which the storage class creates no volume.

use k8s_openapi::api::{core::v1::PersistentVolumeClaim, storage::v1::StorageClass};
use opsdeck_api::{Phrase, phrase};

use super::{binding, claim_event};
use crate::{
    facts::{Index, event::event_message, metadata::name},
    logs::messages::Messages,
    model::{Cause, Fix, ResourceRef, Verb, text::between},
    rules::explanation::{Explanation, list},
};

/// The provisioner of storage classes whose volumes are created by hand.
const NO_PROVISIONER: &str = "kubernetes.io/no-provisioner";

/// Returns the reason why a claim that names no volume gets none.
pub(super) fn explain(index: &Index<'_>, claim: &PersistentVolumeClaim, is_needed: bool) -> Option<Explanation> {
    let resource = ResourceRef::of(claim);
    let class_name = claim.spec.as_ref()?.storage_class_name.as_deref();
    let classes = &index.cluster.storage_classes;
    let class = classes.iter().find(|class| Some(name(&class.metadata)) == class_name);
    // A claim of such a class waits for its pod on purpose.
    if !is_needed && class.is_some_and(|class| class.volume_binding_mode.as_deref() == Some("WaitForFirstConsumer")) {
        return None;
    }
    if let Some(class) = class.filter(|class| class.provisioner != NO_PROVISIONER) {
        return explain_dynamic(index, claim, class);
    }
    // Without the class, only the events tell whether volumes are created by hand.
    let reason = claim_event(index, &resource).and_then(|event| event.reason.as_deref());
    if !classes.is_known() && (waits_for_pod(reason) || has_provisioner(index, &resource)) {
        return explain_event(index, &resource);
    }
    match binding::match_volumes(index, claim, class_name.unwrap_or_default()) {
        binding::Match::Fits => None,
        binding::Match::Mismatch(explanation) => Some(*explanation),
        binding::Match::NoVolume if class.is_some() => Some(no_free_volume(&resource)),
        binding::Match::NoVolume if classes.is_known() => Some(missing_class(index, &resource, class_name)),
        binding::Match::NoVolume => explain_event(index, &resource),
    }
}

/// Returns whether the reason of an event says that the scheduler has not chosen a node yet.
fn waits_for_pod(reason: Option<&str>) -> bool {
    matches!(reason, Some("WaitForFirstConsumer" | "WaitForPodScheduled"))
}

fn has_provisioner(index: &Index<'_>, claim: &ResourceRef) -> bool {
    let mut events = index.events(&claim.kind, &claim.namespace, &claim.name).iter();
    events.any(|event| matches!(event.reason.as_deref(), Some("ExternalProvisioning" | "Provisioning")))
}

fn explain_dynamic(index: &Index<'_>, claim: &PersistentVolumeClaim, class: &StorageClass) -> Option<Explanation> {
    let resource = ResourceRef::of(claim);
    let event = claim_event(index, &resource);
    if waits_for_pod(event.and_then(|event| event.reason.as_deref())) && !has_provisioner(index, &resource) {
        return None;
    }
    let provisioner = event.and_then(|event| external_provisioner(event_message(event)));
    let provisioner = provisioner.unwrap_or(&class.provisioner);
    if let Some(warning) = event.filter(|event| event.type_.as_deref() == Some("Warning")) {
        return Some(failed(&resource, Some(provisioner), event_message(warning)));
    }
    let spec = claim.spec.as_ref()?;
    if spec.data_source.is_none() && spec.data_source_ref.is_none() {
        return Some(unanswered(&resource, provisioner));
    }
    Some(Explanation::new(
        Cause::VolumeCopySlow,
        phrase!(
            "The data for the claim {} has not been copied to its volume yet.",
            resource.name
        ),
        Fix::new(phrase!(
            "Check the data source, and the progress in the log of {provisioner}."
        ))
        .describe(&resource),
    ))
}

/// Explains a claim from its events alone, for a claim or a class that was not read.
pub(super) fn explain_event(index: &Index<'_>, claim: &ResourceRef) -> Option<Explanation> {
    let event = claim_event(index, claim)?;
    let message = event_message(event);
    match event.reason.as_deref()? {
        "ProvisioningFailed" => Some(
            match between(message, "storageclass.storage.k8s.io \"", "\" not found") {
                Some(class) => missing_class(index, claim, Some(class)),
                None => failed(claim, None, message),
            },
        ),
        "FailedBinding" if message.contains("no storage class is set") => Some(missing_class(index, claim, None)),
        "ExternalProvisioning" => Some(unanswered(claim, external_provisioner(message)?)),
        _ => None,
    }
}

/// Reads the name of the driver in the event `ExternalProvisioning`. Classes of the drivers that
/// were part of Kubernetes have another name.
fn external_provisioner(message: &str) -> Option<&str> {
    const QUOTES: [char; 2] = ['"', '\''];
    let (_, rest) = message.split_once("external provisioner ")?;
    rest.strip_prefix(QUOTES)?.split(QUOTES).next()
}

fn failed(claim: &ResourceRef, provisioner: Option<&str>, error: &str) -> Explanation {
    let provisioner = provisioner.map(|name| format!(" {name}")).unwrap_or_default();
    let fix = Messages::Provisioning.advice(error);
    let fix = fix.unwrap_or("Check the parameters of the storage class, and the log of the provisioner.");
    Explanation::new(
        Cause::ProvisioningFailed,
        phrase!(
            "The provisioner{provisioner} cannot create a volume for the claim {}.",
            claim.name
        ),
        Fix::new(fix).describe(claim),
    )
}

fn unanswered(claim: &ResourceRef, provisioner: &str) -> Explanation {
    Explanation::new(
        Cause::ProvisioningFailed,
        phrase!(
            "The provisioner {provisioner} has not created a volume for the claim {}.",
            claim.name
        ),
        Fix::new(phrase!(
            "Install the storage driver {provisioner}, or check that its controller runs."
        ))
        .list("", &["csidrivers"]),
    )
}

fn no_free_volume(claim: &ResourceRef) -> Explanation {
    Explanation::new(
        Cause::ProvisioningFailed,
        phrase!(
            "The claim {} has found no free volume, and its storage class creates none.",
            claim.name
        ),
        Fix::new("Create a PersistentVolume of this class that fits the claim.").list("", &["persistentvolumes"]),
    )
}

fn missing_class(index: &Index<'_>, claim: &ResourceRef, class: Option<&str>) -> Explanation {
    let classes = &index.cluster.storage_classes;
    let names = list(classes.iter().map(|class| name(&class.metadata)));
    let existing = match classes.len() {
        0 if classes.is_known() => " The cluster has no storage class.".into(),
        0 => Phrase::default(),
        _ => phrase!(" Existing classes: {names}."),
    };
    let problem = match class.filter(|class| !class.is_empty()) {
        Some(class) => phrase!("uses the storage class {class}, which does not exist"),
        None => "names no storage class, and has found no free volume".into(),
    };
    let show_classes = |text: Phrase| Fix::new(text).list("", &["storageclass"]);
    let fix = match (class, &**classes) {
        // Kubernetes gives a new default class to the claims that wait without a class.
        (None, [_]) => Fix::new(phrase!("Make {names} the default storage class.")).command(Verb::Annotate.with(&[
            "storageclass",
            &names,
            "storageclass.kubernetes.io/is-default-class=true",
            "--overwrite",
        ])),
        (None, _) => show_classes("Provide a default storage class, or a volume that fits the claim.".into()),
        (Some(""), _) => show_classes("Create a volume that fits, or recreate the claim with a storage class.".into()),
        (Some(class), _) => show_classes(phrase!(
            "Create the storage class {class}, or recreate the claim with an existing class."
        )),
    };
    let detail = phrase!("The claim {} {problem}.{existing}", claim.name);
    Explanation::new(Cause::StorageClassMissing, detail, fix)
}
