//! Decides which API keys an admin may add and revoke, and edits the text of their list.

use super::{
    key_store::read,
    keys::{GeneratedKey, InvalidKeyList, Key, KeySet, entries},
};
use jiff::Timestamp;
use opsdeck_api::{
    Phrased, Role,
    access::{Grant, Grants, KeyAccess, Scope},
};
use opsdeck_domain::{
    access::principal::Principal,
    approvals::approver::{is_same_seat, of_principal},
};
use opsdeck_store::source::kubernetes::StoredKeys;
use serde_json::{Value, json};

const MAX_LIST_BYTES: usize = 256 * 1024;
/// The admins of namespaces can fill only a part of the list.
pub(super) const SHARED_BYTES: usize = 128 * 1024;
/// Further room for the admins whose keys have less than [`FEW_KEYS_BYTES`].
const RESERVED_BYTES: usize = 96 * 1024;
const FEW_KEYS_BYTES: usize = 2 * 1024;

#[derive(Debug, Phrased, thiserror::Error)]
pub enum Refusal {
    #[error("there is no API key {0}")]
    NotFound(String),
    #[error("an API key has this name already: choose another name")]
    NameTaken,
    #[error("the last admin key cannot be revoked: first create another one that does not expire")]
    LastAdmin,
    #[error("the list of API keys is full: revoke unused keys")]
    Full,
    #[error("cannot edit the list of API keys: each entry must start a line with `- `, and use no YAML alias")]
    Layout,
    #[error(transparent)]
    Invalid(#[from] InvalidKeyList),
}

/// Returns whether all grants of a key are in the scope. A key without permissions belongs to the
/// admins of the whole cluster.
pub fn is_within(Grants(grants): &Grants, scope: &Scope) -> bool {
    // Only a `*` of the scope matches a `*` of the key, so the key's pattern is never wider.
    let is_inside =
        |grant: &Grant| (grant.namespaces.as_ref()).is_some_and(|all| all.iter().all(|it| scope.contains(it)));
    *scope == Scope::Cluster || (!grants.is_empty() && grants.iter().all(is_inside))
}

/// Refuses the name of another key, under which the new one would vote and appear in audit events.
pub fn add(stored: &mut StoredKeys, new: &GeneratedKey, access: &KeyAccess, scope: &Scope) -> Result<(), Refusal> {
    let seat = |name: &str| of_principal(&Principal::key(name));
    let keys = read(&stored.yaml, stored.admin_key.as_deref());
    if keys
        .iter()
        .any(|key| is_same_seat(&seat(&key.identity), &seat(&access.name)))
    {
        return Err(Refusal::NameTaken);
    }
    let room = if *scope == Scope::Cluster {
        MAX_LIST_BYTES
    } else if has_few_keys(&keys, access) {
        SHARED_BYTES + RESERVED_BYTES
    } else {
        SHARED_BYTES
    };
    if stored.yaml.len() + new.entry.len() > room {
        return Err(Refusal::Full);
    }
    stored.yaml = new.added_to(&as_block(&stored.yaml))?;
    Ok(())
}

/// Returns whether a new key and the others of its admin need little room. That is the first admin
/// of namespaces among its creators, so that a created admin key gets no room of its own.
fn has_few_keys(keys: &KeySet, new: &KeyAccess) -> bool {
    let is_cluster_wide = |name: &String| {
        keys.iter()
            .any(|key| key.identity == *name && key.grants.allows(Role::Admin, ""))
    };
    let Some(admin) = new.created_by.iter().rfind(|name| !is_cluster_wide(name)) else {
        return false;
    };
    let own = keys.iter().filter(|key| key.created_by.contains(admin));
    let bytes = |key: &KeyAccess| json!(key).to_string().len();
    own.map(|key| bytes(&key.describe())).sum::<usize>() + bytes(new) <= FEW_KEYS_BYTES
}

/// Removes the keys of this name in the scope, and returns them. Other entries can be invalid.
pub fn revoke(stored: &mut StoredKeys, name: &str, scope: &Scope, now: Timestamp) -> Result<Vec<Key>, Refusal> {
    let keys = read(&stored.yaml, stored.admin_key.as_deref());
    let is_named = |key: &&Key| key.identity == name && is_within(&key.grants, scope);
    let revoked: Vec<Key> = keys.iter().filter(is_named).cloned().collect();
    if revoked.is_empty() {
        return Err(Refusal::NotFound(name.to_owned()));
    }
    // An earlier entry of the same key would take the place of the removed one.
    let is_revoked = |key: &Key| revoked.iter().any(|other| other.id() == key.id());
    let has_revoked = |yaml: &str, admin: Option<&str>| read(yaml, admin).iter().any(is_revoked);
    let yaml = without_entries(&as_block(&stored.yaml), |entry| has_revoked(entry, None));
    let admin_key = stored.admin_key.clone().filter(|key| !has_revoked("", Some(key)));
    let left = read(&yaml, admin_key.as_deref());
    let kept = keys.iter().filter(|key| !is_revoked(key));
    let is_newly_invalid = left.error().is_some() && keys.error().is_none();
    let rights = |key: &Key| (key.id(), key.grants.clone());
    if is_newly_invalid || !kept.map(rights).eq(left.iter().map(rights)) {
        return Err(Refusal::Layout);
    }
    let is_admin = |key: &Key| key.grants.cluster_role() == Some(Role::Admin);
    let has_admin = |keys: &KeySet, at| keys.iter().any(|key| is_admin(key) && !key.is_expired(at));
    let locks_out = |at| has_admin(&keys, at) && !has_admin(&left, at);
    if locks_out(now) || locks_out(Timestamp::MAX) {
        return Err(Refusal::LastAdmin);
    }
    (stored.yaml, stored.admin_key) = (yaml, admin_key);
    Ok(revoked)
}

/// Rewrites a list that is JSON or indented, so that each entry starts a line.
fn as_block(yaml: &str) -> String {
    let first = yaml.lines().find(|line| line.trim_start().starts_with("- "));
    let indent = first.and_then(|line| line.split('-').next()).unwrap_or_default();
    let lines: Vec<String> = match serde_json::from_str::<Vec<Value>>(yaml) {
        Ok(entries) => entries.iter().map(|entry| format!("- {entry}")).collect(),
        Err(_) => Vec::from_iter(yaml.lines().map(|it| it.strip_prefix(indent).unwrap_or(it).to_owned())),
    };
    lines.join("\n") + "\n"
}

/// Keeps the comments between the entries.
fn without_entries(yaml: &str, is_removed: impl Fn(&str) -> bool) -> String {
    let mut rest = String::new();
    for entry in entries::split(yaml) {
        let is_kept = !is_removed(&entry);
        rest.extend(
            entry
                .split_inclusive('\n')
                .filter(|line| is_kept || line.starts_with('#')),
        );
    }
    // With a blank list, a server would use the keys of the operator's ConfigMap.
    if rest.trim().is_empty() { "[]\n".into() } else { rest }
}
