//! The key with which the server encrypts its stored data.
//!
//! The operator gives the server a Role to read the key, and the server copies it into
//! `CHATCLI_ENCRYPTION_KEY`. Here the kubelet sets that variable, so no Role is needed.

use crate::{
    Problem,
    metadata::unowned,
    references::{Observed, SecretKey},
};
use base64::{Engine as _, engine::general_purpose::STANDARD};
use k8s_openapi::{ByteString, api::core::v1::Secret};
use opsdeck_api::phrase;
use opsdeck_resources::{Instance, Typed as _};

pub(crate) const KEY_VARIABLE: &str = "CHATCLI_ENCRYPTION_KEY";
pub(crate) const KEY_ENTRY: &str = "encryption-key";
/// Records that the key has existed, so that a lost key is not replaced.
pub(crate) const CREATED_ANNOTATION: &str = "platform.chatcli.io/atrest-key-created";
const KEY_SECRET_VARIABLE: &str = "CHATCLI_ENCRYPTION_KEY_SECRET";

/// The state of the key that Opsdeck manages.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(crate) enum ManagedKey {
    /// Encryption is off, or the Instance has a key of its own.
    Unused,
    Missing,
    Present,
}

pub(crate) fn secret_name(instance: &Instance) -> String {
    instance.name_with("atrest-key")
}

/// Returns the entry that `features.encryptionKeyRef` names.
pub(crate) fn referenced_key(instance: &Instance) -> Option<SecretKey<'_>> {
    SecretKey::of(instance.features()?.encryption_key_ref.as_ref(), KEY_ENTRY)
}

/// Returns the state of the managed key, or a problem if data may be encrypted with a lost one.
pub(crate) fn managed_key(instance: &Instance, observed: &Observed<'_>) -> Result<ManagedKey, Problem> {
    let name = secret_name(instance);
    let exists = observed.secret(&name).is_some();
    let has_existed = instance.annotation(CREATED_ANNOTATION).is_some();
    // Without a claim no data outlives the pod. An existing claim has unencrypted data, and
    // encrypting it is the decision of its owner.
    let gets_new_claim = instance.persistence().is_some() && observed.claim.is_none();
    let requested = instance.features().and_then(|features| features.encryption_at_rest);
    if has_own_key(instance, observed) || !requested.unwrap_or(exists || has_existed || gets_new_claim) {
        return Ok(ManagedKey::Unused);
    }
    match observed.missing(SecretKey::new(&name, KEY_ENTRY)) {
        None => Ok(ManagedKey::Present),
        Some(_) if !exists && !has_existed => Ok(ManagedKey::Missing),
        Some(_) => Err(Problem::new(
            "EncryptionKeyLost",
            phrase!(
                "The entry {KEY_ENTRY} of Secret {name} is gone, and a new key cannot read the stored data. Restore \
                 the Secret. To give up the data, delete the Secret and remove the annotation {CREATED_ANNOTATION}."
            ),
        )),
    }
}

fn has_own_key(instance: &Instance, observed: &Observed<'_>) -> bool {
    let api_keys = instance.api_keys_secret();
    let in_api_keys = api_keys.and_then(|secret| observed.value(SecretKey::new(secret, KEY_VARIABLE)));
    referenced_key(instance).is_some()
        || in_api_keys.is_some()
        || instance.has_extra_env(KEY_VARIABLE)
        || instance.has_extra_env(KEY_SECRET_VARIABLE)
}

/// Returns the Secret for a new key. Create it, and never apply it: that would replace a key.
///
/// The Secret has no owner, because a retained volume or a backup is useless without it.
pub fn key_secret(instance: &Instance, random: [u8; 32]) -> Secret {
    let mut metadata = unowned(instance, Some(instance.namespace()), secret_name(instance));
    let labels = metadata.labels.get_or_insert_default();
    labels.insert("app.kubernetes.io/component".into(), "atrest-key".into());
    Secret {
        metadata,
        type_: Some("Opaque".into()),
        data: Some([(KEY_ENTRY.into(), ByteString(STANDARD.encode(random).into_bytes()))].into()),
        ..Secret::default()
    }
}
