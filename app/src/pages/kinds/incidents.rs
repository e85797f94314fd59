//! The list of incidents. The page of one incident is `pages/incident.rs`.

use super::{Cell, HiddenFlag, KindView, convert};
use crate::{
    components::{
        details::{
            badge::StateLabel,
            field::{non_empty, plain},
        },
        installation::{
            channels::type_label,
            diagnosis::{no_cluster_notice, origin},
        },
        lists::search::Search,
        text::{
            format::{person_name, short_description},
            time::{Ago, Until},
            title::headline,
        },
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
    state_tabs: &[
        ("Unresolved", &UNRESOLVED),
        ("Resolved", &["Resolved", "Failed"]),
        ("All", &[]),
    ],
    state_shortcuts: &[("Automation stopped", &["Contained", "Escalated", "Failed"])],
    main_filters: &["Severity", "Namespace", "Time"],
    above: Some(above),
    has_bulk_actions: true,
    empty_hint: "The overview tells what is checked, and what is not.",
    ..KindView::new(&INCIDENTS, "incident", "incidents")
};

fn above() -> AnyView {
    let notice = || no_cluster_notice("notice bad", tr("No cluster is connected. Nothing is watched."));
    view! {
        {(origin() == Origin::None).then(notice)}
        {crate::pages::declare::link()}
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
        resource(&item),
        Cell::new("Paged", "", "c-fact c-wide", paged(&item)).only_if(item.paged.is_some()),
        Cell::new("Owner", "", "c-owner c-wide", item.owner.as_deref().and_then(plain)).only_if(item.owner.is_some()),
        Cell::state("state", StateLabel::incident_status(&item.status, &item.state)).detail(acknowledgement(&item)),
        risk.class("c-risk num").only_if(is_rated),
        Cell::new("Attempts", "remediationAttempts", "c-tries num", Some(attempts)).only_if(is_rated),
        Cell::since("Age", "detectedAt", &item.status.began_at),
    ]
}

fn resource(item: &IncidentItem) -> Cell {
    let Some(shared) = item.shared.as_ref().filter(|_| item.resource.is_group()) else {
        return Cell::resource(&item.resource);
    };
    let more = shared.count.saturating_sub(shared.workloads.len());
    let more = (more > 0).then(|| tr_format!("{} more", more).into_any());
    Cell::new("Resource", "resource", "c-res", plain(&shared.workloads.join(", "))).detail(more)
}

fn paged(item: &IncidentItem) -> Option<AnyView> {
    let paged = item.paged.as_ref()?;
    Some(view! { <Ago at=paged.times.last()?.clone() /> " · " {type_label(&paged.kind).to_owned()} })
}

/// Shows the number of an incident and its cause. The operator's incidents have a description
/// instead, and need their name to be told apart.
fn identity(item: &IncidentItem) -> Option<AnyView> {
    let number = item.number();
    let (name, detail) = match item.cause.as_str() {
        "" => (Some(item.name.clone()), item.description.as_str()),
        // The cause is in the present tense.
        _ if item.status.ended_at.is_some() => (None, ""),
        _ => (None, summary(item)),
    };
    let is_experiment = item.chaos_induced;
    let separator = if name.is_none() && detail.is_empty() {
        ""
    } else {
        " · "
    };
    Some(view! {
        {is_experiment.then(|| view! { <span class="tag">{tr("chaos experiment")}</span> " " })}
        {item.shared.is_some().then(|| view! { <span class="tag">{tr("Shared")}</span> " " })}
        {number.map(|number| number + separator)}
        {name.map(|name| view! { <span class="mono">{name}</span> " " })}
        <span title=detail.to_owned()>{short_description(detail).to_owned()}</span>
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
