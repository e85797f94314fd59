//! The form of an editor, and its fields with their errors.

use crate::{
    components::form::{FormField, FormState, PostForm, refusal_notice},
    tr, view,
};
use leptos::prelude::*;
use opsdeck_api::{Query, StringMap, fix::ActionParam};

/// Renders the fields of a form.
#[derive(Clone, Copy)]
pub(super) struct Fields<'a> {
    /// Messages by the id of their field.
    pub(super) errors: &'a StringMap,
    /// Id of the field that gets the focus.
    pub(super) focus: &'a str,
}

impl Fields<'_> {
    /// `submit` is the value of the button that the Enter key presses.
    pub(super) fn form(self, form: PostForm, submit: &'static str, content: AnyView) -> AnyView {
        let links = (self.errors.iter())
            .map(|(id, error)| view! { <li><a class="go" href=format!("#{id}")>{tr(error).to_owned()}</a></li> });
        let links = view! { <ul>{links.collect_view()}</ul> };
        let answer = untrack(|| FormState::current().answer(|_| true));
        form.view(view! {
            <button type="submit" name="button" value=submit hidden></button>
            {answer.and_then(|answer| refusal_notice(&answer, Some(links)))}
            {content}
        })
    }

    pub(super) fn field(self, id: &str, field: FormField, value: &str) -> AnyView {
        let error = self.errors.get(id).map(|error| tr(error).to_owned());
        (field.id(id).value(value).marked(error, id == self.focus)).view(&Query::default())
    }

    /// Renders the field for a parameter of an action.
    pub(super) fn param(self, id: &str, param: &ActionParam, label: &str, value: &str) -> AnyView {
        let name = format!("param.{}", param.name);
        let choices: Vec<_> = param.choices.iter().map(String::as_str).collect();
        let field = if choices.is_empty() {
            FormField::input(&name, label).example(&param.example)
        } else {
            FormField::menu(&name, label, &choices, str::to_owned)
        };
        self.field(id, field.required_if(param.required), value)
    }
}
