//! The table of workloads, worst first.

use super::PATH;
use crate::{
    components::{
        data::{
            notice::EmptyNotice,
            resource::{POLL_INTERVAL, use_api},
        },
        details::{
            badge::{State, StateLabel},
            health::{gauge, label, pips, reason, workload_label},
        },
        lists::{
            filter::{TextFilter, with_split_names},
            pager::Pager,
            sort::SortHeader,
        },
        text::{
            format::{capitalize, format_count, signal_label},
            link::{href, object_href, use_query, workload_href},
            time::{Age, Ago},
        },
    },
    tr, tr_format, tr_of, view,
};
use leptos::prelude::*;
use leptos_meta::Title;
use opsdeck_api::{
    Query,
    incident::Stage,
    workload::{WorkloadItem, WorkloadList},
};

/// A column: its class, label, sort field and cell. It is left out if no row has a cell.
type Column = (
    &'static str,
    &'static str,
    &'static str,
    fn(&WorkloadItem) -> Option<AnyView>,
);

const FILTERS: [&str; 5] = ["health", "namespace", "kind", "name", "owner"];

const COLUMNS: [Column; 9] = [
    ("w-state", "State", "health", |it| {
        Some(workload_label(it.health, it.replicas))
    }),
    ("w-name", "Workload", "name", name),
    ("w-why", "Why", "", why),
    ("w-failed", "Failed requests", "", failed_requests),
    ("w-ready", "Ready", "", ready),
    ("w-memory", "Memory of the limit", "memory", |it| {
        Some(gauge(it.memory?.percent))
    }),
    ("w-restarts num", "Restarts", "restarts", |it| {
        Some(it.restarts.into_any())
    }),
    ("w-change", "Last change", "", last_change),
    ("w-owner", "Owner", "owner", |it| Some(it.owner.clone()?.into_any())),
];

pub(crate) fn workloads() -> AnyView {
    let query = use_query();
    let path = move || {
        with_partial_name(with_split_names(&query.get()))
            .and("pageSize", "50")
            .and("sort", "health")
            .on(PATH)
    };
    let list = use_api::<WorkloadList>(path).reload_every(POLL_INTERVAL);
    let summary = list.view_or_empty(|WorkloadList { counts, .. }| {
        let [part, all] = [counts.needing_attention(), counts.total()].map(|it| format_count(it as u64));
        (counts.needing_attention() > 0)
            .then(|| tr_format!("{} of {} failing or affected", part, all))
            .into_any()
    });
    let chip = move |value: &str, text: AnyView, count: usize| {
        let query = query.get_untracked();
        let is_on = query.first("health").unwrap_or_default() == value;
        let page = href(&query.with("health", value).without("page").on(PATH));
        view! { <a class="chip" class:on=is_on aria-current=is_on.then_some("true") href=page>{text} " " <b>{format_count(count as u64)}</b></a> }
    };
    let chips = list.view_or_empty(move |WorkloadList { counts, .. }| {
        let each = counts
            .0
            .iter()
            .map(|(health, count)| chip(&format!("{health:?}"), label(*health), *count));
        view! { {chip("", tr_of("workloads", "All").into_any(), counts.total())} {each.collect_view()} }
    });
    view! {
        <Title text=tr("Workloads") />
        <div class="overview">
            <div class="title"><h1>{tr("Workloads")}</h1> <div class="state-now">{summary}</div></div>
            <div class="chips" role="group" aria-label=tr("Filters")>
                {chips}
                <TextFilter path=PATH name="namespace" label="Namespace" hint="Exact value" />
                <TextFilter path=PATH name="kind" label="Kind" hint="Deployment" />
                <TextFilter path=PATH name="name" label="Name" hint="Part of the name" />
                <TextFilter path=PATH name="owner" label="Owner" hint="Exact value" />
            </div>
            {list.view_or_error(tr("the workloads"), table)}
        </div>
    }
}

/// The API compares `name` exactly. A link with several names still does.
fn with_partial_name(query: Query) -> Query {
    let names: Vec<_> = query.all("name").collect();
    let [name] = names[..] else { return query };
    query.clone().without("name").and("search", name.trim())
}

fn table(WorkloadList { metadata, items, .. }: WorkloadList) -> AnyView {
    let shown = items.len();
    if metadata.total_count == 0 {
        let advice = if use_query().with_untracked(|query| FILTERS.iter().any(|name| query.first(name).is_some())) {
            view! { <a class="go" href=href(PATH)>{tr("Clear the filters")}</a> }
        } else {
            tr("Opsdeck knows workloads only while it reads a cluster.").into_any()
        };
        return view! { <EmptyNotice why=tr("No known workload matches.")>{advice}</EmptyNotice> };
    }
    let columns = Vec::from_iter(
        COLUMNS
            .into_iter()
            .filter(|(.., cell)| items.iter().any(|it| cell(it).is_some())),
    );
    let headers = columns.iter().map(|&(class, label, member, _)| match member {
        "" => view! { <th scope="col" class=class>{tr(label)}</th> },
        _ => view! { <SortHeader path=PATH member=member label=tr(label) class=class descending_first=matches!(member, "memory" | "restarts") /> },
    });
    let rows = items.iter().map(|item| {
        let cells = columns
            .iter()
            .map(|&(class, .., cell)| view! { <td class=class>{cell(item)}</td> });
        view! { <tr class=format!("{:?}", item.health)>{cells.collect_view()}</tr> }
    });
    view! {
        <div class="panel">
            <table class="rows workloads" aria-label=tr("Workloads")>
                <thead><tr>{headers.collect_view()}</tr></thead>
                <tbody>{rows.collect_view()}</tbody>
            </table>
        </div>
        <Pager path=PATH meta=metadata shown=shown />
    }
}

fn name(item: &WorkloadItem) -> Option<AnyView> {
    let place = tr_format!("{} in {}", item.kind, item.namespace);
    Some(view! { <a href=workload_href(&item.resource())><b>{item.name.clone()}</b></a> <small>{place}</small> })
}

fn why(item: &WorkloadItem) -> Option<AnyView> {
    let Some(incident) = &item.incident else {
        return reason(item).map(IntoAny::into_any);
    };
    let (status, text) = (
        incident.status.clone(),
        reason(item).unwrap_or(tr("Open the incident").into()),
    );
    let stage =
        (status.stage != Stage::Broken).then(|| view! { " " <State label=StateLabel::incident_status(&status, "") /> });
    Some(view! {
        <a class="go" href=object_href("/incidents", &incident.namespace, &incident.name)>{text}</a>
        <small>{signal_label(&incident.severity)} ", " <Age at=status.relapsed_at.unwrap_or(status.began_at) /> {stage}</small>
    })
}

fn ready(item: &WorkloadItem) -> Option<AnyView> {
    let count = item.replicas?;
    Some(view! { {format!("{}/{} ", count.ready, count.desired)} {pips(count.ready.into(), count.desired.into())} })
}

fn failed_requests(item: &WorkloadItem) -> Option<AnyView> {
    let latest = item.failed_percent.iter().rev().take(3).find_map(|it| *it)?;
    let (mut line, mut pen) = (String::new(), 'M');
    for (minute, percent) in item.failed_percent.iter().enumerate() {
        line.extend(percent.map(|it| format!("{pen}{minute} -{it}h0")));
        pen = if percent.is_some() { 'L' } else { 'M' };
    }
    Some(view! {
        <span class="spark" title=tr("The last 15 minutes, 0 to 100%")>
            <svg viewBox="0 -100 14 100" preserveAspectRatio="none" aria-hidden="true"><path d=line /></svg> {format!("{latest}%")}
        </span>
    })
}

fn last_change(item: &WorkloadItem) -> Option<AnyView> {
    let change = item.last_change.clone()?;
    let summary = change.summary.to_string();
    let image = change.to.as_deref().filter(|_| change.field.ends_with(".image"));
    let variable = change.field.split(".env[").nth(1).and_then(|it| it.split(']').next());
    let short = match image.and_then(|image| image.split('@').next()?.rsplit(['/', ':']).next()) {
        Some(tag) => format!("{} {tag}", tr("Image")),
        None => variable.map_or_else(|| capitalize(&summary), |it| tr_format!("Variable {}", it)),
    };
    Some(view! {
        <span title=summary>{short}</span>
        <small><Ago at=change.time.unwrap_or_default() /> {change.manager.map(|it| format!(", {it}"))}</small>
    })
}
