//! The way from an incident to the page of its investigations.

use super::diagnosis::panel;
use crate::{
    base::{
        access::has_role,
        client::{Api, ApiError},
    },
    components::form::{self, PostForm},
    components::text::link::{encode_segment, object_href, object_path},
    tr, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    Query, Role,
    incident::IncidentItem,
    investigation::{IncidentInvestigations, Investigation},
};

pub(crate) const ROUTE: &str = "/investigations";

/// Leaves out the steps, because the page embeds its data, and they are large.
pub(super) async fn load(api: Api, path: String) -> Result<IncidentInvestigations, ApiError> {
    let mut runs: IncidentInvestigations = api.spec(&path).await?;
    runs.items.iter_mut().for_each(|run| run.steps.clear());
    Ok(runs)
}

pub(crate) fn run_href(run: &Investigation) -> String {
    let page = object_href("/incidents", &run.namespace, &run.incident) + ROUTE;
    Query::default().with("run", &run.name).on(&page)
}

/// Renders one line for a run that is queued or running.
pub(super) fn progress(runs: &IncidentInvestigations) -> Option<AnyView> {
    let run = runs
        .items
        .iter()
        .find(|run| run.ending.is_none() && run.finding.is_none())?;
    Some(view! { <p class="dim"><b>{tr("Investigation")} ": "</b> {state(run)}</p> })
}

/// Returns the newest run if it has ended without a finding.
pub(super) fn without_finding(runs: &IncidentInvestigations) -> Option<&Investigation> {
    runs.items
        .first()
        .filter(|run| run.ending.is_some() && run.finding.is_none())
}

fn state(run: &Investigation) -> AnyView {
    view! { {run.message.to_string()} " " <a class="go" href=run_href(run)>{tr("Show the steps")}</a> }
}

/// Renders the refusal of a form that was sent to the runs of an incident.
pub(crate) fn refusal(incident: &str) -> AnyView {
    form::refusal(&format!("/incidents/{}{ROUTE}", encode_segment(incident)))
}

/// Offers a run, and tells why the last one has no finding. None if neither applies.
pub(super) fn investigation_panel(incident: &IncidentItem, runs: &IncidentInvestigations) -> Option<AnyView> {
    let (namespace, name) = (&incident.namespace, &incident.name);
    let start = button(namespace, name, ROUTE, tr("Investigate")).filter(|_| runs.accepts_requests);
    let state = match without_finding(runs) {
        Some(run) => view! { <p>{state(run)}</p> },
        None if start.is_some() => offer(),
        None => return None,
    };
    Some(panel(tr("Investigation"), ().into_any(), view! { {state} {start} }))
}

pub(crate) fn offer() -> AnyView {
    view! { <p class="dim">{tr("The model reads logs and objects of this namespace step by step, and proposes fixes. Each one needs the approval of a person.")}</p> }
}

/// Posts to a route of the incident, and opens its newest run. None for a user who may not.
pub(crate) fn button(namespace: &str, name: &str, route: &'static str, label: &'static str) -> Option<AnyView> {
    let page = format!(
        "/incidents/{}/{}{ROUTE}",
        encode_segment(namespace),
        encode_segment(name)
    );
    let form = PostForm::new(&object_path("/incidents", namespace, name, route)).then(&page);
    has_role(Role::Operator, namespace)
        .then(|| form.view(view! { <button class="btn" id=route type="submit">{label}</button> }))
}
