//! The texts and the parts of an approval request.

pub(crate) mod sign_in;

use crate::components::text::{
    format::{join_names, plural, summarize_actions},
    time::{Clock, Until, format_duration, parse_time},
};
use crate::{tr, tr_format, view};
use leptos::prelude::*;
use opsdeck_api::approval::{ApprovalItem, Vote};

pub(crate) const PATH: &str = "/approvals";

/// The label of the requests for Opsdeck's fixes, and its value.
pub(crate) const MANAGED_BY: &str = "app.kubernetes.io/managed-by";
pub(crate) const MANAGER: &str = "opsdeck";

/// Approver name of votes that a policy rule casts automatically.
pub(crate) const AUTO_APPROVER: &str = "auto-policy";

/// Seconds before the expiry from which the countdown is highlighted.
const EXPIRES_SOON_SECONDS: i64 = 300;

/// Larger quorums are shown as a number only.
const MAX_QUORUM_BARS: i32 = 12;

/// Returns the requested actions in one line, such as "Roll back web".
pub(crate) fn title(item: &ApprovalItem) -> String {
    if item.actions.is_empty() && is_fix(item) {
        if let Some(title) = &item.fix_title {
            return title.clone();
        }
        return tr_format!(
            "Undo the fix of {}",
            crate::components::text::title::translate_title(item.issue_title.as_ref().unwrap_or(&item.resource))
        );
    }
    let steps = item.actions.iter().map(|action| {
        let target = action.target.as_ref().map(|target| target.name.as_str());
        (action.kind.as_str(), &action.params, target)
    });
    summarize_actions(steps, item.plan.as_deref().unwrap_or(&item.name))
}

/// Returns whether Opsdeck has requested the approval, for one of its fixes.
fn is_fix(item: &ApprovalItem) -> bool {
    item.labels.get(MANAGED_BY).is_some_and(|manager| manager == MANAGER)
}

pub(crate) fn is_open(item: &ApprovalItem) -> bool {
    matches!(item.state.as_str(), "" | "Pending") && !item.expired
}

/// Returns "1 of 2 approvals".
pub(crate) fn approval_count(item: &ApprovalItem) -> String {
    tr_format!(
        "{} of {}",
        item.given,
        plural(item.required.max(0) as u64, "approval", "approvals")
    )
}

/// Returns the names of the voters who made this decision.
fn voters<'a>(item: &'a ApprovalItem, decision: &str) -> Vec<&'a str> {
    let votes = item
        .votes
        .iter()
        .filter(|vote| vote.decision == decision && !vote.ignored);
    let mut voters: Vec<_> = votes.map(Vote::voter).collect();
    voters.dedup_by_key(|voter| voter.person_id.unwrap_or(voter.name));
    voters.into_iter().map(|voter| voter.name).collect()
}

/// Returns "1 of 2 approvals: sre-mira".
fn approvals_by(item: &ApprovalItem) -> String {
    match &voters(item, "approved")[..] {
        [] => approval_count(item),
        voters => format!("{}: {}", approval_count(item), join_names(voters)),
    }
}

/// Returns the text after the state of a request, such as "by sre-mira" after "Approved".
pub(crate) fn outcome(item: &ApprovalItem) -> String {
    match item.state.as_str() {
        "Approved" if item.votes.iter().any(|vote| vote.approver == AUTO_APPROVER) => {
            tr("automatically by policy").into()
        }
        "Approved" => by(&voters(item, "approved")),
        "Rejected" => by(&voters(item, "rejected")),
        "Expired" if item.given == 0 => tr("without approvals").into(),
        "Expired" => tr_format!("with {}", approval_count(item)),
        _ if item.expired => tr("not closed yet").into(),
        _ => approvals_by(item),
    }
}

fn by(voters: &[&str]) -> String {
    match voters {
        [] => tr("by an unknown person").into(),
        _ => tr_format!("by {}", join_names(voters)),
    }
}

/// Shows a countdown such as "Expires in 4:12".
#[component]
pub(crate) fn TimeLeft(at: Option<String>) -> impl IntoView {
    let clock = Clock::current();
    let Some((at, unix)) = at.and_then(|at| Some((at.clone(), parse_time(&at)?))) else {
        return view! { <span class="faint">{tr("Does not expire")}</span> };
    };
    let expires_soon = move || unix - clock.now() < EXPIRES_SOON_SECONDS;
    view! {
        <time
            class="left mono"
            class:short=expires_soon
            datetime=at
            title=move || clock.title(unix)
            role="timer"
        >
            {move || match unix - clock.now() {
                ..=0 => tr("Expired").to_owned(),
                seconds => tr_format!("Expires in {}", format_duration(seconds)),
            }}
        </time>
    }
}

/// Shows one bar per required approval.
#[component]
pub(crate) fn Quorum(given: i32, required: i32) -> impl IntoView {
    let bars = if required <= MAX_QUORUM_BARS { required } else { 0 };
    view! {
        <div class="quorum" aria-hidden="true">
            {(0..bars).map(|bar| view! { <i class:on={bar < given}></i> }).collect_view()}
        </div>
    }
}

/// Marks a waiting fix that has remarks or loses data.
#[cfg(feature = "ssr")]
pub(crate) fn cautions(item: &ApprovalItem) -> Option<AnyView> {
    let texts: Vec<_> = item.cautions().into_iter().map(tr).collect();
    (is_open(item) && !texts.is_empty()).then(|| view! { <p class="warn"><strong>{texts.join(" · ")}</strong></p> })
}

/// Describes the change window, or returns `None` if the policy has none.
pub(crate) fn change_window(item: &ApprovalItem) -> Option<AnyView> {
    let window = item.change_window.as_ref()?;
    Some(match (&window.open, &window.opens_at) {
        (true, _) => tr("Open").into_any(),
        (false, Some(at)) => view! { {tr("Closed, opens in ")} <Until at=at.clone() passed=tr("a moment") /> },
        (false, None) => tr("Never opens: check the policy. The approval will expire.").into_any(),
    })
}
