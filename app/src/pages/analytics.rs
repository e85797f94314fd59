//! Analytics: was this period better than the last, and what woke us?

mod charts;
mod lists;
mod trends;

use crate::{
    components::{
        data::resource::use_spec,
        lists::filter::{TextFilter, period_tabs, with_split_names},
        text::{
            format::resource_name,
            link::{api_href, href, use_query},
            time::{Clock, zone_note},
        },
    },
    tr, tr_format, tr_of, view,
};
use leptos::prelude::*;
use leptos_meta::Title;
use opsdeck_api::{Query, analytics::Review, kinds::Choice};
use std::{cmp::Ordering, time::Duration};

const PATH: &str = "/analytics";
const PERIODS: &[Choice] = &[("7", "7 d"), ("30", "30 d"), ("90", "90 d")];
/// More owners are a menu.
const MAX_CHIPS: usize = 6;
/// The periods move on without an event.
const RELOAD_INTERVAL: Duration = Duration::from_secs(60);

pub(crate) fn analytics() -> AnyView {
    Clock::provide_server_zone();
    let query = use_query();
    let path = move || {
        with_split_names(&query.get())
            .with("match", "shown")
            .on("/analytics/review")
    };
    let review = use_spec::<Review>(path).reload_every(RELOAD_INTERVAL);
    let reports = move || href(&query.get().without("owner").without("days").on("/analytics/reports"));
    view! {
        <Title text=tr("Analytics") />
        <div class="overview analytics">
            <div class="title">
                <h1>{tr("Analytics")}</h1>
                {review.view_or_empty(|review| headline(&review).into_any())}
                <div class="order">
                    <a href=reports>{tr("More reports")}</a>
                    <a href=move || api_href(&path()) rel="external">{tr("Export")}</a>
                </div>
            </div>
            <div class="toolbar">
                <div class="chips" role="group" aria-label=tr("Filters")>
                    {review.view_or_empty(move |review| owners(&review.owners, &query.get_untracked()))}
                    <TextFilter path=PATH name="namespace" label="Namespace" hint="Exact value" />
                    {zone_note()}
                </div>
                {period_tabs(PATH, "days", PERIODS, "7")}
            </div>
            {review.view_or_error(tr("Analytics"), move |review| view! {
                {trends::trends(&review)}
                <div class="charts">{charts::by_date(&review)} {charts::by_hour(&review)}</div>
                {lists::lists(&review, &query.get_untracked())}
            })}
        </div>
    }
}

/// Compares the incidents with those of the period before, and names a rise of pages at night.
fn headline(review: &Review) -> Option<AnyView> {
    let (now, before) = (review.periods.first()?.figures, review.periods.get(1)?.figures);
    let order = now.incidents.cmp(&before.incidents);
    let incidents = match order {
        Ordering::Less => tr_format!("Fewer incidents than in the {} days before", review.days),
        Ordering::Equal => tr_format!("As many incidents as in the {} days before", review.days),
        Ordering::Greater => tr_format!("More incidents than in the {} days before", review.days),
    };
    let night = (now.pages_at_night > before.pages_at_night).then(|| {
        let most = review
            .noisiest
            .iter()
            .find(|it| 2 * it.pages_at_night > now.pages_at_night);
        let source = most.map(|it| tr_format!(", mostly from {}", resource_name(&it.resource)));
        let joint = if order == Ordering::Greater {
            tr(", and ")
        } else {
            tr(", but ")
        };
        view! { {joint} <strong>{tr("more pages at night")}</strong> {source} }
    });
    Some(view! { <p class="state-now">{incidents} {night} "."</p> })
}

fn owners(known: &[String], query: &Query) -> AnyView {
    let selected = query.first("owner").unwrap_or_default();
    let mut owners: Vec<_> = [""].into_iter().chain(known.iter().map(String::as_str)).collect();
    if !owners.contains(&selected) {
        owners.push(selected);
    }
    let label = |owner: &str| {
        if owner.is_empty() {
            tr_of("owners", "All")
        } else {
            owner
        }
        .to_owned()
    };
    let link = |owner: &str, class: &'static str| {
        let (target, is_current) = (
            href(&query.clone().with("owner", owner).on(PATH)),
            (owner == selected).then_some("true"),
        );
        let text = label(owner);
        view! { <a class=class href=target aria-current=is_current data-noscroll=""><span>{text}</span></a> }
    };
    if owners.len() == 1 {
        return ().into_any();
    }
    if known.len() <= MAX_CHIPS {
        let chips: Vec<_> = owners
            .iter()
            .map(|it| link(it, if *it == selected { "chip on" } else { "chip" }))
            .collect();
        return view! { <span class="dim">{tr("Owner")}</span> {chips} };
    }
    let items: Vec<_> = owners.iter().map(|it| view! { <li>{link(it, "")}</li> }).collect();
    let (is_set, value) = (!selected.is_empty(), label(selected));
    view! {
        <details class="menu" name="filter" data-filter="owner">
            <summary class="chip" class:on=is_set>{tr("Owner")} " " <b>{value}</b></summary>
            <div class="fold"><ul>{items}</ul></div>
        </details>
    }
}
