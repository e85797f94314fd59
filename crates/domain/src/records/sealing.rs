//! Encrypts the names in the record `impact`. They are those of other namespaces, and a tenant can
//! read the annotations of its Issue with kubectl.

use crate::cipher::Cipher;
use serde_json::{Map, Value};

/// The members of `spread` that name namespaces, workloads and owners.
const NAMES: [&str; 2] = ["namespaces", "owners"];
const SEALED: &str = "sealed";

/// Returns None if the record has no names.
pub(super) fn seal(record: &str, cipher: &Cipher) -> Option<String> {
    let mut record: Value = serde_json::from_str(record).ok()?;
    let spread = record.get_mut("spread")?.as_object_mut()?;
    let mut names = Map::from_iter(NAMES.iter().filter_map(|name| spread.remove_entry(*name)));
    names.retain(|_, value| value.as_object().is_some_and(|it| !it.is_empty()));
    if names.is_empty() {
        return None;
    }
    spread.insert(SEALED.into(), cipher.encrypt(SEALED, &names).into());
    Some(record.to_string())
}

/// Returns None if nothing is sealed. Names under another key are dropped, and the next diagnosis
/// finds them again.
pub(super) fn open(record: &str, cipher: &Cipher) -> Option<String> {
    let mut record: Value = serde_json::from_str(record).ok()?;
    let spread = record.get_mut("spread")?.as_object_mut()?;
    let sealed = spread.remove(SEALED)?;
    // An earlier release keeps the sealed names, and writes newer ones beside them.
    if !spread.contains_key(NAMES[0]) {
        let names: Option<Map<String, Value>> = cipher.decrypt(SEALED, sealed.as_str()?);
        spread.extend(names.unwrap_or_default());
    }
    Some(record.to_string())
}
