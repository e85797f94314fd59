//! The escalation of an incident and the deadlines of its SLA, from its `IncidentNotifications`.

use crate::{
    access::has_role,
    components::{
        badge::{State, StateLabel, Tone},
        field::{count, is_true, text},
        icon::Icon,
        link::object_href,
        time::{Ago, DateTime},
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    Role,
    kinds::KindInfo,
    policy::{ESCALATION_POLICIES, INCIDENT_SLAS},
};
use serde_json::Value;

/// Empty if neither an EscalationPolicy nor an IncidentSLA applies.
pub(super) fn deadlines_panel(notifications: &Value) -> Option<AnyView> {
    let member = |name| notifications.get(name).filter(|value| value.is_object());
    let parts = [member("escalation").map(escalation), member("sla").map(sla)];
    parts.iter().any(Option::is_some).then(|| {
        view! {
            <section class="panel" aria-label=tr("Deadlines")>
                <header><h2>{tr("Deadlines")}</h2></header>
                <dl class="facts body">{Vec::from(parts)}</dl>
            </section>
        }
    })
}

fn escalation(escalation: &Value) -> AnyView {
    let [level, levels] = ["/level", "/levels"].map(|pointer| count(escalation, pointer));
    let next = match escalation["nextAt"].as_str() {
        _ if is_true(escalation, "/stopped") => Some(tr("stopped").into_any()),
        at => at.map(|at| view! { {tr("next level ")} <Ago at=at /> }),
    };
    view! {
        <dt>{tr("Escalation")}</dt>
        <dd>
            {tr_format!("Level {} of {}: {}", level, levels, text(escalation, "/name"))}
            <p>{next}</p>
            {policy_link(&ESCALATION_POLICIES, escalation)}
        </dd>
    }
}

fn sla(sla: &Value) -> AnyView {
    view! {
        <dt>"SLA"</dt>
        <dd>{policy_link(&INCIDENT_SLAS, sla)}</dd>
        {deadline(tr("Response"), &sla["response"])}
        {deadline(tr("Resolution"), &sla["resolution"])}
    }
}

fn deadline(name: &'static str, deadline: &Value) -> AnyView {
    let state = text(deadline, "/state");
    let label = match state {
        "met" => StateLabel::new(Tone::Good, Icon::Check, "In time"),
        "warning" => StateLabel::new(Tone::Waiting, Icon::Alert, "Due soon"),
        "breached" => StateLabel::new(Tone::Bad, Icon::Cross, "Overdue"),
        _ => StateLabel::new(Tone::Neutral, Icon::Clock, "Due"),
    };
    let due = (state != "met").then(|| view! { <DateTime at=text(deadline, "/dueAt") /> });
    view! { <dt>{name}</dt> <dd><State label=label /> {due}</dd> }
}

fn policy_link(kind: &KindInfo, progress: &Value) -> AnyView {
    let (namespace, name) = (text(progress, "/policy/namespace"), text(progress, "/policy/name"));
    // A policy for the whole cluster also applies to teams that cannot open it.
    if !has_role(Role::Viewer, namespace) {
        return name.to_owned().into_any();
    }
    let href = object_href(kind.page, namespace, name) + kind.page_query;
    view! { <a class="go" href=href>{name.to_owned()}</a> }
}
