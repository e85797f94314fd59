//! The tool `get_manifest`.

use super::Tool;
use crate::{
    client::{Client, Object, Result},
    text::{DATA_NOTE, first_lines},
};
use opsdeck_api::{Query, workload::objects::WorkloadManifest};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

const MAX_OBJECTS: usize = 30;
const MAX_LINES: usize = 300;

#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct GetManifest {
    /// Name of the workload.
    name: String,
    namespace: String,
    /// For example Deployment. Needed only if several workloads have the name.
    kind: Option<String>,
    /// One of the workload's objects, such as Pod/web-0. The default is the workload.
    object: Option<String>,
}

#[derive(Debug, JsonSchema, Serialize)]
pub(crate) struct Manifest {
    note: &'static str,
    /// Tells why the YAML is missing or incomplete.
    #[serde(skip_serializing_if = "Option::is_none")]
    warning: Option<String>,
    /// The values for the argument `object`.
    objects: Vec<String>,
    yaml: String,
}

impl Tool for GetManifest {
    const NAME: &'static str = "get_manifest";
    const TITLE: &'static str = "Get the YAML of a workload";
    const DESCRIPTION: &'static str = "Returns the YAML of a workload, of one of its pods or of an object that it \
        uses, with credentials masked as ***.";

    type Answer = Manifest;

    async fn call(self, client: Client<'_>) -> Result<Manifest> {
        let workload = Object::workload(&self.namespace, &self.name)?;
        let query = Query::default()
            .with("kind", &self.kind.unwrap_or_default())
            .with("object", &self.object.unwrap_or_default());
        let found: WorkloadManifest = client.spec(&workload.target_with("/manifest", query)).await?;
        let objects = found.objects.iter().map(|it| format!("{}/{}", it.kind, it.name));
        // Some credentials span lines, so the whole text is masked before it is cut.
        let yaml = opsdeck_masking::for_model(found.yaml.as_deref().unwrap_or_default());
        let mut warning = found.notice.map(String::from);
        if let (Some(text), "ConfigMap") = (&mut warning, found.resource.kind.as_str()) {
            text.push_str(" No tool returns its values unless Opsdeck runs with --read-objects.");
        }
        Ok(Manifest {
            note: DATA_NOTE,
            warning,
            objects: first_lines(objects, MAX_OBJECTS),
            yaml: first_lines(yaml.lines().map(str::to_owned), MAX_LINES).join("\n"),
        })
    }
}
