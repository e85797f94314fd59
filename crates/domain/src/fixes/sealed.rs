//! Keeps the values of a fix from whoever may read its plan.
//!
//! The annotation then holds an outline of the record, which is enough for lists and messages, and
//! the values as encrypted text.

use super::{Execution, FixRecord, Proposed, remarks::Remarks, view};
use crate::{
    access::visibility::changes_node,
    masking::MASK,
    storage::{
        cipher::Cipher,
        stored::{RecordKind, WriteError},
    },
};
use opsdeck_remediation::{FieldChange, Operation, PathSegment, PreparedFix, Request, actions};
use opsdeck_resources::{Action, shared::is_default};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json, value::RawValue};

/// The limit of the record covers its values.
const VALUES: RecordKind<Values> = RecordKind::new(crate::storage::stored::keys::FIX, 1, usize::MAX);
const PURPOSE: &str = "values";
/// Larger parameters are left out of the outline, because the values have them too.
const MAX_OUTLINED_ACTIONS_BYTES: usize = 8 * 1024;
/// The texts in and below these fields are no credentials.
const PUBLIC_FIELDS: [&str; 3] = ["image", "kubectl.kubernetes.io/restartedAt", "resources"];

#[derive(Deserialize, Serialize)]
struct Values {
    actions: Vec<Action>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    alternatives: Vec<Proposed>,
    change: Option<PreparedFix>,
    undo: Option<PreparedFix>,
    #[serde(default, skip_serializing_if = "is_default")]
    remarks: Remarks,
}

/// Returns whether a record has a text that could be a credential, recognized or not. Other records
/// stay in clear.
pub(super) fn has_values(record: &FixRecord) -> bool {
    let mut alternatives = record.alternatives.iter().flat_map(|proposal| &proposal.actions);
    writes_values(record)
        || record.is_revert()
        || !record.remarks.is_empty()
        || record.remarks.has_opinions()
        || alternatives.any(|action| action.params.contains_key("value"))
        || stored_actions(record) != record.proposal.actions
}

fn writes_values(record: &FixRecord) -> bool {
    let is_public = |change: &FieldChange| {
        let is_public_key =
            |segment: &PathSegment| matches!(segment, PathSegment::Key(key) if PUBLIC_FIELDS.contains(&&**key));
        let is_number = |value: &Value| value.is_number() || value.is_boolean();
        let is_in_spec = change.path.first() == Some(&PathSegment::Key("spec".into()));
        (is_in_spec && change.path.iter().any(is_public_key)) || change.from.iter().chain(&change.to).all(is_number)
    };
    let has_values = |operation: &Operation| match &operation.request {
        Request::Patch { fields } => !fields.iter().chain(operation.stored_changes()).all(is_public),
        Request::Create { .. } => true,
        Request::Delete { .. } => operation.deleted.is_some(),
        Request::CopySecret { .. } | Request::Evict | Request::Exec { .. } => false,
    };
    let mut fixes = record.change.iter().chain(&record.undo).map(|execution| &execution.fix);
    fixes.any(|fix| !fix.credentials.is_empty() || fix.operations.iter().any(has_values))
        // The plan is in the namespace of the incident, whose tenant may not read other objects.
        || (record.is_outside() && !changes_node(&record.proposal.actions))
}

/// Returns the actions for the spec of the plan and for its request.
pub(super) fn stored_actions(record: &FixRecord) -> Vec<Action> {
    let mut shown = view::actions(record);
    // Only the dry run tells which texts are credentials of the object. The rules take their values
    // from objects that a reader of the plan may have no right to read.
    let is_hidden = record.change.is_none() || (record.proposal.has_values_of_rules() && writes_values(record));
    for action in shown.iter_mut().filter(|_| is_hidden) {
        let declared = actions::find(&action.action).map_or(&[][..], |spec| spec.params);
        for (name, value) in &mut action.params {
            if name == "value" || declared.iter().all(|param| param.name != name) {
                MASK.clone_into(value);
            }
        }
    }
    shown
}

/// Returns the outline with the encrypted values. `previous` are those that it replaces.
pub(super) fn seal(record: &FixRecord, previous: Option<&str>, cipher: &Cipher) -> Result<FixRecord, WriteError> {
    let mut outline = record.clone();
    outline.proposal.actions = stored_actions(record);
    if json!(outline.proposal.actions).to_string().len() > MAX_OUTLINED_ACTIONS_BYTES {
        (outline.proposal.actions.iter_mut()).for_each(|action| action.params.clear());
    }
    let values = Values {
        actions: record.proposal.actions.clone(),
        alternatives: std::mem::take(&mut outline.alternatives),
        change: outline.change.as_mut().map(take_fix),
        undo: outline.undo.as_mut().map(take_fix),
        remarks: std::mem::replace(&mut outline.remarks, record.remarks.outline()),
    };
    let previous = previous.and_then(|text| cipher.decrypt::<Box<RawValue>>(PURPOSE, text));
    let json = VALUES.encode(previous.as_deref().map(RawValue::get), &values)?;
    let json = RawValue::from_string(json).expect("the record is encoded as JSON");
    outline.sealed = Some(cipher.encrypt(PURPOSE, &json));
    Ok(outline)
}

/// Returns the record with its values. None if this release cannot read them.
pub(super) fn open(mut record: FixRecord, cipher: &Cipher) -> Option<FixRecord> {
    let Some(sealed) = record.sealed.take() else {
        return Some(record);
    };
    let json: Box<RawValue> = cipher.decrypt(PURPOSE, &sealed)?;
    let values = VALUES.decode(json.get()).ok()?;
    (record.proposal.actions, record.alternatives) = (values.actions, values.alternatives);
    record.remarks = values.remarks;
    for (execution, fix) in [(&mut record.change, values.change), (&mut record.undo, values.undo)] {
        if let Some(execution) = execution {
            execution.fix = fix?;
        }
    }
    Some(record)
}

/// Replaces a fix by its outline, and returns it.
fn take_fix(Execution { fix, .. }: &mut Execution) -> PreparedFix {
    let operations = fix.operations.iter().map(|operation| Operation {
        title: operation.title.clone(),
        object: operation.object.clone(),
        request: match &operation.request {
            Request::Patch { .. } | Request::Create { .. } => Request::default(),
            other => other.clone(),
        },
        ..Operation::default()
    });
    let mut phrases = fix.phrases.clone();
    let titles = fix.operations.iter().map(|operation| &operation.title);
    phrases.retain([&fix.title, &fix.undo].into_iter().chain(titles));
    let outline = PreparedFix {
        title: fix.title.clone(),
        target: fix.target.clone(),
        operations: operations.collect(),
        risk: fix.risk,
        rights: fix.rights,
        is_reversible: fix.is_reversible,
        undo: fix.undo.clone(),
        phrases,
        ..PreparedFix::default()
    };
    std::mem::replace(fix, outline)
}
