//! The list of incidents. The page of one incident is `pages/incident.rs`.

use super::{Cell, HiddenFlag, KindView, convert};
use crate::{
    components::{
        badge::StateLabel,
        diagnosis::{no_cluster_notice, origin},
        field::plain,
        format::{person_name, short_description},
        incident_summary::headline,
        search::Search,
        time::Until,
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    diagnosis::Origin,
    incident::{INCIDENTS, IncidentItem, UNRESOLVED},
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
        },
        HiddenFlag {
            name: "chaos",
            singular: "chaos experiment",
            plural: "chaos experiments",
        },
    ],
    state_shortcuts: &[
        ("Unresolved", &UNRESOLVED),
        ("Automation stopped", &["Contained", "Escalated", "Failed"]),
    ],
    main_filters: &["Unresolved", "Severity", "Namespace", "Time"],
    above: Some(above),
    has_bulk_actions: true,
    empty_hint: "The overview tells what is checked, and what is not.",
    ..KindView::new(&INCIDENTS, "incident", "incidents")
};

fn above() -> AnyView {
    let notice = || no_cluster_notice("notice bad", tr("No cluster is connected. Nothing is watched."));
    view! {
        {(origin() == Origin::None).then(notice)}
        {crate::declare::link()}
        // Phones have no search field in the top bar.
        <div class="search-phone"><Search id="list-search" /></div>
    }
}

fn row(item: IncidentItem) -> Vec<Cell> {
    // The risk of Opsdeck's own incidents only repeats their severity.
    let is_rated = item.cause.is_empty();
    let risk = Cell::number("Risk", "riskScore", item.risk_score.into());
    let attempts = view! { {item.remediation_attempts} <span class="faint">{format!("/{}", item.max_remediation_attempts)}</span> };
    vec![
        Cell::severity("severity", &item.severity),
        Cell::link("Incident", plain(&headline(&item))).detail(identity(&item)),
        Cell::resource(&item.resource),
        Cell::new("Owner", "", "c-owner c-wide", item.owner.as_deref().and_then(plain)).only_if(item.owner.is_some()),
        Cell::state("state", StateLabel::incident(item.status.stage, &item.state)).detail(acknowledgement(&item)),
        risk.class("c-risk num").only_if(is_rated),
        Cell::new("Attempts", "remediationAttempts", "c-tries num", Some(attempts)).only_if(is_rated),
        Cell::since("Age", "detectedAt", &item.status.began_at),
    ]
}

/// Shows the number of an incident and its cause. The operator's incidents have a description
/// instead, and need their name to be told apart.
fn identity(item: &IncidentItem) -> Option<AnyView> {
    let number = item.number();
    let (name, detail) = match item.cause.as_str() {
        "" => (Some(item.name.clone()), item.description.as_str()),
        // The cause is in the present tense.
        _ if item.status.ended_at.is_some() => (None, ""),
        _ => (None, item.cause_summary.as_str()),
    };
    let is_experiment = item.chaos_induced;
    let separator = if name.is_none() && detail.is_empty() {
        ""
    } else {
        " · "
    };
    Some(view! {
        {is_experiment.then(|| view! { <span class="tag">{tr("chaos experiment")}</span> " " })}
        {number.map(|number| number + separator)}
        {name.map(|name| view! { <span class="mono">{name}</span> " " })}
        <span title=detail.to_owned()>{short_description(detail).to_owned()}</span>
    })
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
    (!by.is_empty()).then(|| tr_format!("Acknowledged by {}", by).into_any())
}
