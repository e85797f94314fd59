//! Divides the changes of an object into the parts to set back, smallest first.

use opsdeck_fields::{FieldPath, Step};

use super::relevance::{can_explain, relevance};
use crate::{
    changes::{
        Fit,
        topics::{Topic, is_setting_named},
    },
    model::{Cause, Change, Remedy, ResourceRef, Symptom},
};

/// Fields that are only valid, or only make sense, together.
const COUPLED: &[&[&str]] = &[
    &["command", "args"],
    &["dnsPolicy", "dnsConfig", "hostNetwork"],
    &["serviceAccountName", "serviceAccount"],
    &["livenessProbe"],
    &["readinessProbe"],
    &["startupProbe"],
];

/// Returns the parts of the changes of a pod template: the blamed fields, those about the error,
/// all that can explain it, and everything. The change that fits best comes first in each part.
///
/// An image that is not blamed is only in the last part, because it may have migrated data.
pub(super) fn of_template<'c>(symptom: &Symptom, changes: &'c [Change]) -> Vec<Vec<&'c Change>> {
    let mut all: Vec<_> = changes.iter().filter(|change| !change.is_restart()).collect();
    all.sort_by_key(|change| std::cmp::Reverse((relevance(symptom, change), can_explain(symptom, change))));
    let is_blamed = |change: &Change| {
        // A missing command blames the image only if the command is unchanged.
        relevance(symptom, change) == Fit::Direct && !(change.is_of_image() && symptom.cause == Cause::CommandNotFound)
    };
    // Missing or wrong code is not the fault of just any variable, unless that is gone or a switch.
    let topic = Topic::of(symptom);
    let can_cause = |change: &Change| {
        let is_switch = change
            .to
            .as_deref()
            .is_none_or(|to| matches!(to, "" | "0" | "1" | "true" | "false" | "on" | "off"));
        let is_of_code = topic == Some(Topic::Code) || (topic == Some(Topic::Bug) && !is_switch);
        can_explain(symptom, change) && !(is_of_code && change.field.touches(&["env", "resources"]))
    };
    let is_topical =
        |change: &Change| is_blamed(change) || (!change.is_of_image() && relevance(symptom, change) == Fit::Topical);
    let is_suspect = |change: &Change| is_topical(change) || (!change.is_of_image() && can_cause(change));
    distinct([
        with_coupled(&all, is_blamed),
        with_coupled(&all, is_topical),
        with_coupled(&all, is_suspect),
        all,
    ])
}

/// Returns the parts of the changes of another object: those that the evidence names, then all.
pub(super) fn of_object<'c>(symptom: &Symptom, changes: &'c [Change]) -> Vec<Vec<&'c Change>> {
    let named = changes.iter().filter(|change| is_named(symptom, change));
    distinct([named.collect(), changes.iter().collect()])
}

/// Returns whether the evidence has the key or the new value of a change.
pub(super) fn is_named(symptom: &Symptom, change: &Change) -> bool {
    let key = change.field.steps().last().map(Step::text);
    let mut words = key.into_iter().chain(change.to.as_deref());
    words.any(|word| word.len() > "false".len() && symptom.mentions(word)) || is_setting_named(symptom, change)
}

/// Returns the remedy that sets changes of one object back. None if an earlier value is unknown.
pub(super) fn revert(changes: &[&Change], restarts: Vec<ResourceRef>) -> Option<Remedy> {
    let first = changes.first()?;
    let field = |change: &&Change| Some((change.field.clone(), change.earlier.clone()?));
    let mut fields: Vec<_> = changes.iter().map(field).collect::<Option<_>>()?;
    fields.sort_by(|one, other| one.0.cmp(&other.0));
    fields.dedup();
    Some(Remedy::Revert {
        resource: first.resource.clone(),
        fields,
        subject: first.subject(),
        restarts,
    })
}

/// Each part contains the one before it.
fn distinct<const N: usize>(parts: [Vec<&Change>; N]) -> Vec<Vec<&Change>> {
    let mut parts: Vec<_> = parts.into_iter().filter(|part| !part.is_empty()).collect();
    parts.dedup_by_key(|part| part.len());
    parts
}

fn with_coupled<'c>(all: &[&'c Change], is_chosen: impl Fn(&Change) -> bool) -> Vec<&'c Change> {
    let chosen = all.iter().filter(|change| is_chosen(change));
    let groups: Vec<_> = chosen.map(|change| group(&change.field)).collect();
    let coupled = all.iter().filter(|change| groups.contains(&group(&change.field)));
    coupled.copied().collect()
}

/// Returns the container and a name that coupled fields share.
fn group(field: &FieldPath) -> (Option<&str>, &str) {
    let last = field.last_name();
    // A mount needs its volume.
    if matches!(last, "volumes" | "volumeMounts") || (last == "name" && field.contains(".volumeMounts[")) {
        return (None, "volumes");
    }
    let key_after = |lists: &[&str]| lists.iter().find_map(|list| field.key_after(list));
    let coupled = COUPLED.iter().find(|names| field.touches(names));
    // A request must not exceed its limit, and a variable or a volume has one source.
    let name = key_after(&["requests", "limits", "env", "volumes"]).or(coupled.map(|names| names[0]));
    (key_after(&["containers", "initContainers"]), name.unwrap_or(field))
}
