//! The parts of an incident for another team, which can read and comment, and change nothing.

use super::{IncidentDetails, tabs::Tab};
use crate::{
    base::access::{has_role, is_colleague},
    components::{
        details::path::steps,
        form::{FormField, ObjectRef, Operation, operation_forms},
        text::{
            comment::newest_note,
            format::person_name,
            link::{is_workload, workload_tab_href},
        },
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::{Query, ResourceRef, Role, dependency::PathRole, incident::IncidentItem};

/// Returns whether the user operates an affected object, and not the cause.
pub(super) fn is_own(object: &ResourceRef, incident: &IncidentItem) -> bool {
    has_role(Role::Operator, &object.namespace) && !has_role(Role::Operator, &incident.resource.namespace)
}

/// Links to the logs of the user's first affected workload.
pub(super) fn own_logs(details: &IncidentDetails) -> Option<AnyView> {
    let incident = &details.incident;
    if incident.status.ended_at.is_some() {
        return None;
    }
    let affected = steps(&details.diagnosis.path, PathRole::Affected);
    let is_operated =
        |object| is_own(object, incident) || (incident.is_share() && has_role(Role::Operator, &incident.namespace));
    let own = (affected.iter()).find(|it| is_workload(&it.resource) && is_operated(&it.resource))?;
    let target = workload_tab_href(&own.resource, "logs", Query::default());
    Some(
        view! { <a class="btn" class:go=incident.is_share() href=target>{tr_format!("Logs of {}", own.resource.name)}</a> },
    )
}

/// Tells who has stopped the alerts of the user's team. A share has that as its acknowledgement.
pub(super) fn acknowledgement(details: &IncidentDetails) -> Option<String> {
    let (incident, team) = (&details.incident, details.notifications.team.as_ref()?);
    if incident.is_share() || !incident.is_open() || has_role(Role::Operator, &incident.resource.namespace) {
        return None;
    }
    let by = tr(person_name(&team.acknowledged.as_ref()?.by));
    Some(tr_format!("Acknowledged for {} by {}", team.namespaces.join(", "), by))
}

/// Returns whether the overview has the [`notes`] card.
pub(super) fn has_notes(incident: &IncidentItem) -> bool {
    is_colleague(&incident.namespace) && !incident.is_share() && !incident.cause.is_empty()
}

/// Renders the latest note, and the form for the next one.
pub(super) fn notes(details: &IncidentDetails) -> AnyView {
    let incident = &details.incident;
    let owner = incident.owner.as_ref().unwrap_or(&incident.resource.namespace);
    let hint = match owner.as_str() {
        "" => tr("Write to the affected teams").to_owned(),
        owner => tr_format!("Write to {} and the affected teams", owner),
    };
    let field = FormField::input("text", tr("Note")).example(&hint).required();
    let add = Operation::with_values("comment", "Add note", "go", vec![field]);
    let object = ObjectRef::new("/incidents", &incident.namespace, &incident.name).in_section("note");
    let count = incident.comments.len();
    let all = (count > 1)
        .then(|| view! { <a class="go" href=details.href(Tab::Timeline)>{tr_format!("All {} notes", count)}</a> });
    view! {
        <section class="panel latest-note" aria-label=tr("Latest note")>
            <header><h2>{tr("Latest note")}</h2> {all}</header>
            <div class="body">
                {newest_note(incident).unwrap_or_else(|| view! { <p class="dim">{tr("No notes yet.")}</p> })}
                {operation_forms(object, "", vec![add.map(|it| it.for_role(Role::Commenter))])}
            </div>
        </section>
    }
}
