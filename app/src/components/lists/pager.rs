//! Links to the previous and next page of a list.

use crate::components::data::notice::EmptyNotice;
use crate::components::text::{
    format::format_count,
    link::{href, use_query},
};
use crate::{tr, tr_format, view};
use leptos::prelude::*;
use opsdeck_api::ListMeta;

#[component]
pub(crate) fn Pager(
    path: &'static str,
    meta: ListMeta,
    /// Number of rows on this page.
    shown: usize,
    /// Links to exports.
    #[prop(optional)]
    children: Option<Children>,
) -> impl IntoView {
    let query = use_query().get_untracked();
    if shown == 0 {
        let first = href(&query.without("page").on(path));
        return view! {
            <EmptyNotice why=tr("This page is past the end of the list.")>
                <a class="go" href=first>{tr("Go to the first page")}</a>
            </EmptyNotice>
        };
    }
    let ListMeta {
        total_count,
        page,
        page_size,
    } = meta;
    let first = (page - 1).saturating_mul(page_size) + 1;
    let last = first + shown as u64 - 1;
    let page_href = move |page: u64| {
        let page = if page == 1 { String::new() } else { page.to_string() };
        href(&query.clone().with("page", &page).on(path))
    };
    let previous = (page > 1).then(|| page_href(page - 1));
    let next = (last < total_count).then(|| page_href(page + 1));
    view! {
        <div class="pager">
            <nav aria-label=tr("Pagination")>
                <span class="dim">
                    {tr_format!("{}–{} of {}", format_count(first), format_count(last), format_count(total_count))}
                </span>
                {previous.map(|href| view! { <a class="btn" rel="prev" href=href>{tr("Previous")}</a> })}
                {next.map(|href| view! { <a class="btn" rel="next" href=href>{tr("Next")}</a> })}
            </nav>
            {children.map(|children| view! { <p class="formats">{children()}</p> })}
        </div>
    }
}
