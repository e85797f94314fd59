//! The list of incidents. The page of one incident is `pages/incident.rs`.

use super::{AGE, Column, HiddenFlag, KindView, RESOURCE};
use crate::{
    components::{
        badge::StateLabel,
        field::{Format, count, is_true, parse, text},
        format::{person_name, short_description},
        incident_summary::headline,
        search::Search,
        time::Until,
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::incident::{INCIDENTS, IncidentItem, UNRESOLVED};
use serde_json::Value;

pub(crate) static VIEW: KindView = KindView {
    columns: &[
        Column::new("Severity", "/severity", "c-sev", Format::Severity),
        Column {
            is_link: true,
            ..Column::new("Incident", "/name", "c-name", Format::Custom(title))
        }
        .with_detail("", Format::Custom(identity)),
        RESOURCE,
        Column::new(
            "State",
            "/state",
            "c-state",
            Format::State(|item| StateLabel::incident(text(item, "/state"))),
        )
        .with_detail("", Format::Custom(acknowledgement)),
        Column::new("Risk", "/riskScore", "c-risk num", Format::Number("")),
        Column::new(
            "Attempts",
            "/remediationAttempts",
            "c-tries num",
            Format::Custom(attempts),
        ),
        AGE,
    ],
    default_sort: "need",
    default_order: "Most urgent first",
    hidden_flags: &[
        HiddenFlag {
            name: "snoozed",
            singular: "snoozed",
            plural: "snoozed",
        },
        HiddenFlag {
            name: "chaos",
            singular: "chaos experiment",
            plural: "chaos experiments",
        },
    ],
    state_shortcuts: &[
        ("Unresolved", &UNRESOLVED),
        ("Needs a person", &["Contained", "Escalated", "Failed"]),
    ],
    above: Some(phone_search),
    has_bulk_actions: true,
    empty_hint: "New incidents appear here as soon as they are detected.",
    ..KindView::new(&INCIDENTS, "incident", "incidents")
};

/// Phones have no search field in the top bar.
fn phone_search() -> AnyView {
    view! { <div class="search-phone"><Search id="list-search" /></div> }
}

fn title(item: &Value) -> Option<AnyView> {
    Some(headline(&parse(item, "")).into_any())
}

/// Shows the name and the number of an incident, and its description if the title is another text.
fn identity(item: &Value) -> Option<AnyView> {
    let number = parse::<IncidentItem>(item, "").number();
    let description = text(item, "/description");
    let is_experiment = is_true(item, "/chaosInduced");
    Some(view! {
        {is_experiment.then(|| view! { <span class="tag">{tr("chaos experiment")}</span> " " })}
        {number.map(|number| number + " · ")}
        <span class="mono">{text(item, "/name").to_owned()}</span>
        " "
        {text(item, "/cause")
            .is_empty()
            .then(|| view! { <span title=description.to_owned()>{short_description(description).to_owned()}</span> })}
    })
}

fn acknowledgement(item: &Value) -> Option<AnyView> {
    let until = text(item, "/snoozed/until");
    if !until.is_empty() {
        return Some(view! { {tr("Snoozed for ")} <Until at=until passed=tr("no longer") /> });
    }
    let assignee = text(item, "/assigned/to");
    if !assignee.is_empty() {
        return Some(tr_format!("Assigned to {}", assignee).into_any());
    }
    let by = person_name(text(item, "/acknowledged/by"));
    (!by.is_empty()).then(|| tr_format!("Acknowledged by {}", by).into_any())
}

fn attempts(item: &Value) -> Option<AnyView> {
    let max = count(item, "/maxRemediationAttempts");
    Some(view! { {count(item, "/remediationAttempts")} <span class="faint">{format!("/{max}")}</span> })
}
