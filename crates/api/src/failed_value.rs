//! The values that have caused an incident, as a proven fix or a revert has shown.

use crate::{Phrase, ResourceRef};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use utoipa::ToSchema;

pub const FAILED_VALUES_PATH: &str = "/failed-values";

/// Values of one object that have broken a workload together. None of them is a credential.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct FailedValue {
    /// The object that had the values.
    pub resource: ResourceRef,
    pub fields: Vec<FailedField>,
    /// The object that has failed. It is in the same namespace, like the incident.
    pub problem: ResourceRef,
    /// The name of the cause, such as `OOMKilled`.
    pub cause: String,
    /// The names of other workloads of the namespace that have failed with it.
    pub affected: Vec<String>,
    pub incident: FailedIncident,
    /// The end of the proof.
    #[schema(format = DateTime)]
    pub proven_at: String,
}

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct FailedField {
    /// Path of the field, such as `spec.template.spec.containers[app].image`.
    pub field: String,
    /// Null if the field was not set.
    pub failed: Value,
    /// Null if the fix has removed the field.
    pub repaired: Value,
    /// True if the field holds a file. The values are then lists of the lines that differ, each
    /// after the headings of its sections.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_file: bool,
}

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct FailedIncident {
    /// The incident can be deleted before the value is forgotten. Empty if the deploy was taken
    /// back before an incident opened.
    pub name: String,
    /// For example `INC-20261224-002`.
    pub number: Option<String>,
    pub outage_seconds: i64,
}

/// Tells that a change has brought back a value which has failed before.
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct EarlierFailure {
    /// Names the value, its incident, and the value that has repaired it.
    #[schema(value_type = String)]
    pub text: Phrase,
    pub incident: FailedIncident,
}
