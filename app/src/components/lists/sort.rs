//! Column headers that sort a list. The order is part of the URL.

use crate::components::text::link::{href, use_query};
use crate::view;
use leptos::prelude::*;
use opsdeck_api::Query;

/// Header that sorts by a field. The second click reverses the order.
#[component]
pub(crate) fn SortHeader(
    path: &'static str,
    /// Field name in the API.
    member: &'static str,
    label: &'static str,
    /// The first click sorts in descending order.
    #[prop(optional)]
    descending_first: bool,
    #[prop(optional)] class: &'static str,
    /// The column shows ages, which grow as the timestamps get older.
    #[prop(optional)]
    inverted: bool,
) -> impl IntoView {
    let query = use_query();
    let direction = Memo::new(move |_| query.with(|query| direction_of(query, member)));
    let aria_sort = move || {
        direction.get().map(|descending| {
            if descending == inverted {
                "ascending"
            } else {
                "descending"
            }
        })
    };
    let target = move || {
        let descending = direction.get().map_or(descending_first, |descending| !descending);
        let sort = if descending {
            format!("-{member}")
        } else {
            member.to_owned()
        };
        href(&query.get().without("page").with("sort", &sort).on(path))
    };
    view! {
        <th scope="col" class=class aria-sort=aria_sort>
            <a href=target data-noscroll="">
                {label}
                {move || {
                    aria_sort()
                        .map(|order| {
                            view! { <span aria-hidden="true">{if order == "ascending" { " ↑" } else { " ↓" }}</span> }
                        })
                }}
            </a>
        </th>
    }
}

/// Returns whether the order is descending, or `None` if the list is not sorted by this field.
fn direction_of(query: &Query, member: &str) -> Option<bool> {
    let first = query.first("sort")?.split(',').next()?;
    match first.strip_prefix('-') {
        Some(name) => (name == member).then_some(true),
        None => (first == member).then_some(false),
    }
}
