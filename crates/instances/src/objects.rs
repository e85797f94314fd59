//! The Kubernetes objects of an Instance, with one module per object.

pub(crate) mod bindings;
pub(crate) mod claim;
pub(crate) mod config_maps;
pub(crate) mod deployment;
pub(crate) mod extras;
mod hashes;
pub(crate) mod pod;
pub(crate) mod service;

use extras::ServiceMonitor;
use k8s_openapi::api::{
    apps::v1::Deployment,
    core::v1::{ConfigMap, PersistentVolumeClaim, Service, ServiceAccount},
    networking::v1::NetworkPolicy,
    policy::v1::PodDisruptionBudget,
    rbac::v1::{ClusterRoleBinding, RoleBinding},
};
use opsdeck_resources::ObjectMeta;
use serde::Serialize;

/// Declares the objects that Opsdeck applies, and their kinds.
macro_rules! objects {
    ($($kind:ident, $api_version:literal, $plural:literal;)+) => {
        /// An object to apply. Serializes as its manifest.
        #[derive(Clone, Debug, PartialEq, Serialize)]
        #[serde(untagged)]
        pub enum Object {
            $($kind(Box<$kind>),)+
        }

        #[derive(Clone, Copy, Debug, Eq, Hash, Ord, PartialEq, PartialOrd)]
        pub enum ObjectKind {
            $($kind,)+
            /// Only the operator creates Roles. They are leftovers after a takeover.
            Role,
        }

        impl Object {
            pub fn kind(&self) -> ObjectKind {
                match self {
                    $(Self::$kind(_) => ObjectKind::$kind,)+
                }
            }

            pub fn metadata(&self) -> &ObjectMeta {
                match self {
                    $(Self::$kind(object) => &object.metadata,)+
                }
            }
        }

        $(impl From<$kind> for Object {
            fn from(object: $kind) -> Self {
                Self::$kind(Box::new(object))
            }
        })+

        impl ObjectKind {
            pub const ALL: [Self; [$($plural),+].len() + 1] = [$(Self::$kind,)+ Self::Role];

            pub fn as_str(self) -> &'static str {
                match self {
                    $(Self::$kind => stringify!($kind),)+
                    Self::Role => "Role",
                }
            }

            pub fn api_version(self) -> &'static str {
                match self {
                    $(Self::$kind => $api_version,)+
                    Self::Role => Self::RoleBinding.api_version(),
                }
            }

            pub fn plural(self) -> &'static str {
                match self {
                    $(Self::$kind => $plural,)+
                    Self::Role => "roles",
                }
            }
        }
    };
}

objects! {
    ServiceAccount, "v1", "serviceaccounts";
    RoleBinding, "rbac.authorization.k8s.io/v1", "rolebindings";
    ClusterRoleBinding, "rbac.authorization.k8s.io/v1", "clusterrolebindings";
    ConfigMap, "v1", "configmaps";
    PersistentVolumeClaim, "v1", "persistentvolumeclaims";
    Service, "v1", "services";
    PodDisruptionBudget, "policy/v1", "poddisruptionbudgets";
    NetworkPolicy, "networking.k8s.io/v1", "networkpolicies";
    ServiceMonitor, "monitoring.coreos.com/v1", "servicemonitors";
    Deployment, "apps/v1", "deployments";
}
