//! The PersistentVolumeClaim for sessions.

use crate::{
    Problem,
    metadata::owned,
    spec::{non_empty, text},
};
use k8s_openapi::{
    api::core::v1::{PersistentVolumeClaim, PersistentVolumeClaimSpec, VolumeResourceRequirements},
    apimachinery::pkg::api::resource::Quantity,
};
use opsdeck_api::phrase;
use opsdeck_diagnosis::quantity::bytes;
use opsdeck_resources::{Instance, instance_pod::Persistence};

const DEFAULT_SIZE: &str = "1Gi";
const STORAGE: &str = "storage";

pub fn claim_name(instance: &Instance) -> String {
    instance.name_with("sessions")
}

pub(crate) fn size(persistence: &Persistence) -> &str {
    non_empty(&persistence.size).unwrap_or(DEFAULT_SIZE)
}

/// Returns the claim. An existing claim keeps its class and never shrinks, and `problems` says so.
pub(crate) fn claim(
    instance: &Instance,
    existing: Option<&PersistentVolumeClaim>,
    problems: &mut Vec<Problem>,
) -> Option<PersistentVolumeClaim> {
    let (persistence, name) = (instance.persistence()?, claim_name(instance));
    let mut size = size(persistence);
    let mut class = text(&persistence.storage_class_name);
    let mut access_modes = Some(vec!["ReadWriteOnce".to_owned()]);
    if let Some(existing) = existing.and_then(|claim| claim.spec.as_ref()) {
        if let Some(current) = requested_size(existing).filter(|current| bytes(current) >= bytes(size)) {
            if bytes(current) > bytes(size) {
                let message = phrase!("Claim {name} cannot shrink. Set spec.persistence.size to {current} or more.");
                problems.push(Problem::new("ClaimCannotShrink", message));
            }
            size = current;
        }
        if class.is_some() && class != existing.storage_class_name {
            let message = phrase!(
                "The storage class of claim {name} cannot change. Remove spec.persistence.storageClassName, or \
                 delete the claim and lose its data."
            );
            problems.push(Problem::new("StorageClassImmutable", message));
        }
        class.clone_from(&existing.storage_class_name);
        access_modes.clone_from(&existing.access_modes);
    }
    Some(PersistentVolumeClaim {
        metadata: owned(instance, name),
        spec: Some(PersistentVolumeClaimSpec {
            access_modes,
            storage_class_name: class,
            resources: Some(VolumeResourceRequirements {
                requests: Some([(STORAGE.into(), Quantity(size.into()))].into()),
                limits: None,
            }),
            ..PersistentVolumeClaimSpec::default()
        }),
        status: None,
    })
}

fn requested_size(claim: &PersistentVolumeClaimSpec) -> Option<&str> {
    Some(&claim.resources.as_ref()?.requests.as_ref()?.get(STORAGE)?.0)
}
