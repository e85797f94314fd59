//! Forms for operations on objects, such as resolving an incident. With JavaScript, the page calls
//! the API and stays open. Without it, a form posts to the server, which renders the page again.

pub(crate) mod bulk;
mod drafts;
mod field;
pub(crate) mod page_form;
mod result;

use crate::{
    Session,
    base::{
        access::{has_role, read_only_reason},
        client::Api,
        page::PageContext,
    },
    components::{
        data::refresh::Refresh,
        text::link::{href, object_href, object_path, use_query},
    },
    tr, view,
};
use drafts::Drafts;
pub(crate) use drafts::{draft_texts, unsent_drafts};
use field::VERSION_FIELDS;
pub(crate) use field::{FormField, PLAN_HASH, escape_html};
use leptos::{
    ev,
    prelude::*,
    tachys::{reactive_graph::OwnedView, view::keyed::keyed},
    task::spawn_local,
};
use leptos_router::hooks::use_location;
use opsdeck_api::{Role, bulk::BULK_PATH, request::form_body};
use result::{SubmitState, result_id, result_view};
use serde_json::Value;
use std::collections::BTreeMap;
use wasm_bindgen::JsCast as _;
use web_sys::{Element, HtmlDetailsElement, HtmlElement, HtmlFormElement};

/// State of all forms on the page. The forms are rendered again when data is loaded, but their
/// state stays.
#[derive(Clone, Copy, Debug)]
pub(crate) struct FormState {
    /// Key of the open form, see [`form_key`].
    open: RwSignal<Option<String>>,
    drafts: Drafts,
    /// By API path.
    submissions: RwSignal<BTreeMap<String, SubmitState>>,
    /// Ids of the rows that are selected for a bulk action. The last clicked row is the last one.
    selected_rows: RwSignal<Vec<String>>,
    /// Owner of the views that are rendered once.
    owner: StoredValue<Owner>,
}

/// Identifies an object by the path of its list, such as `/incidents`, or the list itself if the
/// name is empty.
#[derive(Clone, Debug)]
pub(crate) struct ObjectRef {
    list: &'static str,
    namespace: String,
    name: String,
    /// Empty, or a fragment such as `#model`. See [`ObjectRef::in_section`].
    section: String,
}

/// An operation that the user can start.
pub(crate) struct Operation {
    /// Last segment of the API path.
    verb: &'static str,
    label: String,
    /// CSS class of the button: `go` for the primary operation, `no` for a rejection.
    class: &'static str,
    form: Option<Form>,
    /// Hidden fields of an operation without a form.
    values: Vec<FormField>,
}

/// The form of an operation. The button of the operation opens it.
pub(crate) struct Form {
    /// Describes the effect of the operation.
    pub(crate) consequence: AnyView,
    pub(crate) fields: Vec<FormField>,
    pub(crate) button: String,
}

// === impl FormState ===

impl FormState {
    pub(crate) fn provide() {
        let submission = expect_context::<PageContext>().submission;
        let failed = submission.as_ref().filter(|submission| submission.error.is_some());
        let mut submissions = BTreeMap::new();
        submissions.extend(submission.clone().map(SubmitState::from_submission));
        let state = Self {
            open: RwSignal::new(failed.map(|failed| {
                let version = VERSION_FIELDS.iter().find_map(|name| failed.values.get(*name));
                format!("{} {}", failed.path, version.map_or("", String::as_str))
            })),
            drafts: Drafts::new(failed),
            submissions: RwSignal::new(submissions),
            selected_rows: RwSignal::new(Vec::new()),
            owner: StoredValue::new(Owner::current().unwrap_or_default()),
        };
        provide_context(state);
        let pathname = use_location().pathname;
        Effect::new(move |previous: Option<String>| {
            let path = pathname.get();
            if previous.is_some_and(|previous| previous != path) {
                state.open.set(None);
                state.clear_results();
            }
            path
        });
    }

    /// Deletes the texts that the user typed.
    pub(crate) fn clear_drafts(self) {
        self.drafts.clear();
    }

    /// Removes the messages of finished operations, errors too.
    fn clear_results(self) {
        self.submissions
            .update(|submissions| submissions.retain(|_, submission| matches!(submission, SubmitState::Sending)));
    }

    fn is_sending(self, path: &str) -> bool {
        self.submissions
            .with(|submissions| matches!(submissions.get(path), Some(SubmitState::Sending)))
    }

    /// Renders a view once per key, so that the text cursor and the focus stay when data is loaded.
    ///
    /// This needs the `keyed` view of Leptos. `<For>` wraps it in a closure, and Leptos replaces
    /// the elements of closures when it renders the page again.
    fn render_once(self, key: String, view: Box<dyn Fn() -> AnyView + Send>) -> AnyView {
        let parent = self.owner.get_value();
        let render = move |_, _| {
            let owner = parent.with(Owner::new);
            let view = owner.with(&view);
            (|_| (), OwnedView::new_with_owner(view, owner))
        };
        keyed([key], String::clone, render).into_any()
    }

    /// Sends the values of a form. `form` is the HTML element.
    fn submit(self, path: String, values: Value, form: Element, api: Api, refresh: Refresh) {
        if untrack(|| self.is_sending(&path)) {
            return;
        }
        self.clear_results();
        self.submissions.update(|submissions| {
            submissions.insert(path.clone(), SubmitState::Sending);
        });
        let draft = self.drafts.get_untracked(&path);
        spawn_local(async move {
            let result = api.write(&path, &values).await;
            if result.as_ref().err().is_none_or(|error| error.status == 409) {
                refresh.trigger();
            }
            if result.is_ok() {
                // Text that was typed while the form was being sent stays.
                if self.drafts.get_untracked(&path) == draft {
                    self.drafts.remove(&path);
                }
                if path == BULK_PATH {
                    form.unchecked_ref::<HtmlFormElement>().reset();
                    self.selected_rows.set(Vec::new());
                }
                let focused = document().active_element();
                if focused.is_some_and(|focused| form.contains(Some(&focused))) {
                    let operations = form.closest(".acts").ok().flatten();
                    // The message can only be focused after it has been rendered.
                    request_animation_frame(move || {
                        focus(operations.and_then(|operations| operations.query_selector(".outcome").ok().flatten()));
                    });
                }
                self.open
                    .update(|open| *open = open.take().filter(|open| !open.starts_with(&path)));
            }
            self.submissions.update(|submissions| {
                submissions.insert(path, SubmitState::from_result(result));
            });
        });
    }
}

// === impl ObjectRef ===

impl ObjectRef {
    pub(crate) fn new(list: &'static str, namespace: &str, name: &str) -> Self {
        Self {
            list,
            namespace: namespace.to_owned(),
            name: name.to_owned(),
            section: String::new(),
        }
    }

    /// Gives a second group of operations on one object its own results. The section becomes the
    /// fragment of their paths, which is not sent to the API.
    pub(crate) fn in_section(self, section: &str) -> Self {
        let section = format!("#{section}");
        Self { section, ..self }
    }

    /// Returns the API path of an operation.
    fn path(&self, verb: &str) -> String {
        if self.name.is_empty() {
            return format!("{}/{verb}", self.list);
        }
        object_path(self.list, &self.namespace, &self.name, &format!("/{verb}")) + &self.section
    }

    fn page(&self) -> String {
        if self.name.is_empty() {
            return href(self.list);
        }
        object_href(self.list, &self.namespace, &self.name)
    }

    /// Returns the verb of an API path, if the path is an operation on this object.
    fn verb_of<'a>(&self, path: &'a str) -> Option<&'a str> {
        let verb = path.split('?').next()?.rsplit('/').next()?;
        (path == self.path(verb)).then_some(verb)
    }
}

// === impl Operation ===

impl Operation {
    /// Creates an operation without a form. Callers use `Option::filter` to remove operations that
    /// do not apply.
    pub(crate) fn one_click(verb: &'static str, label: &str) -> Option<Self> {
        Self::with_values(verb, label, "", Vec::new())
    }

    /// Creates an operation that sends hidden fields with one click.
    pub(crate) fn with_values(
        verb: &'static str,
        label: &str,
        class: &'static str,
        values: Vec<FormField>,
    ) -> Option<Self> {
        Some(Self {
            verb,
            label: tr(label).to_owned(),
            class,
            form: None,
            values,
        })
    }

    pub(crate) fn with_form(verb: &'static str, label: &str, class: &'static str, form: Form) -> Option<Self> {
        Some(Self {
            verb,
            label: tr(label).to_owned(),
            class,
            form: Some(form),
            values: Vec::new(),
        })
    }
}

/// Renders the operations on an object and their results. Users with read-only access see
/// `permission` instead, which describes what operators may do.
///
/// Pass `None` for an operation that does not apply, so that the other operations keep their
/// elements.
pub(crate) fn operation_forms(
    object: ObjectRef,
    permission: &'static str,
    operations: Vec<Option<Operation>>,
) -> AnyView {
    operation_bar(object, permission, operations, &|_| false, [None, None])
}

/// Like [`operation_forms`], with links. "More" shows the folded verbs and the second link.
pub(crate) fn operation_bar(
    object: ObjectRef,
    permission: &'static str,
    operations: Vec<Option<Operation>>,
    is_folded: &dyn Fn(&str) -> bool,
    [link, folded_link]: [Option<AnyView>; 2],
) -> AnyView {
    let state = expect_context::<FormState>();
    let may_write = has_role(Role::Operator, &object.namespace);
    let denied = (!may_write && !permission.is_empty())
        .then(|| view! { <p class="dim">{read_only_reason(&object.namespace, permission)}</p> });
    let operations: Vec<_> = operations
        .into_iter()
        .map(|operation| operation.filter(|_| may_write))
        .collect();
    let offered = operations.iter().flatten().map(|operation| operation.verb).collect();
    let has_more = (operations.iter().flatten()).any(|operation| is_folded(operation.verb));
    let views = operations.into_iter().map(|operation| match operation {
        Some(it) if is_folded(it.verb) => (None, Some(operation_view(state, &object, it))),
        other => (other.map(|it| operation_view(state, &object, it)), None),
    });
    let (forms, others): (Vec<_>, Vec<_>) = views.unzip();
    // The forms follow the `details`, so that an open one stays visible while it is closed.
    let more = has_more.then(|| {
        view! {
            <div class="more-menu">
                <details class="more-acts"><summary class="btn">{tr("More")}</summary></details>
                <div class="other-acts">{others} {folded_link}</div>
            </div>
        }
    });
    let result = {
        let object = object.clone();
        state.render_once(object.page(), Box::new(move || result_view(state, object.clone())))
    };
    view! { <div class="acts">{denied} {forms} {link} {more} {result} {unsent_drafts(object, offered)}</div> }
}

fn operation_view(state: FormState, object: &ObjectRef, operation: Operation) -> AnyView {
    let Operation {
        verb,
        label,
        class,
        form,
        values,
    } = operation;
    let path = object.path(verb);
    let Some(form) = form else {
        let class = if class == "go" { "btn go" } else { "btn" };
        let form = Form {
            consequence: ().into_any(),
            fields: values,
            button: label,
        };
        return form_view(state, object, path, form, class);
    };
    let key = form_key(&path, &form.fields);
    let is_open = {
        let key = key.clone();
        move || state.open.with(|open| open.as_ref() == Some(&key))
    };
    let on_toggle = move |event: ev::Event| {
        let is_open = event_target::<HtmlDetailsElement>(&event).open();
        state.open.update(|open| match is_open {
            true => *open = Some(key.clone()),
            false => *open = open.take().filter(|open| *open != key),
        });
    };
    let on_keydown = move |event: ev::KeyboardEvent| {
        if event.key() == "Escape"
            && let Ok(Some(details)) = event_target::<Element>(&event).closest("details")
        {
            // `state.open` may not be set yet, because browsers send the toggle event later.
            let _ = details.remove_attribute("open");
            focus(details.query_selector("summary").ok().flatten());
        }
    };
    let has_draft = {
        let path = path.clone();
        move || state.drafts.has_text(&path).then_some(tr(" (draft)"))
    };
    let id = format!("{verb}-{}{}", object.name, object.section.replace('#', "-"));
    let button_class = if class == "no" { "btn no" } else { "btn go" };
    let form = form_view(state, object, path, form, button_class);
    view! {
        <details class="act" name="act" id=id open=is_open on:toggle=on_toggle on:keydown=on_keydown>
            <summary class=format!("btn {class}")>{label} {has_draft}</summary>
            <div class="form">{form}</div>
        </details>
    }
}

fn form_view(state: FormState, object: &ObjectRef, path: String, form: Form, button_class: &'static str) -> AnyView {
    let fields = form.fields;
    let inputs = {
        let (path, fields) = (path.clone(), fields.clone());
        let key = form_key(&path, &fields);
        let view = move || {
            let views = fields
                .iter()
                .map(|field| field.clone().view(path.clone(), state.drafts));
            views.collect_view().into_any()
        };
        state.render_once(key, Box::new(view))
    };
    let is_sending = {
        let path = path.clone();
        move || state.is_sending(&path).then_some("true")
    };
    let values = {
        let path = path.clone();
        move |_: &ev::SubmitEvent| {
            let values = fields
                .iter()
                .map(|field| (field.name().to_owned(), field.value(&path, state.drafts)));
            Some(form_body(values))
        }
    };
    let content = view! {
        {form.consequence}
        {inputs}
        <button class=button_class type="submit" aria-disabled=is_sending>
            {form.button}
        </button>
    };
    api_form(state, object, path, Box::new(values), content)
}

/// Returns the body of the API request, or `None` to send nothing.
type RequestBody = Box<dyn Fn(&ev::SubmitEvent) -> Option<Value>>;

/// Renders a form that sends `values` to the API.
fn api_form(state: FormState, object: &ObjectRef, path: String, values: RequestBody, content: AnyView) -> AnyView {
    let api = Api::current();
    let refresh = expect_context::<Refresh>();
    let session = expect_context::<RwSignal<Session>>().get_untracked();
    let key_id = session.map(|user| user.key_id).unwrap_or_default();
    // Without JavaScript, the browser scrolls to the result.
    let action = format!("{}#{}", href("/act"), result_id(object));
    let page = use_query().get_untracked().on(&use_location().pathname.get_untracked());
    let on_submit = {
        let path = path.clone();
        move |event: ev::SubmitEvent| {
            event.prevent_default();
            if let Some(values) = values(&event) {
                state.submit(path.clone(), values, event_target(&event), api.clone(), refresh);
            }
        }
    };
    // Checkboxes in a table belong to the form through its id.
    let id = path.clone();
    view! {
        <form id=id method="post" action=action on:submit=on_submit>
            <input type="hidden" name="act" value=path />
            <input type="hidden" name="next" value=page />
            <input type="hidden" name="caller" value=key_id />
            {content}
        </form>
    }
}

/// Identifies a form together with the plan or the text that the user has read.
fn form_key(path: &str, fields: &[FormField]) -> String {
    let version = fields.iter().find(|field| VERSION_FIELDS.contains(&field.name()));
    format!("{path} {}", version.map_or("", FormField::default_value))
}

pub(crate) fn focus(element: Option<Element>) {
    if let Some(element) = element.and_then(|element| element.dyn_into::<HtmlElement>().ok()) {
        let _ = element.focus();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn path_of_other_object_has_no_verb() {
        let object = ObjectRef::new("/incidents", "shop", "web");
        assert_eq!(object.path("resolve"), "/incidents/web/resolve?namespace=shop");
        assert_eq!(object.verb_of("/incidents/web/resolve?namespace=shop"), Some("resolve"));
        for other in [
            "/incidents/web/resolve?namespace=bank",
            "/incidents/web2/resolve?namespace=shop",
            "/approvals/web/resolve?namespace=shop",
            "/incidents/web/resolve?namespace=shop#model",
            "/incidents",
            "",
        ] {
            assert_eq!(object.verb_of(other), None, "{other}");
        }
    }
}
