//! Problems of the installation that an administrator should solve.

use crate::{Phrase, retention::Usage};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct Warning {
    #[serde(rename = "type")]
    pub kind: WarningKind,
    /// Says what is wrong and what to do.
    #[schema(value_type = String)]
    pub message: Phrase,
    /// For `access`: the pod or host that has the problem, if its name is known.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub pod: String,
    /// For `storage`: the custom resources in etcd.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub usage: Option<Usage>,
}

#[derive(Clone, Copy, Debug, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum WarningKind {
    /// The list of API keys or of groups is invalid.
    Access,
    /// The custom resources will soon be a burden for etcd.
    Storage,
    /// Memory is short, or an object is set aside: it is too large, or a controller fails on it.
    Controller,
    /// Incidents are ignored or cannot be stored, because of their namespace.
    Namespace,
    /// Records of incidents cannot be read, or are not protected by a signature.
    Records,
    /// The key of a sender of alerts that has worked is refused.
    Alerts,
    /// A pager has refused the page for an open incident.
    Channel,
}
