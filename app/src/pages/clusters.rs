//! The page with the incidents of all clusters.

mod contexts;

use crate::{
    base::{
        access::limit,
        client::{Api, ApiError},
    },
    components::{
        data::{
            notice::EmptyNotice,
            resource::{POLL_INTERVAL, use_api_with},
        },
        details::{
            badge::{Severity, State, StateLabel},
            panel::panel,
        },
        lists::{
            filter::{ChoiceFilter, TextFilter, filter_control, with_split_names},
            pager::Pager,
        },
        text::{
            format::{plural, resource_label, signal_label},
            link::{href, object_href, use_query},
            time::{Ago, DateTime},
            title::translate_title,
        },
    },
    pages::{kinds::clusters::VIEW, list::table},
    tr, tr_format, view,
};
use leptos::prelude::*;
use leptos_meta::Title;
use opsdeck_api::{
    List, Query, Role,
    cluster::{ClusterItem, CorrelationItem},
    fleet::{FleetCluster, FleetGroup, FleetIncident, FleetStatus, GROUP_PREFIX},
    kinds::{Choice, SEVERITY},
};
use serde_json::json;

const PATH: &str = "/clusters";
const STAGES: &[Choice] = &[
    ("Broken", "Broken"),
    ("FixReady", "Fix ready"),
    ("Applying", "Applying"),
    ("Recovering", "Recovering"),
];
/// Keeps the list of incidents near the top. Each row links to its group.
const MAX_GROUPS: usize = 5;

type Data = (FleetStatus, List<FleetIncident>, Vec<ClusterItem>, Vec<CorrelationItem>);

pub(crate) fn clusters() -> AnyView {
    let title = view! { <Title text=tr("Clusters") /> <div class="title"><h1>{tr("Clusters")}</h1></div> };
    if limit(Role::Viewer).is_some() {
        return view! { {title} <p class="notice">{tr("Only people with a role for the whole cluster see other clusters.")}</p> };
    }
    let query = use_query();
    let path = move || {
        with_split_names(&query.get())
            .and("pageSize", "50")
            .on("/fleet/incidents")
    };
    let data = use_api_with(path, |api, path, _| load(api, path)).reload_every(POLL_INTERVAL);
    view! {
        {title}
        <div class="stack">
            <div class="chips" role="group" aria-label=tr("Filters")>
                <TextFilter path=PATH name="cluster" label="Cluster" hint="Exact value" />
                {filter_control(PATH, &SEVERITY)}
                <ChoiceFilter path=PATH name="stage" label="State" choices=STAGES />
                <TextFilter path=PATH name="namespace" label="Namespace" hint="Exact value" />
                {move || (!query.get().is_empty()).then(|| view! { <a class="go" href=href(PATH)>{tr("Clear the filters")}</a> })}
            </div>
            <div class="stack">{data.view_or_error(tr("the clusters"), page)}</div>
        </div>
    }
}

async fn load(api: Api, incidents: String) -> Result<Data, ApiError> {
    let registered: List<_> = api.get("/federation/clusters?sort=name").await?;
    let correlations: List<_> = api.get("/federation/correlations").await?;
    Ok((
        api.spec("/fleet").await?,
        api.get(&incidents).await?,
        registered.items,
        correlations.items,
    ))
}

fn page((status, incidents, registered, mut correlations): Data) -> AnyView {
    correlations.retain(|item| !item.correlation_id.starts_with(GROUP_PREFIX));
    let groups = status.groups.iter().take(MAX_GROUPS).map(group);
    let groups: Vec<_> = groups.chain(correlations.iter().map(correlation)).collect();
    let groups = (!groups.is_empty()).then(|| {
        panel(
            tr("Incidents on several clusters"),
            "",
            view! { <ul class="body related">{groups}</ul> },
        )
    });
    if contexts::are_listed() {
        return contexts::page(&status.clusters, groups, incidents);
    }
    let members: Vec<_> = status.clusters.iter().filter(|cluster| !cluster.local).collect();
    let unwatched = (registered.iter().map(|item| item.name.as_str()))
        .filter(|name| members.iter().all(|member| member.name != *name));
    let unwatched = Some(unwatched.collect::<Vec<_>>().join(", ")).filter(|names| !names.is_empty());
    view! {
        {members.iter().filter_map(|member| warning(member)).collect_view()}
        {unwatched.map(|names| view! { <p class="dim">{tr_format!("This server does not read the incidents of {}.", names)}</p> })}
        {groups}
        {incident_list(incidents)}
        {registrations(registered)}
    }
}

fn warning(member: &FleetCluster) -> Option<AnyView> {
    let text = match member.stale_since.clone() {
        Some(since) => {
            view! { {tr("stale since ")} <DateTime at=since /> ". " {member.problem.clone().map(String::from)} }
        }
        None if member.incomplete => {
            tr("some incidents are left out, because they are too many or invalid.").into_any()
        }
        None => return None,
    };
    Some(view! { <div class="notice bad"><p><b>{member.name.clone()}</b> ": " {text}</p></div> })
}

fn filtered(name: &str, value: &str) -> String {
    href(&Query::default().with(name, value).on(PATH))
}

fn group(group: &FleetGroup) -> AnyView {
    view! {
        <li>
            <Severity severity=group.severity.clone() /> " "
            <a class="go" href=filtered("group", &group.id)>{headline(&group.first)}</a> " "
            <span class="dim">{group.clusters.join(", ")}</span>
        </li>
    }
}

/// Shows a correlation of the ChatCLI operator.
fn correlation(item: &CorrelationItem) -> AnyView {
    let mut details = tr_format!(
        "{} on {} clusters",
        signal_label(&item.signal_type),
        item.correlated_clusters
    );
    details.extend(item.elevated.then(|| tr(", severity raised")));
    details.extend(item.cascade.then(|| tr(", started on staging")));
    view! {
        <li>
            <Severity severity=item.severity.clone() /> {format!(" {details}: ")}
            <a class="go mono" href=object_href("/incidents", &item.namespace, &item.issue)>{item.issue.clone()}</a>
        </li>
    }
}

fn incident_list(list: List<FleetIncident>) -> AnyView {
    let (meta, shown) = (list.metadata, list.items.len());
    if meta.total_count == 0 {
        return panel(
            tr("Incidents"),
            "",
            view! { <p class="body dim">{tr("No known open incident matches.")}</p> },
        );
    }
    let columns = [tr("Severity"), tr("Incident"), tr("Cluster"), tr("State"), tr("Began")];
    let rows = view! {
        <table class="rows">
            <caption class="vh">{tr("Incidents")}</caption>
            <thead><tr>{columns.into_iter().map(|label| view! { <th scope="col" class:num={label == tr("Began")}>{label}</th> }).collect_view()}</tr></thead>
            <tbody>{list.items.into_iter().map(row).collect_view()}</tbody>
        </table>
    };
    view! {
        {panel(tr("Incidents"), &plural(meta.total_count, "incident", "incidents"), rows)}
        <Pager path=PATH meta=meta shown=shown />
    }
}

fn headline(item: &FleetIncident) -> String {
    match item.description.trim() {
        "" => item.name.clone(),
        description => translate_title(description),
    }
}

fn row(item: FleetIncident) -> AnyView {
    let local = item
        .local
        .then(|| object_href("/incidents", &item.namespace, &item.name));
    let title = match local.or(item.url.clone()) {
        Some(url) => view! { <a href=url>{headline(&item)}</a> },
        None => view! { <span class="clip">{headline(&item)}</span> },
    };
    let elsewhere = item.failed_elsewhere.first().map(|failure| {
        view! { <p class="warn">{tr_format!("Already failed in {}", failure.cluster)} ": " {failure.change.clone()}</p> }
    });
    let group = (item.group).map(|id| view! { " · " <a class="go" href=filtered("group", &id)>{tr("and others")}</a> });
    let stage = match item.stale_since {
        Some(_) => view! { <span class="warn">{tr("Stale")}</span> },
        None => view! { <State label=StateLabel::incident(item.stage, "") /> },
    };
    let of_cluster = filtered("cluster", &item.cluster);
    let cluster = match item.cluster.as_str() {
        "Sample data" => tr("Sample data").to_owned(),
        name => name.to_owned(),
    };
    view! {
        <tr>
            <td class="c-sev"><Severity severity=item.severity /></td>
            <td class="c-name">{title} <p class="dim">{resource_label(&item.resource)}</p> {elsewhere}</td>
            <td class="c-res"><a class="go" href=of_cluster>{cluster}</a> {group}</td>
            <td class="c-state">{stage}</td>
            <td class="c-age num dim"><Ago at=item.began_at /></td>
        </tr>
    }
}

fn registrations(registered: Vec<ClusterItem>) -> AnyView {
    let items = registered.into_iter().map(|item| json!(item));
    let body = match items.len() {
        0 => view! { <EmptyNotice why=tr("No other cluster is registered.")>{tr(VIEW.empty_hint)}</EmptyNotice> },
        _ => table(&VIEW, items.collect(), tr("Registered clusters")),
    };
    panel(tr("Registered clusters"), "", body)
}
