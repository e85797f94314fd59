//! The requests of drills. Each is sent once, and names its pod by the UID.

use super::{
    Executor, ExecutorError,
    requests::{Rejection, call},
};
use http::Method;
use opsdeck_api::phrase;
use opsdeck_remediation::{FIELD_MANAGER, ObjectRef};
use serde_json::{Value, json};

impl Executor {
    /// Evicts a pod, unless a disruption budget forbids that.
    pub async fn evict_pod(&self, pod: &ObjectRef, uid: &str, grace_seconds: i64) -> Result<(), ExecutorError> {
        let eviction = json!({
            "apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": pod.name},
            "deleteOptions": {"gracePeriodSeconds": grace_seconds, "preconditions": {"uid": uid}},
        });
        let url = format!("{}/eviction", pod.url()?);
        let response = call(&self.client, Method::POST, &url, Some(&eviction)).await;
        response.map(drop).map_err(|it| it.describe(phrase!("evict {pod}")))
    }

    pub async fn create_pod(&self, pod: &ObjectRef, manifest: &Value) -> Result<(), ExecutorError> {
        let url = format!("{}?fieldManager={FIELD_MANAGER}", pod.collection_url()?);
        let response = call(&self.client, Method::POST, &url, Some(manifest)).await;
        response.map(drop).map_err(|it| it.describe(phrase!("create {pod}")))
    }

    /// Succeeds if the pod is gone already.
    pub async fn delete_pod(&self, pod: &ObjectRef, uid: &str) -> Result<(), ExecutorError> {
        let options = json!({"preconditions": {"uid": uid}});
        match call(&self.client, Method::DELETE, &pod.url()?, Some(&options)).await {
            Ok(_) | Err(Rejection::Conflict(_)) => Ok(()),
            Err(rejection) => Err(rejection.describe(phrase!("delete {pod}"))),
        }
    }
}
