//! The link to the issue of an incident or a follow-up.

use crate::{
    base::access::has_role,
    components::{
        details::badge::Tone,
        text::{icon::Icon, link::object_href},
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    Role,
    incident::IncidentItem,
    tracker::{TrackerIssue, TrackerState},
};

/// Renders the issue of an incident, or the link that opens one.
pub(crate) fn incident_link(incident: &IncidentItem, class: &'static str) -> AnyView {
    let page = object_href("/incidents", &incident.namespace, &incident.name) + "/issue";
    link(incident.tracker_issue.as_ref(), &incident.namespace, Some(page), class)
}

/// `form` is the URL of the form, or None if no issue is needed any more.
pub(crate) fn link(
    issue: Option<&TrackerIssue>,
    namespace: &str,
    form: Option<String>,
    class: &'static str,
) -> AnyView {
    let may_open = has_role(Role::Operator, namespace) && issue.is_none_or(|it| it.state == TrackerState::Deleted);
    let open = form.map(|form| view! { <a class=class href=form>{tr("Open issue")}</a> });
    view! { {issue.map(summary)} {if may_open { open } else { None }} }
}

pub(crate) fn summary(issue: &TrackerIssue) -> AnyView {
    let (tone, icon, state) = match issue.state {
        TrackerState::Open => (Tone::Busy, Icon::Circle, tr("Still open")),
        TrackerState::Closed => (Tone::Good, Icon::Check, tr("Closed")),
        TrackerState::Deleted => (Tone::Neutral, Icon::Ban, tr("Deleted")),
        TrackerState::NotPlanned => (Tone::Neutral, Icon::Ban, tr("Not planned")),
        TrackerState::Duplicate => (Tone::Neutral, Icon::Ban, tr("Closed as duplicate")),
        TrackerState::Moved => (Tone::Neutral, Icon::Circle, tr("Moved")),
    };
    let name = tr_format!("Issue #{}", issue.number);
    // Whoever can write the object can store any URL.
    let is_page = issue.url.starts_with("https://") || issue.url.starts_with("http://");
    let name = if is_page {
        view! { <a class="go" href=issue.url.clone() rel="external noreferrer">{name}</a> }
    } else {
        name.into_any()
    };
    let mut notes = Vec::from_iter(issue.verdict.map(|it| tr_format!("Next deploy: {}.", tr(it.label()))));
    if !issue.ignored.is_empty() {
        notes.push(tr_format!("The Git server did not set: {}.", issue.ignored.join(", ")));
    }
    notes.extend(
        issue
            .notice
            .iter()
            .map(|it| tr_format!("The state may be outdated. {}", it)),
    );
    view! {
        <span class="tracker-issue">
            {name} <span class=format!("state {}", tone.class())>{icon.view()} <span>{state}</span></span>
            {(!notes.is_empty()).then(|| view! { <span class="dim">{notes.join(" ")}</span> })}
        </span>
    }
}
