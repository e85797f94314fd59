//! Actions on several incidents or fixes at once. Without JavaScript, the browser sends the
//! checkboxes of the list as a part of the form.

use super::{FormState, ObjectRef, api_form, result::result_view};
use crate::{
    base::access::has_role,
    components::{data::live_rows::Row, lists::filter::browser::form_query, text::format::plural},
    tr, tr_format, view,
};
use leptos::{
    ev::{MouseEvent, SubmitEvent},
    prelude::*,
};
use opsdeck_api::{
    Query, Role,
    approval::IssueName,
    bulk::{BULK_APPROVAL_PATH, BULK_PATH, form_body},
    incident::{IncidentItem, unresolved},
    member::is_share,
};
use wasm_bindgen::JsCast as _;
use web_sys::HtmlInputElement;

/// Renders a checkbox that selects a row, if the user may change its incident.
pub(crate) fn row_checkbox(item: &IssueName) -> Option<AnyView> {
    may_change(item).then(|| checkbox(vec![row_id(item)], "pick", tr_format!("Select {}", item.name.as_str())))
}

/// Renders a checkbox that selects all rows of a page.
pub(crate) fn page_checkbox(rows: &[Row]) -> Option<AnyView> {
    let ids: Vec<_> = rows
        .iter()
        .map(|row| &row.id)
        .filter(|id| may_change(id))
        .map(row_id)
        .collect();
    (!ids.is_empty()).then(|| checkbox(ids, "", tr("Select all on this page").to_owned()))
}

fn may_change(item: &IssueName) -> bool {
    has_role(Role::Operator, item.namespace.as_str()) && !is_share(&item.name)
}

/// Returns the value of the checkbox in a row, see [`form_body`].
fn row_id(item: &IssueName) -> String {
    let (namespace, name) = (item.namespace.as_str(), item.name.as_str());
    Query::default().and(namespace, name).to_string()
}

fn checkbox(ids: Vec<String>, class: &'static str, label: String) -> AnyView {
    let selected = expect_context::<FormState>().selected_rows;
    let value = ids.join("&");
    let is_checked = move || {
        let is_selected = selected.with(|selected| ids.iter().all(|id| selected.contains(id)));
        // `None` keeps rows selected that the user selected before the script was loaded.
        is_selected.then_some(true)
    };
    view! {
        <label class="check" data-label=label.clone()>
            <input
                type="checkbox"
                class=class
                form=BULK_PATH
                name="items"
                value=value
                aria-label=label.clone()
                prop:checked=is_checked
                on:click=move |event| select_rows(selected, &event)
            />
        </label>
    }
}

/// Updates the selection after a click on a checkbox. With Shift, the click also applies to the
/// rows between the last clicked row and this one.
fn select_rows(selected: RwSignal<Vec<String>>, event: &MouseEvent) {
    let clicked: HtmlInputElement = event_target(event);
    let inputs = document().get_elements_by_class_name("pick");
    let rows: Vec<HtmlInputElement> = (0..inputs.length())
        .filter_map(|index| Some(inputs.item(index)?.unchecked_into()))
        .collect();
    let position = |id: &String| rows.iter().position(|row| row.value() == *id);
    let range = match position(&clicked.value()) {
        Some(end) => {
            let last = selected.with_untracked(|selected| selected.last().and_then(position));
            let start = last.filter(|_| event.shift_key()).unwrap_or(end);
            start.min(end)..start.max(end) + 1
        }
        // The checkbox in the header.
        None => 0..rows.len(),
    };
    for row in &rows[range] {
        row.set_checked(clicked.checked());
    }
    let mut ids: Vec<_> = rows
        .iter()
        .filter(|row| row.checked())
        .map(HtmlInputElement::value)
        .collect();
    if let Some(index) = ids.iter().position(|id| *id == clicked.value()) {
        let last = ids.len() - 1;
        ids.swap(index, last);
    }
    selected.set(ids);
}

/// Renders a checkbox that selects the incidents of all pages. `filter` is the query for the API.
///
/// The checkbox is cleared when `key` changes, so that it never applies to another list.
pub(crate) fn all_pages_checkbox(key: String, filter: String, total: u64) -> AnyView {
    let state = expect_context::<FormState>();
    let checkbox = || view! { <input type="checkbox" name="all" value="true" /> };
    let incidents = plural(total, "incident", "incidents");
    view! {
        <input type="hidden" name="filter" value=filter />
        <label class="check">
            {state.render_once(key, Box::new(checkbox))} {tr_format!("All {} that match the filters", incidents)}
        </label>
    }
}

/// Renders the actions on the selected incidents of the list.
pub(crate) fn selection_actions(all_pages: AnyView) -> AnyView {
    bulk_form(view! {
        // The Enter key presses the first button, which therefore has no action.
        <button type="submit" hidden></button>
        {all_pages}
        <span class="picked" data-some=tr(" selected") data-all=tr("All on this page selected")></span>
        <button class="btn" type="submit" name="action" value="acknowledge" formnovalidate>
            {tr("Acknowledge")}
        </button>
        {durations()}
        <button class="btn" type="submit" name="action" value="snooze" formnovalidate>
            {tr("Snooze")}
        </button>
        <textarea
            name="resolution"
            rows="1"
            required
            aria-label=tr("Resolution")
            placeholder=tr("What fixed the problem")
        ></textarea>
        <button class="btn" type="submit" name="action" value="resolve">
            {tr("Resolve")}
        </button>
    })
}

/// Returns the query for the unresolved incidents of the same resource.
pub(crate) fn workload_filter(incident: &IncidentItem) -> Query {
    unresolved()
        .with("namespace", &incident.namespace)
        .with("kind", &incident.resource.kind)
        .with("resource", &incident.resource.name)
}

/// Renders a form that snoozes all unresolved incidents of the same resource.
pub(crate) fn workload_actions(incident: &IncidentItem) -> AnyView {
    let filter = workload_filter(incident);
    bulk_form(view! {
        <input type="hidden" name="all" value="true" />
        <input type="hidden" name="filter" value=filter.to_string() />
        {durations()}
        <button class="btn" type="submit" name="action" value="snooze">
            {tr("Snooze all incidents of this workload")}
        </button>
    })
}

fn durations() -> AnyView {
    view! {
        <select name="duration" aria-label=tr("Snooze for")>
            <option value="30m">{tr("30 minutes")}</option>
            <option value="1h" selected>
                {tr("1 hour")}
            </option>
            <option value="2h">{tr("2 hours")}</option>
            <option value="4h">{tr("4 hours")}</option>
            <option value="8h">{tr("8 hours")}</option>
            <option value="24h">{tr("1 day")}</option>
        </select>
    }
}

/// Renders a form with these fields, and the result for each incident.
fn bulk_form(fields: AnyView) -> AnyView {
    let state = expect_context::<FormState>();
    let list = ObjectRef::new("/incidents", "", "");
    let values = |event: &SubmitEvent| {
        let action = event.submitter()?.get_attribute("value")?;
        let fields = form_query(event)?.with("action", &action);
        Some(form_body(fields.pairs()))
    };
    let form = api_form(state, &list, BULK_PATH.to_owned(), Box::new(values), fields);
    let result = state.render_once(list.page(), Box::new(move || result_view(state, list.clone())));
    view! { <div class="acts bulk">{form} {result}</div> }
}

/// Renders the form that approves the fixes of its ticked checkboxes, and the result for each.
pub(crate) fn approval_form(content: AnyView) -> AnyView {
    let state = expect_context::<FormState>();
    let list = ObjectRef::new("/approvals", "", "");
    let values = |event: &SubmitEvent| Some(form_body(form_query(event)?.pairs()));
    let form = api_form(state, &list, BULK_APPROVAL_PATH.to_owned(), Box::new(values), content);
    let result = state.render_once(list.page(), Box::new(move || result_view(state, list.clone())));
    view! { <div class="acts">{form} {result}</div> }
}

/// Returns a function that tells whether the [`approval_form`] waits for its response.
pub(crate) fn is_approving() -> impl Fn() -> bool + Copy + Send + Sync {
    let state = expect_context::<FormState>();
    move || state.is_sending(BULK_APPROVAL_PATH)
}

/// A checkbox is rendered once for its value, so its tick never moves to another fix or diff.
pub(crate) fn approval_checkbox(value: String, label: String, selected: RwSignal<Vec<String>>) -> AnyView {
    let key = value.clone();
    let checkbox = move || {
        let (own, is_checked) = (value.clone(), selected.with_untracked(|all| all.contains(&value)));
        let on_change = move |event| {
            selected.update(|all| {
                all.retain(|other| *other != own);
                all.extend(event_target_checked(&event).then(|| own.clone()));
            });
        };
        view! {
            <label class="check">
                <input type="checkbox" name="approvals" value=value.clone() checked=is_checked on:change=on_change />
                <span>{label.clone()}</span>
            </label>
        }
    };
    expect_context::<FormState>().render_once(key, Box::new(checkbox))
}
