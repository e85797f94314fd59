//! The one kind of form that writes. Operations, forms of whole pages and editors are a
//! [`PostForm`].
//!
//! A form is plain HTML, whose hidden fields name a path of the API. `opsdeck_api::form` turns its
//! fields into the request. Without JavaScript, the server sends that request and renders the page
//! again. With it, the browser does, and the page stays open. Either way the answer is a
//! `Submission`, which `result` shows until the user sends another form or leaves. If the API asks
//! a question, the form shows it with a checkbox. `app/js/drafts.js` keeps what is typed.

pub(crate) mod bulk;
mod field;
mod operation;
mod result;
mod state;
mod unsent;

use crate::{
    PageContext, Session, Submission,
    components::text::link::{href, use_query},
    view,
};
pub(crate) use field::{FormField, PLAN_HASH, escape_html, hidden, label_of};
use leptos::prelude::*;
use leptos_router::hooks::use_location;
pub(crate) use operation::{Form, ObjectRef, Operation, operation_bar, operation_forms};
use opsdeck_api::{Query, form};
pub(crate) use result::{notice, outcome, refusal, refusal_notice, success_notice};
pub(crate) use state::FormState;
pub(crate) use unsent::{unsent_drafts, unsent_texts};
use wasm_bindgen::JsCast as _;
use web_sys::{Element, HtmlElement};

/// A form that writes to a path of the API.
pub(crate) struct PostForm {
    path: String,
    is_delete: bool,
    /// None stays on the page.
    next: Option<String>,
    class: &'static str,
    anchor: String,
    /// Identifies the draft of the form.
    key: String,
    id: Option<&'static str>,
    is_editor: bool,
}

impl PostForm {
    pub(crate) fn new(path: &str) -> Self {
        Self {
            path: path.to_owned(),
            is_delete: false,
            next: None,
            class: "",
            anchor: String::new(),
            key: path.to_owned(),
            id: None,
            is_editor: false,
        }
    }

    /// Creates the form that a page consists of. The query of the page fills it, so each query has
    /// its own draft.
    pub(crate) fn of_page(path: &str) -> Self {
        Self {
            key: format!("{path} {}", current_page()),
            class: "editor",
            ..Self::new(path)
        }
    }

    /// Creates a form whose buttons add and remove fields. It posts to its own page, and the server
    /// checks its fields.
    #[cfg(feature = "ssr")]
    pub(crate) fn of_editor(path: &str) -> Self {
        Self {
            // The path can depend on the fields.
            key: format!(" {}", current_page()),
            is_editor: true,
            ..Self::of_page(path)
        }
    }

    pub(crate) fn deleting(path: &str) -> Self {
        Self {
            is_delete: true,
            ..Self::new(path)
        }
    }

    /// Opens a page after a success. See `form::next_page`.
    pub(crate) fn then(self, page: &str) -> Self {
        let next = Some(href(page));
        Self { next, ..self }
    }

    pub(crate) fn class(self, class: &'static str) -> Self {
        Self { class, ..self }
    }

    /// Without JavaScript, the browser returns to the element with this id.
    pub(crate) fn returning_to(self, id: &str) -> Self {
        let anchor = format!("#{id}");
        Self { anchor, ..self }
    }

    pub(crate) fn view(self, content: AnyView) -> AnyView {
        let state = FormState::current();
        let session = expect_context::<RwSignal<Session>>().get_untracked();
        let caller = session.map(|user| user.key_id).unwrap_or_default();
        let page = current_page();
        // Browsers ignore `autofocus` if the URL points to a field. `#` removes such a target.
        let action = if self.is_editor {
            "#".to_owned()
        } else {
            href("/act") + &self.anchor
        };
        // Without JavaScript, an anchor decides where the page opens.
        let focuses_question = cfg!(feature = "ssr") && self.anchor.is_empty();
        let path = self.path.clone();
        let is_sending = move || state.is_sending(&path).then_some("true");
        view! {
            <form
                id=self.id
                class=self.class
                method="post"
                action=action
                novalidate=self.is_editor
                data-form=self.key
                aria-busy=is_sending
                on:submit=move |event| state.submit(&event)
            >
                {hidden("act", &self.path)}
                {hidden("next", self.next.as_ref().unwrap_or(&page))}
                {hidden("retry", &page)}
                {hidden("caller", &caller)}
                {self.is_delete.then(|| hidden("method", "delete"))}
                {content}
                {result::question(state, self.path, focuses_question)}
            </form>
        }
    }
}

/// Returns the query of the page. A button that only shows something sends its form with GET, which
/// also puts the hidden fields there.
pub(crate) fn page_query() -> Query {
    let query = use_query().get_untracked();
    let fields = query.pairs().filter(|(name, _)| !form::is_control(name));
    fields.fold(Query::default(), |all, (name, value)| all.and(name, value))
}

fn current_page() -> String {
    page_query().on(&use_location().pathname.get_untracked())
}

/// Replaces default values by those of the form that the server has just refused.
pub(crate) fn initial_values(path: &str, defaults: Query) -> Query {
    let refused = refused_by_server().filter(|it| it.path == path);
    let values = refused.iter().flat_map(|it| &it.values);
    let values = values.fold(defaults, |all, (name, value)| all.without(name).and(name, value));
    let originals = refused.iter().flat_map(|it| &it.originals);
    originals.fold(values, |all, (name, text)| {
        all.and(&format!("{}{name}", form::ORIGINAL), text)
    })
}

/// Returns the refused form that has led to this page, until the user has gone on.
fn refused_by_server() -> Option<Submission> {
    let submission = expect_context::<PageContext>().submission?;
    let is_shown = (FormState::current().answers).with_untracked(|answers| answers.contains(&submission));
    (is_shown && submission.error.is_some()).then_some(submission)
}

/// Renders a link that leaves a form, and discards its draft.
pub(crate) fn cancel_link(target: String) -> AnyView {
    view! { <a class="btn" href=target data-discard="">{crate::tr("Cancel")}</a> }
}

pub(crate) fn focus(element: Option<Element>) {
    if let Some(element) = element.and_then(|element| element.dyn_into::<HtmlElement>().ok()) {
        let _ = element.focus();
    }
}
