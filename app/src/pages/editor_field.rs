//! Fields and errors of the forms that only the server renders.

use crate::{components::form::escape_html, tr, tr_format, view};
use leptos::prelude::*;
use opsdeck_api::{StringMap, fix::ActionParam};

/// Renders the fields of a form.
#[derive(Clone, Copy)]
pub(crate) struct Fields<'a> {
    /// Messages by the id of their field.
    pub(crate) errors: &'a StringMap,
    /// Id of the field that gets the focus.
    pub(crate) focus: &'a str,
}

#[derive(Clone, Copy)]
pub(crate) enum Control<'a> {
    /// A text field with this placeholder.
    Text(&'a str),
    /// An editor for the text of a file.
    File,
    /// A menu of these values. The function returns the label of a value.
    Select(&'a [&'a str], fn(&str) -> String),
}

impl Fields<'_> {
    pub(crate) fn field(self, id: &str, name: &str, label: &str, value: &str, control: Control<'_>) -> AnyView {
        let (error, has_focus) = (self.errors.get(id).cloned(), id == self.focus);
        let label = view! { <label for=id.to_owned()>{label.to_owned()}</label> };
        let (id, name, value) = (id.to_owned(), name.to_owned(), value.to_owned());
        let error_id = error.is_some().then(|| format!("{id}-error"));
        let invalid = error.is_some().then_some("true");
        let control = match control {
            // Only a textarea keeps line breaks. Browsers drop a leading one, so one is added.
            Control::Text(_) if value.contains('\n') => view! {
                <textarea id=id name=name rows="4" aria-invalid=invalid aria-describedby=error_id.clone()
                    inner_html=format!("\n{}", escape_html(&value))></textarea>
            },
            Control::File => view! {
                <textarea class="file" id=id name=name rows=(value.lines().count() + 1).clamp(2, 30).to_string()
                    spellcheck="false" autocapitalize="off" aria-invalid=invalid aria-describedby=error_id.clone()
                    inner_html=format!("\n{}", escape_html(&value))></textarea>
            },
            Control::Text(example) => view! {
                <input type="text" id=id name=name value=value placeholder=example.to_owned() autocomplete="off"
                    autocapitalize="off" aria-invalid=invalid aria-describedby=error_id.clone() />
            },
            Control::Select(choices, label) => {
                // A value that only a newer ChatCLI operator knows stays selected.
                let unknown = Some(value.as_str()).filter(|value| !value.is_empty() && !choices.contains(value));
                let options = choices.iter().copied().chain(unknown).map(|choice| {
                    view! { <option value=choice.to_owned() selected={choice == value}>{label(choice)}</option> }
                });
                view! {
                    <select id=id name=name autofocus=has_focus aria-invalid=invalid aria-describedby=error_id.clone()>
                        <option value="">{tr("Choose")}</option>
                        {options.collect_view()}
                    </select>
                }
            }
        };
        view! {
            <div class="field">
                {label}
                {control}
                {error.map(|error| view! { <p class="error" id=error_id>{error}</p> })}
            </div>
        }
    }

    /// Renders the field for a parameter of an action.
    pub(crate) fn param(self, id: &str, param: &ActionParam, label: &str, value: &str) -> AnyView {
        let choices: Vec<_> = param.choices.iter().map(String::as_str).collect();
        let control = match choices.as_slice() {
            [] => Control::Text(&param.example),
            choices => Control::Select(choices, str::to_owned),
        };
        let label = match param.required {
            true => tr_format!("{} (required)", label),
            false => label.to_owned(),
        };
        self.field(id, &format!("param.{}", param.name), &label, value, control)
    }
}

/// Renders the reason why a form was not accepted, with links to the fields in `errors`.
pub(crate) fn failure_notice(outcome: &'static str, message: &str, errors: &StringMap) -> AnyView {
    let links = errors
        .iter()
        .map(|(id, error)| view! { <li><a class="go" href=format!("#{id}")>{error.clone()}</a></li> });
    view! {
        <div class="notice bad" role="alert" tabindex="-1" autofocus>
            <p><b>{outcome}</b> {message.to_owned()}</p>
            <ul>{links.collect_view()}</ul>
        </div>
    }
}
