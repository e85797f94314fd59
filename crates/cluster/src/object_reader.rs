//! Reads objects of any kind on request, because the watches trim what they keep.
//!
//! Only the verb `list` is used: a role with `get` on all resources would grant `nodes/proxy`.

use crate::{
    blocking, bounded, log_reader::is_name, manifests::Manifests, object_limits::MAX_VALUES,
    objects::discovery::stored_kinds,
};
pub use crate::{bounded::ReadError, objects::discovery::ApiKind};
use hyper::body::Bytes;
use kube::{
    Client,
    api::ListParams,
    core::{GroupVersion, Request},
};
use opsdeck_diagnosis::ResourceRef;
use opsdeck_masking::UnmaskedObject;
use serde::Deserialize;
use serde_json::Value;
use std::{fmt, time::Duration};
use tokio::time::timeout;

const MAX_NAMES: u32 = 2000;
const MAX_CONFIG_MAPS: u32 = 200;
const READ_TIMEOUT: Duration = Duration::from_secs(5);

type ListRequest = Result<http::Request<Vec<u8>>, kube::core::request::Error>;

pub struct ObjectReader(pub(crate) Client);

#[derive(Debug)]
pub struct Names {
    pub objects: Vec<ResourceRef>,
    pub is_complete: bool,
}

/// Needs no limit on values, because the parser skips all but the names.
#[derive(Deserialize)]
struct NamesPage {
    metadata: Metadata,
    items: Option<Vec<Named>>,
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
        let mut kinds = timeout(READ_TIMEOUT, stored_kinds(&self.0))
            .await
            .map_err(|_| ReadError::Timeout)??;
        kinds.retain(|it| it.group != opsdeck_resources::GROUP && (&*it.group, &*it.kind) != ("", "Secret"));
        Ok(kinds)
    }

    /// Lists the objects of a namespace, or of all if it is empty.
    pub async fn names(&self, kind: &ApiKind, namespace: &str, name: Option<&str>) -> Result<Names, ReadError> {
        let params = name.map(with_name).unwrap_or_default().limit(MAX_NAMES);
        let request = list_of(&kind.api_version(), &kind.plural, namespace)?.list_metadata(&params);
        let json = self.send(request).await?;
        let page: NamesPage = blocking::run(|| serde_json::from_slice(&json))?;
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
        let mut page = self.page(request).await?;
        if let Some(exceeded) = page.exceeded {
            return Err(exceeded.into());
        }
        let Some(Value::Object(mut members)) = page.objects.pop() else {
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
        let page = self.page(request).await?;
        Ok(page.objects.into_iter().map(UnmaskedObject::from).collect())
    }

    pub fn manifests(&self) -> Manifests {
        Manifests::with_client(self.0.clone())
    }

    async fn page(&self, request: ListRequest) -> Result<bounded::Page, ReadError> {
        let (json, mut room) = (self.send(request).await?, MAX_VALUES);
        blocking::run(|| bounded::page(&json, &mut room))
    }

    async fn send(&self, request: ListRequest) -> Result<Bytes, ReadError> {
        bounded::fetch(&self.0, request.map_err(kube::Error::BuildRequest)?, READ_TIMEOUT).await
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
