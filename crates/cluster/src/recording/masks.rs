//! Masks the credentials in objects, and keeps the types and references that the rules read.
//!
//! `UnmaskedObject::mask` is for readers, and its result could not be diagnosed. It removes the
//! field managers and the templates of revisions, which tell what has changed and by whom. It also
//! puts one mask in place of all values, so a changed password would look unchanged. Both use the
//! same [`Credentials`].

use opsdeck_diagnosis::Cluster;
use opsdeck_masking::{Credentials, MASK};
use serde_json::{Value, json};
use std::{
    collections::{BTreeMap, HashMap},
    sync::Arc,
};

/// Members with settings that people write. Their names tell whether they are sensitive.
const SETTINGS: &[&str] = &[
    "annotations",
    "args",
    "command",
    "env",
    "httpHeaders",
    "mountOptions",
    "options",
    "parameters",
    "volumeAttributes",
];
/// Members with free text, which can repeat a credential.
const MESSAGES: &[&str] = &["message", "path", "state", "text"];
/// This annotation has a whole manifest.
const LAST_APPLIED: &str = "kubectl.kubernetes.io/last-applied-configuration";
/// The places where trimmed revisions have their pod template as JSON text.
const TEMPLATES: [&str; 2] = ["/data", "/metadata/annotations/pod template"];

/// The credentials of each namespace. A tenant must not be able to hide the texts of others.
pub(super) struct Masks {
    credentials: BTreeMap<String, Arc<Credentials>>,
    /// A number for each masked value of a variable, so that its changes can still be found.
    numbers: HashMap<(String, String), usize>,
}

impl Masks {
    /// Adds the credentials of `objects`, because no other output shows all their kinds.
    pub(super) fn new<'a>(cluster: &Cluster, objects: impl Iterator<Item = &'a Value>) -> Self {
        let mut namespaces = BTreeMap::<_, Vec<_>>::new();
        // The number of `secrets` in a quota is no credential.
        for object in objects.filter(|object| object["kind"] != "ResourceQuota") {
            namespaces.entry(namespace(object)).or_default().push(object);
        }
        let credentials = namespaces
            .into_iter()
            .map(|(name, objects)| (name.clone(), cluster.credentials(&name).and(&Credentials::of(objects))));
        Self {
            credentials: credentials.collect(),
            numbers: HashMap::new(),
        }
    }

    pub(super) fn text(&self, namespace: &str, text: &str) -> String {
        let none = Arc::default();
        self.credentials.get(namespace).unwrap_or(&none).mask(text)
    }

    pub(super) fn object(&mut self, object: &mut Value) {
        let namespace = namespace(object);
        let templates = TEMPLATES.map(|path| object.pointer_mut(path).map(Value::take));
        self.member(&namespace, "", object);
        for (path, text) in TEMPLATES.into_iter().zip(templates) {
            let template = text.and_then(|text| serde_json::from_str::<Value>(text.as_str()?).ok());
            if let (Some(place), Some(mut template)) = (object.pointer_mut(path), template) {
                self.member(&namespace, "", &mut template);
                *place = template.to_string().into();
            }
        }
    }

    fn member(&mut self, namespace: &str, name: &str, value: &mut Value) {
        match value {
            _ if SETTINGS.contains(&name) => self.settings(namespace, name, value),
            Value::Object(members) => {
                for (name, member) in members {
                    self.member(namespace, name, member);
                }
            }
            Value::Array(items) => items.iter_mut().for_each(|item| self.member(namespace, name, item)),
            Value::String(text) if MESSAGES.contains(&name) => *text = self.text(namespace, text),
            // Names identify objects, and some have the shape of a token.
            Value::String(text) if !matches!(name, "name" | "namespace") => {
                *text = opsdeck_masking::text(text).into_owned();
            }
            _ => {}
        }
    }

    fn settings(&mut self, namespace: &str, name: &str, value: &mut Value) {
        if let Some(members) = value.as_object_mut() {
            members.remove(LAST_APPLIED);
        }
        let (mut masked, none) = (json!({ name: value }), Arc::default());
        self.credentials.get(namespace).unwrap_or(&none).mask_json(&mut masked);
        let original = std::mem::replace(value, masked[name].take());
        let variables = value.as_array_mut().into_iter().flatten();
        for (variable, original) in variables.zip(original.as_array().into_iter().flatten()) {
            if let (Some(Value::String(text)), Some(original)) = (variable.get_mut("value"), original["value"].as_str())
                && text != original
            {
                let next = self.numbers.len() + 1;
                let number = self.numbers.entry((namespace.into(), original.into())).or_insert(next);
                *text = text.replacen(MASK, &format!("{MASK}{number}"), 1);
            }
        }
    }
}

fn namespace(object: &Value) -> String {
    object["metadata"]["namespace"].as_str().unwrap_or_default().to_owned()
}
