//! The card that shows the fix of an incident, from the proposal to the undo.
//!
//! Fixes are read as JSON values, because their derived parsers would enlarge the bundle.

mod advice;
mod buttons;
mod details;
mod state;

pub(crate) use details::{changes, summary};
pub(crate) use state::state_label;

use crate::{
    Session,
    client::ApiError,
    components::{
        badge::State,
        copy::{Command, with_code},
        field::{is_true, list, text},
        link::object_path,
        notice::{ErrorNotice, settings_notice},
        resource::{ApiResource, use_api},
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::{fix::FixState, incident::IncidentItem};
use serde_json::Value;

/// Loads the fixes of the incident with this namespace and name.
pub(crate) fn use_fixes(incident: Memo<(String, String)>) -> ApiResource<Value> {
    use_api(move || incident.with(|(namespace, name)| fixes_path(namespace, name)))
}

pub(crate) fn fixes_path(namespace: &str, incident: &str) -> String {
    object_path("/incidents", namespace, incident, "/fixes")
}

/// Returns whether the card shows the remediation plan with this name.
pub(crate) fn is_on_card(response: &Result<Value, ApiError>, plan: &str) -> bool {
    let mut fixes = response.iter().flat_map(|response| list(response, "/spec/items"));
    fixes.any(|fix| text(fix, "/name") == plan)
}

/// Returns the `IncidentFixes` of a response, or null.
pub(crate) fn spec(response: &Result<Value, ApiError>) -> &Value {
    response.as_ref().map_or(&Value::Null, |response| &response["spec"])
}

/// Returns whether the API accepts a proposal now. It does not while a fix runs.
pub(crate) fn accepts_proposal(fixes: &Value) -> bool {
    is_true(fixes, "/acceptsProposals") && !list(fixes, "/items").iter().any(state::is_running)
}

/// Returns the fix that a new proposal would replace.
pub(crate) fn waiting(fixes: &Value) -> Option<&Value> {
    let mut items = list(fixes, "/items").iter();
    items.find(|fix| state::state(fix) == FixState::WaitingForApproval)
}

/// Renders the card. `suggestion` is the `SuggestedFix` of the diagnosis, or null. It is shown
/// while no fix is in progress.
pub(crate) fn fix_card(incident: &IncidentItem, response: &Result<Value, ApiError>, suggestion: &Value) -> AnyView {
    let fixes = spec(response);
    let items = list(fixes, "/items");
    let is_offer = |fix: &Value| state::is_revert(fix) && state::state(fix) == FixState::Suggested;
    let current = (items.iter().find(|fix| state::is_open(fix) || is_offer(fix))).or(items.first());
    let is_broken = incident.status.ended_at.is_none();
    let needs_advice = is_broken && current.is_none_or(state::has_not_helped);
    let advice = (needs_advice && suggestion.is_object()).then(|| advice::suggestion(suggestion));
    let links = buttons::editor_links(incident, fixes, current).filter(|_| accepts_proposal(fixes));
    if current.is_none() && advice.is_none() && links.is_none() {
        return ().into_any();
    }
    let error = response.as_ref().err().cloned();
    let notice = Some(text(fixes, "/notice")).filter(|notice| !notice.is_empty() && is_broken);
    let command = fixes["command"].as_str().filter(|_| is_broken);
    // A later fix must not hide the undo that starts the workload again.
    let containment = (items.iter().find(|fix| is_true(fix, "/contained")))
        .filter(|fix| incident.state == "Contained" && Some(*fix) != current);
    let stopped = containment.map(|fix| view! { <ol class="earlier body">{earlier(fix)}</ol> });
    let others = items.iter().filter(|fix| ![current, containment].contains(&Some(*fix)));
    let earlier: Vec<_> = others.map(earlier).collect();
    view! {
        <section class="panel fix" id="fix" aria-label=tr("Fix")>
            <header>
                <h2>{tr("Fix")} " " {(current.is_some() && is_preview()).then(|| view! { <span class="tag">{tr("Simulated")}</span> })}</h2>
                <span role="status">{current.map(|fix| view! { <State label=state_label(fix) /> })}</span>
            </header>
            {error.map(|error| view! { <ErrorNotice what=tr("the fixes") error=error /> })}
            {containment.map(|fix| view! { <p class="body warn">{tr("The workload is still stopped. To start it, undo: ")} {text(fix, "/title").to_owned()}</p> })}
            {current.map(fix_view)}
            {stopped}
            <div class="body stack tight rest">
                {advice}
                {notice.map(|notice| match command {
                    Some(command) => view! { <p class="warn">{with_code(tr(notice))}</p> <Command text=command /> },
                    None => settings_notice("warn", notice, "fixes"),
                })}
                {links}
            </div>
            {(!earlier.is_empty()).then(|| {
                view! {
                    <details class="more inset">
                        <summary>{tr_format!("Other fixes ({})", earlier.len())}</summary>
                        <ol class="earlier">{earlier}</ol>
                    </details>
                }
            })}
        </section>
    }
}

fn fix_view(fix: &Value) -> AnyView {
    view! { {summary(fix)} {changes(fix)} {buttons::buttons(fix)} }
}

fn earlier(fix: &Value) -> AnyView {
    view! { <li><p class="body"><State label=state_label(fix) /></p> {fix_view(fix)}</li> }
}

fn is_preview() -> bool {
    let session = expect_context::<RwSignal<Session>>();
    session.with_untracked(|session| session.as_ref().is_ok_and(|user| user.server.source == "preview"))
}

/// Names the freezes that stop fixes. Empty if there is none.
pub(crate) fn freeze_notice() -> AnyView {
    let settings: ApiResource<Value> = use_api(|| "/fix-settings".into());
    settings.view_or_empty(|settings| {
        let freezes = list(&settings, "/spec/freezes").iter();
        let notices = freezes.map(|freeze| settings_notice("notice bad", &describe_freeze(freeze), "fixes"));
        notices.collect_view().into_any()
    })
}

pub(crate) fn describe_freeze(freeze: &Value) -> String {
    let (by, reason) = (text(freeze, "/by"), text(freeze, "/reason"));
    match text(freeze, "/namespace") {
        "" => tr_format!("{} has frozen all fixes. {}", by, reason),
        namespace => tr_format!("{} has frozen the fixes in {}. {}", by, namespace, reason),
    }
}
