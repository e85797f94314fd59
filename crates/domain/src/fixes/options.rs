//! The actions and files that a person can choose for a proposal.

use super::{
    Settings,
    proposal::MAX_PARAM_BYTES,
    settings::{NEEDS_ALL_RIGHTS, NEEDS_CONFIG_MAPS},
};
use crate::{
    incidents::evidence::report::resource,
    masking::{Credentials, MASK, is_sensitive_name, is_sensitive_variable},
};
use opsdeck_api::{
    Action,
    fix_options::{ConfigFile, ConfigMapFiles, FixOptions},
};
use opsdeck_diagnosis::ResourceRef;
use opsdeck_remediation::{
    ObjectRef, Rights, Tool,
    actions::{self, ActionSpec, is_own_configuration, used_objects},
    commands::{Verb, kubectl},
    diff::starts_private_key,
    manager,
};
use opsdeck_resources::ActionType;
use serde_json::Value;

const MAX_CONFIG_MAPS: usize = 10;

/// Returns the options for a target with this manifest. The ConfigMaps lack their files.
pub fn of(target: &ResourceRef, object: &Value, settings: &Settings) -> FixOptions {
    let rights = if settings.covers(&target.namespace) {
        settings.rights
    } else {
        Rights::None
    };
    let tool = manager::of(&object["metadata"]).map(|manager| manager.tool);
    let is_offered = |spec: &&ActionSpec| {
        let fits = spec.kinds.is_empty() || spec.kinds.contains(&target.kind.as_str());
        let has_owner = spec.action != ActionType::ArgoSyncApp || tool == Some(Tool::ArgoCd);
        fits && has_owner && spec.refusal.is_none() && spec.rights_for(&target.kind) <= rights
    };
    let actions = actions::all().iter().filter(is_offered).map(|spec| Action {
        kind: spec.action.to_string(),
        params: spec.present_values(object),
    });
    let config_maps = used_objects(object, "ConfigMap")
        .into_iter()
        .map(|name| ConfigMapFiles {
            name: name.to_owned(),
            command: kubectl(Verb::Edit, &ObjectRef::new("ConfigMap", &target.namespace, name), &[]),
            files: Vec::new(),
        });
    FixOptions {
        target: resource(target),
        actions: actions.collect(),
        notice: settings
            .obstacle(target)
            .or_else(|| (rights < Rights::ConfigMaps).then(|| NEEDS_CONFIG_MAPS.into()))
            .or_else(|| (rights < Rights::All).then(|| NEEDS_ALL_RIGHTS.into())),
        config_maps: config_maps.take(MAX_CONFIG_MAPS).collect(),
    }
}

/// Returns the files of a ConfigMap that `target` uses. A text is either exact or missing, so that
/// no mask can be written back.
pub fn files(config_map: &Value, target: &Value) -> Vec<ConfigFile> {
    let credentials = Credentials::of([config_map, target]);
    let is_editable = |key: &str, text: &str| {
        let is_secret_variable = !text.trim().contains('\n') && is_sensitive_variable(key, text.trim());
        let is_secret = is_sensitive_name(key) || is_secret_variable || starts_private_key(text);
        !is_secret
            && text.len() < MAX_PARAM_BYTES
            && Credentials::of_files([text]).is_empty()
            && !credentials.mask(text).contains(MASK)
    };
    let data = config_map["data"]
        .as_object()
        .filter(|_| !is_own_configuration(config_map));
    let files = data.into_iter().flatten().map(|(key, text)| ConfigFile {
        key: key.clone(),
        text: text.as_str().filter(|text| is_editable(key, text)).map(str::to_owned),
    });
    files.collect()
}
