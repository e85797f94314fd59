//! The contexts of `opsdeck diagnose --web`, which are members without a registration.

use super::{incident_list, warning};
use crate::{
    Session,
    components::details::cluster_name::lists_contexts,
    components::{details::panel::panel, text::format::plural},
    tr, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    List,
    fleet::{FleetCluster, FleetIncident},
};

pub(super) fn are_listed() -> bool {
    expect_context::<RwSignal<Session>>()
        .with_untracked(|session| session.as_ref().is_ok_and(|user| lists_contexts(&user.server.source)))
}

pub(super) fn page(clusters: &[FleetCluster], groups: Option<AnyView>, incidents: List<FleetIncident>) -> AnyView {
    let contexts = || clusters.iter().filter(|cluster| !cluster.local);
    let stale = contexts().filter(|context| context.stale_since.is_some());
    view! {
        {stale.filter_map(warning).collect_view()}
        {groups}
        {incident_list(incidents)}
        {panel(tr("Contexts"), "", view! { <ul class="body related">{contexts().map(item).collect_view()}</ul> })}
    }
}

fn item(context: &FleetCluster) -> AnyView {
    let name = match context.url.clone() {
        Some(url) => view! { <a class="go" href=url>{context.name.clone()}</a> },
        None => view! { <span>{context.name.clone()}</span> },
    };
    let state = match context.stale_since {
        Some(_) => view! { <span class="warn">{tr("Stale")}</span> },
        None => view! {
            <span class="dim">
                {plural(context.open_incidents as u64, "incident", "incidents")}
                {context.incomplete.then(|| tr(", not everything was checked"))}
            </span>
        },
    };
    view! { <li>{name} " " {state}</li> }
}
