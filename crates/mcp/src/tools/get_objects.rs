//! The tool `get_objects`.

use super::Tool;
use crate::{
    client::{Client, Object, Result},
    text::{DATA_NOTE, mask_texts, short},
};
use opsdeck_api::{Query, investigation::IncidentObjects};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct GetObjects {
    /// Name of the problem, from list_problems.
    problem: String,
    namespace: String,
    /// For example Service, NetworkPolicy or Event.
    kind: Option<String>,
    /// Name of the object, or of the object that the events are about.
    name: Option<String>,
}

#[derive(Debug, JsonSchema, Serialize)]
pub(crate) struct Objects {
    summary: String,
    note: &'static str,
    objects: Vec<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    manifest: Option<Map<String, Value>>,
}

impl Tool for GetObjects {
    const NAME: &'static str = "get_objects";
    const TITLE: &'static str = "Get objects";
    const DESCRIPTION: &'static str = "Lists the objects or events in the namespace of a problem. With kind and name, \
        returns the main fields of that object, with credentials masked as ***. Of Secrets and ConfigMaps, it \
        returns only the names.";

    type Answer = Objects;

    async fn call(self, client: Client<'_>) -> Result<Objects> {
        let incident = Object::incident(&self.namespace, &self.problem)?;
        let query = Query::default()
            .with("kind", &self.kind.unwrap_or_default())
            .with("object", &self.name.unwrap_or_default());
        let found: IncidentObjects = client.spec(&incident.target_with("/objects", query)).await?;
        let mut manifest: Option<Map<_, _>> = found.manifest.and_then(|text| serde_json::from_str(&text).ok());
        manifest.iter_mut().flat_map(Map::values_mut).for_each(mask_texts);
        Ok(Objects {
            summary: (found.notice).unwrap_or_else(|| format!("{} of {} objects.", found.items.len(), found.total)),
            note: DATA_NOTE,
            objects: found.items.iter().map(|item| short(item)).collect(),
            manifest,
        })
    }
}
