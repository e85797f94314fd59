//! The page that proposes a fix.

mod files;
mod form;

use crate::{
    base::client::{ApiError, ServerApi},
    components::text::{
        link::{encode_segment, object_path},
        title::headline,
    },
    tr,
};
use opsdeck_api::{
    Action, List, Single, StringMap,
    fix::{ActionInfo, Fix, IncidentFixes},
    fix_options::FixOptions,
    form::{Method, Write},
};
use serde_json::{Value, json};

/// Stands for a secret value in responses of the API.
const MASK: &str = "***";

/// State of the page.
#[derive(Clone, Debug, Default)]
pub struct FixEditor {
    namespace: String,
    incident: String,
    headline: String,
    options: FixOptions,
    known_actions: Vec<ActionInfo>,
    runbooks: Vec<String>,
    /// The reason why the form is not shown.
    unavailable: Option<ApiError>,
    actions: Vec<Action>,
    reason: String,
    /// Messages by the id of their field.
    errors: StringMap,
    /// Id of the field that gets the focus.
    focus: String,
}

impl FixEditor {
    /// Opens the form for an incident. `from` names the fix whose actions fill it.
    pub async fn open(api: &ServerApi, (namespace, incident): (String, String), from: Option<&str>) -> Self {
        let mut editor = Self {
            headline: incident.clone(),
            namespace,
            incident,
            actions: vec![Action::default()],
            ..Self::default()
        };
        editor.unavailable = editor.load(api, from).await.err();
        editor
    }

    async fn load(&mut self, api: &ServerApi, from: Option<&str>) -> Result<(), ApiError> {
        let mut options = object_path("/incidents", &self.namespace, &self.incident, "/fix-options");
        let incident = object_path("/incidents", &self.namespace, &self.incident, "");
        self.headline = headline(&api.get::<Single<_>>(&incident).await?.spec);
        self.known_actions = api.get::<List<ActionInfo>>("/actions").await?.items;
        let fixes = api.get::<Single<IncidentFixes>>(&self.api_path()).await?.spec;
        self.runbooks = fixes.runbooks;
        let mut earlier = fixes.items.into_iter().filter(|fix| !fix.actions.is_empty());
        if let Some(fix) = earlier.find(|fix| Some(fix.name.as_str()) == from) {
            options = format!("{options}&fix={}", encode_segment(&fix.name));
            self.actions = fix.actions;
        }
        self.options = api.get::<Single<FixOptions>>(&options).await?.spec;
        if from.is_none() && self.options.target.kind == "ConfigMap" {
            self.actions[0] = self.prefilled(files::ACTION).unwrap_or_default();
        }
        match fixes.accepts_proposals {
            true => Ok(()),
            false => Err(ApiError::new(409, &fixes.notice.unwrap_or_default())),
        }
    }

    pub fn apply_form(&mut self, fields: &[(String, String)]) -> Result<Option<Write>, ApiError> {
        let body = self.press_button(fields)?;
        let (method, path) = (Method::Post, self.api_path());
        Ok(body.map(|body| Write { method, path, body }))
    }

    /// Returns the body of the proposal, if it is to be sent now.
    fn press_button(&mut self, fields: &[(String, String)]) -> Result<Option<Value>, ApiError> {
        let button = self.read_fields(fields);
        // The form stays, so that nothing typed is lost.
        if let Some(error) = self.unavailable.take() {
            return Err(error);
        }
        let reason = Some(self.reason.trim()).filter(|reason| !reason.is_empty());
        let (verb, argument) = button.split_once('-').unwrap_or((button, ""));
        let index = argument.parse().unwrap_or(0).min(self.actions.len() - 1);
        match verb {
            "runbook" => return Ok(Some(json!({"runbook": argument, "reason": reason}))),
            "stop" => {
                let params = json!({"replicas": "0", "containment": "true"});
                let actions = self
                    .scale_action()
                    .map(|kind| [json!({"type": kind, "params": params})]);
                return Ok(
                    actions.map(|actions| json!({"actions": actions, "target": self.options.target, "reason": reason}))
                );
            }
            "propose" => {
                self.errors = self.field_errors();
                if self.errors.is_empty() {
                    return Ok(Some(
                        json!({"actions": self.actions, "target": self.options.target, "reason": reason}),
                    ));
                }
                return Err(ApiError::new(400, tr("Correct the marked fields.")));
            }
            super::RESTORE => {}
            "add" => {
                self.focus = action_id(self.actions.len());
                self.actions.push(Action::default());
            }
            "remove" if self.actions.len() > 1 => drop(self.actions.remove(index)),
            "file" => self.open_file(argument),
            _ => {
                self.focus = action_id(index);
                let Action { kind, params } = &self.actions[index];
                if let Some(action) = self.prefilled(kind).filter(|_| params.is_empty()) {
                    self.actions[index] = action;
                }
            }
        }
        Ok(None)
    }

    /// Returns the offered action that can stop the target. None if it has no replicas.
    fn scale_action(&self) -> Option<&str> {
        let mut actions = self.options.actions.iter();
        let scale = actions.find(|action| matches!(action.kind.as_str(), "ScaleDeployment" | "ScaleStatefulSet"))?;
        (scale.params.get("replicas").is_none_or(|count| count != "0")).then_some(&scale.kind)
    }

    /// Returns an offered action with the present values of the target.
    fn prefilled(&self, kind: &str) -> Option<Action> {
        let action = self.options.actions.iter().find(|action| action.kind == kind)?;
        let with_file = self.file_actions().next().filter(|_| kind == files::ACTION);
        Some(with_file.map_or_else(|| action.clone(), |(_, action)| action))
    }

    /// Returns the pressed button. Parameters belong to the action that precedes them.
    fn read_fields<'a>(&mut self, fields: &'a [(String, String)]) -> &'a str {
        let mut button = "";
        let mut actions: Vec<Action> = Vec::new();
        let mut other_key = "";
        for (name, value) in fields {
            match (name.as_str(), actions.last_mut()) {
                ("button", _) => button = value,
                ("reason", _) => self.reason.clone_from(value),
                ("action", _) => actions.push(Action {
                    kind: value.clone(),
                    ..Action::default()
                }),
                // The preceding fields were those of the previously selected action.
                ("shown", Some(action)) if action.kind != *value => action.params.clear(),
                ("other.key", _) => other_key = value.trim(),
                (name, Some(action)) if !value.is_empty() => {
                    let key = name
                        .strip_prefix("param.")
                        .or((name == "other.value").then_some(other_key));
                    // Browsers send the line breaks of a textarea as CRLF.
                    action
                        .params
                        .extend(key.map(|key| (key.to_owned(), value.replace("\r\n", "\n"))));
                }
                _ => {}
            }
        }
        if !actions.is_empty() {
            self.actions = actions;
        }
        button
    }

    fn field_errors(&self) -> StringMap {
        let mut errors = StringMap::new();
        for (index, action) in self.actions.iter().enumerate() {
            let Some(info) = self.info(action) else {
                errors.insert(action_id(index), tr("Choose an action.").into());
                continue;
            };
            let missing = info
                .params
                .iter()
                .filter(|param| param.required && !action.params.contains_key(&param.name));
            errors.extend(missing.map(|param| (param_id(index, &param.name), tr("Enter a value.").into())));
            let masked = action.params.iter().filter(|(_, value)| value.contains(MASK));
            errors.extend(masked.map(|(name, _)| {
                (
                    param_id(index, name),
                    tr("This value is masked. Enter it again.").into(),
                )
            }));
        }
        errors
    }

    /// Returns the path of the next page, or marks the fields that the API has refused.
    pub fn apply_response(&mut self, response: Result<Fix, ApiError>) -> Result<String, ApiError> {
        let Err(error) = response else {
            return Ok(format!("{}#fix", self.incident_path()));
        };
        let errors = (error.fields.iter()).filter_map(|it| Some((field_id(&it.field)?, it.message.clone())));
        self.errors = errors.collect();
        // The message of the response consists of those of its fields.
        if !self.errors.is_empty() && self.errors.len() == error.fields.len() {
            return Err(ApiError::new(error.status, tr("Correct the marked fields.")));
        }
        Err(error)
    }

    /// Returns the content of the form as text.
    pub fn typed_values(&self) -> String {
        format!("{:#}", json!({"actions": self.actions, "reason": self.reason}))
    }

    /// Returns the path below `/api/v1` to which the proposal is sent.
    pub fn api_path(&self) -> String {
        object_path("/incidents", &self.namespace, &self.incident, "/fixes")
    }

    /// Returns the path of the incident's page.
    pub fn incident_path(&self) -> String {
        format!(
            "/incidents/{}/{}",
            encode_segment(&self.namespace),
            encode_segment(&self.incident)
        )
    }

    fn info(&self, action: &Action) -> Option<&ActionInfo> {
        self.known_actions.iter().find(|info| info.kind == action.kind)
    }
}

fn action_id(index: usize) -> String {
    format!("action-{index}")
}

fn param_id(index: usize, name: &str) -> String {
    format!("action-{index}-param.{name}")
}

/// Returns the id of the field that the API calls `reason`, `actions[0]` or
/// `actions[0].params.replicas`.
fn field_id(field: &str) -> Option<String> {
    if field == "reason" {
        return Some(field.to_owned());
    }
    let (index, rest) = field.strip_prefix("actions[")?.split_once(']')?;
    let index = index.parse().ok()?;
    let param = rest.strip_prefix(".params.");
    Some(param.map_or_else(|| action_id(index), |name| param_id(index, name)))
}
