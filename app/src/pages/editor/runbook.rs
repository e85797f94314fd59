//! The page that creates or edits a runbook.

mod draft;

use crate::{
    Language,
    base::{
        access::{has_role, has_role_anywhere, limit, read_only_reason},
        client::{ApiError, ServerApi},
        page::set_status,
    },
    components::form::{FormField, PostForm, cancel_link, hidden},
    components::{
        data::notice::ErrorNotice,
        text::{
            format::{action_label, signal_label},
            link::{encode_segment, href, object_href, object_path},
        },
    },
    pages::editor::fields::Fields,
    tr, tr_format, view,
};
use draft::{Draft, EditorButton};
use leptos::prelude::*;
use leptos_meta::Title;
use opsdeck_api::{
    Role, Single, StringMap,
    fix::{ActionInfo, ActionParam, ParamError},
    form::{Method, Write},
    incident::INCIDENTS,
    kinds::SEVERITY,
    runbook::{RunbookItem, RunbookStep},
    whoami::WhoAmI,
};
use std::hash::{DefaultHasher, Hash as _, Hasher as _};

/// State of the editor. The server provides it as context.
#[derive(Clone, Debug)]
pub struct RunbookEditor {
    draft: Draft,
    is_new: bool,
    choices: EditorChoices,
    /// Id of the field that gets the focus.
    focus: String,
    /// The reason why the form is not shown.
    unavailable: Option<ApiError>,
    /// Messages by the id of their field.
    errors: StringMap,
    /// Somebody else has saved the runbook since the form was opened.
    has_conflict: bool,
}

/// Values that the custom resources allow.
#[derive(Clone, Copy, Debug)]
pub struct EditorChoices {
    /// The language of the errors, which are found before there is a page to tell it.
    pub language: Language,
    pub signals: &'static [&'static str],
    pub actions: &'static [ActionInfo],
    /// Returns the parameters that would make a step fail.
    pub param_errors: fn(&RunbookStep) -> Vec<ParamError>,
}

// === impl EditorChoices ===

impl EditorChoices {
    fn action(self, kind: &str) -> Option<&'static ActionInfo> {
        self.actions.iter().find(|action| action.kind == kind)
    }

    fn params(self, kind: &str) -> &'static [ActionParam] {
        self.action(kind).map_or(&[], |action| &action.params)
    }
}

// === impl RunbookEditor ===

impl RunbookEditor {
    /// Opens the runbook with this namespace and name, or a new one.
    pub async fn open(api: &ServerApi, object: Option<(String, String)>, choices: EditorChoices) -> Self {
        let mut editor = Self {
            draft: Draft::new(),
            is_new: object.is_none(),
            choices,
            focus: String::new(),
            unavailable: None,
            errors: StringMap::new(),
            has_conflict: false,
        };
        if let Some(object) = object {
            (editor.draft.runbook.namespace, editor.draft.runbook.name) = object;
            match api.get::<Single<RunbookItem>>(&editor.api_path()).await {
                Ok(response) => {
                    editor.draft.version = content_hash(&response.spec);
                    editor.draft.runbook = response.spec;
                }
                Err(error) => editor.unavailable = Some(error),
            }
        } else if let Ok(user) = api.get::<Single<WhoAmI>>("/whoami").await {
            let (scope, namespace) = (
                user.spec.grants.scope(Role::Operator),
                &mut editor.draft.runbook.namespace,
            );
            if !scope.contains(namespace) {
                scope.only_namespace().unwrap_or_default().clone_into(namespace);
            }
        }
        editor
    }

    pub fn apply_form(&mut self, fields: &[(String, String)]) -> Result<Option<Write>, ApiError> {
        let (mut draft, button) = Draft::from_form(fields, self.choices);
        if !self.is_new {
            draft.runbook.namespace.clone_from(&self.draft.runbook.namespace);
            draft.runbook.name.clone_from(&self.draft.runbook.name);
        }
        let stored_version = std::mem::replace(&mut self.draft, draft).version;
        // The form stays, so that nothing typed is lost.
        if let Some(error) = self.unavailable.take() {
            return Err(error);
        }
        if button != EditorButton::Save {
            self.focus = format!("step-{}-action", self.draft.edit_steps(button));
            return Ok(None);
        }
        self.errors = self.draft.errors(self.is_new, self.choices);
        if !self.errors.is_empty() {
            return Err(ApiError::new(400, tr("Correct the marked fields.")));
        }
        if self.draft.version != stored_version {
            (self.draft.version, self.has_conflict) = (stored_version, true);
            let message =
                tr("Somebody else has changed this runbook since you opened it. Save again to replace their version.");
            return Err(ApiError::new(409, message));
        }
        Ok(Some(Write {
            method: if self.is_new { Method::Post } else { Method::Put },
            path: self.api_path(),
            body: serde_json::json!(self.runbook()),
        }))
    }

    pub fn typed_values(&self) -> String {
        format!("{:#}", serde_json::json!(self.runbook()))
    }

    pub fn runbook(&self) -> &RunbookItem {
        &self.draft.runbook
    }

    /// Returns the path below `/api/v1` to which the runbook is sent.
    pub fn api_path(&self) -> String {
        if self.is_new {
            return "/runbooks".to_owned();
        }
        object_path("/runbooks", &self.runbook().namespace, &self.runbook().name, "")
    }

    /// Returns the path of the page that shows the runbook.
    pub fn page_path(&self) -> String {
        let RunbookItem { namespace, name, .. } = self.runbook();
        format!("/runbooks/{}/{}", encode_segment(namespace), encode_segment(name))
    }

    pub(crate) fn view(&self) -> AnyView {
        let title = match self.is_new {
            true => tr("New runbook").to_owned(),
            false => tr_format!("Edit {}", self.runbook().name),
        };
        let namespace = if self.is_new { "" } else { &self.runbook().namespace };
        let may_write = match self.is_new {
            true => has_role_anywhere(Role::Operator),
            false => has_role(Role::Operator, namespace),
        };
        let content = match &self.unavailable {
            Some(error) => {
                view! { <ErrorNotice what=tr("this runbook") error=error.clone() /> }
            }
            _ if may_write => self.form(),
            _ => {
                set_status(403);
                view! { <p class="notice">{read_only_reason(namespace, tr("edit runbooks"))}</p> }
            }
        };
        view! {
            <Title text=title.clone() />
            <div class="head">
                <p class="crumbs"><a href=href("/runbooks")>{tr("Runbooks")}</a></p>
                <div class="title"><h1>{title}</h1></div>
            </div>
            {content}
        }
    }

    fn form(&self) -> AnyView {
        let runbook = self.runbook();
        let (errors, focus) = (&self.errors, &self.focus);
        let fields = Fields { errors, focus };
        let input = |name, label, value| fields.field(name, FormField::input(name, label).required(), value);
        let menu = |name: &str, label, value, choices: &[&str], label_of: fn(&str) -> String| {
            fields.field(
                name,
                FormField::menu(name, label, choices, label_of).required_if(name != "resourceKind"),
                value,
            )
        };
        let name = FormField::input("name", tr("Name")).example("restart-checkout");
        let severities: Vec<_> = SEVERITY.choices().iter().map(|(value, _)| *value).collect();
        let kinds = INCIDENTS.filter("kind").map_or(&[][..], |filter| filter.suggestions);
        let kinds: Vec<_> = kinds.iter().map(|(value, _)| *value).collect();
        let (trigger, max_attempts) = (&runbook.trigger, runbook.max_attempts.to_string());
        let steps = runbook.steps.iter().enumerate();
        let own_namespaces = limit(Role::Operator).filter(|_| self.is_new);
        let back = match self.is_new {
            true => href("/runbooks"),
            false => object_href("/runbooks", &runbook.namespace, &runbook.name),
        };
        let theirs = self.has_conflict.then(|| {
            view! { <p><a class="go" href=back.clone() target="_blank">{tr("Show their version in a new tab")}</a></p> }
        });
        let content = view! {
                {theirs} {hidden("version", &self.draft.version)}
                <fieldset class="panel">
                    <legend>{tr("Runbook")}</legend>
                    {self.is_new.then(|| fields.field("name", name.required(), &runbook.name))}
                    {self.is_new.then(|| input("namespace", tr("Namespace"), &runbook.namespace))}
                    {own_namespaces.map(|names| view! { <p class="dim">{tr_format!("You may create runbooks in {}.", names)}</p> })}
                    {input("maxAttempts", tr("Max. attempts"), &max_attempts)}
                    {fields.field("description", FormField::input("description", tr("Description")), &runbook.description)}
                </fieldset>
                <fieldset class="panel">
                    <legend>{tr("Trigger")}</legend>
                    {menu("signalType", tr("Signal"), &trigger.signal_type, self.choices.signals, signal_label)}
                    {menu("severity", tr("Severity"), &trigger.severity, &severities, signal_label)}
                    {menu("resourceKind", tr("Kind"), &trigger.resource_kind, &kinds, str::to_owned)}
                </fieldset>
                {steps.map(|(index, step)| self.step(index, step, fields)).collect_view()}
                <div class="buttons">
                    <button class="btn go" type="submit" name="button" value="save">{tr("Save runbook")}</button>
                    <button class="btn" type="submit" name="button" value="add">{tr("Add step")}</button>
                    {cancel_link(back)}
                </div>
        };
        fields.form(PostForm::of_editor(&self.api_path()), "save", content)
    }

    fn step(&self, index: usize, step: &RunbookStep, fields: Fields<'_>) -> AnyView {
        let field = |id: &str, field: FormField, value: &str| fields.field(&format!("step-{index}-{id}"), field, value);
        let mut other_parameters = step.params.clone();
        let parameters = self.choices.params(&step.action).iter().map(|parameter| {
            let id = format!("step-{index}-param.{}", parameter.name);
            let value = other_parameters.remove(&parameter.name).unwrap_or_default();
            fields.param(&id, parameter, &parameter.name, &value)
        });
        let parameters = parameters.collect_view();
        let actions: Vec<_> = self.choices.actions.iter().map(|action| action.kind.as_str()).collect();
        let accepts_any = (self.choices.action(&step.action)).is_some_and(|action| action.other_params.is_some());
        let other_parameters = other_parameters.into_iter().chain(accepts_any.then(Default::default));
        let other_parameters = other_parameters.enumerate().map(|(row, pair)| (row.to_string(), pair));
        let duplicates = self.draft.duplicates.get(index).into_iter().flatten().cloned();
        let duplicates = duplicates
            .enumerate()
            .map(|(row, pair)| (format!("duplicate-{row}"), pair));
        let other_parameters = other_parameters.chain(duplicates).map(|(row, (key, value))| {
            view! {
                <div class="pair">
                    {field(&format!("key-{row}"), FormField::input("other.key", tr("Other parameter")), &key)}
                    {field(&format!("value-{row}"), FormField::input("other.value", tr("Value")), &value)}
                </div>
            }
        });
        let button = |verb: &str, class: &'static str, label: &'static str| {
            view! { <button class=class type="submit" name="button" value=format!("{verb}-{index}")>{label}</button> }
        };
        view! {
            <fieldset class="panel">
                <legend>{tr_format!("Step {}", index + 1)}</legend>
                {field("action", FormField::menu("step.action", tr("Action"), &actions, action_label).required(), &step.action)}
                {field("name", FormField::input("step.name", tr("Step name")).required(), &step.name)}
                {field("description", FormField::input("step.description", tr("Description")), &step.description)}
                <div class="parameters">
                    {parameters} {other_parameters.collect_view()}
                    {accepts_any.then(|| view! { <div class="buttons">{button("show", "btn", tr("Add parameter"))}</div> })}
                </div>
                <div class="buttons">
                    {button("show", "btn show-parameters", tr("Show parameters"))}
                    {(index > 0).then(|| button("up", "btn", tr("Move up")))}
                    {(self.runbook().steps.len() > 1).then(|| button("remove", "btn no", tr("Remove step")))}
                </div>
            </fieldset>
        }
    }
}

/// Returns a hash of a runbook, to notice that somebody else has changed it.
fn content_hash(runbook: &RunbookItem) -> String {
    let mut hasher = DefaultHasher::new();
    serde_json::json!(runbook).to_string().hash(&mut hasher);
    hasher.finish().to_string()
}
