//! The grants of an API key, and the field `grants` of its entry.

use crate::auth::namespaces::{InvalidNamespaces, NamespacesField, check_patterns};
use opsdeck_api::{
    Role,
    access::{Grant, Grants},
};
use serde::Deserialize;
use serde_json::Value;

/// The messages quote nothing, because a misplaced line can contain a key.
#[derive(Debug, Eq, PartialEq, thiserror::Error)]
pub enum InvalidGrants {
    #[error("grants must be a list such as [{{role: operator, namespaces: [shop]}}, {{role: commenter}}]")]
    Malformed,
    #[error("grants replaces role and namespaces: move them into the list")]
    BesideRole,
    #[error("the alerts role needs a key of its own")]
    AlertsWithOthers,
    #[error(transparent)]
    Namespaces(#[from] InvalidNamespaces),
}

/// Ignoring a misspelled `namespaces` would give the role in the whole cluster.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct GrantEntry {
    role: Role,
    #[serde(default)]
    namespaces: NamespacesField,
}

pub(super) fn parse(field: Value) -> Result<Grants, InvalidGrants> {
    let entries: Vec<GrantEntry> = serde_json::from_value(field).map_err(|_| InvalidGrants::Malformed)?;
    let mut grants = Grants::default();
    for GrantEntry { role, namespaces } in entries {
        let namespaces = namespaces.into_patterns()?;
        grants.0.push(Grant { role, namespaces });
    }
    check_grants(&grants)?;
    Ok(grants)
}

/// Checks that one key can have these grants.
pub fn check_grants(Grants(grants): &Grants) -> Result<(), InvalidGrants> {
    if grants.is_empty() {
        return Err(InvalidGrants::Malformed);
    }
    // The key of a sender stands in the settings of another program, so it must not open pages.
    if grants.len() > 1 && grants.iter().any(|grant| grant.role == Role::Alerts) {
        return Err(InvalidGrants::AlertsWithOthers);
    }
    let mut lists = grants.iter().filter_map(|grant| grant.namespaces.as_deref());
    Ok(lists.try_for_each(check_patterns)?)
}
