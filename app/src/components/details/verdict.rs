//! The verdict on a change.

use crate::{
    components::{
        details::badge::Tone,
        text::{icon::Icon, link::object_href, time::Until},
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::verdict::{ChangeVerdict, UnclearReason, VerdictIncident, VerdictState};

/// Renders the state with its detail: "Failed: out of memory", "Rolling out, 2 of 4".
pub(crate) fn verdict_badge(verdict: &ChangeVerdict) -> AnyView {
    let (tone, icon) = match verdict.state {
        VerdictState::RollingOut => (Tone::Busy, Icon::ArrowUp),
        VerdictState::Watching => (Tone::Busy, Icon::Eye),
        VerdictState::Healthy => (Tone::Good, Icon::Check),
        VerdictState::Failed => (Tone::Bad, Icon::Cross),
        VerdictState::Unclear => (Tone::Neutral, Icon::Question),
    };
    let label = tr(verdict.state.label());
    let detail = verdict.reason.map(UnclearReason::text).or(verdict.cause.as_deref());
    let text = match (verdict.rollout, detail) {
        (Some(rollout), _) => format!("{label}, {}", tr_format!("{} of {}", rollout.done, rollout.wanted)),
        (None, Some(detail)) => format!("{label}: {}", tr(detail)),
        (None, None) => label.to_owned(),
    };
    let left = (verdict.until.clone()).map(|at| view! { {tr(", time left: ")} <Until at=at passed="0 s" /> });
    view! { <span class=format!("state {}", tone.class())>{icon.view()} <span>{text} {left}</span></span> }
}

/// Renders a link to the incident that has followed the change.
pub(crate) fn verdict_incident(verdict: &ChangeVerdict) -> Option<AnyView> {
    verdict.incident.as_ref().map(incident_number)
}

pub(crate) fn incident_number(incident: &VerdictIncident) -> AnyView {
    let href = object_href("/incidents", &incident.namespace, &incident.name);
    let label = incident.number.as_ref().unwrap_or(&incident.name).clone();
    view! { <a class="go" href=href>{label}</a> }
}
