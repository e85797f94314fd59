//! The rows for the conditions and events of a Kubernetes object.

use crate::{
    components::{
        details::{badge::Tone, field::non_empty},
        installation::diagnosis::origin,
        text::{
            format::format_count,
            icon::Icon,
            time::{Ago, parse_time, short_time_view},
        },
    },
    tr, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    diagnosis::Origin,
    workload::objects::{ObjectCondition, WorkloadEvent},
};

/// Renders an item of a list with the class `event-list`. `object` names what the event is about.
pub(crate) fn event_row(event: WorkloadEvent, object: Option<AnyView>) -> AnyView {
    let warning = (event.warning).then(|| view! { {Icon::Alert.view()} <span class="vh">{tr("Warning")} ": "</span> });
    let count = (event.count > 1)
        .then(|| view! { <span class="dim">{format!(" × {}", format_count(event.count as u64))}</span> });
    view! {
        <li class:warning=event.warning>
            <p class="dim">{event.time.and_then(event_time)}</p>
            <p class="reason">{warning} <b>{event.reason}</b> {count}</p>
            <div><p class="pre">{event.message}</p> {object.map(|it| view! { <p class="dim small">{it}</p> })}</div>
        </li>
    }
}

/// All events of an old recording would have the same age.
fn event_time(time: String) -> Option<AnyView> {
    if origin() == Origin::Recording {
        return parse_time(&time).map(short_time_view);
    }
    Some(view! { <Ago at=time /> })
}

pub(crate) fn condition_row(condition: &ObjectCondition) -> AnyView {
    let status = condition.status.clone();
    state_row(condition.warning, &condition.name, status, &condition.message, None)
}

/// Renders an item of a list with the class `states`.
pub(crate) fn state_row(
    is_warning: bool,
    name: &str,
    status: String,
    message: &str,
    links: Option<AnyView>,
) -> AnyView {
    let (tone, icon) = if is_warning {
        (Tone::Bad, Icon::Cross)
    } else {
        (Tone::Good, Icon::Check)
    };
    let message = non_empty(message).map(|text| view! { <p class="dim">{text.to_owned()}</p> });
    view! {
        <li>
            <p class=format!("state {}", tone.class())>{icon.view()} <b>{name.to_owned()}</b></p>
            <div><p>{status}</p> {message} {links}</div>
        </li>
    }
}
