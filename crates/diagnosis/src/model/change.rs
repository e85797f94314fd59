//! A change of one field of an object.

mod describe;
pub(crate) mod drift;

use std::sync::Arc;

use jiff::Timestamp;
use opsdeck_api::{diagnosis::Blame, failed_value::FailedValue, verdict::VerdictState};
use opsdeck_fields::FieldPath;
use serde::{Deserialize, Serialize};

use super::{
    access::{Reopening, reopening},
    note::Note,
    quantity,
    remedy::FIELD_MANAGER,
    resource::ResourceRef,
    settings::{self, Setting},
};

/// The fields of the changes that stand for the creation and the deletion of an object.
pub const CREATED: &str = "metadata.creationTimestamp";
pub const DELETED: &str = "metadata.deletionTimestamp";
/// The field of a change of a ConfigMap or a Secret.
pub(crate) const DATA: &str = "data";
/// Parts of the names of annotations that only serve to replace the pods.
const RESTART_ANNOTATIONS: &[&str] = &[
    "restart",
    "checksum",
    "hash",
    "redeploy",
    "reload",
    "rollme",
    "timestamp",
];
/// Start of the variables that Reloader sets to replace the pods.
const RESTART_VARIABLE: &str = "STAKATER_";

/// A change of one field of an object.
#[derive(Clone, Debug, Default, PartialEq, Deserialize, Serialize)]
pub struct Change {
    pub resource: ResourceRef,
    /// Path of the field, for example `spec.template.spec.containers[app].image`.
    ///
    /// `metadata.creationTimestamp` and `metadata.deletionTimestamp` stand for the creation and the
    /// deletion of the object.
    pub field: FieldPath,
    /// The old value. None if the field was added, or if its values are unknown or too long.
    ///
    /// Lists and objects are JSON, except that a command is one line, a container is its image,
    /// and a variable is its value.
    pub from: Option<String>,
    /// The new value. None if the field was removed, or if its values are unknown or too long.
    pub to: Option<String>,
    pub time: Option<Timestamp>,
    /// The field manager that wrote the change, for example `kubectl-set`.
    pub manager: Option<String>,
    /// The reason that its author has stated in an annotation such as `kubernetes.io/change-cause`,
    /// or in the description of a Helm release.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
    /// Set in a finding that suspects the change, and does not only list it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub blame: Option<Blame>,
    /// True in a finding if the change has switched authentication on, or has replaced a
    /// credential of the serving side. Opsdeck does not propose to undo it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub protects: bool,
    /// The values that are too long for `from` and `to`. Findings lack them, like `earlier`.
    #[serde(skip)]
    pub long_texts: Option<Arc<[Option<String>; 2]>>,
    /// The old value with its type, if it is known. Findings lack it, because it is not masked.
    /// Null if the field was not set, and the whole manifest if the object was deleted.
    #[serde(skip)]
    pub earlier: Option<serde_json::Value>,
    /// The earlier failure of the new value. Findings lack it, too.
    #[serde(skip)]
    pub failed_before: Option<Arc<FailedValue>>,
    /// The annotations and the Helm description that came with the change. Findings lack them.
    #[serde(skip)]
    pub notes: Vec<Note>,
    /// The verdict on the write of the change, if a journal has one. Findings lack it.
    #[serde(skip)]
    pub verdict: Option<VerdictState>,
    /// The field has changed with each earlier image too, as a build number does.
    #[serde(skip)]
    pub is_stamp: bool,
}

/// Returns whether one field is the other, or lies in it.
pub fn overlaps(one: &str, other: &str) -> bool {
    let rest = one.strip_prefix(other).or(other.strip_prefix(one));
    rest.is_some_and(|rest| rest.is_empty() || rest.starts_with(['.', '[']))
}

impl Change {
    /// Creates a change of which only the field is known.
    pub(crate) fn new(resource: ResourceRef, field: &str) -> Self {
        Self {
            resource,
            field: field.into(),
            ..Self::default()
        }
    }

    /// Creates the change for the creation or the deletion of an object.
    pub(crate) fn of_object(resource: ResourceRef, field: &str, time: Timestamp) -> Self {
        Self {
            to: Some(time.to_string()),
            time: Some(time),
            ..Self::new(resource, field)
        }
    }

    /// Returns whether the change is a creation or a deletion.
    pub fn is_of_whole_object(&self) -> bool {
        [CREATED, DELETED].contains(&self.field.as_str())
    }

    /// Returns whether the change sets or lowers a CPU limit.
    pub(crate) fn is_of_cpu_limit(&self) -> bool {
        let [from, to] = [&self.from, &self.to].map(|amount| quantity::millicores(amount.as_ref()?));
        let is_lower = self.field.ends_with("limits.cpu") && to.is_some() && (from.is_none() || to < from);
        let is_new = self.from.is_none() && self.to.as_ref().is_some_and(|to| to.contains("\"cpu\":"));
        is_lower || (is_new && self.field.contains(".resources") && !self.field.ends_with("requests"))
    }

    /// Returns the old and the new value, even if they are long.
    pub(crate) fn texts(&self) -> [Option<&str>; 2] {
        let [from, to] = self
            .long_texts
            .as_deref()
            .map_or([&self.from, &self.to], <[_; 2]>::each_ref);
        [from, to].map(|text| text.as_deref().filter(|_| !self.is_of_whole_object()))
    }

    /// Returns the removed and the added settings.
    pub(crate) fn settings(&self) -> [Vec<Setting>; 2] {
        let [from, to] = self.texts();
        settings::changed(&self.field, from, to)
    }

    pub(crate) fn reopened_by_undo(&self) -> Option<Reopening> {
        let [from, to] = self.texts();
        reopening(&self.field, to, from)
    }

    /// Returns whether the reason is the content of a new ConfigMap, which not everybody may read.
    /// Only the journals of earlier releases have such reasons.
    pub fn quotes_config_map(&self) -> bool {
        self.resource.kind == "ConfigMap" && self.field == CREATED
    }

    /// Returns whether the change stops something, or can take its traffic away.
    pub(crate) fn closes(&self) -> bool {
        match self.field.as_str() {
            "spec.replicas" => self.to.as_deref() == Some("0"),
            "spec.suspend" | "spec.unschedulable" => self.to.as_deref() == Some("true"),
            field => field == DELETED || self.resource.kind == "NetworkPolicy",
        }
    }

    pub(crate) fn is_by_opsdeck(&self) -> bool {
        self.manager.as_deref() == Some(FIELD_MANAGER)
    }

    /// Removes the values that a finding must not have.
    pub(crate) fn without_raw_values(self) -> Self {
        Self {
            earlier: None,
            long_texts: None,
            failed_before: None,
            notes: Vec::new(),
            verdict: None,
            is_stamp: false,
            ..self
        }
    }

    pub(crate) fn is_of_template(&self) -> bool {
        let is_template = self.field.starts_with("spec.template") || self.field.starts_with("spec.jobTemplate");
        is_template && self.resource.group.is_empty()
    }

    pub(crate) fn is_of_template_metadata(&self) -> bool {
        self.is_of_template() && self.field.contains("emplate.metadata")
    }

    pub(crate) fn is_of_image(&self) -> bool {
        self.field.ends_with(".image")
    }

    /// Returns whether the change replaces the pods with equal ones.
    pub fn is_restart(&self) -> bool {
        let annotation = self.field.key_after("annotations").map(str::to_ascii_lowercase);
        annotation.is_some_and(|key| RESTART_ANNOTATIONS.iter().any(|part| key.contains(part)))
            || self
                .field
                .key_after("env")
                .is_some_and(|name| name.starts_with(RESTART_VARIABLE))
    }
}
