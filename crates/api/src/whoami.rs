//! The caller and the server.

use crate::{
    access::{Grants, Person},
    diagnosis::Origin,
};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct WhoAmI {
    pub identity: String,
    /// The highest role in any namespace: `viewer`, `agent`, `operator` or `admin`. Any other role
    /// has no permissions.
    pub role: String,
    /// The roles by namespace.
    #[serde(default)]
    pub grants: Grants,
    /// Absent for an API key.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub person: Option<Person>,
    /// First 12 hexadecimal digits of the hash of the API key, or the id of the person.
    pub key_id: String,
    /// Kind of credentials: `key`, `token`, `session` or `dev`.
    pub via: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(format = DateTime)]
    pub expires_at: Option<String>,
    pub server: ServerInfo,
}

#[serde_with::apply(Option => #[serde(skip_serializing_if = "Option::is_none")])]
#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct ServerInfo {
    pub version: String,
    /// `kubernetes`, `embedded`, `preview`, or `contexts` for the list of `opsdeck diagnose --web`.
    pub source: String,
    pub context: Option<String>,
    /// The value of `--cluster-name`.
    pub cluster_name: Option<String>,
    #[serde(default)]
    pub origin: Origin,
    /// File name of the recording, if that is the origin.
    pub recording: Option<String>,
    /// Time of the recording, if that is the origin.
    #[schema(format = DateTime)]
    pub recorded_at: Option<String>,
    #[schema(format = DateTime)]
    pub time: String,
    /// The value of `--time-zone`, such as `Europe/Lisbon`. Absent for UTC.
    pub time_zone: Option<String>,
    /// ID of the last event. Pass it to `/events` to receive all later changes.
    pub revision: String,
    /// Kinds of which objects exist. The insights of Opsdeck's own rules do not count.
    #[serde(default)]
    pub kinds_in_use: Vec<String>,
    /// Time of the last successful read from the cluster. Absent while the data is current.
    #[schema(format = DateTime)]
    pub data_as_of: Option<String>,
    /// The server has the endpoint `/mcp` for agents.
    #[serde(default)]
    pub mcp: bool,
    /// The namespaces that have a coding agent which the caller may start.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub code_fix_namespaces: Vec<String>,
}
