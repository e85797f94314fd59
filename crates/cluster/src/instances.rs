//! The requests and watches of the controller `instances`.

mod key;
mod ownership;
mod watches;

pub use key::{ObjectKey, Resource};
pub use ownership::{Claim, claim_on};
pub use watches::{Changed, Watches};

use crate::client::{ClusterAccess, ClusterConfigError, root_cause};
use http::{Method, header::CONTENT_TYPE};
use kube::{
    Client,
    core::{ObjectList, PartialObjectMeta},
};
use opsdeck_instances::{InstanceName, ObjectKind, binding_names};
use opsdeck_macros::OpaqueDebug;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use std::{collections::BTreeSet, time::Duration};
use tokio::time::timeout;

/// Differs from the field manager of fixes, whose changes are drift.
pub const FIELD_MANAGER: &str = "opsdeck-instances";
const REQUEST_TIMEOUT: Duration = Duration::from_secs(15);
const JSON: &str = "application/json";
const APPLY: &str = "application/apply-patch+yaml";
const MERGE_PATCH: &str = "application/merge-patch+json";

#[derive(Clone, OpaqueDebug)]
pub struct InstanceCluster {
    client: Client,
}

#[derive(Debug, thiserror::Error)]
pub enum RequestError {
    /// The object was changed or created since it was read.
    #[error("the object has changed")]
    Conflict,
    /// The object is gone, or the cluster lacks its kind or namespace.
    #[error("{0}")]
    NotFound(String),
    /// RBAC, admission or validation has refused the request.
    #[error("{0}")]
    Refused(String),
    #[error("{0}")]
    Unavailable(String),
}

/// A conditional write of one object.
#[derive(Debug)]
pub enum Write {
    /// Creates an object that must not exist.
    Create(Value),
    /// Applies a manifest server-side. Only with the resourceVersion of the stored object does it
    /// take fields from other managers.
    Apply(Value, Option<String>),
    /// A JSON merge patch, with the resourceVersion that it is based on.
    Patch(Value, Option<String>),
    /// Deletes the object if it has this resourceVersion.
    Delete(Option<String>),
}

// === impl InstanceCluster ===

impl InstanceCluster {
    pub async fn connect(access: &ClusterAccess) -> Result<Self, ClusterConfigError> {
        let client = access.config().await?.client().await?;
        Ok(Self { client })
    }

    pub fn watch(&self, namespaces: &BTreeSet<String>) -> Watches {
        Watches::start(&self.client, namespaces)
    }

    /// Reads an object from the API server. Returns None if it does not exist.
    pub async fn get<T: DeserializeOwned>(&self, key: &ObjectKey) -> Result<Option<T>, RequestError> {
        if !key.has_valid_name() {
            return Ok(None);
        }
        match self.call(Method::GET, &key.path(), JSON, None).await {
            Err(RequestError::NotFound(_)) => Ok(None),
            result => result.map(Some),
        }
    }

    /// Lists the bindings of an Instance outside its namespace. A watch can lack the newest one.
    pub async fn foreign_bindings(&self, instance: &InstanceName) -> Result<Vec<ObjectKey>, RequestError> {
        let resources = [ObjectKind::RoleBinding, ObjectKind::ClusterRoleBinding].map(Resource::from);
        let mut keys = Vec::new();
        for (resource, name) in resources
            .into_iter()
            .zip(binding_names(&instance.namespace, &instance.name))
        {
            let url = format!("{}?fieldSelector=metadata.name%3D{name}", resource.path(""));
            let list: ObjectList<PartialObjectMeta> = self.call(Method::GET, &url, JSON, None).await?;
            keys.extend(list.items.iter().map(|item| ObjectKey::of(resource, &item.metadata)));
        }
        Ok(keys)
    }

    /// Returns the response of the API server, which is the stored object unless it was deleted.
    pub async fn write(&self, key: &ObjectKey, write: Write) -> Result<Value, RequestError> {
        let url = format!("{}?fieldManager={FIELD_MANAGER}", key.path());
        let based_on = |mut body: Value, version: Option<String>| {
            if let Some(version) = version {
                body["metadata"]["resourceVersion"] = version.into();
            }
            body
        };
        let (method, url, content_type, body) = match write {
            Write::Create(object) => {
                let url = format!("{}?fieldManager={FIELD_MANAGER}", key.resource.path(&key.namespace));
                (Method::POST, url, JSON, object)
            }
            Write::Apply(manifest, version) => {
                let url = format!("{url}&force={}", version.is_some());
                (Method::PATCH, url, APPLY, based_on(manifest, version))
            }
            Write::Patch(patch, version) => (Method::PATCH, url, MERGE_PATCH, based_on(patch, version)),
            Write::Delete(version) => {
                let options = json!({"preconditions": {"resourceVersion": version}});
                (Method::DELETE, key.path(), JSON, options)
            }
        };
        self.call(method, &url, content_type, Some(body)).await
    }

    async fn call<T: DeserializeOwned>(
        &self,
        method: Method,
        url: &str,
        content_type: &str,
        body: Option<Value>,
    ) -> Result<T, RequestError> {
        let request = http::Request::builder().method(method).uri(url);
        let body = body.map(|body| body.to_string().into_bytes()).unwrap_or_default();
        let request = request.header(CONTENT_TYPE, content_type).body(body);
        let request = request.map_err(|error| RequestError::Refused(error.to_string()))?;
        // `Client::request` and the error of the parser would quote the response, such as a Secret.
        let text = timeout(REQUEST_TIMEOUT, self.client.request_text(request)).await;
        let text = text.map_err(|_| RequestError::Unavailable("the API server does not respond".into()))??;
        serde_json::from_str(&text).map_err(|_| RequestError::Unavailable(format!("invalid response to {url}")))
    }
}

// === impl RequestError ===

impl From<kube::Error> for RequestError {
    fn from(error: kube::Error) -> Self {
        let kube::Error::Api(status) = error else {
            return Self::Unavailable(root_cause(&error));
        };
        let message = opsdeck_masking::api_error(&status.message, &Default::default());
        match status.code {
            409 => Self::Conflict,
            404 => Self::NotFound(message),
            400 | 403 | 413 | 422 => Self::Refused(message),
            // Server-side apply reports a manifest that violates the schema as an internal error.
            500 if message.contains("typed patch object") => Self::Refused(message),
            _ => Self::Unavailable(message),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::RequestError;
    use kube::core::Status;

    #[test]
    fn refusal_keeps_field_and_reason() {
        let status = Status::failure(r#"spec: Invalid value: {"a":"swordfish"}: immutable"#, "Invalid");
        let error = RequestError::from(kube::Error::Api(Box::new(status.with_code(422))));
        assert!(matches!(error, RequestError::Refused(message) if message == "spec: Invalid value: ***: immutable"));
    }
}
