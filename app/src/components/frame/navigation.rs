//! The links to all pages, with counts.

use crate::{
    components::{
        data::resource::use_count,
        text::{format::format_count, icon::Icon, link::href},
    },
    tr, view,
};
use leptos::prelude::*;
use leptos_router::hooks::use_location;
use opsdeck_api::{
    Query,
    approval::{APPROVALS, waiting},
    audit::AUDIT_EVENTS,
    cluster::CLUSTERS,
    incident::{INCIDENTS, counted, unresolved},
    insight::INSIGHTS,
    instance::INSTANCES,
    kinds::KindInfo,
    postmortem::POSTMORTEMS,
    remediation::REMEDIATIONS,
    runbook::RUNBOOKS,
    slo::SLOS,
};

/// The path, the icon and the label of a page.
type PageLink = (&'static str, Icon, &'static str);

/// Renders the links to all pages. The most important ones show counts. Updates the number of
/// pending approvals. `kinds_in_use` are the kinds whose pages have content.
pub(super) fn nav_items(pending_approvals: ArcRwSignal<u64>, kinds_in_use: &[String]) -> AnyView {
    let count_path = |query: Query, path: &str| query.with("pageSize", "1").on(path);
    let open_incidents = use_count(move || count_path(counted(), INCIDENTS.list));
    let pending = use_count(move || count_path(waiting().with("approvable", "true"), APPROVALS.list));
    let open_incidents = open_incidents.view_or_empty(|count| count_badge(count, tr("unresolved"), ""));
    let pending = pending.view_or_empty(move |count| {
        pending_approvals.set(count);
        count_badge(count, tr("pending"), "needs")
    });
    let page = |kind: &String| match kind.as_str() {
        "ChaosExperiment" => Some("/drills"),
        _ => KindInfo::find(kind).map(|kind| kind.page),
    };
    let in_use: Vec<_> = kinds_in_use.iter().filter_map(page).collect();
    view! {
        <ul class="now">
            {nav_item(("/", Icon::Home, tr("Overview")), None, true)}
            {nav_item(kind_link(&INCIDENTS, Icon::Alert), Some(open_incidents), true)}
            {nav_item(kind_link(&APPROVALS, Icon::Stamp), Some(pending), true)}
        </ul>
        <div class="groups">{nav_groups(&in_use)}</div>
        // Phones have no room for the groups.
        <details class="menu others" name="pages">
            <summary>
                {Icon::Dots.view()}
                <span>{tr("More")}</span>
            </summary>
            <div class="fold">{nav_groups(&in_use)}</div>
        </details>
    }
}

pub(super) fn clusters_only() -> AnyView {
    view! { <ul class="now">{nav_item(kind_link(&CLUSTERS, Icon::Cubes), None, true)}</ul> }
}

fn kind_link(kind: &KindInfo, icon: Icon) -> PageLink {
    (kind.page, icon, tr(kind.label))
}

/// Returns the pages that the navigation shows only if they have content.
pub(crate) fn other_pages() -> [PageLink; 7] {
    [
        kind_link(&RUNBOOKS, Icon::Book),
        ("/policies", Icon::Shield, tr("Policies")),
        kind_link(&INSTANCES, Icon::Server),
        kind_link(&INSIGHTS, Icon::Spark),
        kind_link(&SLOS, Icon::Target),
        ("/drills", Icon::Flask, tr("Drills")),
        kind_link(&CLUSTERS, Icon::Cubes),
    ]
}

/// The links to pages without content are hidden, so that the search dialog still finds them.
fn nav_groups(in_use: &[&str]) -> AnyView {
    let work = [
        ("/workloads", Icon::Cubes, tr("Workloads")),
        ("/changes", Icon::Clock, tr("Changes")),
        kind_link(&REMEDIATIONS, Icon::Tool),
        ("/silences", Icon::Ban, tr("Silences")),
        kind_link(&POSTMORTEMS, Icon::Page),
    ];
    let installation = [
        ("/analytics", Icon::Chart, tr("Analytics")),
        kind_link(&AUDIT_EVENTS, Icon::List),
        ("/settings", Icon::Sliders, tr("Settings")),
    ];
    let always = |link| nav_item(link, None, true);
    let others = other_pages().map(|link| nav_item(link, None, in_use.contains(&link.0)));
    view! {
        <ul>{work.into_iter().map(always).chain(others).collect_view()}</ul>
        <ul>{installation.into_iter().map(always).collect_view()}</ul>
    }
}

fn nav_item((path, icon, label): PageLink, count: Option<AnyView>, is_shown: bool) -> AnyView {
    let pathname = use_location().pathname;
    let target = href(path);
    let is_current = {
        let target = target.clone();
        move || {
            pathname.with(|current| match current.strip_prefix(target.trim_end_matches('/')) {
                Some(rest) if path == "/" => matches!(rest, "" | "/"),
                Some(rest) => rest.is_empty() || rest.starts_with('/'),
                None => false,
            })
        }
    };
    let target = if path == INCIDENTS.page {
        unresolved().on(&target)
    } else if path == APPROVALS.page {
        waiting().on(&target)
    } else {
        target
    };
    view! {
        <li hidden=!is_shown>
            <a href=target aria-current=move || is_current().then_some("page")>
                {icon.view()}
                <span>{label}</span>
                {count}
            </a>
        </li>
    }
}

/// Renders a count, or nothing if it is zero. `label` is for screen readers.
fn count_badge(count: u64, label: &'static str, class: &'static str) -> AnyView {
    match count {
        0 => ().into_any(),
        count => view! {
            <span class=format!("count {class}")>
                {format_count(count)} <span class="vh">" " {label}</span>
            </span>
        },
    }
}
