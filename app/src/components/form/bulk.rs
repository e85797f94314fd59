//! Actions on several incidents or fixes at once. Without JavaScript, the browser sends the
//! checkboxes of the list as a part of the form. `app/js/selection.js` adds those of other pages.

use super::{
    FormState, ObjectRef, PostForm,
    result::{result_id, result_view},
};
use crate::{
    base::access::has_role,
    components::{
        data::live_rows::Row,
        text::format::{format_count, plural},
    },
    tr, tr_format, view,
};
use leptos::prelude::*;
use opsdeck_api::{
    Query, Role,
    approval::IssueName,
    bulk::{BULK_APPROVAL_PATH, BULK_PATH, MAX_BULK_ITEMS},
    incident::{IncidentItem, unresolved},
    member::is_share,
};

/// Renders a checkbox that selects a row, if the user may change its incident.
pub(crate) fn row_checkbox(item: &IssueName) -> Option<AnyView> {
    may_change(item).then(|| checkbox(vec![row_id(item)], "pick", tr_format!("Select {}", item.name.as_str())))
}

/// Renders a checkbox that selects all rows of a page.
pub(crate) fn page_checkbox(rows: &[Row]) -> Option<AnyView> {
    let ids: Vec<_> = rows
        .iter()
        .filter(|row| !row.has_left)
        .map(|row| &row.id)
        .filter(|id| may_change(id))
        .map(row_id)
        .collect();
    (!ids.is_empty()).then(|| checkbox(ids, "pick-page", tr("Select all on this page").to_owned()))
}

fn may_change(item: &IssueName) -> bool {
    has_role(Role::Operator, item.namespace.as_str()) && !is_share(&item.name)
}

/// Returns the value of the checkbox in a row, see `bulk::form_body`.
fn row_id(item: &IssueName) -> String {
    let (namespace, name) = (item.namespace.as_str(), item.name.as_str());
    Query::default().and(namespace, name).to_string()
}

fn checkbox(ids: Vec<String>, class: &'static str, label: String) -> AnyView {
    // The checkbox of the page follows those of its rows, so it is no part of the draft.
    let is_derived = (class != "pick").then_some("");
    view! {
        <label class="check" data-label=label.clone()>
            <input type="checkbox" class=class form=BULK_PATH name="items" value=ids.join("&") aria-label=label.clone() data-derived=is_derived />
        </label>
    }
}

/// Renders a checkbox that selects the incidents of all pages. `filter` is the query for the API.
///
/// The tick is no part of the draft, and is cleared when `key` changes. It would otherwise apply to
/// incidents that the user has never seen.
pub(crate) fn all_pages_checkbox(key: String, filter: String, total: u64) -> AnyView {
    if total > MAX_BULK_ITEMS as u64 {
        let limit = format_count(MAX_BULK_ITEMS as u64);
        return view! { <span class="dim">{tr_format!("To select all pages, filter the list to at most {} incidents.", limit)}</span> };
    }
    let incidents = plural(total, "incident", "incidents");
    let checkbox = || view! { <input type="checkbox" name="all" value="true" data-derived="" /> };
    view! {
        <input type="hidden" name="filter" value=filter />
        <label class="check">
            {FormState::current().render_once(key, Box::new(checkbox))} {tr_format!("All {} that match the filters", incidents)}
        </label>
    }
}

/// Renders the actions on the selected incidents of the list.
pub(crate) fn selection_actions(all_pages: AnyView) -> AnyView {
    bulk_form(
        "/incidents",
        "list",
        "acts bulk",
        view! {
            // The Enter key presses the first button, and does nothing if that is disabled.
            <button type="submit" hidden disabled></button>
            {all_pages}
            <span class="picked" data-some=tr(" selected") data-all=tr("All on this page selected")></span>
            <span class="other-pages"></span>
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
        },
    )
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
    bulk_form(
        "/incidents",
        "workload",
        "acts bulk",
        view! {
            <input type="hidden" name="all" value="true" />
            <input type="hidden" name="filter" value=filter.to_string() />
            {durations()}
            <button class="btn" type="submit" name="action" value="snooze">
                {tr("Snooze all incidents of this workload")}
            </button>
        },
    )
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

/// Renders a form for several objects of a list, and the result for each. `draft` tells it from
/// other forms with this path.
fn bulk_form(list: &'static str, draft: &str, class: &'static str, content: AnyView) -> AnyView {
    let (state, list) = (FormState::current(), ObjectRef::new(list, "", ""));
    let path = list.path("bulk");
    let form = PostForm {
        key: format!("{path} {draft}"),
        // Checkboxes in a table belong to the form through its id.
        id: (path == BULK_PATH).then_some(BULK_PATH),
        ..PostForm::new(&path).returning_to(&result_id(&list))
    };
    let result = state.render_once(list.page(), Box::new(move || result_view(state, list.clone())));
    view! { <div class=class>{form.view(content)} {result}</div> }
}

/// Renders the form that approves the fixes of its ticked checkboxes, and the result for each.
pub(crate) fn approval_form(content: AnyView) -> AnyView {
    bulk_form("/approvals", "fixes", "acts", content)
}

/// Returns a function that tells whether the [`approval_form`] waits for its response.
pub(crate) fn is_approving() -> impl Fn() -> bool + Copy + Send + Sync {
    let state = FormState::current();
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
    FormState::current().render_once(key, Box::new(checkbox))
}
