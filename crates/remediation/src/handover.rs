//! Gives the fields that a fix has written back to their field managers.
//!
//! A write makes Opsdeck the manager of its fields. A server-side apply, which Helm 4 uses, would
//! then fail with a conflict, and would not remove a field that the fix has added. See
//! <https://kubernetes.io/docs/reference/using-api/server-side-apply/#field-management>.

use crate::{
    Operation, Request,
    draft::is_restart,
    manager,
    object::{FIELD_MANAGER, Object as _, RESTARTED_AT},
    precondition::conditional,
};
use opsdeck_diagnosis::HANDED_OVER;
use serde_json::{Value, json};

/// Keeps the API server from merging the note of a handover with the next write of Opsdeck.
const NOTE_SUBRESOURCE: &str = "handed-over";

impl Operation {
    /// Returns whether the request can make Opsdeck the manager of a field that a manifest sets.
    pub fn takes_fields(&self) -> bool {
        match &self.request {
            _ if self.check == crate::Check::Synced => false,
            Request::Patch { fields } => !fields.iter().all(is_restart),
            Request::Create { .. } => self.object.kind != "Job",
            Request::CopySecret { .. } => true,
            Request::Delete { .. } | Request::Evict | Request::Exec { .. } => false,
        }
    }

    /// Returns the merge patch after which Opsdeck manages no field. None if none is needed.
    pub fn handover(&self, before: &Value, live: &Value) -> Option<Value> {
        let (own, mut others): (Vec<_>, Vec<_>) = entries(live).iter().cloned().partition(is_own);
        let written = own.iter().find(|entry| entry["subresource"].is_null())?;
        let last_note = own.iter().find(|entry| entry["subresource"] == NOTE_SUBRESOURCE);
        // An object that is created again has lost the signs of its manifest.
        let can_have_manifest =
            matches!(self.request, Request::Create { .. }) || last_note.is_some() || manager::has_manifest(live);
        if !can_have_manifest {
            return None;
        }
        let last_note = last_note.filter(|note| !others.iter().any(|other| has_written_since(other, note)));
        let mut noted = last_note.map_or(json!({}), |note| note["fieldsV1"][HANDED_OVER].clone());
        for path in paths(&written["fieldsV1"]) {
            insert(&mut noted, &path);
            let heirs = heirs(before, &path);
            for entry in &mut others {
                let is_heir = is_apply(entry) && heirs.contains(&entry.text("/manager"));
                if is_heir && entry["apiVersion"] == written["apiVersion"] {
                    insert(&mut entry["fieldsV1"], &path);
                }
            }
        }
        let mut note = written.clone();
        note["subresource"] = NOTE_SUBRESOURCE.into();
        note["fieldsV1"] = json!({HANDED_OVER: noted});
        others.push(note);
        Some(conditional(json!({"metadata": {"managedFields": others}}), live))
    }
}

/// Returns the field manager of the tool that applies the whole object server-side.
pub(crate) fn applier(object: &Value) -> Option<&str> {
    // The manifest of a node has only a few labels or taints.
    let appliers = entries(object)
        .iter()
        .filter(|entry| is_apply(entry) && object.kind() != "Node");
    let tools = appliers.filter(|entry| manager::tool_of(entry.text("/manager")).is_some());
    let main = tools.max_by_key(|entry| paths(&entry["fieldsV1"]).len())?;
    Some(main.text("/manager"))
}

/// Returns the managers that get a field: those that had applied it, or the tool for a new one.
///
/// An apply removes the fields of its manager that the manifest lacks. So the tool never gets a
/// field of a person or a controller, which stays without a manager.
fn heirs<'a>(before: &'a Value, path: &[&str]) -> Vec<&'a str> {
    let owners = |path: &[&str]| {
        let others = entries(before).iter().filter(|entry| !is_own(entry));
        Vec::from_iter(others.filter(|entry| !path.iter().fold(&entry["fieldsV1"], |node, key| &node[key]).is_null()))
    };
    let earlier = owners(path);
    if !earlier.is_empty() {
        return earlier.into_iter().map(|entry| entry.text("/manager")).collect();
    }
    let is_removable = match path {
        // The removal would scale the workload to one replica.
        ["f:spec", "f:replicas"] => false,
        [.., parent, "."] => parent.starts_with("k:"),
        // The removal would restart the pods.
        [.., last] => !last.ends_with(RESTARTED_AT),
        [] => false,
    };
    let item = path.iter().rposition(|key| key.starts_with("k:"));
    let of_item = item.map(|index| owners(&path[..=index])).unwrap_or_default();
    let has_item = |tool: &&str| of_item.is_empty() || of_item.iter().any(|entry| entry["manager"] == *tool);
    Vec::from_iter(applier(before).filter(|tool| is_removable && has_item(tool)))
}

fn entries(object: &Value) -> &[Value] {
    object.items("/metadata/managedFields")
}

fn is_own(entry: &Value) -> bool {
    entry["manager"] == FIELD_MANAGER
}

pub(crate) fn is_apply(entry: &Value) -> bool {
    entry["operation"] == "Apply" && entry["subresource"].is_null()
}

fn has_written_since(entry: &Value, other: &Value) -> bool {
    entry["subresource"] != "status" && entry["time"].as_str().is_none_or(|time| time > other.text("/time"))
}

/// Returns the path of each member of a set in the format `FieldsV1`.
fn paths(fields: &Value) -> Vec<Vec<&str>> {
    let mut all = Vec::new();
    for (key, child) in fields.as_object().into_iter().flatten() {
        let below = paths(child);
        all.extend(below.is_empty().then(|| vec![key.as_str()]));
        all.extend(below.iter().map(|path| [&[key.as_str()], &path[..]].concat()));
    }
    all
}

fn insert(fields: &mut Value, path: &[&str]) {
    let member = path.iter().rev().fold(json!({}), |inner, key| json!({*key: inner}));
    json_patch::merge(fields, &member);
}
