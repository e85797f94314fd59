//! The address of a remediation plan. A fix that needs an approval has the page of that approval.

use crate::{
    base::{
        client::{Api, ApiError},
        page::set_status,
    },
    components::{
        data::resource::{transition, use_api_with},
        details::field::incident_link,
        fixes::plan::plan_panel,
        incidents::{
            fix::single_card,
            related_objects::issue_query,
            timeline::{load_events_of_fix, timeline_panel},
        },
        text::link::{href, object_href, object_path, use_object_name},
    },
    pages::object::{missing, use_title},
    tr, view,
};
use leptos::prelude::*;
use leptos_router::{NavigateOptions, components::Redirect};
use opsdeck_api::{
    List,
    approval::ApprovalItem,
    fix::Fix,
    history::IncidentEvent,
    remediation::{REMEDIATIONS, RemediationDetail},
};

/// A plan, its fix if Opsdeck runs it, its events, and the name of its approval request.
type Details = (RemediationDetail, Option<Fix>, Vec<IncidentEvent>, Option<String>);

pub(crate) fn fix() -> AnyView {
    let object = use_object_name();
    let path = move || object.with(|(namespace, name)| object_path(REMEDIATIONS.list, namespace, name, ""));
    let details = use_api_with(path, |api, path, _| load(api, path));
    let (tab_title, title_view) = use_title(tr("Fix").to_owned());
    let content = transition(move || async move {
        let (details, object): (Result<Details, _>, _) = (details.get().await, object.get_untracked());
        match details {
            Ok((.., Some(approval))) => redirect(object_href("/approvals", &object.0, &approval)),
            Ok((plan, fix, events, None)) => {
                let title = plan.item.title.clone().map_or(object.1, String::from);
                tab_title.set(title.clone());
                page(title, plan, fix.as_ref(), events)
            }
            Err(error) => missing(&REMEDIATIONS, &object, tr("this fix"), tr("All fixes"), error),
        }
    });
    view! { {title_view} {content} }
}

async fn load(api: Api, path: String) -> Result<Details, ApiError> {
    let plan: RemediationDetail = api.spec(&path).await?;
    let item = &plan.item;
    let of_incident = issue_query(&item.namespace, &item.issue_ref).on("/approvals");
    let approvals = api.get::<List<ApprovalItem>>(&of_incident).await.into_iter();
    let approval = (approvals.flat_map(|list| list.items)).find(|it| it.plan.as_ref() == Some(&item.name));
    let path = object_path(REMEDIATIONS.list, &item.namespace, &item.name, "/fix");
    let fix = match item.fix_state {
        Some(_) => api.spec(&path).await.ok(),
        None => None,
    };
    let events = load_events_of_fix(&api, &item.namespace, &item.name)
        .await
        .unwrap_or_default();
    Ok((plan, fix, events, approval.map(|it| it.name)))
}

fn redirect(page: String) -> AnyView {
    set_status(302);
    let options = NavigateOptions {
        resolve: false,
        replace: true,
        ..NavigateOptions::default()
    };
    view! { <Redirect path=page options=options /> }
}

fn page(title: String, plan: RemediationDetail, fix: Option<&Fix>, events: Vec<IncidentEvent>) -> AnyView {
    let incident = incident_link(
        &plan.item.namespace,
        &plan.item.issue_ref,
        plan.item.issue_title.as_deref(),
    );
    view! {
        <div class="head">
            <p class="crumbs"><a href=href(REMEDIATIONS.page)>{tr("Fixes")}</a></p>
            <div class="title"><h1>{title}</h1></div>
            <dl class="facts"><dt>{tr("Incident")}</dt> <dd>{incident}</dd></dl>
        </div>
        <div class="two">
            {fix.map_or_else(|| plan_panel(plan, None), single_card)}
            {timeline_panel(events)}
        </div>
    }
}
