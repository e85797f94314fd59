//! The types into which kube parses the responses of the API server.

use super::revision::KeptRevision;
use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use kube::{Resource, api::ApiResource, core::DynamicResourceScope};
use opsdeck_diagnosis::{
    BuiltInKind, DynamicObject, OldRevision, lean::Pod, shrink_pod, shrink_replica_set, tracked_fields,
};
use serde::{Deserialize, Deserializer};
use serde_json::{
    Value,
    de::StrRead,
    json,
    value::{RawValue, to_raw_value},
};
use std::{
    any::{Any, type_name},
    borrow::Cow,
    collections::BTreeMap,
    sync::{Arc, OnceLock},
};

/// The items of a `Resource` whose kind is known only at run time.
macro_rules! described_by_api_resource {
    () => {
        type DynamicType = ApiResource;
        type Scope = DynamicResourceScope;

        fn kind(resource: &ApiResource) -> Cow<'_, str> {
            resource.kind.as_str().into()
        }

        fn group(resource: &ApiResource) -> Cow<'_, str> {
            resource.group.as_str().into()
        }

        fn version(resource: &ApiResource) -> Cow<'_, str> {
            resource.version.as_str().into()
        }

        fn plural(resource: &ApiResource) -> Cow<'_, str> {
            resource.plural.as_str().into()
        }
    };
}

/// An object as text. With a type for each kind, kube's watcher would be compiled for each kind,
/// and each parser twice.
#[derive(Clone, Debug)]
pub struct Unparsed {
    json: Box<RawValue>,
    /// Has only the resource version. kube reads it from the events of a watch, but not in a list.
    metadata: OnceLock<Box<ObjectMeta>>,
}

impl Unparsed {
    pub fn text(&self) -> &str {
        self.json.get()
    }

    fn parse_version(&self) -> Box<ObjectMeta> {
        #[derive(Deserialize)]
        struct Object {
            metadata: Metadata,
        }
        #[derive(Deserialize)]
        #[serde(rename_all = "camelCase")]
        struct Metadata {
            resource_version: String,
        }
        let object = serde_json::from_str::<Object>(self.text()).ok();
        Box::new(ObjectMeta {
            resource_version: object.map(|object| object.metadata.resource_version),
            ..ObjectMeta::default()
        })
    }
}

impl<'de> Deserialize<'de> for Unparsed {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        // If an event has its object before its type, serde buffers the object, and the text is
        // gone: https://github.com/serde-rs/json/issues/497. The API server sends the type first.
        let has_text = type_name::<D>() == type_name::<&mut serde_json::Deserializer<StrRead<'_>>>();
        let json = if has_text {
            Box::<RawValue>::deserialize(deserializer)?
        } else {
            to_raw_value(&Value::deserialize(deserializer)?).map_err(serde::de::Error::custom)?
        };
        let metadata = OnceLock::new();
        Ok(Self { json, metadata })
    }
}

impl Resource for Unparsed {
    described_by_api_resource!();

    fn meta(&self) -> &ObjectMeta {
        self.metadata.get_or_init(|| self.parse_version())
    }

    fn meta_mut(&mut self) -> &mut ObjectMeta {
        self.meta();
        self.metadata.get_mut().expect("`meta` has set the metadata")
    }
}

/// An object of any built-in kind, so that the code of the lists exists only once.
pub(super) trait BuiltInObject: Any + Send + Sync {
    fn object_meta(&self) -> &ObjectMeta;
    fn object_meta_mut(&mut self) -> &mut ObjectMeta;
    fn json(&self) -> Value;
    fn old_revision(&self) -> Option<OldRevision>;
}

impl<K: BuiltInKind> BuiltInObject for K {
    fn object_meta(&self) -> &ObjectMeta {
        self.metadata()
    }

    fn object_meta_mut(&mut self) -> &mut ObjectMeta {
        self.metadata_mut()
    }

    fn json(&self) -> Value {
        self.to_value()
    }

    fn old_revision(&self) -> Option<OldRevision> {
        self.to_old_revision()
    }
}

/// An object that is trimmed as soon as it is parsed. A complete pod takes ten times the memory.
pub(super) struct Trimmed {
    object: Box<dyn BuiltInObject>,
    /// None if the journal leaves the kind out.
    journal_metadata: Option<JournalMetadata>,
}

/// The trimmed metadata that the journal needs.
struct JournalMetadata {
    uid: Option<String>,
    annotations: Option<BTreeMap<String, String>>,
}

impl Trimmed {
    pub(super) fn parse<K: BuiltInKind>(json: &str) -> serde_json::Result<Self> {
        let mut object = K::from_text(json)?;
        let journal_metadata = tracked_fields(K::KIND).is_some().then(|| JournalMetadata {
            uid: object.metadata().uid.clone(),
            annotations: object.metadata().annotations.clone(),
        });
        object.trim();
        Ok(Self {
            // A copy has no spare capacity. A parsed template has room for four containers.
            object: Box::new(object.clone()),
            journal_metadata,
        })
    }

    pub(super) fn for_journal(&self) -> Option<Value> {
        let JournalMetadata { uid, annotations } = self.journal_metadata.as_ref()?;
        let mut object = self.object.json();
        let metadata = object["metadata"].as_object_mut()?;
        metadata.insert("uid".into(), json!(uid));
        metadata.insert("annotations".into(), json!(annotations));
        metadata.retain(|_, value| !value.is_null());
        Some(object)
    }
}

impl Resource for Trimmed {
    described_by_api_resource!();

    fn meta(&self) -> &ObjectMeta {
        self.object.object_meta()
    }

    fn meta_mut(&mut self) -> &mut ObjectMeta {
        self.object.object_meta_mut()
    }
}

/// An object of a built-in kind in its smallest form.
pub(super) enum Kept {
    Object(Arc<dyn BuiltInObject>),
    OldRevision(KeptRevision),
}

impl Kept {
    pub(super) fn new(Trimmed { object, .. }: Trimmed) -> Self {
        match object.old_revision() {
            Some(revision) => Self::OldRevision(KeptRevision::new(revision)),
            None => Self::Object(object.into()),
        }
    }

    /// Shrinks a new object, which nothing shares yet.
    pub(super) fn shrink(&mut self, earlier: &[&Self]) {
        for other in earlier {
            if let (Self::OldRevision(own), Self::OldRevision(other)) = (&mut *self, other) {
                own.share(other);
            }
        }
        let Self::Object(object) = self else { return };
        let Some(object) = Arc::get_mut(object) else { return };
        if let Some(pod) = <dyn Any>::downcast_mut(object) {
            shrink_pod(pod, earlier.iter().filter_map(|other| other.pod()));
        } else if let Some(replica_set) = <dyn Any>::downcast_mut(object) {
            shrink_replica_set(replica_set);
        }
    }

    fn pod(&self) -> Option<&Pod> {
        let Self::Object(object) = self else { return None };
        <dyn Any>::downcast_ref(&**object)
    }

    pub(super) fn to_value(&self) -> Value {
        match self {
            Self::Object(object) => object.json(),
            Self::OldRevision(revision) => json!(*revision.get()),
        }
    }
}

/// An object of any kind. kube's own type would also parse the fields that no rule reads.
pub(super) struct AnyObject(pub(super) DynamicObject);

impl AnyObject {
    pub(super) fn parse(json: &str) -> serde_json::Result<Self> {
        serde_json::from_str(json).map(Self)
    }
}

impl Resource for AnyObject {
    described_by_api_resource!();

    fn meta(&self) -> &ObjectMeta {
        &self.0.metadata
    }

    fn meta_mut(&mut self) -> &mut ObjectMeta {
        &mut self.0.metadata
    }
}
