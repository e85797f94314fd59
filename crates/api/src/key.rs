//! The creation and the list of API keys.

use crate::{
    ListMeta, Role,
    access::{KeyAccess, Team},
};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

pub const KEYS_PATH: &str = "/keys";

#[derive(Clone, Debug, Deserialize, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct KeyList {
    pub api_version: String,
    pub kind: String,
    pub metadata: ListMeta,
    pub items: Vec<KeyAccess>,
    /// The teams for which the caller may create a key.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub teams: Vec<Team>,
    /// The Secret or flag with the keys, if Opsdeck does not change them.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub managed_in: Option<String>,
}

/// Needs one of `role`, `grants` and `team`.
///
/// Unknown members are an error, because a misspelled `namespaces` would give the whole cluster.
#[derive(Clone, Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
#[schema(example = json!({ "name": "ci", "role": "viewer", "namespaces": ["shop"], "expiresIn": "90d" }))]
pub struct KeyBody {
    /// The holder, whom votes and audit events name.
    #[serde(default)]
    #[schema(required, min_length = 1, max_length = 64)]
    pub name: String,
    #[schema(value_type = Option<Role>)]
    pub role: Option<String>,
    /// The namespaces of `role`. `*` stands for any text. The default is the whole cluster.
    pub namespaces: Option<Vec<String>>,
    /// Several roles, each with its namespaces.
    pub grants: Option<Vec<GrantBody>>,
    /// The key gets the grants that the people of this team have now.
    pub team: Option<String>,
    /// A key expires with the key that creates it at the latest.
    #[schema(format = DateTime)]
    pub expires_at: Option<String>,
    /// A duration such as `90d`, instead of `expiresAt`.
    pub expires_in: Option<String>,
}

#[derive(Clone, Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct GrantBody {
    pub role: Role,
    /// `*` stands for any text. The default is the whole cluster.
    pub namespaces: Option<Vec<String>>,
}

#[serde_with::apply(Option => #[serde(skip_serializing_if = "Option::is_none")])]
#[derive(Clone, Debug, Deserialize, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct NewKey {
    #[serde(flatten)]
    pub access: KeyAccess,
    /// The value of the header `X-API-Key`.
    pub key: String,
    /// The YAML to add to the list, if Opsdeck has not stored the key.
    pub entry: Option<String>,
    /// The Secret or flag with that list.
    pub managed_in: Option<String>,
}
