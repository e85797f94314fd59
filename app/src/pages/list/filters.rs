//! The row of filters above a list.

use super::{api_query, clear_filters_link, is_filtered};
use crate::{
    components::{
        data::resource::use_count,
        lists::{
            filter::{ChoiceFilter, TextFilter, filter_control},
            period::period_filters,
        },
        text::{
            format::format_count,
            link::{href, use_query},
        },
    },
    pages::kinds::KindView,
    tr, tr_of, view,
};
use leptos::prelude::*;
use opsdeck_api::{Query, kinds::FilterValues};

pub(super) fn filter_bar(kind: &'static KindView) -> AnyView {
    let query = use_query();
    let (mut main, mut others) = (Vec::new(), Vec::new());
    for (label, control) in controls(kind) {
        let is_main = kind.main_filters.is_empty() || kind.main_filters.contains(&label);
        (if is_main { &mut main } else { &mut others }).push(control);
    }
    // The chips follow the `details`, so that those in use stay visible while it is closed.
    let others = (!others.is_empty()).then(|| {
        view! {
            <details class="more-filters"><summary class="chip">{tr("Filter")}</summary></details>
            <div class="other-filters">{others}</div>
        }
    });
    view! {
        <div class="chips" role="group" aria-label=tr("Filters")>
            {tabs(kind)}
            {main}
            {others}
            {move || query.with(|query| is_filtered(kind, query).then(|| clear_filters_link(kind, query)))}
        </div>
    }
}

/// Returns the label and the chip of each filter.
fn controls(kind: &'static KindView) -> Vec<(&'static str, AnyView)> {
    let path = kind.info.page;
    let mut controls = Vec::new();
    for (label, states) in kind.state_shortcuts {
        controls.push((*label, state_shortcut(kind, label, states)));
    }
    for filter in kind.info.filters {
        if filter.name == kind.tab_filter && filter.values == FilterValues::Flag {
            // The tabs offer all its values.
            continue;
        }
        let control = if let Some(flag) = kind.hidden_flags.iter().find(|flag| flag.name == filter.name) {
            let choices = &[("all", "shown"), ("true", "only")];
            let menu = view! { <ChoiceFilter path=path name=filter.name label=filter.label choices=choices default="hidden" /> };
            hidden_if(Box::new(move |query| flag.is_overridden(query)), menu)
        } else if filter.name == "state" && kind.info.filter("stage").is_some() {
            // People choose a stage. A link can still select the states of the ChatCLI operator.
            let is_unused = move |query: &Query| {
                let is_only = |states: &[&str]| query.all("state").eq(states.iter().copied());
                is_only(&[])
                    || kind.state_tab(query).is_some()
                    || kind.state_shortcuts.iter().any(|(_, states)| is_only(states))
            };
            hidden_if(Box::new(is_unused), filter_control(path, filter))
        } else if matches!(filter.name, "open" | "started") {
            // People select these objects by their states. A link can use the filter.
            hidden_if(
                Box::new(move |query| query.first(filter.name).is_none()),
                filter_control(path, filter),
            )
        } else {
            filter_control(path, filter)
        };
        controls.push((filter.label, control));
    }
    if kind.info.has_period {
        controls.extend(period_filters(path));
    }
    let text = view! { <TextFilter path=path name="q" label="Text" hint="Words to find" /> };
    controls.push(("Text", text));
    controls
}

fn hidden_if(is_unused: Box<dyn Fn(&Query) -> bool + Send + Sync>, control: AnyView) -> AnyView {
    let query = use_query();
    view! { <div class="linked-filter" hidden=move || query.with(|query| is_unused(query))>{control}</div> }
}

/// Shows a tab for each of the kinds that share the page.
fn tabs(kind: &'static KindView) -> Option<AnyView> {
    if kind.info.page_query.is_empty() {
        return None;
    }
    let query = use_query();
    let tabs = kind.tabs().map(|tab| {
        let total = use_count(move || {
            let query = api_query(tab, &query.get()).without("page").without("sort");
            query.with("pageSize", "1").on(tab.info.list)
        });
        let target = move || {
            let query = query.get().without("page").without("sort");
            let own = tab.page_query();
            href(
                &own.pairs()
                    .fold(query, |query, (name, value)| query.with(name, value))
                    .on(tab.info.page),
            )
        };
        view! {
            <a href=target aria-current=(tab == kind).then_some("true") data-noscroll="">
                {tr(tab.info.label)}
                " "
                {total.view_or_empty(|total| view! { <span class="count">{total}</span> })}
            </a>
        }
    });
    Some(view! {
        <div class="tabs" role="group" aria-label=tr("Kind")>
            {tabs.collect_view()}
        </div>
    })
}

/// Shows the switch between sets of states. Only the first set has a count, as in the navigation.
pub(super) fn state_tabs(kind: &'static KindView) -> Option<AnyView> {
    let counted = kind.state_tabs.first()?;
    let query = use_query();
    let mut count = Some(count_with_states(kind, counted.values));
    let tabs = kind.state_tabs.iter().map(|tab| {
        let target = move || href(&with_values(query.get(), kind.tab_filter, tab.values).on(kind.info.page));
        let is_current = move || query.with(|query| kind.state_tab(query).is_some_and(|it| it.label == tab.label));
        view! { <a href=target aria-current=move || is_current().then_some("true") data-noscroll="">{tr_of(kind.plural, tab.label)} " " {count.take()}</a> }
    });
    let tabs: Vec<AnyView> = tabs.collect();
    Some(view! { <div class="tabs" role="group" aria-label=tr("State")>{tabs}</div> })
}

/// Returns the query for the first page of the objects that have one of these values.
pub(super) fn with_values(query: Query, filter: &str, values: &[&str]) -> Query {
    let query = query.without(filter).without("page");
    values.iter().fold(query, |query, value| query.and(filter, value))
}

/// Shows the number of objects with these states that match the other filters.
fn count_with_states(kind: &'static KindView, states: &'static [&'static str]) -> AnyView {
    let query = use_query();
    let total = use_count(move || {
        let query = with_values(api_query(kind, &query.get()), kind.tab_filter, states);
        query.without("sort").with("pageSize", "1").on(kind.info.list)
    });
    total.view_or_empty(|total| view! { <span class="count">{format_count(total)}</span> })
}

/// Shows a toggle that filters by a set of states, with the number of matching objects.
fn state_shortcut(kind: &'static KindView, label: &'static str, states: &'static [&'static str]) -> AnyView {
    let query = use_query();
    let is_active = move || query.with(|query| query.all("state").eq(states.iter().copied()));
    let target = move || {
        let query = query.get();
        let query = if is_active() {
            query.without("state").without("page")
        } else {
            with_values(query, "state", states)
        };
        href(&query.on(kind.info.page))
    };
    view! {
        <a
            class="chip"
            class:on=is_active
            href=target
            aria-current=move || is_active().then_some("true")
            data-noscroll=""
        >
            {tr(label)}
            " "
            {count_with_states(kind, states)}
        </a>
    }
}
