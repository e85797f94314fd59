//! Sends forms from the browser, and keeps their answers.

use crate::{PageContext, Submission, base::client::Api, components::data::refresh::Refresh};
use leptos::{
    ev::SubmitEvent,
    prelude::*,
    tachys::{reactive_graph::OwnedView, view::keyed::keyed},
    task::spawn_local,
};
use leptos_router::{
    NavigateOptions,
    hooks::{use_location, use_navigate},
};
use opsdeck_api::{Query, form};
use web_sys::{Event, FormData, HtmlFormElement};

/// State of all forms on the page. The forms are rendered again when data is loaded, but their
/// state stays.
#[derive(Clone, Copy)]
pub(crate) struct FormState {
    /// Key of the open operation.
    pub(super) open: RwSignal<Option<String>>,
    /// The API paths that have not answered yet.
    pub(super) sending: RwSignal<Vec<String>>,
    pub(super) answers: RwSignal<Vec<Submission>>,
    /// The page to which a success leads, until the router has opened it.
    destination: RwSignal<Option<String>>,
    refresh: Refresh,
    api: StoredValue<Api>,
    /// Owner of the views that are rendered once.
    owner: StoredValue<Owner>,
}

impl FormState {
    pub(crate) fn provide() {
        let submission = expect_context::<PageContext>().submission;
        let refused = submission.as_ref().filter(|submission| submission.error.is_some());
        let state = Self {
            open: RwSignal::new(refused.map(super::operation::key_of)),
            sending: RwSignal::default(),
            answers: RwSignal::new(Vec::from_iter(submission)),
            destination: RwSignal::default(),
            refresh: expect_context(),
            api: StoredValue::new(Api::current()),
            owner: StoredValue::new(Owner::current().unwrap_or_default()),
        };
        provide_context(state);
        let (pathname, navigate) = (use_location().pathname, use_navigate());
        Effect::new(move || {
            if let Some(page) = state.destination.get() {
                let options = NavigateOptions {
                    resolve: false,
                    ..NavigateOptions::default()
                };
                navigate(&page, options);
            }
        });
        Effect::new(move |previous: Option<String>| {
            let path = pathname.get();
            if previous.is_some_and(|previous| previous != path) {
                state.open.set(None);
                // The page to which a form has led shows its answer.
                let destination = state.destination.write_untracked().take();
                if destination.is_none_or(|page| path_of(&page) != path) {
                    state.answers.set(Vec::new());
                }
            }
            path
        });
    }

    pub(crate) fn current() -> Self {
        expect_context()
    }

    /// Returns the last answer whose API path matches.
    pub(crate) fn answer(self, matches: impl Fn(&str) -> bool) -> Option<Submission> {
        self.answers
            .with(|answers| answers.iter().rfind(|it| matches(&it.path)).cloned())
    }

    pub(super) fn is_sending(self, path: &str) -> bool {
        self.sending.with(|paths| paths.iter().any(|it| it == path))
    }

    /// Renders a view once per key, so that the text cursor and the focus stay when data is loaded.
    ///
    /// This needs the `keyed` view of Leptos. `<For>` wraps it in a closure, and Leptos replaces
    /// the elements of closures when it renders the page again.
    pub(super) fn render_once(self, key: String, view: Box<dyn Fn() -> AnyView + Send>) -> AnyView {
        let parent = self.owner.get_value();
        let render = move |_, _| {
            let owner = parent.with(Owner::new);
            let view = owner.with(&view);
            (|_| (), OwnedView::new_with_owner(view, owner))
        };
        keyed([key], String::clone, render).into_any()
    }

    pub(super) fn submit(self, event: &SubmitEvent) {
        if event
            .submitter()
            .is_some_and(|button| button.has_attribute("formmethod"))
        {
            return;
        }
        event.prevent_default();
        let form: HtmlFormElement = event_target(event);
        let fields = read_fields(&form, event).unwrap_or_default();
        let path = fields.first("act").unwrap_or_default().to_owned();
        if untrack(|| self.is_sending(&path)) {
            return;
        }
        self.answers.set(Vec::new());
        self.sending.write().push(path.clone());
        let (api, page) = (self.api.get_value(), window().location().pathname().unwrap_or_default());
        spawn_local(async move {
            let response = api.write(&form::Write::of(&fields), form::answer(&fields)).await;
            let answer = Submission::new(&fields, response);
            // `app/js/drafts.js` waits for these events.
            let name = if answer.error.is_none() {
                "opsdeck-saved"
            } else {
                "opsdeck-refused"
            };
            let _ = Event::new(name).map(|event| form.dispatch_event(&event));
            // The sign-in form may have replaced the frame.
            if self
                .sending
                .try_update(|paths| paths.retain(|it| *it != path))
                .is_some()
            {
                self.finish(&fields, answer, &page);
            }
        });
    }

    /// `page` is the path of the page on which the form was sent.
    fn finish(self, fields: &Query, answer: Submission, page: &str) {
        let next = form::next_page(fields, answer.results.first());
        let has_stayed = window().location().pathname().is_ok_and(|path| path == page);
        let is_done = answer.error.is_none();
        let moves = is_done && has_stayed && fields.first("retry") != Some(&next);
        let is_outdated = is_done || answer.refusal().is_some_and(|error| error.status == 409);
        if is_outdated && (!moves || path_of(&next) == page) {
            self.refresh.trigger();
        }
        if is_done {
            self.open
                .update(|open| drop(open.take_if(|key| key.starts_with(&answer.path))));
        }
        if moves {
            self.destination.set(Some(next));
        }
        self.answers.write().push(answer);
    }
}

fn path_of(page: &str) -> &str {
    page.split(['?', '#']).next().unwrap_or_default()
}

/// Returns what the browser would send.
fn read_fields(form: &HtmlFormElement, event: &SubmitEvent) -> Option<Query> {
    let data = FormData::new_with_form(form).ok()?;
    let mut fields = Query::default();
    for pair in js_sys::try_iter(&data).ok()??.flatten() {
        let pair = js_sys::Array::from(&pair);
        fields = fields.and(&pair.get(0).as_string()?, &pair.get(1).as_string()?);
    }
    let button = event.submitter();
    if let Some((name, value)) = button.and_then(|it| it.get_attribute("name").zip(it.get_attribute("value"))) {
        fields = fields.and(&name, &value);
    }
    Some(fields)
}
