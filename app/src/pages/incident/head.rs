//! The header of an incident, which is the same on all its tabs.

use super::{IncidentDetails, code_fix, colleague, tabs, tabs::Tab, workload};
use crate::{
    base::access::{has_role, is_colleague},
    components::{
        details::{
            badge::{Severity, State, StateLabel},
            field::non_empty,
            tool_links::tool_links,
        },
        fixes::proposal_link::proposal_buttons,
        incidents::{fix, object_actions::incident_actions, tracker},
        installation::channels::type_label,
        text::{
            format::plural,
            icon::Icon,
            link::{cause_href, href, object_href},
            time::{Ago, format_age},
            title::headline,
        },
    },
    pages::kinds::incidents::acknowledgement,
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::{Query, Role, diagnosis::Certainty, why::WhyQuestion};

pub(super) fn head(details: &IncidentDetails) -> AnyView {
    let incident = &details.incident;
    // The incident of a node or a group is stored in a namespace that says nothing about it.
    let (filter, value, label) = match &incident.resource {
        it if !it.namespace.is_empty() || incident.cause.is_empty() => {
            ("namespace", &incident.namespace, incident.namespace.as_str())
        }
        it if it.is_group() => ("kind", &it.kind, tr("Shared")),
        it => ("kind", &it.kind, it.kind.as_str()),
    };
    view! {
        <div class="head">
            <p class="crumbs">
                <a href=href("/incidents")>{tr("Incidents")}</a> " / "
                <a href=href(&Query::default().with(filter, value).on("/incidents"))>{label.to_owned()}</a>
                {incident.number().map(|number| view! { " / " <span>{number}</span> })}
            </p>
            <div class="title">
                <h1>{headline(incident)}</h1>
                <Severity severity=incident.severity.clone() />
                <State label=StateLabel::incident_status(&incident.status, &incident.state) />
                {incident.chaos_induced.then(|| view! { <span class="tag">{tr("chaos experiment")}</span> })}
            </div>
            {people(details)}
            <div class="main-acts">{incident_actions(incident, details.notifications.team.as_ref(), further_links(details))} {main_action(details)}</div>
        </div>
        {tabs::links(details)}
    }
}

/// Leads to the next step, and never takes it. It is filled unless the tab has a button for that.
fn main_action(details: &IncidentDetails) -> Option<AnyView> {
    let (incident, is_overview) = (&details.incident, details.tab == Tab::Overview);
    let has_own_fix = fix::waiting(&details.fixes).is_some() && !is_colleague(&incident.namespace);
    let waiting = details.members.waiting.max(usize::from(has_own_fix));
    if waiting > 0 {
        let label = if waiting == 1 {
            tr("Review fix").into()
        } else {
            tr_format!("Review {} fixes", waiting)
        };
        let class = if is_overview { "btn review" } else { "btn go" };
        // `external`, because the router would scroll before the fix is loaded.
        return Some(view! { <a class=class href=details.href(Tab::Overview) + "#fix" rel="external">{label}</a> });
    }
    if let Some(link) = colleague::own_logs(details) {
        return Some(link);
    }
    let (target, label) = match details.post_mortems.first() {
        _ if incident.cause.is_empty() => return None,
        Some(it) => (object_href("/postmortems", &it.namespace, &it.name), "Open post-mortem"),
        None if details.tab == Tab::Logs || (is_overview && details.shows_workload()) => return None,
        None if incident.status.ended_at.is_some() || details.diagnosis.pods.is_empty() => return None,
        None => (details.href(Tab::Logs), "View logs"),
    };
    Some(view! { <a class="btn go" href=target>{tr(label)}</a> })
}

/// Returns the links of the menu "More".
fn further_links(details: &IncidentDetails) -> AnyView {
    let incident = &details.incident;
    let is_doubtful = matches!(
        details.diagnosis.certainty,
        Some(Certainty::Likely | Certainty::Unknown)
    );
    let may_teach = (is_doubtful || workload::is_ongoing(incident)) && has_role(Role::Operator, &incident.namespace);
    let query = Query::default().with("incident", &incident.name);
    view! {
        {details.workload.as_ref().map(|_| proposal_buttons(&incident.resource, &query))}
        {may_teach.then(|| view! { <a class="btn" href=cause_href(&incident.namespace, &incident.name)>{tr("I know the cause")}</a> })}
        {code_fix::start_link(details).map(|link| code_fix::button_link(link, "btn"))}
        {incident.tracker_issue.is_none().then(|| tracker::incident_link(incident, "btn"))}
    }
}

/// Tells who was paged, who owns the workload, and who takes care of the incident.
fn people(details: &IncidentDetails) -> AnyView {
    let (incident, status) = (&details.incident, &details.incident.status);
    let calendar = |owner| details.calendars.iter().find(|it| it.owner.as_ref() == owner);
    let calendar = calendar(incident.owner.as_ref()).or_else(|| calendar(None));
    let shifts = calendar.iter().flat_map(|it| &it.now).filter(|_| incident.is_open());
    let on_call = Vec::from_iter(shifts.map(|shift| &*shift.person)).join(", ");
    let entry = |label: &'static str, name: &str| view! { <p>{label} " " <b>{name.to_owned()}</b></p> };
    let outages = status.recoveries.len() + 1;
    // A snooze or a silence takes the place of the assignee in `acknowledgement`.
    let is_muted = incident.snoozed.is_some() || incident.silenced.is_some();
    let notes = [
        incident
            .assigned
            .as_ref()
            .and_then(|assigned| is_muted.then(|| tr_format!("Assigned to {}", assigned.to))),
        (outages > 1).then(|| match status.duration_seconds {
            Some(seconds) if !status.closed_early => {
                tr_format!("{} outages, {} down in total", outages, format_age(seconds))
            }
            _ => tr_format!("{} outages", outages),
        }),
        (details.members.owners > 1).then(|| plural(details.members.owners as u64, "team", "teams")),
        colleague::acknowledgement(details),
        (incident.is_share()).then(|| tr_format!("Shared incident: you see only {}", incident.namespace)),
    ];
    let owner = incident.owner.as_ref().filter(|_| details.members.owners < 2);
    view! {
        <div class="people">
            {paged(details)}
            {acknowledgement(incident).filter(|_| !incident.cause.is_empty()).map(|it| view! { <p>{it}</p> })}
            {notes.into_iter().flatten().map(|note| view! { <p>{note}</p> }).collect_view()}
            {owner.map(|owner| entry(tr("Owner"), owner))}
            {non_empty(&on_call).map(|names| entry(tr("On call"), names))}
            {incident.tracker_issue.as_ref().map(|_| tracker::incident_link(incident, "go"))}
            {tool_links(&details.diagnosis.links)}
            {ringing(details)}
        </div>
    }
}

/// Names the alerts that the acknowledgements have not stopped.
fn ringing(details: &IncidentDetails) -> Vec<AnyView> {
    let mut lines = Vec::new();
    for answer in &details.why.answers {
        if answer.question == WhyQuestion::Ringing {
            let text = tr_format!("Still ringing: {}.", answer.subject_list()) + " " + answer.text.as_str();
            lines.push(view! { <p class="warn ringing">{text}</p> });
        }
    }
    lines
}

/// The answers also know the webhooks that lead to a pager, which the record alone does not.
fn paged(details: &IncidentDetails) -> Option<AnyView> {
    let answer = |question| details.why.answers.iter().find(|it| it.question == question);
    let text = match (&details.incident.paged, answer(WhyQuestion::Paged)) {
        (Some(paged), _) => {
            let start = match paged.times.len() {
                ..=1 => tr("Paged").to_owned(),
                count => tr_format!("Paged {} times, last", count),
            };
            view! { {start} " " <Ago at=paged.times.last()?.clone() /> " · " {type_label(&paged.kind).to_owned()} }
        }
        (None, Some(answer)) => view! { {tr("Paged")} " " {answer.at.clone().map(|at| view! { <Ago at=at /> })} },
        (None, None) => answer(WhyQuestion::NotPaged).map(|_| tr("Not paged"))?.into_any(),
    };
    Some(view! { <a class="go paged" href=details.href(Tab::Why)>{Icon::Bell.view()} {text}</a> })
}
