//! The list of incidents. The page of one incident is `pages/incident.rs`.

use super::{Cell, HiddenFlag, KindView, StateTab, convert};
use crate::{
    components::{
        details::{
            badge::{StateLabel, Tone},
            field::{faint, non_empty, plain},
        },
        installation::diagnosis::{no_cluster_notice, origin},
        text::{
            format::{person_name, plural, short_description},
            icon::Icon,
            time::{Ago, Until, parse_time, short_time_view},
            title::headline,
        },
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    diagnosis::Origin,
    incident::{INCIDENTS, IncidentItem, Stage, UNRESOLVED},
};

pub(crate) static VIEW: KindView = KindView {
    row: |item, _| convert(item).map(row),
    default_sort: "need",
    default_order: "Most urgent first",
    hidden_flags: &[
        HiddenFlag {
            name: "snoozed",
            singular: "snoozed",
            plural: "snoozed",
            shown_by: &[],
        },
        HiddenFlag {
            name: "chaos",
            singular: "chaos experiment",
            plural: "chaos experiments",
            shown_by: &[],
        },
    ],
    state_tabs: &[
        StateTab::new("Unresolved", &UNRESOLVED, "No unresolved incidents."),
        StateTab::new("Resolved", &["Resolved", "Failed"], "No resolved incidents."),
        StateTab::ALL,
    ],
    state_shortcuts: &[("Automation stopped", &["Contained", "Escalated", "Failed"])],
    main_filters: &["Severity", "Namespace"],
    action: crate::pages::declare::link,
    above: Some(above),
    has_bulk_actions: true,
    empty_hint: "The overview tells what is checked, and what is not.",
    ..KindView::new(&INCIDENTS, "incident", "incidents")
};

fn above() -> AnyView {
    let notice = || no_cluster_notice("notice bad", tr("No cluster is connected. Nothing is watched."));
    (origin() == Origin::None).then(notice).into_any()
}

fn row(item: IncidentItem) -> Vec<Cell> {
    let risk = Cell::number("Risk", "shownRisk", item.risk_score.into());
    let attempts = view! { {item.remediation_attempts} <span class="faint">{format!("/{}", item.max_remediation_attempts)}</span> };
    let shared = (item.shared.is_some()).then(|| view! { <span class="tag">{tr("Shared")}</span> });
    let title = Cell::link("Incident", plain(&headline(&item))).sort("shownTitle");
    let team = owner(&item).map_or_else(|| faint(tr("No owner")), IntoAny::into_any);
    vec![
        Cell::severity("severity", &item.severity),
        title.class("c-name c-brief").tag(shared).detail(identity(&item)),
        Cell::new("Owner, namespace", "shownOwner", "c-owner c-wide", Some(team)).detail(plain(&place(&item))),
        Cell::state("shownState", state(&item)).detail(response(&item)),
        risk.class("c-risk num").only_if(is_rated(&item)),
        Cell::new("Attempts", "shownAttempts", "c-tries num", Some(attempts)).only_if(is_rated(&item)),
        Cell::since("Age", "shownStart", &item.status.began_at),
    ]
}

/// The risk of Opsdeck's own incidents only repeats their severity.
pub(crate) fn is_rated(item: &IncidentItem) -> bool {
    item.cause.is_empty()
}

pub(super) fn owner(item: &IncidentItem) -> Option<String> {
    match item.shared.as_ref().map(|it| it.owners.as_slice()) {
        None | Some([]) => item.owner.clone(),
        Some([owner]) => Some(owner.clone()),
        Some(owners) => Some(plural(owners.len() as u64, "team", "teams")),
    }
}

/// Returns the affected namespaces, or the kind of an object that has none.
pub(crate) fn place(item: &IncidentItem) -> String {
    let namespaces = item
        .shared
        .as_ref()
        .map(|it| it.namespaces.join(", "))
        .unwrap_or_default();
    let place = non_empty(&namespaces).or(non_empty(&item.resource.namespace));
    place.unwrap_or(&item.resource.kind).to_owned()
}

/// A fix that waits or runs is more important than the silence.
fn is_only_silenced(item: &IncidentItem) -> bool {
    item.silenced.is_some() && item.status.stage == Stage::Broken
}

pub(crate) fn state(item: &IncidentItem) -> StateLabel {
    if is_only_silenced(item) {
        return StateLabel::new(Tone::Neutral, Icon::Ban, "Silenced");
    }
    StateLabel::incident_status(&item.status, &item.state)
}

/// Tells who takes care of an incident, or that nobody does.
fn response(item: &IncidentItem) -> Option<AnyView> {
    if is_only_silenced(item) {
        let end = parse_time(item.silenced.as_ref()?.until.as_ref()?)?;
        return Some(view! { {tr("Until ")} {short_time_view(end)} });
    }
    let known = acknowledgement(item);
    // Only the incidents that Opsdeck stores have a record of their pages.
    if known.is_some() || item.acknowledged.is_some() || !item.is_open() || is_rated(item) || item.is_share() {
        return known;
    }
    match item.paged.as_ref().and_then(|paged| paged.times.last()) {
        Some(at) => Some(
            view! { <span class="urgent-note">{tr("Paged")} " " <Ago at=at.clone() /> {tr(", not acknowledged")}</span> },
        ),
        None => plain(tr("Not paged")),
    }
}

/// Shows the cause of an incident. The operator's incidents have a description instead, and need
/// their number and their name to be told apart.
fn identity(item: &IncidentItem) -> Option<AnyView> {
    let number = item.number().unwrap_or_default();
    let text = match summary(item) {
        _ if is_rated(item) => {
            let parts = [number.as_str(), &item.name, short_description(&item.description)];
            Vec::from_iter(parts.into_iter().filter_map(non_empty)).join(" · ")
        }
        // The cause is in the present tense.
        cause if cause.is_empty() || item.status.ended_at.is_some() => number,
        cause => cause.to_owned(),
    };
    let is_quote = item.shared.as_ref().is_some_and(|it| it.error == text);
    Some(view! {
        {item.chaos_induced.then(|| view! { <span class="tag">{tr("chaos experiment")}</span> " " })}
        <span class:mono=is_quote title=text.clone()>{text.clone()}</span>
    })
}

/// Returns the error that the workloads of a shared incident have, or else the cause.
pub(crate) fn summary(item: &IncidentItem) -> &str {
    let error = item.shared.as_ref().and_then(|it| non_empty(&it.error));
    error.unwrap_or(&item.cause_summary)
}

/// Tells who takes care of an incident.
pub(crate) fn acknowledgement(item: &IncidentItem) -> Option<AnyView> {
    if item.silenced.is_some() {
        return plain(tr("Silenced"));
    }
    if let Some(snoozed) = &item.snoozed {
        return Some(view! { {tr("Snoozed for ")} <Until at=snoozed.until.clone() passed=tr("no longer") /> });
    }
    if let Some(assigned) = &item.assigned {
        return plain(&tr_format!("Assigned to {}", assigned.to));
    }
    let by = person_name(&item.acknowledged.as_ref()?.by);
    (!by.is_empty()).then(|| tr_format!("Acknowledged by {}", if item.is_share() { tr(by) } else { by }).into_any())
}
