//! Opens the files of the target's ConfigMaps in the form.

use super::{FixEditor, MASK, action_id, form::button};
use crate::{components::text::copy::Command, tr, tr_format, view};
use leptos::prelude::*;
use opsdeck_api::{
    Action,
    fix_options::{ConfigFile, ConfigMapFiles},
};

/// The action that writes a file.
pub(super) const ACTION: &str = "PatchConfig";
const NAME_PARAM: &str = "configmap";

impl FixEditor {
    /// Returns the id of each editable file, and the action that writes its present text.
    pub(super) fn file_actions(&self) -> impl Iterator<Item = (String, Action)> {
        self.options
            .config_maps
            .iter()
            .flat_map(|ConfigMapFiles { name, files, .. }| {
                files.iter().filter_map(move |file| {
                    let text = editable_text(file)?.to_owned();
                    let params = [(NAME_PARAM.into(), name.clone()), (file.key.clone(), text)].into();
                    Some((
                        format!("{name}/{}", file.key),
                        Action {
                            kind: ACTION.into(),
                            params,
                        },
                    ))
                })
            })
    }

    /// Adds a file to the step of its ConfigMap, or as a new step. Typed text stays.
    pub(super) fn open_file(&mut self, id: &str) {
        let Some((_, mut opened)) = self.file_actions().find(|(other, _)| other == id) else {
            return;
        };
        self.actions.retain(|action| !action.kind.is_empty());
        let is_same =
            |step: &Action| step.kind == ACTION && step.params.get(NAME_PARAM) == opened.params.get(NAME_PARAM);
        let index = self.actions.iter().position(is_same).unwrap_or(self.actions.len());
        if index < self.actions.len() {
            opened.params.extend(self.actions.remove(index).params);
        }
        self.actions.insert(index, opened);
        self.focus = action_id(index);
    }
}

/// Returns the text if a form sends it back unchanged. Browsers change carriage returns, and the
/// API client has replaced invisible characters.
fn editable_text(file: &ConfigFile) -> Option<&str> {
    let text = file.text.as_deref().filter(|_| file.key != NAME_PARAM)?;
    (!text.contains(MASK) && !text.contains(['\r', '\0', char::REPLACEMENT_CHARACTER])).then_some(text)
}

pub(super) fn panel(ConfigMapFiles { name, command, files }: &ConfigMapFiles) -> AnyView {
    let (editable, others): (Vec<_>, Vec<_>) = files.iter().partition(|file| editable_text(file).is_some());
    let buttons = editable
        .iter()
        .map(|ConfigFile { key, .. }| button(format!("file-{name}/{key}"), "btn", tr_format!("Edit {}", key)));
    let others: Vec<_> = others.iter().map(|file| file.key.as_str()).collect();
    let advice = match others.join(", ").as_str() {
        _ if files.is_empty() => tr("Opsdeck cannot open this ConfigMap here. Edit it with this command:").into(),
        "" => tr("Or edit it with this command:").into(),
        keys => tr_format!(
            "Not editable here, because of credentials, special characters or size: {}. Use this command:",
            keys
        ),
    };
    view! {
        <fieldset class="panel">
            <legend>{format!("ConfigMap {name}")}</legend>
            <div class="buttons">{buttons.collect_view()}</div>
            <div class="findings"><p class="dim">{advice}</p> <Command text=command.clone() /></div>
        </fieldset>
    }
}
