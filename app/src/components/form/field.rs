//! The fields of a form.

use crate::{tr, view};
use leptos::prelude::*;
use opsdeck_api::{
    Query,
    form::{LABEL, ORIGINAL},
    kinds::Choice,
};

/// If this field changes, the form of its operation closes, so that the user reads the new fix.
pub(crate) const PLAN_HASH: &str = "planHash";

/// A field of the request body.
#[derive(Clone, Default)]
pub(crate) struct FormField {
    pub(super) name: String,
    label: String,
    pub(super) value: String,
    control: Control,
    id: Option<String>,
    placeholder: String,
    is_required: bool,
    /// The value is a stored text, which somebody else can change meanwhile.
    is_stored: bool,
    error: Option<String>,
    has_focus: bool,
}

#[derive(Clone, Default)]
enum Control {
    #[default]
    Hidden,
    /// Has the HTML type, and the suggested values with their labels.
    Input(&'static str, &'static [Choice]),
    TextArea,
    /// The text of a file.
    #[cfg(feature = "ssr")]
    File,
    /// Has the values with their labels.
    Select(Vec<(String, String)>),
}

impl FormField {
    fn new(name: &str, label: &str, control: Control) -> Self {
        Self {
            name: name.to_owned(),
            label: tr(label).to_owned(),
            control,
            ..Self::default()
        }
    }

    pub(crate) fn hidden(name: &str, value: &str) -> Self {
        Self::new(name, "", Control::Hidden).value(value)
    }

    pub(crate) fn input(name: &str, label: &str) -> Self {
        Self::suggesting(name, label, &[])
    }

    pub(crate) fn suggesting(name: &str, label: &str, suggestions: &'static [Choice]) -> Self {
        Self::new(name, label, Control::Input("text", suggestions))
    }

    pub(crate) fn date(name: &str, label: &str) -> Self {
        Self::new(name, label, Control::Input("date", &[]))
    }

    pub(crate) fn text_area(name: &str, label: &str, placeholder: &str) -> Self {
        Self::new(name, label, Control::TextArea).example(tr(placeholder))
    }

    /// Starts with "Choose", unless a choice is empty.
    pub(crate) fn select(name: &str, label: &str, choices: &[Choice]) -> Self {
        let choices = choices
            .iter()
            .map(|(value, label)| ((*value).to_owned(), tr(label).to_owned()));
        Self::select_of(name, label, choices.collect())
    }

    /// Like [`Self::select`], for values and labels that come from data.
    pub(crate) fn select_of(name: &str, label: &str, choices: Vec<(String, String)>) -> Self {
        Self::new(name, label, Control::Select(choices))
    }

    pub(crate) fn value(self, value: &str) -> Self {
        let value = value.to_owned();
        Self { value, ..self }
    }

    /// Sets a stored text as the value. It is sent only if the user changes it.
    pub(crate) fn stored(self, value: &str) -> Self {
        Self {
            is_stored: true,
            ..self.value(value)
        }
    }

    pub(crate) fn example(self, text: &str) -> Self {
        let placeholder = text.to_owned();
        Self { placeholder, ..self }
    }

    pub(crate) fn required(self) -> Self {
        self.required_if(true)
    }

    pub(crate) fn required_if(self, is_required: bool) -> Self {
        Self { is_required, ..self }
    }

    /// Needed if the page has another field of this name.
    pub(crate) fn id(self, id: &str) -> Self {
        let id = Some(id.to_owned());
        Self { id, ..self }
    }

    /// `values` replace the value of the field. See `initial_values`.
    pub(crate) fn view(self, values: &Query) -> AnyView {
        if matches!(self.control, Control::Hidden) {
            return hidden(&self.name, &self.value);
        }
        let value = values.first(&self.name).unwrap_or(&self.value).to_owned();
        let id = self.id.clone().unwrap_or_else(|| format!("field-{}", self.name));
        let original = self.is_stored.then(|| self.original(values));
        let is_text = !matches!(self.control, Control::Select(_));
        let error = (self.error.clone()).map(|text| view! { <p class="error" id=format!("{id}-error")>{text}</p> });
        view! {
            <div class="field">
                <label for=id.clone()>{self.label.clone()}</label>
                {self.control(id.clone(), value)}
                {is_text.then(|| label_of(&self.name, &self.label))} {original} {error}
            </div>
        }
    }

    /// Renders the stored text, visibly if a refused form has shown an older one. With JavaScript,
    /// `app/js/drafts.js` does that in the empty element, before the form is sent.
    fn original(&self, values: &Query) -> AnyView {
        let name = format!("{ORIGINAL}{}", self.name);
        let is_newer = values.first(&self.name).is_some() && values.first(&name).is_some_and(|it| it != self.value);
        let notice = is_newer.then(|| {
            view! {
                <div class="notice bad">
                    <p>{tr("Somebody else has saved this meanwhile:")}</p>
                    <pre class="quote">{self.value.clone()}</pre>
                    <label class="check"><input type="checkbox" required /> {tr("Replace it with mine")}</label>
                </div>
            }
        });
        view! { {hidden(&name, &self.value)} {notice} <div class="newer"></div> }
    }

    fn control(&self, id: String, value: String) -> AnyView {
        let (name, placeholder, is_required) = (self.name.clone(), self.placeholder.clone(), self.is_required);
        let error_id = self.error.is_some().then(|| format!("{id}-error"));
        let is_invalid = self.error.is_some().then_some("true");
        let (class, rows) = match &self.control {
            // Only a textarea keeps line breaks.
            Control::Input(kind, suggestions) if !value.contains('\n') => {
                let list = (!suggestions.is_empty()).then(|| format!("{id}-suggestions"));
                let options = suggestions
                    .iter()
                    .map(|(value, label)| view! { <option value=*value>{tr(label)}</option> });
                // No `autocomplete="off"`: without JavaScript, Back would then lose the text.
                return view! {
                    <input type=*kind id=id name=name value=value placeholder=placeholder list=list.clone()
                        required=is_required autocapitalize="off" aria-invalid=is_invalid aria-describedby=error_id />
                    {list.clone().map(|id| view! { <datalist id=id>{options.collect_view()}</datalist> })}
                };
            }
            Control::Select(choices) => {
                return view! {
                    <select id=id name=name required=is_required autofocus=self.has_focus aria-invalid=is_invalid aria-describedby=error_id>
                        {options(choices, &value)}
                    </select>
                };
            }
            #[cfg(feature = "ssr")]
            Control::File => ("file", (value.lines().count() + 1).clamp(2, 30)),
            _ => ("", 3),
        };
        // The parser of a page drops a leading line break, so one is added.
        let start = if cfg!(feature = "ssr") && value.starts_with('\n') {
            "\n"
        } else {
            ""
        };
        view! {
            <textarea class=class id=id name=name rows=rows.to_string() placeholder=placeholder required=is_required
                spellcheck=(class == "file").then_some("false") aria-invalid=is_invalid aria-describedby=error_id
                inner_html=start.to_owned() + &escape_html(&value)></textarea>
        }
    }
}

/// Fields and marks that only the editors use.
#[cfg(feature = "ssr")]
impl FormField {
    pub(crate) fn file(name: &str, label: &str) -> Self {
        Self::new(name, label, Control::File)
    }

    /// Creates a menu of values. `label_of` returns the label of a value.
    pub(crate) fn menu(name: &str, label: &str, values: &[&str], label_of: fn(&str) -> String) -> Self {
        let choices = values.iter().map(|value| ((*value).to_owned(), label_of(value)));
        Self::new(name, label, Control::Select(choices.collect()))
    }

    pub(crate) fn marked(self, error: Option<String>, has_focus: bool) -> Self {
        Self {
            error,
            has_focus,
            ..self
        }
    }
}

fn options(choices: &[(String, String)], selected: &str) -> AnyView {
    let has = |value: &str| choices.iter().any(|choice| choice.0 == value);
    let option = |value: &str, label: &str| {
        view! { <option value=value.to_owned() selected={value == selected}>{label.to_owned()}</option> }
    };
    // A value that only a newer ChatCLI operator knows stays selected.
    let unknown = (!selected.is_empty() && !has(selected)).then(|| option(selected, selected));
    let empty = (!has("")).then(|| option("", tr("Choose")));
    view! { {empty} {choices.iter().map(|(value, label)| option(value, label)).collect_view()} {unknown} }
}

pub(crate) fn hidden(name: &str, value: &str) -> AnyView {
    view! { <input type="hidden" name=name.to_owned() value=value.to_owned() /> }
}

/// Sends the label of a field, so that a refusal can name the field as the form does.
pub(crate) fn label_of(name: &str, label: &str) -> AnyView {
    hidden(&format!("{LABEL}{name}"), label)
}

/// Escapes text for the `inner_html` of a textarea. Leptos does not escape its children, and the
/// server does not render properties.
pub(crate) fn escape_html(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;")
}
