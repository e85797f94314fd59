//! Remediation plans.

use super::{AGE, AUDIT_EVENTS, CREATED, Column, INCIDENT, KindView, RelatedList};
use crate::{
    components::{
        badge::StateLabel,
        field::{Field, Format, is_true, parse, text},
        plan::plan_panel,
        time::{duration_between, parse_time},
    },
    tr, view,
};
use leptos::prelude::*;
use opsdeck_api::remediation::REMEDIATIONS;
use serde_json::Value;

const STATE: Format = Format::State(|item| StateLabel::plan(&parse(item, "")));

pub(super) static VIEW: KindView = KindView {
    columns: &[
        Column::new("State", "/state", "c-state", STATE),
        Column {
            field: Field::new("Fix", "/name", Format::Custom(title)),
            ..Column::name("Fix").with_detail("/strategy", Format::Text)
        },
        INCIDENT,
        Column::new("Attempt", "/attempt", "c-fact num", Format::Number("")),
        Column::new("Steps", "", "c-fact c-wide num", Format::Custom(steps)),
        Column::new("Duration", "", "c-fact num", Format::Custom(duration)),
        AGE,
    ],
    empty_hint: "Opsdeck proposes a fix if it knows one for an incident. You can also propose one on the page of the incident.",
    badges: &[Field::new("", "/state", STATE)],
    summary: |item| match (text(item, "/result"), text(item, "/state")) {
        ("", "Executing") => tr("The fix is running.").to_owned(),
        ("", "Verifying") => tr("All steps have run. The operator checks whether they helped.").to_owned(),
        ("", "WaitingApproval") => tr("The fix waits for approval.").to_owned(),
        ("", "" | "Pending") => tr("The fix has not started.").to_owned(),
        ("", _) => tr("The fix has finished. No result was recorded.").to_owned(),
        (result, _) => result.to_owned(),
    },
    body: |item| plan_panel(parse(item, ""), None),
    facts: &[
        Field::new("Incident", "/issueRef", Format::Issue),
        Field::new("Attempt", "/attempt", Format::Number("")),
        Field::new("Steps", "", Format::Custom(steps)),
        CREATED,
        Field::new("Started", "/startedAt", Format::DateTime),
        Field::new("Finished", "/completedAt", Format::DateTime),
    ],
    related: &[
        RelatedList::of_incident("Approvals for the incident", "/approvals"),
        RelatedList::of_incident("AI insights for the incident", "/insights"),
        AUDIT_EVENTS,
    ],
    ..KindView::new(&REMEDIATIONS, "fix", "fixes")
};

/// Only the fixes of Opsdeck have a title.
fn title(item: &Value) -> Option<AnyView> {
    let title = item["title"].as_str().unwrap_or(text(item, "/name"));
    Some(title.to_owned().into_any())
}

/// Agentic plans have no list of actions, only a count of the steps taken.
fn steps(item: &Value) -> Option<AnyView> {
    if is_true(item, "/agenticMode") {
        let count = Field::new("", "/agenticStepCount", Format::Number("")).view(item);
        return Some(view! { {count} <span class="faint">{tr(" agentic")}</span> });
    }
    Field::new("", "/actions", Format::Count).view(item)
}

fn duration(item: &Value) -> Option<AnyView> {
    let time = |pointer| parse_time(text(item, pointer));
    Some(match (time("/startedAt"), time("/completedAt")) {
        (Some(start), Some(end)) => duration_between(start, end),
        (Some(_), None) => view! { <span class="faint">{tr("running")}</span> },
        _ => view! { <span class="faint">{tr("not started")}</span> },
    })
}
