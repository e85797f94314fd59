//! Steps of a remediation from detection to verification, with the current one marked.

use super::{ApprovalDetails, CHAOS_SAFETY};
use crate::{
    components::{
        details::badge::StateLabel,
        fixes::approval::is_open,
        text::{
            format::plural,
            time::{Clock, parse_time, time_view},
        },
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::approval::ApprovalItem;

/// Label, time and CSS class: `done`, `now`, `stopped`, `failed`, or empty.
type ProgressStep<'a> = (String, Option<&'a str>, &'static str);

pub(super) fn progress(details: &ApprovalDetails) -> AnyView {
    let approval = &details.approval;
    let incident = details.incident.as_ref();
    let detected = incident.map(|incident| incident.status.began_at.as_str());
    let insight = details.insight.as_ref();
    let analyzed = insight.and_then(|insight| insight.generated_at.as_deref());
    let [run, verify] = execution(details);
    let analysis = [
        (tr("Detected").to_owned(), detected, "done"),
        (tr("Analyzed").to_owned(), analyzed, "done"),
    ];
    // A chaos experiment has no incident.
    let analysis = (approval.policy.as_deref() != Some(CHAOS_SAFETY)).then_some(analysis);
    let steps = [
        (
            tr("Proposed").to_owned(),
            Some(approval.creation_timestamp.as_str()),
            "done",
        ),
        decision(approval),
        run,
        verify,
    ];
    let steps = analysis.into_iter().flatten().chain(steps);
    view! { <ol class="track">{steps.map(step).collect_view()}</ol> }
}

fn step((label, at, class): ProgressStep) -> AnyView {
    let clock = Clock::current();
    let at = at.and_then(parse_time);
    view! {
        <li class=class aria-current=(class == "now").then_some("step")>
            {label} " "
            {at.map(|at| time_view(at, move || clock.time_of_day(at)))}
        </li>
    }
}

fn decision(approval: &ApprovalItem) -> ProgressStep<'_> {
    let label = match approval.state.as_str() {
        "Expired" if approval.withdrawn => tr("Withdrawn").to_owned(),
        state @ ("Approved" | "Rejected" | "Expired") => tr(state).to_owned(),
        _ if approval.expired => tr("Expired").to_owned(),
        _ if approval.missing <= 0 => tr("Waiting for change window").to_owned(),
        _ => tr_format!(
            "Waiting for {}",
            plural(approval.missing as u64, "approval", "approvals")
        ),
    };
    let class = match approval.state.as_str() {
        _ if is_open(approval) => "now",
        "Approved" => "done",
        _ => "stopped",
    };
    (label, approval.decided_at.as_deref(), class)
}

fn execution(details: &ApprovalDetails) -> [ProgressStep<'_>; 2] {
    let plan = details.plan.as_ref().map(|plan| &plan.item);
    let started = plan.and_then(|plan| plan.started_at.as_deref());
    let completed = plan.and_then(|plan| plan.completed_at.as_deref());
    let state = plan.map_or("", |plan| plan.state.as_str());
    let (run, result, class) = match state {
        "Executing" => ("now", tr("Verify").to_owned(), ""),
        "Verifying" => ("done", tr("Verify").to_owned(), "now"),
        "Completed" => ("done", tr("Verified").to_owned(), "done"),
        _ => match plan.filter(|_| started.is_some()) {
            Some(plan) => ("done", StateLabel::plan(plan).text().to_owned(), "failed"),
            None => ("", tr("Verify").to_owned(), ""),
        },
    };
    [(tr("Run").to_owned(), started, run), (result, completed, class)]
}
