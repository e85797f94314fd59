//! The fields of a form.

use super::drafts::Drafts;
use crate::{tr, view};
use leptos::{html, prelude::*};
use opsdeck_api::{kinds::Choice, request::ORIGINAL};

pub(crate) const PLAN_HASH: &str = "planHash";
/// The fields that identify what the user has read.
pub(super) const VERSION_FIELDS: [&str; 2] = [PLAN_HASH, "revision"];

/// A field of the request body.
#[derive(Clone)]
pub(crate) enum FormField {
    Input {
        name: &'static str,
        label: &'static str,
        value: String,
        /// Values and their labels.
        suggestions: &'static [Choice],
    },
    TextArea {
        name: &'static str,
        label: &'static str,
        placeholder: &'static str,
    },
    /// An input that can stay empty. `kind` is its HTML type.
    Optional {
        name: &'static str,
        label: &'static str,
        kind: &'static str,
        value: String,
    },
    /// A stored text that the user replaces.
    Text {
        name: &'static str,
        label: &'static str,
        value: String,
    },
    Select {
        name: &'static str,
        label: &'static str,
        choices: &'static [Choice],
    },
    /// A value that the user does not change.
    ///
    /// If that of one of the [`VERSION_FIELDS`] changes, the form closes, so that the user reads
    /// the new fix or text first.
    Hidden { name: &'static str, value: String },
}

impl FormField {
    pub(crate) fn hidden(name: &'static str, value: &str) -> Self {
        let value = value.to_owned();
        Self::Hidden { name, value }
    }

    pub(crate) fn text_area(name: &'static str, label: &'static str, placeholder: &'static str) -> Self {
        Self::TextArea {
            name,
            label,
            placeholder,
        }
    }

    pub(super) fn name(&self) -> &'static str {
        match self {
            Self::Input { name, .. }
            | Self::Optional { name, .. }
            | Self::TextArea { name, .. }
            | Self::Text { name, .. }
            | Self::Select { name, .. }
            | Self::Hidden { name, .. } => name,
        }
    }

    pub(super) fn default_value(&self) -> &str {
        match self {
            Self::Input { value, .. }
            | Self::Optional { value, .. }
            | Self::Text { value, .. }
            | Self::Hidden { value, .. } => value,
            Self::TextArea { .. } | Self::Select { .. } => "",
        }
    }

    pub(super) fn value(&self, path: &str, drafts: Drafts) -> String {
        let draft = match self {
            Self::Hidden { .. } => None,
            _ => drafts.value_untracked(path, self.name()),
        };
        draft.unwrap_or_else(|| self.default_value().to_owned())
    }

    pub(super) fn view(self, path: String, drafts: Drafts) -> AnyView {
        let name = self.name();
        let default = self.default_value().to_owned();
        let value = self.value(&path, drafts);
        let (label, control) = match self {
            Self::Hidden { value, .. } => return view! { <input type="hidden" name=name value=value /> },
            Self::Input { label, suggestions, .. } => (label, input(name, value.clone(), suggestions)),
            Self::Optional { label, kind, .. } => (label, view! { <input type=kind name=name value=value.clone() /> }),
            Self::TextArea { label, placeholder, .. } => (label, text_area(name, placeholder, &value)),
            Self::Text {
                label, value: original, ..
            } => (
                label,
                view! { {text_area(name, "", &value)} <input type="hidden" name=format!("{ORIGINAL}{name}") value=original /> },
            ),
            Self::Select { label, choices, .. } => (label, select(name, &value, choices)),
        };
        let node = NodeRef::<html::Label>::new();
        drafts.sync(node, path.clone(), name, default, value);
        view! {
            <label node_ref=node on:input=move |event| drafts.set(&path, name, event_target_value(&event))>
                {tr(label)} {control}
            </label>
        }
    }
}

fn input(name: &'static str, value: String, suggestions: &'static [Choice]) -> AnyView {
    let options = suggestions
        .iter()
        .map(|(value, label)| view! { <option value=*value>{tr(label)}</option> });
    let list = format!("{name}-suggestions");
    view! {
        <input type="text" name=name value=value list=list.clone() required autocomplete="off" maxlength="253" />
        <datalist id=list>{options.collect_view()}</datalist>
    }
}

fn text_area(name: &'static str, placeholder: &'static str, value: &str) -> AnyView {
    view! { <textarea name=name rows="3" placeholder=tr(placeholder) inner_html=escape_html(value)></textarea> }
}

fn select(name: &'static str, selected: &str, choices: &'static [Choice]) -> AnyView {
    let option = |(value, label): &Choice| {
        let is_selected = *value == selected;
        view! { <option value=*value selected=is_selected>{tr(label)}</option> }
    };
    view! {
        <select name=name required>
            <option value="">{tr("Choose")}</option>
            {choices.iter().map(option).collect_view()}
        </select>
    }
}

/// Escapes text for the `inner_html` of a textarea. Leptos does not escape its children, and the
/// server does not render properties.
pub(crate) fn escape_html(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;")
}
