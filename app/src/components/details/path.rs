//! The path of an incident in one line: change, cause, affected objects and routes.

use crate::{
    components::text::format::{plural, resource_name},
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    dependency::{PathRole, PathStep, Relation},
    diagnosis::{Blame, Certainty, IncidentDiagnosis},
};

/// The fields of a change that stand for the creation and the deletion of its object.
pub(crate) const CREATED: &str = "metadata.creationTimestamp";
pub(crate) const DELETED: &str = "metadata.deletionTimestamp";

/// The class and the text of each stop, and whether it is inferred.
pub(crate) type Stops = Vec<(String, String, bool)>;

pub(crate) fn stops(diagnosis: &IncidentDiagnosis) -> Stops {
    let of = |role| steps(&diagnosis.path, role);
    let first = |role| of(role).first().map(|step| &step.resource);
    let change = of(PathRole::Change).first().map(|step| match step.field.as_deref() {
        Some(CREATED) => tr_format!("{} created", step.resource.kind),
        Some(DELETED) => tr_format!("{} deleted", step.resource.kind),
        _ => tr_format!("{} edit", step.resource.kind),
    });
    let cause = first(PathRole::Cause).map_or(tr("Cause outside your namespaces"), resource_name);
    let affected = describe(&of(PathRole::Affected), diagnosis.affected_count);
    let is_suspect = diagnosis.changes.first().and_then(|it| it.blame) == Some(Blame::Time);
    let is_unsure = diagnosis.certainty.is_some_and(|it| it != Certainty::Shown);
    let all = [
        ("is-change", change, is_suspect),
        ("is-cause", Some(cause.to_owned()), is_unsure),
        ("is-affected", affected, false),
        ("is-affected", describe(&of(PathRole::Route), 0), true),
    ];
    let known = all.into_iter().filter(|_| !diagnosis.path.is_empty());
    Vec::from_iter(known.filter_map(|(class, text, is_inferred)| Some((format!("stop {class}"), text?, is_inferred))))
}

pub(crate) fn short_path(stops: &Stops) -> Option<AnyView> {
    let items = stops.iter().cloned().map(|(class, text, is_inferred)| {
        view! { <li class:inferred=is_inferred title=is_inferred.then(|| tr("inferred"))><span class=class>{text}</span></li> }
    });
    (!stops.is_empty()).then(|| view! { <ol class="short-path" aria-label=tr("Path")>{items.collect_view()}</ol> })
}

/// Returns the steps with a role, without the Services that only pass requests on.
pub(crate) fn steps(path: &[PathStep], role: PathRole) -> Vec<&PathStep> {
    let is_shown = |step: &&PathStep| role != PathRole::Route || step.resource.kind != "Service";
    path.iter().filter(|step| step.role == role).filter(is_shown).collect()
}

pub(crate) fn are_callers(steps: &[&PathStep]) -> bool {
    !steps.is_empty() && steps.iter().all(|step| step.relation == Some(Relation::Calls))
}

/// Names one step, and counts several. `total` includes the objects that a long path leaves out.
pub(crate) fn describe(steps: &[&PathStep], total: usize) -> Option<String> {
    let count = total.max(steps.len()) as u64;
    Some(match steps {
        _ if count == 0 => return None,
        [step] if step.role == PathRole::Route => format!("{} {}", step.resource.kind, step.resource.name),
        [step] if count == 1 => resource_name(&step.resource).to_owned(),
        [step, ..] if step.role == PathRole::Route => plural(count, "route", "routes"),
        _ if are_callers(steps) && total <= steps.len() => plural(count, "caller", "callers"),
        _ => plural(count, "other object", "other objects"),
    })
}
