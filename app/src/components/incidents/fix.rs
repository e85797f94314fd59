//! The card that shows the fix of an incident, from the proposal to the undo.

mod advice;
mod briefing;
mod buttons;
mod details;
mod progress;
mod state;

pub(crate) use self::{
    briefing::{Remarks, briefing},
    details::preview,
    state::state_label,
};

use self::{
    buttons::buttons,
    details::{details, further_details},
};
use crate::{
    Session,
    components::{
        data::{notice::settings_notice, resource::use_spec},
        details::badge::State,
        form::{FormField, notice},
        text::copy::{Command, with_code},
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    diagnosis::SuggestedFix,
    fix::{Fix, FixSettings, FixState, Freeze, IncidentFixes},
    form::is_bulk,
    incident::IncidentItem,
};

/// Returns whether the API accepts a proposal now. It does not while a fix runs.
pub(crate) fn accepts_proposal(fixes: &IncidentFixes) -> bool {
    fixes.accepts_proposals && !fixes.items.iter().any(state::is_running)
}

/// Returns the fix that a new proposal would replace.
pub(crate) fn waiting(fixes: &IncidentFixes) -> Option<&Fix> {
    fixes.items.iter().find(|fix| fix.state == FixState::WaitingForApproval)
}

/// Renders the fixes of an incident. `suggestion` is shown while no fix is in progress. `reported`
/// describes the repair that `opsdeck fix` has reported.
pub(crate) fn fix_card(
    incident: &IncidentItem,
    fixes: &IncidentFixes,
    suggestion: Option<&SuggestedFix>,
    reported: Option<&str>,
) -> Option<AnyView> {
    let items = &fixes.items;
    let is_offer = |fix: &Fix| state::is_revert(fix) && fix.state == FixState::Suggested;
    let latest = (items.first()).filter(|fix| reported.is_none() || fix.state != FixState::Withdrawn);
    let current = (items.iter().find(|fix| state::is_open(fix) || is_offer(fix))).or(latest);
    let is_broken = incident.status.ended_at.is_none();
    let needs_advice = is_broken && current.is_none_or(state::has_not_helped);
    let advice = suggestion.filter(|_| needs_advice).map(advice::suggestion);
    let mut links = buttons::editor_links(incident, fixes, current).filter(|_| accepts_proposal(fixes));
    if current.is_none() && advice.is_none() && links.is_none() && reported.is_none() {
        return None;
    }
    if let Some(summary) = current.and_then(progress::for_colleague) {
        return Some(card(current, summary));
    }
    let folded_links = links.take_if(|_| current.is_some() && !needs_advice);
    // A later fix must not hide the undo that starts the workload again.
    let containment =
        (items.iter().find(|fix| fix.contained)).filter(|fix| incident.state == "Contained" && Some(*fix) != current);
    let stopped = containment.map(|fix| view! { <ol class="earlier body">{earlier(fix)}</ol> });
    let others = items.iter().filter(|fix| ![current, containment].contains(&Some(*fix)));
    let earlier: Vec<_> = others.map(earlier).collect();
    let body = view! {
        <div class="body replaced">{refusal_of_other(current)}</div>
        {containment.map(|fix| view! { <p class="body warn">{tr("The workload is still stopped. To start it, undo: ")} {fix.title.clone()}</p> })}
        {current.map(|fix| view! { {details(fix)} {buttons(fix, true, None, further_details(fix, folded_links))} })}
        {stopped}
        <div class="body stack tight rest">
            {reported.map(|note| view! { <h3 class="what">{tr("Fix reported, not verified")}</h3> <p class="message">{note.to_owned()}</p> })}
            {advice}
            {fixes.notice.as_ref().filter(|_| is_broken).map(|notice| match &fixes.command {
                Some(command) => view! { <p class="warn">{with_code(tr(notice))}</p> <Command text=command /> },
                None => settings_notice("warn", notice, "fixes"),
            })}
            {links}
        </div>
        {(!earlier.is_empty()).then(|| view! {
            <details class="more inset">
                <summary>{tr_format!("Other fixes ({})", earlier.len())}</summary>
                <ol class="earlier">{earlier}</ol>
            </details>
        })}
    };
    Some(card(current, body))
}

/// Renders the refusal of a vote for a fix that another has replaced meanwhile. The operations of
/// that fix are folded away, and the new one has the same buttons.
fn refusal_of_other(current: Option<&Fix>) -> AnyView {
    let own = current.and_then(|fix| Some(format!("/approvals/{}/", fix.approval.as_ref()?.name)));
    let is_other = move |path: &str| {
        path.starts_with("/approvals/") && !is_bulk(path) && own.as_ref().is_none_or(|own| !path.starts_with(own))
    };
    view! {
        {notice(Box::new(is_other), |_| ().into_any())}
        <p>{tr("That was for an earlier fix. Read the one below before you decide.")}</p>
    }
}

/// Renders the card on the page of a fix.
pub(crate) fn single_card(fix: &Fix) -> AnyView {
    let reason = FormField::input("reason", "Reason for the approval (optional)");
    card(
        Some(fix),
        view! { {details(fix)} {buttons(fix, true, Some(reason), further_details(fix, None))} },
    )
}

fn card(fix: Option<&Fix>, body: AnyView) -> AnyView {
    view! {
        <section class="panel fix" id="fix" aria-label=tr("Fix")>
            <header>
                <h2 class="what">{fix.map_or(tr("Fix"), |it| &it.title).to_owned()}</h2>
                {(fix.is_some() && is_preview()).then(|| view! { <span class="tag">{tr("Simulated")}</span> })}
                <span role="status">{fix.map(|fix| view! { <State label=state_label(fix) /> })}</span>
            </header>
            {body}
        </section>
    }
}

fn earlier(fix: &Fix) -> AnyView {
    view! {
        <li>
            <div class="body named"><h3 class="what">{fix.title.clone()}</h3> <State label=state_label(fix) /></div>
            {details(fix)} {buttons(fix, false, None, further_details(fix, None))}
        </li>
    }
}

fn is_preview() -> bool {
    let session = expect_context::<RwSignal<Session>>();
    session.with_untracked(|session| session.as_ref().is_ok_and(|user| user.server.source == "preview"))
}

/// Names the freezes that stop fixes. Empty if there is none.
pub(crate) fn freeze_notice() -> AnyView {
    use_spec(|| "/fix-settings".into()).view_or_empty(|settings: FixSettings| {
        let freezes = settings.freezes.iter();
        let notices = freezes.map(|freeze| settings_notice("notice bad", &describe_freeze(freeze), "fixes"));
        notices.collect_view().into_any()
    })
}

pub(crate) fn describe_freeze(freeze: &Freeze) -> String {
    let (by, reason) = (freeze.by.as_str(), freeze.reason.as_str());
    match &freeze.namespace {
        None => tr_format!("{} has frozen all fixes. {}", by, reason),
        Some(namespace) => tr_format!("{} has frozen the fixes in {}. {}", by, namespace, reason),
    }
}
