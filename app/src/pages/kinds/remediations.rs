//! The list of fixes. The page of one fix is `pages/approval.rs`.

use super::{Cell, HiddenFlag, KindView, WIDE_NUMBER, convert, incident};
use crate::{
    components::{
        details::{
            badge::StateLabel,
            field::{faint, number, plain},
        },
        text::time::{duration_between, parse_time},
    },
    tr, view,
};
use leptos::prelude::*;
use opsdeck_api::remediation::{REMEDIATIONS, RemediationItem};

pub(super) static VIEW: KindView = KindView {
    row: |item, _| convert(item).map(row),
    // The page Approvals lists these.
    hidden_flags: &[HiddenFlag {
        name: "waiting",
        singular: "waiting for approval",
        plural: "waiting for approval",
        shown_by: &["stage", "state"],
    }],
    // The navigation has Runbooks only once one exists.
    action: super::runbooks::new_link,
    empty_text: Some("No fix has run yet."),
    empty_hint: "Opsdeck proposes a fix when it finds one for an incident. You can also propose a fix on the incident's page.",
    ..KindView::new(&REMEDIATIONS, "fix", "fixes")
};

fn row(item: RemediationItem) -> Vec<Cell> {
    let (namespace, name) = item.incident();
    let incident = incident(namespace, name, item.issue_title.as_deref());
    // Agentic plans have no list of actions, only a count of the steps taken.
    let steps = match item.agentic_mode {
        true => view! { {item.agentic_step_count} <span class="faint">{tr(" agentic")}</span> },
        false => number(item.actions.len() as f64, ""),
    };
    let duration = match [&item.started_at, &item.completed_at].map(|at| parse_time(at.as_ref()?)) {
        [Some(start), Some(end)] => duration_between(start, end),
        [Some(_), None] => faint(tr("running")),
        _ => faint(tr("not started")),
    };
    vec![
        Cell::state("shownState", StateLabel::plan(&item)),
        Cell::link("Fix", plain(item.title.as_deref().unwrap_or(&item.name)))
            .sort("shownTitle")
            .detail(plain(&item.strategy)),
        Cell::new("Incident", "shownIncident", "c-for c-wide", incident),
        Cell::number("Attempt", "attempt", item.attempt.into()),
        Cell::new("Steps", "", WIDE_NUMBER, Some(steps)),
        Cell::new("Duration", "", "c-fact num", Some(duration)),
        Cell::age(&item.creation_timestamp),
    ]
}
