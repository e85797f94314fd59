//! The content of the editor's form, and its validation.

use super::EditorChoices;
use crate::tr;
use opsdeck_api::{
    StringMap,
    runbook::{RunbookItem, RunbookStep},
};

#[derive(Clone, Debug, Default)]
pub(super) struct Draft {
    pub(super) runbook: RunbookItem,
    /// Hash of the runbook that the user opened. Empty for a new runbook.
    pub(super) version: String,
    /// Parameters with a duplicate name, indexed by step. The user must rename them.
    pub(super) duplicates: Vec<Vec<(String, String)>>,
}

/// The button that sent the form, with the index of its step.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum EditorButton {
    Save,
    AddStep,
    RemoveStep(usize),
    MoveUp(usize),
    ShowParameters(usize),
}

// === impl Draft ===

impl Draft {
    pub(super) fn new() -> Self {
        let mut draft = Self::default();
        draft.runbook.namespace = "default".to_owned();
        draft.runbook.trigger.resource_kind = "Deployment".to_owned();
        draft.runbook.max_attempts = 3;
        draft.runbook.steps.push(RunbookStep::default());
        draft
    }

    /// Reads the fields in the order of the form. Each `step.action` starts a step.
    pub(super) fn from_form(fields: &[(String, String)], choices: EditorChoices) -> (Self, EditorButton) {
        let mut draft = Self::default();
        let runbook = &mut draft.runbook;
        let mut button = EditorButton::ShowParameters(0);
        let mut other_key = String::new();
        for (name, value) in fields {
            let value = value.replace("\r\n", "\n");
            match (name.as_str(), runbook.steps.last_mut()) {
                ("button", _) => button = EditorButton::parse(&value),
                ("version", _) => draft.version = value,
                ("name", _) => runbook.name = value.trim().to_owned(),
                ("namespace", _) => runbook.namespace = value.trim().to_owned(),
                ("description", _) => runbook.description = value,
                ("maxAttempts", _) => runbook.max_attempts = value.trim().parse().unwrap_or_default(),
                ("signalType", _) => runbook.trigger.signal_type = value,
                ("severity", _) => runbook.trigger.severity = value,
                ("resourceKind", _) => runbook.trigger.resource_kind = value,
                ("step.action", _) => {
                    runbook.steps.push(RunbookStep {
                        action: value,
                        ..RunbookStep::default()
                    });
                    draft.duplicates.push(Vec::new());
                }
                ("step.name", Some(step)) => step.name = value,
                ("step.description", Some(step)) => step.description = value,
                ("other.key", _) => other_key = value.trim().to_owned(),
                ("other.value", Some(step)) if !(other_key.is_empty() && value.is_empty()) => {
                    if !step.params.contains_key(&other_key) {
                        step.params.insert(other_key.clone(), value);
                    } else if let Some(duplicates) = draft.duplicates.last_mut() {
                        duplicates.push((other_key.clone(), value));
                    }
                }
                (name, Some(step)) if !value.trim().is_empty() => {
                    // After a change of the action, the form still has the fields of the old one.
                    let is_known = |name: &&str| choices.params(&step.action).iter().any(|known| known.name == *name);
                    let parameter = name.strip_prefix("param.").filter(is_known);
                    step.params.extend(parameter.map(|name| (name.to_owned(), value)));
                }
                _ => {}
            }
        }
        if runbook.steps.is_empty() {
            runbook.steps.push(RunbookStep::default());
        }
        (draft, button)
    }

    /// Adds, removes or moves a step. Returns the index of the step that gets the focus.
    pub(super) fn edit_steps(&mut self, button: EditorButton) -> usize {
        let steps = &mut self.runbook.steps;
        self.duplicates.resize(steps.len(), Vec::new());
        match button {
            EditorButton::AddStep => {
                steps.push(RunbookStep::default());
                steps.len() - 1
            }
            EditorButton::RemoveStep(index) if index < steps.len() => {
                steps.remove(index);
                self.duplicates.remove(index);
                index.saturating_sub(1)
            }
            EditorButton::MoveUp(index) if (1..steps.len()).contains(&index) => {
                steps.swap(index - 1, index);
                self.duplicates.swap(index - 1, index);
                index - 1
            }
            EditorButton::ShowParameters(index) => index,
            _ => 0,
        }
    }

    /// Returns a message for each invalid field, by the id of the field.
    pub(super) fn errors(&self, is_new: bool, choices: EditorChoices) -> StringMap {
        let runbook = &self.runbook;
        let mut errors = StringMap::new();
        let mut check = |is_valid: bool, id: &str, message: &str| {
            if !is_valid {
                errors.insert(id.to_owned(), message.to_owned());
            }
        };
        if is_new {
            let is_name = runbook.name.split('.').all(is_dns_label);
            check(
                is_name,
                "name",
                tr("Enter a name of lowercase letters, digits and dashes."),
            );
            let is_namespace = is_dns_label(&runbook.namespace);
            check(is_namespace, "namespace", tr("Enter the name of a namespace."));
        }
        check(runbook.max_attempts > 0, "maxAttempts", tr("Enter 1 or more attempts."));
        let trigger = &runbook.trigger;
        check(!trigger.signal_type.is_empty(), "signalType", tr("Choose a signal."));
        check(!trigger.severity.is_empty(), "severity", tr("Choose a severity."));
        for (index, step) in runbook.steps.iter().enumerate() {
            let id = |field: &str| format!("step-{index}-{field}");
            check(!step.action.is_empty(), &id("action"), tr("Choose an action."));
            check(
                !step.name.trim().is_empty(),
                &id("name"),
                tr("Enter a name for the step."),
            );
            // Parameters are sorted, so an empty name is in the first row, `key-0`.
            check(
                !step.params.contains_key(""),
                &id("key-0"),
                tr("Name the parameter, or clear its value."),
            );
            for row in 0..self.duplicates.get(index).map_or(0, Vec::len) {
                check(
                    false,
                    &id(&format!("key-duplicate-{row}")),
                    tr("The step already has this parameter. Rename it, or clear both fields."),
                );
            }
            for error in (choices.param_errors)(step) {
                let message = choices.language.translation(error.message).unwrap_or(error.message);
                check(false, &id(&format!("param.{}", error.param)), &error.fill(message));
            }
        }
        errors
    }
}

/// Returns true if Kubernetes allows these characters in a name. The API checks the length.
fn is_dns_label(text: &str) -> bool {
    let is_allowed = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-';
    !text.is_empty() && text.chars().all(is_allowed) && text.trim_matches('-') == text
}

// === impl EditorButton ===

impl EditorButton {
    fn parse(value: &str) -> Self {
        let (verb, index) = value.split_once('-').unwrap_or((value, ""));
        match (verb, index.parse()) {
            ("save", _) => Self::Save,
            ("add", _) => Self::AddStep,
            ("remove", Ok(index)) => Self::RemoveStep(index),
            ("up", Ok(index)) => Self::MoveUp(index),
            (_, index) => Self::ShowParameters(index.unwrap_or_default()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use opsdeck_api::fix::{ActionInfo, ActionParam};

    fn choices() -> EditorChoices {
        let patch_config = ActionInfo {
            kind: "PatchConfig".into(),
            params: vec![ActionParam {
                name: "configmap".into(),
                ..ActionParam::default()
            }],
            ..ActionInfo::default()
        };
        EditorChoices {
            language: crate::Language::English,
            signals: &[],
            actions: vec![patch_config].leak(),
            param_errors: |_| Vec::new(),
        }
    }

    #[test]
    fn duplicate_parameter_is_an_error() {
        let fields = [
            ("step.action", "PatchConfig"),
            ("param.configmap", "app"),
            ("other.key", "configmap"),
            ("other.value", "other"),
        ];
        let (draft, _) = Draft::from_form(&fields.map(|(name, value)| (name.into(), value.into())), choices());
        assert_eq!(draft.runbook.steps[0].params["configmap"], "app");
        assert_eq!(draft.duplicates, [[("configmap".into(), "other".into())]]);
        assert!(draft.errors(false, choices()).contains_key("step-0-key-duplicate-0"));
    }

    #[test]
    fn parameters_of_previous_action_are_removed() {
        let fields = [
            ("step.action", "PatchConfig"),
            ("param.replicas", "0"),
            ("param.configmap", "app"),
        ];
        let (draft, _) = Draft::from_form(&fields.map(|(name, value)| (name.into(), value.into())), choices());
        assert_eq!(
            draft.runbook.steps[0].params,
            [("configmap".into(), "app".into())].into()
        );
    }
}
