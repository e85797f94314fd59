//! Page of one approval request: changes and reasons on the left, the decision on the right.

mod changes;
mod decision;
mod progress;
mod reasons;

use crate::{
    client::{Api, ApiError},
    components::{
        action::requested_steps,
        approval::{MANAGED_BY, MANAGER, PATH, is_open, title},
        badge::{State, StateLabel},
        field::{is_true, list, text},
        form::{ObjectRef, unsent_drafts},
        format::{format_certainty, plural},
        incident_summary::headline,
        link::{href, object_href, object_path, use_object_name},
        notice::ErrorNotice,
        panel::{panel, titled_panel},
        related_objects::{add_plans, issue_query, load_spec},
        resource::{ApiResource, transition, use_api_with},
        time::Ago,
        timeline::{EventTone, Timeline, TimelineBuilder, TimelineEvent},
    },
    tr, view,
};
use changes::{changes, fix_changes};
use decision::decision;
use leptos::prelude::*;
use leptos_meta::Title;
use opsdeck_api::{
    Query,
    approval::{ApprovalDiff, ApprovalItem},
    incident::IncidentItem,
    insight::InsightItem,
    remediation::RemediationDetail,
};
use progress::progress;
use reasons::reasons;
use serde::Deserialize;
use serde_json::{Value, json};
use std::slice;

/// Policy name of the requests that the chaos controller creates.
const CHAOS_SAFETY: &str = "chaos-safety";

/// An approval request with its related objects, if they still exist.
#[derive(Deserialize)]
struct ApprovalDetails {
    approval: ApprovalItem,
    diff: Option<ApprovalDiff>,
    incident: Option<IncidentItem>,
    insight: Option<InsightItem>,
    plan: Option<RemediationDetail>,
    /// Present if Opsdeck runs the plan.
    fix: Option<Value>,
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
    view! {
        <Title text=move || object.with(|(_, name)| name.clone()) />
        {transition(move || async move {
            match details.get().await {
                Ok(details) => page(details),
                Err(error) => {
                    view! {
                        <div class="title">
                            <h1>{move || object.with(|(_, name)| name.clone())}</h1>
                        </div>
                        <ErrorNotice what=tr("this approval") error=error />
                        {object.with_untracked(|(namespace, name)| unsent_drafts(ObjectRef::new(PATH, namespace, name), Vec::new()))}
                        <p>
                            <a class="go" href=href(PATH)>{tr("All approvals")}</a>
                        </p>
                    }
                }
            }
        })}
    }
}

/// Loads [`ApprovalDetails`].
async fn load_details(api: Api, namespace: String, name: String) -> Result<Value, ApiError> {
    let path = |route: &str| object_path(PATH, &namespace, &name, route);
    let approval = load_spec(&api, path("")).await?;
    let diff = load_spec(&api, path("/diff")).await.ok();
    let controllers = api.get::<Value>("/controllers").await;
    let lacks_operator = controllers.is_ok_and(|report| !has_operator(&report["spec"]));
    let mut details = json!({"approval": approval, "diff": diff, "lacks_operator": lacks_operator});
    // Requests for chaos experiments name the experiment instead of an incident and a plan.
    if text(&approval, "/policy") == CHAOS_SAFETY {
        return Ok(details);
    }
    let (issue_namespace, issue) = (text(&approval, "/issue/namespace"), text(&approval, "/issue/name"));
    if !issue.is_empty() {
        let incident = object_path("/incidents", issue_namespace, issue, "");
        details["incident"] = json!(load_spec(&api, incident).await.ok());
        let insights = issue_query(issue_namespace, issue).on("/aiinsights");
        let insights = api.get::<Value>(&insights).await.unwrap_or_default();
        details["insight"] = list(&insights, "/items").first().cloned().into();
    }
    let plan = text(&approval, "/plan");
    if !plan.is_empty() {
        let path = |route: &str| object_path("/remediations", &namespace, plan, route);
        details["plan"] = json!(load_spec(&api, path("")).await.ok());
        if approval["labels"][MANAGED_BY] == MANAGER {
            details["fix"] = json!(load_spec(&api, path("/fix")).await.ok());
        }
    }
    Ok(details)
}

fn has_operator(report: &Value) -> bool {
    let simulates =
        |controller: &Value| text(controller, "/name") == "simulator" && text(controller, "/state") != "off";
    is_true(report, "/operatorActive") || list(report, "/controllers").iter().any(simulates)
}

fn page(mut details: ApprovalDetails) -> AnyView {
    let diff = details.diff.take().map(changes);
    let request = match &details.fix {
        Some(fix) => fix_changes(fix),
        None => view! { {diff} {actions(&details.approval)} {reasons(&details)} },
    };
    view! {
        {head(&details)}
        {(details.fix.is_none() && !details.is_own_drill()).then(|| progress(&details))}
        <div class="two review">
            <div class="stack">
                {request}
                {titled_panel(tr("Timeline"), view! { <div class="body"><Timeline events=timeline(&details) /></div> })}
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
                <State label=StateLabel::approval(approval) />
                {approval.policy.clone().map(|policy| view! { <span class="tag">{policy}</span> })}
            </div>
            <p class="dim">{tr("Requested by ")} {approval.requested_by.clone()} " " <Ago at=approval.creation_timestamp.clone() /> {issue}</p>
        </div>
    }
}

fn timeline(details: &ApprovalDetails) -> Vec<TimelineEvent> {
    let mut timeline = TimelineBuilder::default();
    if let Some(incident) = &details.incident {
        timeline.add(
            Some(&incident.status.began_at),
            EventTone::Bad,
            tr("Incident detected"),
            "",
        );
    }
    if let Some(insight) = &details.insight {
        timeline.add(
            insight.generated_at.as_deref(),
            EventTone::Automation,
            tr("Analysis finished"),
            format_certainty(insight.certainty.map(|it| it.name()), insight.confidence.0),
        );
    }
    let approvals = slice::from_ref(&details.approval);
    add_plans(&mut timeline, details.plan.as_slice(), approvals);
    timeline.build()
}
