//! The page of a fix that needs an approval: changes and reasons on the left, the decision on the right.

mod changes;
mod decision;
mod progress;
mod reasons;

use crate::{
    base::client::{Api, ApiError},
    components::{
        data::resource::{ApiResource, transition, use_api_with},
        details::{
            action::requested_steps,
            badge::{CHAOS_SAFETY, Severity, State, StateLabel},
            panel::panel,
        },
        fixes::{
            approval::{MANAGED_BY, MANAGER, PATH, is_open, title},
            plan::plan_panel,
        },
        incidents::{
            fix::single_card,
            related_objects::issue_query,
            timeline::{load_events_of_fix, timeline_panel},
        },
        text::{
            format::plural,
            link::{href, object_href, object_path, use_object_name},
            time::Ago,
            title::headline,
        },
    },
    pages::object::{missing, use_title},
    tr, view,
};
use changes::changes;
use decision::decision;
use leptos::prelude::*;
use opsdeck_api::{
    List, Query,
    approval::{APPROVALS, ApprovalDiff, ApprovalItem},
    controller::{ControllerReport, ControllerState},
    fix::Fix,
    history::IncidentEvent,
    incident::IncidentItem,
    insight::InsightItem,
    remediation::RemediationDetail,
};
use progress::progress;
use reasons::reasons;
use serde::{Deserialize, Serialize};

/// An approval request with its related objects, if they still exist.
#[derive(Default, Deserialize, Serialize)]
struct ApprovalDetails {
    approval: ApprovalItem,
    diff: Option<ApprovalDiff>,
    incident: Option<IncidentItem>,
    insight: Option<InsightItem>,
    plan: Option<RemediationDetail>,
    /// Present if Opsdeck runs the plan.
    fix: Option<Fix>,
    events: Vec<IncidentEvent>,
    /// Neither the ChatCLI operator nor the simulator of the preview is there to run a plan.
    lacks_operator: bool,
}

impl ApprovalDetails {
    fn will_never_run(&self) -> bool {
        self.fix.is_none() && self.lacks_operator && !self.is_own_drill()
    }

    fn is_own_drill(&self) -> bool {
        self.approval.policy.as_deref() == Some(CHAOS_SAFETY) && self.approval.labels.contains_key(MANAGED_BY)
    }
}

#[component]
pub(crate) fn Approval() -> impl IntoView {
    let object = use_object_name();
    let details: ApiResource<ApprovalDetails> = use_api_with(
        move || object.with(|(namespace, name)| format!("{namespace}/{name}")),
        move |api, _, _| {
            let (namespace, name) = object.get_untracked();
            load_details(api, namespace, name)
        },
    );
    let (tab_title, title_view) = use_title(tr("Fix").to_owned());
    let content = transition(move || async move {
        let details = details.get().await.inspect(|it| tab_title.set(title(&it.approval)));
        let (what, all) = (tr("this approval"), tr("All approvals"));
        details.map_or_else(
            |error| missing(&APPROVALS, &object.get_untracked(), what, all, error),
            page,
        )
    });
    view! { {title_view} {content} }
}

async fn load_details(api: Api, namespace: String, name: String) -> Result<ApprovalDetails, ApiError> {
    let path = |route: &str| object_path(PATH, &namespace, &name, route);
    let mut details = ApprovalDetails {
        approval: api.spec(&path("")).await?,
        diff: api.spec(&path("/diff")).await.ok(),
        lacks_operator: api.spec("/controllers").await.is_ok_and(|it| !has_operator(&it)),
        ..ApprovalDetails::default()
    };
    let approval = &details.approval;
    // Requests for chaos experiments name the experiment instead of an incident and a plan.
    if approval.policy.as_deref() == Some(CHAOS_SAFETY) {
        return Ok(details);
    }
    if let Some(issue) = &approval.issue {
        let incident = object_path("/incidents", &issue.namespace, &issue.name, "");
        details.incident = api.spec(&incident).await.ok();
        let insights = issue_query(&issue.namespace, &issue.name).on("/aiinsights");
        let insights = api.get::<List<_>>(&insights).await.ok();
        details.insight = insights.and_then(|list| list.items.into_iter().next());
    }
    if let Some(plan) = &approval.plan {
        let path = |route: &str| object_path("/remediations", &namespace, plan, route);
        details.plan = api.spec(&path("")).await.ok();
        if details.plan.is_some() {
            details.events = load_events_of_fix(&api, &namespace, plan).await.unwrap_or_default();
        }
        if approval.labels.get(MANAGED_BY).is_some_and(|it| it == MANAGER) {
            details.fix = api.spec(&path("/fix")).await.ok();
        }
    }
    Ok(details)
}

fn has_operator(report: &ControllerReport) -> bool {
    let mut controllers = report.controllers.iter();
    report.operator_active || controllers.any(|it| it.name == "simulator" && it.state != ControllerState::Off)
}

fn page(mut details: ApprovalDetails) -> AnyView {
    let diff = details.diff.take().map(changes);
    let has_result = |plan: &RemediationDetail| !is_open(&details.approval) || !plan.evidence.is_empty();
    let result = details
        .plan
        .clone()
        .filter(has_result)
        .map(|plan| plan_panel(plan, None));
    let request = match &details.fix {
        Some(fix) => single_card(fix),
        None => view! { {diff} {actions(&details.approval)} {reasons(&details)} {result} },
    };
    view! {
        {head(&details)}
        {(details.fix.is_none() && !details.is_own_drill()).then(|| progress(&details))}
        <div class="two review">
            <div class="stack">
                {request}
                {(!details.events.is_empty()).then(|| timeline_panel(details.events.clone()))}
            </div>
            <aside>{decision(&details)}</aside>
        </div>
    }
}

fn actions(approval: &ApprovalItem) -> AnyView {
    let count = approval.actions.len();
    let list = match count {
        0 => {
            view! { <p class="body dim">{tr("No actions listed. The AI agent chooses each step while the fix runs.")}</p> }
        }
        _ => requested_steps(approval.actions.clone()),
    };
    let title = if is_open(approval) {
        tr("Actions to approve")
    } else {
        tr("Requested actions")
    };
    let order = if count > 1 { tr(", run in this order") } else { "" };
    panel(title, &(plural(count as u64, "action", "actions") + order), list)
}

fn head(details: &ApprovalDetails) -> AnyView {
    let approval = &details.approval;
    let issue = approval.issue.clone().map(|issue| {
        let title = details.incident.as_ref().map_or_else(|| issue.name.clone(), headline);
        view! { {tr(" for ")} <a class="go" href=object_href("/incidents", &issue.namespace, &issue.name)>{title}</a> }
    });
    view! {
        <div class="head">
            <p class="crumbs">
                <a href=href(PATH)>{tr("Approvals")}</a>
                " / "
                <a href=href(&Query::default().with("namespace", &approval.namespace).on(PATH))>{approval.namespace.clone()}</a>
            </p>
            <div class="title">
                <h1>{title(approval)}</h1>
                {details.incident.as_ref().map(|it| view! { <Severity severity=it.severity.clone() /> })}
                <State label=approval.fix_state.map_or_else(|| StateLabel::approval(approval), StateLabel::fix) />
                {approval.policy.clone().map(|policy| view! { <span class="tag">{policy}</span> })}
            </div>
            <p class="dim">{tr("Requested by ")} {approval.requested_by.clone()} " " <Ago at=approval.creation_timestamp.clone() /> {issue}</p>
        </div>
    }
}
