//! Paths of fields, such as `spec.containers[app].resources.limits.memory`.

use crate::{get, is_map, schema::TEXT_KEYS};
use opsdeck_api::{Phrase, Phrased, phrase};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::{fmt, ops::Deref};

/// The longest key in Kubernetes, that of an annotation, has 317 bytes.
pub const MAX_PATH_BYTES: usize = 1024;
/// Limits the recursion of [`crate::set`]. The deepest field of a CronJob has about half as many.
pub const MAX_PATH_SEGMENTS: usize = 32;

/// The path of a field, as people read it and records store it.
///
/// Brackets hold the name of a list item, another identifying field (`[port=80]`), a position
/// (`[0]`), or a key of a map that is not a plain word (`[app.kubernetes.io/name]`). Only an object
/// tells a name from a key, so a path keeps its text until [`FieldPath::resolve`].
#[derive(Clone, Debug, Default, Deserialize, Eq, Hash, Ord, PartialEq, PartialOrd, Serialize)]
#[serde(transparent)]
pub struct FieldPath(String);

/// One part of the text of a [`FieldPath`].
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Step<'a> {
    Field(&'a str),
    /// The text between brackets.
    Item(&'a str),
}

/// One part of a path that is resolved against an object.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
#[serde(untagged)]
pub enum PathSegment {
    Key(String),
    Index(usize),
    /// The item of a list whose field `key` has this value, such as a container by its name.
    Item {
        key: String,
        value: Value,
    },
}

#[derive(Debug, Phrased, thiserror::Error)]
#[error("The field path {0}. Write it like spec.template.spec.containers[app].image.")]
pub struct InvalidPath(Phrase);

/// Returns a path whose segments are all keys, such as `spec.replicas`.
pub fn keys(dotted: &str) -> Vec<PathSegment> {
    dotted.split('.').map(|key| PathSegment::Key(key.into())).collect()
}

/// Returns the keys of a path, without the items of lists.
pub fn names(path: &[PathSegment]) -> impl Iterator<Item = &str> {
    path.iter().filter_map(|segment| match segment {
        PathSegment::Key(key) => Some(key.as_str()),
        _ => None,
    })
}

/// Formats a path so that [`FieldPath::resolve`] reads it.
pub fn text(path: &[PathSegment]) -> String {
    path.iter().fold(FieldPath::default(), FieldPath::join).0
}

pub(crate) fn is_word(key: &str) -> bool {
    !key.is_empty() && key.chars().all(|c| c.is_ascii_alphanumeric() || "-_".contains(c))
}

// === impl FieldPath ===

impl FieldPath {
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Appends a field of an object, or a key of a map.
    pub fn child(self, key: &str) -> Self {
        Self(match self.0 {
            path if !is_word(key) => path + "[" + key + "]",
            path if path.is_empty() => key.into(),
            path => path + "." + key,
        })
    }

    fn join(self, segment: &PathSegment) -> Self {
        match segment {
            PathSegment::Key(key) => self.child(key),
            item => Self(self.0 + "[" + &item.id() + "]"),
        }
    }

    /// Returns the parts of the text, also if its brackets do not match.
    pub fn steps(&self) -> impl Iterator<Item = Step<'_>> {
        let mut rest = self.as_str();
        std::iter::from_fn(move || {
            rest = rest.trim_start_matches('.');
            if let Some(bracketed) = rest.strip_prefix('[') {
                let item;
                (item, rest) = bracketed.split_once(']').unwrap_or((bracketed, ""));
                return Some(Step::Item(item));
            }
            let field;
            (field, rest) = rest.split_at(rest.find(['.', '[']).unwrap_or(rest.len()));
            (!field.is_empty()).then_some(Step::Field(field))
        })
    }

    /// Returns the names of the fields, without the texts in brackets.
    pub fn field_names(&self) -> impl Iterator<Item = &str> {
        self.steps().filter_map(|step| match step {
            Step::Field(name) => Some(name),
            Step::Item(_) => None,
        })
    }

    /// Returns the name of the innermost field, which is the list for the path of an item.
    pub fn last_name(&self) -> &str {
        self.field_names().last().unwrap_or_default()
    }

    /// Returns whether the path leads through a field with one of the names.
    pub fn touches(&self, names: &[&str]) -> bool {
        self.field_names().any(|name| names.contains(&name))
    }

    /// Returns the texts of the steps that follow a field.
    pub fn after(&self, field: &str) -> impl Iterator<Item = &str> {
        let rest = self.steps().skip_while(move |step| *step != Step::Field(field));
        rest.skip(1).map(Step::text)
    }

    /// Returns the key that follows a field, such as the name of the variable after `env`.
    pub fn key_after(&self, field: &str) -> Option<&str> {
        self.after(field).next()
    }

    /// Returns the segments that lead to the field in an object. The field need not exist.
    pub fn resolve(&self, object: &Value) -> Result<Vec<PathSegment>, InvalidPath> {
        if self.len() > MAX_PATH_BYTES {
            return Err(InvalidPath(phrase!("is longer than {MAX_PATH_BYTES} bytes")));
        }
        let mut path = Vec::new();
        for step in self.steps() {
            if path.len() == MAX_PATH_SEGMENTS {
                return Err(InvalidPath(phrase!("has more than {MAX_PATH_SEGMENTS} parts")));
            }
            let is_in_map = || match get(object, &path) {
                Some(parent) => parent.is_object(),
                None => names(&path).last().is_some_and(|it| is_map(it) || it == "selector"),
            };
            let segment = match step {
                Step::Field(name) if name.contains(']') => return Err(InvalidPath("has a ] without a [".into())),
                Step::Item(id) if !is_in_map() => PathSegment::item(id),
                _ => PathSegment::Key(step.text().into()),
            };
            path.push(segment);
        }
        match self.rfind('[') > self.rfind(']') {
            true => Err(InvalidPath("has a [ without a ]".into())),
            false => Ok(path),
        }
    }
}

impl Deref for FieldPath {
    type Target = str;

    fn deref(&self) -> &str {
        &self.0
    }
}

impl fmt::Display for FieldPath {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self)
    }
}

impl<T: Into<String>> From<T> for FieldPath {
    fn from(text: T) -> Self {
        Self(text.into())
    }
}

impl PartialEq<&str> for FieldPath {
    fn eq(&self, other: &&str) -> bool {
        self.0 == *other
    }
}

// === impl Step ===

impl<'a> Step<'a> {
    pub fn text(self) -> &'a str {
        let (Self::Field(text) | Self::Item(text)) = self;
        text
    }

    /// Returns the identifying field of a list item, and the text of its value.
    pub fn key_and_value(self) -> (&'a str, &'a str) {
        self.text().split_once('=').unwrap_or(("name", self.text()))
    }
}

// === impl PathSegment ===

impl PathSegment {
    fn item(id: &str) -> Self {
        if let Ok(index) = id.parse() {
            return Self::Index(index);
        }
        let (key, value) = Step::Item(id).key_and_value();
        let number = value.parse::<i64>().ok().filter(|_| !TEXT_KEYS.contains(&key));
        let (key, value) = (key.into(), number.map_or_else(|| value.into(), Value::from));
        Self::Item { key, value }
    }

    /// Returns the text of the segment, without brackets.
    pub(crate) fn id(&self) -> String {
        match self {
            Self::Key(key) => key.clone(),
            Self::Index(index) => index.to_string(),
            Self::Item { key, value } => {
                let value = value.as_str().map_or_else(|| value.to_string(), Into::into);
                let is_plain_name = key == "name" && value.parse::<usize>().is_err() && !value.contains('=');
                if is_plain_name { value } else { format!("{key}={value}") }
            }
        }
    }
}
