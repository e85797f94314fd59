//! The issue of an incident or a follow-up, and its pull request.

use crate::{
    base::access::has_role,
    components::{
        details::badge::Tone,
        form::{Form, FormField, Operation},
        text::{format::plural, icon::Icon, link::object_href, time::format_duration},
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    Role,
    incident::IncidentItem,
    tracker::{TrackedStage, TrackerIssue, TrackerState},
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
    let name = forge_link(&issue.url, tr_format!("Issue #{}", issue.number));
    let fix = issue.fix.as_ref();
    let pull_request = fix.map(|fix| forge_link(&fix.url, tr_format!("Pull request #{}", fix.number)));
    let mut notes = Vec::from_iter(issue.verdict.map(|it| tr_format!("Next deploy: {}.", tr(it.label()))));
    // The last message is outdated once Opsdeck has stopped following the issue.
    let message = fix.filter(|fix| fix.stage.is_outcome() || is_followed(issue));
    notes.extend(message.and_then(|fix| fix.message.clone()).map(String::from));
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
            {pull_request}
            {(!notes.is_empty()).then(|| view! { <span class="dim">{notes.join(" ")}</span> })}
        </span>
    }
}

/// Returns the form that links a pull request. `fields` name the follow-up.
pub(crate) fn link_operation(issue: Option<&TrackerIssue>, mut fields: Vec<FormField>) -> Option<Operation> {
    issue.filter(|issue| is_followed(issue))?;
    fields.push(FormField::input("url", tr("Pull request URL")).required());
    let form = Form {
        consequence: view! { <p>{tr("Opsdeck follows it to production, and then closes or reopens the issue. It replaces an earlier link.")}</p> },
        fields,
        button: tr("Save").into(),
    };
    Operation::with_form("link-pull-request", "Link pull request", "", form)
}

/// Renders the way of a fix to production, with a mark on each step that it has reached.
pub(crate) fn fix_steps(issue: Option<&TrackerIssue>) -> AnyView {
    let fix = issue.and_then(|issue| issue.fix.as_ref());
    let reached = fix.map_or(0, |fix| match fix.stage {
        TrackedStage::Abandoned => 0,
        TrackedStage::Linked => 1,
        TrackedStage::Merged => 2,
        TrackedStage::Deployed => 3,
        TrackedStage::Failed | TrackedStage::Unclear => 2 + usize::from(fix.deployed_at.is_some()),
        TrackedStage::NotSeen => 4,
    });
    let quiet = match issue.and_then(|issue| issue.quiet_seconds) {
        Some(seconds) if seconds % 3600 == 0 => {
            tr_format!(
                "Not seen for {}",
                plural(seconds.unsigned_abs() / 3600, "hour", "hours")
            )
        }
        Some(seconds) => tr_format!("Not seen for {}", format_duration(seconds)),
        None => tr("Not seen again").into(),
    };
    let labels = [tr("Pull request"), tr("Merged"), tr("Deployed"), &quiet];
    let steps = labels.into_iter().enumerate().map(|(index, label)| {
        let (class, icon) = if index < reached {
            ("done", Icon::Check)
        } else {
            ("", Icon::Circle)
        };
        let state = (index < reached).then(|| format!(" ({})", tr("done")));
        view! { <li class=class>{icon.view()} {label.to_owned()} <span class="vh">{state}</span></li> }
    });
    let has_ended = fix.is_some_and(|fix| fix.stage.is_outcome());
    let title = if has_ended { tr("Steps") } else { tr("Remaining steps") };
    let steps = steps.collect_view();
    view! { <div class="fix-path"><span>{title}</span> <ol aria-label=title>{steps}</ol></div> }
}

fn is_followed(issue: &TrackerIssue) -> bool {
    matches!(issue.state, TrackerState::Open | TrackerState::Closed)
}

/// Whoever can write the object can store any URL.
fn forge_link(url: &str, name: String) -> AnyView {
    if url.starts_with("https://") || url.starts_with("http://") {
        return view! { <a class="go" href=url.to_owned() rel="external noreferrer">{name}</a> };
    }
    name.into_any()
}
