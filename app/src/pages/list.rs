//! The list page of every kind: filters, table and pager. The URL contains its whole state.

mod filters;

use self::filters::{filter_bar, state_tabs, with_values};
use crate::{
    base::{
        access::{coverage, has_role_anywhere, limit},
        client::ApiError,
        hydration::with_cleanup,
    },
    components::{
        data::{
            live_rows::{LiveRows, Row},
            notice::{EmptyNotice, ErrorNotice},
            range::resolve_range,
            refresh::Refresh,
            resource::{ApiResource, quiet_transition, transition, use_api, use_count},
        },
        details::field::faint,
        form::bulk::{all_pages_checkbox, page_checkbox, row_checkbox, selection_actions},
        lists::{cell::Cell, filter::with_split_names, pager::Pager, period::PERIOD_PARAMETERS, sort::SortHeader},
        text::{
            copy::copy_button,
            format::plural,
            link::{api_href, href, object_href, use_query},
            time::{Clock, format_rfc3339},
        },
    },
    pages::{
        kinds::{
            KindView,
            effect::{Effects, use_effects},
            use_kind,
        },
        not_found::NotFound,
    },
    tr, tr_format, view,
};
use leptos::{prelude::*, tachys::view::keyed::keyed};
use leptos_meta::Title;
use opsdeck_api::{
    List, Query, Role,
    approval::IssueName,
    kinds::{COMMON_SORT_FIELDS, FilterValues},
};
use serde::de::IgnoredAny;
use serde_json::Value;

#[component]
pub(crate) fn ListPage() -> impl IntoView {
    let kind = use_kind(use_query());
    move || match kind.get() {
        Some(kind) => with_cleanup(|| list_page(kind)),
        None => view! { <NotFound /> },
    }
}

fn list_page(kind: &'static KindView) -> AnyView {
    let info = kind.info;
    let query = use_query();
    let list: ApiResource<List<Value>> =
        use_api(move || strict_query(kind, &query.get()).with("group", kind.group).on(info.list));
    let totals = list.read_as::<List<IgnoredAny>>();
    let effects = use_effects(kind);
    let rows = LiveRows::default();
    view! {
        <Title text=tr(info.label) />
        <div class="list-head">
            <h1>{tr(info.label)}</h1>
            {state_tabs(kind).unwrap_or_else(|| totals.view_or_empty(move |list| total(kind, list.metadata.total_count)))}
            {filter_bar(kind)}
            <div class="notes">
                {limit(Role::Viewer).map(|_| view! { <span class="dim">{coverage()}</span> })}
                {hidden_counts(kind)}
                {move || query.with(|query| query.first("sort").map(|_| default_order_link(kind, query)))}
                {kind.summary.map(|summary| list.view_or_empty(move |list| view! { <p class="dim">{summary(&list)}</p> }))}
            </div>
            {(kind.action)()}
        </div>
        {kind.above.map(|above| above())}
        <div class="list">
            {transition(move || async move {
                let (effects, list) = (effects.get().await.unwrap_or_default(), list.get().await);
                let query = query.get_untracked();
                match list {
                    Ok(list) => list_panel(kind, list, &effects, rows, &query),
                    Err(error) => list_error(kind, error, &query),
                }
            })}
            {is_selectable(kind)
                .then(|| {
                    selection_actions(totals.view_or_empty(move |list| all_pages(kind, &list, &query.get_untracked())))
                })}
        </div>
    }
}

fn is_selectable(kind: &KindView) -> bool {
    kind.has_bulk_actions && has_role_anywhere(Role::Operator)
}

/// Offers to select the rows of all pages, if there are several.
fn all_pages(kind: &KindView, list: &List<IgnoredAny>, query: &Query) -> AnyView {
    let total = list.metadata.total_count;
    if total <= list.items.len() as u64 {
        return ().into_any();
    }
    let query = api_query(kind, query)
        .without("sort")
        .without("page")
        .without("pageSize");
    let key = query.to_string();
    let now = Clock::current().now_untracked();
    // Without an end, the action would also change incidents that the user has not seen.
    let query = if query.first("to").is_none() {
        query.with("to", &format_rfc3339(now))
    } else {
        query
    };
    all_pages_checkbox(key, resolve_range(&query.on(""), now), total)
}

/// Returns the query for a list or an export. An invalid filter is an error, because the result would
/// contain more than the user asks for.
fn strict_query(kind: &KindView, page: &Query) -> Query {
    let is_of_list = |name: &str| {
        kind.info.filter(name).is_some()
            || (kind.info.has_period && PERIOD_PARAMETERS.contains(&name))
            || ["q", "match", "sort", "page", "pageSize"].contains(&name)
    };
    // The API refuses the other parameters that the address of a page can have.
    let query = api_query(kind, page);
    let unknown = query.pairs().filter(|(name, _)| !is_of_list(name));
    (unknown.fold(query.clone(), |query, (name, _)| query.without(name))).with("strict", "true")
}

/// Returns the query for the API, with defaults for order, page size and hidden flags.
fn api_query(kind: &KindView, page: &Query) -> Query {
    let mut query = with_split_names(page);
    for (name, _) in kind.page_query().pairs() {
        query = query.without(name);
    }
    for flag in kind.hidden_flags {
        query = match page.first(flag.name) {
            None if flag.is_overridden(page) => query,
            None | Some("") => query.with(flag.name, "false"),
            Some("all") => query.without(flag.name),
            Some(_) => query,
        };
    }
    let typed = (kind.info.filters.iter()).filter(|it| it.choices().is_empty() && it.values != FilterValues::Flag);
    if typed
        .map(|it| it.name)
        .chain(["q"])
        .any(|name| page.first(name).is_some())
    {
        query = query.with("match", "shown");
    }
    if page.first("sort").is_none() {
        query = query.with("sort", kind.default_sort);
    }
    if page.first("pageSize").is_none() {
        query = query.with("pageSize", "50");
    }
    query
}

/// Returns whether the query has more conditions than those of its tab.
fn is_filtered(kind: &KindView, query: &Query) -> bool {
    let is_on_tab = kind.state_tab(query).is_some();
    let filters = kind.info.filters.iter().map(|filter| filter.name);
    filters
        .filter(|name| !is_on_tab || *name != kind.tab_filter)
        .chain(PERIOD_PARAMETERS)
        .chain(["q"])
        .any(|name| query.first(name).is_some_and(|value| !matches!(value, "" | "all")))
}

fn total(kind: &KindView, total: u64) -> AnyView {
    let total = plural(total, kind.singular, kind.plural);
    view! { <p class="dim">{total}</p> }
}

/// Shows how many objects are hidden, as in "Hidden: 3 snoozed, 1 chaos experiment".
fn hidden_counts(kind: &'static KindView) -> Option<AnyView> {
    if kind.hidden_flags.is_empty() {
        return None;
    }
    let query = use_query();
    let counts = kind.hidden_flags.iter().map(|flag| {
        let count = use_count(move || {
            let query = api_query(kind, &query.get()).with(flag.name, "true");
            query.without("page").with("pageSize", "1").on(kind.info.list)
        });
        (flag, count)
    });
    let counts: Vec<_> = counts.collect();
    Some(quiet_transition(move || {
        let counts = counts.clone();
        async move {
            let mut loaded = Vec::new();
            for (flag, count) in counts {
                loaded.push((flag, count.get().await.unwrap_or_default()));
            }
            let query = query.get_untracked().without("page");
            let mut links = Vec::new();
            for (flag, count) in loaded {
                if count == 0 || query.first(flag.name).is_some() || flag.is_overridden(&query) {
                    continue;
                }
                let separator = if links.is_empty() { tr("Hidden: ") } else { ", " };
                let show = href(&query.clone().with(flag.name, "all").on(kind.info.page));
                let text = plural(count, flag.singular, flag.plural);
                links.push(view! { {separator} <a href=show data-noscroll="">{text}</a> });
            }
            view! { <p class="dim">{links}</p> }
        }
    }))
}

fn default_order_link(kind: &KindView, query: &Query) -> AnyView {
    let href = href(&query.clone().without("sort").without("page").on(kind.info.page));
    view! { <a class="go" href=href data-noscroll="">{tr("Use the default order")}</a> }
}

/// Returns a link that removes the filters. The tab and the order stay.
fn clear_filters_link(kind: &KindView, query: &Query) -> AnyView {
    let order = query.first("sort").unwrap_or_default();
    let tab = kind.state_tab(query).map(|tab| tab.values).unwrap_or_default();
    let kept = with_values(kind.page_query(), kind.tab_filter, tab).with("sort", order);
    let href = href(&kept.on(kind.info.page));
    view! { <a class="go" href=href data-noscroll="">{tr("Clear the filters")}</a> }
}

fn list_panel(kind: &'static KindView, list: List<Value>, effects: &Effects, rows: LiveRows, query: &Query) -> AnyView {
    let meta = list.metadata;
    let (items, waiting) = rows.update(&query.to_string(), list.items.into_iter().map(Row::from).collect());
    let notice = effects.notice(&Vec::from_iter(items.iter().map(|row| &*row.id.namespace)));
    if items.is_empty() {
        let empty = match meta.total_count {
            0 => empty_list(kind, query),
            _ => view! { <Pager path=kind.info.page meta=meta shown=0 /> },
        };
        return view! { {notice} <section class="panel">{empty}</section> };
    }
    let info = kind.info;
    let now = Clock::current().now_untracked();
    let export = strict_query(kind, query).without("page").without("pageSize");
    let export_href = |query: Query| api_href(&resolve_range(&query.on(info.list), now));
    let csv = export_href(export.clone().with("format", "csv").with("bom", "true"));
    let json = export_href(export.with("download", "true"));
    let order = query
        .first("sort")
        .is_none()
        .then(|| format!("{} ", tr(kind.default_order)));
    let shown = items.len();
    view! {
        {notice}
        <div class="new-rows" role="status">
            {(waiting > 0).then(|| new_rows_button(kind, waiting))}
        </div>
        <section class="panel">{rows_view(kind, items, effects, tr(info.label), true)}</section>
        <Pager path=info.page meta=meta shown=shown>
            <span class="order">{order}</span>
            {copy_button(tr("Copy link"), || window().location().href().unwrap_or_default())}
            " "
            <a href=csv rel="external" download="">
                "CSV"
            </a>
            " · "
            <a href=json rel="external" download="">
                "JSON"
            </a>
        </Pager>
    }
}

fn new_rows_button(kind: &KindView, count: usize) -> AnyView {
    let refresh = expect_context::<Refresh>();
    let rows = tr(if count == 1 { kind.singular } else { kind.plural });
    view! {
        <button class="btn go" type="button" on:click=move |_| refresh.trigger()>
            {tr_format!("{} new {}", count, rows)}
        </button>
    }
}

/// Shows items as a table. `caption` is for screen readers.
pub(crate) fn table(kind: &'static KindView, items: Vec<Value>, caption: &'static str) -> AnyView {
    let rows = items.into_iter().map(Row::from).collect();
    rows_view(kind, rows, &Effects::default(), caption, false)
}

/// Rows can be sorted and selected if `is_list` is set.
fn rows_view(
    kind: &'static KindView,
    rows: Vec<Row>,
    effects: &Effects,
    caption: &'static str,
    is_list: bool,
) -> AnyView {
    let cells: Vec<_> = match rows.iter().map(|row| (kind.row)(&row.item, effects)).collect() {
        Ok(cells) => cells,
        Err(error) => return list_error(kind, error, &Query::default()),
    };
    let select_page = page_checkbox(&rows).filter(|_| is_list && kind.has_bulk_actions);
    let is_selectable = select_page.is_some();
    let select_page = select_page.map(|checkbox| view! { <th class="c-pick" scope="col">{checkbox}</th> });
    let is_shown = |column: &&Cell| (cells.iter().flatten()).any(|it| it.label == column.label && !it.is_blank);
    let columns = cells.iter().take(1).flatten().filter(is_shown);
    let (shown, headers): (Vec<_>, Vec<_>) = columns.map(|it| (it.label, header(kind, it, is_list))).unzip();
    let width = shown.len() + usize::from(is_selectable);
    let version = format!("{shown:?}{width}{}", serde_json::json!(effects));
    // Unchanged rows keep their elements when the list reloads, so their details stay open.
    let rows = keyed(
        Vec::from_iter(rows.into_iter().zip(cells)),
        move |(row, _): &(Row, Vec<Cell>)| format!("{version}{}{}", row.has_left, row.item),
        move |_, (row, cells)| {
            let row = if row.has_left {
                view! { <tr class="gone"><td colspan=width.to_string()>{tr("No longer in this list")}</td></tr> }
            } else {
                let select = is_selectable.then(|| view! { <td class="c-pick">{row_checkbox(&row.id)}</td> });
                let cells = cells.into_iter().filter(|it| shown.contains(&it.label));
                view! { <tr>{select} {cells.map(|it| cell(kind, it, &row.id)).collect_view()}</tr> }
            };
            (|_| (), row)
        },
    );
    view! {
        <table class="rows two-lines">
            <caption class="vh">{caption}</caption>
            <thead>
                <tr>
                    {select_page}
                    {headers}
                </tr>
            </thead>
            <tbody>{rows}</tbody>
        </table>
    }
}

fn header(kind: &'static KindView, column: &Cell, sortable: bool) -> AnyView {
    let class = if column.class.starts_with("c-name") {
        ""
    } else {
        column.class
    };
    let label = tr(column.label);
    if class == "c-action" {
        return view! { <th scope="col" class=class><span class="vh">{label}</span></th> };
    }
    if !sortable || !(COMMON_SORT_FIELDS.iter().chain(kind.info.sort_fields)).any(|it| *it == column.sort) {
        return view! { <th scope="col" class=class>{label}</th> };
    }
    let is_number = class.split(' ').any(|class| class == "num");
    view! {
        <SortHeader
            path=kind.info.page
            member=column.sort
            label=label
            descending_first={is_number || class == "c-sev"}
            class=class
            inverted=class.starts_with("c-age")
        />
    }
}

fn cell(kind: &KindView, cell: Cell, id: &IssueName) -> AnyView {
    if cell.is_blank {
        return view! { <td class=format!("{} c-blank", cell.class)></td> };
    }
    let mut value = cell.value.unwrap_or_else(|| faint(tr("unknown")));
    if cell.is_link {
        let href = object_href(kind.info.page, &id.namespace, &id.name) + kind.info.page_query;
        value = view! { <a href=href>{value}</a> };
    }
    view! {
        <td class=cell.class data-label=tr(cell.label)>
            {value} {cell.tag} {cell.detail.map(|detail| view! { <p>{detail}</p> })}
        </td>
    }
}

fn empty_list(kind: &'static KindView, query: &Query) -> AnyView {
    if is_filtered(kind, query) {
        let why = tr_format!("No {} match the filters.", tr(kind.plural));
        let clear = clear_filters_link(kind, query);
        return view! { <EmptyNotice why=why>{clear}</EmptyNotice> };
    }
    let of_tab = kind.state_tab(query).and_then(|tab| tab.empty_text);
    let why = of_tab.or(kind.empty_text).map_or_else(
        || tr_format!("There are no {}.", tr(kind.plural)),
        |text| tr(text).to_owned(),
    );
    view! { <EmptyNotice why=why>{tr(kind.empty_hint)}</EmptyNotice> }
}

fn list_error(kind: &KindView, error: ApiError, query: &Query) -> AnyView {
    let is_bad_request = error.status == 400;
    view! {
        <ErrorNotice what=tr_format!("the {}", tr(kind.plural)) error=error />
        {is_bad_request.then(|| view! { <p>{default_order_link(kind, query)} " " {clear_filters_link(kind, query)}</p> })}
    }
}

#[cfg(test)]
mod tests {
    use super::{api_query, is_filtered};
    use crate::pages::kinds::incidents;
    use opsdeck_api::Query;

    fn incident_query(page: &str) -> String {
        api_query(&incidents::VIEW, &Query::parse(page)).to_string()
    }

    #[test]
    fn hidden_flags_are_excluded_by_default() {
        assert_eq!(incident_query(""), "snoozed=false&chaos=false&sort=need&pageSize=50");
    }

    #[test]
    fn url_overrides_defaults() {
        assert_eq!(
            incident_query("chaos=all&snoozed=true&sort=-riskScore&page=2"),
            "snoozed=true&sort=-riskScore&page=2&pageSize=50"
        );
    }

    #[test]
    fn chip_with_several_names_is_split() {
        assert!(incident_query("namespace=shop,+bank").starts_with("namespace=shop&namespace=bank&"));
    }

    #[test]
    fn only_narrowing_parameters_are_filters() {
        let filtered = |query| is_filtered(&incidents::VIEW, &Query::parse(query));
        for query in ["snoozed=true", "namespace=shop", "range=1h", "q=oom"] {
            assert!(filtered(query), "{query}");
        }
        for query in [
            "",
            "sort=name&page=2",
            "chaos=all",
            "namespace=",
            "state=Resolved&state=Failed",
        ] {
            assert!(!filtered(query), "{query}");
        }
    }
}
