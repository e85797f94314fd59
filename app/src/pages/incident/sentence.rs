//! The sentence that sums up an incident at its present stage.

use super::diagnosis::recorded_at;
use crate::{
    components::{
        details::path::{describe, steps},
        incidents::incident_summary,
        text::{
            format::{join_names, resource_label},
            time::{Ago, Clock, format_age, parse_time, time_view},
        },
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    dependency::PathRole,
    diagnosis::IncidentDiagnosis,
    incident::{ALERT_CAUSE, DECLARED_CAUSE, IncidentEnding, IncidentItem, SLO_CAUSE, Stage, WaitsFor},
};

pub(super) fn sentence(incident: &IncidentItem, diagnosis: &IncidentDiagnosis, is_fix_applied: bool) -> AnyView {
    if !incident.is_open() {
        return closed(incident);
    }
    let (alerts, status) = (&diagnosis.alerts, &incident.status);
    let is_firing = alerts.iter().any(|alert| alert.ends_at.is_none());
    let are_all_listed = !alerts.is_empty() && diagnosis.alert_count <= alerts.len();
    if incident.cause == ALERT_CAUSE && are_all_listed && !is_firing {
        return tr("The alerts have resolved.").into_any();
    }
    if let Some(at) = status.ended_at.clone() {
        let alerts = is_firing.then(|| tr(" Alerts are still firing."));
        let awaits_person = status.waits_for == Some(WaitsFor::Resolution);
        let next =
            awaits_person.then(|| tr(" The incident was reopened, so it stays open until a person resolves it."));
        return view! { {tr("The problem went away ")} <Ago at=at /> "." {alerts} {next} };
    }
    let fix = match status.stage {
        _ if status.waits_for == Some(WaitsFor::FixStart) => Some(tr("The fix is approved, and waits to start. ")),
        Stage::Applying if is_fix_applied => Some(tr("Fix applied. ")),
        Stage::Applying => Some(tr("Fix in progress. ")),
        _ => None,
    };
    let affected = describe(&steps(&diagnosis.path, PathRole::Affected), diagnosis.affected_count);
    let routes = match steps(&diagnosis.path, PathRole::Route).as_slice() {
        [route] => Some(tr_format!("the route {}", route.resource.name)),
        routes => describe(routes, 0),
    };
    let others = join_names(&Vec::from_iter(affected.iter().chain(&routes).map(String::as_str)));
    let others = (!others.is_empty()).then(|| view! { {tr(", and it affects ")} <b>{others}</b> });
    view! { {fix} {effect(incident, diagnosis)} {others} "." }
}

/// Tells who has closed the incident and in which words, and then what is known of the problem.
fn closed(incident: &IncidentItem) -> AnyView {
    let is_manual = incident.ending == Some(IncidentEnding::Manual);
    let has_words = !["", opsdeck_api::incident::DEFAULT_RESOLUTION].contains(&incident.resolution.as_str());
    let note = (is_manual && has_words).then(|| view! { " " <q>{incident.resolution.to_string()}</q> });
    let is_watched = incident.ending != Some(IncidentEnding::Unwatched);
    let problem = (incident.status.problem_persists && is_watched)
        .then(|| tr(" The problem was still present at the last check."));
    view! { {incident_summary::status(incident)} {note} {problem} }
}

/// Returns "0 of 1 replicas ready for 6 min".
fn effect(incident: &IncidentItem, diagnosis: &IncidentDiagnosis) -> AnyView {
    let effect = match (diagnosis.replicas, incident.cause.as_str()) {
        (Some(it), _) if it.ready < it.desired => tr_format!("{} of {} replicas ready", it.ready, it.desired),
        (_, ALERT_CAUSE) => tr("Alerts have been firing").to_owned(),
        (_, DECLARED_CAUSE) => tr("This incident has been open").to_owned(),
        (_, SLO_CAUSE) => tr("The error budget has been at risk").to_owned(),
        _ => tr_format!("{} has had this problem", resource_label(&incident.resource)),
    };
    view! { {effect} {duration(incident, diagnosis)} }
}

/// Returns " for 6 min", the length of the present outage.
pub(super) fn duration(incident: &IncidentItem, diagnosis: &IncidentDiagnosis) -> AnyView {
    let (clock, recorded_at, status) = (Clock::current(), recorded_at(diagnosis), &incident.status);
    let start = parse_time(status.relapsed_at.as_ref().unwrap_or(&status.began_at));
    // If the start is unknown, it is the time of the recording.
    let duration = start.filter(|start| recorded_at != Some(*start)).map(|start| {
        let length = move || format_age(recorded_at.unwrap_or_else(|| clock.now()) - start);
        view! { " " {time_view(start, move || tr_format!("for {}", length()))} }
    });
    view! { {duration} {recorded_at.map(|_| tr(" at the time of the recording"))} }
}
