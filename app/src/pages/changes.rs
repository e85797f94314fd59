//! The page with the changes of the cluster's objects.

mod table;

use crate::{
    components::{
        data::{
            notice::EmptyNotice,
            resource::{ApiResource, POLL_INTERVAL, use_api},
        },
        details::{
            diff::diff_view,
            verdict::{verdict_badge, verdict_incident},
        },
        lists::{
            filter::{ChoiceFilter, TextFilter, period_tabs, with_split_names},
            pager::Pager,
        },
        text::{
            copy::with_code,
            format::{format_count, plural},
            link::{href, resource_link, use_query},
            time::{Ago, Clock, parse_time},
        },
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use leptos_meta::Title;
use opsdeck_api::{
    Query,
    change::{ChangeCoverage, ChangeItem, ChangeList},
    kinds::Choice,
};

const PATH: &str = "/changes";
const PERIODS: &[Choice] = &[("1h", "1 h"), ("24h", "24 h"), ("7d", "7 d")];
const VERDICTS: &[Choice] = &[
    ("Failed", "Failed"),
    ("Unclear", "Unclear"),
    ("RollingOut", "Rolling out"),
    ("Watching", "Watching"),
    ("Healthy", "Healthy"),
];
const PAGE_SIZE: &str = "50";

pub(crate) fn changes() -> AnyView {
    let query = use_query();
    let path = move || {
        let size = query.with(|query| query.first("pageSize").unwrap_or(PAGE_SIZE).to_owned());
        with_split_names(&query.get()).with("pageSize", &size).on(PATH)
    };
    let list: ApiResource<ChangeList> = use_api(path).reload_every(POLL_INTERVAL);
    let shows_all = Memo::new(move |_| query.with(is_widest));
    view! {
        <Title text=tr("Changes") />
        <div class="overview">
            <div class="title"><h1>{tr("Changes")}</h1> {list.view_or_empty(|list| headline(&list))}</div>
            <div class="toolbar">
                <div class="chips" role="group" aria-label=tr("Filters")>
                    <TextFilter path=PATH name="owner" label="Owner" hint="Exact value" />
                    {object_filters(PATH)}
                    <ChoiceFilter path=PATH name="verdict" label="Verdict" choices=VERDICTS multiple=true />
                </div>
                <ul class="legend" aria-hidden="true">
                    <li><i class="write"></i> {tr("change")}</li>
                    <li><i class="write blamed"></i> {tr("change behind an incident")}</li>
                </ul>
                {period_tabs(PATH, "since", PERIODS, "1h")}
            </div>
            {list.view_or_error(tr("the changes"), move |list| page(list, shows_all))}
        </div>
    }
}

fn headline(list: &ChangeList) -> AnyView {
    let behind = (list.behind_incidents > 0).then(|| {
        let text = tr_format!("{} behind an incident", format_count(list.behind_incidents as u64));
        view! { ", " <strong>{text}</strong> }
    });
    view! { <p class="state-now">{plural(list.metadata.total_count, "change", "changes")} {behind}</p> }
}

fn object_filters(path: &'static str) -> AnyView {
    view! {
        <TextFilter path=path name="namespace" label="Namespace" hint="Exact value" />
        <TextFilter path=path name="kind" label="Kind" hint="Deployment" />
        <TextFilter path=path name="name" label="Name" hint="Exact value" />
    }
}

/// Returns whether a query selects the first page of all changes that are kept.
fn is_widest(query: &Query) -> bool {
    let narrows = |(name, value): (&str, &str)| {
        !value.is_empty() && !matches!((name, value), ("since" | "pageSize", _) | ("page", "1"))
    };
    query.first("since") == Some("7d") && !query.pairs().any(narrows)
}

fn advice(shows_all: bool) -> AnyView {
    if shows_all {
        return tr("Opsdeck keeps changes for 7 days.").into_any();
    }
    view! { <a class="go" href=href("/changes?since=7d")>{tr("Show all changes of the last 7 days")}</a> }
}

fn page(list: ChangeList, shows_all: Memo<bool>) -> AnyView {
    let (meta, shown) = (list.metadata, list.items.len());
    let content = match meta.total_count {
        0 => view! {
            <EmptyNotice why=tr("No recorded change matches.")>
                {move || advice(shows_all.get())}
            </EmptyNotice>
        },
        _ => table::table(&list.items),
    };
    let pager = (meta.total_count > shown as u64).then(|| view! { <Pager path=PATH meta=meta shown=shown /> });
    view! { <section class="panel">{content}</section> {pager} {gaps(&list.coverage)} }
}

pub(crate) fn change_list(changes: Vec<ChangeItem>) -> AnyView {
    let rows = changes.into_iter().map(|change| {
        view! {
            <li>
                <p>{resource_link(&change.resource)} ": " <b>{change.summary.to_string()}</b></p>
                <p class="dim small">
                    <Ago at=change.time.unwrap_or_default() />
                    {change.manager.map(|manager| tr_format!(", by {}", manager))}
                </p>
                {change.verdict.map(|verdict| view! { <p>{verdict_badge(&verdict)} " " {verdict_incident(&verdict)}</p> })}
                {change.failed_before.map(|failure| view! { <p class="warn">{failure.text.to_string()}</p> })}
                {change.reason.map(|reason| view! { <p class="dim">{tr_format!("Stated reason: {}", reason)}</p> })}
                {diff_view(&change.diff)}
            </li>
        }
    });
    view! { <ul class="found journal">{rows.collect_view()}</ul> }
}

/// Tells which changes are not recorded.
pub(crate) fn gaps(coverage: &ChangeCoverage) -> Option<AnyView> {
    if !coverage.recording {
        return Some(
            view! { <p class="warn">{tr("Opsdeck watches no cluster at present, so it records no changes.")}</p> },
        );
    }
    let (kinds, mut sentences) = (&coverage.unread_kinds, Vec::new());
    if !kinds.is_empty() {
        sentences.push(tr_format!(
            "Not recorded, because Opsdeck does not read them: {}.",
            kinds.join(", ")
        ));
    }
    if kinds.iter().any(|kind| kind == "ConfigMap") {
        sentences.push(tr("For ConfigMaps, set `permissions.configMaps` in the Helm chart.").into());
    }
    if let Some(until) = coverage.dropped_until.as_deref().and_then(parse_time) {
        sentences.push(tr_format!(
            "Opsdeck ran out of room for changes, so some up to {} may be missing.",
            Clock::current().date_and_time(until)
        ));
    }
    if !coverage.stored {
        sentences.push(tr("This server does not store the changes, so a restart loses them.").into());
    }
    (!sentences.is_empty()).then(|| view! { <p class="dim unchecked">{with_code(&sentences.join(" "))}</p> })
}
