//! Detects tools that manage an object and revert changes of others.

use crate::{
    Manager, Tool,
    handover::is_apply,
    object::{LAST_APPLIED, Object as _},
};
use opsdeck_api::{Phrase, Phrases, phrase};
use serde_json::Value;

/// Returns the tool that manages the object with this metadata.
///
/// Flux also installs Helm releases, and Argo CD renders charts, so Helm comes last.
pub fn of(metadata: &Value) -> Option<Manager> {
    argo_cd(metadata).or_else(|| flux(metadata)).or_else(|| helm(metadata))
}

/// Returns the name of the tool that deploys an object, and can be at work on it at any time.
pub(crate) fn owner(object: &Value) -> Option<&'static str> {
    let metadata = &object["metadata"];
    let is_rollout = |it: &Value| it.kind() == "Rollout" && it.text("/apiVersion").starts_with("argoproj.io/");
    let is_of_rollout = is_rollout(object)
        || object.controller().is_some_and(is_rollout)
        || label(metadata, "rollouts-pod-template-hash").is_some()
        || annotation(metadata, "argo-rollouts.argoproj.io/managed-by-rollouts").is_some()
        || metadata.has_item("/managedFields", "manager", "rollouts-controller");
    (of(metadata).map(|manager| manager.tool.name())).or(is_of_rollout.then_some("Argo Rollouts"))
}

/// Returns whether a tool or an apply has left its mark on an object.
pub(crate) fn has_manifest(object: &Value) -> bool {
    of(&object["metadata"]).is_some()
        || annotation(&object["metadata"], LAST_APPLIED).is_some()
        || object.items("/metadata/managedFields").iter().any(is_apply)
}

/// Returns the name of the tool that deploys manifests as this field manager.
pub(crate) fn tool_of(field_manager: &str) -> Option<&'static str> {
    match field_manager {
        "argocd-controller" | "argocd-application-controller" => Some(Tool::ArgoCd.name()),
        "helm-controller" | "kustomize-controller" => Some(Tool::Flux.name()),
        "helm" => Some(Tool::Helm.name()),
        "kubectl" => Some("kubectl"),
        _ => None,
    }
}

pub(crate) fn argo_cd(metadata: &Value) -> Option<Manager> {
    // application:group/kind:namespace/name
    let tracking_id = annotation(metadata, "argocd.argoproj.io/tracking-id").and_then(|id| id.split(':').next());
    let name = tracking_id.or_else(|| label(metadata, "argocd.argoproj.io/instance"));
    // By default, older versions use a label that other tools set, too.
    let name = name.or_else(|| instance_of(metadata, "argocd"))?;
    let warning = phrase!(
        "Argo CD, application {}. It reverts the change at the next sync, or immediately with self-heal. \
         Change the Git repository as well.",
        name
    );
    Some(manager(Tool::ArgoCd, name, warning))
}

fn flux(metadata: &Value) -> Option<Manager> {
    if let Some(name) = label(metadata, "kustomize.toolkit.fluxcd.io/name") {
        let effect = match annotation(metadata, "kustomize.toolkit.fluxcd.io/reconcile") {
            Some("disabled") => "It does not revert the change, because its reconciliation is disabled.",
            _ => "It reverts the change at the next reconciliation. Change the Git repository instead.",
        };
        let warning = phrase!("Flux, Kustomization {}. {}", name, Phrase::from(effect));
        return Some(manager(Tool::Flux, name, warning));
    }
    let name = label(metadata, "helm.toolkit.fluxcd.io/name")?;
    let warning = phrase!(
        "Flux, HelmRelease {}. It reverts the change at the next upgrade, or earlier with drift detection. Change \
         the Git repository as well.",
        name
    );
    Some(manager(Tool::Flux, name, warning))
}

fn helm(metadata: &Value) -> Option<Manager> {
    let name = annotation(metadata, "meta.helm.sh/release-name").or_else(|| instance_of(metadata, "helm"))?;
    let effect = "The next upgrade sets the values of the release again. Change them as well.";
    Some(manager(
        Tool::Helm,
        name,
        phrase!("Helm, release {}. {}", name, Phrase::from(effect)),
    ))
}

fn manager(tool: Tool, name: &str, warning: Phrase) -> Manager {
    let name = name.to_owned();
    let mut phrases = Phrases::default();
    let warning = phrases.add(warning);
    Manager {
        tool,
        name,
        warning,
        phrases,
    }
}

fn label<'a>(metadata: &'a Value, name: &str) -> Option<&'a str> {
    metadata["labels"][name].as_str()
}

fn annotation<'a>(metadata: &'a Value, name: &str) -> Option<&'a str> {
    metadata["annotations"][name].as_str()
}

/// Returns the instance label, if the name of a field manager starts with `prefix`.
fn instance_of<'a>(metadata: &'a Value, prefix: &str) -> Option<&'a str> {
    let mut entries = metadata.items("/managedFields").iter();
    let is_managed = entries.any(|entry| entry.text("/manager").starts_with(prefix));
    label(metadata, "app.kubernetes.io/instance").filter(|_| is_managed)
}
