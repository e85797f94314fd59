//! The results of the search box. The dialog in `app/js/search.js` shows the same response.

#[cfg(feature = "ssr")]
pub(crate) mod destinations;
#[cfg(feature = "ssr")]
pub(crate) mod wording;

use crate::{
    components::{
        data::{notice::EmptyNotice, resource::use_api},
        lists::search::Search,
        text::{
            copy::with_code,
            format::format_count,
            link::{href, use_query},
        },
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use leptos_meta::Title;
use opsdeck_api::{List, Query, incident::INCIDENTS, search::SearchResult};

pub(crate) fn search() -> AnyView {
    let query = use_query();
    let text = move || Query::default().with("q", query.get().first("q").unwrap_or_default());
    let results =
        use_api::<List<SearchResult>>(move || text().with("dashboard", "true").with("limit", "50").on("/search"));
    view! {
        <Title text=tr("Search") />
        <div class="title"><h1>{tr("Search")}</h1></div>
        // Phones have no search field in the top bar.
        <div class="search-phone"><Search id="page-search" /></div>
        <div class="stack">{results.view_or_error(tr("the results"), move |list| panel(list, &untrack(text)))}</div>
    }
}

fn panel(list: List<SearchResult>, text: &Query) -> AnyView {
    let (shown, total) = (list.items.len() as u64, list.metadata.total_count);
    if shown == 0 {
        let advice = tr("Try a part of a name, the number of an incident, `namespace/name` or `deploy/name`.");
        return view! { <div class="panel"><EmptyNotice why=tr("Nothing found.")>{with_code(advice)}</EmptyNotice></div> };
    }
    let rest = (total > shown).then(|| tr_format!("The first {} of {} results.", shown, format_count(total)));
    let incidents = list.items.iter().any(|result| result.kind == INCIDENTS.kind).then(|| {
        let target = href(&text.on(INCIDENTS.page));
        view! { <a class="go" href=target>{tr("Filter the list of incidents by this text")}</a> }
    });
    let rows: Vec<_> = list.items.into_iter().map(row).collect();
    view! { <ul class="panel search-results" aria-label=tr("Results")>{rows}</ul> <p class="dim">{rest} " " {incidents}</p> }
}

fn row(result: SearchResult) -> AnyView {
    let shown = result.display.unwrap_or_default();
    view! {
        <li>
            <a href=href(&result.href) rel=shown.external.then_some("external")>
                <b>{shown.label}</b> " " <span>{shown.detail}</span> " " <i>{shown.category}</i>
            </a>
        </li>
    }
}
