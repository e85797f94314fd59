//! Filters of a page, stored in the query of its URL. They are links and forms, so they work
//! without JavaScript.
//!
//! A field gets the attribute `value`, and never the property, because each render would replace
//! what is typed. `app/js/menus.js` updates the field when the attribute changes.

use crate::components::text::link::{href, use_query};
use crate::{tr, view};
use leptos::{ev::SubmitEvent, prelude::*};
use leptos_router::hooks::use_navigate;
use opsdeck_api::{
    Query, ResourceRef,
    kinds::{Choice, Filter, FilterValues, ISSUE},
};

#[cfg(not(feature = "ssr"))]
use leptos_router::NavigateOptions;

/// Shows the control for a filter of a kind.
pub(crate) fn filter_control(path: &'static str, filter: &'static Filter) -> AnyView {
    let Filter { name, label, .. } = *filter;
    let choices = match filter.values {
        FilterValues::Flag => &[("true", "yes"), ("false", "no")],
        FilterValues::One(choices) | FilterValues::Any(choices) => choices,
        FilterValues::Text | FilterValues::Texts => filter.suggestions,
    };
    if choices.is_empty() {
        let hint = if name == ISSUE.name {
            "Number, title or workload"
        } else {
            "Exact value"
        };
        return view! { <TextFilter path=path name=name label=label hint=hint /> };
    }
    view! { <ChoiceFilter path=path name=name label=label choices=choices multiple=filter.is_repeatable() /> }
}

/// A menu of values.
#[component]
pub(crate) fn ChoiceFilter(
    path: &'static str,
    name: &'static str,
    label: &'static str,
    choices: &'static [Choice],
    /// Several values can be selected.
    #[prop(optional)]
    multiple: bool,
    /// Label of the choice that removes the filter.
    #[prop(default = "any")]
    default: &'static str,
) -> impl IntoView {
    let query = use_query();
    let selected = Signal::derive(move || {
        query.with(|query| {
            let values = query.all(name).filter(|value| !value.is_empty());
            values
                .map(|value| choice_label(choices, value))
                .collect::<Vec<_>>()
                .join(", ")
        })
    });
    let item = move |value: &'static str, label: &'static str| {
        let target = move || {
            let query = query.get();
            let query = if multiple && !value.is_empty() {
                query.toggled(name, value)
            } else {
                query.with(name, value)
            };
            href(&query.without("page").on(path))
        };
        let is_selected = move || match value {
            "" => selected.with(String::is_empty),
            value => query.with(|query| query.all(name).any(|selected| selected == value)),
        };
        view! {
            <li>
                <a href=target aria-current=move || is_selected().then_some("true") data-noscroll="">
                    {tr(label)}
                </a>
            </li>
        }
    };
    view! {
        <FilterMenu name=name label=label value=selected default=default>
            <ul>{item("", default)} {choices.iter().map(|(value, label)| item(value, label)).collect_view()}</ul>
        </FilterMenu>
    }
}

/// Shows a link for each period. The page has `default` without the parameter.
pub(crate) fn period_tabs(
    path: &'static str,
    name: &'static str,
    choices: &'static [Choice],
    default: &'static str,
) -> AnyView {
    let query = use_query();
    let tab = move |&(value, label): &Choice| {
        let target = move || href(&query.get().with(name, value).without("page").on(path));
        let is_current = move || query.with(|query| query.first(name).unwrap_or(default) == value);
        view! { <a href=target aria-current=move || is_current().then_some("true") data-noscroll="">{label}</a> }
    };
    view! { <nav class="tabs" aria-label=tr("Period")>{choices.iter().map(tab).collect_view()}</nav> }
}

fn choice_label<'a>(choices: &[(&str, &'a str)], value: &'a str) -> &'a str {
    let choice = choices.iter().find(|(choice, _)| *choice == value);
    choice.map_or(value, |(_, label)| tr(label))
}

/// A form with one text field.
#[component]
pub(crate) fn TextFilter(
    path: &'static str,
    name: &'static str,
    label: &'static str,
    hint: &'static str,
) -> impl IntoView {
    let query = use_query();
    let value = Signal::derive(move || query.with(|query| query.all(name).collect::<Vec<_>>().join(", ")));
    let id = format!("filter-{name}");
    view! {
        <FilterMenu name=name label=label value=value default="any">
            <form class="typed" action=href(path) method="get" on:submit=navigate_on_submit(path)>
                <label for=id.clone()>{tr(label)}</label>
                <input
                    id=id
                    name=name
                    value=move || value.get()
                    placeholder=tr(hint)
                    autocomplete="off"
                    spellcheck="false"
                />
                {move || hidden_fields(&query.get(), &[name, "page"])}
                <button class="btn" type="submit">
                    {tr("Apply")}
                </button>
                <a href=move || href(&query.get().without(name).without("page").on(path)) data-noscroll="">
                    {tr("Clear")}
                </a>
            </form>
        </FilterMenu>
    }
}

#[component]
pub(crate) fn FilterMenu(
    name: &'static str,
    label: &'static str,
    value: Signal<String>,
    default: &'static str,
    children: Children,
) -> impl IntoView {
    let is_set = move || !value.with(String::is_empty);
    view! {
        <details class="menu" name="filter" data-filter=name>
            <summary class="chip" class:on=is_set>
                {tr(label)}
                " "
                <b>{move || if is_set() { value.get() } else { tr(default).to_owned() }}</b>
            </summary>
            <div class="fold">{children()}</div>
        </details>
    }
}

/// Repeats a filter for each name in a text such as "shop, bank", which is how its chip shows them.
pub(crate) fn with_split_names(query: &Query) -> Query {
    let mut split = Query::default();
    for (name, value) in query.pairs() {
        if !["namespace", "owner", "resource", "kind", "name"].contains(&name) {
            split = split.and(name, value);
            continue;
        }
        for part in value.split(',') {
            split = split.and(name, part.trim());
        }
    }
    split
}

/// Narrows the query of a list to the incidents of one object.
pub(crate) fn of_resource(mut query: Query, object: &ResourceRef) -> Query {
    if !object.namespace.is_empty() {
        query = query.with("namespace", &object.namespace);
    }
    query.with("kind", &object.kind).with("resource", &object.name)
}

/// Returns hidden inputs that keep the other query parameters when a form is sent.
pub(crate) fn hidden_fields(query: &Query, except: &[&str]) -> impl IntoView + use<> {
    query
        .pairs()
        .filter(|(name, _)| !except.contains(name))
        .map(|(name, value)| view! { <input type="hidden" name=name.to_owned() value=value.to_owned() /> })
        .collect_view()
}

/// Submits a form as a client-side navigation, without its empty fields.
pub(crate) fn navigate_on_submit(path: &'static str) -> impl Fn(SubmitEvent) + Clone {
    let navigate = use_navigate();
    move |event: SubmitEvent| {
        #[cfg(not(feature = "ssr"))]
        if let Some(query) = browser::form_query(&event) {
            event.prevent_default();
            let options = NavigateOptions {
                scroll: false,
                ..NavigateOptions::default()
            };
            navigate(&query.on(path), options);
        }
        #[cfg(feature = "ssr")]
        let _ = (&navigate, event, path);
    }
}

pub(crate) mod browser {
    use leptos::ev::SubmitEvent;
    use opsdeck_api::Query;
    use wasm_bindgen::JsCast;
    use web_sys::{FormData, HtmlFormElement};

    /// Returns the fields of a form that are not empty.
    pub(crate) fn form_query(event: &SubmitEvent) -> Option<Query> {
        let form = event.target()?.dyn_into::<HtmlFormElement>().ok()?;
        let fields = FormData::new_with_form(&form).ok()?;
        let mut query = Query::default();
        for pair in js_sys::try_iter(&fields).ok()??.flatten() {
            let pair = js_sys::Array::from(&pair);
            if let (Some(name), Some(value)) = (pair.get(0).as_string(), pair.get(1).as_string())
                && !value.trim().is_empty()
            {
                query = query.and(&name, value.trim());
            }
        }
        Some(query)
    }
}
