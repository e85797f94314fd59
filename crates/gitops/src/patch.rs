//! A fix as a file for `kubectl patch --patch-file`, or for `patches` of a Kustomization.

use crate::{Error, edit::render, refuse};
use opsdeck_api::phrase;
use opsdeck_remediation::{FieldChange, ObjectRef, Operation, PathSegment, PreparedFix, Request, commands, fields};
use serde_json::{Value, json};

/// The patch of the one object that a fix changes.
#[derive(Clone, Copy, Debug)]
pub struct Patch<'a> {
    pub object: &'a ObjectRef,
    fields: &'a [FieldChange],
}

impl<'a> Patch<'a> {
    /// `fix` is the result of [`crate::differences::in_git`].
    pub fn of(fix: &'a PreparedFix) -> Result<Self, Error> {
        match fix.operations.as_slice() {
            [
                Operation {
                    object,
                    request: Request::Patch { fields },
                    ..
                },
            ] => Ok(Self { object, fields }),
            _ => refuse("This fix changes several objects, so it is not one patch. Use its commands."),
        }
    }

    /// Returns a strategic merge patch, which kubectl expects by default. None if that format
    /// cannot express the change.
    pub fn strategic(&self) -> Option<Value> {
        let ObjectRef {
            api_version,
            kind,
            namespace,
            name,
        } = self.object;
        let group = api_version.rsplit_once('/').map_or("", |(group, _)| group);
        let is_custom = group.contains('.') && group != "networking.k8s.io";
        if is_custom || self.fields.iter().any(is_merged_differently) {
            return None;
        }
        let mut patch = json!({"apiVersion": api_version, "kind": kind, "metadata": {"name": name}});
        if !namespace.is_empty() {
            patch["metadata"]["namespace"] = namespace.as_str().into();
        }
        for field in self.fields {
            let value = field.to.as_ref().unwrap_or(&Value::Null);
            fields::add_to_strategic_patch(&mut patch, &Value::Null, &field.path, value)?;
        }
        Some(patch)
    }

    /// Returns a JSON patch. It has the positions that list items have in `live`.
    pub fn json(&self, live: &Value) -> Result<Value, Error> {
        let mut after = live.clone();
        let mut changes = self.fields.iter();
        if !changes.all(|change| fields::set(&mut after, &change.path, change.to.clone())) {
            return refuse(phrase!(
                "{} has changed since the fix was proposed. Propose it again.",
                self.object
            ));
        }
        Ok(fields::json_patch(live, &after))
    }

    pub fn file_name(&self) -> String {
        let name = format!("{}-{}.patch.yaml", self.object.kind, self.object.name).to_lowercase();
        name.replace(
            |character: char| !character.is_ascii_alphanumeric() && character != '.',
            "-",
        )
    }

    /// Returns the patch as YAML, below a comment with the command that applies it.
    pub fn file(&self, patch: &Value) -> String {
        let format = if patch.is_array() { " --type json" } else { "" };
        let command = commands::kubectl(commands::Verb::Patch, self.object, &[]).replace(char::is_control, " ");
        let lines = render::block(patch).join("\n");
        format!("# {command}{format} --patch-file {}\n{lines}\n", self.file_name())
    }
}

/// Returns whether a strategic merge patch could leave a list with other items, or in another
/// order.
fn is_merged_differently(field: &FieldChange) -> bool {
    // A new item would come first, before the variables that it refers to.
    let is_item = !matches!(field.path.last(), Some(PathSegment::Key(_)));
    // Lists of objects would be merged instead of replaced.
    let mut values = [&field.from, &field.to].into_iter().flatten();
    field.to.is_some() && (is_item || values.any(|value| value[0].is_object()))
}
