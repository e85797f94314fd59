//! The admission webhooks on which writes to the cluster depend.

use serde_json::Value;

use crate::model::ResourceRef;

/// A webhook configuration, with the Services without which the API server refuses writes.
#[derive(Clone, Debug)]
pub struct Webhooks {
    pub(crate) resource: ResourceRef,
    pub(crate) services: Vec<ResourceRef>,
}

impl Webhooks {
    /// `webhooks` is the member of that name in the configuration.
    pub fn new(kind: &str, name: &str, webhooks: &Value) -> Self {
        let all = webhooks.as_array().into_iter().flatten();
        let required = all.filter(|webhook| webhook["failurePolicy"] != "Ignore");
        let services = required.filter_map(|webhook| {
            let service = &webhook["clientConfig"]["service"];
            let (namespace, name) = (service["namespace"].as_str()?, service["name"].as_str()?);
            Some(ResourceRef::new("Service", namespace, name))
        });
        Self {
            resource: ResourceRef::new(kind, "", name),
            services: services.collect(),
        }
    }
}
