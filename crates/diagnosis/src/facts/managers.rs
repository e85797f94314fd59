//! Reads from `managedFields` who wrote a field, and when.
//!
//! <https://kubernetes.io/docs/reference/using-api/server-side-apply/#field-management>

use jiff::Timestamp;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{FieldsV1, ManagedFieldsEntry, ObjectMeta};
use opsdeck_fields::{FieldPath, Step};
use serde_json::{Map, Value};

use crate::model::{
    Change,
    remedy::{FIELD_MANAGER, written_fields},
};

/// A field manager of an object.
#[derive(Debug)]
pub(crate) struct Manager<'a> {
    pub name: &'a str,
    /// The last write that set a field. Writes to the subresource `scale` have no time.
    pub time: Option<Timestamp>,
    fields: Value,
    /// Opsdeck has given the fields back, so later writes do not take them from this entry.
    is_note: bool,
}

impl<'a> Manager<'a> {
    /// Returns None if the entry has no field that a change can refer to.
    pub(crate) fn of(kind: &str, entry: &'a ManagedFieldsEntry) -> Option<Self> {
        let fields = match &entry.fields_v1.as_ref()?.0 {
            Value::String(compact) => serde_json::from_str(compact).ok()?,
            fields => tracked_fields(kind, written_fields(fields))?,
        };
        Some(Self {
            name: entry.manager.as_deref()?,
            time: entry.time.as_ref().map(|time| time.0),
            fields,
            is_note: entry.manager.as_deref() == Some(FIELD_MANAGER) && entry.subresource.is_some(),
        })
    }

    /// Returns the longest path that contains all fields of the manager.
    pub(crate) fn common_path(&self) -> FieldPath {
        let mut common = FieldPath::default();
        let mut fields = &self.fields;
        loop {
            let mut children = children(fields);
            let only = children.next().filter(|_| children.next().is_none());
            let Some((name, child)) = only.and_then(|(key, child)| Some((key.strip_prefix("f:")?, child))) else {
                return common;
            };
            common = common.child(name);
            fields = child;
        }
    }
}

pub(crate) fn managers<'a>(kind: &str, metadata: &'a ObjectMeta) -> Vec<Manager<'a>> {
    let entries = metadata.managed_fields.iter().flatten();
    entries.filter_map(|entry| Manager::of(kind, entry)).collect()
}

/// Returns the time of the last write to the specification of an object.
pub(crate) fn last_write(kind: &str, metadata: &ObjectMeta) -> Option<Timestamp> {
    managers(kind, metadata).iter().filter_map(|manager| manager.time).max()
}

/// Returns the manager of a changed field, unless its last write was before `earliest`.
pub(crate) fn owner<'m, 'a>(
    managers: &'m [Manager<'a>],
    change: &Change,
    earliest: Option<Timestamp>,
) -> Option<&'m Manager<'a>> {
    let steps: Vec<_> = change.field.steps().collect();
    let recent = managers
        .iter()
        .filter(|manager| manager.time.is_none() || manager.time >= earliest);
    let owners = recent.filter_map(|manager| Some((owned_depth(&manager.fields, &steps)?, manager)));
    let is_outdated = |note: &Manager<'_>| {
        let mut others = owners.clone().filter(|(_, other)| !other.is_note);
        (change.from.is_some() && change.to.is_none())
            || others.any(|(_, other)| other.time.is_none() || other.time >= note.time)
    };
    let current = owners
        .clone()
        .filter(|(_, manager)| !(manager.is_note && is_outdated(manager)));
    let (_, owner) = current.max_by_key(|(depth, manager)| (*depth, manager.time))?;
    Some(owner)
}

/// Returns the number of steps that lead to an owned field. An atomic map or list is owned as a
/// whole.
fn owned_depth(fields: &Value, steps: &[Step<'_>]) -> Option<usize> {
    let Some((step, rest)) = steps.split_first().filter(|_| *fields != Value::Object(Map::new())) else {
        return Some(0);
    };
    let matching = children(fields).filter(|(key, _)| match (*step, key.split_at_checked(2)) {
        (Step::Field(name) | Step::Item(name), Some(("f:", field))) => name == field,
        (Step::Item(_), Some(("k:", item_key))) => can_be_item(*step, item_key),
        _ => false,
    });
    let depth = matching.filter_map(|(_, child)| owned_depth(child, rest)).max()?;
    Some(depth + 1)
}

/// Compares an item of a path with a key such as `{"name":"app"}`. Some lists have other keys than
/// the path: the key of a port is its number.
fn can_be_item(item: Step<'_>, item_key: &str) -> bool {
    let (field, value) = item.key_and_value();
    match serde_json::from_str::<Value>(item_key).unwrap_or_default().get(field) {
        Some(Value::String(known)) => known == value,
        Some(number) => value.parse::<Value>().is_ok_and(|value| value == *number),
        None => true,
    }
}

fn children(fields: &Value) -> impl Iterator<Item = (&String, &Value)> {
    fields.as_object().into_iter().flatten().filter(|(key, _)| *key != ".")
}

/// Returns the content and, for nodes and namespaces, the labels.
fn tracked_fields(kind: &str, fields: &Value) -> Option<Value> {
    let mut tracked = Map::new();
    for name in ["f:spec", "f:data", "f:stringData", "f:webhooks"] {
        tracked.extend(fields.get(name).map(|content| (name.to_owned(), content.clone())));
    }
    if let Some(labels) = fields["f:metadata"]
        .get("f:labels")
        .filter(|_| matches!(kind, "Node" | "Namespace"))
    {
        tracked.insert("f:metadata".into(), serde_json::json!({"f:labels": labels}));
    }
    (!tracked.is_empty()).then_some(Value::Object(tracked))
}

/// Returns the entries that [`managers`] reads. Their fields become JSON text, which is many times
/// smaller than a tree of maps.
pub(crate) fn compact(kind: &str, entries: Vec<ManagedFieldsEntry>) -> Vec<ManagedFieldsEntry> {
    let compact = entries.into_iter().filter_map(|entry| {
        let mut fields = Manager::of(kind, &entry)?.fields.to_string();
        fields.shrink_to_fit();
        Some(ManagedFieldsEntry {
            fields_v1: Some(FieldsV1(fields.into())),
            api_version: None,
            fields_type: None,
            operation: None,
            ..entry
        })
    });
    let mut compact: Vec<_> = compact.collect();
    compact.shrink_to_fit();
    compact
}
