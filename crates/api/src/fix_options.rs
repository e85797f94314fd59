//! The choices of a person who proposes a fix.

use crate::{Action, Phrase, ResourceRef};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct FixOptions {
    pub target: ResourceRef,
    /// The actions that fit the target and the rights of this installation. Their parameters have
    /// the present values of the target.
    pub actions: Vec<Action>,
    /// Tells why other actions are missing, and how to change that.
    #[schema(value_type = Option<String>)]
    pub notice: Option<Phrase>,
    /// The target if it is a ConfigMap, or else the first 10 that it uses.
    pub config_maps: Vec<ConfigMapFiles>,
}

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct ConfigMapFiles {
    pub name: String,
    /// Opens the ConfigMap in an editor.
    pub command: String,
    /// Empty if this installation cannot read or change the ConfigMap.
    pub files: Vec<ConfigFile>,
}

#[derive(Clone, Debug, Default, Deserialize, Eq, PartialEq, Serialize, ToSchema)]
pub struct ConfigFile {
    pub key: String,
    /// Null if the text has a credential, or is too long for a proposal.
    pub text: Option<String>,
}
