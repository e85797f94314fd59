//! A recorded object before its kind is known.

use super::{
    split::{Fragment, MAX_FRAGMENT_SIZE, Syntax, decode},
    yaml,
};
use serde::{Deserialize, de::IgnoredAny};
use serde_json::Value;
use std::fmt;

#[derive(Clone)]
pub(super) struct Object<'a> {
    pub identity: Identity,
    pub outline: Outline,
    body: Body<'a>,
}

#[derive(Clone)]
enum Body<'a> {
    /// Valid JSON. Parsing it straight into its type is several times faster than through a value.
    Json(&'a str),
    Value(Value),
}

/// The type and name of an object, as far as they are known.
#[derive(Clone, Default)]
pub(super) struct Identity {
    pub api_version: Option<String>,
    pub kind: Option<String>,
    pub namespace: Option<String>,
    pub name: Option<String>,
}

/// The fields that are read from objects of all kinds. Redaction can change their types.
#[derive(Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct Outline {
    api_version: Value,
    kind: Value,
    pub metadata: Option<Metadata>,
    pub status: Value,
    #[serde(alias = "regarding")]
    involved_object: Option<IgnoredAny>,
    /// Old versions of `kubectl cluster-info dump` print the names of Go's fields.
    #[serde(rename = "Items")]
    pub internal_items: Option<IgnoredAny>,
    // The times of an Event.
    pub event_time: Value,
    #[serde(alias = "deprecatedLastTimestamp")]
    pub last_timestamp: Value,
    pub series: Value,
}

#[derive(Clone, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct Metadata {
    name: Value,
    namespace: Value,
    pub creation_timestamp: Value,
    pub deletion_timestamp: Value,
    pub managed_fields: Option<Vec<ManagedFields>>,
}

#[derive(Clone, Default, Deserialize)]
#[serde(default)]
pub(super) struct ManagedFields {
    pub time: Value,
}

/// An object that cannot be read.
pub(super) struct Damage {
    pub identity: Identity,
    pub reason: String,
}

impl<'a> Object<'a> {
    pub(super) fn parse(fragment: Fragment<'a>) -> Result<Self, Damage> {
        if fragment.syntax == Syntax::Json
            && let Ok(json) = str::from_utf8(fragment.text)
            && let Ok(outline) = serde_json::from_str(json)
        {
            return Ok(Self::new(outline, Body::Json(json)));
        }
        let (mut value, result) = parse_leniently(fragment);
        let outline = result.and_then(|()| Outline::of(&mut value));
        match outline {
            Ok(outline) => Ok(Self::new(outline, Body::Value(value))),
            Err(reason) => {
                let identity = Identity::of(&value);
                Err(Damage { identity, reason })
            }
        }
    }

    /// Returns the identity in a text that can be incomplete.
    pub(super) fn identify(fragment: Fragment<'_>) -> Identity {
        Identity::of(&parse_leniently(fragment).0)
    }

    fn new(outline: Outline, body: Body<'a>) -> Self {
        let metadata = outline.metadata.as_ref();
        let identity = Identity {
            api_version: text(&outline.api_version),
            // Client libraries leave out the kind of the items of a list.
            kind: text(&outline.kind).or(outline.involved_object.map(|_| "Event".to_owned())),
            namespace: metadata.and_then(|metadata| text(&metadata.namespace)),
            name: metadata.and_then(|metadata| text(&metadata.name)),
        };
        Self {
            identity,
            outline,
            body,
        }
    }

    pub(super) fn is_list(&self) -> bool {
        // The kind of a custom resource can end with "List", too. Lists have no name.
        let Identity { kind, name, .. } = &self.identity;
        name.is_none() && kind.as_ref().is_some_and(|kind| kind.ends_with("List"))
    }

    pub(super) fn as_json(&self) -> Option<&'a str> {
        match self.body {
            Body::Json(json) => Some(json),
            Body::Value(_) => None,
        }
    }

    pub(super) fn into_json(self) -> String {
        match self.body {
            Body::Json(json) => json.to_owned(),
            Body::Value(value) => value.to_string(),
        }
    }

    pub(super) fn into_value(self) -> Value {
        match self.body {
            // The outline skips values that a complete parse can refuse, such as deep nesting.
            Body::Json(json) => serde_json::from_str(json).unwrap_or_default(),
            Body::Value(value) => value,
        }
    }
}

/// Parses JSON or YAML. After an error, the value has the fields that came before it.
fn parse_leniently(fragment: Fragment<'_>) -> (Value, Result<(), String>) {
    if fragment.text.len() >= MAX_FRAGMENT_SIZE {
        let reason = format!("it is larger than {} MiB", MAX_FRAGMENT_SIZE >> 20);
        return (Value::Null, Err(reason));
    }
    let mut text = decode(fragment.text);
    if fragment.syntax == Syntax::Json {
        if let Ok(value) = serde_json::from_str(&text) {
            return (value, Ok(()));
        }
        // YAML includes JSON with unquoted text, which redaction leaves behind. Without the marker,
        // the object could be a key, and the parser would report nothing before its end.
        text = format!("--- {text}").into();
    }
    // YAML forbids control characters, which a message can have if a tool did not escape them.
    let is_forbidden = |c: char| c.is_control() && !matches!(c, '\t' | '\n' | '\r');
    if text.contains(is_forbidden) {
        text = text.replace(is_forbidden, "").into();
    }
    let mut value = Value::Null;
    let result = yaml::parse(&text, &mut value);
    (value, result)
}

impl Outline {
    fn of(object: &mut Value) -> Result<Self, String> {
        if !object.is_object() {
            return Err("it is not an object".to_owned());
        }
        if let Some(fields) = object.pointer_mut("/metadata/managedFields")
            && !fields.as_array().is_some_and(|all| all.iter().all(Value::is_object))
        {
            fields.take();
        }
        Self::deserialize(&*object).map_err(|_| "its metadata is invalid".to_owned())
    }
}

impl Identity {
    fn of(object: &Value) -> Self {
        Self {
            api_version: text(&object["apiVersion"]),
            kind: text(&object["kind"]),
            namespace: text(&object["metadata"]["namespace"]),
            name: text(&object["metadata"]["name"]),
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.api_version.is_none() && self.kind.is_none() && self.name.is_none()
    }
}

impl fmt::Display for Identity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let kind = self.kind.as_deref().unwrap_or("object");
        match (&self.namespace, &self.name) {
            (Some(namespace), Some(name)) => write!(f, "{kind} {namespace}/{name}"),
            (None, Some(name)) => write!(f, "{kind} {name}"),
            (_, None) => write!(f, "one {kind}"),
        }
    }
}

fn text(value: &Value) -> Option<String> {
    match value {
        Value::String(text) if !text.is_empty() => Some(text.clone()),
        // A name such as 2048 has lost its quotes.
        Value::Number(number) => Some(number.to_string()),
        _ => None,
    }
}
