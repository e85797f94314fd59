//! Decides from the cluster whether an operation may be sent, has been sent, or is outdated.

use crate::{
    Check, FieldChange, ObjectRef, Operation, PathSegment, PreparedFix, Request, Version,
    actions::argo_cd,
    fields,
    object::{FIELD_MANAGER, Object as _, RESTARTED_AT, content, put, put_entry},
    prepared::digest,
    progress::has_rollout,
    reads::{Objects, Stop},
};
use opsdeck_api::{Phrase, phrase};
use opsdeck_diagnosis::written_fields;
use serde_json::{Value, json};

/// Prefix of the taints that the node controller derives from the status of a node.
const CONDITION_TAINT: &str = "node.kubernetes.io/";

#[derive(Clone, Debug, PartialEq)]
pub enum State {
    /// The request may be sent with this body. The body makes it fail if the object changes.
    Ready(Value),
    /// The cluster has the effect.
    Applied,
    /// The object is not the one that was shown. The text tells people so.
    Changed(Phrase),
}

/// Identifies an object and its spec.
pub fn fingerprint(object: &Value) -> String {
    let spec = match object.kind() {
        // The scheduler writes the spec of a pod.
        "Pod" => Value::Null,
        // A hash of the values would allow guessing them.
        "Secret" => object.at("/metadata/resourceVersion").clone(),
        "Node" => {
            let taints = object.items("/spec/taints").iter();
            let taints = taints.filter(|taint| !taint.text("/key").starts_with(CONDITION_TAINT));
            let mut node = content(object);
            put(&mut node, "spec.taints", Value::from_iter(taints.cloned()));
            node
        }
        _ => content(object),
    };
    digest(json!([object.uid(), spec]))
}

/// Identifies a workload and its spec. Restarts do not count, nor does scaling, except to zero.
pub(crate) fn lasting_fingerprint(object: &Value) -> Option<String> {
    let mut workload = has_rollout(object).then(|| object.clone())?;
    put(&mut workload, "spec.replicas", object.replicas().min(1));
    put_entry(&mut workload, "spec.template.metadata.annotations", RESTARTED_AT, "");
    Some(fingerprint(&workload))
}

// === impl Version ===

impl Version {
    pub(crate) fn of(object: &Value, changes: &[FieldChange]) -> Self {
        let writers = object.items("/metadata/managedFields").iter();
        let writers = writers
            .filter(|entry| entry["time"].is_string() && changes.iter().any(|change| has_written(entry, change)));
        Self {
            generation: object.at("/metadata/generation").as_i64(),
            writers: writers
                .map(|entry| format!("{} {}", entry.text("/manager"), entry.text("/time")))
                .collect(),
        }
    }

    /// Returns whether the fields can have been changed and restored since this version.
    ///
    /// The generation alone cannot tell, because it also counts the annotations of a Deployment.
    fn was_rewritten_in(&self, current: &Self) -> bool {
        match self.generation.zip(current.generation) {
            Some((shown, current)) if current < shown + 2 => false,
            Some(_) if self.writers.is_empty() => true,
            _ => self.writers != current.writers,
        }
    }
}

// === impl Operation ===

impl Operation {
    pub fn state(&self, objects: &Objects) -> Result<State, Stop> {
        let object = &self.object;
        let found = objects.find(object)?;
        let live = found.filter(|live| live.uid() == self.uid);
        Ok(match (&self.request, live) {
            (Request::Create { manifest }, _) => match found {
                None => State::Ready(manifest.clone()),
                Some(found) if managers(found).any(|name| name == FIELD_MANAGER) => State::Applied,
                Some(_) => State::Changed(phrase!("{object} was created since the diff was shown.")),
            },
            (Request::Delete { .. } | Request::Evict, None) => State::Applied,
            (_, None) => State::Changed(phrase!("{object} was deleted since the diff was shown.")),
            (_, Some(live)) if self.has_effect_on(live, objects)? => State::Applied,
            (_, Some(live)) => match self.body(live, objects)? {
                Some(body) if self.has_fingerprint_of(live) => State::Ready(body),
                _ => State::Changed(phrase!("{object} has changed since the diff was shown.")),
            },
        })
    }

    fn has_fingerprint_of(&self, live: &Value) -> bool {
        self.fingerprint == fingerprint(live)
            || (self.lasting_fingerprint.is_some() && self.lasting_fingerprint == lasting_fingerprint(live))
    }

    /// Returns the changes as the API server stores them.
    pub fn stored_changes(&self) -> &[FieldChange] {
        match (&self.stored, &self.request) {
            (Some(fields), _) | (None, Request::Patch { fields }) => fields,
            _ => &[],
        }
    }

    pub(crate) fn has_effect_on(&self, live: &Value, objects: &Objects) -> Result<bool, Stop> {
        Ok(match &self.request {
            _ if self.check == Check::Synced => argo_cd::has_request(self, live),
            Request::Patch { fields } => {
                // A webhook can write other fields differently each time.
                let stored = self.stored_changes().iter();
                let mut stored = stored.filter(|change| fields.iter().any(|field| field.overlaps(change)));
                fields.iter().all(|field| field.stands_in(live)) || stored.all(|change| change.stands_in(live))
            }
            Request::CopySecret { source, .. } => self.secret(source, objects)?.is_some_and(|source| {
                let mut values = source["data"].as_object().into_iter().flatten();
                values.all(|(key, value)| live["data"][key] == *value)
            }),
            Request::Delete { force: true } => *live.at("/metadata/deletionGracePeriodSeconds") == 0,
            Request::Delete { force: false } | Request::Evict => live.is_terminating(),
            Request::Create { .. } => true,
            Request::Exec { .. } => false,
        })
    }

    /// Returns None if a value that the request relies on has changed.
    fn body(&self, live: &Value, objects: &Objects) -> Result<Option<Value>, Stop> {
        Ok(match &self.request {
            Request::Patch { fields } if self.check == Check::Synced => patch_body(live, fields).map(|mut body| {
                // Argo CD would merge the request into the last one, which can have `prune`.
                body["status"] = json!({"operationState": null});
                body
            }),
            Request::Patch { fields } => {
                let has_old_values = fields
                    .iter()
                    .all(|field| fields::get(live, &field.path) == field.from.as_ref());
                let version = self.version.as_ref();
                let was_rewritten = version.is_some_and(|shown| shown.was_rewritten_in(&Version::of(live, fields)));
                patch_body(live, fields).filter(|_| has_old_values && !was_rewritten)
            }
            Request::CopySecret {
                source,
                source_fingerprint,
            } => {
                let source = self.secret(source, objects)?;
                let source = source.filter(|source| fingerprint(source) == *source_fingerprint);
                source.map(|source| conditional(json!({"data": source["data"]}), live))
            }
            Request::Delete { force } => Some(delete_options(live, *force)),
            Request::Evict => Some(eviction(live)),
            Request::Create { .. } | Request::Exec { .. } => Some(Value::Null),
        })
    }

    fn secret<'a>(&self, name: &str, objects: &'a Objects) -> Result<Option<&'a Value>, Stop> {
        objects.find(&ObjectRef::new("Secret", &self.object.namespace, name))
    }
}

// === impl PreparedFix ===

impl PreparedFix {
    /// Describes the first object that differs from the dry run. Applies before the first write.
    pub fn first_change(&self, objects: &Objects) -> Result<Option<Phrase>, Stop> {
        for (index, operation) in self.operations.iter().enumerate() {
            let object = &operation.object;
            if self.operations[..index].iter().any(|earlier| earlier.object == *object) {
                continue;
            }
            match operation.state(objects)? {
                State::Ready(_) => {}
                State::Applied => return Ok(Some(phrase!("{object} has changed since the diff was shown."))),
                State::Changed(text) => return Ok(Some(text)),
            }
        }
        Ok(None)
    }
}

/// Returns whether an entry of `managedFields` has the changed field, or the list around it.
pub(crate) fn has_written(entry: &Value, change: &FieldChange) -> bool {
    let keys = change.path.iter().map_while(|segment| match segment {
        PathSegment::Key(key) => Some(format!("f:{key}")),
        _ => None,
    });
    let mut owned = written_fields(&entry["fieldsV1"]);
    for key in keys {
        // An atomic value, such as the selector of a Service, has no owners below it.
        if *owned == json!({}) {
            break;
        }
        owned = &owned[key];
    }
    !owned.is_null()
}

/// Returns the field managers that have written more than the status.
pub(crate) fn managers(object: &Value) -> impl Iterator<Item = &str> {
    let entries = object.items("/metadata/managedFields").iter();
    let entries = entries.filter(|entry| entry["subresource"] != "status");
    entries.map(|entry| entry.text("/manager"))
}

/// Returns a merge patch for exactly this version of the object. None if a path does not exist.
pub fn patch_body(live: &Value, changes: &[FieldChange]) -> Option<Value> {
    let mut after = live.clone();
    let is_set = (changes.iter()).all(|change| fields::set(&mut after, &change.path, change.to.clone()));
    is_set.then(|| conditional(fields::merge_patch(live, &after), live))
}

pub(crate) fn conditional(mut patch: Value, live: &Value) -> Value {
    put(
        &mut patch,
        "metadata.resourceVersion",
        live.text("/metadata/resourceVersion"),
    );
    patch
}

fn delete_options(live: &Value, force: bool) -> Value {
    // By default, the pods of a Job outlive it.
    let mut options = json!({"preconditions": {"uid": live.uid()}, "propagationPolicy": "Background"});
    if live.kind() != "Pod" {
        options["preconditions"]["resourceVersion"] = live.text("/metadata/resourceVersion").into();
    }
    if force {
        options["gracePeriodSeconds"] = 0.into();
    }
    options
}

pub(crate) fn eviction(pod: &Value) -> Value {
    json!({
        "apiVersion": "policy/v1",
        "kind": "Eviction",
        "metadata": {"name": pod.name(), "namespace": pod.namespace()},
        "deleteOptions": {"preconditions": {"uid": pod.uid()}},
    })
}
