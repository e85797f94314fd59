//! Decides whether the change of a pod template is worth undoing.

use opsdeck_api::{Phrase, WorkloadKind, phrase};

use super::{
    history::{Comparison, Verdict},
    relevance::relevance,
};
use crate::{
    facts::{Index, Workload, config::UsedConfig, metadata::name, revisions::can_roll_back},
    model::{
        Change, Remedy, ResourceRef, Symptom,
        text::{join, names},
        time::TIME_TOLERANCE,
    },
};

/// The part of a workload whose change can explain a symptom.
#[derive(Clone)]
pub(crate) enum Suspicion {
    /// A field of the pod template, and the revision from before its change.
    Template {
        workload: ResourceRef,
        revision: Option<i64>,
        subject: Phrase,
    },
    /// The configuration that the pods read, with the objects that are known to have changed.
    Config { changed: Vec<ResourceRef>, advice: Phrase },
    /// The template is correct again, but a pod keeps the earlier one.
    OutdatedPod(Remedy),
}

impl Suspicion {
    /// Returns the rollback that the advice on this suspicion names.
    pub(crate) fn rollback(&self) -> Option<Remedy> {
        let Self::Template {
            workload,
            revision,
            subject,
        } = self
        else {
            return None;
        };
        Some(Remedy::Rollback {
            workload: workload.clone(),
            revision: (*revision)?,
            subject: subject.clone(),
        })
    }

    pub(super) fn of(
        symptom: &Symptom,
        workload: &Workload<'_>,
        comparison: Option<&Comparison<'_>>,
        config: &UsedConfig,
    ) -> Option<Self> {
        match comparison.and_then(|comparison| Some((comparison, suspect(symptom, comparison, config)?))) {
            Some((comparison, change)) => Some(Self::Template {
                workload: workload.resource.clone(),
                revision: comparison.revision,
                subject: change.subject(),
            }),
            None => Some(Self::Config {
                changed: config.changes.iter().map(|it| it.resource.clone()).collect(),
                advice: config_advice(config, comparison.is_some_and(|it| it.is_restart))?,
            }),
        }
    }
}

/// Returns the sentences about the pod and the configuration that an earlier template leaves.
pub(super) fn leftovers(
    index: &Index<'_>,
    workload: &Workload<'_>,
    comparison: Option<&Comparison<'_>>,
    config: &UsedConfig,
) -> Phrase {
    let resource = &workload.resource;
    let pod = comparison.and_then(|comparison| comparison.failing_pod);
    let pod = pod.filter(|_| keeps_failing_pods(index, resource) && can_roll_back(index, resource));
    let deletion = pod.map(|pod| {
        let (pod, kind) = (name(&pod.metadata), &resource.kind);
        phrase!("Then delete the pod {pod}, because the {kind} does not replace it.")
    });
    let changed_config = config.changes.first();
    let warning = changed_config.map(|change| phrase!("{} has also changed, and stays as it is.", change.resource));
    join([deletion.unwrap_or_default(), warning.unwrap_or_default()])
}

/// Returns the change that is worth undoing.
pub(super) fn suspect<'c>(
    symptom: &Symptom,
    comparison: &'c Comparison<'_>,
    config: &UsedConfig,
) -> Option<&'c Change> {
    let changes = comparison.changes.iter().rev();
    let change = changes.max_by_key(|change| relevance(symptom, change))?;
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
            "Undo the change to {changed}. The pods were only restarted, so a rollback does not help."
        )),
        (Some(changed), false) => Some(phrase!("Check the last change to {changed}.")),
        (None, true) => Some(phrase!(
            "The pods were only restarted, so a rollback does not help. Check what they read at their start: {}.",
            names(config.unknown.iter())?
        )),
        (None, false) => None,
    }
}

/// Returns whether the controller leaves a failing pod as it is after a change of the template.
///
/// <https://kubernetes.io/docs/concepts/workloads/controllers/statefulset/#forced-rollback>
fn keeps_failing_pods(index: &Index<'_>, resource: &ResourceRef) -> bool {
    let daemon_set = index.cluster.daemon_sets.find(resource);
    let strategy = daemon_set.and_then(|it| it.spec.as_ref()?.update_strategy.as_ref()?.type_.as_deref());
    WorkloadKind::keeps_failing_pods(&resource.kind) || strategy == Some("OnDelete")
}
