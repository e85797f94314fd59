//! Moves the incidents about nodes that earlier releases have stored in `default` to Opsdeck's
//! namespace.

use crate::{
    access::tenancy,
    incidents::record::{
        ending::Ending,
        origin::{self, MOVED_FROM},
        status::{self, is_open},
    },
    maintenance::restore::{self, Item},
    storage::planned_write::PlannedWrite,
};
use jiff::Timestamp;
use opsdeck_api::phrase;
use opsdeck_resources::{Address, AuditEvent, Issue, Typed, Verb};
use serde::Serialize;
use serde_json::{Map, Value, json};

/// Prefix of the annotations with Opsdeck's records.
const RECORD_PREFIX: &str = "opsdeck.io/";

/// Returns whether an Issue looks like an open incident that an earlier release could not store
/// beside its object.
pub fn is_left_behind(issue: &Issue, own_namespace: &str) -> bool {
    origin::cause(issue).is_some() && is_open(issue) && !tenancy::is_believed(issue, own_namespace)
}

/// Returns the copy of an incident, with all its annotations and its creation time.
pub fn copy(issue: &Issue, own_namespace: &str) -> Item {
    let mut item = item(issue, own_namespace);
    item.manifest["metadata"]["annotations"][MOVED_FROM] = issue.namespace().into();
    item
}

/// Returns the patch that makes the copy visible. It repeats the records, so that they are signed
/// for the new UID.
pub fn finish(issue: &Issue) -> Verb {
    let mut patch = restore::finish();
    for (key, text) in records(issue).filter(|(key, _)| *key != MOVED_FROM) {
        patch["metadata"]["annotations"][key] = text.as_str().into();
    }
    Verb::Patch(patch)
}

/// Returns the write that copies an audit event, so that the moved incident has its history.
pub fn copy_event(event: &AuditEvent, own_namespace: &str) -> (Address, Verb) {
    let mut item = item(event, own_namespace);
    if event.spec.resource.namespace == event.namespace() {
        item.manifest["spec"]["resource"]["namespace"] = own_namespace.into();
    }
    let creation = Verb::Create(item.creation());
    (item.address, creation)
}

/// Returns the write that closes the original. Opsdeck may not be allowed to delete it.
pub fn close(issue: &Issue, own_namespace: &str, now: Timestamp) -> PlannedWrite {
    let removed: Map<_, _> = records(issue).map(|(key, _)| (key.clone(), Value::Null)).collect();
    let text = phrase!("continues as {}", format!("{own_namespace}/{}", issue.name()));
    status::resolved(issue, Ending::Superseded, text, now).with_annotations(removed.into())
}

fn records(issue: &Issue) -> impl Iterator<Item = (&String, &String)> {
    let annotations = issue.metadata.annotations.iter().flatten();
    annotations.filter(|(key, _)| key.starts_with(RECORD_PREFIX))
}

fn item<K: Serialize + Typed>(object: &K, namespace: &str) -> Item {
    let mut manifest = json!(object);
    for member in ["ownerReferences", "finalizers"] {
        manifest["metadata"][member] = Value::Null;
    }
    let address = Address::new(K::KIND, namespace, object.name());
    Item { address, manifest }
}
