//! Masks a whole object, for the page of a workload and for the tools of agents.

use crate::{
    Candidates, Credentials, MASK,
    credentials::{self, MIN_LENGTH, find, find_in_file, public_texts},
    has_secret_manifest, is_sensitive_variable, pair_name,
    policy::replace_texts,
    variables::{NameClass, random_words},
};
use serde::Deserialize;
use serde_json::{Map, Value, json};
use std::{collections::BTreeSet, fmt, sync::Arc};

/// Members that the API conventions define. Their values can look random, but are public.
const PUBLIC_MEMBERS: [&str; 5] = ["apiVersion", "kind", "reason", "type", "uid"];
/// The start of gzip in Base64. Helm can store a release so, with its values and its Secrets.
const PACKED_PREFIX: &str = "H4sI";
/// Bounds the memory of the searcher. The bundle of all public certificate authorities fits.
const MAX_CREDENTIAL_BYTES: usize = 512 << 10;
/// The memory that a short value takes in a set.
const ENTRY_BYTES: usize = 32;

/// An object with its credentials. Whatever is shown of it comes from [`Self::mask`].
#[derive(Deserialize)]
#[serde(transparent)]
pub struct UnmaskedObject(Value);

/// Tells which members of an object can hold a credential.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum ObjectClass {
    BuiltIn,
    /// Any member can hold one.
    Custom,
    /// The settings of Opsdeck's channels are secret under any name.
    OwnConfiguration,
}

/// A bounded set of the values that must be masked wherever an object repeats them.
#[derive(Default)]
struct Found {
    values: BTreeSet<String>,
    bytes: usize,
}

impl UnmaskedObject {
    /// Returns the object as it may be shown. `known` has the credentials of its namespace.
    ///
    /// An object with too many credentials keeps only its structure, its names and its images.
    pub fn mask(self, known: Arc<Credentials>, classify: fn(&Value) -> ObjectClass) -> Value {
        let (class, mut object) = (classify(&self.0), self.0);
        remove(&mut object, "/metadata", "managedFields");
        let (mut found, mut in_files) = (Found::default(), Found::default());
        let settings = object["data"].as_object().into_iter().flat_map(Map::values);
        for file in settings.filter_map(Value::as_str) {
            in_files.add(|| find_in_file(file));
        }
        found.add(|| find(&object));
        remove(&mut object, "/status", "images");
        match class {
            ObjectClass::Custom => mask_unknown("", NameClass::Neutral, &mut object, &mut found),
            // The template in a revision is packed, so its credentials would not be recognized.
            ObjectClass::BuiltIn if object["kind"] == "ControllerRevision" => remove(&mut object, "", "data"),
            ObjectClass::BuiltIn => {}
            ObjectClass::OwnConfiguration => {
                let settings = object.get_mut("data").and_then(Value::as_object_mut);
                for value in settings.into_iter().flat_map(Map::values_mut) {
                    *value = MASK.into();
                }
            }
        }
        if class == ObjectClass::Custom || object["kind"] == "ConfigMap" {
            mask_embedded_secrets(&mut object, false);
        }
        mask_values(&mut object);
        let mut credentials = known;
        if found.is_full() || in_files.is_full() {
            replace_texts("", &mut object, &|name, text| {
                let is_public = name == "apiVersion" || credentials::PUBLIC_MEMBERS.contains(&name);
                if is_public { text } else { MASK }.to_owned()
            });
        } else {
            credentials = credentials
                .and(&Credentials::unless_public(found.values, &public_texts(&object)))
                .and(&Credentials::unless_public(in_files.values, ""));
        }
        credentials.mask_json(&mut object);
        object
    }

    /// Returns the object with its credentials, for a comparison. Nothing of it may be shown.
    pub fn real_value(&self) -> &Value {
        &self.0
    }

    /// Returns the object with its credentials, for a search. Nothing of it may be shown.
    pub fn into_real_value(self) -> Value {
        self.0
    }
}

impl From<Value> for UnmaskedObject {
    fn from(object: Value) -> Self {
        Self(object)
    }
}

impl fmt::Debug for UnmaskedObject {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("UnmaskedObject").finish_non_exhaustive()
    }
}

impl Credentials {
    /// Finds the credentials that the ConfigMaps of a namespace add to its set.
    pub fn of_config_maps(config_maps: &[UnmaskedObject]) -> Self {
        let search = |map: &UnmaskedObject| Candidates::of(&json!({"kind": "ConfigMap", "data": map.0["data"]}));
        let found: Vec<_> = config_maps.iter().map(search).collect();
        Self::of_namespace(&found.iter().collect::<Vec<_>>())
    }
}

impl Found {
    fn is_full(&self) -> bool {
        self.bytes > MAX_CREDENTIAL_BYTES
    }

    /// Skips the search when the set is full.
    fn add(&mut self, search: impl FnOnce() -> BTreeSet<String>) {
        if self.is_full() {
            return;
        }
        for value in search() {
            let bytes = ENTRY_BYTES + value.len();
            if !self.is_full() && self.values.insert(value) {
                self.bytes += bytes;
            }
        }
    }
}

fn remove(object: &mut Value, parent: &str, member: &str) {
    if let Some(Value::Object(members)) = object.pointer_mut(parent) {
        members.remove(member);
    }
}

/// Masks each text of a custom resource like a variable, because any member can hold a credential.
/// Adds to `found` the credentials that must be masked wherever they are repeated.
fn mask_unknown(name: &str, class: NameClass, value: &mut Value, found: &mut Found) {
    match value {
        Value::Array(items) => items.iter_mut().for_each(|item| mask_unknown(name, class, item, found)),
        Value::Object(members) => {
            let variable = pair_name(members).map(str::to_owned);
            let selects = name.ends_with("Ref") || members.contains_key("operator") || members.contains_key("effect");
            let has_named_value = members.contains_key("value") && !members.contains_key("name") && variable.is_some();
            for (member, value) in members {
                let own_name = match member.as_str() {
                    "value" => variable.as_deref(),
                    // This is the key of a Secret, a label, a taint or a pair.
                    "key" if selects || has_named_value => Some(""),
                    other => Some(other),
                };
                let (name, class) = own_name.map_or((name, class), |own| (own, NameClass::of(own)));
                mask_unknown(name, class, value, found);
            }
        }
        Value::String(text) if !text.is_empty() && !PUBLIC_MEMBERS.contains(&name) => {
            let is_one_word = !text.contains(char::is_whitespace);
            if class.hides(if is_one_word { text.as_str() } else { "" }) {
                let secret = std::mem::replace(text, MASK.into());
                if secret.len() >= MIN_LENGTH {
                    found.add(|| find(&json!({"password": secret})));
                }
            } else if !is_one_word && text.trim().len() >= MIN_LENGTH {
                // A message or a file stays readable around its credentials.
                let words = Vec::from_iter(random_words("", text));
                if !words.is_empty() {
                    found.add(|| find(&json!({"password": words})));
                }
                if text.contains('\n') {
                    found.add(|| find(&json!({"kind": "ConfigMap", "data": {"file": text}})));
                }
            }
        }
        _ => {}
    }
}

/// Masks the Secrets that a tool creates from an object, whatever the names of their keys.
fn mask_embedded_secrets(value: &mut Value, is_in_secret: bool) {
    let is_in_secret = is_in_secret || value["kind"].as_str().is_some_and(|kind| kind.ends_with("Secret"));
    match value {
        Value::Array(items) => items
            .iter_mut()
            .for_each(|item| mask_embedded_secrets(item, is_in_secret)),
        Value::Object(members) => {
            for (name, member) in members {
                let has_values = name == "stringData" || (is_in_secret && name == "data");
                match member {
                    Value::Object(values) if has_values => values.values_mut().for_each(|it| *it = MASK.into()),
                    other => mask_embedded_secrets(other, is_in_secret || name == "secret"),
                }
            }
        }
        Value::String(text) if text.starts_with(PACKED_PREFIX) || has_secret_manifest(text) => {
            *text = MASK.into();
        }
        _ => {}
    }
}

/// Masks the values in maps whose keys their author has chosen.
fn mask_values(value: &mut Value) {
    if let Value::Array(items) = value {
        items.iter_mut().for_each(mask_values);
    }
    let Value::Object(members) = value else { return };
    for (member, value) in members {
        if !matches!(member.as_str(), "annotations" | "binaryData" | "data") {
            mask_values(value);
            continue;
        }
        for (key, value) in value.as_object_mut().into_iter().flatten() {
            let text = value.as_str().unwrap_or_default().trim();
            let is_document = text.contains('\n') || text.starts_with(['{', '[']);
            let is_hidden = match member.as_str() {
                "binaryData" => true,
                // Tools keep copies of the object here, with credentials that it no longer has.
                "annotations" if is_document => true,
                _ => !text.contains('\n') && is_sensitive_variable(key, text),
            };
            if is_hidden {
                *value = MASK.into();
            }
        }
    }
}
