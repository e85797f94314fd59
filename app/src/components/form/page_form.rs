//! Forms that create something, and load their page again.

use crate::{
    PageContext,
    components::text::{format::capitalize, link::href},
    tr, view,
};
use leptos::prelude::*;
use opsdeck_api::{Query, kinds::Choice};

/// Renders a form that sends its fields to the API at `path`, and then shows `page`.
pub(crate) fn page_form(path: &str, page: &str, class: &'static str, controls: AnyView) -> AnyView {
    let caller = expect_context::<PageContext>().session.map(|user| user.key_id);
    view! {
        <form class=class method="post" action=href("/act")>
            {hidden("act", path)} {hidden("next", &href(page))} {hidden("caller", &caller.unwrap_or_default())}
            {controls}
        </form>
    }
}

/// Renders the result of the last form whose path starts with `prefix`.
pub(crate) fn outcome(prefix: &str, success: AnyView) -> Option<AnyView> {
    let submission = expect_context::<PageContext>().submission;
    Some(match submission.filter(|it| it.path.starts_with(prefix))?.error {
        Some(error) => {
            view! { <p class="notice bad" role="alert"><b>{tr("Not done. ")}</b> {capitalize(&error.message)}</p> }
        }
        None => view! { <p class="notice" role="status">{success}</p> },
    })
}

/// Returns the values of the URL, or else those of a refused form.
pub(crate) fn initial_values(path: &str, query: Query) -> Query {
    let submission = expect_context::<PageContext>().submission;
    let refused = submission.filter(|it| it.path == path && query.is_empty());
    (refused.iter().flat_map(|it| &it.values)).fold(query, |all, (name, value)| all.with(name, value))
}

pub(crate) fn hidden(name: &'static str, value: &str) -> AnyView {
    view! { <input type="hidden" name=name value=value.to_owned() /> }
}

pub(crate) fn input(values: &Query, name: &'static str, label: &'static str, example: &'static str) -> AnyView {
    let value = values.first(name).unwrap_or_default().to_owned();
    view! {
        <label class="field">
            {label} <input type="text" name=name value=value placeholder=example autocomplete="off" autocapitalize="off" />
        </label>
    }
}

pub(crate) fn select(values: &Query, name: &'static str, label: &'static str, choices: &[Choice]) -> AnyView {
    let option = |&(value, label): &Choice| {
        let is_selected = values.first(name) == Some(value);
        view! { <option value=value selected=is_selected>{tr(label)}</option> }
    };
    view! { <label class="field">{label} <select name=name>{choices.iter().map(option).collect_view()}</select></label> }
}
