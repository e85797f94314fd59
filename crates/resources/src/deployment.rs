//! Deployment: the workload of an approval request or a capacity forecast.

use crate::{Invalid, ObjectMeta, built_in::Json as _};
use k8s_openapi::{DeepMerge as _, api::apps::v1};
use serde::{Deserialize, Serialize};
use serde_json::Value;

#[derive(Clone, Debug, Deserialize, PartialEq, Serialize)]
#[serde(from = "v1::Deployment", into = "v1::Deployment")]
pub struct Deployment {
    /// Lacks the labels, annotations and managers.
    pub metadata: ObjectMeta,
    /// The whole object as JSON. Few are ever read, and parsed they take seven times the memory.
    content: Box<str>,
}

impl Deployment {
    pub fn whole(&self) -> v1::Deployment {
        self.clone().into()
    }

    pub(super) fn parse(value: &Value) -> Result<Self, Invalid> {
        match v1::Deployment::from_value(value) {
            Ok(deployment) => Ok(deployment.into()),
            Err(error) => Err(Invalid::new(field_name(value, &error.path), error.message)),
        }
    }
}

/// Formats a path like those of the other kinds: `spec.containers[0].name`.
fn field_name(mut value: &Value, path: &[String]) -> String {
    let mut name = String::new();
    for key in path {
        if let (Value::Array(items), Ok(index)) = (value, key.parse::<usize>()) {
            name += &format!("[{index}]");
            value = items.get(index).unwrap_or(&Value::Null);
        } else {
            name += &format!(".{key}");
            value = &value[key];
        }
    }
    name.trim_start_matches('.').to_owned()
}

impl From<v1::Deployment> for Deployment {
    fn from(deployment: v1::Deployment) -> Self {
        let content = serde_json::to_string(&deployment).unwrap_or_default().into();
        let mut metadata = deployment.metadata;
        (metadata.labels, metadata.annotations, metadata.managed_fields) = (None, None, None);
        Self { metadata, content }
    }
}

impl From<Deployment> for v1::Deployment {
    fn from(deployment: Deployment) -> Self {
        let mut whole = Self::from_text(&deployment.content).unwrap_or_default();
        whole.metadata.merge_from(deployment.metadata);
        whole
    }
}
