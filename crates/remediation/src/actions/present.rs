//! Reads the present values of an action's parameters from its target.

use super::{ActionSpec, Param, RESOURCE_PARAMS, privileges};
use crate::{
    Rights,
    object::{Object as _, known_kind},
};
use opsdeck_fields::lookup;
use opsdeck_resources::StringMap;
use serde_json::Value;

impl ActionSpec {
    /// Returns the lowest rights that the action needs for a target of this kind.
    pub fn rights_for(&self, kind: &str) -> Rights {
        self.rights
            .max(known_kind(kind).map_or(Rights::All, |kind| kind.rights))
    }

    /// Returns the parameters with which the action would leave the target as it is.
    pub fn present_values(&self, target: &Value) -> StringMap {
        let values = self
            .params
            .iter()
            .filter_map(|param| Some((param.name.to_owned(), present_value(param, target)?)));
        values.collect()
    }
}

fn present_value(param: &Param, target: &Value) -> Option<String> {
    if let Some(kind) = param.subject {
        return used_objects(target, kind).first().map(|name| (*name).to_owned());
    }
    let container = target.template().at("/spec/containers/0");
    let value = match RESOURCE_PARAMS.iter().find(|(name, ..)| *name == param.name) {
        Some((_, group, resource)) => &container["resources"][group][resource],
        None if param.name == "container" => &container["name"],
        None => lookup(target, param.field?),
    };
    match value {
        Value::String(text) => Some(text.clone()),
        Value::Number(number) => Some(number.to_string()),
        _ => None,
    }
}

/// Returns the names of the objects of a kind that the target is or uses.
pub fn used_objects<'a>(target: &'a Value, kind: &str) -> Vec<&'a str> {
    let mut names = match kind {
        _ if target.kind() == kind => vec![target.name()],
        "ConfigMap" | "Secret" | "PersistentVolumeClaim" => privileges::references(target.template(), kind),
        _ => Vec::new(),
    };
    names.sort_unstable();
    names.dedup();
    names
}

/// Returns whether a ConfigMap or Secret belongs to Opsdeck, and so can hold its API keys.
pub fn is_own_configuration(object: &Value) -> bool {
    privileges::require_foreign(object).is_err()
}
