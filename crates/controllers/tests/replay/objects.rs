//! Stores the objects of the cluster, and tells watches about their changes.

use bytes::Bytes;
use jiff::Timestamp;
use kube::api::{ApiResource, GroupVersionKind};
use opsdeck_diagnosis::{BuiltInKind, Visitor, visit_kinds};
use serde_json::{Map, Value, json};
use std::collections::BTreeMap;
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};

#[derive(Default)]
pub(super) struct Objects {
    /// By the path of the list, such as `/apis/apps/v1/deployments`.
    pub collections: BTreeMap<String, Collection>,
    pub version: u64,
}

#[derive(Default)]
pub(super) struct Collection {
    pub api_version: String,
    pub kind: String,
    pub is_namespaced: bool,
    /// By namespace and name.
    pub items: BTreeMap<(String, String), Value>,
    /// The events for watches, with their versions.
    history: Vec<(u64, Bytes)>,
    watches: Vec<UnboundedSender<Bytes>>,
}

#[derive(Clone, Debug)]
pub(super) struct Key {
    pub collection: String,
    pub name: (String, String),
}

impl Key {
    pub(super) fn new(collection: &str, namespace: &str, name: &str) -> Self {
        Self {
            collection: collection.into(),
            name: (namespace.into(), name.into()),
        }
    }

    pub(super) fn of(object: &Value) -> Self {
        let api_version = text(&object["apiVersion"]);
        let (group, version) = api_version.split_once('/').unwrap_or(("", api_version));
        let plural = ApiResource::from_gvk(&GroupVersionKind::gvk(group, version, text(&object["kind"]))).plural;
        let (root, metadata) = (if group.is_empty() { "api" } else { "apis" }, &object["metadata"]);
        let collection = format!("/{root}/{api_version}/{plural}");
        Self::new(&collection, text(&metadata["namespace"]), text(&metadata["name"]))
    }
}

impl Objects {
    pub(super) fn get(&self, key: &Key) -> Option<&Value> {
        self.collections.get(&key.collection)?.items.get(&key.name)
    }

    pub(super) fn list(&self, collection: &str) -> impl Iterator<Item = &Value> {
        (self.collections.get(collection).into_iter()).flat_map(|collection| collection.items.values())
    }

    /// Finds `Kind/namespace/name` or `Kind/name`.
    pub(super) fn find(&self, target: &str) -> Result<Key, String> {
        let (kind, name) = target
            .split_once('/')
            .ok_or("write Kind/namespace/name, or Kind/name")?;
        let (namespace, name) = name.split_once('/').unwrap_or(("", name));
        let collections = self.collections.iter().filter(|(_, it)| it.kind == kind);
        let mut keys = collections.map(|(path, _)| Key::new(path, namespace, name));
        (keys.find(|key| self.get(key).is_some())).ok_or_else(|| format!("there is no {target}"))
    }

    /// Returns an object with the metadata that the API server would store. `manager` is None for
    /// the controllers of Kubernetes.
    pub(super) fn prepare(&self, mut object: Value, manager: Option<&str>, now: Timestamp) -> Value {
        if object["apiVersion"] == "apps/v1" {
            omit_empty_lists(&mut object);
        }
        let old = self.get(&Key::of(&object)).unwrap_or(&Value::Null);
        let is_content = |field: &&String| !["apiVersion", "kind", "metadata", "status"].contains(&field.as_str());
        let fields = [&object, old]
            .into_iter()
            .filter_map(Value::as_object)
            .flat_map(Map::keys);
        let changed = fields.filter(is_content).filter(|field| object[field] != old[field]);
        let changed: Map<_, _> = changed.map(|field| (format!("f:{field}"), json!({}))).collect();
        let (has_spec, api_version) = (object.get("spec").is_some(), object["apiVersion"].clone());
        let (metadata, old, now) = (&mut object["metadata"], &old["metadata"], format!("{now:.0}"));
        for (field, new) in [
            ("uid", format!("uid-{}", self.version)),
            ("creationTimestamp", now.clone()),
        ] {
            if metadata[field].is_null() {
                metadata[field] = old.get(field).cloned().unwrap_or(new.into());
            }
        }
        if has_spec {
            metadata["generation"] = json!(old["generation"].as_u64().unwrap_or(0) + u64::from(!changed.is_empty()));
        }
        if let Some(manager) = manager.filter(|_| !changed.is_empty()) {
            metadata["managedFields"] = json!([{
                "manager": manager, "operation": "Update", "apiVersion": api_version, "time": now,
                "fieldsType": "FieldsV1", "fieldsV1": changed,
            }]);
        }
        object
    }

    /// Creates or replaces an object like [`Self::prepare`] and [`Self::put`].
    pub(super) fn write(&mut self, object: Value, manager: Option<&str>, now: Timestamp) {
        self.put(self.prepare(object, manager, now));
    }

    /// Applies a merge patch to an object, if it exists.
    pub(super) fn patch(&mut self, key: &Key, patch: &Value, manager: Option<&str>, now: Timestamp) {
        if let Some(mut object) = self.get(key).cloned() {
            json_patch::merge(&mut object, patch);
            self.write(object, manager, now);
        }
    }

    /// Stores an object as it is. It gets a new version if it has changed.
    pub(super) fn put(&mut self, mut object: Value) {
        let key = Key::of(&object);
        let old = self.get(&key);
        object["metadata"]["resourceVersion"] = json!(old.map(|old| &old["metadata"]["resourceVersion"]));
        if old == Some(&object) {
            return;
        }
        let event = if old.is_some() { "MODIFIED" } else { "ADDED" };
        let collection = self.publish(&key, event, &mut object);
        (collection.api_version, collection.kind) = (text(&object["apiVersion"]).into(), text(&object["kind"]).into());
        collection.is_namespaced = !key.name.0.is_empty();
        collection.items.insert(key.name, object);
    }

    pub(super) fn delete(&mut self, key: &Key) {
        let collection = self.collections.get_mut(&key.collection);
        if let Some(mut object) = collection.and_then(|collection| collection.items.remove(&key.name)) {
            self.publish(key, "DELETED", &mut object);
        }
    }

    /// Returns the lines of a watch that starts after a version.
    pub(super) fn watch(&mut self, collection: &str, after: u64) -> UnboundedReceiver<Bytes> {
        let collection = self.collections.entry(collection.into()).or_default();
        let (sender, receiver) = unbounded_channel();
        let first = collection.history.partition_point(|(version, _)| *version <= after);
        for (_, line) in &collection.history[first..] {
            sender.send(line.clone()).unwrap();
        }
        collection.watches.retain(|watch| !watch.is_closed());
        collection.watches.push(sender);
        receiver
    }

    fn publish(&mut self, key: &Key, event: &str, object: &mut Value) -> &mut Collection {
        self.version += 1;
        object["metadata"]["resourceVersion"] = self.version.to_string().into();
        let line = Bytes::from(format!("{{\"type\":\"{event}\",\"object\":{object}}}\n"));
        let collection = self.collections.entry(key.collection.clone()).or_default();
        collection.watches.retain(|watch| watch.send(line.clone()).is_ok());
        collection.history.push((self.version, line));
        collection
    }
}

/// A template with `env: []` would otherwise be another revision than one without `env`.
fn omit_empty_lists(value: &mut Value) {
    match value {
        Value::Array(items) => items.iter_mut().for_each(omit_empty_lists),
        Value::Object(fields) => {
            fields.retain(|_, field| field.as_array().is_none_or(|items| !items.is_empty()));
            fields.values_mut().for_each(omit_empty_lists);
        }
        _ => {}
    }
}

/// Fails for an object that the API server would not serve. It would stop the list of its kind.
pub(super) fn check(object: &Value) -> Result<(), String> {
    struct Parser<'a>(&'a Value, Result<(), String>);

    impl Visitor for Parser<'_> {
        fn visit<K: BuiltInKind>(&mut self) {
            if self.0["kind"] == K::KIND && self.0["apiVersion"] == K::API_VERSION {
                self.1 = match K::from_value(self.0) {
                    Err(error) => Err(format!("invalid {}: {}", K::KIND, error.message)),
                    Ok(it) if it.metadata().namespace.is_none() && K::IS_NAMESPACED => {
                        Err("the object needs metadata.namespace".into())
                    }
                    Ok(_) => Ok(()),
                };
            }
        }
    }

    if ![&object["apiVersion"], &object["kind"], &object["metadata"]["name"]]
        .into_iter()
        .all(Value::is_string)
    {
        return Err("the object needs apiVersion, kind and metadata.name".into());
    }
    let mut parser = Parser(object, Ok(()));
    visit_kinds(&mut parser);
    parser.1
}

/// Returns a string, or an empty text for any other value.
pub(super) fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

pub(super) fn time(value: &Value) -> Option<Timestamp> {
    value.as_str()?.parse().ok()
}

pub(super) fn items(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}
