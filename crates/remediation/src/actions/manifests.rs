//! Actions that take a whole manifest or template from somewhere else.

use super::{Input, allowed::is_extra_kind, jobs, privileges};
use crate::{
    Caution, HelmRelease, ObjectRef, Rights, Risk,
    commands::Verb,
    draft::Builder,
    object::{Object as _, content, is_guard, put},
    reads::{Stop, refuse},
    revisions::Revision,
};
use opsdeck_api::{WorkloadKind, phrase};
use opsdeck_resources::limits;
use serde_json::{Value, json};

pub(super) const MANIFEST_KEY: &str = "manifest.yaml";
pub(super) const JOB_TEMPLATE_KEY: &str = "jobtemplate.json";

/// The kinds that `ApplyManifest` accepts, each only in its own API group.
pub const MANIFEST_KINDS: [&str; 16] = [
    "ConfigMap",
    WorkloadKind::CronJob.name(),
    WorkloadKind::DaemonSet.name(),
    WorkloadKind::Deployment.name(),
    "DestinationRule",
    "HorizontalPodAutoscaler",
    "Ingress",
    WorkloadKind::Job.name(),
    "PodDisruptionBudget",
    "PodMonitor",
    "PrometheusRule",
    "Service",
    "ServiceEntry",
    "ServiceMonitor",
    WorkloadKind::StatefulSet.name(),
    "VirtualService",
];

/// Returns the object that a key of a ConfigMap holds as YAML or JSON.
fn read_document(builder: &Builder<'_>, input: Input<'_>, default_key: &str) -> Result<Value, Stop> {
    let config = builder.get("ConfigMap", input.text("configmap"))?;
    privileges::require_foreign(&config)?;
    let key = input.get("key").unwrap_or(default_key);
    let Some(text) = config["data"][key].as_str() else {
        return refuse(phrase!("{} has no key {key}.", config.label()));
    };
    // The error of the parser would quote the text, which can be a credential.
    match serde_saphyr::from_str_with_options(text, limits::yaml_options()) {
        Ok(document @ Value::Object(_)) => Ok(document),
        _ => refuse(phrase!(
            "The key {key} of {} must hold one object as YAML or JSON, with at most 64 levels and 100000 values.",
            config.label()
        )),
    }
}

pub(super) fn apply(builder: &mut Builder<'_>, input: Input<'_>) -> Result<(), Stop> {
    let document = read_document(builder, input, MANIFEST_KEY)?;
    let mut object = ObjectRef::of(&document);
    if object.namespace.is_empty() {
        object.namespace = builder.context.namespace.into();
    }
    let is_built_in = MANIFEST_KINDS.contains(&&*object.kind) && object.collection_url().is_ok();
    if !is_built_in && !is_extra_kind(&object) {
        return refuse(phrase!(
            "ApplyManifest does not apply {} of {}. It applies: {}.",
            object.kind,
            object.api_version,
            MANIFEST_KINDS.join(", ")
        ));
    }
    if is_guard(&object.kind) {
        builder.require_person(Caution::Guard);
    } else if !is_built_in {
        builder.require_person(Caution::UnprovenValue);
    }
    let existing = match object.custom_api() {
        // No right of the chart covers creating a custom resource, or deleting it in an undo.
        Some(_) => Some(builder.current(&object)?),
        None => builder.find(&object)?,
    };
    // Owner references and finalizers of the document are left out.
    let mut manifest = content(&document);
    manifest["apiVersion"] = object.api_version.as_str().into();
    manifest["kind"] = object.kind.as_str().into();
    manifest["metadata"] = match &existing {
        Some(existing) => existing["metadata"].clone(),
        None => json!({"name": object.name, "namespace": object.namespace}),
    };
    for name in ["labels", "annotations"] {
        if let Some(entries @ Value::Object(_)) = document["metadata"].get(name) {
            json_patch::merge(&mut manifest["metadata"][name], entries);
        }
    }
    match existing {
        Some(_) => builder.patch(phrase!("Replace {}", object), manifest).map(drop),
        None => {
            privileges::check_added(builder, &Value::Null, &manifest)?;
            builder.create(phrase!("Create {}", object), manifest);
            Ok(())
        }
    }
}

pub(super) fn replace_job_template(builder: &mut Builder<'_>, input: Input<'_>) -> Result<(), Stop> {
    let before = builder.target()?;
    let mut cron_job = before.clone();
    let title = match (input.get("job"), input.get("configmap")) {
        (Some(name), None) => {
            let job = builder.get("Job", name)?;
            if !job.is_owned_by(&before) {
                return refuse(phrase!("Job {name} does not belong to {}.", before.label()));
            }
            Revision::of(&job).restore(&mut cron_job);
            phrase!("Roll back {} to the template of Job {}", before.label(), name)
        }
        (None, _) => {
            builder.raise(Risk::High, Rights::All);
            put(
                &mut cron_job,
                "spec.jobTemplate",
                read_document(builder, input, JOB_TEMPLATE_KEY)?,
            );
            phrase!("Replace the template of {}", before.label())
        }
        (Some(_), Some(_)) => return refuse("ReplaceCronJobTemplate: set job or configmap, not both."),
    };
    builder.patch(title, cron_job.clone())?;
    jobs::delete_stuck(builder, &cron_job)
}

pub(super) fn helm_rollback(metadata: &Value, input: Input<'_>) -> Option<String> {
    let release = HelmRelease::of_metadata(metadata)?;
    let command = Verb::HelmRollback.with(&["-n", &release.namespace, &release.name]);
    Some(command.with(input.get("revision").as_slice()).to_string())
}
