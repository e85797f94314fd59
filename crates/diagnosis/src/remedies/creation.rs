//! Keeps people from creating an object by hand that Helm or a controller will create.

use opsdeck_api::phrase;

use super::commands::operator_resource;
use crate::{
    facts::{
        Index,
        metadata::{HOOK_ANNOTATIONS, annotation, label, namespace},
    },
    model::{Fix, ResourceRef, Symptom, Verb},
};

/// Words in the names of the Secrets that charts let a Job or a controller generate.
const GENERATED_SECRETS: &[&str] = &["webhook", "admission"];

/// Returns another fix if the command of `fix` creates an object that has an owner.
pub(super) fn replacement(index: &Index<'_>, symptom: &Symptom, fix: &Fix) -> Option<Fix> {
    let object = created_object(symptom, fix)?;
    let (kind, object_name) = (object.kind.as_str(), object.name.as_str());
    if let Some(producer) = producer(index, &object) {
        let text =
            phrase!("Do not create it by hand: the controller of {producer} writes it. Find out why it has not.");
        return Some(Fix::new(text).describe(&producer));
    }
    if matches!(
        (kind, object_name),
        ("ServiceAccount", "default") | ("ConfigMap", "kube-root-ca.crt")
    ) {
        let text = "The controller manager creates it in each namespace. Check that the controller manager runs.";
        return Some(Fix::new(text).list("kube-system", &["pods"]));
    }
    let workload = match kind {
        "Service" => index.workload(&ResourceRef::new("Deployment", &object.namespace, object_name))?,
        _ => index.workload(&symptom.resource)?,
    };
    if let Some(owner) = operator_resource(workload) {
        let text = phrase!(
            "Check the status of {owner} and the log of its operator. Create the {kind} {object_name} only if that \
             object names it as one that you provide."
        );
        return Some(Fix::new(text).describe(&owner));
    }
    let metadata = workload.metadata?;
    let mut hooks = HOOK_ANNOTATIONS.iter().filter_map(|key| annotation(metadata, key));
    let is_of_helm = label(metadata, "app.kubernetes.io/managed-by").or(label(metadata, "heritage")) == Some("Helm");
    let text = if hooks.any(|phases| phases.to_lowercase().contains("pre")) {
        phrase!(
            "The {} is a hook that runs before the other objects of its release are created. If the {kind} \
             {object_name} is one of them, make it an earlier hook: one made by hand would collide with it. \
             Otherwise create it, or correct its name.",
            workload.resource.kind
        )
    } else if is_of_helm && kind != "Secret" {
        phrase!(
            "Enable the {kind} {object_name} in the values of the Helm release, or correct its name there. Create it \
             by hand only if the chart expects that: Helm refuses to take over such an object."
        )
    } else if is_of_helm && GENERATED_SECRETS.iter().any(|word| object_name.contains(word)) {
        phrase!("A hook of the chart or cert-manager generates the Secret {object_name}. Find out why it has not.")
    } else {
        return None;
    };
    let kinds = format!("jobs,{}s", kind.to_lowercase());
    Some(Fix::new(text).list(&object.namespace, &[&kinds]))
}

fn created_object(symptom: &Symptom, fix: &Fix) -> Option<ResourceRef> {
    let command = fix.command.as_ref()?;
    match command.verb {
        Verb::Expose => Some(symptom.resource.clone()),
        Verb::Create(_) => command.target.clone(),
        _ => None,
    }
}

/// Returns the custom resource from which a controller writes a Secret.
fn producer(index: &Index<'_>, secret: &ResourceRef) -> Option<ResourceRef> {
    let objects = index.cluster.dynamic_objects.iter().filter(|_| secret.kind == "Secret");
    let mut neighbors = objects.filter(|object| namespace(&object.metadata) == secret.namespace);
    let producer = neighbors
        .find(|object| object.summary().links.as_ref().and_then(|links| links.secret.as_ref()) == Some(secret));
    producer.map(|object| object.resource())
}
