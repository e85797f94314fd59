//! The name under which teams see their share of an incident that they cannot read.

use crate::storage::object::uid;
use opsdeck_api::member::SHARE_PREFIX;
use opsdeck_resources::{Issue, Typed as _};
use sha2::{Digest as _, Sha256};

/// Returns the name of all shares of an incident. It tells nothing about that incident.
pub fn of(root: &Issue) -> String {
    let digest = Sha256::digest([root.namespace(), root.name(), uid(root)].join("/"));
    format!("{SHARE_PREFIX}{}", hex::encode(&digest[..6]))
}
