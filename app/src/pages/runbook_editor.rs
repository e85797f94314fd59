//! The page that creates or edits a runbook. It is a plain form without the WebAssembly bundle:
//! every button posts the form, and the server renders it again or saves the runbook.

mod draft;

use crate::{
    Session,
    base::{
        access::{has_role, has_role_anywhere, limit, read_only_reason},
        client::{ApiError, ServerApi},
        page::set_status,
    },
    components::{
        data::notice::ErrorNotice,
        text::{
            format::{action_label, signal_label},
            link::{encode_segment, href, object_href, object_path},
        },
    },
    pages::editor_field::{Control, Fields, failure_notice},
    tr, tr_format, view,
};
use draft::{Draft, EditorButton};
use leptos::prelude::*;
use leptos_meta::Title;
use opsdeck_api::{
    Role, Single, StringMap,
    fix::{ActionInfo, ActionParam, ParamError},
    incident::INCIDENTS,
    kinds::SEVERITY,
    runbook::{RunbookItem, RunbookStep},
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
    failure: Option<EditorFailure>,
}

/// Values that the custom resources allow.
#[derive(Clone, Copy, Debug)]
pub struct EditorChoices {
    pub signals: &'static [&'static str],
    pub actions: &'static [ActionInfo],
    /// Returns the parameters that would make a step fail.
    pub param_errors: fn(&RunbookStep) -> Vec<ParamError>,
}

#[derive(Clone, Debug)]
enum EditorFailure {
    NotLoaded(ApiError),
    InvalidFields,
    ChangedByOthers,
    NotSaved(ApiError),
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
            failure: None,
        };
        if let Some(object) = object {
            (editor.draft.runbook.namespace, editor.draft.runbook.name) = object;
            match api.get::<Single<RunbookItem>>(&editor.api_path()).await {
                Ok(response) => {
                    editor.draft.version = content_hash(&response.spec);
                    editor.draft.runbook = response.spec;
                }
                Err(error) => editor.failure = Some(EditorFailure::NotLoaded(error)),
            }
        }
        editor
    }

    /// Applies a posted form. Returns true if the runbook is to be saved now.
    pub fn apply_form(&mut self, fields: &[(String, String)]) -> bool {
        let (mut draft, button) = Draft::from_form(fields, self.choices);
        if !self.is_new {
            draft.runbook.namespace.clone_from(&self.draft.runbook.namespace);
            draft.runbook.name.clone_from(&self.draft.runbook.name);
        }
        let stored_version = std::mem::replace(&mut self.draft, draft).version;
        if let Some(EditorFailure::NotLoaded(error)) = self.failure.take() {
            self.failure = Some(EditorFailure::NotSaved(error));
        } else if button != EditorButton::Save {
            self.focus = format!("step-{}-action", self.draft.edit_steps(button));
        } else if !self.draft.errors(self.is_new, self.choices).is_empty() {
            self.failure = Some(EditorFailure::InvalidFields);
        } else if self.draft.version != stored_version {
            self.draft.version = stored_version;
            self.failure = Some(EditorFailure::ChangedByOthers);
        }
        button == EditorButton::Save && self.failure.is_none()
    }

    /// Shows the error response of the API.
    pub fn set_error(&mut self, status: u16, body: &str) {
        self.failure = Some(EditorFailure::NotSaved(ApiError::from_response(status, body)));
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
        let content = match &self.failure {
            Some(EditorFailure::NotLoaded(error)) => {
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
        let errors = match self.failure {
            Some(EditorFailure::InvalidFields) => self.draft.errors(self.is_new, self.choices),
            _ => StringMap::new(),
        };
        let fields = Fields {
            errors: &errors,
            focus: &self.focus,
        };
        let field = |name, label, value, control| fields.field(name, name, label, value, control);
        let severities: Vec<_> = SEVERITY.choices().iter().map(|(value, _)| *value).collect();
        let kinds = INCIDENTS.filter("kind").map_or(&[][..], |filter| filter.suggestions);
        let kinds: Vec<_> = kinds.iter().map(|(value, _)| *value).collect();
        let (trigger, max_attempts) = (&runbook.trigger, runbook.max_attempts.to_string());
        let steps = runbook.steps.iter().enumerate();
        let session = expect_context::<RwSignal<Session>>().get_untracked();
        let is_changed = self.failure.is_some() || !self.focus.is_empty();
        let own_namespaces = limit(Role::Operator).filter(|_| self.is_new);
        let back = match self.is_new {
            true => href("/runbooks"),
            false => object_href("/runbooks", &runbook.namespace, &runbook.name),
        };
        view! {
            // Browsers ignore `autofocus` if the URL points to a field. `#` removes such a target.
            <form class="editor" method="post" action="#" data-changed=is_changed.then_some("true")>
                // The Enter key presses the first button.
                <button type="submit" name="button" value="save" hidden></button>
                <input type="hidden" name="version" value=self.draft.version.clone() />
                <input type="hidden" name="caller" value=session.map(|user| user.key_id).unwrap_or_default() />
                {self.failure.as_ref().map(|failure| failure.view(&errors))}
                <fieldset class="panel">
                    <legend>{tr("Runbook")}</legend>
                    {self.is_new.then(|| field("name", tr("Name"), &runbook.name, Control::Text("restart-checkout")))}
                    {self.is_new.then(|| field("namespace", tr("Namespace"), &runbook.namespace, Control::Text("")))}
                    {own_namespaces.map(|names| view! { <p class="dim">{tr_format!("You may create runbooks in {}.", names)}</p> })}
                    {field("maxAttempts", tr("Max. attempts"), &max_attempts, Control::Text(""))}
                    {field("description", tr("Description"), &runbook.description, Control::Text(""))}
                </fieldset>
                <fieldset class="panel">
                    <legend>{tr("Trigger")}</legend>
                    {field("signalType", tr("Signal"), &trigger.signal_type, Control::Select(self.choices.signals, signal_label))}
                    {field("severity", tr("Severity"), &trigger.severity, Control::Select(&severities, signal_label))}
                    {field("resourceKind", tr("Kind"), &trigger.resource_kind, Control::Select(&kinds, str::to_owned))}
                </fieldset>
                {steps.map(|(index, step)| self.step(index, step, fields)).collect_view()}
                <div class="buttons">
                    <button class="btn go" type="submit" name="button" value="save">{tr("Save runbook")}</button>
                    <button class="btn" type="submit" name="button" value="add">{tr("Add step")}</button>
                    <a class="go" href=back>{tr("Cancel")}</a>
                </div>
            </form>
        }
    }

    fn step(&self, index: usize, step: &RunbookStep, fields: Fields<'_>) -> AnyView {
        let field = |id: &str, name: &str, label: &str, value: &str, control: Control<'_>| {
            fields.field(&format!("step-{index}-{id}"), name, label, value, control)
        };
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
                    {field(&format!("key-{row}"), "other.key", tr("Other parameter"), &key, Control::Text(""))}
                    {field(&format!("value-{row}"), "other.value", tr("Value"), &value, Control::Text(""))}
                </div>
            }
        });
        let button = |verb: &str, class: &'static str, label: &'static str| {
            view! { <button class=class type="submit" name="button" value=format!("{verb}-{index}")>{label}</button> }
        };
        view! {
            <fieldset class="panel">
                <legend>{tr_format!("Step {}", index + 1)}</legend>
                {field("action", "step.action", tr("Action"), &step.action, Control::Select(&actions, action_label))}
                {field("name", "step.name", tr("Step name"), &step.name, Control::Text(""))}
                {field("description", "step.description", tr("Description"), &step.description, Control::Text(""))}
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

// === impl EditorFailure ===

impl EditorFailure {
    fn view(&self, errors: &StringMap) -> AnyView {
        let (status, message) = match self {
            Self::InvalidFields => (400, tr("Correct the marked fields.")),
            Self::ChangedByOthers => (
                409,
                tr("Somebody else has changed this runbook since you opened it. Save again to replace their version."),
            ),
            Self::NotLoaded(error) | Self::NotSaved(error) => (error.status, error.message.as_str()),
        };
        set_status(status);
        failure_notice(tr("Not saved. "), message, errors)
    }
}
