//! Adds to the fix of a finding how to undo the change that caused it.

use k8s_openapi::api::core::v1::Pod;
use opsdeck_api::{Phrase, phrase};

use super::{
    Change,
    config::UsedConfig,
    history::{Comparison, Verdict},
    period::TIME_TOLERANCE,
    relevance::relevance,
};
use crate::{
    Finding, Fix, Remedy, ResourceRef,
    index::Index,
    metadata::{controller, name, namespaced_name},
    workload::Workload,
};

/// The most objects that a sentence lists.
const MAX_NAMED_OBJECTS: usize = 3;

/// Offers the earlier revision if it can end the problem. Otherwise names the configuration that
/// can have changed. The advice of the rule stays in the text.
pub(super) fn advise(
    index: &Index<'_>,
    finding: &Finding,
    workload: &Workload<'_>,
    comparison: Option<&Comparison<'_>>,
    config: &UsedConfig,
) -> Option<Fix> {
    let own = finding.fix.clone().unwrap_or_default();
    let Some((comparison, change)) =
        comparison.and_then(|comparison| Some((comparison, suspect(finding, comparison, config)?)))
    else {
        let is_restart = comparison.is_some_and(|comparison| comparison.is_restart);
        let text = join([config_advice(config, is_restart)?, own.text]);
        return Some(Fix { text, ..own });
    };
    let resource = &workload.resource;
    let subject = change.subject();
    let object = if *resource == finding.resource {
        Phrase::default()
    } else {
        phrase!(" of {resource}")
    };
    let changed_config = config.changes.first();
    let warning = changed_config.map(|change| phrase!("{} has also changed, and stays as it is.", change.resource));
    let warning = warning.unwrap_or_default();
    let alternative = if own.text.is_empty() {
        Phrase::default()
    } else {
        phrase!("Otherwise: {}", own.text)
    };
    let Some(revision) = comparison.revision.filter(|_| can_roll_back(index, workload)) else {
        let text = join([
            phrase!("Undo the change of the {subject}{object}."),
            warning,
            alternative,
        ]);
        return Some(Fix { text, ..own });
    };
    let advice = phrase!("Return to revision {revision}{object}, from before the change of the {subject}.");
    let stuck_pod = comparison.failing_pod.filter(|_| keeps_failing_pods(index, resource));
    let deletion = stuck_pod.map(|pod| {
        let pod = name(&pod.metadata);
        phrase!(
            "Then delete the pod {pod}, because the {} does not replace it.",
            resource.kind
        )
    });
    let fix = Fix::new(join([advice, deletion.unwrap_or_default(), warning, alternative])).command(format!(
        "kubectl rollout undo {} --to-revision={revision}",
        resource.kubectl()
    ));
    // An action applies to the object of its incident.
    if *resource != finding.resource {
        return Some(fix);
    }
    Some(fix.action(
        &format!("Rollback{}", resource.kind),
        [("toRevision", &revision.to_string())],
    ))
}

/// Returns the fix that says what the first remedy does. `advised` is the result of [`advise`].
pub(super) fn describe(finding: &Finding, remedy: Option<&Remedy>, advised: Option<Fix>) -> Option<Fix> {
    let (advice, restarts) = match remedy {
        _ if advised.as_ref().is_some_and(|fix| fix.params.contains_key("pod")) => return advised,
        Some(Remedy::Revert {
            resource,
            subject,
            restarts,
            ..
        }) => {
            let object = (*resource != finding.resource).then(|| phrase!(" of {resource}"));
            let advice = phrase!("Undo the change of the {subject}{}.", object.unwrap_or_default());
            let keeps_pod = resource.kind == "StatefulSet";
            let deletion =
                keeps_pod.then(|| "Then delete pods that are not ready, which the StatefulSet keeps.".into());
            let advice = join([advice, deletion.unwrap_or_default()]);
            (advice, restarts.as_slice())
        }
        Some(Remedy::Recreate { resource, restarts, .. }) => (
            phrase!("Create {resource} again, which was deleted."),
            restarts.as_slice(),
        ),
        Some(Remedy::Delete { resource }) => {
            let advice = phrase!("Delete {resource}, unless it is intended. The problem began after its creation.");
            (advice, &[][..])
        }
        _ => return advised,
    };
    let restart = names(restarts.iter()).map(|names| phrase!("Then restart {names}."));
    let alternative = finding.fix.as_ref().map(|own| phrase!("Otherwise: {}", own.text));
    let sentences = [advice, restart.unwrap_or_default(), alternative.unwrap_or_default()];
    Some(Fix::new(join(sentences)))
}

/// Returns the fix for a pod of a StatefulSet that blocks the rollout of a corrected template.
pub(super) fn replace_pod(pod: &Pod) -> Fix {
    let pod = ResourceRef::of(pod);
    Fix::new(
        "Delete the pod. It has an earlier template, and the StatefulSet does not replace a pod that is not ready.",
    )
    .command(format!("kubectl delete {}", pod.kubectl()))
    .action("DeleteStatefulSetPod", [("pod", &pod.name)])
}

/// Returns the change that is worth undoing.
pub(super) fn suspect<'c>(
    finding: &Finding,
    comparison: &'c Comparison<'_>,
    config: &UsedConfig,
) -> Option<&'c Change> {
    let changes = comparison.changes.iter().rev();
    let change = changes.max_by_key(|change| relevance(finding, change))?;
    // Old pods keep the configuration with which they started. After a rollback they would hide a
    // broken ConfigMap until they are replaced.
    let is_later = |other: &Change| {
        let times = other.time.zip(change.time);
        times.is_none_or(|(other, time)| other.duration_since(time) > TIME_TOLERANCE)
    };
    let is_worth_undoing = match comparison.verdict {
        Verdict::Unlikely => false,
        Verdict::IfConfigIsUnchanged => config.changes.is_empty() && config.unknown.is_empty(),
        Verdict::Likely => !config.changes.iter().any(is_later),
        Verdict::Certain => true,
    };
    is_worth_undoing.then_some(change)
}

fn config_advice(config: &UsedConfig, is_restart: bool) -> Option<Phrase> {
    let changed = names(config.changes.iter().map(|change| &change.resource));
    match (changed, is_restart) {
        (Some(changed), true) => Some(phrase!(
            "Undo the change of {changed}. The pods were only restarted, so a rollback does not help."
        )),
        (Some(changed), false) => Some(phrase!("Check the last change of {changed}.")),
        (None, true) => Some(phrase!(
            "The pods were only restarted, so a rollback does not help. Check what they read at their start: {}.",
            names(config.unknown.iter())?
        )),
        (None, false) => None,
    }
}

fn names<'r>(objects: impl Iterator<Item = &'r ResourceRef>) -> Option<String> {
    let names: Vec<String> = objects.take(MAX_NAMED_OBJECTS).map(ToString::to_string).collect();
    (!names.is_empty()).then(|| names.join(", "))
}

fn join<const N: usize>(sentences: [Phrase; N]) -> Phrase {
    Phrase::join(sentences.into_iter().filter(|sentence| !sentence.is_empty()), " ")
}

/// Returns whether `kubectl rollout undo` works and lasts. An operator would write its own template
/// again, and kubectl refuses a paused Deployment.
pub(super) fn can_roll_back(index: &Index<'_>, workload: &Workload<'_>) -> bool {
    let deployment = index.deployment(&workload.resource);
    workload.resource.has_rollouts()
        && workload.metadata.and_then(controller).is_none()
        && deployment.and_then(|deployment| deployment.spec.as_ref()?.paused) != Some(true)
}

/// Returns whether the controller leaves a failing pod as it is after a change of the template.
///
/// <https://kubernetes.io/docs/concepts/workloads/controllers/statefulset/#forced-rollback>
fn keeps_failing_pods(index: &Index<'_>, resource: &ResourceRef) -> bool {
    let strategy = || {
        let mut daemon_sets = index.cluster.daemon_sets.iter();
        let daemon_set = daemon_sets
            .find(|other| namespaced_name(&other.metadata) == (resource.namespace.as_str(), resource.name.as_str()))?;
        daemon_set.spec.as_ref()?.update_strategy.as_ref()?.type_.as_deref()
    };
    resource.kind == "StatefulSet" || (resource.kind == "DaemonSet" && strategy() == Some("OnDelete"))
}
