//! The way from an incident to the page of its investigations.

use super::diagnosis::panel;
use crate::{
    Session,
    base::{
        access::has_role,
        client::{Api, ApiError},
        page::PageContext,
    },
    components::text::{
        format::capitalize,
        link::{encode_segment, href, object_href, object_path},
    },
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

/// Renders the error of a form that was sent to the runs of an incident. `page` is the open page.
pub(crate) fn refusal(incident: &str, page: String) -> Option<AnyView> {
    let routes = format!("/incidents/{}{ROUTE}", encode_segment(incident));
    let submission = expect_context::<PageContext>().submission;
    let error = submission.filter(|form| form.path.starts_with(&routes))?.error?;
    Some(
        view! { <p class="notice" role="alert"><b>{tr("Not done. ")}</b> {capitalize(&error.message)} " " <a class="go" href=page rel="external">{tr("Reload")}</a></p> },
    )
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
    let user = expect_context::<RwSignal<Session>>().get_untracked().ok()?;
    has_role(Role::Operator, namespace).then(|| {
        view! {
            <form method="post" action=href("/act")>
                <input type="hidden" name="act" value=object_path("/incidents", namespace, name, route) />
                <input type="hidden" name="next" value=object_href("/incidents", namespace, name) + ROUTE />
                <input type="hidden" name="caller" value=user.key_id />
                <button class="btn" id=route type="submit">{label}</button>
            </form>
        }
    })
}
