//! The workload of a plan of the ChatCLI operator, before and after its actions.

use opsdeck_api::Phrase;
use opsdeck_diagnosis::REVISION_ANNOTATION;
use opsdeck_remediation::{
    actions::{self, RESOURCE_PARAMS},
    fields,
    revisions::{Revisions, annotated_number},
};
use opsdeck_resources::{Action, Deployment, ReplicaSet, Typed as _, remediation_plan::ResourceSnapshot};
use serde_json::{Value, json};
use std::collections::BTreeSet;

const RESTARTED_AT: &str = "kubectl.kubernetes.io/restartedAt";
const RESTART_TIME: &str = "(time of the restart)";

pub(super) fn of_deployment(deployment: &Deployment) -> Value {
    let Some(spec) = deployment.whole().spec else {
        return Value::Null;
    };
    let mut workload = json!(deployment);
    workload["spec"]["replicas"] = spec.replicas.unwrap_or(1).into();
    workload
}

/// Zeros and empty texts mean that the value is unknown.
pub(super) fn of_snapshot(snapshot: &ResourceSnapshot) -> Value {
    let images = snapshot.container_images.keys();
    let names: BTreeSet<_> = images.chain(snapshot.container_resources.keys()).collect();
    let containers = names.into_iter().map(|name| {
        let mut container = json!({"name": name, "image": snapshot.container_images.get(name)});
        if let Some(resources) = snapshot.container_resources.get(name) {
            for (group, resource, quantity) in [
                ("limits", "cpu", &resources.cpu_limit),
                ("limits", "memory", &resources.memory_limit),
                ("requests", "cpu", &resources.cpu_request),
                ("requests", "memory", &resources.memory_request),
            ] {
                if !quantity.is_empty() {
                    container["resources"][group][resource] = quantity.as_str().into();
                }
            }
        }
        container
    });
    let replicas = Some(snapshot.replicas).filter(|replicas| *replicas > 0);
    json!({"spec": {"replicas": replicas, "template": {"spec": {"containers": Value::from_iter(containers)}}}})
}

pub(super) fn revisions<'a>(deployment: &Deployment, replica_sets: impl Iterator<Item = &'a ReplicaSet>) -> Revisions {
    let is_owned = |set: &&ReplicaSet| super::is_revision_of(set, deployment);
    let owned = replica_sets.filter(is_owned).filter_map(|set| {
        set.annotation(REVISION_ANNOTATION)?;
        let template: Value = serde_json::from_str(&set.spec.template).ok()?;
        let status = json!({"readyReplicas": set.status.ready_replicas});
        Some(json!({"metadata": set.metadata, "spec": {"template": template}, "status": status}))
    });
    Revisions::new(&of_deployment(deployment), &owned.collect::<Vec<_>>())
}

/// Applies an action to the workload. The error describes what is unknown, or why the action will
/// fail.
pub(super) fn apply(workload: &mut Value, action: &Action, revisions: &Revisions) -> Result<(), Phrase> {
    let Some(spec) = actions::find(&action.action) else {
        return Ok(());
    };
    let param = |name: &str| {
        action
            .params
            .get(name)
            .map(String::as_str)
            .filter(|value| !value.is_empty())
    };
    if spec.is_rollback() {
        if !spec.kinds.contains(&"Deployment") {
            return Err("The restored version is unknown: only the revisions of Deployments are read.".into());
        }
        if revisions.is_empty() {
            return Err("The restored version is unknown, because the ReplicaSets cannot be read.".into());
        }
        let revision = revisions.find(param("toRevision").unwrap_or_default());
        let revision = revision.map_err(|refusal| refusal.reason)?;
        revision.restore(workload);
        workload["metadata"]["annotations"][REVISION_ANNOTATION] = revision.number.to_string().into();
        return Ok(());
    }
    let sets_resources = RESOURCE_PARAMS.iter().any(|(name, ..)| param(name).is_some());
    if sets_resources && workload["spec"]["template"].is_null() {
        let name = param("container").unwrap_or("first container");
        workload["spec"]["template"] = json!({"spec": {"containers": [{"name": name}]}});
    }
    match spec.edit(workload, action, RESTART_TIME) {
        // The other refusals depend on fields that are not known here.
        Err(refusal) if sets_resources => Err(refusal.reason),
        _ => Ok(()),
    }
}

/// Returns both versions as people see them: `revision`, `replicas`, and the fields of the pods.
pub(super) fn shown(before: &Value, after: &Value) -> [Value; 2] {
    let [before, mut after] = [before, after].map(|workload| {
        let template = &workload["spec"]["template"];
        let mut shown = Value::from(template["spec"].as_object().cloned().unwrap_or_default());
        shown["labels"] = template["metadata"]["labels"].clone();
        shown["annotations"] = template["metadata"]["annotations"].clone();
        shown["replicas"] = workload["spec"]["replicas"].clone();
        shown["revision"] = annotated_number(workload).into();
        shown
    });
    // A restart is shown beside the pod template, because undoing it has no effect.
    if after["annotations"][RESTARTED_AT] == RESTART_TIME {
        after["annotations"][RESTARTED_AT] = before["annotations"][RESTARTED_AT].clone();
        after[RESTARTED_AT] = RESTART_TIME.into();
    }
    [before, after]
}

/// Takes the versions that [`shown`] returns.
pub(super) fn has_new_template(before: &Value, after: &Value) -> bool {
    let is_other = |field: &str| ["replicas", "revision"].contains(&field) || field == format!("[{RESTARTED_AT}]");
    let changes = fields::changes(before, after);
    changes.iter().any(|change| !is_other(&fields::text(&change.path)))
}
