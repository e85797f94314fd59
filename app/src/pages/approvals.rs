//! List of approval requests: those that wait, those whose plan runs, and the history.

use crate::components::{
    data::{
        notice::EmptyNotice,
        resource::{ApiResource, use_api, use_count},
    },
    details::panel::{panel, titled_panel},
    fixes::approval::{ApprovalTable, PATH},
    lists::{filter::TextFilter, pager::Pager},
    text::{
        format::format_count,
        link::{href, use_query},
    },
};
use crate::{tr, tr_format, view};
use leptos::prelude::*;
use leptos_meta::Title;
use opsdeck_api::{List, Query, approval::ApprovalItem};

const STATES: [&str; 4] = ["Pending", "Approved", "Rejected", "Expired"];
const FILTERS: [&str; 2] = ["namespace", "issue"];
const DECIDED: [&str; 3] = ["Approved", "Rejected", "Expired"];

#[component]
pub(crate) fn Approvals() -> impl IntoView {
    let query = use_query();
    let pending: ApiResource<List<ApprovalItem>> = use_api(move || pending_query(&query.get()).on(PATH));
    let running: ApiResource<List<ApprovalItem>> =
        use_api(move || query.get().without("page").with("running", "true").on(PATH));
    let requests: ApiResource<List<ApprovalItem>> = use_api(move || listed_query(&query.get()).on(PATH));
    let has_state_filter =
        Memo::new(move |_| query.with(|query| query.first("state").is_some_and(|state| !state.is_empty())));
    view! {
        <Title text=tr("Approvals") />
        <div class="title"><h1>{tr("Approvals")}</h1></div>
        {tabs()}
        {move || (!has_state_filter.get()).then(|| {
            pending.view_or_empty(move |list| {
                if list.items.is_empty() {
                    return ().into_any();
                }
                let more = list.metadata.total_count.saturating_sub(list.items.len() as u64);
                let all = href(&query.get_untracked().without("page").with("state", "Pending").on(PATH));
                let body = view! {
                    <ApprovalTable items=list.items caption=tr("Fix ready") />
                    {(more > 0).then(|| view! { <p class="body"><a class="go" href=all>{tr_format!("{} more", format_count(more))}</a></p> })}
                };
                panel(tr("Fix ready"), tr("most severe first"), body)
            })
        })}
        {move || (!has_state_filter.get()).then(|| running.view_or_empty(running_panel))}
        {requests.view_or_error(tr("the approvals"), move |list| rows(list, &query.get_untracked()))}
    }
}

fn running_panel(list: List<ApprovalItem>) -> AnyView {
    if list.items.is_empty() {
        return ().into_any();
    }
    let table = view! { <ApprovalTable items=list.items caption=tr("Approved fixes that have not ended") /> };
    titled_panel(tr("Running"), table)
}

/// Shows one tab per state, with its count.
fn tabs() -> AnyView {
    let query = use_query();
    let tab = move |state: &'static str, label: &'static str| {
        let count = use_count(move || count_query(&query.get(), state).on(PATH));
        let is_current = move || query.with(|query| query.first("state").unwrap_or_default() == state);
        view! {
            <a
                href=move || href(&query.get().with("state", state).without("page").on(PATH))
                aria-current=move || is_current().then_some("true")
                data-noscroll=""
            >
                {label} " " {count.view_or_empty(|count| view! { <span class="count">{format_count(count)}</span> })}
            </a>
        }
    };
    view! {
        <div class="chips">
            <div class="tabs" role="group" aria-label=tr("State")>
                {tab("", tr("All"))} {STATES.map(|state| tab(state, tr(if state == "Pending" { "Fix ready" } else { state }))).collect_view()}
            </div>
            <TextFilter path=PATH name="namespace" label="Namespace" hint="Exact value" />
            <TextFilter path=PATH name="issue" label="Incident" hint="Exact value" />
        </div>
    }
}

fn count_query(page: &Query, state: &str) -> Query {
    let count = Query::default().with("pageSize", "1").with("state", state);
    let keep = |count: Query, name: &str| count.with(name, page.first(name).unwrap_or_default());
    FILTERS.into_iter().fold(count, keep)
}

fn pending_query(page: &Query) -> Query {
    page.clone()
        .without("page")
        .with("state", "Pending")
        .with("sort", "need")
        .with("pageSize", "100")
}

/// Returns the query for the main table. Without a state filter, the table omits pending and
/// running requests, because they have their own panels.
fn listed_query(page: &Query) -> Query {
    let query = page.clone();
    match page.first("state") {
        Some("Pending") => return query.and("sort", "need"),
        Some("") | None => {}
        Some(_) => return query,
    }
    DECIDED
        .into_iter()
        .fold(query.without("state").with("running", "false"), |query, state| {
            query.and("state", state)
        })
}

fn rows(list: List<ApprovalItem>, query: &Query) -> AnyView {
    let state = query.first("state").filter(|state| !state.is_empty());
    if list.items.is_empty() {
        let is_filtered = FILTERS
            .iter()
            .any(|name| query.first(name).is_some_and(|value| !value.is_empty()));
        let notice = match (state, is_filtered) {
            (_, true) => view! {
                <EmptyNotice why=tr("No approvals match the filters.")>
                    <a class="go" href=href(PATH)>{tr("Clear filters")}</a>
                </EmptyNotice>
            },
            (Some("Pending"), _) => view! {
                <EmptyNotice why=tr("No fix is ready.")>{tr("Fixes that need approval appear here.")}</EmptyNotice>
            },
            _ => view! {
                <EmptyNotice why=tr("No decided approvals.")>
                    {tr("If Opsdeck may change the cluster, it asks here before it applies a fix. ")}
                    <a class="go" href=href("/settings#fixes") rel="external">{tr("Settings")}</a>
                </EmptyNotice>
            },
        };
        return view! { <section class="panel">{notice}</section> };
    }
    let shown = list.items.len();
    view! {
        <section class="panel">
            {state.is_none().then(|| view! { <header><h2>{tr("History")}</h2><span class="dim">{tr("newest first")}</span></header> })}
            <ApprovalTable items=list.items caption=if state == Some("Pending") { tr("Fix ready") } else { tr("Approvals, newest first") } />
        </section>
        <Pager path=PATH meta=list.metadata shown=shown />
    }
}
