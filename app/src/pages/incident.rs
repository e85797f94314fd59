//! The page of one incident: summary, related objects and timeline.

use crate::{
    client::ApiError,
    components::{
        approval,
        badge::{Severity, State, StateLabel},
        diagnosis::unchecked,
        form::{ObjectRef, unsent_drafts},
        format::{person_name, resource_label, signal_label},
        incident_summary::{IncidentSummary, NextStep, affected_period, annotation, headline, summarize},
        insight::insight_panel,
        link::{encode_segment, href, object_href, use_object_name},
        notice::ErrorNotice,
        object_actions::incident_actions,
        plan::plan_panel,
        post_mortem::post_mortem_panel,
        related_objects::{incident_timeline, issue_query, load_plans},
        resource::{ApiResource, transition, use_api, use_api_with},
        state_history::state_history,
        time::{Ago, DateTime, Until, duration_between},
        timeline::Timeline,
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use leptos_meta::Title;
use opsdeck_api::{
    List, Query, Single,
    approval::ApprovalItem,
    diagnosis::DiagnosisStatus,
    incident::{IncidentItem, StatePeriod},
    insight::{InsightItem, RULES_PROVIDER},
    postmortem::PostMortemItem,
    remediation::RemediationDetail,
};

/// An incident with the objects that belong to it.
#[derive(Default)]
struct IncidentDetails {
    incident: IncidentItem,
    insights: Vec<InsightItem>,
    plans: Vec<RemediationDetail>,
    approvals: Vec<ApprovalItem>,
    post_mortems: Vec<PostMortemItem>,
    history: Vec<StatePeriod>,
    /// Lists that could not be loaded. The rest of the page is shown without them.
    errors: Vec<(&'static str, ApiError)>,
}

#[component]
pub(crate) fn Incident() -> impl IntoView {
    let object = use_object_name();
    let name = move || object.with(|(_, name)| name.clone());
    let incident: ApiResource<Single<IncidentItem>> = use_api(move || {
        object.with(|(namespace, name)| {
            let query = Query::default().with("namespace", namespace);
            query.on(&format!("/incidents/{}", encode_segment(name)))
        })
    });
    let history: ApiResource<List<StatePeriod>> = use_api(move || {
        object.with(|(namespace, name)| {
            let query = Query::default().with("namespace", namespace);
            query.on(&format!("/incidents/{}/history", encode_segment(name)))
        })
    });
    let related =
        move |list: &'static str| move || object.with(|(namespace, name)| issue_query(namespace, name).on(list));
    let insights: ApiResource<List<InsightItem>> = use_api(related("/aiinsights"));
    let approvals: ApiResource<List<ApprovalItem>> = use_api(related("/approvals"));
    let post_mortems: ApiResource<List<PostMortemItem>> = use_api(related("/postmortems"));
    let plans: ApiResource<Vec<RemediationDetail>> = use_api_with(related("/remediations"), |api, path, _| {
        load_plans(api, path + "&sort=-attempt")
    });
    let diagnosis: ApiResource<Single<DiagnosisStatus>> = use_api(|| "/diagnosis".into());
    view! {
        <Title text=name />
        {transition(move || async move {
            let incident = match incident.get().await {
                Ok(response) => response.spec,
                Err(error) => return object.with_untracked(|(namespace, name)| incident_error(namespace, name, error)),
            };
            let mut errors = Vec::new();
            let details = IncidentDetails {
                incident,
                insights: items(tr("the AI insights"), insights.get().await.map(|list| list.items), &mut errors),
                plans: items(tr("the remediation plans"), plans.get().await, &mut errors),
                approvals: items(tr("the approvals"), approvals.get().await.map(|list| list.items), &mut errors),
                post_mortems: items(tr("the post-mortems"), post_mortems.get().await.map(|list| list.items), &mut errors),
                history: history.get().await.map(|list| list.items).unwrap_or_default(),
                errors,
            };
            details_view(details)
        })}
        {diagnosis.view_or_empty(|response| match unchecked(&response.spec.unchecked) {
            Some(notice) => view! { <footer class="unchecked">{notice}</footer> },
            None => ().into_any(),
        })}
    }
}

fn items<T>(what: &'static str, items: Result<Vec<T>, ApiError>, errors: &mut Vec<(&'static str, ApiError)>) -> Vec<T> {
    items.unwrap_or_else(|error| {
        errors.push((what, error));
        Vec::new()
    })
}

fn incident_error(namespace: &str, name: &str, error: ApiError) -> AnyView {
    view! {
        <div class="title">
            <h1>{name.to_owned()}</h1>
        </div>
        <ErrorNotice what=tr("this incident") error=error />
        {unsent_drafts(ObjectRef::new("/incidents", namespace, name), Vec::new())}
        <p>
            <a class="go" href=href("/incidents")>
                {tr("All incidents")}
            </a>
        </p>
    }
}

fn details_view(details: IncidentDetails) -> AnyView {
    let IncidentDetails {
        incident,
        insights,
        plans,
        approvals,
        post_mortems,
        history,
        errors,
    } = details;
    let timeline = incident_timeline(&incident, &history, &insights, &plans, &approvals, &post_mortems);
    let plan_items: Vec<_> = plans.iter().map(|plan| plan.item.clone()).collect();
    let fix = insights.iter().find(|insight| insight.provider == RULES_PROVIDER);
    let fix = fix.and_then(|insight| insight.recommendations.first()?.lines().next());
    let summary = summarize(&incident, &plan_items, &approvals, fix.unwrap_or_default());
    let no_analysis = insights.is_empty() && plans.is_empty() && errors.is_empty();
    let plans = plans.into_iter().map(|plan| {
        let mut approvals = approvals.iter();
        let approval = approvals.find(|approval| approval.plan.as_ref() == Some(&plan.item.name));
        plan_panel(plan, approval.cloned())
    });
    let post_mortems = post_mortems
        .into_iter()
        .map(|post_mortem| post_mortem_panel(post_mortem, None, ""));
    let errors = errors
        .into_iter()
        .map(|(what, error)| view! { <section class="panel"><ErrorNotice what=what error=error /></section> });
    view! {
        {title(&incident)}
        {summary_panel(summary)}
        <div class="two">
            <div class="stack">
                {errors.collect_view()}
                {no_analysis
                    .then(|| {
                        view! { <section class="panel"><p class="body dim">{tr("There is no AI analysis or remediation plan yet.")}</p></section> }
                    })}
                {insights.into_iter().map(insight_panel).collect_view()}
                {plans.collect_view()}
                {post_mortems.collect_view()}
            </div>
            <aside class="stack">
                {facts(&incident)}
                {state_history(history)}
                <section class="panel">
                    <header>
                        <h2>{tr("Timeline")}</h2>
                    </header>
                    <div class="body">
                        <Timeline events=timeline />
                    </div>
                </section>
            </aside>
        </div>
    }
}

fn title(incident: &IncidentItem) -> AnyView {
    let namespace_href = href(&Query::default().with("namespace", &incident.namespace).on("/incidents"));
    view! {
        <div class="head">
            <p class="crumbs">
                <a href=href("/incidents")>{tr("Incidents")}</a>
                " / "
                <a href=namespace_href>{incident.namespace.clone()}</a>
            </p>
            <div class="title">
                <h1>{headline(incident)}</h1>
                <Severity severity=incident.severity.clone() />
                <State label=StateLabel::incident(&incident.state) />
                {incident.number().map(|number| view! { <span class="tag">{number}</span> })}
                {incident.chaos_induced.then(|| view! { <span class="tag">{tr("chaos experiment")}</span> })}
            </div>
            <p class="mono faint small">{incident.name.clone()}</p>
            {(incident.cause.is_empty()).then(|| view! { <p class="lead">{incident.description.clone()}</p> })}
            {incident_actions(incident)}
        </div>
    }
}

/// Returns a label that the ChatCLI operator has set.
fn label<'a>(incident: &'a IncidentItem, name: &str) -> Option<&'a str> {
    let value = incident.labels.get(&format!("platform.chatcli.io/{name}"))?;
    Some(value.as_str())
}

fn summary_panel(summary: IncidentSummary) -> AnyView {
    let (class, next_step, request) = match summary.next_step {
        NextStep::Approve { namespace, name, text } => {
            let href = object_href(approval::PATH, &namespace, &name);
            let request = view! { <p><a class="go" href=href>{tr("Review the request")}</a></p> };
            ("cell needs", text, Some(request))
        }
        NextStep::Act(text) => ("cell needs", text, None),
        NextStep::Wait(text) => ("cell", text, None),
    };
    view! {
        <section class="panel answer" aria-label=tr("Summary")>
            <div class="cell">
                <h2>{tr("Status")}</h2>
                <p>{summary.status}</p>
            </div>
            <div class="cell">
                <h2>{tr("Remediation")}</h2>
                <p>{summary.remediation}</p>
            </div>
            <div class=class>
                <h2>{tr("Next step")}</h2>
                <p>{next_step}</p>
                {request}
            </div>
        </section>
    }
}

fn facts(incident: &IncidentItem) -> AnyView {
    let signal = (!incident.signal_type.is_empty()).then(|| {
        let source = tr_format!(", from {}", incident.source);
        view! { {signal_label(&incident.signal_type)} <span class="faint">{source}</span> }
    });
    let detected = incident
        .detected_at
        .clone()
        .filter(|at| *at != incident.creation_timestamp);
    let ended_label = match incident.state.as_str() {
        "Resolved" => tr("Resolved"),
        "Contained" => tr("Contained"),
        _ => tr("Ended"),
    };
    let ended = incident.resolved_at.clone().map(|at| {
        let duration = affected_period(incident)
            .map(|(start, end)| view! { <p class="faint">{tr("duration ")} {duration_between(start, end)}</p> });
        let by = annotation(incident, "resolved-by").map(|by| view! { <p>{tr_format!("by {}", by)}</p> });
        view! { <DateTime at=at /> {by} {duration} }
    });
    let reopened = annotation(incident, "reopened-by").map(|by| {
        let reason = annotation(incident, "reopen-reason").unwrap_or_default();
        let at = annotation(incident, "reopened-at").unwrap_or_default();
        view! { {tr_format!("by {}, ", by)} <Ago at=at /> <p class="pre">{reason.to_owned()}</p> }
    });
    let acknowledged = match incident.acknowledged.clone() {
        Some(acknowledged) => {
            view! { {tr("by ")} {person_name(&acknowledged.by).to_owned()} ", " <Ago at=acknowledged.at /> }
        }
        None => view! { <span class="faint">{tr("no")}</span> },
    };
    let assigned = incident.assigned.clone().map(|assigned| {
        view! { {tr("to ")} {assigned.to} <p class="faint">{tr_format!("by {}, ", assigned.by)} <Ago at=assigned.at /></p> }
    });
    let snoozed = incident.snoozed.clone().map(|snoozed| {
        let by = tr_format!(", by {}", person_name(&snoozed.by));
        view! { {tr("for ")} <Until at=snoozed.until passed=tr("no longer") /> {by} }
    });
    let instance = label(incident, "instance-namespace").zip(label(incident, "instance"));
    let instance = instance.map(|(namespace, name)| {
        view! { <a class="go mono" href=object_href("/instances", namespace, name)>{name.to_owned()}</a> }
    });
    let attempts = tr_format!(
        "{} of {}",
        incident.remediation_attempts,
        incident.max_remediation_attempts
    );
    // The diagnosis does not rate the risk.
    let is_rated = incident.cause.is_empty() || incident.risk_score > 0 || incident.remediation_attempts > 0;
    let facts = [
        (tr("Resource"), Some(resource_label(&incident.resource).into_any())),
        (tr("Signal"), signal),
        (
            tr("Risk"),
            is_rated.then(|| tr_format!("{} of 100", incident.risk_score).into_any()),
        ),
        (tr("Attempts"), is_rated.then(|| attempts.into_any())),
        (
            tr("Created"),
            Some(view! { <DateTime at=incident.creation_timestamp.clone() /> }),
        ),
        (tr("Detected"), detected.map(|at| view! { <DateTime at=at /> })),
        (ended_label, ended),
        (tr("Resolution"), non_empty(&incident.resolution)),
        (tr("Reopened"), reopened),
        (tr("Assigned"), assigned),
        (tr("Acknowledged"), Some(acknowledged)),
        (tr("Snoozed"), snoozed),
        (tr("Chaos experiment"), non_empty(&incident.chaos_experiment)),
        (tr("Instance"), instance),
    ];
    let facts = facts.into_iter().filter_map(|(label, value)| {
        let value = value?;
        Some(view! {
            <dt>{label}</dt>
            <dd>{value}</dd>
        })
    });
    view! {
        <section class="panel">
            <header>
                <h2>{tr("Details")}</h2>
            </header>
            <dl class="facts body">{facts.collect_view()}</dl>
        </section>
    }
}

fn non_empty(text: &str) -> Option<AnyView> {
    (!text.is_empty()).then(|| view! { <p class="pre">{text.to_owned()}</p> })
}
