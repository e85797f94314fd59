//! Tells what a fix costs besides its diff.

mod pods;
mod volumes;

use self::pods::Ending;
use crate::{
    Request, Step,
    object::Object as _,
    reads::{Objects, Stop},
};
use opsdeck_api::{Phrase, phrase, remark::EffectKind};
use opsdeck_diagnosis::{Change, manifest_changes};
use std::collections::{BTreeMap, BTreeSet};

const MAX_NAMED: usize = 4;

/// Returns clauses that continue "It also", the gravest first.
pub(crate) fn of(steps: &[Step], is_rollback: bool, objects: &Objects) -> Result<Vec<(EffectKind, Phrase)>, Stop> {
    let mut effects = Vec::new();
    let mut ended = BTreeSet::new();
    let mut single_pods = 0;
    let mut volumes = BTreeMap::<&str, usize>::new();
    for step in steps {
        let mut ending = Ending::of(step, objects)?;
        // A StatefulSet gets a new template, and then its stuck pods are deleted.
        ending.pods.retain(|pod| ended.insert((pod.namespace(), pod.name())));
        for name in ending.pods.iter().flat_map(|pod| volumes::with_data(pod, step)) {
            *volumes.entry(name).or_default() += 1;
        }
        effects.extend(ending.downtime().map(|text| (EffectKind::Downtime, text)));
        if step.before.kind() == "Pod" {
            single_pods += ending.pods.len();
        } else {
            effects.extend(ending.describe(&step.before).map(|text| (EffectKind::EndedPods, text)));
        }
        if step.before.kind() == "PersistentVolumeClaim" && matches!(step.operation.request, Request::Delete { .. }) {
            let text = phrase!("deletes the claim {}, which an undo cannot restore", step.before.name());
            effects.push((EffectKind::DataLoss, text));
        }
        if is_rollback {
            effects.extend(other_edits(step).map(|text| (EffectKind::OtherEdits, text)));
        }
    }
    if single_pods > 0 {
        effects.push((
            EffectKind::EndedPods,
            phrase!("terminates {}", pods::count(single_pods)),
        ));
    }
    for (name, count) in volumes.into_iter().take(MAX_NAMED) {
        let text = phrase!(
            "deletes the emptyDir {name} of {}, which an undo cannot restore",
            pods::count(count)
        );
        effects.push((EffectKind::DataLoss, text));
    }
    effects.sort_by_key(|(kind, _)| *kind);
    Ok(effects)
}

/// Names the edits that a rollback takes back beside the image. Their values are in the diff.
fn other_edits(step: &Step) -> Option<Phrase> {
    let mut changes = manifest_changes(&step.after, Some(&step.before));
    changes.retain(|it| it.field.contains(".template.spec.") && !it.is_restart());
    if changes.len() < 2 {
        return None;
    }
    let others = changes.iter().filter(|it| !it.field.ends_with(".image"));
    let mut subjects: Vec<Phrase> = others.map(Change::subject).collect();
    subjects.dedup();
    let more = subjects.len().saturating_sub(MAX_NAMED);
    subjects.truncate(MAX_NAMED);
    if subjects.is_empty() {
        return None;
    }
    let mut named = Phrase::join(subjects, " and the ");
    if more > 0 {
        named = phrase!("{named} and {more} more");
    }
    Some(phrase!("reverts the change to the {named}"))
}
