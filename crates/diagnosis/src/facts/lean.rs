//! Small types for the kinds of which a cluster has most objects.
//!
//! The types of `k8s-openapi` reserve memory for every field, even an absent one. These keep only
//! the fields that are read, under the same names. They are parsed through the complete type, so
//! they accept the same JSON. Nothing that Opsdeck writes to a cluster is built from them.

mod event;
mod pod;
mod replica_set;

use k8s_openapi::{
    ListableResource, Metadata, Resource,
    api::{apps, core},
    apimachinery::pkg::apis::meta::v1::ObjectMeta,
};
use opsdeck_resources::built_in::Json;
use serde_json::Value;

pub use self::{
    event::Event,
    pod::{ContainerStatus, Pod, PodCondition, PodStatus},
    replica_set::ReplicaSet,
};

/// Needs no allocation up to 24 bytes, which is enough for most names, reasons and states.
type Text = compact_str::CompactString;

macro_rules! stands_for {
    ($lean:ty, $complete:ty) => {
        impl Resource for $lean {
            const API_VERSION: &'static str = <$complete>::API_VERSION;
            const GROUP: &'static str = <$complete>::GROUP;
            const KIND: &'static str = <$complete>::KIND;
            const VERSION: &'static str = <$complete>::VERSION;
            const URL_PATH_SEGMENT: &'static str = <$complete>::URL_PATH_SEGMENT;
            type Scope = <$complete as Resource>::Scope;
        }

        impl ListableResource for $lean {
            const LIST_KIND: &'static str = <$complete>::LIST_KIND;
        }

        impl Metadata for $lean {
            type Ty = ObjectMeta;

            fn metadata(&self) -> &ObjectMeta {
                &self.metadata
            }

            fn metadata_mut(&mut self) -> &mut ObjectMeta {
                &mut self.metadata
            }
        }

        impl Json for $lean {
            fn from_text(json: &str) -> serde_json::Result<Self> {
                <$complete>::from_text(json).map(Self::from)
            }

            fn to_value(&self) -> Value {
                <$complete>::from(self.clone()).to_value()
            }
        }
    };
}

stands_for!(Event, core::v1::Event);
stands_for!(Pod, core::v1::Pod);
stands_for!(ReplicaSet, apps::v1::ReplicaSet);

fn convert<A, B: From<A>>(value: Option<A>) -> Option<B> {
    value.map(B::from)
}

fn convert_all<A, B: From<A>>(list: Option<Vec<A>>) -> Option<Vec<B>> {
    list.map(|list| list.into_iter().map(B::from).collect())
}
