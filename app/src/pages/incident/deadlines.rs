//! The escalation of an incident and the deadlines of its SLA, from its `IncidentNotifications`.

use crate::{
    base::access::has_role,
    components::{
        details::badge::{State, StateLabel, Tone},
        text::{
            icon::Icon,
            link::object_href,
            time::{Ago, DateTime},
        },
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    Role,
    kinds::KindInfo,
    notification::{IncidentNotifications, PolicyRef},
    policy::{ESCALATION_POLICIES, INCIDENT_SLAS},
    reminder::{Deadline, DeadlineState, EscalationProgress, SlaProgress},
};

/// Empty if neither an EscalationPolicy nor an IncidentSLA applies.
pub(super) fn deadlines_panel(notifications: &IncidentNotifications) -> Option<AnyView> {
    let parts = [
        notifications.escalation.as_ref().map(escalation),
        notifications.sla.as_ref().map(sla),
    ];
    parts.iter().any(Option::is_some).then(|| {
        view! {
            <section class="panel" aria-label=tr("Deadlines")>
                <header><h2>{tr("Deadlines")}</h2></header>
                <dl class="facts body">{Vec::from(parts)}</dl>
            </section>
        }
    })
}

fn escalation(escalation: &EscalationProgress) -> AnyView {
    let [level, levels] = [escalation.level, escalation.levels];
    let next = match escalation.next_at.as_deref() {
        _ if escalation.stopped => Some(tr("stopped").into_any()),
        at => at.map(|at| view! { {tr("next level ")} <Ago at=at /> }),
    };
    view! {
        <dt>{tr("Escalation")}</dt>
        <dd>
            {tr_format!("Level {} of {}: {}", level, levels, escalation.name.as_str())}
            <p>{next}</p>
            {policy_link(&ESCALATION_POLICIES, &escalation.policy)}
        </dd>
    }
}

fn sla(sla: &SlaProgress) -> AnyView {
    view! {
        <dt>"SLA"</dt>
        <dd>{policy_link(&INCIDENT_SLAS, &sla.policy)}</dd>
        {deadline(tr("Response"), &sla.response)}
        {deadline(tr("Resolution"), &sla.resolution)}
    }
}

fn deadline(name: &'static str, deadline: &Deadline) -> AnyView {
    let state = deadline.state;
    let label = match state {
        DeadlineState::Met => StateLabel::new(Tone::Good, Icon::Check, "In time"),
        DeadlineState::Warning => StateLabel::new(Tone::Waiting, Icon::Alert, "Due soon"),
        DeadlineState::Breached => StateLabel::new(Tone::Bad, Icon::Cross, "Overdue"),
        DeadlineState::Running => StateLabel::new(Tone::Neutral, Icon::Clock, "Due"),
    };
    let due = (state != DeadlineState::Met).then(|| view! { <DateTime at=deadline.due_at.as_str() /> });
    view! { <dt>{name}</dt> <dd><State label=label /> {due}</dd> }
}

fn policy_link(kind: &KindInfo, PolicyRef { namespace, name }: &PolicyRef) -> AnyView {
    // A policy for the whole cluster also applies to teams that cannot open it.
    if !has_role(Role::Viewer, namespace) {
        return name.to_owned().into_any();
    }
    let href = object_href(kind.page, namespace, name) + kind.page_query;
    view! { <a class="go" href=href>{name.to_owned()}</a> }
}
