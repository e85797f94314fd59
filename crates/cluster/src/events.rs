//! Creates Kubernetes Events.

use crate::client::root_cause;
use k8s_openapi::api::core::v1::Event;
use kube::{Api, Client, api::PostParams};
use opsdeck_macros::OpaqueDebug;
use std::time::Duration;
use tokio::time::timeout;

const TIMEOUT: Duration = Duration::from_secs(5);

#[derive(OpaqueDebug)]
pub struct Events(pub Client);

impl Events {
    /// Creates an Event. Fails only if a later attempt can succeed, and logs a refusal.
    pub async fn create(&self, event: &Event) -> Result<(), String> {
        let api = Api::<Event>::namespaced(self.0.clone(), event.metadata.namespace.as_deref().unwrap_or_default());
        match timeout(TIMEOUT, api.create(&PostParams::default(), event)).await {
            Ok(Ok(_)) => {}
            Ok(Err(kube::Error::Api(status))) if status.code == 409 => {}
            Ok(Err(kube::Error::Api(status))) if matches!(status.code, 400 | 403 | 404 | 422) => {
                tracing::warn!(error = status.message, "the cluster refuses an Event");
            }
            Ok(Err(error)) => return Err(root_cause(&error)),
            Err(elapsed) => return Err(elapsed.to_string()),
        }
        Ok(())
    }
}
