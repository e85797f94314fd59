//! Actions on ConfigMaps, Secrets and volume claims.

use super::{Input, privileges, workloads};
use crate::{
    ObjectRef, Refusal, Wait,
    commands::{Verb, kubectl},
    draft::Builder,
    object::{Object as _, put_entry},
    progress::has_rollout,
    reads::{Stop, refuse},
};
use opsdeck_api::phrase;
use opsdeck_diagnosis::quantity;
use serde_json::{Map, Value};

pub(super) fn patch_config(builder: &mut Builder<'_>, input: Input<'_>) -> Result<(), Stop> {
    let before = builder.get("ConfigMap", input.text("configmap"))?;
    privileges::require_foreign(&before)?;
    let mut after = before.clone();
    let mut keys = Vec::new();
    for (key, value) in input.others() {
        put_entry(&mut after, "data", key, value);
        keys.push(key);
    }
    if keys.is_empty() {
        return refuse("PatchConfig: add a parameter for each key to set.");
    }
    if after == before {
        return Ok(());
    }
    builder.patch(phrase!("Set {} in {}", keys.join(", "), before.label()), after)?;
    restart_consumer(builder, input, &before)
}

pub(super) fn rotate_secret(builder: &mut Builder<'_>, input: Input<'_>) -> Result<(), Stop> {
    let name = input.text("secret");
    let Some(source) = input.get("sourceSecret").filter(|_| input.others().next().is_none()) else {
        let secret = ObjectRef::new("Secret", builder.context.namespace, name);
        return Err(Stop::Refused(Refusal {
            reason: "A fix never stores the values of a Secret. Put the new values into another Secret, and name only \
                     that one in sourceSecret."
                .into(),
            command: Some(kubectl(Verb::Edit, &secret, &[])),
            is_needless: false,
        }));
    };
    let (secret, source) = (builder.get("Secret", name)?, builder.get("Secret", source)?);
    for object in [&secret, &source] {
        privileges::require_foreign(object)?;
        if object["type"] == "kubernetes.io/service-account-token" {
            return refuse(phrase!(
                "{} holds the token of a service account, which is never copied.",
                object.label()
            ));
        }
    }
    if source["data"].as_object().is_none_or(Map::is_empty) {
        return refuse(phrase!("{} has no values to copy.", source.label()));
    }
    let steps = builder.steps.len();
    builder.copy_secret(&source, &secret);
    match builder.steps.len() > steps {
        true => restart_consumer(builder, input, &secret),
        false => Ok(()),
    }
}

/// Restarts the target if it uses the object, because most programs read their settings only once.
fn restart_consumer(builder: &mut Builder<'_>, input: Input<'_>, changed: &Value) -> Result<(), Stop> {
    let target = crate::reads::if_readable(builder.target())?;
    if has_rollout(&target) && privileges::references(target.template(), changed.kind()).contains(&changed.name()) {
        builder.wait = Wait::Observed;
        return workloads::edit_target(builder, input, workloads::restart);
    }
    builder.warn(phrase!(
        "Pods that use {} may need a restart to get the new values.",
        changed.label()
    ));
    Ok(())
}

pub(super) fn resize_claim(builder: &mut Builder<'_>, input: Input<'_>) -> Result<(), Stop> {
    let mut claim = builder.get("PersistentVolumeClaim", input.text("pvc"))?;
    let (old, new) = (claim.text("/spec/resources/requests/storage"), input.text("size"));
    if quantity::bytes(new) <= quantity::bytes(old) {
        return refuse(phrase!("size must be larger than the present {old}."));
    }
    input.write_fields(&mut claim);
    builder
        .patch(phrase!("Enlarge {} to {}", claim.label(), new), claim)
        .map(drop)
}
