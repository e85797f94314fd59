//! Types and serde helpers that several kinds share.

use crate::{
    moment,
    vocabulary::{ActionType, ConditionStatus},
};
use jiff::Timestamp;
use opsdeck_api::Phrase;
use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::borrow::Cow;

pub use opsdeck_api::StringMap;

// All resource structs use `#[serde(default)]`, so that objects of older releases can be parsed.
// Optional fields use `skip_serializing_if` with [`is_default`], or with [`never`] if the
// schema has a default for them. All other fields are required in the schema. If nearly all fields
// are optional, `serde_with::apply` says so once, and `skip_apply` marks the others.

/// Returns whether an optional field has its empty value.
pub fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

pub fn non_empty(text: &str) -> Option<&str> {
    Some(text).filter(|text| !text.is_empty())
}

/// Never skips a field when writing. Kubernetes would replace a missing 0 or false by the default.
pub(super) fn never<T>(_: &T) -> bool {
    false
}

/// Schema default of a number.
pub(super) fn number<const N: i32>() -> i32 {
    N
}

/// Schema default of a boolean that is true unless it is set.
pub(super) fn default_true() -> bool {
    true
}

/// Schema default of the business days.
pub(super) fn weekdays() -> Vec<String> {
    ["Monday", "Tuesday", "Wednesday", "Thursday", "Friday"]
        .map(Into::into)
        .into()
}

pub(super) fn utc() -> String {
    "UTC".into()
}

pub(super) fn thirty_seconds() -> String {
    "30s".into()
}

pub(super) fn five_minutes() -> String {
    "5m".into()
}

/// A timestamp as it was written. The API returns its text unchanged.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize)]
#[serde(transparent)]
pub struct TimeText(String);

/// The original `spec` and `status` of kinds that the API returns as they are stored. Ignored when
/// objects are compared.
#[derive(Clone, Debug, Default)]
pub struct Stored {
    pub spec: Value,
    pub status: Value,
}

/// Reference to a workload, node or other object in the cluster.
#[derive(Clone, Debug, Default, Deserialize, Eq, Hash, JsonSchema, Ord, PartialEq, PartialOrd, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub struct ResourceRef {
    /// Kind of the object, such as `Deployment`.
    pub kind: String,
    /// Name of the object.
    pub name: String,
    /// Namespace of the object.
    pub namespace: String,
}

/// Reference to an Issue in the same namespace.
#[derive(Clone, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub struct IssueRef {
    /// Name of the Issue.
    pub name: String,
}

/// Reference to a Secret in the same namespace.
#[derive(Clone, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub struct SecretRef {
    /// Name of the Secret.
    pub name: String,
}

/// Reference to an entry of a Secret in the same namespace.
#[derive(Clone, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub struct SecretKeyRef {
    /// Name of the Secret.
    pub name: String,
    /// Key of the entry.
    pub key: String,
}

/// An action of a remediation plan.
#[derive(Clone, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Action {
    /// Type of the action.
    #[serde(rename = "type")]
    pub action: ActionType,
    /// Parameters. The keys depend on the type.
    #[serde(skip_serializing_if = "is_default")]
    pub params: StringMap,
}

/// A step of a runbook or of a suggestion. Its action is free text that should name an action type.
#[derive(Clone, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub struct NamedStep {
    /// Short title.
    pub name: String,
    /// Type of the action.
    pub action: String,
    /// Purpose of the step.
    #[serde(skip_serializing_if = "is_default")]
    pub description: String,
    /// Parameters of the action.
    #[serde(skip_serializing_if = "is_default")]
    pub params: StringMap,
}

/// A condition, as in other Kubernetes resources.
#[derive(Clone, Debug, Default, Deserialize, Eq, JsonSchema, PartialEq, Serialize)]
#[serde(default, rename_all = "camelCase")]
pub struct Condition {
    /// Type of the condition.
    #[serde(rename = "type")]
    #[schemars(length(max = 316), regex(pattern = CONDITION_TYPE))]
    pub type_: String,
    /// Status of the condition.
    pub status: ConditionStatus,
    /// Generation of the object that was observed.
    #[serde(skip_serializing_if = "is_default")]
    #[schemars(range(min = 0))]
    pub observed_generation: i64,
    /// When the status last changed.
    pub last_transition_time: Option<Timestamp>,
    /// Reason as a single CamelCase word.
    #[schemars(
        length(min = 1, max = 1024),
        regex(pattern = r"^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$")
    )]
    pub reason: String,
    /// Message for people.
    #[schemars(with = "String", length(max = 32768))]
    pub message: Phrase,
}

const CONDITION_TYPE: &str =
    r"^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])$";

// === impl Stored ===

impl Stored {
    pub(super) fn of(object: &Value) -> Self {
        Self {
            spec: object["spec"].clone(),
            status: object["status"].clone(),
        }
    }
}

impl PartialEq for Stored {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

// === impl TimeText ===

impl TimeText {
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Parses the timestamp. Returns None if the text is invalid.
    pub fn parse(&self) -> Option<Timestamp> {
        moment::parse(&self.0)
    }
}

impl From<&str> for TimeText {
    fn from(text: &str) -> Self {
        Self(text.to_owned())
    }
}

impl JsonSchema for TimeText {
    fn schema_name() -> Cow<'static, str> {
        Timestamp::schema_name()
    }

    fn inline_schema() -> bool {
        Timestamp::inline_schema()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        Timestamp::json_schema(generator)
    }
}
