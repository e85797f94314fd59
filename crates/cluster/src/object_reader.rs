//! Reads objects of any kind on request, because the watches trim what they keep.
//!
//! Only the verb `list` is used: a role with `get` on all resources would grant `nodes/proxy`.

pub use crate::objects::discovery::ApiKind;
use crate::{client::with_small_pages, log_reader::is_name, manifests::Manifests, objects::discovery::stored_kinds};
use kube::{
    Client,
    api::ListParams,
    core::{GroupVersion, Request},
};
use opsdeck_diagnosis::ResourceRef;
use opsdeck_masking::UnmaskedObject;
use serde::{Deserialize, de::DeserializeOwned};
use serde_json::Value;
use std::{fmt, time::Duration};
use tokio::time::timeout;

const MAX_NAMES: u32 = 2000;
const MAX_CONFIG_MAPS: u32 = 200;
const READ_TIMEOUT: Duration = Duration::from_secs(5);

pub struct ObjectReader(pub(crate) Client);

#[derive(Debug, thiserror::Error)]
pub enum ReadError {
    #[error("the name of the namespace is invalid")]
    InvalidNamespace,
    #[error(
        "Opsdeck may not list this kind here. Select a namespace, or grant the verb list. The Helm chart does so \
         with permissions.configMaps or permissions.allGroups"
    )]
    Forbidden,
    #[error("the API server does not respond")]
    Timeout,
    /// The source is not shown, because the error of a parser can quote an object.
    #[error("the request to the API server has failed")]
    Failed(#[source] Box<kube::Error>),
}

#[derive(Debug)]
pub struct Names {
    pub objects: Vec<ResourceRef>,
    pub is_complete: bool,
}

#[derive(Deserialize)]
struct Page<T> {
    metadata: Metadata,
    items: Option<Vec<T>>,
}

#[derive(Deserialize)]
struct Named {
    metadata: Metadata,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Metadata {
    namespace: String,
    name: String,
    #[serde(rename = "continue")]
    next_page: String,
}

impl ObjectReader {
    /// Returns the kinds that can be read, which excludes Secrets and Opsdeck's own resources.
    pub async fn kinds(&self) -> Result<Vec<ApiKind>, ReadError> {
        let mut kinds = in_time(stored_kinds(&self.0)).await?;
        kinds.retain(|it| it.group != opsdeck_resources::GROUP && (&*it.group, &*it.kind) != ("", "Secret"));
        Ok(kinds)
    }

    /// Lists the objects of a namespace, or of all if it is empty.
    pub async fn names(&self, kind: &ApiKind, namespace: &str, name: Option<&str>) -> Result<Names, ReadError> {
        let params = name.map(with_name).unwrap_or_default().limit(MAX_NAMES);
        let request = list_of(&kind.api_version(), &kind.plural, namespace)?.list_metadata(&params);
        let page: Page<Named> = self.send(request).await?;
        let items = page.items.into_iter().flatten();
        Ok(Names {
            objects: items
                .map(|it| kind.object(&it.metadata.namespace, &it.metadata.name))
                .collect(),
            is_complete: page.metadata.next_page.is_empty(),
        })
    }

    /// Returns the unmasked object, or None if it does not exist.
    pub async fn read(&self, kind: &ApiKind, object: &ResourceRef) -> Result<Option<UnmaskedObject>, ReadError> {
        let request = list_of(&kind.api_version(), &kind.plural, &object.namespace)?.list(&with_name(&object.name));
        let page: Page<Value> = self.send(request).await?;
        let Some(Value::Object(mut members)) = page.items.unwrap_or_default().pop() else {
            return Ok(None);
        };
        // The items of built-in lists have no type.
        members.insert("apiVersion".into(), kind.api_version().into());
        members.insert("kind".into(), kind.kind.clone().into());
        Ok(Some(Value::Object(members).into()))
    }

    /// Returns the first ConfigMaps of a namespace, unmasked.
    pub async fn config_maps(&self, namespace: &str) -> Result<Vec<UnmaskedObject>, ReadError> {
        let request = list_of("v1", "configmaps", namespace)?.list(&ListParams::default().limit(MAX_CONFIG_MAPS));
        Ok(self.send(request).await?.items.unwrap_or_default())
    }

    pub fn manifests(&self) -> Manifests {
        Manifests::with_client(self.0.clone())
    }

    async fn send<T: DeserializeOwned>(
        &self,
        request: Result<http::Request<Vec<u8>>, kube::core::request::Error>,
    ) -> Result<Page<T>, ReadError> {
        let client = with_small_pages(self.0.clone());
        let text = in_time(client.request_text(request.map_err(kube::Error::BuildRequest)?)).await?;
        Ok(serde_json::from_str(&text).map_err(kube::Error::SerdeError)?)
    }
}

impl fmt::Debug for ObjectReader {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ObjectReader").finish_non_exhaustive()
    }
}

impl ApiKind {
    pub fn object(&self, namespace: &str, name: &str) -> ResourceRef {
        ResourceRef::new(&self.kind, namespace, name).in_api(&self.api_version())
    }

    fn api_version(&self) -> String {
        GroupVersion::gv(&self.group, &self.version).api_version()
    }
}

impl From<kube::Error> for ReadError {
    fn from(error: kube::Error) -> Self {
        match error {
            kube::Error::Api(status) if status.code == http::StatusCode::FORBIDDEN.as_u16() => Self::Forbidden,
            other => Self::Failed(Box::new(other)),
        }
    }
}

fn list_of(api_version: &str, plural: &str, namespace: &str) -> Result<Request, ReadError> {
    let root = if api_version.contains('/') { "apis" } else { "api" };
    if namespace.is_empty() {
        return Ok(Request::new(format!("/{root}/{api_version}/{plural}")));
    }
    if !is_name(namespace) {
        return Err(ReadError::InvalidNamespace);
    }
    Ok(Request::new(format!(
        "/{root}/{api_version}/namespaces/{namespace}/{plural}"
    )))
}

fn with_name(name: &str) -> ListParams {
    // The name of a role can have the characters that separate selectors.
    let escaped = name.replace('\\', r"\\").replace(',', r"\,").replace('=', r"\=");
    ListParams::default().fields(&format!("metadata.name={escaped}"))
}

async fn in_time<T>(request: impl Future<Output = kube::Result<T>>) -> Result<T, ReadError> {
    Ok(timeout(READ_TIMEOUT, request).await.map_err(|_| ReadError::Timeout)??)
}
